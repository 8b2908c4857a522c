/* SPDX-License-Identifier: Apache-2.0 */
/* The records of device.inspect and diagnose. */
#include "common/record/check.h"
#include "common/wire/api_internal.h"

#define MAX_ROUND 16

RECORD(rec_device_inspect, struct device_inspect, "inspection", NULL,
	"one round of checking a link in its pod",
	REC_SUB(struct device_inspect, allocation, "allocation", REC_REQUIRED,
		struct device_alloc, &rec_device_alloc, "whose link is checked"),
	REC_STR(struct device_inspect, if_name, "ifName", REC_REQUIRED, 0, check_kernel_if_name,
		"its name in the pod"),
	REC_INT(struct device_inspect, round, "round", REC_REQUIRED, 0, MAX_ROUND,
		"0 only asks; the later ones read the answers"),
	REC_BOOL(struct device_inspect, asks_rivals, "rivals", REC_OPTIONAL,
		"the node asks whether another host has the link's addresses"),
	REC_BOOL(struct device_inspect, announces, "announce", REC_OPTIONAL,
		"the link announces its addresses instead of asking"),
	REC_STR(struct device_inspect, destination, "destination", REC_OPTIONAL, 0,
		check_ip_address, "whose route is looked up; no packet is sent there"));

RECORD(rec_link_findings, struct link_findings, "findings", NULL,
	"a link in its pod, as it is now",
	REC_BOOL(struct link_findings, is_up, "up", REC_OPTIONAL,
		"unset: the pod does not have the link"),
	REC_BOOL(struct link_findings, has_carrier, "carrier", REC_OPTIONAL, "of the link"),
	REC_BOOL(struct link_findings, is_bridged, "bridged", REC_OPTIONAL,
		"the link is a port of a bridge in the pod, so no host was asked"),
	REC_STRLIST(struct link_findings, addresses, "ips", REC_OPTIONAL, MAX_LINK_ADDRESSES,
		check_ip_prefix, "of the link"),
	REC_STRMAP(struct link_findings, rivals, "rivals", REC_OPTIONAL, MAX_LINK_ADDRESSES,
		check_ip_prefix, "address -> MAC address of another host that has it"),
	REC_STR(struct link_findings, router, "router", REC_OPTIONAL, 0, check_ip_address,
		"of the link's network"),
	REC_BOOL(struct link_findings, router_answers, "routerAnswers", REC_OPTIONAL,
		"the pod; unset: it was not asked"),
	REC_STR(struct link_findings, router_mac, "routerMAC", REC_OPTIONAL, REC_MAX_TEXT, NULL,
		"of its answer"),
	REC_BOOL(struct link_findings, router_answers_node, "routerAnswersNode", REC_OPTIONAL,
		"unset: the node has not asked it"),
	REC_STR(struct link_findings, route_link, "routeLink", REC_OPTIONAL, REC_MAX_TEXT, NULL,
		"by which the pod sends to the destination; unset: it has no route"),
	REC_STR(struct link_findings, route_gateway, "routeGateway", REC_OPTIONAL, 0,
		check_ip_address, "of that route"),
	REC_BOOL(struct link_findings, route_is_own, "routeIsOwn", REC_OPTIONAL,
		"that route is by this link"),
	REC_BOOL(struct link_findings, next_hop_is_silent, "nextHopIsSilent", REC_OPTIONAL,
		"the pod has asked for the route's next hop, and has no answer"),
	REC_BOOL(struct link_findings, is_node, "destinationIsNode", REC_OPTIONAL,
		"the destination is an address of the node"),
	REC_BOOL(struct link_findings, is_local_pod, "destinationIsLocalPod", REC_OPTIONAL,
		"the destination is another pod of the node, by the node's routes"));

RECORD(rec_diagnose_request, struct diagnose_request, "allocation", NULL,
	"the device that is to be checked",
	REC_STR(struct diagnose_request, claim_uid, "claimUID", REC_REQUIRED, 0, check_uid,
		"of its claim"),
	REC_STR(struct diagnose_request, device, "device", REC_REQUIRED, REC_MAX_TEXT, NULL,
		"its name"),
	REC_STR(struct diagnose_request, share_id, "shareID", REC_OPTIONAL, REC_MAX_TEXT, NULL,
		"of a shared device"),
	REC_STR(struct diagnose_request, destination, "destination", REC_OPTIONAL, 0,
		check_ip_address, "whose route is looked up; no packet is sent there"));
