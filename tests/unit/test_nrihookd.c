/* SPDX-License-Identifier: Apache-2.0 */
/*
 * nrihookd's decisions: for each event of the runtime, whether statd is called and what the runtime is
 * answered. The connections to both are replaced by functions here, and time passes when the test says so.
 */
#include "nrihookd/nrihookd.h"

#include <check.h>
#include <fcntl.h>
#include <string.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "tests/unit/unit.h"

#define BUDGET_MS 2000 /* of the runtime, for each event */
#define NETNS     "/run/netns/a"

struct call {
	enum api_method method;
	char sandbox_id[16];
	rpc_done_cb *done;
	void *ctx;
};

static struct {
	uint64_t now;
	uv_timer_cb on_clock; /* of the operations; NULL: the clock does not run */
	bool statd_is_ready;
	enum record_answer record_says;
	enum err_kind netns_fails;
	unsigned n_opened;      /* namespaces */
	bool list_is_late;      /* for the runtime */
	unsigned n_opened_then; /* when the list was answered */
	struct call call; /* the last one */
	unsigned n_calls, n_cancelled;
	unsigned n_answers;
	struct err answer; /* the last one; ERR_NONE: success */

	struct nrihookd d;
} t;

/* --- the surroundings --------------------------------------------------------------------- */

uint64_t __wrap_now_ms(void);
int __wrap_uv_timer_start(uv_timer_t *timer, uv_timer_cb cb, uint64_t timeout, uint64_t repeat);
int __wrap_uv_timer_stop(uv_timer_t *timer);
struct rpc_conn *__wrap_statd_client_conn(const struct statd_client *c);
struct rpc_pending *__wrap_rpc_start(uv_loop_t *loop, struct rpc_conn *conn, enum api_method method,
	const void *request, const int *fds, uint64_t deadline_ms, rpc_done_cb *cb, void *ctx);
void __wrap_rpc_cancel(struct rpc_pending *pending);
enum record_answer __wrap_record_find(struct record *r, const char *pod_uid);
int __wrap_pod_netns_open(const struct pod_netns *n, const char *path, struct err *err);
void __wrap_runtime_reply(struct runtime *r, uint64_t ticket, const struct err *err);
bool __wrap_runtime_answer_list(struct runtime *r);

uint64_t __wrap_now_ms(void)
{
	return t.now;
}

int __wrap_uv_timer_start(uv_timer_t *timer, uv_timer_cb cb, uint64_t timeout UNUSED, uint64_t repeat UNUSED)
{
	if (timer == &t.d.operations.clock)
		t.on_clock = cb;
	return 0;
}

int __wrap_uv_timer_stop(uv_timer_t *timer)
{
	if (timer == &t.d.operations.clock)
		t.on_clock = NULL;
	return 0;
}

struct rpc_conn *__wrap_statd_client_conn(const struct statd_client *c UNUSED)
{
	return t.statd_is_ready ? (struct rpc_conn *)&t : NULL;
}

struct rpc_pending *__wrap_rpc_start(uv_loop_t *loop UNUSED, struct rpc_conn *conn UNUSED, enum api_method method,
	const void *request, const int *fds UNUSED, uint64_t deadline_ms UNUSED, rpc_done_cb *cb, void *ctx)
{
	const struct pod_ref *pod = request; /* the requests about one sandbox begin alike */

	static_assert(offsetof(struct pod_attach, sandbox_id) == offsetof(struct pod_ref, sandbox_id) &&
			offsetof(struct pod_detach, sandbox_id) == offsetof(struct pod_ref, sandbox_id),
		"they begin alike");
	t.call = (struct call){.method = method, .done = cb, .ctx = ctx};
	if (method != API_POD_SYNC)
		(void)snprintf(t.call.sandbox_id, sizeof(t.call.sandbox_id), "%s", pod->sandbox_id);
	t.n_calls++;
	return (struct rpc_pending *)&t;
}

void __wrap_rpc_cancel(struct rpc_pending *pending UNUSED)
{
	t.n_cancelled++;
}

enum record_answer __wrap_record_find(struct record *r UNUSED, const char *pod_uid UNUSED)
{
	return t.record_says;
}

int __wrap_pod_netns_open(const struct pod_netns *n UNUSED, const char *path UNUSED, struct err *err)
{
	t.n_opened++;
	if (t.netns_fails != ERR_NONE)
		return err_set(err, t.netns_fails, "the namespace does not open");
	return open("/dev/null", O_RDONLY | O_CLOEXEC);
}

void __wrap_runtime_reply(struct runtime *r UNUSED, uint64_t ticket UNUSED, const struct err *err)
{
	t.n_answers++;
	t.answer = err ? *err : (struct err)ERR_INIT;
}

bool __wrap_runtime_answer_list(struct runtime *r UNUSED)
{
	t.n_opened_then = t.n_opened;
	return !t.list_is_late;
}

static void set_up(void)
{
	static const struct nrihookd_options options = {.kubelet_dir = "/var/lib/kubelet", .sandboxed_handlers = ""};

	memset(&t, 0, sizeof(t));
	t.now = 1000000;
	t.statd_is_ready = true;
	t.record_says = RECORD_UNKNOWN;
	log_init("test", LOG_ERROR);
	ck_assert_int_eq(uv_loop_init(&t.d.loop), 0);
	operations_init(&t.d.operations, &t.d.loop, &t.d.statd, &t.d.netns, &t.d.record, (struct answers){.runtime = &t.d.runtime});
	sync_init(&t.d.sync, &t.d.operations);
	t.d.options = &options;
}

static void tear_down(void)
{
	t.d.sync.call = NULL; /* nobody answers it any more */
	sync_close(&t.d.sync);
	operations_close(&t.d.operations);
	(void)uv_run(&t.d.loop, UV_RUN_DEFAULT);
	ck_assert_int_eq(uv_loop_close(&t.d.loop), 0);
}

/* --- what happens ------------------------------------------------------------------------- */

static void event_of(enum nri_event event, const char *sandbox_id, const char *netns_path)
{
	const struct nri_pod pod = {.id = sandbox_id, .uid = "pod-1", .name = "web", .namespace = "default",
		.netns_path = netns_path, .has_namespaces = true, .handler = "", .pid = 1};

	nrihookd_events.nri.pod_event(&t.d, event, &pod, 0, BUDGET_MS);
}

static void event(enum nri_event event)
{
	event_of(event, "a", NETNS);
}

/* statd answers the last call; ERR_NONE: with success. */
static void statd_answers(enum err_kind kind)
{
	static const struct pod_attach_result attached = {.devices = {.set = true, .v = 1}};
	const struct call call = t.call;
	struct err err = ERR_INIT;

	ck_assert(call.done);
	t.call.done = NULL;
	if (kind != ERR_NONE)
		(void)err_set(&err, kind, "statd's reason");
	call.done(call.ctx, kind == ERR_NONE ? NULL : &err,
		kind == ERR_NONE && call.method == API_POD_ATTACH ? &attached : NULL, NULL);
}

static void pass_ms(uint64_t ms)
{
	t.now += ms;
	if (t.on_clock)
		t.on_clock(&t.d.operations.clock);
}

static void assert_calls(unsigned n, enum api_method method, const char *sandbox_id)
{
	ck_assert_uint_eq(t.n_calls, n);
	if (n)
		ck_assert_int_eq(t.call.method, method);
	ck_assert_str_eq(t.call.sandbox_id, sandbox_id);
}

/* So many answers, and the last one was this. */
static void assert_answers(unsigned n, enum err_kind kind)
{
	ck_assert_uint_eq(t.n_answers, n);
	ck_assert_msg(t.answer.kind == kind, "answered %u: %s", t.answer.kind, t.answer.message);
}

/* --- a sandbox that starts, and its first container ---------------------------------------- */

/* NOT_CALLED: the event is answered without statd. */
enum { NOT_CALLED = -1 };

static const struct start {
	const char *what;
	enum record_answer record_says;
	bool host_network, log_only;
	const char *runtime_version; /* of containerd */
	int attach;                  /* what statd answers */
	enum err_kind sandbox;       /* what the runtime is answered */
	int attach_again;            /* when the container is created */
	enum err_kind container;
} starts[] = {
	{"devices attached", RECORD_HAS, .attach = ERR_NONE, .attach_again = NOT_CALLED},
	{"only statd knows", RECORD_UNKNOWN, .attach = ERR_NONE, .attach_again = NOT_CALLED},
	{"no claim", RECORD_HAS_NOT, .attach = NOT_CALLED, .attach_again = NOT_CALLED},
	{"no claim, host network", RECORD_HAS_NOT, .host_network = true, .attach = NOT_CALLED, .attach_again = NOT_CALLED},
	{"attach refused", RECORD_HAS, .attach = ERR_CONFLICT, .sandbox = ERR_CONFLICT,
		.attach_again = ERR_CONFLICT, .container = ERR_CONFLICT},
	{"attach refused, only logged", RECORD_HAS, .log_only = true, .attach = ERR_CONFLICT, .attach_again = ERR_CONFLICT},
	{"attach refused, containerd leaks", RECORD_HAS, .runtime_version = "2.1.9", .attach = ERR_CONFLICT,
		.attach_again = ERR_CONFLICT, .container = ERR_CONFLICT},
	{"attached at the second gate", RECORD_HAS, .runtime_version = "2.1.9", .attach = ERR_CONFLICT,
		.attach_again = ERR_NONE},
};

static void one_event(enum nri_event kind, bool host_network, int statd, enum err_kind answer)
{
	const unsigned calls = t.n_calls, answers = t.n_answers;

	event_of(kind, "a", host_network ? NULL : NETNS);
	ck_assert_uint_eq(t.n_calls - calls, statd != NOT_CALLED);
	if (statd != NOT_CALLED)
		statd_answers((enum err_kind)statd);
	assert_answers(answers + 1, answer);
}

START_TEST(start_of_a_pod)
{
	const struct start *s = &starts[_i];

	t.record_says = s->record_says;
	t.d.operations.answers.log_only = s->log_only;
	nrihookd_events.nri.configured(&t.d, "containerd", s->runtime_version ? s->runtime_version : "2.3.4");
	one_event(NRI_RUN, s->host_network, s->attach, s->sandbox);
	one_event(NRI_CREATE, s->host_network, s->attach_again, s->container);
}
END_TEST

START_TEST(error_names_the_pod)
{
	event(NRI_RUN);
	statd_answers(ERR_CONFLICT);
	ck_assert_str_eq(t.answer.message, "statd's reason [attach of the devices of pod default/web]");
}
END_TEST

START_TEST(pod_that_is_not_of_kubernetes)
{
	const struct nri_pod pod = {.id = "a", .uid = "", .name = "a b", .namespace = "", .netns_path = NETNS, .pid = 1};

	nrihookd_events.nri.pod_event(&t.d, NRI_RUN, &pod, 0, BUDGET_MS);
	assert_calls(0, 0, "");
	assert_answers(1, ERR_NONE);
}
END_TEST

/* --- time --------------------------------------------------------------------------------- */

START_TEST(manager_that_restarts_is_waited_for)
{
	event(NRI_RUN);
	statd_answers(ERR_UNAVAILABLE);
	assert_answers(0, ERR_NONE);
	pass_ms(1);
	assert_calls(1, API_POD_ATTACH, "a");
	pass_ms(20);
	assert_calls(2, API_POD_ATTACH, "a");
	statd_answers(ERR_NONE);
	assert_answers(1, ERR_NONE);
}
END_TEST

START_TEST(answer_comes_before_the_runtime_gives_up)
{
	event(NRI_RUN);
	pass_ms(answer_within_ms(BUDGET_MS) - 1);
	assert_answers(0, ERR_NONE);
	pass_ms(1);
	assert_answers(1, ERR_NONE); /* the sandbox stands, and its containers wait */
	event(NRI_CREATE);
	pass_ms(answer_within_ms(BUDGET_MS));
	assert_answers(2, ERR_DEADLINE);
	statd_answers(ERR_NONE); /* too late to be answered a second time */
	assert_answers(2, ERR_DEADLINE);
	event(NRI_CREATE);
	assert_calls(1, API_POD_ATTACH, "a");
	assert_answers(3, ERR_NONE);
}
END_TEST

START_TEST(statd_that_restarts_is_waited_for_and_no_longer)
{
	t.statd_is_ready = false;
	t.d.statd.lost_ms = t.now;
	event(NRI_RUN);
	assert_answers(0, ERR_NONE);
	t.statd_is_ready = true;
	pass_ms(20);
	assert_calls(1, API_POD_ATTACH, "a");
	statd_answers(ERR_NONE);
	assert_answers(1, ERR_NONE);
	t.statd_is_ready = false;
	t.d.statd.lost_ms = t.now - STATD_RESTART_MS - 1;
	event_of(NRI_RUN, "b", NETNS);
	assert_answers(2, ERR_UNAVAILABLE);
}
END_TEST

/* --- the end of a sandbox ------------------------------------------------------------------ */

START_TEST(stop_waits_for_the_start)
{
	event(NRI_RUN);
	event(NRI_STOP);
	assert_calls(1, API_POD_ATTACH, "a");
	statd_answers(ERR_NONE);
	assert_answers(1, ERR_NONE);
	assert_calls(2, API_POD_DETACH, "a");
	statd_answers(ERR_CONFLICT);
	assert_answers(2, ERR_CONFLICT);
}
END_TEST

START_TEST(other_sandboxes_do_not_wait)
{
	struct call first;

	event(NRI_RUN);
	first = t.call;
	event_of(NRI_RUN, "b", NETNS);
	assert_calls(2, API_POD_ATTACH, "b");
	statd_answers(ERR_NONE);
	assert_answers(1, ERR_NONE);
	t.call = first;
	statd_answers(ERR_NONE);
	assert_answers(2, ERR_NONE);
}
END_TEST

/* The runtime goes on with the stop, and nothing has failed. */
START_TEST(detach_that_takes_long_is_under_way)
{
	event(NRI_STOP);
	pass_ms(answer_within_ms(BUDGET_MS) - 1);
	assert_answers(0, ERR_NONE);
	pass_ms(1);
	assert_answers(1, ERR_NONE);
	statd_answers(ERR_NONE);
	assert_calls(1, API_POD_DETACH, "a");
	assert_answers(1, ERR_NONE);
}
END_TEST

START_TEST(detach_that_has_not_begun_is_not_under_way)
{
	event(NRI_RUN);
	event(NRI_STOP);
	pass_ms(answer_within_ms(BUDGET_MS));
	assert_answers(2, ERR_DEADLINE);
	ck_assert_uint_eq(t.n_cancelled, 1); /* the detach is what stops the attach */
	assert_calls(2, API_POD_DETACH, "a");
	statd_answers(ERR_NONE);
}
END_TEST

/* A statd that was restarted since does not know the namespace: it is handed over by an attach. */
START_TEST(namespace_that_statd_lacks_is_handed_over)
{
	event(NRI_STOP);
	assert_calls(1, API_POD_DETACH, "a");
	statd_answers(ERR_BUSY);
	assert_calls(2, API_POD_ATTACH, "a");
	statd_answers(ERR_NONE);
	assert_calls(3, API_POD_DETACH, "a");
	statd_answers(ERR_NONE);
	assert_answers(1, ERR_NONE);
}
END_TEST

/* --- namespaces that do not open ------------------------------------------------------------ */

static const struct {
	int64_t wanted, there;
	enum err_kind answer;
} checks[] = {{0, 0, ERR_NONE}, {1, 1, ERR_NONE}, {2, 1, ERR_INVALID}};

START_TEST(namespace_that_does_not_open_matters_to_devices)
{
	const struct pod_check_result result = {.wanted = {.set = true, .v = checks[_i].wanted},
		.there = {.set = true, .v = checks[_i].there}};

	t.netns_fails = ERR_INVALID;
	event(NRI_RUN);
	assert_calls(1, API_POD_CHECK, "a");
	t.call.done(t.call.ctx, NULL, &result, NULL);
	assert_answers(1, checks[_i].answer);
}
END_TEST

/* --- the runtime's list --------------------------------------------------------------------- */

START_TEST(listed_sandbox_without_its_devices_gets_them_late)
{
	static char id[] = "a";
	char *missing[] = {id};
	const struct pod_sync_result result = {.sandbox_ids = {.v = missing, .n = 1}};
	const struct nri_pod pod = {.id = "a", .uid = "pod-1", .name = "web", .namespace = "default", .handler = "",
		.netns_path = NETNS, .pid = 1};

	nrihookd_events.nri.sync_begin(&t.d);
	nrihookd_events.nri.sync_pod(&t.d, &pod);
	assert_calls(0, 0, "");
	nrihookd_events.nri.sync_end(&t.d);
	assert_calls(1, API_POD_SYNC, "");
	t.call.done(t.call.ctx, NULL, &result, NULL);
	assert_calls(2, API_POD_ATTACH, "a");
	statd_answers(ERR_NONE);
	assert_answers(0, ERR_NONE);
	event(NRI_CREATE);
	assert_calls(2, API_POD_ATTACH, "a");
	assert_answers(1, ERR_NONE);
}
END_TEST

/* An old runtime waits for 2 s, and then it has dropped us. */
START_TEST(list_is_answered_before_namespaces_are_opened)
{
	const struct nri_pod pod = {.id = "a", .uid = "pod-1", .name = "web", .namespace = "default", .handler = "",
		.netns_path = NETNS, .pid = 1};

	t.list_is_late = _i;
	nrihookd_events.nri.sync_begin(&t.d);
	nrihookd_events.nri.sync_pod(&t.d, &pod);
	nrihookd_events.nri.sync_end(&t.d);
	ck_assert_uint_eq(t.n_opened_then, 0);
	ck_assert_uint_eq(t.n_opened, _i ? 0 : 1);
}
END_TEST

static Suite *suite(void)
{
	Suite *s = suite_create("nrihookd");
	TCase *c = tcase_create("nrihookd");

	tcase_add_checked_fixture(c, set_up, tear_down);
	tcase_add_loop_test(c, start_of_a_pod, 0, (int)ARRAY_SIZE(starts));
	tcase_add_test(c, error_names_the_pod);
	tcase_add_test(c, pod_that_is_not_of_kubernetes);
	tcase_add_test(c, manager_that_restarts_is_waited_for);
	tcase_add_test(c, answer_comes_before_the_runtime_gives_up);
	tcase_add_test(c, statd_that_restarts_is_waited_for_and_no_longer);
	tcase_add_test(c, stop_waits_for_the_start);
	tcase_add_test(c, other_sandboxes_do_not_wait);
	tcase_add_test(c, detach_that_takes_long_is_under_way);
	tcase_add_test(c, detach_that_has_not_begun_is_not_under_way);
	tcase_add_test(c, namespace_that_statd_lacks_is_handed_over);
	tcase_add_loop_test(c, namespace_that_does_not_open_matters_to_devices, 0, (int)ARRAY_SIZE(checks));
	tcase_add_test(c, listed_sandbox_without_its_devices_gets_them_late);
	tcase_add_loop_test(c, list_is_answered_before_namespaces_are_opened, 0, 2);
	suite_add_tcase(s, c);
	return s;
}

int main(void)
{
	return unit_run(suite());
}
