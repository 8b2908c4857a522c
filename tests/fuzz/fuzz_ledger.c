/* SPDX-License-Identifier: Apache-2.0 */
/* The ledger of addresses: what is accepted is written in a form that is read as the same. */
#include <assert.h>
#include <string.h>

#include "operatord/ledger.h"
#include "tests/fuzz/fuzz.h"

static void put(void *ctx, const char *node, struct holding *holding)
{
	ledger_put(ctx, node, holding);
	holding_fini(holding);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	cleanup_free char *text = xmemdup0(data, size);
	cleanup_buf struct buf once = BUF_INIT, twice = BUF_INIT;
	struct err err;

	if (ledger_decode(text, put, &once, &err) < 0) {
		assert(once.len == 0);
		return 0;
	}
	ledger_end(&once);
	assert(ledger_decode(once.data, put, &twice, &err) == 0);
	ledger_end(&twice);
	assert(strcmp(once.data, twice.data) == 0);
	return 0;
}
