/* SPDX-License-Identifier: Apache-2.0 */
/* The summary repeats the head, so that it is complete alone. It is indented, which Markdown shows as it is. */
#include "common/manager/selftest_report.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>

#define VERDICT_WIDTH 10
#define NAME_WIDTH    24 /* with two spaces behind the longest name */
#define INDENT        "    "
#define LINE_WIDTH    96

static const char *const verdicts[VERDICT_MAX] = {"ok", "refused", "skipped", "FAILED"};

static void add_head(struct selftest_report *report, const char *line)
{
	strlist_add(&report->head, line);
	puts(line);
}

void selftest_report_head(struct selftest_report *report, const char *format, ...)
{
	cleanup_buf struct buf line = BUF_INIT;
	struct utsname system = {};
	va_list arguments;

	if (report->head.n == 0 && uname(&system) == 0) {
		cleanup_free char *first = xasprintf("netclaim  %s on Linux %s (%s)",
			NETCLAIM_VERSION, system.release, system.machine);

		add_head(report, first);
	}
	va_start(arguments, format);
	buf_vprintf(&line, format, arguments);
	va_end(arguments);
	add_head(report, line.data);
}

static size_t count_checks(const struct selftest_report *report)
{
	size_t n = 0;

	for (int i = 0; i < VERDICT_MAX; i++)
		n += report->checks[i].n;
	return n;
}

void selftest_report_add(struct selftest_report *report, enum verdict verdict, const char *name,
	const char *detail)
{
	cleanup_free char *with_reason = xasprintf("%s: %s", name, detail);

	printf("%s%-*s%-*s%s\n", count_checks(report) ? "" : "\n", VERDICT_WIDTH,
		verdicts[verdict], NAME_WIDTH, name, detail);
	(void)fflush(stdout);
	strlist_add(&report->checks[verdict], verdict == VERDICT_FAILED ? with_reason : name);
}

bool selftest_report_adopt(struct selftest_report *report, const char *line)
{
	char name[NAME_WIDTH + 1];

	for (int i = 0; i < VERDICT_MAX && strlen(line) > VERDICT_WIDTH + NAME_WIDTH; i++) {
		if (!str_has_prefix(line, verdicts[i]))
			continue;
		(void)snprintf(name, sizeof(name), "%.*s", NAME_WIDTH, line + VERDICT_WIDTH);
		for (size_t len = strlen(name); len > 0 && name[len - 1] == ' '; len--)
			name[len - 1] = '\0';
		selftest_report_add(
			report, (enum verdict)i, name, line + VERDICT_WIDTH + NAME_WIDTH);
		return true;
	}
	return false;
}

static void print_checks(enum verdict verdict, const struct strlist *checks)
{
	size_t column = 0;

	for (size_t i = 0; i < checks->n; i++) {
		const size_t len = strlen(checks->v[i]) + strlen(", ");

		if (i > 0 && verdict != VERDICT_FAILED && column + len <= LINE_WIDTH) {
			printf(", %s", checks->v[i]);
			column += len;
			continue;
		}
		printf("\n" INDENT "%-*s%s", VERDICT_WIDTH, verdicts[verdict], checks->v[i]);
		column = strlen(INDENT) + VERDICT_WIDTH + len;
	}
}

int selftest_report_end(struct selftest_report *report)
{
	const struct strlist *checks = report->checks;
	const size_t n_failed = checks[VERDICT_FAILED].n;

	puts("\nSummary, to paste into a report:");
	for (size_t i = 0; i < report->head.n; i++)
		printf("\n" INDENT "%s", report->head.v[i]);
	for (int i = 0; i < VERDICT_MAX; i++)
		print_checks((enum verdict)i, &checks[i]);
	printf("\n" INDENT "%zu ok, %zu refused by the adapter, %zu skipped, %zu failed\n",
		checks[VERDICT_OK].n, checks[VERDICT_REFUSED].n, checks[VERDICT_SKIPPED].n,
		n_failed);
	strlist_fini(&report->head);
	for (int i = 0; i < VERDICT_MAX; i++)
		strlist_fini(&report->checks[i]);
	return n_failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
