/* SPDX-License-Identifier: Apache-2.0 */
/* The routers that a node knows. What is read has each router once, and is the same list after it was written. */
#include <assert.h>

#include "statd/addresses/known_routers.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	cleanup_known_routers struct known_routers first = {}, again = {};
	json_auto_t *array = json_loadb((const char *)data, size, 0, NULL);
	json_auto_t *written = NULL, *written_again = NULL;
	struct err err = ERR_INIT;
	int rc;

	if (known_routers_decode(&first, array, &err) < 0) {
		assert(first.entries.n == 0 && *err.message);
		return 0;
	}
	LIST_FOR_EACH (const struct known_router, entry, &first.entries)
		assert(known_routers_find(&first, entry) == entry);
	written = known_routers_encode(&first);
	rc = known_routers_decode(&again, written, &err);
	assert(rc == 0);
	written_again = known_routers_encode(&again);
	assert(written == written_again || json_equal(written, written_again));
	return 0;
}
