/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Runs `test`. Both functions return an array of the rows of trial_judge(), or NULL after a failure. */

#include "statctl/connection/statctl.h"

struct test_choice {
	char *const *networks; /* ends with NULL; none: all */
	/* only in a cluster */
	const char *namespace; /* of the pods */
	const char *node;      /* is part of each network's sample; NULL: any */
	size_t sample;         /* nodes for each network */
};

/* With pods that the plugin creates (statctl/relay/relay.h). */
json_t *cluster_test(const struct test_choice *choice, struct err *err);
/* With commands of netclaim-run. It needs root. */
json_t *host_test(struct statctl *s, const struct test_choice *choice, struct err *err);

bool test_choice_has(const struct test_choice *choice, const char *network);
/* Fails if a chosen network is not among the keys of `known`, or if that is empty. */
int test_choice_check(const struct test_choice *choice, const json_t *known, struct err *err);
