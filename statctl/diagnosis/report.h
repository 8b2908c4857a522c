/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The checks of a diagnosis, and how they are printed. Only this module decides what the last line claims. */

#include "common/base/util.h"
#include "statctl/output/output.h"
#include "statctl/output/verdict.h"

struct check {
	const char *name;
	enum check_result result;
	char *text;
	char *cure;            /* of a bad check; NULL: it follows from another one */
	bool drops_connection; /* the connection that was asked about fails for certain */
};

struct device_report {
	const char *device, *interface; /* the interface may be NULL */
	struct {
		struct check *v;
		size_t n;
	} checks;
	struct strlist hints; /* sentences about what may be a mistake, or may be meant */
};

#define CHECK_FORMAT(at) __attribute__((format(printf, at, at + 1)))
CHECK_FORMAT(3)
void report_good(struct device_report *r, const char *name, const char *format, ...);
/* The text is the reason. */
CHECK_FORMAT(3)
void report_unchecked(struct device_report *r, const char *name, const char *format, ...);
/* Copies the cure. The result lasts until the next check is added. */
CHECK_FORMAT(4)
struct check *report_bad(
	struct device_report *r, const char *name, const char *cure, const char *format, ...);
void report_fini(struct device_report *r);

/* connection: as diagnosed_peer_describe() has it; may be NULL. Returns the worst result. */
enum check_result reports_print(enum output_format format, const struct device_report *reports,
	size_t n, const char *connection);
