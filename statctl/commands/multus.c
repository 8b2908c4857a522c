/* SPDX-License-Identifier: Apache-2.0 */
/* The command `multus`: which network of a pod gets which device from Multus, and what will go wrong. */
#include "statctl/commands/multus.h"

#include <string.h>

#include "common/record/json_member.h"
#include "statctl/multus/assign.h"

static const char *const level_names[] = {
	[FINDING_NOTE] = "note",
	[FINDING_PROBLEM] = "problem",
	[FINDING_FATAL] = "fatal",
};

static const enum tint level_tints[] = {
	[FINDING_NOTE] = TINT_NONE,
	[FINDING_PROBLEM] = TINT_BAD,
	[FINDING_FATAL] = TINT_BAD,
};

/* --- the table -------------------------------------------------------------------------------- */

static void cell_network(const void *row, struct buf *out)
{
	const struct assigned *a = row;

	buf_printf(out, "%s/%s", a->network->namespace, a->network->name);
}

static enum tint cell_device(const void *row, const void *ctx UNUSED, struct buf *out)
{
	const struct assigned *a = row;

	buf_puts(out, a->device ? a->device->id : a->resource ? "none" : "");
	return a->device ? TINT_GOOD : a->resource ? TINT_BAD : TINT_NONE;
}

static void cell_from(const void *row, struct buf *out)
{
	const struct grant *g = ((const struct assigned *)row)->device;

	if (g && g->container)
		buf_printf(out, "container %s%s", g->container, g->claim ? ", " : "");
	if (g && g->claim)
		buf_printf(out, "claim %s", g->claim);
	if (g && g->request)
		buf_printf(out, ", request %s", g->request);
}

static const struct output_column columns[] = {
	{.heading = "NETWORK", .text = cell_network, .is_name = true},
	{.heading = "INTERFACE", COLUMN_TEXT(struct assigned, interface)},
	{.heading = "RESOURCE", COLUMN_TEXT(struct assigned, resource), .is_name = true},
	{.heading = "DEVICE", .cell = cell_device},
	{.heading = "FROM", .text = cell_from, .is_prose = true},
};

/* --- text ------------------------------------------------------------------------------------- */

/* A configuration may have lines of its own. */
static void print_config(const struct assigned *a)
{
	const char *line = a->config;

	output_blank();
	output_line(TINT_HEAD, "%s/%s, %s:", a->network->namespace, a->network->name, a->interface);
	for (;;) {
		const size_t len = strcspn(line, "\n");

		output_line(TINT_NONE, "%.*s", (int)len, line);
		if (!line[len])
			return;
		line += len + 1;
	}
}

static void print_findings(const struct findings *findings)
{
	LIST_FOR_EACH (const struct finding, f, findings) {
		output_line(level_tints[f->level], "%s: %s%s", f->about ? f->about : "pod", f->text,
			f->level == FINDING_FATAL ? ". The pod does not start" : "");
		if (f->remedy)
			output_line(TINT_NONE, "    %s", f->remedy);
	}
}

static void print_text(const struct assignment *a, enum output_format format)
{
	const struct output_table table = {columns, ARRAY_SIZE(columns), sizeof(struct assigned), NULL};

	output_table_print(&table, a->v, a->n, format);
	if (format == OUTPUT_NAME)
		return;
	for (size_t i = 0; i < a->n && format == OUTPUT_WIDE; i++)
		if (a->v[i].config)
			print_config(&a->v[i]);
	if (a->findings.n > 0)
		output_blank();
	print_findings(&a->findings);
}

/* --- JSON ------------------------------------------------------------------------------------- */

static json_t *encode_network(const struct assigned *a)
{
	const struct grant none = {}, *g = a->device ? a->device : &none;

	return json_pack("{ss ss ss ss* ss* ss* ss* ss* ss*}", "namespace", a->network->namespace, "name", a->network->name,
		"interface", a->interface, "resourceName", a->resource, "deviceID", g->id, "container", g->container, "claim",
		g->claim, "request", g->request, "config", a->config);
}

static json_t *encode(const json_t *pod, const struct assignment *a)
{
	const json_t *metadata = json_object_get(pod, "metadata");
	json_t *networks = json_array(), *findings = json_array();

	for (size_t i = 0; i < a->n; i++)
		(void)json_array_append_new(networks, encode_network(&a->v[i]));
	LIST_FOR_EACH (const struct finding, f, &a->findings)
		(void)json_array_append_new(findings,
			json_pack("{ss ss* ss ss*}", "level", level_names[f->level], "about", f->about, "message", f->text,
				"remedy", f->remedy));
	return json_pack("{s{ss ss} so so}", "pod", "namespace", text_at(metadata, "namespace"), "name",
		text_at(metadata, "name"), "networks", networks, "findings", findings);
}

/* --- the command ------------------------------------------------------------------------------ */

static enum multus_release release_of(const char *name)
{
	static const char *const names[] = {
		[MULTUS_NOW] = "now", [MULTUS_4_1] = "4.1", [MULTUS_4_2] = "4.2", [MULTUS_4_3] = "4.3"};

	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		if (str_equal(names[i], name))
			return (enum multus_release)i;
	return MULTUS_NOW;
}

static int show(const struct request *request, struct multus_sources *from)
{
	const struct assign_input in = {
		.pod = from->pod,
		.definitions = from->definitions,
		.claims = from->claims,
		.slices = from->slices,
		.kubelet = &from->kubelet,
		.has_no_kubelet = from->has_no_kubelet,
		.omits_init_containers = request->multus->checkpoint && !request->multus->pod_resources,
		.release = from->release,
	};
	struct assignment a;
	int status;

	assign(&in, &a);
	for (size_t i = 0; i < from->findings.n; i++)
		findings_move(&a.findings, &from->findings.v[i]);
	if (from->has_no_kubelet && findings_worst(&a.findings) > FINDING_NOTE)
		(void)findings_add(&a.findings, FINDING_NOTE, NULL, "add --pod-resources or --checkpoint",
			"the devices that the kubelet has assigned are unknown");
	if (request->format == OUTPUT_JSON || request->format == OUTPUT_YAML)
		output_tree(request->format, encode(from->pod, &a));
	else
		print_text(&a, request->format);
	status = findings_worst(&a.findings) == FINDING_NOTE ? EXIT_SUCCESS : EXIT_FAILURE;
	assignment_fini(&a);
	return status;
}

int run_multus(struct statctl *s, const struct request *request, struct err *err)
{
	struct multus_sources from = {
		.release = release_of(request->multus->release),
		.definitions = json_array(),
		.claims = json_array(),
		.slices = json_array(),
	};
	const struct multus_options *o = request->multus;
	int status = RUN_USAGE;

	if (request->pod)
		status = multus_read_files(request, &from, err);
	else if (o->definitions.n || o->claims.n || o->slices.n)
		(void)err_set(err, ERR_INVALID, "--nad, --claim and --slice are for a pod in a file, which --pod names");
	else if (request->operands[0])
		status = multus_read_node(s, request, &from, err);
	else
		(void)err_set(err, ERR_INVALID, "multus needs the name of a pod, or its file with --pod");
	if (status == 0)
		status = show(request, &from);
	json_decref(from.pod);
	json_decref(from.definitions);
	json_decref(from.claims);
	json_decref(from.slices);
	grants_fini(&from.kubelet);
	findings_fini(&from.findings);
	return status;
}
