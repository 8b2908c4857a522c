/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `convert`: NetworkAttachmentDefinitions as networks, and MultiNetworkPolicies as their filters.
 *
 * Each definition is converted by itself. Then those with the same name and the same result become
 * one network, and the networks get their names, which depend on each other. The policies come last,
 * so the order of the input does not matter. JSON objects serve as hash tables.
 */
#include <assert.h>

#include "common/base/cli.h"
#include "common/kube/manifest.h"
#include "common/record/check.h"
#include "common/record/json_member.h"
#include "statctl/commands.h"
#include "statctl/convert_names.h"
#include "statctl/convert_plugins.h"
#include "statctl/convert_policy.h"

#define EXIT_INCOMPLETE     3
#define DEFINITION_KIND     "NetworkAttachmentDefinition"
#define RESOURCE_ANNOTATION "k8s.v1.cni.cncf.io/resourceName"

/* A network, and the first definition that gives it. */
struct converted {
	struct conversion conversion;
	char *name, *namespace; /* of the definition */
	json_t *namespaces;     /* as keys: of all definitions that give it */
};

struct converter {
	const struct request *request;
	struct converted *v;
	size_t n, max;
	json_t *by_object;               /* "namespace/name" -> index */
	json_t *by_content;              /* name and network -> index */
	size_t counts[REMARK_ERROR + 1]; /* of definitions, by their worst remark */
	struct policies policies;
	size_t policy_counts[REMARK_ERROR + 1];
	bool has_bad_file;
};

static void print_remarks(struct conversion *c)
{
	for (size_t i = 0; i < c->remarks.n; i++)
		cli_print_error("%s", c->remarks.v[i]);
	strlist_fini(&c->remarks);
}

static void converted_fini(struct converted *d)
{
	conversion_fini(&d->conversion);
	free(d->name);
	free(d->namespace);
	json_decref(d->namespaces);
}

/* --- one definition ----------------------------------------------------------------------- */

static void read_annotations(struct section *metadata)
{
	struct section s = section_object(metadata, "annotations");

	s.c->resource = section_text(&s, RESOURCE_ANNOTATION);
	section_close_annotations(&s, "a network");
}

static void read_namespace(
	const struct request *request, struct section *metadata, struct converted *d)
{
	const char *given = section_checked(metadata, "namespace", check_dns_label);
	const char *namespace = given ? given : request->multus->namespace;

	d->namespace = xstrdup(namespace ? namespace : GLOBAL_NAMESPACE);
	free(d->conversion.object);
	d->conversion.object = xasprintf("%s/%.253s", d->namespace, d->name);
	if (!namespace && request->isolates_namespaces)
		section_remark(metadata, "namespace", REMARK_INCOMPLETE,
			"is missing, so all namespaces may use the network: name it with --namespace");
	if (!request->isolates_namespaces && !str_equal(d->namespace, GLOBAL_NAMESPACE))
		section_remark(metadata, "namespace", REMARK_NOTE,
			"pods of all namespaces may use the network: add --namespace-isolation if your Multus has namespaceIsolation");
}

static void read_metadata(
	const struct request *request, struct section *top, struct converted *d)
{
	struct section s = section_object(top, "metadata");
	const char *name = section_checked(&s, "name", check_dns_subdomain);

	if (!name && s.c->worst != REMARK_ERROR)
		section_remark(&s, "name", REMARK_ERROR, "is missing");
	d->name = xstrdup(name ? name : "");
	read_namespace(request, &s, d);
	read_annotations(&s);
	section_close_metadata(&s, "a network");
}

static void read_spec(struct section *top, const char *name)
{
	struct section spec = section_object(top, "spec");
	struct conversion *c = top->c;
	const json_t *value = section_any(&spec, "config");
	const char *config = section_text(&spec, "config");

	if (config) {
		c->line = doc_line(c->doc, value);
		convert_plugins(c, name, config);
	} else if (!value || json_is_string(value)) {
		section_remark(&spec, "config", REMARK_ERROR,
			"is missing, so Multus reads a file on each node: put the content of that file here");
	}
	section_close(&spec);
}

static void read_definition(
	const struct request *request, const struct doc *doc, struct converted *d)
{
	struct conversion *c = &d->conversion;
	struct section top = section_open(c, doc_root(doc), "");

	c->doc = doc;
	(void)section_any(&top, "kind");
	(void)section_choice(&top, "apiVersion", "k8s.cni.cncf.io/v1");
	read_metadata(request, &top, d);
	read_spec(&top, d->name);
	section_close(&top);
	c->line = doc_line(doc, json_object_get(doc_root(doc), "metadata"));
	c->doc = NULL;
	c->resource = NULL;
}

/* --- all definitions ---------------------------------------------------------------------- */

/* Returns the network that the definition gives too, or NULL. Reports a second definition of the
 * same object. */
static struct converted *find_equal(
	struct converter *all, struct converted *d, const char *content)
{
	const struct section metadata = section_open(&d->conversion, NULL, "metadata");
	const json_t *equal = json_object_get(all->by_content, content);
	const json_t *same = json_object_get(all->by_object, d->conversion.object);
	struct converted *other;

	if (!same && !equal)
		return NULL;
	assert(all->v);
	other = &all->v[json_integer_value(same ? same : equal)];
	if (same && !json_equal(same, equal)) {
		section_remark(&metadata, "name", REMARK_ERROR,
			"is defined differently in %s:%u: convert one of them",
			other->conversion.file, other->conversion.line);
		return NULL;
	}
	section_remark(&metadata, "name", REMARK_NOTE,
		"gives the same network as %s, so both are one: nothing to do",
		other->conversion.object);
	return other;
}

/* Takes the definition. */
static void add_definition(struct converter *all, struct converted *d)
{
	struct conversion *c = &d->conversion;
	cleanup_free char *network = allocated(json_dumps(c->network, JSON_SORT_KEYS));
	cleanup_free char *content = xasprintf("%s%s", network, d->name);
	struct converted *equal = c->worst == REMARK_ERROR ? NULL : find_equal(all, d, content);
	const size_t index = equal ? (size_t)(equal - all->v) : all->n;

	print_remarks(c);
	all->counts[c->worst]++;
	if (c->worst != REMARK_ERROR) {
		(void)json_object_set_new(
			all->by_object, c->object, json_integer((json_int_t)index));
		(void)json_object_set_new(
			all->by_content, content, json_integer((json_int_t)index));
		(void)json_object_set_new(
			(equal ? equal : d)->namespaces, d->namespace, json_true());
	}
	if (equal || c->worst == REMARK_ERROR) {
		converted_fini(d);
		return;
	}
	all->v = array_grown(all->v, all->n, &all->max, sizeof(*d));
	all->v[all->n++] = *d;
}

static void convert_object(
	struct converter *all, const struct manifest *m, const struct manifest_object *object)
{
	const bool is_policy = str_equal(object->kind, POLICY_KIND);
	const char *namespace = all->request->multus->namespace;
	struct converted d = {0};
	struct doc *doc;
	struct err err;

	if (!is_policy && !str_equal(object->kind, DEFINITION_KIND)) {
		cli_print_error(
			"%s:%u: %s: the kind \"%s\" is passed over: only a " DEFINITION_KIND
			" or " POLICY_KIND " is converted",
			m->name, object->line, *object->kind ? "note" : "error", object->kind);
		all->has_bad_file = all->has_bad_file || !*object->kind;
		return;
	}
	if (manifest_open(m, object, NULL, NULL, &doc, &err) < 0) {
		cli_print_error("%s", err.message);
		(is_policy ? all->policy_counts : all->counts)[REMARK_ERROR]++;
		return;
	}
	if (is_policy) {
		policies_read(&all->policies, m->name, object->line, doc,
			namespace ? namespace : GLOBAL_NAMESPACE);
		doc_free(doc);
		return;
	}
	conversion_init(&d.conversion, m->name, object->line);
	d.namespaces = json_object();
	read_definition(all->request, doc, &d);
	doc_free(doc);
	add_definition(all, &d);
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

/* --- the result --------------------------------------------------------------------------- */

/* uses: how many networks have each name of a definition. */
static bool is_ambiguous(const struct converted *d, const json_t *uses)
{
	return json_integer_value(json_object_get(uses, d->name)) > 1;
}

static bool keeps_name(const struct converted *d, const json_t *uses)
{
	cleanup_free char *valid = convert_name(d->name);

	return str_equal(valid, d->name) && !is_ambiguous(d, uses);
}

static char *rename_network(struct converted *d, const json_t *uses, json_t *taken)
{
	const struct section metadata = section_open(&d->conversion, NULL, "metadata");
	const bool needs_namespace = is_ambiguous(d, uses);
	char *name =
		convert_unique_name(needs_namespace ? d->conversion.object : d->name, taken);

	section_remark(&metadata, "name", REMARK_NOTE,
		"%s: let its pods ask for the network %s",
		needs_namespace ? "another namespace has a different definition of this name"
				: "a network's name is a DNS label of at most 40 characters",
		name);
	print_remarks(&d->conversion);
	return name;
}

static json_t *limits_of(const struct converted *d)
{
	json_t *namespaces = json_array();

	JSON_FOR_EACH_MEMBER (namespace, unused, d->namespaces)
		(void)json_array_append_new(namespaces, json_string(namespace));
	return json_pack("[{so}]", "namespaces", namespaces);
}

/* Valid names are reserved first, so that no changed name takes one of them. */
static json_t *list_networks(struct converter *all)
{
	json_auto_t *uses = json_object(), *taken = json_object();
	json_t *networks = json_array();

	LIST_FOR_EACH (const struct converted, d, all)
		(void)json_object_set_new(uses, d->name,
			json_integer(json_integer_value(json_object_get(uses, d->name)) + 1));
	LIST_FOR_EACH (const struct converted, d, all)
		if (keeps_name(d, uses))
			(void)json_object_set_new(taken, d->name, json_true());
	LIST_FOR_EACH (struct converted, d, all) {
		cleanup_free char *name =
			keeps_name(d, uses) ? xstrdup(d->name) : rename_network(d, uses, taken);
		json_t *network = json_pack("{ss}", "name", name);

		(void)json_object_update(network, d->conversion.network);
		if (all->request->isolates_namespaces &&
			!json_object_get(d->namespaces, GLOBAL_NAMESPACE))
			(void)json_object_set_new(network, "limits", limits_of(d));
		(void)json_array_append_new(networks, network);
	}
	return networks;
}

/* The templates are documents of their own, since neither the chart nor a configuration has them. */
static void print_result(struct converter *all)
{
	const enum output_format format = all->request->format;
	json_auto_t *networks = list_networks(all);
	json_auto_t *templates = policies_apply(
		&all->policies, networks, all->by_object, all->request->isolates_namespaces);

	for (size_t i = 0; i < all->policies.n; i++) {
		struct conversion *c = policies_conversion(&all->policies, i);

		print_remarks(c);
		all->policy_counts[c->worst]++;
	}
	/* An empty list would remove all networks where it is applied. */
	if (all->n > 0)
		output_tree(format, json_pack("{sO}", "networks", networks));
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

	if (all->n + counts[REMARK_ERROR] == 0) {
		if (!all->has_bad_file)
			cli_print_error("statctl: found no " DEFINITION_KIND);
		return EXIT_FAILURE;
	}
	cli_print_error(
		"statctl: definitions: %zu complete, %zu incomplete, %zu failed. CONVERSION in statctl(1) lists what differs for all pods",
		counts[REMARK_NOTE], counts[REMARK_INCOMPLETE], counts[REMARK_ERROR]);
	if (all->policies.n + policies[REMARK_ERROR] > 0)
		cli_print_error("statctl: policies: %zu complete, %zu incomplete, %zu invalid",
			policies[REMARK_NOTE], policies[REMARK_INCOMPLETE],
			policies[REMARK_ERROR]);
	if (counts[REMARK_ERROR] + policies[REMARK_ERROR] > 0 || all->has_bad_file)
		return EXIT_FAILURE;
	if (counts[REMARK_INCOMPLETE] + policies[REMARK_INCOMPLETE] > 0)
		return EXIT_INCOMPLETE;
	return EXIT_SUCCESS;
}

int run_convert(struct statctl *s UNUSED, const struct request *request, struct err *err)
{
	const char *namespace = request->multus->namespace;
	struct converter all = {.request = request};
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
	all.by_object = json_object();
	all.by_content = json_object();
	for (char *const *path = request->operands; *path; path++)
		convert_file(&all, *path);
	print_result(&all);
	status = summarize(&all);
	LIST_FOR_EACH (struct converted, d, &all)
		converted_fini(d);
	free(all.v);
	policies_fini(&all.policies);
	json_decref(all.by_object);
	json_decref(all.by_content);
	return status;
}
