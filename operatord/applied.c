/* SPDX-License-Identifier: Apache-2.0 */
/*
 * This mode watches the NodeConfigs, and the ClusterConfig of --cluster-config. It writes nothing.
 *
 * The NodeConfigs alone cannot show that a ClusterConfig is applied: until a rollout reaches a
 * node, that node reports success for the previous configuration, or refuses it. So the result
 * also waits for the operator's status of the ClusterConfig's current generation.
 *
 * A node that has never reported does not fail the test. The DaemonSet may not run there, and
 * Cilium's CRD has no status. Neither does a node that is not Ready, or that lacks the parent of a
 * network which another node offers, or that the operator no longer configures.
 *
 * The operator judges the networks. A bad one may recover, so the test waits for that, unless no pod of it can start.
 */
#include "operatord/applied.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/kube/objects/network_health.h"
#include "common/record/json_member.h"
#include "operatord/restart_wait.h"
#include "operatord/status/status.h"

#define PAGE_SIZE        100
#define MAX_LISTED_NODES 20 /* for each kind of report */

/* The objects of one watch. */
struct mirror {
	struct applied *applied;
	struct kube_watch *watch;
	json_t *objects; /* by name */
	bool is_synced;
	struct err failure; /* of the last request that failed */
};

struct applied {
	struct operatord *o;
	const char *config_name; /* NULL without --cluster-config */
	struct mirror nodes, configs;
	json_t *withdrawn; /* a set of the names of NodeConfigs with an unconfirmed withdrawal; `nodes` lacks them */
	size_t n_reports[REPORT_REFUSED + 1]; /* nodes by their enum report */
	uv_timer_t deadline;
	bool is_applied; /* success has been printed; later events cannot change it */
	struct restart_wait restart;
};

enum outcome { OUTCOME_OPEN, OUTCOME_APPLIED, OUTCOME_FAILED };

/* --- the result --------------------------------------------------------------------------- */

static const json_t *config_status(const struct applied *a)
{
	return json_at(a->configs.objects, a->config_name, "status");
}

/* The condition RolledOut; NULL until the operator has seen the current generation. */
static const json_t *current_rollout(const struct applied *a)
{
	const json_t *config = json_object_get(a->configs.objects, a->config_name);
	const json_t *status = json_object_get(config, "status");

	if (!json_equal(json_object_get(status, "observedGeneration"),
		    json_object_get(json_object_get(config, "metadata"), "generation")))
		return NULL;
	return find_condition(status, CONDITION_ROLLOUT);
}

/* A member of the ClusterConfig's status.nodes. */
static json_int_t counted_nodes(const struct applied *a, const char *member)
{
	return json_integer_value(json_at(config_status(a), "nodes", member));
}

static size_t count_working(const struct applied *a)
{
	return a->n_reports[REPORT_APPLIED] + a->n_reports[REPORT_NO_ADDRESSES] +
	       a->n_reports[REPORT_LACKS_NETWORK] + a->n_reports[REPORT_CUT_OFF];
}

static json_t *health_of(const struct applied *a, const json_t *network)
{
	return network_health_get(
		network, str_equal(text_at(current_rollout(a), "reason"), "InProgress"));
}

static bool is_working(const json_t *health)
{
	return str_equal(text_at(health, "result"), HEALTH_GOOD) ||
	       str_equal(text_at(health, "result"), HEALTH_WARNING);
}

static enum outcome outcome_of_networks(const struct applied *a)
{
	enum outcome outcome = OUTCOME_APPLIED;

	JSON_FOR_EACH (network, json_object_get(config_status(a), "networks")) {
		json_auto_t *health = health_of(a, network);

		if (str_equal(text_at(health, "reason"), REASON_NO_POD))
			return OUTCOME_FAILED;
		if (!is_working(health))
			outcome = OUTCOME_OPEN;
	}
	return outcome;
}

static enum outcome outcome_of_rollout(const struct applied *a)
{
	static const char *const final[] = {"Stopped", "Conflict", "InvalidNodeSelector"};
	const json_t *rollout = current_rollout(a);

	if (!rollout)
		return OUTCOME_OPEN;
	if (str_is_one_of(text_at(rollout, "reason"), final, ARRAY_SIZE(final)) ||
		counted_nodes(a, "selected") == 0)
		return OUTCOME_FAILED;
	if (str_equal(text_at(rollout, "status"), "True") && count_working(a) > 0)
		return outcome_of_networks(a);
	return OUTCOME_OPEN;
}

static enum outcome outcome_of(const struct applied *a)
{
	const size_t n_failed =
		a->n_reports[REPORT_REFUSED] + a->n_reports[REPORT_LOST_NETWORK];
	const size_t n_open =
		n_failed + a->n_reports[REPORT_PENDING] + a->n_reports[REPORT_LACKS_AS_BEFORE];

	if (!a->nodes.is_synced || !a->configs.is_synced)
		return OUTCOME_OPEN;
	if (a->config_name && outcome_of_rollout(a) != OUTCOME_APPLIED)
		return outcome_of_rollout(a);
	/* After a complete rollout, a refusal may be stale: the watch of NodeConfigs can lag. */
	if (n_failed + a->n_reports[REPORT_CUT_OFF] > 0 && !a->config_name)
		return OUTCOME_FAILED;
	return (json_int_t)n_open > counted_nodes(a, "notReady") ? OUTCOME_OPEN
								 : OUTCOME_APPLIED;
}

/* --- printing ----------------------------------------------------------------------------- */

static void print_object(
	const char *kind, const char *name, const char *state, const char *cause)
{
	cleanup_free char *line =
		xasprintf("%s %s %s%s%s", kind, name, state, *cause ? ": " : "", cause);

	str_sanitize(line);
	(void)puts(line);
}

static void print_number_unlisted(size_t n)
{
	if (n > MAX_LISTED_NODES)
		printf("and %zu more such node%s\n", n - MAX_LISTED_NODES,
			plural(n - MAX_LISTED_NODES));
}

static void print_nodes(const struct applied *a, enum report wanted, const char *state)
{
	size_t n = 0;

	JSON_FOR_EACH_MEMBER (name, object, a->nodes.objects) {
		const json_t *condition = find_condition(json_object_get(object, "status"),
			wanted == REPORT_REFUSED ? "Accepted" : "Applied");

		if (read_report(object, NULL) == wanted && n++ < MAX_LISTED_NODES)
			print_object("node", name, state, text_at(condition, "message"));
	}
	print_number_unlisted(n);
}

static void print_withdrawn(const struct applied *a)
{
	size_t n = 0;

	JSON_FOR_EACH_MEMBER (name, unused, a->withdrawn) {
		cleanup_free char *advice = xasprintf(
			"if netclaim no longer runs there, free its addresses with 'kubectl netclaim release %s'",
			name);

		if (n++ < MAX_LISTED_NODES)
			print_object("node", name,
				"has not confirmed the removal of its networks, and is ignored",
				advice);
	}
	print_number_unlisted(n);
}

static void print_network(const struct applied *a, const json_t *network)
{
	json_auto_t *health = health_of(a, network);
	const char *name = text_at(network, "name"), *message = text_at(health, "message");

	if (!is_working(health))
		print_object("network", name,
			json_integer_value(json_at(network, "nodes", "offering")) == 0
				? "is offered by no node"
				: "fails",
			message);
	else if (*message)
		print_object("network", name, "has a problem", message);
	JSON_FOR_EACH (problem, json_object_get(network, "problems"))
		if (json_is_string(problem) && !str_equal(json_string_value(problem), message))
			print_object(
				"network", name, "has a problem", json_string_value(problem));
}

/* For pools, and for networks that no operator judges. */
static void print_failing_nodes(const struct applied *a)
{
	size_t n = 0;

	JSON_FOR_EACH_MEMBER (name, object, a->nodes.objects) {
		const json_t *condition =
			find_condition(json_object_get(object, "status"), CONDITION_HEALTHY);

		if (condition && n++ < MAX_LISTED_NODES)
			print_object("node", name, "has pods whose network fails",
				text_at(condition, "message"));
	}
	print_number_unlisted(n);
}

static bool has_failing_network(const struct applied *a)
{
	JSON_FOR_EACH (network, json_object_get(config_status(a), "networks"))
		if (json_object_get(network, "podsFailing"))
			return true;
	return false;
}

static void print_rollout(const struct applied *a)
{
	const json_t *rollout = current_rollout(a);
	const char *state = "is rolled out";

	if (!json_object_get(a->configs.objects, a->config_name))
		state = "does not exist";
	else if (!rollout)
		state = "has not been processed: check that the pods of netclaim-operator run";
	else if (str_equal(text_at(rollout, "reason"), "InProgress"))
		state = "is not rolled out, by the last report of netclaim-operator (check that it runs)";
	else if (!str_equal(text_at(rollout, "status"), "True"))
		state = "is not rolled out";
	else if (counted_nodes(a, "selected") == 0)
		state = "selects no node: check its nodeSelector";
	print_object("ClusterConfig", a->config_name, state, text_at(rollout, "message"));
	JSON_FOR_EACH (network, json_object_get(config_status(a), "networks"))
		print_network(a, network);
}

static void print_result(const struct applied *a)
{
	const struct mirror *unread = a->nodes.is_synced ? &a->configs : &a->nodes;

	if (!unread->is_synced) {
		printf("cannot read the configurations: %s\n",
			*unread->failure.message ? unread->failure.message
						 : "the API server has not answered");
		return;
	}
	if (a->config_name)
		print_rollout(a);
	print_nodes(a, REPORT_REFUSED, "refuses its configuration");
	print_nodes(a, REPORT_LOST_NETWORK, "has lost a network");
	print_nodes(a, REPORT_CUT_OFF, "has running pods that are cut off since a change");
	print_nodes(a, REPORT_PENDING, "has not applied its configuration");
	print_nodes(a, REPORT_LACKS_AS_BEFORE, "has not applied its configuration");
	print_nodes(a, REPORT_LACKS_NETWORK,
		"has applied its configuration, but cannot offer every network");
	print_nodes(
		a, REPORT_NO_ADDRESSES, "has applied its configuration, but lacks addresses");
	print_nodes(a, REPORT_NONE,
		"has never reported, and is ignored; netclaim may not run there");
	print_withdrawn(a);
	if (!has_failing_network(a))
		print_failing_nodes(a);
	if (outcome_of(a) != OUTCOME_APPLIED)
		(void)puts(
			has_failing_network(a) &&
					str_equal(text_at(current_rollout(a), "status"), "True")
				? "the configuration is rolled out, but the network of running pods fails"
				: "the configuration is not applied");
	else if (json_object_size(a->nodes.objects) == 0)
		(void)puts("no node has a configuration");
	else
		printf("the configuration is applied on %zu of %zu node%s%s\n",
			count_working(a), json_object_size(a->nodes.objects),
			plural(json_object_size(a->nodes.objects)),
			counted_nodes(a, "notReady") > 0
				? "; a node that is not Ready counts by its last report"
				: "");
}

/* --- watching ----------------------------------------------------------------------------- */

static void stop_watching(void *ctx)
{
	struct applied *a = ctx;

	kube_watch_free(a->nodes.watch);
	kube_watch_free(a->configs.watch);
	restart_wait_end(&a->restart);
	kube_free(a->o->kube);
	uv_close((uv_handle_t *)&a->deadline, NULL);
}

static void check_outcome(struct applied *a)
{
	if (a->is_applied || outcome_of(a) == OUTCOME_OPEN)
		return;
	a->is_applied = outcome_of(a) == OUTCOME_APPLIED;
	if (a->is_applied)
		print_result(a);
	if (a->is_applied && a->o->options->then_status)
		restart_wait_start(&a->restart, a->o, counted_nodes(a, "notReady"));
	else
		daemon_stop(&a->o->daemon);
}

static void on_deadline(uv_timer_t *timer)
{
	daemon_stop(timer->data);
}

static void on_begin(void *ctx)
{
	struct mirror *m = ctx;

	m->is_synced = false;
	(void)json_object_clear(m->objects);
	if (m != &m->applied->nodes)
		return;
	memset(m->applied->n_reports, 0, sizeof(m->applied->n_reports));
	(void)json_object_clear(m->applied->withdrawn);
}

/* object is NULL if it was deleted. */
static void update_node(struct applied *a, const char *name, const json_t *object)
{
	const json_t *previous = json_object_get(a->nodes.objects, name);
	json_t *kept;

	if (previous)
		a->n_reports[read_report(previous, NULL)]--;
	(void)json_object_del(a->withdrawn, name);
	if (!object || has_unconfirmed_withdrawal(object)) {
		(void)json_object_del(a->nodes.objects, name);
		if (object)
			(void)json_object_set_new(a->withdrawn, name, json_true());
		return;
	}
	kept = json_deep_copy(object);
	/* The mask has removed most fields of the spec, so read_report() would conclude that the CRD lacks them. */
	(void)json_object_del(kept, "spec");
	(void)json_object_del(json_object_get(kept, "metadata"), "managedFields");
	a->n_reports[read_report(kept, NULL)]++;
	(void)json_object_set_new(a->nodes.objects, name, kept);
}

static void on_event(void *ctx, enum kube_event event, const json_t *object)
{
	struct mirror *m = ctx;
	struct applied *a = m->applied;
	const char *name = text_at(json_object_get(object, "metadata"), "name");

	if (m == &a->nodes)
		update_node(a, name, event == KUBE_DELETED ? NULL : object);
	else if (event == KUBE_DELETED)
		(void)json_object_del(m->objects, name);
	else
		(void)json_object_set_new(m->objects, name, json_deep_copy(object));
	check_outcome(a);
}

static void on_synced(void *ctx, const char *resource_version UNUSED)
{
	struct mirror *m = ctx;

	m->is_synced = true;
	check_outcome(m->applied);
}

static void on_failed(void *ctx, const struct kube_error *error, uint64_t retry_ms UNUSED)
{
	struct mirror *m = ctx;

	m->failure = error->err;
}

JSON_MASK(manager_mask, {"manager", NULL});
JSON_MASK(metadata_mask, {"name", NULL}, {"resourceVersion", NULL}, {"generation", NULL},
	{"managedFields", &manager_mask});
JSON_MASK(name_mask, {"name", NULL});
JSON_MASK(spec_mask, {"pools", &name_mask}, {"addressPools", &name_mask},
	{"networks", &name_mask});
JSON_MASK(status_mask, {"observedGeneration", NULL}, {"conditions", NULL}, {"nodes", NULL},
	{"networks", NULL});
JSON_MASK(object_mask, {"metadata", &metadata_mask}, {"spec", &spec_mask},
	{"status", &status_mask});

static void mirror_start(struct mirror *m, struct applied *a, const char *resource)
{
	static const struct kube_watch_ops ops = {
		.begin = on_begin, .event = on_event, .synced = on_synced, .failed = on_failed};
	cleanup_free char *path = kube_path(CILIUM_VERSION, NULL, resource, NULL, NULL);

	*m = (struct mirror){.applied = a, .objects = json_object()};
	m->watch = kube_watch_new(a->o->kube, path, NULL, PAGE_SIZE, &ops, m);
	kube_watch_set_mask(m->watch, &object_mask);
}

int applied_wait(struct operatord *o)
{
	struct applied a = {
		.o = o, .config_name = o->options->cluster_config, .configs.is_synced = true};
	struct err err;

	o->kube = kube_new(o->loop, &o->access, &err);
	if (!o->kube)
		return daemon_cannot_start(&err);
	daemon_init(&o->daemon, o->loop, stop_watching, &a);
	(void)uv_timer_init(o->loop, &a.deadline);
	a.deadline.data = &o->daemon;
	(void)uv_timer_start(
		&a.deadline, on_deadline, (uint64_t)o->options->wait_applied_s * 1000, 0);
	a.withdrawn = json_object();
	mirror_start(&a.nodes, &a, NODE_CONFIGS);
	if (a.config_name)
		mirror_start(&a.configs, &a, CLUSTER_CONFIGS);
	(void)daemon_run(&o->daemon);
	if (!a.is_applied)
		print_result(&a);
	json_decref(a.withdrawn);
	json_decref(a.nodes.objects);
	json_decref(a.configs.objects);
	return a.is_applied ? EXIT_SUCCESS : EXIT_FAILURE;
}

int applied_fork_status(struct err *err)
{
	const pid_t child = fork();
	int status;

	if (child <= 0)
		return child == 0 ? 0 : err_errno(err, errno, "fork");
	if (waitpid(child, &status, 0) < 0)
		return err_errno(err, errno, "waitpid");
	if (status != 0)
		exit(EXIT_FAILURE);
	(void)execlp(
		"statctl", "statctl", "status", "--wait=60", "--or-unconfigured", (char *)NULL);
	return err_errno(err, errno, "running statctl");
}
