/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/status/network_status.h"

#include "operatord/division/usage.h"

#define MAX_NAMED_NODES 5
#define MAX_COUNT                                                                              \
	((UINT64_C(1) << 53) - 1) /* the largest that every reader of JSON keeps exact */

/* One network while it is counted. */
struct census {
	size_t n_selected, n_offering;
	json_int_t n_waiting;
	const struct row *lacking[MAX_NAMED_NODES]; /* the first by name */
	const struct row *ambiguous; /* the first node by name that two entries select */
	struct ip_set ranges;
	struct strlist problems;
};

/* --- nodes -------------------------------------------------------------------------------- */

/* NULL if the node offers the network. */
static const char *why_not_offered(const struct row *row, const char *network)
{
	const json_t *state = json_object_get(row->status.networks, network);

	if (row_absence(row))
		return row_absence(row);
	if (state)
		return json_string_value(state);
	if (!row->has_spec && !row_is_current(row))
		return "waits for the rollout";
	return report_is_success(row->report) && row->report != REPORT_LACKS_NETWORK ? NULL
	       : row->message ? row->message
			      : "has not applied the configuration";
}

static void add_lacking(struct census *n, const struct row *row)
{
	for (size_t i = 0; i < MAX_NAMED_NODES && row; i++) {
		const struct row *displaced = n->lacking[i];

		if (displaced && strcmp(displaced->name, row->name) < 0)
			continue;
		n->lacking[i] = row;
		row = displaced;
	}
}

/* A node that reports only subnets counts as one pod. */
static json_int_t count_waiting(
	const struct row *row, const struct network_entry *entry, const struct ip_set *ranges)
{
	if (row->status.waiting)
		return json_integer_value(
			json_object_get(row->status.waiting, entry->address_pool));
	return ip_set_count_common(&row->status.wants, ranges) > 0;
}

static void count_node(struct census *n, const struct row *row, size_t entry_index)
{
	const struct network_entry *entry = &row->owner->spec.entries[entry_index];

	if (!row->variant->has_entry[entry_index]) {
		if (network_entry_selects(entry, &row->labels))
			n->ambiguous = row_first_by_name(n->ambiguous, row);
		return;
	}
	n->n_selected++;
	if (why_not_offered(row, entry->name))
		add_lacking(n, row);
	else
		n->n_offering++;
	if (!row_absence(row))
		n->n_waiting += count_waiting(row, entry, &n->ranges);
}

static json_t *encode_nodes(const struct census *n, const char *network)
{
	json_t *lacking = n->lacking[0] ? json_array() : NULL;

	for (size_t i = 0; i < MAX_NAMED_NODES && n->lacking[i]; i++)
		(void)json_array_append_new(
			lacking, json_pack("{ss ss}", "node", n->lacking[i]->name, "reason",
					 why_not_offered(n->lacking[i], network)));
	return json_pack("{sI sI so*}", "selected", (json_int_t)n->n_selected, "offering",
		(json_int_t)n->n_offering, "notOffering", lacking);
}

/* --- addresses ---------------------------------------------------------------------------- */

static void add_ranges(
	struct census *n, const struct node_spec *spec, const struct network_entry *entry)
{
	ARRAY_FOR_EACH (const struct supply, supply, spec->supplies, spec->n_supplies) {
		if (!str_equal(supply->pool, entry->address_pool))
			continue;
		ip_set_add(&n->ranges, &supply->ranges);
		if (supply->shortage)
			strlist_add_once(&n->problems, supply->shortage);
	}
}

static json_int_t capped(uint64_t count)
{
	return (json_int_t)MIN(count, MAX_COUNT);
}

/* NULL if the network has no ranges that the operator divides. */
static json_t *encode_addresses(const struct world *w, struct census *n)
{
	json_t *families = n->ranges.n > 0 && w->ledger.is_usable ? json_array() : NULL;

	for (int is_v6 = 0; families && is_v6 < 2; is_v6++) {
		cleanup_ip_set struct ip_set ranges = ip_set_of_family(&n->ranges, is_v6);
		cleanup_buf struct buf holder = BUF_INIT;
		struct usage u;

		if (ranges.n == 0)
			continue;
		u = usage_of(w, &ranges);
		(void)json_array_append_new(families,
			json_pack("{ss sI sI sI sI sI}", "family", is_v6 ? "IPv6" : "IPv4",
				"total", capped(u.total), "used", capped(u.used), "free",
				capped(u.free), "held", capped(u.held), "reserved",
				capped(u.reserved)));
		if (u.held == 0 || n->problems.n > 0) /* a shortage names the holder already */
			continue;
		usage_describe_holder(&u, &holder);
		strlist_printf(&n->problems, "addresses are %s", holder.data);
	}
	return families;
}

/* --- networks ----------------------------------------------------------------------------- */

static json_t *network_status(const struct world *w, const struct config *c, size_t first)
{
	const char *name = c->spec.entries[first].name;
	json_t *addresses, *problems;
	struct census n = {0};

	for (size_t i = first; i < c->spec.n_entries; i++) {
		if (c->spec.entries[i].first != first)
			continue;
		add_ranges(&n, &c->spec, &c->spec.entries[i]);
		for (const struct row *row = c->rows; row; row = row->next_of_owner)
			count_node(&n, row, i);
	}
	addresses = encode_addresses(w, &n);
	if (n.ambiguous)
		strlist_printf(&n.problems,
			"several entries select node %s, which gets the first one; make their nodeSelectors exclude each other",
			n.ambiguous->name);
	if (n.n_selected == 0)
		strlist_add(&n.problems,
			"no node is selected; compare the nodeSelector with 'kubectl get nodes --show-labels'");
	if (c->spec.nodes_via_eth0 && w->hosts.problem)
		strlist_add(&n.problems, w->hosts.problem);
	problems = n.problems.n > 0 ? json_array() : NULL;
	for (size_t i = 0; i < n.problems.n; i++)
		(void)json_array_append_new(problems, json_string(n.problems.v[i]));
	ip_set_fini(&n.ranges);
	strlist_fini(&n.problems);
	return json_pack("{ss so so* sI so*}", "name", name, "nodes", encode_nodes(&n, name),
		"addresses", addresses, "podsWaiting", n.n_waiting, "problems", problems);
}

json_t *network_status_list(const struct world *w, const struct config *c)
{
	json_t *list = json_array();

	for (size_t i = 0; i < c->spec.n_entries; i++)
		if (c->spec.entries[i].first == i)
			(void)json_array_append_new(list, network_status(w, c, i));
	return list;
}
