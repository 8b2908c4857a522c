/* SPDX-License-Identifier: Apache-2.0 */
#include "common/parameters/packet_filter.h"

#include <inttypes.h>

#include "common/base/siphash.h"
#include "common/parameters/parameter.h"
#include "common/record/check.h"

const char *const transport_names[] = {[TRANSPORT_TCP] = "TCP",
	[TRANSPORT_UDP] = "UDP",
	[TRANSPORT_SCTP] = "SCTP",
	[TRANSPORT_ICMP] = "ICMP",
	[TRANSPORT_VRRP] = "VRRP",
	[TRANSPORT_DISCOVERY] = "Discovery",
	NULL};

/* --- peers -------------------------------------------------------------------------------- */

PARTS_OF(block_fields){
	PARAMETER_PART(" $", REC_STR(struct ip_block, cidr, "cidr", REC_REQUIRED, 0,
				     check_ip_subnet, "A subnet, like `192.168.1.0/24`.")),
	PARAMETER_PART(" except $",
		REC_STRLIST(struct ip_block, except, "except", REC_OPTIONAL, MAX_PACKET_ENTRIES,
			check_ip_subnet, "Smaller subnets in `cidr` that are left out.")),
};

[[nodiscard]] static int check_block(const void *rec, struct err *err)
{
	const struct ip_block *block = rec;
	const struct ip_prefix outer = ip_prefix_from(block->cidr);

	for (size_t i = 0; i < block->except.n; i++) {
		const struct ip_prefix inner = ip_prefix_from(block->except.v[i]);

		if (inner.length <= outer.length || !ip_prefix_has(&outer, &inner))
			return err_set(err, ERR_INVALID,
				"except[%zu]: %s must be a smaller subnet within cidr %s", i,
				block->except.v[i], block->cidr);
	}
	return 0;
}
static REC_DESC(rec_block, struct ip_block, "an ipBlock", block_fields, check_block,
	"a subnet with exceptions");

PARTS_OF(peer_fields){
	PARAMETER_PART(
		NULL, REC_SUB(struct packet_peer, block, "ipBlock", REC_OPTIONAL,
			      struct ip_block, &rec_block,
			      "The addresses of the peer. Each peer must have this field.")),
};

[[nodiscard]] static int check_peer(const void *rec, struct err *err)
{
	if (((const struct packet_peer *)rec)->block)
		return 0;
	return err_set(err, ERR_INVALID,
		"ipBlock: is missing; a filter has no selectors, so name the pods by their range of addresses");
}
static REC_DESC(rec_peer, struct packet_peer, "a peer", peer_fields, check_peer,
	"hosts at the other end of a connection");

/* --- ports -------------------------------------------------------------------------------- */

PARTS_OF(port_fields){
	PARAMETER_PART(" $",
		REC_ENUM(struct packet_port, protocol, "protocol", REC_OPTIONAL, enum transport,
			transport_names,
			"The protocol, by default `TCP`. `ICMP`, `VRRP` and `Discovery` take no port. "
			"`Discovery` is the UDP answers to a multicast or broadcast.")),
	PARAMETER_PART(
		" port $", REC_INT(struct packet_port, first, "port", REC_OPTIONAL, 1,
				   UINT16_MAX, "The number of the port, by default any port.")),
	PARAMETER_PART(" to $",
		REC_INT(struct packet_port, last, "endPort", REC_OPTIONAL, 1, UINT16_MAX,
			"The last port of a range that begins at `port`. By default there is no range.")),
};

[[nodiscard]] static int check_port(const void *rec, struct err *err)
{
	const struct packet_port *port = rec;

	if (port->first.set && port->protocol.v >= TRANSPORTS_WITH_PORTS)
		return err_set(err, ERR_INVALID,
			"port: the protocol %s takes no port: remove it",
			transport_names[port->protocol.v]);
	if (port->last.set && !port->first.set)
		return err_set(err, ERR_INVALID, "endPort: needs port, the first of the range");
	if (port->last.set && port->last.v < port->first.v)
		return err_set(err, ERR_INVALID,
			"endPort: %" PRId64 " is less than port %" PRId64 ": exchange them",
			port->last.v, port->first.v);
	return 0;
}
static REC_DESC(rec_port, struct packet_port, "a port", port_fields, check_port,
	"the destination ports of a connection");

/* --- rules -------------------------------------------------------------------------------- */

#define PEERS(name, doc)                                                                       \
	PARAMETER_PART(                                                                        \
		" " name, REC_RECS(struct packet_rule, peers, name, REC_OPTIONAL,              \
				  MAX_PACKET_ENTRIES, struct packet_peer, &rec_peer, doc))
#define PORTS                                                                                  \
	PARAMETER_PART(NULL,                                                                   \
		REC_RECS(struct packet_rule, ports, "ports", REC_OPTIONAL, MAX_PACKET_ENTRIES, \
			struct packet_port, &rec_port,                                         \
			"The destination ports that the rule allows, by default all ports and protocols."))

PARTS_OF(ingress_fields){
	PEERS("from", "The sources that the rule allows, by default all."), PORTS};
REC_DESC(rec_ingress_rule, struct packet_rule, "a rule of ingress", ingress_fields, NULL,
	"connections that the pod accepts");

PARTS_OF(egress_fields){
	PEERS("to", "The destinations that the rule allows, by default all."), PORTS};
REC_DESC(rec_egress_rule, struct packet_rule, "a rule of egress", egress_fields, NULL,
	"connections that the pod may open");

/* --- filters ------------------------------------------------------------------------------ */

[[nodiscard]] static int check_size(
	const struct packet_rules *rules, const char *field, struct err *err)
{
	size_t n = 0;

	LIST_FOR_EACH (const struct packet_rule, rule, rules) {
		n += rule->peers.n + rule->ports.n;
		LIST_FOR_EACH (const struct packet_peer, peer, &rule->peers)
			n += peer->block->except.n;
	}
	if (n <= MAX_PACKET_ENTRIES)
		return 0;
	return err_set(err, ERR_INVALID,
		"%s: has %zu subnets, exceptions and ports, at most %d are allowed", field, n,
		MAX_PACKET_ENTRIES);
}

bool packet_rules_use_from(const struct packet_rules *rules, enum transport least)
{
	LIST_FOR_EACH (const struct packet_rule, rule, rules)
		LIST_FOR_EACH (const struct packet_port, port, &rule->ports)
			if (port->protocol.v >= least)
				return true;
	return false;
}

int packet_filter_check(const struct packet_filter *filter, struct err *err)
{
	if (check_size(&filter->ingress, "ingress", err) < 0)
		return -1;
	return check_size(&filter->egress, "egress", err);
}

/* Has the layout of a filter. */
struct alone {
	struct packet_filter packets;
};

[[nodiscard]] static int check_alone(const void *rec, struct err *err)
{
	return packet_filter_check(rec, err);
}

RECORD(rec_packet_filter, struct alone, "a filter", check_alone, "connections that are allowed",
	REC_INGRESS(struct alone, "incoming connections; unset: all"),
	REC_EGRESS(struct alone, "outgoing connections; unset: all"));

const char *packet_filter_field(const struct packet_filter *filter)
{
	return filter->ingress.v ? "ingress" : filter->egress.v ? "egress" : NULL;
}

int64_t packet_filter_hash(const struct packet_filter *filter)
{
	cleanup_buf struct buf bytes = BUF_INIT;

	if (!packet_filter_field(filter))
		return 0;
	rec_pack(&rec_packet_filter, filter, &bytes);
	/* a reader of JSON may have no more than 53 bits */
	return (int64_t)(siphash_stable(bytes.data, bytes.len) >> 12) + 1;
}
