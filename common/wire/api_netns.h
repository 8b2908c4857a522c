/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The records of the methods netns.*, which netnsd serves. */

#include "common/wire/api_device.h"

enum netns_protocol {
	NETNS_ROUTE,
	NETNS_GENERIC,
	NETNS_DHCP, /* a packet socket for the answers of DHCP servers on one link */
	NETNS_RDMA,
};
extern const char *const netns_protocol_names[];
struct netns_socket {
	struct REC_ENUM_OF(enum netns_protocol) protocol;
	/* of NETNS_DHCP */
	const char *if_name;
	struct rec_int ifindex;     /* unset: the link is found by its name */
	struct rec_bool has_frames; /* netnsd/kernel/dhcp_socket.h */
};
struct netns_rdma {
	struct rec_int index; /* of the RDMA device */
};
/* Directories with settings for each interface: conf and neigh of a family. */
struct netns_sysctl {
	const char *if_name;
	struct REC_LIST(struct sysctl_setting) settings;
	struct rec_bool stops_ipv6_forwarding; /* in the whole namespace */
};

#define NETNS_MAX_SOURCES 512 /* of a link, its proxies and its siblings */
#define NETNS_MAX_FILTERS 2   /* of a pool and a claim */
#define MAX_FENCED_LINKS  256 /* as many as a pod can have devices */
/* The link with this index carries no frames of a bridge in the pod. */
struct netns_bridged {
	struct rec_int ifindex;
	char *guest_mac; /* unless NULL, the link only refuses to send such frames from other MAC addresses */
};
struct netns_filter {
	struct strlist links; /* the device's own link, or a bond and its members */
	struct strlist
		addresses; /* its own: ingress holds for them on the pod's other links, too */
	struct REC_LIST(struct packet_filter) filters;
};
/* That of a bond includes the members. */
struct netns_guard {
	struct rec_int ifindex; /* unset: the link is found by its name */
	struct rec_bool anti_spoofing;
	/* It also passes the addresses of eth0, and the frames that a bridge in the pod forwards. */
	struct rec_bool is_default;
	struct strlist addresses; /* beside the link's link-local and SLAAC addresses */
	char *guest_mac; /* one more of its own: the link may have given it to a guest; or NULL */
	struct rec_bool autoconf;
	struct rec_int bits_per_s;
	char *only_mac; /* the source of the frames that anti_spoofing does not examine; NULL: any */
};
struct netns_fence {
	struct strlist not_forwarding, not_for_eth0; /* links */
};

/* In the order in which they are set. The last two are for the whole pod, and have no link. */
enum pod_table_kind {
	POD_TABLE_BRIDGED,
	POD_TABLE_FILTER,
	POD_TABLE_GUARD,
	POD_TABLE_FRAMES,
	POD_TABLE_ANSWERS,
	POD_TABLE_FENCE,
	POD_TABLE_MAX
};
/* One of netclaim's nftables tables in a pod. Without the member of its kind it is absent, unless it is kept. */
struct pod_table {
	struct REC_ENUM_OF(enum pod_table_kind) kind;
	char *link;
	struct rec_bool is_kept; /* its rules are unknown, and stay as they are */
	struct rec_bool
		is_new; /* the kernel may have removed its chains with an earlier link */
	struct netns_bridged *bridged;
	struct netns_filter *filter;
	struct netns_guard *guard;
	struct netns_filter *frames;
	struct udp_answers *answers;
	struct netns_fence *fence;
};
extern const struct rec_desc rec_pod_table;
struct pod_tables {
	struct pod_table *v;
	size_t n;
};
static inline bool pod_table_has_rules(const struct pod_table *t)
{
	return t->bridged || t->filter || t->guard || t->frames || t->answers || t->fence;
}

struct netns_apply {
	struct netns_sysctl *sysctls;
	struct pod_tables tables;
};
/* How one part of netns.apply has ended. */
struct part_applied {
	char *code, *message;       /* of the error; NULL: there was none */
	struct rec_bool is_missing; /* a table that is kept */
};
struct netns_applied {
	struct part_applied *sysctls;
	struct REC_LIST(struct part_applied) tables; /* one each, in order */
};
/* Returns `to`, or NULL if the part has not failed. part may be NULL. */
struct err *part_error(const struct part_applied *part, struct err *to);

enum drop_cause {
	DROP_INGRESS,
	DROP_EGRESS,
	DROP_SPOOFING,
	DROP_BANDWIDTH,
	DROP_BRIDGED,
	DROP_MAX
};
extern const char *const drop_cause_names[];
struct drops {
	struct rec_int v[DROP_MAX]; /* packets; unset: the device has no such rule */
};
extern const struct rec_desc rec_drops;
