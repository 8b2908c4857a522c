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
struct netns_filter {
	const char *name;     /* of the device's own link */
	struct strlist links; /* that link, or a bond and its members */
	struct strlist
		addresses; /* its own: ingress holds for them on the pod's other links, too */
	struct REC_LIST(struct packet_filter) filters;
	struct rec_int
		unbridged; /* index of a link that must carry no frames of a bridge; 0: none; unset: no change */
	const char *
		guest_mac; /* unless NULL, that link only refuses to send bridged frames from other MAC addresses */
};
struct netns_guard {
	const char *if_name; /* of a bond it includes the members */
	struct rec_bool anti_spoofing;
	struct strlist addresses; /* beside the link's link-local and SLAAC addresses */
	struct rec_bool autoconf;
	struct rec_int bits_per_s;
	const char *only_mac;     /* anti_spoofing checks only this source; or NULL */
	struct rec_int unbridged; /* this and guest_mac are as in struct netns_filter */
	const char *guest_mac;
};
struct netns_drops {
	const char *filter,
		*guard; /* name and if_name of the above; NULL: that table is not read */
};
struct netns_verify {
	const char *filter, *guard; /* as above */
	struct rec_bool answers, fence;
};

struct netns_count {
	struct rec_int
		links; /* without netclaim's, and those that the kernel puts into each namespace */
};
extern const struct rec_desc rec_netns_count;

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
