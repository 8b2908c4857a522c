/* SPDX-License-Identifier: Apache-2.0 */
/* The fields of devices, allocations and the rows of statd's tables. */
#include "common/wire/api_device.h"
#include "common/wire/api_address.h"
#include "common/wire/api_internal.h"

/* --- devices ------------------------------------------------------------------------------ */

const char *const fault_names[] = {
	[FAULT_NO_CARRIER] = "no-carrier",
	[FAULT_NO_DRIVER] = "no-driver",
	[FAULT_PCI_ERROR] = "pci-error",
	[FAULT_NOT_CLEAN] = "not-clean",
	NULL,
};

const char *const taint_effect_names[] = {
	[TAINT_NONE] = "None",
	[TAINT_NO_SCHEDULE] = "NoSchedule",
	[TAINT_NO_EXECUTE] = "NoExecute",
	NULL,
};

static RECORD(rec_device_fault, struct device_fault, "fault", NULL,
	"what is wrong with a device",
	REC_ENUM(struct device_fault, fault, "fault", REC_REQUIRED, enum fault, fault_names,
		"what is wrong: the name of the taint"),
	REC_STR(struct device_fault, message, "message", REC_REQUIRED, MAX_ERROR, NULL,
		"for people"),
	REC_ENUM(struct device_fault, effect, "effect", REC_OPTIONAL, enum taint_effect,
		taint_effect_names, "of the taint, in the devices table"),
	REC_INT(struct device_fault, since_ms, "since", REC_OPTIONAL, 0, MAX_ANY_INT,
		"in milliseconds of 1970, in the devices table"));

static const char *const form_names[] = {
	[FORM_SHARED] = "shared", [FORM_SPARE] = "spare", NULL};

RECORD(rec_device, struct device, "device", NULL, "a device of a manager",
	REC_STR(struct device, name, "name", REC_REQUIRED, MAX_LABEL, check_dns_label,
		"name in the ResourceSlice"),
	REC_STR(struct device, if_name, "ifName", REC_OPTIONAL, MAX_IF_NAME,
		check_kernel_if_name,
		"interface name in the pod unless the claim asks for one"),
	REC_STR(struct device, kernel_if_name, "kernelIfName", REC_OPTIONAL, MAX_IF_NAME,
		check_kernel_if_name, "interface name on the host; unset: it has no netdev"),
	REC_STR(struct device, mac, "hardwareAddress", REC_OPTIONAL, 0, check_mac,
		"MAC address of its interface, if known"),
	REC_PACKED(struct device, state, "state", REC_REQUIRED,
		"defined by the manager; stored in the claim's status"),
	REC_PACKED(struct device, attributes, "attributes", REC_OPTIONAL,
		"name -> {string|int|bool|version: value}"),
	REC_PACKED(struct device, capacity, "capacity", REC_OPTIONAL,
		"name -> {value, requestPolicy}"),
	REC_BOOL(struct device, allow_multiple, "allowMultipleAllocations", REC_OPTIONAL,
		"several claims may share it"),
	REC_STR(struct device, part_of, "partOf", REC_OPTIONAL, MAX_LABEL, check_dns_label,
		"device that it is a part of; a claim gets the whole or parts, never both"),
	REC_INT(struct device, parts, "parts", REC_OPTIONAL, 0, MAX_ANY_INT,
		"number of parts that it can have; unset: it is not divisible"),
	REC_BOOL(struct device, observe, "observe", REC_OPTIONAL,
		"device.observe comes before device.setup"),
	REC_PACKED(struct device, alternatives, "alternatives", REC_OPTIONAL,
		"attribute -> [further values that pool filters find it by]"),
	REC_RECS(struct device, faults, "faults", REC_OPTIONAL, FAULT_MAX, struct device_fault,
		&rec_device_fault, "what is wrong with it"),
	REC_BOOL(struct device, infiniband, "infiniBand", REC_OPTIONAL,
		"it is a virtual function of InfiniBand"),
	REC_STR(struct device, parent, "parent", REC_OPTIONAL, MAX_LABEL, check_dns_label,
		"device that it is a child of, which no claim gets meanwhile"),
	REC_BOOL(struct device, shares_mac, "sharesMAC", REC_OPTIONAL,
		"other interfaces have the same MAC address"),
	REC_ENUM(struct device, form, "form", REC_OPTIONAL, enum device_form, form_names,
		"spare: only for claims that have it already; shared: offered in place of spare devices"),
	REC_SUB(struct device, needs, "needs", REC_OPTIONAL, struct device_needs,
		&rec_device_needs, "what containers need of it when it is prepared"));

const char *const multus_contract_names[] = {
	[MULTUS_ATTRIBUTES] = "attributes", [MULTUS_CDI] = "cdi", NULL};

RECORD(rec_multus_device, struct multus_device, "device of Multus", NULL,
	"a device that Multus attaches",
	REC_STR(struct multus_device, resource_name, "resourceName", REC_REQUIRED, 0,
		check_resource_name, "the pool's resource"),
	REC_STR(struct multus_device, device_id, "deviceID", REC_REQUIRED, 0, check_multus_id,
		"PCI address, or name of its link"),
	REC_ENUM(struct multus_device, contract, "contract", REC_OPTIONAL, enum multus_contract,
		multus_contract_names, "where Multus reads the ID; unset: attributes"));

static RECORD(rec_address_probe, struct address_probe, "probe", NULL,
	"addresses that other hosts are being asked for",
	REC_INT(struct address_probe, asked, "asked", REC_REQUIRED, 0, UINT32_MAX,
		"a bit for each address"),
	REC_INT(struct address_probe, since_ms, "since", REC_OPTIONAL, 0, MAX_ANY_INT,
		"in milliseconds of 1970"));

RECORD(rec_link_place, struct link_place, "place of a link", NULL, "a link in a pod",
	REC_INT(struct link_place, netns_id, "netnsID", REC_REQUIRED, 0, INT32_MAX,
		"of the pod's namespace, on the host"),
	REC_INT(struct link_place, ifindex, "ifIndex", REC_REQUIRED, 1, INT32_MAX,
		"in that namespace"),
	REC_STR(struct link_place, identity, "identity", REC_OPTIONAL, MAX_LABEL, NULL,
		"its device on a bus, or its kind"));

RECORD(rec_link_view, struct link_view, "view", NULL, "what a link's settings depend on",
	REC_INT(struct link_view, hash, "hash", REC_OPTIONAL, 0, MAX_ANY_INT,
		"of the node's addresses, and of hostAccess"),
	REC_INT(struct link_view, mtu, "mtu", REC_OPTIONAL, 0, UINT32_MAX,
		"the most that the link's parent allows"));

const char *const sysctl_family_names[] = {[SYSCTL_IPV4] = "ipv4",
	[SYSCTL_IPV6] = "ipv6",
	[SYSCTL_NEIGH_IPV4] = "ipv4.neigh",
	[SYSCTL_NEIGH_IPV6] = "ipv6.neigh",
	NULL};

RECORD(rec_sysctl_setting, struct sysctl_setting, "setting", NULL, "one sysctl of an interface",
	REC_ENUM(struct sysctl_setting, family, "family", REC_REQUIRED, enum sysctl_family,
		sysctl_family_names, "below net.<family>.conf, or net.<family>.neigh"),
	REC_STR(struct sysctl_setting, leaf, "leaf", REC_REQUIRED, MAX_TEXT, check_sysctl_leaf,
		"below the interface"),
	REC_STR(struct sysctl_setting, value, "value", REC_OPTIONAL, 0, NULL,
		"to be written; unset: that of a new interface"),
	REC_BOOL(struct sysctl_setting, if_present, "ifPresent", REC_OPTIONAL,
		"skipped if the kernel does not have it for the interface"));

RECORD(rec_link_change, struct link_change, "change", NULL,
	"what a link in a pod is still to get",
	REC_STRLIST(struct link_change, paths, "paths", REC_OPTIONAL, 0, NULL,
		"of parameters that have changed, or " CHANGE_NODE " or " CHANGE_CLUSTER),
	REC_RECS(struct link_change, sysctls, "sysctls", REC_OPTIONAL, 0, struct sysctl_setting,
		&rec_sysctl_setting, "to be written"),
	REC_RECS(struct link_change, routes, "routes", REC_OPTIONAL, 0, struct route_option,
		&rec_route_option, "to be removed"),
	REC_RECS(struct link_change, rules, "rules", REC_OPTIONAL, 0, struct rule_option,
		&rec_rule_option, "to be removed"),
	REC_RECS(struct link_change, neighbors, "neighbors", REC_OPTIONAL, 0,
		struct neighbor_option, &rec_neighbor_option, "to be removed"));

bool change_has_rules(const struct link_change *change)
{
	return strlist_has(&change->paths, "rules") ||
	       strlist_has(&change->paths, "interface.sourceRouting") ||
	       strlist_has(&change->paths, CHANGE_LEASE);
}

char *device_function(const struct device *device)
{
	char *addr =
		packed_text(device->attributes, "resource.kubernetes.io/pciBusID", "string");

	return addr ? addr : packed_text(device->attributes, "rdmaPCIAddr", "string");
}

RECORD(rec_device_alloc, struct device_alloc, "allocation", NULL,
	"one allocation as a manager sees it",
	REC_SUB(struct device_alloc, device, "device", REC_REQUIRED, struct device, &rec_device,
		"advertised (observe, setup), observed (setup) or prepared (all others)"),
	REC_STR(struct device_alloc, claim_uid, "claimUID", REC_REQUIRED, MAX_UID, check_uid,
		"claim that it is allocated to"),
	REC_STR(struct device_alloc, share_id, "shareID", REC_OPTIONAL, MAX_UID, check_uid,
		"share; unset: dedicated"),
	REC_STRMAP(struct device_alloc, consumed_capacity, "consumedCapacity", REC_OPTIONAL,
		MAX_RESULTS, NULL, "capacity name -> quantity"),
	REC_SUB(struct device_alloc, config, "config", REC_OPTIONAL, struct device_config,
		&rec_device_config, "what the claim asks for"),
	REC_BOOL(struct device_alloc, by_cni, "byCNI", REC_OPTIONAL,
		"a CNI plugin moves its link and may change anything of it"),
	REC_RECS(struct device_alloc, files, "files", REC_OPTIONAL, MAX_FILE_NUMBERS,
		struct file_number, &rec_file_number, "that its containers may have"),
	REC_RECS(struct device_alloc, taken_files, "takenFiles", REC_OPTIONAL, MAX_FILE_NUMBERS,
		struct file_number, &rec_file_number,
		"that containers of other allocations may have (setup, recover, attach, rdma)"),
	REC_BOOL(struct device_alloc, in_sandbox, "inSandbox", REC_OPTIONAL,
		"it has been attached (restore, verify, watch)"),
	REC_SUB(struct device_alloc, link, "link", REC_OPTIONAL, struct link_place,
		&rec_link_place,
		"as device.attach has returned it (restore, verify, watch; reclaim, if the sandbox has ended)"),
	REC_SUB(struct device_alloc, view, "view", REC_OPTIONAL, struct link_view,
		&rec_link_view, "for which its link was last set up"),
	REC_BOOL(struct device_alloc, has_note, "hasNote", REC_OPTIONAL,
		"statd has a note on what the pod lacks, from the setup or an attach (restore, verify, watch)"));

/* --- rows --------------------------------------------------------------------------------- */

RECORD(rec_row_filter, struct row_filter, "filter", NULL,
	"what the pool and the claim of an allocation have last asked for",
	REC_INT(struct row_filter, rules, "Rules", REC_OPTIONAL, 0, MAX_ANY_INT,
		"hash of the pool's ingress and egress, or 1 for the claim's alone; unset: none"),
	REC_INT(struct row_filter, anti_spoofing, "AntiSpoofing", REC_OPTIONAL, 0, GUARDS_MAC,
		"1: all sources; 2: only the MAC address; unset: none"));

RECORD(rec_udp_answers, struct udp_answers, "UDP answers", NULL,
	"the addresses that UDP servers are to answer from",
	REC_STRLIST(struct udp_answers, addresses, "addresses", REC_OPTIONAL,
		MAX_ANSWER_ADDRESSES, check_ip_address, "of the pod; unset: none"),
	REC_STRMAP(struct udp_answers, links, "links", REC_OPTIONAL, MAX_ANSWER_ADDRESSES, NULL,
		"address -> the link whose multicasts and broadcasts are answered from it"),
	REC_STRMAP(struct udp_answers, direct, "direct", REC_OPTIONAL, MAX_ANSWER_ADDRESSES,
		NULL,
		"address -> spans of peers, separated by commas, whose answers have it without help"),
	REC_INT(struct udp_answers, revision, "revision", REC_OPTIONAL, 0, MAX_ANY_INT,
		"of a pod's allocations, the one with the highest revision has the valid field direct"));

#define DEVICE_ROW_CILIUM                                                                      \
	REC_STR(struct device_row, name, "Name", REC_REQUIRED, MAX_LABEL, NULL,                \
		"primary key; name in the ResourceSlice"),                                     \
		REC_STR(struct device_row, manager, "Manager", REC_REQUIRED, MAX_WORD, NULL,   \
			"type of its manager"),                                                \
		REC_PACKED(struct device_row, dev, "Dev", REC_ALWAYS, "the manager's state")

FIELDS_OF(device_row_statedb_fields){DEVICE_ROW_CILIUM};
FIELDS_OF(device_row_fields){
	DEVICE_ROW_CILIUM,
	REC_SUB(struct device_row, device, "Device", REC_OPTIONAL, struct device, &rec_device,
		"the device as its manager reported it"),
	REC_STR(struct device_row, pool, "Pool", REC_OPTIONAL, MAX_POOL, NULL,
		"logical pool it is published in"),
	REC_STR(struct device_row, note, "Note", REC_OPTIONAL, MAX_TEXT, NULL,
		"why it is not published"),
	REC_SUB(struct device_row, multus, "Multus", REC_OPTIONAL, struct multus_device,
		&rec_multus_device, "how Multus finds it, if that attaches it"),
	REC_RECS(struct device_row, faults, "Faults", REC_OPTIONAL, FAULT_MAX,
		struct device_fault, &rec_device_fault,
		"what is wrong with it, and the taints for it"),
	REC_STR(struct device_row, counter_set, "CounterSet", REC_OPTIONAL, MAX_LABEL, NULL,
		"device whose counters it consumes: the scheduler allocates that one or its parts"),
	REC_PACKED(struct device_row, own_attributes, "ConfiguredAttributes", REC_OPTIONAL,
		"those that the node's configuration gives it"),
};
REC_DESC(rec_device_row_statedb, struct device_row, "device row", device_row_statedb_fields,
	NULL, "networkdriver-dra-devices, the columns of the Cilium Network Driver");
REC_DESC(rec_device_row, struct device_row, "device row", device_row_fields, NULL,
	"networkdriver-dra-devices");

#define ALLOC_ROW_CILIUM                                                                       \
	REC_STR(struct alloc_row, device_name, "DeviceName", REC_REQUIRED, MAX_LABEL, NULL,    \
		"device; part of the key"),                                                    \
		REC_STR(struct alloc_row, manager, "Manager", REC_REQUIRED, MAX_WORD, NULL,    \
			"type of its manager"),                                                \
		REC_PACKED(struct alloc_row, prepared_device, "PreparedDevice", REC_ALWAYS,    \
			"the manager's state of the prepared device"),                         \
		REC_STR(struct alloc_row, logical_pool, "LogicalPool", REC_ALWAYS, MAX_POOL,   \
			NULL, "configured pool at prepare time; part of the key"),             \
		REC_STR(struct alloc_row, pod_uid, "PodUID", REC_ALWAYS, MAX_UID, NULL,        \
			"pod that the claim is reserved for"),                                 \
		REC_STR(struct alloc_row, claim_uid, "ClaimUID", REC_ALWAYS, MAX_UID, NULL,    \
			"ResourceClaim"),                                                      \
		REC_SUB(struct alloc_row, config, "Config", REC_ALWAYS, struct device_config,  \
			&rec_device_config, "what the claim asks for"),                        \
		REC_STR(struct alloc_row, share_id, "ShareID", REC_ALWAYS, MAX_UID, NULL,      \
			"share, empty if dedicated; part of the key"),                         \
		REC_STRMAP(struct alloc_row, consumed_capacity, "ConsumedCapacity",            \
			REC_ALWAYS, MAX_RESULTS, NULL, "capacity of the share")

FIELDS_OF(alloc_row_statedb_fields){ALLOC_ROW_CILIUM};
FIELDS_OF(alloc_row_fields){
	ALLOC_ROW_CILIUM,
	REC_STR(struct alloc_row, claim_namespace, "ClaimNamespace", REC_OPTIONAL,
		MAX_SUBDOMAIN, NULL, "of the ResourceClaim"),
	REC_STR(struct alloc_row, claim_name, "ClaimName", REC_OPTIONAL, MAX_SUBDOMAIN, NULL,
		"of the ResourceClaim"),
	REC_STR(struct alloc_row, pod_name, "PodName", REC_OPTIONAL, MAX_SUBDOMAIN, NULL,
		"of the pod that the claim is reserved for"),
	REC_STR(struct alloc_row, request, "Request", REC_OPTIONAL, MAX_REQUEST, NULL,
		"request of the claim, with its subrequest"),
	REC_STR(struct alloc_row, own_parameters, "ClaimParameters", REC_OPTIONAL,
		2 * REC_MAX_PACKED, NULL,
		"paths of the parameters that the claim itself sets, with spaces between them"),
	REC_STR(struct alloc_row, dra_pool, "DRAPool", REC_OPTIONAL, MAX_DRA_POOL, NULL,
		"pool of the ResourceSlice: the node"),
	REC_STR(struct alloc_row, sandbox_id, "SandboxID", REC_OPTIONAL, MAX_SANDBOX, NULL,
		"sandbox that it is attached to"),
	REC_STR(struct alloc_row, pod_if_name, "PodIfName", REC_OPTIONAL, MAX_IF_NAME, NULL,
		"its name in that sandbox"),
	REC_STR(struct alloc_row, netns_path, "NetnsPath", REC_OPTIONAL, NETNS_PATH_MAX, NULL,
		"network namespace of that sandbox, as the runtime named it"),
	REC_STR(struct alloc_row, problem, "Problem", REC_OPTIONAL, MAX_ERROR, NULL,
		"the failure or loss among Problems; not in the record"),
	REC_SUB(struct alloc_row, prepared, "Prepared", REC_OPTIONAL, struct device,
		&rec_device, "as the manager returned it"),
	REC_ENUM(struct alloc_row, state, "State", REC_OPTIONAL, enum allocation_state,
		allocation_state_names, "of the allocation"),
	REC_INT(struct alloc_row, state_ms, "StateSince", REC_OPTIONAL, 0, MAX_ANY_INT,
		"in this state since, in milliseconds of 1970"),
	REC_BOOL(struct alloc_row, pod_absent, "PodAbsent", REC_OPTIONAL,
		"the runtime has no sandbox of its pod"),
	REC_BOOL(struct alloc_row, has_left, "HasLeft", REC_OPTIONAL,
		"it was in a sandbox of the pod that has ended"),
	REC_INT(struct alloc_row, left_ms, "LeftSince", REC_OPTIONAL, 0, MAX_ANY_INT,
		"when that ended, in milliseconds of 1970"),
	REC_STR(struct alloc_row, pod_claim_name, "PodClaimName", REC_OPTIONAL, MAX_LABEL, NULL,
		"name of the claim in its pod, if a template made it"),
	REC_BOOL(struct alloc_row, is_of_limit, "ExtendedResource", REC_OPTIONAL,
		"the scheduler made the claim for a container's limit"),
	REC_INT(struct alloc_row, generation, "ClaimGeneration", REC_OPTIONAL, 0, MAX_ANY_INT,
		"of the claim as it was prepared"),
	REC_INT(struct alloc_row, ready_ms, "ReadySince", REC_OPTIONAL, 0, MAX_ANY_INT,
		"prepared since, in milliseconds of 1970"),
	REC_INT(struct alloc_row, attached_ms, "AttachedSince", REC_OPTIONAL, 0, MAX_ANY_INT,
		"in its sandbox since, in milliseconds of 1970"),
	REC_STR(struct alloc_row, mac, "HardwareAddress", REC_OPTIONAL, MAX_MAC, NULL,
		"of its interface in the pod"),
	REC_STRLIST(struct alloc_row, addresses, "IPs", REC_OPTIONAL, MAX_LINK_ADDRESSES, NULL,
		"of its interface in the pod"),
	REC_BOOL(struct alloc_row, files_due, "FilesDue", REC_OPTIONAL,
		"the claim's containers do not read all of it yet"),
	REC_BOOL(struct alloc_row, has_open_gate, "GateIsOpen", REC_OPTIONAL,
		"the files of the claim's containers were written after its attach"),
	REC_STRLIST(struct alloc_row, pods, "Pods", REC_OPTIONAL, MAX_CONSUMERS, NULL,
		"pods that may have it, where it is not known which one"),
	REC_SUB(struct alloc_row, multus, "Multus", REC_OPTIONAL, struct multus_device,
		&rec_multus_device, "how Multus finds it, if that attaches it"),
	REC_STR(struct alloc_row, leased, "LeasedIP", REC_OPTIONAL, 0, check_ip_prefix,
		"its address from a DHCP server"),
	REC_INT(struct alloc_row, lease_end_ms, "LeaseEndMonotonic", REC_OPTIONAL, 0,
		INT64_C(1) << 52,
		"the end of its lease, in milliseconds of this boot's monotonic clock"),
	REC_BOOL(struct alloc_row, is_bridged, "Bridged", REC_OPTIONAL,
		"its link is a port of a bridge in the pod"),
	REC_BOOL(struct alloc_row, is_probed, "Probed", REC_OPTIONAL,
		"no host has answered for its addresses, which no pod has used yet"),
	REC_BOOL(struct alloc_row, is_lease_new, "LeaseIsNew", REC_OPTIONAL,
		"no pod has used that address yet"),
	REC_SUB(struct alloc_row, link, "Link", REC_OPTIONAL, struct link_place,
		&rec_link_place, "where its counters are read"),
	REC_SUB(struct alloc_row, filter, "Filter", REC_OPTIONAL, struct row_filter,
		&rec_row_filter, "its packet filter"),
	REC_SUB(struct alloc_row, offer, "Offer", REC_OPTIONAL, struct address_result,
		&rec_address_result, "what its plugin or DHCP server has given"),
	REC_SUB(struct alloc_row, change, "Change", REC_OPTIONAL, struct link_change,
		&rec_link_change, "what its pod is still to get"),
	REC_SUB(struct alloc_row, view, "View", REC_OPTIONAL, struct link_view, &rec_link_view,
		"for which its link was last set up"),
	REC_INT(struct alloc_row, cluster_hash, "ClusterHash", REC_OPTIONAL, 0, MAX_ANY_INT,
		"of the cluster's subnets that its pod is to reach by eth0"),
	REC_SUB(struct alloc_row, answers, "Answers", REC_OPTIONAL, struct udp_answers,
		&rec_udp_answers,
		"the addresses whose UDP answers need rules because of its link"),
	REC_BOOL(struct alloc_row, is_inspection_due, "InspectionDue", REC_OPTIONAL,
		"its link has not been found well since its attach, or since a problem"),
	REC_SUB(struct alloc_row, routers, "Routers", REC_OPTIONAL, struct row_routers,
		&rec_row_routers,
		"the routers and gateways of its link, and which of them have answered"),
	REC_BOOL(struct alloc_row, is_cut_off, "CutOff", REC_OPTIONAL,
		"with the problem altered: whether that keeps the pod from its network"),
	REC_SUB(struct alloc_row, probe, "Probe", REC_OPTIONAL, struct address_probe,
		&rec_address_probe, "what its attach must still ask other hosts"),
	REC_BOOL(struct alloc_row, is_guarded, "Guarded", REC_OPTIONAL,
		"it is to have the default guard against spoofing; unset: its pod is exempt"),
	REC_STR(struct alloc_row, unguarded, "Unguarded", REC_OPTIONAL, ERR_MESSAGE_MAX, NULL,
		"why the kernel has refused that guard, or egress for packet sockets"),
	REC_BOOL(struct alloc_row, lacks_host_route, "LacksHostRoute", REC_OPTIONAL,
		"the problem incomplete says why the node has no route to its link"),
	REC_BOOL(struct alloc_row, is_note_harmless, "NoteIsHarmless", REC_OPTIONAL,
		"the problem incomplete names nothing that the claim requires"),
	REC_INT(struct alloc_row, carrier_ms, "CarrierSince", REC_OPTIONAL, 0, MAX_ANY_INT,
		"when its carrier last returned, in milliseconds since 1970"),
	REC_INT(struct alloc_row, recovered_ms, "RecoveredSince", REC_OPTIONAL, 0, MAX_ANY_INT,
		"when it last regained its router or its lease, in milliseconds since 1970"),
	REC_RECS(struct alloc_row, files, "DeviceFiles", REC_OPTIONAL, MAX_FILE_NUMBERS,
		struct file_number, &rec_file_number,
		"the numbers of the files that its containers may have"),
	REC_RECS(struct alloc_row, problems, "Problems", REC_OPTIONAL, PROBLEM_MAX,
		struct problem, &rec_problem, "all that is wrong with it"),
	REC_BOOL(struct alloc_row, has_old_routes, "OldRoutes", REC_OPTIONAL,
		"its sandbox has routes that netclaim cannot convert"),
};
REC_DESC(rec_alloc_row_statedb, struct alloc_row, "allocation row", alloc_row_statedb_fields,
	NULL, "networkdriver-dra-allocations, the columns of the Cilium Network Driver");
REC_DESC(rec_alloc_row, struct alloc_row, "allocation row", alloc_row_fields, NULL,
	"networkdriver-dra-allocations");

RECORD(rec_monitor_row, struct monitor_row, "monitor", NULL,
	"a device that a claim sees without holding it",
	REC_STR(struct monitor_row, device_name, "DeviceName", REC_REQUIRED, MAX_LABEL,
		check_dns_label, "device"),
	REC_STR(struct monitor_row, share_id, "ShareID", REC_OPTIONAL, MAX_UID, check_uid,
		"share, if the scheduler has named one"),
	REC_STR(struct monitor_row, request, "Request", REC_REQUIRED, MAX_REQUEST,
		check_request_ref, "request of the claim"),
	REC_STR(struct monitor_row, dra_pool, "DRAPool", REC_REQUIRED, MAX_DRA_POOL, NULL,
		"pool of the ResourceSlice: the node"),
	REC_STR(struct monitor_row, claim_uid, "ClaimUID", REC_REQUIRED, MAX_UID, check_uid,
		"ResourceClaim"),
	REC_STR(struct monitor_row, claim_namespace, "ClaimNamespace", REC_REQUIRED, MAX_LABEL,
		check_dns_label, "of the ResourceClaim"),
	REC_STR(struct monitor_row, claim_name, "ClaimName", REC_REQUIRED, MAX_SUBDOMAIN,
		check_dns_subdomain, "of the ResourceClaim"),
	REC_STR(struct monitor_row, pod_uid, "PodUID", REC_OPTIONAL, MAX_UID, NULL,
		"pod that the claim is reserved for; unset: several"),
	REC_STR(struct monitor_row, pod_name, "PodName", REC_OPTIONAL, MAX_SUBDOMAIN, NULL,
		"of that pod"),
	REC_STR(struct monitor_row, pod_claim_name, "PodClaimName", REC_OPTIONAL, MAX_LABEL,
		check_dns_label, "name of the claim in its pod, if a template made it"),
	REC_PACKED(struct monitor_row, attributes, "Attributes", REC_OPTIONAL,
		"that its containers read: the device's, its pool and manager"),
	REC_INT(struct monitor_row, generation, "ClaimGeneration", REC_OPTIONAL, 0, MAX_ANY_INT,
		"of the claim as it was prepared"),
	REC_INT(struct monitor_row, since_ms, "Since", REC_OPTIONAL, 0, MAX_ANY_INT,
		"when it was prepared, in milliseconds of 1970"));

bool alloc_row_is_on_bridge(const struct alloc_row *row)
{
	cleanup_free char *type = row->prepared ? packed_text(row->prepared->attributes,
							  "interfaceType", "string")
						: NULL;

	return str_equal(type, "bridge");
}

char *device_parent_name(const struct device *device)
{
	char *name = packed_text(device->attributes, "parentIfName", "string");

	return name ? name : packed_text(device->attributes, "pfName", "string");
}

int64_t alloc_row_host_vlan(const struct alloc_row *row)
{
	json_auto_t *state = packed_open(row->prepared_device);

	return json_integer_value(json_object_get(state, "VLAN"));
}
