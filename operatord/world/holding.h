/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The addresses of one node, as the ledger has them. A zeroed struct has none. */

#include <jansson.h>

#include "common/base/err.h"
#include "common/record/ip_set.h"

struct holding {
	struct ip_set part; /* it may give these to pods */
	struct ip_set
		retired; /* it is to give these to no further pod, but pods may have them */
	/* of retired: */
	int64_t generation; /* of the node's NodeConfig when the last one was retired */
	int64_t until_s;    /* wall clock: no write from before that can arrive any more */
	bool is_gone;       /* the node is deleted; they are free at until_s */
};

void holding_fini(struct holding *h);
/* *to is freed first. */
void holding_copy(struct holding *to, const struct holding *from);
bool holding_is_empty(const struct holding *h);
bool holding_equal(const struct holding *a, const struct holding *b);

/* {"part": ["10.0.0.2-10.0.0.9"], "retired": […], "generation": 3, "until": 1767225600, "gone": true} */
json_t *holding_encode(const struct holding *h);
/* *ret must be zeroed, and is so after a failure. */
[[nodiscard]] int holding_decode(const json_t *object, struct holding *ret, struct err *err);

/* Adds the spans of a list of texts; NULL is an empty list. False if it has anything else. */
bool spans_decode(const json_t *list, struct ip_set *to);
