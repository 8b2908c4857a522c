/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The division of ranges, in a cluster that is simulated here: an API server that stores what the operator
 * decides, and nodes that give addresses to pods from the NodeConfig that they have seen last. A second operator
 * gets the same events and always divides everything. Both must have the same results.
 */
#include <check.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "common/kube/objects/network_addresses.h"
#include "common/record/address_range.h"
#include "common/record/json_member.h"
#include "operatord/division/division.h"
#include "operatord/writes/ledger_plan.h"
#include "operatord/status/rollout.h"
#include "operatord/world/cells.h"
#include "tests/unit/unit.h"

#define N_NODES 12
#define HOLD_S  1000

static struct node {
	char name[16];
	bool exists, is_selected;
	const char *ready; /* the status of that condition; NULL: it has none */
	bool is_tainted;
	unsigned pool;  /* from which its next pods get addresses; see pool_name() */
	json_t *spec;   /* of its NodeConfig; NULL: there is none */
	json_t *status; /* NULL: none */
	int generation;
	struct ip_set stored;       /* the ranges of spec */
	struct ip_set ranges, pods; /* on the machine */
	struct ip_set addresses;    /* in the status of its Node */
	bool is_older;              /* its release does not report pods that wait */
	bool pod_waits;
	unsigned n_waiting; /* beside that one; with any, the node reports their number */
} nodes[N_NODES];

static struct {
	struct world w, whole;
	json_t *spec; /* of the ClusterConfig */
	char *ledger;
	unsigned version, n_divisions, n_partial;
	int64_t now_s;
	bool drops_subnets; /* the definition of the NodeConfig is older */
} t;

/* --- the API server ----------------------------------------------------------------------- */

static void tell(enum source source, bool exists, const char *name, json_t *object)
{
	json_t *metadata = json_object_get(object, "metadata");

	(void)json_object_set_new(metadata, "name", json_string(name));
	(void)json_object_set_new(metadata, "resourceVersion", json_sprintf("%u", ++t.version));
	world_event(&t.w, source, exists ? KUBE_MODIFIED : KUBE_DELETED, object);
	world_event(&t.whole, source, exists ? KUBE_MODIFIED : KUBE_DELETED, object);
	json_decref(object);
}

static json_t *status_of_node(const struct node *n)
{
	json_t *list = json_pack("[{ss ss}]", "type", "Hostname", "address", "10.0.0.1");
	char text[IP_TEXT_SIZE];

	for (size_t i = 0; i < n->addresses.n; i++)
		for (struct ip ip = n->addresses.v[i].first;
			ip_compare(ip, n->addresses.v[i].last) <= 0; ip = ip_after(ip, 1))
			(void)json_array_append_new(
				list, json_pack("{ss ss}", "type",
					      i % 2 ? "ExternalIP" : "InternalIP", "address",
					      ip_format(ip, text)));
	return json_pack("{so so*}", "addresses", list, "conditions",
		n->ready ? json_pack("[{ss ss}]", "type", "Ready", "status", n->ready) : NULL);
}

static void tell_node(const struct node *n)
{
	tell(SOURCE_NODES, n->exists, n->name,
		json_pack("{s{s{ss}} s{s[{ss}]} so}", "metadata", "labels", "selected",
			n->is_selected ? "yes" : "no", "spec", "taints", "key",
			n->is_tainted ? "node.kubernetes.io/out-of-service" : "other", "status",
			status_of_node(n)));
}

static void tell_object(const struct node *n)
{
	tell(SOURCE_OBJECTS, n->spec != NULL, n->name,
		json_pack("{s{si} sO* sO*}", "metadata", "generation", n->generation, "spec",
			n->spec, "status", n->status));
}

static void tell_ledger(void)
{
	tell(SOURCE_LEDGER, t.ledger != NULL, LEDGER_NAME,
		json_pack("{s{} s{ss*}}", "metadata", "data", LEDGER_KEY, t.ledger));
}

static void tell_config(void)
{
	static int generation;

	tell(SOURCE_CONFIGS, true, "all",
		json_pack("{s{si} s{s{s{ss}} sO}}", "metadata", "generation", ++generation,
			"spec", "nodeSelector", "matchLabels", "selected", "yes", "spec",
			t.spec));
}

/* A new operator, which knows nothing but what the server has. */
static void restart(void)
{
	world_fini(&t.w);
	world_fini(&t.whole);
	t.w = t.whole = (struct world){};
	tell_config();
	tell_ledger();
	world_synced(&t.w, SOURCE_LEDGER, "0");
	world_synced(&t.whole, SOURCE_LEDGER, "0");
	for (size_t i = 0; i < N_NODES; i++) {
		tell_node(&nodes[i]);
		tell_object(&nodes[i]);
	}
}

static void configure(const char *first, const char *last, int per_node)
{
	json_decref(t.spec);
	t.spec = json_pack("{s[{ss s[{ss ss ss ss}] so*}]}", "addressPools", "name", "net",
		"ranges", "subnet", "10.0.0.0/16", "gateway", "10.0.0.5", "rangeStart", first,
		"rangeEnd", last, "addressesPerNode", per_node ? json_integer(per_node) : NULL);
	tell_config();
}

/* Takes the spec. */
static void store(struct node *n, json_t *spec)
{
	json_decref(n->spec);
	n->spec = spec;
	ip_set_fini(&n->stored);
	n->stored = address_ranges_of_spec(spec);
	n->generation = spec ? n->generation + 1 : 0;
	if (!spec)
		json_decref(take_ptr(n->status));
	tell_object(n);
}

/* --- the operator ------------------------------------------------------------------------- */

static void send_ledger(void)
{
	free(t.ledger);
	t.ledger = ledger_plan_head(&t.w, true);
	world_remember_strays(&t.w);
	world_remember_strays(&t.whole);
}

static void write_ledger(void)
{
	send_ledger();
	tell_ledger();
}

static bool write_object(struct node *n)
{
	struct row *row;

	HASH_FIND_STR(t.w.rows, n->name, row);
	if (!row || row->step == STEP_NONE ||
		(row->step == STEP_ADDRESSES && !row->lacks_part)) /* only annotations */
		return false;
	if (row->step != STEP_WITHDRAW && row->step != STEP_DELETE)
		store(n, row_next_spec(row));
	else
		store(n, row->step == STEP_WITHDRAW ? json_object() : NULL);
	return true;
}

static void assert_same_draft(const struct row *own, const struct row *whole)
{
	cleanup_buf struct buf text = BUF_INIT;

	if (holding_equal(&own->draft, &whole->draft) && own->has_draft == whole->has_draft &&
		str_equal(own->wanted_shortages, whole->wanted_shortages))
		return;
	ledger_put(&text, own->name, &own->draft);
	ledger_put(&text, "whole division", &whole->draft);
	ck_abort_msg("not the result of a whole division: %.1900s", text.data);
}

static void assert_same_counts(const struct supply *own, const struct supply *whole)
{
	if (own->n_short != whole->n_short || own->n_free != whole->n_free ||
		own->n_retired != whole->n_retired ||
		!str_equal(own->shortage, whole->shortage))
		ck_abort_msg("pool %s does not have the counts of a whole division", own->pool);
}

static void assert_same_results(void)
{
	FOR_EACH_NODE (row, &t.w)
		assert_same_draft(row, world_row(&t.whole, row->name));
	for (size_t i = 0; i < t.w.supplies.n; i++)
		assert_same_counts(t.w.supplies.v[i], t.whole.supplies.v[i]);
}

static bool has_left_out_a_supply(void)
{
	FOR_EACH_SUPPLY (s, &t.w.supplies)
		if (!s->is_due)
			return true;
	return false;
}

/* What a division leaves out would have changed nothing. Only a draft that waits for the ledger may be of older reports. */
static void divide(void)
{
	const bool is_left_out = division_is_current(&t.w, t.now_s);
	const int64_t next_s = division_decide(&t.w, HOLD_S, t.now_s);

	t.n_divisions += !is_left_out || t.w.ledger.is_due;
	t.n_partial += !is_left_out && has_left_out_a_supply();
	world_plan(&t.whole);
	if (is_left_out && t.w.ledger.is_due)
		return;
	t.whole.divided.is_current = false;
	if (next_s > division_decide(&t.whole, HOLD_S, t.now_s))
		ck_abort_msg("a whole division would be repeated earlier");
	assert_same_results();
}

/* One decision, of whose writes each is made with this chance. Returns whether any was made. */
static bool decide(long percent)
{
	const struct rollout_limits limits = {.max_busy = N_NODES, .deadline_ms = UINT32_MAX};
	bool has_written = false;

	world_plan(&t.w);
	divide();
	(void)rollout_decide(&t.w, &limits, now_ms());
	if (t.w.ledger.is_due && random() % 100 < percent) {
		write_ledger();
		return true;
	}
	for (size_t i = 0; i < N_NODES; i++)
		if (random() % 100 < percent)
			has_written |= write_object(&nodes[i]);
	return has_written;
}

/* --- the nodes ---------------------------------------------------------------------------- */

/* Pool 0 is that of configure(). The others are those of configure_pools(). */
static const char *pool_name(unsigned pool)
{
	return (const char *const[]){"net", "dual", "low", "high", "even", "spaced"}[pool];
}

static const char *pool_subnet(unsigned pool)
{
	return (const char *const[]){"10.0.0.0/16", "10.1.0.0/16", "10.2.0.0/16", "10.2.0.0/16",
		"10.3.0.0/16", "10.4.0.0/16"}[pool];
}

static json_t *addresses_condition(const struct node *n)
{
	const unsigned count = n->pod_waits + n->n_waiting;

	return json_pack("{ss ss so* so*}", "type", CONDITION_ADDRESSES, "status",
		count ? "False" : "True", CONDITION_SUBNETS,
		count && !t.drops_subnets ? json_pack("[s]", pool_subnet(n->pool)) : NULL,
		CONDITION_WAITING,
		n->n_waiting ? json_pack("{si}", pool_name(n->pool), count) : NULL);
}

/* The node sees its NodeConfig, and reports. */
static void sync_node(struct node *n)
{
	json_t *in_use = json_array();
	char text[IP_SPAN_TEXT_SIZE];

	ip_set_fini(&n->ranges);
	ip_set_add(&n->ranges, &n->stored);
	for (size_t i = 0; i < n->pods.n; i++)
		(void)json_array_append_new(
			in_use, json_string(ip_span_format(&n->pods.v[i], text)));
	json_decref(take_ptr(n->status));
	if (n->spec)
		n->status = json_pack("{si sO s[{ss ss} {ss ss}]}", "observedGeneration",
			n->generation, STATUS_IN_USE, in_use, "conditions", "type", "Accepted",
			"status", "True", "type", "Applied", "status", "True");
	if (n->spec && !n->is_older)
		(void)json_array_append_new(
			json_object_get(n->status, "conditions"), addresses_condition(n));
	json_decref(in_use);
	tell_object(n);
}

static struct ip_set unused_of(const struct node *n)
{
	struct ip_set unused = {};

	ip_set_add(&unused, &n->ranges);
	ip_set_remove(&unused, &n->pods);
	return unused;
}

static bool start_pod(struct node *n)
{
	cleanup_ip_set struct ip_set unused = unused_of(n);
	cleanup_ip_set struct ip_set address = ip_set_take(&unused, 1, 1);

	ip_set_add(&n->pods, &address);
	n->pod_waits = address.n == 0;
	return address.n > 0;
}

static void end_pod(struct node *n)
{
	struct ip_span address;

	if (n->pods.n == 0)
		return;
	address = n->pods.v[(size_t)random() % n->pods.n];
	address.first = address.last;
	ip_set_remove(&n->pods, &(struct ip_set){&address, 1});
}

static void set_node(struct node *n, bool exists, bool is_selected)
{
	n->exists = exists;
	n->is_selected = is_selected;
	tell_node(n);
}

/* Gives the Node count addresses, the first of which is 10.0.0.first. */
static void set_addresses(struct node *n, unsigned first, unsigned step, unsigned count)
{
	struct ip base;

	ck_assert(ip_parse("10.0.0.0", &base));
	ip_set_fini(&n->addresses);
	for (unsigned i = 0; i < count; i++) {
		const struct ip ip = ip_after(base, first + i * step);

		ip_set_append(&n->addresses, (struct ip_span){ip, ip});
	}
	ip_set_sort(&n->addresses);
	tell_node(n);
}

static void settle(void)
{
	for (int i = 0; i < 200; i++) {
		for (size_t k = 0; k < N_NODES; k++)
			if (nodes[k].exists)
				sync_node(&nodes[k]);
		if (!decide(100))
			return;
	}
	ck_abort_msg("the operator does not stop writing: %s", t.ledger);
}

/* Of pods, NodeConfigs, and what the machines have seen of those. */
static void assert_disjoint(void)
{
	cleanup_ip_set struct ip_set all = {};
	uint64_t n = 0;

	for (size_t i = 0; i < N_NODES; i++) {
		cleanup_ip_set struct ip_set own = {};

		ip_set_add(&own, &nodes[i].stored);
		ip_set_add(&own, &nodes[i].ranges);
		ip_set_add(&own, &nodes[i].pods);
		n += ip_set_count(&own);
		ip_set_add(&all, &own);
	}
	if (ip_set_count(&all) != n)
		ck_abort_msg("two nodes have an address: %s", t.ledger);
}

static void assert_no_address_of_a_node(void)
{
	for (size_t i = 0; i < N_NODES; i++) {
		cleanup_ip_set struct ip_set part = address_ranges_of_spec(nodes[i].spec);

		for (size_t k = 0; k < N_NODES; k++) {
			cleanup_ip_set struct ip_set both =
				ip_set_common(&part, &nodes[k].addresses);

			if (nodes[k].exists && both.n > 0)
				ck_abort_msg("n%zu has an address of n%zu: %s", i, k, t.ledger);
		}
	}
}

static const struct supply *supply(void)
{
	return t.w.supplies.v[0];
}

static void set_up(void)
{
	for (size_t i = 0; i < N_NODES; i++)
		(void)snprintf(nodes[i].name, sizeof(nodes[i].name), "n%zu", i);
	t.now_s = 1000000;
	configure("10.0.0.1", "10.0.0.200", 0);
	restart();
}

static void tear_down(void)
{
	for (size_t i = 0; i < N_NODES; i++) {
		json_decref(nodes[i].spec);
		json_decref(nodes[i].status);
		ip_set_fini(&nodes[i].stored);
		ip_set_fini(&nodes[i].ranges);
		ip_set_fini(&nodes[i].pods);
		ip_set_fini(&nodes[i].addresses);
	}
	world_fini(&t.w);
	world_fini(&t.whole);
	json_decref(t.spec);
	free(t.ledger);
	memset(nodes, 0, sizeof(nodes));
	memset(&t, 0, sizeof(t));
}

static void add_nodes(size_t n)
{
	for (size_t i = 0; i < n; i++)
		set_node(&nodes[i], true, true);
	settle();
}

/* Returns how many have started. A pod that finds no address tries once more, and then waits. */
static unsigned start_pods(struct node *n, unsigned most)
{
	unsigned started = 0;

	for (; started < most; started++) {
		if (!start_pod(n)) {
			settle();
			if (!start_pod(n))
				break;
		}
		settle();
	}
	return started;
}

/* Lets the waiting pods of all nodes take addresses. Returns how often they had to. */
static unsigned serve_bursts(void)
{
	for (unsigned rounds = 0; rounds < 50; rounds++) {
		bool any = false;

		for (size_t i = 0; i < N_NODES; i++)
			any |= nodes[i].n_waiting > 0;
		if (!any)
			return rounds;
		settle();
		assert_disjoint();
		for (struct node *n = nodes; n < nodes + N_NODES; n++) {
			while (n->n_waiting > 0 && start_pod(n))
				n->n_waiting--;
			n->pod_waits = false;
		}
	}
	return UINT_MAX;
}

/* --- tests -------------------------------------------------------------------------------- */

START_TEST(one_node_can_use_the_whole_range)
{
	t.drops_subnets = _i;
	add_nodes(4);
	ck_assert_uint_eq(start_pods(&nodes[0], 1000), 199);
	ck_assert_uint_eq(supply()->n_short, 4);
	ck_assert_str_eq(supply()->short_node, "n0");
	ip_set_fini(&nodes[0].pods);
	nodes[0].pod_waits = false;
	settle();
	ck_assert_uint_eq(supply()->n_short, 0);
	ck_assert_uint_eq(start_pods(&nodes[1], 1000), 199);
	assert_disjoint();
}
END_TEST

/* The last address of the range, and the pods that start at once on each of the first nodes. */
static const struct {
	const char *last;
	unsigned n_pods, n_busy;
} bursts[] = {{"10.0.0.12", 11, 1}, {"10.0.0.52", 51, 1}, {"10.0.0.52", 17, 3},
	{"10.0.0.241", 20, N_NODES}, {"10.0.9.1", 200, 2}};

START_TEST(burst_gets_its_addresses_in_one_round)
{
	configure("10.0.0.1", bursts[_i].last, 0);
	add_nodes(N_NODES);
	for (size_t i = 0; i < bursts[_i].n_busy; i++)
		nodes[i].n_waiting = bursts[_i].n_pods;
	ck_assert_uint_eq(serve_bursts(), 1);
}
END_TEST

/* Each node holds every second address of its part, so the free ones are in more spans than a part can have. */
START_TEST(burst_in_a_scattered_range)
{
	configure("10.0.0.1", "10.0.0.201", 0);
	add_nodes(2);
	ck_assert_uint_eq(start_pods(&nodes[1], 1000), 200);
	nodes[1].pod_waits = false;
	set_addresses(&nodes[N_NODES - 1], 1, 2, 101);
	ip_set_remove(&nodes[1].pods, &nodes[N_NODES - 1].addresses);
	nodes[0].n_waiting = 100;
	ck_assert_uint_le(serve_bursts(), 100 / 24 + 1);
}
END_TEST

START_TEST(node_that_lies_about_its_pods_takes_few_addresses)
{
	configure("10.0.0.1", "10.0.255.254", 0);
	add_nodes(2);
	nodes[0].n_waiting = 60000;
	settle();
	ck_assert_uint_le(ip_set_count(&nodes[0].ranges), 2 * 256);
}
END_TEST

START_TEST(pods_in_a_part_with_room_need_no_division)
{
	add_nodes(3);
	t.n_divisions = 0;
	ck_assert_uint_eq(start_pods(&nodes[1], 11), 11);
	end_pod(&nodes[1]);
	settle();
	ck_assert_uint_eq(t.n_divisions, 0);
	ck_assert_uint_eq(start_pods(&nodes[1], 2), 2);
	ck_assert_uint_eq(ip_set_count(&nodes[1].ranges), 2 * 16);
}
END_TEST

START_TEST(older_nodes_keep_their_last_address)
{
	for (size_t i = 0; i < 4; i++)
		nodes[i].is_older = i != 1;
	add_nodes(4);
	/* it cannot say that its pod waits, so the others keep one each */
	ck_assert_uint_eq(start_pods(&nodes[0], 1000), 199 - 3);
	ck_assert_uint_eq(supply()->n_short, 1);
	ck_assert_str_eq(supply()->short_node, "n0");
	ip_set_fini(&nodes[0].pods);
	settle();
	ck_assert_uint_eq(supply()->n_short, 0);
	ck_assert_uint_eq(start_pods(&nodes[1], 1000), 199 - 3);
	assert_disjoint();
}
END_TEST

START_TEST(last_address_moves_only_for_a_pod_that_waits)
{
	configure("10.0.0.1", "10.0.0.1", 0);
	add_nodes(1);
	add_nodes(3);
	ck_assert_uint_eq(nodes[0].ranges.n, 1);
	ck_assert_uint_eq(supply()->n_short, 0);
	nodes[1].pod_waits = true;
	settle();
	ck_assert_uint_eq(nodes[1].ranges.n, 1);

	nodes[0].pod_waits = nodes[2].pod_waits =
		true; /* before the first pod has tried again */
	t.now_s += HOLD_S;
	settle();
	ck_assert_uint_eq(nodes[1].ranges.n, 1);
	ck_assert_uint_eq(supply()->n_short, 2);

	nodes[1].pod_waits = nodes[2].pod_waits = false;
	settle();
	ck_assert(start_pod(&nodes[0]));
	settle();
	ck_assert_uint_eq(supply()->n_short, 3); /* no pod waits, but the next one would */
}
END_TEST

START_TEST(pod_that_waits_in_another_subnet_takes_nothing)
{
	(void)json_object_set_new(t.spec, "addressPools",
		json_pack("[{ss s[{ss ss}]}]", "name", "other", "ranges", "subnet",
			"10.1.0.0/16", "rangeEnd", "10.1.0.1"));
	tell_config();
	add_nodes(1);
	add_nodes(2);
	ck_assert_uint_eq(start_pods(&nodes[1], 1), 0);
}
END_TEST

START_TEST(last_address_goes_to_another_configuration)
{
	configure("10.0.0.1", "10.0.0.1", 0);
	tell(SOURCE_CONFIGS, true, "rest",
		json_pack("{s{} s{s{s{ss}} sO}}", "metadata", "spec", "nodeSelector",
			"matchLabels", "selected", "no", "spec", t.spec));
	set_node(&nodes[0], true, _i);
	settle();
	set_node(&nodes[1], true, !_i);
	settle();
	ck_assert_uint_eq(start_pods(&nodes[1], 2), 1);
}
END_TEST

START_TEST(two_nodes_with_one_family_each)
{
	(void)json_object_set_new(t.spec, "addressPools",
		json_pack("[{ss s[{ss ss} {ss ss}]}]", "name", "net", "ranges", "subnet",
			"10.0.0.0/16", "rangeEnd", "10.0.0.1", "subnet", "fd00::/64",
			"rangeEnd", "fd00::1"));
	t.ledger = xstrdup("{\"version\": 1, \"nodes\": {\"n0\": {\"part\": [\"10.0.0.1\"]}, "
			   "\"n1\": {\"part\": [\"fd00::1\"]}}}");
	nodes[0].pod_waits = nodes[1].pod_waits = true;
	restart();
	add_nodes(2);
	ck_assert_uint_eq(nodes[0].ranges.n, 2);
}
END_TEST

START_TEST(part_is_stable)
{
	cleanup_ip_set struct ip_set before = {};

	add_nodes(3);
	ip_set_add(&before, &nodes[1].ranges);
	ck_assert_uint_eq(ip_set_count(&before), 199 / 4 / 3);
	restart();
	ck_assert(!decide(100));
	add_nodes(N_NODES);
	configure("10.0.0.1", "10.0.9.200", 0);
	settle();
	store(&nodes[1], NULL);
	settle();
	free(take_ptr(t.ledger));
	tell_ledger();
	settle();
	set_node(&nodes[1], false, true);
	settle();
	add_nodes(N_NODES);
	ck_assert(ip_set_equal(&before, &nodes[1].ranges));
}
END_TEST

/* Whether the node has pods, and after how long the next node gets its addresses. */
static const struct {
	bool has_pod;
	int64_t after_s;
} holds[] = {{false, 60}, {true, HOLD_S}};

START_TEST(deleted_node_keeps_its_addresses_for_a_while)
{
	configure("10.0.0.1", "10.0.0.4", 4);
	add_nodes(1);
	(void)start_pods(&nodes[0], holds[_i].has_pod);
	add_nodes(2);
	set_node(&nodes[0], false, true);
	settle();
	restart();
	t.now_s += holds[_i].after_s - 1;
	settle();
	ck_assert_uint_eq(nodes[1].ranges.n, 0);
	ck_assert_uint_eq(supply()->n_retired, 4);
	t.now_s++;
	settle();
	ck_assert_uint_eq(ip_set_count(&nodes[1].ranges), 4);
}
END_TEST

START_TEST(node_that_is_no_longer_selected_keeps_what_its_pods_have)
{
	configure("10.0.0.1", "10.0.0.4", 4);
	add_nodes(1);
	(void)start_pods(&nodes[0], 1);
	set_node(&nodes[0], true, false);
	set_node(&nodes[1], true, true);
	t.now_s += 100 * HOLD_S;
	settle();
	ck_assert_uint_eq(ip_set_count(&nodes[1].ranges), 3);
	ck_assert_ptr_nonnull(nodes[0].spec);
	assert_disjoint();
	end_pod(&nodes[0]);
	settle();
	ck_assert_uint_eq(ip_set_count(&nodes[1].ranges), 4);
	ck_assert_ptr_null(nodes[0].spec);
}
END_TEST

/* Release 0.2.0 has given each node the whole range. Its nodes report only after the division. */
START_TEST(pods_from_before_the_division_keep_their_addresses)
{
	for (size_t i = 0; i < 3; i++) {
		set_node(&nodes[i], true, true);
		store(&nodes[i], json_incref(t.spec));
		ip_set_append(&nodes[i].pods, (struct ip_span){});
		ck_assert(
			ip_span_parse((const char *[]){"10.0.0.1", "10.0.0.2", "10.0.0.40"}[i],
				&nodes[i].pods.v[0]));
	}
	while (decide(100))
		;
	settle();
	assert_disjoint();
	for (size_t i = 0; i < 3; i++)
		ck_assert_uint_eq(start_pods(&nodes[i], 40), 40);
	assert_disjoint();
}
END_TEST

START_TEST(node_that_lies_takes_little_from_the_others)
{
	configure("10.0.0.1", "10.0.255.254", 1000);
	add_nodes(3);
	ip_set_append(&nodes[0].pods, (struct ip_span){});
	ck_assert(ip_span_parse("10.0.0.1-10.0.255.254", &nodes[0].pods.v[0]));
	settle();
	ck_assert_uint_le(supply()->n_retired, 256);
	ck_assert_uint_eq(ip_set_count(&nodes[1].ranges), 1000);
}
END_TEST

static void report_pods(struct node *n, const char *span)
{
	ip_set_fini(&n->pods);
	ip_set_append(&n->pods, (struct ip_span){});
	ck_assert(ip_span_parse(span, &n->pods.v[0]));
	sync_node(n);
}

/* Each report has other addresses, and comes before the earlier ones are released. In the second run it also
 * comes while the ledger is being written. */
START_TEST(node_that_changes_its_lies_takes_no_more)
{
	configure("10.0.0.1", "10.0.255.254", 1000);
	add_nodes(3);
	for (int i = 100; i < 104; i++) {
		cleanup_free char *span = xasprintf("10.0.%d.0-10.0.%d.255", i, i);

		report_pods(&nodes[0], span);
		(void)decide(0);
		send_ledger();
		if (_i == 1) {
			report_pods(&nodes[0], "10.0.200.0-10.0.200.255");
			(void)decide(0);
		}
		tell_ledger();
		while (decide(100))
			;
		ck_assert_uint_eq(supply()->n_retired, 256);
	}
	report_pods(&nodes[0], "10.0.210.1");
	t.now_s += HOLD_S;
	settle();
	ck_assert_uint_eq(supply()->n_retired, 1);
}
END_TEST

/* The part shrinks by 500 addresses, which pods have in the second run. */
START_TEST(retired_part_does_not_count_as_stray_addresses)
{
	struct ip stray;

	configure("10.0.0.1", "10.0.255.254", 1000);
	add_nodes(1);
	if (_i == 1)
		ip_set_add(&nodes[0].pods, &nodes[0].ranges);
	sync_node(&nodes[0]);
	configure("10.0.0.1", "10.0.255.254", 500);
	while (decide(100))
		;
	ck_assert_uint_eq(supply()->n_retired, 500);
	ck_assert(ip_parse("10.0.100.1", &stray));
	ip_set_add(&nodes[0].pods, &(struct ip_set){&(struct ip_span){stray, stray}, 1});
	nodes[0].generation--; /* the node has not seen its new part yet */
	sync_node(&nodes[0]);
	nodes[0].generation++;
	tell_object(&nodes[0]);
	while (decide(100))
		;
	ck_assert_uint_eq(supply()->n_retired, 501);
}
END_TEST

START_TEST(damaged_ledger_changes_nothing)
{
	add_nodes(2);
	free(t.ledger);
	t.ledger =
		xstrdup("{\"version\": 1, \"nodes\": {\"n0\": {\"part\": [\"10.0.0.9-1\"]}}}");
	tell_ledger();
	set_node(&nodes[2], true, true);
	ck_assert(!decide(100));
	ck_assert_ptr_nonnull(
		strstr(world_ledger_problem(&t.w), "parts.json: nodes.n0: part and"));
}
END_TEST

START_TEST(address_of_a_node_leaves_a_part)
{
	configure("10.0.0.1", "10.0.0.20", 4);
	add_nodes(1);
	(void)start_pods(&nodes[0], 1);
	set_node(&nodes[1], true, false);
	set_addresses(&nodes[1], 1, 2, 2); /* the pod has the first one */
	settle();
	assert_no_address_of_a_node();
	ck_assert_uint_eq(ip_set_count(&nodes[0].ranges), 4);
	ck_assert_uint_eq(supply()->n_retired, 1);
	ck_assert_uint_eq(supply()->n_free, 19 - 4 - 2);
	restart();
	ck_assert(!decide(100));
	end_pod(&nodes[0]);
	set_node(&nodes[1], false, false);
	settle();
	ck_assert_uint_eq(supply()->n_free, 19 - 4);
}
END_TEST

/* Every second address up to 10.0.0.120 is that of a Node. */
static void scatter_nodes(void)
{
	set_node(&nodes[N_NODES - 1], true, false);
	set_addresses(&nodes[N_NODES - 1], 2, 2, 60);
}

START_TEST(part_grows_between_nodes)
{
	scatter_nodes();
	add_nodes(1);
	ck_assert_uint_eq(ip_set_count(&nodes[0].ranges), (199 - 60) / 4);
	ck_assert_uint_eq(start_pods(&nodes[0], 1000), 199 - 60);
	assert_no_address_of_a_node();
}
END_TEST

START_TEST(fixed_parts_between_nodes)
{
	scatter_nodes();
	configure("10.0.0.1", "10.0.0.120", 20);
	add_nodes(2);
	ck_assert_uint_eq(ip_set_count(&nodes[0].ranges), 20);
	ck_assert_uint_eq(ip_set_count(&nodes[1].ranges), 20);
	json_decref(take_ptr(nodes[0].status));
	restart();
	ck_assert(!decide(100));

	configure("10.0.0.1", "10.0.0.120", 28); /* more spans than a part can have */
	settle();
	ck_assert_uint_eq(supply()->n_short, 2);
	configure("10.0.0.1", "10.0.0.200", 28);
	settle();
	ck_assert_uint_eq(supply()->n_short, 0);
	ck_assert_uint_eq(ip_set_count(&nodes[0].ranges), 28);
	assert_no_address_of_a_node();
	assert_disjoint();
}
END_TEST

/* Release 0.2.0 does not report its addresses, and accepts 8 ranges of each family. */
START_TEST(node_that_does_not_report_gets_few_spans)
{
	cleanup_ip_set struct ip_set part = {};

	scatter_nodes();
	configure("10.0.0.1", "10.0.0.130", 20);
	set_node(&nodes[0], true, true);
	while (decide(100))
		;
	part = address_ranges_of_spec(nodes[0].spec);
	ck_assert_uint_eq(part.n, 8);
	ck_assert_uint_eq(ip_set_count(&part), 10 + 7);
}
END_TEST

START_TEST(node_with_many_addresses_withholds_few)
{
	set_node(&nodes[0], true, false);
	set_addresses(&nodes[0], 6, 1, 1000);
	settle();
	ck_assert_uint_eq(supply()->n_free, 199 - 64);
}
END_TEST

/* The machines of deleted nodes are switched off meanwhile. */
static void pass_time(long seconds)
{
	for (size_t i = 0; i < N_NODES; i++)
		if (!nodes[i].exists) {
			ip_set_fini(&nodes[i].pods);
			ip_set_fini(&nodes[i].ranges);
		}
	t.now_s += seconds;
}

static void random_event(struct node *n)
{
	static const char *const ends[] = {"10.0.0.20", "10.0.0.60", "10.0.0.200"};
	const long event = random() % 100;

	if (event < 35) {
		if (n->exists && n->spec)
			(void)start_pod(n);
	} else if (event < 47) {
		end_pod(n);
	} else if (event < 50) {
		n->pod_waits = false;
		n->n_waiting = random() % 3 || t.drops_subnets ? 0 : (unsigned)random() % 9;
	} else if (event < 82) {
		if (n->exists)
			sync_node(n);
	} else if (event < 85) {
		set_addresses(n, 1 + (unsigned)random() % 60, 1 + (unsigned)random() % 4,
			(unsigned)random() % 4);
	} else if (event < 92) {
		set_node(n, true, random() % 4 > 0);
	} else if (event < 94) {
		set_node(n, false, true);
	} else if (event < 95) {
		configure(random() % 2 ? "10.0.0.1" : "10.0.0.10", ends[random() % 3],
			random() % 3 ? 0 : (int)(1 + random() % 9));
	} else if (event < 96) {
		store(n, NULL);
	} else if (event < 98) {
		restart();
	} else {
		pass_time(random() % (2 * HOLD_S));
		(void)decide(100);
	}
}

/* Whether a retired address is free only after a while, because the generation of its node's
 * NodeConfig has begun anew. The operator waits for that address, and takes no other. */
static bool is_release_delayed(void)
{
	for (const struct row *row = t.w.rows; row; row = row->hh.next)
		if (row->is_node && row->holding.retired.n > 0 &&
			row->holding.until_s > t.now_s &&
			row->generation <= row->holding.generation) {
			cleanup_ip_set struct ip_set unused =
				ip_set_common(&row->holding.retired, &supply()->ranges);

			ip_set_remove(&unused, &row->status.in_use);
			if (unused.n > 0)
				return true;
		}
	return false;
}

/* No pod waits while a node that reports none has an unused address. */
static void assert_no_pod_waits_in_vain(void)
{
	bool pod_waits = false, has_unused = false;

	for (size_t i = 0; i < N_NODES && !supply()->per_node; i++) {
		const struct node *n = &nodes[i];
		cleanup_ip_set struct ip_set unused = unused_of(n);

		if (!n->exists || !n->is_selected || n->is_older)
			continue;
		pod_waits |= n->pod_waits + n->n_waiting > ip_set_count(&unused);
		has_unused |= n->pod_waits + n->n_waiting < ip_set_count(&unused);
	}
	if (pod_waits && has_unused && !is_release_delayed())
		ck_abort_msg("a pod waits beside an unused address: %s", t.ledger);
}

/* Four seeds have each kind of range and of node. Sanitizers make each several times as long. */
#ifdef NETCLAIM_SANITIZED
#define SEEDS 4
#else
#define SEEDS 8
#endif

START_TEST(random_events)
{
	srandom((unsigned)_i);
	t.drops_subnets = _i % 4 == 3;
	nodes[0].is_older = nodes[1].is_older = _i % 2;
	configure("10.0.0.1", _i % 3 ? "10.0.0.20" : "10.0.0.200", 0);
	for (int step = 0; step < 1500; step++) {
		random_event(&nodes[random() % N_NODES]);
		(void)decide(50);
		assert_disjoint();
		if (step % 100 == 0) {
			settle();
			assert_no_address_of_a_node();
			assert_no_pod_waits_in_vain();
		}
	}
	/* nothing is lost */
	for (size_t i = 0; i < N_NODES; i++) {
		ip_set_fini(&nodes[i].pods);
		nodes[i].n_waiting = 0;
		set_node(&nodes[i], true, true);
	}
	configure("10.0.0.1", "10.0.0.200", 0);
	settle();
	t.now_s += HOLD_S;
	settle();
	ck_assert_uint_eq(supply()->n_retired, 0);
	ck_assert_uint_eq(supply()->n_short, 0);
}
END_TEST

/* --- several pools ------------------------------------------------------------------------ */

#define N_POOLS 6

static json_t *range_of(const char *subnet, const char *prefix, int first, int count)
{
	return json_pack("{ss so so}", "subnet", subnet, "rangeStart",
		json_sprintf("%s%d", prefix, first), "rangeEnd",
		json_sprintf("%s%d", prefix, first + count - 1));
}

/* A pool with two families, two pools that overlap, one with addressesPerNode, and one in its own address space.
 * Each range is small with this chance. */
static void configure_pools(long percent)
{
	static const char *const prefixes[N_POOLS] = {
		"10.0.0.", "10.1.0.", "10.2.0.", "10.2.0.", "10.3.0.", "10.4.0."};
	json_t *pools = json_array();

	for (unsigned i = 0; i < N_POOLS; i++)
		(void)json_array_append_new(
			pools, json_pack("{ss s[o o*] so* ss*}", "name", pool_name(i), "ranges",
				       range_of(pool_subnet(i), prefixes[i], i == 3 ? 20 : 10,
					       random() % 100 < percent ? 24 : 200),
				       i == 1 ? range_of("fd00::/64", "fd00::", 10,
							random() % 100 < percent ? 10 : 60)
					      : NULL,
				       "addressesPerNode", i == 4 ? json_integer(3) : NULL,
				       "addressSpace", i == 5 ? "other" : NULL));
	json_decref(t.spec);
	t.spec = json_pack("{so}", "addressPools", pools);
	tell_config();
}

/* Takes an address of each family, or waits. */
static void start_pod_in_pool(struct node *n)
{
	json_auto_t *spec = json_pack("{s[O*]}", "addressPools",
		json_find_by(
			json_object_get(n->spec, "addressPools"), "name", pool_name(n->pool)));
	cleanup_ip_set struct ip_set ranges = address_ranges_of_spec(spec),
				     unused = unused_of(n);
	cleanup_ip_set struct ip_set usable = ip_set_common(&ranges, &unused), own = {};

	for (int is_v6 = 0; is_v6 <= (n->pool == 1); is_v6++) {
		cleanup_ip_set struct ip_set family = ip_set_of_family(&usable, is_v6);
		cleanup_ip_set struct ip_set address = ip_set_take(&family, 1, 1);

		n->pod_waits = address.n == 0;
		if (n->pod_waits)
			return;
		ip_set_add(&own, &address);
	}
	ip_set_add(&n->pods, &own);
}

/* Events after which everything is divided. */
static void random_rare_event(struct node *n, long percent)
{
	switch (random() % 8) {
	case 0: configure_pools(percent); break;
	case 1:
		set_addresses(n, 10 + (unsigned)random() % 30, 1, (unsigned)random() % 3);
		break;
	case 2: set_node(n, random() % 2, false); break;
	case 3: store(n, NULL); break;
	case 4: restart(); break;
	case 5:
		n->ready = random() % 2 ? "False" : "Unknown";
		n->is_tainted = random() % 3 == 0;
		if (n->is_tainted) {
			ip_set_fini(&n->pods);
			ip_set_fini(&n->ranges);
		}
		tell_node(n);
		break;
	default: pass_time(random() % 40); break;
	}
}

static void random_event_in_pools(struct node *n, long percent)
{
	const long event = random() % 100;

	if (event < 2) {
		random_rare_event(n, percent);
	} else if (!n->exists || !n->is_selected || n->ready) {
		if (event >= 90) {
			n->ready = NULL;
			set_node(n, true, true);
		}
	} else if (event < 35) {
		n->pool = (unsigned)random() % N_POOLS;
		for (long i = random() % 3; i >= 0; i--)
			start_pod_in_pool(n);
	} else if (event < 55) {
		for (long i = random() % 8; i >= 0; i--)
			end_pod(n);
	} else if (event < 65) {
		n->pod_waits = false;
		n->n_waiting = random() % 4 || t.drops_subnets ? 0 : (unsigned)random() % 9;
	}
	if (n->exists && !(n->ready && n->is_tainted) && random() % 3 > 0)
		sync_node(n);
}

/* divide() compares each result with that of a whole division. */
START_TEST(random_events_in_several_pools)
{
	const long percent = _i % 4 * 20;

	srandom((unsigned)_i);
	t.drops_subnets = _i % 5 == 3;
	nodes[0].is_older = _i % 2;
	configure_pools(percent);
	add_nodes(N_NODES);
	for (int step = 0; step < 600; step++) {
		for (long i = random() % 3; i >= 0; i--)
			random_event_in_pools(&nodes[random() % N_NODES], percent);
		(void)decide(50);
		assert_disjoint();
	}
	ck_assert_uint_gt(t.n_partial, 0);
}
END_TEST

START_TEST(report_divides_only_its_own_pool)
{
	configure_pools(0);
	add_nodes(3);
	nodes[0].pool = 1;
	while (!nodes[0].pod_waits)
		start_pod_in_pool(&nodes[0]);
	sync_node(&nodes[0]);
	(void)decide(0);
	ck_assert(t.w.ledger.is_due);
	FOR_EACH_SUPPLY (s, &t.w.supplies)
		ck_assert_int_eq(s->is_due, str_equal(s->pool, "dual"));
}
END_TEST

START_TEST(range_that_the_ledger_lacks_is_adopted)
{
	json_t *spec;

	configure_pools(0);
	add_nodes(3);
	spec = json_deep_copy(nodes[0].spec);
	(void)json_array_append_new(
		json_object_get(
			json_array_get(json_object_get(spec, "addressPools"), 0), "ranges"),
		range_of(pool_subnet(0), "10.0.0.", 200, 5));
	store(&nodes[0], spec);
	(void)decide(0);
	ck_assert_uint_eq(supply()->n_retired, 5);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("division");
	TCase *tests = tcase_create("division"), *pools = tcase_create("pools");
	const char *seeds = getenv("NETCLAIM_SEEDS");

	tcase_add_checked_fixture(tests, set_up, tear_down);
	tcase_add_loop_test(tests, one_node_can_use_the_whole_range, 0, 2);
	tcase_add_loop_test(
		tests, burst_gets_its_addresses_in_one_round, 0, ARRAY_SIZE(bursts));
	tcase_add_test(tests, burst_in_a_scattered_range);
	tcase_add_test(tests, node_that_lies_about_its_pods_takes_few_addresses);
	tcase_add_test(tests, pods_in_a_part_with_room_need_no_division);
	tcase_add_test(tests, older_nodes_keep_their_last_address);
	tcase_add_test(tests, last_address_moves_only_for_a_pod_that_waits);
	tcase_add_test(tests, pod_that_waits_in_another_subnet_takes_nothing);
	tcase_add_loop_test(tests, last_address_goes_to_another_configuration, 0, 2);
	tcase_add_test(tests, two_nodes_with_one_family_each);
	tcase_add_test(tests, part_is_stable);
	tcase_add_loop_test(
		tests, deleted_node_keeps_its_addresses_for_a_while, 0, ARRAY_SIZE(holds));
	tcase_add_test(tests, node_that_is_no_longer_selected_keeps_what_its_pods_have);
	tcase_add_test(tests, pods_from_before_the_division_keep_their_addresses);
	tcase_add_test(tests, node_that_lies_takes_little_from_the_others);
	tcase_add_loop_test(tests, node_that_changes_its_lies_takes_no_more, 0, 2);
	tcase_add_loop_test(tests, retired_part_does_not_count_as_stray_addresses, 0, 2);
	tcase_add_test(tests, damaged_ledger_changes_nothing);
	tcase_add_test(tests, address_of_a_node_leaves_a_part);
	tcase_add_test(tests, part_grows_between_nodes);
	tcase_add_test(tests, fixed_parts_between_nodes);
	tcase_add_test(tests, node_that_does_not_report_gets_few_spans);
	tcase_add_test(tests, node_with_many_addresses_withholds_few);
	tcase_add_loop_test(
		tests, random_events, 0, seeds ? (int)strtol(seeds, NULL, 10) : SEEDS);
	tcase_add_checked_fixture(pools, set_up, tear_down);
	tcase_add_loop_test(pools, random_events_in_several_pools, 0,
		seeds ? (int)strtol(seeds, NULL, 10) : SEEDS / 2);
	tcase_add_test(pools, report_divides_only_its_own_pool);
	tcase_add_test(pools, range_that_the_ledger_lacks_is_adopted);
	suite_add_tcase(suite, tests);
	suite_add_tcase(suite, pools);
	return unit_run(suite);
}
