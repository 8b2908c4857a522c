/* SPDX-License-Identifier: Apache-2.0 */
/* What an IPAM plugin prints: an address that is accepted can be sent to statd. */
#include <assert.h>

#include "common/record/mp.h"
#include "ipam-cni/cni.h"
#include "tests/fuzz/fuzz.h"

static void check_result(const struct address_result *result)
{
	struct address_result again = {};
	cleanup_buf struct buf packed = BUF_INIT;
	struct err err = ERR_INIT;
	cleanup_mp_doc struct mp_doc doc = {};

	assert(result->addresses.n > 0);
	rec_pack(&rec_address_result, result, &packed);
	assert(mp_check(mp_open(&doc, packed.data, packed.len), &err) == 0);
	assert(rec_unpack(&rec_address_result, &doc.root, &again, &err) == 0);
	assert(rec_equal(&rec_address_result, result, &again));
	rec_fini(&rec_address_result, &again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct address_result result = {};
	cleanup_buf struct buf output = BUF_INIT;
	struct err err = ERR_INIT;

	buf_put(&output, data, size);
	if (cni_parse_result(&output, &result, &err) == 0)
		check_result(&result);
	else
		assert(err.kind == ERR_BUSY || err.kind == ERR_INTERNAL);
	rec_fini(&rec_address_result, &result);
	(void)cni_check_deleted(&output, &err);
	return 0;
}
