/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a mask removes is removed from the text, and Jansson parses the rest.
 *
 * Jansson does not know lines, so the text is kept: text and tree have the same shape, and the
 * lines are found by walking both side by side. Only messages need them.
 */
#include "common/kube/documents/doc.h"

#include <string.h>

#include "common/base/text_file.h"
#include "common/base/util.h"
#include "common/kube/documents/json_mask.h"
#include "common/kube/documents/json_text.h"
#include "common/kube/documents/yaml_json.h"
#include "common/record/json_member.h"

struct node_line {
	uintptr_t node;
	unsigned line;
};

struct doc {
	struct rec_source source;
	char *name;
	struct buf text;
	unsigned lines_before;
	json_t *root;
	struct buf index; /* struct node_line, sorted; empty until a line is asked for */
};

json_t *doc_root(const struct doc *doc)
{
	return doc->root;
}

const char *doc_name(const struct doc *doc)
{
	return doc->name;
}

void doc_free(struct doc *doc)
{
	if (!doc)
		return;
	json_decref(doc->root);
	buf_fini(&doc->text);
	buf_fini(&doc->index);
	free(doc->name);
	free(doc);
}

const struct rec_source *doc_source(const struct doc *doc)
{
	return doc ? &doc->source : NULL;
}

void doc_collect(struct doc *doc, struct strlist *mistakes)
{
	doc->source.mistakes = mistakes;
}

void doc_collect_by_path(struct doc *doc, struct strmap *by_path)
{
	doc->source.by_path = by_path;
}

/* --- lines -------------------------------------------------------------------------------- */

static struct json_text_lines lines_of(const struct doc *doc)
{
	return (struct json_text_lines){doc->text.data, doc->lines_before + 1};
}

/* Goes to the next key or value. The tree says where a list or an object ends. */
static void skip_punctuation(struct json_text *left)
{
	const size_t n = strspn(left->at, " \t\r\n,:]}");

	*left = (struct json_text){left->at + n, left->len - n};
}

/* Members have the same order in text and tree. Jansson has accepted the text. */
static void index_node(
	struct buf *index, struct json_text_lines *lines, struct json_text *left, const json_t *tree)
{
	struct node_line entry = {.node = (uintptr_t)tree};
	struct json_text unused;

	skip_punctuation(left);
	entry.line = json_text_line(lines, left->at);
	buf_put(index, &entry, sizeof(entry));
	if (!json_is_object(tree) && !json_is_array(tree)) {
		(void)json_text_value(left, &unused);
		return;
	}
	*left = (struct json_text){left->at + 1, left->len - 1};
	JSON_FOR_EACH (item, tree)
		index_node(index, lines, left, item);
	JSON_FOR_EACH_MEMBER (key, item, tree) {
		skip_punctuation(left);
		(void)json_text_value(left, &unused);
		index_node(index, lines, left, item);
	}
}

static int compare_nodes(const void *a, const void *b)
{
	const struct node_line *x = a, *y = b;

	return (x->node > y->node) - (x->node < y->node);
}

static void make_index(struct doc *doc)
{
	struct json_text left = {doc->text.data, doc->text.len};
	struct json_text_lines lines = lines_of(doc);

	index_node(&doc->index, &lines, &left, doc->root);
	qsort(doc->index.data, doc->index.len / sizeof(struct node_line),
		sizeof(struct node_line), compare_nodes);
}

unsigned doc_line(const struct doc *doc, const json_t *node)
{
	const struct node_line wanted = {.node = (uintptr_t)node}, *found;

	if (!node || json_is_null(node) || json_is_boolean(node))
		return 0;
	if (doc->index.len == 0)
		make_index((struct doc *)(uintptr_t)doc);
	found = bsearch(&wanted, doc->index.data, doc->index.len / sizeof(wanted),
		sizeof(wanted), compare_nodes);
	return found ? found->line : 0;
}

static unsigned source_line(const struct rec_source *source, const json_t *node)
{
	return doc_line((const struct doc *)(const void *)source, node);
}

/* --- parsing ------------------------------------------------------------------------------ */

/* The first list or object that is too deep, or NULL. */
static const json_t *find_too_deep(const json_t *node, unsigned depth)
{
	const json_t *found = NULL;

	if (!json_is_array(node) && !json_is_object(node))
		return NULL;
	if (depth == DOC_MAX_DEPTH)
		return node;
	JSON_FOR_EACH (item, node)
		found = found ? found : find_too_deep(item, depth + 1);
	JSON_FOR_EACH_MEMBER (key, item, node)
		found = found ? found : find_too_deep(item, depth + 1);
	return found;
}

[[nodiscard]] static int refuse_repaired(const struct doc *doc, struct err *err)
{
	const char *at = strstr(doc->text.data, TEXT_REPLACEMENT);
	struct json_text_lines lines = lines_of(doc);

	if (!at)
		return 0;
	return err_set(err, ERR_INVALID, "%s:%u: has a character that is not UTF-8: save the file as UTF-8",
		doc->name, json_text_line(&lines, at));
}

[[nodiscard]] static int parse_text(struct doc *doc, bool was_repaired, struct err *err)
{
	const json_t *too_deep;
	json_error_t why;

	if (doc->text.len > DOC_MAX_BYTES)
		return err_set(err, ERR_INVALID, "%s:%u: the object is longer than the limit of %u MiB",
			doc->name, doc->lines_before + 1, DOC_MAX_BYTES >> 20);
	if (was_repaired && refuse_repaired(doc, err) < 0)
		return -1;
	doc->root = json_loadb(doc->text.data, doc->text.len,
		JSON_REJECT_DUPLICATES | JSON_DECODE_ANY, &why);
	if (!doc->root && yaml_json_check(doc->name, doc->text.data, doc->text.len, err) < 0)
		return -1;
	if (!doc->root)
		return err_set(err, ERR_INVALID, "%s:%d:%d: %s", doc->name,
			(int)doc->lines_before + why.line, why.column, why.text);
	too_deep = find_too_deep(doc->root, 0);
	if (too_deep)
		return err_set(err, ERR_INVALID, "%s:%u: nested deeper than %d", doc->name,
			doc_line(doc, too_deep), DOC_MAX_DEPTH);
	return 0;
}

int doc_parse(const struct doc_text *in, const struct json_mask *mask, const char *owner,
	struct doc **ret, struct err *err)
{
	struct doc *doc = NEW(struct doc, .name = xstrdup(in->name), .lines_before = in->lines_before);
	struct err not_json; /* Jansson says where */

	doc->source = (struct rec_source){.name = doc->name, .line = source_line};
	if (!mask || json_mask_text(mask, owner, in->text, in->len, &doc->text, &not_json) < 0)
		buf_put(&doc->text, in->len ? in->text : "", in->len);
	if (parse_text(doc, in->was_repaired, err) < 0) {
		doc_free(doc);
		return -1;
	}
	*ret = doc;
	return 0;
}
