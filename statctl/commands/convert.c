/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The command `convert`: NetworkAttachmentDefinitions as networks, and MultiNetworkPolicies as their
 * filters. Pods and their controllers are judged by the result. This file reads the files and prints the result; convert/ has no input or output.
 *
 * The policies are applied after all definitions, so the order of the input does not matter.
 */
#include "common/base/cli.h"
#include "common/kube/documents/manifest.h"
#include "common/record/check.h"
#include "statctl/commands/commands.h"
#include "statctl/convert/networks.h"
#include "statctl/convert/policy.h"
#include "statctl/convert/verify.h"
#include "statctl/convert/workloads.h"

#define EXIT_INCOMPLETE 3
#define DEFINITION_KIND "NetworkAttachmentDefinition"

struct converter {
	const struct request *request;
	struct convert_options options;
	struct converted_networks networks;
	size_t counts[REMARK_ERROR + 1]; /* of definitions, by their worst remark */
	struct policies policies;
	size_t policy_counts[REMARK_ERROR + 1];
	struct workloads workloads;
	size_t n_unchanged, n_differing, n_stopped; /* of those */
	bool has_bad_file;
};

static void convert_object(
	struct converter *all, const struct manifest *m, const struct manifest_object *object)
{
	const bool is_policy = str_equal(object->kind, POLICY_KIND);
	const bool is_workload = is_workload_kind(object->kind);
	const char *namespace = all->options.namespace;
	struct definition d = {0};
	struct doc *doc;
	struct err err;

	if (!is_policy && !is_workload && !str_equal(object->kind, DEFINITION_KIND)) {
		cli_print_error(
			"%s:%u: %s: the kind \"%s\" is passed over: only a " DEFINITION_KIND
			" or " POLICY_KIND " is converted",
			m->name, object->line, *object->kind ? "note" : "error", object->kind);
		all->has_bad_file = all->has_bad_file || !*object->kind;
		return;
	}
	if (manifest_open(m, object, NULL, NULL, &doc, &err) < 0) {
		cli_print_error("%s", err.message);
		if (is_workload)
			all->has_bad_file = true;
		else
			(is_policy ? all->policy_counts : all->counts)[REMARK_ERROR]++;
		return;
	}
	if (is_workload) {
		workloads_read(&all->workloads, m->name, object->line, object->kind,
			doc_root(doc), namespace ? namespace : GLOBAL_NAMESPACE);
		doc_free(doc);
		return;
	}
	if (is_policy) {
		policies_read(&all->policies, m->name, object->line, doc,
			namespace ? namespace : GLOBAL_NAMESPACE);
		doc_free(doc);
		return;
	}
	conversion_init(&d.conversion, m->name, object->line);
	definition_read(&all->options, doc, &d);
	doc_free(doc);
	converted_networks_add(&all->networks, &d);
}

static void convert_file(struct converter *all, const char *path)
{
	cleanup_manifest struct manifest m = {0};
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

/* The templates are documents of their own, since neither the chart nor a configuration has them. */
static void print_result(struct converter *all)
{
	const enum output_format format = all->request->format;
	json_auto_t *networks =
		converted_networks_list(&all->networks, all->options.isolates_namespaces);
	json_auto_t *templates = policies_apply(&all->policies, networks,
		all->networks.by_object, all->options.isolates_namespaces);

	verify_networks(&all->networks, networks);
	LIST_FOR_EACH (const struct definition, d, &all->networks.definitions)
		report(&d->conversion, all->counts);
	for (size_t i = 0; i < all->policies.n; i++)
		report(policies_conversion(&all->policies, i), all->policy_counts);
	judge_workloads(all, networks);
	/* An empty list would remove all networks where it is applied. */
	if (all->networks.n > 0)
		output_tree(
			format, json_pack("{sO so*}", "networks", networks, "multusAnnotation",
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
	const size_t *counts = all->counts, *policies = all->policy_counts;

	if (all->networks.n + counts[REMARK_ERROR] == 0) {
		if (!all->has_bad_file)
			cli_print_error("statctl: found no " DEFINITION_KIND);
		return EXIT_FAILURE;
	}
	cli_print_error(
		"statctl: definitions: %zu complete, %zu incomplete, %zu failed. For the differences from Multus that apply to every network, see CONVERSION in statctl(1)",
		counts[REMARK_NOTE], counts[REMARK_INCOMPLETE], counts[REMARK_ERROR]);
	if (all->policies.n + policies[REMARK_ERROR] > 0)
		cli_print_error("statctl: policies: %zu complete, %zu incomplete, %zu invalid",
			policies[REMARK_NOTE], policies[REMARK_INCOMPLETE],
			policies[REMARK_ERROR]);
	if (all->workloads.n > 0)
		cli_print_error(
			"statctl: pods and workloads with an annotation of Multus: %zu move unchanged, %zu move with a difference, %zu cannot move yet",
			all->n_unchanged, all->n_differing, all->n_stopped);
	if (counts[REMARK_ERROR] + policies[REMARK_ERROR] > 0 || all->has_bad_file)
		return EXIT_FAILURE;
	if (counts[REMARK_INCOMPLETE] + policies[REMARK_INCOMPLETE] + all->n_stopped > 0)
		return EXIT_INCOMPLETE;
	return EXIT_SUCCESS;
}

int run_convert(struct statctl *s UNUSED, const struct request *request, struct err *err)
{
	const char *namespace = request->multus->namespace;
	struct converter all = {
		.request = request, .options = {namespace, request->isolates_namespaces}};
	int status;

	if (!request->operands[0]) {
		(void)err_set(
			err, ERR_INVALID, "convert needs a file, or - for the standard input");
		return RUN_USAGE;
	}
	if (namespace && check_dns_label(namespace, err) < 0) {
		(void)err_wrap(err, "--namespace");
		return RUN_USAGE;
	}
	converted_networks_init(&all.networks);
	for (char *const *path = request->operands; *path; path++)
		convert_file(&all, *path);
	print_result(&all);
	status = summarize(&all);
	converted_networks_fini(&all.networks);
	policies_fini(&all.policies);
	workloads_fini(&all.workloads);
	return status;
}
