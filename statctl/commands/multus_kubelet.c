/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A client of the kubelet's pod-resources API: gRPC, which is HTTP/2 without TLS on a Unix socket, one call at a time.
 *
 * Multus calls List, whose answer has all pods of the node, and fails if that is larger than 16 MiB. Then this command
 * calls Get, which has only one pod, and shows its devices all the same.
 */
#include <curl/curl.h>
#include <pb_encode.h>
#include <string.h>
#include <strings.h>

#include "common/base/privileges.h"
#include "common/record/json_member.h"
#include "statctl/commands/multus.h"
#include "statctl/multus/answer.h"

#define GRPC_PREFIX_LEN 5
#define SERVICE         "http://localhost/v1.PodResourcesLister/"
#define TIMEOUT_S       10L /* as Multus has it */
#define NAME_MAX_BYTES  256

struct reply {
	struct buf body;
	bool is_too_large;
	char status[8], message[256]; /* grpc-status and grpc-message */
};

int multus_drop_privileges(struct err *err)
{
	static const struct privileges none = {.program = "statctl"};

	return privileges_drop(&none, NULL, err);
}

/* --- one call --------------------------------------------------------------------------------- */

static size_t on_body(char *data, size_t size, size_t n, void *ctx)
{
	struct reply *r = ctx;

	r->is_too_large = r->body.len + size * n > ANSWER_MAX_BYTES + GRPC_PREFIX_LEN;
	if (r->is_too_large)
		return 0; /* ends the transfer */
	buf_put(&r->body, data, size * n);
	return size * n;
}

static void take_header(const char *line, size_t len, const char *name, char *ret, size_t size)
{
	const size_t name_len = strlen(name);

	if (len <= name_len || strncasecmp(line, name, name_len) != 0)
		return;
	line += name_len;
	len -= name_len;
	while (len > 0 && *line == ' ') {
		line++;
		len--;
	}
	len = MIN(len, size - 1);
	memcpy(ret, line, len);
	ret[len] = '\0';
	ret[strcspn(ret, "\r\n")] = '\0';
}

/* Trailers come here, too. */
static size_t on_header(char *line, size_t size, size_t n, void *ctx)
{
	struct reply *r = ctx;

	take_header(line, size * n, "grpc-status:", r->status, sizeof(r->status));
	take_header(line, size * n, "grpc-message:", r->message, sizeof(r->message));
	return size * n;
}

static CURLcode transfer(const char *socket, const char *url, const struct buf *request, struct reply *ret)
{
	struct curl_slist *headers = curl_slist_append(NULL, "Content-Type: application/grpc");
	CURL *easy = curl_easy_init();
	CURLcode code;

	headers = curl_slist_append(headers, "TE: trailers");
	if (!easy || !headers)
		out_of_memory();
	(void)curl_easy_setopt(easy, CURLOPT_URL, url);
	(void)curl_easy_setopt(easy, CURLOPT_UNIX_SOCKET_PATH, socket);
	(void)curl_easy_setopt(easy, CURLOPT_PROXY, "");
	(void)curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
	(void)curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_2_PRIOR_KNOWLEDGE);
	(void)curl_easy_setopt(easy, CURLOPT_HTTPHEADER, headers);
	(void)curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE, (long)request->len);
	(void)curl_easy_setopt(easy, CURLOPT_POSTFIELDS, request->data);
	(void)curl_easy_setopt(easy, CURLOPT_TIMEOUT, TIMEOUT_S);
	(void)curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, on_body);
	(void)curl_easy_setopt(easy, CURLOPT_WRITEDATA, ret);
	(void)curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, on_header);
	(void)curl_easy_setopt(easy, CURLOPT_HEADERDATA, ret);
	code = curl_easy_perform(easy);
	curl_easy_cleanup(easy);
	curl_slist_free_all(headers);
	return code;
}

/* message is the request's, without the prefix. */
[[nodiscard]] static int call(const char *socket, const char *method, const void *message, size_t len, struct reply *ret, struct err *err)
{
	const char prefix[GRPC_PREFIX_LEN] = {0, 0, 0, (char)(len >> 8), (char)len};
	cleanup_free char *url = xasprintf(SERVICE "%s", method);
	cleanup_buf struct buf request = BUF_INIT;
	CURLcode code;

	buf_put(&request, prefix, sizeof(prefix));
	buf_put(&request, message, len);
	code = transfer(socket, url, &request, ret);
	if (ret->is_too_large)
		return err_set(err, ERR_INVALID, "the answer is larger than 16 MiB");
	if (code != CURLE_OK)
		return err_set(err, ERR_UNAVAILABLE, "%s", curl_easy_strerror(code));
	if (strcmp(ret->status, "0") != 0)
		return err_set(err, ERR_INTERNAL, "gRPC status %s: %s", *ret->status ? ret->status : "unknown", ret->message);
	return 0;
}

/* --- the pod's devices ------------------------------------------------------------------------ */

int multus_use_answer(const void *bytes, size_t len, struct multus_sources *ret, struct err *err)
{
	const json_t *metadata = json_object_get(ret->pod, "metadata");
	const char *namespace = text_at(metadata, "namespace"), *name = text_at(metadata, "name");
	json_auto_t *pods = answer_decode(bytes, len, err);
	int outcome;

	if (!pods)
		return -1;
	outcome = grants_of_answer(pods, *namespace ? namespace : "default", name, ret->release, &ret->kubelet, err);
	if (outcome > 0)
		(void)findings_add(&ret->findings, FINDING_NOTE, NULL, "use the answer of the kubelet on the pod's node",
			"is not among those that the kubelet reports");
	return MIN(outcome, 0);
}

/* GetPodResourcesRequest: 1 pod_name, 2 pod_namespace */
static size_t encode_get(const json_t *pod, pb_byte_t *to, size_t size)
{
	static const char *const fields[] = {"name", "namespace"};
	pb_ostream_t out = pb_ostream_from_buffer(to, size);

	for (size_t i = 0; i < ARRAY_SIZE(fields); i++) {
		const char *text = text_at(json_object_get(pod, "metadata"), fields[i]);

		if (!pb_encode_tag(&out, PB_WT_STRING, (uint32_t)i + 1) ||
			!pb_encode_string(&out, (const pb_byte_t *)text, strlen(text)))
			return 0;
	}
	return out.bytes_written;
}

int multus_ask_kubelet(const char *socket, struct multus_sources *ret, struct err *err)
{
	pb_byte_t request[2 * NAME_MAX_BYTES];
	struct reply reply = {};
	int outcome = call(socket, "List", "", 0, &reply, err);

	if (reply.is_too_large) {
		(void)findings_add(&ret->findings, FINDING_FATAL, socket, "run fewer pods or containers on this node",
			"answers with more than 16 MiB, which Multus does not accept");
		buf_fini(&reply.body);
		reply = (struct reply){};
		outcome = call(socket, "Get", request, encode_get(ret->pod, request, sizeof(request)), &reply, err);
	}
	if (outcome == 0)
		outcome = multus_use_answer(reply.body.data, reply.body.len, ret, err);
	buf_fini(&reply.body);
	return outcome < 0 ? err_wrap(err, "pod-resources API at %s", socket) : 0;
}
