/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * How a unit's test ends in main(). The environment chooses among its tests, says how much is shown
 * and, with CK_FORK=no, has all of them in one process: see the manual of Check. That is for a
 * debugger, and tests/run sets it for the build with sanitizers.
 */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>

#define UNIT_SKIPPED 77 /* as tests/run and automake have it */

/*
 * Check ends a test after 4 s, which is short for one that shares its processor with compilers and
 * virtual machines. Test cases take their limit when they are created.
 */
static void __attribute__((constructor)) unit_set_timeout(void)
{
	(void)setenv("CK_DEFAULT_TIMEOUT", "120", 0);
}

static inline int unit_finish(SRunner *runner)
{
	int failed;

	srunner_run_all(runner, CK_ENV);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}

/* Takes the suite and runs it; what main() returns. */
static inline int unit_run(Suite *suite)
{
	return unit_finish(srunner_create(suite));
}

/* The same, each test in a process of its own whatever the environment says. */
static inline int unit_run_forked(Suite *suite)
{
	SRunner *runner = srunner_create(suite);

	srunner_set_fork_status(runner, CK_FORK);
	return unit_finish(runner);
}

/* What main() returns when nothing of it can be had here. */
static inline int unit_skip(const char *name, const char *why)
{
	printf("SKIP %s: %s\n", name, why);
	return UNIT_SKIPPED;
}
