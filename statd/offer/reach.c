/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/offer/reach.h"

#include <inttypes.h>

#include "common/base/hash.h"
#include "common/record/json_member.h"
#include "statd/addresses/pool_subnets.h"
#include "statd/claims/failure.h"
#include "statd/offer/router_trial.h"

static constexpr unsigned N_TRIES = 5;   /* before a router counts as silent */
static constexpr size_t MAX_ROUTERS = 2; /* of one trial */
static constexpr uint64_t AGAIN_MS = 15000;
/* A trial also fails while a daemon restarts, or the manager takes a change. */
static constexpr unsigned MAX_FAILURES = 5;
static constexpr uint64_t AFTER_FAILURE_MS = 1000;

struct reach {
	UT_hash_handle hh; /* by network */
	struct statd *s;
	char *network, *way;
	struct strlist routers;
	bool is_proven,
		is_new_way; /* a trial has succeeded; the last such one took another way */
	size_t n_pods, n_cut_off;
	enum trial_result result; /* of the last trial by this way that could ask */
	unsigned n_failures;      /* trials in a row that could not */
	bool is_due;
	struct router_trial *trial;
	struct retry again;
};

static void reach_free(struct statd *s, struct reach *r)
{
	HASH_DEL(s->reaches, r);
	router_trial_cancel(r->trial);
	(void)retry_cancel(&s->goals.retries, &r->again);
	strlist_fini(&r->routers);
	free(r->network);
	free(r->way);
	free(r);
}

void reach_close(struct statd *s)
{
	while (s->reaches)
		reach_free(s, s->reaches);
	strlist_fini(&s->untried_networks);
}

/* --- the verdicts ------------------------------------------------------------------------- */

static bool is_lost(const struct reach *r)
{
	if (r->is_new_way)
		return false;
	if (r->is_proven && r->n_failures < MAX_FAILURES)
		return r->result == TRIAL_SILENT;
	return r->n_pods > 0 && r->n_cut_off == r->n_pods;
}

bool reach_is_lost(const struct statd *s, const char *network)
{
	const struct reach *r = HASH_GET(s->reaches, network);

	return r && (is_lost(r) || (r->is_new_way && r->result == TRIAL_SILENT));
}

bool reach_awaits_trial(const struct statd *s)
{
	for (const struct reach *r = s->reaches; r; r = r->hh.next)
		if (r->is_new_way && r->result == TRIAL_NONE &&
			(r->trial || r->again.is_waiting) && r->n_failures < MAX_FAILURES)
			return true;
	return false;
}

char *reach_describe_mistake(const struct statd *s, const char *network)
{
	const struct reach *r = HASH_GET(s->reaches, network);

	if (!r || !r->is_new_way || r->result != TRIAL_SILENT)
		return nullptr;
	return xasprintf(
		"%s has answered before, but does not answer by %s. Check the parent and the VLAN",
		r->routers.v[0], r->way);
}

/* --- trials ------------------------------------------------------------------------------- */

static bool is_router_of(const struct known_router *entry, const char *network)
{
	return entry->is_router.v && !entry->vlan.v && !entry->replaces &&
	       str_equal(entry->pool, network);
}

static void on_trial_done(void *ctx, enum trial_result result)
{
	struct reach *r = ctx;
	struct statd *s = r->s;

	r->trial = nullptr;
	r->n_failures = result == TRIAL_NONE ? r->n_failures + 1 : 0;
	r->result = result == TRIAL_NONE ? r->result : result;
	LIST_FOR_EACH (struct known_router, entry, &s->watch.known.entries)
		if (result == TRIAL_HEARD && is_router_of(entry, r->network))
			str_replace(&entry->heard_by, r->way);
	if (result == TRIAL_NONE && r->n_failures < MAX_FAILURES)
		retry_in(&s->goals.retries, &r->again, AFTER_FAILURE_MS);
	else if (result != TRIAL_HEARD && r->is_proven)
		retry_in(&s->goals.retries, &r->again, AGAIN_MS);
	reach_review(s);
	config_status_changed(&s->cluster.status);
}

static void on_again(struct retry *again)
{
	struct reach *r = container_of(again, struct reach, again);

	r->is_due = true;
	reach_review(r->s);
}

static void start_trial(struct reach *r, const struct network *network)
{
	if (!r->is_due || r->trial || !router_trial_is_possible(network))
		return;
	(void)retry_cancel(&r->s->goals.retries, &r->again);
	r->trial = router_trial_start(r->s, network, &r->routers,
		r->result == TRIAL_SILENT ? 1 : N_TRIES, on_trial_done, r);
	r->is_due = !r->trial;
}

/* --- the inputs --------------------------------------------------------------------------- */

/* The caller frees the text. */
static char *way_of(const struct network *network)
{
	const char *parent =
		network->parent ? network->parent : "the interface of the default route";

	return network->vlan.v ? xasprintf("VLAN %" PRId64 " of %.64s", network->vlan.v, parent)
			       : xasprintf("%.64s", parent);
}

/* A network that gets another subnet has left its routers. Returns the way of their last successful trial, or NULL. */
static const char *list_routers(
	const struct statd *s, const struct pool *pool, struct strlist *to)
{
	const struct address_pool *addresses =
		address_pool_named_in(&s->config.spec.address_pools, pool->parameters);
	const char *heard_by = nullptr;

	LIST_FOR_EACH (const struct known_router, entry, &s->watch.known.entries) {
		struct ip_prefix address;

		if (!is_router_of(entry, pool->name) || to->n == MAX_ROUTERS)
			continue;
		address = ip_prefix_from(entry->address);
		if (addresses && address_pool_has_ranges(addresses) &&
			!pool_subnet_of(addresses, &address).bits)
			continue;
		strlist_add(to, entry->address);
		heard_by = heard_by ? heard_by : entry->heard_by;
	}
	return heard_by;
}

/* So a restart of statd does not offer the network before its first trial has ended. */
static bool is_reported_as_lost(const struct statd *s, const char *network)
{
	const json_t *networks =
		json_object_get(find_condition(s->cluster.object.status, CONDITION_OFFERED),
			CONDITION_NETWORKS);

	return json_is_true(
		json_object_get(json_find_by(networks, "name", network), NETWORK_ROUTER_LOST));
}

static struct reach *reach_new(struct statd *s, const struct network *network, const char *way,
	bool is_same_way, bool was_lost)
{
	struct reach *r = NEW(struct reach, .s = s, .network = xstrdup(network->name),
		.way = xstrdup(way), .result = was_lost ? TRIAL_SILENT : TRIAL_NONE,
		.is_due = was_lost || !is_same_way, .again.run = on_again);

	HASH_ADD_KEYPTR(hh, s->reaches, r->network, strlen(r->network), r);
	return r;
}

static void take_network(struct statd *s, const struct network *network)
{
	const struct pool *pool = pool_find(&s->config.spec.pools, network->name);
	struct reach *r = HASH_GET(s->reaches, network->name);
	cleanup_strlist struct strlist routers = {};
	const char *heard_by = list_routers(s, pool, &routers);
	const bool is_watched = routers.n > 0 && (!pool->watch.set || pool->watch.v);
	const bool is_first = !r;
	cleanup_free char *way = is_watched ? way_of(network) : nullptr;

	if (r && (!str_equal(r->way, way) || !strlist_has_same(&r->routers, &routers)))
		reach_free(s, take_ptr(r));
	if (!is_watched)
		return;
	if (!r) {
		r = reach_new(s, network, way, str_equal(heard_by, way),
			is_first && str_equal(heard_by, way) &&
				is_reported_as_lost(s, network->name));
		strlist_add_all(&r->routers, &routers);
	}
	r->is_proven = heard_by && router_trial_is_possible(network);
	r->is_new_way = r->is_proven && !str_equal(heard_by, way);
}

/* A trial is due when the first pod loses its router, and when a pod has it again. */
static void count_pods(struct reach *r)
{
	const size_t before = r->n_cut_off;

	r->n_pods = r->n_cut_off = 0;
	FOR_EACH_ALLOC_ROW (row, &r->s->tables)
		if (str_equal(row->logical_pool, r->network) && row_has_running_pod(row)) {
			r->n_pods++;
			r->n_cut_off += router_problem_of(row) != nullptr;
		}
	r->is_due |= r->is_proven && (r->result == TRIAL_SILENT ? r->n_cut_off < before
								: r->n_cut_off > before);
}

static bool has_verdict(const struct reach *r, const char *verdict)
{
	return str_equal(text_at(r->s->cluster.object.silent, r->network), verdict);
}

/* The networks of a VF pool share their devices, so none of them is withdrawn. */
static bool must_withdraw(const struct reach *r, const struct network *network)
{
	return is_lost(r) && has_verdict(r, SILENT_WITHDRAW) &&
	       str_equal(network_published_name(network), network->name);
}

static bool must_hold_pods(const struct reach *r)
{
	return r->is_new_way && r->n_failures < MAX_FAILURES && !has_verdict(r, SILENT_SERVE);
}

static void set_held(struct statd *s, struct strlist *networks)
{
	if (!strlist_has_all(networks, &s->untried_networks))
		retries_wake(&s->goals.retries, WAKE_DEVICE);
	strlist_fini(&s->untried_networks);
	s->untried_networks = *networks;
}

void reach_review(struct statd *s)
{
	const bool is_on = s->cluster.object.is_operators && s->options->watch_interval_ms > 0;
	cleanup_strlist struct strlist withdrawn = {};
	struct strlist held = {};

	if (!s->ready || s->stopping)
		return;
	HASH_FOR_EACH (struct reach, r, s->reaches)
		if (!is_on || !LIST_FIND(&s->config.spec.networks, name, r->network))
			reach_free(s, r);
	for (size_t i = 0; is_on && i < s->config.spec.networks.n; i++) {
		const struct network *network = &s->config.spec.networks.v[i];
		struct reach *r;

		take_network(s, network);
		r = HASH_GET(s->reaches, network->name);
		if (!r)
			continue;
		count_pods(r);
		/* Until then the devices may be those of the earlier way. */
		if (s->n_configuring == 0 && !s->examples.is_due)
			start_trial(r, network);
		if (must_withdraw(r, network))
			strlist_add(&withdrawn, network->name);
		if (must_hold_pods(r))
			strlist_add(&held, network->name);
	}
	set_held(s, &held);
	publisher_withdraw(&s->publisher, &withdrawn);
}
