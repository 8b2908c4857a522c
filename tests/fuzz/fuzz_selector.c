/* SPDX-License-Identifier: Apache-2.0 */
/* A label selector as text, from an annotation of a Service. Two valid ones with a comma between them
 * are valid, and have the requirements of both. */
#include <assert.h>

#include "common/base/util.h"
#include "operatord/names/selector_text.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	cleanup_free char *text = xmemdup0(data, size), *twice = xasprintf("%s,%s", text, text);
	struct selector one, both;
	struct err err = ERR_INIT;
	int outcome;

	if (selector_parse(text, &one, &err) < 0) {
		assert(err.kind == ERR_INVALID && one.n == 0);
		return 0;
	}
	assert(one.n > 0); /* an empty one would select all pods */
	outcome = selector_parse(twice, &both, &err);
	assert(outcome == 0 ? both.n == 2 * one.n : strlen(twice) > SELECTOR_TEXT_MAX);
	selector_fini(&one);
	selector_fini(&both);
	return 0;
}
