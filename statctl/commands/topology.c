/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The command "topology": NUMA nodes, their physical functions, the devices of these, and the claims and
 * pods that use them, as a tree of text or as an SVG image. Macvlan and similar children are below their
 * parent interface, other devices below their manager.
 */
#include <string.h>

#include "statctl/commands/commands.h"
#include "statctl/output/svg.h"

enum level { LEVEL_NODE, LEVEL_PARENT, LEVEL_DEVICE, LEVEL_MAX };

struct leaf {
	char *names[LEVEL_MAX]; /* the sort key, and what is printed */
	const struct device_row *device;
};

static char *node_name(const struct device_row *d)
{
	cleanup_buf struct buf number = BUF_INIT;

	device_attribute(d, "numaNode", &number);
	return number.len ? xasprintf("NUMA node %s", number.data) : xstrdup("no NUMA node");
}

static char *parent_name(const struct device_row *d)
{
	cleanup_buf struct buf pf = BUF_INIT, parent = BUF_INIT;

	device_attribute(d, "pfName", &pf);
	device_attribute(d, "parentIfName", &parent);
	if (pf.len)
		return xasprintf("physical function %s", pf.data);
	return parent.len ? xasprintf("parent %s", parent.data) : xasprintf("manager %s", d->manager);
}

static int compare_leaves(const void *a, const void *b)
{
	const struct leaf *x = a, *y = b;
	int order = 0;

	for (int level = 0; level < LEVEL_MAX && order == 0; level++)
		order = strverscmp(x->names[level], y->names[level]);
	return order;
}

/* --- printing --------------------------------------------------------------------------------- */

/* Whether a leaf behind this one is in the same branch, but in another one a level deeper: then the line
 * of that level goes on below. */
static bool goes_on(const struct leaf *leaves, size_t n, size_t at, int level)
{
	for (size_t i = at + 1; i < n; i++) {
		for (int above = 0; above < level; above++)
			if (strcmp(leaves[i].names[above], leaves[at].names[above]) != 0)
				return false;
		if (strcmp(leaves[i].names[level], leaves[at].names[level]) != 0)
			return true;
	}
	return false;
}

/* on: bits of the levels whose lines go on below this one. */
static void put_branch(unsigned on, int level, struct buf *out)
{
	const bool utf8 = MB_CUR_MAX > 1;

	for (int above = 1; above < level; above++)
		buf_puts(out, !(on >> above & 1) ? "   " : utf8 ? "\xe2\x94\x82  " : "|  ");
	if (level == 0)
		return;
	if (on >> level & 1)
		buf_puts(out, utf8 ? "\xe2\x94\x9c\xe2\x94\x80 " : "|- ");
	else
		buf_puts(out, utf8 ? "\xe2\x94\x94\xe2\x94\x80 " : "`- ");
}

/* Returns how many it has. */
static size_t put_users(
	const struct device_row *d, const struct table_list_result *rows, struct buf *out)
{
	size_t users = 0;

	LIST_FOR_EACH (const struct alloc_row, a, &rows->allocations) {
		if (strcmp(a->device_name, d->name) != 0)
			continue;
		buf_printf(out, "%s %s: claim ", users++ ? "," : "", alloc_state_name(alloc_state(a)));
		alloc_claim(a, out);
		buf_puts(out, ", pod ");
		alloc_pod(a, out);
		if (a->pod_if_name)
			buf_printf(out, " as %s", a->pod_if_name);
	}
	buf_puts(out, users ? "" : d->pool ? " free" : " not offered");
	return users;
}

/* Prints the lines that the leaf does not share with the one before; svg: into the image, unless NULL. */
static void print_leaf(const struct leaf *leaves, size_t n, size_t at,
	const struct table_list_result *rows, struct svg *svg)
{
	const struct device_row *d = leaves[at].device;
	const char *interface = d->device ? d->device->kernel_if_name : NULL;
	bool is_new = at == 0;
	unsigned on = 0;

	for (int level = 0; level < LEVEL_MAX; level++) {
		cleanup_buf struct buf line = BUF_INIT;
		enum svg_mark mark = SVG_NO_MARK;

		on |= (unsigned)goes_on(leaves, n, at, level) << level;
		is_new = is_new || strcmp(leaves[at].names[level], leaves[at - 1].names[level]) != 0;
		if (!is_new)
			continue;
		if (!svg)
			put_branch(on, level, &line);
		buf_puts(&line, leaves[at].names[level]);
		if (level == LEVEL_DEVICE) {
			if (interface && strcmp(interface, d->name) != 0)
				buf_printf(&line, " (%s)", interface);
			mark = put_users(d, rows, &line) ? SVG_TAKEN : d->pool ? SVG_FREE : SVG_UNOFFERED;
		}
		str_sanitize(line.data);
		if (svg)
			svg_line(svg, level, on, mark, line.data);
		else
			output_line(level == LEVEL_NODE ? TINT_HEAD : TINT_NONE, "%s", line.data);
	}
}

/* --- the command ------------------------------------------------------------------------------ */

static void show(const struct table_list_result *rows, struct svg *svg)
{
	const size_t n = rows->devices.n;
	cleanup_free struct leaf *leaves = xcalloc(n, sizeof(*leaves));

	for (size_t i = 0; i < n; i++) {
		const struct device_row *d = &rows->devices.v[i];

		leaves[i] = (struct leaf){{node_name(d), parent_name(d), xstrdup(d->name)}, d};
	}
	qsort(leaves, n, sizeof(*leaves), compare_leaves);
	for (size_t i = 0; i < n; i++)
		print_leaf(leaves, n, i, rows, svg);
	if (n == 0 && !svg)
		output_line(TINT_NONE, "(none)");
	for (size_t i = 0; i < n; i++)
		for (int level = 0; level < LEVEL_MAX; level++)
			free(leaves[i].names[level]);
}

int run_topology(struct statctl *s, const struct request *request, struct err *err)
{
	const struct table_list both = {};
	struct table_list_result rows = {};
	struct svg svg = {};

	if (statctl_call(s, API_TABLE_LIST, &both, &rows, err) < 0)
		return -1;
	filter_rows(request, &rows);
	show(&rows, request->format == OUTPUT_SVG ? &svg : NULL);
	if (request->format == OUTPUT_SVG)
		svg_print(&svg);
	rec_fini(api_method_info(API_TABLE_LIST)->result, &rows);
	return 0;
}
