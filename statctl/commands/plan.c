/* SPDX-License-Identifier: Apache-2.0 */
/* The command "plan": what a configuration would do, before it is applied. */
#include "common/record/json_member.h"
#include "statctl/commands/commands.h"
#include "statctl/planning/cluster_plan.h"
#include "statctl/planning/network_change.h"
#include "statctl/planning/node_plan.h"
#include "statctl/planning/plan_report.h"
#include "statctl/relay/relay.h"
#include "statd/config/config.h"

static json_t *report_of_host(const struct node_config *config, const json_t *plan)
{
	json_auto_t *before = json_object(), *after = json_object(),
		    *entries_before = json_array(), *entries_after = json_array();
	json_t *report;

	JSON_FOR_EACH_MEMBER (name, present, json_object_get(plan, "present")) {
		(void)json_object_set(before, name, json_object_get(present, "settings"));
		(void)json_array_append(entries_before, json_object_get(present, "settings"));
	}
	LIST_FOR_EACH (const struct network, network, &config->spec.networks) {
		(void)json_object_set_new(after, network->name, network_settings(network));
		(void)json_array_append(entries_after, json_object_get(after, network->name));
	}
	report = plan_report_new(entries_before, entries_after);
	plan_report_add_node(
		report, &(struct planned_node){"this host", before, after, plan, NULL});
	return report;
}

static json_t *plan_host(struct statctl *s, const struct request *request,
	const struct planned_config *planned, struct err *err)
{
	json_auto_t *plan = NULL;
	struct node_config config;
	json_t *report = NULL;

	if (config_decode(planned->of_node, NULL, NULL, &config, err) < 0)
		return NULL;
	plan = node_plan_make(s, &config, request->sysfs_root, err);
	if (plan)
		report = report_of_host(&config, plan);
	config_fini(&config);
	return report;
}

int run_plan(struct statctl *s, const struct request *request, struct err *err)
{
	struct planned_config planned = {0};
	json_t *report = NULL;
	int status;

	if (request->cluster)
		relay_open();
	if (!request->operands[0]) {
		(void)err_set(err, ERR_INVALID,
			"plan needs a file: the values of the chart, a ClusterConfig or a NodeConfig");
		return RUN_USAGE;
	}
	status = check_planned_config(request, &planned);
	if (status == EXIT_SUCCESS)
		report = request->cluster ? cluster_plan_make(&planned, request->node, err)
					  : plan_host(s, request, &planned, err);
	json_decref(planned.object);
	json_decref(planned.of_node);
	if (!report)
		return status == EXIT_SUCCESS ? -1 : status;
	return plan_report_print(report, request->format) ? EXIT_DEGRADED : EXIT_SUCCESS;
}
