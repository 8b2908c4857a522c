/* SPDX-License-Identifier: Apache-2.0 */
#include "common/kube/objects/network_nodes.h"

#include "common/kube/documents/json_hash.h"
#include "common/kube/objects/network_addresses.h"
#include "common/record/json_member.h"

int network_selector_init(struct selector *ret, const json_t *network, struct err *err)
{
	const json_t *given = json_object_get(network, "nodeSelector");

	*ret = (struct selector){};
	if (given && !json_is_null(given) && !json_is_object(given))
		return err_set(
			err, ERR_INVALID, "must be labels with their values, like {rack: a}");
	if (selector_init(ret, given, err) < 0)
		return -1;
	JSON_FOR_EACH_MEMBER (key, value, given) {
		json_auto_t *values = json_pack("[O]", value);

		if ((str_equal(key, "matchLabels") && json_is_object(value)) ||
			(str_equal(key, "matchExpressions") && json_is_array(value)))
			continue;
		if (!json_is_string(value))
			(void)err_set(err, ERR_INVALID,
				"%s: must be a label's value in quotes, like \"true\"%s", key,
				json_is_object(value) || json_is_array(value)
					? "; or did you mean matchLabels or matchExpressions?"
					: "");
		else if (selector_add(ret, key, SELECTOR_IN, values, err) == 0)
			continue;
		selector_fini(ret);
		return -1;
	}
	return 0;
}

/* The caller frees the result. */
static char *key_in_vf_pool(const json_t *network, const char *name)
{
	const json_t *selector = json_object_get(network, "nodeSelector");
	json_auto_t *key = json_pack("[ss O*]", text_at(network, "vfPool"), name,
		json_object_size(selector) > 0 ? selector : NULL);

	return json_canonical(key);
}

int networks_check_vf_pool_nodes(const json_t *networks, size_t *ret_at, struct err *err)
{
	json_auto_t *present = json_object();

	JSON_FOR_EACH (network, networks) {
		cleanup_free char *key = key_in_vf_pool(network, text_at(network, "name"));

		(void)json_object_set_new(present, key, json_true());
	}
	JSON_FOR_EACH_AT (i, network, networks) {
		if (!*text_at(network, "vfPool"))
			continue;
		JSON_FOR_EACH (other, networks) {
			cleanup_free char *key = NULL;

			if (!str_equal(text_at(other, "vfPool"), text_at(network, "vfPool")) ||
				json_equal(json_object_get(other, "nodeSelector"),
					json_object_get(network, "nodeSelector")))
				continue;
			key = key_in_vf_pool(other, text_at(network, "name"));
			if (json_object_get(present, key))
				continue;
			*ret_at = i;
			return err_set(err, ERR_INVALID,
				"network %.64s has the same vfPool on other nodes, where a pod of this network could not start: give both the same nodeSelector, or use another vfPool for those nodes",
				text_at(other, "name"));
		}
	}
	return 0;
}

void add_address_pool_references(json_t *names, const json_t *list)
{
	JSON_FOR_EACH (entry, list) {
		const json_t *interface = json_at(entry, "parameters", "interface");

		(void)json_object_set_new(names, text_at(entry, "addressPool"), json_true());
		(void)json_object_set_new(
			names, text_at(interface, "addressPool"), json_true());
		JSON_FOR_EACH (limit, json_object_get(entry, "limits"))
			JSON_FOR_EACH (name, json_object_get(limit, "addressPools"))
				(void)json_object_set_new(
					names, json_string_value(name), json_true());
	}
}

static void add_referenced_pools(json_t *spec, const json_t *all_networks)
{
	json_auto_t *missing = json_object(), *pools = json_array();

	add_address_pool_references(missing, json_object_get(spec, "networks"));
	add_address_pool_references(missing, json_object_get(spec, "pools"));
	(void)json_object_del(missing, ""); /* of entries that refer to none */
	JSON_FOR_EACH (network, json_object_get(spec, "networks"))
		(void)json_object_del(missing, text_at(network, "name"));
	(void)json_array_extend(pools, json_object_get(spec, "addressPools"));
	JSON_FOR_EACH (network, all_networks)
		if (json_object_del(missing, text_at(network, "name")) == 0)
			(void)json_array_append_new(pools, network_address_pool(network));
	if (json_array_size(pools) > 0)
		(void)json_object_set(spec, "addressPools", pools);
}

static json_t *without_selector(const json_t *network)
{
	json_t *entry = json_object_get(network, "nodeSelector")
				? json_copy((json_t *)(uintptr_t)network)
				: json_shared(network);

	(void)json_object_del(entry, "nodeSelector");
	return entry;
}

json_t *spec_with_networks(const json_t *spec, const bool *is_chosen)
{
	const json_t *all = json_object_get(spec, "networks");
	json_t *result = json_copy((json_t *)(uintptr_t)spec);
	json_auto_t *by_name = json_object(), *chosen = json_array();

	if (json_array_size(all) == 0)
		return result;
	JSON_FOR_EACH_AT (i, network, all) {
		json_t *of_name =
			json_get_or_add(by_name, text_at(network, "name"), json_array);

		if (is_chosen[i])
			(void)json_array_append_new(of_name, without_selector(network));
	}
	JSON_FOR_EACH_MEMBER (name, of_name, by_name)
		(void)json_array_extend(chosen, (json_t *)(uintptr_t)of_name);
	(void)json_object_set(result, "networks", chosen);
	add_referenced_pools(result, all);
	return result;
}
