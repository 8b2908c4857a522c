/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Runs `test`. Both functions add to *ret, which the caller must fini, and fail only if they cannot begin. */

#include "statctl/connection/statctl.h"
#include "statctl/proving/trial_checks.h"

struct test_choice {
	char *const *networks; /* ends with NULL; none: all */
	bool takes_last_device;
	/* only in a cluster */
	const char *namespace; /* of the pods */
	const char *node;      /* is part of each network's sample; NULL: any */
	size_t sample;         /* nodes for each network */
};

/* With pods that the plugin creates (statctl/relay/relay.h). */
[[nodiscard]] int cluster_test(
	const struct test_choice *choice, struct test_rows *ret, struct err *err);
/* With commands of netclaim-run. It needs root. */
[[nodiscard]] int host_test(struct statctl *s, const struct test_choice *choice,
	struct test_rows *ret, struct err *err);

bool test_choice_has(const struct test_choice *choice, const char *network);
/* Fails if a chosen network is not known, or if none is. */
[[nodiscard]] int test_choice_check(
	const struct test_choice *choice, const struct strlist *known, struct err *err);
