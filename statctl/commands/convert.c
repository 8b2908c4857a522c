/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The command `convert`: NetworkAttachmentDefinitions as networks, and MultiNetworkPolicies as their
 * filters. The objects of the SR-IOV Network Operator and device plugin add the VFs. Pods and their controllers are judged by the result. This file reads the files and prints the result; convert/ has no input or output.
 *
 * Definitions are converted after all files are read, and the policies are applied after that. So the order of the
 * input does not matter.
 */
#include "common/base/cli.h"
#include "common/kube/documents/manifest.h"
#include "common/kube/objects/network_object.h"
#include "common/record/check.h"
#include "common/record/json_member.h"
#include "statctl/commands/commands.h"
#include "statctl/convert/networks.h"
#include "statctl/convert/policy.h"
#include "statctl/convert/verify.h"
#include "statctl/convert/vf_networks.h"
#include "statctl/convert/workloads.h"

#define EXIT_INCOMPLETE 3
#define DEFINITION_KIND "NetworkAttachmentDefinition"

/* A definition or SriovNetwork that is not converted yet. */
struct kept_object {
	struct doc *doc;
	unsigned line;
};

struct kept_objects {
	struct kept_object *v;
	size_t n, max;
};

struct converter {
	const struct request *request;
	struct convert_options options;
	struct kept_objects definitions, sriov_networks;
	struct vf_resources vf_resources;
	size_t resource_counts[REMARK_ERROR + 1];
	struct converted_networks networks;
	size_t counts[REMARK_ERROR + 1]; /* of definitions, by their worst remark */
	struct policies policies;
	size_t policy_counts[REMARK_ERROR + 1];
	struct workloads workloads;
	size_t n_unchanged, n_differing, n_stopped; /* of those */
	bool has_bad_file;
};

static void pass_over(const struct manifest *m, const struct manifest_object *object)
{
	cli_print_error("%s:%u: %s: the kind \"%s\" is passed over: only a " DEFINITION_KIND
			", " POLICY_KIND ", " SRIOV_NETWORK_KIND ", " NODE_POLICY_KIND
			" or the SR-IOV device plugin's ConfigMap is converted",
		m->name, object->line, *object->kind ? "note" : "error", object->kind);
}

/* Most ConfigMaps belong to other programs, so one that cannot be parsed is no failure. */
static void read_config_map(
	struct converter *all, const struct manifest *m, const struct manifest_object *object)
{
	struct doc *doc = NULL;
	struct err err;

	if (manifest_open(m, object, NULL, NULL, &doc, &err) < 0)
		cli_print_error("%s:%u: note: the ConfigMap is passed over: %s", m->name,
			object->line, err.message);
	else if (!vf_resources_read_config_map(&all->vf_resources, doc, object->line))
		pass_over(m, object);
	doc_free(doc);
}

static void keep_object(struct kept_objects *kept, struct doc *doc, unsigned line)
{
	kept->v = array_grown(kept->v, kept->n, &kept->max, sizeof(*kept->v));
	kept->v[kept->n++] = (struct kept_object){doc, line};
}

static void convert_object(
	struct converter *all, const struct manifest *m, const struct manifest_object *object)
{
	const bool is_policy = str_equal(object->kind, POLICY_KIND);
	const bool is_workload = is_workload_kind(object->kind);
	const bool is_node_policy = str_equal(object->kind, NODE_POLICY_KIND);
	const bool is_sriov_network = str_equal(object->kind, SRIOV_NETWORK_KIND);
	const bool is_definition = is_sriov_network || str_equal(object->kind, DEFINITION_KIND);
	const char *namespace =
		all->options.namespace ? all->options.namespace : GLOBAL_NAMESPACE;
	struct doc *doc;
	struct err err;

	if (str_equal(object->kind, "ConfigMap")) {
		read_config_map(all, m, object);
		return;
	}
	if (!is_policy && !is_workload && !is_node_policy && !is_definition) {
		pass_over(m, object);
		all->has_bad_file = all->has_bad_file || !*object->kind;
		return;
	}
	if (manifest_open(m, object, NULL, NULL, &doc, &err) < 0) {
		cli_print_error("%s", err.message);
		if (is_workload || is_node_policy)
			all->has_bad_file = true;
		else
			(is_policy ? all->policy_counts : all->counts)[REMARK_ERROR]++;
		return;
	}
	if (is_definition)
		keep_object(is_sriov_network ? &all->sriov_networks : &all->definitions,
			take_ptr(doc), object->line);
	else if (is_workload)
		workloads_read(&all->workloads, m->name, object->line, object->kind,
			doc_root(doc), namespace);
	else if (is_policy)
		policies_read(&all->policies, m->name, object->line, doc, namespace);
	else
		vf_resources_read_policy(&all->vf_resources, doc, object->line);
	doc_free(doc);
}

/* Frees the objects. generated has the definitions that replace an object of the same name as keys, and may be NULL. */
static void convert_definitions(
	struct converter *all, struct kept_objects *kept, const json_t *generated)
{
	LIST_FOR_EACH (const struct kept_object, object, kept) {
		struct definition d = {};

		conversion_init(&d.conversion, doc_name(object->doc), object->line);
		definition_read(&all->options, object->doc, &d);
		doc_free(object->doc);
		if (!json_object_get(generated, d.conversion.object)) {
			converted_networks_add(&all->networks, &d);
			continue;
		}
		cli_print_error("%s:%u: note: %s: the " SRIOV_NETWORK_KIND
				" is passed over, since the input has its " DEFINITION_KIND,
			d.conversion.file, object->line, d.conversion.object);
		definition_fini(&d);
	}
	free(kept->v);
}

/* Pods get what the operator has generated from a SriovNetwork, and that has the resource's real prefix. */
static void convert_all_definitions(struct converter *all)
{
	json_auto_t *generated = NULL;

	convert_definitions(all, &all->definitions, NULL);
	generated = json_copy(all->networks.by_object);
	convert_definitions(all, &all->sriov_networks, generated);
}

static void convert_file(struct converter *all, const char *path)
{
	cleanup_manifest struct manifest m = {};
	struct err err;

	if ((all->request->from_stdin ? manifest_read_framed(path, &m, &err)
				      : manifest_read_input(path, &m, &err)) < 0) {
		cli_print_error("statctl: %s", err.message);
		all->has_bad_file = true;
		return;
	}
	for (size_t i = 0; i < m.mistakes.n; i++) {
		cli_print_error("%s", m.mistakes.v[i]);
		all->has_bad_file = true;
	}
	for (size_t i = 0; i < m.n_objects; i++)
		convert_object(all, &m, &m.objects[i]);
}

static void report(const struct conversion *c, size_t counts[static REMARK_ERROR + 1])
{
	for (size_t i = 0; i < c->remarks.n; i++)
		cli_print_error("%s", c->remarks.v[i]);
	counts[c->worst]++;
}

static void judge_workloads(struct converter *all, const json_t *networks)
{
	LIST_FOR_EACH (struct workload, w, &all->workloads) {
		const struct conversion *c = &w->conversion;

		if (workload_is_repeated(&all->workloads, w))
			continue;
		workload_judge(w, networks);
		for (size_t i = 0; i < c->remarks.n; i++)
			cli_print_error("%s", c->remarks.v[i]);
		all->n_unchanged += c->remarks.n == 0;
		all->n_differing += c->remarks.n > 0 && c->worst == REMARK_NOTE;
		all->n_stopped += c->worst != REMARK_NOTE;
	}
}

/* Only the chart's values can serve the annotation of Multus. */
static void print_network_objects(enum output_format format, json_t *entries)
{
	json_auto_t *names = json_object();

	for (size_t i = 0; i < json_array_size(entries); i++) {
		json_t *entry = json_array_get(entries, i);

		(void)json_object_del(entry, "definitions");
		(void)json_object_del(entry, "replacesResource");
		(void)json_object_set_new(names, text_at(entry, "name"), json_true());
	}
	JSON_FOR_EACH_MEMBER (name, unused, names) {
		if (format == OUTPUT_YAML)
			(void)puts("---");
		output_tree(format, network_object_of_entries(entries, name));
	}
	cli_print_error(
		"statctl: the annotation of Multus cannot ask for a Network: give each pod the limit of its network, or convert without --network-objects");
}

/* The templates are documents of their own, since neither the chart nor a configuration has them. */
static void print_result(struct converter *all)
{
	const enum output_format format = all->request->format;
	json_auto_t *networks =
		converted_networks_list(&all->networks, all->options.isolates_namespaces);
	json_auto_t *templates = policies_apply(&all->policies, networks,
		all->networks.by_object, all->options.isolates_namespaces);
	json_auto_t *entries =
		vf_networks_complete(&all->networks, networks, &all->vf_resources);

	verify_networks(&all->networks, entries);
	LIST_FOR_EACH (const struct definition, d, &all->networks.definitions)
		report(&d->conversion, all->counts);
	for (size_t i = 0; i < all->policies.n; i++)
		report(policies_conversion(&all->policies, i), all->policy_counts);
	LIST_FOR_EACH (const struct vf_resource, r, &all->vf_resources)
		report(&r->conversion, all->resource_counts);
	judge_workloads(all, entries);
	/* An empty list would remove all networks where it is applied. */
	if (all->networks.n > 0 && all->request->prints_network_objects)
		print_network_objects(format, entries);
	else if (all->networks.n > 0)
		output_tree(
			format, json_pack("{sO so*}", "networks", entries, "multusAnnotation",
					all->networks.needs_annotation || all->workloads.n > 0
						? json_pack("{sb sb}", "enabled", true,
							  "besideMultus", true)
						: NULL));
	for (size_t i = 0; i < json_array_size(templates); i++) {
		if (format == OUTPUT_YAML)
			(void)puts("---");
		output_tree(format, json_incref(json_array_get(templates, i)));
	}
	output_flush();
}

static int summarize(const struct converter *all)
{
	const size_t *counts = all->counts, *policies = all->policy_counts,
		     *resources = all->resource_counts;

	if (all->networks.n + counts[REMARK_ERROR] == 0) {
		if (!all->has_bad_file)
			cli_print_error("statctl: found no " DEFINITION_KIND
					" and no " SRIOV_NETWORK_KIND);
		return EXIT_FAILURE;
	}
	cli_print_error(
		"statctl: definitions: %zu complete, %zu incomplete, %zu failed. For the differences from Multus that apply to every network, see CONVERSION in statctl(1)",
		counts[REMARK_NOTE], counts[REMARK_INCOMPLETE], counts[REMARK_ERROR]);
	if (all->policies.n + policies[REMARK_ERROR] > 0)
		cli_print_error("statctl: policies: %zu complete, %zu incomplete, %zu invalid",
			policies[REMARK_NOTE], policies[REMARK_INCOMPLETE],
			policies[REMARK_ERROR]);
	if (all->vf_resources.n > 0)
		cli_print_error(
			"statctl: SR-IOV resources: %zu incomplete, %zu invalid. The kubelet does not align CPUs with netclaim's VFs: see NUMA in docs/dpdk.md",
			resources[REMARK_INCOMPLETE], resources[REMARK_ERROR]);
	if (all->workloads.n > 0)
		cli_print_error(
			"statctl: pods and workloads with an annotation of Multus: %zu move unchanged, %zu move with a difference, %zu cannot move yet",
			all->n_unchanged, all->n_differing, all->n_stopped);
	if (counts[REMARK_ERROR] + policies[REMARK_ERROR] + resources[REMARK_ERROR] > 0 ||
		all->has_bad_file)
		return EXIT_FAILURE;
	if (counts[REMARK_INCOMPLETE] + policies[REMARK_INCOMPLETE] +
			resources[REMARK_INCOMPLETE] + all->n_stopped >
		0)
		return EXIT_INCOMPLETE;
	return EXIT_SUCCESS;
}

int run_convert(struct statctl *s UNUSED, const struct request *request, struct err *err)
{
	const char *namespace = request->multus->namespace;
	struct converter all = {.request = request,
		.options = {namespace, request->isolates_namespaces, &all.vf_resources}};
	int status;

	if (!request->operands[0])
		return wrong_usage(err, "convert needs a file, or - for the standard input");
	if (namespace && check_dns_label(namespace, err) < 0) {
		(void)err_wrap(err, "--namespace");
		return RUN_USAGE;
	}
	converted_networks_init(&all.networks);
	for (char *const *path = request->operands; *path; path++)
		convert_file(&all, *path);
	convert_all_definitions(&all);
	print_result(&all);
	status = summarize(&all);
	converted_networks_fini(&all.networks);
	vf_resources_fini(&all.vf_resources);
	policies_fini(&all.policies);
	workloads_fini(&all.workloads);
	return status;
}
