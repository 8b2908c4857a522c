/* SPDX-License-Identifier: Apache-2.0 */
/*
 * There are two tokens: the installed one, which the kubeconfig has or names, and the renewed one.
 * The renewed token is used if it is for the same ServiceAccount and Node, and was not issued
 * earlier. So a newer installed token wins, and a tool that installs the first token again and
 * again does no harm. The server has written both times; this node's clock schedules nothing.
 *
 * A new token has the lifetime of the installed one. The server may shorten that
 * (--service-account-max-token-expiration), so the next renewal follows from the token itself.
 * Renewing early leaves most of the lifetime for a node that is off.
 *
 * A failure is no warning until the end is near: k8s/token-renewal.yaml is optional, and the
 * server may start later than the node.
 */
#include "statd/cluster/token_renewal.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/base/log.h"
#include "common/record/json_member.h"

#define FILE_NAME "token"

#define LIFETIME_MIN_S 600           /* the server refuses less */
#define LIFETIME_MAX_S (365 * DAY_S) /* k8s/token-renewal.yaml refuses more */
#define RETRY_FIRST_MS 1000
#define RETRY_LAST_MS  3600000

static void on_renewal_due(uv_timer_t *timer);

/* --- which token is used ------------------------------------------------------------------ */

static bool succeeds(const struct token_claims *renewed, const struct token_claims *installed)
{
	return token_claims_bind_node(renewed) && token_claims_bind_node(installed) &&
	       str_equal(renewed->account_uid, installed->account_uid) &&
	       str_equal(renewed->node_uid, installed->node_uid) &&
	       renewed->issued_s >= installed->issued_s;
}

static bool uses_renewed(const struct token_renewal *r)
{
	const bool is_outlived =
		r->claims.expires_s < MIN(wall_ms() / 1000, r->installed.expires_s);

	return succeeds(&r->claims, &r->installed) && !is_outlived;
}

static void choose_token(const struct token_renewal *r)
{
	kube_token_set_successor(kube_bearer(r->kube), uses_renewed(r) ? r->renewed : NULL);
}

/* Takes the members of claims. */
static void keep_renewed(
	struct token_renewal *r, const char *token, struct token_claims *claims)
{
	kube_secret_free(r->renewed);
	token_claims_fini(&r->claims);
	r->renewed = xstrdup(token);
	r->claims = *claims;
	*claims = (struct token_claims){};
}

int64_t token_renewal_expires_s(const struct token_renewal *r)
{
	return uses_renewed(r) && r->saved_expires_s ? r->saved_expires_s
						     : r->installed.expires_s;
}

bool token_renewal_works(const struct token_renewal *r)
{
	return token_claims_bind_node(&r->installed) && !r->failure;
}

/* --- the saved token ---------------------------------------------------------------------- */

static void load_token(struct token_renewal *r)
{
	cleanup_token_claims struct token_claims claims = {};
	struct kube_token file = {.path = xasprintf("%s/" FILE_NAME, r->directory)};
	struct err err = ERR_INIT;

	if (kube_token_refresh(&file, true, &err) == 0 &&
		token_claims_parse(file.value, &claims, &err) == 0) {
		r->saved_expires_s = claims.expires_s;
		keep_renewed(r, file.value, &claims);
	} else if (err.sys != ENOENT) {
		LOG(WARN, FIELDS(F("directory", r->directory), F("err", err.message)),
			"the saved token is ignored");
	}
	kube_token_fini(&file);
}

/* A power cut during a write leaves them. */
static void remove_temporary_files(int dir_fd)
{
	cleanup_strlist struct strlist names = {};
	struct err ignored;

	if (file_list(dir_fd, &names, &ignored) < 0)
		return;
	for (size_t i = 0; i < names.n; i++)
		if (file_is_temporary(names.v[i], FILE_NAME))
			(void)unlinkat(dir_fd, names.v[i], 0);
}

[[nodiscard]] static int save_token(struct token_renewal *r, struct err *err)
{
	cleanup_close int dir_fd = open(r->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (dir_fd < 0)
		return err_errno(err, errno, "%s", r->directory);
	remove_temporary_files(dir_fd);
	if (file_write_atomic(dir_fd, FILE_NAME, r->renewed, strlen(r->renewed), 0600, err) < 0)
		return err_wrap(err, "%s", r->directory);
	r->saved_expires_s = r->claims.expires_s;
	return 0;
}

/* --- renewing ----------------------------------------------------------------------------- */

static int64_t lifetime_s(const struct token_claims *claims)
{
	return MIN(MAX(claims->expires_s - claims->issued_s, 1), LIFETIME_MAX_S);
}

static uint64_t interval_ms(const struct token_renewal *r)
{
	const int64_t seconds = lifetime_s(uses_renewed(r) ? &r->claims : &r->installed);

	return (uint64_t)MAX(MIN(seconds / 5, DAY_S), 1) * 1000;
}

static void renew_in(struct token_renewal *r, uint64_t delay_ms)
{
	(void)uv_timer_start(&r->timer, on_renewal_due, delay_ms, 0);
}

static void renewal_failed(struct token_renewal *r, const struct err *err)
{
	const bool is_urgent =
		token_renewal_expires_s(r) - wall_ms() / 1000 < CREDENTIAL_NOTICE_S;

	if (!str_equal(r->failure, err->message) || is_urgent != r->was_urgent)
		log_record(is_urgent ? LOG_WARN : LOG_INFO, FIELDS(F("err", err->message)),
			"cannot renew the token for the API server; retrying");
	str_replace(&r->failure, err->message);
	r->was_urgent = is_urgent;
	r->retry_ms = MIN(
		MAX(2 * r->retry_ms, RETRY_FIRST_MS), MIN(interval_ms(r) / 4, RETRY_LAST_MS));
	renew_in(r, r->retry_ms + kube_list_jitter_ms());
}

/* A token that cannot be saved is used all the same. */
[[nodiscard]] static int accept_token(
	struct token_renewal *r, const char *token, struct err *err)
{
	cleanup_token_claims struct token_claims claims = {};

	if (kube_token_check(token, err) < 0 || token_claims_parse(token, &claims, err) < 0)
		return err_wrap(err, "the new token");
	if (!succeeds(&claims, &r->installed))
		return err_set(err, ERR_INVALID,
			"the new token is for another ServiceAccount or Node, or older than the installed one");
	if (!uses_renewed(r))
		r->saved_expires_s = 0;
	keep_renewed(r, token, &claims);
	choose_token(r);
	return save_token(r, err) < 0
		       ? err_wrap(err, "the new token cannot be saved for a reboot")
		       : 0;
}

static void on_token(void *ctx, const struct kube_error *error, const json_t *object)
{
	struct token_renewal *r = ctx;
	struct err err = error ? error->err : (struct err)ERR_INIT;
	char until[RFC3339_SIZE];

	r->call = NULL;
	if (uv_is_active((const uv_handle_t *)&r->timer))
		return; /* another token was installed meanwhile */
	if (error && error->status == 403)
		(void)err_advise(&err, "Apply k8s/token-renewal.yaml");
	if (error || accept_token(r, text_at(json_object_get(object, "status"), "token"),
			     &err) < 0) {
		renewal_failed(r, &err);
		return;
	}
	LOG(INFO, NO_FIELDS, "the token for the API server is renewed until %s",
		rfc3339_format(r->claims.expires_s * 1000, false, until));
	free(take_ptr(r->failure));
	r->retry_ms = 0;
	renew_in(r, interval_ms(r));
}

static void on_renewal_due(uv_timer_t *timer)
{
	struct token_renewal *r = timer->data;
	const struct token_claims *of = &r->installed;
	cleanup_free char *path = NULL;
	json_t *request;

	kube_cancel(take_ptr(r->call)); /* for a token that was installed before */
	if (!token_claims_bind_node(of))
		return;
	choose_token(r);
	path = kube_path("v1", of->namespace, "serviceaccounts", of->account, "token");
	request = json_pack("{s:s, s:s, s:{s:I, s:{s:s, s:s, s:s, s:s}}}", "apiVersion",
		"authentication.k8s.io/v1", "kind", "TokenRequest", "spec", "expirationSeconds",
		(json_int_t)MAX(lifetime_s(of), LIFETIME_MIN_S), "boundObjectRef", "apiVersion",
		"v1", "kind", "Node", "name", of->node, "uid", of->node_uid);
	r->call = kube_create(r->kube, path, request, on_token, r);
	json_decref(request);
}

/* The client calls this while it starts a request, so the renewal waits for the timer. */
static void on_installed(void *ctx)
{
	struct token_renewal *r = ctx;
	struct err ignored;

	token_claims_fini(&r->installed);
	(void)token_claims_parse(kube_bearer(r->kube)->value, &r->installed, &ignored);
	if (!r->renewed && token_claims_bind_node(&r->installed))
		load_token(r);
	choose_token(r);
	free(take_ptr(r->failure));
	r->retry_ms = 0;
	renew_in(r, 0);
}

void token_renewal_open(
	struct token_renewal *r, uv_loop_t *loop, struct kube *kube, const char *directory)
{
	struct kube_token *token = kube_bearer(kube);

	*r = (struct token_renewal){.kube = kube, .directory = directory};
	(void)uv_timer_init(loop, &r->timer);
	r->timer.data = r;
	token->on_replaced = on_installed;
	token->ctx = r;
	if (token->value)
		on_installed(r);
}

void token_renewal_close(struct token_renewal *r)
{
	if (!r->kube)
		return;
	kube_bearer(take_ptr(r->kube))->on_replaced = NULL;
	kube_cancel(take_ptr(r->call));
	uv_close((uv_handle_t *)&r->timer, NULL);
	token_claims_fini(&r->installed);
	token_claims_fini(&r->claims);
	kube_secret_free(take_ptr(r->renewed));
	free(take_ptr(r->failure));
}
