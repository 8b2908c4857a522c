/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The scheduler rounds what a claim requests to a value that the request policy allows, and counts the shares
 * of a device (resource.k8s.io/v1, CapacityRequestPolicy). It decides by the ResourceSlice, which may be older
 * than the inventory, and it forgets a share as soon as its claim is deleted.
 */
#include "statd/plan/claim_capacity.h"

#include <string.h>

#include "statd/claims/claim_internal.h"
#include "common/base/quantity.h"
#include "common/record/json_member.h"

/* The quantity that an object has under this name; false: it has none, or an invalid one, which is not published. */
static bool read_quantity(const json_t *object, const char *name, struct quantity *ret)
{
	const char *text = json_string_value(json_object_get(object, name));
	struct err err;

	return text && quantity_parse(text, ret, &err) == 0;
}

static bool is_in_list(const json_t *values, struct quantity value)
{
	struct quantity valid;
	struct err err;

	JSON_FOR_EACH (node, values)
		if (json_is_string(node) && quantity_parse(json_string_value(node), &valid, &err) == 0 &&
			quantity_compare(valid, value) == 0)
			return true;
	return false;
}

/* min, max and step are whole numbers: slice_limits.c publishes no others. */
static bool is_in_range(const json_t *range, struct quantity value)
{
	struct quantity min, max, step;

	if (!read_quantity(range, "min", &min) || quantity_compare(value, min) < 0)
		return false;
	if (read_quantity(range, "max", &max) && quantity_compare(value, max) > 0)
		return false;
	return !read_quantity(range, "step", &step) || step.whole == 0 ||
	       (value.nanos == 0 && (value.whole - min.whole) % step.whole == 0);
}

static bool is_allowed(const json_t *policy, struct quantity value)
{
	const json_t *values = json_object_get(policy, "validValues"),
		     *range = json_object_get(policy, "validRange");

	if (json_array_size(values) > 0)
		return is_in_list(values, value);
	return !range || is_in_range(range, value);
}

static void subtract(struct quantity *from, struct quantity part)
{
	if (quantity_compare(*from, part) <= 0) {
		*from = (struct quantity){};
		return;
	}
	from->whole -= part.whole + (from->nanos < part.nanos);
	from->nanos = from->nanos < part.nanos ? from->nanos + 1000000000 - part.nanos
					       : from->nanos - part.nanos;
}

static void subtract_share(
	struct quantity *from, const struct strmap *consumed, const char *capacity)
{
	const char *text = strmap_get(consumed, capacity);
	struct quantity part;
	struct err err;

	if (text && quantity_parse(text, &part, &err) == 0)
		subtract(from, part);
}

/* What the prepared shares of a device leave of a capacity, without this one. */
static struct quantity rest_beside(const struct tables *tables, const char *device, const char *share_id,
	const char *capacity, struct quantity total)
{
	FOR_EACH_ALLOC_ROW_WITH (row, tables, ALLOC_BY_DEVICE, device)
		if (!same_share(row->share_id, share_id))
			subtract_share(&total, &row->consumed_capacity, capacity);
	return total;
}

/* What the other shares leave: those that are prepared, and earlier ones of this claim. */
static struct quantity rest_of(const struct tables *tables, const struct plan *plan, size_t at,
	const char *capacity, struct quantity total)
{
	const struct claim_result *result = plan->items[at].result;

	total = rest_beside(tables, result->device, result->share_id, capacity, total);
	for (size_t i = 0; i < at; i++)
		if (!plan->items[i].reuse && !plan->items[i].unfinished &&
			strcmp(plan->items[i].result->device, result->device) == 0)
			subtract_share(&total, &plan->items[i].result->consumed_capacity, capacity);
	return total;
}

[[nodiscard]] static int check_one(const struct tables *tables, const struct plan *plan, size_t at,
	const json_t *capacities, const struct strmap_entry *consumed, struct err *err)
{
	const struct claim_result *result = plan->items[at].result;
	const json_t *capacity = json_object_get(capacities, consumed->key);
	struct quantity total, value;

	if (quantity_parse(consumed->value, &value, err) < 0)
		return -1;
	if (!read_quantity(capacity, "value", &total))
		return err_set(err, ERR_INVALID, "device %s has no such capacity", result->device);
	if (!is_allowed(json_object_get(capacity, "requestPolicy"), value))
		return err_set(err, ERR_INVALID, "%s is no value that device %s allows",
			consumed->value, result->device);
	if (quantity_compare(value, rest_of(tables, plan, at, consumed->key, total)) > 0)
		return err_set(err, ERR_BUSY, "device %s has less than %s left", result->device,
			consumed->value);
	return 0;
}

int capacity_check(const struct tables *tables, const struct plan *plan, size_t at,
	const struct device *device, struct err *err)
{
	json_auto_t *capacities = packed_open(device->capacity);

	LIST_FOR_EACH (const struct strmap_entry, consumed, &plan->items[at].result->consumed_capacity)
		if (check_one(tables, plan, at, capacities, consumed, err) < 0)
			return err_wrap(err, "consumedCapacity.%s", consumed->key);
	return 0;
}

static bool has_room(const struct tables *tables, const char *device, const char *name, const json_t *capacity, const char *text)
{
	struct quantity total, value;
	struct err err;

	return text && read_quantity(capacity, "value", &total) && quantity_parse(text, &value, &err) == 0 &&
	       quantity_compare(value, rest_beside(tables, device, NULL, name, total)) <= 0;
}

json_t *capacity_book(const struct tables *tables, const struct device *device, const struct strmap *requests)
{
	json_auto_t *capacities = packed_open(device->capacity), *consumed = json_object();

	for (size_t i = 0; i < requests->n; i++)
		if (!json_object_get(capacities, requests->v[i].key))
			return NULL;
	JSON_FOR_EACH_MEMBER (name, capacity, capacities) {
		const json_t *preset = json_at(capacity, "requestPolicy", "default");
		const char *text = strmap_get(requests, name);

		if (!text)
			text = json_string_value(preset ? preset : json_object_get(capacity, "value"));
		if (!has_room(tables, device->name, name, capacity, text))
			return NULL;
		(void)json_object_set_new(consumed, name, json_string(text));
	}
	return take_ptr(consumed);
}

/* A shared device has one capacity that each share takes 1 of. */
int64_t capacity_count_shares(const struct device *device)
{
	json_auto_t *capacities = device->allow_multiple.v ? packed_open(device->capacity) : NULL;
	int64_t n = 1;

	JSON_FOR_EACH_MEMBER (name, capacity, capacities)
		if (str_equal(text_at(json_object_get(capacity, "requestPolicy"), "default"), "1"))
			(void)parse_i64(text_at(capacity, "value"), 0, INT32_MAX, &n);
	return n;
}
