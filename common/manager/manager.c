/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The host of a device manager.
 *
 * Once statd has taken the hello, the manager is configured and what was prepared is restored, in this
 * order; then it is ready: its inventory is reported, and calls are served. What fails on the way
 * statd's calls are answered with, so that it reaches the operator where he looks first, and all of it is
 * tried anew (statd_client.h).
 *
 * statd's calls are carried out as they come, one at a time, each to its end: waiting for the
 * kernel is what this process is for. So a call may have waited behind others for longer than
 * its caller does; such a call is refused, since nobody would undo what it did.
 *
 * statd is not trusted with more than it needs: records were checked against their tables on
 * the way in, descriptors are checked for what they are here, and what a device's state means
 * is the manager's own to check.
 */
#include "common/manager/checks/link_count.h"
#include "common/manager/link/link_setup.h"
#include "common/manager/link_view.h"
#include "common/manager/manager_internal.h"

#include <string.h>
#include <unistd.h>

#include "common/base/hash.h"
#include "common/base/log.h"
#include "common/manager/inventory/damper.h"
#include "common/manager/inventory/device_list.h"
#include "common/netdev/netlink/netns.h"
#include "common/wire/statd_client.h"

#define QUIET_MS  300  /* devices come and go by the dozen: looked at when they are done */
#define BURST_MS  100  /* after BURST_WAKES reports of the kernel in this time, the next ones wait as long */
#define BURST_WAKES 64
#define PERIOD_MS 1000 /* between two looks at least, and the most that a burst delays one: each may rewrite ResourceSlices */

struct manager_options {
	struct daemon_options base;
	struct statd_client_options statd;
	const char *sysfs_root;
};

/* --- failing and trying again ------------------------------------------------------------- */

static void fail(struct manager *m, const struct err *err)
{
	statd_client_failed(&m->statd, "cannot serve", err);
}

/* What a call gets that comes when it cannot be served. */
int manager_not_ready(const struct manager *m, struct err *err)
{
	return err_set(err, ERR_UNAVAILABLE, "not ready: %s",
		m->statd.state == STATD_FAILED ? m->statd.problem.message
					       : "hello and device.restore come first");
}

/* --- hello, restore, inventory ------------------------------------------------------------ */

static void on_published(
	void *ctx, const struct err *err, const void *result UNUSED, int *fds UNUSED)
{
	struct manager *m = ctx;

	if (m->statd.state != STATD_READY)
		return;
	if (err) {
		fail(m, err);
		return;
	}
	statd_client_succeeded(&m->statd);
	LOG(INFO, NO_FIELDS, "serving %zu device%s", m->n_names, plural(m->n_names));
	daemon_status("serving %zu device%s", m->n_names, plural(m->n_names));
}

/* The inventory is statd's to keep; the names are enough here. */
static void keep_names(struct manager *m, const struct device_list *inventory)
{
	buf_fini(&m->names);
	m->n_names = inventory->devices.n;
	for (size_t i = 0; i < inventory->devices.n; i++) {
		const char *name = inventory->devices.v[i].name;

		buf_put(&m->names, name, strlen(name) + 1);
	}
}

bool manager_has_name(const struct manager *m, const char *name)
{
	for (size_t at = 0; at < m->names.len; at += strlen(m->names.data + at) + 1)
		if (strcmp(m->names.data + at, name) == 0)
			return true;
	return false;
}

static bool is_prepared(const void *ctx, const char *device)
{
	const struct manager *m = ctx;

	return prepared_state(m->host->prepared, device) != NULL;
}

/* Such that statd takes it. Returns a hash of all of it. */
static uint64_t fit(struct manager *m, struct device_list *inventory)
{
	cleanup_strlist struct strlist left_out = {};
	uint64_t hash = device_list_fit(inventory, is_prepared, m, &left_out);

	for (size_t i = 0; i < left_out.n; i++)
		manager_lack(m->host, inventory, LOG_ERROR, (struct lack_key){.code = "devices-left-out"}, left_out.v[i]);
	strlist_fini(&m->host->noted);
	strlist_add_all(&m->host->noted, &inventory->notes);
	device_list_fit_notes(inventory);
	for (size_t i = 0; i < inventory->notes.n; i++) {
		const char *note = inventory->notes.v[i];
		const uint64_t both[] = {hash, hash_bytes_64(note, strlen(note))};

		hash = hash_bytes_64(both, sizeof(both));
	}
	return hash;
}

static void publish(struct manager *m, const struct device_list *inventory, uint64_t hash)
{
	keep_names(m, inventory);
	m->published = hash;
	(void)rpc_start(&m->loop, statd_client_conn(&m->statd), API_MANAGER_DEVICES, inventory,
		NULL, 0, on_published, m);
}

/* Empties the list. */
static void report_names(struct manager *m, enum api_method method, struct strlist *names)
{
	for (size_t i = 0; i < names->n; i++) {
		const struct device_appeared params = {.name = names->v[i]};

		LOG(DEBUG, FIELDS(F("device", names->v[i])),
			method == API_MANAGER_APPEARED ? "its link is on the host" : "it may have changed");
		rpc_notify(statd_client_conn(&m->statd), method, &params);
	}
	strlist_fini(names);
}

/* What is on its way when the connection ends is lost; therefore each restore finds it again. */
void manager_report_news(struct manager *m)
{
	struct strlist suspects = {};

	if (m->statd.state != STATD_READY)
		return;
	report_names(m, API_MANAGER_APPEARED, &m->host->appeared);
	if (suspects_take(&m->host->suspects, now_ms(), &suspects))
		manager_look_soon(m);
	report_names(m, API_MANAGER_SUSPECTS, &suspects);
}

static void on_rediscover(uv_timer_t *timer);
static void report_inventory(struct manager *m, bool always);

static void on_recorded(void *ctx, const struct err *err, const void *result UNUSED, int *fds UNUSED)
{
	struct manager *m = ctx;
	cleanup_free struct packed *record = take_ptr(m->host->new_record);

	m->is_recording = false;
	if (m->statd.state != STATD_READY)
		return;
	if (err) {
		fail(m, err);
		return;
	}
	free(m->host->record);
	m->host->record = take_ptr(record);
	report_inventory(m, true);
}

static void start_recording(struct manager *m)
{
	const struct manager_record request = {m->host->new_record};

	m->is_recording = true;
	(void)rpc_start(&m->loop, statd_client_conn(&m->statd), API_MANAGER_RECORD, &request, NULL, 0, on_recorded, m);
}

/* What statd is to know, and a hash of it; or MANAGER_RECORD_FIRST. */
[[nodiscard]] static int discover(
	struct manager *m, struct device_list *ret, uint64_t *ret_hash, struct err *err)
{
	const unsigned n_failed_reads = m->host->nl.n_failed_reads;
	const int rc = m->ops->discover(m->ctx, ret, err);
	/* a link that could not be read looks like a missing one, and no report corrects that */
	const bool again = link_watches_look(&m->host->watches, ret) ||
			   m->host->nl.n_failed_reads != n_failed_reads;

	/* it may have taken longer than the deadline of the call that follows */
	uv_update_time(&m->loop);
	m->looked_at = uv_now(&m->loop);
	m->is_due = m->host->is_changed = false;
	if (rc == MANAGER_RECORD_FIRST)
		return rc;
	suspects_after_inventory(&m->host->suspects);
	if (rc != 0 || again)
		(void)uv_timer_start(&m->rediscover, on_rediscover, RETRY_MS, 0);
	if (rc < 0)
		return err_wrap(err, "discovering devices");
	*ret_hash = fit(m, ret);
	return 0;
}

/* always: even if it is the one that was reported last. */
static void report_inventory(struct manager *m, bool always)
{
	struct device_list inventory = {};
	struct err err = ERR_INIT;
	uint64_t hash = 0;
	int rc;

	if (m->is_recording)
		return; /* its answer brings the next one */
	rc = discover(m, &inventory, &hash, &err);
	if (rc < 0)
		LOG(ERROR, FIELDS(F("err", err.message)), "inventory stays as it is");
	else if (rc == MANAGER_RECORD_FIRST)
		start_recording(m);
	else if (always || hash != m->published)
		publish(m, &inventory, hash);
	rec_fini(&rec_device_list, &inventory);
	manager_report_news(m);
}

/* Devices may have changed. */
static void on_rediscover(uv_timer_t *timer)
{
	struct manager *m = timer->data;

	if (m->is_outdated) {
		LOG(INFO, NO_FIELDS, "starting anew to apply the configuration");
		daemon_fail(&m->daemon);
	} else if (m->statd.state == STATD_READY) {
		report_inventory(m, false);
	}
}

void manager_look_soon(struct manager *m)
{
	const uint64_t now = uv_now(&m->loop);
	uint64_t due;

	if (!m->is_due) {
		m->is_due = true;
		m->look_by = MAX(now, m->looked_at) + PERIOD_MS;
	}
	due = MAX(MIN(now + QUIET_MS, m->look_by), m->looked_at + PERIOD_MS);
	(void)uv_timer_start(&m->rediscover, on_rediscover, due - MIN(now, due), 0);
}

static void on_watch(uv_poll_t *poll, int status, int events);
static void on_node_changed(uv_poll_t *poll, int status, int events);

static void on_rested(uv_timer_t *timer)
{
	struct manager *m = timer->data;

	if (m->watch.data)
		(void)uv_poll_start(&m->watch, UV_READABLE, on_watch);
	if (m->node_watch.data)
		(void)uv_poll_start(&m->node_watch, UV_READABLE, on_node_changed);
}

/* A link that flaps makes reports without end. They wait in the sockets, and are read together. A socket that overflows
 * makes all devices suspects. */
static void count_wake(struct manager *m)
{
	if (uv_now(&m->loop) - m->burst_at >= BURST_MS) {
		m->burst_at = uv_now(&m->loop);
		m->n_wakes = 0;
	}
	if (++m->n_wakes < BURST_WAKES)
		return;
	if (m->watch.data)
		(void)uv_poll_stop(&m->watch);
	if (m->node_watch.data)
		(void)uv_poll_stop(&m->node_watch);
	(void)uv_timer_start(&m->rest, on_rested, BURST_MS, 0);
}

static void on_watch(uv_poll_t *poll, int status, int events UNUSED)
{
	struct manager *m = poll->data;

	if (status < 0) {
		LOG(ERROR, FIELDS(F("err", uv_strerror(status))),
			"changes of devices are no longer detected");
		(void)uv_poll_stop(poll);
		return;
	}
	if (m->ops->woken(m->ctx))
		manager_look_soon(m);
	manager_report_news(m);
	count_wake(m);
}

static void on_node_changed(uv_poll_t *poll, int status, int events UNUSED)
{
	if (status < 0) /* libuv stops at an overflow of the socket */
		(void)uv_poll_start(poll, UV_READABLE, on_node_changed);
	link_view_wake(poll->data);
	manager_report_news(poll->data);
	count_wake(poll->data);
}

void manager_keep_prepared(
	struct manager *m, const struct device_alloc *a, const struct device *device)
{
	if (m->host->prepared)
		prepared_put(m->host->prepared, a, device);
}

/* A link that is as its attach has left it needs no other one. */
static void look_at_link(struct manager *m, const struct device_alloc *a, struct restore_verdict *ret)
{
	cleanup_manager_device struct manager_device d = {};
	cleanup_link_info struct link_info link = {};
	struct err err;

	if (!a->link || link_at_place(&m->host->nl, a->link, &link, &err) < 0 ||
		manager_device_open(m->ops, m->host, a, &d, &err) < 0)
		return;
	if (link_mark_is(link.alias, d.mark) && link_setup_is_complete(&link) &&
		utf8_valid(link.name, strlen(link.name)) &&
		link_addresses_at_place(&m->host->nl, a->link, &ret->addresses, &err) == 0) {
		ret->if_name = xstrdup(link.name);
		ret->mac = dup_unless_empty(link.mac);
	}
}

/* Only what may be wrong costs a call. The files of a function may have other numbers by now. */
static void verify_restored(struct manager *m, const struct device_alloc *a, struct restore_verdict *ret)
{
	struct device_verdict verdict = {};
	bool is_doubtful;
	struct err err;

	is_doubtful = manager_verify(m, a, &verdict, &err) < 0 || !verdict_is_good(&verdict) || verdict.is_outdated.v ||
		      verdict.is_ipv6_reset.v || device_has_files(ret->device);
	if (is_doubtful || verdict.wants_watch.v)
		suspects_add(&m->host->suspects, a->device->name);
	/* statd starts the watch of routers without an attach */
	if (!is_doubtful && (!verdict.wants_watch.v || config_takes_advertisements(a->config)))
		look_at_link(m, a, ret);
	rec_fini(api_method_info(API_DEVICE_VERIFY)->result, &verdict);
}

static void restore_one(
	struct manager *m, const struct device_alloc *a, struct restore_verdict *ret)
{
	struct err err = ERR_INIT;

	ret->device = xcalloc(1, sizeof(*ret->device));
	if (manager_device_run(m->ops, m->ctx, m->host, a, m->ops->restore, ret->device,
		    &err) == 0 &&
		device_check(ret->device, &err) == 0) {
		manager_keep_prepared(m, a, ret->device);
		verify_restored(m, a, ret);
		return;
	}
	rec_fini(&rec_device, ret->device);
	free(take_ptr(ret->device));
	ret->error = xstrdup(err.message);
	str_sanitize(ret->error);
}

void manager_on_restore(void *ctx, struct rpc_call *call, const void *request, int *fds UNUSED)
{
	const struct alloc_list *list = request;
	struct restore_result result = {.verdicts.n = list->allocations.n};
	struct device_list inventory = {};
	struct manager *m = ctx;
	struct err err = ERR_INIT;
	uint64_t hash = 0;
	int rc;

	if (m->statd.state < STATD_KNOWN) {
		(void)manager_not_ready(m, &err);
		rpc_reply_err(call, &err);
		return;
	}
	if (m->host->prepared)
		prepared_clear(m->host->prepared);
	if (m->ops->forget)
		m->ops->forget(m->ctx);
	result.verdicts.v = xcalloc(result.verdicts.n, sizeof(*result.verdicts.v));
	for (size_t i = 0; i < list->allocations.n; i++)
		restore_one(m, &list->allocations.v[i], &result.verdicts.v[i]);
	/* first: discovering may take long, and restoring needs none of it */
	rpc_reply(call, &result, NULL);
	rec_fini(api_method_info(API_DEVICE_RESTORE)->result, &result);
	rc = m->is_recording ? MANAGER_RECORD_FIRST : discover(m, &inventory, &hash, &err);
	if (rc < 0) {
		fail(m, &err);
	} else if (rc == MANAGER_RECORD_FIRST) {
		statd_client_set_ready(&m->statd);
		if (!m->is_recording)
			start_recording(m);
	} else {
		statd_client_set_ready(&m->statd);
		publish(m, &inventory, hash);
		manager_report_news(m);
	}
	rec_fini(&rec_device_list, &inventory);
}

[[nodiscard]] static int configure(struct manager *m, const struct manager_hello_result *hello, struct err *err)
{
	const struct manager_type *type = m->ops->type;
	void *config = xcalloc(1, type->config->size);
	int rc = rec_decode(
		type->config, hello->config, REC_LENIENT, type->section, NULL, config, err);

	m->host->offers_physical = hello->offers_physical.v;
	m->host->inherits = hello->inherits.v;
	m->host->binds = hello->binds.v;
	if (rc == 0)
		rc = m->ops->configure(m->ctx, config, err);
	rec_fini(type->config, config);
	free(config);
	if (rc < 0)
		return err_wrap(err, "configuration");
	if (rc > 0) {
		/* later: a connection cannot be closed by the callback of its call */
		m->is_outdated = true;
		(void)uv_timer_start(&m->rediscover, on_rediscover, 0, 0);
	}
	return 0;
}

[[nodiscard]] static int on_hello(void *ctx, const void *result, struct err *err)
{
	const struct manager_hello_result *hello = result;
	struct manager *m = ctx;

	m->host->plans = m->host->nl.is_read_only = hello->plans.v;
	if (hello->plans.v)
		dampers_ignore_boot();
	free(m->host->record);
	m->host->record = packed_copy(hello->record);
	/* 1: what follows may fail */
	return configure(m, hello, err) < 0 ? -1 : 1;
}

void manager_on_configure(
	void *ctx, struct rpc_call *call, const void *request, int *fds UNUSED)
{
	struct manager *m = ctx;
	struct empty none = {};
	struct err err = ERR_INIT;

	if (m->statd.state != STATD_READY) {
		(void)manager_not_ready(m, &err);
		rpc_reply_err(call, &err);
		return;
	}
	if (configure(m, request, &err) < 0) {
		rpc_reply_err(call, &err);
		return;
	}
	LOG(INFO, NO_FIELDS, "the configuration has changed");
	if (!m->is_outdated)
		report_inventory(m, true);
	rpc_reply(call, &none, NULL);
}

static void on_lost(void *ctx)
{
	struct manager *m = ctx;

	if (!m->is_outdated)
		(void)uv_timer_stop(&m->rediscover);
	link_watch_stop(&m->host->watches, NULL);
	router_watch_stop(&m->host->router_watches, NULL);
	daemon_status("waiting for statd");
}

static void on_routers(void *manager, const char *device)
{
	struct manager *m = manager;

	suspects_add(&m->host->suspects, device);
	manager_report_news(m);
}

static void on_carrier(void *manager)
{
	manager_look_soon(manager);
}

/* --- the process -------------------------------------------------------------------------- */

static const struct cli_option options_table[] = {
	DAEMON_OPTIONS(struct manager_options, base),
	STATD_CLIENT_OPTIONS(struct manager_options, statd),
	{CLI_OPTION(struct manager_options, sysfs_root, "sysfs-root", CLI_PATH, "DIR",
		"where the host's sysfs is")},
};
#define N_OPTIONS_NO_SYSFS (ARRAY_SIZE(options_table) - 1) /* the last is that one */

static void stop(void *ctx)
{
	struct manager *m = ctx;

	statd_client_close(&m->statd);
	link_watch_stop(&m->host->watches, NULL);
	router_watch_stop(&m->host->router_watches, NULL);
	uv_close((uv_handle_t *)&m->rediscover, NULL);
	if (uv_is_active((uv_handle_t *)&m->tidy))
		manager_on_tidy(&m->tidy);
	uv_close((uv_handle_t *)&m->tidy, NULL);
	uv_close((uv_handle_t *)&m->rest, NULL);
	if (m->watch.data)
		uv_close((uv_handle_t *)&m->watch, NULL);
	if (m->node_watch.data)
		uv_close((uv_handle_t *)&m->node_watch, NULL);
}

[[nodiscard]] static int open_all(struct manager *m, const struct statd_client_role *role,
	const struct manager_options *o, struct err *err)
{
	if (statd_client_open(&m->statd, role, &o->statd, err) < 0)
		return -1;
	m->host->wake_fd = m->host->net.reports_fd = m->host->net.wake_fd = -1;
	m->host->netns_fd = netns_open_own(err);
	if (m->host->netns_fd < 0 || nl_init(&m->host->nl, -1, err) < 0 ||
		(m->ops->type->moves_link &&
			(nl_init_generic(&m->host->generic, -1, err) < 0 || node_net_open(&m->host->net, err) < 0)))
		return -1;
	if (!m->ops->open)
		return 0;
	return m->ops->open(m->ctx, m->ops->reads_sysfs ? o->sysfs_root : NULL, err);
}

static void start_watch(struct manager *m, uv_poll_t *poll, int fd, uv_poll_cb on_readable)
{
	if (fd < 0 || uv_poll_init(&m->loop, poll, fd) < 0)
		return;
	poll->data = m;
	(void)uv_poll_start(poll, UV_READABLE, on_readable);
}

static int run(struct manager *m)
{
	int status;

	if (m->ops->uses_prepared)
		m->host->prepared = prepared_new();
	(void)uv_loop_init(&m->loop);
	daemon_init(&m->daemon, &m->loop, stop, m);
	(void)uv_timer_init(&m->loop, &m->rediscover);
	m->rediscover.data = m;
	(void)uv_timer_init(&m->loop, &m->tidy);
	m->tidy.data = m;
	(void)uv_timer_init(&m->loop, &m->rest);
	m->rest.data = m;
	m->host->watches = (struct link_watches){.changed = on_carrier, .ctx = m};
	m->host->router_watches = (struct router_watches){.changed = on_routers, .ctx = m};
	start_watch(m, &m->watch, m->host->wake_fd, on_watch);
	start_watch(m, &m->node_watch, m->host->net.wake_fd, on_node_changed);
	statd_client_start(&m->statd, &m->loop);
	daemon_status("waiting for statd");
	daemon_ready(&m->daemon);
	if (m->ops->read_ahead)
		m->ops->read_ahead(m->ctx);
	status = daemon_run(&m->daemon);
	(void)uv_loop_close(&m->loop);
	return status;
}

/* In a container the host's directory is mounted where the Cilium Network Driver expects it; on a
 * node without containers there is only one. */
const char *manager_default_sysfs_root(void)
{
	return access("/host/sys", F_OK) == 0 ? "/host/sys" : "/sys";
}

int manager_main(const struct manager_ops *ops, void *ctx, struct manager_host *host,
	const struct privileges *privileges, const char *summary, int argc, char **argv)
{
	struct manager_options options = {
		.base = DAEMON_DEFAULTS,
		.statd = STATD_CLIENT_DEFAULTS,
		.sysfs_root = manager_default_sysfs_root(),
	};
	cleanup_free char *name = xstrdup(ops->type->name);
	const struct statd_client_role role = {
		.name = name,
		.program = privileges->program,
		.services = manager_calls,
		.n_services = N_MANAGER_CALLS,
		.on_hello = on_hello,
		.on_lost = on_lost,
	};
	struct manager m = {.ops = ops, .ctx = ctx, .host = host};
	const struct cli cli = {
		.program = privileges->program,
		.summary = summary,
		.options = options_table,
		.n_options = ops->reads_sysfs ? ARRAY_SIZE(options_table) : N_OPTIONS_NO_SYSFS,
	};
	struct err err = ERR_INIT;
	int status;

	daemon_begin(&cli, argc, argv, &options, &options.base);
	if (open_all(&m, &role, &options, &err) < 0 ||
		privileges_drop(privileges, &m.statd.own, &err) < 0 ||
		privileges_confine(privileges,
			PLACES(PLACE("sysfs-root", options.sysfs_root),
				PLACE("runtime-dir", options.statd.runtime_dir)),
			&err) < 0)
		return daemon_cannot_start(&err);
	status = run(&m);
	buf_fini(&m.names);
	strlist_fini(&m.routed);
	strlist_fini(&host->noted);
	strlist_fini(&host->appeared);
	suspects_fini(&host->suspects);
	free(host->record);
	free(host->new_record);
	prepared_free(host->prepared);
	node_net_fini(&host->net);
	nl_fini(&host->generic);
	nl_fini(&host->nl);
	close_fd(&host->wake_fd);
	close_fd(&host->netns_fd);
	return status;
}
