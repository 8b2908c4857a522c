/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The sink for an API server.
 *
 *	watch ──▶ mirror ──┐
 *	                   ├──▶ plan: compare, then delete, replace, create ──▶ calls ──▶ mirror
 *	devices table ─────┘         one at a time
 *
 * Any change of the table or on the server, and any failure, has the same effect: the plan is
 * dropped, and a new one is made from the present state at the time that slice_pace.c
 * determines. A plan contains no objects. It is processed slice by slice, one in each iteration
 * of the event loop, and an object is created only to be compared or written. The only timer
 * waits for the next step, and is stopped when there is none.
 *
 * The names of slices are chosen here and not with the server's generateName. If a creation is
 * not answered it may or may not have happened; repeated with the same name it cannot happen
 * twice.
 *
 * A device that the server refuses is hidden at once, so that the others are published. If
 * another client has deleted slices, the Node is read before they are created again: if it was
 * created again it has another UID, and the server deletes what the old one owns.
 */
#include "statd/slices/slice_sink.h"

#include <inttypes.h>
#include <string.h>

#include "common/base/log.h"
#include "common/record/json_member.h"
#include "statd/slices/slice_form.h"
#include "statd/slices/slice_pace.h"
#include "statd/slices/slice_plan.h"

/* All slices of a node, because only a first page uses the server's index. They are decoded one at a time. */
#define PAGE_SIZE          500
#define REFUSED_CHANGED_MS 1000 /* until the next attempt when what was refused has changed */
#define CONFLICTS_SILENT   2    /* failures in a row before a conflict is reported */

struct sink_kube {
	struct slice_sink base;
	uv_loop_t *loop;
	struct kube *kube;
	const struct tables *tables;
	char *driver_name, *node_name;
	uv_timer_t timer;

	struct kube_watch *watch; /* NULL: there was no update yet */
	struct slice_mirror mirror;
	bool list_again; /* what the watch has reported is not enough */

	bool dirty;    /* there may be something to write */
	bool has_plan; /* the next four are in use */
	struct slice_plan plan;
	bool decided;
	size_t next; /* slot to compare, or step to take */
	bool wrote;
	struct slice_bump bump;
	struct slice_pace pace;

	char *path;   /* of all slices */
	json_t *head; /* slice_head() */
	char suffix[SLICE_SUFFIX_SIZE]; /* of new names */
	struct kube_call *call;         /* NULL: none is under way */
	enum slice_op op;               /* that it does; NONE: it reads the Node */
	size_t index;                   /* of its slice in the plan */
	struct {
		uint64_t digest, revision;
		size_t parts[SLICE_FEATURE_MAX];
	} sent;

	bool refused; /* the last failure was a refusal */
	bool unsure;  /* mirror.writing may have been written: no answer came, or one that suggests it */
	bool owner_doubtful;
	const char *dropped; /* what the server leaves out; NULL: nothing */
};

static void wake(struct sink_kube *s);

static char *path_of(const char *name)
{
	return kube_path("resource.k8s.io/v1", NULL, "resourceslices", name, NULL);
}

static bool mirror_is_current(const struct sink_kube *s)
{
	return s->mirror.synced && !s->mirror.listing;
}

static void drop_plan(struct sink_kube *s)
{
	if (s->has_plan)
		slice_plan_fini(&s->plan);
	s->has_plan = false;
}

static bool drops_counters(const struct sink_kube *s)
{
	return s->base.status.features[SLICE_COUNTERS] == FEATURE_OFF;
}

static bool drops_taints(const struct sink_kube *s)
{
	return s->base.status.features[SLICE_TAINTS] == FEATURE_OFF;
}

static void set_published(struct sink_kube *s)
{
	const char *dropped = NULL;

	for (const struct slice_record *r = s->mirror.records; r; r = r->hh.next)
		if (r->accepted && !r->deleted)
			dropped = s->dropped;
	s->dropped = dropped;
	slice_sink_set(&s->base, SLICE_SINK_PUBLISHED, dropped);
}

/* --- what other clients do ---------------------------------------------------------------- */

static void on_foreign(struct sink_kube *s, enum slice_news news)
{
	slice_pace_foreign(&s->pace, uv_now(s->loop));
	s->owner_doubtful |= news == SLICE_NEWS_WENT;
	s->dirty = true;
	drop_plan(s);
	slice_sink_set(&s->base, SLICE_SINK_PUBLISHING, NULL);
	wake(s);
}

static void on_news(struct sink_kube *s, enum slice_news news)
{
	if (news == SLICE_NEWS_CAME || news == SLICE_NEWS_WENT)
		on_foreign(s, news);
	else if (news == SLICE_NEWS_OURS && !s->call)
		drop_plan(s); /* what became of a write that had no answer */
}

static void on_watch_begin(void *ctx)
{
	struct sink_kube *s = ctx;

	slice_mirror_begin(&s->mirror);
}

static void on_watch_event(void *ctx, enum kube_event event, const json_t *object)
{
	struct sink_kube *s = ctx;
	struct err err;
	enum slice_news news = slice_mirror_event(&s->mirror, event, object, &err);

	if (err.kind != ERR_NONE)
		LOG(WARN, FIELDS(F("err", err.message)), "ResourceSlice is ignored");
	if (s->mirror.synced)
		on_news(s, news);
}

static void on_watch_synced(void *ctx, const char *resource_version)
{
	struct sink_kube *s = ctx;
	enum slice_news news = slice_mirror_synced(&s->mirror, resource_version);

	on_news(s, news);
	if (!s->dirty)
		set_published(s);
	wake(s);
}

static void on_watch_failed(void *ctx, const struct kube_error *error, uint64_t retry_ms UNUSED)
{
	struct sink_kube *s = ctx;

	if (!mirror_is_current(s))
		slice_sink_set(&s->base, SLICE_SINK_FAILING, error->err.message);
	else
		kube_log_retry(s->kube, error, "watching ResourceSlices failed");
}

static const struct kube_watch_ops watch_ops = {
	.begin = on_watch_begin,
	.event = on_watch_event,
	.synced = on_watch_synced,
	.failed = on_watch_failed,
};

/* Nothing is written until its list is complete. */
static void start_watch(struct sink_kube *s)
{
	cleanup_free char *selector =
		xasprintf("spec.driver=%s,spec.nodeName=%s", s->driver_name, s->node_name);
	cleanup_buf struct buf query = BUF_INIT;

	s->list_again = false;
	kube_watch_free(s->watch);
	slice_mirror_begin(&s->mirror);
	kube_query(&query, "fieldSelector", selector);
	s->watch = kube_watch_new(s->kube, s->path, query.data, PAGE_SIZE, &watch_ops, s);
}

/* --- answers ------------------------------------------------------------------------------ */

static void call_ended(struct sink_kube *s)
{
	if (!s->unsure)
		free(take_ptr(s->mirror.writing));
	if (s->list_again)
		start_watch(s);
	wake(s);
}

#define DEVICES_FIELD "spec.devices["

/* Whether the error names a device, and that is hidden now: then all is well without it. */
static bool hide_refused(struct sink_kube *s, const struct kube_error *error)
{
	const char *field = strstr(error->err.message, DEVICES_FIELD);
	const uint64_t revision = table_revision(s->tables->devices);
	const struct slice_slot *slot;
	cleanup_free char *name = NULL;
	unsigned long place;
	char *end;

	if (!field || s->op == SLICE_OP_DELETE || !s->base.refused || !s->has_plan ||
		s->plan.revision != revision)
		return false;
	slot = &s->plan.slots[s->index];
	place = strtoul(field + strlen(DEVICES_FIELD), &end, 10);
	if (*end != ']' || place >= slot->n_rows)
		return false;
	name = xstrdup(slot->rows[place]->key);
	s->base.refused(s->base.refused_ctx, name, field);
	return table_revision(s->tables->devices) != revision;
}

/* Whether it may have been done; a conflict may be with what was done without an answer. */
static bool is_unsure(const struct sink_kube *s, int status)
{
	if (status == 409 || s->op == SLICE_OP_NONE)
		return s->unsure || s->op == SLICE_OP_CREATE;
	return status < 400 || status >= 500;
}

static void call_failed(struct sink_kube *s, const struct kube_error *error)
{
	const bool is_conflict =
		error->err.kind == ERR_CONFLICT ||
		(s->op == SLICE_OP_REPLACE && error->err.kind == ERR_NOT_FOUND);

	s->unsure = is_unsure(s, error->status);
	s->refused = error->status == 400 || error->status == 413 || error->status == 422;
	if (!s->refused || (!slice_sink_refuses_counters(&s->base, error->err.message) && !hide_refused(s, error))) {
		if (!is_conflict || s->pace.failures >= CONFLICTS_SILENT)
			slice_sink_set(&s->base, SLICE_SINK_FAILING, error->err.message);
		slice_pace_failed(
			&s->pace, uv_now(s->loop), error->retry_after_ms, s->refused);
	}
	if (s->op == SLICE_OP_CREATE && error->status == 409) {
		/* an earlier attempt of ours, which the watch may be long in reporting, or another node's
		 * slice */
		s->list_again = true;
		slice_suffix_new(s->suffix);
	} else if (is_conflict && s->op != SLICE_OP_NONE && s->pace.failures > CONFLICTS_SILENT) {
		/* the watch should have reported the change by now */
		s->list_again = true;
		slice_mirror_doubt(&s->mirror, s->mirror.writing);
	}
	drop_plan(s);
}

static void on_deleted(void *ctx, const struct kube_error *error, const json_t *object UNUSED)
{
	struct sink_kube *s = ctx;

	s->call = NULL;
	if (error && error->err.kind != ERR_NOT_FOUND) {
		call_failed(s, error);
	} else {
		slice_mirror_deleted(&s->mirror, s->mirror.writing);
		s->pace.failures = 0;
		s->unsure = false;
	}
	call_ended(s);
}

/* What the server made of a slice is as good as what was sent, or we would send it again for
 * ever. Taints change with each fault, so they are never sent again: a new plan is without them. */
static void adopt(struct sink_kube *s, struct slice_record *record, const json_t *object)
{
	const bool had_no_taints = drops_taints(s);
	const char *dropped = slice_features_note(
		s->base.status.features, s->sent.parts, object);

	record->verified = s->sent.revision;
	record->accepted = 0;
	if (record->digest == s->sent.digest)
		return;
	if (s->sent.parts[SLICE_COUNTERS] > 0 && drops_counters(s) && s->base.no_counters &&
		s->base.no_counters(s->base.refused_ctx))
		return;
	if (!dropped)
		dropped = "the API server keeps ResourceSlices other than they were sent, for a reason not known here";
	if (drops_taints(s) && !had_no_taints) {
		LOG(WARN, NO_FIELDS, "%s", slice_features[SLICE_TAINTS].lost);
		record->verified = 0;
		drop_plan(s);
		return;
	}
	record->accepted = s->sent.digest;
	if (dropped != s->dropped)
		LOG(ERROR, NO_FIELDS, "%s", dropped);
	s->dropped = dropped;
}

static void on_written(void *ctx, const struct kube_error *error, const json_t *object)
{
	struct sink_kube *s = ctx;
	struct kube_error no_slice = {.err = ERR_INIT};
	struct slice_record *record;

	s->call = NULL;
	s->unsure &= error != NULL;
	record = error ? NULL : slice_mirror_written(&s->mirror, object, &no_slice.err);
	if (record) {
		adopt(s, record, object);
		s->pace.failures = 0;
	} else if (error || no_slice.err.kind != ERR_NONE) {
		call_failed(s, error ? error : &no_slice);
	} else {
		on_foreign(s, slice_mirror_get(&s->mirror, s->mirror.writing) ? SLICE_NEWS_CAME
									     : SLICE_NEWS_WENT);
	}
	call_ended(s);
}

static void set_owner(struct sink_kube *s, const char *node_uid)
{
	json_decref(s->head);
	s->head = slice_head(s->driver_name, s->node_name, node_uid);
	for (struct slice_record *r = s->mirror.records; r; r = r->hh.next)
		r->verified = 0;
}

static void on_node(void *ctx, const struct kube_error *error, const json_t *object)
{
	const char *uid = json_string_value(json_at(object, "metadata", "uid"));
	struct sink_kube *s = ctx;

	s->call = NULL;
	/* without the right to ask, what is known is kept */
	s->owner_doubtful = error && error->status != 403;
	if (s->owner_doubtful)
		call_failed(s, error);
	else if (uid)
		set_owner(s, uid);
	call_ended(s);
}

/* --- the plan ----------------------------------------------------------------------------- */

static void plan_from_mirror(const struct sink_kube *s, struct slice_plan *ret)
{
	size_t n;
	cleanup_free struct slice_record **records = slice_mirror_list(&s->mirror, &n);

	slice_plan_init(ret, s->tables, records, n, s->bump, s->base.is_sorted);
}

static void make_plan(struct sink_kube *s)
{
	if (slice_pace_begin(&s->pace))
		LOG(INFO, NO_FIELDS, "ResourceSlices were changed by another client");
	plan_from_mirror(s, &s->plan);
	s->plan.no_taints = drops_taints(s);
	s->has_plan = true;
	s->decided = false;
	s->next = 0;
}

/* It was compared before, and nothing that it says has changed since. Opening a device and bringing it
 * into its normal form takes some ten microseconds, so thousands are not compared for a change of one. */
static bool is_verified(const struct slice_slot *slot)
{
	const struct slice_record *record = slot->record;

	if (record->verified == 0 || record->n_members != slot->n_rows)
		return false;
	for (size_t i = 0; i < slot->n_rows; i++)
		if (slot->rows[i]->revision > record->verified ||
			slice_name_digest(slot->rows[i]->key) != record->members[i])
			return false;
	return true;
}

/* Up to the first slice that took some time. */
static void compare(struct sink_kube *s)
{
	while (s->next < s->plan.n_slots) {
		struct slice_slot *slot = &s->plan.slots[s->next++];
		struct slice_record *record = slot->record;
		uint64_t digest;
		json_t *slice;

		if (!record || is_verified(slot))
			continue;
		slice = slice_build(&s->plan, s->next - 1, s->head, record->name);
		digest = slice_digest(slice);
		json_decref(slice);
		slot->changed = digest != record->digest && digest != record->accepted;
		if (!slot->changed)
			record->verified = s->plan.revision;
		return;
	}
	slice_plan_decide(&s->plan);
	s->decided = true;
	s->next = 0;
}

static void finish(struct sink_kube *s)
{
	struct slice_sink_status *status = &s->base.status;
	char slices[24], generation[24];

	status->n_slices = s->plan.n_slots;
	status->generation = s->plan.generation;
	(void)snprintf(slices, sizeof(slices), "%zu", status->n_slices);
	(void)snprintf(generation, sizeof(generation), "%" PRId64, status->generation);
	if (s->wrote)
		LOG(INFO, FIELDS(F("slices", slices), F("generation", generation)),
			"resources published");
	s->wrote = s->dirty = s->refused = s->unsure = false;
	free(take_ptr(s->mirror.writing));
	s->bump = (struct slice_bump){};
	s->pace.failures = 0;
	drop_plan(s);
	set_published(s);
	if (s->mirror.overflow)
		start_watch(s);
}

/* Takes name. */
static void set_writing(struct sink_kube *s, char *name)
{
	s->unsure &= str_equal(s->mirror.writing, name);
	free(s->mirror.writing);
	s->mirror.writing = name;
}

static void start_delete(struct sink_kube *s, const struct slice_record *record)
{
	cleanup_free char *path = path_of(record->name);

	set_writing(s, xstrdup(record->name));
	s->call = kube_delete(
		s->kube, path, record->uid, record->resource_version, on_deleted, s);
}

/* Replaces the slice of this slot, or creates it if there is none. */
static void start_write(struct sink_kube *s, size_t index)
{
	const struct slice_plan *plan = &s->plan;
	const struct slice_record *record = plan->slots[index].record;
	char *name = record ? xstrdup(record->name)
			    : slice_name(index, plan->n_slots, s->driver_name, s->node_name,
				      s->suffix);
	cleanup_free char *path = path_of(record ? name : NULL);
	json_auto_t *slice = slice_build(plan, index, s->head, name);

	set_writing(s, name);
	s->sent.digest = slice_digest(slice);
	slice_features_count(slice, s->sent.parts);
	s->sent.revision = plan->revision;
	s->call = (record ? kube_replace : kube_create)(s->kube, path, slice, on_written, s);
}

static void write_next(struct sink_kube *s)
{
	const struct slice_plan *plan = &s->plan;
	size_t index;
	enum slice_op op = slice_plan_next(plan, &s->next, &index);

	if (op == SLICE_OP_NONE) {
		finish(s);
		return;
	}
	if (!slice_pace_may_call(&s->pace, uv_now(s->loop)))
		return;
	if (plan->generation > plan->highest)
		s->bump = (struct slice_bump){.from = plan->highest, .to = plan->generation};
	s->next++;
	s->wrote = true;
	s->op = op;
	s->index = index;
	if (op == SLICE_OP_DELETE)
		start_delete(s, plan->obsolete[index]);
	else
		start_write(s, index);
}

static void read_node(struct sink_kube *s)
{
	cleanup_free char *path = kube_path("v1", NULL, "nodes", s->node_name, NULL);

	if (!slice_pace_may_call(&s->pace, uv_now(s->loop)))
		return;
	s->op = SLICE_OP_NONE;
	s->call = kube_get(s->kube, path, on_node, s);
}

static void on_timer(uv_timer_t *timer)
{
	struct sink_kube *s = timer->data;

	if (s->has_plan && s->plan.revision != table_revision(s->tables->devices))
		drop_plan(s);
	if (s->owner_doubtful)
		read_node(s);
	else if (!s->has_plan)
		make_plan(s);
	else if (!s->decided)
		compare(s);
	else
		write_next(s);
	wake(s);
}

/* Has the timer wait for the next step, if there is one that waits for nothing else. */
static void wake(struct sink_kube *s)
{
	const uint64_t now = uv_now(s->loop);

	(void)uv_timer_stop(&s->timer);
	if (s->dirty && !s->call && mirror_is_current(s))
		(void)uv_timer_start(
			&s->timer, on_timer, MAX(s->pace.not_before, now) - now, 0);
}

/* --- the sink ----------------------------------------------------------------------------- */

static void kube_update(struct slice_sink *base)
{
	struct sink_kube *s = container_of(base, struct sink_kube, base);

	if (!s->watch)
		start_watch(s);
	if (s->refused)
		s->pace.not_before =
			MIN(s->pace.not_before, uv_now(s->loop) + REFUSED_CHANGED_MS);
	s->dirty = true;
	slice_sink_set(base, SLICE_SINK_PUBLISHING, NULL);
	wake(s);
}

static void kube_review_order(struct slice_sink *base)
{
	const struct sink_kube *s = container_of(base, struct sink_kube, base);
	struct slice_plan plan;

	if (!base->is_sorted || base->status.n_slices < 2 || s->dirty || !mirror_is_current(s))
		return;
	plan_from_mirror(s, &plan);
	if (plan.moves_devices)
		kube_update(base);
	slice_plan_fini(&plan);
}

static void on_closed(uv_handle_t *handle)
{
	struct sink_kube *s = handle->data;

	slice_mirror_fini(&s->mirror);
	json_decref(s->head);
	free(s->base.status.reason);
	free(s->path);
	free(s->driver_name);
	free(s->node_name);
	free(s);
}

static void kube_sink_free(struct slice_sink *base)
{
	struct sink_kube *s = container_of(base, struct sink_kube, base);

	drop_plan(s);
	if (s->call)
		kube_cancel(s->call);
	kube_watch_free(s->watch);
	uv_close((uv_handle_t *)&s->timer, on_closed);
}

static const struct slice_sink_ops kube_ops = {
	.update = kube_update, .review_order = kube_review_order, .free = kube_sink_free};

struct slice_sink *slice_sink_kube_new(uv_loop_t *loop, struct kube *kube,
	const struct tables *tables, const char *driver_name, const char *node_name,
	const char *node_uid)
{
	struct sink_kube *s = NEW(struct sink_kube,
		.base = {.ops = &kube_ops},
		.loop = loop,
		.kube = kube,
		.tables = tables,
		.driver_name = xstrdup(driver_name),
		.node_name = xstrdup(node_name),
		.path = path_of(NULL));

	s->mirror.driver_name = s->driver_name;
	s->mirror.node_name = s->node_name;
	set_owner(s, node_uid);
	slice_suffix_new(s->suffix);
	(void)uv_timer_init(loop, &s->timer);
	s->timer.data = s;
	return &s->base;
}
