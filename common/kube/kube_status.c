/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What went wrong, in the server's words where it has any.
 *
 * An API server answers with a Status object. What stands between it and us may answer too, in
 * HTML or plain text, and an old path of the server itself says "404 page not found": of such
 * only the beginning of the first line is passed on. All of it comes from outside: control
 * characters do not get into a log.
 */
#include "common/kube/kube_internal.h"

#include <string.h>

#include "common/base/hash.h"
#include "common/base/log.h"
#include "common/record/json_member.h"

#define MAX_PATH_SHOWN 200
#define MAX_TEXT_SHOWN 200
#define MAX_CAUSES    256
#define MAX_RETRY_S   86400
/* Of a server's warnings: each is logged once, and only so many. */
#define MAX_WARNINGS  64

/* --- as an error -------------------------------------------------------------------------- */

static enum err_kind kind_of(int status)
{
	switch (status) {
	case 404: return ERR_NOT_FOUND;
	case 409:
	case 412: return ERR_CONFLICT;
	case 400:
	case 401:
	case 403:
	case 413:
	case 422: return ERR_INVALID;
	case 429:
	case 503: return ERR_BUSY;
	case 504: return ERR_DEADLINE;
	default: return ERR_INTERNAL;
	}
}

void kube_error_set(struct kube_error *ret, enum err_kind kind, const char *fmt, ...)
{
	va_list ap;

	*ret = (struct kube_error){};
	va_start(ap, fmt);
	(void)err_vset(&ret->err, kind, fmt, ap);
	va_end(ap);
}

/* The message of an object that is invalid has its causes already, as the server writes it; one
 * that a webhook wrote need not. */
static void add_causes(struct buf *message, const json_t *causes)
{
	JSON_FOR_EACH_AT (i, cause, causes) {
		const char *text = NULL, *field = NULL;

		if (i == MAX_CAUSES)
			return;
		(void)json_unpack((json_t *)(uintptr_t)cause, "{s?s, s?s}", "field", &field,
			"message", &text);
		if (!text || (message->data && strstr(message->data, text)))
			continue;
		buf_printf(message, "%s%s%s%s", message->len ? "; " : "", field ? field : "",
			field ? ": " : "", text);
	}
}

/* Whether it is a Status object. */
static bool from_object(json_t *object, struct kube_error *ret)
{
	const char *kind = NULL, *text = "", *reason = "";
	cleanup_buf struct buf message = BUF_INIT;
	json_int_t code = 0, retry_s = 0;
	json_t *causes = NULL;

	if (json_unpack(object, "{s:s, s?s, s?s, s?I, s?{s?I, s?o}}", "kind", &kind, "message",
		    &text, "reason", &reason, "code", &code, "details", "retryAfterSeconds",
		    &retry_s, "causes", &causes) < 0 ||
		strcmp(kind, "Status") != 0)
		return false;
	if (code >= 400 && code <= 999)
		ret->status = (int)code;
	if (ret->retry_after_ms == 0 && retry_s > 0 && retry_s <= MAX_RETRY_S)
		ret->retry_after_ms = (unsigned)retry_s * 1000;
	buf_puts(&message, text);
	add_causes(&message, causes);
	if (message.len > 0)
		str_sanitize(message.data);
	(void)snprintf(ret->reason, sizeof(ret->reason), "%s", reason);
	str_sanitize(ret->reason);
	(void)err_set(&ret->err, kind_of(ret->status), "%d%s%s: %s", ret->status,
		*ret->reason ? " " : "", ret->reason,
		message.len ? message.data : "the server does not say why");
	return true;
}

static void from_text(int status, const char *text, size_t len, struct kube_error *ret)
{
	cleanup_free char *line = NULL;

	while (len > 0 && strchr(" \t\r\n", *text)) {
		text++;
		len--;
	}
	line = xmemdup0(text, MIN(len, MAX_TEXT_SHOWN));
	line[strcspn(line, "\r\n")] = '\0';
	str_sanitize(line);
	(void)err_set(&ret->err, kind_of(status), "%d: %s", status,
		*line ? line : "the server does not say why");
}

void kube_error_from_status(int status, unsigned retry_after_ms, const char *text, size_t len,
	struct kube_error *ret)
{
	json_auto_t *object = NULL;

	*ret = (struct kube_error){.status = status, .retry_after_ms = retry_after_ms};
	/* the binary form, where it was asked for: its code must do */
	if (len >= sizeof("k8s") && memcmp(text, "k8s", sizeof("k8s")) == 0)
		len = 0;
	object = len ? json_loadb(text, len, JSON_DECODE_ANY, NULL) : NULL;
	if (!from_object(object, ret))
		from_text(status, text, len, ret);
}

void kube_error_explain_401(const struct kube_access *access, struct kube_error *error)
{
	const char *cert = access->files[KUBE_FILE_CERT];
	const struct err said = error->err;
	cleanup_free char *why = NULL;

	if (access->token_file)
		why = xasprintf("the token in %s is not accepted: is it expired, or its account or Node "
				"deleted? It is read again at each attempt",
			access->token_file);
	else if (access->token)
		why = xstrdup("the token in the kubeconfig is not accepted: is it expired? After "
			      "it was replaced a restart is needed, which a tokenFile makes needless");
	else if (cert)
		why = xasprintf("the certificate in %s is not accepted: is it expired? It is read "
				"again at each attempt",
			cert);
	else if (access->cert)
		why = xstrdup("the certificate in the kubeconfig is not accepted: is it expired? "
			      "After it was replaced a restart is needed, which a client-certificate "
			      "that names a file makes needless");
	else
		why = xstrdup("the kubeconfig's user has neither a token nor a client certificate");
	(void)err_set(&error->err, said.kind, "%s: %s", said.message, why);
}

void kube_error_wrap(const struct kube_transfer *t, struct kube_error *error)
{
	size_t len = strlen(t->path);

	(void)err_wrap(&error->err, "%s %.*s%s", t->method, MAX_PATH_SHOWN, t->path,
		len > MAX_PATH_SHOWN ? "..." : "");
}

/* --- no answer ---------------------------------------------------------------------------- */

static enum err_kind kind_of_curl(CURLcode code)
{
	switch ((int)code) {
	/* what a restart with another configuration alone can mend */
	case CURLE_PEER_FAILED_VERIFICATION:
	case CURLE_SSL_CACERT_BADFILE:
	case CURLE_SSL_CERTPROBLEM:
	case CURLE_URL_MALFORMAT: return ERR_INVALID;
	case CURLE_OPERATION_TIMEDOUT: return ERR_DEADLINE;
	case CURLE_OUT_OF_MEMORY:
	case CURLE_FAILED_INIT:
	case CURLE_BAD_FUNCTION_ARGUMENT: return ERR_INTERNAL;
	default: return ERR_UNAVAILABLE;
	}
}

void kube_error_from_curl(const struct kube_transfer *t, CURLcode code, struct kube_error *ret)
{
	if (t->too_long)
		kube_error_set(ret, ERR_INTERNAL, "the answer is longer than %zu bytes",
			t->lines ? t->lines->max_line : t->max_bytes);
	else if (code == CURLE_SEND_FAIL_REWIND)
		kube_error_set(ret, ERR_UNAVAILABLE,
			"the connection to %s ended before the answer", t->kube->access->server);
	else
		kube_error_set(ret, kind_of_curl(code), "no answer of %s: %s",
			t->kube->access->server,
			*t->curl_says ? t->curl_says : curl_easy_strerror(code));
	ret->status = t->too_long ? t->status : 0;
	str_sanitize(ret->err.message);
}

/* --- warnings ----------------------------------------------------------------------------- */

/* 299 - "a text, in which \" and \\ are escaped" */
static char *warning_text(const char *value)
{
	const char *at = strchr(value, '"');
	struct buf text = BUF_INIT;

	if (!str_has_prefix(value, "299 ") || !at)
		return NULL;
	for (at++; *at && *at != '"'; at++) {
		if (*at == '\\' && at[1])
			at++;
		buf_put(&text, at, 1);
	}
	return buf_take(&text);
}

void kube_warning(const char *value)
{
	static unsigned known[MAX_WARNINGS];
	static size_t n_known;
	cleanup_free char *text = warning_text(value);
	const unsigned hash = text ? hash_bytes(text, strlen(text)) : 0;

	if (!text || n_known == MAX_WARNINGS)
		return;
	for (size_t i = 0; i < n_known; i++)
		if (known[i] == hash)
			return;
	known[n_known++] = hash;
	str_sanitize(text);
	LOG(WARN, NO_FIELDS, "the API server warns: %.400s", text);
	if (n_known == MAX_WARNINGS)
		LOG(WARN, NO_FIELDS, "further warnings of the API server are not logged");
}
