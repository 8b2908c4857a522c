/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Shared by the two files of the API server's store: requests about one claim, with retries.
 */

#include "common/base/util.h"
#include "common/kube/kube.h"
#include "statd/store/store.h"

/* Time after the first attempt in which a retry may begin. */
#define STORE_KUBE_TRYING_MS 12000

struct store_kube {
	struct store base;
	uv_loop_t *loop;
	struct kube *kube;
	char *node_name;
	struct op *ops; /* running */
	struct listing *listing;
	bool stopping;
};

struct op_answer {
	/* the decoded claim; NULL: another format was requested, or the claim was written but the
	 * answer cannot be decoded */
	const json_t *object;
	const void *bytes;
	size_t len;
};

struct op {
	struct store_kube *store;
	struct op *prev, *next;
	struct kube_call *call;
	uv_timer_t timer; /* until the next attempt */
	unsigned attempt;
	uint64_t started_ms;
	bool undecoded; /* the server's answer cannot be decoded as a claim */
	const char *method;
	char *path;
	struct buf query;
	const struct json_mask *mask; /* what is decoded of the answer */
	const char *content_type; /* NULL: JSON */
	json_t *body;             /* or */
	struct buf bytes;
	const char *accept; /* NULL: JSON */
	/* err NULL: success */
	void (*done)(struct op *op, const struct err *err, const struct op_answer *answer);
	/* the caller's */
	void *ctx;
	store_claim_cb *claim_cb;
	store_done_cb *done_cb;
	struct wanted *wanted;
};

/* subresource may be NULL. The request is freed after done(). */
struct op *op_new(struct store_kube *s, const char *method, const char *namespace,
	const char *name, const char *subresource, void *ctx);
void op_try(struct op *op);

/* members of store_ops */
void store_kube_write_status(struct store *base, const struct claim_ref *claim,
	const struct claim_seen *seen, const char *driver_name, const json_t *devices,
	store_done_cb *cb, void *ctx);
void store_kube_remove_status(struct store *base, const struct claim_ref *claim,
	const char *driver_name, store_done_cb *cb, void *ctx);
