/* SPDX-License-Identifier: Apache-2.0 */
/*
 *	                  the address is in use
 *	                           ▼
 *	─▶ SELECTING ── offer ─▶ REQUESTING ── ACK ─▶ BOUND ◀─┐ ACK
 *	    ▲  ▲                   │                   │  └───┘
 *	    │  └── NAK, no answer ─┘                   │
 *	    └───────────── NAK, the lease has ended ───┘
 *
 * An ACK for an address that another device has leads through DECLINING back to SELECTING. An offer of an address
 * of the node is not answered: SELECTING begins again with a substitute MAC address, and GIVING_UP follows the last one.
 *
 * In BOUND the time alone decides what is sent: nothing before renew_s, then requests to the server of the lease, from
 * rebind_s on to all servers.
 *
 * A client whose address is in use accepts no other. When that lease is over, statd has it seek: it then behaves like the client
 * of a new pod, but never gives up, and pauses longer.
 *
 * A client that waits for its earlier address asks by DISCOVER, too, before it reuses the lease unconfirmed: a server that has
 * forgotten the client does not answer its REQUEST (RFC 2131, 4.3.2).
 *
 * A LAN may have several servers, and an authoritative one refuses every address that is not its own. So while a lease runs,
 * only its own server can end it (RFC 2131, 3.2 and 3.7); another one can only extend it. If the server of a stored lease is
 * unknown, a refusal counts when the last request has had no acknowledgement, and an offer of another address does not count.
 */
#include "ipam-dhcp/client.h"

#include <arpa/inet.h>

#include "common/base/random.h"
#include "ipam-dhcp/substitute.h"

#define NEVER             UINT64_MAX
#define FIRST_PAUSE_MS    4000 /* RFC 2131, 4.1: doubled each time, up to 64 s, and up to 1 s more or less */
#define MAX_DOUBLINGS     4
/* While a pod waits, the pauses begin and end lower. A switch with spanning tree forwards nothing for 30 s after a port
 * comes up, and with the usual ones the next DISCOVER would be sent after a minute. */
#define HASTY_PAUSE_MS    2000
#define HASTY_DOUBLINGS   1
#define DECLINE_PAUSE_MS  10000 /* RFC 2131, 3.1 */
#define DECLINE_DOUBLINGS 3     /* while it seeks: the server loses an address with each one */
#define SUBSTITUTE_DISCOVERS 2  /* without an answer, before a client that seeks is itself again */
#define MAX_REQUESTS      3     /* for one offer */
#define WITHHELD_DISCOVERS 2    /* without an answer, before a lease that still runs is used */
#define RENEW_PAUSE_MS    60000 /* the least of RFC 2131, 4.4.5, so that the pod's problem ends soon after a server is back */
#define QUICK_REQUESTS    2  /* of a renewal, with a short pause: one lost packet is no reason for an alarm */

static const struct in_addr everyone = {INADDR_BROADCAST};

static uint64_t pause_ms(const struct client *c, unsigned tries)
{
	if (!c->is_seeking && (!c->is_in_use || c->is_withheld))
		return (uint64_t)(HASTY_PAUSE_MS << MIN(tries, HASTY_DOUBLINGS)) - random_u64() % 500;
	return (uint64_t)(FIRST_PAUSE_MS << MIN(tries, MAX_DOUBLINGS)) - 1000 + random_u64() % 2000;
}

static void enter(struct client *c, enum client_state state, uint64_t now_ms)
{
	c->state = state;
	c->tries = 0;
	c->due_ms = now_ms;
	c->has_asked = false;
}

static void begin_exchange(struct client *c, uint64_t now_ms)
{
	c->exchange = (uint32_t)random_u64();
	c->since_ms = now_ms;
}

static void select_anew(struct client *c, uint64_t now_ms)
{
	enter(c, CLIENT_SELECTING, now_ms);
	begin_exchange(c, now_ms);
}

static uint64_t end_of(const struct client *c, uint32_t seconds)
{
	return seconds == LEASE_FOREVER ? NEVER : c->leased_ms + seconds * UINT64_C(1000);
}

void client_start(struct client *c, const struct client_id *id, struct in_addr address, bool in_use, uint64_t now_ms)
{
	*c = (struct client){.id = *id, .wanted = address, .is_in_use = in_use, .lease = {.address = address}};
	select_anew(c, now_ms);
	if (in_use)
		c->state = CLIENT_REQUESTING; /* "INIT-REBOOT" of RFC 2131, 3.2 */
}

/* A server refuses only a REQUEST, and no offer ends a lease whose server is unknown. */
void client_set_earlier(struct client *c, struct in_addr server, uint64_t ends_ms, bool is_withheld, uint64_t now_ms)
{
	c->server = server;
	c->ends_ms = ends_ms;
	c->is_withheld = is_withheld;
	if (!server.s_addr && now_ms < ends_ms)
		c->state = CLIENT_REQUESTING;
}

/* The times count from now, because the grant may precede the start of the clock. A stored end is never further away
 * than the whole lease, unless a wall clock has jumped. */
void client_resume(struct client *c, const struct client_id *id, const struct lease *lease, uint32_t left_s, uint64_t now_ms)
{
	const uint32_t passed_s = lease->seconds == LEASE_FOREVER ? 0 : lease->seconds - MIN(left_s, lease->seconds);

	client_start(c, id, lease->address, true, now_ms);
	c->server = c->lease.server = lease->server;
	c->leased_ms = now_ms;
	c->lease.seconds = lease->seconds - passed_s;
	c->lease.rebind_s = MIN(lease->rebind_s - MIN(passed_s, lease->rebind_s), c->lease.seconds);
	c->lease.renew_s = MIN(lease->renew_s - MIN(passed_s, lease->renew_s), c->lease.rebind_s);
	c->is_resumed = true;
	enter(c, CLIENT_BOUND, now_ms);
	c->due_ms = end_of(c, c->lease.renew_s);
}

void client_decline(struct client *c, uint64_t now_ms)
{
	c->is_over = true;
	enter(c, CLIENT_DECLINING, now_ms);
}

uint64_t client_lease_end(const struct client *c)
{
	return c->state == CLIENT_BOUND ? end_of(c, c->lease.seconds) : c->ends_ms;
}

/* Whether the wanted address has a lease. An address in use has one until its end is known. */
static bool lease_runs(const struct client *c, uint64_t now_ms)
{
	const uint64_t end_ms = client_lease_end(c);

	return !c->is_over && (end_ms ? now_ms < end_ms : c->is_in_use);
}

void client_seek(struct client *c, const struct client_id *id, struct in_addr address, uint64_t now_ms)
{
	/* The client asks again as soon as its lease ends, and may have a new one before statd calls. A second exchange could
	 * choose another server, and so end that lease. */
	if (c->state != CLIENT_BOUND || c->is_resumed || !lease_runs(c, now_ms) ||
		memcmp(c->id.mac, id->mac, MAC_SIZE) != 0) {
		client_start(c, id, address, false, now_ms);
		c->is_over = true;
	}
	c->own_id = *id;
	c->is_seeking = true;
	c->is_in_use = false;
}

/* The caller has set the problem. */
static enum client_news end_lease(struct client *c)
{
	const bool was_over = c->is_over;

	c->is_over = true;
	c->is_withheld = c->is_refused = false;
	return was_over ? CLIENT_NO_NEWS : CLIENT_LOST;
}

static enum client_news expire(struct client *c)
{
	(void)err_set(&c->problem, ERR_BUSY, "the lease has ended, and no DHCP server has renewed it");
	return end_lease(c);
}

/* --- requests ----------------------------------------------------------------------------- */

static struct request request_of(const struct client *c, enum message_type type, uint64_t now_ms)
{
	return (struct request){
		.type = type,
		.exchange = c->exchange,
		.seconds = (uint16_t)MIN((now_ms - c->since_ms) / 1000, UINT16_MAX),
	};
}

static enum client_news discover(struct client *c, uint64_t now_ms, struct request *ret)
{
	*ret = request_of(c, DHCP_DISCOVER, now_ms);
	ret->wanted = c->wanted;
	c->seconds = ret->seconds;
	c->due_ms = now_ms + pause_ms(c, c->tries++);
	return CLIENT_SENDS;
}

/* No server has acknowledged the address that one has refused. */
static enum client_news yield_to_refusal(struct client *c, uint64_t now_ms, struct request *ret)
{
	const enum client_news news = end_lease(c);

	if (c->is_in_use)
		return news;
	c->wanted = (struct in_addr){};
	return discover(c, now_ms, ret);
}

/* lease.server is 0 unless it has offered the address. */
static enum client_news ask_for_address(struct client *c, uint64_t now_ms, struct request *ret)
{
	if (c->tries == (c->is_withheld && !c->lease.server.s_addr ? 1 : MAX_REQUESTS)) {
		select_anew(c, now_ms);
		if (c->is_refused)
			return yield_to_refusal(c, now_ms, ret);
		if (c->lease.server.s_addr || c->ends_ms || c->is_withheld)
			return discover(c, now_ms, ret);
		(void)err_set(&c->problem, ERR_BUSY, "no DHCP server has confirmed the address");
		return CLIENT_LOST;
	}
	*ret = request_of(c, DHCP_REQUEST, now_ms);
	ret->wanted = c->lease.address;
	ret->server = c->lease.server;
	if (c->lease.server.s_addr)
		ret->seconds = c->seconds;
	if (c->tries == 0)
		c->leased_ms = now_ms; /* the server's clock starts later */
	c->due_ms = now_ms + pause_ms(c, c->tries++);
	return CLIENT_SENDS;
}

/* The server then does not offer the address again. */
static enum client_news decline(struct client *c, uint64_t now_ms, struct request *ret)
{
	*ret = (struct request){
		.type = DHCP_DECLINE, .exchange = c->exchange, .wanted = c->lease.address, .server = c->lease.server};
	c->wanted = (struct in_addr){};
	select_anew(c, now_ms + ((uint64_t)DECLINE_PAUSE_MS << MIN(c->declines, DECLINE_DOUBLINGS)));
	c->declines += c->is_seeking;
	return CLIENT_SENDS;
}

static enum client_news renew(struct client *c, uint64_t now_ms, struct request *ret, struct in_addr *ret_to)
{
	const uint64_t rebind_ms = end_of(c, c->lease.rebind_s), end_ms = end_of(c, c->lease.seconds);

	if (now_ms >= end_ms) {
		select_anew(c, now_ms);
		return expire(c);
	}
	if (!c->has_asked)
		c->since_ms = now_ms;
	/* A lease counts from the first request with its ID, so after an outage the ID must be new. */
	if (!c->has_asked || c->requests >= QUICK_REQUESTS) {
		c->exchange = (uint32_t)random_u64();
		c->renewed_ms = now_ms;
	}
	*ret = request_of(c, DHCP_REQUEST, now_ms);
	ret->own = c->lease.address;
	if (now_ms < rebind_ms)
		*ret_to = c->lease.server;
	c->due_ms = MIN(now_ms + (c->requests < QUICK_REQUESTS ? FIRST_PAUSE_MS : RENEW_PAUSE_MS),
		now_ms < rebind_ms ? rebind_ms : end_ms);
	return CLIENT_SENDS;
}

/* For a pod that uses its address, under a lease with a known end. */
static bool is_renewal_overdue(const struct client *c, uint64_t now_ms)
{
	return c->is_in_use && !c->is_withheld && !c->is_over && c->requests >= QUICK_REQUESTS &&
	       now_ms < client_lease_end(c);
}

/* What follows from the end of an earlier lease when a request has had no answer. */
static enum client_news take_silence(struct client *c, uint64_t now_ms)
{
	if (!c->is_overdue && is_renewal_overdue(c, now_ms)) {
		c->is_overdue = true;
		return CLIENT_OVERDUE;
	}
	if (c->state == CLIENT_BOUND || !c->has_asked || c->is_over)
		return CLIENT_NO_NEWS;
	if (c->is_in_use && c->ends_ms && now_ms >= c->ends_ms)
		return expire(c);
	if (!c->is_withheld || c->state != CLIENT_SELECTING || c->tries < WITHHELD_DISCOVERS)
		return CLIENT_NO_NEWS;
	c->is_withheld = false;
	return now_ms < c->ends_ms && c->problem.kind == ERR_NONE ? CLIENT_KEPT : CLIENT_NO_NEWS;
}

static bool have_substitutes_failed(const struct client *c)
{
	return c->state == CLIENT_GIVING_UP ||
	       (c->state == CLIENT_SELECTING && c->substitutes > 0 && c->tries >= SUBSTITUTE_DISCOVERS);
}

/* The server's administrator may correct the reservation, which is for the client's own address. */
static enum client_news seek_as_itself(struct client *c, uint64_t now_ms)
{
	c->id = c->own_id;
	c->substitutes = 0;
	c->wanted = (struct in_addr){};
	select_anew(c, now_ms + RENEW_PAUSE_MS);
	return c->problem.kind == ERR_NONE ? CLIENT_NO_NEWS : CLIENT_LOST;
}

enum client_news client_wake(struct client *c, uint64_t now_ms, struct request *ret, struct in_addr *ret_to)
{
	enum client_news news;

	if (now_ms < c->due_ms)
		return CLIENT_NO_NEWS;
	news = take_silence(c, now_ms);
	if (news != CLIENT_NO_NEWS)
		return news;
	*ret_to = everyone;
	if (c->state == CLIENT_DECLINING)
		return decline(c, now_ms, ret);
	if (c->is_seeking && have_substitutes_failed(c))
		return seek_as_itself(c, now_ms);
	if (c->state == CLIENT_GIVING_UP) {
		c->due_ms = NEVER;
		c->has_asked = false;
		return CLIENT_FAILED;
	}
	if (c->state == CLIENT_SELECTING)
		news = discover(c, now_ms, ret);
	else if (c->state == CLIENT_REQUESTING)
		news = ask_for_address(c, now_ms, ret);
	else
		news = renew(c, now_ms, ret, ret_to);
	c->has_asked = news == CLIENT_SENDS;
	c->requests += c->has_asked;
	if (c->state != CLIENT_BOUND && c->is_in_use && now_ms < c->ends_ms)
		c->due_ms = MIN(c->due_ms, c->ends_ms);
	return news;
}

struct request client_release(struct client *c)
{
	begin_exchange(c, 0);
	return (struct request){
		.type = DHCP_RELEASE, .exchange = c->exchange, .own = c->lease.address, .server = c->lease.server};
}

/* --- answers ------------------------------------------------------------------------------ */

static bool is_same(struct in_addr a, struct in_addr b)
{
	return a.s_addr == b.s_addr;
}

/* Whether the address is another one than that which is in use. */
static bool is_useless(struct client *c, const struct lease *lease)
{
	if (!c->is_in_use || is_same(lease->address, c->wanted))
		return false;
	(void)err_set(&c->problem, ERR_CONFLICT, "DHCP server %s has another address for it now, %s",
		lease_text(lease->server).s, lease_text(lease->address).s);
	return true;
}

/* set may be NULL. */
static bool is_in_set(const struct ip_set *set, struct in_addr address)
{
	const struct ip_prefix ip = lease_prefix(address, 32);

	return set && ip_set_has(set, ip_of(&ip));
}

static void avoid_node_address(struct client *c, const struct lease *lease, uint64_t now_ms)
{
	(void)err_set(&c->problem, ERR_BUSY,
		"DHCP server %s offers only %s, which is an address or a next hop of the node: exclude it from the server's range, and let the server give addresses to unknown MAC addresses",
		lease_text(lease->server).s, lease_text(lease->address).s);
	if (c->substitutes == MAX_SUBSTITUTES) {
		c->state = CLIENT_GIVING_UP; /* when the next DISCOVER is due */
		return;
	}
	/* a server that counts through its range offers each new client the same address, unless it asks for another */
	c->wanted = (struct in_addr){c->substitutes ? htonl(ntohl(lease->address.s_addr) + c->substitutes) : 0};
	substitute_use(&c->id, c->substitutes++);
	select_anew(c, now_ms);
}

static enum client_news take_offer(struct client *c, const struct lease *lease, uint64_t now_ms)
{
	if (is_useless(c, lease))
		return end_lease(c);
	if (!c->is_in_use) { /* a server has answered, so the earlier lease is not reused unconfirmed */
		c->is_withheld = false;
		c->ends_ms = 0;
	}
	if (!c->is_in_use && is_in_set(c->of_node, lease->address)) {
		avoid_node_address(c, lease, now_ms);
		return CLIENT_NO_NEWS;
	}
	c->lease = *lease;
	enter(c, CLIENT_REQUESTING, now_ms);
	return CLIENT_NO_NEWS;
}

static bool is_taken(struct client *c, const struct lease *lease)
{
	if (c->is_in_use || !is_in_set(c->taken, lease->address))
		return false;
	(void)err_set(&c->problem, ERR_BUSY, "DHCP server %s has given %s, which another device has already",
		lease_text(lease->server).s, lease_text(lease->address).s);
	return true;
}

static enum client_news take_lease(struct client *c, const struct lease *lease, uint64_t now_ms)
{
	if (!is_same(lease->address, c->lease.address))
		return CLIENT_NO_NEWS;
	if (is_taken(c, lease)) {
		enter(c, CLIENT_DECLINING, now_ms);
		return CLIENT_NO_NEWS;
	}
	if (c->state == CLIENT_BOUND)
		c->leased_ms = c->renewed_ms;
	c->lease = *lease;
	c->wanted = lease->address;
	c->server = lease->server;
	c->is_over = c->is_withheld = c->is_overdue = c->is_refused = c->is_resumed = false;
	c->requests = 0;
	enter(c, CLIENT_BOUND, now_ms);
	c->due_ms = end_of(c, lease->renew_s);
	err_clear(&c->problem);
	return CLIENT_LEASED;
}

/* A server that refuses what it has offered is not asked again at once. */
static enum client_news take_refusal(struct client *c, const struct answer *answer, uint64_t now_ms)
{
	const bool had_lease = c->state == CLIENT_BOUND || !c->lease.server.s_addr;
	const bool may_end = is_same(answer->lease.server, c->server) || !lease_runs(c, now_ms);

	(void)err_set(&c->problem, ERR_BUSY, "DHCP server %s refuses the address%s%s",
		lease_text(answer->lease.server).s, *answer->reason ? ": " : "", answer->reason);
	if (had_lease && !may_end) { /* the lease's own server may still answer */
		c->is_refused = true;
		return CLIENT_NO_NEWS;
	}
	if (!c->is_in_use)
		c->wanted = (struct in_addr){};
	select_anew(c, now_ms);
	if (!had_lease)
		c->due_ms = now_ms + pause_ms(c, c->tries);
	return may_end && (had_lease || c->is_in_use) ? end_lease(c) : CLIENT_NO_NEWS;
}

/* A lease that seems to have ended may have been renewed since it was stored, so its server has until the second DISCOVER. */
static bool heeds_foreign_offer(const struct client *c, const struct lease *offer, uint64_t now_ms)
{
	const bool awaits_own_server = c->server.s_addr && c->is_withheld;

	if (lease_runs(c, now_ms))
		return !awaits_own_server && is_same(offer->address, c->wanted);
	return !awaits_own_server || c->tries >= WITHHELD_DISCOVERS;
}

/* Whether this server's answer counts. */
static bool heeds(const struct client *c, const struct answer *answer, uint64_t now_ms)
{
	if (c->state == CLIENT_REQUESTING && c->lease.server.s_addr)
		return is_same(answer->lease.server, c->lease.server);
	if (is_same(answer->lease.server, c->server))
		return true;
	if (c->state == CLIENT_SELECTING || c->state == CLIENT_GIVING_UP)
		return heeds_foreign_offer(c, &answer->lease, now_ms);
	if (!c->server.s_addr)
		return true;
	return answer->type == DHCP_ACK && (c->state == CLIENT_BOUND || !lease_runs(c, now_ms));
}

enum client_news client_receive(struct client *c, const void *data, size_t len, uint64_t now_ms)
{
	struct answer answer;
	struct err err;
	int rc;

	if (!c->has_asked)
		return CLIENT_NO_NEWS;
	rc = answer_parse(data, len, c->exchange, c->id.mac, &answer, &err);
	if (rc > 0 || !heeds(c, &answer, now_ms))
		return CLIENT_NO_NEWS;
	if (rc < 0) {
		c->problem = err;
		return CLIENT_NO_NEWS;
	}
	if (c->state == CLIENT_SELECTING || c->state == CLIENT_GIVING_UP)
		return answer.type == DHCP_OFFER ? take_offer(c, &answer.lease, now_ms) : CLIENT_NO_NEWS;
	if (answer.type == DHCP_ACK)
		return take_lease(c, &answer.lease, now_ms);
	return answer.type == DHCP_NAK ? take_refusal(c, &answer, now_ms) : CLIENT_NO_NEWS;
}
