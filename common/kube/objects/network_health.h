/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The health of a network: one result for all of its nodes. The operator judges it and writes it into status.networks of the
 * ClusterConfig. `helm test` and `summary` show it, and call the same judge only where no operator has written a result.
 */

#include <jansson.h>

/* A condition of a NodeConfig that exists, and is False, while the networks of running pods fail. Its member lists objects with
 * "network", "cause", "pods", "pod", "parent" and "message", the gravest first. */
#define CONDITION_HEALTHY  "NetworksHealthy"
#define CONDITION_FAILURES "failures"
#define MAX_FAILURES       32
#define MAX_FAILURE_TEXT   512 /* bytes of a message */

/* A member of an element of status.networks: {"result", "reason", "message"}. */
#define STATUS_HEALTH "health"

#define HEALTH_GOOD        "good"
#define HEALTH_WARNING     "warning" /* it works, but needs attention */
#define HEALTH_BAD         "bad"
#define HEALTH_IN_PROGRESS "in-progress"
#define HEALTH_NOT_CHECKED "not-checked"

/* The reasons if no node offers the network. The first may pass, as when VFs are being created. */
#define REASON_NOT_OFFERED "NotOffered"
#define REASON_NO_POD      "NoPodCanStart"

/* Why a running pod's network can fail. */
struct failure_cause {
	const char *name;   /* of the problem */
	const char *reason; /* in conditions, and in the health */
	bool is_of_pod;     /* it does not show that the network is broken for other pods */
};

/* Never NULL: the unknown cause of a newer node gets a general reason. */
const struct failure_cause *failure_cause_find(const char *name);

/* Reads the status of a NodeConfig, which is not trusted. Returns a new object that maps each network to its gravest failure,
 * as {"cause", "message", "pods"} with the pods of all its failures, or NULL if no pod fails. */
json_t *node_failures_read(const json_t *status);

/* What is known of a network beside its element of status.networks. All members are borrowed. */
struct network_facts {
	bool is_rolling_out;
	bool has_failed_example;  /* a node has found that no pod of it could start */
	const json_t *failure;    /* the gravest of node_failures_read() on any node, or NULL */
	const char *failing_node; /* which has reported it */
	json_int_t n_failing_nodes, n_failing_pods;
	bool has_other_causes; /* the gravest failures of the nodes differ in their cause */
	const char *node_without_nri; /* NULL if there is none */
	const char *nri_problem;      /* in the words of that node */
};

/* Counts a node's element of node_failures_read(), which may be NULL. The result does not depend on the order of the nodes. */
void network_facts_add_failure(
	struct network_facts *facts, const char *node, const json_t *failure);

/* Returns a new STATUS_HEALTH for an element of status.networks. */
json_t *network_health_judge(const json_t *network, const struct network_facts *facts);
/* Returns a new reference to the element's STATUS_HEALTH. If the operator or the CRD is older, judges by the element's counts. */
json_t *network_health_get(const json_t *network, bool is_rolling_out);
