/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/config/limits.h"

#include <string.h>
#include <strings.h>

#include "common/record/check.h"
#include "common/parameters/parameter.h"

#define MAX_NAMESPACES 1024
#define MAX_ELEMENTS   128
#define MAX_VLAN       4094

/* --- parameters --------------------------------------------------------------------------- */

bool parameter_is_in(const struct strlist *paths, const char *path)
{
	for (size_t i = 0; i < paths->n; i++) {
		const size_t len = strlen(paths->v[i]);

		if (strncasecmp(path, paths->v[i], len) == 0 &&
			(!path[len] || path[len] == '.'))
			return true;
	}
	return false;
}

void limit_allowed(const struct limit *limit, struct strlist *ret)
{
	for (size_t i = 0; i < limit->parameters.n; i++)
		parameter_add_main(ret, limit->parameters.v[i]);
}

void limit_final(const struct limit *limit, struct strlist *ret)
{
	for (size_t i = 0; i < limit->final.n; i++)
		parameter_add_main(ret, limit->final.v[i]);
	if (limit->final.n == 0)
		return;
	FOR_EACH_PARAMETER (at, NULL)
		if (at.row->main[0] && parameter_is_in(&limit->final, at.path))
			parameter_add_main(ret, at.path);
}

[[nodiscard]] static int check_path(const char *text, struct err *err)
{
	const struct parameter *outer;

	if (parameter_find(text, &outer))
		return 0;
	if (outer && outer->field.type == REC_TYPE_STRMAP)
		return outer->field.check(text + strlen(outer->field.name) + 1, err);
	return err_set(err, ERR_INVALID,
		"\"%.64s\" is not a parameter: write one name or two, like vlan or vf.trust; 'statctl schema' lists them",
		text);
}

/* --- records ------------------------------------------------------------------------------ */

bool limit_parse_vlans(const char *text, unsigned *ret_first, unsigned *ret_last)
{
	cleanup_free char *low = xmemdup0(text, strcspn(text, "-"));
	const char *high = strchr(text, '-');
	int64_t first, last;

	if (parse_i64(low, 0, MAX_VLAN, &first) < 0 ||
		parse_i64(high ? high + 1 : low, first, MAX_VLAN, &last) < 0)
		return false;
	*ret_first = (unsigned)first;
	*ret_last = (unsigned)last;
	return true;
}

[[nodiscard]] static int check_vlans(const char *text, struct err *err)
{
	unsigned first, last;

	if (limit_parse_vlans(text, &first, &last))
		return 0;
	return err_set(err, ERR_INVALID,
		"\"%.64s\" must be a VLAN from 0 to %d, or a range from a lower to a higher one, like 100-199",
		text, MAX_VLAN);
}

bool limit_has_addresses(const struct limit *limit)
{
	return limit->address_pools.v || limit->subnets.v;
}

FIELDS_OF(limit_fields){
	REC_STRLIST(struct limit, namespaces, "namespaces", REC_CLEARS, MAX_NAMESPACES,
		check_dns_label,
		"The namespaces to which the entry applies. By default it applies to those that no other "
		"entry names."),
	REC_STRLIST(struct limit, vlans, "vlans", REC_CLEARS | REC_NUMERIC, MAX_ELEMENTS,
		check_vlans,
		"The VLANs in which a device may be, like `100` and `200-299`; by default all. A device "
		"without a VLAN counts as VLAN 0, which must be listed too."),
	REC_STRLIST(struct limit, address_pools, "addressPools", REC_CLEARS, MAX_ELEMENTS,
		check_pool_name,
		"The address pools that `interface.addressPool` may name: by default all, or none if the "
		"entry has `subnets`."),
	REC_STRLIST(struct limit, subnets, "subnets", REC_CLEARS, MAX_ELEMENTS, check_ip_subnet,
		"The subnets in which static addresses, and the addresses of proxy neighbors, may be: by "
		"default all, or none if the entry has `addressPools`."),
	REC_STRLIST(struct limit, parameters, "parameters", REC_CLEARS, MAX_ELEMENTS,
		check_path,
		"The parameters that a claim may set, like `podIfName`, `interface.mtu` or `ethtool`; by "
		"default all."),
	REC_STRLIST(struct limit, final, "final", REC_OPTIONAL, MAX_ELEMENTS, check_path,
		"The parameters that a claim must omit, so that the value of the class, the value of the pool "
		"or the default applies. By default there are none."),
};

const struct strlist *limit_list(const struct limit *limit, const char *name)
{
	const struct rec_field *field = limit_fields;

	while (strcmp(field->name, name) != 0)
		field++;
	return rec_below(field, limit);
}

[[nodiscard]] static int check_limit(const void *rec, struct err *err)
{
	const struct limit *limit = rec;
	cleanup_strlist struct strlist allowed = {}, final = {};

	if (limit->namespaces.v && limit->namespaces.n == 0)
		return err_set(err, ERR_INVALID,
			"namespaces: is empty, so the entry is for no claim: name some, or remove the list");
	if (limit->vlans.v && limit->vlans.n == 0)
		return err_set(err, ERR_INVALID,
			"vlans: is empty, so no claim could have a device: 0 allows one without a VLAN");
	limit_allowed(limit, &allowed);
	limit_final(limit, &final);
	for (size_t i = 0; i < allowed.n; i++)
		if (parameter_is_in(&final, allowed.v[i]))
			return err_set(err, ERR_INVALID,
				"parameters: allows %s, which is also final: remove it from one of the lists",
				allowed.v[i]);
	return 0;
}
REC_DESC(rec_limit, struct limit, "a limit", limit_fields, check_limit,
	"what claims may do with a pool's devices");

/* --- namespaces --------------------------------------------------------------------------- */

int limits_check_unique(const struct limits *limits, struct err *err)
{
	json_auto_t *seen = json_object(); /* namespace, or "" for all others -> index */

	for (size_t i = 0; i < limits->n; i++) {
		const struct strlist *names = &limits->v[i].namespaces;

		for (size_t k = 0; k < MAX(names->n, 1u); k++) {
			const char *name = names->n ? names->v[k] : "";
			const json_t *first = json_object_get(seen, name);

			if (first && (size_t)json_integer_value(first) != i)
				return err_set(err, ERR_INVALID,
					"limits[%zu]: is for %s%s, and so is limits[%zu]: join them",
					i, *name ? "namespace " : "all other namespaces", name,
					(size_t)json_integer_value(first));
			(void)json_object_set_new(seen, name, json_integer((json_int_t)i));
		}
	}
	return 0;
}

const struct limit *limits_find(const struct limits *limits, const char *namespace)
{
	const struct limit *of_others = NULL;

	for (size_t i = 0; i < limits->n; i++) {
		if (strlist_has(&limits->v[i].namespaces, namespace))
			return &limits->v[i];
		if (limits->v[i].namespaces.n == 0)
			of_others = &limits->v[i];
	}
	return of_others;
}
