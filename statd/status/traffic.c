/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A reading goes through the allocations in the order of their keys, with one call under way at a time and
 * few devices in each. It pauses for an attach, which so waits for one such call at most. Clients
 * that ask during a reading get its result, so their number does not add work for the managers.
 *
 * Then netnsd reads the drops of the rows that have a filter, with a call for each.
 *
 * Nothing is kept between two readings. A row is looked up when its call is made, and only a namespace that
 * statd holds open is read: the number of one that has ended may be another pod's by now.
 */
#include "statd/status/traffic.h"

#include "common/metrics/endpoint.h"
#include "statd/claims/claim.h"
#include "statd/upkeep/tables.h"
#include "common/wire/api_diagnosis.h"
#include "statd/allocations/rows.h"

#define READING_MS     5000 /* no call begins later: Prometheus and statctl wait for 10 s */
#define PAUSE_MS       20   /* for an attach, in the first half of that time */
#define MAX_QUERIES    64
#define MAX_UNANSWERED 4 /* calls of a manager: further ones would pile up while it hangs */

struct filtered_row {
	const char *key;
	struct traffic_row *row;
};

struct traffic {
	struct statd *s;
	uint64_t end_ms;
	struct strlist keys; /* of the allocations when it began */
	size_t next_key;
	struct traffic_result result;
	struct {
		struct filtered_row *v;
		size_t n, next;
	} filtered;
	char *netnsd_failure; /* why it is not asked again; NULL: it is */
	/* the call that is under way */
	struct rpc_pending *pending;
	enum peer_role manager;
	size_t asked[DEVICE_COUNT_MAX], n_asked; /* indexes in result */
	bool has_filter[DEVICE_COUNT_MAX];
	char *failures[MANAGERS_MAX]; /* by role: why it is not asked again; NULL: it is */
	struct retry pause;
	/* who waits */
	struct rpc_call *queries[MAX_QUERIES];
	size_t n_queries;
	bool is_scraped;
};

static void read_more(struct traffic *t);

static void on_pause_over(struct retry *pause)
{
	read_more(container_of(pause, struct traffic, pause));
}

static void go_on(struct traffic *t)
{
	if (t->s->goals.n_attaches == 0 || now_ms() + READING_MS / 2 >= t->end_ms) {
		read_more(t);
		return;
	}
	t->pause = (struct retry){.run = on_pause_over};
	retry_in(&t->s->goals.retries, &t->pause, PAUSE_MS);
}

/* --- rows --------------------------------------------------------------------------------- */

static char *dup_unless_empty(const char *text)
{
	return text && *text ? xstrdup(text) : NULL;
}

static struct traffic_row traffic_row_of(const struct alloc_row *row)
{
	const bool is_member = config_is_member(row->config);
	char member[BOND_NAME_SIZE];

	return (struct traffic_row){
		.device = xstrdup(row->device_name),
		.share_id = dup_unless_empty(row->share_id),
		.manager = xstrdup(row->manager),
		.pool = dup_unless_empty(row->logical_pool),
		.namespace = dup_unless_empty(row->claim_namespace),
		.claim_name = dup_unless_empty(row->claim_name),
		.claim_uid = dup_unless_empty(row->claim_uid),
		.pod_name = dup_unless_empty(row->pod_name),
		.pod_uid = dup_unless_empty(row->pod_uid),
		.if_name = xstrdup_opt(
			is_member ? config_member_name(row->config, member) : row_if_name(row)),
		.bond = is_member ? xstrdup(row->config->pod_if_name) : NULL,
	};
}

static bool has_link(const struct statd *s, const struct alloc_row *row)
{
	return row->link && row_is_attached(s, row, row->sandbox_id);
}

static bool has_port(const struct alloc_row *row)
{
	return row->state.v == STATE_PREPARED &&
	       manager_type_parse(row->manager)->kinds & KINDS_VF && !row_needs_attach(row);
}

/* --- the managers ------------------------------------------------------------------------- */

static void take_counters(
	struct traffic_row *row, bool has_filter, const struct device_traffic *from)
{
	row->problem = xstrdup_opt(from->problem);
	if (!row->problem && has_filter && from->if_name && row->if_name &&
		!str_equal(from->if_name, row->if_name))
		row->problem = xasprintf(
			"the pod has renamed %s to %s, which its filter does not follow",
			row->if_name, from->if_name);
	row->carrier = from->carrier;
	if (!from->counters)
		return;
	row->counters = xmemdup(from->counters, sizeof(*row->counters));
	row->read_ms = (struct rec_int){wall_ms(), true};
}

static void set_failure(struct traffic *t, enum peer_role manager, const char *why)
{
	struct err err;

	(void)err_set(&err, ERR_UNAVAILABLE, "%s: %s", peer_role_name(manager), why);
	if (!peer_conn(&t->s->peers, manager))
		(void)err_set(&err, ERR_UNAVAILABLE, "%s: %s; %s", peer_role_name(manager), why,
			peer_advice(manager));
	t->failures[manager] = xstrdup(err.message);
	str_sanitize(t->failures[manager]);
}

static void on_counted(void *ctx, const struct err *err, const void *result, int *fds UNUSED)
{
	const struct device_count_result *r = result;
	struct traffic *t = ctx;

	t->pending = NULL;
	if (err || r->devices.n != t->n_asked)
		set_failure(t, t->manager,
			err ? err->message : "its answer has another number of devices");
	for (size_t i = 0; i < t->n_asked; i++) {
		struct traffic_row *row = &t->result.allocations.v[t->asked[i]];

		if (err || t->failures[t->manager])
			row->problem = xstrdup(t->failures[t->manager]);
		else
			take_counters(row, t->has_filter[i], &r->devices.v[i]);
	}
	go_on(t);
}

/* NULL if the manager can be asked. */
static const char *why_not_asked(struct traffic *t, enum peer_role manager)
{
	const struct rpc_conn *conn = peer_conn(&t->s->peers, manager);

	if (t->failures[manager])
		return t->failures[manager];
	if (!conn)
		set_failure(t, manager, "it is not connected");
	else if (rpc_conn_pending(conn) >= MAX_UNANSWERED || now_ms() >= t->end_ms)
		set_failure(t, manager, "it does not answer in time");
	return t->failures[manager];
}

/* Adds the row to the result, and to the request if it has counters. Returns false, and does neither, if it
 * belongs into the request for another manager. */
static bool add_row(
	struct traffic *t, const struct alloc_row *row, struct counted_device *request)
{
	const enum peer_role manager = peer_role_of_manager(row->manager);
	const bool is_known = manager != PEER_NONE && manager < PEER_NETNSD;
	const bool of_link = is_known && has_link(t->s, row),
		   of_port = is_known && !of_link && has_port(row);
	struct traffic_row *added;

	if ((of_link || of_port) && t->n_asked > 0 && manager != t->manager)
		return false;
	added = &t->result.allocations.v[t->result.allocations.n++];
	*added = traffic_row_of(row);
	added->of_port = (struct rec_bool){of_port, of_port};
	if (!of_link && !of_port)
		return true;
	if (t->n_asked == 0 && (added->problem = xstrdup_opt(why_not_asked(t, manager))))
		return true;
	t->manager = manager;
	request[t->n_asked] =
		(struct counted_device){row->device_name, of_link ? row->link : NULL};
	t->has_filter[t->n_asked] = row->filter != NULL;
	t->asked[t->n_asked++] = t->result.allocations.n - 1;
	return true;
}

/* --- drops -------------------------------------------------------------------------------- */

static void set_problem(struct traffic_row *row, const char *text)
{
	if (!row->problem)
		row->problem = xstrdup(text);
}

/* The table for the sources of a bond counts for its first member. */
static unsigned counted_tables(const struct alloc_row *row)
{
	const bool is_own =
		!config_is_member(row->config) || config_is_first_member(row->config);

	if (!row->filter && !row->is_guarded.v && !filter_bandwidth(row).set)
		return 0;
	return TABLES_OF_LINK & ~(is_own ? 0 : TABLE_BIT(POD_TABLE_GUARD));
}

static bool lacks_table(const struct alloc_row *row, const struct drops *drops)
{
	const struct row_filter present = filter_of_row(row);

	return !problem_find(row, PROBLEM_FILTER) &&
	       ((present.rules.v && !drops->v[DROP_INGRESS].set &&
			!drops->v[DROP_EGRESS].set) ||
		       (present.anti_spoofing.v &&
			       counted_tables(row) & TABLE_BIT(POD_TABLE_GUARD) &&
			       !drops->v[DROP_SPOOFING].set));
}

/* A kernel or netnsd without filters is no problem for a device that has only booked a bandwidth. */
static void on_drops(void *ctx, const struct err *err, const void *result, int *fds UNUSED)
{
	struct traffic *t = ctx;
	const struct filtered_row *at = &t->filtered.v[t->filtered.next++];
	const struct alloc_row *row = table_get(t->s->tables.allocations, at->key);
	const struct netns_findings *found = result;

	t->pending = NULL;
	if (err) {
		t->netnsd_failure = xasprintf("netnsd: %.400s", err->message);
		str_sanitize(t->netnsd_failure);
		if (row && row->filter)
			set_problem(at->row, t->netnsd_failure);
		if (err->kind != ERR_DEADLINE && err->kind != ERR_UNAVAILABLE)
			free(take_ptr(t->netnsd_failure));
	} else if (found->drops) {
		at->row->drops = xmemdup(found->drops, sizeof(struct drops));
		if (row && lacks_table(row, found->drops))
			set_problem(at->row,
				"the pod has removed its filter, which NET_ADMIN permits");
		else if (at->row->drops->v[DROP_BRIDGED].v)
			str_replace(&at->row->problem, /* it explains a renamed link, too */
				"frames of a bridge in the pod were dropped, because its filter cannot examine them");
	}
	go_on(t);
}

/* Returns whether a call is under way. */
static bool ask_for_drops(struct traffic *t)
{
	struct statd *s = t->s;

	if (!t->netnsd_failure && now_ms() >= t->end_ms)
		t->netnsd_failure = xstrdup("netnsd: it does not answer in time");
	for (; t->filtered.next < t->filtered.n; t->filtered.next++) {
		const struct filtered_row *at = &t->filtered.v[t->filtered.next];
		const struct alloc_row *row = table_get(s->tables.allocations, at->key);
		struct netns_read request = {.counts_drops = {true, true}};
		int netns_fd;

		if (!row || !row_is_attached(s, row, row->sandbox_id))
			continue;
		if (t->netnsd_failure) {
			if (row->filter)
				set_problem(at->row, t->netnsd_failure);
			continue;
		}
		netns_fd = sandbox_netns(&s->sandboxes, row->sandbox_id);
		tables_list(row, counted_tables(row), &request.tables);
		t->pending = rpc_start(s->loop, peer_conn(&s->peers, PEER_NETNSD),
			API_NETNS_READ, &request, &netns_fd, 0, on_drops, t);
		pod_tables_fini(&request.tables);
		return true;
	}
	return false;
}

/* --- a reading ---------------------------------------------------------------------------- */

static void traffic_free(struct traffic *t)
{
	t->s->traffic = NULL;
	(void)retry_cancel(&t->s->goals.retries, &t->pause);
	for (size_t i = 0; i < ARRAY_SIZE(t->failures); i++)
		free(t->failures[i]);
	rec_fini(api_method_info(API_TRAFFIC)->result, &t->result);
	strlist_fini(&t->keys);
	free(t->filtered.v);
	free(t->netnsd_failure);
	free(t);
}

static void read_more(struct traffic *t)
{
	struct counted_device devices[DEVICE_COUNT_MAX];
	struct statd *s = t->s;

	for (t->n_asked = 0; t->next_key < t->keys.n && t->n_asked < DEVICE_COUNT_MAX;
		t->next_key++) {
		const struct alloc_row *row =
			table_get(s->tables.allocations, t->keys.v[t->next_key]);

		if (row && !add_row(t, row, devices))
			break;
		if (row && counted_tables(row))
			LIST_ADD(&t->filtered,
				(struct filtered_row){t->keys.v[t->next_key],
					&t->result.allocations.v[t->result.allocations.n - 1]});
	}
	if (t->n_asked > 0) {
		t->pending = rpc_start(s->loop, peer_conn(&s->peers, t->manager),
			API_DEVICE_COUNT, &(struct device_count){{devices, t->n_asked}}, NULL,
			0, on_counted, t);
		return;
	}
	if (ask_for_drops(t))
		return;
	for (size_t i = 0; i < t->n_queries; i++)
		rpc_reply(t->queries[i], &t->result, NULL);
	if (t->is_scraped)
		metrics_endpoint_answer(s->metrics_endpoint);
	traffic_free(t);
}

/* The reading that is under way, or a new one, for which the caller calls read_more(). */
static struct traffic *traffic_get(struct statd *s)
{
	struct traffic *t = s->traffic;

	if (t)
		return t;
	t = s->traffic = NEW(struct traffic, .s = s, .end_ms = now_ms() + READING_MS);
	TABLE_FOR_EACH (at, s->tables.allocations)
		strlist_add(&t->keys, at->key);
	t->result.allocations.v = xcalloc(t->keys.n, sizeof(*t->result.allocations.v));
	return t;
}

void traffic_query(
	void *ctx, struct rpc_call *call, const void *request UNUSED, int *fds UNUSED)
{
	struct traffic *t = traffic_get(ctx);

	if (t->n_queries == MAX_QUERIES) {
		rpc_refuse(
			call, ERR_BUSY, "%d calls wait for the counters already", MAX_QUERIES);
		return;
	}
	t->queries[t->n_queries++] = call;
	if (!t->pending && !t->pause.is_waiting)
		read_more(t);
}

void traffic_collect(void *ctx)
{
	struct traffic *t = traffic_get(ctx);

	t->is_scraped = true;
	if (!t->pending && !t->pause.is_waiting)
		read_more(t);
}

const struct traffic_result *traffic_result(const struct statd *s)
{
	return &s->traffic->result;
}

void traffic_close(struct statd *s)
{
	struct traffic *t = s->traffic;

	if (!t)
		return;
	if (t->pending)
		rpc_cancel(t->pending);
	for (size_t i = 0; i < t->n_queries; i++)
		rpc_call_drop(t->queries[i]);
	traffic_free(t);
}
