/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The head and the pages of the ledger, with an API server that is simulated here. Two operators both
 * believe that they lead. Their watches lag, their calls arrive in any order, and they are killed
 * with calls under way.
 */
#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "common/record/json_member.h"
#include "common/record/rec.h"
#include "operatord/writes/ledger_calls.h"
#include "tests/unit/unit.h"

#define N_NODES     32
#define N_PAGES     3   /* that these nodes are in */
#define N_SPANS     100 /* of a holding, so that few nodes make a large head */
#define N_OPERATORS 2
#define HEAD        N_PAGES
#define ABSENT      (-1)

/* The test knows a holding by one number. 0 is the empty one. */
typedef int values[N_NODES];

struct config_map {
	char *text;
	uint64_t version; /* 0: it does not exist */
	values nodes;
	uint64_t stamps[LEDGER_PAGES];
};

struct kube_call {
	kube_cb *cb; /* NULL: its operator is gone */
	void *ctx;
	unsigned target;
	json_t *body;  /* NULL: a read */
	values drafts; /* of the operator, when it made the call */
	int status;    /* 0: the server has not seen it yet */
	json_t *answer;
};

struct operator_view {
	struct world w;
	struct writer writer;
	size_t n_seen; /* of the head's history */
};

static struct {
	char names[N_NODES][16];
	struct config_map maps[N_PAGES + 1];
	json_t *history; /* of the head */
	struct REC_LIST(struct kube_call *) calls;
	struct operator_view operators[N_OPERATORS], *running;
	uint64_t version, now_ms;
	int last_value;
	unsigned n_folds;
	bool forbids_pages;
} t;

/* --- holdings ----------------------------------------------------------------------------- */

static int value_of(const struct holding *holding)
{
	return holding->part.n > 0 ? (int)holding->part.v[0].first.high : 0;
}

static void set_value(struct holding *holding, int value)
{
	holding_fini(holding);
	for (uint64_t i = 0; value > 0 && i < N_SPANS; i++) {
		const struct ip ip = {.high = (uint64_t)value, .low = 2 * i};

		ip_set_append(&holding->part, (struct ip_span){ip, ip});
	}
}

static void note_value(void *ctx, const char *node, struct holding *holding)
{
	struct config_map *map = ctx;

	for (size_t i = 0; i < N_NODES; i++)
		if (strcmp(t.names[i], node) == 0)
			map->nodes[i] = value_of(holding);
	holding_fini(holding);
}

/* --- the API server ----------------------------------------------------------------------- */

static int stored_value(size_t node)
{
	const unsigned page = ledger_page_of(t.names[node]);

	if (t.maps[HEAD].nodes[node] != ABSENT)
		return t.maps[HEAD].nodes[node];
	return t.maps[HEAD].stamps[page] ? MAX(t.maps[page].nodes[node], 0) : 0;
}

static json_t *object_of(const struct config_map *map)
{
	return json_pack("{s{so} s{ss*}}", "metadata", "resourceVersion",
		json_sprintf("%u", (unsigned)map->version), "data", LEDGER_KEY, map->text);
}

static void store(struct config_map *map, const char *text)
{
	struct err err;

	if (map->version && str_equal(map->text, text))
		return;
	str_replace(&map->text, text);
	map->version = ++t.version;
	memset(map->nodes, ABSENT, sizeof(map->nodes));
	ck_assert_int_eq(ledger_decode(text, note_value, map, map->stamps, &err), 0);
	if (map == &t.maps[HEAD])
		(void)json_array_append_new(t.history, object_of(map));
	else
		t.n_folds += text != NULL;
}

static int execute(const struct kube_call *call)
{
	struct config_map *map = &t.maps[call->target];
	const json_t *data = json_object_get(call->body, "data");

	if (t.forbids_pages && call->target != HEAD)
		return 403;
	if (!map->version && (!call->body || data))
		return 404;
	if (data && version_of(call->body) != map->version)
		return 409;
	if (data || !map->version)
		store(map, data ? text_at(data, LEDGER_KEY) : NULL);
	return 200;
}

/* A write changes what the ledger says only to the drafts that its operator had. */
static void serve(struct kube_call *call)
{
	values before;

	for (size_t i = 0; i < N_NODES; i++)
		before[i] = stored_value(i);
	call->status = execute(call);
	call->answer = object_of(&t.maps[call->target]);
	for (size_t i = 0; i < N_NODES; i++)
		if (stored_value(i) != before[i] &&
			(call->target != HEAD || stored_value(i) != call->drafts[i]))
			ck_abort_msg("a write of ConfigMap %u has changed %s from %d to %d",
				call->target, t.names[i], before[i], stored_value(i));
}

/* The call reaches the server, or its answer the operator. */
static void advance_call(size_t at)
{
	struct kube_call *call = t.calls.v[at];
	const struct kube_error error = {.status = call->status, .err.message = "refused"};

	if (call->status == 0) {
		serve(call);
		return;
	}
	t.calls.v[at] = t.calls.v[--t.calls.n];
	if (call->cb)
		call->cb(call->ctx, call->status == 200 ? NULL : &error,
			call->status == 200 ? call->answer : NULL);
	json_decref(call->body);
	json_decref(call->answer);
	free(call);
}

/* --- what the operator calls -------------------------------------------------------------- */

struct kube_call *__wrap_kube_start(
	struct kube *kube, const struct kube_request *request, kube_cb *cb, void *ctx);
void __wrap_kube_cancel(struct kube_call *call);
void __wrap_kube_log_retry(
	struct kube *kube, const struct kube_error *error, const char *message);
bool __wrap_election_holds(const struct election *election);
uint64_t __wrap_now_ms(void);

struct kube_call *__wrap_kube_start(
	struct kube *kube UNUSED, const struct kube_request *request, kube_cb *cb, void *ctx)
{
	const char *suffix = strstr(request->path, LEDGER_NAME) + strlen(LEDGER_NAME);
	struct kube_call *call = NEW(struct kube_call, .cb = cb, .ctx = ctx,
		.target = *suffix ? (unsigned)strtoul(suffix + 1, NULL, 10) : HEAD,
		.body = json_deep_copy(request->body));

	for (size_t i = 0; i < N_NODES; i++) {
		const struct row *row = world_row(&t.running->w, t.names[i]);

		call->drafts[i] = row->has_draft ? value_of(&row->draft) : ABSENT;
	}
	LIST_ADD(&t.calls, call);
	return call;
}

void __wrap_kube_cancel(struct kube_call *call)
{
	if (call)
		call->cb = NULL;
}

void __wrap_kube_log_retry(struct kube *kube UNUSED, const struct kube_error *error UNUSED,
	const char *message UNUSED)
{
}

bool __wrap_election_holds(const struct election *election UNUSED)
{
	return true;
}

uint64_t __wrap_now_ms(void)
{
	return t.now_ms;
}

/* --- operators ---------------------------------------------------------------------------- */

static void on_ended(void *ctx UNUSED)
{
}

static void kill_operator(struct operator_view *o)
{
	ledger_cancel_writes(&o->w);
	for (size_t i = 0; i < LEDGER_PAGES; i++)
		kube_cancel(o->w.ledger.pages[i].read);
	world_fini(&o->w);
}

static bool watch(struct operator_view *o)
{
	const json_t *head = json_array_get(t.history, o->n_seen);

	if (head) {
		o->n_seen++;
		(void)world_event(&o->w, SOURCE_LEDGER, KUBE_MODIFIED, head);
	}
	return head != NULL;
}

static void restart(struct operator_view *o)
{
	kill_operator(o);
	*o = (struct operator_view){
		.writer = {.world = &o->w, .namespace = "n", .ended = on_ended},
		.n_seen = MAX(json_array_size(t.history), (size_t)1) - 1};
	(void)watch(o);
	world_synced(&o->w, SOURCE_LEDGER, "0");
}

static void run(struct operator_view *o)
{
	const bool is_current =
		o->w.ledger.is_usable && o->w.ledger.version == t.maps[HEAD].version;

	for (size_t i = 0; is_current && i < N_NODES; i++)
		if (value_of(&world_row(&o->w, t.names[i])->holding) != stored_value(i))
			ck_abort_msg("an operator is wrong about %s", t.names[i]);
	t.running = o;
	t.now_ms += 300;
	(void)ledger_read_pages(&o->writer, t.now_ms);
	(void)ledger_write(&o->writer, t.now_ms);
}

static void draft(struct operator_view *o, size_t node, int value)
{
	struct row *row = world_row(&o->w, t.names[node]);

	set_value(&row->draft, value);
	row->has_draft = !holding_equal(&row->draft, &row->holding);
	world_ledger_find_due(&o->w);
}

/* As a division does, after another operator's change. */
static void drop_drafts(struct operator_view *o)
{
	for (size_t i = 0; i < N_NODES; i++)
		draft(o, i, value_of(&world_row(&o->w, t.names[i])->holding));
}

static void settle(struct operator_view *o)
{
	for (int i = 0; i < 50; i++) {
		while (t.calls.n > 0)
			advance_call(0);
		while (watch(o))
			;
		t.now_ms += 60000;
		run(o);
		if (t.calls.n == 0)
			return;
	}
	ck_assert_msg(t.forbids_pages, "the operator does not stop writing");
}

static void set_up(void)
{
	for (unsigned n = 0, i = 0; n < N_NODES; i++) {
		(void)snprintf(t.names[n], sizeof(t.names[n]), "n%u", i);
		n += ledger_page_of(t.names[n]) < N_PAGES;
	}
	t.history = json_array();
	for (size_t i = 0; i <= N_PAGES; i++)
		memset(t.maps[i].nodes, ABSENT, sizeof(values));
	for (size_t i = 0; i < N_OPERATORS; i++)
		restart(&t.operators[i]);
}

static void tear_down(void)
{
	for (size_t i = 0; i < N_OPERATORS; i++)
		kill_operator(&t.operators[i]);
	while (t.calls.n > 0)
		advance_call(0);
	for (size_t i = 0; i <= N_PAGES; i++)
		free(t.maps[i].text);
	json_decref(t.history);
	free(t.calls.v);
	memset(&t, 0, sizeof(t));
}

static void fill(struct operator_view *o, size_t n_nodes)
{
	for (size_t i = 0; i < n_nodes; i++)
		draft(o, i, ++t.last_value);
	settle(o);
	ck_assert(!o->w.ledger.is_due);
}

/* --- tests -------------------------------------------------------------------------------- */

/* Stored ledgers depend on the hash. */
START_TEST(page_of_a_node_stays)
{
	ck_assert_uint_eq(ledger_page_of("worker-1"), 19);
}
END_TEST

START_TEST(small_ledger_has_the_released_form)
{
	fill(t.operators, 4);
	ck_assert(str_has_prefix(t.maps[HEAD].text, "{\"version\":1,\"nodes\":{\n\"n"));
	ck_assert_uint_eq(t.n_folds, 0);
}
END_TEST

START_TEST(head_serves_alone_while_pages_are_forbidden)
{
	t.forbids_pages = true;
	fill(t.operators, N_NODES);
	ck_assert_ptr_null(world_ledger_problem(&t.operators->w));
	t.forbids_pages = false;
	fill(t.operators, 1);
	settle(t.operators);
	fill(t.operators, 1);
	ck_assert(str_has_prefix(t.maps[HEAD].text, "{\"version\":2,"));
}
END_TEST

START_TEST(damaged_page_is_named)
{
	struct operator_view *o = t.operators;
	unsigned page = 0;

	fill(o, N_NODES);
	fill(o, 1);
	while (!t.maps[HEAD].stamps[page])
		page++;
	str_replace(&t.maps[page].text, "{\"version\": 2");
	restart(o);
	run(o);
	while (t.calls.n > 0)
		advance_call(0);
	ck_assert(!o->w.ledger.is_usable);
	ck_assert_ptr_nonnull(
		strstr(world_ledger_problem(&o->w), "ConfigMap " LEDGER_NAME "-"));
	store(&t.maps[page], NULL);
	t.maps[page].version = 0;
	settle(o);
	ck_assert(o->w.ledger.is_usable);
}
END_TEST

static void random_event(struct operator_view *o)
{
	const long event = random() % 100;

	if (event < 40 && t.calls.n > 0) {
		const size_t at = (size_t)random() % t.calls.n;

		if (t.calls.v[at]->cb || random() % 10 == 0) /* those of the dead linger */
			advance_call(at);
	} else if (event < 55) {
		while (watch(o) && random() % 4)
			;
	} else if (event < 88) {
		run(o);
	} else if (event < 98 && o->w.ledger.is_usable) {
		drop_drafts(o);
		for (long n = random() % N_NODES; n > 0; n--)
			draft(o, (size_t)random() % N_NODES, random() % 8 ? ++t.last_value : 0);
	} else if (event == 99) {
		restart(o);
	}
}

#ifdef NETCLAIM_SANITIZED
#define SEEDS 1
#else
#define SEEDS 3
#endif

START_TEST(random_events)
{
	srandom((unsigned)_i);
	fill(t.operators, N_NODES);
	for (int step = 0; step < 1200; step++)
		random_event(
			&t.operators[random() % 4 == 0 ? step / 150 % 2 : !(step / 150 % 2)]);
	ck_assert_uint_gt(t.n_folds, 2);
	restart(t.operators);
	settle(t.operators);
	ck_assert(t.operators->w.ledger.is_usable);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("ledger");
	TCase *tests = tcase_create("ledger");
	const char *seeds = getenv("NETCLAIM_SEEDS");

	tcase_add_checked_fixture(tests, set_up, tear_down);
	tcase_add_test(tests, page_of_a_node_stays);
	tcase_add_test(tests, small_ledger_has_the_released_form);
	tcase_add_test(tests, head_serves_alone_while_pages_are_forbidden);
	tcase_add_test(tests, damaged_page_is_named);
	tcase_add_loop_test(
		tests, random_events, 0, seeds ? (int)strtol(seeds, NULL, 10) : SEEDS);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
