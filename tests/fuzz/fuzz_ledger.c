/* SPDX-License-Identifier: Apache-2.0 */
/* The ledger of addresses: what is accepted is written in a form that is read as the same. */
#include <assert.h>
#include <string.h>

#include "operatord/world/ledger.h"
#include "tests/fuzz/fuzz.h"

static void put(void *ctx, const char *node, struct holding *holding)
{
	ledger_put(ctx, node, holding);
	holding_fini(holding);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	cleanup_free char *text = xmemdup0(data, size);
	cleanup_buf struct buf lines = BUF_INIT, lines_again = BUF_INIT;
	cleanup_free char *once = NULL, *twice = NULL;
	uint64_t stamps[LEDGER_PAGES];
	struct err err;

	if (ledger_decode(text, put, &lines, stamps, &err) < 0) {
		assert(lines.len == 0);
		return 0;
	}
	once = ledger_head_text(&lines, stamps);
	assert(ledger_decode(once, put, &lines_again, stamps, &err) == 0);
	twice = ledger_head_text(&lines_again, stamps);
	assert(strcmp(once, twice) == 0);
	return 0;
}
