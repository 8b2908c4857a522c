/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The output of a manager's command "selftest": a line for each check when it ends, and a summary for a report. */

#include "common/base/util.h"

enum verdict {
	VERDICT_OK,
	VERDICT_REFUSED, /* the adapter does not have it, and is unchanged */
	VERDICT_SKIPPED,
	VERDICT_FAILED,
	VERDICT_MAX,
};

struct selftest_report {
	struct strlist head;
	struct strlist
		checks[VERDICT_MAX]; /* their names; of those that failed, with the reason */
};

/* Prints lines about the system and the adapter; the first call begins with netclaim and the kernel. */
void __attribute__((format(printf, 2, 3))) selftest_report_head(
	struct selftest_report *report, const char *format, ...);
void selftest_report_add(struct selftest_report *report, enum verdict verdict, const char *name,
	const char *detail);
/* Adds a line that selftest_report_add() has printed in another program. Returns false for any other line. */
bool selftest_report_adopt(struct selftest_report *report, const char *line);
/* Prints the summary, frees the report, and returns the exit status. */
int selftest_report_end(struct selftest_report *report);
