/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/observer/observer.h"

#include <utlist.h>

#include "common/base/log.h"
#include "statd/observer/observed.h"
#include "statd/upkeep/findings.h"
#include "statd/upkeep/follow.h"
#include "statd/upkeep/settle.h"
#include "statd/upkeep/tables.h"

#define MAX_OBSERVATIONS 16 /* at the same time: each is a process */
#define REREAD_MS        5000
#define RESUME_MS                                                                              \
	4 /* between two links: netnsd needs half of that for their tables, and a new pod waits for it */

static void run_pod(struct observed_pod *pod);

/* A device on vfio-pci needs no attach. row may be NULL. */
static bool is_in_use(const struct alloc_row *row)
{
	const struct manager_type *type = row ? manager_type_parse(row->manager) : NULL;

	if (!type || row->multus)
		return false;
	if (row->state.v == STATE_PREPARED)
		return type->has_port && !row_needs_attach(row);
	return row->state.v == STATE_ATTACHED && type->moves_link;
}

/* --- the timer ---------------------------------------------------------------------------- */

static void on_alarm(struct retry *alarm)
{
	struct observed_pod *pod = container_of(alarm, struct observed_pod, alarm);
	struct watch *watch = &pod->s->watch;

	if (watch->n_running < MAX_OBSERVATIONS)
		run_pod(pod);
	else
		DL_APPEND(watch->waiting, pod);
}

static void leave_queue(struct observed_pod *pod)
{
	DL_DELETE(pod->s->watch.waiting, pod);
	pod->prev = NULL;
}

/* --- the readings ------------------------------------------------------------------------- */

static void drop_observation(struct observed_link *link)
{
	if (link->seen)
		rec_fini(&rec_link_findings, &link->seen->link);
	free(take_ptr(link->seen));
	link->occasions = 0;
	link->is_read = false;
}

static void end_observation(struct observed_pod *pod)
{
	struct watch *watch = &pod->s->watch;

	pod->is_running = false;
	pod->reading = NULL;
	close_fd(&pod->socket_fd);
	pod_tables_fini(&pod->tables);
	pod->tables = (struct pod_tables){};
	watch->n_running--;
	observed_pod_set_alarm(pod);
	for (size_t n = watch->n_running; watch->waiting && n < MAX_OBSERVATIONS; n++) {
		struct observed_pod *next = watch->waiting;

		leave_queue(next);
		observed_pod_set_alarm(next);
	}
}

/* After a failure the tables are read again, because that needs no manager. An inspection has its own retries, and the rest
 * waits for the next look. */
static void end_reading(struct observed_link *link, const struct err *err)
{
	const unsigned occasions = link->occasions;

	if (!err) {
		link->is_read = true;
		(void)settle_soon(link->s, observed_row(link)->claim_uid);
		return;
	}
	LOG(DEBUG, FIELDS(F("claim", observed_row(link)->claim_uid), F("err", err->message)),
		"a link cannot be read");
	drop_observation(link);
	if (occasions & AT(AT_ROUND))
		inspection_fail(link, err);
	if (occasions & (AT(AT_LOOK) | AT(AT_TABLES)))
		observed_link_by(link, AT_TABLES,
			now_ms() + MIN(REREAD_MS, watch_interval_ms(link->s) / 2));
}

static void read_next_link(struct observed_pod *pod);

static void on_link_read(void *ctx, const struct err *err, const void *result, int *fds UNUSED)
{
	struct observed_pod *pod = ctx;
	struct observed_link *link = pod->reading;

	pod->call = NULL;
	if (link && !err) {
		rec_copy(&rec_link_findings, &link->seen->link, result);
		link->seen->has_link = true;
	}
	if (link)
		end_reading(link, err);
	read_next_link(pod);
}

static void read_link(struct observed_link *link)
{
	const struct alloc_row *row = observed_row(link);
	const struct rec_int interval_ms = {(int64_t)watch_interval_ms(link->s), true};
	struct device_alloc alloc = row_alloc_with_place(row);
	struct device_read request = {&alloc, plan_if_name(row->config, row->prepared),
		row->mac, .confirmed_ms = interval_ms, .failed_ms = interval_ms};
	struct device_attach description = {
		&alloc, request.if_name, row->sandbox_id, .stage = {}};
	struct observed_pod *pod = link->pod;

	if (link->occasions & AT(AT_ROUND))
		inspection_prepare(link, &request, &description);
	pod->reading = link;
	pod->call = rpc_start(link->s->loop,
		peer_conn(&link->s->peers, peer_role_of_manager(row->manager)), API_DEVICE_READ,
		&request, &pod->socket_fd, 0, on_link_read, pod);
	attach_drop_cluster(&description);
}

static void read_next_link(struct observed_pod *pod)
{
	for (struct observed_link *link = pod->links; link; link = link->next) {
		if (!link->seen || link->is_read)
			continue;
		if (link->occasions & (AT(AT_LOOK) | AT(AT_ROUND))) {
			read_link(link);
			return;
		}
		end_reading(link, NULL);
	}
	end_observation(pod);
}

static void take_tables(struct observed_link *link, const struct netns_findings *found)
{
	const struct pod_tables *asked = &link->pod->tables;
	const struct alloc_row *row = observed_row(link);
	char member[BOND_NAME_SIZE];

	link->seen->has_tables &= !found->unread_ruleset;
	if (found->unread_ruleset && asked->n > 0) /* also without the watch */
		observed_link_by(link, AT_TABLES, now_ms() + watch_interval_ms(link->s));
	LIST_FOR_EACH (const struct table_index, index, &found->missing) {
		const struct pod_table *t =
			(size_t)index->at.v < asked->n ? &asked->v[index->at.v] : NULL;

		if (t && str_equal(t->link, pod_table_link(row, t->kind.v, member)))
			link->seen->missing_tables |=
				TABLE_BIT(t->kind.v) & tables_concerning(row);
	}
}

static void on_namespace_read(void *ctx, const struct err *err, const void *result, int *fds)
{
	struct observed_pod *pod = ctx;

	pod->call = NULL;
	pod->socket_fd = err ? -1 : take_fd(&fds[0]);
	for (struct observed_link *link = pod->links; link; link = link->next) {
		if (!link->seen || link->is_read)
			continue;
		if (err)
			end_reading(link, err);
		else if (link->occasions & (AT(AT_LOOK) | AT(AT_TABLES)))
			take_tables(link, result);
	}
	read_next_link(pod);
}

/* A link with a problem is looked at also without the watch, which may have been turned off since. */
static unsigned take_occasions(struct observed_link *link, bool is_look)
{
	const struct alloc_row *row = observed_row(link);
	const uint64_t now = now_ms();
	unsigned due = 0;

	if (is_look && link->s->ready && is_in_use(row) &&
		(row_is_watched(link->s, row) || problem_find(row, PROBLEM_ALTERED)))
		due = AT(AT_LOOK);
	else if (is_look)
		watch_cancel_probe(link);
	for (enum occasion at = 0; at < AT_MAX; at++)
		if (link->due_ms[at] && link->due_ms[at] <= now) {
			link->due_ms[at] = 0;
			due |= AT(at);
		}
	return due;
}

/* Returns whether the link is to be read. */
static bool begin_reading(struct observed_link *link, bool is_look, unsigned *pod_kinds)
{
	const unsigned due = take_occasions(link, is_look);
	const struct alloc_row *row = observed_row(link);
	struct statd *s = link->s;
	unsigned kinds;

	if (due & AT(AT_RESUME)) {
		link->steps |= RESTORES_ALL;
		(void)settle_soon(s, row->claim_uid);
	}
	/* for the port, or because its manager needs a socket in the pod */
	if ((due & AT(AT_LOOK) && manager_type_parse(row->manager)->has_port) ||
		(due & AT(AT_RESUME) && config_has_addresses(row->config)))
		settle_suspect(s, row->claim_uid, link->key);
	if (due & AT(AT_ROUND) && !row_can_be_inspected(s, row))
		inspection_abort(link);
	if (!(due & ~AT(AT_RESUME)) || !row_can_be_inspected(s, row))
		return false;
	link->occasions = due;
	link->seen = xcalloc(1, sizeof(*link->seen));
	if (!(due & (AT(AT_LOOK) | AT(AT_TABLES))))
		return true;
	kinds = tables_in_force(s, row, &link->seen->has_tables);
	tables_list(row, kinds & (TABLES_OF_LINK | ~*pod_kinds), &link->pod->tables);
	*pod_kinds |= kinds;
	return true;
}

static void run_pod(struct observed_pod *pod)
{
	struct statd *s = pod->s;
	const bool is_look = pod->look_ms && pod->look_ms <= now_ms();
	const int netns_fd = sandbox_netns(&s->sandboxes, pod->id);
	unsigned pod_kinds = 0;
	bool reads = false;

	if (is_look)
		observed_pod_set_next_look(pod);
	pod->is_running = true;
	s->watch.n_running++;
	for (struct observed_link *link = pod->links; link; link = link->next)
		reads |= !link->seen && begin_reading(link, is_look, &pod_kinds);
	if (reads)
		pod->call = rpc_start(s->loop, peer_conn(&s->peers, PEER_NETNSD),
			API_NETNS_READ, &(struct netns_read){.tables = pod->tables}, &netns_fd,
			0, on_namespace_read, pod);
	else
		end_observation(pod);
}

/* --- the judgement ------------------------------------------------------------------------ */

/* Takes the row's copy. seen is NULL for the check of a step or a probe. */
static void take_checks(struct goal *g, struct allocation *a, struct alloc_row *row,
	const struct link_checks *checks, const struct observation *seen, uint64_t asked_ms)
{
	struct observed_link *link = observed_link_get(g->s, a->key);
	struct consequences c = problems_follow(row, &link->history, checks,
		(struct judge_clock){now_ms(), asked_ms, watch_interval_ms(g->s)});

	LIST_FOR_EACH (const struct link_event, event, &c.events)
		row_report_note(g->s, row, event->reason, event->text);
	if (seen && seen->has_answers)
		inspection_update_row(link, row, &c);
	if (c.changes_problem) {
		allocation_changes_status(a, STATUS_DELAY_MS);
		config_status_changed(&g->s->cluster.status);
	}
	(void)allocation_put(g, a, row);
	if (c.look_ms)
		observed_link_by(link, AT_LOOK, c.look_ms);
	if (seen && c.probes_lost)
		watch_probe_lost(link, &seen->link.lost);
	if (seen && c.repairs[SUBJECT_TABLES]) {
		tables_forget(g->s, allocation_row(g, a), seen->missing_tables);
		link_reach(g, a, LINK_IN_USE);
	}
	if (c.repairs[SUBJECT_ADDRESSES]) {
		strlist_add_all(&a->lost, &link->lost);
		link->steps |= RESTORES_ROUTING;
	}
	a->due |= DUE_IF(c.repairs[SUBJECT_PORT], STEP_MEND);
	consequences_fini(&c);
}

void observer_report(
	struct goal *g, struct allocation *a, enum subject subject, struct link_check check)
{
	const struct observed_link *link = HASH_GET(g->s->watch.links, a->key);
	struct link_checks checks = {};
	struct alloc_row row;

	if (check.result != CHECK_BAD &&
		(!link || (!link->history.parts[subject].lack &&
				  !link->history.parts[subject].repairing &&
				  !link->history.lost_ms)))
		return;
	checks.of[subject] = check;
	allocation_take(g, a, &row);
	take_checks(g, a, &row, &checks, NULL, 0);
	link_checks_fini(&checks);
}

/* Another link of the pod may have had a table set again since the reading. */
static void judge_observation(struct goal *g, struct allocation *a, struct observed_link *link)
{
	struct observation *seen = link->seen;
	const unsigned occasions = link->occasions;
	struct link_checks checks;
	struct alloc_row row;
	uint64_t asked_ms = 0;
	bool is_all;

	allocation_take(g, a, &row);
	seen->missing_tables &= tables_in_force(g->s, &row, &is_all);
	if (occasions & AT(AT_ROUND))
		asked_ms = inspection_add_answers(link, &row, seen);
	checks = judge_link(&row, seen, row_is_watched(g->s, &row));
	take_checks(g, a, &row, &checks, seen, asked_ms);
	if (occasions & AT(AT_LOOK))
		watch_take_look(link, &seen->link);
	if (link->occasions & AT(AT_ROUND))
		inspection_go_on(link, seen, &checks);
	link_checks_fini(&checks);
}

static void take_steps(struct goal *g, struct allocation *a, unsigned steps)
{
	if (steps & (RESTORES_ALL | RESTORES_ROUTING))
		link_reach(g, a, LINK_IN_USE);
	a->due |= DUE_IF(steps & RESTORES_ROUTING ||
				  (steps & RESTORES_ALL &&
					  row_has_routing_in_pod(allocation_row(g, a))),
			  STEP_UPDATE) |
		  DUE_IF(steps & ANNOUNCES_MAC, STEP_PROBE);
}

/* For a settle: judges what was read of the allocation's link, and makes the steps of its repairs due. */
static void take_observation(struct goal *g, struct allocation *a)
{
	struct observed_link *link = HASH_GET(g->s->watch.links, a->key);
	const bool is_there = row_can_be_inspected(g->s, allocation_row(g, a));
	cleanup_free struct link_check *of_lost = link ? take_ptr(link->of_lost) : NULL;

	if (!link)
		return;
	if (of_lost)
		observer_report(g, a, SUBJECT_ADDRESSES, *of_lost);
	if (link->is_read && is_there)
		judge_observation(g, a, link);
	else if (link->is_read && link->occasions & AT(AT_ROUND))
		inspection_abort(link);
	if (link->is_read) {
		drop_observation(link);
		observed_pod_set_alarm(link->pod);
	}
	if (is_there)
		take_steps(g, a, link->steps);
	link->steps = 0;
}

/* --- following the allocations ------------------------------------------------------------ */

static void link_drop(struct observed_link *link)
{
	struct observed_pod *pod = link->pod;
	struct statd *s = link->s;

	inspection_abort(link);
	watch_cancel_probe(link);
	drop_observation(link);
	link_history_fini(&link->history);
	if (pod->reading == link)
		pod->reading = NULL;
	LL_DELETE(pod->links, link);
	HASH_DEL(s->watch.links, link);
	free(link);
	if (pod->links)
		return;
	if (pod->call)
		rpc_cancel(pod->call);
	if (pod->is_running)
		end_observation(pod);
	if (pod->prev)
		leave_queue(pod);
	(void)retry_cancel(&s->goals.retries, &pod->alarm);
	HASH_DEL(s->watch.pods, pod);
	free(pod);
}

static void on_rows_changed(void *ctx, const struct table_commit *commit)
{
	struct statd *s = ctx;

	ARRAY_FOR_EACH (const struct table_change, change, commit->changes, commit->n_changes) {
		const struct alloc_row *row = table_get(s->tables.allocations, change->key);
		struct observed_link *link = HASH_GET(s->watch.links, change->key);

		if (link &&
			(!row || !str_equal(link->pod->id, observed_pod_id(row, change->key))))
			link_drop(take_ptr(link));
		if (link && is_in_use(row) && change->old_rec)
			watch_follow_change(link, change->old_rec);
		else if (is_in_use(row) && s->options->watch_interval_ms > 0)
			(void)observed_link_get(s, change->key);
	}
	watch_set_turns(s);
}

static bool lacks_address(const struct alloc_row *row)
{
	FOR_EACH_ADDRESS (option, row->config)
		if (!config_withholds(row->config, option->address) &&
			!strlist_has(
				&row->addresses, ip_prefix_text(&option->address->prefix).s))
			return true;
	return false;
}

/* The report only begins the grace. The look at its end decides whether the address is lost. */
void observer_see_update(struct goal *g, struct allocation *a)
{
	const struct alloc_row *row = allocation_row(g, a);
	bool is_all;

	if (g->s->stopping)
		return;
	if (tables_in_force(g->s, row, &is_all))
		observed_link_by(observed_link_get(g->s, a->key), AT_TABLES, now_ms());
	if (row_is_watched(g->s, row) && lacks_address(row))
		observer_report(g, a, SUBJECT_ADDRESSES,
			(struct link_check){CHECK_BAD, .cause = CAUSE_UNPROBED});
}

/* The step has not sent the tables that a pod has removed more often than they are restored. */
void observer_see_tables_set(struct goal *g, struct allocation *a)
{
	struct observed_link *link = HASH_GET(g->s->watch.links, a->key);

	if (link && link->history.parts[SUBJECT_TABLES].repairing)
		observer_report(
			g, a, SUBJECT_TABLES, (struct link_check){.result = CHECK_GOOD});
	else if (link && link->history.parts[SUBJECT_TABLES].lack)
		observed_link_by(link, AT_TABLES, now_ms());
}

/* The first one waits for as long as the runtime may take to pass all running pods. */
void observer_resume(struct statd *s, const char *key)
{
	s->watch.resumed_ms = MAX(s->watch.resumed_ms + RESUME_MS,
		now_ms() + RESUME_MS * table_count(s->tables.allocations) / 4);
	if (!s->stopping)
		observed_link_at(observed_link_get(s, key), AT_RESUME, s->watch.resumed_ms);
}

void observer_start(struct statd *s)
{
	s->goals.observe = take_observation;
	s->watch.on_alarm = on_alarm;
	s->watch.rows = table_watch(s->tables.allocations, on_rows_changed, s);
}

void observer_close(struct statd *s)
{
	table_unwatch(take_ptr(s->watch.rows));
	while (s->watch.links)
		link_drop(s->watch.links);
	watch_set_turns(s);
	known_routers_fini(&s->watch.known);
}
