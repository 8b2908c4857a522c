/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/check/trust_warnings.h"

#include "common/record/json_member.h"

static bool is_trusted(const struct device_config *config)
{
	return config && config->vf && config->vf->trust.v;
}

static char *describe(const char *parameter)
{
	return xasprintf(
		"interface.%s has no effect on a VF of ice, i40e or mlx5 without trust: set \"vf.trust: true\"",
		parameter);
}

char *pool_why_untrusted(const struct examples *examples, const struct pool *pool)
{
	const struct interface_options *options = config_interface(pool->parameters);

	if (is_trusted(pool->parameters) ||
		!(options->promiscuous.v || options->all_multicast.v))
		return NULL;
	LIST_FOR_EACH (const struct example, example, examples)
		if (example->device.part_of && !example->device.infiniband.v &&
			pool_match_example(pool, example->manager, &example->device))
			return describe(
				options->promiscuous.v ? "promiscuous" : "allMulticast");
	return NULL;
}

/* A parameter of the class or the pool is reported there, and not again in each claim. */
static void warn_if_written(const struct doc *doc, const struct examined_request *request,
	const char *parameter, struct strlist *to)
{
	JSON_FOR_EACH (parameters, request->written) {
		const json_t *interface = json_object_get(parameters, "interface");
		cleanup_free char *why = NULL, *text = NULL;

		if (!json_is_true(json_object_get(interface, parameter)))
			continue;
		why = describe(parameter);
		text = xasprintf("%s:%u: %s", doc_name(doc), doc_line(doc, interface), why);
		strlist_add_once(to, text); /* requests may share their parameters */
	}
}

void trust_warnings_find(
	const struct doc *doc, const struct examined *examined, struct strlist *to)
{
	LIST_FOR_EACH (const struct examined_request, request, examined) {
		const struct interface_options *options = config_interface(&request->config);
		/* Without its pool, only the parameters show that the device is a VF. */
		const bool is_vf = request->kind
					   ? request->kind == KIND_VF
					   : request->config.vf && !request->unknown_class;

		if (!is_vf || is_trusted(&request->config))
			continue;
		if (options->promiscuous.v)
			warn_if_written(doc, request, "promiscuous", to);
		if (options->all_multicast.v)
			warn_if_written(doc, request, "allMulticast", to);
	}
}
