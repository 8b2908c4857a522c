/* SPDX-License-Identifier: Apache-2.0 */
/* Parameters of a claim by table: the forms in which they come, their canonical form, and what is refused in which
 * words. The objects of other drivers have the shape of the examples of those drivers. */
#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "statd/claims/parameters.h"
#include "tests/unit/records.h"
#include "tests/unit/unit.h"

#define OURS "'apiVersion': 'netclaim/v1', 'kind': 'LinkConfig'"
#define VF   "'apiVersion': 'sriovnetwork.k8snetworkplumbingwg.io/v1alpha1', 'kind': 'VfConfig'"

static const struct {
	const char *object, *canonical; /* NULL: the object is it */
} accepted[] = {
	{"{'interface': {'DHCP': true}}", "{'interface': {'addressing': 'DHCP'}}"},
	{"{}", NULL},
	/* of the Cilium Network Driver */
	{"{'podIfName': 'net1', 'vlan': 42, 'interfaceSysctlIPv4': {'arp_filter': '1'}}", NULL},
	/* ours */
	{"{" OURS ", 'podIfName': 'net1'}", "{'podIfName': 'net1'}"},
	{"{'APIVERSION': 'netclaim/v1', 'Kind': 'LinkConfig'}", "{}"},
	/* dranet's: an address and features, a gateway by a route of its own, policy routing, VRF, ARP */
	{"{'interface': {'name': 'data0', 'addresses': ['192.0.2.14/24'], 'mtu': 4321, 'hardwareAddr': "
	 "'02:11:22:33:44:55', 'gsoMaxSize': 65536, 'groIPv4MaxSize': 65536}, 'ethtool': {'features': "
	 "{'tcp-segmentation-offload': false}}}",
		"{'podIfName': 'data0', 'interface': {'addresses': [{'address': '192.0.2.14/24'}], 'mtu': 4321, "
		"'hardwareAddr': '02:11:22:33:44:55', 'gsoMaxSize': 65536, 'groIPv4MaxSize': 65536}, 'ethtool': "
		"{'features': {'tcp-segmentation-offload': false}}}"},
	{"{'interface': {'addresses': ['192.0.2.13/32']}, 'routes': [{'destination': '192.0.2.0/24', 'gateway': "
	 "'192.0.2.1'}, {'destination': '192.0.2.1/32', 'scope': 253}]}",
		"{'interface': {'addresses': [{'address': '192.0.2.13/32'}]}, 'routes': [{'destination': "
		"'192.0.2.0/24', 'gateway': '192.0.2.1'}, {'destination': '192.0.2.1/32', 'scope': 253}]}"},
	{"{'routes': [{'destination': '198.51.100.0/24', 'gateway': '192.0.2.1', 'table': 100}], 'rules': "
	 "[{'priority': 32000, 'source': '192.0.2.0/24', 'table': 100}], 'neighbors': [{'destination': '192.0.2.1', "
	 "'hardwareAddr': '02:00:00:00:00:01'}]}",
		NULL},
	{"{'interface': {'vrf': {'name': 'blue', 'table': 100}, 'disableEbpfPrograms': true}}", NULL},
	{"{'interface': {'arpIgnore': 1, 'arpAnnounce': 0, 'forwarding': false}}",
		"{'interfaceSysctlIPv4': {'forwarding': '0', 'arp_ignore': '1', 'arp_announce': '0'}, "
		"'interfaceSysctlIPv6': {'forwarding': '0'}}"},
	/* of dra-driver-sriov */
	{"{" VF ", 'ifName': 'net1', 'driver': '', 'addVhostMount': false}", "{'podIfName': 'net1', 'addVhostMount': false}"},
	{"{" VF ", 'driver': 'vfio-pci', 'addVhostMount': true}", "{'driver': 'vfio-pci', 'addVhostMount': true}"},
	{"{" VF ", 'driver': 'default', 'vf': {'vlan': 100, 'qos': 3, 'vlanProto': '802.1ad', 'spoofChk': false, "
	 "'trust': true, 'minTxRate': 0, 'maxTxRate': 1000, 'linkState': 'enable'}}",
		"{'vlan': 100, 'vf': {'qos': 3, 'vlanProto': '802.1ad', 'spoofChk': false, 'trust': true, "
		"'minTxRate': 0, 'maxTxRate': 1000, 'linkState': 'enable'}}"},
	/* one thing in two places */
	{"{'podIfName': 'a', 'interface': {'name': 'a'}, 'vlan': 7, 'vf': {'vlan': 7}}", "{'podIfName': 'a', 'vlan': 7}"},
	{"{'interface': {'forwarding': true}, 'interfaceSysctlIPv4': {'forwarding': '1'}}",
		"{'interfaceSysctlIPv4': {'forwarding': '1'}, 'interfaceSysctlIPv6': {'forwarding': '1'}}"},
	{"{'interface': {}, 'vf': {}}", "{}"},
};

START_TEST(test_accepted)
{
	const char *canonical = accepted[_i].canonical ? accepted[_i].canonical : accepted[_i].object;
	json_t *object = tree_of(accepted[_i].object);
	struct err err = ERR_INIT;
	struct device_config c;

	ck_assert_msg(parameters_read(object, &c, &err) == 0, "%s: %s", accepted[_i].object, err.message);
	assert_rec(&rec_device_config, &c, canonical);
	ck_assert_msg(parameters_check(&c, &err) == 0, "%s: %s", accepted[_i].object, err.message);
	ck_assert_int_eq(device_config_normalize(&c, &err), 0);
	assert_rec(&rec_device_config, &c, canonical);
	rec_fini(&rec_device_config, &c);
	json_decref(object);
}
END_TEST

static const struct {
	const char *object, *message; /* what the error begins with */
} refused[] = {
	{"{'ipv4Addr': 'fd00::1/64'}", "parameters.ipv4Addr: fd00::1/64 is no address of IPv4"},
	{"{'interface': {'dhcp': true, 'addressing': 'SLAAC'}}", "parameters.interface.dhcp: is true, but addressing is SLAAC"},
	{"{'interface': {'addressing': 'Unnumbered', 'addressPool': 'a'}}", "parameters.interface: addressing: Unnumbered and addressPool"},
	{"[]", "parameters: must be a map, not a list"},
	{"{'interface': {'mtu': 60}}", "parameters.interface.mtu: 60 is out of range"},
	/* forms */
	{"{'apiVersion': 'netclaim/v1'}", "parameters: apiVersion netclaim/v1 with kind (none) is unknown: use "
					  "netclaim/v1 with LinkConfig, or remove both"},
	{"{'kind': 'LinkConfig'}", "parameters: apiVersion (none) with kind LinkConfig is unknown"},
	{"{'apiVersion': 'netclaim/v1', 'kind': 'VfConfig'}", "parameters: apiVersion netclaim/v1 with kind VfConfig"},
	{"{'apiVersion': 1, 'kind': {}}", "parameters: apiVersion (none) with kind (none)"},
	/* of dra-driver-sriov */
	{"{" VF ", 'driver': 'igb_uio'}", "parameters.driver: must be vfio-pci"},
	{"{'vf': {'guid': '02:00:00:00:00:01'}}", "parameters.vf.guid: is no GUID of 8 bytes"},
	{"{'vf': {'guid': '00:00:00:00:00:00:00:00'}}", "parameters.vf.guid: 00:00:00:00:00:00:00:00 cannot be"},
	{"{" VF ", 'ifName': 'net1', 'netAttachDefName': 'net'}", "parameters: netAttachDefName: no CNI plugin is called"},
	{"{" VF ", 'ifName': 'all'}", "parameters.ifName: interface name \"all\" is reserved"},
	/* contradictions */
	{"{'podIfName': 'a', 'interface': {'name': 'b'}}", "parameters.interface.name: is b, but podIfName is a"},
	{"{'vlan': 0, 'vf': {'vlan': 7}}", "parameters.vf.vlan: is 7, but vlan is 0"},
	{"{'interface': {'forwarding': true}, 'interfaceSysctlIPv6': {'forwarding': '0'}}",
		"parameters.interface.forwarding: means 1, but interfaceSysctlIPv6.forwarding is \"0\""},
	{"{'interface': {'arpAnnounce': 2}, 'interfaceSysctlIPv4': {'arp_announce': '1'}}",
		"parameters.interface.arpAnnounce: means 2, but interfaceSysctlIPv4.arp_announce is \"1\""},
};

START_TEST(test_refused)
{
	json_t *object = tree_of(refused[_i].object);
	struct device_config c;
	struct err err;

	ck_assert_int_lt(parameters_read(object, &c, &err), 0);
	ck_assert_msg(strncmp(err.message, refused[_i].message, strlen(refused[_i].message)) == 0,
		"is: %s\nshould begin: %s", err.message, refused[_i].message);
	assert_rec(&rec_device_config, &c, "{}");
	json_decref(object);
}
END_TEST

/* Fields that are not known, and the rest of the object. */
static const struct {
	const char *object, *message, *canonical;
} unknown[] = {
	{"{'learnt': {'mtu': 1400}}", "parameters.learnt: is not a field of", "{}"},
	{"{'podIfNam': 'a', 'vlan': 1}", "parameters.podIfNam: is not a field of", "{'vlan': 1}"},
	{"{" OURS ", 'apiGroup': ''}", "parameters.apiGroup: is not a field of", "{}"},
	{"{" VF ", 'podIfName': 'a', 'ifName': 'b'}", "parameters.podIfName: is not a field of VfConfig",
		"{'podIfName': 'b'}"},
	{"{'profile': 'fast', 'interface': {'name': 'a'}}", "parameters.profile: there are no profiles", "{'podIfName': 'a'}"},
	{"{'interface': {'acceptRA': 1}}", "parameters.interface.acceptRA: use interfaceSysctlIPv6", "{}"},
	{"{'neighbors': [{'destination': '192.0.2.1', 'proxy': true}, {'destination': '192.0.2.2', 'ipAddress': "
	 "'192.0.2.2', 'proxy': true}]}",
		"parameters.neighbors.ipAddress: the address of a neighbor is in destination",
		"{'neighbors': [{'destination': '192.0.2.1', 'proxy': true}, {'destination': '192.0.2.2', 'proxy': "
		"true}]}"},
};

START_TEST(test_unknown)
{
	json_t *object = tree_of(unknown[_i].object);
	struct device_config c;
	struct err err;

	ck_assert_int_eq(parameters_read(object, &c, &err), 1);
	ck_assert_msg(strncmp(err.message, unknown[_i].message, strlen(unknown[_i].message)) == 0,
		"is: %s\nshould begin: %s", err.message, unknown[_i].message);
	assert_rec(&rec_device_config, &c, unknown[_i].canonical);
	rec_fini(&rec_device_config, &c);
	json_decref(object);
}
END_TEST

/* Valid fields that exclude each other; NULL: these do not. */
#define ADDRESSES(list) "'interface': {'addresses': [" list "]}"
static const struct {
	const char *object, *message;
} together[] = {
	{"{'vf': {'qos': 3}}", "parameters.vf.qos: only frames in a VLAN have a priority: set vlan"},
	{"{'vlan': 0, 'vf': {'vlanProto': '802.1ad'}}", "parameters.vf.vlanProto: there is no VLAN: set vlan"},
	{"{'vlan': 0, 'vf': {'vlanProto': '802.1q', 'qos': 0}}", NULL},
	{"{'interface': {'mtu': 1000, 'addresses': ['10.0.0.2/24']}}", NULL},
	{"{'interface': {'mtu': 1280, 'addresses': ['fd00::2/64']}}", NULL},
	{"{'interface': {'mtu': 1279, 'addresses': ['10.0.0.2/24', 'fd00::2/64']}}",
		"parameters.interface.mtu: 1279 is too small for IPv6, which needs 1280: enlarge it, or remove what "
		"interface.addresses has of IPv6"},
	{"{'interface': {'mtu': 1000, 'forwarding': true}}", "parameters.interface.mtu: 1000 is too small"},
	{"{'interface': {'mtu': 1000, 'addrGenMode': 'none'}}", "parameters.interface.mtu: 1000 is too small"},
	{"{'interface': {'mtu': 1000}, 'routes': [{'destination': 'default', 'gateway': 'fe80::1'}]}",
		"parameters.interface.mtu: 1000 is too small"},
	{"{'interface': {'mtu': 1000}, 'neighbors': [{'destination': 'fe80::1', 'proxy': true}]}",
		"parameters.interface.mtu: 1000 is too small"},
	{"{'interface': {'addrGenMode': 'stable-privacy'}}", "parameters.interface.addrGenMode: stable-privacy needs a secret"},
	{"{'interface': {'addrGenMode': 'random'}}", NULL},
	/* sources */
	{"{" ADDRESSES("'10.0.0.2/24'") ", 'routes': [{'destination': 'default', 'source': '10.0.0.3'}]}",
		"parameters.routes[0].source: 10.0.0.3 is not in interface.addresses"},
	{"{" ADDRESSES("'10.0.0.2/24', 'fd00::0:2/64'") ", 'routes': [{'destination': 'default', 'source': '10.0.0.2'}, "
	 "{'destination': 'fd01::/64', 'source': 'fd00::2'}]}",
		NULL},
	{"{" ADDRESSES("'fd00::2/64'") ", 'routes': [{'destination': 'default', 'source': '10.0.0.3'}]}", NULL},
	{"{'routes': [{'destination': 'default', 'source': '10.0.0.3', 'gateway': '10.0.0.1'}]}", NULL},
	/* gateways */
	{"{" ADDRESSES("'10.0.0.2/24'") ", 'routes': [{'destination': 'default', 'gateway': '10.0.0.1'}]}", NULL},
	{"{" ADDRESSES("'10.0.0.2/24'") ", 'routes': [{'destination': '10.8.0.0/16'}, {'destination': 'default', 'gateway': "
	 "'10.0.1.1'}]}",
		"parameters.routes[1].gateway: 10.0.1.1 is in no subnet of the interface: correct it, or set onLink"},
	{"{" ADDRESSES("'10.0.0.2/24'") ", 'routes': [{'destination': 'default', 'gateway': '10.0.1.1', 'onLink': true}]}",
		NULL},
	{"{'interface': {'addressPool': 'lan', 'addresses': ['10.0.0.2/24']}, 'routes': [{'destination': 'default', "
	 "'gateway': '10.0.1.1'}]}",
		NULL},
	{"{" ADDRESSES("'10.0.0.2/24'") ", 'routes': [{'destination': '10.0.1.0/24'}, {'destination': 'default', 'gateway': "
	 "'10.0.1.1'}]}",
		NULL},
	{"{" ADDRESSES("'fd00::2/64'") ", 'routes': [{'destination': 'default', 'gateway': 'fe80::1'}]}", NULL},
	{"{" ADDRESSES("{'address': '10.0.0.2/32', 'peer': '10.9.0.1'}") ", 'routes': [{'destination': 'default', 'gateway': "
	 "'10.9.0.1'}]}",
		NULL},
	{"{" ADDRESSES("{'address': '10.0.0.2/24', 'noPrefixRoute': true}") ", 'routes': [{'destination': 'default', "
	 "'gateway': '10.0.0.1'}]}",
		"parameters.routes[0].gateway: 10.0.0.1 is in no subnet"},
};

START_TEST(test_together)
{
	json_t *object = tree_of(together[_i].object);
	struct err err = ERR_INIT;
	struct device_config c;
	int r;

	ck_assert_msg(parameters_read(object, &c, &err) == 0, "%s", err.message);
	r = parameters_check(&c, &err);
	if (together[_i].message)
		ck_assert_msg(r < 0 && strncmp(err.message, together[_i].message, strlen(together[_i].message)) == 0,
			"is: %s\nshould begin: %s", err.message, together[_i].message);
	else
		ck_assert_msg(r == 0, "%s: %s", together[_i].object, err.message);
	rec_fini(&rec_device_config, &c);
	json_decref(object);
}
END_TEST

#define IN_VRF(name, address) "{'interface': {'vrf': {'name': '" name "'}, 'addresses': ['" address "']}}"

/* Parameters of two devices in one pod; NULL: both are possible. */
static const struct {
	const char *a, *b, *message;
} pairs[] = {
	{"{}", "{" ADDRESSES("'10.0.0.2/24'") "}", NULL},
	{"{" ADDRESSES("'10.0.0.2/24'") "}", "{" ADDRESSES("'10.0.0.3/24'") "}", NULL},
	{"{" ADDRESSES("'10.0.0.2/24'") "}", "{" ADDRESSES("'10.0.0.2/32'") "}",
		"parameters.interface.addresses[0]: device b has 10.0.0.2/24 in the same pod, too"},
	{IN_VRF("red", "10.0.0.2/24"), IN_VRF("blue", "10.0.0.2/24"), NULL},
	{IN_VRF("red", "10.0.0.2/24"), "{" ADDRESSES("'10.0.0.2/24'") "}", NULL},
	{IN_VRF("red", "10.0.0.2/24"), IN_VRF("red", "10.0.0.2/24"), "parameters.interface.addresses[0]: device b"},
	{"{'interface': {'vrf': {'name': 'red', 'table': 1}}}", "{'interface': {'vrf': {'name': 'red', 'table': 2}}}",
		"parameters.interface.vrf.table: device b is in the same VRF red with another table"},
	{"{'interface': {'vrf': {'name': 'red', 'table': 1}}}", "{'interface': {'vrf': {'name': 'red', 'table': 1}}}", NULL},
};

START_TEST(test_pairs)
{
	struct device_config a, b;
	struct err err = ERR_INIT;
	int r;

	rec_of(&rec_device_config, pairs[_i].a, &a);
	rec_of(&rec_device_config, pairs[_i].b, &b);
	r = parameters_check_pair(&a, &b, "b", &err);
	if (pairs[_i].message)
		ck_assert_msg(r < 0 && strncmp(err.message, pairs[_i].message, strlen(pairs[_i].message)) == 0,
			"is: %s\nshould begin: %s", err.message, pairs[_i].message);
	else
		ck_assert_msg(r == 0, "%s", err.message);
	rec_fini(&rec_device_config, &a);
	rec_fini(&rec_device_config, &b);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("parameters");
	TCase *tc = tcase_create("parameters");

	tcase_add_loop_test(tc, test_accepted, 0, ARRAY_SIZE(accepted));
	tcase_add_loop_test(tc, test_refused, 0, ARRAY_SIZE(refused));
	tcase_add_loop_test(tc, test_unknown, 0, ARRAY_SIZE(unknown));
	tcase_add_loop_test(tc, test_together, 0, ARRAY_SIZE(together));
	tcase_add_loop_test(tc, test_pairs, 0, ARRAY_SIZE(pairs));
	suite_add_tcase(suite, tc);
	return unit_run(suite);
}
