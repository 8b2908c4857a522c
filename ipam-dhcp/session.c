/* SPDX-License-Identifier: Apache-2.0 */
/*
 * In a pod a packet socket works even if the pod has changed the address or filters its packets, and needs no port that a
 * process of the pod may have. What it receives is untrusted: the pod can write it itself. It is only read while an answer
 * is expected.
 *
 * A pod may pass its link's MAC and IP address on to a guest, and give the link another MAC address, as KubeVirt does. Servers
 * and switches learn from a request where the IP address is. So statd names the MAC address for such a link, whose socket
 * has whole frames. By any other socket nothing is sent after a change of the link's address, until statd has looked at the link.
 */
#include "ipam-dhcp/session.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/if_packet.h>
#include <net/ethernet.h>
#include <net/if_arp.h>
#include <netinet/ether.h>
#include <string.h>
#include <sys/socket.h>

#include "common/base/log.h"
#include "common/wire/api_device.h"
#include "ipam-dhcp/packet.h"
#include "ipam-dhcp/substitute.h"

#define MAX_PACKETS 16   /* read at once; a pod can send many */
#define MAX_QUEUED  1024 /* more than the queue of a socket has */
/* After an error: doubled each time, up to the last. */
#define LOOK_FIRST_MS 100
#define LOOK_LAST_MS  60000

struct session {
	uv_loop_t *loop;
	char *id;
	struct client client;
	struct ip_set taken, of_node;
	uint8_t server_mac[MAC_SIZE]; /* or of the relay that it answers through */
	uv_timer_t timer;
	uv_poll_t *poll; /* NULL: there is no socket */
	int fd;
	int ifindex;
	bool has_frames;          /* the socket has the Ethernet header, too */
	uint8_t source[MAC_SIZE]; /* of the client's frames */
	int vlan; /* as in address.lease; 0: none */
	uint64_t look_ms; /* until it is looked whether the link has left; 0: it is there */
	const struct session_events *events;
	void *ctx;
};

struct session *session_new(uv_loop_t *loop, const char *id, const struct session_events *events, void *ctx)
{
	struct session *s = NEW(struct session,
		.loop = loop, .id = xstrdup(id), .fd = -1, .events = events, .ctx = ctx);

	(void)uv_timer_init(loop, &s->timer);
	s->timer.data = s;
	return s;
}

static void on_timer_closed(uv_handle_t *timer)
{
	struct session *s = timer->data;

	ip_set_fini(&s->taken);
	ip_set_fini(&s->of_node);
	free(s->id);
	free(s);
}

void session_free(struct session *s)
{
	session_close(s);
	uv_close((uv_handle_t *)&s->timer, on_timer_closed);
}

static void on_poll_closed(uv_handle_t *poll)
{
	free(poll);
}

void session_close(struct session *s)
{
	if (s->poll) /* libuv wants that before the descriptor is closed */
		uv_close((uv_handle_t *)take_ptr(s->poll), on_poll_closed);
	close_fd(&s->fd);
	(void)uv_timer_stop(&s->timer);
}

const struct lease *session_lease(const struct session *s)
{
	return s->client.state == CLIENT_BOUND && !s->client.is_resumed ? &s->client.lease : NULL;
}

bool session_is_refused(const struct session *s)
{
	return s->client.is_refused;
}

bool session_is_seeking(const struct session *s)
{
	return s->client.is_seeking;
}

bool session_has_substitute(const struct session *s)
{
	return s->client.substitutes > 0;
}

static char *format_mac(const uint8_t mac[static MAC_SIZE])
{
	return xasprintf("%02x:%02x:%02x:%02x:%02x:%02x", mac[0], mac[1], mac[2], mac[3], mac[4], mac[5]);
}

void session_result(const struct session *s, struct address_result *ret)
{
	const struct lease *lease = &s->client.lease;

	if (!session_lease(s)) {
		*ret = (struct address_result){.is_unanswered = {true, true}};
		strlist_printf(&ret->addresses, "%s/32", lease_text(s->client.wanted).s);
		return;
	}
	lease_result(lease, ret);
	ret->terms = NEW(struct lease_terms,
		.server = xstrdup(lease_text(lease->server).s),
		.server_mac = format_mac(s->server_mac),
		.seconds = {lease->seconds, true},
		.renew_s = {lease->renew_s, true},
		.rebind_s = {lease->rebind_s, true});
	if (ret->seconds.v != LEASE_FOREVER) /* statd may ask long after the grant */
		ret->seconds.v -= MIN(ret->seconds.v, (int64_t)((now_ms() - s->client.leased_ms) / 1000));
	if (!s->client.id.text)
		ret->client_mac = format_mac(s->client.id.duid_mac);
}

bool session_is_overdue(const struct session *s)
{
	return s->client.is_overdue && !s->client.is_over && !s->client.is_withheld;
}

int session_problem(const struct session *s, struct err *err)
{
	if (s->client.problem.kind == ERR_NONE && s->vlan)
		return err_set(err, ERR_BUSY,
			"no DHCP server has answered in VLAN %d. Check that the node's port on the switch carries that VLAN with tags. " ADVICE_VLAN_BYPASS,
			s->vlan);
	if (s->client.problem.kind == ERR_NONE)
		return err_set(err, ERR_BUSY, "no DHCP server has answered");
	*err = s->client.problem;
	return -1;
}

/* --- sending ------------------------------------------------------------------------------ */

static int get_link(int fd, struct sockaddr_ll *ret)
{
	socklen_t len = sizeof(*ret);

	*ret = (struct sockaddr_ll){};
	return getsockname(fd, (struct sockaddr *)ret, &len);
}

/* Whether the kernel would send from another MAC address than the client's. */
static bool has_new_mac(const struct session *s)
{
	struct sockaddr_ll link;

	return !s->has_frames && get_link(s->fd, &link) == 0 && link.sll_halen == MAC_SIZE &&
	       memcmp(link.sll_addr, s->source, MAC_SIZE) != 0;
}

/* A link that is down or has left the namespace is an ordinary case: the request is repeated. */
static void send_request(const struct session *s, const struct request *request, struct in_addr to)
{
	cleanup_buf struct buf message = BUF_INIT, packet = BUF_INIT, frame = BUF_INIT;
	struct ether_header header = {.ether_type = htons(ETH_P_IP)};
	struct sockaddr_ll link = {
		.sll_family = AF_PACKET,
		.sll_protocol = htons(ETH_P_IP),
		.sll_ifindex = s->ifindex,
		.sll_halen = MAC_SIZE,
	};

	request_put(request, &s->client.id, &message);
	packet_put(request->own, to, &message, &packet);
	if (to.s_addr == INADDR_BROADCAST)
		memset(link.sll_addr, 0xff, MAC_SIZE);
	else
		memcpy(link.sll_addr, s->server_mac, MAC_SIZE);
	memcpy(header.ether_dhost, link.sll_addr, MAC_SIZE);
	memcpy(header.ether_shost, s->source, MAC_SIZE);
	if (s->has_frames)
		buf_put(&frame, &header, sizeof(header));
	buf_put(&frame, packet.data, packet.len);
	if (sendto(s->fd, frame.data, frame.len, MSG_DONTWAIT, (const struct sockaddr *)&link, sizeof(link)) < 0)
		LOG(DEBUG, FIELDS(F("err", strerror(errno))), "%s: a request was not sent", s->id);
}

/* What has come since the last answer would leave no space for the next one. */
static void empty_queue(const struct session *s)
{
	for (int i = 0; i < MAX_QUEUED && recv(s->fd, NULL, 0, MSG_DONTWAIT) >= 0; i++)
		;
}

static void on_socket(uv_poll_t *poll, int status, int events);
static void on_timer(uv_timer_t *timer);

static void send_due(struct session *s)
{
	enum client_news news = CLIENT_SENDS;
	struct request request;
	struct in_addr to;

	while (s->poll && news != CLIENT_NO_NEWS) {
		const bool has_asked = s->client.has_asked;

		news = client_wake(&s->client, now_ms(), &request, &to);
		if (news == CLIENT_SENDS && !has_asked)
			empty_queue(s);
		if (news == CLIENT_SENDS && (s->client.is_in_use || s->client.is_seeking) && has_new_mac(s))
			s->events->new_mac(s->ctx);
		else if (news == CLIENT_SENDS)
			send_request(s, &request, to);
		else if (news == CLIENT_LOST)
			s->events->lost(s->ctx, s->client.is_over);
		else if (news == CLIENT_OVERDUE)
			s->events->overdue(s->ctx);
		else if (news == CLIENT_KEPT)
			s->events->kept(s->ctx);
		else if (news == CLIENT_FAILED)
			s->events->failed(s->ctx);
	}
}

/* Errors wake the loop in any case. */
static void run(struct session *s)
{
	uint64_t pause_ms;

	send_due(s);
	if (!s->poll)
		return;
	(void)uv_poll_start(s->poll, s->client.has_asked ? UV_READABLE : UV_PRIORITIZED, on_socket);
	pause_ms = s->client.due_ms - MIN(now_ms(), s->client.due_ms);
	if (s->look_ms || s->client.due_ms != UINT64_MAX)
		(void)uv_timer_start(&s->timer, on_timer, s->look_ms ? MIN(pause_ms, s->look_ms) : pause_ms, 0);
}

/* --- receiving ---------------------------------------------------------------------------- */

/* A packet that was made on this machine may have no checksum yet: packet(7), PACKET_AUXDATA. */
static bool has_sum(struct msghdr *m)
{
	for (struct cmsghdr *c = CMSG_FIRSTHDR(m); c; c = CMSG_NXTHDR(m, c)) {
		struct tpacket_auxdata aux;

		if (c->cmsg_level != SOL_PACKET || c->cmsg_type != PACKET_AUXDATA || c->cmsg_len < CMSG_LEN(sizeof(aux)))
			continue;
		memcpy(&aux, CMSG_DATA(c), sizeof(aux));
		return !(aux.tp_status & TP_STATUS_CSUMNOTREADY);
	}
	return true;
}

static void take_message(struct session *s, const uint8_t *message, size_t len, const struct sockaddr_ll *from)
{
	const enum client_news news = client_receive(&s->client, message, len, now_ms());

	if (news == CLIENT_LEASED) {
		memcpy(s->server_mac, from->sll_addr, MAC_SIZE);
		s->events->leased(s->ctx);
	} else if (news == CLIENT_LOST) {
		s->events->lost(s->ctx, s->client.is_over);
	}
}

/* Returns false if there is nothing to read. An error means that the link is down. It may be about to leave the namespace,
 * of which there is no event. */
static bool read_packet(struct session *s)
{
	alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(struct tpacket_auxdata))];
	const size_t header_len = s->has_frames ? ETH_HLEN : 0;
	uint8_t frame[ETH_HLEN + PACKET_MAX];
	struct sockaddr_ll from = {};
	struct iovec part = {frame, header_len + PACKET_MAX};
	struct msghdr m = {
		.msg_name = &from,
		.msg_namelen = sizeof(from),
		.msg_iov = &part,
		.msg_iovlen = 1,
		.msg_control = control,
		.msg_controllen = sizeof(control),
	};
	const ssize_t n = recvmsg(s->fd, &m, MSG_DONTWAIT);
	const uint8_t *message;
	size_t len;

	if (n < 0) {
		if (errno != EAGAIN)
			s->look_ms = LOOK_FIRST_MS;
		return false;
	}
	if (from.sll_pkttype != PACKET_OUTGOING && (size_t)n > header_len &&
		packet_parse(frame + header_len, (size_t)n - header_len, has_sum(&m), &message, &len))
		take_message(s, message, len, &from);
	return true;
}

/* The socket of a link that has left is of no use, and would keep the namespace alive. */
static void look(struct session *s)
{
	struct sockaddr_ll link;

	s->look_ms = s->look_ms < LOOK_LAST_MS ? s->look_ms * 2 : 0;
	if (get_link(s->fd, &link) < 0 || link.sll_ifindex <= 0)
		session_close(s);
}

static void on_timer(uv_timer_t *timer)
{
	struct session *s = timer->data;

	if (s->look_ms)
		look(s);
	run(s);
}

/* libuv may stop watching after an error; run() starts that again. */
static void on_socket(uv_poll_t *poll, int status UNUSED, int events UNUSED)
{
	struct session *s = poll->data;

	for (int i = 0; i < MAX_PACKETS && s->poll && read_packet(s); i++)
		;
	run(s);
}

/* --- the socket --------------------------------------------------------------------------- */

[[nodiscard]] static int check_socket(int fd, struct sockaddr_ll *ret, struct err *err)
{
	if (get_link(fd, ret) < 0)
		return err_errno(err, errno, "the descriptor is no socket");
	if (ret->sll_family != AF_PACKET || ret->sll_ifindex <= 0)
		return err_set(err, ERR_INVALID, "the descriptor is no packet socket of a link");
	if (ret->sll_hatype != ARPHRD_ETHER || ret->sll_halen != MAC_SIZE)
		return err_set(err, ERR_INVALID, "only links of Ethernet can have addresses by DHCP");
	return 0;
}

/* mac: from which the client sends; NULL: the link's address. */
[[nodiscard]] static int take_socket(struct session *s, int *fd, const char *mac, struct client_id *ret_id, struct err *err)
{
	struct ether_addr source;
	struct sockaddr_ll link;

	if (check_socket(*fd, &link, err) < 0)
		return -1;
	session_close(s);
	if (!mac || !ether_aton_r(mac, &source))
		memcpy(&source, link.sll_addr, MAC_SIZE);
	s->has_frames = link.sll_protocol == htons(ETH_P_ALL);
	if (!s->has_frames && memcmp(&source, link.sll_addr, MAC_SIZE) != 0)
		return err_set(err, ERR_INVALID, "the lease of a guest needs a socket for whole frames");
	memcpy(s->source, &source, MAC_SIZE);
	s->fd = take_fd(fd);
	s->ifindex = link.sll_ifindex;
	s->look_ms = 0;
	s->vlan = 0;
	*ret_id = (struct client_id){.device = s->id, .text = s->id};
	memcpy(ret_id->mac, s->source, MAC_SIZE);
	return 0;
}

[[nodiscard]] static int watch(struct session *s, struct err *err)
{
	const int yes = 1;

	if (setsockopt(s->fd, SOL_PACKET, PACKET_AUXDATA, &yes, sizeof(yes)) < 0)
		return err_errno(err, errno, "PACKET_AUXDATA");
	s->poll = xcalloc(1, sizeof(*s->poll));
	if (uv_poll_init(s->loop, s->poll, s->fd) < 0) {
		free(take_ptr(s->poll));
		return err_set(err, ERR_INTERNAL, "the packet socket cannot be watched");
	}
	s->poll->data = s;
	run(s);
	return 0;
}

static void use_node_id(struct client_id *id, const struct rec_int *iaid, const uint8_t mac[static MAC_SIZE])
{
	id->text = NULL;
	id->iaid = (uint32_t)iaid->v;
	memcpy(id->duid_mac, mac, MAC_SIZE);
}

/* An ipvlan has no IAID. It shares the node's MAC address, so its identifier has a substitute. */
static void use_stored_id(struct client_id *id, const struct rec_int *iaid, const char *client_mac)
{
	struct ether_addr mac;

	if (!client_mac || !ether_aton_r(client_mac, &mac))
		return;
	use_node_id(id, iaid, mac.ether_addr_octet);
	(iaid->set ? substitute_restore : substitute_set)(id, mac.ether_addr_octet);
}

[[nodiscard]] static int parse_address(const char *prefix, struct in_addr *ret, struct err *err)
{
	cleanup_free char *text = xmemdup0(prefix, strcspn(prefix, "/"));

	return inet_pton(AF_INET, text, ret) == 1 ? 0 : err_set(err, ERR_INVALID, "%s is no address of IPv4", prefix);
}

static uint64_t end_after(const struct rec_int *seconds)
{
	return seconds->set ? now_ms() + (uint64_t)seconds->v * 1000 : 0;
}

/* 0: unknown. terms may be NULL. */
static struct in_addr server_of(const struct lease_terms *terms)
{
	struct in_addr server;

	return terms && inet_pton(AF_INET, terms->server, &server) == 1 ? server : (struct in_addr){};
}

static void set_host_name(struct client_id *id, const char *name)
{
	(void)snprintf(id->host_name, sizeof(id->host_name), "%s", name ? name : "");
}

static void set_taken(struct session *s, const struct strlist *addresses)
{
	struct ip ip;

	ip_set_fini(&s->taken);
	for (size_t i = 0; i < addresses->n; i++)
		if (ip_parse(addresses->v[i], &ip))
			ip_set_append(&s->taken, (struct ip_span){ip, ip});
	ip_set_sort(&s->taken);
}

int session_begin(struct session *s, int *fd, const struct address_device *request, struct err *err)
{
	struct in_addr wanted = s->client.wanted;
	struct client_id id;

	if ((request->address && parse_address(request->address, &wanted, err) < 0) || take_socket(s, fd, NULL, &id, err) < 0)
		return -1;
	if (request->iaid.set)
		use_node_id(&id, &request->iaid, id.mac);
	use_stored_id(&id, &request->iaid, request->client_mac);
	id.is_plain = request->has_plain_id.v;
	set_host_name(&id, request->host_name);
	id.needs_broadcast = request->broadcast.v;
	s->vlan = (int)request->vlan.v;
	set_taken(s, &request->taken);
	ip_set_fini(&s->of_node);
	s->of_node = ip_set_parse(&request->of_node);
	client_start(&s->client, &id, wanted, false, now_ms());
	client_set_earlier(&s->client, server_of(request->terms), end_after(&request->seconds), request->address != NULL, now_ms());
	s->client.of_node = &s->of_node;
	s->client.taken = &s->taken;
	return watch(s, err);
}

/* A client that seeks already goes on, with its pauses and with the lease that it has found. */
static void seek_lease(struct session *s, const struct client_id *id, struct in_addr address, const struct address_seek *seek)
{
	struct in_addr declined;
	struct err ignored;

	if (!s->client.is_seeking || memcmp(id->mac, s->client.own_id.mac, MAC_SIZE) != 0)
		client_seek(&s->client, id, address, now_ms());
	s->of_node = ip_set_parse(&seek->of_node);
	s->client.of_node = &s->of_node;
	if (seek->declined && parse_address(seek->declined, &declined, &ignored) == 0 && session_lease(s) &&
		session_lease(s)->address.s_addr == declined.s_addr)
		client_decline(&s->client, now_ms());
}

/* Returns false if the request lacks something to go on with the lease. */
static bool resume_lease(struct session *s, const struct client_id *id, struct in_addr address, const struct address_leased *request)
{
	const struct lease_terms *terms = request->terms;
	struct lease lease = {.address = address, .server = server_of(terms)};

	if (!lease.server.s_addr || request->seconds.v == 0 ||
		parse_hex_pairs(terms->server_mac, s->server_mac, MAC_SIZE) != MAC_SIZE)
		return false;
	lease.seconds = (uint32_t)terms->seconds.v;
	lease.renew_s = (uint32_t)terms->renew_s.v;
	lease.rebind_s = (uint32_t)terms->rebind_s.v;
	client_resume(&s->client, id, &lease, (uint32_t)request->seconds.v, now_ms());
	return true;
}

/* What this process knows of the lease counts before the request: a statd may have ended before it had recorded the last report. */
static void keep_lease(struct session *s, const struct client_id *id, struct in_addr address, const struct address_leased *request)
{
	const struct client *c = &s->client;
	const bool is_bound = c->state == CLIENT_BOUND && c->lease.address.s_addr == address.s_addr;
	const bool is_over = !is_bound && c->is_over;
	const bool may_resume = !is_over && c->wanted.s_addr != address.s_addr; /* else it awaits a confirmation */
	const struct in_addr server = is_bound ? c->server : server_of(request->terms);
	uint64_t ends_ms = is_bound ? client_lease_end(c) : end_after(&request->seconds);

	if (!request->is_withheld.v && (is_bound || (may_resume && resume_lease(s, id, address, request))))
		return;
	if (is_over || (request->seconds.set && request->seconds.v == 0))
		ends_ms = now_ms();
	client_start(&s->client, id, address, true, now_ms());
	client_set_earlier(&s->client, server, ends_ms, request->is_withheld.v, now_ms());
}

int session_keep(struct session *s, int *fd, const struct address_leased *request, struct err *err)
{
	struct in_addr address;
	struct client_id id;

	if (parse_address(request->address, &address, err) < 0 || take_socket(s, fd, request->mac, &id, err) < 0)
		return -1;
	use_stored_id(&id, &request->iaid, request->client_mac);
	id.is_plain = request->has_plain_id.v;
	/* A link without an IAID shares its MAC address, and gets a unicast only for an address that it has. It has none
	 * during a release. */
	id.needs_broadcast = !request->iaid.set;
	ip_set_fini(&s->taken);
	ip_set_fini(&s->of_node);
	set_host_name(&id, request->host_name);
	if (request->seek) {
		seek_lease(s, &id, address, request->seek);
		return watch(s, err);
	}
	keep_lease(s, &id, address, request);
	set_host_name(&s->client.id, request->host_name);
	if (!s->client.id.is_substitute) /* the link may have another address by now */
		memcpy(s->client.id.mac, s->source, MAC_SIZE);
	s->client.is_in_use = true;
	s->client.is_seeking = false;
	return watch(s, err);
}

void session_repeat(struct session *s)
{
	s->client.due_ms = now_ms();
	run(s);
}

void session_release(struct session *s)
{
	const struct request request = client_release(&s->client);

	send_request(s, &request, s->client.lease.server);
	session_close(s);
}
