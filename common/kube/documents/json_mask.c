/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The text is written again without what goes, except for its line breaks. The recursion is the table's,
 * never the text's: each step down is one from a mask to the mask of one of its members.
 */
#include "common/kube/documents/json_mask.h"

#include <string.h>

#include "common/kube/documents/json_text.h"

struct masking {
	const char *owner;
	struct buf *to;
};

static const struct json_mask_member *find_member(
	const struct json_mask *mask, struct json_text key)
{
	static const struct json_mask_member whole;

	for (size_t i = 0; i < mask->n_members; i++)
		if (json_text_equal(key, mask->members[i].name))
			return &mask->members[i];
	return mask->keeps_others ? &whole : NULL;
}

/* --- writing ------------------------------------------------------------------------------ */

static void put(struct masking *m, const char *from, const char *to)
{
	buf_put(m->to, from, (size_t)(to - from));
}

/* The line breaks of a removed part, so that the lines of the rest can be named in messages. */
static void put_breaks(struct masking *m, const char *from, const char *to)
{
	const char *at = from;

	while ((at = memchr(at, '\n', (size_t)(to - at)))) {
		buf_put(m->to, at, 1);
		at++;
	}
}

static const char *end_of(struct json_text text)
{
	return text.at + text.len;
}

/* --- owners ------------------------------------------------------------------------------- */

/* Whether an object is of the owner that is asked for, of another, or does not say. */
enum owned { OWN, OTHER, UNKNOWN };

/* Of several members of one name the first that is ours decides: it is for a decoder to refuse
 * them. */
static enum owned owned_by_member(struct json_text object, const char *name, const char *owner)
{
	struct json_text_walk walk = json_text_walk(object);
	struct json_text key, value;
	enum owned owned = UNKNOWN;

	while (json_text_next(&walk, &key, &value) > 0) {
		if (!json_text_equal(key, name) || !json_text_is(value, '"'))
			continue;
		if (json_text_equal(value, owner))
			return OWN;
		owned = OTHER;
	}
	return owned;
}

static bool is_others(const struct json_mask *mask, struct json_text object, const char *owner)
{
	struct json_text_walk walk = json_text_walk(object);
	struct json_text key, value;

	if (!mask->owner[1])
		return owned_by_member(object, mask->owner[0], owner) == OTHER;
	while (json_text_next(&walk, &key, &value) > 0)
		if (json_text_equal(key, mask->owner[0]) && json_text_is(value, '{') &&
			owned_by_member(value, mask->owner[1], owner) != OTHER)
			return false;
	return true;
}

static bool is_plain(const char *text, size_t len)
{
	if (len == 0 || len > JSON_MASK_STUB_MAX)
		return false;
	for (size_t i = 0; i < len; i++)
		if (text[i] < ' ' || text[i] > '~' || text[i] == '\\' || text[i] == '"')
			return false;
	return true;
}

static struct json_text stub_text(struct json_text object, const char *name)
{
	struct json_text_walk walk = json_text_walk(object);
	struct json_text key, value;

	while (json_text_next(&walk, &key, &value) > 0)
		if (json_text_equal(key, name) && json_text_is(value, '"') &&
			is_plain(value.at + 1, value.len - 2))
			return value;
	return (struct json_text){"\"-\"", 3};
}

static void put_stub(struct masking *m, const struct json_mask *mask, struct json_text object)
{
	buf_puts(m->to, "{");
	for (size_t i = 0; i < mask->n_stub; i++) {
		struct json_text value = stub_text(object, mask->stub[i]);

		buf_printf(m->to, "%s\"%s\":", i ? "," : "", mask->stub[i]);
		buf_put(m->to, value.at, value.len);
	}
	buf_puts(m->to, "}");
	put_breaks(m, object.at, end_of(object));
}

/* --- members and elements ----------------------------------------------------------------- */

static void put_value(struct masking *m, const struct json_mask *mask, struct json_text value);
static void put_element(
	struct masking *m, const struct json_mask *mask, struct json_text element);

static void put_object(struct masking *m, const struct json_mask *mask, struct json_text object)
{
	struct json_text_walk walk = json_text_walk(object);
	const char *done = object.at + 1;
	struct json_text key, value;
	bool any = false;

	buf_puts(m->to, "{");
	while (json_text_next(&walk, &key, &value) > 0) {
		const struct json_mask_member *member = find_member(mask, key);

		if (!member) {
			put_breaks(m, done, end_of(value));
		} else {
			/* a comma that stands in front of the first one goes as well */
			if (any)
				put(m, done, key.at);
			else
				put_breaks(m, done, key.at);
			put(m, key.at, value.at);
			if (member->mask && member->mask->is_single && json_text_is(value, '{'))
				put_element(m, member->mask, value);
			else
				put_value(m, member->mask, value);
			any = true;
		}
		done = end_of(value);
	}
	put_breaks(m, done, end_of(object) - 1);
	buf_puts(m->to, "}");
}

static void put_element(
	struct masking *m, const struct json_mask *mask, struct json_text element)
{
	if (!json_text_is(element, '{'))
		put(m, element.at, end_of(element));
	else if (mask->owner[0] && is_others(mask, element, m->owner))
		put_stub(m, mask, element);
	else
		put_value(m, mask, element);
}

static void put_value(struct masking *m, const struct json_mask *mask, struct json_text value)
{
	struct json_text_walk walk;
	struct json_text key, element;
	const char *done = value.at;

	if (mask && !mask->owner[0] && json_text_is(value, '{')) {
		put_object(m, mask, value);
		return;
	}
	if (mask && json_text_is(value, '[')) {
		walk = json_text_walk(value);
		while (json_text_next(&walk, &key, &element) > 0) {
			put(m, done, element.at);
			put_element(m, mask, element);
			done = end_of(element);
		}
	}
	put(m, done, end_of(value));
}

int json_mask_text(const struct json_mask *mask, const char *owner, const char *text,
	size_t len, struct buf *ret, struct err *err)
{
	struct masking m = {.owner = owner, .to = ret};
	struct json_text left = {text, len}, value;

	if (json_text_value(&left, &value) < 0 || !json_text_is_blank(left))
		return err_set(err, ERR_INVALID, "is not JSON");
	buf_reserve(ret, len);
	put(&m, text, value.at);
	put_value(&m, mask, value);
	put(&m, left.at, left.at + left.len);
	return 0;
}
