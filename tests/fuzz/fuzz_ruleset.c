/* SPDX-License-Identifier: Apache-2.0 */
/* The kernel's messages about a pod's nftables. Any packet gets a fate, and each fate but "passes" names a chain. */
#include <assert.h>

#include "netnsd/inspect/ruleset_compare.h"
#include "netnsd/inspect/trace.h"
#include "tests/fuzz/fuzz.h"

/* A map's value is the first attribute of the first rule. */
static enum truth look_up(
	void *ctx, const struct ruleset_set *set, const uint8_t *key, struct buf *ret_data)
{
	const struct ruleset *r = ctx;
	const struct nlattr *value =
		r->chains.v[0].rules.n ? attr_next(r->chains.v[0].rules.v[0].expressions, NULL)
				       : NULL;

	if (!key || set->key_size == 0)
		return TRUTH_MAYBE;
	if (value)
		buf_put(ret_data, value, value->nla_len);
	return key[set->key_size - 1] % 2 ? TRUTH_NO : TRUTH_YES;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static char link[] = "net1", mac[] = "02:00:00:00:00:01", v4[] = "10.0.0.2",
		    v6[] = "fd00::2";
	struct way way = {.link = link, .mac = mac};
	struct connection_ways ways = {.address = size & 4 ? v6 : v4, .out = &way, .in = &way};
	struct connection connection = {.port = {80, (size & 8) == 0}};
	const struct netns_inspect request = {
		.peer = ways.address, .connection = &connection, .ways = &ways};
	cleanup_ruleset struct ruleset r = {};
	struct example_packet packets[MAX_EXAMPLE_PACKETS];
	const size_t n = example_packets(&request, IPPROTO_TCP, packets);
	struct netns_findings found = {};
	cleanup_free bool *filled = xcalloc(size + 1, sizeof(*filled));
	struct err err;

	buf_put(&r.messages, data, size);
	assert(ruleset_index(&r, &err) == 0);
	for (size_t i = 0; i < n; i++) {
		const struct trace_result result =
			trace_packet(&(struct tracer){&r, look_up, &r, filled}, &packets[i]);

		assert((result.fate == FATE_PASSES) == !result.chain);
	}
	ruleset_compare(&r, &r, &found.differences);
	rec_fini(&rec_netns_findings, &found);
	return 0;
}
