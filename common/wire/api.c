/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The records and methods of api.h as tables of fields: names on the wire, bounds and meaning. The
 * table of methods is at the end.
 */
#include "common/wire/api.h"

#include <string.h>

#include "common/record/ip_set.h"
#include "common/wire/api_internal.h"

/* --- requests and results ----------------------------------------------------------------- */

const struct rec_desc rec_empty = {
	.name = "nothing",
	.size = sizeof(struct empty),
	.doc = "no fields",
};

const char *const ability_names[] = {
	[ABILITY_PROBE] = "probe",
	[ABILITY_BONDS] = "bonds",
	[ABILITY_DRIVERS] = "drivers",
	[ABILITY_SURVEY] = "survey",
	[ABILITY_VERIFY] = "verify",
	[ABILITY_UPDATE] = "update",
	[ABILITY_ANSWERS] = "answers",
	[ABILITY_INSPECT] = "inspect",
	[ABILITY_NETKIT] = "netkit",
	NULL,
};

static RECORD(rec_manager_hello, struct manager_hello, "hello", NULL, "a process that connects",
	REC_STR(struct manager_hello, type, "type", REC_REQUIRED, MAX_WORD, NULL,
		"a manager's type, netns, netns-dhcp or ipam"),
	REC_STR(struct manager_hello, version, "version", REC_REQUIRED, MAX_WORD, NULL,
		"of the program"),
	REC_STR(struct manager_hello, left_open, "leftOpen", REC_OPTIONAL, MAX_TEXT, NULL,
		"what the kernel cannot restrict for this process"),
	REC_BOOL(struct manager_hello, probes, "probes", REC_OPTIONAL,
		"as a device manager it serves device.probe"),
	REC_STRLIST(struct manager_hello, can, "can", REC_OPTIONAL, 64, NULL,
		"the abilities of a device manager: probe, bonds, drivers, survey, verify"));

static RECORD(rec_manager_hello_result, struct manager_hello_result, "hello result", NULL,
	"the configuration of a manager",
	REC_OBJECT(struct manager_hello_result, config, "config", REC_REQUIRED,
		"its section of deviceManagerConfigs"),
	REC_BOOL(struct manager_hello_result, offers_physical, "offersPhysicalFunctions",
		REC_OPTIONAL, "whether a pool offers physical functions"),
	REC_BOOL(struct manager_hello_result, binds, "bindsFunctions", REC_OPTIONAL,
		"whether a pool lets functions be bound to another driver, or anew"),
	REC_BOOL(struct manager_hello_result, repeats, "repeats", REC_OPTIONAL,
		"whether statd repeats a call whose answer is unfinished"),
	REC_BOOL(struct manager_hello_result, records, "records", REC_OPTIONAL, "whether statd has manager.record"),
	REC_PACKED(struct manager_hello_result, record, "record", REC_OPTIONAL,
		"what the manager has recorded in this boot; only in the answer to the hello"));

static RECORD(rec_manager_record, struct manager_record, "record", NULL,
	"what a manager has to undo when its configuration ends",
	REC_PACKED(struct manager_record, record, "record", REC_OPTIONAL, "the manager's own; unset: there is none"));

static int check_note(const char *text, struct err *err)
{
	if (!*text || strlen(text) >= DEVICE_LIST_NOTE_SIZE)
		return err_set(err, ERR_INVALID, "must have 1 to %d bytes",
			DEVICE_LIST_NOTE_SIZE - 1);
	return 0;
}

RECORD(rec_device_list, struct device_list, "inventory", NULL, "devices of a manager",
	REC_RECS(struct device_list, devices, "devices", REC_OPTIONAL, MAX_DEVICES + DEVICE_LIST_MAX_FORMS,
		struct device, &rec_device, "the complete inventory"),
	REC_STRLIST(struct device_list, notes, "notes", REC_OPTIONAL, DEVICE_LIST_MAX_NOTES,
		check_note, "what an operator should know, a sentence each"),
	REC_STRLIST(struct device_list, lacks, "lacks", REC_OPTIONAL, DEVICE_LIST_MAX_NOTES,
		check_note, "those of the notes that name a part of the configuration which is not in effect"));

static RECORD(rec_alloc_list, struct alloc_list, "allocations", NULL,
	"allocations of a manager",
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
	REC_STRLIST(struct restore_verdict, addresses, "ips", REC_OPTIONAL, MAX_LINK_ADDRESSES, NULL,
		"of that link"));

static RECORD(rec_restore_result, struct restore_result, "verdicts", NULL,
	"answer to a restore",
	REC_RECS(struct restore_result, verdicts, "verdicts", REC_OPTIONAL, MAX_ALLOCATIONS,
		struct restore_verdict, &rec_restore_verdict, "one each, in order"));

static RECORD(rec_device_result, struct device_result, "prepared device", NULL,
	"answer to setup and recover",
	REC_SUB(struct device_result, device, "device", REC_REQUIRED, struct device,
		&rec_device, "prepared"),
	REC_STR(struct device_result, unfinished, "unfinished", REC_OPTIONAL, MAX_ERROR, NULL,
		"what it waits for: record the device and repeat the call"),
	REC_STR(struct device_result, note, "note", REC_OPTIONAL, MAX_ERROR, NULL,
		"what the pod's user should know"));

static RECORD(rec_device_free_result, struct device_free_result, "freed device", NULL,
	"answer to free",
	REC_STR(struct device_free_result, unfinished, "unfinished", REC_OPTIONAL, MAX_ERROR, NULL,
		"what it waits for: repeat the call"));

static RECORD(rec_name_list, struct name_list, "names", NULL,
	"names to be checked in a namespace",
	REC_STRLIST(struct name_list, names, "names", REC_REQUIRED, MAX_POD_DEVICES,
		check_kernel_if_name, "interface names about to be used"),
	REC_STRLIST(struct name_list, claim_uids, "claimUIDs", REC_OPTIONAL, MAX_POD_DEVICES,
		check_uid, "claims whose marked links do not count"),
	REC_STRLIST(struct name_list, numbered, "numbered", REC_OPTIONAL, MAX_POD_DEVICES,
		check_kernel_if_name, "those names that are returned if they exist, instead of an error"));

static RECORD(rec_name_list_result, struct name_list_result, "checked names", NULL, "answer to check",
	REC_STRLIST(struct name_list_result, taken, "taken", REC_OPTIONAL, MAX_POD_DEVICES,
		check_kernel_if_name, "the numbered names that exist in the pod"));

static RECORD(rec_device_appeared, struct device_appeared, "device", NULL,
	"a device of which there is news",
	REC_STR(struct device_appeared, name, "name", REC_REQUIRED, MAX_LABEL, check_dns_label,
		"of the device"));

static RECORD(rec_device_probe, struct device_probe, "probe", NULL,
	"an interface, and what it needs",
	REC_STR(struct device_probe, if_name, "ifName", REC_REQUIRED, 0, check_kernel_if_name,
		"interface in the pod"),
	REC_BOOL(struct device_probe, ipv6, "ipv6", REC_OPTIONAL, "its addresses of IPv6 must not be tentative"),
	REC_BOOL(struct device_probe, slaac, "slaac", REC_OPTIONAL, "it must have an address from a router"));

const char *const link_wait_names[] = {[LINK_WAIT_NOTHING] = "nothing",
	[LINK_WAIT_CARRIER] = "carrier",
	[LINK_WAIT_DAD] = "dad",
	[LINK_WAIT_ROUTER] = "router",
	NULL};

static RECORD(rec_device_probe_result, struct device_probe_result, "probed device", NULL,
	"answer to probe",
	REC_ENUM(struct device_probe_result, waits_for, "waitsFor", REC_REQUIRED, enum link_wait, link_wait_names,
		"before it can be used; dad: duplicate address detection"),
	REC_STRLIST(struct device_probe_result, addresses, "ips", REC_OPTIONAL, MAX_LINK_ADDRESSES, NULL,
		"of the interface as it is now"));

static RECORD(rec_other_link, struct other_link, "link", NULL, "another claimed link of the pod",
	REC_STR(struct other_link, if_name, "ifName", REC_REQUIRED, 0, check_kernel_if_name, "its name in the pod"),
	REC_SUB(struct other_link, config, "config", REC_REQUIRED, struct device_config, &rec_device_config,
		"its parameters"));

static RECORD(rec_device_attach, struct device_attach, "attachment", NULL,
	"a device and a sandbox",
	REC_SUB(struct device_attach, allocation, "allocation", REC_REQUIRED,
		struct device_alloc, &rec_device_alloc, "what is attached"),
	/* what the claim asks for was checked as such; without a wish it is the device's own */
	REC_STR(struct device_attach, if_name, "ifName", REC_REQUIRED, 0, check_kernel_if_name,
		"its name in the pod"),
	REC_STR(struct device_attach, sandbox_id, "sandboxID", REC_REQUIRED, 0,
		check_sandbox_id, "the pod's sandbox"),
	REC_BOOL(struct device_attach, keep_down, "keepDown", REC_OPTIONAL,
		"it is not brought up yet"),
	REC_BOOL(struct device_attach, may_be_there, "mayBeThere", REC_OPTIONAL,
		"it was attached to this sandbox before"),
	REC_STRLIST(struct device_attach, cluster_subnets, "clusterSubnets", REC_OPTIONAL, 2 * MAX_CLUSTER_SUBNETS,
		check_ip_subnet, "which the pod keeps reaching by its own interface"),
	REC_BOOL(struct device_attach, guess_pods, "guessPods", REC_OPTIONAL,
		"the subnet of the pods is derived from the pod's own address"),
	REC_STRLIST(struct device_attach, service_addresses, "serviceAddresses", REC_OPTIONAL, MAX_SERVICE_SPANS, NULL,
		"spans of load balancer and external addresses, which the pod keeps reaching by its own interface"),
	REC_BOOL(struct device_attach, lacks_services, "lacksServices", REC_OPTIONAL,
		"the subnets of Services are not known yet, so no rule is removed"),
	REC_BOOL(struct device_attach, in_place, "inPlace", REC_OPTIONAL, "the link is neither created nor moved"),
	REC_SUB(struct device_attach, change, "change", REC_OPTIONAL, struct link_change, &rec_link_change,
		"what a link that is up already is to get"),
	REC_RECS(struct device_attach, others, "others", REC_OPTIONAL, 0, struct other_link, &rec_other_link,
		"the links with which it shares the rules for the cluster"),
	REC_SUB(struct device_attach, check, "check", REC_OPTIONAL, struct name_list, &rec_name_list,
		"a device.check to do first"),
	REC_SUB(struct device_attach, probe, "probe", REC_OPTIONAL, struct device_probe, &rec_device_probe,
		"a device.probe to do afterwards"));

static RECORD(rec_device_attach_result, struct device_attach_result, "attached device", NULL,
	"answer to attach",
	REC_STR(struct device_attach_result, if_name, "ifName", REC_REQUIRED, MAX_IF_NAME,
		check_kernel_if_name, "its name in the pod"),
	REC_BOOL(struct device_attach_result, was_there, "wasThere", REC_OPTIONAL,
		"nothing had to be changed"),
	REC_SUB(struct device_attach_result, device, "device", REC_OPTIONAL, struct device, &rec_device,
		"the prepared device, if some of it is known only now"),
	REC_STR(struct device_attach_result, note, "note", REC_OPTIONAL, MAX_ERROR, NULL,
		"what the pod's user should know"),
	REC_STR(struct device_attach_result, mac, "hardwareAddress", REC_OPTIONAL, MAX_MAC, NULL,
		"of the interface as it is now"),
	REC_STRLIST(struct device_attach_result, addresses, "ips", REC_OPTIONAL, MAX_LINK_ADDRESSES, NULL,
		"of the interface as it is now"),
	REC_STR(struct device_attach_result, member, "member", REC_OPTIONAL, MAX_IF_NAME, check_kernel_if_name,
		"name of its own link, if ifName is a bond"),
	REC_SUB(struct device_attach_result, link, "link", REC_OPTIONAL, struct link_place, &rec_link_place,
		"for device.count"),
	REC_SUB(struct device_attach_result, view, "view", REC_OPTIONAL, struct link_view, &rec_link_view,
		"for which the link is set up now"),
	REC_STR(struct device_attach_result, outdated, "outdated", REC_OPTIONAL, MAX_ERROR, NULL,
		"why the link lacks a part of the change"),
	REC_SUB(struct device_attach_result, answers, "answers", REC_OPTIONAL, struct udp_answers, &rec_udp_answers,
		"what the link needs of netns.answers; unset: unchanged"),
	REC_SUB(struct device_attach_result, probed, "probed", REC_OPTIONAL, struct device_probe_result,
		&rec_device_probe_result, "the answer to the request's probe"));

static RECORD(rec_device_rdma, struct device_rdma, "RDMA device", NULL,
	"an RDMA device and its interface",
	REC_SUB(struct device_rdma, allocation, "allocation", REC_REQUIRED, struct device_alloc,
		&rec_device_alloc, "whose RDMA device it is"),
	REC_STR(struct device_rdma, if_name, "ifName", REC_REQUIRED, 0, check_kernel_if_name,
		"its interface in the pod"),
	REC_STRLIST(struct device_rdma, addresses, "ips", REC_OPTIONAL, MAX_LINK_ADDRESSES, NULL,
		"of that interface"));

static RECORD(rec_link_addresses, struct link_addresses, "link", NULL, "a link in a pod",
	REC_STRLIST(struct link_addresses, addresses, "ips", REC_OPTIONAL, MAX_LINK_ADDRESSES, NULL, "that it has now"));

static RECORD(rec_device_verdict, struct device_verdict, "verdict", NULL, "answer to verify",
	REC_STR(struct device_verdict, lost, "lost", REC_OPTIONAL, MAX_ERROR, NULL, "how the claim has lost it"),
	REC_BOOL(struct device_verdict, is_back, "back", REC_OPTIONAL, "it is to be recovered or attached again now"),
	REC_STR(struct device_verdict, impaired, "impaired", REC_OPTIONAL, MAX_ERROR, NULL, "what it lacks although the pod has it"),
	REC_BOOL(struct device_verdict, wants_watch, "watch", REC_OPTIONAL, "device.watch is to follow"),
	REC_BOOL(struct device_verdict, is_outdated, "outdated", REC_OPTIONAL, "the node has changed since its last attach"),
	REC_SUB(struct device_verdict, link, "link", REC_OPTIONAL, struct link_addresses, &rec_link_addresses,
		"if it can get addresses from router advertisements"));

static RECORD(rec_device_reclaim_result, struct device_reclaim_result, "reclaimed device", NULL,
	"answer to reclaim",
	REC_BOOL(struct device_reclaim_result, not_found, "notFound", REC_OPTIONAL,
		"the link is not on the host; if its namespace has ended, it was deleted with it"));

static RECORD(rec_device_audit, struct device_audit, "audit", NULL, "which claims are known",
	REC_STRLIST(struct device_audit, claim_uids, "claimUIDs", REC_OPTIONAL, MAX_ALLOCATIONS,
		check_uid, "claims that have allocations, or are being prepared"));

static RECORD(rec_device_audit_result, struct device_audit_result, "leftovers", NULL,
	"answer to an audit",
	REC_RECS(struct device_audit_result, leftovers, "leftovers", REC_OPTIONAL, MAX_DEVICES,
		struct device_alloc, &rec_device_alloc,
		"what was found: device.free undoes it"));

const char *const netns_protocol_names[] = {
	[NETNS_ROUTE] = "route", [NETNS_GENERIC] = "generic", [NETNS_DHCP] = "dhcp",
	[NETNS_RDMA] = "rdma", NULL};

FIELDS_OF(netns_socket_fields){
	REC_ENUM(struct netns_socket, protocol, "protocol", REC_REQUIRED, enum netns_protocol,
		netns_protocol_names, "route, generic or RDMA netlink, or packets for DHCP"),
	REC_STR(struct netns_socket, if_name, "ifName", REC_OPTIONAL, 0, check_kernel_if_name,
		"interface in the namespace; only for dhcp"),
};

static int check_netns_socket(const void *rec, struct err *err)
{
	const struct netns_socket *s = rec;

	if ((s->protocol.v == NETNS_DHCP) == (s->if_name != NULL))
		return 0;
	return err_set(err, ERR_INVALID, "ifName: %s", s->if_name ? "is only for dhcp" : "is missing");
}
static REC_DESC(rec_netns_socket, struct netns_socket, "socket", netns_socket_fields, check_netns_socket,
	"which socket to open");

static RECORD(rec_netns_rdma, struct netns_rdma, "RDMA device", NULL,
	"an RDMA device in a namespace",
	REC_INT(struct netns_rdma, index, "index", REC_REQUIRED, 0, UINT32_MAX, "of the RDMA device"));

static RECORD(rec_netns_sysctl, struct netns_sysctl, "settings", NULL,
	"sysctls of one interface",
	REC_STR(struct netns_sysctl, if_name, "ifName", REC_REQUIRED, 0, check_kernel_if_name,
		"interface in the namespace"),
	REC_RECS(struct netns_sysctl, settings, "settings", REC_REQUIRED, 0,
		struct sysctl_setting, &rec_sysctl_setting, "applied in this order"));

static RECORD(rec_front_hello, struct front_hello, "hello", NULL, "a process that connects",
	REC_STR(struct front_hello, role, "role", REC_REQUIRED, MAX_WORD, NULL,
		"draplugind or nrihookd"),
	REC_STR(struct front_hello, version, "version", REC_REQUIRED, MAX_WORD, NULL,
		"of the program"),
	REC_STR(struct front_hello, left_open, "leftOpen", REC_OPTIONAL, MAX_TEXT, NULL,
		"what the kernel cannot restrict for this process"));

static RECORD(rec_front_hello_result, struct front_hello_result, "hello result", NULL,
	"the settings of draplugind or nrihookd",
	REC_STR(struct front_hello_result, driver_name, "driverName", REC_REQUIRED, MAX_LABEL,
		check_driver_name, "DRA driver and NRI plugin"),
	REC_STR(struct front_hello_result, node_name, "nodeName", REC_REQUIRED, MAX_SUBDOMAIN,
		check_dns_subdomain, "this node"),
	REC_INT(struct front_hello_result, retry_interval_ms, "retryIntervalMs", REC_REQUIRED,
		1, MAX_ANY_INT, "between registration attempts"),
	REC_INT(struct front_hello_result, registration_timeout_ms, "registrationTimeoutMs",
		REC_REQUIRED, 1, MAX_ANY_INT, "for one attempt"),
	REC_INT(struct front_hello_result, max_attempts, "maxAttempts", REC_REQUIRED, 1,
		MAX_ANY_INT, "before giving up"),
	REC_BOOL(struct front_hello_result, ready, "ready", REC_REQUIRED,
		"both tables are initialised"),
	REC_INT(struct front_hello_result, state_dev, "stateDev", REC_OPTIONAL, INT64_MIN,
		INT64_MAX, "st_dev of the state directory"),
	REC_INT(struct front_hello_result, state_ino, "stateIno", REC_OPTIONAL, INT64_MIN,
		INT64_MAX, "st_ino of the state directory"),
	REC_INT(struct front_hello_result, netns_dev, "netnsDev", REC_OPTIONAL, INT64_MIN,
		INT64_MAX, "st_dev of the host's network namespace"),
	REC_INT(struct front_hello_result, netns_ino, "netnsIno", REC_OPTIONAL, INT64_MIN,
		INT64_MAX, "st_ino of the host's network namespace"));

static RECORD(rec_front_state, struct front_state, "state", NULL,
	"state of draplugind or nrihookd",
	REC_STR(struct front_state, state, "state", REC_REQUIRED, MAX_WORD, NULL, "one word"),
	REC_STR(struct front_state, detail, "detail", REC_OPTIONAL, MAX_TEXT, NULL,
		"the peer, or the problem"));

static RECORD(rec_claim_ref, struct claim_ref, "claim", NULL, "a ResourceClaim",
	REC_STR(struct claim_ref, namespace, "namespace", REC_REQUIRED, MAX_LABEL,
		check_dns_label, "of the ResourceClaim"),
	REC_STR(struct claim_ref, name, "name", REC_REQUIRED, MAX_SUBDOMAIN,
		check_dns_subdomain, "of the ResourceClaim"),
	REC_STR(struct claim_ref, uid, "uid", REC_REQUIRED, MAX_UID, check_uid,
		"of the ResourceClaim: decides when they differ"));

static RECORD(rec_prepared_device, struct prepared_device, "prepared device", NULL,
	"one result of a claim",
	REC_STR(struct prepared_device, request, "request", REC_REQUIRED, MAX_REQUEST,
		check_request_ref, "with its subrequest"),
	REC_STR(struct prepared_device, pool, "pool", REC_REQUIRED, MAX_DRA_POOL, NULL,
		"DRA pool: the node"),
	REC_STR(struct prepared_device, device, "device", REC_REQUIRED, MAX_LABEL,
		check_dns_label, "name in the ResourceSlice"),
	REC_STR(struct prepared_device, share_id, "shareID", REC_OPTIONAL, MAX_UID, check_uid,
		"share; unset: dedicated"),
	REC_STR(struct prepared_device, if_name, "ifName", REC_OPTIONAL, MAX_IF_NAME, NULL,
		"final name in the pod; unset: no netdev"),
	REC_STR(struct prepared_device, mac, "hardwareAddress", REC_OPTIONAL, MAX_MAC, NULL,
		"of the interface in the pod, when it is there"),
	REC_STRLIST(struct prepared_device, addresses, "ips", REC_OPTIONAL, MAX_LINK_ADDRESSES, NULL,
		"of the interface in the pod, when it is there"),
	REC_PACKED(struct prepared_device, attributes, "attributes", REC_OPTIONAL,
		"for the workload: the device's, its pool and manager"),
	REC_SUB(struct prepared_device, multus, "multus", REC_OPTIONAL, struct multus_device,
		&rec_multus_device, "how Multus finds it, if that attaches it"),
	REC_BOOL(struct prepared_device, monitor, "monitor", REC_OPTIONAL,
		"the claim only sees it, by adminAccess"),
	REC_SUB(struct prepared_device, access, "access", REC_OPTIONAL, struct device_access,
		&rec_device_access, "what its containers get of it"));

static RECORD(rec_claim_prepare_result, struct claim_prepare_result, "prepared claim", NULL,
	"the result for the kubelet and the workload",
	REC_STR(struct claim_prepare_result, pod_claim_name, "podClaimName", REC_OPTIONAL,
		MAX_SUBDOMAIN, check_dns_label, "set when a template made the claim"),
	REC_RECS(struct claim_prepare_result, devices, "devices", REC_OPTIONAL, MAX_RESULTS,
		struct prepared_device, &rec_prepared_device, "in the order of the allocation"));

static RECORD(rec_claim_expected, struct claim_expected, "expected claim", NULL,
	"a claim whose devices are being set up",
	REC_STR(struct claim_expected, uid, "uid", REC_REQUIRED, MAX_UID, check_uid,
		"of the ResourceClaim"),
	REC_SUB(struct claim_expected, prepared, "prepared", REC_REQUIRED,
		struct claim_prepare_result, &rec_claim_prepare_result,
		"the answer, unless a device changes as it is set up"));

static RECORD(rec_claim_changed, struct claim_changed, "changed claim", NULL,
	"a prepared claim whose devices have changed",
	REC_SUB(struct claim_changed, claim, "claim", REC_REQUIRED, struct claim_ref, &rec_claim_ref,
		"the ResourceClaim"),
	REC_SUB(struct claim_changed, prepared, "prepared", REC_REQUIRED, struct claim_prepare_result,
		&rec_claim_prepare_result, "its devices as they are now"));

static RECORD(rec_device_health, struct device_health, "device", NULL, "the health of a device",
	REC_STR(struct device_health, name, "name", REC_REQUIRED, MAX_LABEL, check_dns_label,
		"in the ResourceSlice"),
	REC_STR(struct device_health, faults, "faults", REC_OPTIONAL, MAX_TEXT, NULL,
		"what is wrong with it; unset: it is healthy"));

static RECORD(rec_devices_health, struct devices_health, "devices", NULL,
	"the health of all devices",
	REC_RECS(struct devices_health, devices, "devices", REC_OPTIONAL, MAX_DEVICES * 4,
		struct device_health, &rec_device_health, "all of the node"));

static RECORD(rec_pod_attach, struct pod_attach, "pod", NULL, "a sandbox that starts",
	REC_STR(struct pod_attach, pod_uid, "podUID", REC_REQUIRED, MAX_UID, check_uid,
		"finds the allocations"),
	REC_STR(struct pod_attach, sandbox_id, "sandboxID", REC_REQUIRED, 0, check_sandbox_id,
		"keeps the attachment"),
	REC_STR(struct pod_attach, pod_name, "podName", REC_OPTIONAL, MAX_SUBDOMAIN, NULL,
		"for messages"),
	REC_STR(struct pod_attach, pod_namespace, "podNamespace", REC_OPTIONAL, MAX_SUBDOMAIN,
		NULL, "for messages"),
	REC_STRLIST(struct pod_attach, claims, "claims", REC_OPTIONAL, MAX_POD_CLAIMS,
		check_claim_dir, "claims of its containers"),
	REC_STR(struct pod_attach, netns_path, "netnsPath", REC_OPTIONAL, NETNS_PATH_MAX, NULL,
		"of the namespace; stored for pod.sync"),
	REC_BOOL(struct pod_attach, sealed, "sealed", REC_OPTIONAL,
		"its runtime takes no further interface: fail unless all devices are there"),
	REC_STRLIST(struct pod_attach, ips, "ips", REC_OPTIONAL, MAX_POD_IPS, check_ip_address,
		"its addresses, as the runtime has them"));

static RECORD(rec_pod_attach_result, struct pod_attach_result, "attached pod", NULL,
	"answer to an attach",
	REC_INT(struct pod_attach_result, devices, "devices", REC_REQUIRED, 0, MAX_ALLOCATIONS,
		"that are in the sandbox now"),
	REC_STRLIST(struct pod_attach_result, claims, "claims", REC_OPTIONAL, MAX_POD_CLAIMS,
		check_claim_dir, "claims of which all devices are in the sandbox"));

static RECORD(rec_pod_detach, struct pod_detach, "pod", NULL, "a sandbox that ends",
	REC_STR(struct pod_detach, pod_uid, "podUID", REC_REQUIRED, MAX_UID, check_uid,
		"the pod"),
	REC_STR(struct pod_detach, sandbox_id, "sandboxID", REC_REQUIRED, 0, check_sandbox_id,
		"the sandbox that ends; another one's devices are left alone"));

static RECORD(rec_pod_check_result, struct pod_check_result, "pod's devices", NULL,
	"answer to a check",
	REC_INT(struct pod_check_result, wanted, "wanted", REC_REQUIRED, 0, MAX_ALLOCATIONS,
		"devices that are to be in the sandbox"),
	REC_INT(struct pod_check_result, there, "there", REC_REQUIRED, 0, MAX_ALLOCATIONS,
		"those of them that are"));

#define MAX_CLAIM_TEXT (64u << 10)
#define MAX_RUN_UID    48 /* with the number of a claim it is a UID */

static RECORD(rec_run_claim, struct run_claim, "claim", NULL, "what devices a command wants",
	REC_STR(struct run_claim, file, "file", REC_REQUIRED, MAX_TEXT, NULL, "for messages"),
	REC_STR(struct run_claim, text, "text", REC_REQUIRED, MAX_CLAIM_TEXT, NULL,
		"a ResourceClaim or ResourceClaimTemplate, YAML or JSON"));

static RECORD(rec_run_start, struct run_start, "run", NULL, "a command that needs devices",
	REC_STR(struct run_start, name, "name", REC_REQUIRED, MAX_LABEL, check_dns_label,
		"of the command, for messages"),
	REC_STR(struct run_start, uid, "uid", REC_REQUIRED, MAX_RUN_UID, check_dns_label,
		"identifies the run, also to the next statd"),
	REC_RECS(struct run_start, claims, "claims", REC_REQUIRED, RUN_MAX_CLAIMS,
		struct run_claim, &rec_run_claim, "in the order in which devices are chosen"));

static RECORD(rec_run_end, struct run_end, "run", NULL, "a command that has ended",
	REC_STR(struct run_end, uid, "uid", REC_OPTIONAL, MAX_RUN_UID, check_dns_label,
		"that of run.start; if unset, the connection's"));

static RECORD(rec_run_result, struct run_result, "devices", NULL, "answer to run.start",
	REC_RECS(struct run_result, devices, "devices", REC_OPTIONAL,
		RUN_MAX_CLAIMS * MAX_RESULTS, struct prepared_device, &rec_prepared_device,
		"in the namespace now"));

static RECORD(rec_pod_ref, struct pod_ref, "pod", NULL, "a live sandbox",
	REC_STR(struct pod_ref, pod_uid, "podUID", REC_REQUIRED, MAX_UID, check_uid, "the pod"),
	REC_STR(struct pod_ref, sandbox_id, "sandboxID", REC_REQUIRED, 0, check_sandbox_id,
		"its sandbox"),
	REC_STRLIST(struct pod_ref, claims, "claims", REC_OPTIONAL, MAX_POD_CLAIMS,
		check_claim_dir, "claims of the container that is being created"),
	REC_BOOL(struct pod_ref, lacks_netns, "lacksNetns", REC_OPTIONAL,
		"the runtime does not say which network namespace it has"));

static RECORD(rec_pod_sync, struct pod_sync, "pods", NULL,
	"all running sandboxes of the runtime",
	REC_RECS(struct pod_sync, pods, "pods", REC_OPTIONAL, MAX_PODS, struct pod_ref,
		&rec_pod_ref, "every live sandbox with a network namespace of its own"),
	REC_STRLIST(struct pod_sync, host_pods, "hostPods", REC_OPTIONAL, MAX_PODS, check_uid,
		"UIDs of the live pods on the host's network"));

static RECORD(rec_pod_sync_result, struct pod_sync_result, "pods wanted", NULL,
	"those that have allocations",
	REC_STRLIST(struct pod_sync_result, sandbox_ids, "sandboxIDs", REC_OPTIONAL, MAX_PODS,
		check_sandbox_id, "to be attached now"),
	REC_STRMAP(struct pod_sync_result, netns_paths, "netnsPaths", REC_OPTIONAL, MAX_PODS, NULL,
		"stored paths of the sandboxes that lack one"));

/* --- methods ------------------------------------------------------------------------------ */

/* Deadlines: a manager's call may wait for a slow adapter, so it has seconds; they begin when the manager is free
 * (statd/machine/queue.c). An attach and a detach outlast the 2 s of the runtime (the NRI default): nrihookd answers the
 * runtime that they are under way. The kubelet gives 45 s to a whole prepare. */
static const struct api_method_info methods[API_METHOD_MAX] = {
	[API_MANAGER_HELLO] = {"manager.hello", "manager", "statd", &rec_manager_hello,
		&rec_manager_hello_result, 10000, 0, 0, true,
		"registers the manager, netnsd or ipam-cni; returns its configuration"},
	[API_MANAGER_DEVICES] = {"manager.devices", "manager", "statd", &rec_device_list,
		&rec_empty, 10000, 0, 0, true, "reports the complete inventory, after each change"},
	[API_MANAGER_APPEARED] = {"manager.appeared", "manager", "statd", &rec_device_appeared,
		NULL, 0, 0, 0, true, "reports that a device's link has appeared on the host"},
	[API_MANAGER_SUSPECTS] = {"manager.suspects", "manager", "statd", &rec_device_appeared,
		NULL, 0, 0, 0, true, "reports that a prepared device may be lost, or back"},
	[API_MANAGER_RECORD] = {"manager.record", "manager", "statd", &rec_manager_record, &rec_empty, 10000, 0, 0, true,
		"stores how the node was, before the manager changes it for its configuration"},
	[API_MANAGER_CONFIGURE] = {"manager.configure", "statd", "manager",
		&rec_manager_hello_result, &rec_empty, 30000, 0, 0, true,
		"replaces the manager's configuration; prepared devices stay. Answered after the new inventory is reported"},
	[API_DEVICE_RESTORE] = {"device.restore", "statd", "manager", &rec_alloc_list,
		&rec_restore_result, 30000, 0, 0, true,
		"rebuilds the devices that were prepared before a restart; changes nothing in the kernel"},
	[API_DEVICE_OBSERVE] = {"device.observe", "statd", "manager", &rec_device_alloc,
		&rec_device_result, 10000, 0, 0, true,
		"returns the device with its settings before the setup; changes nothing in the kernel"},
	[API_DEVICE_SETUP] = {"device.setup", "statd", "manager", &rec_device_alloc,
		&rec_device_result, 10000, 0, 0, true, "prepares a device for an allocation"},
	[API_DEVICE_RECOVER] = {"device.recover", "statd", "manager", &rec_device_alloc,
		&rec_device_result, 10000, 0, 0, true,
		"creates a prepared device again that no longer exists"},
	[API_DEVICE_FREE] = {"device.free", "statd", "manager", &rec_device_alloc, &rec_device_free_result,
		10000, 0, 0, true, "undoes device.setup"},
	[API_DEVICE_CHECK] = {"device.check", "statd", "manager", &rec_name_list, &rec_name_list_result,
		10000, 1, 0, true,
		"fails if an interface name exists in the pod; receives a rtnetlink socket of its namespace"},
	[API_DEVICE_ATTACH] = {"device.attach", "statd", "manager", &rec_device_attach,
		&rec_device_attach_result, 10000, 2, 0, true,
		"moves the device into the pod; receives the network namespace and a netlink socket of it"},
	[API_DEVICE_PROBE] = {"device.probe", "statd", "manager", &rec_device_probe,
		&rec_device_probe_result, 10000, 1, 0, true,
		"returns what an attached link waits for, or announces its addresses; receives a rtnetlink socket of the pod"},
	[API_DEVICE_SURVEY] = {"device.survey", "statd", "manager", &rec_device_survey, &rec_device_survey_result,
		10000, 0, 0, true, "returns the node's addresses and next hops; changes nothing in the kernel"},
	[API_DEVICE_ASK] = {"device.ask", "statd", "manager", &rec_device_ask, &rec_device_ask_result, 10000, 0, 0, true,
		"asks other hosts for addresses by a link of the node; returns the answers so far"},
	[API_DEVICE_ASK_ALONE] = {"device.solicit", "statd", "manager", &rec_device_ask, &rec_device_ask_result,
		10000, 1, 0, true, "the same by a link that is alone in a namespace; receives a rtnetlink socket of that"},
	[API_DEVICE_RDMA] = {"device.rdma", "statd", "manager", &rec_device_rdma, &rec_device_result,
		10000, 2, 0, true,
		"gives the pod the RDMA device of a link; receives the network namespace and an RDMA netlink socket of it"},
	[API_DEVICE_DETACH] = {"device.detach", "statd", "manager", &rec_device_attach,
		&rec_empty, 10000, 2, 0, true, "returns the device from the pod to the host and restores its settings"},
	[API_DEVICE_RECLAIM] = {"device.reclaim", "statd", "manager", &rec_device_alloc,
		&rec_device_reclaim_result, 10000, 0, 0, true,
		"restores the settings of a link that the kernel has returned to the host; busy if it has not"},
	[API_DEVICE_VERIFY] = {"device.verify", "statd", "manager", &rec_device_alloc, &rec_device_verdict, 10000, 0, 0, true,
		"returns what a prepared device has lost; changes nothing in the kernel"},
	[API_DEVICE_WATCH] = {"device.watch", "statd", "manager", &rec_device_alloc, &rec_empty, 10000, 1, 0, true,
		"watches the carrier of a link in a pod; receives a rtnetlink socket of that, and keeps it"},
	[API_DEVICE_INSPECT] = {"device.inspect", "statd", "manager", &rec_device_inspect, &rec_link_findings,
		10000, 1, 0, true, "checks a link in its pod, its router and its addresses; receives a rtnetlink socket of the pod"},
	[API_DEVICE_AUDIT] = {"device.audit", "statd", "manager", &rec_device_audit,
		&rec_device_audit_result, 30000, 0, 0, true,
		"returns the devices in the kernel that have the mark of a claim which is not in the list"},
	[API_DEVICE_COUNT] = {"device.count", "statd", "manager", &rec_device_count, &rec_device_count_result,
		2000, 0, 0, true, "returns the counters of links in pods, or of ports; changes nothing in the kernel"},
	[API_NETNS_SOCKET] = {"netns.socket", "statd", "netnsd", &rec_netns_socket, &rec_empty,
		1500, 1, 1, true, "opens a socket in the received network namespace and returns it"},
	[API_NETNS_CREATE] = {"netns.create", "statd", "netnsd", &rec_empty, &rec_empty, 10000, 0, 1, true,
		"returns a new network namespace, which ends with its last descriptor"},
	[API_NETNS_SYSCTL] = {"netns.sysctl", "statd", "netnsd", &rec_netns_sysctl, &rec_empty,
		1500, 1, 0, true, "writes sysctls of an interface in the received network namespace"},
	[API_NETNS_RDMA] = {"netns.rdma", "statd", "netnsd", &rec_netns_rdma, &rec_empty, 1500, 1, 0, true,
		"moves an RDMA device from the received network namespace to the host, if it is there"},
	/* the largest filter takes most of a second of processor time */
	[API_NETNS_FILTER] = {"netns.filter", "statd", "netnsd", &rec_netns_filter, &rec_empty, 10000, 1, 0, true,
		"replaces the rules for a device's connections in the received network namespace"},
	[API_NETNS_GUARD] = {"netns.guard", "statd", "netnsd", &rec_netns_guard, &rec_empty, 1500, 1, 0, true,
		"replaces the rules for the sources and the bandwidth of a link in the received network namespace"},
	[API_NETNS_ANSWERS] = {"netns.answers", "statd", "netnsd", &rec_udp_answers, &rec_empty, 1500, 1, 0, true,
		"replaces the rules that give a UDP answer the address of its request, in the received network namespace"},
	[API_NETNS_DROPS] = {"netns.drops", "statd", "netnsd", &rec_netns_drops, &rec_drops, 1500, 1, 0, true,
		"returns the numbers of packets that these rules have dropped"},
	[API_ADDRESS_TAKE] = {"address.take", "statd", "ipam-cni", &rec_address_take, &rec_address_result,
		25000, 0, 0, true, "gets IP addresses for a device from the plugin of an address pool"},
	[API_ADDRESS_PLUGINS] = {"address.plugins", "statd", "ipam-cni", &rec_address_plugins,
		&rec_address_plugins_result, 10000, 0, 0, true, "returns which plugins of address pools are not installed"},
	[API_ADDRESS_KEEP] = {"address.keep", "statd", "ipam-cni, ipam-dhcp", &rec_address_keep, NULL, 0, 0, 0, true,
		"lists the devices whose addresses are in use; those of all others are given back"},
	[API_ADDRESS_LEASE] = {"address.lease", "statd", "ipam-dhcp", &rec_address_device, &rec_address_result,
		43000, 1, 0, true, "gets an address for a device from a DHCP server; receives a packet socket of its link"},
	[API_ADDRESS_RENEW] = {"address.renew", "statd", "ipam-dhcp", &rec_address_leased, &rec_empty,
		1500, 1, 0, true, "keeps the lease of an address; receives a packet socket of the link in the pod"},
	[API_ADDRESS_RELEASE] = {"address.release", "statd", "ipam-dhcp", &rec_address_leased, &rec_empty,
		4000, 1, 0, true, "gives an address back to its DHCP server; receives a packet socket of the link"},
	[API_ADDRESS_LOST] = {"address.lost", "ipam-dhcp", "statd", &rec_address_lost, NULL, 0, 0, 0, true,
		"reports that the lease of an address in use has ended, or that it is granted again"},
	[API_FRONT_HELLO] = {"front.hello", "front", "statd", &rec_front_hello,
		&rec_front_hello_result, 10000, 0, 0, true,
		"registers draplugind or nrihookd; returns its settings"},
	[API_FRONT_STATE] = {"front.state", "front", "statd", &rec_front_state, NULL, 0, 0, 0,
		true, "reports the state of the registration with the kubelet or runtime"},
	[API_CLAIM_PREPARE] = {"claim.prepare", "draplugind", "statd", &rec_claim_ref,
		&rec_claim_prepare_result, 40000, 0, 0, true,
		"prepares the devices of a claim: NodePrepareResources"},
	[API_CLAIM_UNPREPARE] = {"claim.unprepare", "draplugind", "statd", &rec_claim_ref,
		&rec_empty, 40000, 0, 0, true, "frees the devices of a claim: NodeUnprepareResources"},
	[API_POD_ATTACH] = {"pod.attach", "nrihookd", "statd", &rec_pod_attach,
		&rec_pod_attach_result, 30000, 1, 0, true,
		"attaches the pod's devices to its sandbox; receives the network namespace"},
	[API_POD_DETACH] = {"pod.detach", "nrihookd", "statd", &rec_pod_detach, &rec_empty,
		30000, 0, 0, true, "detaches the devices of a sandbox"},
	[API_POD_SYNC] = {"pod.sync", "nrihookd", "statd", &rec_pod_sync, &rec_pod_sync_result,
		10000, 0, 0, true, "compares all running sandboxes with the tables; returns those that lack devices"},
	[API_POD_CHECK] = {"pod.check", "nrihookd", "statd", &rec_pod_ref,
		&rec_pod_check_result, 1000, 0, 0, true,
		"returns how many devices the sandbox should have, and how many it has"},
	[API_RUN_START] = {"run.start", "netclaim-run", "statd", &rec_run_start, &rec_run_result,
		45000, 1, 0, true,
		"chooses devices for a command, prepares them and attaches them to its network namespace; they are given back when the connection ends"},
	[API_RUN_END] = {"run.end", "netclaim-run", "statd", &rec_run_end, &rec_empty, 45000, 0, 0,
		true, "gives the devices of a command back"},
	[API_FRONT_READY] = {"front.ready", "statd", "front", &rec_empty, NULL, 0, 0, 0, true,
		"both tables are initialised: register with the kubelet or runtime now"},
	[API_CLAIM_EXPECTED] = {"claim.expected", "statd", "draplugind", &rec_claim_expected,
		NULL, 0, 0, 0, true,
		"the expected answer to claim.prepare, while the devices are being set up"},
	[API_CLAIM_CHANGED] = {"claim.changed", "statd", "draplugind", &rec_claim_changed, &rec_empty,
		1000, 0, 0, true, "writes the claim's files anew, before a container reads them"},
	[API_DEVICES_HEALTH] = {"devices.health", "statd", "draplugind", &rec_devices_health, NULL, 0, 0,
		0, true, "reports the health of all devices, after each change: NodeWatchResources"},
	[API_TABLE_LIST] = {"table.list", "anyone", "statd", &rec_table_list,
		&rec_table_list_result, 10000, 0, 0, true, "returns the rows of the tables"},
	[API_TABLE_WATCH] = {"table.watch", "anyone", "statd", &rec_table_list,
		&rec_table_list_result, 10000, 0, 0, true,
		"returns the same as table.list, then sends table.event for each change"},
	[API_STATUS] = {"status", "anyone", "statd", &rec_empty, &rec_status_result, 10000, 0,
		0, true, "returns the state of statd and of all processes"},
	[API_POOLS] = {"pools", "anyone", "statd", &rec_empty, &rec_pools_result, 10000, 0, 0,
		true, "returns the configured pools and their devices"},
	[API_HISTORY] = {"history", "anyone", "statd", &rec_empty, &rec_history_result, 10000, 0, 0,
		true, "returns the last change and error of recent claims and pods"},
	[API_MONITORS] = {"monitors", "anyone", "statd", &rec_empty, &rec_monitors_result, 10000, 0, 0,
		true, "returns the devices that claims see without holding them"},
	[API_TRAFFIC] = {"traffic", "anyone", "statd", &rec_empty, &rec_traffic_result, 10000, 0, 0,
		true, "has the counters of all allocations read, and returns them"},
	[API_DIAGNOSE] = {"diagnose", "anyone", "statd", &rec_diagnose_request, &rec_link_findings, 30000, 0, 0,
		true, "checks the link of one allocation now; only its router and its own addresses are asked for"},
	[API_TABLE_EVENT] = {"table.event", "statd", "watcher", &rec_table_event, NULL, 0, 0, 0,
		true, "one change of a table"},
};

const struct api_method_info *api_method_info(enum api_method method)
{
	return &methods[method];
}

enum api_method api_method_parse(const char *name, size_t len)
{
	for (int m = 0; m < API_METHOD_MAX; m++)
		if (strlen(methods[m].name) == len && memcmp(methods[m].name, name, len) == 0)
			return (enum api_method)m;
	return API_METHOD_MAX;
}
