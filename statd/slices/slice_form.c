/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Every string below "capacity" or "counters" is taken for a quantity if it reads as one, which costs nothing
 * where it is none. The digest of a slice is the hash of its devices' hashes in order, and of the rest. A slice has no
 * numbers with a fraction.
 */
#include "statd/slices/slice_form.h"

#include <string.h>

#include "common/base/hash.h"
#include "common/base/util.h"
#include "common/base/quantity.h"
#include "common/record/json_member.h"

/* Deeper than any field of a slice. What is below is not compared, but counts as something. */
#define MAX_DEPTH 16

/* A digest is never 0, which stands for a value that has nothing in it. */
static uint64_t combine(uint64_t a, uint64_t b)
{
	const uint64_t both[] = {a, b}, digest = hash_bytes_64(both, sizeof(both));

	return digest ? digest : 1;
}

static uint64_t digest_of_text(const json_t *node, bool may_be_quantity)
{
	struct quantity quantity;
	struct err err;

	if (may_be_quantity && quantity_parse(json_string_value(node), &quantity, &err) == 0)
		return combine(JSON_STRING, combine(quantity.whole, quantity.nanos));
	return combine(JSON_STRING, hash_bytes_64(json_string_value(node), json_string_length(node)));
}

static bool has_quantities(const char *member)
{
	return strcmp(member, "capacity") == 0 || strcmp(member, "counters") == 0;
}

/* The digests of an object's members are added up, so their order does not count. */
static uint64_t digest_of_value(const json_t *node, bool quantities, unsigned depth)
{
	uint64_t all = 0, one;

	if (!node || json_is_null(node))
		return 0;
	if (json_is_string(node))
		return digest_of_text(node, quantities);
	if (depth == MAX_DEPTH || (!json_is_object(node) && !json_is_array(node)))
		return combine(json_typeof(node), (uint64_t)json_integer_value(node));
	JSON_FOR_EACH_MEMBER (key, value, node) {
		one = digest_of_value(value, quantities || has_quantities(key), depth + 1);
		/* the server sets timeAdded of a taint where it is missing */
		if (one && strcmp(key, "timeAdded") != 0)
			all += combine(hash_bytes_64(key, strlen(key)), one);
	}
	JSON_FOR_EACH (value, node)
		if ((one = digest_of_value(value, quantities, depth + 1)))
			all = combine(all, one);
	return all ? combine(json_typeof(node), all) : 0;
}

uint64_t slice_part_digest(const json_t *node)
{
	return combine(0, digest_of_value(node, false, 0));
}

static uint64_t add(uint64_t digest, const json_t *node)
{
	return combine(digest, slice_part_digest(node));
}

uint64_t slice_digest(const json_t *object)
{
	json_auto_t *spec = json_copy(json_object_get(object, "spec"));
	const json_t *devices = json_at(object, "spec", "devices");
	uint64_t digest = slice_part_digest(json_at(object, "metadata", "ownerReferences"));

	(void)json_object_del(spec, "pool");
	(void)json_object_del(spec, "devices");
	digest = add(digest, spec);
	JSON_FOR_EACH (device, devices)
		digest = add(digest, device);
	return digest;
}

uint64_t slice_name_digest(const char *name)
{
	return hash_bytes_64(name, strlen(name));
}
