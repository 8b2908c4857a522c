/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which network gets which device from Multus. A case is written as text: devices as "container resource id id", and the
 * result as "network=device". The facts are those of Multus' documentation and of its own test cases.
 */
#include <check.h>
#include <string.h>

#include "common/base/util.h"
#include "statctl/multus/answer.h"
#include "statctl/multus/assign.h"
#include "statctl/multus/claims.h"
#include "statctl/multus/delegate.h"
#include "tests/unit/records.h"
#include "tests/unit/unit.h"

#define UID "970a395d-bb3b-11e8-89df-408d5c537d23"

/* --- the pod's annotation --------------------------------------------------------------------- */

static const struct {
	const char *annotation, *selected; /* "namespace/name@interface=device" */
	const char *message;
} selections[] = {
	{"a", "ns/a", NULL},
	{"a,b", "ns/a ns/b", NULL},
	{" other/a@eth5 , b@x ", "other/a@eth5 ns/b@x", NULL},
	{"a,a", "ns/a ns/a", NULL},
	{"a@", "ns/a", NULL},
	{"a,,b", "", "network 2 (\"\"): names no network: there is a comma too many"},
	{"a,", "", "network 2 (\"\"): names no network"},
	{"x/y/z", "", "network 1 (\"x/y/z\"): has more than one slash"},
	{"a@b@c", "", "has more than one @"},
	{"b,Net_A", "", "network 2 (\"Net_A\"): \"Net_A\" is no name"},
	{"A/b", "", "\"A\" is no name"},
	{"a@aaaabbbbccccdddd", "", "cannot be the name of an interface"},
	{"[]", "", NULL},
	{"[{'name': 'a'}]", "ns/a", NULL},
	{"[{'name': 'a', 'namespace': 'x', 'interface': 'e1', 'mac': '02:00:00:00:00:01'}, {'name': 'b'}]", "x/a@e1 ns/b", NULL},
	{"[{'Name': 'a', 'interfaceRequest': 'old'}]", "ns/a@old", NULL},
	{"[{'name': 'a', 'deviceID': '0000:01:00.1'}]", "ns/a=0000:01:00.1", NULL},
	{"[{'name': 'a', 'namespace': null}]", "ns/a", NULL},
	{"{'name': 'a'}", "", "is JSON but no list"},
	{"[{'name': 'a'}, 'b']", "", "network 2: is not an object"},
	{"[{'namespace': 'a'}]", "", "network 1: has no name"},
	{"[{'name': 5}]", "", "network 1: name is not a text"},
	{"[{'name': 'a'},\n {'name': ]", "", "broken at line 2, column 11"},
	{"'a'", "", "is JSON but no list"},
	{"[null]", "", "network 1: is not an object"},
	/* white space of Unicode, such as the no-break space of a web page */
	{"a,\u00a0b\u3000@\u2003e1", "ns/a ns/b@e1", NULL},
	/* interfaces */
	{"a@e:1", "", "\"e:1\" cannot be the name of an interface"},
	{"a@..", "", "cannot be the name of an interface"},
	{"a@e\u00a0f", "", "cannot be the name of an interface"},
	{"a@aaaabbbbcccc.42", "ns/a@aaaabbbbcccc.42", NULL},
	{"[{'name': 'a', 'interface': 'aaaabbbbccccdddd'}]", "", "cannot be the name of an interface"},
	{"[{'name': 'a', 'interfaceRequest': 'e 1'}]", "", "cannot be the name of an interface"},
	{"[{'name': 'a.b', 'interface': 'e1', 'interfaceRequest': 'e 1'}]", "ns/a.b@e1", NULL},
	/* hardware addresses */
	{"[{'name': 'a', 'mac': '02-00-00-00-00-0A', 'infiniband-guid': '0200.0000.0000.0001'}]", "ns/a", NULL},
	{"[{'name': 'a', 'mac': '020000000001', 'infiniband-guid': ''}]", "ns/a", NULL},
	{"[{'name': 'a', 'mac': '02:00:00:00:01'}]", "", "mac: \"02:00:00:00:01\" is not a hardware address"},
	{"[{'name': 'a', 'mac': '02:00:00-00:00:01'}]", "", "is not a hardware address"},
	{"[{'name': 'a', 'mac': '02:00:00:00:00:01:'}]", "", "is not a hardware address"},
	{"[{'name': 'a', 'mac': '2:0:0:0:0:1'}]", "", "is not a hardware address"},
	{"[{'name': 'a', 'infiniband-guid': '0x0200000000000001'}]", "", "infiniband-guid: \"0x0200000000000001\" is not"},
	/* IP addresses */
	{"[{'name': 'a', 'ips': ['10.0.0.1', '10.0.0.2/24', 'fd00::1/128'], 'default-route': ['fd00::2']}]", "ns/a", NULL},
	{"[{'name': 'a', 'ips': '10.0.0.1/24'}]", "", "network 1: ips is not a list"},
	{"[{'name': 'a', 'ips': ['10.0.0.1', '10.0.0.1/33']}]", "", "ips: \"10.0.0.1/33\" is not an IP address"},
	{"[{'name': 'a', 'ips': ['10.0.0.01']}]", "", "is not an IP address"},
	{"[{'name': 'a', 'ips': ['10.0.0.1/']}]", "", "is not an IP address"},
	{"[{'name': 'a', 'ips': [null]}]", "", "is not an IP address"},
	{"[{'name': 'a', 'default-route': ['10.0.0.1/24']}]", "", "default-route: \"10.0.0.1/24\" is not an IP address"},
	{"[{'name': 'a', 'default-route': true}]", "", "default-route is not a list"},
	/* the types of the other members */
	{"[{'name': 'a', 'portMappings': [{'hostPort': 80}], 'bandwidth': {'egressRate': 5}, 'cni-args': null, 'x': 1}]", "ns/a", NULL},
	{"[{'name': 'a', 'portMappings': [{'hostPort': '80'}]}]", "", "portMappings[0].hostPort is not a whole number"},
	{"[{'name': 'a', 'bandwidth': {'egressRate': 1e6}}]", "", "bandwidth.egressRate is not a whole number"},
	{"[{'name': 'a', 'cni-args': ['x']}]", "", "cni-args is not an object"},
	{"[{'name': 'a', 'cni-args': {'x': 12345678901234567890, 'y': '\\u0000'}}]", "ns/a", NULL},
	/* a member twice */
	{"[{'name': 'a', 'name': null}]", "ns/a", NULL},
	{"[{'name': 'a', 'Name': 'b', 'name': 'c'}]", "ns/c", NULL},
	{"[{'name': 5, 'name': 'a'}]", "", "name is not a text"},
};

/* Single quotes stand for double ones. */
static char *json_of(const char *text)
{
	char *json = xstrdup(text);

	for (char *p = json; *p; p++)
		if (*p == '\'')
			*p = '"';
	return json;
}

START_TEST(annotation)
{
	cleanup_free char *text = json_of(selections[_i].annotation);
	cleanup_buf struct buf is = BUF_INIT;
	struct selections found = {};
	struct err err = ERR_INIT;
	int outcome = selections_parse(text, "ns", &found, &err);

	buf_puts(&is, "");
	for (size_t i = 0; i < found.n; i++) {
		const struct selection *s = &found.v[i];

		buf_printf(&is, "%s%s/%s%s%s%s%s", i ? " " : "", s->namespace, s->name, s->interface ? "@" : "",
			s->interface ? s->interface : "", s->device_id ? "=" : "", s->device_id ? s->device_id : "");
	}
	ck_assert_str_eq(is.data, selections[_i].selected);
	ck_assert_int_eq(outcome, selections[_i].message ? -1 : 0);
	if (selections[_i].message)
		ck_assert_msg(strstr(err.message, selections[_i].message) != NULL, "%s", err.message);
	selections_fini(&found);
}
END_TEST

START_TEST(too_many_networks)
{
	cleanup_buf struct buf text = BUF_INIT;
	struct selections found = {};
	struct err err;

	for (size_t i = 0; i <= MULTUS_MAX_NETWORKS; i++)
		buf_puts(&text, i ? ",a" : "a");
	ck_assert_int_eq(selections_parse(text.data, "ns", &found, &err), -1);
	ck_assert_uint_eq(found.n, 0);
	selections_fini(&found);
}
END_TEST

/* --- what the kubelet reports ----------------------------------------------------------------- */

static void assert_devices(const struct grants *g, const char *resource, const char *should)
{
	cleanup_buf struct buf is = BUF_INIT;

	buf_puts(&is, "");
	for (size_t i = 0; i < g->n; i++)
		if (strcmp(g->v[i].resource, resource) == 0)
			buf_printf(&is, "%s%s", is.len ? " " : "", g->v[i].id);
	ck_assert_str_eq(is.data, should);
}

#define ENTRY(container, ids)                                                                                          \
	"{'PodUID': '" UID "', 'ContainerName': '" container "', 'ResourceName': 'r', 'DeviceIDs': " ids ", 'AllocResp': ''}"

static const struct {
	const char *entries, *devices;
	enum multus_release release;
} checkpoints[] = {
	{"", "", MULTUS_NOW},
	{ENTRY("c1", "{'-1': ['0000:03:02.3', '0000:03:02.0']}"), "0000:03:02.0 0000:03:02.3", MULTUS_NOW},
	/* the example of the documentation */
	{ENTRY("appcntr1", "{'-1': ['0000:03:02.3', '0000:03:02.0']}") ", " ENTRY("appcntr2",
		 "{'-1': ['0000:03:02.5', '0000:03:02.1']}"),
		"0000:03:02.0 0000:03:02.3 0000:03:02.1 0000:03:02.5", MULTUS_NOW},
	/* the devices of one container on two NUMA nodes, and in two entries with another container's between */
	{ENTRY("c1", "{'1': ['4', '2'], '0': ['3', '1']}"), "1 2 3 4", MULTUS_NOW},
	{ENTRY("c1", "{'0': ['3']}") ", " ENTRY("c2", "{'0': ['2']}") ", " ENTRY("c1", "{'1': ['1']}"), "1 3 2", MULTUS_NOW},
	/* old kubelets */
	{ENTRY("c1", "['2', '1']"), "1 2", MULTUS_NOW},
	/* other releases */
	{ENTRY("c1", "{'0': ['4', '3']}") ", " ENTRY("c2", "{'0': ['2', '1']}"), "4 3 2 1", MULTUS_4_2},
	{ENTRY("c1", "{'0': ['4', '3']}") ", " ENTRY("c2", "{'0': ['2', '1']}"), "1 2 3 4", MULTUS_4_3},
	/* another pod's */
	{"{'PodUID': 'x', 'ContainerName': 'c1', 'ResourceName': 'r', 'DeviceIDs': {'0': ['1']}}", "", MULTUS_NOW},
};

START_TEST(checkpoint)
{
	cleanup_free char *text = xasprintf("{'Data': {'PodDeviceEntries': [%s]}, 'Checksum': 1}", checkpoints[_i].entries);
	cleanup_free char *json = json_of(text);
	struct grants found = {};
	struct err err = ERR_INIT;
	int outcome = grants_of_checkpoint(json, strlen(json), UID, checkpoints[_i].release, &found, &err);

	ck_assert_msg(outcome >= 0, "%s", err.message);
	ck_assert_int_eq(outcome, found.n == 0);
	assert_devices(&found, "r", checkpoints[_i].devices);
	grants_fini(&found);
}
END_TEST

static const struct {
	const char *entries, *devices;
	enum multus_release release;
	bool was_other;
} orders[] = {
	{ENTRY("c2", "['2', '1']") ", " ENTRY("c1", "['4', '3']"), "3 4 1 2", MULTUS_NOW, true},
	{ENTRY("c1", "['4', '3']") ", " ENTRY("c2", "['2', '1']"), "3 4 1 2", MULTUS_NOW, false},
	{ENTRY("c2", "['2', '1']") ", " ENTRY("c1", "['4', '3']") ", " ENTRY("init", "['5']"), "5 4 3 2 1", MULTUS_4_2, true},
	{ENTRY("c2", "['2', '1']") ", " ENTRY("c1", "['4', '3']"), "1 2 3 4", MULTUS_4_3, false},
	{ENTRY("other", "['1']") ", " ENTRY("c2", "['2']"), "2 1", MULTUS_NOW, true},
	{"", "", MULTUS_NOW, false},
};

START_TEST(order_of_the_pod)
{
	json_t *pod = tree_of("{'spec': {'initContainers': [{'name': 'init'}], 'containers': [{'name': 'c1'}, {'name': 'c2'}]}}");
	cleanup_free char *text = xasprintf("{'Data': {'PodDeviceEntries': [%s]}}", orders[_i].entries);
	cleanup_free char *json = json_of(text);
	struct grants found = {};
	struct err err;

	ck_assert_int_ge(grants_of_checkpoint(json, strlen(json), UID, orders[_i].release, &found, &err), 0);
	ck_assert_int_eq(grants_order(&found, pod, orders[_i].release), orders[_i].was_other);
	assert_devices(&found, "r", orders[_i].devices);
	grants_fini(&found);
	json_decref(pod);
}
END_TEST

static const struct {
	const char *text, *message;
} broken_checkpoints[] = {
	{"", "it is truncated"},
	{"{'Data': {'PodDeviceEntries': [{'PodUID': '970a", "ends at byte 47 in the middle: it is truncated"},
	{"{'Data': {'PodDeviceEntries': [", "it is truncated"},
	{"{'Data': }", "broken JSON at line 1, column 10"},
	{"[]", "has no object Data"},
	{"{}", "has no object Data"},
	{"{'Data': {'PodDeviceEntries': [" ENTRY("c1", "{'0': [7]}") "]}}", "a device ID of container c1 is not a text"},
};

START_TEST(broken_checkpoint)
{
	cleanup_free char *json = json_of(broken_checkpoints[_i].text);
	struct grants found = {};
	struct err err = ERR_INIT;

	ck_assert_int_eq(grants_of_checkpoint(json, strlen(json), UID, MULTUS_NOW, &found, &err), -1);
	ck_assert_msg(strstr(err.message, broken_checkpoints[_i].message) != NULL, "%s", err.message);
	grants_fini(&found);
}
END_TEST

START_TEST(no_entries)
{
	static const char text[] = "{\"Data\": {\"PodDeviceEntries\": null, \"RegisteredDevices\": {}}}";
	struct grants found = {};
	struct err err;

	ck_assert_int_eq(grants_of_checkpoint(text, strlen(text), UID, MULTUS_NOW, &found, &err), 1);
}
END_TEST

/* The answer for pod ns/p with a container c that has device 7 of resource r, and a field 9 that we do not know. */
static const char answer_bytes[] = "\x0a\x17\x0a\x01p\x12\x02ns\x1a\x0c\x0a\x01"
				   "c\x12\x07\x0a\x01r\x12\x02\x37\x38\x48\x01";

START_TEST(answers)
{
	static const char json[] = "{\"podResources\": {\"name\": \"p\", \"namespace\": \"ns\", \"containers\": [{\"name\": \"c\", "
				   "\"devices\": [{\"resourceName\": \"r\", \"deviceIds\": [\"78\"]}]}]}}";
	cleanup_buf struct buf framed = BUF_INIT;
	const struct {
		const char *bytes;
		size_t len;
	} forms[] = {{answer_bytes, sizeof(answer_bytes) - 1}, {json, strlen(json)}, {NULL, 0}};

	buf_put(&framed, "\0\0\0\0", 4);
	buf_put(&framed, &(char){sizeof(answer_bytes) - 1}, 1);
	buf_put(&framed, answer_bytes, sizeof(answer_bytes) - 1);
	for (size_t i = 0; i < ARRAY_SIZE(forms); i++) {
		struct grants found = {};
		struct err err = ERR_INIT;
		json_t *pods = answer_decode(forms[i].bytes ? forms[i].bytes : framed.data,
			forms[i].bytes ? forms[i].len : framed.len, &err);

		ck_assert_msg(pods != NULL, "%s", err.message);
		ck_assert_int_eq(grants_of_answer(pods, "ns", "p", MULTUS_NOW, &found, &err), 0);
		assert_devices(&found, "r", "78");
		ck_assert_str_eq(found.v[0].container, "c");
		ck_assert_int_eq(grants_of_answer(pods, "ns", "q", MULTUS_NOW, &found, &err), 1);
		ck_assert_int_eq(grants_of_answer(pods, "other", "p", MULTUS_NOW, &found, &err), 1);
		grants_fini(&found);
		json_decref(pods);
	}
}
END_TEST

START_TEST(broken_answers)
{
	static const struct {
		const char *bytes;
		size_t len;
		const char *message;
	} rows[] = {
		{answer_bytes, sizeof(answer_bytes) - 4, "is no answer of the pod-resources API"},
		{"\0\0\0\0\x05x", 6, "is not complete"},
		{"\0", 1, "is not complete"},
		{"{\"podResources\": [", 18, "broken JSON at line 1"},
	};
	struct err err = ERR_INIT;
	char *large;

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		ck_assert_ptr_null(answer_decode(rows[i].bytes, rows[i].len, &err));
		ck_assert_msg(strstr(err.message, rows[i].message) != NULL, "%s", err.message);
	}
	large = xcalloc(ANSWER_MAX_BYTES + 6, 1);
	ck_assert_ptr_null(answer_decode(large, ANSWER_MAX_BYTES + 6, &err));
	ck_assert_msg(strstr(err.message, "larger than 16 MiB") != NULL, "%s", err.message);
	free(large);
}
END_TEST

/* What releases before September 2026 make of claims: the text behind = of each CDI device. */
START_TEST(cdi_devices)
{
	json_t *pods = tree_of(
		"[{'name': 'p', 'namespace': 'ns', 'containers': [{'name': 'c', 'dynamicResources': [{'className': 'vf', "
		"'claimName': 'nic', 'claimResources': [{'cdiDevices': [{'name': 'v/c=0000:01:00.1'}, {'name': 'v/c=meta'}, "
		"{'name': 'a=b=c'}, {'name': 'none'}]}]}]}]}]");
	const struct {
		enum multus_release release;
		const char *resource, *devices;
	} rows[] = {
		{MULTUS_4_1, "vf", "0000:01:00.1 meta"},
		{MULTUS_4_2, "nic", "0000:01:00.1 meta"},
		{MULTUS_4_3, "nic", "0000:01:00.1 meta"},
		{MULTUS_NOW, "nic", ""},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct grants found = {};
		struct err err;

		ck_assert_int_eq(grants_of_answer(pods, "ns", "p", rows[i].release, &found, &err), 0);
		assert_devices(&found, rows[i].resource, rows[i].devices);
		grants_fini(&found);
	}
	json_decref(pods);
}
END_TEST

/* --- the plugin's configuration --------------------------------------------------------------- */

#define ID     "0000:03:02.3"
#define DEVICE "'deviceID': '" ID "', 'pciBusID': '" ID "'"

static const struct {
	const char *config, *result;
	const char *message;
} configs[] = {
	{"{'name': 'n', 'type': 'sriov'}", "{'name': 'n', 'type': 'sriov', " DEVICE "}", NULL},
	/* what is there stays as it is: order, white space, numbers, escapes */
	{" {'type':'sriov' ,'vlan':1e2,'x':12345678901234567890, 'y':'\\u00e9<\\/' ,'name':'n'  }\n",
		"{'type':'sriov' ,'vlan':1e2,'x':12345678901234567890, 'y':'\\u00e9<\\/' ,'name':'n', " DEVICE "  }", NULL},
	{"{\n  'type': 'sriov',\n  'name': 'n'\n}",
		"{\n  'type': 'sriov',\n  'name': 'n',\n  'deviceID': '" ID "',\n  'pciBusID': '" ID "'\n}", NULL},
	/* what it had is replaced */
	{"{'deviceID':'old','type':'host-device','name':'n','pciBusID':[{'deviceID':1}]}",
		"{'deviceID':'" ID "','type':'host-device','name':'n','pciBusID':'" ID "'}", NULL},
	/* each plugin of a list */
	{"{'name':'n','plugins':[{'type':'sriov','ipam':{'type':'static'}}, {'type':'other-cni'}],'x':1}",
		"{'name':'n','plugins':[{'type':'sriov','ipam':{'type':'static'}, " DEVICE "}, {'type':'other-cni', " DEVICE
		"}],'x':1}",
		NULL},
	{"{'type': '', 'plugins': [{'type': 'sriov'}], 'name': 'n'}",
		"{'type': '', 'plugins': [{'type': 'sriov', " DEVICE "}], 'name': 'n'}", NULL},
	/* the network's name */
	{"{'type': 'sriov'}", "{'type': 'sriov', 'name': 'net', " DEVICE "}", NULL},
	{"{'name': '', 'type': 'sriov'}", "{'name': 'net', 'type': 'sriov', " DEVICE "}", NULL},
	{"{}", NULL, "has neither a type nor a list of plugins"},
	{"{'plugins': {}}", NULL, "has neither a type nor a list of plugins"},
	{"{'plugins': []}", NULL, "plugins is empty"},
	{"{'plugins': [{}]}", NULL, "plugins[0] has no type"},
	{"{'plugins': [{'type': 'a'}, 5]}", NULL, "plugins[1] is not an object"},
	{"[]", NULL, "is not a JSON object"},
	{"{'type': 'sriov',\n 'name': }", NULL, "is broken JSON at line 2, column 10"},
	{"{'type': 'sriov'} x", NULL, "is broken JSON"},
	/* what the CNI library checks */
	{"{'Type': 'sriov', 'name': 'N_1.a', 'ipam': null}", "{'Type': 'sriov', 'name': 'N_1.a', 'ipam': null, " DEVICE "}", NULL},
	{"{'plugins': [{'type': 'a'}, {'mtu': 1}]}", NULL, "plugins[1] has no type"},
	{"{'type': '/opt/cni/bin/sriov'}", NULL, "has a path as its type"},
	{"{'type': 'sriov', 'name': 'my net'}", NULL, "has the name \"my net\""},
	{"{'type': 'sriov', 'name': '_n'}", NULL, "has the name \"_n\""},
	{"{'type': 'sriov', 'name': null}", NULL, "name is not a text"},
	{"{'type': 'sriov', 'cniVersion': 1.0}", NULL, "cniVersion is not a text"},
	{"{'type': 'sriov', 'ipam': 'dhcp'}", NULL, "ipam is not an object"},
	{"{'type': 'sriov', 'capabilities': {'mac': 'true'}}", NULL, "capabilities.mac is not true or false"},
	{"{'plugins': [{'type': 'a', 'dns': {'nameservers': '10.0.0.1'}}]}", NULL, "plugins[0].dns.nameservers is not a list"},
	{"{'plugins': [{'type': 'a'}], 'disableCheck': 'true'}", NULL, "disableCheck is not true or false"},
	{"{'plugins': [{'type': 'a'}], 'cniVersion': null}", NULL, "cniVersion is null"},
};

START_TEST(config)
{
	cleanup_free char *text = json_of(configs[_i].config), *should = json_of(configs[_i].result ? configs[_i].result : "");
	cleanup_buf struct buf is = BUF_INIT;
	struct err err = ERR_INIT;
	int outcome = delegate_config(text, "net", ID, &is, &err);

	ck_assert_int_eq(outcome, configs[_i].message ? -1 : 0);
	if (configs[_i].message)
		ck_assert_msg(strstr(err.message, configs[_i].message) != NULL, "%s", err.message);
	else
		ck_assert_str_eq(is.data, should);
}
END_TEST

START_TEST(config_without_device)
{
	static const char text[] = "{ \"type\":\"sriov\",\"name\":\"n\", \"deviceID\" : \"own\" }";
	cleanup_buf struct buf is = BUF_INIT;
	struct err err;

	ck_assert_int_eq(delegate_config(text, "net", NULL, &is, &err), 0);
	ck_assert_str_eq(is.data, text);
}
END_TEST

/* --- the assignment --------------------------------------------------------------------------- */

/* The definitions for all cases: a and b have resource x/vf, c has y/vf, plain has none. */
static const char definitions[] =
	"[{'metadata': {'name': 'a', 'annotations': {'k8s.v1.cni.cncf.io/resourceName': 'x/vf'}}, "
	"'spec': {'config': '{\\'type\\': \\'host-device\\'}'}},"
	"{'metadata': {'name': 'b', 'annotations': {'k8s.v1.cni.cncf.io/resourceName': 'x/vf'}}, "
	"'spec': {'config': '{\\'type\\': \\'sriov\\'}'}},"
	"{'metadata': {'name': 'c', 'annotations': {'k8s.v1.cni.cncf.io/resourceName': 'y/vf'}}, "
	"'spec': {'config': '{\\'type\\': \\'host-device\\'}'}},"
	"{'metadata': {'name': 'd', 'namespace': 'kube-system', 'annotations': {'k8s.v1.cni.cncf.io/resourceName': 'x/vf'}}, "
	"'spec': {'config': '{\\'type\\': \\'host-device\\'}'}},"
	"{'metadata': {'name': 'plain'}, 'spec': {'config': '{\\'type\\': \\'bridge\\'}'}},"
	"{'metadata': {'name': 'lost'}, 'spec': {'config': '{\\'type\\': \\'sriov\\'}'}},"
	"{'metadata': {'name': 'args'}, 'spec': {'config': '{\\'plugins\\': [{\\'type\\': \\'x\\', \\'args\\': {\\'cni\\': null}}]}'}},"
	"{'metadata': {'name': 'file'}, 'spec': {}},"
	"{'metadata': {'name': 'broken'}, 'spec': {'config': '{'}}]";

/* Claims: one has a device of x/vf, two has two, and so on by their names. */
#define RESULT(request, device) "{'request': '" request "', 'driver': 'd', 'pool': 'p', 'device': '" device "'}"
#define CLAIM(name, results)    "{'metadata': {'name': '" name "'}, 'status': {'allocation': {'devices': {'results': [" results "]}}}}"
static const char claims[] = "[" CLAIM("one", RESULT("r", "vf1")) "," CLAIM("two", RESULT("r", "vf3") "," RESULT("r", "vf2")) ","
	CLAIM("mixed", RESULT("r", "gpu") "," RESULT("s", "vf1")) "," CLAIM("gpu", RESULT("r", "gpu")) ","
	CLAIM("moved", RESULT("r", "gone")) "," CLAIM("no-id", RESULT("r", "no-id")) "," CLAIM("no-name", RESULT("r", "no-name")) ","
	CLAIM("number", RESULT("r", "number")) "," CLAIM("shared", RESULT("r", "shared")) ","
	CLAIM("both", RESULT("r", "vf1") "," RESULT("s", "vfy"))
	",{'metadata': {'name': 'waiting'}, 'status': {}}]";

#define ATTRIBUTES(id, name) "'attributes': {'k8s.cni.cncf.io/deviceID': " id ", 'k8s.cni.cncf.io/resourceName': " name "}"
static const char slices[] =
	"[{'metadata': {'name': 's1'}, 'spec': {'nodeName': 'n1', 'driver': 'd', 'pool': {'name': 'p'}, 'devices': ["
	"{'name': 'vf1', " ATTRIBUTES("{'string': 'id1'}", "{'string': 'x/vf'}") "}, {'name': 'gpu', 'attributes': {}},"
	"{'name': 'no-id', 'attributes': {'k8s.cni.cncf.io/resourceName': {'string': 'x/vf'}}},"
	"{'name': 'no-name', 'attributes': {'k8s.cni.cncf.io/deviceID': {'string': 'id7'}}},"
	"{'name': 'number', " ATTRIBUTES("{'int': 7}", "{'string': 'x/vf'}") "}]}},"
	"{'metadata': {'name': 's2'}, 'spec': {'nodeName': 'n1', 'driver': 'd', 'pool': {'name': 'p'}, 'devices': ["
	"{'name': 'vf2', " ATTRIBUTES("{'string': 'id2'}", "{'string': 'x/vf'}") "},"
	"{'name': 'vf3', " ATTRIBUTES("{'string': 'id3'}", "{'string': 'x/vf'}") "},"
	"{'name': 'vfy', " ATTRIBUTES("{'string': 'idy'}", "{'string': 'y/vf'}") "}]}},"
	"{'metadata': {'name': 's3'}, 'spec': {'allNodes': true, 'driver': 'd', 'pool': {'name': 'p'}, 'devices': ["
	"{'name': 'shared', " ATTRIBUTES("{'string': 'id9'}", "{'string': 'x/vf'}") "}]}},"
	"{'metadata': {'name': 's4'}, 'spec': {'nodeName': 'n2', 'driver': 'd', 'pool': {'name': 'p'}, 'devices': ["
	"{'name': 'vf1', " ATTRIBUTES("{'string': 'other'}", "{'string': 'x/vf'}") "}]}}]";

#define FROM_TEMPLATE(...)   "'status': {'resourceClaimStatuses': [" __VA_ARGS__ "]}"
#define OF(name)             "{'name': 'n', 'resourceClaimName': '" name "'}"
#define MAPPING(request, resource) "{'containerName': 'c1', 'requestName': '" request "', 'resourceName': '" resource "'}"
#define EXTENDED(claim, ...) "'status': {'extendedResourceClaimStatus': {'resourceClaimName': '" claim "', 'requestMappings': [" __VA_ARGS__ "]}}"

static const struct {
	const char *what;
	const char *networks;
	const char *kubelet;  /* "container resource id id;..." */
	const char *of_pod;   /* more members of the pod; NULL: none */
	const char *assigned; /* the devices in the order of the networks, - for none */
	enum finding_level worst;
	const char *finding;  /* part of one; NULL: there is none */
} cases[] = {
	{"one network", "a", "c1 x/vf 1", NULL, "1", FINDING_NOTE, NULL},
	{"more networks than devices", "a,c,a", "c1 x/vf 1;c1 y/vf 2", NULL, "1 2 -", FINDING_PROBLEM,
		"the pod has 1 of x/vf, and the networks before it take all"},
	{"a plugin that needs a device", "b", "", NULL, "-", FINDING_FATAL,
		"gets no device, which its plugin needs: the pod has none of x/vf"},
	{"more devices than networks", "a", "c1 x/vf 1 2", NULL, "1", FINDING_NOTE, "device 2 of x/vf is in no network"},
	{"devices that no network wants", "a", "c1 x/vf 1;c1 gpu/gpu 2", NULL, "1", FINDING_NOTE, NULL},
	{"a definition without annotation", "plain,a", "c1 x/vf 1", NULL, "- 1", FINDING_NOTE, NULL},
	{"one that needs a device all the same", "lost", "c1 x/vf 1", NULL, "-", FINDING_FATAL,
		"the NetworkAttachmentDefinition names no resource"},
	{"two definitions with one resource", "b,a", "c1 x/vf 2;c2 x/vf 1", NULL, "2 1", FINDING_NOTE, NULL},
	{"a network twice", "a,a", "c1 x/vf 1 2", NULL, "1 2", FINDING_NOTE, "is named 2 times"},
	{"an interface twice", "a@e1,b@e1", "c1 x/vf 1 2", NULL, "1 2", FINDING_FATAL, "gets interface e1, as network 1 of the pod does"},
	{"device plugin and claim", "a,a,b", "c1 x/vf 9 8", FROM_TEMPLATE(OF("one")), "8 9 id1", FINDING_NOTE, "is named 2 times"},
	{"a container without the resource", "a,b", "c1 x/vf 3;c2 z/z 1;c3 x/vf 2", NULL, "3 2", FINDING_NOTE, NULL},
	{"an init container's device again", "a,b", "init x/vf 1;c1 x/vf 1", "'spec': {'initContainers': [{'name': 'init'}]}", "1 1",
		FINDING_PROBLEM, "init container init shares device 1 with container c1"},
	{"a device of two containers", "a,b", "c1 x/vf 1;c2 x/vf 1", NULL, "1 1", FINDING_PROBLEM,
		"it is assigned to container c1 and container c2"},
	{"a device of two claims", "a,b", "", FROM_TEMPLATE(OF("one") "," OF("mixed")), "id1 id1", FINDING_PROBLEM,
		"the pod has it twice, from claim one and from claim mixed"},
	{"a device of two NUMA nodes", "a,b", "c1 x/vf 1 1", NULL, "1 1", FINDING_PROBLEM,
		"the kubelet lists a device once for each of its NUMA nodes"},
	{"a claim from a template", "a", "", FROM_TEMPLATE(OF("one")), "id1", FINDING_NOTE, NULL},
	{"the order of the allocation", "a,b", "", FROM_TEMPLATE(OF("two")), "id3 id2", FINDING_NOTE, NULL},
	{"two resources", "c,a", "", FROM_TEMPLATE(OF("both")), "idy id1", FINDING_NOTE, NULL},
	{"a claim that the pod names itself", "a", "", "'spec': {'nodeName': 'n1', 'resourceClaims': [{'name': 'n', 'resourceClaimName': 'one'}]}",
		"-", FINDING_PROBLEM, "Multus sees only claims that are made from a template"},
	{"a slice of all nodes", "a", "", FROM_TEMPLATE(OF("shared")), "-", FINDING_PROBLEM,
		"device shared is in ResourceSlice s3, which is not for the pod's node alone"},
	{"a device that was removed", "a", "", FROM_TEMPLATE(OF("moved")), "-", FINDING_PROBLEM,
		"device gone is in no ResourceSlice of the pod's node"},
	{"no device ID", "a", "", FROM_TEMPLATE(OF("no-id")), "-", FINDING_PROBLEM,
		"device no-id has no attribute k8s.cni.cncf.io/deviceID that is a string"},
	{"no resource name", "a", "", FROM_TEMPLATE(OF("no-name")), "-", FINDING_PROBLEM,
		"device no-name has no attribute k8s.cni.cncf.io/resourceName that is a string"},
	{"an attribute that is a number", "a", "", FROM_TEMPLATE(OF("number")), "-", FINDING_PROBLEM,
		"device number has no attribute k8s.cni.cncf.io/deviceID that is a string"},
	{"a GPU in the same claim", "a", "", FROM_TEMPLATE(OF("mixed")), "id1", FINDING_NOTE, NULL},
	{"a GPU's claim", "a", "c1 x/vf 1", FROM_TEMPLATE(OF("gpu")), "1", FINDING_NOTE, NULL},
	{"a claim that is not needed", "a", "c1 x/vf 1", FROM_TEMPLATE("{'name': 'n'}"), "1", FINDING_NOTE, NULL},
	{"a claim that does not exist", "a", "c1 x/vf 1", FROM_TEMPLATE(OF("missing")), "-", FINDING_FATAL,
		"does not exist"},
	{"a claim that is not allocated", "a", "", FROM_TEMPLATE(OF("waiting")), "-", FINDING_FATAL,
		"has no allocated devices"},
	{"claims of a pod without devices", "plain", "", FROM_TEMPLATE(OF("missing")), "-", FINDING_NOTE, NULL},
	{"an extended resource", "a", "", EXTENDED("one", MAPPING("r", "x/vf")), "id1", FINDING_NOTE, NULL},
	{"two of them", "a,c", "", EXTENDED("both", MAPPING("r", "x/vf") "," MAPPING("s", "y/vf")), "id1 idy", FINDING_NOTE, NULL},
	{"a request for two", "a,b", "", EXTENDED("two", MAPPING("r", "x/vf")), "id3 id2", FINDING_NOTE, NULL},
	{"another name than the device's", "a", "", EXTENDED("one", MAPPING("r", "z/vf")), "-", FINDING_FATAL,
		"has \"x/vf\" in its attribute k8s.cni.cncf.io/resourceName, but the container asks for z/vf"},
	{"an unknown request", "a", "", EXTENDED("one", MAPPING("q", "x/vf")), "-", FINDING_FATAL, "has no device for request q"},
	{"an extended resource without attributes", "a", "", EXTENDED("gpu", MAPPING("r", "x/vf")), "-", FINDING_FATAL,
		"device gpu has no attribute"},
	{"no such definition", "a,nothing", "c1 x/vf 1", NULL, "1 -", FINDING_FATAL, "there is no such NetworkAttachmentDefinition"},
	{"a broken definition", "broken", "", NULL, "-", FINDING_FATAL, "spec.config is broken JSON at line 1, column 1"},
	{"a configuration on the node", "file", "", NULL, "-", FINDING_NOTE, "is in a file of the node"},
	{"a broken annotation", "a,,a", "c1 x/vf 1", NULL, "", FINDING_FATAL,
		"annotation k8s.v1.cni.cncf.io/networks: network 2 (\"\"): names no network"},
	{"no annotation", "", "", NULL, "", FINDING_NOTE, "has no annotation k8s.v1.cni.cncf.io/networks"},
	{"a device in the annotation", "[{'name': 'a', 'deviceID': '5'}, {'name': 'b', 'deviceID': '6'}]", "c1 x/vf 1", NULL, "1 -",
		FINDING_PROBLEM, "Multus ignores the deviceID 5"},
	{"an empty list", "[]", "", NULL, "", FINDING_NOTE, "has no network in its annotation"},
	{"the interface of the cluster's network", "plain@eth0", "", NULL, "-", FINDING_FATAL, "gets interface eth0, which the pod has already"},
	{"the loopback interface", "plain@lo", "", NULL, "-", FINDING_FATAL, "gets interface lo, which the pod has already"},
	{"a gateway for each family", "[{'name': 'plain', 'default-route': ['10.0.0.1', 'fd00::1']}]", "", NULL, "-", FINDING_NOTE, NULL},
	{"two gateways", "[{'name': 'plain', 'default-route': ['10.0.0.1']}, {'name': 'a', 'default-route': ['::ffff:10.0.1.1']}]",
		"c1 x/vf 1", NULL, "- 1", FINDING_FATAL, "has 2 IPv4 gateways in default-route"},
	{"cni-args", "[{'name': 'plain', 'cni-args': {}}, {'name': 'args'}]", "", NULL, "- -", FINDING_NOTE, NULL},
	{"cni-args without a place", "[{'name': 'args', 'cni-args': {}}]", "", NULL, "-", FINDING_FATAL, "args or args.cni that is not an object"},
};

/* Adds "container resource id id;..." as the kubelet's answer has it. */
static void add_kubelet(const char *text, struct grants *ret)
{
	json_t *containers = json_array(), *pods = json_pack("[{ss ss so}]", "name", "p", "namespace", "ns", "containers", containers);
	cleanup_free char *copy = xstrdup(text);
	char *next = copy, *entry;
	struct err err;

	while ((entry = strsep(&next, ";"))) {
		char *container = strsep(&entry, " "), *resource = strsep(&entry, " "), *id;
		json_t *ids = json_array();

		while (resource && (id = strsep(&entry, " ")))
			(void)json_array_append_new(ids, json_string(id));
		(void)json_array_append_new(containers,
			json_pack("{ss s[{ss so}]}", "name", container, "devices", "resourceName", resource ? resource : "",
				"deviceIds", ids));
	}
	ck_assert_int_eq(grants_of_answer(pods, "ns", "p", MULTUS_NOW, ret, &err), 0);
	json_decref(pods);
}

/* All names are in namespace default; kube-system has d. */
static json_t *pod_with(const char *networks, const char *default_network, const char *more)
{
	json_t *pod = json_pack("{s{ss ss ss s{}} s{ss}}", "metadata", "name", "p", "namespace", "default", "uid", UID,
		"annotations", "spec", "nodeName", "n1");
	json_t *annotations = json_object_get(json_object_get(pod, "metadata"), "annotations");
	cleanup_free char *json = json_of(networks), *text = more ? xasprintf("{%s}", more) : NULL;

	if (*networks)
		(void)json_object_set_new(annotations, MULTUS_NETWORKS, json_string(json));
	if (default_network)
		(void)json_object_set_new(annotations, MULTUS_DEFAULT, json_string(default_network));
	if (more) {
		json_t *tree = tree_of(text);

		(void)json_object_update(pod, tree);
		json_decref(tree);
	}
	return pod;
}

/* A text in a text has its quotes escaped. */
static void run(json_t *pod, const char *kubelet, struct assignment *ret)
{
	struct grants grants = {};
	struct assign_input in = {
		.pod = pod,
		.definitions = tree_of(definitions),
		.claims = tree_of(claims),
		.slices = tree_of(slices),
		.kubelet = &grants,
	};

	if (*kubelet)
		add_kubelet(kubelet, &grants);
	assign(&in, ret);
	json_decref((json_t *)(uintptr_t)in.definitions);
	json_decref((json_t *)(uintptr_t)in.claims);
	json_decref((json_t *)(uintptr_t)in.slices);
	grants_fini(&grants);
}

static void assert_assigned(const struct assignment *a, const char *should)
{
	cleanup_buf struct buf is = BUF_INIT;

	buf_puts(&is, "");
	for (size_t i = 0; i < a->n; i++)
		buf_printf(&is, "%s%s", i ? " " : "", a->v[i].device ? a->v[i].device->id : "-");
	ck_assert_str_eq(is.data, should);
}

static bool has_finding(const struct assignment *a, const char *text)
{
	for (size_t i = 0; i < a->findings.n; i++)
		if (strstr(a->findings.v[i].text, text))
			return true;
	return false;
}

START_TEST(assignments)
{
	json_t *pod = pod_with(cases[_i].networks, NULL, cases[_i].of_pod);
	struct assignment a;

	run(pod, cases[_i].kubelet, &a);
	assert_assigned(&a, cases[_i].assigned);
	ck_assert_msg(findings_worst(&a.findings) == cases[_i].worst, "%s: %s", cases[_i].what,
		a.findings.n ? a.findings.v[0].text : "nothing is found");
	if (cases[_i].finding)
		ck_assert_msg(has_finding(&a, cases[_i].finding), "%s: %s", cases[_i].what,
			a.findings.n ? a.findings.v[0].text : "nothing is found");
	else
		ck_assert_msg(a.findings.n == 0, "%s: %s", cases[_i].what, a.findings.v[0].text);
	/* each problem has a way out */
	for (size_t i = 0; i < a.findings.n; i++)
		ck_assert(a.findings.v[i].level == FINDING_NOTE || a.findings.v[i].remedy);
	assignment_fini(&a);
	json_decref(pod);
}
END_TEST

/* A Multus that reads the checkpoint can see the init container first, and then more devices do not help. */
START_TEST(init_container_first)
{
	json_t *pod = pod_with("a,b", NULL, "'spec': {'initContainers': [{'name': 'init'}]}");
	struct assignment a;

	run(pod, "init x/vf 1;c1 x/vf 1 2", &a);
	assert_assigned(&a, "1 1");
	ck_assert_str_eq(a.findings.v[0].remedy,
		"remove the resource from the init container, which has the pod's networks without it");
	ck_assert_uint_eq(a.findings.n, 1);
	assignment_fini(&a);
	json_decref(pod);
}
END_TEST

/* Its device is counted apart, so another network gets it, too. */
START_TEST(default_network)
{
	json_t *pod = pod_with("a,c", "d", NULL);
	struct assignment a;

	run(pod, "c1 x/vf 1 2;c1 y/vf 3", &a);
	assert_assigned(&a, "1 1 3");
	ck_assert_str_eq(a.v[0].interface, "eth0");
	ck_assert_str_eq(a.v[1].interface, "net1");
	ck_assert(has_finding(&a, "gets device 1, as the default network kube-system/d does"));
	assignment_fini(&a);
	json_decref(pod);
}
END_TEST

static const struct {
	const char *annotation, *finding;
} broken_defaults[] = {
	{"d,d", "has more than one network"},
	{"", "names no network"},
	{"[]", "names no network"},
};

START_TEST(broken_default_network)
{
	json_t *pod = pod_with("", broken_defaults[_i].annotation, NULL);
	struct assignment a;

	run(pod, "", &a);
	ck_assert(has_finding(&a, broken_defaults[_i].finding));
	ck_assert_int_eq(findings_worst(&a.findings), FINDING_FATAL);
	assignment_fini(&a);
	json_decref(pod);
}
END_TEST

/* The default network can have another interface than eth0, which is then free. */
START_TEST(default_interface)
{
	json_t *pod = pod_with("plain@eth0", "d@e1", NULL);
	struct assignment a;

	run(pod, "c1 x/vf 1", &a);
	ck_assert_str_eq(a.v[0].interface, "e1");
	ck_assert_uint_eq(a.findings.n, 0);
	assignment_fini(&a);
	json_decref(pod);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("multus");
	TCase *inputs = tcase_create("inputs"), *results = tcase_create("results");

	tcase_add_loop_test(inputs, annotation, 0, ARRAY_SIZE(selections));
	tcase_add_test(inputs, too_many_networks);
	tcase_add_loop_test(inputs, checkpoint, 0, ARRAY_SIZE(checkpoints));
	tcase_add_loop_test(inputs, order_of_the_pod, 0, ARRAY_SIZE(orders));
	tcase_add_loop_test(inputs, broken_checkpoint, 0, ARRAY_SIZE(broken_checkpoints));
	tcase_add_test(inputs, no_entries);
	tcase_add_test(inputs, answers);
	tcase_add_test(inputs, broken_answers);
	tcase_add_test(inputs, cdi_devices);
	suite_add_tcase(suite, inputs);
	tcase_add_loop_test(results, config, 0, ARRAY_SIZE(configs));
	tcase_add_test(results, config_without_device);
	tcase_add_loop_test(results, assignments, 0, ARRAY_SIZE(cases));
	tcase_add_test(results, init_container_first);
	tcase_add_test(results, default_network);
	tcase_add_loop_test(results, broken_default_network, 0, ARRAY_SIZE(broken_defaults));
	tcase_add_test(results, default_interface);
	suite_add_tcase(suite, results);
	return unit_run(suite);
}
