/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each protection gets either its older or its newer value, so a node never runs a value that no administrator wrote.
 * The intersection of two filters would be stricter than both: after a service has moved to another port, it would
 * allow neither port.
 *
 * Networks and pools are matched by name, whatever their form. A network that only the newer spec has is removed, and
 * its running pods keep their last rules.
 */
#include "operatord/world/protections.h"

#include "common/kube/objects/network_addresses.h"
#include "common/record/json_member.h"

/* Returns whether older, which may be NULL, is known to allow nothing that newer forbids. */
typedef bool is_as_strict_fn(const json_t *older, const json_t *newer);

static bool has_all_elements(const json_t *list, const json_t *of)
{
	JSON_FOR_EACH (wanted, of)
		if (!json_has_element(list, wanted))
			return false;
	return true;
}

static bool rules_are_as_strict(const json_t *older, const json_t *newer)
{
	return json_is_array(older) && has_all_elements(newer, older);
}

static bool switch_is_as_strict(const json_t *older, const json_t *newer)
{
	return json_is_true(older) || json_is_false(newer);
}

/* antiSpoofing without a value is between the two. */
static int guard_level(const json_t *value)
{
	return json_is_true(value) - json_is_false(value);
}

static bool guard_is_as_strict(const json_t *older, const json_t *newer)
{
	return guard_level(older) >= guard_level(newer);
}

/* Whether an entry may allow what a claim cannot do by default: statd/plan/claim_final.h. */
static bool may_grant(const json_t *limits)
{
	JSON_FOR_EACH (limit, limits)
		if (json_object_size(limit) == 0 || json_object_get(limit, "vlans") ||
			json_object_get(limit, "addressPools") ||
			json_object_get(limit, "subnets") ||
			json_object_get(limit, "parameters"))
			return true;
	return false;
}

/* An empty list admits all namespaces. A further entry admits further ones, unless it takes them from an entry for all others. */
static bool limits_are_as_strict(const json_t *older, const json_t *newer)
{
	if (json_array_size(newer) == 0)
		return !may_grant(older);
	JSON_FOR_EACH (limit, older)
		if (json_array_size(json_object_get(limit, "namespaces")) == 0 &&
			!has_all_elements(older, newer))
			return false;
	return json_array_size(older) > 0 && has_all_elements(newer, older);
}

static const struct protection {
	const char *name;
	is_as_strict_fn *is_as_strict;
	bool is_parameter;
} protections[] = {
	{"ingress", rules_are_as_strict, false},
	{"egress", rules_are_as_strict, false},
	{"ingress", rules_are_as_strict, true},
	{"egress", rules_are_as_strict, true},
	{"antiSpoofing", guard_is_as_strict, false},
	{"macSpoofCheck", switch_is_as_strict, false},
	{"limits", limits_are_as_strict, false},
};

static const struct form {
	const char *list, *noun;
} forms[] = {{"networks", "network"}, {"pools", "pool"}};

struct merge {
	json_t *spec; /* the result so far */
	const json_t *newer;
	const char *network;
	spec_is_valid_fn *is_valid; /* NULL: every value is taken */
	const void *ctx;
	struct protections *outcome;
};

/* NULL if it is not set. */
static const json_t *protection_value(const struct protection *p, const json_t *entry)
{
	const json_t *value = p->is_parameter ? json_at(entry, "parameters", p->name)
					      : json_object_get(entry, p->name);

	return json_is_null(value) ? NULL : value;
}

static json_t *shallow_copy(const json_t *value)
{
	return json_copy((json_t *)(uintptr_t)value);
}

/* Returns a copy of object with this member, or without it if value is null. Takes value. */
static json_t *with_member(const json_t *object, const char *name, json_t *value)
{
	json_t *copy = json_is_object(object) ? shallow_copy(object) : json_object();

	if (json_is_null(value))
		(void)json_object_del(copy, name);
	else
		(void)json_object_set_new(copy, name, value);
	return copy;
}

static const json_t *find_named(const json_t *spec, const char *list, const char *name)
{
	return json_find_by(json_object_get(spec, list), "name", name);
}

static bool has_address_pool(const json_t *spec, const char *name)
{
	const json_t *network = find_named(spec, "networks", name);
	json_auto_t *of_network = network ? network_address_pool(network) : NULL;

	return of_network || find_named(spec, "addressPools", name);
}

/* A limit must not name an address pool that only the newer spec has. Without that name it allows no more than before. */
static json_t *limits_without_new_pools(const struct merge *m, const json_t *limits)
{
	json_t *result = shallow_copy(limits);

	JSON_FOR_EACH_AT (i, limit, limits) {
		const json_t *names = json_object_get(limit, "addressPools");
		json_auto_t *rest = json_array();

		JSON_FOR_EACH (name, names)
			if (!json_is_string(name) ||
				has_address_pool(m->spec, json_string_value(name)) ||
				!has_address_pool(m->newer, json_string_value(name)))
				(void)json_array_append_new(rest, json_shared(name));
		if (json_array_size(rest) < json_array_size(names))
			(void)json_array_set_new(result, i,
				with_member(limit, "addressPools", json_incref(rest)));
	}
	return result;
}

/* Returns a copy of entry with this value. */
static json_t *with_protection(const struct merge *m, const json_t *entry,
	const struct protection *p, const json_t *value)
{
	json_t *own = str_equal(p->name, "limits") ? limits_without_new_pools(m, value)
						   : json_shared(value);

	if (!p->is_parameter)
		return with_member(entry, p->name, own);
	return with_member(entry, "parameters",
		with_member(json_object_get(entry, "parameters"), p->name, own));
}

static void keep_protection(struct merge *m, const struct form *form, size_t at,
	const struct protection *p, const json_t *successor)
{
	const json_t *value = protection_value(p, successor);
	const json_t *entries = json_object_get(m->spec, form->list);
	const json_t *entry = json_array_get(entries, at);
	json_auto_t *candidate = NULL, *no_limits = json_array();
	bool is_kept;

	if (!value && str_equal(p->name, "limits") && successor)
		value = no_limits;
	if (!value && p->is_as_strict == guard_is_as_strict && successor)
		value = json_null();
	if (!value || p->is_as_strict(protection_value(p, entry), value))
		return;
	candidate = with_member(m->spec, form->list, shallow_copy(entries));
	(void)json_array_set_new(json_object_get(candidate, form->list), at,
		with_protection(m, entry, p, value));
	is_kept = !m->is_valid || m->is_valid(m->ctx, candidate);
	strlist_printf(is_kept ? &m->outcome->kept : &m->outcome->unkept, "%s%s of %s %.64s",
		p->is_parameter ? "parameters." : "", p->name, form->noun,
		text_at(entry, "name"));
	if (!is_kept)
		return;
	json_decref(m->spec);
	m->spec = take_ptr(candidate);
}

static void keep_all_protections(struct merge *m, const json_t *older)
{
	const struct form *form = &forms[!m->network];

	m->spec = json_shared(older);
	JSON_FOR_EACH_AT (i, entry, json_object_get(older, form->list)) {
		const char *name = text_at(entry, "name");
		const json_t *successor = find_named(m->newer, "networks", name);

		if (m->network && !str_equal(name, m->network))
			continue;
		if (!successor)
			successor = find_named(m->newer, "pools", name);
		ARRAY_FOR_EACH (
			const struct protection, p, protections, ARRAY_SIZE(protections))
			keep_protection(m, form, i, p, successor);
	}
}

/* A check decodes the whole spec, so the values are checked one by one only if they fail together. */
json_t *protections_keep(const json_t *older, const json_t *newer, const char *network,
	spec_is_valid_fn *is_valid, const void *ctx, struct protections *ret)
{
	struct merge m = {.newer = newer, .network = network, .ctx = ctx, .outcome = ret};

	*ret = (struct protections){};
	keep_all_protections(&m, older);
	if (ret->kept.n == 0 || is_valid(ctx, m.spec))
		return m.spec;
	json_decref(m.spec);
	protections_fini(ret);
	m.is_valid = is_valid;
	keep_all_protections(&m, older);
	return m.spec;
}

void protections_fini(struct protections *p)
{
	strlist_fini(&p->kept);
	strlist_fini(&p->unkept);
	*p = (struct protections){};
}
