/* SPDX-License-Identifier: Apache-2.0 */
/* A transfer without the wire: what is asked, and the tree of what was answered. */
#include "common/kube/kube_internal.h"

#include <string.h>

void kube_transfer_init(struct kube_transfer *t, struct kube *kube,
	const struct kube_transfer_ops *ops, const struct kube_request *request,
	struct kube_lines *lines)
{
	const char *content_type =
		request->content_type ? request->content_type : "application/json";
	unsigned timeout_ms = request->timeout_ms ? request->timeout_ms : KUBE_TIMEOUT_MS;

	*t = (struct kube_transfer){
		.kube = kube,
		.ops = ops,
		.method = xstrdup(request->method),
		.path = xstrdup(request->path),
		.query = xstrdup_opt(request->query),
		.content_type = xstrdup(content_type),
		.accept = xstrdup(request->accept ? request->accept : "application/json"),
		.begun_ms = now_ms(),
		.deadline_ms = now_ms() + timeout_ms,
		.max_bytes = request->max_bytes ? request->max_bytes : KUBE_MAX_ANSWER,
		.mask = request->mask,
		.lines = lines,
	};
	if (request->bytes) {
		t->body = xmemdup0(request->bytes, request->n_bytes);
		t->body_len = request->n_bytes;
	}
	if (!request->body)
		return;
	t->body = json_dumps(request->body, JSON_COMPACT);
	if (!t->body)
		abort(); /* out of memory */
	t->body_len = strlen(t->body);
}

json_t *kube_decode(struct json_text text, const struct json_mask *mask, struct err *err)
{
	cleanup_buf struct buf masked = BUF_INIT;
	json_error_t why;
	json_t *tree;

	/* what is no JSON is refused by the decoder, which says where */
	if (mask && json_mask_text(mask, "", text.at, text.len, &masked, err) == 0)
		text = (struct json_text){masked.data, masked.len};
	tree = json_loadb(text.at, text.len,
		JSON_DECODE_ANY | (mask && mask->allows_nul ? JSON_ALLOW_NUL : 0), &why);
	if (!tree)
		(void)err_set(err, ERR_INVALID, "%s at byte %d", why.text, why.position);
	return tree;
}

json_t *kube_transfer_json(const struct kube_transfer *t, struct kube_error *ret)
{
	struct err err;
	json_t *tree;

	if (t->answer.len == 0)
		return json_null();
	tree = kube_decode(
		(struct json_text){t->answer.data, t->answer.len}, t->mask, &err);
	if (tree)
		return tree;
	kube_error_set(ret, ERR_INTERNAL, "the answer is no JSON: %s", err.message);
	ret->status = t->status;
	kube_error_wrap(t, ret);
	return NULL;
}
