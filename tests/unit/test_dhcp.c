/* SPDX-License-Identifier: Apache-2.0 */
/* The DHCP client without a socket: the test is the server, and the clock. */
#include <arpa/inet.h>
#include <check.h>
#include <string.h>

#include "common/record/rec.h"
#include "ipam-dhcp/client.h"
#include "ipam-dhcp/packet.h"
#include "ipam-dhcp/substitute.h"
#include "tests/unit/unit.h"

#define HEADER 240 /* of a message */
#define MINUTE 60000

enum { LEASE_S = 3600 };

static const struct client_id id = {.mac = {2, 0, 0, 0, 0, 1}, .device = "uid.eth1", .text = "uid.eth1"};

static struct in_addr ip(const char *text)
{
	struct in_addr address;

	ck_assert_int_eq(inet_pton(AF_INET, text, &address), 1);
	return address;
}

/* --- a server ----------------------------------------------------------------------------- */

static void put(struct buf *to, uint8_t code, const void *value, uint8_t len)
{
	buf_put(to, &code, 1);
	buf_put(to, &len, 1);
	buf_put(to, value, len);
}

static void put_number(struct buf *to, uint8_t code, uint32_t number)
{
	number = htonl(number);
	put(to, code, &number, sizeof(number));
}

static void put_ip(struct buf *to, uint8_t code, const char *address)
{
	const struct in_addr value = ip(address);

	put(to, code, &value, sizeof(value));
}

/* Its header, and its type. */
static struct buf begin(enum message_type type, const struct client *c, const char *address)
{
	const struct in_addr given = ip(address);
	const uint32_t exchange = htonl(c->exchange), cookie = htonl(0x63825363);
	const uint8_t value = (uint8_t)type;
	char header[HEADER] = {2, 1, 6};
	struct buf answer = BUF_INIT;

	memcpy(header + 4, &exchange, 4);
	memcpy(header + 16, &given, 4);
	memcpy(header + 28, c->id.mac, MAC_SIZE);
	memcpy(header + 236, &cookie, 4);
	buf_put(&answer, header, sizeof(header));
	put(&answer, 53, &value, 1);
	return answer;
}

static enum client_news answer_from(
	struct client *c, enum message_type type, const char *address, const char *server, uint64_t now)
{
	cleanup_buf struct buf answer = begin(type, c, address);

	put_ip(&answer, 54, server);
	put_ip(&answer, 1, "255.255.255.0");
	put_number(&answer, 51, LEASE_S);
	return client_receive(c, answer.data, answer.len, now);
}

static enum client_news answer(struct client *c, enum message_type type, const char *address, uint64_t now)
{
	return answer_from(c, type, address, "10.0.0.1", now);
}

/* --- the client --------------------------------------------------------------------------- */

static struct request sent;
static struct in_addr sent_to;

static void expect_sent(struct client *c, enum message_type type, const char *to, uint64_t now)
{
	ck_assert_int_eq(client_wake(c, now, &sent, &sent_to), CLIENT_SENDS);
	ck_assert_int_eq(sent.type, type);
	ck_assert_uint_eq(sent_to.s_addr, ip(to).s_addr);
	ck_assert_int_eq(client_wake(c, now, &sent, &sent_to), CLIENT_NO_NEWS);
}

#define ALL "255.255.255.255"

/* At time 0. */
static struct client leased(void)
{
	struct client c;

	client_start(&c, &id, (struct in_addr){}, false, 0);
	expect_sent(&c, DHCP_DISCOVER, ALL, 0);
	ck_assert_int_eq(answer(&c, DHCP_OFFER, "10.0.0.7", 0), CLIENT_NO_NEWS);
	expect_sent(&c, DHCP_REQUEST, ALL, 0);
	ck_assert_uint_eq(sent.wanted.s_addr, ip("10.0.0.7").s_addr);
	ck_assert_uint_eq(sent.server.s_addr, ip("10.0.0.1").s_addr);
	ck_assert_int_eq(answer(&c, DHCP_ACK, "10.0.0.7", 0), CLIENT_LEASED);
	return c;
}

START_TEST(retransmission)
{
	static const uint64_t pauses_ms[] = {4000, 8000, 16000, 32000, 64000, 64000};
	struct client c;
	uint64_t now = 0;

	client_start(&c, &id, ip("10.0.0.9"), true, now);
	c.state = CLIENT_SELECTING; /* as after the end of its lease */
	for (size_t i = 0; i < ARRAY_SIZE(pauses_ms); i++) {
		expect_sent(&c, DHCP_DISCOVER, ALL, now);
		ck_assert_uint_eq(sent.wanted.s_addr, ip("10.0.0.9").s_addr);
		ck_assert_uint_eq(sent.seconds, now / 1000);
		ck_assert_uint_ge(c.due_ms - now, pauses_ms[i] - 1000);
		ck_assert_uint_le(c.due_ms - now, pauses_ms[i] + 1000);
		now = c.due_ms;
	}
}
END_TEST

/* A port that forwards only after 30 s. The REQUEST has the time of the DISCOVER: RFC 2131, 3.1. */
START_TEST(retransmission_while_a_pod_waits)
{
	struct client c;
	uint64_t now = 0;

	client_start(&c, &id, (struct in_addr){}, false, now);
	for (; now < 30000; now = c.due_ms)
		expect_sent(&c, DHCP_DISCOVER, ALL, now);
	ck_assert_uint_le(now, 34000);
	expect_sent(&c, DHCP_DISCOVER, ALL, now);
	(void)answer(&c, DHCP_OFFER, "10.0.0.7", now + 3000);
	expect_sent(&c, DHCP_REQUEST, ALL, now + 3000);
	ck_assert_uint_eq(sent.seconds, now / 1000);
}
END_TEST

START_TEST(offer_that_is_not_confirmed)
{
	struct client c;

	client_start(&c, &id, (struct in_addr){}, false, 0);
	expect_sent(&c, DHCP_DISCOVER, ALL, 0);
	(void)answer(&c, DHCP_OFFER, "10.0.0.7", 0);
	for (int i = 0; i < 3; i++)
		expect_sent(&c, DHCP_REQUEST, ALL, c.due_ms);
	expect_sent(&c, DHCP_DISCOVER, ALL, c.due_ms);
	/* refused: not asked again at once */
	(void)answer(&c, DHCP_OFFER, "10.0.0.7", c.due_ms);
	expect_sent(&c, DHCP_REQUEST, ALL, c.due_ms);
	ck_assert_int_eq(answer_from(&c, DHCP_NAK, "0.0.0.0", "10.0.0.2", 0), CLIENT_NO_NEWS);
	ck_assert_int_eq(c.state, CLIENT_REQUESTING); /* another server has nothing to say */
	ck_assert_int_eq(answer(&c, DHCP_NAK, "0.0.0.0", 0), CLIENT_NO_NEWS);
	ck_assert_int_eq(c.state, CLIENT_SELECTING);
	ck_assert_uint_ge(c.due_ms, 1500);
	ck_assert_str_eq(c.problem.message, "DHCP server 10.0.0.1 refuses the address");
}
END_TEST

START_TEST(renewal)
{
	struct client c = leased();

	ck_assert_uint_eq(c.due_ms, 30 * MINUTE);
	expect_sent(&c, DHCP_REQUEST, "10.0.0.1", 30 * MINUTE);
	ck_assert_uint_eq(sent.own.s_addr, ip("10.0.0.7").s_addr);
	ck_assert_uint_eq(sent.wanted.s_addr | sent.server.s_addr, 0);
	ck_assert_int_eq(answer(&c, DHCP_ACK, "10.0.0.7", 31 * MINUTE), CLIENT_LEASED);
	ck_assert_uint_eq(c.due_ms, 60 * MINUTE); /* since the request, not since the answer */
	ck_assert_int_eq(answer(&c, DHCP_ACK, "10.0.0.7", 32 * MINUTE), CLIENT_NO_NEWS);
}
END_TEST

/* A lease that counted from the first request would end before the server's. */
START_TEST(renewal_after_an_outage)
{
	struct client c = leased();
	uint32_t first;

	expect_sent(&c, DHCP_REQUEST, "10.0.0.1", 30 * MINUTE);
	first = sent.exchange;
	expect_sent(&c, DHCP_REQUEST, "10.0.0.1", c.due_ms);
	ck_assert_uint_eq(sent.exchange, first); /* a slow server's answer still counts */
	expect_sent(&c, DHCP_REQUEST, "10.0.0.1", 50 * MINUTE);
	ck_assert_uint_ne(sent.exchange, first);
	ck_assert_uint_eq(sent.seconds, 20 * 60);
	ck_assert_int_eq(answer(&c, DHCP_ACK, "10.0.0.7", 50 * MINUTE), CLIENT_LEASED);
	ck_assert_uint_eq(client_lease_end(&c), 110 * MINUTE);
}
END_TEST

START_TEST(end_of_a_lease)
{
	struct client c = leased();
	uint64_t now = 30 * MINUTE;

	c.is_in_use = true;
	for (int i = 0; i < 2; i++, now = c.due_ms)
		expect_sent(&c, DHCP_REQUEST, "10.0.0.1", now);
	ck_assert_uint_eq(now, 30 * MINUTE + 8000);
	ck_assert_int_eq(client_wake(&c, now, &sent, &sent_to), CLIENT_OVERDUE);
	for (; now < LEASE_S * 875ull; now = c.due_ms)
		expect_sent(&c, DHCP_REQUEST, "10.0.0.1", now);
	ck_assert_uint_eq(now, LEASE_S * 875ull);
	for (; now < 60 * MINUTE; now = c.due_ms)
		expect_sent(&c, DHCP_REQUEST, ALL, now);
	ck_assert_uint_eq(now, 60 * MINUTE);
	ck_assert_int_eq(client_wake(&c, now, &sent, &sent_to), CLIENT_LOST);
	/* and then only the same address is of use */
	expect_sent(&c, DHCP_DISCOVER, ALL, now);
	ck_assert_uint_eq(sent.wanted.s_addr, ip("10.0.0.7").s_addr);
	(void)answer(&c, DHCP_OFFER, "10.0.0.8", now);
	ck_assert_int_eq(c.state, CLIENT_SELECTING);
	ck_assert_str_eq(c.problem.message, "DHCP server 10.0.0.1 has another address for it now, 10.0.0.8");
	(void)answer(&c, DHCP_OFFER, "10.0.0.7", now);
	expect_sent(&c, DHCP_REQUEST, ALL, now);
	ck_assert_int_eq(answer(&c, DHCP_ACK, "10.0.0.7", now), CLIENT_LEASED);
}
END_TEST

/* Returns the time of its next DISCOVER. */
static uint64_t grant_and_decline(struct client *c, uint64_t now)
{
	expect_sent(c, DHCP_DISCOVER, ALL, now);
	(void)answer(c, DHCP_OFFER, "10.0.0.8", now);
	expect_sent(c, DHCP_REQUEST, ALL, now);
	ck_assert_int_eq(answer(c, DHCP_ACK, "10.0.0.8", now), CLIENT_LEASED);
	client_decline(c, now);
	expect_sent(c, DHCP_DECLINE, ALL, now);
	ck_assert_uint_eq(sent.wanted.s_addr, ip("10.0.0.8").s_addr);
	return c->due_ms;
}

START_TEST(search_takes_another_address_and_declines_ever_more_slowly)
{
	static const uint64_t pauses_ms[] = {10000, 20000, 40000, 80000, 80000};
	struct client c;
	uint64_t now = 0;

	client_seek(&c, &id, ip("10.0.0.7"), now);
	for (size_t i = 0; i < ARRAY_SIZE(pauses_ms); i++) {
		ck_assert_uint_eq(grant_and_decline(&c, now), now + pauses_ms[i]);
		now += pauses_ms[i];
	}
}
END_TEST

/* A server that knows only the client's own MAC address does not answer a substitute. */
START_TEST(search_returns_from_a_substitute)
{
	struct ip own = {};
	struct ip_span span;
	struct client c;

	ck_assert(ip_parse("10.0.0.2", &own));
	span = (struct ip_span){own, own};
	client_seek(&c, &id, ip("10.0.0.7"), 0);
	c.of_node = &(struct ip_set){&span, 1};
	expect_sent(&c, DHCP_DISCOVER, ALL, 0);
	(void)answer(&c, DHCP_OFFER, "10.0.0.2", 0);
	ck_assert(c.id.is_substitute);
	for (int i = 0; i < 2; i++)
		expect_sent(&c, DHCP_DISCOVER, ALL, c.due_ms);
	ck_assert_int_eq(client_wake(&c, c.due_ms, &sent, &sent_to), CLIENT_LOST);
	ck_assert(c.is_over && !c.id.is_substitute);
	ck_assert_ptr_nonnull(strstr(c.problem.message, "offers only 10.0.0.2"));
	expect_sent(&c, DHCP_DISCOVER, ALL, c.due_ms);
}
END_TEST

START_TEST(refused_renewal)
{
	struct client c = leased();

	c.is_in_use = true;
	expect_sent(&c, DHCP_REQUEST, "10.0.0.1", 30 * MINUTE);
	ck_assert_int_eq(answer(&c, DHCP_NAK, "0.0.0.0", 30 * MINUTE), CLIENT_LOST);
}
END_TEST

/* A client to which each of its MAC addresses gets 10.0.0.2, the node's address. */
static struct client offered_only_the_node(void)
{
	static struct ip_span span;
	static const struct ip_set of_node = {&span, 1};
	struct client c;

	ck_assert(ip_span_parse("10.0.0.1-10.0.0.2", &span));
	client_start(&c, &id, (struct in_addr){}, false, 0);
	c.of_node = &of_node;
	for (unsigned i = 0; i <= MAX_SUBSTITUTES; i++) {
		expect_sent(&c, DHCP_DISCOVER, ALL, 0);
		ck_assert_int_eq(c.id.is_substitute, i > 0);
		ck_assert_int_eq(answer(&c, DHCP_OFFER, "10.0.0.2", 0), CLIENT_NO_NEWS);
	}
	ck_assert_int_eq(client_wake(&c, 0, &sent, &sent_to), CLIENT_NO_NEWS);
	return c;
}

START_TEST(only_addresses_of_the_node)
{
	struct client c = offered_only_the_node();

	ck_assert_int_eq(client_wake(&c, 2000, &sent, &sent_to), CLIENT_FAILED);
	ck_assert_ptr_nonnull(strstr(c.problem.message, "offers only 10.0.0.2"));
	ck_assert_int_eq(client_wake(&c, MINUTE, &sent, &sent_to), CLIENT_NO_NEWS);
}
END_TEST

START_TEST(slower_server_with_another_address)
{
	struct client c = offered_only_the_node();

	ck_assert_int_eq(answer_from(&c, DHCP_OFFER, "10.0.0.7", "10.0.0.3", 1000), CLIENT_NO_NEWS);
	expect_sent(&c, DHCP_REQUEST, ALL, 1000);
	ck_assert_int_eq(answer_from(&c, DHCP_ACK, "10.0.0.7", "10.0.0.3", 1000), CLIENT_LEASED);
}
END_TEST

/* Records have these addresses, so they must not change. */
START_TEST(stored_substitutes)
{
	static const uint8_t stored[][MAC_SIZE] = {{0x76, 0xef, 0xb0, 0x25, 0xa3, 0x6f}, {0x2a, 0xad, 0xe8, 0x9e, 0xb5, 0xbd}};
	struct client_id restored = id;

	substitute_restore(&restored, id.mac);
	ck_assert(!restored.is_substitute);
	for (size_t i = 0; i < ARRAY_SIZE(stored); i++) {
		restored = id;
		substitute_restore(&restored, stored[i]);
		ck_assert(restored.is_substitute);
		ck_assert_mem_eq(restored.mac, stored[i], MAC_SIZE);
	}
}
END_TEST

/* Nothing that a relay sends to a substitute address would arrive. */
START_TEST(renewal_of_a_substitute_asks_for_a_broadcast)
{
	const struct request request = {.type = DHCP_REQUEST, .own = ip("10.0.0.7")};
	cleanup_buf struct buf message = BUF_INIT;
	struct client_id substitute = id;

	substitute_use(&substitute, 0);
	request_put(&request, &substitute, &message);
	ck_assert_mem_eq(message.data + 10, "\x80\0", 2);
}
END_TEST

/* Of a stored lease only the address is known. */
START_TEST(confirmation)
{
	struct client c;

	client_start(&c, &id, ip("10.0.0.7"), true, 0);
	expect_sent(&c, DHCP_REQUEST, ALL, 0);
	ck_assert_uint_eq(sent.wanted.s_addr, ip("10.0.0.7").s_addr);
	ck_assert_uint_eq(sent.own.s_addr | sent.server.s_addr, 0);
	ck_assert_int_eq(answer(&c, DHCP_ACK, "10.0.0.7", 0), CLIENT_LEASED);
	ck_assert_uint_eq(c.due_ms, 30 * MINUTE);

	client_start(&c, &id, ip("10.0.0.7"), true, 0);
	for (int i = 0; i < 3; i++)
		expect_sent(&c, DHCP_REQUEST, ALL, c.due_ms);
	ck_assert_int_eq(client_wake(&c, c.due_ms, &sent, &sent_to), CLIENT_LOST);
	expect_sent(&c, DHCP_DISCOVER, ALL, c.due_ms);
}
END_TEST

/* --- a stored lease, and a second server -------------------------------------------------- */

#define OWN     "10.0.0.1"
#define FOREIGN "10.0.0.2"
#define SAME    "10.0.0.7"
#define OTHER   "10.0.0.8"
#define SECOND  UINT64_C(1000)

/* At time 0, which may be earlier than the lease is old. */
static struct client resumed(uint32_t seconds, uint32_t left_s)
{
	const bool ends = seconds != LEASE_FOREVER;
	struct client c;

	client_resume(&c, &id,
		&(struct lease){.address = ip(SAME), .server = ip(OWN), .seconds = seconds,
			.renew_s = ends ? 1800 : seconds, .rebind_s = ends ? 3150 : seconds},
		left_s, 0);
	return c;
}

static const struct {
	uint32_t left_s, first_s, end_s;
	const char *to;
} resumptions[] = {
	{3600, 1800, 3600, OWN},
	{1801, 1, 1801, OWN},
	{1800, 0, 1800, OWN},
	{451, 0, 451, OWN},
	{450, 0, 450, ALL},
	{1, 0, 1, ALL},
	{90000, 1800, 3600, OWN}, /* the wall clock was set back */
};

START_TEST(resumed_lease_is_renewed_at_its_time)
{
	struct client c = resumed(LEASE_S, resumptions[_i].left_s);

	ck_assert_uint_eq(c.due_ms, resumptions[_i].first_s * SECOND);
	ck_assert_uint_eq(client_lease_end(&c), resumptions[_i].end_s * SECOND);
	expect_sent(&c, DHCP_REQUEST, resumptions[_i].to, c.due_ms);
	ck_assert_uint_eq(sent.own.s_addr, ip(SAME).s_addr);
	ck_assert_uint_eq(sent.wanted.s_addr | sent.server.s_addr, 0);
	ck_assert_int_eq(answer(&c, DHCP_ACK, SAME, resumptions[_i].first_s * SECOND), CLIENT_LEASED);
	ck_assert(!c.is_resumed);
}
END_TEST

START_TEST(resumed_lease_without_an_end_is_never_renewed)
{
	ck_assert_uint_eq(resumed(LEASE_FOREVER, LEASE_FOREVER - 500).due_ms, UINT64_MAX);
}
END_TEST

enum situation { RENEWING, REBINDING, RESTART, REPAIR, SANDBOX, RELEASE };

/* A client at time 0 whose lease runs. server: as it was stored. */
static struct client in_situation(enum situation situation, const char *server)
{
	struct client c;

	if (situation == RENEWING || situation == REBINDING)
		return resumed(LEASE_S, situation == RENEWING ? 1800 : 400);
	client_start(&c, &id, ip(SAME), situation != SANDBOX, 0);
	client_set_earlier(&c, ip(server), situation == RELEASE ? 0 : 400 * SECOND,
		situation == REPAIR || situation == SANDBOX, 0);
	return c;
}

#define UNKNOWN "0.0.0.0"
#define SILENT  0

/* One server answers each REQUEST and each DISCOVER in the same way. */
static const struct dialogue {
	enum situation situation;
	const char *stored, *server;
	enum message_type to_request;
	const char *offer;     /* NULL: none */
	enum client_news news; /* the first that is not CLIENT_OVERDUE */
	uint32_t least_s, most_s;
	const char *address; /* of a new lease */
} dialogues[] = {
	{RENEWING, OWN, OWN, DHCP_NAK, NULL, CLIENT_LOST, 0, 0, NULL},
	{RENEWING, OWN, FOREIGN, DHCP_NAK, OTHER, CLIENT_LOST, 1800, 1800, NULL},
	{REBINDING, OWN, OWN, DHCP_NAK, NULL, CLIENT_LOST, 0, 0, NULL},
	{REBINDING, OWN, FOREIGN, DHCP_NAK, OTHER, CLIENT_LOST, 400, 400, NULL},
	{REBINDING, OWN, FOREIGN, DHCP_ACK, NULL, CLIENT_LEASED, 0, 0, SAME},

	{REPAIR, OWN, OWN, DHCP_ACK, NULL, CLIENT_LEASED, 0, 0, SAME},
	{REPAIR, OWN, OWN, DHCP_NAK, NULL, CLIENT_LOST, 0, 0, NULL},
	{REPAIR, OWN, OWN, SILENT, OTHER, CLIENT_LOST, 1, 2, NULL},
	{REPAIR, OWN, FOREIGN, DHCP_NAK, OTHER, CLIENT_KEPT, 6, 8, NULL},
	{REPAIR, OWN, FOREIGN, DHCP_ACK, SAME, CLIENT_KEPT, 6, 8, NULL},
	{SANDBOX, OWN, OWN, DHCP_ACK, OTHER, CLIENT_LEASED, 0, 0, OTHER},
	{SANDBOX, OWN, FOREIGN, DHCP_ACK, OTHER, CLIENT_KEPT, 5, 6, NULL},
	{RELEASE, OWN, OWN, DHCP_NAK, NULL, CLIENT_LOST, 0, 0, NULL},
	{RELEASE, OWN, FOREIGN, DHCP_NAK, NULL, CLIENT_LOST, 25, 31, NULL}, /* as without an answer */

	/* a lease that names no server */
	{RESTART, UNKNOWN, OWN, DHCP_ACK, NULL, CLIENT_LEASED, 0, 0, SAME},
	{RESTART, UNKNOWN, OWN, DHCP_NAK, OTHER, CLIENT_LOST, 25, 31, NULL},
	{RESTART, UNKNOWN, FOREIGN, SILENT, OTHER, CLIENT_LOST, 400, 400, NULL},
	{REPAIR, UNKNOWN, OWN, DHCP_NAK, OTHER, CLIENT_LOST, 1, 2, NULL},
	{REPAIR, UNKNOWN, FOREIGN, SILENT, OTHER, CLIENT_KEPT, 6, 8, NULL},
	{SANDBOX, UNKNOWN, OWN, DHCP_ACK, OTHER, CLIENT_LEASED, 0, 0, SAME},
	{SANDBOX, UNKNOWN, FOREIGN, SILENT, OTHER, CLIENT_KEPT, 6, 8, NULL},
};

START_TEST(only_its_own_server_ends_a_lease)
{
	const struct dialogue *d = &dialogues[_i];
	struct client c = in_situation(d->situation, d->stored);
	enum client_news news = CLIENT_NO_NEWS;
	uint64_t now = 0;

	while (news == CLIENT_NO_NEWS || news == CLIENT_SENDS || news == CLIENT_OVERDUE) {
		now = MAX(now, c.due_ms);
		ck_assert_uint_le(now, d->most_s * SECOND);
		news = client_wake(&c, now, &sent, &sent_to);
		if (news == CLIENT_SENDS && sent.type == DHCP_DISCOVER && d->offer)
			news = answer_from(&c, DHCP_OFFER, d->offer, d->server, now);
		else if (news == CLIENT_SENDS && sent.type == DHCP_REQUEST && d->to_request != SILENT)
			news = answer_from(&c, d->to_request, sent.server.s_addr ? d->offer : SAME, d->server, now);
	}
	ck_assert_int_eq(news, d->news);
	ck_assert_uint_ge(now, d->least_s * SECOND);
	if (!d->address)
		return;
	ck_assert_uint_eq(c.lease.address.s_addr, ip(d->address).s_addr);
	ck_assert_uint_eq(c.server.s_addr, ip(d->server).s_addr);
}
END_TEST

START_TEST(acknowledgement_wins_over_an_earlier_refusal)
{
	struct client c = in_situation((enum situation)_i, UNKNOWN);

	expect_sent(&c, DHCP_REQUEST, ALL, 0);
	ck_assert_int_eq(answer_from(&c, DHCP_NAK, UNKNOWN, FOREIGN, 0), CLIENT_NO_NEWS);
	ck_assert_int_eq(answer_from(&c, DHCP_ACK, SAME, OWN, SECOND), CLIENT_LEASED);
	ck_assert_int_eq(c.problem.kind, ERR_NONE);
}
END_TEST

START_TEST(new_sandbox_takes_another_address_after_an_unopposed_refusal)
{
	struct client c = in_situation(SANDBOX, UNKNOWN);

	expect_sent(&c, DHCP_REQUEST, ALL, 0);
	ck_assert_int_eq(answer(&c, DHCP_NAK, UNKNOWN, 0), CLIENT_NO_NEWS);
	expect_sent(&c, DHCP_DISCOVER, ALL, 2 * SECOND);
	(void)answer(&c, DHCP_OFFER, OTHER, 2 * SECOND);
	expect_sent(&c, DHCP_REQUEST, ALL, 2 * SECOND);
	ck_assert_int_eq(answer(&c, DHCP_ACK, OTHER, 2 * SECOND), CLIENT_LEASED);
}
END_TEST

/* As after a boot, when the status has only the end of the first lease. */
START_TEST(server_of_an_ended_lease_is_heard_first)
{
	struct client c;

	client_start(&c, &id, ip(SAME), false, SECOND);
	client_set_earlier(&c, ip(OWN), SECOND, true, SECOND);
	expect_sent(&c, DHCP_DISCOVER, ALL, SECOND);
	(void)answer_from(&c, DHCP_OFFER, OTHER, FOREIGN, SECOND);
	expect_sent(&c, DHCP_DISCOVER, ALL, 3 * SECOND);
	(void)answer_from(&c, DHCP_OFFER, OTHER, FOREIGN, 3 * SECOND);
	expect_sent(&c, DHCP_REQUEST, ALL, 3 * SECOND);
}
END_TEST

/* --- messages ----------------------------------------------------------------------------- */

START_TEST(routes)
{
	/* 10.0.0.0/8 and 10.1.2.0/23, whose last bit is no part of it, in two parts; on the link: 192.168.0.0/16 */
	static const uint8_t first[] = {8, 10, 10, 0, 0, 2, 23, 10, 1}, second[] = {3, 10, 0, 0, 3, 16, 192, 168, 0, 0, 0, 0};
	struct client c = {.id = id};
	cleanup_buf struct buf message = begin(DHCP_ACK, &c, "10.0.0.7");
	struct address_result result;
	struct answer got;
	struct err err;

	put_ip(&message, 54, "10.0.0.1");
	put_ip(&message, 1, "255.255.255.255");
	put_ip(&message, 3, "10.0.0.1"); /* does not count: RFC 3442 */
	put_number(&message, 51, LEASE_FOREVER);
	put(&message, 121, first, sizeof(first));
	put(&message, 121, second, sizeof(second));
	ck_assert_msg(answer_parse(message.data, message.len, 0, id.mac, &got, &err) == 0, "%s", err.message);
	ck_assert_uint_eq(got.lease.renew_s, LEASE_FOREVER);
	lease_result(&got.lease, &result);
	ck_assert_str_eq(result.addresses.v[0], "10.0.0.7/32");
	ck_assert_uint_eq(result.routes.n, 3);
	ck_assert_str_eq(result.routes.v[0].destination->text, "10.0.0.0/8");
	ck_assert_str_eq(result.routes.v[0].gateway->text, "10.0.0.2");
	ck_assert(result.routes.v[0].on_link.v);
	ck_assert_str_eq(result.routes.v[1].destination->text, "10.1.2.0/23");
	ck_assert_str_eq(result.routes.v[2].destination->text, "192.168.0.0/16");
	ck_assert_ptr_null(result.routes.v[2].gateway);
	rec_fini(&rec_address_result, &result);
}
END_TEST

static const struct {
	const char *address, *mask;
	uint32_t seconds;
	const char *reason;
} useless[] = {
	{"127.0.0.1", "255.0.0.0", LEASE_S, "the address is none of a host"},
	{"224.0.0.1", "255.0.0.0", LEASE_S, "the address is none of a host"},
	{"10.0.0.7", "255.0.255.0", LEASE_S, "there is no valid subnet mask"},
	{"10.0.0.7", "255.0.0.0", 1, "a lease of 1 second is too short"},
};

START_TEST(useless_answer)
{
	struct client c = {.id = id};
	cleanup_buf struct buf message = begin(DHCP_OFFER, &c, useless[_i].address);
	struct answer got;
	struct err err;

	put_ip(&message, 54, "10.0.0.1");
	put_ip(&message, 1, useless[_i].mask);
	put_number(&message, 51, useless[_i].seconds);
	ck_assert_int_eq(answer_parse(message.data, message.len, 0, id.mac, &got, &err), -1);
	ck_assert_ptr_nonnull(strstr(err.message, useless[_i].reason));
	ck_assert_int_eq(answer_parse(message.data, message.len, 1, id.mac, &got, &err), 1); /* another exchange's */
}
END_TEST

/* Of a lease of 3600 s; 0: the server does not send it. */
static const struct {
	uint32_t renew_s, rebind_s, used_renew_s, used_rebind_s;
} times[] = {
	{0, 0, 1800, 3150},
	{600, 0, 600, 3150},
	{3400, 0, 3400, 3400},
	{0, 900, 900, 900},
	{600, 900, 600, 900},
	{900, 600, 1800, 3150},
	{4000, 0, 1800, 3150},
};

/* It also has no subnet mask, and routes that end too early. */
START_TEST(sparse_answer)
{
	struct client c = {.id = id};
	cleanup_buf struct buf message = begin(DHCP_ACK, &c, "172.16.0.7");
	struct answer got;
	struct err err;

	put_ip(&message, 54, "172.16.0.1");
	put_ip(&message, 3, "172.16.0.1");
	put(&message, 121, (uint8_t[]){8, 10, 172, 16, 0, 2, 24, 10}, 8);
	put(&message, 26, (uint8_t[]){0x23, 0x28}, 2);
	put_number(&message, 51, LEASE_S);
	if (times[_i].renew_s)
		put_number(&message, 58, times[_i].renew_s);
	if (times[_i].rebind_s)
		put_number(&message, 59, times[_i].rebind_s);
	ck_assert_msg(answer_parse(message.data, message.len, 0, id.mac, &got, &err) == 0, "%s", err.message);
	ck_assert_uint_eq(got.lease.renew_s, times[_i].used_renew_s);
	ck_assert_uint_eq(got.lease.rebind_s, times[_i].used_rebind_s);
	ck_assert_uint_eq(got.lease.length, 16);
	ck_assert_uint_eq(got.lease.mtu, 9000);
	ck_assert_uint_eq(got.lease.n_routes, 1);
	ck_assert_uint_eq(got.lease.routes[0].gateway.s_addr, ip("172.16.0.1").s_addr);
}
END_TEST

START_TEST(packets)
{
	const struct buf message = {.data = (char[]){"odd"}, .len = 3};
	cleanup_buf struct buf packet = BUF_INIT;
	const uint8_t *got;
	uint8_t *bytes;
	size_t len;

	packet_put(ip("10.0.0.7"), ip("10.0.0.1"), &message, &packet);
	bytes = (uint8_t *)packet.data;
	ck_assert(!packet_parse(bytes, packet.len, true, &got, &len)); /* to a server */
	/* as the answer: the sum stays the same if ports change places */
	bytes[21] = 67;
	bytes[23] = 68;
	ck_assert(packet_parse(bytes, packet.len, true, &got, &len));
	ck_assert_uint_eq(len, 3);
	ck_assert_mem_eq(got, "odd", 3);
	for (size_t cut = 0; cut < packet.len; cut++)
		ck_assert(!packet_parse(bytes, cut, true, &got, &len));
	bytes[packet.len - 1] ^= 1;
	ck_assert(!packet_parse(bytes, packet.len, true, &got, &len));
	ck_assert(packet_parse(bytes, packet.len, false, &got, &len));
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("dhcp");
	TCase *client = tcase_create("client"), *messages = tcase_create("messages");

	tcase_add_test(client, retransmission);
	tcase_add_test(client, retransmission_while_a_pod_waits);
	tcase_add_test(client, offer_that_is_not_confirmed);
	tcase_add_test(client, renewal);
	tcase_add_test(client, renewal_after_an_outage);
	tcase_add_test(client, end_of_a_lease);
	tcase_add_test(client, search_takes_another_address_and_declines_ever_more_slowly);
	tcase_add_test(client, search_returns_from_a_substitute);
	tcase_add_test(client, refused_renewal);
	tcase_add_test(client, confirmation);
	tcase_add_loop_test(client, resumed_lease_is_renewed_at_its_time, 0, ARRAY_SIZE(resumptions));
	tcase_add_test(client, resumed_lease_without_an_end_is_never_renewed);
	tcase_add_loop_test(client, only_its_own_server_ends_a_lease, 0, ARRAY_SIZE(dialogues));
	tcase_add_loop_test(client, acknowledgement_wins_over_an_earlier_refusal, RESTART, RELEASE + 1);
	tcase_add_test(client, new_sandbox_takes_another_address_after_an_unopposed_refusal);
	tcase_add_test(client, server_of_an_ended_lease_is_heard_first);
	tcase_add_test(client, only_addresses_of_the_node);
	tcase_add_test(client, slower_server_with_another_address);
	tcase_add_test(client, stored_substitutes);
	tcase_add_test(messages, renewal_of_a_substitute_asks_for_a_broadcast);
	tcase_add_test(messages, routes);
	tcase_add_loop_test(messages, useless_answer, 0, ARRAY_SIZE(useless));
	tcase_add_loop_test(messages, sparse_answer, 0, ARRAY_SIZE(times));
	tcase_add_test(messages, packets);
	suite_add_tcase(suite, client);
	suite_add_tcase(suite, messages);
	return unit_run(suite);
}
