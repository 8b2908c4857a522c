/* SPDX-License-Identifier: Apache-2.0 */
/* The metrics of the operator, each a row of the table at the end; netclaim-operatord(8)
 * describes them. A ClusterConfig or Network is a label: there are as many as an administrator made. */
#include "common/kube/objects/node_config.h"
#include "common/metrics/metric_text.h"
#include "common/record/json_member.h"
#include "operatord/status/network_status.h"
#include "operatord/operatord.h"

struct scraping {
	const struct operatord *o;
	struct buf *out;
	const struct metric *metric;
	json_t *networks; /* title of a ClusterConfig or Network -> network_status_list() */
};

static void put_nodes(const struct scraping *to)
{
	HASH_FOR_EACH (const struct config, c, to->o->world.configs) {
		const struct tally *t = &c->tally;

		metric_put(to->out, to->metric, VALUES(c->name, "selected"), (double)t->selected);
		metric_put(to->out, to->metric, VALUES(c->name, "updated"), (double)t->updated);
		metric_put(to->out, to->metric, VALUES(c->name, "applied"), (double)t->applied);
		metric_put(to->out, to->metric, VALUES(c->name, "refused"), (double)t->refused);
		metric_put(to->out, to->metric, VALUES(c->name, "silent"), (double)t->silent);
		metric_put(to->out, to->metric, VALUES(c->name, "not_ready"), (double)t->down);
	}
}

static void put_conflicting(const struct scraping *to)
{
	HASH_FOR_EACH (const struct config, c, to->o->world.configs)
		metric_put(to->out, to->metric, VALUES(c->name), c->contested != NULL);
}

static void put_stopped(const struct scraping *to)
{
	FOR_EACH_CONFIG (c, &to->o->world.objects) {
		bool is_stopped = false;

		FOR_EACH_UNIT (u, &c->own)
			is_stopped |= u->progress.obstacle || u->stopped || u->mistake || u->conflict;
		metric_put(to->out, to->metric, VALUES(c->title), is_stopped);
	}
}

/* Reads the stored status, so that all replicas agree with each other and with kubectl. */
static void put_rollout(const struct scraping *to)
{
	FOR_EACH_CONFIG (c, &to->o->world.objects) {
		const char *reason = text_at(find_condition(c->status, CONDITION_ROLLOUT), "reason");

		if (*reason)
			metric_put(to->out, to->metric, VALUES(c->title, reason), 1);
	}
}

static void put_fields_hidden(const struct scraping *to)
{
	HASH_FOR_EACH (const struct config, c, to->o->world.configs)
		metric_put(to->out, to->metric, VALUES(c->name), c->hidden || c->unstorable);
}

/* Entries of one network share its name, and their supplies are added up. With once_per_range,
 * those with the same ranges count once. */
static void put_supply(const struct scraping *to, const struct unit *u, const struct supply *first,
	double (*value)(const struct supply *s), bool once_per_range)
{
	cleanup_ip_set struct ip_set counted = {};
	bool is_first = true;
	double sum = 0;

	FOR_EACH_SUPPLY (s, &u->supplies) {
		if (s->is_v6 != first->is_v6 || !str_equal(s->pool, first->pool))
			continue;
		if (is_first && s != first)
			return;
		is_first = false;
		if (!once_per_range || ip_set_count_common(&counted, &s->ranges) == 0)
			sum += value(s);
		ip_set_add(&counted, &s->ranges);
	}
	metric_put(to->out, to->metric, VALUES(u->config->title, first->pool, first->is_v6 ? "ipv6" : "ipv4"), sum);
}

static void put_supplies(const struct scraping *to, double (*value)(const struct supply *s), bool once_per_range)
{
	FOR_EACH_SUPPLY (s, &to->o->world.supplies)
		if (to->o->world.ledger.is_usable)
			put_supply(to, s->piece->unit, s, value, once_per_range);
}

static double free_of(const struct supply *s)
{
	return (double)s->n_free;
}

static double retired_of(const struct supply *s)
{
	return (double)s->n_retired;
}

static double short_of(const struct supply *s)
{
	return (double)s->n_short;
}

#define FOR_EACH_NETWORK(config, network, to) \
	JSON_FOR_EACH_MEMBER (config, network##_list, (to)->networks) \
		JSON_FOR_EACH (network, network##_list)

static void put_network_nodes(const struct scraping *to)
{
	static const char *const states[] = {"selected", "offering"};

	FOR_EACH_NETWORK (config, network, to)
		for (size_t i = 0; i < ARRAY_SIZE(states); i++)
			metric_put(to->out, to->metric, VALUES(config, text_at(network, "name"), states[i]),
				json_number_value(json_object_get(json_object_get(network, "nodes"), states[i])));
}

static void put_family(const struct scraping *to, const char *config, const char *network, const json_t *counts)
{
	static const char *const states[] = {"used", "free", "held", "reserved"};
	const char *family = str_equal(text_at(counts, "family"), "IPv6") ? "ipv6" : "ipv4";

	for (size_t i = 0; i < ARRAY_SIZE(states); i++)
		metric_put(to->out, to->metric, VALUES(config, network, family, states[i]),
			json_number_value(json_object_get(counts, states[i])));
}

static void put_network_addresses(const struct scraping *to)
{
	FOR_EACH_NETWORK (config, network, to)
		JSON_FOR_EACH (counts, json_object_get(network, "addresses"))
			put_family(to, config, text_at(network, "name"), counts);
}

static void put_network_waiting(const struct scraping *to)
{
	FOR_EACH_NETWORK (config, network, to)
		metric_put(to->out, to->metric, VALUES(config, text_at(network, "name")),
			json_number_value(json_object_get(network, "podsWaiting")));
}

static void put_writes(const struct scraping *to)
{
	static const char *const names[TARGETS] = {"nodeconfig", "clusterconfig_status", "addresses", "network", "deviceclass"};

	for (int i = 0; i < TARGETS; i++) {
		const struct writer_count *count = &to->o->writer.counts[i];

		metric_put(to->out, to->metric, VALUES(names[i], "ok"), (double)count->succeeded);
		metric_put(to->out, to->metric, VALUES(names[i], "error"), (double)count->failed);
	}
}

static void put_rows(struct scraping *to, const struct process_figures *process)
{
	const struct {
		struct metric metric;
		void (*put)(const struct scraping *to);
		double (*of_supply)(const struct supply *s); /* or a sample for each supply */
		bool once_per_range;
		double value; /* with neither: the only sample */
	} rows[] = {
		{{"netclaim_operator_leader", METRIC_GAUGE, {}, "Whether this operator is the one that writes."},
			.value = election_holds(&to->o->election)},
		{{"netclaim_operator_synced", METRIC_GAUGE, {}, "Whether all nodes and configurations are known."},
			.value = world_is_synced(&to->o->world)},
		{{"netclaim_operator_nodes", METRIC_GAUGE, {"config", "state"}, "Nodes of a ClusterConfig."}, .put = put_nodes},
		{{"netclaim_operator_conflicting", METRIC_GAUGE, {"config"},
			 "Whether a ClusterConfig applies to no node, because an older one has one of its nodes."},
			.put = put_conflicting},
		{{"netclaim_operator_stopped", METRIC_GAUGE, {"config"},
			 "Whether no further node gets a change of a ClusterConfig or Network, because it has a mistake or a node does not run it."},
			.put = put_stopped},
		{{"netclaim_operator_rollout", METRIC_GAUGE, {"config", "reason"},
			 "The reason of the condition RolledOut of a ClusterConfig or Network; always 1."},
			.put = put_rollout},
		{{"netclaim_operator_fields_hidden", METRIC_GAUGE, {"config"},
			 "Whether the CRDs lack fields that a ClusterConfig uses."},
			.put = put_fields_hidden},
		{{"netclaim_operator_addresses_free", METRIC_GAUGE, {"config", "pool", "family"},
			 "Addresses of an address pool that no node has."},
			.of_supply = free_of, .once_per_range = true},
		{{"netclaim_operator_addresses_retired", METRIC_GAUGE, {"config", "pool", "family"},
			 "Addresses of an address pool that are in no node's part, and that pods may still have."},
			.of_supply = retired_of, .once_per_range = true},
		{{"netclaim_operator_addresses_exhausted_nodes", METRIC_GAUGE, {"config", "pool", "family"},
			 "Nodes that lack addresses of an address pool, which has none left."},
			.of_supply = short_of},
		{{"netclaim_operator_network_nodes", METRIC_GAUGE, {"config", "network", "state"},
			 "Nodes that a network selects, and those of them that offer it."},
			.put = put_network_nodes},
		{{"netclaim_operator_network_addresses", METRIC_GAUGE, {"config", "network", "family", "state"},
			 "Addresses in the ranges of a network."},
			.put = put_network_addresses},
		{{"netclaim_operator_network_pods_waiting", METRIC_GAUGE, {"config", "network"},
			 "Pods that wait on their nodes for an address of a network, from a range that the operator divides."},
			.put = put_network_waiting},
		{{"netclaim_operator_writes_total", METRIC_COUNTER, {"object", "result"},
			 "Writes to the API server that have ended."},
			.put = put_writes},
		{{"process_cpu_seconds_total", METRIC_COUNTER, {}, "Processor time of operatord, of user and system."},
			.value = process->cpu_seconds},
		{{"process_resident_memory_bytes", METRIC_GAUGE, {}, "Resident memory of operatord."}, .value = process->resident_bytes},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		to->metric = &rows[i].metric;
		metric_put_head(to->out, to->metric);
		if (rows[i].put)
			rows[i].put(to);
		else if (rows[i].of_supply)
			put_supplies(to, rows[i].of_supply, rows[i].once_per_range);
		else
			metric_put(to->out, to->metric, NULL, rows[i].value);
	}
	to->metric = NULL;
}

void scrape(void *ctx, const struct process_figures *process, struct buf *out)
{
	json_auto_t *networks = json_object();
	struct scraping to = {.o = ctx, .out = out, .networks = networks};

	FOR_EACH_CONFIG (c, &to.o->world.objects)
		(void)json_object_set_new(networks, c->title, network_status_list(&to.o->world, c));
	put_rows(&to, process);
}
