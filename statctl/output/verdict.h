/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The verdict of `diagnose`, `plan`, `test` and `summary`. Its zero is "not checked", so a subject is good only if code
 * has looked at it and said so.
 */

#include "common/record/rec.h"
#include "statctl/output/output.h"

enum check_result { CHECK_NOT_MADE, CHECK_GOOD, CHECK_BAD };
extern const char *const check_result_names[]; /* as in JSON, and between statctl's processes */
extern const enum tint check_result_tints[];

/* Bad is worse than not checked, which is worse than good. */
enum check_result check_result_worse(enum check_result a, enum check_result b);
/* An unknown name, or NULL, is CHECK_NOT_MADE. */
enum check_result check_result_parse(const char *name);

struct check_verdict {
	struct REC_ENUM_OF(enum check_result) result;
	char *reason; /* why it is bad or not checked; may be NULL */
};
extern const struct rec_desc rec_check_verdict;

/* Copies the reason, which may be NULL, without its control characters. */
struct check_verdict check_verdict_make(enum check_result result, const char *reason);
void check_verdict_fini(struct check_verdict *verdict);
