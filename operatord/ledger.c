/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/ledger.h"

#include "common/record/check.h"
#include "common/record/json_member.h"

#define VERSION 1

static int check_tree(const json_t *tree, struct err *err)
{
	const json_t *version = json_object_get(tree, "version");
	json_t *nodes = json_object_get(tree, "nodes");

	if (json_integer_value(version) > VERSION)
		return err_set(err, ERR_INVALID,
			"version: it was written by a newer release; this one supports %d",
			VERSION);
	if (json_integer_value(version) != VERSION || !json_is_object(nodes))
		return err_set(err, ERR_INVALID, "it lacks version or nodes");
	JSON_FOR_EACH_MEMBER (name, object, nodes) {
		struct holding holding = {0};

		if (check_dns_subdomain(name, err) < 0)
			return err_wrap(err, "nodes");
		if (holding_decode(object, &holding, err) < 0)
			return err_wrap(err, "nodes.%s", name);
		holding_fini(&holding);
	}
	return 0;
}

int ledger_decode(const char *text,
	void (*each)(void *ctx, const char *node, struct holding *holding), void *ctx,
	struct err *err)
{
	json_auto_t *tree = NULL;
	json_error_t where;

	if (!text || !*text)
		return 0;
	tree = json_loads(text, JSON_REJECT_DUPLICATES, &where);
	if (!tree)
		return err_set(err, ERR_INVALID, "line %d: %s", where.line, where.text);
	if (check_tree(tree, err) < 0)
		return -1;
	JSON_FOR_EACH_MEMBER (name, object, json_object_get(tree, "nodes")) {
		struct holding holding = {0};

		(void)holding_decode(object, &holding, err);
		each(ctx, name, &holding);
	}
	return 0;
}

static void put_head(struct buf *text)
{
	buf_printf(text, "{\"version\":%d,\"nodes\":{", VERSION);
}

/* A line for each node, for people. The name of a node needs no escapes. */
void ledger_put(struct buf *text, const char *node, const struct holding *holding)
{
	json_auto_t *object = holding_encode(holding);
	cleanup_free char *line = allocated(json_dumps(object, JSON_COMPACT));

	if (text->len == 0)
		put_head(text);
	else
		buf_puts(text, ",");
	buf_printf(text, "\n\"%s\":%s", node, line);
}

void ledger_end(struct buf *text)
{
	if (text->len == 0)
		put_head(text);
	buf_puts(text, "\n}}\n");
}
