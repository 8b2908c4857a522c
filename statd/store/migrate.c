/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/store/migrate.h"

#include <string.h>

#include "common/record/json_member.h"
#include "statd/addresses/claim_routes.h"
#include "statd/addresses/link_sysctls.h"
#include "statd/plan/claim_follow.h"

#define NOT_RESTORED "its manager cannot restore it"
#define NO_LEASE     "its address has no DHCP lease: " /* and why, at the end of Note */
#define SEPARATOR    "; "

static const char *old_text(const json_t *old, const char *name)
{
	return json_string_value(json_object_get(old, name));
}

static bool old_flag(const json_t *old, const char *name)
{
	return json_is_true(json_object_get(old, name));
}

/* --- version 1 ---------------------------------------------------------------------------- */

#define V1_ATTACHING    "it is being attached"
#define V1_RELEASING    "it is being given back"
#define V1_DHCP_SANDBOX "dhcp."

static enum allocation_state derive_state(const json_t *old, const struct alloc_row *row)
{
	if (old_flag(old, "Unfinished"))
		return row->ready_ms.set || str_equal(row->problem, V1_RELEASING)
			       ? STATE_RELEASING
			       : STATE_PREPARING;
	/* a device from a claim's status counted as prepared, and was never set up again */
	if (!row->sandbox_id || !*row->sandbox_id)
		return row->ready_ms.set || row->has_left.v ? STATE_PREPARED : STATE_HELD;
	if (str_has_prefix(row->sandbox_id, V1_DHCP_SANDBOX))
		return STATE_RELEASING;
	return row->problem && !str_has_prefix(row->problem, NOT_RESTORED) ? STATE_ATTACHING
									   : STATE_ATTACHED;
}

static void add_state(const json_t *old, struct alloc_row *row)
{
	row->state.v = derive_state(old, row);
	row->state.set = true;
	if (str_equal(row->problem, V1_ATTACHING) || str_equal(row->problem, V1_RELEASING))
		free(take_ptr(row->problem));
	if (row->state.v == STATE_ATTACHED)
		row->state_ms = row->attached_ms;
	if (row->state.v == STATE_PREPARED)
		row->state_ms = row->has_left.v ? row->left_ms : row->ready_ms;
}

/* --- problems ----------------------------------------------------------------------------- */

/* These two notes name nothing that the pod lacks. */
static bool is_note_of_success(const char *note)
{
	return str_has_prefix(note, "BPF programs of the host were detached:") ||
	       str_has_prefix(note, "its ipvlan mode is ");
}

static void add_note(const char *note, struct alloc_row *row)
{
	const char *lease = strstr(note, NO_LEASE);
	const size_t len = lease ? (size_t)(lease - note) : strlen(note) + strlen(SEPARATOR);
	cleanup_free char *own =
		len > strlen(SEPARATOR) ? xmemdup0(note, len - strlen(SEPARATOR)) : NULL;

	problem_put(row, PROBLEM_NO_LEASE, lease, (struct rec_int){});
	if (!is_note_of_success(note))
		problem_put(row, PROBLEM_INCOMPLETE, own, (struct rec_int){});
}

static void add_silence(const json_t *old, struct alloc_row *row)
{
	struct problem silence = {};
	struct err ignored;

	if (old && row->state.v == STATE_ATTACHED &&
		rec_decode(&rec_problem, old, REC_LENIENT, "", NULL, &silence, &ignored) == 0)
		problem_put(row, silence.kind.v, silence.message, silence.since_ms);
	rec_fini(&rec_problem, &silence);
}

/* Only a router's silence has a time. A loss was stored as a failure, and is found again. */
static void add_problems(const json_t *old, struct alloc_row *row)
{
	cleanup_free char *failure = take_ptr(row->problem);
	const struct rec_int unknown = {};

	if (failure)
		problem_put(row,
			str_has_prefix(failure, NOT_RESTORED) ? PROBLEM_NOT_RESTORED
							      : PROBLEM_FAILED,
			failure, unknown);
	problem_put(row, PROBLEM_NOT_CLEAN, old_text(old, "NotClean"), unknown);
	if (file_numbers_have_changed(&row->files))
		problem_put(row, PROBLEM_RESTART_NEEDED, RESTART_NEEDED_TEXT, unknown);
	add_silence(json_at(old, "Routers", "problem"), row);
	if (old_text(old, "Note"))
		add_note(old_text(old, "Note"), row);
}

/* --- pods that were started before 0.7.0 -------------------------------------------------- */

/* A running pod's connections must not move to a default route that its release has not given it. 0.7.0 has marked the
 * pods that wait for one. */
static void keep_default_routes(const json_t *old, struct device_config *config)
{
	const json_t *learnt = json_at(old, "Config", "learnt");

	for (int v6 = 0; v6 < 2 && !old_flag(learnt, "awaitsGateway"); v6++)
		if (routes_miss_default(config, v6))
			config_learnt(config)->without_default[v6] =
				(struct rec_bool){true, true};
}

/* 0.7.0 converts the preferred default routes of earlier releases, and leaves one of these two fields. */
static bool has_old_routes(const struct alloc_row *row)
{
	return row->state.v == STATE_ATTACHED && !row->routers &&
	       !(row->answers && row->answers->revision.set) &&
	       config_interface(row->config)->default_route.v == DEFAULT_ROUTE_PREFERRED;
}

void record_migrate(const json_t *tree, struct claim_record *record)
{
	for (size_t i = 0; i < record->devices.n; i++) {
		const json_t *old = json_array_get(json_object_get(tree, "devices"), i);
		struct alloc_row *row = &record->devices.v[i];

		if (record->version.v == 1)
			add_state(old, row);
		add_problems(old, row);
		if (row->config && row->state.v != STATE_HELD)
			keep_default_routes(old, row->config);
		if (row->state.v == STATE_ATTACHED && link_is_wired(row))
			follow_protections(row);
		if (has_old_routes(row))
			row->has_old_routes = (struct rec_bool){true, true};
	}
	record->is_migrated = true;
}
