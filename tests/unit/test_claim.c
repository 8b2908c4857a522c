/* SPDX-License-Identifier: Apache-2.0 */
/* The plan to prepare a claim, by table: what is refused and in which words, what is let pass, and
 * what is to be done for the devices of a claim that holds some already. */
#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "common/wire/api.h"
#include "common/record/json_member.h"
#include "statd/claims/claim.h"
#include "statd/claims/claim_splice.h"
#include "tests/unit/records.h"
#include "tests/unit/unit.h"

#define DRIVER "networkdriver.cilium.io"
#define NODE   "worker-1"

#define RESULT(request, device, more)                                                          \
	"{'request': '" request "', 'driver': '" DRIVER "', 'pool': '" NODE                    \
	"', 'device': '" device "'" more "}"
#define MONITOR(request, device) RESULT(request, device, ", 'adminAccess': true")
#define OTHERS(request)                                                                        \
	"{'request': '" request "', 'driver': 'gpu.example.com', 'pool': 7, 'adminAccess': true," \
	" 'device': 'GPU 0', 'shareID': {}, 'future': 1}"
#define CONFIG(requests, parameters)                                                           \
	"{'source': 'FromClaim', 'requests': [" requests "], 'opaque': {'driver': '" DRIVER    \
	"', 'parameters': {" parameters "}}}"
#define CLASS(parameters)                                                                      \
	"{'source': 'FromClass', 'opaque': {'driver': '" DRIVER "', 'parameters': {" parameters "}}}"
#define POD(name) "{'resource': 'pods', 'name': '" name "', 'uid': '" name "'}"
#define NET       RESULT("net", "dummy0", "")
#define SHARE(id, capacity)                                                                    \
	RESULT("net", "rxq0", ", 'shareID': '" id "', 'consumedCapacity': {" capacity "}")

/* Of a claim what a test is about; NULL: as it mostly is. */
struct parts {
	const char *api_version, *annotations, *spec, *results, *configs, *reserved;
	enum err_kind kind; /* of its refusal; ERR_NONE: ERR_INVALID */
};

/* --- what statd knows before -------------------------------------------------------------- */

static struct tables tables;

static void put(struct table *table, const char *text)
{
	const struct rec_desc *desc = table_def(table)->rec;
	cleanup_free void *rec = xcalloc(1, desc->size);
	struct err err = ERR_INIT;

	rec_of(desc, text, rec);
	ck_assert_msg(table_insert(table, rec, &err) == 0, "%s", err.message);
}

#define DEVICE_ROW(name, manager, more)                                                        \
	"{'Name': '" name "', 'Manager': '" manager "', 'Device': {'name': '" name             \
	"', 'ifName': '" name "', 'state': {}" more "}}"
#define ALLOC_ROW(device, claim, pod, more)                                                    \
	"{'DeviceName': '" device "', 'Manager': 'dummy', 'PreparedDevice': {}, 'LogicalPool': " \
	"'net', 'PodUID': '" pod "', 'ClaimUID': '" claim "', 'Prepared': {'name': '" device   \
	"', 'ifName': '" device "', 'state': {}}" more "}"

static void setup(void)
{
	static const char *const devices[] = {
		DEVICE_ROW("dummy0", "dummy", ""),
		DEVICE_ROW("dummy1", "dummy", ""),
		DEVICE_ROW("dummy2", "dummy", ""),
		DEVICE_ROW("vf0", "sr-iov", ""),
		DEVICE_ROW("vfio0", "sr-iov", ", 'attributes': {}"),
		DEVICE_ROW("rxq0", "rxQueue", ", 'allowMultipleAllocations': true, 'capacity': {"
					      "'free': {'value': '2500m'}, "
					      "'listed': {'value': '4', 'requestPolicy': {'default': '1', 'validValues': ['1', '2']}}, "
					      "'ranged': {'value': '1G', 'requestPolicy': {'default': '10M', 'validRange': "
					      "{'min': '10M', 'max': '500M', 'step': '10M'}}}}"),
		DEVICE_ROW("held0", "dummy", ""),
		DEVICE_ROW("pf0", "sr-iov", ", 'parts': 8"),
		DEVICE_ROW("pf0v0", "sr-iov", ", 'partOf': 'pf0'"),
		DEVICE_ROW("pf1", "sr-iov", ", 'parts': 8"),
		DEVICE_ROW("pf1v0", "sr-iov", ", 'partOf': 'pf1'"),
		DEVICE_ROW("pf1v1", "sr-iov", ", 'partOf': 'pf1'"),
		DEVICE_ROW("pf2", "sr-iov", ", 'parts': 8"),
		DEVICE_ROW("pf2v0", "sr-iov", ", 'partOf': 'pf2'"),
		DEVICE_ROW("named0", "dummy", ""),
		("{'Name': 'twin0', 'Manager': 'sr-iov', 'Device': {'name': 'twin0', 'ifName': "
		 "'dummy0', 'state': {}}}"),
	};

	tables_init(&tables);
	for (size_t i = 0; i < ARRAY_SIZE(devices); i++)
		put(tables.devices, devices[i]);
	put(tables.allocations, ALLOC_ROW("held0", "other-claim", "other-pod", ""));
	put(tables.allocations, ALLOC_ROW("pf0", "other-claim", "other-pod", ""));
	put(tables.allocations, ALLOC_ROW("pf1v0", "other-claim", "other-pod", ""));
	put(tables.allocations, ALLOC_ROW("named0", "sister-claim", "pod-1",
					", 'Config': {'podIfName': 'dummy2', 'interface': "
					"{'addresses': ['fd00::7/64']}}"));
}

static void teardown(void)
{
	tables_fini(&tables);
}

static void read_claim(const struct parts *p, struct claim *ret)
{
	cleanup_free char *text = xasprintf(
		"{'apiVersion': '%s', 'kind': 'ResourceClaim', 'metadata': {'name': 'c1', "
		"'namespace': 'default', 'uid': 'uid-1', 'annotations': {%s}}, 'spec': %s, "
		"'status': {'allocation': {'devices': {'results': %s%s%s, 'config': [%s]}}, "
		"'reservedFor': [%s]}}",
		p->api_version ? p->api_version : "resource.k8s.io/v1",
		p->annotations ? p->annotations : "", p->spec ? p->spec : "{}",
		p->results && *p->results == '\'' ? "" : "[", p->results ? p->results : NET,
		p->results && *p->results == '\'' ? "" : "]", p->configs ? p->configs : "",
		p->reserved ? p->reserved : POD("pod-1"));
	json_t *tree = tree_of(text);
	struct err err = ERR_INIT;

	*ret = (struct claim){};
	ck_assert_msg(claim_decode(tree, ret, &err) == 0, "%s", err.message);
	json_decref(tree);
}

static int plan_of(
	const struct claim *claim, bool warn_unknown, struct plan *ret, struct err *err)
{
	const struct plan_rules rules = {
		.driver_name = DRIVER, .node_name = NODE, .warn_unknown = warn_unknown};

	return plan_make(&tables, &rules, claim, "uid-1", ret, err);
}

/* --- what is refused ---------------------------------------------------------------------- */

#define SPEC(requests) "{'devices': {'requests': [" requests "]}}"
#define SPEC_NET                                                                               \
	SPEC("{'name': 'net', 'firstAvailable': [{'name': 'fast'}, {'name': 'slow'}]}, {'name': " \
	     "'rx', 'exactly': {}}")
#define CONFIG_AT "status.allocation.devices.config[0]\n"
#define AT_NET	  "request net, device dummy0]\n"

/* Whether the message contains each line of parts. */
static bool has_parts(const char *message, const char *parts)
{
	cleanup_free char *copy = xstrdup(parts);
	char *rest = NULL;

	for (const char *part = strtok_r(copy, "\n", &rest); part; part = strtok_r(NULL, "\n", &rest))
		if (!strstr(message, part))
			return false;
	return true;
}

static const struct refusal {
	struct parts of;
	const char *message; /* what the error contains */
} refusals[] = {
	/* the claim */
	{{.api_version = "resource.k8s.io/v1beta1"},
		"apiVersion: is resource.k8s.io/v1beta1; only resource.k8s.io/v1 is supported"},
	{{.annotations = "'resource.kubernetes.io/pod-claim-name': 'a/../b'"},
		"metadata.annotations: resource.kubernetes.io/pod-claim-name: name is no DNS label"},
	{{.reserved = " "}, "status.reservedFor: the claim is reserved for 0 consumers"},
	{{.reserved = POD("pod-1") ", " POD("pod-2")},
		"reserved for 2 consumers, must be for exactly one pod: use "
		"resourceClaimTemplateName instead of resourceClaimName to give each pod its own claim"},
	{{.reserved = "{'resource': 'jobs', 'name': 'j', 'uid': 'j'}"},
		"status.reservedFor[0].resource: is jobs; devices are prepared for pods only"},
	{{.reserved = "{'apiGroup': 'scheduling.k8s.io', 'resource': 'pods', 'name': 'j', "
		      "'uid': 'j'}"},
		"status.reservedFor[0].apiGroup: is scheduling.k8s.io"},
	/* results */
	{{.results = "'text'"}, "status.allocation.devices.results: must be a list"},
	{{.results = MONITOR("mon", "dummy9"), .kind = ERR_NOT_FOUND},
		"request mon: device not found: dummy9 is not in the inventory"},
	{{.results = NET ", " MONITOR("mon", "held0"), .configs = CONFIG("'net'", "") ", " CONFIG("'mon'", "'vlan': 7")},
		"status.allocation.devices.config[1]: request mon has adminAccess: it sees its device and changes nothing"},
	{{.results = MONITOR("mon", "held0"), .configs = CONFIG("", "'podIfName': 'net1'")},
		CONFIG_AT "request mon has adminAccess"},
	{{.results = NET ", " MONITOR("mon", "held0"), .reserved = POD("pod-1") ", " POD("pod-2")},
		"reserved for 2 consumers"},
	{{.results = RESULT("net", "dummy0", ", 'future': ['*']")},
		AT_NET "status.allocation.devices.results[0].future: is not a field of "
		       "a result as this driver understands it; these are: request, driver, pool, "},
	{{.results = RESULT("net", "dummy0", ", 'skipNodeOperations': ['NodeUnprepareResources']")},
		AT_NET "skipNodeOperations: without NodeUnprepareResources the device would never be given back"},
	{{.results = OTHERS("gpu") ", " RESULT("net", "dummy0", ", 'compatibilityGroups': {}")},
		AT_NET "status.allocation.devices.results[1].compatibilityGroups: is not a field"},
	{{.results = "{'request': 'net', 'driver': '" DRIVER
		     "', 'pool': 'worker-9', 'device': 'dummy0'}"},
		AT_NET "pool: the device is in pool worker-9, which is not this node's pool "
		       "worker-1"},
	{{.results = RESULT("a.b", "dummy0", "")},
		"status.allocation.devices.results[0].request: request is no DNS label: \"a.b\""},
	{{.results = RESULT("net", "Dummy0", "")},
		"status.allocation.devices.results[0].device: name is no DNS label: \"Dummy0\""},
	{{.results = NET ", " RESULT("b", "dummy0", "")},
		"request b, device dummy0]\nunexpected input: device dummy0 is allocated twice"},
	{{.results = RESULT("net", "dummy9", ""), .kind = ERR_NOT_FOUND},
		"request net, device dummy9]\ndevice not found: dummy9"},
	{{.results = RESULT("net", "held0", ""), .kind = ERR_BUSY},
		"request net, device held0]\ndevice held0 is still held by claim other-claim"},
	{{.results = RESULT("net", "rxq0", "")}, "device rxq0 has no share ID"},
	{{.results = RESULT("net", "dummy0", ", 'shareID': 's1'")},
		"device dummy0 does not allow multiple allocations"},
	/* a whole and its parts */
	{{.results = RESULT("net", "pf0v0", ""), .kind = ERR_BUSY},
		"request net, device pf0v0]\ndevice pf0v0 cannot be used beside pf0, which other-claim has"},
	{{.results = RESULT("net", "pf1", ""), .kind = ERR_BUSY},
		"device pf1 cannot be used beside pf1v0, which other-claim has"},
	{{.results = RESULT("net", "pf1", ""), .reserved = POD("other-pod"), .kind = ERR_CONFLICT},
		"device pf1 cannot be used beside pf1v0, which other-claim has"},
	{{.results = RESULT("a", "pf2v0", "") ", " RESULT("b", "pf2", "")},
		"device pf2 cannot be used beside pf2v0, which this claim has"},
	{{.results = RESULT("net", "pf2", ""), .configs = CONFIG("", "'vlan': 7")},
		"interfaces, and device pf2 is a physical function"},
	/* capacities */
	{{.results = SHARE("s1", "'other': '1'")},
		"request net, device rxq0]\nconsumedCapacity.other: device rxq0 has no such capacity"},
	{{.results = SHARE("s1", "'free': 'much'")}, "consumedCapacity.free: "},
	{{.results = SHARE("s1", "'free': '2501m'"), .kind = ERR_BUSY},
		"consumedCapacity.free: device rxq0 has less than 2501m left"},
	{{.results = SHARE("s1", "'listed': '3'")},
		"consumedCapacity.listed: 3 is no value that device rxq0 allows"},
	{{.results = SHARE("s1", "'ranged': '5M'")}, "5M is no value"},
	{{.results = SHARE("s1", "'ranged': '15M'")}, "15M is no value"},
	{{.results = SHARE("s1", "'ranged': '510M'")}, "510M is no value"},
	{{.results = SHARE("s1", "'listed': '2'") ", " SHARE("s2", "'listed': '2'") ", "
		     SHARE("s3", "'listed': '1'"), .kind = ERR_BUSY},
		"consumedCapacity.listed: device rxq0 has less than 1 left"},
	{{.results = SHARE("s1", "'free': '1200m'") ", " SHARE("s2", "'free': '1400m'"), .kind = ERR_BUSY},
		"consumedCapacity.free: device rxq0 has less than 1400m left"},
	/* requests of configurations */
	{{.spec = SPEC_NET, .results = RESULT("net/fast", "dummy0", ""), .configs = CONFIG("'nope'", "")},
		CONFIG_AT "requests[0]: \"nope\" is not a request of the claim; its requests are: net, "
			  "net/fast, net/slow, rx"},
	{{.spec = SPEC_NET, .configs = CONFIG("'rx', 'net/none'", "")},
		CONFIG_AT "requests[1]: \"net/none\" is not a request"},
	{{.spec = SPEC_NET, .configs = CONFIG("'ne'", "")}, "\"ne\" is not a request"},
	{{.spec = SPEC_NET, .configs = CONFIG("'rx/fast'", "")}, "\"rx/fast\" is not a request"},
	{{.spec = SPEC("{'name': 'net'}"), .configs = CONFIG("'net/fast'", "")},
		"\"net/fast\" is not a request of the claim; its requests are: net"},
	{{.configs = CONFIG("'nope'", "")},
		"\"nope\" is not a request of the claim; its requests are: net"},
	{{.configs = CONFIG("'net/fast'", "")}, "\"net/fast\" is not a request"},
	{{.results = OTHERS("gpu") ", " RESULT("net/fast", "dummy0", ""),
		 .configs = CONFIG("'gpu', 'net', 'net/slow', 'nope'", "")},
		"requests[3]: \"nope\" is not a request of the claim; its requests are: gpu, net, net/fast"},
	/* parameters */
	{{.configs = CONFIG("", "'podIfNam': 'net1'")},
		AT_NET CONFIG_AT "parameters.podIfNam: is not a field of device configuration; did you "
				 "mean podIfName? The fields are: podIfName, bond, interface, routes"},
	{{.results = RESULT("net", "vf0", ""), .configs = CONFIG("'net'", "'vlann': 42")},
		"request net, device vf0]\n" CONFIG_AT "parameters.vlann: is not a field of device "
		"configuration; did you mean vlan? The fields are: podIfName, bond"},
	{{.configs = CONFIG("", "'podIfName': 'a', 'podifname': 'b'")},
		"parameters.podIfName: is there twice: podifname is the same name"},
	{{.configs = "{'source': 'FromClass', 'opaque': {'driver': '" DRIVER
		     "', 'parameters': {'mtu': 9000}}}, " CONFIG("", "")},
		AT_NET "status.allocation.devices.config[0] (of the DeviceClass)\nparameters.mtu: "
		       "is not a field"},
	{{.spec = SPEC_NET, .results = RESULT("net/fast", "dummy0", ""),
		 .configs = CONFIG("'net/slow'", "'mtu': 9000")},
		CONFIG_AT "parameters.mtu: is not a field"},
	{{.configs = CONFIG("", "'podIfName': 'lo'")},
		AT_NET CONFIG_AT "parameters.podIfName: interface name \"lo\" is reserved"},
	{{.configs = CONFIG("", "'vlan': 4095")},
		AT_NET CONFIG_AT "parameters.vlan: 4095 is out of range 0..4094"},
	{{.configs = CONFIG("", "'vlan': 42")},
		AT_NET "parameters.vlan: is for VFs of Ethernet and for macvlan, ipvlan and VLAN interfaces, and device dummy0 is a virtual"},
	{{.results = RESULT("net", "rxq0", ", 'shareID': 's1'"), .configs = CONFIG("", "'vlan': 0")},
		"request net, device rxq0]\nparameters.vlan: is for VFs of Ethernet"},
	{{.configs = CONFIG("", "'interfaceSysctlIPv4': {'net.ipv4.conf.net1.arp_filter': '1'}")},
		AT_NET "parameters.interfaceSysctlIPv4: \"net.ipv4.conf.net1.arp_filter\" is more than "
		       "a sysctl of the interface: only the part behind the interface: arp_filter"},
	{{.configs = CONFIG("", "'podIfName': 'net1', 'interfaceSysctlIPv6': {'net1.a': '1'}")},
		AT_NET "parameters.interfaceSysctlIPv6: \"net1.a\" is more than"},
	{{.configs = CONFIG("", "'interfaceSysctlIPv4': {'net/ipv4/conf/net1/arp_filter': '1'}")},
		"only the part behind the interface"},
	/* parameters that contradict each other */
	{{.configs = CONFIG("", "'vlan': 1") ", " CONFIG("'net'", "'interface': {'mtu': 1400}") ", "
			CONFIG("", "'interface': {'mtu': 9000}")},
		AT_NET "parameters.interface.mtu: has different values in config[1] and config[2] of "
		       "status.allocation.devices: remove one of them"},
	{{.configs = CONFIG("", "") ", " CLASS("'interfaceSysctlIPv4': {'a': '1'}") ", "
			CLASS("'interfaceSysctlIPv4': {'a': '2'}")},
		AT_NET "parameters.interfaceSysctlIPv4.a: has different values in config[1] and config[2] of "
		       "status.allocation.devices, both of the DeviceClass"},
	{{.results = RESULT("net", "vf0", ""), .configs = CLASS("'vf': {'minTxRate': 100}") ", "
			CONFIG("", "'vf': {'maxTxRate': 50}")},
		"request net, device vf0]\nparameters.vf: minTxRate: 100 is more than maxTxRate, 50"},
	/* parameters for another kind of device */
	{{.configs = CONFIG("", "'vf': {'trust': true}")},
		AT_NET "parameters.vf: is for VFs, and device dummy0 is a virtual interface of the host"},
	{{.results = RESULT("net", "rxq0", ", 'shareID': 's1'"), .configs = CONFIG("", "'interface': {'mtu': 1400}")},
		"request net, device rxq0]\nparameters.interface: is for devices with an interface "
		"of their own"},
	{{.results = RESULT("net", "rxq0", ", 'shareID': 's1'"), .configs = CONFIG("", "'ethtool': {'fec': ['off']}")},
		"parameters.ethtool: is for devices with an interface of their own, and device rxq0 is a receive queue"},
	{{.results = RESULT("net", "vfio0", ""), .configs = CONFIG("", "'routes': [{'destination': 'default'}]")},
		"request net, device vfio0]\nparameters.routes: is for devices with an interface of their own, and device vfio0 is a VF with a driver for user space"},
	/* of two devices in one pod */
	{{.results = NET ", " RESULT("b", "dummy1", ""), .configs = CONFIG("", "'interface': {'addresses': ['10.0.0.2/24']}")},
		"request b, device dummy1]\nparameters.interface.addresses[0]: device dummy0 has 10.0.0.2/24 in "
		"the same pod, too"},
	{{.configs = CONFIG("", "'interface': {'addresses': ['10.0.0.1/24', 'fd00::0:7/48']}")},
		AT_NET "parameters.interface.addresses[1]: device named0 has fd00::0:7/48 in the same pod"},
	{{.results = NET ", " RESULT("b", "dummy1", ""),
		 .configs = CONFIG("'net'", "'interface': {'vrf': {'name': 'blue', 'table': 10}}") ", "
			    CONFIG("'b'", "'interface': {'vrf': {'name': 'blue'}}")},
		"request b, device dummy1]\nparameters.interface.vrf.table: device dummy0 is in the same VRF blue "
		"with another table"},
	/* names in the pod */
	{{.results = NET ", " RESULT("b", "dummy1", ""), .configs = CONFIG("", "'podIfName': 'n'")},
		"request b, device dummy1]\nparameters.podIfName: two devices of the claim have the "
		"name \"n\" in the pod, dummy0 and dummy1"},
	{{.results = NET ", " RESULT("b", "dummy1", ""),
		 .configs = CONFIG("'b'", "'podIfName': 'dummy0'")},
		"request b, device dummy1]\nparameters.podIfName: two devices of the claim"},
	{{.results = NET ", " RESULT("b", "dummy1", ""),
		 .configs = CONFIG("'net'", "'podIfName': 'dummy1'")},
		"request b, device dummy1]\nparameters.podIfName: two devices of the claim"},
	{{.results = NET ", " RESULT("b", "twin0", "")}, "have the name \"dummy0\" in the pod"},
	{{.configs = CONFIG("", "'podIfName': 'dummy2'"), .kind = ERR_CONFLICT},
		AT_NET "parameters.podIfName: \"dummy2\" is already the name of device named0 in the "
		       "same pod (claim sister-claim)"},
	{{.results = RESULT("net", "dummy2", ""), .kind = ERR_CONFLICT},
		"\"dummy2\" is already the name of device named0"},
};

START_TEST(test_refused)
{
	const struct refusal *r = &refusals[_i];
	struct err err = ERR_INIT;
	struct claim claim;
	struct plan plan;

	read_claim(&r->of, &claim);
	ck_assert_msg(plan_of(&claim, false, &plan, &err) < 0, "%s", r->message);
	ck_assert_msg(has_parts(err.message, r->message), "is: %s\nshould have: %s", err.message,
		r->message);
	ck_assert_int_eq(err.kind, r->of.kind == ERR_NONE ? ERR_INVALID : r->of.kind);
	ck_assert_ptr_null(plan.items);
	plan_fini(&plan);
	rec_fini(&rec_claim, &claim);
}
END_TEST

/* --- what is not -------------------------------------------------------------------------- */

static const struct acceptance {
	struct parts of;
	const char *config; /* of the first item */
} acceptances[] = {
	{{}, "{}"},
	{{.results = OTHERS("gpu") ", " NET}, "{}"},
	{{.results = "7, null, {}, " NET}, "{}"},
	{{.results = MONITOR("mon", "held0") ", " NET ", " MONITOR("all", "dummy0"), .configs = CONFIG("", "'podIfName': 'n'")},
		"{'podIfName': 'n'}"},
	{{.results = RESULT("net", "dummy0",
		  ", 'adminAccess': false, 'tolerations': [{}], 'bindingConditions': ['a'], "
		  "'bindingFailureConditions': ['b'], 'consumedCapacity': null")},
		"{}"},
	{{.results = RESULT("net", "dummy0", ", 'skipNodeOperations': ['*']")}, "{}"},
	{{.results = RESULT("net", "dummy0", ", 'skipNodeOperations': ['NodeUnprepareResources']") ", "
			RESULT("rx", "dummy1", "")}, "{}"},
	{{.reserved = "{'apiGroup': '', 'resource': 'pods', 'name': 'p', 'uid': 'p'}"}, "{}"},
	{{.reserved = "{'name': 'p', 'uid': 'p'}"}, "{}"},
	{{.annotations = "'resource.kubernetes.io/pod-claim-name': 'fast'"}, "{}"},
	{{.configs = CONFIG("'net'", "'PODIFNAME': 'net1'")}, "{'podIfName': 'net1'}"},
	/* merged: the claim over the class, wherever they are in the list */
	{{.configs = CONFIG("", "'podIfName': 'net1'") ", " CONFIG("'net'", "")}, "{'podIfName': 'net1'}"},
	{{.configs = CLASS("'podIfName': 'class', 'interface': {'mtu': 9000, 'promiscuous': true}") ", "
			CONFIG("'net'", "'podIfName': 'claim', 'interface': {'promiscuous': false}")},
		"{'podIfName': 'claim', 'interface': {'mtu': 9000, 'promiscuous': false}}"},
	{{.configs = CONFIG("", "'interface': {'mtu': 1400}") ", " CLASS("'interface': {'mtu': 9000}")},
		"{'interface': {'mtu': 1400}}"},
	{{.configs = CLASS("'interfaceSysctlIPv4': {'a': '1', 'b': '1'}") ", "
			CONFIG("", "'interfaceSysctlIPv4': {'b': '2', 'c': '2'}") ", "
			CONFIG("'net'", "'interfaceSysctlIPv4': {'b': '2', 'd': '2'}")},
		"{'interfaceSysctlIPv4': {'a': '1', 'b': '2', 'c': '2', 'd': '2'}}"},
	{{.configs = CLASS("'routes': [{'destination': 'default', 'gateway': '10.0.0.1'}]") ", "
			CONFIG("", "'routes': [{'destination': '10.1.0.0/16'}]")},
		"{'routes': [{'destination': '10.1.0.0/16'}]}"},
	/* the mode is written after the secret, which sets it */
	/* none of the class's, and the device takes no steps for an interface without options */
	{{.configs = CLASS("'routes': [{'destination': 'default'}], 'interface': {'addresses': ['10.0.0.2/24']}") ", "
			CONFIG("", "'routes': [], 'interface': {'addresses': []}")},
		"{'learnt': {'pinned': ['routes']}}"},
	{{.configs = CLASS("'interface': {'addresses': ['10.0.0.2/24'], 'mtu': 1400}") ", "
			CONFIG("", "'interface': {'addressing': 'Inherit', 'addresses': []}")},
		"{'interface': {'addressing': 'Inherit', 'mtu': 1400}}"},
	{{.configs = CLASS("'interface': {'addrGenMode': 'stable-privacy'}, 'interfaceSysctlIPv6': {'stable_secret': 'fd00::1'}")},
		"{'interfaceSysctlIPv6': {'stable_secret': 'fd00::1', 'addr_gen_mode': '2'}}"},
	{{.configs = CLASS("'interface': {'addrGenMode': 'stable-privacy'}, 'interfaceSysctlIPv6': {'stable_secret': 'fd00::1'}") ", "
			CONFIG("", "'interface': {'addrGenMode': 'none'}")},
		"{'interfaceSysctlIPv6': {'stable_secret': 'fd00::1', 'addr_gen_mode': '1'}}"},
	/* also where they say it in different places */
	{{.configs = CLASS("'interface': {'name': 'class', 'forwarding': true}") ", "
			CONFIG("", "'podIfName': 'claim', 'interfaceSysctlIPv6': {'forwarding': '0'}")},
		"{'podIfName': 'claim', 'interfaceSysctlIPv4': {'forwarding': '1'}, "
		"'interfaceSysctlIPv6': {'forwarding': '0'}}"},
	{{.configs = "{'requests': ['nope'], 'opaque': {'driver': 'gpu.example.com', 'parameters': 1}},"
		     " {'future': {}}, 7, {'opaque': 7}"},
		"{}"},
	{{.spec = SPEC_NET, .results = RESULT("net/slow", "dummy0", ""),
		 .configs = CONFIG("'net/fast'", "'podIfName': 'f'") ", "
			    CONFIG("'net/slow'", "'podIfName': 's'") ", "
			    CONFIG("'rx'", "'podIfName': 'x'")},
		"{'podIfName': 's'}"},
	{{.results = RESULT("net/slow", "dummy0", ""),
		 .configs = CONFIG("'net'", "'podIfName': 'n'") ", "
			    CONFIG("'net/fast'", "'podIfName': 'f'")},
		"{'podIfName': 'n'}"},
	{{.results = RESULT("net", "vf0", ""), .configs = CONFIG("", "'vlan': 0")}, "{'vlan': 0}"},
	{{.configs = CONFIG("", "'interfaceSysctlIPv4': {'A': '1', 'a': '2', 'x.net': '3'}")},
		"{'interfaceSysctlIPv4': {'A': '1', 'a': '2', 'x.net': '3'}}"},
	{{.results = SHARE("s1", "'listed': '2', 'ranged': '500M'") ", " SHARE("s2", "'listed': '2', 'ranged': '0.5G'")}, "{}"},
	{{.results = RESULT("net", "pf1v1", "")}, "{}"},
	{{.results = RESULT("net", "pf2", "")}, "{}"},
	/* names that two shares will have are known when they are set up */
	{{.results = RESULT("a", "rxq0", ", 'shareID': 's1'") ", "
		     RESULT("b", "rxq0", ", 'shareID': 's2'")},
		"{}"},
	/* they change names */
	{{.results = NET ", " RESULT("b", "dummy1", ""),
		 .configs = CONFIG("'net'", "'podIfName': 'dummy1'") ", "
			    CONFIG("'b'", "'podIfName': 'dummy0'")},
		"{'podIfName': 'dummy1'}"},
};

static void insert_planned(
	const struct plan *plan, const struct plan_item *item, struct strlist *keys)
{
	cleanup_buf struct buf key = BUF_INIT;
	struct alloc_row row;
	struct err err;

	plan_row(plan, item, &row);
	schema_alloc_key(row.logical_pool, row.device_name, row.share_id, &key);
	strlist_add(keys, key.data);
	ck_assert_int_eq(table_insert(tables.allocations, &row, &err), 0);
}

/* What the plan comes to is such that draplugind takes it. */
static void check_result(const struct plan *plan)
{
	const struct rec_desc *desc = api_method_info(API_CLAIM_PREPARE)->result;
	struct claim_prepare_result result, back = {};
	struct strlist keys = {};
	struct err err = ERR_INIT;
	json_t *tree;

	for (size_t i = 0; i < plan->n_items; i++) {
		struct plan_item *item = &plan->items[i];

		item->prepared = xcalloc(1, sizeof(*item->prepared));
		rec_copy(&rec_device, item->prepared,
			device_row_get(&tables, item->result->device)->device);
		insert_planned(plan, item, &keys);
	}
	plan_result(plan, &tables, &result);
	for (size_t i = 0; i < keys.n; i++)
		ck_assert(table_delete(tables.allocations, keys.v[i]));
	strlist_fini(&keys);
	tree = rec_encode(desc, &result);
	ck_assert_msg(rec_decode(desc, tree, REC_STRICT, "", NULL, &back, &err) == 0, "%s",
		err.message);
	json_decref(tree);
	rec_fini(desc, &result);
	rec_fini(desc, &back);
}

START_TEST(test_accepted)
{
	const struct acceptance *a = &acceptances[_i];
	struct err err = ERR_INIT;
	struct claim claim;
	struct plan plan;

	read_claim(&a->of, &claim);
	ck_assert_msg(plan_of(&claim, false, &plan, &err) == 0, "%s", err.message);
	ck_assert_uint_ge(plan.n_items, 1);
	assert_rec(&rec_device_config, &plan.items[0].config, a->config);
	ck_assert_uint_eq(plan.warnings.n, 0);
	ck_assert_uint_eq(plan.stale.n, 0);
	check_result(&plan);
	plan_fini(&plan);
	rec_fini(&rec_claim, &claim);
}
END_TEST

/* It sees devices that others hold, and a share of which it knows no more than the name. */
START_TEST(test_monitors)
{
	const struct parts parts = {
		.results = MONITOR("a", "held0") ", " MONITOR("b", "pf1") ", " RESULT("c", "rxq0", ", 'adminAccess': true, 'shareID': 's1'"),
		.configs = CLASS("'vlan': 7"), .reserved = POD("pod-1") ", " POD("pod-2")};
	struct claim_prepare_result result;
	struct err err = ERR_INIT;
	struct claim claim;
	struct plan plan;

	read_claim(&parts, &claim);
	ck_assert_msg(plan_of(&claim, false, &plan, &err) == 0, "%s", err.message);
	ck_assert_uint_eq(plan.n_items, 0);
	ck_assert_uint_eq(plan.n_monitors, 3);
	ck_assert_ptr_null(plan.monitors[0].pod_uid);
	plan_result(&plan, &tables, &result);
	ck_assert_uint_eq(result.devices.n, 3);
	ck_assert_str_eq(result.devices.v[1].device, "pf1");
	ck_assert_str_eq(result.devices.v[2].share_id, "s1");
	for (size_t i = 0; i < result.devices.n; i++) {
		ck_assert(result.devices.v[i].monitor.v && !result.devices.v[i].if_name);
		ck_assert_uint_eq(packed_size(result.devices.v[i].attributes), 2); /* pool and manager */
	}
	rec_fini(api_method_info(API_CLAIM_PREPARE)->result, &result);
	plan_fini(&plan);
	rec_fini(&rec_claim, &claim);
}
END_TEST

START_TEST(test_unknown_parameter_as_a_warning)
{
	const struct parts parts = {.configs = CONFIG("", "'podIfName': 'net1', 'vlann': 4") ", "
					      CONFIG("", "'PODIFNAME': 'net1', 'mtu': 4")};
	struct err err = ERR_INIT;
	struct claim claim;
	struct plan plan;

	read_claim(&parts, &claim);
	ck_assert_msg(plan_of(&claim, true, &plan, &err) == 0, "%s", err.message);
	assert_rec(&rec_device_config, &plan.items[0].config, "{'podIfName': 'net1'}");
	ck_assert_uint_eq(plan.warnings.n, 2);
	ck_assert_msg(has_parts(plan.warnings.v[0], AT_NET CONFIG_AT "parameters.vlann: is not a field"),
		"%s", plan.warnings.v[0]);
	ck_assert_msg(has_parts(plan.warnings.v[1], "config[1]\nparameters.mtu: "), "%s",
		plan.warnings.v[1]);
	plan_fini(&plan);
	rec_fini(&rec_claim, &claim);
}
END_TEST

START_TEST(test_wrong_value_is_no_warning)
{
	const struct parts parts = {.configs = CONFIG("", "'vlan': 4095, 'vlann': 4")};
	struct err err = ERR_INIT;
	struct claim claim;
	struct plan plan;

	read_claim(&parts, &claim);
	ck_assert_int_lt(plan_of(&claim, true, &plan, &err), 0);
	ck_assert_msg(strstr(err.message, "parameters.vlan: 4095"), "%s", err.message);
	plan_fini(&plan);
	rec_fini(&rec_claim, &claim);
}
END_TEST

/* --- what is there already ---------------------------------------------------------------- */

/* A claim that is allocated anew: what it held and is not named any more is to be freed, and what
 * it holds still is not judged again. */
START_TEST(test_stale_and_reused)
{
	const struct parts parts = {.results = RESULT("a", "dummy0", "") ", "
					      RESULT("b", "rxq0", ", 'shareID': 's2'")};
	struct err err = ERR_INIT;
	struct claim claim;
	struct plan plan;

	put(tables.allocations, ALLOC_ROW("dummy0", "uid-1", "pod-0", ""));
	put(tables.allocations, ALLOC_ROW("dummy1", "uid-1", "pod-1", ""));
	put(tables.allocations, ALLOC_ROW("rxq0", "uid-1", "pod-1", ", 'ShareID': 's1'"));
	read_claim(&parts, &claim);
	ck_assert_msg(plan_of(&claim, false, &plan, &err) == 0, "%s", err.message);
	ck_assert_uint_eq(plan.stale.n, 2);
	ck_assert(strlist_has(&plan.stale, "net/dummy1/"));
	ck_assert(strlist_has(&plan.stale, "net/rxq0/s1"));
	ck_assert_str_eq(plan.items[0].reuse->pod_uid, "pod-0");
	ck_assert_ptr_null(plan.items[1].reuse);
	plan_fini(&plan);
	rec_fini(&rec_claim, &claim);
}
END_TEST

/* Two claims that changed their devices: each lets go of the other's, which it is refused for. */
START_TEST(test_stale_of_a_refused_claim)
{
	const struct parts parts = {.results = RESULT("a", "held0", "")};
	struct err err = ERR_INIT;
	struct claim claim;
	struct plan plan;

	put(tables.allocations, ALLOC_ROW("dummy1", "uid-1", "pod-1", ""));
	read_claim(&parts, &claim);
	ck_assert_int_lt(plan_of(&claim, false, &plan, &err), 0);
	ck_assert_int_eq(err.kind, ERR_BUSY);
	ck_assert_uint_eq(plan.stale.n, 1);
	ck_assert_str_eq(plan.stale.v[0], "net/dummy1/");
	ck_assert_uint_eq(plan.n_items, 0);
	plan_fini(&plan);
	rec_fini(&rec_claim, &claim);
}
END_TEST

/* What a claim holds is not let go of because its results cannot be read. */
START_TEST(test_nothing_is_stale_of_what_is_not_understood)
{
	static const struct parts parts[] = {
		{.results = NET ", " RESULT("b", "dummy1", ", 'future': 1")},
		{.reserved = POD("pod-2") ", " POD("pod-3")},
		{.api_version = "resource.k8s.io/v2"},
	};
	struct err err = ERR_INIT;

	put(tables.allocations, ALLOC_ROW("dummy2", "uid-1", "pod-1", ""));
	for (size_t i = 0; i < ARRAY_SIZE(parts); i++) {
		struct claim claim;
		struct plan plan;

		read_claim(&parts[i], &claim);
		ck_assert_int_lt(plan_of(&claim, false, &plan, &err), 0);
		ck_assert_uint_eq(plan.stale.n, 0);
		plan_fini(&plan);
		rec_fini(&rec_claim, &claim);
	}
}
END_TEST

START_TEST(test_parameters_too_big_for_the_status)
{
	cleanup_free char *value = xcalloc(1, 4096);
	cleanup_free char *configs = NULL;
	struct parts parts = {};
	struct err err = ERR_INIT;
	struct claim claim;
	struct plan plan;

	memset(value, 'x', 4000);
	configs = xasprintf(CONFIG("", "'interfaceSysctlIPv4': {'a': '%s', 'b': '%s', 'c': '%s'}"),
		value, value, value);
	parts.configs = configs;
	read_claim(&parts, &claim);
	ck_assert_int_lt(plan_of(&claim, false, &plan, &err), 0);
	ck_assert_msg(has_parts(err.message, AT_NET "device dummy0: its state and parameters take 12"),
		"%s", err.message);
	plan_fini(&plan);
	rec_fini(&rec_claim, &claim);
}
END_TEST

/* Each kind of value, as many as fit and more: the check agrees with what is written. */
START_TEST(test_size_in_the_status)
{
	json_t *values[] = {json_false(), json_null(), json_string("\x01\x01\x01\x01\x01\x01\x01"), json_string(""),
		json_integer(-32), json_integer(INT64_MIN), json_real(-1.2345678901234567e-300), json_object()};
	char name[] = "dummy0", manager[] = "dummy";
	struct device device = {.name = name};
	struct alloc_row row = {.device_name = name, .manager = manager, .prepared = &device};
	const struct alloc_row *rows[] = {&row};
	struct err err;

	for (size_t i = 0; i < ARRAY_SIZE(values); i++) {
		size_t n_fit = 0, n_not = 0;

		for (size_t n = 1; n < 12000; n += 1 + n / 20) {
			json_t *list = json_array(), *written = NULL;

			for (size_t j = 0; j < n; j++)
				(void)json_array_append(list, values[i]);
			device.state = packed_take(json_pack("{s:o}", "v", list));
			if (claim_data_check(&row, &err) == 0) {
				ck_assert_int_eq(claim_status_entries(rows, 1, DRIVER, 0, &written, &err), 0);
				n_fit++;
			} else {
				ck_assert_int_lt(claim_status_entries(rows, 1, DRIVER, 0, &written, &err), 0);
				n_not++;
			}
			json_decref(written);
			free(device.state);
		}
		ck_assert(n_fit > 10 && n_not > 0);
		json_decref(values[i]);
	}
}
END_TEST

/* A link can have one address for several peers; the API takes each once. */
START_TEST(test_addresses_in_the_status)
{
	struct alloc_row row;
	const struct alloc_row *rows[] = {&row};
	json_t *written, *should = tree_of("{'interfaceName': 'dummy0', 'ips': ['10.0.0.1/32', 'fd00::1/64']}");
	struct err err = ERR_INIT;

	rec_of(&rec_alloc_row,
		ALLOC_ROW("dummy0", "uid-1", "pod-1", ", 'IPs': ['10.0.0.1/32', 'fd00::1/64', '10.0.0.1/32']"), &row);
	ck_assert_msg(claim_status_entries(rows, 1, DRIVER, 0, &written, &err) == 0, "%s", err.message);
	ck_assert(json_equal(json_object_get(json_array_get(written, 0), "networkData"), should));
	json_decref(written);
	json_decref(should);
	rec_fini(&rec_alloc_row, &row);
}
END_TEST

/* The first member has no carrier. The problem of the second, and the reasons of both conditions NetworkReady. */
static const struct {
	enum problem_kind second;
	bool is_same_bond;
	const char *reasons[2];
} bond_outages[] = {
	{PROBLEM_OUTDATED, true, {"Attached", "Attached"}},
	{PROBLEM_NO_CARRIER, true, {"NoCarrier", "NoCarrier"}},
	{PROBLEM_LOST, true, {"NoCarrier", "DeviceLost"}},
	{PROBLEM_OUTDATED, false, {"NoCarrier", "Attached"}},
};

/* Prepared and attached in 1970. */
static void make_member(int number, const char *bond, struct alloc_row *ret)
{
	struct device_config *config = xcalloc(1, sizeof(*config));

	rec_of(&rec_alloc_row, ALLOC_ROW("dummy0", "uid-1", "pod-1", ""), ret);
	config->pod_if_name = xstrdup(bond);
	config->bond = xcalloc(1, sizeof(*config->bond));
	config->learnt = NEW(struct learnt, .member = {number, true});
	ret->config = config;
	ret->ready_ms = ret->attached_ms = (struct rec_int){1, true};
}

START_TEST(test_bond_needs_one_member_with_a_carrier)
{
	struct alloc_row members[2];
	const struct alloc_row *rows[] = {&members[0], &members[1]};
	json_auto_t *written = NULL;
	struct err err = ERR_INIT;

	for (int i = 0; i < 2; i++) {
		make_member(i, i == 0 || bond_outages[_i].is_same_bond ? "net1" : "net2", &members[i]);
		(void)problem_set(&members[i], i == 0 ? PROBLEM_NO_CARRIER : bond_outages[_i].second, "a problem");
	}
	ck_assert_msg(claim_status_entries(rows, 2, DRIVER, 0, &written, &err) == 0, "%s", err.message);
	for (size_t i = 0; i < 2; i++) {
		const json_t *network_ready = json_array_get(json_object_get(json_array_get(written, i), "conditions"), 1);

		ck_assert_str_eq(json_string_value(json_object_get(network_ready, "reason")), bond_outages[_i].reasons[i]);
		rec_fini(&rec_alloc_row, &members[i]);
	}
}
END_TEST

/* The problems of an attached device, and its three conditions as STATUS REASON. */
static const struct {
	enum problem_kind first, second;
	bool is_carried; /* it is a member of a bond whose other member works */
	const char *conditions;
} failures[] = {
	{PROBLEM_OUTDATED, PROBLEM_NOT_RENEWED, false, "True LeaseLost, True Attached"},
	{PROBLEM_NO_LEASE, PROBLEM_NO_LEASE, false, "True LeaseLost, True Attached"}, /* the pod has kept its address */
	{PROBLEM_LOST, PROBLEM_FAILED, false, "False DeviceLost, False DeviceLost, False DeviceLost"},
	{PROBLEM_LOST, PROBLEM_LOST, true, "False DeviceLost, False DeviceLost"},
	{PROBLEM_NO_CARRIER, PROBLEM_ROUTER_LOST, false, "True NoCarrier, False NoCarrier, False NoCarrier"},
	{PROBLEM_NO_CARRIER, PROBLEM_NO_CARRIER, true, "True Ready, True Attached"},
	{PROBLEM_ROUTER_SILENT, PROBLEM_FILTER, false, "True RouterSilent, False RouterSilent, False RouterSilent"},
	{PROBLEM_ROUTER_LOST, PROBLEM_OUTDATED, false, "True RouterLost, True Attached, False RouterLost"},
	{PROBLEM_ROUTER_LOST, PROBLEM_NO_CARRIER, true, "True RouterLost, True Attached, False RouterLost"},
	{PROBLEM_ROUTER_LOST, PROBLEM_CONFLICT, false, "True AddressConflict, True Attached, False AddressConflict"},
	{PROBLEM_ROUTER_LOST, PROBLEM_ALTERED, false, "True RouterLost, True Attached, False RouterLost"},
	{PROBLEM_FILTER, PROBLEM_OUTDATED, false, "True FilterOutdated, True Attached, False FilterOutdated"},
};

START_TEST(test_one_cause_of_a_failure)
{
	struct alloc_row members[2];
	const struct alloc_row *rows[] = {&members[0], &members[1]};
	cleanup_buf struct buf found = BUF_INIT;
	json_auto_t *written = NULL;
	struct err err = ERR_INIT;

	for (int i = 0; i < 2; i++)
		make_member(i, i == 0 || failures[_i].is_carried ? "net1" : "net2", &members[i]);
	(void)problem_set(&members[0], failures[_i].first, "a problem");
	(void)problem_set(&members[0], failures[_i].second, "a problem");
	ck_assert_int_eq(claim_status_entries(rows, 2, DRIVER, 0, &written, &err), 0);
	JSON_FOR_EACH (condition, json_object_get(json_array_get(written, 0), "conditions"))
		buf_printf(&found, "%s%s %s", found.len ? ", " : "", text_at(condition, "status"), text_at(condition, "reason"));
	ck_assert_str_eq(found.data, failures[_i].conditions);
	for (size_t i = 0; i < 2; i++)
		rec_fini(&rec_alloc_row, &members[i]);
}
END_TEST

static const struct {
	enum problem_kind ended; /* of the first member */
	size_t n_members;
	bool has_new_time[2]; /* Ready, NetworkReady */
} recoveries[] = {
	{PROBLEM_LOST, 1, {true, false}}, /* the attach that follows sets the other time */
	{PROBLEM_NO_CARRIER, 1, {false, true}},
	{PROBLEM_NO_CARRIER, 2, {false, false}},
	{PROBLEM_ROUTER_SILENT, 2, {false, true}},
	{PROBLEM_NO_LEASE, 1, {false, false}}, /* the pod has kept its address */
	{PROBLEM_IMPAIRED, 1, {false, false}},
};

START_TEST(test_recovery_is_the_last_transition)
{
	struct alloc_row members[2];
	const struct alloc_row *rows[] = {&members[0], &members[1]};
	json_auto_t *written = NULL;
	struct err err = ERR_INIT;

	for (int i = 0; i < 2; i++)
		make_member(i, "net1", &members[i]);
	(void)problem_set(&members[0], recoveries[_i].ended, "a problem");
	(void)problem_set(&members[0], recoveries[_i].ended, NULL);
	ck_assert_int_eq(claim_status_entries(rows, recoveries[_i].n_members, DRIVER, 0, &written, &err), 0);
	for (size_t i = 0; i < 2; i++) {
		const json_t *condition = json_array_get(json_object_get(json_array_get(written, 0), "conditions"), i);
		const char *since = json_string_value(json_object_get(condition, "lastTransitionTime"));

		ck_assert_int_eq(!str_has_prefix(since, "1970"), recoveries[_i].has_new_time[i]);
		rec_fini(&rec_alloc_row, &members[i]);
	}
}
END_TEST

START_TEST(test_network_in_the_binary_form)
{
	static const char object[] = "k8s\0\x12\x09" /* raw */ "\x0a\x07" /* metadata */ "\x2a\x05uid-1";
	static const char network[] = "\x32\x33" /* networkData */ "\x0a\x04net1"
				      "\x12\x0c" "192.0.2.1/24" "\x12\x0a" "fd00::1/64"
				      "\x1a\x11" "02:00:00:00:00:01";
	json_t *devices = tree_of("[{'driver': '" DRIVER "', 'pool': 'worker-1', 'device': 'dummy0', 'networkData': "
				  "{'interfaceName': 'net1', 'hardwareAddress': '02:00:00:00:00:01', "
				  "'ips': ['192.0.2.1/24', 'fd00::1/64']}}]");
	cleanup_buf struct buf written = BUF_INIT;
	struct err err = ERR_INIT;

	ck_assert_msg(claim_splice(object, sizeof(object) - 1, "uid-1", &(struct splice_owner){DRIVER, "worker-1"}, devices, &written, &err) == 0, "%s",
		err.message);
	ck_assert_ptr_nonnull(memmem(written.data, written.len, network, sizeof(network) - 1));
	json_decref(devices);
}
END_TEST

/* The name of what is to be freed is free. */
START_TEST(test_name_of_a_stale_device)
{
	const struct parts parts = {.configs = CONFIG("", "'podIfName': 'dummy1'")};
	struct err err = ERR_INIT;
	struct claim claim;
	struct plan plan;

	put(tables.allocations, ALLOC_ROW("dummy1", "uid-1", "pod-1", ""));
	read_claim(&parts, &claim);
	ck_assert_msg(plan_of(&claim, false, &plan, &err) == 0, "%s", err.message);
	ck_assert_uint_eq(plan.stale.n, 1);
	plan_fini(&plan);
	rec_fini(&rec_claim, &claim);
}
END_TEST

START_TEST(test_parameters_of_then)
{
	const struct parts parts = {.configs = CONFIG("'nope'", "'mtu': 9000"),
		.results = RESULT("a", "dummy0", "")};
	struct err err = ERR_INIT;
	struct claim claim;
	struct plan plan;

	put(tables.allocations,
		ALLOC_ROW("dummy0", "uid-1", "pod-1", ", 'Config': {'podIfName': 'dummy2'}"));
	read_claim(&parts, &claim);
	ck_assert_msg(plan_of(&claim, false, &plan, &err) == 0, "%s", err.message);
	ck_assert_str_eq(plan.items[0].reuse->config->pod_if_name, "dummy2");
	plan_fini(&plan);
	rec_fini(&rec_claim, &claim);
}
END_TEST

/* A device that is set up beside one that was: its name against the one that this has. */
START_TEST(test_name_of_a_reused_device)
{
	const struct parts parts = {.results = RESULT("a", "dummy1", "") ", " RESULT("b", "dummy0", ""),
		.configs = CONFIG("'a'", "'podIfName': 'old'")};
	struct err err = ERR_INIT;
	struct claim claim;
	struct plan plan;

	put(tables.allocations,
		ALLOC_ROW("dummy0", "uid-1", "pod-1", ", 'Config': {'podIfName': 'old'}"));
	read_claim(&parts, &claim);
	ck_assert_int_lt(plan_of(&claim, false, &plan, &err), 0);
	ck_assert_msg(has_parts(err.message, "request a, device dummy1]\nparameters.podIfName: two devices"),
		"%s", err.message);
	plan_fini(&plan);
	rec_fini(&rec_claim, &claim);
}
END_TEST

START_TEST(test_replaced_or_not_allocated)
{
	const struct plan_rules rules = {.driver_name = DRIVER, .node_name = NODE};
	const struct parts parts = {};
	struct err err = ERR_INIT;
	struct claim claim;
	struct plan plan;

	read_claim(&parts, &claim);
	ck_assert_int_lt(plan_make(&tables, &rules, &claim, "uid-2", &plan, &err), 0);
	ck_assert_int_eq(err.kind, ERR_CONFLICT);
	json_decref(claim.status->allocation->devices->results);
	json_decref(claim.status->allocation->devices->config);
	free(claim.status->allocation->devices);
	claim.status->allocation->devices = NULL;
	ck_assert_int_lt(plan_of(&claim, false, &plan, &err), 0);
	ck_assert_msg(strstr(err.message, "is not allocated"), "%s", err.message);
	rec_fini(&rec_claim, &claim);
}
END_TEST

/* --- restoring ---------------------------------------------------------------------------- */

static void add(void *ctx, struct alloc_row *row)
{
	(*(size_t *)ctx)++;
	rec_fini(&rec_alloc_row, row);
}

static void not_restored(void *ctx, const struct err *err)
{
	(void)ctx;
	ck_abort_msg("%s", err->message);
}

/* A plan would refuse all of it; what is prepared is not lost by that. */
START_TEST(test_restore_is_lenient)
{
	static const char config_text[] =
		"{'apiVersion': '" CONFIG_API_VERSION "', 'kind': '" CONFIG_KIND
		"', 'metadata': {'name': '" NODE
		"'}, 'spec': {'deviceManagerConfigs': {'dummy': {'enabled': true}}}}";
	static const char claim_text[] =
		"{'apiVersion': 'resource.k8s.io/v1beta1', 'metadata': {'name': 'c1', "
		"'namespace': 'default', 'uid': 'uid-1', 'annotations': "
		"{'resource.kubernetes.io/pod-claim-name': '..'}}, 'spec': 7, 'status': "
		"{'allocation': {'devices': {'results': [7, " OTHERS("gpu") ", "
		RESULT("net", "dummy0", ", 'adminAccess': true, 'future': 1")
		"], 'config': 7}}, 'reservedFor': [{'resource': 'jobs', 'name': 'j', 'uid': 'j'}],"
		" 'devices': [{'driver': '" DRIVER "', 'pool': '" NODE "', 'device': 'dummy0', "
		"'data': {'Manager': 'dummy', 'Dev': {}, 'Future': 1, 'Config': {'mtu': 9000, "
		"'podIfName': 'net1', 'interfaceSysctlIPv4': {'net.ipv4.conf.net1.a': '1'}}}}]}}";
	json_t *config_tree = tree_of(config_text), *tree = tree_of(claim_text);
	struct node_config config;
	struct err err = ERR_INIT;
	struct claim claim = {};
	size_t rows = 0;

	ck_assert_int_eq(config_decode(config_tree, NULL, NULL, &config, &err), 0);
	ck_assert_msg(claim_decode(tree, &claim, &err) == 0, "%s", err.message);
	ck_assert(!claim_restore(&claim, DRIVER, &config, add, not_restored, &rows));
	ck_assert_uint_eq(rows, 1);
	rec_fini(&rec_claim, &claim);
	config_fini(&config);
	json_decref(tree);
	json_decref(config_tree);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("claim");
	TCase *tc = tcase_create("claim");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_loop_test(tc, test_refused, 0, ARRAY_SIZE(refusals));
	tcase_add_loop_test(tc, test_accepted, 0, ARRAY_SIZE(acceptances));
	tcase_add_test(tc, test_monitors);
	tcase_add_test(tc, test_unknown_parameter_as_a_warning);
	tcase_add_test(tc, test_wrong_value_is_no_warning);
	tcase_add_test(tc, test_stale_and_reused);
	tcase_add_test(tc, test_stale_of_a_refused_claim);
	tcase_add_test(tc, test_nothing_is_stale_of_what_is_not_understood);
	tcase_add_test(tc, test_parameters_too_big_for_the_status);
	tcase_add_test(tc, test_size_in_the_status);
	tcase_add_test(tc, test_addresses_in_the_status);
	tcase_add_loop_test(tc, test_bond_needs_one_member_with_a_carrier, 0, ARRAY_SIZE(bond_outages));
	tcase_add_loop_test(tc, test_one_cause_of_a_failure, 0, ARRAY_SIZE(failures));
	tcase_add_loop_test(tc, test_recovery_is_the_last_transition, 0, ARRAY_SIZE(recoveries));
	tcase_add_test(tc, test_network_in_the_binary_form);
	tcase_add_test(tc, test_name_of_a_stale_device);
	tcase_add_test(tc, test_parameters_of_then);
	tcase_add_test(tc, test_name_of_a_reused_device);
	tcase_add_test(tc, test_replaced_or_not_allocated);
	tcase_add_test(tc, test_restore_is_lenient);
	suite_add_tcase(suite, tc);
	return unit_run(suite);
}
