/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/offer/examples.h"

#include "common/base/log.h"
#include "statd/example/example_pod.h"
#include "statd/offer/reach.h"

#define FIRST_PAUSE_MS 5000
#define LAST_PAUSE_MS  600000

static struct rpc_conn *conn_for_example(void *ctx, const struct manager_type *manager)
{
	const struct statd *s = ctx;
	const enum peer_role role = manager ? peer_role_of_manager(manager->name) : PEER_NETNSD;

	return peer_conn(&s->peers, role);
}

static struct example_node node_of(const struct statd *s)
{
	return (struct example_node){
		s->loop, &s->config, &s->tables, conn_for_example, (void *)(uintptr_t)s};
}

static void free_results(struct examples_of_node *e)
{
	LIST_FOR_EACH (struct network_example, result, &e->results) {
		free(result->name);
		free(result->problem);
	}
	free(take_ptr(e->results.v));
	e->results.n = 0;
}

/* --- one example after the other ---------------------------------------------------------- */

static void try_next_example(struct statd *s);

static void on_example_done(void *ctx, const struct example_outcome *outcome)
{
	const char *why = outcome->why;
	struct statd *s = ctx;
	struct network_example *result = &s->examples.results.v[s->examples.at++];

	s->examples.running = NULL;
	result->result = outcome->result;
	if (outcome->result == EXAMPLE_UNKNOWN)
		LOG(DEBUG, FIELDS(F("network", result->name), F("err", why)),
			"the example pod cannot be tried now");
	else if (why && !str_equal(why, result->problem))
		LOG(WARN, NO_FIELDS, "network %s: %s", result->name, why);
	if (outcome->result != EXAMPLE_UNKNOWN)
		str_replace(&result->problem, why);
	try_next_example(s);
}

static void end_round(struct statd *s)
{
	struct examples_of_node *e = &s->examples;
	bool is_settled = true;

	e->is_due = false;
	LIST_FOR_EACH (const struct network_example, result, &e->results)
		is_settled &= !result->inputs || result->result == EXAMPLE_STARTS;
	e->pause_ms = is_settled ? 0 : MIN(MAX(e->pause_ms * 2, FIRST_PAUSE_MS), LAST_PAUSE_MS);
	if (!is_settled)
		retry_in(&s->goals.retries, &e->retry, e->pause_ms);
	reach_review(s);
	config_status_changed(&s->cluster.status);
}

/* The results have the order of the networks, because a change of those cancels the round. */
static void try_next_example(struct statd *s)
{
	struct examples_of_node *e = &s->examples;
	const struct example_node node = node_of(s);

	for (; e->at < e->results.n; e->at++) {
		const struct network *network = &s->config.spec.networks.v[e->at];
		struct network_example *result = &e->results.v[e->at];
		const uint64_t inputs = example_pod_inputs(&node, network->name);

		if (inputs != result->inputs) {
			free(take_ptr(result->problem));
			result->inputs = inputs;
			result->result = EXAMPLE_UNKNOWN;
		}
		if (inputs && result->result != EXAMPLE_STARTS) {
			example_pod_start(
				&node, network->name, on_example_done, s, &e->running);
			return;
		}
	}
	end_round(s);
}

static void begin_round(struct retry *retry)
{
	struct statd *s = container_of(retry, struct statd, examples.retry);
	struct examples_of_node *e = &s->examples, earlier = *e;

	e->results.n = s->config.spec.networks.n;
	e->results.v = xcalloc(e->results.n, sizeof(*e->results.v));
	for (size_t i = 0; i < e->results.n; i++) {
		const char *name = s->config.spec.networks.v[i].name;
		struct network_example *known = LIST_FIND(&earlier.results, name, name);

		if (known) {
			e->results.v[i] = *known;
			known->problem = NULL;
		}
		e->results.v[i].name = xstrdup(name);
	}
	free_results(&earlier);
	e->at = 0;
	try_next_example(s);
}

void examples_update(struct statd *s)
{
	struct examples_of_node *e = &s->examples;

	example_pod_cancel(take_ptr(e->running));
	if (!s->ready || s->stopping || s->config.spec.networks.n + e->results.n == 0)
		return;
	e->is_due = true;
	e->pause_ms = 0;
	e->retry.run = begin_round;
	(void)retry_cancel(&s->goals.retries, &e->retry);
	retry_in(&s->goals.retries, &e->retry, 0);
}

void examples_close(struct statd *s)
{
	example_pod_cancel(take_ptr(s->examples.running));
	free_results(&s->examples);
}

/* --- the results -------------------------------------------------------------------------- */

const char *examples_problem(const struct statd *s, const struct network *network)
{
	const struct network_example *result =
		LIST_FIND(&s->examples.results, name, network->name);
	const struct example_node node = node_of(s);

	return result && result->problem ? result->problem
					 : example_pod_fault(&node, network->name);
}

bool example_has_failed(const struct statd *s, const struct network *network)
{
	const struct network_example *result =
		LIST_FIND(&s->examples.results, name, network->name);

	return result && result->problem;
}

bool examples_have_fault(const struct statd *s)
{
	const struct example_node node = node_of(s);

	LIST_FOR_EACH (const struct network, network, &s->config.spec.networks)
		if (example_pod_fault(&node, network->name))
			return true;
	return false;
}
