/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Every string below "capacity" or "counters" is taken for a quantity if it reads as one, which costs nothing
 * where it is none. One device at a time is brought into its normal form: the digest of a slice is
 * the hash of its devices' hashes in order, and of the rest.
 */
#include "statd/slices/slice_form.h"

#include <inttypes.h>
#include <string.h>

#include "common/base/hash.h"
#include "common/base/util.h"
#include "common/base/quantity.h"
#include "common/record/json_member.h"

/* Deeper than any field of a slice. What is below is not compared, but counts as something. */
#define MAX_DEPTH 16

static json_t *normal_text(const json_t *node)
{
	char text[QUANTITY_MAX_TEXT + 16];
	struct quantity quantity;
	struct err err;

	if (quantity_parse(json_string_value(node), &quantity, &err) < 0)
		return json_incref((json_t *)(uintptr_t)node);
	(void)snprintf(text, sizeof(text), "#%" PRIu64 ".%09" PRIu32, quantity.whole,
		quantity.nanos);
	return json_string(text);
}

static bool has_quantities(const char *member)
{
	return strcmp(member, "capacity") == 0 || strcmp(member, "counters") == 0;
}

/* A new reference; NULL if nothing is in it. */
static json_t *normal_form(const json_t *node, bool quantities, unsigned depth)
{
	json_auto_t *form = NULL;

	if (!node || json_is_null(node))
		return NULL;
	if (quantities && json_is_string(node))
		return normal_text(node);
	if (!json_is_object(node) && !json_is_array(node))
		return json_incref((json_t *)(uintptr_t)node);
	if (depth == MAX_DEPTH)
		return json_true();
	form = json_is_object(node) ? json_object() : json_array();
	JSON_FOR_EACH_MEMBER (key, value, node) {
		if (strcmp(key, "timeAdded") == 0)
			continue; /* of a taint; the server sets it where it is missing */
		/* Jansson adds nothing for NULL */
		(void)json_object_set_new(form, key, normal_form(value, quantities || has_quantities(key), depth + 1));
	}
	JSON_FOR_EACH (value, node)
		(void)json_array_append_new(form, normal_form(value, quantities, depth + 1));
	return json_object_size(form) + json_array_size(form) > 0 ? take_ptr(form) : NULL;
}

static uint64_t digest_of(const json_t *node)
{
	json_auto_t *form = normal_form(node, false, 0);
	cleanup_free char *text =
		form ? json_dumps(form, JSON_COMPACT | JSON_SORT_KEYS | JSON_ENCODE_ANY) : NULL;
	uint64_t digest = text ? hash_bytes_64(text, strlen(text)) : 0;

	return digest ? digest : 1;
}

static uint64_t add(uint64_t digest, const json_t *node)
{
	const uint64_t both[] = {digest, digest_of(node)};

	digest = hash_bytes_64(both, sizeof(both));
	return digest ? digest : 1;
}

uint64_t slice_digest(const json_t *object)
{
	json_auto_t *spec = json_copy(json_object_get(object, "spec"));
	const json_t *devices = json_object_get(json_object_get(object, "spec"), "devices");
	uint64_t digest = digest_of(
		json_object_get(json_object_get(object, "metadata"), "ownerReferences"));

	(void)json_object_del(spec, "pool");
	(void)json_object_del(spec, "devices");
	digest = add(digest, spec);
	JSON_FOR_EACH (device, devices)
		digest = add(digest, device);
	return digest;
}

uint64_t slice_device_digest(const json_t *device)
{
	return digest_of(device);
}

uint64_t slice_name_digest(const char *name)
{
	return hash_bytes_64(name, strlen(name));
}
