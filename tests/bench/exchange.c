/* SPDX-License-Identifier: Apache-2.0 */
/*
 *	exchange CLIENT SERVER ADDRESS PORT
 *
 * Sends small UDP requests from the socket CLIENT to the socket SERVER, which has that IPv4 address and port, and
 * answers them. The sockets are inherited descriptors. Prints the processor time of one request and its answer, in
 * nanoseconds. The datagrams go in batches, so that nearly all of this is the kernel's work on packets.
 */
#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <time.h>

enum { BYTES = 64, BATCH = 32, BATCHES = 200 };

static long number_of(const char *word)
{
	return strtol(word, NULL, 10);
}

static double processor_ns(void)
{
	struct timespec now;

	(void)clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
	return (double)now.tv_sec * 1e9 + (double)now.tv_nsec;
}

static int exchange(int client, int server, struct sockaddr_in *to)
{
	char data[BYTES] = "";
	struct iovec part = {data, sizeof(data)};
	struct sockaddr_in from[BATCH];
	struct mmsghdr out[BATCH], in[BATCH];

	for (int i = 0; i < BATCH; i++) {
		out[i] = (struct mmsghdr){.msg_hdr = {.msg_name = to,
						  .msg_namelen = sizeof(*to),
						  .msg_iov = &part,
						  .msg_iovlen = 1}};
		in[i] = (struct mmsghdr){.msg_hdr = {.msg_name = &from[i],
						 .msg_namelen = sizeof(*from),
						 .msg_iov = &part,
						 .msg_iovlen = 1}};
	}
	for (int i = 0; i < BATCHES; i++)
		if (sendmmsg(client, out, BATCH, 0) != BATCH ||
			recvmmsg(server, in, BATCH, 0, NULL) != BATCH ||
			sendmmsg(server, in, BATCH, 0) != BATCH ||
			recvmmsg(client, in, BATCH, 0, NULL) != BATCH)
			return -1;
	return 0;
}

int main(int argc, char **argv)
{
	struct sockaddr_in to = {.sin_family = AF_INET};
	double began_ns;

	if (argc != 5 || inet_pton(AF_INET, argv[3], &to.sin_addr) != 1) {
		(void)fputs("usage: exchange CLIENT SERVER ADDRESS PORT\n", stderr);
		return 2;
	}
	to.sin_port = htons((uint16_t)number_of(argv[4]));
	began_ns = processor_ns();
	if (exchange((int)number_of(argv[1]), (int)number_of(argv[2]), &to) < 0) {
		(void)fputs("exchange: a datagram was lost\n", stderr);
		return 1;
	}
	printf("%.0f\n", (processor_ns() - began_ns) / (BATCH * BATCHES));
	return 0;
}
