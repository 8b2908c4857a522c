/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Judges a trial. A check of packets is good only if an IP packet was answered. Pure functions. */

#include "statctl/output/verdict.h"
#include "statctl/proving/trial.h"

enum test_subject { TEST_ADDRESS, TEST_ROUTER, TEST_OTHER_NODE, TEST_MTU, N_TEST_SUBJECTS };

struct test_check {
	struct check_verdict verdict; /* its reason ends with the cures */
	char *summary;                /* for the table; NULL: the row has no such check */
	unsigned causes;              /* a set of statctl/diagnosis/silence.h */
};

struct test_row {
	char *network, *node;
	struct test_check checks[N_TEST_SUBJECTS];
	bool outside_answers; /* a router that is not the pod's node has answered a ping */
};
struct test_rows {
	struct test_row *v;
	size_t n;
};

/* Adds the trial's row. */
void trial_judge(const struct trial *trial, struct test_rows *to);
void test_rows_fini(struct test_rows *rows);
