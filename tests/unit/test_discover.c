/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The inventory of virtual functions and the kernel's events, on a sysfs made of files: which
 * events cost a new look, which links are reported as appeared, and what is offered of a
 * function that cannot be seen. The kernel's events come through a socket pair.
 */
#include <check.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/manager/inventory/prepared.h"
#include "dmgr-sriov/inventory/discover.h"
#include "dmgr-sriov/inventory/events.h"
#include "dmgr-sriov/inventory/scan.h"
#include "dmgr-sriov/inventory/seen.h"
#include "dmgr-sriov/sandbox.h"
#include "dmgr-sriov/sriov.h"
#include "dmgr-sriov/state/state.h"
#include "draplugind/tree.h"
#include "tests/unit/records.h"
#include "tests/unit/unit.h"

#define PF      "0000:01:00.0"
#define VF0     "0000:01:10.0"
#define VF1     "0000:01:10.2"
#define DEV0    "0000-01-10-0"
#define DEV1    "0000-01-10-2"
#define DEVICES "bus/pci/devices/"

static struct {
	char top[40];
	int events; /* the kernel's end */
	struct sriov s;
	struct device_list found;
	struct strlist appeared;
	struct err err;
} t;

/* --- a sysfs ------------------------------------------------------------------------------ */

static void put_dir(const char *path)
{
	cleanup_free char *part = xstrdup(path);

	for (char *slash = strchr(part, '/'); slash; slash = strchr(slash + 1, '/')) {
		*slash = '\0';
		(void)mkdirat(t.s.sys_fd, part, 0755);
		*slash = '/';
	}
	(void)mkdirat(t.s.sys_fd, path, 0755);
}

static void put(const char *addr, const char *name, const char *text)
{
	cleanup_free char *path = xasprintf(DEVICES "%s/%s", addr, name);
	cleanup_close int fd = openat(
		t.s.sys_fd, path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);

	ck_assert_msg(fd >= 0, "%s", path);
	ck_assert_int_eq(write(fd, text, strlen(text)), (ssize_t)strlen(text));
}

static void put_link(const char *addr, const char *name, const char *target)
{
	cleanup_free char *path = xasprintf(DEVICES "%s/%s", addr, name);

	ck_assert_int_eq(symlinkat(target, t.s.sys_fd, path), 0);
}

static void drop(const char *addr, const char *name, int flags)
{
	cleanup_free char *path = xasprintf(DEVICES "%s/%s", addr, name);

	ck_assert_msg(unlinkat(t.s.sys_fd, path, flags) == 0, "%s", path);
}

static void put_net(const char *addr, const char *if_name)
{
	cleanup_free char *path = xasprintf(DEVICES "%s/net/%s", addr, if_name);

	put_dir(path);
}

static void drop_net(const char *addr, const char *if_name)
{
	cleanup_free char *name = xasprintf("net/%s", if_name);

	drop(addr, name, AT_REMOVEDIR);
}

static void rename_net(const char *addr, const char *from, const char *to)
{
	drop_net(addr, from);
	put_net(addr, to);
}

static void put_vf(unsigned id, const char *addr, const char *driver, const char *if_name)
{
	cleanup_free char *dir = xasprintf(DEVICES "%s", addr);
	cleanup_free char *bound = xasprintf("../../drivers/%s", driver);
	cleanup_free char *virtfn = xasprintf("virtfn%u", id);
	cleanup_free char *target = xasprintf("../%s", addr);

	put_dir(dir);
	put(addr, "class", "0x020000\n");
	put(addr, "vendor", "0x8086\n");
	put(addr, "device", "0x10ca\n");
	put_link(addr, "physfn", "../" PF);
	put_link(addr, "driver", bound);
	put_link(PF, virtfn, target);
	if (if_name)
		put_net(addr, if_name);
}

static void set_up(void)
{
	int ends[2];

	memset(&t, 0, sizeof(t));
	t.s = (struct sriov)SRIOV_INIT;
	(void)snprintf(t.top, sizeof(t.top), "/tmp/test_discover-XXXXXX");
	ck_assert_ptr_nonnull(mkdtemp(t.top));
	t.s.sysfs_root = t.top;
	t.s.sys_fd = pci_open(t.top, &t.err);
	ck_assert_int_ge(t.s.sys_fd, 0);
	put_dir(DEVICES PF);
	put(PF, "sriov_totalvfs", "8\n");
	put(PF, "sriov_numvfs", "2\n");
	put_net(PF, "pf0");
	put(PF, "net/pf0/mtu", "1500\n");
	put(PF, "net/pf0/speed", "10000\n");
	put_vf(0, VF0, "igbvf", "no-such-link0");
	put_vf(1, VF1, "igbvf", "no-such-link1");
	ck_assert_int_eq(socketpair(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0, ends), 0);
	t.s.uevent_fd = ends[0];
	t.events = ends[1];
	ck_assert_int_eq(nl_init(&t.s.host.nl, -1, &t.err), 0);
	t.s.provisioner = provisioner_start(t.s.sys_fd, &sriov_provision_privileges, &t.err);
	ck_assert_ptr_nonnull(t.s.provisioner);
	t.s.host.prepared = prepared_new();
}

static void tear_down(void)
{
	sriov_close(&t.s);
	(void)close(t.events);
	nl_fini(&t.s.host.nl);
	prepared_free(t.s.host.prepared);
	rec_fini(&rec_device_list, &t.found);
	strlist_fini(&t.appeared);
	ck_assert_int_eq(tree_remove(AT_FDCWD, t.top, &t.err), 0);
}

/* --- looking ------------------------------------------------------------------------------ */

static void look(void)
{
	rec_fini(&rec_device_list, &t.found);
	ck_assert_int_ge(sriov_discover(&t.s, &t.found, &t.err), 0);
}

static const struct device *find(const char *name)
{
	for (size_t i = 0; i < t.found.devices.n; i++)
		if (strcmp(t.found.devices.v[i].name, name) == 0)
			return &t.found.devices.v[i];
	ck_abort_msg("%s is not offered", name);
}

/* The only one. */
static void assert_note(const char *note)
{
	ck_assert_msg(t.found.notes.n == 1, "%zu notes", t.found.notes.n);
	ck_assert_str_eq(t.found.notes.v[0], note);
}

/* What appeared since the last call: a name, "" for none. */
static void assert_appeared(const char *name)
{
	strlist_fini(&t.appeared);
	strlist_add_all(&t.appeared, &t.s.host.appeared);
	strlist_fini(&t.s.host.appeared);
	ck_assert_uint_eq(t.appeared.n, *name ? 1 : 0);
	if (*name)
		ck_assert_str_eq(t.appeared.v[0], name);
}

/* As setup returned it; more is of its state. */
static void prepare(const char *device, const char *addr, const char *if_name, const char *more)
{
	cleanup_free char *text = xasprintf(
		"{'name': '%s', 'state': {'Addr': '%s', 'Driver': 'igbvf', 'Vendor': '0x8086', "
		"'DeviceID': '0x10ca', 'PFName': 'pf0', 'VFID': 0, 'KernelIfaceName': '%s', "
		"'PFAddr': '" PF "', 'Link': {'Name': '%s', 'AltNames': ['alt0']}%s}}",
		device, addr, if_name, if_name, more);
	struct device d;

	rec_of(&rec_device, text, &d);
	prepared_put(t.s.host.prepared,
		&(const struct device_alloc){.device = &d, .claim_uid = (char[]){"claim"}}, &d);
	rec_fini(&rec_device, &d);
}

static void send_event(const char *subsystem, const char *action, const char *path, const char *error)
{
	struct buf text = {};

	buf_printf(&text, "%s@%s%cACTION=%s%cSUBSYSTEM=%s%cDEVPATH=%s", action, path, 0, action,
		0, subsystem, 0, path);
	if (error)
		buf_printf(&text, "%cERROR_EVENT=%s%cDEVICE_ONLINE=0", 0, error, 0);
	ck_assert_int_eq(send(t.events, text.data, text.len, 0), (ssize_t)text.len);
	buf_fini(&text);
}

static bool wakes_with(
	const char *subsystem, const char *action, const char *path, const char *error)
{
	send_event(subsystem, action, path, error);
	return sriov_woken(&t.s);
}

static bool wakes(const char *subsystem, const char *action, const char *path)
{
	return wakes_with(subsystem, action, path, NULL);
}

static bool link_wakes(const char *addr)
{
	cleanup_free char *path =
		xasprintf("/devices/pci0000:00/0000:00:01.0/%s/net/whatever", addr);

	return wakes("net", "move", path);
}

static int64_t int_attribute(const struct device *device, const char *name)
{
	json_t *tree = packed_open(device->attributes);
	const json_t *value = json_object_get(json_object_get(tree, name), "int");
	const int64_t n = value ? json_integer_value(value) : -1;

	json_decref(tree);
	return n;
}

/* --- what was read ahead ------------------------------------------------------------------ */

/* No kernel renames a link without an event: that shows which look has read the function. */
START_TEST(first_look_alone_uses_what_was_read_ahead)
{
	sriov_read_ahead(&t.s);
	rename_net(VF0, "no-such-link0", "renamed");
	t.s.scan_ms = now_ms(); /* however slow this machine is */
	look();
	ck_assert_str_eq(find(DEV0)->kernel_if_name, "no-such-link0");
	look();
	ck_assert_str_eq(find(DEV0)->kernel_if_name, "renamed");
}
END_TEST

/* 0: the event waits in its socket; 1: it has been read. */
START_TEST(event_ends_what_was_read_ahead)
{
	sriov_read_ahead(&t.s);
	rename_net(VF0, "no-such-link0", "renamed");
	send_event("net", "move", "/devices/pci0000:00/" VF0 "/net/renamed", NULL);
	if (_i)
		(void)sriov_woken(&t.s);
	look();
	ck_assert_str_eq(find(DEV0)->kernel_if_name, "renamed");
}
END_TEST

START_TEST(what_was_read_long_ago_is_read_again)
{
	sriov_read_ahead(&t.s);
	put(VF0, "numa_node", "1\n");
	t.s.scan_ms -= 60000;
	look();
	ck_assert_int_eq(int_attribute(find(DEV0), "numaNode"), 1);
}
END_TEST

START_TEST(probe_that_fails_without_an_event)
{
	drop_net(VF0, "no-such-link0");
	sriov_read_ahead(&t.s);
	drop(VF0, "driver", 0);
	look();
	assert_note("virtual function " VF0 " is not offered: no driver is bound to it");
}
END_TEST

START_TEST(port_is_read_again)
{
	sriov_read_ahead(&t.s);
	put(PF, "net/pf0/speed", "25000\n");
	look();
	ck_assert_int_eq(int_attribute(find(DEV0), "linkSpeed"), 25000);
	ck_assert_int_eq(int_attribute(find(DEV1), "linkSpeed"), 25000);
}
END_TEST

START_TEST(what_was_not_read_ahead_is_read)
{
	drop(VF0, "driver", 0);
	sriov_read_ahead(&t.s);
	put_link(VF0, "driver", "../../drivers/igbvf");
	put_vf(2, "0000:01:10.4", "igbvf", "new");
	look();
	ck_assert_uint_eq(t.found.devices.n, 3);
	ck_assert_int_eq(int_attribute(find("0000-01-10-4"), "vfID"), 2);
}
END_TEST

/* --- what events cost --------------------------------------------------------------------- */

START_TEST(which_events_cost_a_look)
{
	look();
	ck_assert(wakes("pci", "bind", "/devices/x"));
	ck_assert(!wakes("pci", "change", "/devices/x"));
	ck_assert(link_wakes(PF));
	ck_assert(!link_wakes(VF0)); /* it is as it was */
	ck_assert(!link_wakes("0000:05:00.0"));
	ck_assert(!wakes("net", "add", "/devices/virtual/net/veth0"));
	rename_net(VF0, "no-such-link0", "renamed");
	ck_assert(link_wakes(VF0));
	ck_assert(!link_wakes(VF0)); /* it is known by now */
	put_vf(2, "0000:01:10.4", "igbvf", "new");
	ck_assert(link_wakes("0000:01:10.4"));
	assert_appeared("");
}
END_TEST

START_TEST(own_moves_cost_none)
{
	prepare(DEV0, VF0, "no-such-link0", "");
	look();
	/* in */
	drop_net(VF0, "no-such-link0");
	sriov_settle(&t.s, DEV0);
	ck_assert(!link_wakes(VF0));
	/* and out, on its way under another name */
	put_net(VF0, "no-such-link0");
	sriov_settle(&t.s, DEV0);
	ck_assert(!link_wakes(VF0));
	assert_appeared("");
	/* of a device that does not exist */
	sriov_settle(&t.s, "nonsense");
	sriov_settle(&t.s, "");
}
END_TEST

/* --- links that appear -------------------------------------------------------------------- */

START_TEST(link_that_comes_back_by_itself_is_reported)
{
	prepare(DEV0, VF0, "no-such-link0", "");
	look();
	drop_net(VF0, "no-such-link0");
	sriov_settle(&t.s, DEV0);
	put_net(VF0, "net1");
	(void)link_wakes(VF0);
	assert_appeared(DEV0);
	assert_appeared("");
	/* its own name again */
	rename_net(VF0, "net1", "no-such-link0");
	(void)link_wakes(VF0);
	assert_appeared("");
}
END_TEST

START_TEST(lost_event_is_made_up_for)
{
	prepare(DEV0, VF0, "no-such-link0", "");
	look();
	drop_net(VF0, "no-such-link0");
	sriov_settle(&t.s, DEV0);
	look();
	assert_appeared("");
	put_net(VF0, "no-such-link0");
	look();
	assert_appeared(DEV0);
	look();
	assert_appeared("");
}
END_TEST

START_TEST(link_that_came_back_before_the_start_is_reported)
{
	prepare(DEV0, VF0, "vf0", ""); /* and is called otherwise */
	prepare(DEV1, VF1, "no-such-link1", "");
	look();
	assert_appeared(DEV0);
}
END_TEST

START_TEST(first_link_of_a_driver_is_not_reported)
{
	drop_net(VF0, "no-such-link0");
	look();
	put_net(VF0, "eth5");
	ck_assert(link_wakes(VF0));
	assert_appeared("");
	/* what was elsewhere without a claim may be a forgotten one's */
	drop_net(VF0, "eth5");
	ck_assert(link_wakes(VF0));
	put_net(VF0, "eth5");
	ck_assert(link_wakes(VF0));
	assert_appeared(DEV0);
}
END_TEST

/* --- what is offered ---------------------------------------------------------------------- */

START_TEST(without_a_link_it_is_a_note)
{
	drop_net(VF0, "no-such-link0");
	look();
	ck_assert_uint_eq(t.found.devices.n, 1);
	(void)find(DEV1);
	assert_note("virtual function " VF0 " is not offered: it has no link on the host: its "
		    "driver igbvf has not made one yet, or the link is in another network "
		    "namespace");
	put_net(VF0, "late0");
	ck_assert(link_wakes(VF0));
	look();
	ck_assert_str_eq(find(DEV0)->kernel_if_name, "late0");
	ck_assert_uint_eq(t.found.notes.n, 0);
}
END_TEST

START_TEST(function_of_user_space_needs_none)
{
	put_vf(2, "0000:01:10.4", "vfio-pci", NULL);
	look();
	ck_assert_uint_eq(t.found.devices.n, 3);
	ck_assert_ptr_null(find("0000-01-10-4")->kernel_if_name);
	ck_assert_uint_eq(t.found.notes.n, 0);
}
END_TEST

/* What cannot be seen is as it was prepared. */
START_TEST(prepared_one_is_offered_as_it_was)
{
	const struct device *device;

	prepare(DEV0, VF0, "vf0", ", 'MaxMTU': 9216, 'RxQueues': 8, 'TxQueues': 4");
	drop_net(VF0, "no-such-link0");
	look();
	device = find(DEV0);
	ck_assert_str_eq(device->kernel_if_name, "vf0");
	ck_assert_str_eq(device->if_name, "vf0");
	ck_assert_int_eq(int_attribute(device, "maxMTU"), 1500);
	ck_assert_int_eq(int_attribute(device, "linkSpeed"), 10000);
	assert_rec(&rec_device, device,
		"{'name': '" DEV0 "', 'ifName': 'vf0', 'kernelIfName': 'vf0', 'state': {"
		"'Addr': '" VF0 "', 'Driver': 'igbvf', 'Vendor': '0x8086', 'DeviceID': "
		"'0x10ca', 'PFName': 'pf0', 'VFID': 0, 'KernelIfaceName': 'vf0', 'PFAddr': "
		"'" PF "'}, 'attributes': {'kernelIfName': {'string': 'vf0'}, "
		"'resource.kubernetes.io/pciBusID': {'string': '" VF0 "'}, 'pfName': {'string':"
		" 'pf0'}, 'pfPCIAddr': {'string': '" PF "'}, 'adapter': {'string': '0000:01:00'}, "
		"'vendor': {'string': '0x8086'}, 'deviceID': {'string': '0x10ca'}, "
		"'driver': {'string': 'igbvf'}, 'vfID': {'int': 0}, 'linkSpeed': {'int': 10000},"
		" 'rdma': {'bool': false}, 'maxMTU': {'int': 1500}, 'rxQueues': {'int': 8}, "
		"'txQueues': {'int': 4}}, "
		"'capacity': {'bandwidth': {'value': '10G'}}, "
		"'alternatives': {'kernelIfName': ['alt0']}, 'partOf': '0000-01-00-0', 'observe': true}");
	ck_assert_uint_eq(t.found.notes.n, 0);
	/* back by itself, under the pod's name: it will be called vf0 again */
	put_net(VF0, "net1");
	look();
	ck_assert_str_eq(find(DEV0)->kernel_if_name, "vf0");
}
END_TEST

START_TEST(prepared_one_of_another_driver_has_no_link)
{
	prepare(DEV0, VF0, "vf0", "");
	drop_net(VF0, "no-such-link0");
	drop(VF0, "driver", 0);
	put_link(VF0, "driver", "../../drivers/vfio-pci");
	look();
	ck_assert_ptr_null(find(DEV0)->kernel_if_name);
}
END_TEST

START_TEST(prepared_one_stays_while_its_driver_is_away)
{
	prepare(DEV0, VF0, "vf0", "");
	drop_net(VF0, "no-such-link0");
	drop(VF0, "driver", 0);
	look();
	ck_assert_str_eq(find(DEV0)->kernel_if_name, "vf0");
	assert_note("virtual function " VF0
		    " is prepared, and offered as it was: no driver is bound to it");
}
END_TEST

START_TEST(prepared_one_stays_while_its_physical_functions_link_is_away)
{
	cleanup_free char *pf_name = NULL;

	look();
	prepare(DEV0, VF0, "no-such-link0", "");
	drop(PF, "net/pf0/mtu", 0);
	drop(PF, "net/pf0/speed", 0);
	drop_net(PF, "pf0");
	look();
	ck_assert_uint_eq(t.found.devices.n, 1);
	ck_assert_int_eq(int_attribute(find(DEV0), "linkSpeed"), 10000); /* known before */
	pf_name = packed_text(find(DEV0)->attributes, "pfName", "string");
	ck_assert_str_eq(pf_name, "pf0");
	ck_assert_uint_eq(t.found.notes.n, 2);
	ck_assert_str_eq(t.found.notes.v[0],
		"virtual function " VF0
		" is prepared, and offered as it was: physical function " PF
		": has no link on the host");
	ck_assert_str_eq(t.found.notes.v[1],
		"virtual function " VF1 " is not offered: physical function " PF
		": has no link on the host");
}
END_TEST

START_TEST(prepared_one_that_was_removed_is_not_offered)
{
	prepare("0000-01-10-6", "0000:01:10.6", "vf3", "");
	look();
	ck_assert_uint_eq(t.found.devices.n, 2);
}
END_TEST

/* With its link in a pod, it and its virtual functions stay in the inventory as they were. */
START_TEST(physical_function_is_a_device)
{
	const struct device *pf;

	t.s.host.offers_physical = true;
	put(PF, "class", "0x020000\n");
	put(PF, "vendor", "0x8086\n");
	put(PF, "device", "0x10c9\n");
	put_link(PF, "driver", "../../drivers/igbvf");
	look();
	ck_assert_uint_eq(t.found.devices.n, 3);
	pf = find("0000-01-00-0");
	ck_assert_int_eq(pf->parts.v, 8);
	ck_assert_ptr_null(pf->part_of);
	ck_assert_str_eq(pf->kernel_if_name, "pf0");
	ck_assert_int_eq(int_attribute(pf, "vfID"), -1);
	ck_assert_str_eq(find(DEV0)->part_of, "0000-01-00-0");

	prepare("0000-01-00-0", PF, "pf0", "");
	drop(PF, "net/pf0/mtu", 0);
	drop(PF, "net/pf0/speed", 0);
	drop_net(PF, "pf0");
	sriov_settle(&t.s, "0000-01-00-0");
	ck_assert(!link_wakes(PF));
	look();
	ck_assert_uint_eq(t.found.devices.n, 3);
	ck_assert_uint_eq(t.found.notes.n, 0);
	ck_assert_str_eq(find("0000-01-00-0")->kernel_if_name, "pf0");
	ck_assert_int_eq(int_attribute(find(DEV0), "linkSpeed"), 10000);
	assert_appeared("");
	put_net(PF, "net1");
	(void)link_wakes(PF);
	assert_appeared("0000-01-00-0");
}
END_TEST

static const struct {
	const char *name, *shown;
} unfit[] = {{"eth\xe9", "eth?"}, {"\x01\x02", "??"}, {"a\x7f", "a?"}, {"all", "all"}};

START_TEST(name_that_cannot_be_published_is_a_note)
{
	cleanup_free char *note = xasprintf("virtual function " VF0
					    " is not offered: its link is called \"%s\", which "
					    "is not a name that can be published: rename it",
		unfit[_i].shown);

	rename_net(VF0, "no-such-link0", unfit[_i].name);
	look();
	ck_assert_uint_eq(t.found.devices.n, 1);
	assert_note(note);
	prepare(DEV0, VF0, "vf0", "");
	look();
	ck_assert_str_eq(find(DEV0)->kernel_if_name, "vf0");
	ck_assert_uint_eq(t.found.notes.n, 0);
}
END_TEST

START_TEST(name_of_a_physical_function_that_cannot_be_published)
{
	drop(PF, "net/pf0/mtu", 0);
	drop(PF, "net/pf0/speed", 0);
	rename_net(PF, "pf0", "pf\xff");
	look();
	ck_assert_uint_eq(t.found.devices.n, 2);
	assert_note("the link of physical function " PF " is called \"pf?\": its virtual "
		    "functions are offered without pfName; rename it");
}
END_TEST

/* --- faults ------------------------------------------------------------------------------- */

/* "no-carrier pci-error" */
static void assert_faults(const char *name, const char *should)
{
	const struct device *device = find(name);
	cleanup_buf struct buf is = BUF_INIT;

	buf_puts(&is, "");
	for (size_t i = 0; i < device->faults.n; i++)
		buf_printf(&is, "%s%s", i ? " " : "", fault_names[device->faults.v[i].fault.v]);
	ck_assert_str_eq(is.data, should);
}

#define PATH_OF(addr) "/devices/pci0000:00/0000:00:01.0/" addr

/* Looks when all that is seen now has lasted for a minute. */
static void look_later(void)
{
	for (size_t i = 0; i < t.s.pci_errors.n; i++)
		t.s.pci_errors.v[i].damper.since_ms -= 60000;
	for (size_t i = 0; i < t.s.pfs.n; i++)
		t.s.pfs.v[i].carrier.since_ms -= 60000;
	look();
}

START_TEST(pci_errors_are_faults)
{
	look();
	ck_assert(wakes_with("pci", "change", PATH_OF(VF0), "BEGIN_RECOVERY"));
	ck_assert(!wakes_with("pci", "change", PATH_OF(VF0), "FAILED_RECOVERY"));
	ck_assert(!wakes_with("pci", "change", PATH_OF("0000:05:00.0"), "BEGIN_RECOVERY"));
	look();
	assert_faults(DEV0, "");
	ck_assert(t.s.must_look_again);
	look_later();
	assert_faults(DEV0, "pci-error");
	assert_faults(DEV1, "");
	ck_assert(!t.s.must_look_again);
	/* of the physical function, and so of both */
	ck_assert(wakes_with("pci", "change", PATH_OF(PF), "BEGIN_RECOVERY"));
	look_later();
	assert_faults(DEV1, "pci-error");
	ck_assert_str_eq(find(DEV1)->faults.v[0].message,
		"PCI function " PF " has not recovered from an error: netclaim(7) has the remedy");
	/* what is over stays a moment longer */
	(void)wakes_with("pci", "change", PATH_OF(PF), "SUCCESSFUL_RECOVERY");
	ck_assert(wakes("pci", "bind", PATH_OF(VF0)));
	look();
	assert_faults(DEV1, "pci-error");
	ck_assert(t.s.must_look_again);
	look_later();
	assert_faults(DEV0, "");
	assert_faults(DEV1, "");
	ck_assert(!t.s.must_look_again);
	for (int minute = 0; minute < 5; minute++)
		look_later();
	ck_assert_uint_eq(t.s.pci_errors.n, 0);
}
END_TEST

START_TEST(recovered_again_and_again_is_a_fault)
{
	look();
	for (int i = 0; i < 3; i++) {
		assert_faults(DEV0, "");
		(void)wakes_with("pci", "change", PATH_OF(VF0), "BEGIN_RECOVERY");
		(void)wakes_with("pci", "change", PATH_OF(VF0), "SUCCESSFUL_RECOVERY");
		look();
		if (i < 2)
			look_later(); /* a minute between two errors */
	}
	assert_faults(DEV0, "pci-error");
	ck_assert_str_eq(
		find(DEV0)->faults.v[0].message, "PCI function " VF0 " has one error after another");
	look_later();
	assert_faults(DEV0, "");
}
END_TEST

/* A claim has it, and so it is offered although it has no driver yet. */
START_TEST(function_that_is_made_anew_has_no_error)
{
	prepare(DEV0, VF0, "no-such-link0", "");
	look();
	(void)wakes_with("pci", "change", PATH_OF(VF0), "FAILED_RECOVERY");
	look_later();
	assert_faults(DEV0, "pci-error");
	ck_assert(wakes("pci", "remove", PATH_OF(VF0)));
	ck_assert(wakes("pci", "add", PATH_OF(VF0)));
	drop(VF0, "driver", 0);
	drop_net(VF0, "no-such-link0");
	look_later();
	assert_faults(DEV0, "no-driver");
}
END_TEST

START_TEST(lost_carrier_and_driver_are_faults)
{
	prepare(DEV0, VF0, "no-such-link0", "");
	drop(VF0, "driver", 0);
	drop_net(VF0, "no-such-link0");
	look();
	assert_faults(DEV0, "no-driver");
	/* as the kernel reports the port, which is no link here that a look could find */
	for (int i = 0; i < 3; i++) {
		(void)damper_event(&t.s.pfs.v[0].carrier, false, now_ms());
		(void)damper_event(&t.s.pfs.v[0].carrier, i == 2, now_ms());
	}
	look();
	assert_faults(DEV0, "no-driver");
	(void)damper_event(&t.s.pfs.v[0].carrier, false, now_ms());
	(void)damper_event(&t.s.pfs.v[0].carrier, true, now_ms());
	(void)damper_event(&t.s.pfs.v[0].carrier, false, now_ms());
	look();
	assert_faults(DEV0, "no-carrier no-driver");
	assert_faults(DEV1, "no-carrier");
	ck_assert_ptr_nonnull(strstr(find(DEV1)->faults.v[0].message, "port pf0 has lost its carrier repeatedly"));
}
END_TEST

static Suite *suite(void)
{
	Suite *s = suite_create("discover");
	TCase *c = tcase_create("events"), *offered = tcase_create("offered"),
	      *faults = tcase_create("faults");

	tcase_add_checked_fixture(c, set_up, tear_down);
	tcase_add_test(c, first_look_alone_uses_what_was_read_ahead);
	tcase_add_loop_test(c, event_ends_what_was_read_ahead, 0, 2);
	tcase_add_test(c, what_was_read_long_ago_is_read_again);
	tcase_add_test(c, probe_that_fails_without_an_event);
	tcase_add_test(c, port_is_read_again);
	tcase_add_test(c, what_was_not_read_ahead_is_read);
	tcase_add_test(c, which_events_cost_a_look);
	tcase_add_test(c, own_moves_cost_none);
	tcase_add_test(c, link_that_comes_back_by_itself_is_reported);
	tcase_add_test(c, lost_event_is_made_up_for);
	tcase_add_test(c, link_that_came_back_before_the_start_is_reported);
	tcase_add_test(c, first_link_of_a_driver_is_not_reported);
	suite_add_tcase(s, c);
	tcase_add_checked_fixture(offered, set_up, tear_down);
	tcase_add_test(offered, without_a_link_it_is_a_note);
	tcase_add_test(offered, function_of_user_space_needs_none);
	tcase_add_test(offered, prepared_one_is_offered_as_it_was);
	tcase_add_test(offered, prepared_one_of_another_driver_has_no_link);
	tcase_add_test(offered, prepared_one_stays_while_its_driver_is_away);
	tcase_add_test(offered, prepared_one_stays_while_its_physical_functions_link_is_away);
	tcase_add_test(offered, prepared_one_that_was_removed_is_not_offered);
	tcase_add_test(offered, physical_function_is_a_device);
	tcase_add_loop_test(
		offered, name_that_cannot_be_published_is_a_note, 0, ARRAY_SIZE(unfit));
	tcase_add_test(offered, name_of_a_physical_function_that_cannot_be_published);
	suite_add_tcase(s, offered);
	tcase_add_checked_fixture(faults, set_up, tear_down);
	tcase_add_test(faults, pci_errors_are_faults);
	tcase_add_test(faults, recovered_again_and_again_is_a_fault);
	tcase_add_test(faults, function_that_is_made_anew_has_no_error);
	tcase_add_test(faults, lost_carrier_and_driver_are_faults);
	suite_add_tcase(s, faults);
	return s;
}

int main(void)
{
	return unit_run_forked(suite());
}
