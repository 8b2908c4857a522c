/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Prints the CPU time of operatord's own code, without an API server. Each line has: nodes, networks,
 * whether the Nodes' own addresses are scattered through the ranges; the nanoseconds until all nodes
 * have a NodeConfig and have reported, of one report of a pod, of a whole division, of a report that
 * enlarges a part, and of that report with all decisions until the node has its part; the bytes of
 * the ledger, and of its largest ConfigMap; the KiB that are allocated.
 *
 * division_measures.py also compiles this file against the last release.
 */
#include <malloc.h>
#include <time.h>

#include "operatord/division/division.h"
#include "operatord/writes/ledger_plan.h"
#include "operatord/status/rollout.h"

#ifdef FOR_EACH_SUPPLY
#define SUPPLY(row, i)  ((row)->variant->supplies.v[i])
#define N_NETWORKS(row) ((row)->variant->supplies.n / 2)
#else /* the last release */
#define SUPPLY(row, i)  (&(row)->owner->spec.supplies[i])
#define N_NETWORKS(row) ((row)->owner->spec.n_entries)
#endif

#define SMALLEST 1250
#define TIMES    5
#define REPORTS  200
#define GROWTHS  9
#define WRITES   16 /* NodeConfigs between two decisions */

struct cluster {
	struct world w;
	unsigned version;
	size_t head_bytes, page_bytes[LEDGER_PAGES];
};

static uint64_t cpu_ns(void)
{
	struct timespec now;

	(void)clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
	return (uint64_t)now.tv_sec * 1000000000 + (uint64_t)now.tv_nsec;
}

/* Returns as world_event() does. Takes the object. */
static bool tell(struct cluster *c, enum source source, json_t *object)
{
	bool is_news;

	(void)json_object_set_new(json_object_get(object, "metadata"), "resourceVersion",
		json_sprintf("%u", ++c->version));
	is_news = world_event(&c->w, source, KUBE_ADDED, object);
	json_decref(object);
	return is_news;
}

static void decide(struct cluster *c)
{
	const struct rollout_limits limits = {
		.max_busy = 10, .is_percent = true, .deadline_ms = UINT32_MAX};

	world_plan(&c->w);
	(void)division_decide(&c->w, 0, 0);
	(void)rollout_decide(&c->w, &limits, now_ms());
}

static void write_ledger(struct cluster *c)
{
	do {
		cleanup_free char *head = ledger_plan_head(&c->w, true);
		unsigned pages[LEDGER_PAGES];

		c->head_bytes = strlen(head);
		(void)tell(c, SOURCE_LEDGER,
			json_pack("{s{} s{ss}}", "metadata", "data", LEDGER_KEY, head));
		for (size_t n = ledger_plan_folds(&c->w, LEDGER_PAGES, pages); n-- > 0;) {
			cleanup_free char *text = ledger_plan_page(&c->w, pages[n]);

			c->page_bytes[pages[n]] = strlen(text);
			c->w.ledger.pages[pages[n]].written = c->w.ledger.version;
		}
		decide(c);
	} while (c->w.ledger.is_due || ledger_head_needs_tidying(&c->w));
}

/* The node's NodeConfig as the node has applied it, with pods that have the first n_pods addresses of this span. */
static json_t *node_config_of(const struct row *row, struct ip_span span, uint64_t n_pods)
{
	json_t *networks = json_array();
	char in_use[IP_SPAN_TEXT_SIZE];

	span.last = ip_after(span.first, n_pods - 1);
	for (size_t i = 0; i < N_NETWORKS(row); i++)
		(void)json_array_append_new(
			networks, json_pack("{ss}", "name", SUPPLY(row, 2 * i)->pool));
	return json_pack("{s{ss si} so s{si s[s*] s[{ss ss} {ss ss} {ss ss} {ss ss so}]}}",
		"metadata", "name", row->name, "generation", 1, "spec",
		variant_render(row->variant, &row->holding.part), "status",
		"observedGeneration", 1, STATUS_IN_USE,
		n_pods > 0 ? ip_span_format(&span, in_use) : NULL, "conditions", "type",
		"Accepted", "status", "True", "type", "Applied", "status", "True", "type",
		CONDITION_ADDRESSES, "status", "True", "type", CONDITION_OFFERED, "status",
		"True", CONDITION_NETWORKS, networks);
}

static void install(struct cluster *c)
{
	size_t n = 0;

	decide(c);
	write_ledger(c);
	FOR_EACH_NODE (row, &c->w) {
		if (row->step != STEP_CREATE || row->holding.part.n < 2 * N_NETWORKS(row))
			abort();
		(void)tell(c, SOURCE_OBJECTS, node_config_of(row, row->holding.part.v[0], 0));
		if (++n % WRITES == 0)
			decide(c);
	}
	decide(c);
	if (c->w.configs->tally.applied < HASH_COUNT(c->w.rows))
		abort();
}

/* Returns the nanoseconds of one. */
static uint64_t start_pods(struct cluster *c)
{
	const struct row *row = c->w.rows;
	uint64_t spent = 0;

	for (int i = 0; i < REPORTS; i++, row = row->hh.next) {
		json_t *report = node_config_of(row, row->holding.part.v[0], 1);
		const uint64_t begun = cpu_ns();

		if (tell(c, SOURCE_OBJECTS, report) || !division_is_current(&c->w, 0))
			decide(c);
		spent += cpu_ns() - begun;
	}
	return spent / REPORTS;
}

struct growth {
	uint64_t report_ns, all_ns;
};

/* Pods take all IPv4 addresses that the node has of one network, so that its part grows. */
static struct growth fill_part(struct cluster *c, const struct row *row, size_t network)
{
	cleanup_ip_set struct ip_set own =
		ip_set_common(&row->holding.part, &SUPPLY(row, 2 * network)->ranges);
	const uint64_t n_pods = ip_set_count(&own);
	json_t *report = node_config_of(row, own.v[0], n_pods);
	const uint64_t begun = cpu_ns();
	struct growth took;

	(void)tell(c, SOURCE_OBJECTS, report);
	decide(c);
	took.report_ns = cpu_ns() - begun;
	if (!row->has_draft)
		abort();
	write_ledger(c);
	(void)tell(c, SOURCE_OBJECTS, node_config_of(row, own.v[0], n_pods));
	decide(c);
	took.all_ns = cpu_ns() - begun;
	return took;
}

/* Returns the means. */
static struct growth fill_parts(struct cluster *c)
{
	const struct row *row = c->w.rows;
	struct growth sum = {};

	for (size_t i = 0; i < GROWTHS; i++, row = row->hh.next) {
		const struct growth took = fill_part(c, row, i * 7 % N_NETWORKS(row));

		sum.report_ns += took.report_ns;
		sum.all_ns += took.all_ns;
	}
	return (struct growth){sum.report_ns / GROWTHS, sum.all_ns / GROWTHS};
}

static uint64_t divide_again(struct cluster *c)
{
	const uint64_t begun = cpu_ns();

	for (int i = 0; i < TIMES; i++) {
		c->w.divided.is_current = false;
		decide(c);
	}
	return (cpu_ns() - begun) / TIMES;
}

/* Gaps of 0 to some 200 addresses, in the first network. */
static json_t *scattered_addresses(size_t node)
{
	const size_t host = 2 + 100 * node + node * node % 97;

	return json_pack("[{ss so} {ss so}]", "type", "InternalIP", "address",
		json_sprintf("10.%zu.%zu.%zu", host >> 16, host >> 8 & 255, host & 255), "type",
		"InternalIP", "address",
		json_sprintf("fd00::%zx:%zx", host >> 16, host & 0xffff));
}

static void add_objects(struct cluster *c, size_t n_nodes, size_t n_networks, bool is_scattered)
{
	json_t *networks = json_array();

	for (size_t i = 0; i < n_networks; i++)
		(void)json_array_append_new(networks,
			json_pack("{so so s[{so}]}", "name", json_sprintf("net%zu", i),
				"subnet", json_sprintf("%zu.0.0.0/11", 10 + i), "ranges",
				"subnet", json_sprintf("fd00:%zx::/64", i)));
	(void)tell(c, SOURCE_CONFIGS,
		json_pack("{s{ss} s{s{so}}}", "metadata", "name", "all", "spec", "spec",
			"networks", networks));
	for (size_t i = 0; i < n_nodes; i++)
		(void)tell(c, SOURCE_NODES,
			json_pack("{s{so} s{so*}}", "metadata", "name",
				json_sprintf("worker-%zu.rack-%zu.example.com", i, i / 40),
				"status", "addresses",
				is_scattered ? scattered_addresses(i) : NULL));
	world_synced(&c->w, SOURCE_LEDGER, "0");
}

static void measure(size_t n_nodes, size_t n_networks, bool is_scattered)
{
	struct cluster c = {};
	uint64_t begun, first, report, division;
	size_t bytes, largest;
	struct growth growth;

	add_objects(&c, n_nodes, n_networks, is_scattered);
	begun = cpu_ns();
	install(&c);
	first = cpu_ns() - begun;
	report = start_pods(&c);
	division = divide_again(&c);
	growth = fill_parts(&c);
	bytes = largest = c.head_bytes;
	for (size_t i = 0; i < LEDGER_PAGES; i++) {
		bytes += c.page_bytes[i];
		largest = MAX(largest, c.page_bytes[i]);
	}
	printf("%zu %zu %d %llu %llu %llu %llu %llu %zu %zu %zu\n", n_nodes, n_networks,
		is_scattered, (unsigned long long)first, (unsigned long long)report,
		(unsigned long long)division, (unsigned long long)growth.report_ns,
		(unsigned long long)growth.all_ns, bytes, largest, mallinfo2().uordblks >> 10);
	world_fini(&c.w);
}

/* With any argument, only the smallest cluster. */
int main(int argc, char **argv UNUSED)
{
	const size_t largest = argc > 1 ? SMALLEST : 4 * SMALLEST;

	for (size_t n = SMALLEST; n <= largest; n *= 2)
		measure(n, 1, false);
	for (size_t n = SMALLEST; n <= largest; n *= 2)
		measure(n, 1, true);
	for (size_t n = SMALLEST; n <= largest; n *= 2)
		measure(n, argc > 1 ? 2 : 50, false);
	return 0;
}
