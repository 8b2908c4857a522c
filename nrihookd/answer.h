/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The answers to the runtime's events, and what the log says of them.
 */

#include "nrihookd/pods.h"
#include "nrihookd/runtime.h"

struct answers {
	struct runtime *runtime; /* borrowed */
	bool log_only;           /* an attach that fails stops nothing */
	bool defer;              /* this runtime must not learn that a sandbox failed */
	bool is_early;           /* this runtime asks before it starts the sandbox's process */
};

/* For LOG(); err may be "". */
#define POD_FIELDS(pod_, err_)                                                                 \
	FIELDS(F("pod", (pod_)->uid), F("sandbox", (pod_)->sandbox_id),                        \
		F("namespace", (pod_)->namespace), F("name", (pod_)->name), F("err", err_))

/* The runtime's name and version, which decide what it may learn. */
void answer_configured(struct answers *a, const char *name, const char *version);

/* Whether the runtime learns that an operation of this kind failed. */
bool answer_has_failure(const struct answers *a, enum pod_op_kind kind);
/* Milliseconds that we take of those that the runtime allows. */
uint64_t answer_within_ms(uint64_t budget_ms);

/* Each answers at most once, and not an operation that nobody waits for. err NULL is success. */
void answer(struct answers *a, struct pod_op *op, const struct err *err);
void answer_when_due(struct answers *a, struct pod_op *op, uint64_t now);
/* The event could not even be queued. */
void answer_not_taken(struct answers *a, enum pod_op_kind kind, const struct nri_pod *reported,
	uint64_t ticket, const struct err *err);

/* Logs how it ended. */
void answer_log(
	const struct answers *a, const struct pod_op *op, const struct err *err, int64_t devices);
