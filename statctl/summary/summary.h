/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The state of a cluster on one screen, from the objects of the API server alone (statctl/relay/relay.h). */

#include "statctl/output/output.h"
#include "statctl/summary/judgement.h"

struct summary_network {
	char *name;
	struct summary_part part;
	int selected, offering; /* nodes */
	struct rec_int n_free, n_waiting, n_failing;
	json_t *health; /* only passed on */
};

struct summary_pod {
	char *pod, *problem;
};

/* The plugin's reply to "judge-pods". */
struct summary_pods {
	struct rec_int n_with_devices, n_with_problems;
	struct REC_LIST(struct summary_pod) problems;
	struct REC_ENUM_OF(enum check_result) result;
	char *partly_checked, *not_checked; /* reasons, or NULL */
};

struct summary {
	struct summary_part daemons;
	int n_nodes, n_ready;
	json_t *unready_nodes; /* names; NULL if the DaemonSets were not read */
	struct summary_parts rollouts;
	struct REC_LIST(struct summary_network) networks;
	struct summary_pods pods;
};

/* What the user may not list is reported as not checked. */
struct summary summary_make(void);
void summary_fini(struct summary *summary);
#define cleanup_summary __attribute__((cleanup(summary_fini)))

/* Returns whether the cluster has a problem that does not pass by itself, apart from those of single pods. */
bool summary_has_problem(const struct summary *summary);
/* The caller owns the result; statctl(1) describes it. */
json_t *summary_encode(const struct summary *summary);
void summary_print(const struct summary *summary);
