/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Prints how long operatord computes when one range of each family is divided among nodes that have nothing
 * yet, and for each later decision: nodes, nanoseconds of both, bytes of the ledger, and whether the Nodes'
 * own addresses are scattered through the ranges. The first includes writing and reading the ledger, and
 * the spec of every node.
 */
#include "operatord/division.h"
#include "operatord/ledger.h"

#define SMALLEST 1250
#define LARGEST  10000
#define TIMES    15

static void tell(struct world *w, enum source source, json_t *object)
{
	world_event(w, source, KUBE_ADDED, object);
	json_decref(object);
}

static void decide(struct world *w)
{
	world_plan(w);
	(void)division_decide(w, 0, 0);
}

static size_t divide(struct world *w)
{
	cleanup_buf struct buf text = BUF_INIT;

	decide(w);
	for (const struct row *row = w->rows; row; row = row->hh.next)
		ledger_put(&text, row->name, &row->draft);
	ledger_end(&text);
	tell(w, SOURCE_LEDGER, json_pack("{s{ss}}", "data", LEDGER_KEY, text.data));
	decide(w);
	for (const struct row *row = w->rows; row; row = row->hh.next) {
		if (row->is_waiting || row->holding.part.n < 2)
			abort();
		(void)variant_hash(row->variant, &row->holding.part);
	}
	return text.len;
}

/* Gaps of 0 to some 200 addresses. */
static json_t *scattered_addresses(size_t node)
{
	const size_t host = 2 + 100 * node + node * node % 97;

	return json_pack("[{ss so} {ss so}]", "type", "InternalIP", "address",
		json_sprintf("10.%zu.%zu.%zu", 32 + (host >> 16), host >> 8 & 255, host & 255),
		"type", "InternalIP", "address",
		json_sprintf("fd00:32::%zx:%zx", host >> 16, host & 0xffff));
}

static void measure(size_t n_nodes, bool is_scattered)
{
	struct world w = {0};
	uint64_t begun, first;
	size_t bytes;

	tell(&w, SOURCE_CONFIGS,
		json_pack("{s{ss} s{s{s[{ss s{s[s]}}] s[{ss s[{ss ss} {ss}]}]}}}", "metadata",
			"name", "all", "spec", "spec", "pools", "name", "lan", "filter",
			"pfNames", "ens1f0", "addressPools", "name", "storage", "ranges",
			"subnet", "10.32.0.0/12", "gateway", "10.32.0.1", "subnet",
			"fd00:32::/64"));
	for (size_t i = 0; i < n_nodes; i++)
		tell(&w, SOURCE_NODES,
			json_pack("{s{so} s{so*}}", "metadata", "name",
				json_sprintf("worker-%zu.rack-%zu.example.com", i, i / 40),
				"status", "addresses",
				is_scattered ? scattered_addresses(i) : NULL));
	world_synced(&w, SOURCE_LEDGER, "0");
	begun = now_ns();
	bytes = divide(&w);
	first = now_ns() - begun;
	begun = now_ns();
	for (int i = 0; i < TIMES; i++)
		decide(&w);
	printf("%zu %llu %llu %zu %d\n", n_nodes, (unsigned long long)first,
		(unsigned long long)(now_ns() - begun) / TIMES, bytes, is_scattered);
	world_fini(&w);
}

int main(void)
{
	for (size_t n = SMALLEST; n <= LARGEST; n *= 2)
		measure(n, false);
	for (size_t n = SMALLEST; n <= LARGEST; n *= 2)
		measure(n, true);
	return 0;
}
