/* SPDX-License-Identifier: Apache-2.0 */
#include "common/record/multus_keys.h"
#include "common/wire/api_front.h"

#include "common/wire/api_internal.h"

RECORD(rec_front_hello, struct front_hello, "hello", NULL, "a process that connects",
	REC_STR(struct front_hello, role, "role", REC_REQUIRED, MAX_WORD, NULL,
		"draplugind or nrihookd"),
	REC_STR(struct front_hello, version, "version", REC_REQUIRED, MAX_WORD, NULL,
		"of the program"),
	REC_STR(struct front_hello, left_open, "leftOpen", REC_OPTIONAL, MAX_TEXT, NULL,
		"what the kernel cannot restrict for this process"));

RECORD(rec_front_hello_result, struct front_hello_result, "hello result", NULL,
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

RECORD(rec_front_state, struct front_state, "state", NULL, "state of draplugind or nrihookd",
	REC_STR(struct front_state, state, "state", REC_REQUIRED, MAX_WORD, NULL, "one word"),
	REC_STR(struct front_state, detail, "detail", REC_OPTIONAL, MAX_TEXT, NULL,
		"the peer, or the problem"));

RECORD(rec_claim_ref, struct claim_ref, "claim", NULL, "a ResourceClaim",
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
	REC_STRLIST(struct prepared_device, addresses, "ips", REC_OPTIONAL, MAX_LINK_ADDRESSES,
		NULL, "of the interface in the pod, when it is there"),
	REC_PACKED(struct prepared_device, attributes, "attributes", REC_OPTIONAL,
		"for the workload: the device's, its pool and manager"),
	REC_SUB(struct prepared_device, multus, "multus", REC_OPTIONAL, struct multus_device,
		&rec_multus_device, "how Multus finds it, if that attaches it"),
	REC_BOOL(struct prepared_device, monitor, "monitor", REC_OPTIONAL,
		"the claim only sees it, by adminAccess"),
	REC_BOOL(struct prepared_device, awaits_attach, "awaitsAttach", REC_OPTIONAL,
		"no container may start yet, because netclaim has not attached it"),
	REC_SUB(struct prepared_device, access, "access", REC_OPTIONAL, struct device_access,
		&rec_device_access, "what its containers get of it"));

RECORD(rec_claim_prepare_result, struct claim_prepare_result, "prepared claim", NULL,
	"the result for the kubelet and the workload",
	REC_STR(struct claim_prepare_result, pod_claim_name, "podClaimName", REC_OPTIONAL,
		MAX_SUBDOMAIN, check_dns_label, "set when a template made the claim"),
	REC_RECS(struct claim_prepare_result, devices, "devices", REC_OPTIONAL, MAX_RESULTS,
		struct prepared_device, &rec_prepared_device,
		"in the order of the allocation"));

RECORD(rec_claim_expected, struct claim_expected, "expected claim", NULL,
	"a claim whose devices are being set up",
	REC_STR(struct claim_expected, uid, "uid", REC_REQUIRED, MAX_UID, check_uid,
		"of the ResourceClaim"),
	REC_SUB(struct claim_expected, prepared, "prepared", REC_REQUIRED,
		struct claim_prepare_result, &rec_claim_prepare_result,
		"the answer, unless a device changes as it is set up"));

RECORD(rec_claim_changed, struct claim_changed, "changed claim", NULL,
	"a prepared claim whose devices have changed",
	REC_SUB(struct claim_changed, claim, "claim", REC_REQUIRED, struct claim_ref,
		&rec_claim_ref, "the ResourceClaim"),
	REC_SUB(struct claim_changed, prepared, "prepared", REC_REQUIRED,
		struct claim_prepare_result, &rec_claim_prepare_result,
		"its devices as they are now"));

static RECORD(rec_device_health, struct device_health, "device", NULL, "the health of a device",
	REC_STR(struct device_health, name, "name", REC_REQUIRED, MAX_LABEL, check_dns_label,
		"in the ResourceSlice"),
	REC_STR(struct device_health, faults, "faults", REC_OPTIONAL, MAX_TEXT, NULL,
		"what is wrong with it; unset: it is healthy"));

RECORD(rec_devices_health, struct devices_health, "devices", NULL, "the health of all devices",
	REC_RECS(struct devices_health, devices, "devices", REC_OPTIONAL, MAX_DEVICES * 4,
		struct device_health, &rec_device_health, "all of the node"));

RECORD(rec_pod_attach, struct pod_attach, "pod", NULL, "a sandbox that starts",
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
		"its addresses, as the runtime has them"),
	REC_STR(struct pod_attach, networks, "networks", REC_OPTIONAL, ANNOTATION_MAX_BYTES + 1,
		NULL,
		"its annotation of Multus, cut behind the limit: fail unless it has an interface for each entry"),
	REC_BOOL(struct pod_attach, is_older, "older", REC_OPTIONAL,
		"it was started before the caller, perhaps by Multus"));

RECORD(rec_pod_attach_result, struct pod_attach_result, "attached pod", NULL,
	"answer to an attach",
	REC_INT(struct pod_attach_result, devices, "devices", REC_REQUIRED, 0, MAX_ALLOCATIONS,
		"that are in the sandbox now"),
	REC_STRLIST(struct pod_attach_result, claims, "claims", REC_OPTIONAL, MAX_POD_CLAIMS,
		check_claim_dir, "claims of which all devices are in the sandbox"));

RECORD(rec_pod_detach, struct pod_detach, "pod", NULL, "a sandbox that ends",
	REC_STR(struct pod_detach, pod_uid, "podUID", REC_REQUIRED, MAX_UID, check_uid,
		"the pod"),
	REC_STR(struct pod_detach, sandbox_id, "sandboxID", REC_REQUIRED, 0, check_sandbox_id,
		"the sandbox that ends; another one's devices are left alone"),
	REC_BOOL(struct pod_detach, is_early, "early", REC_OPTIONAL,
		"answer as soon as the detach is recorded and statd holds the namespace"));

RECORD(rec_pod_check_result, struct pod_check_result, "pod's devices", NULL,
	"answer to a check",
	REC_INT(struct pod_check_result, wanted, "wanted", REC_REQUIRED, 0, MAX_ALLOCATIONS,
		"devices that are to be in the sandbox"),
	REC_INT(struct pod_check_result, there, "there", REC_REQUIRED, 0, MAX_ALLOCATIONS,
		"those of them that are"));

#define MAX_NUMA_NODES 1024 /* the kernel's MAX_NUMNODES */

static RECORD(rec_container_request, struct container_request, "request", NULL,
	"a request of a claim",
	REC_STR(struct container_request, claim, "claim", REC_REQUIRED, 0, check_claim_dir,
		"the directory of its metadata files"),
	REC_STR(struct container_request, request, "request", REC_REQUIRED, MAX_LABEL,
		check_dns_label, "without a subrequest"));

RECORD(rec_container_numa, struct container_numa, "container", NULL,
	"a container with devices and exclusive CPUs",
	REC_STR(struct container_numa, pod_uid, "podUID", REC_REQUIRED, MAX_UID, check_uid,
		"finds the allocations"),
	REC_STR(struct container_numa, name, "name", REC_REQUIRED, MAX_LABEL, check_dns_label,
		"for messages"),
	REC_RECS(struct container_numa, requests, "requests", REC_REQUIRED, MAX_POD_CLAIMS,
		struct container_request, &rec_container_request, "whose devices it was given"),
	REC_STRLIST(struct container_numa, numa_nodes, "numaNodes", REC_REQUIRED,
		MAX_NUMA_NODES, check_dns_label, "the numbers of the NUMA nodes of its CPUs"));

#define MAX_CLAIM_TEXT (64u << 10)
#define MAX_RUN_UID    48 /* with the number of a claim it is a UID */

static RECORD(rec_run_claim, struct run_claim, "claim", NULL, "what devices a command wants",
	REC_STR(struct run_claim, file, "file", REC_REQUIRED, MAX_TEXT, NULL, "for messages"),
	REC_STR(struct run_claim, text, "text", REC_REQUIRED, MAX_CLAIM_TEXT, NULL,
		"a ResourceClaim or ResourceClaimTemplate, YAML or JSON"));

RECORD(rec_run_start, struct run_start, "run", NULL, "a command that needs devices",
	REC_STR(struct run_start, name, "name", REC_REQUIRED, MAX_LABEL, check_dns_label,
		"of the command, for messages"),
	REC_STR(struct run_start, uid, "uid", REC_REQUIRED, MAX_RUN_UID, check_dns_label,
		"identifies the run, also to the next statd"),
	REC_RECS(struct run_start, claims, "claims", REC_REQUIRED, RUN_MAX_CLAIMS,
		struct run_claim, &rec_run_claim, "in the order in which devices are chosen"),
	REC_BOOL(struct run_start, is_transient, "transient", REC_OPTIONAL,
		"the command is no service, so its addresses are forgotten first"),
	REC_BOOL(struct run_start, is_waiting, "waiting", REC_OPTIONAL,
		"the command has no devices, was refused before, and reports each new cause itself"));

RECORD(rec_run_end, struct run_end, "run", NULL, "a command that has ended",
	REC_STR(struct run_end, uid, "uid", REC_OPTIONAL, MAX_RUN_UID, check_dns_label,
		"that of run.start; if unset, the connection's"));

RECORD(rec_config_reload, struct config_reload, "reload", NULL, "a configuration file",
	REC_STR(struct config_reload, path, "path", REC_REQUIRED, PATH_MAX, NULL,
		"as in statd's option --config"));

RECORD(rec_run_result, struct run_result, "devices", NULL, "answer to run.start",
	REC_RECS(struct run_result, devices, "devices", REC_OPTIONAL,
		RUN_MAX_CLAIMS *MAX_RESULTS, struct prepared_device, &rec_prepared_device,
		"in the namespace now"),
	REC_STRLIST(struct run_result, networks, "networks", REC_OPTIONAL, 0, NULL,
		"those of the node's pools that stand for networks"),
	REC_STRLIST(struct run_result, dns_servers, "dnsServers", REC_OPTIONAL, MAX_DNS_SERVERS,
		check_ip_address, "of the devices' networks, or else of their leases"));

RECORD(rec_pod_ref, struct pod_ref, "pod", NULL, "a live sandbox",
	REC_STR(struct pod_ref, pod_uid, "podUID", REC_REQUIRED, MAX_UID, check_uid, "the pod"),
	REC_STR(struct pod_ref, sandbox_id, "sandboxID", REC_REQUIRED, 0, check_sandbox_id,
		"its sandbox"),
	REC_STRLIST(struct pod_ref, claims, "claims", REC_OPTIONAL, MAX_POD_CLAIMS,
		check_claim_dir, "claims of the container that is being created"),
	REC_BOOL(struct pod_ref, lacks_netns, "lacksNetns", REC_OPTIONAL,
		"the runtime does not say which network namespace it has"));

RECORD(rec_pod_sync, struct pod_sync, "pods", NULL, "all running sandboxes of the runtime",
	REC_RECS(struct pod_sync, pods, "pods", REC_OPTIONAL, MAX_PODS, struct pod_ref,
		&rec_pod_ref, "every live sandbox with a network namespace of its own"),
	REC_STRLIST(struct pod_sync, host_pods, "hostPods", REC_OPTIONAL, MAX_PODS, check_uid,
		"UIDs of the live pods on the host's network"));

RECORD(rec_pod_sync_result, struct pod_sync_result, "pods wanted", NULL,
	"those that have allocations",
	REC_STRLIST(struct pod_sync_result, sandbox_ids, "sandboxIDs", REC_OPTIONAL, MAX_PODS,
		check_sandbox_id, "to be attached now"),
	REC_STRMAP(struct pod_sync_result, netns_paths, "netnsPaths", REC_OPTIONAL, MAX_PODS,
		NULL, "stored paths of the sandboxes that lack one"));
