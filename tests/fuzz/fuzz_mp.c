/* SPDX-License-Identifier: Apache-2.0 */
/*
 * MessagePack: what the guard lets through can be unpacked within bounds, the guard judges a
 * message that comes byte by byte as one that comes whole, and a tree survives the way out and in.
 */
#include <assert.h>

#include "common/record/mp.h"
#include "common/wire/rpc.h"
#include "tests/fuzz/fuzz.h"

static int scan_by_bytes(const uint8_t *data, size_t size, struct mp_scan *scan)
{
	struct err err = ERR_INIT;
	int r = 0;

	for (size_t n = 0; r == 0 && n <= size; n++)
		r = mp_scan(scan, data, n, RPC_MAX_MESSAGE, &err);
	return r;
}

static void check_round_trip(const json_t *tree)
{
	cleanup_buf struct buf bytes = BUF_INIT;
	struct mp_scan scan = {0};
	struct err err = ERR_INIT;
	struct mp_cursor cursor;
	json_t *again;

	mp_encode(tree, &bytes);
	assert(mp_scan(&scan, bytes.data, bytes.len, RPC_MAX_MESSAGE, &err) == 1);
	assert(scan.at == bytes.len);
	assert(mp_check(bytes.data, bytes.len, &err) == 0);
	cursor = mp_cursor(bytes.data);
	again = mp_tree(&cursor);
	assert(json_equal(tree, again));
	json_decref(again);
}

/* What the quick reader of JSON takes, jansson reads as the same value. */
static void check_compact_json(const char *text, size_t len)
{
	cleanup_buf struct buf quick = BUF_INIT, usual = BUF_INIT;
	json_t *tree;

	if (!mp_from_compact_json(text, len, &quick))
		return;
	tree = json_loadb(text, len, JSON_DECODE_ANY | JSON_REJECT_DUPLICATES, NULL);
	assert(tree);
	mp_encode(tree, &usual);
	assert(quick.len == usual.len && memcmp(quick.data, usual.data, quick.len) == 0);
	json_decref(tree);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct mp_scan whole = {0}, by_bytes = {0};
	struct mp_cursor cursor = mp_cursor(data);
	struct err err = ERR_INIT;
	json_t *tree;
	int r = mp_scan(&whole, data, size, RPC_MAX_MESSAGE, &err);

	check_compact_json((const char *)data, size);
	assert(scan_by_bytes(data, size, &by_bytes) == r);
	if (r <= 0)
		return 0;
	assert(whole.at <= size && by_bytes.at == whole.at);
	if (mp_check(data, whole.at, &err) < 0) {
		assert(err.kind == ERR_INVALID);
		return 0;
	}
	tree = mp_tree(&cursor);
	check_round_trip(tree);
	json_decref(tree);
	return 0;
}
