/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/output/verdict.h"

#include "common/base/util.h"

const char *const check_result_names[] = {
	[CHECK_NOT_MADE] = "not-checked", [CHECK_GOOD] = "good", [CHECK_BAD] = "bad", NULL};
const enum tint check_result_tints[] = {
	[CHECK_NOT_MADE] = TINT_NONE, [CHECK_GOOD] = TINT_GOOD, [CHECK_BAD] = TINT_BAD};

RECORD(rec_check_verdict, struct check_verdict, "verdict", NULL, "the result of a check",
	REC_ENUM(struct check_verdict, result, "result", REC_OPTIONAL, enum check_result,
		check_result_names, "unset: not checked"),
	REC_STR(struct check_verdict, reason, "reason", REC_OPTIONAL, REC_MAX_TEXT, NULL,
		"why it is bad or not checked"));

enum check_result check_result_worse(enum check_result a, enum check_result b)
{
	if (a == CHECK_BAD || b == CHECK_BAD)
		return CHECK_BAD;
	return a == CHECK_GOOD && b == CHECK_GOOD ? CHECK_GOOD : CHECK_NOT_MADE;
}

enum check_result check_result_parse(const char *name)
{
	if (str_equal(name, check_result_names[CHECK_GOOD]))
		return CHECK_GOOD;
	return str_equal(name, check_result_names[CHECK_BAD]) ? CHECK_BAD : CHECK_NOT_MADE;
}

struct check_verdict check_verdict_make(enum check_result result, const char *reason)
{
	struct check_verdict verdict = {
		.result = {result, true}, .reason = xstrdup_opt(reason)};

	if (verdict.reason)
		str_sanitize(verdict.reason);
	return verdict;
}

void check_verdict_fini(struct check_verdict *verdict)
{
	rec_fini(&rec_check_verdict, verdict);
}
