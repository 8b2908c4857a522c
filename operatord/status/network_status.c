/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/status/network_status.h"

#include "common/kube/objects/network_health.h"
#include "common/record/json_member.h"
#include "operatord/division/usage.h"
#include "operatord/status/progress.h"
#include "operatord/world/units.h"

#define MAX_NAMED_NODES 5
#define CURE_OF_NODE_OFF                                                                       \
	"let the network select another node, or start the machine and remove its taint node.kubernetes.io/out-of-service"
#define MAX_COUNT                                                                              \
	((UINT64_C(1) << 53) - 1) /* the largest that every reader of JSON keeps exact */

/* One network while it is counted. */
struct census {
	size_t n_selected, n_offering;
	size_t n_off; /* of n_selected: those that are out of service */
	json_int_t n_pods, n_waiting;
	const struct row *lacking[MAX_NAMED_NODES]; /* the first by name */
	const struct row *ambiguous; /* the first node by name that two entries select */
	struct ip_set ranges;
	struct strlist problems;
	struct network_facts facts;
};

/* --- nodes -------------------------------------------------------------------------------- */

/* NULL if the node offers the network. */
static const char *why_not_offered(const struct row *row, const struct unit *u)
{
	const json_t *state = json_object_get(row->status.networks, u->network);
	const size_t at = unit_slot_of(u, row);

	if (at == SIZE_MAX)
		return "is out of service";
	if (row_absence(row))
		return row_absence(row);
	if (state)
		return json_string_value(state);
	if (row->cells[at].level != LEVEL_WANTED || !row->cells[at].has_target)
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
	const struct row *row, const struct piece *entry, const struct ip_set *ranges)
{
	if (row->status.waiting)
		return json_integer_value(
			json_object_get(row->status.waiting, entry->address_pool));
	return ip_set_count_common(&row->status.wants, ranges) > 0;
}

/* Whether the node reports a lack with this code, and with this text in this member. */
static bool has_lack(
	const struct row *row, const char *code, const char *member, const char *text)
{
	json_auto_t *lacks = row->status.lack_codes && strstr(row->status.lack_codes, code)
				     ? json_loads(row->status.lack_codes, 0, NULL)
				     : NULL;

	JSON_FOR_EACH (lack, lacks)
		if (str_equal(text_at(lack, "code"), code) &&
			str_equal(text_at(lack, member), text))
			return true;
	return false;
}

/* The last report of an absent node says nothing about the present. */
static void add_facts(struct network_facts *facts, const struct row *row, const struct unit *u)
{
	const char *problem = why_not_offered(row, u), *network = u->network;

	if (row_absence(row))
		return;
	network_facts_add_failure(
		facts, row->name, json_object_get(row->status.failures, network));
	facts->has_failed_example |= row->report == REPORT_LACKS_NETWORK &&
				     has_lack(row, LACK_NO_POD, "entry", network);
	if (!row->status.lacks || !has_lack(row, LACK_NOT_REGISTERED, "subject", "nrihookd") ||
		(facts->node_without_nri && strcmp(facts->node_without_nri, row->name) < 0))
		return;
	facts->node_without_nri = row->name;
	facts->nri_problem = problem ? problem : row->status.lacks;
}

/* A node that is set back may have a network that the wanted revision takes from it. */
static void count_node(struct census *n, const struct row *row, const struct unit *u)
{
	const size_t at = unit_slot_of(u, row);
	const struct piece *entry = row->wanted->choices[at].piece
					    ? row->wanted->choices[at].piece
					    : row->variant->choices[at].piece;
	size_t n_entries = 0;

	n->n_pods += json_integer_value(json_object_get(row->status.pods, u->network));
	if (!entry)
		return;
	if (u->wanted.pieces.n > 1)
		FOR_EACH_POINTER (struct piece, piece, &u->wanted.pieces)
			n_entries += piece_selects(piece, &row->labels);
	if (n_entries > 1)
		n->ambiguous = row_first_by_name(n->ambiguous, row);
	n->n_selected++;
	add_facts(&n->facts, row, u);
	if (why_not_offered(row, u))
		add_lacking(n, row);
	else
		n->n_offering++;
	if (!row_absence(row))
		n->n_waiting += count_waiting(row, entry, &n->ranges);
}

/* A node that is declared off has no configuration any more, but its labels still select it. */
static void count_nodes_that_are_off(
	struct census *n, const struct world *w, const struct unit *u)
{
	const struct config *c = u->config;

	for (const struct row *row = w->rows; row && !c->invalid && !c->contested;
		row = row->hh.next) {
		if (!row->is_off || !row->is_node || row->owner ||
			!selector_matches(&c->selector, &row->labels) ||
			!revision_select(&u->wanted, &row->labels))
			continue;
		n->n_selected++;
		n->n_off++;
		add_lacking(n, row);
	}
}

static void explain_lack_of_nodes(struct census *n)
{
	if (n->n_selected == 0)
		strlist_add(&n->problems,
			"no node is selected; compare the nodeSelector with 'kubectl get nodes --show-labels'");
	else if (n->n_selected == 1 && n->n_off == 1)
		strlist_printf(&n->problems,
			"its only node, %s, is out of service; " CURE_OF_NODE_OFF,
			n->lacking[0]->name);
	else if (n->n_selected == n->n_off)
		strlist_printf(&n->problems,
			"all of its %zu nodes are out of service; " CURE_OF_NODE_OFF, n->n_off);
}

static json_t *encode_nodes(const struct census *n, const struct unit *u)
{
	json_t *lacking = n->lacking[0] ? json_array() : NULL;

	for (size_t i = 0; i < MAX_NAMED_NODES && n->lacking[i]; i++)
		(void)json_array_append_new(
			lacking, json_pack("{ss ss}", "node", n->lacking[i]->name, "reason",
					 why_not_offered(n->lacking[i], u)));
	return json_pack("{sI sI so*}", "selected", (json_int_t)n->n_selected, "offering",
		(json_int_t)n->n_offering, "notOffering", lacking);
}

/* --- addresses ---------------------------------------------------------------------------- */

/* The counts are of all entries of one name, so a shortage says which of them is full. */
static char *describe_supply(const struct supply *supply)
{
	char span[IP_SPAN_TEXT_SIZE];
	struct ip_span all = {supply->configured.v[0].first,
		supply->configured.v[supply->configured.n - 1].last};

	if (supply->piece->unit->wanted.pieces.n < 2)
		return xstrdup(supply->shortage);
	all.first.space = all.last.space = 0;
	return xasprintf("the entry of node %s, with %s, is full: %s", supply->short_node,
		ip_span_format(&all, span), supply->shortage);
}

/* The address pool may be that of another network, or of a base. */
static void add_ranges(
	struct census *n, const struct world *w, const struct unit *u, const struct revision *r)
{
	FOR_EACH_POINTER (struct piece, entry, &r->pieces)
		FOR_EACH_SUPPLY (
			supply, str_equal(entry->address_pool, u->network) && u->supplies.n > 0
					? &u->supplies
					: &w->supplies) {
			const struct config *other = supply->piece->unit->config;
			cleanup_free char *shortage = NULL;

			if (!str_equal(supply->pool, entry->address_pool) ||
				(other != u->config && !other->is_network &&
					!u->config->is_network))
				continue;
			ip_set_add(&n->ranges, &supply->ranges);
			shortage = supply->shortage ? describe_supply(supply) : NULL;
			if (shortage)
				strlist_add_once(&n->problems, shortage);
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

static bool is_rolling_out(const struct unit *u)
{
	const struct config *c = u->config;

	return !c->invalid && !c->contested && !c->unstorable && !u->progress.obstacle &&
	       !u->mistake && !u->stopped && !rollout_is_complete(u);
}

static void count_served(struct census *n, const struct world *w, const struct unit *u)
{
	add_ranges(n, w, u, &u->wanted);
	if (unit_has_fallback(u))
		add_ranges(n, w, u, &u->good);
	FOR_EACH_NODE_OF (row, w, u)
		count_node(n, row, u);
	count_nodes_that_are_off(n, w, u);
}

static void add_problems(struct census *n, const struct world *w, const struct unit *u)
{
	const struct class *class = class_of_unit(w, u);

	if (n->ambiguous)
		strlist_printf(&n->problems,
			"several entries select node %s, which gets the first one; make their nodeSelectors exclude each other",
			n->ambiguous->name);
	if (u->conflict || u->is_selector_wrong)
		strlist_add(&n->problems, u->conflict ? u->conflict : u->mistake);
	else
		explain_lack_of_nodes(n);
	if (class && class->trouble)
		strlist_add(&n->problems, class->trouble);
	if (u->is_in_use)
		strlist_add(&n->problems, "it is removed when its last pod has ended");
	if (w->hosts.is_wanted && w->hosts.problem)
		strlist_add(&n->problems, w->hosts.problem);
}

json_t *network_status(const struct world *w, const struct unit *u)
{
	struct census n = {.facts.is_rolling_out = is_rolling_out(u)};
	json_t *addresses, *problems, *status;

	if (!u->conflict && !u->is_replaced)
		count_served(&n, w, u);
	addresses = encode_addresses(w, &n);
	add_problems(&n, w, u);
	problems = n.problems.n > 0 ? json_of_strings(&n.problems) : NULL;
	ip_set_fini(&n.ranges);
	strlist_fini(&n.problems);
	status = json_pack("{ss so so* sI sI so*}", "name", u->network, "nodes",
		encode_nodes(&n, u), "addresses", addresses, "pods", n.n_pods, "podsWaiting",
		n.n_waiting, "problems", problems);
	if (n.facts.n_failing_pods > 0)
		(void)json_object_set_new(
			status, "podsFailing", json_integer(n.facts.n_failing_pods));
	(void)json_object_set_new(
		status, STATUS_HEALTH, network_health_judge(status, &n.facts));
	return status;
}

json_t *network_status_list(const struct world *w, const struct config *c)
{
	json_t *list = json_array();

	FOR_EACH_UNIT (u, &c->own)
		if (u->network && !u->is_replaced &&
			(u->wanted.pieces.n > 0 || unit_has_fallback(u)))
			(void)json_array_append_new(list, network_status(w, u));
	return list;
}
