/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The steps that return a device from a sandbox to the host.
 *
 * The namespace is the descriptor that the attach has saved: when the runtime reports the end of a
 * sandbox, the path may no longer exist. After a restart statd has no descriptor until the sandbox
 * is attached again, and never gets one if the sandbox has ended. In that case the kernel must have
 * returned the device to the host, and its manager restores the settings (device.reclaim). If it
 * is not on the host, it is still in a namespace, and the step fails. A device that is deleted with
 * its namespace does not return. For such a device it matters whether the sandbox has ended, and
 * only the runtime knows that. If the sandbox has ended, statd passes the link's place, and the
 * manager deletes the link if the namespace still exists.
 */
#include "statd/steps/steps.h"

#include "statd/allocations/given_files.h"
#include "statd/claims/claim.h"
#include "statd/upkeep/follow.h"
#include "statd/upkeep/settle.h"

#define RESET_MS 2500 /* for which a detach is repeated while the adapter refuses it */

/* The namespace of a DHCP exchange leaves no trace in the row. */
static void leave_sandbox(struct goal *g, struct allocation *a)
{
	struct alloc_row row;
	cleanup_free char *sandbox_id = xstrdup(allocation_row(g, a)->sandbox_id);
	const bool is_visit = allocation_place(g, a) == PLACE_VISIT;
	const bool had_service_address = row_has_service_address(g->s, allocation_row(g, a));

	if (!is_visit)
		tables_remove(g, allocation_row(g, a));
	allocation_take(g, a, &row);
	row_set_sandbox(&row, NULL, NULL);
	if (!a->has_failed)
		row_set_problem(&row, NULL);
	if (!is_visit) {
		/* it may be missing on the host, too */
		if (problem_set(&row, PROBLEM_LOST, NULL) && a->aim != AIM_FREE)
			settle_suspect(g->s, a->claim->uid, a->key);
		(void)problem_set(&row, PROBLEM_IMPAIRED, NULL);
		row_forget_files(&row);
		free(take_ptr(row.mac));
		strlist_fini(&row.addresses);
		row.attached_ms = (struct rec_int){};
		row.has_left = (struct rec_bool){true, true};
		row.left_ms = (struct rec_int){wall_ms(), true};
		row.state.v = a->before = STATE_PREPARED;
		/* usually the kubelet unprepares the claim first, and this status is never written */
		allocation_changes_status(a, (unsigned)g->s->options->status_delay_ms);
	}
	(void)allocation_put(g, a, &row);
	if (had_service_address)
		settle_descriptions(g->s);
	if (!table_index_first(g->s->tables.allocations, ALLOC_BY_SANDBOX, sandbox_id))
		goal_close_sockets(g); /* they keep the namespace alive, too */
	sandbox_drop_unused(g->s, sandbox_id);
}

void detach_failed(struct goal *g, struct allocation *a, const struct err *err)
{
	struct err wrapped = *err;
	struct alloc_row row;

	allocation_take(g, a, &row);
	if (row_is_visiting(&row)) {
		(void)err_wrap(&wrapped,
			"device %s does not return from the namespace for DHCP or conflict detection",
			row.device_name);
	} else {
		(void)err_wrap(&wrapped, "detaching device %s", row.device_name);
		row.state.v = STATE_DETACHING;
		/* the link may be down, renamed or on the host by now */
		if (row.attached_ms.set)
			allocation_changes_status(a, STATUS_DELAY_MS);
		row.attached_ms = (struct rec_int){};
		strlist_fini(&row.addresses);
	}
	if (!a->has_failed) /* else the row shows why its attach was undone */
		row_set_problem(&row, wrapped.message);
	if (a->aim == AIM_FREE)
		row_set_not_clean(&row, &wrapped);
	(void)allocation_put(g, a, &row);
	a->aim = AIM_NONE;
	goal_fail(g, &wrapped);
}

/* result is NULL after a reclaim. */
static void on_detached(struct goal *g, struct allocation *a, const struct err *err,
	const void *result, int *fds UNUSED)
{
	const struct device_free_result *r = result;
	struct err late;
	const int rc = step_repeat(g, a, !err && r ? r->unfinished : NULL, &late);

	if (err || rc < 0)
		detach_failed(g, a, err ? err : &late);
	else if (rc == 0)
		leave_sandbox(g, a);
}

/* The record need not have this state: after a restart an attached device is looked for anyway. */
const struct alloc_row *detach_begin(struct goal *g, struct allocation *a)
{
	if (allocation_place(g, a) != PLACE_VISIT)
		allocation_set_state(g, a, STATE_DETACHING);
	return allocation_row(g, a);
}

void step_detach(struct goal *g, struct allocation *a)
{
	const struct alloc_row *row = detach_begin(g, a);
	struct device_alloc alloc = row_alloc(row);
	struct device_attach request = {.allocation = &alloc,
		.if_name = row->pod_if_name,
		.sandbox_id = row->sandbox_id,
		.is_repeated = {!a->is_repeating || now_ms() - a->wait_ms < RESET_MS, true}};
	struct bare_config bare;
	int fds[2];

	/* a link's rules have its first name, also when the pod has renamed it */
	if (!request.if_name || manager_type_parse(row->manager)->moves_link)
		request.if_name = plan_if_name(row->config, row->prepared);
	if (!request.if_name)
		request.if_name = row->device_name;
	if (row_is_visiting(row))
		alloc.config = config_without_addresses(row->config, &bare);
	allocation_fds(g, a, fds);
	goal_call(g, allocation_manager(g, a), API_DEVICE_DETACH, &request, fds, on_detached);
}

/* The namespace of a DHCP exchange ends with the process that has it. */
static bool has_ended(const struct statd *s, const struct alloc_row *row)
{
	const struct sandbox *sandbox = sandbox_find(&s->sandboxes, row->sandbox_id);

	return row_is_visiting(row) || (sandbox && sandbox->has_ended);
}

static void on_reclaimed(struct goal *g, struct allocation *a, const struct err *err,
	const void *result, int *fds UNUSED)
{
	const struct device_reclaim_result *reclaimed = result;
	const struct alloc_row *row = allocation_row(g, a);
	struct err unknown;

	if (err || !reclaimed->not_found.v || has_ended(g->s, row)) {
		on_detached(g, a, err, NULL, NULL);
		return;
	}
	(void)err_set(&unknown, ERR_BUSY,
		"sandbox %s may still be running: its devices stay held until nrihookd passes its namespace or reports its end",
		row->sandbox_id);
	detach_failed(g, a, &unknown);
}

void step_reclaim(struct goal *g, struct allocation *a)
{
	const struct alloc_row *row = detach_begin(g, a);
	struct device_alloc alloc = row_alloc(row);

	if (has_ended(g->s, row))
		alloc.link = row->link;
	goal_call(g, allocation_manager(g, a), API_DEVICE_RECLAIM, &alloc, NULL, on_reclaimed);
}
