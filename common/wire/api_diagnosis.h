/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * What is observed in a running pod: the records of device.read, netns.read and netns.ask. They hold facts, which
 * statd/observer/judge.h judges. The method diagnose returns them with its verdict. api_diagnosis.c describes the members.
 */

#include "common/wire/api_manager.h"
#include "common/wire/api_netns.h"

/* A connection between the pod and a peer, whose address is given beside it. */
struct connection {
	struct rec_bool is_inbound;
	struct REC_ENUM_OF(enum transport) protocol;
	struct rec_int port;
};
/* Stands for the port that a client's kernel chooses. The usual ranges of Linux, Windows and macOS all have it. */
#define EXAMPLE_CLIENT_PORT 50000

/* --- differences from the description ----------------------------------------------------- */

enum pod_part { PART_LINK, PART_ROUTING, PART_SYSCTLS, PART_NFTABLES, PART_MAX };
struct difference {
	struct REC_ENUM_OF(enum pod_part) part;
	char *text;
};
#define MAX_DIFFERENCES 8 /* of one part */
struct differences {
	struct difference *v;
	size_t n;
};
/* Adds a difference, unless the list is full for that part. The text may contain names that a pod has chosen. */
void difference_add(struct differences *to, enum pod_part part, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

/* --- the kernel's routes for a connection ------------------------------------------------- */

enum link_role {
	ROLE_OWN,     /* the link that is inspected */
	ROLE_CLAIMED, /* the link of another device */
	ROLE_CLUSTER, /* it leads out of the namespace, as eth0 does */
	ROLE_LOCAL,   /* the loopback */
	ROLE_ADDED,   /* a program in the pod has made it, such as a tunnel */
};
enum hop_state { HOP_UNKNOWN, HOP_ANSWERS, HOP_SILENT, HOP_STATIC };

/* One direction of a connection. */
struct way {
	char *link, *mac;
	struct rec_int ifindex;
	struct REC_ENUM_OF(enum link_role) role;
	char *gateway;
	struct rec_int table;
	struct REC_ENUM_OF(enum hop_state) next_hop;
	char *refusal;
};
struct connection_ways {
	char *address;
	struct way *out, *in, *unbound;
	struct rec_bool is_group, is_in_cluster, is_service;
};

/* --- netns.read --------------------------------------------------------------------------- */

struct netns_inspect {
	struct netns_sysctl *sysctls;
	const char *peer;
	struct connection *connection;
	struct connection_ways *ways;
};
struct netns_read {
	struct pod_tables tables;
	struct rec_bool counts_drops, counts_links;
	struct netns_inspect *inspect;
};

enum fate { FATE_PASSES, FATE_UNCERTAIN, FATE_DROPPED };
enum packet_purpose { PACKET_REQUEST, PACKET_ANSWER, PACKET_NEIGHBOR };
struct firewall_verdict {
	struct REC_ENUM_OF(enum fate) fate;
	struct REC_ENUM_OF(enum packet_purpose) packet;
	char *table, *chain;
	struct rec_int handle;
	struct REC_ENUM_OF(enum drop_cause) cause;
	char *doubt;
};
enum listener { LISTENER_NONE, LISTENER_ELSEWHERE, LISTENER_BOUND, LISTENER_WILDCARD };
struct table_index {
	struct rec_int at;
};
struct netns_findings {
	struct REC_LIST(struct table_index) missing;
	struct drops *drops;
	struct rec_int n_links;
	struct differences differences;
	char *unread_ruleset;
	struct firewall_verdict *firewall;
	char *crowded_address;
	struct rec_bool has_full_flow_set;
	struct rec_bool has_legacy_tables, may_filter_arp, may_filter_ipv6;
	struct REC_ENUM_OF(enum listener) listener;
	char *listener_address;
};

/* --- netns.ask and netns.node.ask ---------------------------------------------------------- */

enum probe_kind {
	PROBE_ADDRESS, /* whether a host has the address; it is sent from no address of the claim */
	PROBE_QUESTION, /* the same from the link's address, so the host learns of the link */
	PROBE_ANNOUNCEMENT, /* that the link has the address */
};
struct probe_packet {
	struct REC_ENUM_OF(enum probe_kind) kind;
	char *address, *mac;
};
#define PROBE_LISTEN_MS     250
#define MAX_PROBE_LISTEN_MS 1000
struct netns_ask {
	struct rec_int ifindex;
	const char *if_name;
	struct REC_LIST(struct probe_packet) packets;
	struct rec_int listen_ms;
	struct rec_bool shares_mac, spares_siblings, spares_stack, trusts_entries;
};
struct netns_answers {
	struct strmap answers;
	struct strlist unasked;
	char *why_unasked;
	struct rec_int n_sent, listened_ms;
	struct rec_bool has_stack;
};
/* Whether a packet that was sent still lacks its answer. */
bool probe_awaits_answer(const struct netns_ask *request, const struct netns_answers *found);

/* --- device.read -------------------------------------------------------------------------- */

/* Reads a link in a running pod (statd/observer/observer.h). */
struct device_read {
	struct device_alloc *allocation;
	const char *if_name, *mac;
	struct rec_int confirmed_ms, failed_ms;
	struct rec_bool has_silence, reads_children, reads_macvlans;
	const char *destination;
	struct connection *connection;
	struct device_attach *description;
};
struct link_findings {
	struct rec_bool is_up, has_carrier, is_bridged, is_stp_blocked, lacks_uplink, lacks_arp,
		has_xdp;
	struct rec_int mtu, ifindex;
	struct strlist addresses, lost;
	struct rec_bool is_port, lacks_address, has_old_copy, has_altered_port;
	struct strmap rivals;
	char *unasked, *router_unasked;
	struct rec_int node_ifindex;
	char *other_subnet, *router, *lost_hop;
	struct rec_bool router_answers, router_answers_node;
	struct next_hops next_hops;
	struct rec_bool is_intercepted;
	/* of the destination */
	struct rec_bool route_is_own, is_node, is_local_pod;
	struct connection_ways *ways;
	/* of the description */
	struct rec_bool is_changing;
	struct differences differences;
	char *uncompared;
	struct netns_findings *netns;
	char *uninspected;
	/* of a RoCE device */
	struct strlist with_gid, without_gid;
	char *unread_gids;
};
extern const struct rec_desc rec_link_findings, rec_netns_findings;
