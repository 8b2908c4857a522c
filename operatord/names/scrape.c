/* SPDX-License-Identifier: Apache-2.0 */
/* netclaim-operatord(8) describes these metrics. No Service is a label: any user can create Services. */
#include "operatord/names/scrape.h"

#include "common/metrics/metric_text.h"

struct totals {
	size_t n_sound, n_failing, n_waiting, n_endpoints;
};

static void add_entry(struct totals *to, const struct names_entry *entry)
{
	to->n_sound += entry->service && !entry->has_problem;
	to->n_failing += entry->service && entry->has_problem;
	to->n_waiting += entry->is_dirty || entry->n_calls > 0;
	to->n_endpoints += entry->n_endpoints;
}

/* Only the leader plans, so the others report 0, and a sum over all operators is right. */
static void put_services(struct buf *out, const struct names_writer *w)
{
	static const struct metric services = {"netclaim_names_services", METRIC_GAUGE,
		{"state"}, "Services with annotations of the driver."};
	const struct names_namespace *ns =
		election_holds(&w->controller->election) ? w->world->namespaces : NULL;
	struct totals totals = {};

	for (; ns; ns = ns->hh.next)
		for (const struct names_entry *entry = ns->entries; entry;
			entry = entry->hh.next)
			add_entry(&totals, entry);
	metric_put_head(out, &services);
	metric_put(out, &services, VALUES("ok"), (double)totals.n_sound);
	metric_put(out, &services, VALUES("problem"), (double)totals.n_failing);
	metric_put_single(out, "netclaim_names_services_waiting", METRIC_GAUGE,
		"Services whose EndpointSlices are being compared or written.",
		(double)totals.n_waiting);
	metric_put_single(out, "netclaim_names_endpoints", METRIC_GAUGE,
		"Addresses that the Services list, ready or not.", (double)totals.n_endpoints);
}

static void put_calls(struct buf *out, const struct names_writer *w)
{
	static const struct metric writes = {"netclaim_names_writes_total", METRIC_COUNTER,
		{"object", "result"}, "Writes to the API server that have ended."};
	static const char *const targets[NAMES_TARGETS] = {
		[NAMES_TARGET_SLICE] = "endpointslice", [NAMES_TARGET_EVENT] = "event"};

	metric_put_head(out, &writes);
	for (int i = 0; i < NAMES_TARGETS; i++) {
		metric_put(
			out, &writes, VALUES(targets[i], "ok"), (double)w->counts[i].succeeded);
		metric_put(
			out, &writes, VALUES(targets[i], "error"), (double)w->counts[i].failed);
	}
}

void names_scrape(const struct names_writer *w, struct buf *out)
{
	metric_put_single(out, "netclaim_names_leader", METRIC_GAUGE,
		"Whether this operator is the one that writes.",
		election_holds(&w->controller->election));
	metric_put_single(out, "netclaim_names_synced", METRIC_GAUGE,
		"Whether all Services, pods, claims and EndpointSlices are known.",
		controller_is_synced(w->controller));
	put_services(out, w);
	put_calls(out, w);
}
