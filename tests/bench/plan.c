/* SPDX-License-Identifier: Apache-2.0 */
/* Prints how long operatord takes to decide which configuration each node has: nodes,
 * configurations, nanoseconds. */
#include <stdlib.h>

#include "common/base/util.h"
#include "operatord/world/plan.h"

#define SMALLEST 1250
#define LARGEST  20000
#define PER_CONFIG 25 /* nodes */
#define N_LABELS 15
#define TIMES    15

static int compare(const void *a, const void *b)
{
	const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return (x > y) - (x < y);
}

static void make_labels(struct labels *labels, size_t node)
{
	json_t *object = json_pack("{so ss}", "rack", json_sprintf("%zu", node / PER_CONFIG), "os", "linux");

	for (size_t i = 2; i < N_LABELS; i++) {
		cleanup_free char *key = xasprintf("example.com/label-%zu", i);

		(void)json_object_set_new(object, key, json_sprintf("%zu", node % i));
	}
	labels_init(labels, object);
	json_decref(object);
}

static void make_selector(struct selector *selector, size_t config)
{
	json_t *object = json_pack("{s{so ss}}", "matchLabels", "rack", json_sprintf("%zu", config), "os", "linux");
	struct err err;

	if (selector_init(selector, object, &err) < 0)
		abort();
	json_decref(object);
}

static void measure(size_t n_nodes)
{
	const size_t n_configs = n_nodes / PER_CONFIG;
	struct labels *labels = xcalloc(n_nodes, sizeof(*labels));
	struct selector *selectors = xcalloc(n_configs, sizeof(*selectors));
	struct plan_node *nodes = xcalloc(n_nodes, sizeof(*nodes));
	struct plan_config *configs = xcalloc(n_configs, sizeof(*configs));
	uint64_t took[TIMES];

	for (size_t i = 0; i < n_nodes; i++) {
		make_labels(&labels[i], i);
		nodes[i].labels = &labels[i];
	}
	for (size_t i = 0; i < n_configs; i++) {
		make_selector(&selectors[i], i);
		configs[i] = (struct plan_config){.created = "", .name = "", .selector = &selectors[i]};
	}
	for (size_t i = 0; i < TIMES; i++) {
		const uint64_t begun = now_ns();

		plan_owners(nodes, n_nodes, configs, n_configs);
		took[i] = now_ns() - begun;
	}
	qsort(took, TIMES, sizeof(*took), compare);
	printf("%zu %zu %llu\n", n_nodes, n_configs, (unsigned long long)took[TIMES / 2]);
	for (size_t i = 0; i < n_nodes; i++)
		labels_fini(&labels[i]);
	for (size_t i = 0; i < n_configs; i++)
		selector_fini(&selectors[i]);
	free(labels);
	free(selectors);
	free(nodes);
	free(configs);
}

int main(void)
{
	for (size_t n = SMALLEST; n <= LARGEST; n *= 2)
		measure(n);
	return 0;
}
