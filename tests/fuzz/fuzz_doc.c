/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Manifests in any encoding, YAML or JSON: every node's line is one of the text's, and the tree written as JSON
 * is read as the same tree.
 */
#include <assert.h>
#include <string.h>

#include "common/kube/documents/json_text.h"
#include "common/kube/documents/manifest.h"
#include "tests/fuzz/fuzz.h"
#include "tests/unit/one_object.h"

static unsigned lines_of(const uint8_t *data, size_t size)
{
	unsigned n = 1;

	/* YAML's other line breaks take two and three bytes */
	for (size_t i = 0; i < size; i++)
		n += data[i] < 0x20 || data[i] > 0x7e;
	return n;
}

static void check_lines(const struct doc *doc, const json_t *node, unsigned max)
{
	const char *key;
	json_t *child;
	size_t i;

	assert(doc_line(doc, node) <= max);
	json_object_foreach ((json_t *)(uintptr_t)node, key, child)
		check_lines(doc, child, max);
	json_array_foreach (node, i, child)
		check_lines(doc, child, max);
}

static void check_round_trip(const json_t *root)
{
	cleanup_free char *text = json_dumps(root, JSON_COMPACT);
	struct err err = ERR_INIT;
	struct doc *again;

	assert(text);
	assert(manifest_parse_one("again", text, strlen(text), NULL, NULL, &again, &err) == 0);
	assert(json_equal(root, doc_root(again)));
	doc_free(again);
}

static void check_object(const struct manifest *m, const struct manifest_object *object, unsigned lines)
{
	struct err err = ERR_INIT;
	struct doc *doc;

	assert(object->line >= 1 && object->line <= lines);
	if (manifest_open(m, object, NULL, NULL, &doc, &err) < 0) {
		assert(err.kind == ERR_INVALID && str_has_prefix(err.message, "fuzz:"));
		return;
	}
	assert(json_is_object(doc_root(doc)) && doc_line(doc, doc_root(doc)) == object->line);
	check_lines(doc, doc_root(doc), lines);
	check_round_trip(doc_root(doc));
	doc_free(doc);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	cleanup_manifest struct manifest m = {};
	const unsigned lines = lines_of(data, size);
	struct err err = ERR_INIT;
	struct json_text rest, value;

	if (manifest_parse("fuzz", (const char *)data, size, &m, &err) < 0) {
		assert(err.kind == ERR_INVALID);
		return 0;
	}
	/* nothing was left unread */
	rest = (struct json_text){m.json.data, m.json.len};
	while (!json_text_is_blank(rest))
		assert(json_text_value(&rest, &value) == 0);
	for (size_t i = 0; i < m.n_objects; i++)
		check_object(&m, &m.objects[i], lines);
	return 0;
}
