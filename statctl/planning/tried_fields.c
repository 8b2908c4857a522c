/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/planning/tried_fields.h"

#include "common/parameters/parameter.h"
#include "common/record/json_member.h"

#define WHY_NO_TRIAL "plan does not try this field"
#define WHY_ADAPTER  "only the real device can show whether it takes this setting"
#define WHY_ASKED                                                                              \
	"running pods may have asked by the old value, which only the API server knows"

/* trial: the one that reads these fields, or 0. why: the reason if it was not made. */
struct field_trial {
	unsigned trial;
	const char *why;
	const char *fields; /* their names, each with a space before and after it */
};

#define BY_INVENTORY(fields) {TRIAL_INVENTORY, "its manager cannot plan", fields}
#define BY_CLAIMS(fields)    {TRIAL_CLAIMS, WHY_NO_TRIAL, fields}
#define BY_DEVICE(fields)                                                                      \
	{TRIAL_DEVICE, "no example pod can be tried with such a device", fields}
#define BY_LINK(fields)                                                                        \
	{TRIAL_LINK, "the example pod has no interface that could take it", fields}
#define BY_ROUTES(fields)                                                                      \
	{TRIAL_ROUTES, "the example pod has no interface with the addresses that it needs",    \
		fields}
#define BY_NO_PODS(fields)   {TRIAL_NO_PODS, WHY_ASKED, fields}
#define BY_NONE(why, fields) {0, why, fields}

/* Of networks, pools and address pools. */
static const struct field_trial pool_trials[] = {
	BY_INVENTORY(" type parent count shared mode "),
	BY_CLAIMS(
		" name filter offer preferred vfPool limits allowedDrivers attach resourceName memlockLimit "
		"subnet range ranges exclude address addressPool addressSpace nodeLocal gateway gateways "
		"subnets withoutPart addressesPerNode "),
	BY_DEVICE(" vlan hostAccess driver vfioInterface allowNoIOMMU rdma "),
	BY_LINK(" mtu ingress egress antiSpoofing macSpoofCheck routerAdvertisements advertisedRoutes "),
	BY_ROUTES(" routes discovery "),
	BY_NO_PODS(" definitions replacesResource attributes extendedResourceName "),
	BY_NONE("only a DHCP server can show that it gives an address",
		" dhcp dhcpHostName dhcpClientID "),
	BY_NONE("plan does not run IPAM plugins", " ipam "),
	{},
};

/* The trials of single parameters. For all others, trial_of_parameter() chooses one by the parameter's scope. */
static const struct field_trial parameter_trials[] = {
	BY_CLAIMS(
		" pool podIfName interface.addresses interface.addressPool ipv4Addr ipv6Addr "),
	BY_DEVICE(" vlan driver rdma rdmaUmad "),
	BY_LINK(" ingress egress "),
	BY_NONE("only the network can show that it gives an address",
		" interface.dhcp interface.addressing "),
	{},
};

static const struct field_trial iface_trials[] = {
	BY_INVENTORY(
		" enabled nics onlyIfaces sysBusPCIDevPath ifaces.parentIfName ifaces.group ifaces.vlan "
		"ifaces.count ifaces.type ifaces.mode ifaces.shared ifaces.bandwidth ifaces.hostAccess "
		"ifaces.ifName ifaces.vfCount ifaces.anyCount ifaces.bringUp "),
	{},
};

static const struct field_trial spec_trials[] = {
	BY_CLAIMS(" driverName clusterID deviceTaints sharedNetworks "),
	BY_NO_PODS(" deviceAttributes multusAttributes multusAnnotation "),
	{},
};

static struct field_trial find_trial(const struct field_trial *table, const char *field)
{
	cleanup_free char *word = xasprintf(" %s ", field);

	for (; table->fields; table++)
		if (strstr(table->fields, word))
			return *table;
	return (struct field_trial)BY_NONE(WHY_NO_TRIAL, NULL);
}

/* An example pod gets a temporary link, which the code for real links sets up. That tries all parameters that apply to a link. */
static struct field_trial trial_of_parameter(const char *path, bool is_removed)
{
	const struct parameter *outer, *row = parameter_find(path, &outer);
	const struct field_trial named =
		find_trial(parameter_trials, row && row->main[0] ? row->main[0] : path);

	if (named.trial || (named.fields && !is_removed) || !outer)
		return named;
	if (is_removed)
		return (struct field_trial)BY_DEVICE(NULL);
	row = row ? row : outer; /* a sysctl */
	if (row->scopes & SCOPE_NETWORK)
		return (struct field_trial)BY_ROUTES(NULL);
	if (row->scopes & (SCOPE_LINK | SCOPE_MEMBER))
		return (struct field_trial)BY_LINK(NULL);
	return (struct field_trial)BY_NONE(WHY_ADAPTER, NULL);
}

/* --- comparing ---------------------------------------------------------------------------- */

struct comparison {
	unsigned trials;
	struct strlist *changed;            /* may be NULL */
	struct unchecked_fields *unchecked; /* likewise */
};

/* Adds the names of the members that differ. Either object may be NULL. */
static void list_differences(const json_t *before, const json_t *after, struct strlist *to)
{
	JSON_FOR_EACH_MEMBER (name, value, after)
		if (!json_equal(value, json_object_get(before, name)))
			strlist_add(to, name);
	JSON_FOR_EACH_MEMBER (name, value, before)
		if (!json_object_get(after, name))
			strlist_add(to, name);
}

/* Whether a pod can still ask in each way in which it could before. */
static bool only_adds(const json_t *before, const json_t *after)
{
	JSON_FOR_EACH (element, before)
		if (!json_has_element(after, element))
			return false;
	JSON_FOR_EACH_MEMBER (name, value, before)
		if (!json_equal(value, json_object_get(after, name)))
			return false;
	return !before || json_is_array(before) || json_is_object(before);
}

/* Returns why this value may keep running pods from starting although its trial has passed, or NULL. */
static const char *risk_to_pods(const char *field, const json_t *value)
{
	if (!value || json_is_false(value))
		return NULL;
	if ((str_equal(field, "podIfName") || str_equal(field, "interface.name")) &&
		str_equal(json_string_value(value), "eth0"))
		return "a pod that has an eth0 of the cluster's network would not start";
	if (str_equal(field, "rdma") || str_equal(field, "rdmaUmad"))
		return "the RDMA device of a device that is in a pod cannot be checked";
	if (str_equal(field, "ipv4Addr") || str_equal(field, "ipv6Addr") ||
		str_equal(field, "interface.addresses"))
		return "all pods would get the same address, and a pod that finds it in use would not start";
	return NULL;
}

static void add_change(const struct comparison *c, const char *prefix, const char *field,
	struct field_trial by, const json_t *before, const json_t *after)
{
	cleanup_free char *path = xasprintf("%s%s", prefix, field);
	const char *risk = c->trials & TRIAL_NO_PODS ? NULL : risk_to_pods(field, after);

	if (risk)
		by = (struct field_trial)BY_NONE(risk, NULL);
	if (c->changed)
		strlist_add_once(c->changed, path);
	if (!c->unchecked || by.trial & c->trials ||
		(by.trial == TRIAL_NO_PODS && only_adds(before, after)) ||
		LIST_FIND(c->unchecked, field, path))
		return;
	LIST_ADD(c->unchecked, (struct unchecked_field){take_ptr(path), xstrdup(by.why)});
}

static void compare_parameters(
	const struct comparison *c, const json_t *before, const json_t *after)
{
	cleanup_strlist struct strlist names = {};

	list_differences(before, after, &names);
	for (size_t i = 0; i < names.n; i++) {
		const json_t *a = json_object_get(before, names.v[i]),
			     *b = json_object_get(after, names.v[i]);
		cleanup_strlist struct strlist inner = {};

		list_differences(a, b, &inner);
		if (inner.n == 0)
			add_change(c, "parameters.", names.v[i],
				trial_of_parameter(names.v[i], !b), a, b);
		for (size_t k = 0; k < inner.n; k++) {
			cleanup_free char *path = xasprintf("%s.%s", names.v[i], inner.v[k]);

			add_change(c, "parameters.", path,
				trial_of_parameter(path, !json_object_get(b, inner.v[k])),
				json_object_get(a, inner.v[k]), json_object_get(b, inner.v[k]));
		}
	}
}

static void compare_entry(const struct comparison *c, const char *prefix, const json_t *before,
	const json_t *after)
{
	cleanup_strlist struct strlist names = {};

	list_differences(before, after, &names);
	for (size_t i = 0; i < names.n; i++) {
		const json_t *a = json_object_get(before, names.v[i]),
			     *b = json_object_get(after, names.v[i]);
		struct field_trial by = find_trial(pool_trials, names.v[i]);

		/* A removed field needs no trial of its own: the example pod was planned without it. */
		if (!b && by.trial != TRIAL_NO_PODS)
			by = (struct field_trial)BY_CLAIMS(NULL);
		if (str_equal(names.v[i], "parameters"))
			compare_parameters(c, a, b);
		else
			add_change(c, prefix, names.v[i], by, a, b);
	}
}

void fields_of_pool_compare(const json_t *before, const json_t *after, unsigned trials,
	struct strlist *changed, struct unchecked_fields *unchecked)
{
	compare_entry(&(struct comparison){trials, changed, unchecked}, "", before, after);
}

/* --- the rest of the spec ----------------------------------------------------------------- */

static const json_t *find_iface(const json_t *ifaces, const json_t *like)
{
	JSON_FOR_EACH (iface, ifaces)
		if (str_equal(text_at(iface, "group"), text_at(like, "group")) &&
			str_equal(text_at(iface, "ifName"), text_at(like, "ifName")) &&
			str_equal(
				text_at(iface, "parentIfName"), text_at(like, "parentIfName")))
			return iface;
	return NULL;
}

static void compare_section(const struct comparison *c, const char *section,
	const json_t *before, const json_t *after)
{
	cleanup_free char *prefix = xasprintf("deviceManagerConfigs.%s.", section);
	cleanup_strlist struct strlist names = {};

	list_differences(before, after, &names);
	strlist_remove(&names, "ifaces");
	JSON_FOR_EACH (iface, json_object_get(after, "ifaces")) {
		cleanup_strlist struct strlist inner = {};

		list_differences(
			find_iface(json_object_get(before, "ifaces"), iface), iface, &inner);
		for (size_t i = 0; i < inner.n; i++)
			strlist_printf(&names, "ifaces.%s", inner.v[i]);
	}
	for (size_t i = 0; i < names.n; i++)
		add_change(c, prefix, names.v[i], find_trial(iface_trials, names.v[i]), NULL,
			NULL);
}

/* The section of a disabled manager is skipped: the pods were already planned without its devices. */
static void compare_sections(const json_t *before, const json_t *after,
	const struct strlist *planned, struct unchecked_fields *unchecked)
{
	JSON_FOR_EACH_MEMBER (name, section, after)
		if (json_is_true(json_object_get(section, "enabled")))
			compare_section(
				&(struct comparison){.trials = strlist_has(planned, name)
								       ? TRIAL_INVENTORY
								       : 0,
					.unchecked = unchecked},
				name, json_object_get(before, name), section);
}

static void compare_address_pools(const json_t *before, const json_t *after,
	const struct strlist *routed, struct unchecked_fields *unchecked)
{
	JSON_FOR_EACH (pool, json_object_get(after, "addressPools")) {
		const char *name = text_at(pool, "name");
		const struct comparison c = {
			.trials = TRIAL_CLAIMS | (strlist_has(routed, name) ? TRIAL_ROUTES : 0),
			.unchecked = unchecked};
		cleanup_free char *prefix = xasprintf("addressPools.%s.", name);

		if (!json_find_by(json_object_get(after, "networks"), "name", name))
			compare_entry(&c, prefix,
				json_find_by(
					json_object_get(before, "addressPools"), "name", name),
				pool);
	}
}

void fields_of_spec_compare(const json_t *before, const json_t *after,
	const struct strlist *planned_sections, const struct strlist *routed, bool has_pods,
	struct unchecked_fields *unchecked)
{
	const struct comparison c = {.trials = TRIAL_CLAIMS | (has_pods ? 0 : TRIAL_NO_PODS),
		.unchecked = unchecked};
	cleanup_strlist struct strlist names = {};

	list_differences(before, after, &names);
	for (size_t i = 0; i < names.n; i++) {
		const json_t *a = json_object_get(before, names.v[i]),
			     *b = json_object_get(after, names.v[i]);

		if (str_equal(names.v[i], "deviceManagerConfigs"))
			compare_sections(a, b, planned_sections, unchecked);
		else if (str_equal(names.v[i], "addressPools"))
			compare_address_pools(before, after, routed, unchecked);
		else if (!str_equal(names.v[i], "networks") && !str_equal(names.v[i], "pools"))
			add_change(
				&c, "", names.v[i], find_trial(spec_trials, names.v[i]), a, b);
	}
}
