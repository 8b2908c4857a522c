/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/planning/network_change.h"

#include "common/record/json_member.h"
#include "statd/addresses/claim_defaults.h"
#include "statd/claims/parameters.h"
#include "statd/config/networks.h"

/* What a change means for running pods. Whether they would start again is planned on the node. docs/running-pods.md has the rules. */
static const char *const live_fields[] = {"routes", "gateway", "gateways", "discovery", "mtu",
	"ingress", "egress", "antiSpoofing", "macSpoofCheck", "hostAccess",
	"routerAdvertisements", "advertisedRoutes", "addressSpace"};
static const char *const kept_fields[] = {"type", "parent", "vlan", "mode", "subnet", "address",
	"ranges", "dhcp", "dhcpHostName", "dhcpClientID", "ipam", "addressPool", "parameters",
	"resourceName", "memlockLimit", "dnsServers"};

static void add_field(struct network_change *to, const char *field, struct strlist *effect)
{
	strlist_add_once(&to->all, field);
	if (effect)
		strlist_add_once(effect, field);
}

static void compare_parameters(
	const json_t *before, const json_t *after, struct network_change *to)
{
	struct device_config both[2] = {};
	struct err err;

	if (before)
		(void)parameters_read(before, &both[0], &err);
	if (after)
		(void)parameters_read(after, &both[1], &err);
	for (size_t i = 0; i < ARRAY_SIZE(both); i++)
		FOR_EACH_PARAMETER (at, &both[i]) {
			cleanup_free char *field = xasprintf("parameters.%s", at.path);

			if (at.is_leaf && !parameter_is_equal(&both[0], &both[1], at.path))
				add_field(to, field,
					parameter_follows(&at) ? &to->live : &to->kept);
		}
	rec_fini(&rec_device_config, &both[0]);
	rec_fini(&rec_device_config, &both[1]);
}

/* Running pods get the new gateway of a subnet that stays, and keep their addresses. */
static void compare_ranges(const json_t *before, const json_t *after, struct network_change *to)
{
	json_auto_t *rest = json_deep_copy(after);

	JSON_FOR_EACH_AT (i, old, before) {
		json_t *range = json_array_get(rest, i);

		if (!str_equal(text_at(old, "subnet"), text_at(range, "subnet")) ||
			str_equal(text_at(old, "gateway"), text_at(range, "gateway")))
			continue;
		add_field(to, "ranges", &to->live);
		(void)json_object_del(range, "gateway");
		json_copy_member(range, old, "gateway");
	}
	if (!json_equal(before, rest))
		add_field(to, "ranges", &to->kept);
}

void network_change_find(const json_t *before, const json_t *after, struct network_change *ret)
{
	for (size_t i = 0; i < rec_network.n_fields; i++) {
		const char *field = rec_field_at(&rec_network, i)->name;
		const json_t *a = json_object_get(before, field),
			     *b = json_object_get(after, field);
		const size_t n_known = ret->all.n;

		if (a == b || json_equal(a, b))
			continue;
		if (str_equal(field, "parameters"))
			compare_parameters(a, b, ret);
		else if (str_equal(field, "ranges"))
			compare_ranges(a, b, ret);
		if (ret->all.n > n_known)
			continue;
		add_field(ret, field,
			str_is_one_of(field, live_fields, ARRAY_SIZE(live_fields)) ? &ret->live
			: str_is_one_of(field, kept_fields, ARRAY_SIZE(kept_fields))
				? &ret->kept
				: NULL);
	}
}

void network_change_fini(struct network_change *change)
{
	strlist_fini(&change->all);
	strlist_fini(&change->live);
	strlist_fini(&change->kept);
}

/* An entry that no node would accept is compared as it is written. */
json_t *settings_of_entry(const json_t *entry)
{
	json_t *settings = json_deep_copy(entry);
	struct network network = {};
	struct err err;

	(void)json_object_del(settings, "nodeSelector");
	if (rec_decode(&rec_network, settings, REC_LENIENT, "", NULL, &network, &err) == 0) {
		json_decref(settings);
		settings = network_settings(&network);
	}
	rec_fini(&rec_network, &network);
	return settings;
}

bool network_allows_namespace(const json_t *settings, const char *namespace)
{
	JSON_FOR_EACH (limit, json_object_get(settings, "limits")) {
		const json_t *allowed = json_object_get(limit, "namespaces");

		if (json_array_size(allowed) == 0 || json_has_text(allowed, namespace))
			return true;
	}
	return json_array_size(json_object_get(settings, "limits")) == 0;
}
