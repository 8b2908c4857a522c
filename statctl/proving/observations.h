/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What `test` asks of `statctl agent` in a pod and on that pod's node, and the answers. */

#include "common/record/rec.h"

#define MAX_PROBED_HOSTS   4
#define MAX_VIEW_ADDRESSES 64

struct probe_request {
	struct strlist peers;      /* to ping, also with large packets; none: the routers */
	struct rec_bool full_size; /* the routers get large packets, too */
	struct rec_bool
		awaits_link; /* the pod is new, and its device should have an interface */
	struct rec_bool holds_device; /* the agent ends only with its input */
};
extern const struct rec_desc rec_probe_request;

struct probed_host {
	char *address;
	struct rec_bool is_neighbor; /* it has answered ARP or neighbor discovery */
	struct rec_bool answers;     /* a ping; unset: none could be sent */
	struct rec_bool is_filtered; /* the sender's own filter refuses the ping */
	struct rec_bool
		refuses_udp;    /* it has reported a closed port; unset: that was not tried */
	struct rec_int largest; /* IP packet that came back; unset: that was not tried */
};
struct probed_hosts {
	struct probed_host *v;
	size_t n;
};

/* The interface that netclaim has given a pod. */
struct probed_link {
	struct rec_int mtu;          /* unset: the pod has no such interface */
	struct rec_bool has_carrier; /* unset: the link is down */
	struct strlist addresses;    /* with prefix lengths */
	char *link_local;
	struct probed_hosts hosts;
};
extern const struct rec_desc rec_probed_link;

/* What a node sees of the test's pod of one network. The first fields are those of struct link_findings. */
struct pod_view {
	char *network;
	struct rec_bool is_stp_blocked, lacks_uplink, router_answers_node;
	char *router, *other_subnet;
	struct rec_bool is_vlan_of_node;
	struct strlist node_addresses; /* those in the pod's subnets */
	struct probed_hosts routers;   /* as the node has pinged them */
};
struct node_view {
	struct REC_LIST(struct pod_view) pods;
};
extern const struct rec_desc rec_node_view;
