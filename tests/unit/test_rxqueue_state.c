/* SPDX-License-Identifier: Apache-2.0 */
/* The device of an interface whose receive queues are offered, with what it has from its adapter. */
#include "dmgr-rxqueue/state.h"

#include <check.h>

#include "dmgr-rxqueue/rxqueue.h"
#include "statd/slices/slice_limits.h"
#include "tests/unit/records.h"
#include "tests/unit/unit.h"

static const struct nic nic = {
	.function = {.addr = "0000:03:00.1",
		.pf_addr = "0000:03:00.1",
		.driver = "mlx5_core",
		.vendor = "0x15b3",
		.device_id = "0x1017",
		.around = {.pcie_root = "pci0000:00", .numa_node = 1, .rdma = "mlx5_1", .ptp_clock = "ptp1"},
		.link_speed = 25000},
	.can_steer = true,
	.uplink = {.is_known = true,
		.has_carrier = true,
		.switch_id = "e8ebd3000300",
		.port_name = "p1",
		.devlink.flavour = "physical",
		.driver = {.version = "7.3.4", .firmware = "16.35.2000"}},
};

#define OWN                                                                                                    \
	"'ifName': {'string': 'nic0'}, 'kernelIfName': {'string': 'nic0'}, 'maxMTU': {'int': 9000}, "          \
	"'macAddress': {'string': '02:00:00:00:00:01'}"

#define OF_NIC                                                                                                 \
	"'resource.kubernetes.io/pciBusID': {'string': '0000:03:00.1'}, "                                      \
	"'pfPCIAddr': {'string': '0000:03:00.1'}, 'adapter': {'string': '0000:03:00'}, "                       \
	"'driver': {'string': 'mlx5_core'}, 'vendor': {'string': '0x15b3'}, 'deviceID': {'string': '0x1017'}, " \
	"'resource.kubernetes.io/pcieRoot': {'string': 'pci0000:00'}, "                                        \
	"'numaNode': {'int': 1}, 'resource.kubernetes.io/numaNode': {'int': 1}, "                              \
	"'rdma': {'bool': true}, 'rdmaDevice': {'string': 'mlx5_1'}, 'ptpClock': {'string': 'ptp1'}, "         \
	"'linkSpeed': {'int': 25000}, 'driverVersion': {'string': '7.3.4'}, 'carrier': {'bool': true}, "       \
	"'canLeaseQueues': {'bool': false}, 'canSteerFlows': {'bool': true}, 'headerSplit': {'bool': false}, " \
	"'canSplitHeaders': {'bool': false}, 'dedicatedQueues': {'bool': false}, "                             \
	"'switchID': {'string': 'e8ebd3000300'}, 'portName': {'string': 'p1'}, "                               \
	"'portFlavour': {'string': 'physical'}, 'firmwareVersion': {'string': '16.35.2000'}"

static void attributes(const char *more_state, const struct nic *of, const char *is)
{
	cleanup_free char *text = xasprintf("{'physicalIfName': 'nic0', 'hardwareAddress': '02:00:00:00:00:01', "
					    "'mtu': 9000, 'totalRXQueues': 8, 'reservedQueueIDs': [7, 6]%s}",
		more_state);
	json_t *want = tree_of(is), *got;
	struct rxqueue_state state;
	struct device device;

	rec_of(&rec_rxqueue_state, text, &state);
	rxqueue_make_device(&state, of, &device);
	got = packed_open(device.attributes);
	if (!json_equal(got, want))
		ck_abort_msg("is %s, should be %s", json_dumps(got, JSON_SORT_KEYS), is);
	/* statd adds pool and deviceManager; the capacity counts as well */
	ck_assert_uint_le(json_object_size(got), SLICE_MAX_ENTRIES - 3);
	json_decref(got);
	json_decref(want);
	rec_fini(&rec_rxqueue_state, &state);
	rec_fini(&rec_device, &device);
}

START_TEST(interface_has_the_attributes_of_its_adapter)
{
	attributes("", &nic, "{" OWN ", " OF_NIC "}");
}
END_TEST

START_TEST(prepared_share_has_them_too)
{
	attributes(", 'prepared': true, 'shareID': 'a', 'podIfName': 'eth0', 'physicalQueueID': 7, 'virtualQueueID': 1",
		&nic, "{" OWN ", " OF_NIC ", 'rxQueueID': {'int': 1}}");
}
END_TEST

START_TEST(interface_that_is_missing_has_its_own)
{
	attributes("", NULL, "{" OWN "}");
}
END_TEST

START_TEST(netkit_is_refused_by_a_kernel_without_leases)
{
	struct queue_options queue = {.netkit = {true, true}};
	struct device_config config = {.queue = &queue};
	struct device_alloc alloc = {.share_id = (char[]){"a"}, .config = &config};
	struct manager_device d = {.alloc = &alloc};
	struct rxqueue r = {};
	struct device device = {};
	struct err err;

	strmap_set(&alloc.consumed_capacity, RXQUEUE_CAPACITY, "1");
	ck_assert_int_eq(rxqueue_ops.setup(&r, &d, &device, &err), -1);
	ck_assert_str_eq(err.message, "rxQueue.netkit: " NO_LEASES);
	ck_assert_uint_eq(r.reservations.n, 0);
	strmap_fini(&alloc.consumed_capacity);
}
END_TEST

int main(void)
{
	Suite *s = suite_create("rxqueue_state");
	TCase *c = tcase_create("attributes");

	tcase_add_test(c, interface_has_the_attributes_of_its_adapter);
	tcase_add_test(c, prepared_share_has_them_too);
	tcase_add_test(c, interface_that_is_missing_has_its_own);
	tcase_add_test(c, netkit_is_refused_by_a_kernel_without_leases);
	suite_add_tcase(s, c);
	return unit_run(s);
}
