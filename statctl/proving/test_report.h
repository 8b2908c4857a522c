/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "statctl/output/output.h"
#include "statctl/proving/trial_checks.h"

/* The worst result of all checks. Without a check it is "not checked". */
enum check_result test_report_result(const struct test_rows *rows);
/* What the run has shown, and whether a host outside the cluster, or outside this host, has answered. The caller frees it. */
char *test_report_last_line(const struct test_rows *rows, bool is_cluster);
void test_report_print(
	const struct test_rows *rows, bool is_cluster, enum output_format format);
