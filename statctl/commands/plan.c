/* SPDX-License-Identifier: Apache-2.0 */
/* The command "plan": what a configuration would do, before it is applied. */
#include "common/record/json_member.h"
#include "common/record/packed.h"
#include "statctl/commands/commands.h"
#include "statctl/planning/cluster_plan.h"
#include "statctl/planning/network_warnings.h"
#include "statctl/planning/node_plan.h"
#include "statctl/planning/plan_output.h"
#include "statctl/planning/range_plan.h"
#include "statctl/relay/relay.h"
#include "statd/config/config.h"

static void report_of_host(
	const struct node_config *config, const struct node_plan *plan, struct plan_report *ret)
{
	json_auto_t *before = json_object(), *after = json_object(),
		    *entries_before = json_array(), *entries_after = json_array();
	const struct planned_node host = {.name = "this host",
		.before = before,
		.after = after,
		.config = config,
		.plan = plan};
	struct range_plan ranges = {};

	LIST_FOR_EACH (const struct planned_pool, pool, &plan->pools) {
		if (!pool->settings)
			continue;
		(void)json_object_set_new(before, pool->name, packed_open(pool->settings));
		(void)json_array_append(entries_before, json_object_get(before, pool->name));
	}
	LIST_FOR_EACH (const struct network, network, &config->spec.networks) {
		(void)json_object_set_new(after, network->name, network_settings(network));
		(void)json_array_append(entries_after, json_object_get(after, network->name));
	}
	plan_report_init(ret, entries_before, entries_after);
	plan_report_add_node(ret, &host);
	network_warnings_add(ret, &host, NULL);
	range_plan_add_node(&ranges, ret, &host);
	range_plan_judge(&ranges, ret);
	range_plan_fini(&ranges);
}

[[nodiscard]] static int plan_host(struct statctl *s, const struct request *request,
	const struct planned_config *planned, struct plan_report *ret, struct err *err)
{
	json_auto_t *answer = NULL;
	struct node_plan plan = {};
	struct node_config config;
	int rc;

	if (config_decode(planned->of_node, NULL, NULL, &config, err) < 0)
		return -1;
	answer = node_plan_make(s, &config, request->sysfs_root, err);
	rc = answer ? node_plan_decode(answer, &plan, err) : -1;
	if (rc == 0)
		report_of_host(&config, &plan, ret);
	node_plan_fini(&plan);
	config_fini(&config);
	return rc;
}

int run_plan(struct statctl *s, const struct request *request, struct err *err)
{
	struct planned_config planned = {};
	struct plan_report report = {};
	int status;

	if (request->cluster)
		relay_open();
	if (!request->operands[0])
		return wrong_usage(err,
			"plan needs a file: the values of the chart, Networks, a ClusterConfig or a NodeConfig");
	status = check_planned_config(request, &planned);
	if (status == EXIT_SUCCESS && planned.networks &&
		(!request->cluster || str_equal(text_at(planned.object, "kind"), CONFIG_KIND)))
		status = wrong_usage(err,
			"a Network needs netclaim's operator: plan it with 'kubectl netclaim plan', and without a NodeConfig");
	else if (status == EXIT_SUCCESS)
		status = request->cluster
				 ? cluster_plan_make(&planned, request->node, &report, err)
				 : plan_host(s, request, &planned, &report, err);
	if (status == EXIT_SUCCESS) {
		plan_output_print(&report, request->format);
		status =
			plan_report_result(&report) == CHECK_BAD ? EXIT_DEGRADED : EXIT_SUCCESS;
	}
	plan_report_fini(&report);
	json_decref(planned.object);
	json_decref(planned.of_node);
	json_decref(planned.networks);
	return status;
}
