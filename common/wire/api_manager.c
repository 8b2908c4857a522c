/* SPDX-License-Identifier: Apache-2.0 */
#include "common/wire/api_manager.h"

#include "common/record/ip_set.h"
#include "common/wire/api_internal.h"

RECORD(rec_manager_hello, struct manager_hello, "hello", NULL, "a process that connects",
	REC_STR(struct manager_hello, type, "type", REC_REQUIRED, MAX_WORD, NULL,
		"a manager's type, netns, netns-dhcp or ipam"),
	REC_STR(struct manager_hello, version, "version", REC_REQUIRED, MAX_WORD, NULL,
		"of the program"),
	REC_STR(struct manager_hello, left_open, "leftOpen", REC_OPTIONAL, MAX_TEXT, NULL,
		"what the kernel cannot restrict for this process"));

RECORD(rec_manager_hello_result, struct manager_hello_result, "hello result", NULL,
	"the configuration of a manager",
	REC_OBJECT(struct manager_hello_result, config, "config", REC_REQUIRED,
		"its section of deviceManagerConfigs"),
	REC_BOOL(struct manager_hello_result, offers_physical, "offersPhysicalFunctions",
		REC_OPTIONAL, "whether a pool offers physical functions"),
	REC_BOOL(struct manager_hello_result, inherits, "inheritsAddresses", REC_OPTIONAL,
		"whether a pool gives pods the addresses that their devices have on the host"),
	REC_BOOL(struct manager_hello_result, binds, "bindsFunctions", REC_OPTIONAL,
		"whether a pool lets functions be bound to another driver, or anew"),
	REC_PACKED(struct manager_hello_result, record, "record", REC_OPTIONAL,
		"what the manager has recorded in this boot; only in the answer to the hello"),
	REC_BOOL(struct manager_hello_result, plans, "plans", REC_OPTIONAL,
		"whether the configuration is only planned: the manager then changes nothing on the host"));

RECORD(rec_manager_record, struct manager_record, "record", NULL,
	"what a manager has to undo when its configuration ends",
	REC_PACKED(struct manager_record, record, "record", REC_OPTIONAL,
		"the manager's own; unset: there is none"));

[[nodiscard]] static int check_note(const char *text, struct err *err)
{
	if (!*text || strlen(text) >= DEVICE_LIST_NOTE_SIZE)
		return err_set(
			err, ERR_INVALID, "must have 1 to %d bytes", DEVICE_LIST_NOTE_SIZE - 1);
	return 0;
}

RECORD(rec_device_list, struct device_list, "inventory", NULL, "devices of a manager",
	REC_RECS(struct device_list, devices, "devices", REC_OPTIONAL,
		MAX_DEVICES + DEVICE_LIST_MAX_FORMS, struct device, &rec_device,
		"the complete inventory"),
	REC_STRLIST(struct device_list, notes, "notes", REC_OPTIONAL, DEVICE_LIST_MAX_NOTES,
		check_note, "what an operator should know, a sentence each"),
	REC_RECS(struct device_list, lacks, "lackFacts", REC_OPTIONAL, DEVICE_LIST_MAX_NOTES,
		struct lack, &rec_lack,
		"those of the notes that name a part of the configuration which is not in effect"));

RECORD(rec_alloc_list, struct alloc_list, "allocations", NULL, "allocations of a manager",
	REC_RECS(struct alloc_list, allocations, "allocations", REC_OPTIONAL, MAX_ALLOCATIONS,
		struct device_alloc, &rec_device_alloc, "what was prepared before"));

static RECORD(rec_restore_verdict, struct restore_verdict, "verdict", NULL,
	"one restored allocation",
	REC_SUB(struct restore_verdict, device, "device", REC_OPTIONAL, struct device,
		&rec_device, "rebuilt"),
	REC_STR(struct restore_verdict, error, "error", REC_OPTIONAL, MAX_ERROR, NULL,
		"why it could not be"),
	REC_STR(struct restore_verdict, if_name, "ifName", REC_OPTIONAL, MAX_IF_NAME, NULL,
		"of its link in the sandbox, if that is up and needs no attach"),
	REC_STR(struct restore_verdict, mac, "hardwareAddress", REC_OPTIONAL, MAX_MAC, NULL,
		"of that link"),
	REC_STRLIST(struct restore_verdict, addresses, "ips", REC_OPTIONAL, MAX_LINK_ADDRESSES,
		NULL, "of that link"));

RECORD(rec_restore_result, struct restore_result, "verdicts", NULL, "answer to a restore",
	REC_RECS(struct restore_result, verdicts, "verdicts", REC_OPTIONAL, MAX_ALLOCATIONS,
		struct restore_verdict, &rec_restore_verdict, "one each, in order"));

RECORD(rec_device_result, struct device_result, "prepared device", NULL,
	"answer to setup and recover",
	REC_SUB(struct device_result, device, "device", REC_REQUIRED, struct device,
		&rec_device, "prepared"),
	REC_STR(struct device_result, unfinished, "unfinished", REC_OPTIONAL, MAX_ERROR, NULL,
		"what it waits for: record the device and repeat the call"),
	REC_STR(struct device_result, note, "note", REC_OPTIONAL, MAX_ERROR, NULL,
		"what the pod's user should know"),
	REC_RECS(struct device_result, files, "files", REC_OPTIONAL, MAX_FILE_NUMBERS,
		struct file_number, &rec_file_number, "that containers would get now"));

RECORD(rec_device_free_result, struct device_free_result, "freed device", NULL,
	"answer to detach and free",
	REC_STR(struct device_free_result, unfinished, "unfinished", REC_OPTIONAL, MAX_ERROR,
		NULL, "what it waits for: repeat the call"));

RECORD(rec_name_list, struct name_list, "names", NULL, "names to be checked in a namespace",
	REC_STRLIST(struct name_list, names, "names", REC_REQUIRED, MAX_POD_DEVICES,
		check_kernel_if_name, "interface names about to be used"),
	REC_STRLIST(struct name_list, claim_uids, "claimUIDs", REC_OPTIONAL, MAX_POD_DEVICES,
		check_uid, "claims whose marked links do not count"),
	REC_STRLIST(struct name_list, numbered, "numbered", REC_OPTIONAL, MAX_POD_DEVICES,
		check_kernel_if_name,
		"those names that are returned if they exist, instead of an error"));

RECORD(rec_name_list_result, struct name_list_result, "checked names", NULL, "answer to check",
	REC_STRLIST(struct name_list_result, taken, "taken", REC_OPTIONAL, MAX_POD_DEVICES,
		check_kernel_if_name, "the numbered names that exist in the pod"));

RECORD(rec_device_appeared, struct device_appeared, "device", NULL,
	"a device of which there is news",
	REC_STR(struct device_appeared, name, "name", REC_REQUIRED, MAX_LABEL, check_dns_label,
		"of the device"));

static RECORD(rec_device_probe, struct device_probe, "probe", NULL,
	"an interface, and what it needs",
	REC_STR(struct device_probe, if_name, "ifName", REC_REQUIRED, 0, check_kernel_if_name,
		"interface in the pod"),
	REC_BOOL(struct device_probe, ipv6, "ipv6", REC_OPTIONAL,
		"its addresses of IPv6 must not be tentative"),
	REC_BOOL(struct device_probe, slaac, "slaac", REC_OPTIONAL,
		"it must have an address from a router"));

const char *const link_wait_names[] = {[LINK_WAIT_NOTHING] = "nothing",
	[LINK_WAIT_CARRIER] = "carrier",
	[LINK_WAIT_DAD] = "dad",
	[LINK_WAIT_ROUTER] = "router",
	NULL};

static RECORD(rec_device_probe_result, struct device_probe_result, "probed device", NULL,
	"answer to probe",
	REC_ENUM(struct device_probe_result, waits_for, "waitsFor", REC_REQUIRED,
		enum link_wait, link_wait_names,
		"before it can be used; dad: duplicate address detection"),
	REC_STRLIST(struct device_probe_result, addresses, "ips", REC_OPTIONAL,
		MAX_LINK_ADDRESSES, NULL, "of the interface as it is now"));

static RECORD(rec_other_link, struct other_link, "link", NULL,
	"another claimed link of the pod",
	REC_STR(struct other_link, if_name, "ifName", REC_REQUIRED, 0, check_kernel_if_name,
		"its name in the pod"),
	REC_SUB(struct other_link, config, "config", REC_REQUIRED, struct device_config,
		&rec_device_config, "its parameters"));

static const char *const attach_stage_names[] = {[ATTACH_ENTER] = "enter",
	[ATTACH_DOWN] = "down",
	[ATTACH_BRING_UP] = "up",
	[ATTACH_UPDATE] = "running",
	[ATTACH_PROBE] = "probe",
	NULL};

static RECORD(rec_lan_probe, struct lan_probe, "link", NULL, "a temporary link",
	REC_STR(struct lan_probe, mac, "hardwareAddress", REC_OPTIONAL, 0, check_mac,
		"if it can have its own"));

RECORD(rec_device_attach, struct device_attach, "attachment", NULL, "a device and a sandbox",
	REC_SUB(struct device_attach, allocation, "allocation", REC_REQUIRED,
		struct device_alloc, &rec_device_alloc, "what is attached"),
	/* what the claim asks for was checked as such; without a wish it is the device's own */
	REC_STR(struct device_attach, if_name, "ifName", REC_REQUIRED, 0, check_kernel_if_name,
		"its name in the pod"),
	REC_STR(struct device_attach, sandbox_id, "sandboxID", REC_REQUIRED, 0,
		check_sandbox_id, "the pod's sandbox"),
	REC_ENUM(struct device_attach, stage, "stage", REC_OPTIONAL, enum attach_stage,
		attach_stage_names,
		"enter and down: into the pod; up: a link that was kept down; running: what has changed; probe: only that"),
	REC_BOOL(struct device_attach, is_trial, "trial", REC_OPTIONAL,
		"checks a device of the inventory against the host, and sets up a stand-in for its link"),
	REC_SUB(struct device_attach, lan_probe, "lanProbe", REC_OPTIONAL, struct lan_probe,
		&rec_lan_probe,
		"the stand-in of the trial is a link without addresses on the device's network"),
	REC_BOOL(struct device_attach, may_be_there, "mayBeThere", REC_OPTIONAL,
		"it was attached to this sandbox before"),
	REC_BOOL(struct device_attach, is_repeated, "repeated", REC_OPTIONAL,
		"whether statd repeats a detach whose answer is unfinished"),
	REC_STRLIST(struct device_attach, cluster_subnets, "clusterSubnets", REC_OPTIONAL,
		2 * MAX_CLUSTER_SUBNETS, check_ip_subnet,
		"which the pod keeps reaching by its own interface"),
	REC_BOOL(struct device_attach, guess_pods, "guessPods", REC_OPTIONAL,
		"the subnet of the pods is derived from the pod's own address"),
	REC_BOOL(struct device_attach, has_nodes, "hasNodes", REC_OPTIONAL,
		"serviceAddresses includes the nodes and the API server, so routers are not left out"),
	REC_STRLIST(struct device_attach, service_addresses, "serviceAddresses", REC_OPTIONAL,
		MAX_SERVICE_SPANS, NULL,
		"spans of load balancer and external addresses, which the pod keeps reaching by its own interface"),
	REC_STRLIST(struct device_attach, node_addresses, "nodeAddresses", REC_OPTIONAL,
		MAX_SERVICE_SPANS, NULL,
		"spans of the nodes and the API server, which no link without RDMA takes from the pod's own interface"),
	REC_BOOL(struct device_attach, lacks_services, "lacksServices", REC_OPTIONAL,
		"the subnets of Services are not known yet, so no rule is removed"),
	REC_SUB(struct device_attach, change, "change", REC_OPTIONAL, struct link_change,
		&rec_link_change, "what a link that is up already is to get"),
	REC_RECS(struct device_attach, others, "others", REC_OPTIONAL, 0, struct other_link,
		&rec_other_link, "the links with which it shares the rules for the cluster"),
	REC_SUB(struct device_attach, check, "check", REC_OPTIONAL, struct name_list,
		&rec_name_list, "a device.check to do first"),
	REC_SUB(struct device_attach, probe, "probe", REC_OPTIONAL, struct device_probe,
		&rec_device_probe,
		"afterwards, returns what the link waits for, or announces its addresses"),
	REC_STRLIST(struct device_attach, restore, "restore", REC_OPTIONAL, MAX_LINK_ADDRESSES,
		check_ip_prefix,
		"addresses that the link gets back, unless it has lost others, too"));

static RECORD(rec_device_try_result, struct device_try_result, "tried device", NULL,
	"answer to try",
	REC_BOOL(struct device_try_result, has_link, "hasLink", REC_OPTIONAL,
		"whether the namespace has a stand-in for the device's link"),
	REC_STR(struct device_try_result, untried, "untried", REC_OPTIONAL, MAX_ERROR, NULL,
		"the settings that only the real device can refuse; only while a manager plans"));

RECORD(rec_device_attach_result, struct device_attach_result, "attached device", NULL,
	"answer to attach",
	REC_STR(struct device_attach_result, if_name, "ifName", REC_REQUIRED, MAX_IF_NAME,
		check_kernel_if_name, "its name in the pod"),
	REC_BOOL(struct device_attach_result, was_there, "wasThere", REC_OPTIONAL,
		"nothing had to be changed"),
	REC_SUB(struct device_attach_result, device, "device", REC_OPTIONAL, struct device,
		&rec_device, "the prepared device, if some of it is known only now"),
	REC_STR(struct device_attach_result, note, "note", REC_OPTIONAL, MAX_ERROR, NULL,
		"what the pod's user should know"),
	REC_STR(struct device_attach_result, mac, "hardwareAddress", REC_OPTIONAL, MAX_MAC,
		NULL, "of the interface as it is now"),
	REC_STRLIST(struct device_attach_result, addresses, "ips", REC_OPTIONAL,
		MAX_LINK_ADDRESSES, NULL, "of the interface as it is now"),
	REC_STR(struct device_attach_result, member, "member", REC_OPTIONAL, MAX_IF_NAME,
		check_kernel_if_name, "name of its own link, if ifName is a bond"),
	REC_SUB(struct device_attach_result, link, "link", REC_OPTIONAL, struct link_place,
		&rec_link_place, "for device.count"),
	REC_SUB(struct device_attach_result, view, "view", REC_OPTIONAL, struct link_view,
		&rec_link_view, "for which the link is set up now"),
	REC_STR(struct device_attach_result, outdated, "outdated", REC_OPTIONAL, MAX_ERROR,
		NULL, "why the link lacks a part of the change"),
	REC_SUB(struct device_attach_result, answers, "answers", REC_OPTIONAL,
		struct udp_answers, &rec_udp_answers,
		"what the link needs of the pod's table for answers; unset: unchanged"),
	REC_SUB(struct device_attach_result, probed, "probed", REC_OPTIONAL,
		struct device_probe_result, &rec_device_probe_result,
		"the answer to the request's probe"),
	REC_BOOL(struct device_attach_result, lacks_host_route, "lacksHostRoute", REC_OPTIONAL,
		"the note says why the node has no route to the link"),
	REC_BOOL(struct device_attach_result, is_bridged, "bridged", REC_OPTIONAL,
		"the link is a port of a bridge in the pod"),
	REC_BOOL(struct device_attach_result, is_note_harmless, "noteIsHarmless", REC_OPTIONAL,
		"the note names nothing that the claim requires"),
	REC_BOOL(struct device_attach_result, has_restored, "restored", REC_OPTIONAL,
		"the addresses of the request; unset: none was lost, or the pod has taken the link over"),
	REC_SUB(struct device_attach_result, tried, "tried", REC_OPTIONAL,
		struct device_try_result, &rec_device_try_result, "the result of a trial"));

RECORD(rec_device_rdma, struct device_rdma, "RDMA device", NULL,
	"an RDMA device and its interface",
	REC_SUB(struct device_rdma, allocation, "allocation", REC_REQUIRED, struct device_alloc,
		&rec_device_alloc, "whose RDMA device it is"),
	REC_STR(struct device_rdma, if_name, "ifName", REC_REQUIRED, 0, check_kernel_if_name,
		"its interface in the pod"),
	REC_STRLIST(struct device_rdma, addresses, "ips", REC_OPTIONAL, MAX_LINK_ADDRESSES,
		NULL, "of that interface"));

static RECORD(rec_link_addresses, struct link_addresses, "link", NULL, "a link in a pod",
	REC_STRLIST(struct link_addresses, addresses, "ips", REC_OPTIONAL, MAX_LINK_ADDRESSES,
		NULL, "that it has now"));

RECORD(rec_port_state, struct port_state, "port", NULL,
	"a device's port, compared with its claim",
	REC_STR(struct port_state, difference, "difference", REC_OPTIONAL, MAX_ERROR, NULL,
		"unset: the port has the claim's settings"),
	REC_BOOL(struct port_state, is_cut_off, "cutOff", REC_OPTIONAL,
		"the pod's frames no longer reach its network"));

RECORD(rec_device_verdict, struct device_verdict, "verdict", NULL, "answer to verify",
	REC_STR(struct device_verdict, lost, "lost", REC_OPTIONAL, MAX_ERROR, NULL,
		"how the claim has lost it"),
	REC_BOOL(struct device_verdict, is_back, "back", REC_OPTIONAL,
		"it is to be recovered or attached again now"),
	REC_STR(struct device_verdict, impaired, "impaired", REC_OPTIONAL, MAX_ERROR, NULL,
		"what it lacks although the pod has it"),
	REC_BOOL(struct device_verdict, wants_watch, "watch", REC_OPTIONAL,
		"device.watch is to follow"),
	REC_BOOL(struct device_verdict, is_outdated, "outdated", REC_OPTIONAL,
		"the node has changed since its last attach"),
	REC_BOOL(struct device_verdict, is_ipv6_reset, "ipv6Reset", REC_OPTIONAL,
		"the kernel resets the link's IPv6 sysctls after a small MTU, so statd must set them"),
	REC_BOOL(struct device_verdict, has_new_path, "newPath", REC_OPTIONAL,
		"a bond below its bridge has changed its member, so the link must be announced"),
	REC_SUB(struct device_verdict, link, "link", REC_OPTIONAL, struct link_addresses,
		&rec_link_addresses, "if it can get addresses from router advertisements"),
	REC_SUB(struct device_verdict, port, "port", REC_OPTIONAL, struct port_state,
		&rec_port_state, "if its port was compared with its claim"));

RECORD(rec_device_reclaim_result, struct device_reclaim_result, "reclaimed device", NULL,
	"answer to reclaim",
	REC_BOOL(struct device_reclaim_result, not_found, "notFound", REC_OPTIONAL,
		"the link is not on the host; if its namespace has ended, it was deleted with it"));

RECORD(rec_device_audit, struct device_audit, "audit", NULL, "which claims are known",
	REC_STRLIST(struct device_audit, claim_uids, "claimUIDs", REC_OPTIONAL, MAX_ALLOCATIONS,
		check_uid, "claims that have allocations, or are being prepared"));

RECORD(rec_device_audit_result, struct device_audit_result, "leftovers", NULL,
	"answer to an audit",
	REC_RECS(struct device_audit_result, leftovers, "leftovers", REC_OPTIONAL, MAX_DEVICES,
		struct device_alloc, &rec_device_alloc,
		"what was found: device.free undoes it"));

/* --- addresses that others have ----------------------------------------------------------- */

RECORD(rec_device_survey, struct device_survey, "survey", NULL,
	"a device that is to get addresses",
	REC_SUB(struct device_survey, allocation, "allocation", REC_REQUIRED,
		struct device_alloc, &rec_device_alloc, "with the addresses that it is to get"),
	REC_INT(struct device_survey, hash, "hash", REC_OPTIONAL, 0, MAX_ANY_INT,
		"of the last answer"),
	REC_BOOL(struct device_survey, with_mac, "withMAC", REC_OPTIONAL,
		"also looks for its MAC address among the node's links and neighbors"));

RECORD(rec_device_survey_result, struct device_survey_result, "node's network", NULL,
	"answer to device.survey",
	REC_INT(struct device_survey_result, hash, "hash", REC_REQUIRED, 0, MAX_ANY_INT,
		"of addresses and nextHops, which are left out if the request has the same"),
	REC_STRLIST(struct device_survey_result, addresses, "addresses", REC_OPTIONAL, 0,
		check_ip_span, "of the node"),
	REC_STRLIST(struct device_survey_result, next_hops, "nextHops", REC_OPTIONAL, 0,
		check_ip_span, "of the node's routes in any table"),
	REC_STRLIST(struct device_survey_result, near, "near", REC_OPTIONAL, MAX_LINK_ADDRESSES,
		check_ip_prefix, "the device's addresses that are in a subnet of the node"),
	REC_STRMAP(struct device_survey_result, holders, "holders", REC_OPTIONAL,
		MAX_LINK_ADDRESSES, check_ip_prefix,
		"address of the device -> link of the node that has it"),
	REC_STRLIST(struct device_survey_result, shared, "shared", REC_OPTIONAL,
		MAX_LINK_ADDRESSES, check_ip_prefix,
		"the addresses whose holder is in the device's network"),
	REC_STR(struct device_survey_result, mac_holder, "macHolder", REC_OPTIONAL, 128, NULL,
		"who has the MAC address, as a clause"));

RECORD(rec_device_ask, struct device_ask, "question", NULL,
	"one round of ARP and neighbor discovery",
	REC_STRLIST(struct device_ask, addresses, "addresses", REC_REQUIRED, MAX_LINK_ADDRESSES,
		check_ip_prefix, "that are asked for"),
	REC_BOOL(struct device_ask, is_first, "first", REC_OPTIONAL,
		"what the kernel remembers does not count"),
	REC_BOOL(struct device_ask, reads_children, "children", REC_OPTIONAL,
		"also looks for the addresses on other programs' macvlans and ipvlans of the link that asks"),
	REC_BOOL(struct device_ask, sends, "send", REC_OPTIONAL,
		"otherwise the round only reads"),
	REC_BOOL(struct device_ask, is_last, "last", REC_OPTIONAL,
		"nothing more is listened to"),
	REC_STRLIST(struct device_ask, cached, "cached", REC_OPTIONAL, MAX_LINK_ADDRESSES,
		check_ip_prefix, "of the first round's result"),
	REC_SUB(struct device_ask, allocation, "allocation", REC_OPTIONAL, struct device_alloc,
		&rec_device_alloc,
		"whose uplink asks for addresses outside the node's subnets"),
	REC_STR(struct device_ask, if_name, "ifName", REC_OPTIONAL, 0, check_kernel_if_name,
		"the link that asks, in a namespace of its own"),
	REC_STRMAP(struct device_ask, hosts, "hosts", REC_OPTIONAL, MAX_LINK_ADDRESSES,
		check_ip_prefix,
		"address -> MAC address, for those that are asked by unicast"));

RECORD(rec_device_ask_result, struct device_ask_result, "answers", NULL,
	"the hosts that have answered",
	REC_STRMAP(struct device_ask_result, answers, "answers", REC_OPTIONAL,
		MAX_LINK_ADDRESSES, check_ip_prefix,
		"address -> MAC address of the host that has it"),
	REC_STR(struct device_ask_result, no_carrier, "noCarrier", REC_OPTIONAL, REC_MAX_TEXT,
		NULL, "a link that could not ask"),
	REC_STRLIST(struct device_ask_result, cached, "cached", REC_OPTIONAL,
		MAX_LINK_ADDRESSES, check_ip_prefix,
		"addresses that the node cannot ask for without changing a neighbor entry"),
	REC_INT(struct device_ask_result, ifindex, "ifIndex", REC_OPTIONAL, 1, INT32_MAX,
		"of the node's link that has these entries"));

/* --- device.count ------------------------------------------------------------------------- */

#define COUNTER(which, name, doc)                                                              \
	REC_INT(struct counters, v[which], name, REC_OPTIONAL, 0, MAX_ANY_INT, doc)

RECORD(rec_counters, struct counters, "counters", NULL, "traffic, as the pod sees it",
	COUNTER(COUNTER_RX_BYTES, "rxBytes", "received"),
	COUNTER(COUNTER_RX_PACKETS, "rxPackets", "received"),
	COUNTER(COUNTER_RX_DROPS, "rxDrops", "packets that were received and dropped"),
	COUNTER(COUNTER_RX_ERRORS, "rxErrors", "bad packets that were received"),
	COUNTER(COUNTER_TX_BYTES, "txBytes", "sent"),
	COUNTER(COUNTER_TX_PACKETS, "txPackets", "sent"),
	COUNTER(COUNTER_TX_DROPS, "txDrops", "packets that were dropped instead of sent"),
	COUNTER(COUNTER_TX_ERRORS, "txErrors", "packets that could not be sent"));

static RECORD(rec_counted_device, struct counted_device, "device", NULL,
	"a device whose counters are wanted",
	REC_STR(struct counted_device, name, "name", REC_REQUIRED, MAX_LABEL, check_dns_label,
		"of the device"),
	REC_SUB(struct counted_device, link, "link", REC_OPTIONAL, struct link_place,
		&rec_link_place, "as device.attach has returned it; unset: its port counts"));

RECORD(rec_device_count, struct device_count, "devices", NULL, "which counters to read",
	REC_RECS(struct device_count, devices, "devices", REC_REQUIRED, DEVICE_COUNT_MAX,
		struct counted_device, &rec_counted_device, "prepared devices"));

static RECORD(rec_device_traffic, struct device_traffic, "traffic", NULL,
	"the counters of one device",
	REC_SUB(struct device_traffic, counters, "counters", REC_OPTIONAL, struct counters,
		&rec_counters, "unset: there are none"),
	REC_STR(struct device_traffic, problem, "problem", REC_OPTIONAL, MAX_ERROR, NULL,
		"why they could not be read"),
	REC_STR(struct device_traffic, if_name, "ifName", REC_OPTIONAL, MAX_IF_NAME, NULL,
		"the name that the link has now"),
	REC_BOOL(struct device_traffic, carrier, "carrier", REC_OPTIONAL,
		"its link is up and has a carrier"));

RECORD(rec_device_count_result, struct device_count_result, "counters", NULL, "answer to count",
	REC_RECS(struct device_count_result, devices, "devices", REC_REQUIRED, DEVICE_COUNT_MAX,
		struct device_traffic, &rec_device_traffic, "one each, in order"));
