/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The client: which transfers there are, when each goes on the wire, and when it is over.
 *
 * A transfer waits for its turn, goes on the wire, and is over by an answer, by its deadline,
 * or because its owner cancels it. Nothing of ours is ever called from within curl: its callbacks
 * fill buffers, and when it has returned, on_progress() looks through what came. So a callback may
 * start and cancel anything, the client included.
 *
 * All transfers share one connection, that of the current link. A connection can be dead
 * without anybody saying so, and every new transfer would be put on it. When a deadline passes
 * and not one byte has come by the link since that transfer was sent, the link is given up: new
 * transfers get a new one, with a new connection; watches on the old one, of which nothing
 * would be heard, begin again there; calls on the old one are left to their own deadlines. A
 * link without transfers is closed.
 *
 * Each link begins by reading certificates again that come from files. A call that gets 401 with a
 * certificate has them read again as well; if they are others it is sent again, by a new link. A
 * connection that could not be made may be one for which they are too old: it ends the link.
 *
 * When the server has a name, each link begins by asking for its address, and transfers wait
 * for that. One that failed ends the link as well: the next asks again, as the server may be
 * elsewhere by now. An address in the place of a name is used as it is.
 *
 * There is one timer, for the nearest of all deadlines. While nothing is under way but watches
 * it is set to the end of the first of them, and curl sets none: an idle client is not woken.
 */
#include "common/kube/kube_internal.h"

#include <assert.h>
#include <utlist.h>

#include "common/base/log.h"

static void pump(struct kube *kube);
static void on_progress(void *ctx);
static void on_address(void *ctx, const char *addresses, const struct err *err);

/* --- transfers ---------------------------------------------------------------------------- */

static void off_the_wire(struct kube_transfer *t)
{
	struct kube_link *link = t->link;

	if (t->state != TRANSFER_ON_WIRE)
		return;
	kube_count_end(t->count, t->status);
	kube_wire_detach(t);
	kube_link_settle(link);
	if (!t->lines)
		t->kube->n_on_wire--;
}

/* Afterwards only its owner knows it. */
static void forget(struct kube_transfer *t)
{
	struct kube *kube = t->kube;

	if (t->state == TRANSFER_NEW || t->state == TRANSFER_OVER)
		return;
	off_the_wire(t);
	t->state = TRANSFER_OVER;
	DL_DELETE(kube->transfers, t);
	if (!t->lines)
		kube->n_calls--;
}

void kube_transfer_fini(struct kube_transfer *t)
{
	struct kube *kube = t->kube;
	bool was_under_way = t->state != TRANSFER_NEW && t->state != TRANSFER_OVER;

	forget(t);
	free(t->method);
	free(t->path);
	free(t->query);
	free(t->content_type);
	free(t->accept);
	free(t->body);
	free(t->refusal);
	buf_fini(&t->answer);
	*t = (struct kube_transfer){};
	if (was_under_way && !kube->closing)
		pump(kube);
}

/* --- the timer ---------------------------------------------------------------------------- */

static void on_timer(uv_timer_t *timer);

static void set_timer(struct kube *kube, uint64_t deadline_ms)
{
	uint64_t now = now_ms();

	if (kube->timer_ms && kube->timer_ms <= deadline_ms)
		return;
	kube->timer_ms = deadline_ms;
	uv_update_time(kube->loop);
	/* a millisecond begun is a millisecond */
	(void)uv_timer_start(
		&kube->timer, on_timer, deadline_ms > now ? deadline_ms - now + 1 : 0, 0);
}

void kube_transfer_set_deadline(struct kube_transfer *t, uint64_t deadline_ms)
{
	t->deadline_ms = deadline_ms;
	set_timer(t->kube, deadline_ms);
}

/* done() comes with the next turn of the loop. */
static void refuse(struct kube_transfer *t, const struct err *err)
{
	t->refusal = xcalloc(1, sizeof(*t->refusal));
	t->refusal->err = *err;
	t->state = TRANSFER_REFUSED;
	kube_transfer_set_deadline(t, 0);
}

/* --- the end of a transfer ---------------------------------------------------------------- */

/* Why a connection ends may be that the server does not know us: it ends connections that are not
 * authenticated. */
static void add_denial(const struct kube *kube, struct kube_error *error)
{
	const struct err said = error->err;

	(void)err_set(&error->err, said.kind, "%s; before that the server has said: %s",
		said.message, kube->denied);
}

static void complete(struct kube_transfer *t, struct kube_error *error)
{
	struct kube *kube = t->kube;

	forget(t);
	if (error && error->status == 0 && kube->denied)
		add_denial(kube, error);
	if (error)
		kube_error_wrap(t, error);
	if (kube->on_trouble && !kube->closing && kube_error_is_trouble(error))
		kube->on_trouble(kube->trouble_ctx);
	t->ops->done(t, error);
	if (!kube->closing)
		pump(kube);
}

/* For watches this is an end like any other: they go on where they were. */
static void link_give_up(struct kube_link *link)
{
	struct kube *kube = link->kube;
	struct kube_transfer *t;

	kube_link_retire(link);
	while (!kube->closing && (t = kube_link_stream(link)))
		complete(t, NULL);
}

static void expire(struct kube_transfer *t)
{
	const struct kube *kube = t->kube;
	struct kube_link *link = t->link;
	struct kube_error error;
	bool is_dead = link && link->heard == t->heard_before;

	if (t->refusal)
		error = *t->refusal;
	else
		kube_error_set(&error, ERR_DEADLINE, "no answer of %s within %.1f s%s",
			kube->access->server, (double)(now_ms() - t->begun_ms) / 1000,
			link                             ? ""
			: kube->link && kube->link->name ? ", its address is not known yet"
							 : ", still waiting for its turn");
	if (!is_dead) {
		complete(t, &error);
		return;
	}
	kube_link_hold(link);
	complete(t, &error);
	link_give_up(link);
	kube_link_release(link);
}

static struct kube_transfer *find_expired(const struct kube *kube, uint64_t now)
{
	struct kube_transfer *t;

	for (t = kube->transfers; t; t = t->next)
		if (t->deadline_ms <= now)
			return t;
	return NULL;
}

static void on_timer(uv_timer_t *timer)
{
	struct kube *kube = timer->data;
	uint64_t now = now_ms(), next = UINT64_MAX;
	struct kube_transfer *t;

	kube->timer_ms = 0;
	while (!kube->closing && (t = find_expired(kube, now)))
		expire(t);
	for (t = kube->transfers; t; t = t->next)
		next = MIN(next, t->deadline_ms);
	if (!kube->closing && next != UINT64_MAX)
		set_timer(kube, next);
}

/* --- the wire ----------------------------------------------------------------------------- */

static void send_transfer(struct kube_transfer *t, struct kube_link *link)
{
	struct err err = ERR_INIT;

	if (kube_wire_attach(t, link, &err) < 0) {
		refuse(t, &err);
		return;
	}
	t->state = TRANSFER_ON_WIRE;
	t->count = kube_count(&t->kube->counts, t->method, t->path, t->query);
	if (!t->lines)
		t->kube->n_on_wire++;
}

/* One that is about to be given up is not sent any more. */
static struct kube_transfer *next_waiting(const struct kube *kube)
{
	uint64_t now = now_ms();
	struct kube_transfer *t;

	for (t = kube->transfers; t; t = t->next)
		if (t->state == TRANSFER_WAITING && t->deadline_ms > now &&
			(t->lines || kube->n_on_wire < KUBE_MAX_PARALLEL))
			return t;
	return NULL;
}

static void pump(struct kube *kube)
{
	struct kube_transfer *t;

	while ((t = next_waiting(kube))) {
		struct kube_link *link = kube_link_get(kube, on_progress, on_address);

		if (link->name)
			return; /* on_address() goes on */
		send_transfer(t, link);
	}
}

/* --- the server's address ----------------------------------------------------------------- */

static void fail_waiting(struct kube *kube, const struct err *err)
{
	struct kube_transfer *t;

	for (t = kube->transfers; t; t = t->next)
		if (t->state == TRANSFER_WAITING)
			refuse(t, err);
}

static void on_address(void *ctx, const char *addresses, const struct err *err)
{
	struct kube_link *link = ctx;
	struct kube *kube = link->kube;
	cleanup_free char *entry = NULL;

	if (addresses) {
		entry = xasprintf("%s:%s:%s", kube->host_name, kube->port, addresses);
		link->resolve = curl_slist_append(NULL, entry);
	} else {
		fail_waiting(kube, err);
		kube_link_retire(link);
	}
	kube_name_free(take_ptr(link->name));
	kube_link_settle(link);
	pump(kube);
}

static bool lists_pods(const struct kube_transfer *t)
{
	return t->kube->node_user && str_has_suffix(t->path, "/pods");
}

void kube_transfer_start(struct kube_transfer *t)
{
	struct kube *kube = t->kube;
	struct err err;

	assert(!kube->closing);
	DL_APPEND(kube->transfers, t);
	t->state = TRANSFER_WAITING;
	t->is_as_node = lists_pods(t) && !kube->is_node_user_refused;
	set_timer(kube, t->deadline_ms);
	if (!t->lines && kube->n_calls++ >= KUBE_MAX_CALLS) {
		(void)err_set(&err, ERR_BUSY, "%d calls are waiting or under way already",
			KUBE_MAX_CALLS);
		refuse(t, &err);
		return;
	}
	pump(kube);
}

/* --- what came ---------------------------------------------------------------------------- */

/* The token was renewed, or its file, which is read at once, has another one by now. */
static bool has_newer_token(const struct kube_transfer *t)
{
	struct kube *kube = t->kube;
	struct err err = ERR_INIT;

	return kube_token_refresh(&kube->token, true, &err) == 0 &&
	       kube->token.generation != t->token_generation;
}

/* The certificates' files, which are read now, have others than it was sent with. The next
 * transfer is to go by a connection that is made with them. */
static bool has_newer_certificate(const struct kube_transfer *t)
{
	struct kube *kube = t->kube;
	struct kube_link *link = kube->link;

	if (!kube->access->files[KUBE_FILE_CERT])
		return false;
	kube_files_refresh(&kube->files);
	if (link && link->credentials.generation != kube->files.now.generation) {
		kube_link_retire(link);
		kube_link_settle(link);
	}
	return t->link->credentials.generation != kube->files.now.generation;
}

/* A 401. Whether it is repeated: then it is not over yet. */
static bool try_as_newer(struct kube_transfer *t)
{
	struct kube *kube = t->kube;

	if (t->repeated || (!has_newer_token(t) && !has_newer_certificate(t)))
		return false;
	off_the_wire(t);
	t->repeated = true;
	t->state = TRANSFER_WAITING;
	pump(kube);
	return true;
}

/* A 403. Whether it is repeated. */
static bool try_as_other_user(struct kube_transfer *t)
{
	if (!lists_pods(t) || t->has_changed_user)
		return false;
	off_the_wire(t);
	t->has_changed_user = true;
	t->is_as_node = !t->is_as_node;
	t->state = TRANSFER_WAITING;
	pump(t->kube);
	return true;
}

static bool has_files(const struct kube *kube)
{
	for (size_t i = 0; i < KUBE_FILES; i++)
		if (kube->access->files[i])
			return true;
	return false;
}

/* A status that came counts even if the connection ended within the answer's body: with a 401 the
 * server ends it. */
static void finish(struct kube_transfer *t, CURLcode code)
{
	struct kube *kube = t->kube;
	struct kube_error error;

	/* the next one asks for the address and reads the files again */
	if (code != CURLE_OK && !t->too_long && (kube->host_name || has_files(kube)))
		kube_link_retire(t->link);
	if (code != CURLE_OK && !(t->lines && t->status == 200 && !t->too_long) &&
		!(t->status >= 400 && !t->too_long)) {
		kube_error_from_curl(t, code, &error);
		complete(t, &error);
		return;
	}
	if (t->status >= 200 && t->status <= 299) {
		free(take_ptr(kube->denied));
		if (lists_pods(t))
			kube->is_node_user_refused = !t->is_as_node;
		complete(t, NULL);
		return;
	}
	kube_error_from_status(
		t->status, t->retry_after_ms, t->answer.data, t->answer.len, &error);
	if (t->status == 401) {
		kube_error_explain_401(kube->access, &error);
		str_replace(&kube->denied, error.err.message);
		if (try_as_newer(t))
			return;
	}
	if (t->status == 403 && try_as_other_user(t))
		return;
	if (t->status == 403 && lists_pods(t))
		(void)err_advise(&error.err, "Apply k8s/rbac.yaml, and before Kubernetes 1.36 also k8s/all-pods.yaml.");
	complete(t, &error);
}

void kube_log_retry(struct kube *kube, const struct kube_error *error, const char *message)
{
	const bool is_outage = error->status == 0 || error->status == 429 || error->status >= 500;

	if (is_outage && kube->is_outage_logged)
		LOG(DEBUG, FIELDS(F("err", error->err.message)), "%s", message);
	else
		LOG(WARN, FIELDS(F("err", error->err.message)), "%s", message);
	kube->is_outage_logged |= is_outage;
}

/* Lines first: they came before the end. */
static void on_progress(void *ctx)
{
	struct kube_link *link = ctx;
	struct kube *kube = link->kube;
	struct kube_transfer *t;
	CURLcode code;

	kube_link_hold(link);
	while (!kube->closing) {
		if ((t = kube_link_next_lines(link))) {
			t->has_lines = false;
			t->ops->lines(t);
		} else if ((t = kube_link_next_finished(link, &code))) {
			finish(t, code);
		} else {
			break;
		}
	}
	kube_link_release(link);
}

/* --- the whole ---------------------------------------------------------------------------- */

const char *kube_description(const struct kube *kube)
{
	return kube->access->description;
}

struct kube_token *kube_bearer(struct kube *kube)
{
	return &kube->token;
}

const char *kube_certificate(const struct kube *kube)
{
	return kube->files.now.texts[KUBE_FILE_CERT];
}

void kube_reread_certificates(struct kube *kube)
{
	kube_files_refresh(&kube->files);
}

void kube_list_pods_as_node(struct kube *kube, const char *node_name)
{
	free(kube->node_user);
	kube->node_user = xasprintf("system:node:%s", node_name);
}

void kube_on_trouble(struct kube *kube, void (*cb)(void *ctx), void *ctx)
{
	kube->on_trouble = cb;
	kube->trouble_ctx = ctx;
}

bool kube_error_is_trouble(const struct kube_error *error)
{
	return error && (error->status == 0 || error->status == 401 || error->status == 403 || error->status >= 500);
}

const struct kube_counts *kube_counts(const struct kube *kube)
{
	return &kube->counts;
}

/* libcurl loads GnuTLS for protocols that are not used here (LDAP, RTMP), and its constructor would fill 120 KiB of the heap.
 * This is GNUTLS_SKIP_GLOBAL_INIT of gnutls/gnutls.h. A libcurl that uses GnuTLS itself initialises it in curl_global_init(). */
int _gnutls_global_init_skip(void); // NOLINT(misc-use-internal-linkage): GnuTLS calls it

int _gnutls_global_init_skip(void)
{
	return 1;
}

int kube_global_init(struct err *err)
{
	CURLcode code = curl_global_init(CURL_GLOBAL_DEFAULT);

	if (code == CURLE_OK)
		return 0;
	return err_set(
		err, ERR_INTERNAL, "libcurl cannot be used: %s", curl_easy_strerror(code));
}

int kube_open_access(const char *kubeconfig, const char *context, const char *service_account_dir,
	const char *advice, struct kube_access *ret, struct err *err)
{
	const int outcome = kubeconfig ? kube_access_file(kubeconfig, context, ret, err)
				       : kube_access_in_cluster(service_account_dir, ret, err);

	if (outcome < 0 && !kubeconfig && err->kind == ERR_NOT_FOUND)
		return err_set(err, ERR_INVALID,
			"no API server: this is not a container of a cluster, and there is no --kubeconfig%s", advice);
	if (outcome < 0 || kube_access_start_reader(ret, err) < 0)
		return err_wrap(err, "API server");
	return kube_global_init(err);
}

struct kube *kube_new(uv_loop_t *loop, const struct kube_access *access, struct err *err)
{
	struct kube *kube = NEW(struct kube, .loop = loop, .access = access);

	if (kube_wire_init(kube, err) < 0) {
		free(kube);
		return NULL;
	}
	kube_files_init(&kube->files, loop, kube->access);
	if (access->token_file)
		kube->token.path = xstrdup(access->token_file);
	else
		kube->token.value = xstrdup_opt(access->token);
	kube->timer.data = kube;
	(void)uv_timer_init(loop, &kube->timer);
	return kube;
}

static void kube_freed(uv_handle_t *handle)
{
	free(handle->data);
}

void kube_free(struct kube *kube)
{
	struct kube_link *link, *next;

	if (!kube)
		return;
	kube->closing = true;
	kube->link = NULL;
	while (kube->watches)
		kube_watch_abandon(kube->watches);
	if (kube->reporting)
		kube_list_close(kube->reporting);
	while (kube->transfers) {
		struct kube_error error;

		kube_error_set(&error, ERR_UNAVAILABLE, "the client was closed");
		complete(kube->transfers, &error);
	}
	if (kube->events) {
		json_decref(kube->events->objects);
		uv_close((uv_handle_t *)&kube->events->retry, kube_freed);
	}
	/* one that is held is freed when it is released */
	for (link = kube->links; link; link = next) {
		next = link->next;
		kube_link_settle(link);
	}
	kube_files_fini(&kube->files);
	kube_token_fini(&kube->token);
	kube_wire_fini(kube);
	free(kube->denied);
	free(kube->node_user);
	uv_close((uv_handle_t *)&kube->timer, kube_freed);
}
