/* SPDX-License-Identifier: Apache-2.0 */
/* A function's port around a claim that asks for VLAN 100, or for other settings, beside an adapter that is a variable. */
#include <errno.h>
#include <linux/if_link.h>
#include <string.h>

#include "dmgr-sriov/port/port.h"
#include "dmgr-sriov/port/port_mac.h"
#include "tests/unit/unit.h"

int __wrap_nl_vf_get(
	struct nl *nl, const char *pf_name, unsigned vf, struct vf_port *ret, struct err *err);
int __wrap_nl_vf_set_vlan(struct nl *nl, const char *pf_name, unsigned vf,
	const struct vf_vlan *vlan, struct err *err);
int __wrap_nl_vf_set_number(struct nl *nl, const char *pf_name, unsigned vf,
	enum vf_number which, const uint32_t numbers[static VF_NUMBER_MAX], struct err *err);
int __wrap_nl_vf_set_mac(struct nl *nl, const char *pf_name, unsigned vf, const char *mac, struct err *err);

#define CLAIMED 100
#define UNREAD  1 /* what nl_vf_get() returns of a port that the kernel's answer lacks */
#define ALL     ((1u << VF_NUMBER_MAX) - 1)

static struct vf_port port;
static int reading; /* what a look at the port returns */
static bool is_written;
static struct err failure; /* of a look that returns -1 */
static int refused = -1;   /* the number that the adapter refuses */
static int ignored = -1;   /* and the one that it accepts and forgets */

int __wrap_nl_vf_get(struct nl *nl UNUSED, const char *pf_name UNUSED, unsigned vf UNUSED,
	struct vf_port *ret, struct err *err)
{
	*ret = port;
	*err = failure;
	return reading;
}

int __wrap_nl_vf_set_vlan(struct nl *nl UNUSED, const char *pf_name UNUSED, unsigned vf UNUSED,
	const struct vf_vlan *vlan, struct err *err UNUSED)
{
	port.vlan = *vlan;
	is_written = true;
	return 0;
}

/* As the kernel: of the rates both. */
int __wrap_nl_vf_set_number(struct nl *nl UNUSED, const char *pf_name UNUSED, unsigned vf UNUSED,
	enum vf_number which, const uint32_t numbers[static VF_NUMBER_MAX], struct err *err)
{
	if ((int)which == refused)
		return err_errno(err, EOPNOTSUPP, "the kernel refuses");
	is_written = true;
	if ((int)which == ignored)
		return 0;
	port.numbers[which] = numbers[which];
	if (which <= VF_MAX_TX_RATE) {
		if (numbers[VF_MAX_TX_RATE] && numbers[VF_MIN_TX_RATE] > numbers[VF_MAX_TX_RATE])
			return err_errno(err, EINVAL, "the kernel refuses");
		port.numbers[VF_MIN_TX_RATE] = numbers[VF_MIN_TX_RATE];
		port.numbers[VF_MAX_TX_RATE] = numbers[VF_MAX_TX_RATE];
	}
	return 0;
}

int __wrap_nl_vf_set_mac(struct nl *nl UNUSED, const char *pf_name UNUSED, unsigned vf UNUSED, const char *mac,
	struct err *err UNUSED)
{
	(void)snprintf(port.mac, sizeof(port.mac), "%s", mac);
	is_written = true;
	return 0;
}

static struct device_config config = {.vlan = {.v = CLAIMED, .set = true}};
static struct device device = {.name = (char[]){"0000-03-00-1"}};
static const struct device_alloc claim = {
	.device = &device, .claim_uid = (char[]){"1f0c"}, .config = &config};
static const struct device_alloc without = {.device = &device, .claim_uid = (char[]){"1f0c"}};
static const struct pci_vf vf = {.addr = "0000:03:00.1", .pf_name = "ens1f0"};
static const struct link_info unmarked = {.name = "ens1f0v1"};
static const struct link_info marked = {.name = "ens1f0v1", .alias = "netclaim:1f0c:0000-03-00-1"};
static struct err err;

static void look(uint16_t id, int rc)
{
	port = (struct vf_port){
		.vlan = {.id = id, .qos = id ? 3 : 0, .proto = ETH_P_8021Q}, .known = ALL};
	reading = rc;
	is_written = false;
	(void)err_set(&failure, ERR_NOT_FOUND, "the adapter shows no VLAN");
}

/* --- a VLAN ------------------------------------------------------------------------------- */

static const struct {
	uint16_t id;
	int reading;
	const struct link_info *link;
	int before;
} records[] = {
	{0, 0, &unmarked, 0},
	{7, 0, &unmarked, 7},
	{7, 0, &marked, 7},
	{CLAIMED, 0, &unmarked, CLAIMED},
	{CLAIMED, 0, &marked, 0}, /* an earlier try's */
	{7, UNREAD, &unmarked, 0},
};

START_TEST(what_the_port_had_is_recorded)
{
	const struct link_info *link = records[_i].link;
	struct vf_state state = {};

	look(records[_i].id, records[_i].reading);
	ck_assert_int_eq(port_record(NULL, &claim, &vf, link, &state, &err), 0);
	ck_assert_int_eq(state.port_vlan->id.v, records[_i].before);
	ck_assert_int_eq(state.port_vlan->qos.v, records[_i].before ? 3 : 0);
	look(9, 0);
	ck_assert_int_eq(port_record(NULL, &claim, &vf, &unmarked, &state, &err), 0);
	ck_assert_int_eq(state.port_vlan->id.v, records[_i].before);
	ck_assert_int_eq(port_record(NULL, &without, &vf, &unmarked, &state, &err), 0);
	ck_assert_ptr_null(state.port_vlan);
	ck_assert(!is_written);
}
END_TEST

/* after: -1 is what it was, and nothing is written */
static const struct {
	uint16_t id;
	int reading, set, restored, left;
} changes[] = {
	{0, 0, CLAIMED, -1, -1},
	{7, 0, CLAIMED, -1, 0},
	{CLAIMED, 0, CLAIMED, 5, 0}, /* its priority is another */
	{5, 0, CLAIMED, -1, 0},
	{7, UNREAD, CLAIMED, 5, 0},
};

static void check_port(uint16_t was, int now)
{
	ck_assert_int_eq(is_written, now >= 0);
	ck_assert_int_eq(port.vlan.id, now >= 0 ? now : was);
}

START_TEST(the_port_is_the_claims_and_then_as_before)
{
	struct port_vlan before = {.id = {.v = 5, .set = true}, .qos = {.v = 3, .set = true}};
	const struct vf_state state = {.port_vlan = &before};
	const uint16_t id = changes[_i].id;

	look(id, changes[_i].reading);
	ck_assert_int_eq(port_set(NULL, &claim, &vf, &err), 0);
	check_port(id, changes[_i].set);
	look(id, changes[_i].reading);
	ck_assert_int_eq(port_restore(NULL, &claim, &vf, &state, &err), 0);
	check_port(id, changes[_i].restored);
	look(id, changes[_i].reading);
	ck_assert_int_eq(port_leave(NULL, &claim, &vf, &err), 0);
	check_port(id, changes[_i].left);
}
END_TEST

/* The function is not free before its port has left the claim's VLAN. */
START_TEST(restoring_waits_for_the_physical_function)
{
	static const struct pci_vf orphan = {.addr = "0000:03:00.1"};
	struct port_vlan before = {.id = {.v = 5, .set = true}, .qos = {.v = 3, .set = true}};
	const struct vf_state state = {.port_vlan = &before};

	look(CLAIMED, 0);
	ck_assert_int_eq(port_restore(NULL, &claim, &orphan, &state, &err), -1);
	ck_assert(err.kind == ERR_BUSY && !is_written);
	ck_assert_int_eq(port_restore(NULL, &claim, &vf, &state, &err), 0);
	ck_assert_uint_eq(port.vlan.id, 5);
}
END_TEST

START_TEST(a_claim_without_vlan_leaves_the_port_alone)
{
	const struct vf_state state = {};

	look(7, 0);
	ck_assert_int_eq(port_set(NULL, &without, &vf, &err), 0);
	ck_assert_int_eq(port_restore(NULL, &without, &vf, &state, &err), 0);
	ck_assert(!is_written);
}
END_TEST

START_TEST(an_adapter_that_shows_no_vlan_takes_none)
{
	struct vf_state state = {};

	look(0, -1);
	ck_assert_int_eq(port_record(NULL, &claim, &vf, &unmarked, &state, &err), -1);
	ck_assert_int_eq(port_set(NULL, &claim, &vf, &err), -1);
	ck_assert_int_eq(port_restore(NULL, &claim, &vf, &state, &err), -1);
	ck_assert_int_eq(port_leave(NULL, &claim, &vf, &err), 0);
	ck_assert(!is_written);
}
END_TEST

/* --- the other settings ------------------------------------------------------------------- */

static struct vf_options options = {
	.min_tx_rate = {.v = 50, .set = true},
	.max_tx_rate = {.v = 100, .set = true},
	.spoof_check = {.v = false, .set = true},
	.link_state = {.v = VF_LINK_DISABLE, .set = true},
	.trust = {.v = true, .set = true},
};
static struct device_config all = {.vf = &options};
static const struct device_alloc greedy = {
	.device = &device, .claim_uid = (char[]){"1f0c"}, .config = &all};

static const uint32_t as_made[VF_NUMBER_MAX] = {0, 10, 1, IFLA_VF_LINK_STATE_AUTO, 0};
static const uint32_t as_claimed[VF_NUMBER_MAX] = {50, 100, 0, IFLA_VF_LINK_STATE_DISABLE, 1};

static void have(const uint32_t numbers[static VF_NUMBER_MAX])
{
	look(0, 0);
	memcpy(port.numbers, numbers, sizeof(port.numbers));
}

static void check_numbers(const uint32_t numbers[static VF_NUMBER_MAX])
{
	for (int i = 0; i < VF_NUMBER_MAX; i++)
		ck_assert_msg(port.numbers[i] == numbers[i], "%d is %u, not %u", i,
			port.numbers[i], numbers[i]);
}

START_TEST(each_setting_is_the_claims_and_then_as_before)
{
	struct vf_state state = {};

	have(as_made);
	ck_assert_int_eq(port_record(NULL, &greedy, &vf, &unmarked, &state, &err), 0);
	for (int i = 0; i < 2; i++) { /* it may be repeated */
		ck_assert_msg(port_set(NULL, &greedy, &vf, &err) == 0, "%s", err.message);
		check_numbers(as_claimed);
		ck_assert_int_eq(port_record(NULL, &greedy, &vf, &marked, &state, &err), 0);
	}
	ck_assert_int_eq(port_restore(NULL, &greedy, &vf, &state, &err), 0);
	check_numbers(as_made);
	free(state.port);
}
END_TEST

START_TEST(what_another_program_has_changed_is_left_alone)
{
	struct vf_state state = {};

	have(as_made);
	ck_assert_int_eq(port_record(NULL, &greedy, &vf, &unmarked, &state, &err), 0);
	have(as_claimed);
	port.numbers[VF_MAX_TX_RATE] = 70;
	ck_assert_int_eq(port_restore(NULL, &greedy, &vf, &state, &err), 0);
	ck_assert_uint_eq(port.numbers[VF_MAX_TX_RATE], 70);
	ck_assert_uint_eq(port.numbers[VF_MIN_TX_RATE], as_made[VF_MIN_TX_RATE]);
	ck_assert_uint_eq(port.numbers[VF_TRUST], 0);
	free(state.port);
}
END_TEST

START_TEST(what_the_adapter_does_not_do_is_named)
{
	static const char *const names[VF_NUMBER_MAX] = {
		"vf.minTxRate", "vf.maxTxRate", "vf.spoofChk", "vf.linkState", "vf.trust"};
	struct vf_state state = {};

	have(as_made);
	port.known = ALL & ~(1u << _i);
	ck_assert_int_eq(port_record(NULL, &greedy, &vf, &unmarked, &state, &err), -1);
	ck_assert_msg(str_has_prefix(err.message, names[_i]), "%s", err.message);
	ck_assert(!is_written);
	if (_i == VF_MAX_TX_RATE) /* it is set with the other one */
		return;
	have(as_made);
	ignored = _i;
	ck_assert_int_eq(port_set(NULL, &greedy, &vf, &err), -1);
	ck_assert_msg(str_has_prefix(err.message, names[_i]), "%s", err.message);
	ignored = -1;
	have(as_made);
	refused = _i;
	ck_assert_int_eq(port_set(NULL, &greedy, &vf, &err), -1);
	ck_assert_msg(str_has_prefix(err.message, names[_i]), "%s", err.message);
	refused = -1;
}
END_TEST

/* Trust and the spoof check protect others; a limit that stays is only reported. */
START_TEST(only_what_protects_others_must_be_restored)
{
	struct vf_state state = {};

	have(as_made);
	ck_assert_int_eq(port_record(NULL, &greedy, &vf, &unmarked, &state, &err), 0);
	have(as_claimed);
	refused = _i;
	ck_assert_int_eq(port_restore(NULL, &greedy, &vf, &state, &err),
		_i == VF_TRUST || _i == VF_SPOOF_CHECK ? -1 : 0);
	free(state.port);
}
END_TEST

START_TEST(leftover_is_neither_trusted_nor_limited)
{
	static const uint32_t usual[VF_NUMBER_MAX] = {[VF_SPOOF_CHECK] = 1}, unknown[VF_NUMBER_MAX];

	have(as_claimed);
	port.has_mac = _i;
	ck_assert_int_eq(port_leave(NULL, &greedy, &vf, &err), 0);
	check_numbers(_i ? usual : unknown);
}
END_TEST

START_TEST(priority_and_protocol_need_a_vlan)
{
	struct vf_options qos = {.qos = {.v = 3, .set = true}};
	struct vf_options proto = {.vlan_proto = {.v = VLAN_8021AD, .set = true}};
	struct device_config c = {.vf = _i ? &proto : &qos};
	const struct device_alloc a = {.device = &device, .claim_uid = (char[]){"1f0c"}, .config = &c};
	struct vf_state state = {};

	look(0, 0);
	ck_assert_int_eq(port_record(NULL, &a, &vf, &unmarked, &state, &err), -1);
	ck_assert_msg(strstr(err.message, _i ? "vf.vlanProto" : "vf.qos"), "%s", err.message);
	c.vlan = (struct rec_int){.v = 7, .set = true};
	ck_assert_int_eq(port_record(NULL, &a, &vf, &unmarked, &state, &err), 0);
	ck_assert_int_eq(port_set(NULL, &a, &vf, &err), 0);
	ck_assert_uint_eq(port.vlan.id, 7);
	ck_assert_uint_eq(port.vlan.qos, _i ? 0 : 3);
	ck_assert_uint_eq(port.vlan.proto, _i ? ETH_P_8021AD : ETH_P_8021Q);
	free(state.port_vlan);
}
END_TEST

/* --- a CNI plugin ------------------------------------------------------------------------- */

#define OWN_MAC "02:00:00:00:00:01"
#define CNI_MAC "02:00:00:00:00:99"

START_TEST(whatever_a_cni_plugin_changes_is_restored)
{
	const struct device_alloc a = {.device = &device,
		.claim_uid = (char[]){"1f0c"},
		.config = _i ? &config : NULL,
		.by_cni = {true, true}};
	struct vf_state state = {};

	have(as_made);
	port.vlan.id = 7;
	(void)snprintf(port.mac, sizeof(port.mac), OWN_MAC);
	ck_assert_msg(port_record(NULL, &a, &vf, &unmarked, &state, &err) == 0, "%s", err.message);
	have(as_claimed);
	port.vlan.id = 55;
	(void)snprintf(port.mac, sizeof(port.mac), CNI_MAC);
	ck_assert_msg(port_mac_restore(NULL, &a, &vf, &(struct link_info){}, &state, &err) == 0, "%s", err.message);
	ck_assert_str_eq(port.mac, OWN_MAC);
	ck_assert_msg(port_restore(NULL, &a, &vf, &state, &err) == 0, "%s", err.message);
	ck_assert_uint_eq(port.vlan.id, 7);
	check_numbers(as_made);
	is_written = false;
	ck_assert_int_eq(port_restore(NULL, &a, &vf, &state, &err), 0);
	ck_assert(!is_written);
	rec_fini(&rec_vf_state, &state);
}
END_TEST

START_TEST(an_address_of_an_earlier_boot_is_not_restored)
{
	struct link_info none = {};
	struct vf_state state = {};

	have(as_made);
	(void)snprintf(port.mac, sizeof(port.mac), OWN_MAC);
	ck_assert_int_eq(port_record(NULL, &without, &vf, &none, &state, &err), 0);
	if (_i)
		*state.port_boot = 'x';
	(void)snprintf(port.mac, sizeof(port.mac), CNI_MAC);
	ck_assert_int_eq(port_mac_restore(NULL, &without, &vf, &none, &state, &err), 0);
	ck_assert_str_eq(port.mac, _i ? CNI_MAC : OWN_MAC);
	rec_fini(&rec_vf_state, &state);
}
END_TEST

START_TEST(a_port_that_no_cni_plugin_can_change_is_no_failure)
{
	const struct device_alloc a = {
		.device = &device, .claim_uid = (char[]){"1f0c"}, .by_cni = {true, true}};
	struct vf_state state = {};

	look(0, -1);
	ck_assert_int_eq(port_record(NULL, &a, &vf, &unmarked, &state, &err), 0);
	ck_assert_int_eq(port_restore(NULL, &a, &vf, &state, &err), 0);
	ck_assert(!is_written && !state.port_vlan && !state.port && !state.port_mac);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("port");
	TCase *tc = tcase_create("claim");

	tcase_add_loop_test(tc, what_the_port_had_is_recorded, 0, (int)ARRAY_SIZE(records));
	tcase_add_loop_test(
		tc, the_port_is_the_claims_and_then_as_before, 0, (int)ARRAY_SIZE(changes));
	tcase_add_test(tc, restoring_waits_for_the_physical_function);
	tcase_add_test(tc, a_claim_without_vlan_leaves_the_port_alone);
	tcase_add_test(tc, an_adapter_that_shows_no_vlan_takes_none);
	tcase_add_test(tc, each_setting_is_the_claims_and_then_as_before);
	tcase_add_test(tc, what_another_program_has_changed_is_left_alone);
	tcase_add_loop_test(tc, what_the_adapter_does_not_do_is_named, 0, VF_NUMBER_MAX);
	tcase_add_loop_test(tc, only_what_protects_others_must_be_restored, 0, VF_NUMBER_MAX);
	tcase_add_loop_test(tc, leftover_is_neither_trusted_nor_limited, 0, 2);
	tcase_add_loop_test(tc, priority_and_protocol_need_a_vlan, 0, 2);
	tcase_add_loop_test(tc, whatever_a_cni_plugin_changes_is_restored, 0, 2);
	tcase_add_loop_test(tc, an_address_of_an_earlier_boot_is_not_restored, 0, 2);
	tcase_add_test(tc, a_port_that_no_cni_plugin_can_change_is_no_failure);
	suite_add_tcase(suite, tc);
	return unit_run_forked(suite);
}
