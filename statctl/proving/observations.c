/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/proving/observations.h"

#include "common/record/check.h"

RECORD(rec_probe_request, struct probe_request, "probe request", NULL,
	"which packets a pod sends",
	REC_STRLIST(struct probe_request, peers, "peers", REC_OPTIONAL, 0, check_ip_address,
		"hosts to ping instead of the routers"),
	REC_BOOL(struct probe_request, full_size, "fullSize", REC_OPTIONAL,
		"the routers get packets of the full MTU"),
	REC_BOOL(struct probe_request, awaits_link, "awaitsLink", REC_OPTIONAL,
		"wait for the interface and its carrier first"),
	REC_BOOL(struct probe_request, holds_device, "holdsDevice", REC_OPTIONAL,
		"after the answer, wait for the end of the input"));

static RECORD(rec_probed_host, struct probed_host, "host", NULL, "a host that was pinged",
	REC_STR(struct probed_host, address, "address", REC_REQUIRED, 0, check_ip_address,
		"of the host"),
	REC_BOOL(struct probed_host, is_neighbor, "isNeighbor", REC_OPTIONAL,
		"it has answered ARP or neighbor discovery"),
	REC_BOOL(
		struct probed_host, answers, "answers", REC_OPTIONAL, "it has answered a ping"),
	REC_BOOL(struct probed_host, is_filtered, "isFiltered", REC_OPTIONAL,
		"the sender's filter refuses the ping"),
	REC_BOOL(struct probed_host, refuses_udp, "refusesUDP", REC_OPTIONAL,
		"it has reported a closed port"),
	REC_INT(struct probed_host, largest, "largest", REC_OPTIONAL, 0, INT32_MAX,
		"bytes of the largest IP packet that came back"));

RECORD(rec_probed_link, struct probed_link, "link", NULL, "the interface of a pod of test",
	REC_INT(struct probed_link, mtu, "mtu", REC_OPTIONAL, 0, INT32_MAX, "of the interface"),
	REC_BOOL(struct probed_link, has_carrier, "carrier", REC_OPTIONAL,
		"of an interface that is up"),
	REC_STRLIST(struct probed_link, addresses, "addresses", REC_OPTIONAL, 0,
		check_ip_prefix, "except the link-local one"),
	REC_STR(struct probed_link, link_local, "linkLocal", REC_OPTIONAL, 0, check_ip_prefix,
		"address"),
	REC_RECS(struct probed_link, hosts, "hosts", REC_OPTIONAL, MAX_PROBED_HOSTS,
		struct probed_host, &rec_probed_host, "that it has pinged"));

static RECORD(rec_pod_view, struct pod_view, "pod", NULL, "a pod of test, as its node sees it",
	REC_STR(struct pod_view, network, "network", REC_REQUIRED, 0, NULL, "of the pod"),
	REC_BOOL(struct pod_view, is_stp_blocked, "stpBlocked", REC_OPTIONAL,
		"STP blocks the pod's port"),
	REC_BOOL(struct pod_view, lacks_uplink, "lacksUplink", REC_OPTIONAL,
		"on the node's bridge, only the ports of pods have a carrier"),
	REC_BOOL(struct pod_view, router_answers_node, "routerAnswersNode", REC_OPTIONAL,
		"by ARP or neighbor discovery; unset: the node has not asked"),
	REC_STR(struct pod_view, router, "router", REC_OPTIONAL, 0, check_ip_address,
		"that routerAnswersNode is about"),
	REC_STR(struct pod_view, other_subnet, "otherSubnet", REC_OPTIONAL, 0, check_ip_prefix,
		"of the parent, if the pod is in none of its subnets"),
	REC_BOOL(struct pod_view, is_vlan_of_node, "vlanOfNode", REC_OPTIONAL,
		"the node's kernel receives the pod's tagged frames"),
	REC_STRLIST(struct pod_view, node_addresses, "nodeAddresses", REC_OPTIONAL,
		MAX_VIEW_ADDRESSES, check_ip_address, "in the pod's subnets"),
	REC_RECS(struct pod_view, routers, "routers", REC_OPTIONAL, MAX_PROBED_HOSTS,
		struct probed_host, &rec_probed_host, "that the node has pinged"));

RECORD(rec_node_view, struct node_view, "node view", NULL, "the pods of one test on a node",
	REC_RECS(struct node_view, pods, "pods", REC_OPTIONAL, 0, struct pod_view,
		&rec_pod_view, "one for each network"));
