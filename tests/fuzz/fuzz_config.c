/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A node's configuration, and what is done with it: sections for the managers, and pools that
 * take devices; ranges that addresses come from.
 */
#include <assert.h>

#include "common/record/check.h"
#include "dmgr-dummy/type.h"
#include "statd/config/config.h"
#include "tests/fuzz/fuzz.h"
#include "tests/unit/one_object.h"

#define MAX_GIVEN 40 /* addresses of a range */

static void use_pools(const struct node_config *config)
{
	static char name[] = "dummy0";
	const struct device device = {.name = name, .if_name = name, .kernel_if_name = name};
	const struct pool_list *pools = &config->spec.pools;
	struct strlist matches = {};
	const struct pool *first = pool_resolve(pools, &manager_dummy, &device, &matches);

	assert((first != NULL) == (matches.n > 0));
	for (size_t i = 0; i < pools->pools.n; i++) {
		const struct pool *pool = &pools->pools.v[i];
		cleanup_free char *why = pool_refusal(pool, &manager_dummy, &device);

		assert(!why == pool_match(pool, &manager_dummy, &device));
		assert(pool_find(pools, pool->name) == pool);
		assert(pool_match(pool, &manager_dummy, &device) ==
			strlist_has(&matches, pool->name));
	}
	strlist_fini(&matches);
}

/* All of a small range are given, each once, and each in its subnet. */
static void use_addresses(const struct address_range *range)
{
	cleanup_ip_set struct ip_set given = {};
	cleanup_free char *last = NULL;
	struct ip_prefix subnet, prefix;
	struct ip ip;
	char *next;

	assert(ip_prefix_parse(range->subnet->text, &subnet));
	while (ip_set_count(&given) < MAX_GIVEN && (next = address_range_next(range, &given, last))) {
		assert(ip_prefix_parse(next, &prefix) && ip_prefix_has(&subnet, &prefix));
		assert(ip_parse(next, &ip) && !ip_set_has(&given, ip));
		ip_set_add(&given, &(struct ip_set){&(struct ip_span){ip, ip}, 1});
		free(last);
		last = next;
	}
	assert(given.n > 0 || range->gateway);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct node_config config;
	struct err err = ERR_INIT;
	struct doc *doc;

	if (manifest_parse_one("fuzz", (const char *)data, size, NULL, NULL, &doc, &err) < 0)
		return 0;
	if (config_decode(doc_root(doc), doc, NULL, &config, &err) == 0) {
		use_pools(&config);
		for (size_t i = 0; i < config.spec.address_pools.pools.n; i++)
			for (size_t k = 0; k < config.spec.address_pools.pools.v[i].ranges.n; k++)
				use_addresses(&config.spec.address_pools.pools.v[i].ranges.v[k]);
	} else {
		assert(err.kind == ERR_INVALID);
	}
	config_fini(&config);
	doc_free(doc);
	return 0;
}
