/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/world/ledger.h"

#include <inttypes.h>
#include <string.h>

#include "common/base/siphash.h"
#include "common/record/check.h"
#include "common/record/json_member.h"

#define VERSION_OF_HEAD_ALONE 1
#define VERSION_WITH_PAGES    2

unsigned ledger_page_of(const char *node)
{
	return (unsigned)(siphash_stable(node, strlen(node)) % LEDGER_PAGES);
}

/* --- decoding ----------------------------------------------------------------------------- */

[[nodiscard]] static int check_tree(const json_t *tree, struct err *err)
{
	const json_int_t version = json_integer_value(json_object_get(tree, "version"));
	json_t *nodes = json_object_get(tree, "nodes");

	if (version > VERSION_WITH_PAGES)
		return err_set(err, ERR_INVALID,
			"version: it was written by a newer release; this one supports %d",
			VERSION_WITH_PAGES);
	if (version < VERSION_OF_HEAD_ALONE || !json_is_object(nodes))
		return err_set(err, ERR_INVALID, "it lacks version or nodes");
	JSON_FOR_EACH_MEMBER (name, object, nodes) {
		struct holding holding = {};

		if (check_dns_subdomain(name, err) < 0)
			return err_wrap(err, "nodes");
		if (holding_decode(object, &holding, err) < 0)
			return err_wrap(err, "nodes.%s", name);
		holding_fini(&holding);
	}
	return 0;
}

[[nodiscard]] static int decode_stamps(const json_t *pages, uint64_t *stamps, struct err *err)
{
	if (pages && !json_is_object(pages))
		return err_set(err, ERR_INVALID, "pages: must be an object");
	JSON_FOR_EACH_MEMBER (name, stamp, pages) {
		int64_t page;

		if (parse_i64(name, 0, LEDGER_PAGES - 1, &page) < 0 ||
			json_integer_value(stamp) < 1)
			return err_set(err, ERR_INVALID,
				"pages: each key must be a number below %d, and its value a number above 0",
				LEDGER_PAGES);
		stamps[page] = (uint64_t)json_integer_value(stamp);
	}
	return 0;
}

int ledger_decode(const char *text,
	void (*each)(void *ctx, const char *node, struct holding *holding), void *ctx,
	uint64_t ret_stamps[static LEDGER_PAGES], struct err *err)
{
	json_auto_t *tree = NULL;
	json_error_t where;

	memset(ret_stamps, 0, LEDGER_PAGES * sizeof(*ret_stamps));
	if (!text || !*text)
		return 0;
	tree = json_loads(text, JSON_REJECT_DUPLICATES, &where);
	if (!tree)
		return err_set(err, ERR_INVALID, "line %d: %s", where.line, where.text);
	if (check_tree(tree, err) < 0 ||
		decode_stamps(json_object_get(tree, "pages"), ret_stamps, err) < 0)
		return -1;
	JSON_FOR_EACH_MEMBER (name, object, json_object_get(tree, "nodes")) {
		struct holding holding = {};

		(void)holding_decode(object, &holding, err);
		each(ctx, name, &holding);
	}
	return 0;
}

/* --- encoding ----------------------------------------------------------------------------- */

/* A line for each node, for people. The name of a node needs no escapes. */
void ledger_put(struct buf *lines, const char *node, const struct holding *holding)
{
	json_auto_t *object = holding_encode(holding);
	cleanup_free char *line = allocated(json_dumps(object, JSON_COMPACT));

	buf_printf(lines, ",\n\"%s\":%s", node, line);
}

static char *text_of(int version, const struct buf *lines, const char *rest)
{
	return xasprintf("{\"version\":%d,\"nodes\":{%s\n}%s}\n", version,
		lines->len > 0 ? lines->data + strlen(",") : "", rest);
}

char *ledger_head_text(const struct buf *lines, const uint64_t stamps[static LEDGER_PAGES])
{
	cleanup_buf struct buf pages = BUF_INIT;

	for (unsigned i = 0; i < LEDGER_PAGES; i++)
		if (stamps[i] != 0)
			buf_printf(&pages, ",%s\"%u\":%" PRIu64, pages.len ? "" : "\"pages\":{",
				i, stamps[i]);
	if (pages.len == 0)
		return text_of(VERSION_OF_HEAD_ALONE, lines, "");
	buf_puts(&pages, "}");
	return text_of(VERSION_WITH_PAGES, lines, pages.data);
}

/* The stamp changes the resourceVersion with each write, so a delayed older write fails. */
char *ledger_page_text(const struct buf *lines, uint64_t stamp)
{
	cleanup_free char *at = xasprintf(",\"at\":%" PRIu64, stamp);

	return text_of(VERSION_WITH_PAGES, lines, at);
}
