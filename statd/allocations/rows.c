/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/allocations/rows.h"

#include <assert.h>
#include <string.h>

#include "common/base/log.h"

struct device_alloc row_alloc(const struct alloc_row *row)
{
	return (struct device_alloc){
		.device = row->prepared,
		.claim_uid = row->claim_uid,
		.share_id = row->share_id,
		.consumed_capacity = row->consumed_capacity,
		.config = row->config,
		.by_cni = {row->multus != NULL, row->multus != NULL},
		.files = row->files,
	};
}

struct device_alloc row_alloc_with_place(const struct alloc_row *row)
{
	struct device_alloc alloc = row_alloc(row);

	alloc.has_note.v = alloc.has_note.set = problem_find(row, PROBLEM_INCOMPLETE) != NULL;
	if (row_was_attached(row)) {
		alloc.in_sandbox = (struct rec_bool){true, true};
		alloc.link = row->link;
		alloc.view = row->view;
	}
	return alloc;
}

struct claim_ref row_claim(const struct alloc_row *row)
{
	return (struct claim_ref){row->claim_namespace, row->claim_name, row->claim_uid};
}

const char *row_key(const struct alloc_row *row, struct buf *out)
{
	schema_alloc_key(row->logical_pool, row->device_name, row->share_id, out);
	return out->data;
}

/* --- questions ---------------------------------------------------------------------------- */

bool row_needs_attach(const struct alloc_row *row)
{
	return !row->multus &&
	       device_needs_attach(manager_type_parse(row->manager), row->prepared);
}

bool row_has_rdma(const struct alloc_row *row)
{
	return row->config && row->config->rdma.v;
}

bool row_is_in_a_sandbox(const struct alloc_row *row)
{
	return row->sandbox_id && *row->sandbox_id;
}

bool row_is_visiting(const struct alloc_row *row)
{
	return row_is_unfinished(row) && row_is_in_a_sandbox(row);
}

/* Its manager has answered an attach, whatever has happened since. */
bool row_was_attached(const struct alloc_row *row)
{
	return row->state.v == STATE_ATTACHED ||
	       (row->state.v == STATE_ATTACHING &&
		       (row->attached_ms.set || row->link || row->mac ||
			       problem_find(row, PROBLEM_LOST)));
}

/* A row that a boot has left held has never been ready. */
bool row_needs_repair(const struct alloc_row *row)
{
	if (row->state.v == STATE_HELD)
		return row->ready_ms.set;
	return row->state.v == STATE_ATTACHING && problem_find(row, PROBLEM_LOST);
}

bool row_is_from_boot(const struct alloc_row *row)
{
	return row->state.v == STATE_HELD && !row->ready_ms.set && row->pod_absent.v;
}

bool row_is_attached(const struct statd *s, const struct alloc_row *row, const char *sandbox_id)
{
	return row->state.v == STATE_ATTACHED && !problem_find(row, PROBLEM_NOT_RESTORED) &&
	       str_equal(row->sandbox_id, sandbox_id) &&
	       sandbox_netns(&s->sandboxes, sandbox_id) >= 0;
}

bool row_may_be_of(const struct alloc_row *row, const char *pod_uid)
{
	return !*row->pod_uid && strlist_has(&row->pods, pod_uid);
}

/* claim is "<namespace>_<name>", like the directories of the metadata files, or a UID. */
bool row_is_of_claim(const struct alloc_row *row, const char *claim)
{
	const char *name = strchr(claim, '_');

	if (!name)
		return strcmp(row->claim_uid, claim) == 0;
	return row->claim_namespace && row->claim_name &&
	       strcmp(row->claim_name, name + 1) == 0 &&
	       strncmp(row->claim_namespace, claim, (size_t)(name - claim)) == 0 &&
	       row->claim_namespace[name - claim] == '\0';
}

bool claim_is_of_pod(const struct statd *s, const char *claim, const char *pod_uid)
{
	FOR_EACH_ALLOC_ROW_WITH (row, &s->tables, ALLOC_BY_POD, pod_uid)
		if (row_is_of_claim(row, claim))
			return true;
	return false;
}

/* Only where claims are files: in a cluster a user may name a namespace like ours. */
bool row_is_of_command(const struct statd *s, const struct alloc_row *row)
{
	return s->store->ops->add_claim && str_equal(row->claim_namespace, RUN_NAMESPACE);
}

/* A device without an attach, like a function on vfio-pci, is in use without being in a sandbox.
 * Only the runtime's list shows that its pod has ended. */
bool row_is_unused(const struct alloc_row *row)
{
	if (row->state.v != STATE_PREPARED && row->state.v != STATE_HELD)
		return false;
	return row_needs_attach(row) || row->pod_absent.v;
}

/* --- changes ------------------------------------------------------------------------------ */

bool row_take(const struct statd *s, const char *key, struct alloc_row *ret)
{
	const struct alloc_row *row = table_get(s->tables.allocations, key);

	if (row)
		rec_copy(&rec_alloc_row, ret, row);
	return row != NULL;
}

bool row_put(struct statd *s, struct alloc_row *row)
{
	struct err err;
	const int rc = table_update(s->tables.allocations, row, &err);

	assert(rc >= 0); /* it was taken in this iteration of the loop */
	return rc == 0;
}

void row_enter_state(struct alloc_row *row, enum allocation_state state)
{
	row->state.v = state;
	row->state.set = true;
	row->state_ms = (struct rec_int){wall_ms(), true};
	if (!row->ready_ms.set && (state == STATE_PREPARED || state == STATE_ATTACHED))
		row->ready_ms = row->state_ms;
	if (state == STATE_ATTACHED)
		return;
	/* these are of a link in a running pod */
	(void)problem_set(row, PROBLEM_NO_CARRIER, NULL);
	(void)problem_set(row, PROBLEM_ROUTER_SILENT, NULL);
	(void)problem_set(row, PROBLEM_ROUTER_LOST, NULL);
	(void)problem_set(row, PROBLEM_CONFLICT, NULL);
	(void)problem_set(row, PROBLEM_ALTERED, NULL);
	row->is_cut_off = row->has_old_routes = (struct rec_bool){};
	(void)problem_set(row, PROBLEM_NOT_RENEWED, NULL);
}

void row_set_problem(struct alloc_row *row, const char *problem)
{
	(void)problem_set(row, PROBLEM_FAILED, problem);
	(void)problem_set(row, PROBLEM_NAME_TAKEN, NULL);
	(void)problem_set(row, PROBLEM_NOT_RESTORED, NULL);
}

char *row_note(const struct alloc_row *row, const char *text)
{
	return xasprintf("%s [device %s]", text, row->device_name);
}

void row_report(struct statd *s, const struct alloc_row *row, enum event_reason reason,
	const char *fmt, ...)
{
	const bool is_good =
		reason == EVENT_NETWORK_RECOVERED || reason == EVENT_DEVICE_UPDATED;
	cleanup_buf struct buf note = BUF_INIT;
	va_list ap;

	va_start(ap, fmt);
	buf_vprintf(&note, fmt, ap);
	va_end(ap);
	log_record(is_good ? LOG_INFO : LOG_WARN,
		FIELDS(F("claim", row->claim_uid), F("pod", row->pod_uid)), "%s", note.data);
	event_pod(&s->events, row->claim_namespace, row->pod_name, row->pod_uid, reason,
		note.data);
}

void row_report_note(struct statd *s, const struct alloc_row *row, enum event_reason reason,
	const char *text)
{
	cleanup_free char *note = row_note(row, text);

	row_report(s, row, reason, "%s", note);
}

void row_set_not_clean(struct alloc_row *row, const struct err *err)
{
	if (err->kind != ERR_UNAVAILABLE && err->kind != ERR_BUSY)
		(void)problem_set(row, PROBLEM_NOT_CLEAN, err->message);
}

void row_outdate_files(struct alloc_row *row)
{
	row->files_due = (struct rec_bool){true, true};
}

void row_set_prepared(struct alloc_row *row, const struct device *device)
{
	rec_fini(&rec_device, row->prepared);
	rec_copy(&rec_device, row->prepared, device);
	row->prepared->observe = (struct rec_bool){};
	free(row->prepared_device);
	row->prepared_device = packed_copy(device->state);
	if (row->state.v != STATE_RELEASING) /* that is the undo of a free which has failed */
		(void)problem_set(row, PROBLEM_NOT_CLEAN, NULL);
}

void row_set_pod(struct alloc_row *row, const char *uid, const char *name)
{
	str_replace(&row->pod_uid, uid);
	str_replace(&row->pod_name, name);
}

void row_set_link(struct alloc_row *row, const struct link_place *link)
{
	if (row->link)
		rec_fini(&rec_link_place, row->link);
	free(take_ptr(row->link));
	if (!link)
		return;
	row->link = xcalloc(1, sizeof(*row->link));
	rec_copy(&rec_link_place, row->link, link);
}

static void drop_answers(struct alloc_row *row)
{
	if (row->answers)
		rec_fini(&rec_udp_answers, row->answers);
	free(take_ptr(row->answers));
	(void)problem_set(row, PROBLEM_UDP_ANSWERS, NULL);
}

void row_set_sandbox(struct alloc_row *row, const char *sandbox_id, const char *if_name)
{
	char *id = xstrdup_opt(sandbox_id), *name = xstrdup_opt(if_name);

	if (!str_equal(id, row->sandbox_id)) {
		row_set_link(row, NULL);
		(void)problem_set(row, PROBLEM_FILTER, NULL);
		free(take_ptr(row->view));
		drop_answers(row);
	}
	free(row->sandbox_id);
	free(row->pod_if_name);
	if (!id)
		free(take_ptr(row->netns_path));
	row->sandbox_id = id;
	row->pod_if_name = name;
}

void sandbox_drop_unused(struct statd *s, const char *sandbox_id)
{
	struct sandbox *sandbox = sandbox_find(&s->sandboxes, sandbox_id);

	if (!sandbox ||
		table_index_first(s->tables.allocations, ALLOC_BY_SANDBOX, sandbox_id) ||
		sandbox->attaches)
		return;
	if (sandbox->is_late)
		sandbox_close(&s->sandboxes, sandbox);
	else
		sandbox_drop(&s->sandboxes, sandbox);
}
