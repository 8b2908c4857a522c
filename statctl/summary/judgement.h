/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The decisions of a summary, as pure functions. The zero of each record means that nothing is known, and is never judged good. */

#include "statctl/output/verdict.h"

/* A line of the summary. The reason of its verdict is the text, also of a good one. */
struct summary_part {
	struct check_verdict verdict;
	bool is_in_progress; /* not checked, because a change is on its way */
};
struct summary_parts REC_LIST(struct summary_part);

/* The outcome of a request for a list. The facts from a list that was not read may be those of its first pages. */
struct listing {
	bool is_read;
	const char *failure; /* may be NULL */
};

struct daemon_facts {
	struct listing sets, pods; /* the pods are listed only if some are not ready */
	int wanted, ready, updated;
	char *unready_nodes; /* in words; may be NULL */
	bool has_old_pod;    /* an unready one that is neither starting nor ending */
};

enum rollout_state { ROLLOUT_UNKNOWN, ROLLOUT_IN_PROGRESS, ROLLOUT_STOPPED, ROLLOUT_COMPLETE };

struct cluster_config_facts {
	const char *name, *message;
	bool is_network; /* it is a Network, which counts no updated nodes */
	enum rollout_state state;
	struct rec_int generation, observed_generation;
	int selected, not_ready, updated; /* nodes */
	char *hidden;    /* explains the fields that the API server hides; NULL: none */
	char *own_field; /* a field that Cilium's operator does not pass on; NULL: none */
};

/* Only sums, because a large cluster has many NodeConfigs. */
struct node_config_facts {
	struct listing list;
	size_t n, n_failed, n_silent; /* a silent one has no report of its node */
	char *first_failure;          /* "NODE: MESSAGE" */
	char *first_silent, *hidden;
};

struct cluster_facts {
	struct daemon_facts daemons;
	struct listing deployments, cluster_configs;
	bool has_operator, is_operator_available; /* of netclaim's Deployment */
	struct REC_LIST(struct cluster_config_facts) configs;
	struct node_config_facts nodes; /* read only if needs_node_configs() */
};

/* Whether no operator of netclaim has judged the nodes, as when NodeConfigs are made by hand or by Cilium's operator. */
bool needs_node_configs(const struct cluster_facts *facts);

/* The caller releases each verdict, and frees the list. */
struct summary_part judge_daemons(const struct daemon_facts *daemons);
struct summary_part judge_rollout(
	const struct cluster_facts *facts, const struct cluster_config_facts *config);
struct summary_parts judge_rollouts(const struct cluster_facts *facts);
/* result and message, which may be NULL, are those of the network's health. is_complete: all nodes were counted for it. */
struct summary_part judge_network(const char *result, const char *message, bool is_complete);
