/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/check/skipped.h"

#include "common/base/shorten.h"
#include "common/kube/documents/json_mask.h"
#include "common/record/json_member.h"
#include "statctl/output/output.h"

#define MAX_NAME            253
/* In the text. All values of the chart fit, so that a misspelt one is seen. */
#define MAX_SHOWN_DOCUMENTS 5
#define MAX_SHOWN_VALUES    32

JSON_MASK(skipped_name_mask, {"name", NULL});
JSON_MASK(skipped_document_mask, {"metadata", &skipped_name_mask});

void skipped_add_document(
	struct skipped *skipped, const struct manifest *m, const struct manifest_object *o)
{
	struct doc *doc = NULL;
	const char *name = "";
	struct err ignored; /* the mistakes of another kind are not netclaim's */

	if (manifest_open(m, o, &skipped_document_mask, NULL, &doc, &ignored) == 0)
		name = text_at(json_object_get(doc_root(doc), "metadata"), "name");
	LIST_ADD(&skipped->documents, (struct skipped_item){.file = xstrdup(m->name),
					      .line = o->line,
					      .kind = str_shorten(o->kind, MAX_NAME),
					      .name = str_shorten(name, MAX_NAME)});
	doc_free(doc);
}

/* Whether the value goes into a node's configuration, which is checked. */
static bool is_checked_value(const char *name, const json_t *value)
{
	return str_equal(name, "networks") || str_equal(name, "driverName") ||
	       (str_equal(name, "nodeConfig") && json_is_object(value)) ||
	       (str_equal(name, "sharedNetworks") && json_is_boolean(value));
}

void skipped_add_values(struct skipped *skipped, const struct doc *doc)
{
	JSON_FOR_EACH_MEMBER (name, value, doc_root(doc))
		if (!is_checked_value(name, value))
			LIST_ADD(&skipped->values,
				(struct skipped_item){.file = xstrdup(doc_name(doc)),
					.name = str_shorten(name, MAX_NAME)});
}

static void describe_skipped(const struct skipped_item *item, struct buf *out)
{
	if (!item->kind)
		buf_puts(out, item->name);
	else if (!*item->kind)
		buf_printf(out, "%s:%u (no kind, networks or nodeConfig.pools)", item->file,
			item->line);
	else
		buf_printf(out, "%s%s%s", item->kind, *item->name ? " " : "", item->name);
}

static void print_skipped(const char *label, const struct skipped_items *items, size_t max)
{
	cleanup_buf struct buf text = BUF_INIT;

	for (size_t i = 0; i < MIN(items->n, max); i++) {
		buf_puts(&text, i > 0 ? ", " : "");
		describe_skipped(&items->v[i], &text);
	}
	if (items->n > max)
		buf_printf(&text, " and %zu more, which -o json lists", items->n - max);
	if (items->n > 0)
		output_line(TINT_NONE, "Not checked: %s%s", label, text.data);
}

void skipped_print(const struct skipped *skipped)
{
	print_skipped("", &skipped->documents, MAX_SHOWN_DOCUMENTS);
	print_skipped("values that only Helm checks: ", &skipped->values, MAX_SHOWN_VALUES);
}

json_t *skipped_encode(const struct skipped_items *items)
{
	json_t *list = json_array();

	LIST_FOR_EACH (const struct skipped_item, item, items)
		(void)json_array_append_new(
			list, json_pack("{ss so* ss* ss}", "file", item->file, "line",
				      item->kind ? json_integer(item->line) : NULL, "kind",
				      item->kind, "name", item->name));
	return list;
}

static void skipped_items_fini(struct skipped_items *items)
{
	LIST_FOR_EACH (struct skipped_item, item, items) {
		free(item->file);
		free(item->kind);
		free(item->name);
	}
	free(items->v);
}

void skipped_fini(struct skipped *skipped)
{
	skipped_items_fini(&skipped->documents);
	skipped_items_fini(&skipped->values);
}
