/* SPDX-License-Identifier: Apache-2.0 */
/*
 * After a reboot, a pod's claim still names its devices, and statd reads its rows from the claim's status. A command of
 * netclaim-run has no claim that outlasts the boot, so it asks for any free device of its pool.
 * The kubelet repeats a refused prepare, so all stale rows are freed before any new one is made.
 *
 * In a second round all pods are created again, as by their controllers, and ask as commands do. Only then does the
 * scheduler count the shares of a device, and a pod needs a device that is still in its pool.
 */
#include "statctl/planning/reboot.h"

#include <stdarg.h>

#include "common/record/json_member.h"
#include "statd/addresses/claim_addresses.h"
#include "statd/example/example_pod.h"
#include "statd/plan/claim_after_boot.h"
#include "statd/plan/claim_capacity.h"
#include "statd/plan/claim_follow.h"
#include "statd/plan/claim_identity.h"
#include "statd/plan/claim_outdated.h"

struct reboot {
	const struct reboot_node *node;
	const struct node_config_spec *spec;
	struct address_turns turns;
	bool creates_pods; /* it is the second round */
};

void rebooted_claim_judge(
	struct rebooted_claim *claim, enum check_result result, const char *fmt, ...)
{
	char reason[ERR_MESSAGE_MAX];
	va_list args;

	if (check_result_worse(claim->verdict.result.v, result) == claim->verdict.result.v)
		return;
	va_start(args, fmt);
	(void)vsnprintf(reason, sizeof(reason), fmt, args);
	va_end(args);
	check_verdict_fini(&claim->verdict);
	claim->verdict = check_verdict_make(result, reason);
}

static bool is_of_command(const struct rebooted_claim *claim)
{
	return str_equal(claim->before.v->claim_namespace, RUN_NAMESPACE);
}

static bool is_refused(const struct rebooted_claim *claim)
{
	return claim->verdict.result.v == CHECK_BAD;
}

/* --- rows --------------------------------------------------------------------------------- */

static struct alloc_row *add_copy(struct claim_rows *to, const struct alloc_row *row)
{
	LIST_ADD(to, (struct alloc_row){});
	rec_copy(&rec_alloc_row, &to->v[to->n - 1], row);
	return &to->v[to->n - 1];
}

static void claim_rows_fini(struct claim_rows *rows)
{
	LIST_FOR_EACH (struct alloc_row, row, rows)
		rec_fini(&rec_alloc_row, row);
	free(take_ptr(rows->v));
	rows->n = 0;
}

static void insert_copy(struct reboot *r, const struct alloc_row *row)
{
	struct alloc_row copy;
	struct err ignored;

	rec_copy(&rec_alloc_row, &copy, row);
	(void)table_insert(r->node->tables->allocations, &copy, &ignored);
}

/* Makes it a row as statd restores it from a claim's status. */
static void forget_sandbox(struct alloc_row *row)
{
	row->state.v = STATE_HELD;
	row->state.set = true;
	free(take_ptr(row->sandbox_id));
	if (!row->config)
		row->config = xcalloc(1, sizeof(*row->config));
	if (!row->pod_name)
		row->pod_name = xstrdup(row->claim_name);
	if (!row->pod_uid || !*row->pod_uid)
		str_replace(&row->pod_uid, row->claim_uid);
}

/* The first member of a bond must come first, because it gets the bond's addresses. */
static int compare_members(const void *a, const void *b)
{
	const struct alloc_row *x = a, *y = b;
	const int64_t difference =
		learnt_of(x->config)->member.v - learnt_of(y->config)->member.v;

	return difference ? (int)difference : strcmp(x->device_name, y->device_name);
}

static void group_by_claim(const struct table_list_result *present, struct rebooted_claims *ret)
{
	json_auto_t *indexes = json_object();

	LIST_FOR_EACH (const struct alloc_row, row, &present->allocations) {
		if (!row->claim_namespace || !row->claim_name || !row->prepared ||
			!manager_type_parse(row->manager))
			continue;
		if (!json_object_get(indexes, row->claim_uid)) {
			(void)json_object_set_new(
				indexes, row->claim_uid, json_integer((json_int_t)ret->n));
			LIST_ADD(ret, (struct rebooted_claim){
					      .verdict = check_verdict_make(CHECK_GOOD, NULL)});
		}
		forget_sandbox(add_copy(
			&ret->v[json_integer_value(json_object_get(indexes, row->claim_uid))]
				.before,
			row));
	}
	LIST_FOR_EACH (struct rebooted_claim, claim, ret)
		qsort(claim->before.v, claim->before.n, sizeof(*claim->before.v),
			compare_members);
}

/* --- the plan of one claim ---------------------------------------------------------------- */

struct attempt {
	struct rebuilt_claim rebuilt;
	struct plan_rules rules;
	struct plan plan;
};

static void attempt_fini(struct attempt *a)
{
	plan_fini(&a->plan);
	rebuilt_claim_fini(&a->rebuilt);
}

static size_t count_devices(const struct reboot *r, const struct pool *pool)
{
	size_t n = 0;

	TABLE_FOR_EACH (at, r->node->tables->devices)
		if (str_equal(device_row_of(at)->pool, pool_published_name(pool)))
			n += (size_t)capacity_count_shares(device_row_of(at)->device);
	return n;
}

static void refuse_without_device(const struct reboot *r, struct rebooted_claim *claim,
	const struct alloc_row *row, const char *what)
{
	const struct pool *pool = pool_of_row(r->spec, row);
	const size_t n = pool ? count_devices(r, pool) : 0;

	if (pool)
		rebooted_claim_judge(claim, CHECK_BAD,
			"%s: %s would have %zu device%s on the node", what, pool_title(pool).s,
			n, plural(n));
	else
		rebooted_claim_judge(claim, CHECK_BAD, "the node would no longer have %s",
			pool_title_by_name(
				&r->spec->pools, row->logical_pool ? row->logical_pool : "")
				.s);
}

/* Returns false if the claim is refused, or cannot be planned. */
static bool attempt_plan(struct reboot *r, struct rebooted_claim *claim,
	const struct claim_rows *rows, struct attempt *ret)
{
	struct err err;

	*ret = (struct attempt){.rules = {.driver_name = r->spec->driver_name,
					.pools = &r->spec->pools,
					.address_pools = &r->spec->address_pools,
					.cluster_id = r->node->cluster_id,
					.is_command = is_of_command(claim),
					.is_example = true}};
	LIST_FOR_EACH (const struct alloc_row, row, rows) {
		const struct pool *pool = pool_of_row(r->spec, row);

		/* Only the rules of a real claim can choose among the networks that share a VF. */
		ret->rules.is_example &= !pool || !pool->vf_pool;
		if (!device_row_get(r->node->tables, row->device_name)) {
			refuse_without_device(
				r, claim, row, "its device would no longer exist");
			return false;
		}
	}
	if (claim_of_rows(rows, r->node->present_spec, r->spec, &ret->rebuilt, &err) < 0) {
		rebooted_claim_judge(claim, CHECK_NOT_MADE, "%s", err.message);
		return false;
	}
	ret->rules.pod = ret->rebuilt.pod;
	if (plan_make(r->node->tables, &ret->rules, &ret->rebuilt.claim,
		    claim->before.v->claim_uid, &ret->plan, &err) == 0)
		return true;
	rebooted_claim_judge(claim, CHECK_BAD, "%s", err.message);
	return false;
}

/* --- what outlasts the boot --------------------------------------------------------------- */

static void remember_addresses(struct reboot *r, const struct alloc_row *row, size_t index)
{
	cleanup_free char *request = xasprintf("device-%zu", index);
	const struct address_owner owner = {.namespace = row->claim_namespace,
		.request = request,
		.claim_name = row->claim_name,
		.pod_uid = row->pod_uid};

	LIST_FOR_EACH (
		const struct address_option, option, &config_interface(row->config)->addresses)
		freed_add(&r->turns.freed, &owner, option->address->text);
}

static void review_claim(struct reboot *r, struct rebooted_claim *claim)
{
	const struct boot_review review = {
		.config = r->node->config, .tables = r->node->tables};
	struct attempt a;
	struct err err;

	if (!str_equal(r->node->present_driver_name, r->spec->driver_name)) {
		rebooted_claim_judge(claim, CHECK_BAD,
			"its claim is for the driver %s, and driverName would be %s",
			r->node->present_driver_name, r->spec->driver_name);
		return;
	}
	if (attempt_plan(r, claim, &claim->before, &a) &&
		plan_review_boot_rows(&review, &a.rules, &a.plan, &err) < 0)
		rebooted_claim_judge(claim, CHECK_BAD, "%s", err.message);
	for (size_t i = 0; !is_refused(claim) && i < a.plan.stale.n; i++)
		(void)table_delete(r->node->tables->allocations, a.plan.stale.v[i]);
	attempt_fini(&a);
}

/* --- the devices of a command ------------------------------------------------------------- */

static bool is_free_for(const struct reboot *r, const struct device_row *device,
	const struct claim_rows *chosen, struct alloc_row *row)
{
	json_auto_t *consumed = NULL;

	if (!device || !str_equal(device->pool, pool_published_name(pool_of_row(r->spec, row))))
		return false;
	if (example_device_fault(device) &&
		!(r->creates_pods && str_equal(device->name, row->device_name)))
		return false;
	if (!device->device->allow_multiple.v) {
		for (const struct alloc_row *other = chosen->v; other < row; other++)
			if (str_equal(other->device_name, device->name))
				return false;
		return !table_index_first(
			r->node->tables->allocations, ALLOC_BY_DEVICE, device->name);
	}
	consumed = capacity_book(r->node->tables, device->device, &row->consumed_capacity);
	JSON_FOR_EACH_MEMBER (name, value, consumed)
		strmap_set(&row->consumed_capacity, name, json_string_value(value));
	return consumed != NULL;
}

/* Gives the row a free device of its pool, its present one if possible. chosen has the rows of its claim, and ends with this row. */
static bool choose_device(
	const struct reboot *r, const struct claim_rows *chosen, struct alloc_row *row)
{
	const struct device_row *device = device_row_get(r->node->tables, row->device_name);

	if (!pool_of_row(r->spec, row))
		return false;
	for (const struct table_row *at = table_first(r->node->tables->devices);
		!is_free_for(r, device, chosen, row); at = table_next(at)) {
		if (!at)
			return false;
		device = device_row_of(at);
	}
	str_replace(&row->device_name, device->name);
	if (!device->device->allow_multiple.v) {
		free(take_ptr(row->share_id));
		strmap_fini(&row->consumed_capacity);
	} else if (!row->share_id || !*row->share_id) {
		free(row->share_id);
		row->share_id = xasprintf("00000000-0000-4000-8000-%012zx",
			table_count(r->node->tables->allocations) + chosen->n);
	}
	return true;
}

/* --- new rows ----------------------------------------------------------------------------- */

/* statd learns the node's addresses from a manager, after it has chosen one. */
[[nodiscard]] static int avoid_addresses_of_node(struct reboot *r,
	const struct address_use *use, struct device_config *config, struct err *err)
{
	const struct interface_options *options = config_interface(config);
	struct address_swap swap = {.namespace = use->owner.namespace,
		.claim_name = use->owner.claim_name,
		.pod_uid = use->owner.pod_uid,
		.network = use->network};

	for (; swap.at < options->addresses.n; swap.at++) {
		const struct rec_ip *address = options->addresses.v[swap.at].address;

		if (config_origin(config, address) == ORIGIN_RANGE &&
			!config_address_space(&r->spec->address_pools, config) &&
			ip_set_has(&r->turns.taken.of_node, ip_of(&address->prefix)) &&
			claim_replace_address(&r->spec->address_pools, r->node->tables,
				&r->turns, &swap, config, err) < 0)
			return -1;
	}
	return 0;
}

[[nodiscard]] static int make_row(struct reboot *r, const struct attempt *a,
	struct plan_item *item, struct strlist *given, struct alloc_row *ret, struct err *err)
{
	const struct address_use use = {
		.owner = plan_address_owner(&a->plan, item, a->rules.is_command),
		.given = given,
		.network = pool_find(&r->spec->pools, item->logical_pool)};

	if (claim_take_addresses(&r->spec->address_pools, r->node->tables, &use, &r->turns,
		    &item->config, err) < 0 ||
		avoid_addresses_of_node(r, &use, &item->config, err) < 0)
		return -1;
	item->prepared = xcalloc(1, sizeof(*item->prepared));
	rec_copy(&rec_device, item->prepared,
		device_row_get(r->node->tables, item->result->device)->device);
	plan_row(&a->plan, item, ret);
	return 0;
}

/* Plans a row that statd would reuse after the boot. It gets the changes that a running pod gets, on the planned device. */
static void keep_row(const struct reboot *r, struct rebooted_claim *claim,
	const struct alloc_row *row, struct alloc_row *ret)
{
	struct err err;

	rec_copy(&rec_alloc_row, ret, row);
	rec_fini(&rec_device_config, ret->config);
	if (follow_describe(r->spec, row, ret->config, &err) < 0)
		rebooted_claim_judge(claim, CHECK_NOT_MADE,
			"it would not get all of the change: %s", err.message);
	rec_fini(&rec_device, ret->prepared);
	rec_copy(&rec_device, ret->prepared,
		device_row_get(r->node->tables, row->device_name)->device);
}

static void make_rows(struct reboot *r, struct rebooted_claim *claim, const struct attempt *a)
{
	cleanup_strlist struct strlist given = {};
	struct err err;

	claim->after.n = a->plan.n_items;
	claim->after.v = xcalloc(claim->after.n, sizeof(*claim->after.v));
	for (size_t i = 0; i < a->plan.n_items; i++) {
		struct plan_item *item = &a->plan.items[i];

		if (item->reuse) {
			keep_row(r, claim, item->reuse, &claim->after.v[i]);
		} else if (make_row(r, a, item, &given, &claim->after.v[i], &err) < 0) {
			rebooted_claim_judge(claim, CHECK_BAD, "%s", err.message);
			claim_rows_fini(&claim->after);
			return;
		}
	}
	for (size_t i = 0; i < a->plan.n_items; i++)
		if (!a->plan.items[i].reuse)
			insert_copy(r, &claim->after.v[i]);
}

static void prepare_claim(struct reboot *r, struct rebooted_claim *claim)
{
	struct claim_rows rows = {};
	struct attempt a = {};

	LIST_FOR_EACH (const struct alloc_row, row, &claim->before) {
		struct alloc_row *copy = add_copy(&rows, row);

		if ((r->creates_pods || is_of_command(claim)) && !choose_device(r, &rows, copy))
			refuse_without_device(r, claim, row, "no usable device would be free");
	}
	if (!is_refused(claim) && attempt_plan(r, claim, &rows, &a)) {
		/* a bond of which one member is stale is made anew as a whole */
		for (size_t i = 0; i < a.plan.stale.n; i++)
			(void)table_delete(r->node->tables->allocations, a.plan.stale.v[i]);
		if (a.plan.stale.n > 0)
			attempt_fini(&a);
		if (a.plan.n_items > 0 || attempt_plan(r, claim, &rows, &a))
			make_rows(r, claim, &a);
	}
	attempt_fini(&a);
	claim_rows_fini(&rows);
}

/* --- what tables cannot show -------------------------------------------------------------- */

static bool has_same_wire(
	const struct reboot *r, const struct alloc_row *before, const struct alloc_row *after)
{
	struct alloc_row on_new_device = *before;
	cleanup_free char *why = NULL;

	on_new_device.device_name = after->device_name;
	why = row_outdated_child(r->node->tables, &on_new_device);
	return !why && before->config->vlan.v == after->config->vlan.v &&
	       str_equal(before->prepared->part_of, after->prepared->part_of);
}

static void doubt_address_source(const struct reboot *r, struct rebooted_claim *claim,
	const struct alloc_row *before, const struct alloc_row *after)
{
	const struct address_pool *source = source_of_row(r->spec, after).pool;

	if (config_has_origin(after->config, ORIGIN_ANNOTATION))
		return;
	if (((source && source->dhcp) ||
		    config_interface(after->config)->addressing.v == ADDRESSING_DHCP) &&
		!(config_has_origin(before->config, ORIGIN_DHCP) &&
			has_same_wire(r, before, after)))
		rebooted_claim_judge(claim, CHECK_NOT_MADE,
			"it would need a DHCP server that has not answered it yet");
	if (source && source->ipam && !config_has_origin(before->config, ORIGIN_PLUGIN))
		rebooted_claim_judge(claim, CHECK_NOT_MADE,
			"it would need an IPAM plugin that has not given it an address yet");
}

static bool has_left_pool(const struct reboot *r, const struct alloc_row *row)
{
	return row->logical_pool && *row->logical_pool &&
	       (!pool_of_row(r->spec, row) ||
		       !row_stays_in_pool(r->spec, r->node->tables, row));
}

/* Whether an entry of the section has its manager create the VFs of the row's adapter. */
static bool creates_function(
	const json_t *section, const struct alloc_row *row, const struct device *device)
{
	JSON_FOR_EACH (iface, json_object_get(section, "ifaces")) {
		cleanup_free char *name = xstrdup(text_at(iface, "ifName"));
		const struct pool of_entry = {
			.filter = &(struct pool_filter){.pf_names = {.v = &name, .n = 1}}};

		if (json_integer_value(json_object_get(iface, "vfCount")) > 0 &&
			pool_match(&of_entry, manager_type_parse(row->manager), device))
			return true;
	}
	return false;
}

static void doubt_device(
	const struct reboot *r, struct rebooted_claim *claim, const struct alloc_row *row)
{
	const struct device_row *device = device_row_get(r->node->tables, row->device_name);
	const struct manager_type *manager = manager_type_parse(row->manager);

	if (has_left_pool(r, row))
		rebooted_claim_judge(claim, CHECK_NOT_MADE,
			"a running pod's device would leave %s, so that pod may get another one when it is created again",
			pool_title_by_name(&r->spec->pools, row->logical_pool).s);
	if (creates_function(
		    json_at(r->node->present_spec, "deviceManagerConfigs", manager->section),
		    row, device->device) &&
		!creates_function(
			config_section(r->node->config, manager), row, device->device))
		rebooted_claim_judge(claim, CHECK_NOT_MADE,
			"netclaim would no longer create its VF, so something else must do that after a reboot");
	if (example_device_fault(device))
		rebooted_claim_judge(claim, CHECK_NOT_MADE, "its device has a fault: %s",
			example_device_fault(device));
}

/* --- pods that are created again ---------------------------------------------------------- */

/* A pod asks for a network by its name, and the DeviceClass goes with that name. But another network may take over the names
 * of its definitions or its resource. */
static bool asks_for_removed_network(const struct reboot *r, const struct alloc_row *row)
{
	const json_t *before = json_find_by(
		json_object_get(r->node->present_spec, "networks"), "name", row->logical_pool);

	return before && !pool_of_row(r->spec, row) &&
	       !json_object_get(before, "definitions") &&
	       !json_object_get(before, "replacesResource");
}

/* A claim may select its device by other attributes than the pool, so it may follow the device into another pool. */
static bool has_known_pools(const struct reboot *r, const struct rebooted_claim *claim)
{
	LIST_FOR_EACH (const struct alloc_row, row, &claim->before) {
		const struct device_row *device =
			device_row_get(r->node->tables, row->device_name);

		if (!row->logical_pool || !*row->logical_pool ||
			(device && device->pool && has_left_pool(r, row) &&
				!asks_for_removed_network(r, row)))
			return false;
	}
	return true;
}

static void create_pods_again(struct reboot *r, struct rebooted_claims *claims)
{
	r->creates_pods = true;
	LIST_FOR_EACH (const struct rebooted_claim, claim, claims)
		for (const struct table_row *at;
			!is_of_command(claim) && has_known_pools(r, claim) &&
			(at = table_index_first(r->node->tables->allocations, ALLOC_BY_CLAIM,
				 claim->before.v->claim_uid));) {
			cleanup_free char *key = xstrdup(at->key);

			(void)table_delete(r->node->tables->allocations, key);
		}
	LIST_FOR_EACH (struct rebooted_claim, claim, claims) {
		struct rebooted_claim again = {.before = claim->before,
			.verdict = check_verdict_make(CHECK_GOOD, NULL)};

		if (!is_of_command(claim) && !is_refused(claim) && has_known_pools(r, claim))
			prepare_claim(r, &again);
		if (is_refused(&again))
			rebooted_claim_judge(claim, CHECK_BAD, "%s", again.verdict.reason);
		claim_rows_fini(&again.after);
		check_verdict_fini(&again.verdict);
	}
}

/* --- all claims --------------------------------------------------------------------------- */

static void list_addresses_of_node(const struct strlist *addresses, struct ip_set *to)
{
	for (size_t i = 0; i < addresses->n; i++) {
		const struct ip_prefix address = ip_prefix_from(addresses->v[i]);

		ip_set_append(to, (struct ip_span){ip_of(&address), ip_of(&address)});
	}
	ip_set_sort(to);
}

void reboot_play(const struct reboot_node *node, const struct table_list_result *present,
	struct rebooted_claims *ret)
{
	struct reboot r = {.node = node, .spec = &node->config->spec};

	r.turns.taken.of_node = ip_set_parse(node->next_hops);
	list_addresses_of_node(node->addresses, &r.turns.taken.of_node);
	group_by_claim(present, ret);
	LIST_FOR_EACH (const struct rebooted_claim, claim, ret)
		for (size_t i = 0; i < claim->before.n; i++) {
			remember_addresses(&r, &claim->before.v[i], i);
			if (!is_of_command(claim))
				insert_copy(&r, &claim->before.v[i]);
		}
	LIST_FOR_EACH (struct rebooted_claim, claim, ret)
		if (!is_of_command(claim))
			review_claim(&r, claim);
	for (int of_command = 0; of_command < 2; of_command++)
		LIST_FOR_EACH (struct rebooted_claim, claim, ret)
			if (is_of_command(claim) == (bool)of_command && !is_refused(claim))
				prepare_claim(&r, claim);
	LIST_FOR_EACH (struct rebooted_claim, claim, ret)
		for (size_t i = 0; i < claim->after.n; i++) {
			doubt_device(&r, claim, &claim->after.v[i]);
			doubt_address_source(
				&r, claim, &claim->before.v[i], &claim->after.v[i]);
		}
	create_pods_again(&r, ret);
	address_turns_fini(&r.turns);
}

void rebooted_claims_fini(struct rebooted_claims *claims)
{
	LIST_FOR_EACH (struct rebooted_claim, claim, claims) {
		claim_rows_fini(&claim->before);
		claim_rows_fini(&claim->after);
		check_verdict_fini(&claim->verdict);
	}
	free(take_ptr(claims->v));
	claims->n = 0;
}
