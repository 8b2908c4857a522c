/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/convert/definition.h"

#include "common/record/check.h"
#include "common/record/json_member.h"
#include "statctl/convert/plugins.h"

#define RESOURCE_ANNOTATION "k8s.v1.cni.cncf.io/resourceName"

static void read_annotations(struct section *metadata)
{
	struct section s = section_object(metadata, "annotations");

	s.c->resource = section_text(&s, RESOURCE_ANNOTATION);
	section_close_annotations(&s, "a network");
}

/* target replaces the object's own namespace, and may be NULL. */
static void read_namespace(const struct convert_options *options, struct section *metadata,
	const char *target, struct definition *d)
{
	const char *given = section_checked(metadata, "namespace", check_dns_label);
	const char *namespace = target ? target : given ? given : options->namespace;

	d->has_namespace = namespace != NULL;
	d->namespace = xstrdup(namespace ? namespace : GLOBAL_NAMESPACE);
	free(d->conversion.object);
	d->conversion.object = xasprintf("%s/%.253s", d->namespace, d->name);
	if (!namespace && options->isolates_namespaces)
		section_remark(metadata, "namespace", REMARK_INCOMPLETE,
			"is missing, so all namespaces may use the network: name it with --namespace");
	if (!options->isolates_namespaces && !str_equal(d->namespace, GLOBAL_NAMESPACE))
		section_remark(metadata, "namespace", REMARK_NOTE,
			"pods of all namespaces may use the network: add --namespace-isolation if your Multus has namespaceIsolation");
}

static void read_metadata(const struct convert_options *options, struct section *top,
	const char *target, struct definition *d)
{
	struct section s = section_object(top, "metadata");
	const char *name = section_checked(&s, "name", check_dns_subdomain);

	if (!name && s.c->worst != REMARK_ERROR)
		section_remark(&s, "name", REMARK_ERROR, "is missing");
	d->name = xstrdup(name ? name : "");
	read_namespace(options, &s, target, d);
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
	const struct convert_options *options, struct section *top, struct definition *d)
{
	(void)section_choice(top, "apiVersion", "k8s.cni.cncf.io/v1");
	read_metadata(options, top, NULL, d);
	read_spec(top, d->name);
}

static void read_sriov_network(
	const struct convert_options *options, struct section *top, struct definition *d)
{
	cleanup_section struct section spec = section_object(top, "spec");

	free(d->conversion.object);
	d->conversion.object = xstrdup(SRIOV_NETWORK_KIND);
	d->conversion.has_exact_names = true;
	(void)section_choice(top, "apiVersion", SRIOV_API_VERSION);
	(void)section_any(top, "status");
	read_metadata(
		options, top, section_checked(&spec, "networkNamespace", check_dns_label), d);
	convert_sriov_network(&spec, d->name);
}

void definition_read(
	const struct convert_options *options, const struct doc *doc, struct definition *d)
{
	struct conversion *c = &d->conversion;
	struct section top = section_open(c, doc_root(doc), "");

	c->doc = doc;
	c->vf_resources = options->vf_resources;
	(void)section_any(&top, "kind");
	if (str_equal(text_at(top.value, "kind"), SRIOV_NETWORK_KIND))
		read_sriov_network(options, &top, d);
	else
		read_definition(options, &top, d);
	section_close(&top);
	c->line = doc_line(doc, json_object_get(doc_root(doc), "metadata"));
	c->doc = NULL;
	c->resource = NULL;
}

void definition_fini(struct definition *d)
{
	conversion_fini(&d->conversion);
	free(d->name);
	free(d->namespace);
}
