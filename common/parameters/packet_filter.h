/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The lists `ingress` and `egress` of a claim, a pool or a network. Their rules have the form and the
 * meaning of those of a NetworkPolicy (networking.k8s.io/v1), without selectors and named ports.
 */

#include "common/record/rec.h"

#define MAX_PACKET_RULES   256   /* of one list */
#define MAX_PACKET_ENTRIES 16384 /* its subnets, exceptions and ports together */

struct ip_block {
	char *cidr;
	struct strlist except;
};

struct packet_peer {
	struct ip_block *block;
};

enum transport {
	TRANSPORT_TCP,
	TRANSPORT_UDP,
	TRANSPORT_SCTP,
	/* A NetworkPolicy does not have these. They take no port. */
	TRANSPORT_ICMP, /* of both families */
	TRANSPORT_VRRP,
	TRANSPORT_DISCOVERY, /* UDP answers to a recent multicast or broadcast */
	TRANSPORT_MAX
};
#define TRANSPORTS_WITH_PORTS TRANSPORT_ICMP /* their number */
extern const char *const transport_names[];

struct packet_port {
	struct REC_ENUM_OF(enum transport) protocol;
	struct rec_int first, last; /* both unset: all ports */
};

/* Allows a connection that matches a peer and a port. An empty list matches every connection. */
struct packet_rule {
	struct REC_LIST(struct packet_peer) peers;
	struct REC_LIST(struct packet_port) ports;
};
extern const struct rec_desc rec_ingress_rule, rec_egress_rule;

/* Without an array the direction is not filtered. An empty array denies all connections. */
struct packet_rules {
	struct packet_rule *v;
	size_t n;
};

struct packet_filter {
	struct packet_rules ingress, egress;
};
extern const struct rec_desc rec_packet_filter;

/* The two fields in the table of a record s, whose member `packets` is a filter. */
#define REC_INGRESS(s, doc)                                                                    \
	REC_RECS(s, packets.ingress, "ingress", REC_CLEARS | REC_KEEPS_EMPTY,                  \
		MAX_PACKET_RULES, struct packet_rule, &rec_ingress_rule, doc)
#define REC_EGRESS(s, doc)                                                                     \
	REC_RECS(s, packets.egress, "egress", REC_CLEARS | REC_KEEPS_EMPTY, MAX_PACKET_RULES,  \
		struct packet_rule, &rec_egress_rule, doc)

/* "ingress" or "egress", whichever is set; NULL: nothing is filtered. */
const char *packet_filter_field(const struct packet_filter *filter);
/* Whether a rule names this protocol, or a later one of enum transport. */
bool packet_rules_use_from(const struct packet_rules *rules, enum transport least);
/* Refuses a list with more than MAX_PACKET_ENTRIES. The check of the record that has the filter calls it. */
[[nodiscard]] int packet_filter_check(const struct packet_filter *filter, struct err *err);
/* The same for equal filters in all releases, and positive; 0 if nothing is filtered. */
int64_t packet_filter_hash(const struct packet_filter *filter);
