/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An option is a code, a length and a value (RFC 2132). One that is longer than 255 bytes is in several parts, whose
 * values are joined (RFC 3396), and options may go on in the fields of the boot file and the server's name. So each option
 * is looked for in the whole message: it is small, and there is no state that could be wrong.
 */
#include "ipam-dhcp/message.h"

#include <arpa/inet.h>
#include <string.h>

#include "ipam-dhcp/packet.h"

enum { BOOT_REQUEST = 1, BOOT_REPLY };
#define ETHERNET    1
#define COOKIE      0x63825363
#define MIN_MTU     576 /* RFC 2132 allows 68, with which not even a DHCP message would arrive whole */
#define MIN_MESSAGE 300 /* some relays drop a shorter one: RFC 1542, 2.1 */

/* RFC 2131, 2 */
#define FLAG_BROADCAST 0x8000 /* RFC 2131, section 2 */

struct header {
	uint8_t op, hardware, mac_size, hops;
	uint32_t exchange;
	uint16_t seconds, flags;
	struct in_addr own, given, next_server, relay;
	uint8_t mac[16];
	uint8_t server_name[64];
	uint8_t file[128];
	uint32_t cookie;
};
static_assert(sizeof(struct header) == 240, "it is the header on the wire");

enum option {
	PAD = 0,
	SUBNET_MASK = 1,
	ROUTERS = 3,
	DNS_SERVERS = 6,
	HOST_NAME = 12,
	INTERFACE_MTU = 26,
	WANTED_ADDRESS = 50,
	LEASE_TIME = 51,
	OVERLOAD = 52,
	MESSAGE_TYPE = 53,
	SERVER = 54,
	WANTED_OPTIONS = 55,
	TEXT = 56,
	MAX_SIZE = 57,
	RENEWAL_TIME = 58,
	REBINDING_TIME = 59,
	VENDOR_CLASS = 60,
	CLIENT_ID = 61,
	ROUTES = 121, /* RFC 3442 */
	END = 255,
};

/* --- requests ----------------------------------------------------------------------------- */

static void put_option(struct buf *to, enum option code, const void *value, size_t len)
{
	const uint8_t head[] = {(uint8_t)code, (uint8_t)len};

	buf_put(to, head, sizeof(head));
	buf_put(to, value, len);
}

static void put_address(struct buf *to, enum option code, struct in_addr address)
{
	if (address.s_addr)
		put_option(to, code, &address, sizeof(address));
}

/* A text has type 0, by which servers do not take it for a MAC address: RFC 2132, 9.14. */
static void put_text_id(struct buf *to, const char *text)
{
	char value[1 + MAX_CLIENT_ID + 1] = {};

	(void)snprintf(value + 1, sizeof(value) - 1, "%s", text);
	put_option(to, CLIENT_ID, value, 1 + strlen(value + 1));
}

/* Type 255, the IAID and a DUID (RFC 4361, 6.1), here that of a link-layer address (RFC 8415, 11.4). The next pod with
 * this MAC address is the same client then, so a lease that was not released does not block its reservation. */
static void put_node_id(struct buf *to, const struct client_id *id)
{
	uint8_t value[9 + MAC_SIZE] = {255, [6] = 3, [8] = ETHERNET};
	const uint32_t iaid = htonl(id->iaid);

	memcpy(value + 1, &iaid, sizeof(iaid));
	memcpy(value + 9, id->duid_mac, MAC_SIZE);
	put_option(to, CLIENT_ID, value, sizeof(value));
}

/* The type of the hardware, and its address: RFC 2132, 9.14. */
static void put_plain_id(struct buf *to, const struct client_id *id)
{
	uint8_t value[1 + MAC_SIZE] = {ETHERNET};

	memcpy(value + 1, id->duid_mac, MAC_SIZE);
	put_option(to, CLIENT_ID, value, sizeof(value));
}

/* Without the flag a relay sends the answer to "chaddr", also if the client has an address: RFC 1542, 4.1.2. */
static bool wants_broadcast(const struct request *request, const struct client_id *id)
{
	return id->is_substitute || (id->needs_broadcast && !request->own.s_addr);
}

void request_put(const struct request *request, const struct client_id *id, struct buf *to)
{
	/* RFC 3442: the routes before the routers */
	static const uint8_t wanted[] = {
		SUBNET_MASK, ROUTES, ROUTERS, DNS_SERVERS, INTERFACE_MTU, LEASE_TIME, SERVER, RENEWAL_TIME, REBINDING_TIME};
	static const char vendor[] = "netclaim";
	static const uint8_t max_size[] = {PACKET_MAX >> 8, PACKET_MAX & 0xff};
	static const uint8_t padding[MIN_MESSAGE] = {};
	const uint8_t type = (uint8_t)request->type, end = END;
	const size_t start = to->len;
	struct header head = {
		.op = BOOT_REQUEST,
		.hardware = ETHERNET,
		.mac_size = MAC_SIZE,
		.exchange = htonl(request->exchange),
		.seconds = htons(request->seconds),
		.flags = wants_broadcast(request, id) ? htons(FLAG_BROADCAST) : 0,
		.own = request->own,
		.cookie = htonl(COOKIE),
	};

	memcpy(head.mac, id->mac, MAC_SIZE);
	buf_put(to, &head, sizeof(head));
	put_option(to, MESSAGE_TYPE, &type, sizeof(type));
	if (id->text)
		put_text_id(to, id->text);
	else if (id->is_plain)
		put_plain_id(to, id);
	else
		put_node_id(to, id);
	put_address(to, WANTED_ADDRESS, request->wanted);
	put_address(to, SERVER, request->server);
	if (request->type != DHCP_RELEASE && request->type != DHCP_DECLINE) {
		if (*id->host_name)
			put_option(to, HOST_NAME, id->host_name, strlen(id->host_name));
		put_option(to, MAX_SIZE, max_size, sizeof(max_size));
		put_option(to, VENDOR_CLASS, vendor, sizeof(vendor) - 1);
		put_option(to, WANTED_OPTIONS, wanted, sizeof(wanted));
	}
	buf_put(to, &end, sizeof(end));
	if (to->len - start < MIN_MESSAGE)
		buf_put(to, padding, MIN_MESSAGE - (to->len - start));
}

/* --- options of an answer ----------------------------------------------------------------- */

#define MAX_VALUE 1024 /* more than MAX_LINK_ROUTES routes need */

struct value {
	uint8_t data[MAX_VALUE];
	size_t len;
};

struct options {
	struct header head;
	const uint8_t *data;
	size_t len;
	uint8_t overload; /* 1: they go on in the boot file's field, 2: in that of the server's name */
};

static void add_parts(const uint8_t *at, size_t len, enum option code, struct value *ret)
{
	const uint8_t *end = at + len;

	while (at < end && *at != END) {
		size_t size;

		if (*at == PAD) {
			at++;
			continue;
		}
		if (end - at < 2 || end - at - 2 < at[1])
			return;
		size = MIN(at[1], sizeof(ret->data) - ret->len);
		if (*at == code) {
			memcpy(ret->data + ret->len, at + 2, size);
			ret->len += size;
		}
		at += 2 + at[1];
	}
}

static void get_value(const struct options *o, enum option code, struct value *ret)
{
	ret->len = 0;
	add_parts(o->data, o->len, code, ret);
	if (o->overload & 1)
		add_parts(o->head.file, sizeof(o->head.file), code, ret);
	if (o->overload & 2)
		add_parts(o->head.server_name, sizeof(o->head.server_name), code, ret);
}

/* 0: the message has none. */
static uint8_t get_byte(const struct options *o, enum option code)
{
	struct value value;

	get_value(o, code, &value);
	return value.len == 1 ? value.data[0] : 0;
}

/* Of a list the first; 0: the message has none. */
static struct in_addr get_address(const struct options *o, enum option code)
{
	struct in_addr address = {};
	struct value value;

	get_value(o, code, &value);
	if (value.len >= sizeof(address))
		memcpy(&address, value.data, sizeof(address));
	return address;
}

static uint32_t get_seconds(const struct options *o, enum option code)
{
	return ntohl(get_address(o, code).s_addr);
}

/* --- the lease in an answer --------------------------------------------------------------- */

static bool is_of_a_host(struct in_addr address)
{
	const uint32_t number = ntohl(address.s_addr);

	return number >> 24 != 0 && number >> 24 != IN_LOOPBACKNET && number >> 24 < 224;
}

/* Returns -1 if the mask is no prefix. A server need not send one: then it is that of the address's class (RFC 791). */
static int get_length(const struct options *o, uint8_t *ret)
{
	const struct in_addr mask = get_address(o, SUBNET_MASK);
	const uint32_t address = ntohl(o->head.given.s_addr);

	if (!mask.s_addr) {
		*ret = IN_CLASSA(address) ? 8 : IN_CLASSB(address) ? 16 : 24;
		return 0;
	}
	*ret = (uint8_t)__builtin_popcount(mask.s_addr);
	return lease_mask(*ret).s_addr == mask.s_addr ? 0 : -1;
}

/* Each of the server's times if it is in order, else that of RFC 2131, 4.4.5, as far as the other allows. */
static void get_times(const struct options *o, struct lease *ret)
{
	ret->seconds = get_seconds(o, LEASE_TIME);
	ret->renew_s = get_seconds(o, RENEWAL_TIME);
	ret->rebind_s = get_seconds(o, REBINDING_TIME);
	if (ret->seconds == LEASE_FOREVER) {
		ret->renew_s = ret->rebind_s = LEASE_FOREVER;
		return;
	}
	if (ret->rebind_s > ret->seconds || (ret->rebind_s && ret->rebind_s < ret->renew_s))
		ret->rebind_s = ret->renew_s = 0;
	if (ret->renew_s >= ret->seconds)
		ret->renew_s = 0;
	if (!ret->rebind_s)
		ret->rebind_s = MAX(ret->seconds - ret->seconds / 8, ret->renew_s);
	if (!ret->renew_s)
		ret->renew_s = MIN(ret->seconds / 2, ret->rebind_s);
}

static uint16_t get_mtu(const struct options *o)
{
	struct value value;
	unsigned mtu;

	get_value(o, INTERFACE_MTU, &value);
	mtu = value.len == 2 ? (unsigned)value.data[0] << 8 | value.data[1] : 0;
	return mtu >= MIN_MTU ? (uint16_t)mtu : 0;
}

/* Each is the length of the destination's prefix, only those of its bytes that matter, and a gateway: RFC 3442.
 * Returns -1 if the option is damaged, or has too many. */
static int parse_routes(const struct value *value, struct lease *ret)
{
	for (size_t at = 0; at < value->len;) {
		struct lease_route *route = &ret->routes[ret->n_routes];
		const uint8_t length = value->data[at++];
		const size_t bytes = (length + 7u) / 8;

		if (length > 32 || value->len - at < bytes + sizeof(route->gateway) || ret->n_routes == MAX_LINK_ROUTES)
			return -1;
		*route = (struct lease_route){.length = length};
		memcpy(&route->destination, value->data + at, bytes);
		route->destination.s_addr &= lease_mask(length).s_addr;
		memcpy(&route->gateway, value->data + at + bytes, sizeof(route->gateway));
		if (route->gateway.s_addr && !is_of_a_host(route->gateway))
			return -1;
		at += bytes + sizeof(route->gateway);
		ret->n_routes++;
	}
	return 0;
}

/* A server that sends routes has put that to the router among them. If they are damaged, the address is still good. */
static void get_routes(const struct options *o, struct lease *ret)
{
	const struct in_addr router = get_address(o, ROUTERS);
	struct value value;

	get_value(o, ROUTES, &value);
	if (value.len > 0 && parse_routes(&value, ret) == 0)
		return;
	ret->has_bad_routes = value.len > 0;
	ret->n_routes = 0;
	if (is_of_a_host(router))
		ret->routes[ret->n_routes++] = (struct lease_route){.gateway = router};
}

static void get_dns_servers(const struct options *o, struct lease *ret)
{
	struct in_addr server;
	struct value value;

	get_value(o, DNS_SERVERS, &value);
	for (size_t at = 0; at + sizeof(server) <= value.len && ret->n_dns_servers < MAX_DNS_SERVERS; at += sizeof(server)) {
		memcpy(&server, value.data + at, sizeof(server));
		if (is_of_a_host(server))
			ret->dns_servers[ret->n_dns_servers++] = server;
	}
}

[[nodiscard]] static int get_lease(const struct options *o, struct lease *ret, struct err *err)
{
	ret->address = o->head.given;
	get_times(o, ret);
	if (!is_of_a_host(ret->address))
		return err_set(err, ERR_INVALID, "the address is none of a host");
	if (get_length(o, &ret->length) < 0)
		return err_set(err, ERR_INVALID, "there is no valid subnet mask");
	if (ret->seconds < MIN_LEASE_S)
		return err_set(err, ERR_INVALID, "a lease of %u second%s is too short", ret->seconds,
			plural(ret->seconds));
	get_routes(o, ret);
	get_dns_servers(o, ret);
	ret->mtu = get_mtu(o);
	return 0;
}

/* --- answers ------------------------------------------------------------------------------ */

static void get_reason(const struct options *o, struct answer *ret)
{
	struct value value;

	get_value(o, TEXT, &value);
	(void)snprintf(ret->reason, sizeof(ret->reason), "%.*s", (int)value.len, (const char *)value.data);
	str_sanitize(ret->reason);
}

static bool is_for(const struct header *head, uint32_t exchange, const uint8_t *mac)
{
	return head->op == BOOT_REPLY && head->exchange == htonl(exchange) && head->cookie == htonl(COOKIE) &&
	       memcmp(head->mac, mac, MAC_SIZE) == 0;
}

int answer_parse(const void *data, size_t len, uint32_t exchange, const uint8_t mac[static MAC_SIZE], struct answer *ret,
	struct err *err)
{
	struct options o = {};

	*ret = (struct answer){};
	if (len < sizeof(o.head))
		return 1;
	memcpy(&o.head, data, sizeof(o.head));
	o.data = (const uint8_t *)data + sizeof(o.head);
	o.len = len - sizeof(o.head);
	if (!is_for(&o.head, exchange, mac))
		return 1;
	o.overload = get_byte(&o, OVERLOAD);
	ret->type = get_byte(&o, MESSAGE_TYPE);
	ret->lease.server = get_address(&o, SERVER);
	if ((ret->type != DHCP_OFFER && ret->type != DHCP_ACK && ret->type != DHCP_NAK) || !is_of_a_host(ret->lease.server))
		return 1;
	if (ret->type == DHCP_NAK)
		get_reason(&o, ret);
	else if (get_lease(&o, &ret->lease, err) < 0)
		return err_wrap(err, "the answer of DHCP server %s", lease_text(ret->lease.server).s);
	return 0;
}
