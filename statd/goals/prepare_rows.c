/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/goals/prepare_rows.h"

#include <assert.h>
#include <string.h>

#include "statd/plan/claim_identity.h"
#include "statd/plan/claim_outdated.h"
#include "statd/allocations/addresses.h"
#include "statd/steps/steps.h"

/* given: addresses that this call has given to other devices. */
[[nodiscard]] static int resolve_item(const struct goal *g, const struct plan *plan,
	struct plan_item *item, struct strlist *given, struct err *err)
{
	struct statd *s = g->s;
	const char *claim_uid = plan->claim->metadata->uid;
	const struct address_use use = {
		.owner = plan_address_owner(plan, item, rpc_call_is_local(g->call)),
		.replaced = item->unfinished,
		.given = given,
		.has_hidden_fields = s->cluster.object.hidden != NULL,
		.has_operator = s->cluster.object.is_operators,
		.shortages = s->cluster.object.shortages,
		.network = pool_find(&s->config.spec.pools, item->logical_pool),
	};
	const struct device_row *row = device_row_get(&s->tables, item->result->device);
	const char *holder = strmap_get(&s->broken_devices, item->result->device);

	if (holder && strlist_has(&s->broken, holder) && strcmp(holder, claim_uid) != 0)
		return err_set(err, ERR_CONFLICT,
			"device %s is held by claim %s, whose record cannot be read",
			item->result->device, holder);
	if (!row)
		return err_set(err, ERR_NOT_FOUND, "device %s is no longer in the inventory",
			item->result->device);
	if (claim_take_addresses(&s->config.spec.address_pools, &s->tables, &use,
		    &s->address_turns, &item->config, err) < 0)
		return -1;
	item->prepared = xcalloc(1, sizeof(*item->prepared));
	/* only this state says how to restore an unfinished device, until it is set up again */
	rec_copy(&rec_device, item->prepared,
		item->unfinished ? item->unfinished->prepared : row->device);
	memset(&item->prepared->form, 0, sizeof(item->prepared->form));
	return 0;
}

[[nodiscard]] static int check_who_attaches(
	const struct goal *g, const struct plan_item *item, struct err *err)
{
	const struct alloc_row *row = item->reuse;
	const bool needs_attach =
		row ? !row_is_in_a_sandbox(row) && row_needs_attach(row)
		    : !item->multus && !config_driver(&item->config) &&
				device_needs_attach(item->manager, item->prepared);
	const bool needs_limit =
		!row && item->config.learnt && item->config.learnt->memlock.set;

	/* statd itself attaches the devices of a command */
	if (rpc_call_is_local(g->call) && item->multus)
		return err_set(err, ERR_INVALID,
			"device %s is attached by Multus, which a command does not have: use a pool without \"attach: multus\"",
			item->result->device);
	if (rpc_call_is_local(g->call) || (!needs_attach && !needs_limit) ||
		peer_is_registered(&g->s->peers.peer[PEER_NRIHOOKD]))
		return 0;
	return err_set(err, ERR_UNAVAILABLE,
		"nrihookd is not registered with the container runtime, so the pod would start without %sdevice %s",
		needs_attach ? "" : "the memlockLimit of ", item->result->device);
}

int prepare_rows_resolve(const struct goal *g, struct plan *plan, struct err *err)
{
	cleanup_strlist struct strlist given = {};
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < plan->n_items; i++)
		if (!plan->items[i].reuse)
			rc = resolve_item(g, plan, &plan->items[i], &given, err);
	if (g->s->address_turns.wants.has_changed)
		config_status_changed(&g->s->cluster.status);
	g->s->address_turns.wants.has_changed = false;
	for (size_t i = 0; rc == 0 && i < plan->n_items; i++)
		rc = check_who_attaches(g, &plan->items[i], err);
	return rc;
}

static bool has_chosen_mac(
	const struct goal *g, const struct alloc_row *row, const struct plan_item *item)
{
	return !item->reuse && !item->has_derived_mac && row_needs_mac_survey(g->s, row);
}

static bool needs_survey(
	const struct goal *g, const struct alloc_row *row, const struct plan_item *item)
{
	return item->manager->moves_link &&
	       (row_needs_attach(row) || (!row->multus && config_driver(row->config))) &&
	       (row_address_pool(g->s, row) || config_interface(row->config)->addresses.n > 0 ||
		       has_chosen_mac(g, row, item));
}

static uint64_t steps_of_setup(
	const struct goal *g, const struct alloc_row *row, const struct plan_item *item)
{
	return DUE_IF(row_address_pool(g->s, row), STEP_ADDRESS) |
	       DUE_IF(needs_survey(g, row, item), STEP_SURVEY) |
	       DUE_IF(row->prepared->observe.v, STEP_OBSERVE) | DUE(STEP_SETUP);
}

/* Other hosts may have taken its addresses while the node was off. The attach asks for a lease again, and keeps it if no server
 * answers; but on another parent, the lease may be of another network. */
static void check_addresses_again(struct goal *g, struct allocation *a, struct alloc_row *row,
	const struct plan_item *item)
{
	cleanup_free char *moved = row->leased ? row_outdated_parent(&g->s->tables, row) : NULL;

	a->search = (struct address_search){.since_ms = now_ms()};
	a->due |= DUE_IF(!row->leased && needs_survey(g, row, item), STEP_SURVEY);
	if (moved)
		config_learnt(row->config)->lease_end = (struct rec_int){0, true};
}

/* A device that an earlier goal has left unfinished is set up again, under its present key. */
static void insert_row(struct goal *g, const struct plan *plan, const struct plan_item *item,
	struct strlist *ret_pods)
{
	cleanup_buf struct buf key = BUF_INIT, old = BUF_INIT;
	struct table *table = g->s->tables.allocations;
	struct allocation *a;
	struct alloc_row row;
	struct err err;
	int rc;

	if (item->unfinished) {
		strlist_add(ret_pods, item->unfinished->pod_uid);
		strlist_add_all(ret_pods, &item->unfinished->pods);
		(void)table_delete(table, row_key(item->unfinished, &old));
	}
	plan_row(plan, item, &row);
	row_enter_state(&row, STATE_PREPARING);
	(void)row_key(&row, &key);
	rc = table_insert(table, &row, &err);
	assert(rc == 0); /* the plan has checked that no claim holds the device */
	(void)rc;
	a = goal_add(g, key.data, AIM_PREPARED);
	a->due = steps_of_setup(g, allocation_row(g, a), item);
	a->search = (struct address_search){.since_ms = now_ms()};
	a->has_chosen_mac = has_chosen_mac(g, allocation_row(g, a), item);
	a->is_new = !item->unfinished;
	a->claim->is_record_due = true;
}

/* A held device is set up again. If it has a link and its pod may be running, as after the loss of
 * the state directory, the link may be in that pod: then the attach does this. */
static void reuse_row(struct goal *g, const struct plan *plan, const struct plan_item *item,
	struct strlist *ret_pods)
{
	const bool is_held = item->reuse->state.v == STATE_HELD;
	cleanup_buf struct buf key = BUF_INIT;
	struct allocation *a =
		goal_add(g, row_key(item->reuse, &key), is_held ? AIM_PREPARED : AIM_NONE);
	struct alloc_row row;

	allocation_take(g, a, &row);
	if (is_held && (row.pod_absent.v || !row_needs_attach(&row) || row_needs_repair(&row)))
		a->due = DUE(STEP_RECOVER);
	if (is_held && !problem_find(&row, PROBLEM_NOT_RESTORED))
		row_set_problem(&row, NULL);
	a->is_from_boot = row_is_from_boot(&row);
	if (a->is_from_boot)
		check_addresses_again(g, a, &row, item);
	else
		row.pod_absent = (struct rec_bool){};
	if (strcmp(row.pod_uid, plan->pod_uid) != 0) {
		strlist_add(ret_pods, row.pod_uid);
		row_set_pod(&row, plan->pod_uid, plan->pod_name);
		row.has_left = (struct rec_bool){};
	}
	if (learnt_of(item->reuse->config)->has_net_admin.set)
		config_learnt(row.config)->has_net_admin =
			item->reuse->config->learnt->has_net_admin;
	strlist_add_all(ret_pods, &row.pods);
	strlist_fini(&row.pods);
	(void)allocation_put(g, a, &row);
}

size_t prepare_rows_put(struct goal *g, const struct plan *plan)
{
	cleanup_strlist struct strlist pods_before = {};
	size_t n_new = 0;

	db_begin(g->s->tables.db);
	for (size_t i = 0; i < plan->n_items; i++) {
		n_new += !plan->items[i].reuse;
		if (plan->items[i].reuse)
			reuse_row(g, plan, &plan->items[i], &pods_before);
		else
			insert_row(g, plan, &plan->items[i], &pods_before);
	}
	db_commit(g->s->tables.db);
	for (size_t i = 0; i < pods_before.n; i++)
		record_check_pod(g->s, pods_before.v[i]);
	return n_new;
}
