/* SPDX-License-Identifier: Apache-2.0 */
/*
 *	take ─▶ FILE ─▶ ADD ─▶ FILE with the result ─▶ answer
 *	                 └─ failed ──┐
 *	keep: not in use any more ───┴─▶ DEL ─▶ no FILE
 *	                                  └─ failed: wait, and DEL again
 *
 * A file without a result is from an ADD that was interrupted or failed. The plugin may have given an address that
 * nobody knows, so it is called with DEL, which does no harm if it has not. A new request for the device waits until
 * that has succeeded.
 */
#include "ipam-cni/grants.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <utlist.h>

#include "common/base/file.h"
#include "common/base/log.h"
#include "ipam-cni/cni.h"
#include "ipam-cni/plugin.h"

#define SUFFIX         ".json"
#define MAX_FILE       (256u << 10) /* more than the settings, addresses and routes of a request can be */
/* A plugin may need some 10 MB. One that hangs leaves room for those of other pools. */
#define MAX_OF_POOL    16
#define MAX_RUNNING    48
#define PAUSE_FIRST_MS 200
#define PAUSE_MAX_MS   60000

struct grant_record {
	struct address_take *take;
	struct address_result *result; /* NULL: ADD has not succeeded */
};

struct grant {
	struct grants *all;
	struct grant_record record;
	bool is_ending;         /* to be given back */
	bool is_due;            /* its plugin is to be called */
	struct plugin *running;
	struct rpc_call *call;  /* waits for ADD, or NULL */
	struct address_take *next_take; /* a new request, which waits for DEL, or NULL */
	struct rpc_call *next_call;
	struct grant *prev, *next;
};

static void call_plugins(struct grants *g);
static void grant_begin(struct grants *g, const struct address_take *take, struct rpc_call *call);

/* --- files -------------------------------------------------------------------------------- */

static RECORD(rec_grant, struct grant_record, "record", NULL, "the addresses of a device",
	REC_SUB(struct grant_record, take, "request", REC_REQUIRED, struct address_take, &rec_address_take,
		"as statd has sent it"),
	REC_SUB(struct grant_record, result, "result", REC_OPTIONAL, struct address_result, &rec_address_result,
		"what the plugin has given"));

static char *file_of(const struct grant *grant)
{
	return xasprintf("%s" SUFFIX, grant->record.take->id);
}

[[nodiscard]] static int grant_save(const struct grant *grant, struct err *err)
{
	cleanup_free char *file = file_of(grant);
	json_auto_t *tree = rec_encode(&rec_grant, &grant->record);
	cleanup_free char *text = json_dumps(tree, JSON_INDENT(2));
	const int rc = file_write_atomic(grant->all->dir_fd, file, text, strlen(text), 0600, err);

	return rc < 0 ? err_wrap(err, "records directory") : 0;
}

[[nodiscard]] static int load(int dir_fd, const char *file, struct grant_record *ret, struct err *err)
{
	cleanup_close int fd = openat(dir_fd, file, O_RDONLY | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK);
	cleanup_buf struct buf text = BUF_INIT;
	json_error_t where;
	json_auto_t *tree = NULL;
	ssize_t n;

	buf_reserve(&text, MAX_FILE);
	n = fd < 0 ? -1 : read(fd, text.data, MAX_FILE);
	if (n < 0)
		return err_errno(err, errno, "%s", file);
	tree = json_loadb(text.data, (size_t)n, JSON_REJECT_DUPLICATES, &where);
	if (!tree)
		return err_set(err, ERR_INVALID, "%s: %s", file, where.text);
	return rec_decode(&rec_grant, tree, REC_LENIENT, "", NULL, ret, err) < 0 ? err_wrap(err, "%s", file) : 0;
}

/* --- one grant ---------------------------------------------------------------------------- */

static struct grant *grant_new(struct grants *g, const struct grant_record *record)
{
	struct grant *grant = NEW(struct grant, .all = g, .record = *record);

	DL_APPEND(g->list, grant);
	return grant;
}

static void grant_free(struct grant *grant)
{
	DL_DELETE(grant->all->list, grant);
	rec_fini(&rec_grant, &grant->record);
	free(grant);
}

static struct grant *find(const struct grants *g, const char *id)
{
	for (struct grant *grant = g->list; grant; grant = grant->next)
		if (strcmp(grant->record.take->id, id) == 0)
			return grant;
	return NULL;
}

/* A later request has replaced it, or statd has no use for it any more. */
static void refuse(struct rpc_call *call)
{
	rpc_refuse(call, ERR_BUSY, "the addresses of the device are being given back");
}

/* While ADD runs, DEL waits for its end. */
static void give_back(struct grant *grant)
{
	grant->is_ending = grant->is_due = true;
	if (grant->call && !grant->running)
		refuse(take_ptr(grant->call));
}

static void drop_next(struct grant *grant, const struct err *err)
{
	struct rpc_call *call = take_ptr(grant->next_call);

	if (!call)
		return;
	rec_fini(&rec_address_take, grant->next_take);
	free(take_ptr(grant->next_take));
	if (err)
		rpc_reply_err(call, err);
	else
		refuse(call);
}

static void wait_for_end(struct grant *grant, const struct address_take *take, struct rpc_call *call)
{
	drop_next(grant, NULL);
	grant->next_take = xcalloc(1, sizeof(*take));
	rec_copy(&rec_address_take, grant->next_take, take);
	grant->next_call = call;
	give_back(grant);
}

/* --- the plugin --------------------------------------------------------------------------- */

static void on_retry(uv_timer_t *timer)
{
	struct grants *g = timer->data;

	for (struct grant *grant = g->list; grant; grant = grant->next)
		grant->is_due |= grant->is_ending;
	call_plugins(g);
}

/* The request that has waited begins anew. */
static void grant_end(struct grant *grant)
{
	struct address_take *take = take_ptr(grant->next_take);
	struct rpc_call *call = take_ptr(grant->next_call);
	struct grants *g = grant->all;

	grant_free(grant);
	if (!call)
		return;
	grant_begin(g, take, call);
	rec_fini(&rec_address_take, take);
	free(take);
}

static void deleted(struct grant *grant, const struct err *failure, const struct buf *output)
{
	struct grants *g = grant->all;
	cleanup_free char *file = file_of(grant), *type = cni_type(grant->record.take);
	struct err err = failure ? *failure : (struct err)ERR_INIT;

	if (!failure && cni_check_deleted(output, &err) == 0 && unlinkat(g->dir_fd, file, 0) < 0 && errno != ENOENT)
		(void)err_errno(&err, errno, "removing %s", file);
	if (err.kind == ERR_NONE) {
		LOG(INFO, FIELDS(F("pool", grant->record.take->pool)), "addresses of %s given back", grant->record.take->id);
		g->pause_ms = PAUSE_FIRST_MS;
		grant_end(grant);
		return;
	}
	(void)err_wrap(&err, "plugin %s: giving addresses back", type);
	drop_next(grant, &err);
	LOG(WARN, FIELDS(F("pool", grant->record.take->pool), F("err", err.message)), "the addresses of %s are not given back yet; trying again",
		grant->record.take->id);
	if (uv_is_active((const uv_handle_t *)&g->retry))
		return;
	(void)uv_timer_start(&g->retry, on_retry, g->pause_ms, 0);
	g->pause_ms = MIN(g->pause_ms * 2, PAUSE_MAX_MS);
}

/* The file is complete before statd gets the answer. */
[[nodiscard]] static int read_result(struct grant *grant, const struct buf *output, struct err *err)
{
	cleanup_free struct address_result *result = xcalloc(1, sizeof(*result));

	if (cni_parse_result(output, result, err) < 0)
		return -1;
	grant->record.result = take_ptr(result);
	return grant_save(grant, err);
}

static void added(struct grant *grant, const struct err *failure, const struct buf *output)
{
	cleanup_free char *type = cni_type(grant->record.take);
	struct rpc_call *call = take_ptr(grant->call);
	struct err err = failure ? *failure : (struct err)ERR_INIT;

	if (failure || read_result(grant, output, &err) < 0) {
		(void)err_wrap(&err, "plugin %s", type);
		LOG(WARN, FIELDS(F("pool", grant->record.take->pool), F("err", err.message)), "no address for %s", grant->record.take->id);
		rpc_reply_err(call, &err);
		give_back(grant);
	} else if (grant->is_ending) {
		refuse(call);
	} else {
		LOG(INFO, FIELDS(F("pool", grant->record.take->pool)), "%s has %s", grant->record.take->id,
			grant->record.result->addresses.v[0]);
		rpc_reply(call, grant->record.result, NULL);
	}
}

static void ended(struct grant *grant, const struct err *failure, const struct buf *output)
{
	grant->running = NULL;
	grant->all->n_running--;
	(grant->call ? added : deleted)(grant, failure, output);
}

static void on_ended(void *ctx, const struct err *failure, const struct buf *output)
{
	struct grant *grant = ctx;
	struct grants *g = grant->all;

	ended(grant, failure, output);
	call_plugins(g);
}

static void start(struct grant *grant)
{
	const char *command = grant->call ? "ADD" : "DEL";
	const struct address_take *take = grant->record.take;
	cleanup_free char *type = cni_type(take);
	cleanup_buf struct buf input = BUF_INIT;
	cleanup_strlist struct strlist environment = {};
	struct grants *g = grant->all;
	struct err err;

	grant->is_due = false;
	cni_put_config(take, &input);
	cni_add_environment(command, take, g->path, &environment);
	g->n_running++;
	grant->running = plugin_start(g->loop, g->launcher, type, &environment, &input, on_ended, grant, &err);
	if (!grant->running)
		ended(grant, &err, NULL);
}

static size_t count_pool(const char *const *pools, size_t n, const char *pool)
{
	size_t count = 0;

	for (size_t i = 0; i < n; i++)
		count += strcmp(pools[i], pool) == 0;
	return count;
}

/* A pod waits for ADD, and none for DEL. */
static struct grant *next_due(const struct grants *g)
{
	const char *running[MAX_RUNNING];
	struct grant *found = NULL;
	size_t n = 0;

	for (const struct grant *grant = g->list; grant; grant = grant->next)
		if (grant->running && n < MAX_RUNNING)
			running[n++] = grant->record.take->pool;
	for (struct grant *grant = g->list; grant; grant = grant->next) {
		if (!grant->is_due || grant->running || count_pool(running, n, grant->record.take->pool) >= MAX_OF_POOL)
			continue;
		if (grant->call || grant->next_call)
			return grant;
		found = found ? found : grant;
	}
	return found;
}

static void call_plugins(struct grants *g)
{
	struct grant *grant;

	while (g->n_running < MAX_RUNNING && (grant = next_due(g)))
		start(grant);
}

/* --- requests ----------------------------------------------------------------------------- */

static void grant_begin(struct grants *g, const struct address_take *take, struct rpc_call *call)
{
	struct grant_record record = {.take = xcalloc(1, sizeof(*take))};
	struct grant *grant;
	struct err err;

	rec_copy(&rec_address_take, record.take, take);
	grant = grant_new(g, &record);
	if (grant_save(grant, &err) < 0) {
		rpc_reply_err(call, &err);
		grant_free(grant);
		return;
	}
	grant->call = call;
	grant->is_due = true;
}

void grants_take(struct grants *g, const struct address_take *take, struct rpc_call *call)
{
	struct grant *grant = find(g, take->id);

	if (!grant)
		grant_begin(g, take, call);
	else if (grant->record.result && !grant->is_ending && rec_equal(&rec_address_take, grant->record.take, take))
		rpc_reply(call, grant->record.result, NULL);
	else
		wait_for_end(grant, take, call);
	call_plugins(g);
}

static bool is_in_use(const struct address_keep *keep, const char *id)
{
	cleanup_free char *claim_uid = xmemdup0(id, strcspn(id, "."));

	return strlist_has(&keep->ids, id) || strlist_has(&keep->claim_uids, claim_uid);
}

void grants_keep(struct grants *g, const struct address_keep *keep)
{
	for (struct grant *grant = g->list; grant; grant = grant->next) {
		if (is_in_use(keep, grant->record.take->id))
			continue;
		drop_next(grant, NULL);
		if (!grant->is_ending)
			give_back(grant);
	}
	call_plugins(g);
}

/* --- start and end ------------------------------------------------------------------------ */

int grants_open(struct grants *g, const char *records_dir, struct err *err)
{
	if (mkdir(records_dir, 0700) < 0 && errno != EEXIST)
		return err_errno(err, errno, "records directory %s", records_dir);
	g->dir_fd = open(records_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (g->dir_fd < 0)
		return err_errno(err, errno, "records directory %s", records_dir);
	return file_list(g->dir_fd, &g->files, err);
}

static void read_entry(struct grants *g, const char *file)
{
	struct grant_record record = {};
	struct err err;

	if (*file == '.') {
		if (file_is_temporary(file, SUFFIX))
			(void)unlinkat(g->dir_fd, file, 0);
		return;
	}
	if (load(g->dir_fd, file, &record, &err) < 0) {
		LOG(ERROR, FIELDS(F("err", err.message)),
			"a record cannot be read; its addresses stay in use until they are given back by hand");
		return;
	}
	if (!record.result)
		give_back(grant_new(g, &record));
	else
		(void)grant_new(g, &record);
}

void grants_start(struct grants *g, uv_loop_t *loop)
{
	g->loop = loop;
	g->pause_ms = PAUSE_FIRST_MS;
	(void)uv_timer_init(loop, &g->retry);
	g->retry.data = g;
	for (size_t i = 0; i < g->files.n; i++)
		read_entry(g, g->files.v[i]);
	strlist_fini(&g->files);
	call_plugins(g);
}

void grants_close(struct grants *g)
{
	struct grant *grant, *tmp;

	uv_close((uv_handle_t *)&g->retry, NULL);
	DL_FOREACH_SAFE(g->list, grant, tmp)
	{
		if (grant->running)
			plugin_forget(grant->running);
		if (grant->call)
			rpc_call_drop(grant->call);
		drop_next(grant, NULL);
		grant_free(grant);
	}
}
