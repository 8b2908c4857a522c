/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/summary/judgement.h"

#include "common/kube/objects/network_health.h"
#include "common/kube/objects/own_fields.h"

__attribute__((format(printf, 2, 3))) static struct summary_part make_part(
	enum check_result result, const char *fmt, ...)
{
	cleanup_buf struct buf text = BUF_INIT;
	va_list ap;

	va_start(ap, fmt);
	buf_vprintf(&text, fmt, ap);
	va_end(ap);
	return (struct summary_part){.verdict = check_verdict_make(result, text.data)};
}

static struct summary_part in_progress(struct summary_part part)
{
	part.is_in_progress = true;
	return part;
}

static const char *why_unread(const struct listing *list)
{
	return list->failure ? list->failure : "a list was not read";
}

/* The readiness probe of netclaim's pod is `statctl status`. An update stops at a pod that stays unready. */
struct summary_part judge_daemons(const struct daemon_facts *d)
{
	const bool has_unready = d->ready < d->wanted, is_updating = d->updated < d->wanted;
	const char *names = d->unready_nodes ? d->unready_nodes : "";
	cleanup_free char *counts = xasprintf("ready on %d of %d node%s%s%s", d->ready,
		d->wanted, plural((size_t)d->wanted), *names ? ", not on " : "", names);
	cleanup_free char *update = xasprintf("%s; an update has replaced %d of %d pod%s",
		counts, d->updated, d->wanted, plural((size_t)d->wanted));

	if (!d->sets.is_read)
		return make_part(CHECK_NOT_MADE, "%s", why_unread(&d->sets));
	if (d->wanted == 0)
		return make_part(CHECK_NOT_MADE, "no DaemonSet of netclaim selects a node");
	if (has_unready && is_updating && !d->pods.is_read && !d->has_old_pod)
		return make_part(CHECK_NOT_MADE, "%s, but it is unknown whether it goes on: %s",
			update, why_unread(&d->pods));
	if (has_unready && (d->has_old_pod || !d->pods.is_read))
		return make_part(CHECK_BAD, "%s", is_updating ? update : counts);
	if (is_updating)
		return in_progress(make_part(CHECK_NOT_MADE, "%s", update));
	if (has_unready)
		return in_progress(
			make_part(CHECK_NOT_MADE, "%s; netclaim is starting", counts));
	return make_part(CHECK_GOOD, "%s", counts);
}

/* Whether netclaim's operator has written the status for the present spec. */
static bool is_processed(const struct cluster_config_facts *c)
{
	return c->state != ROLLOUT_UNKNOWN && c->observed_generation.set && c->generation.set &&
	       c->observed_generation.v == c->generation.v;
}

bool needs_node_configs(const struct cluster_facts *facts)
{
	if (facts->deployments.is_read && !facts->has_operator)
		LIST_FOR_EACH (const struct cluster_config_facts, config, &facts->configs)
			if (!is_processed(config))
				return true;
	return facts->configs.n == 0;
}

static const char *kind_of(const struct cluster_config_facts *c)
{
	return c->is_network ? "Network" : "ClusterConfig";
}

static struct summary_part judge_complete_rollout(
	const struct cluster_facts *facts, const struct cluster_config_facts *c)
{
	const int ready = c->selected - c->not_ready;
	cleanup_free char *text = xasprintf("%s %s is rolled out to %d node%s%s%s", kind_of(c),
		c->name, ready, plural((size_t)ready), *c->message ? "; " : "", c->message);

	if (facts->deployments.is_read)
		return make_part(CHECK_GOOD, "%s", text);
	return make_part(CHECK_NOT_MADE,
		"%s, but it is unknown whether netclaim-operator still runs: %s", text,
		why_unread(&facts->deployments));
}

struct summary_part judge_rollout(
	const struct cluster_facts *facts, const struct cluster_config_facts *c)
{
	const char *message = c->message;
	struct summary_part daemons;

	if (c->hidden)
		return make_part(CHECK_BAD, REASON_FIELDS_HIDDEN ": %s", c->hidden);
	if (facts->has_operator && !facts->is_operator_available)
		return make_part(CHECK_BAD,
			"netclaim-operator does not run, so nodes get no changes and no addresses, and the rest may be out of date");
	if (c->state != ROLLOUT_UNKNOWN && !c->observed_generation.set)
		return make_part(CHECK_NOT_MADE,
			"the API server hides the status of ClusterConfig %s, probably because Cilium has replaced netclaim's CRDs: " ADVICE_APPLY_CRDS,
			c->name);
	if (!is_processed(c))
		return in_progress(make_part(CHECK_NOT_MADE,
			"the operator has not processed %s %s yet", kind_of(c), c->name));
	if (c->selected == 0 && !(c->is_network && c->state == ROLLOUT_STOPPED))
		return make_part(CHECK_NOT_MADE,
			"%s %s selects no node: check its nodeSelector", kind_of(c), c->name);
	if (c->state == ROLLOUT_COMPLETE)
		return judge_complete_rollout(facts, c);
	if (c->state == ROLLOUT_STOPPED)
		return make_part(
			CHECK_BAD, "%s %s is stopped: %s", kind_of(c), c->name, message);
	/* While its pod restarts, a node reports daemons as missing, and advises to enable them. */
	daemons = judge_daemons(&facts->daemons);
	if (daemons.is_in_progress)
		message = "the rollout goes on when netclaim's pods have restarted";
	check_verdict_fini(&daemons.verdict);
	if (c->is_network)
		return in_progress(
			make_part(CHECK_NOT_MADE, "Network %s is being rolled out%s%s", c->name,
				*message ? "; " : "", message));
	return in_progress(make_part(CHECK_NOT_MADE,
		"ClusterConfig %s was sent to %d of %d node%s%s%s", c->name, c->updated,
		c->selected, plural((size_t)c->selected), *message ? "; " : "", message));
}

static struct summary_part judge_node_configs(
	const struct node_config_facts *c, bool has_cluster_config)
{
	if (!c->list.is_read)
		return make_part(CHECK_NOT_MADE, "%s", why_unread(&c->list));
	if (c->hidden)
		return make_part(CHECK_BAD, REASON_FIELDS_HIDDEN ": %s", c->hidden);
	if (c->n_failed > 0)
		return make_part(CHECK_BAD, "%zu of %zu NodeConfig%s %s that of %s",
			c->n_failed, c->n, plural(c->n),
			c->n_failed == 1 ? "is not applied," : "are not applied, such as",
			c->first_failure);
	if (c->n_silent > 0)
		return make_part(CHECK_NOT_MADE,
			"%zu of %zu NodeConfig%s %s that of %s: check that netclaim runs there",
			c->n_silent, c->n, plural(c->n),
			c->n_silent == 1 ? "has no status," : "have no status, such as",
			c->first_silent);
	if (c->n == 0 && has_cluster_config)
		return make_part(CHECK_BAD,
			"there is a ClusterConfig, but no node has a NodeConfig: install netclaim-operator, or check Cilium's operator and the nodeSelector");
	return make_part(CHECK_GOOD, "%s; %zu node%s a NodeConfig, and none reports a failure",
		has_cluster_config ? "netclaim-operator is not installed"
				   : "there is no ClusterConfig",
		c->n, c->n == 1 ? " has" : "s have");
}

struct summary_parts judge_rollouts(const struct cluster_facts *facts)
{
	const bool is_by_nodes = needs_node_configs(facts);
	struct summary_parts parts = {};
	struct summary_part of_nodes;

	if (!facts->cluster_configs.is_read)
		LIST_ADD(&parts,
			make_part(CHECK_NOT_MADE, "%s", why_unread(&facts->cluster_configs)));
	/* NodeConfigs lack the fields that do not reach the nodes, and so report no failure for them. */
	LIST_FOR_EACH (const struct cluster_config_facts, c, &facts->configs)
		if (!is_by_nodes || c->hidden)
			LIST_ADD(&parts, judge_rollout(facts, c));
		else if (c->is_network && !is_processed(c))
			LIST_ADD(&parts,
				make_part(CHECK_BAD,
					"Network %s needs netclaim-operator, which is not installed: set the chart's value operator.enabled to true",
					c->name));
		else if (c->own_field && !is_processed(c))
			LIST_ADD(&parts,
				make_part(CHECK_BAD,
					"ClusterConfig %s has the field %s, which only netclaim-operator passes on to the nodes: install that operator in the place of Cilium's, or remove the field",
					c->name, c->own_field));
	if (!is_by_nodes)
		return parts;
	/* Without the ClusterConfigs, it is unknown which NodeConfigs should exist. */
	of_nodes = judge_node_configs(&facts->nodes, facts->configs.n > 0);
	if (facts->cluster_configs.is_read || !facts->nodes.list.is_read ||
		facts->nodes.hidden || facts->nodes.n_failed > 0)
		LIST_ADD(&parts, of_nodes);
	else
		check_verdict_fini(&of_nodes.verdict);
	return parts;
}

/* A warning counts as good, because the network works. */
struct summary_part judge_network(const char *result, const char *message, bool is_complete)
{
	const enum check_result seen =
		str_equal(result, HEALTH_WARNING) ? CHECK_GOOD : check_result_parse(result);

	if (!is_complete && seen == CHECK_GOOD)
		return make_part(CHECK_NOT_MADE, "%s",
			message ? message : "not all NodeConfigs could be read");
	return (struct summary_part){.verdict = check_verdict_make(seen, message),
		.is_in_progress = str_equal(result, HEALTH_IN_PROGRESS)};
}
