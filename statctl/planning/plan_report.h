/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Joins the plans of nodes into the result of `plan`. plan_output.h prints it. */

#include <jansson.h>

#include "statctl/planning/node_plan_record.h"
#include "statd/config/config.h"

/* One reason, and the nodes or pods to which it applies. */
struct plan_finding {
	char *reason;
	enum check_result result; /* CHECK_GOOD: it is a warning, which changes no result */
	struct strlist names;     /* may be empty */
};
struct plan_findings {
	struct plan_finding *v;
	size_t n;
};

/* A network, or a pool of the long form. */
struct plan_subject {
	char *name;
	bool is_network;
	bool existed, stays;
	struct strlist fields, kept_fields; /* that change, and that running pods keep */
	size_t n_selected;
	struct strlist offering, losing;            /* nodes */
	struct plan_findings not_offering;          /* with nodes */
	struct plan_findings findings;              /* all others, with nodes */
	struct strlist changing, keeping, stopping; /* pods, as "namespace/name" */
	struct plan_findings why_stopping;          /* with pods; it may lack some */
	struct plan_findings new_defaults;          /* with pods */
};

struct plan_report {
	struct REC_LIST(struct plan_subject) subjects;
	struct plan_findings requirements;
	struct plan_findings findings; /* of no single subject */
};

/* One node. All members are borrowed. */
struct planned_node {
	const char *name;
	const json_t *before, *after;     /* network -> its network_settings() on this node */
	const struct node_config *config; /* the planned one; NULL: it is invalid */
	const struct node_plan *plan;     /* NULL: the node could not be asked */
	const char *failure;              /* why not */
};

/* The arguments are the lists spec.networks, with the entries of all nodes. */
void plan_report_init(struct plan_report *report, const json_t *before, const json_t *after);
void plan_report_fini(struct plan_report *report);
void plan_report_drop_subject(struct plan_report *report, size_t at);
void plan_report_add_node(struct plan_report *report, const struct planned_node *node);

/* name may be NULL. */
void plan_findings_add(struct plan_findings *to, enum check_result result, const char *reason,
	const char *name);
/* The findings of a network or pool, or those of the report if subject is NULL or unknown. Valid until the next node is added. */
struct plan_findings *plan_findings_of(struct plan_report *report, const char *subject);
/* Records that a running pod would not start again. */
void plan_report_stop_pod(
	struct plan_report *report, const char *subject, const char *pod, const char *reason);

/* "new", "changed", "unchanged" or "removed". */
const char *plan_subject_change(const struct plan_subject *subject);
enum check_result plan_subject_result(const struct plan_subject *subject);
enum check_result plan_findings_result(const struct plan_findings *findings);
enum check_result plan_report_result(const struct plan_report *report);
