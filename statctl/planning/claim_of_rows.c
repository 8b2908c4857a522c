/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/planning/claim_of_rows.h"

#include "common/record/json_member.h"
#include "common/record/multus_keys.h"
#include "statd/addresses/claim_defaults.h"
#include "statd/claims/claim_bond.h"
#include "statd/claims/claim_internal.h"
#include "statd/example/example_claim.h"
#include "statd/plan/claim_follow.h"
#include "statd/plan/claim_limits.h"

/* One row, and who may have set its parameters. */
struct authors {
	const struct alloc_row *row;
	const json_t *pool;      /* its entry of spec.pools, or NULL */
	struct strlist of_claim; /* main paths */
	struct strlist of_pool;
	bool has_bond_of_pool;
	bool has_entry; /* its addresses are from the pod's annotation */
};

static void authors_init(struct authors *a, const struct alloc_row *row, const json_t *spec)
{
	struct device_config defaults = {};
	struct err ignored;

	*a = (struct authors){.row = row,
		.pool = json_find_by(json_object_get(spec, "pools"), "name",
			row->logical_pool ? row->logical_pool : "")};
	row_list_own(row, &a->of_claim);
	if (json_object_get(a->pool, "parameters"))
		(void)parameters_read(
			json_object_get(a->pool, "parameters"), &defaults, &ignored);
	parameters_list(&defaults, &a->of_pool);
	a->has_bond_of_pool = defaults.bond != NULL;
	rec_fini(&rec_device_config, &defaults);
}

static bool has_vlan_of_device(const struct alloc_row *row)
{
	json_auto_t *attributes =
		row->prepared->attributes ? packed_open(row->prepared->attributes) : NULL;

	return learnt_of(row->config)->has_vlan_of_network.v ||
	       row->config->vlan.v ==
		       json_integer_value(json_at(attributes, ATTRIBUTE_VLAN, "int"));
}

/* For a parameter that the claim does not set. A row records its author only if running pods follow it. Any other counts as
 * the pool's if the pool sets it, also as a field of its own like `driver`. */
static bool is_of_class(const struct authors *a, const struct parameter_at *at)
{
	const struct learnt *learnt = learnt_of(a->row->config);

	if (parameter_follows(at))
		return !strlist_has(&learnt->of_pool, at->path) &&
		       !(str_equal(at->path, "routes") && learnt->routes.set);
	if (str_equal(at->path, "interface.hardwareAddr") ||
		(str_equal(at->path, "vlan") && has_vlan_of_device(a->row)) ||
		(at->outer->scopes & SCOPE_BOND && a->has_bond_of_pool))
		return false;
	return !strlist_has(&a->of_pool, at->path) && !json_object_get(a->pool, at->path);
}

/* The row's parameters, without the addresses that it was given. The caller owns the result. */
static json_t *encode_as_asked(const struct authors *a)
{
	const struct device_config *config = a->row->config;
	const struct interface_options *options = config_interface(config);
	json_t *all = rec_encode(&rec_parameters, config),
	       *addresses = json_at(all, "interface", "addresses");

	for (size_t i = options->addresses.n; i-- > 0;)
		if (a->has_entry || config_was_given(config, options->addresses.v[i].address))
			(void)json_array_remove(addresses, i);
	if (json_array_size(addresses) == 0)
		(void)json_object_del(json_object_get(all, "interface"), "addresses");
	if (config_name_pattern(config))
		(void)json_object_set_new(
			all, "podIfName", json_string(config_name_pattern(config)));
	if (learnt_of(config)->routes.set && !learnt_of(config)->routes.v)
		(void)json_object_set_new(all, "routes", json_array());
	return all;
}

static void copy_parameter(json_t *to, const json_t *from, const struct parameter_at *at)
{
	const char *outer = at->outer->field.name, *inner = strchr(at->path, '.');

	if (!inner)
		json_copy_member(to, from, outer);
	else if (json_at(from, outer, inner + 1))
		json_copy_member(json_get_or_add(to, outer, json_object),
			json_object_get(from, outer), inner + 1);
}

static void divide_parameters(const struct authors *a, json_t *of_class, json_t *of_claim)
{
	json_auto_t *all = encode_as_asked(a);

	FOR_EACH_PARAMETER (at, a->row->config) {
		const char *main_path = at.row->main[0] ? at.row->main[0] : at.path;

		if (!at.is_leaf || str_equal(at.outer->field.name, "learnt"))
			continue;
		if (strlist_has(&a->of_claim, main_path))
			copy_parameter(of_claim, all, &at);
		else if (is_of_class(a, &at))
			copy_parameter(of_class, all, &at);
	}
	if (json_is_array(json_object_get(all, "routes")) && a->row->config->routes.n == 0)
		json_copy_member(strlist_has(&a->of_claim, "routes") ? of_claim : of_class, all,
			"routes");

	if (a->has_entry)
		(void)json_object_set_new(
			of_class, "multusDefinitions", json_pack("[s]", EXAMPLE_DEFINITION));
}

/* --- the claim ---------------------------------------------------------------------------- */

/* Only the first member has the parameters of a bond. */
static const struct alloc_row *row_with_parameters(
	const struct claim_rows *rows, const struct alloc_row *row)
{
	LIST_FOR_EACH (const struct alloc_row, other, rows)
		if (bond_is_same(other->config, row->config) &&
			config_is_first_member(other->config))
			return other;
	return row;
}

static json_t *make_entry(const struct alloc_row *row)
{
	json_t *ips = json_array();

	LIST_FOR_EACH (
		const struct address_option, option, &config_interface(row->config)->addresses)
		(void)json_array_append_new(ips, json_string(option->address->text));
	return json_pack("{ss so ss*}", "name", EXAMPLE_DEFINITION, "ips", ips, "interface",
		row->own_parameters && strstr(row->own_parameters, "podIfName")
			? row->config->pod_if_name
			: NULL);
}

static json_t *make_config(
	const char *source, const char *request, const char *driver_name, json_t *parameters)
{
	return json_pack("{ss s[s] s{ss so}}", "source", source, "requests", request, "opaque",
		"driver", driver_name, "parameters", parameters);
}

static json_t *make_result(
	const struct alloc_row *row, const char *request, const char *driver_name)
{
	json_t *consumed = row->consumed_capacity.n > 0 ? json_object() : NULL;

	LIST_FOR_EACH (const struct strmap_entry, entry, &row->consumed_capacity)
		(void)json_object_set_new(consumed, entry->key, json_string(entry->value));
	return json_pack("{ss ss ss ss ss* so*}", "request", request, "driver", driver_name,
		"pool", "node", "device", row->device_name, "shareID",
		row->share_id && *row->share_id ? row->share_id : NULL, "consumedCapacity",
		consumed);
}

/* Each row gets a request of its own, because the annotation gives the devices of one request different parameters. */
static json_t *make_devices(const struct claim_rows *rows, const json_t *spec,
	const struct node_config_spec *planned, json_t *entries)
{
	const char *driver_name = planned->driver_name;
	json_t *results = json_array(), *configs = json_array();

	LIST_FOR_EACH (const struct alloc_row, row, rows) {
		cleanup_free char *request = xasprintf("device-%td", row - rows->v);
		json_t *of_class = json_object(), *of_claim = json_object();
		const struct pool *pool = pool_of_row(planned, row);
		struct authors a;

		authors_init(&a, row_with_parameters(rows, row), spec);
		a.has_entry =
			!row->config->bond && config_has_origin(row->config, ORIGIN_ANNOTATION);
		divide_parameters(&a, of_class, of_claim);
		if (json_object_get(a.pool, "vfPool") ||
			(pool && pool->is_network && pool->vf_pool))
			(void)json_object_set_new(
				of_class, "pool", json_string(row->logical_pool));
		if (a.has_entry)
			(void)json_array_append_new(entries, make_entry(row));
		(void)json_array_append_new(results, make_result(row, request, driver_name));
		(void)json_array_append_new(
			configs, make_config("FromClass", request, driver_name, of_class));
		(void)json_array_append_new(
			configs, make_config("FromClaim", request, driver_name, of_claim));
		strlist_fini(&a.of_claim);
		strlist_fini(&a.of_pool);
	}
	return json_pack("{so so}", "results", results, "config", configs);
}

int claim_of_rows(const struct claim_rows *rows, const json_t *spec,
	const struct node_config_spec *planned, struct rebuilt_claim *ret, struct err *err)
{
	const struct alloc_row *row = rows->v;
	json_auto_t *entries = json_array();
	json_auto_t *tree = json_pack("{s{ss ss ss s{ss* ss*}} s{s{so} s[{ss ss ss}]}}",
		"metadata", "name", row->claim_name, "namespace", row->claim_namespace, "uid",
		row->claim_uid, "annotations", CLAIM_POD_CLAIM_NAME, row->pod_claim_name,
		CLAIM_EXTENDED, row->is_of_limit.v ? "true" : NULL, "status", "allocation",
		"devices", make_devices(rows, spec, planned, entries), "reservedFor",
		"resource", "pods", "name", row->pod_name, "uid", row->pod_uid);
	cleanup_free char *annotation = json_dumps(entries, JSON_COMPACT);

	*ret = (struct rebuilt_claim){
		.pod = json_pack("{s{ss s{ss}}}", "metadata", "uid", row->pod_uid,
			"annotations", MULTUS_NETWORKS, annotation)};
	return tree ? claim_decode(tree, &ret->claim, err)
		    : err_set(err, ERR_INVALID, "the node's record of its claim is incomplete");
}

void rebuilt_claim_fini(struct rebuilt_claim *rebuilt)
{
	rec_fini(&rec_claim, &rebuilt->claim);
	json_decref(take_ptr(rebuilt->pod));
}
