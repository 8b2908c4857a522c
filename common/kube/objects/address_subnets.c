/* SPDX-License-Identifier: Apache-2.0 */
#include "common/kube/objects/address_subnets.h"

#include "common/base/util.h"
#include "common/record/json_member.h"

/* The first range of a subnet that has a gateway names the subnet's gateway. */
static void add_range(json_t *by_subnet, json_t *exceptions, const json_t *range)
{
	const char *subnet = text_at(range, "subnet"), *gateway = text_at(range, "gateway");
	const char *known = text_at(json_object_get(by_subnet, subnet), "gateway");

	if (!*known)
		(void)json_object_set_new(by_subnet, subnet,
			json_pack("{ss ss*}", "subnet", subnet, "gateway",
				*gateway ? gateway : NULL));
	else if (*gateway && !str_equal(gateway, known))
		(void)json_array_append_new(exceptions, json_shared(range));
}

json_t *address_subnets_of(const json_t *pool)
{
	json_auto_t *by_subnet = json_object();
	json_t *list;

	if (json_array_size(json_object_get(pool, "subnets")) > 0)
		return json_deep_copy(json_object_get(pool, "subnets"));
	list = json_array();
	JSON_FOR_EACH (subnet, json_object_get(pool, "withoutPart"))
		(void)json_object_set_new(by_subnet, json_string_value(subnet),
			json_pack("{ss}", "subnet", json_string_value(subnet)));
	JSON_FOR_EACH (range, json_object_get(pool, "ranges"))
		if (!*text_at(range, "statefulSet"))
			add_range(by_subnet, list, range);
	JSON_FOR_EACH_MEMBER (subnet, entry, by_subnet)
		(void)json_array_append_new(list, json_shared(entry));
	return list;
}

static bool says_as_much(const json_t *list, const json_t *wanted)
{
	if (!*text_at(wanted, "gateway"))
		return json_find_by(list, "subnet", text_at(wanted, "subnet")) != NULL;
	return json_has_element(list, wanted);
}

void address_subnets_set(json_t *pool, const json_t *subnets)
{
	json_auto_t *of_ranges = NULL;

	(void)json_object_del(pool, "subnets");
	of_ranges = address_subnets_of(pool);
	JSON_FOR_EACH (entry, subnets) {
		if (says_as_much(of_ranges, entry))
			continue;
		(void)json_object_set_new(pool, "subnets", json_shared(subnets));
		return;
	}
}
