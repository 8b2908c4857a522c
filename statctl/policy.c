/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The rules of statd/claims/claim_limits.c in CEL, as Kubernetes 1.34 has it.
 *
 * The policy sees parameters as they are written: names in any case, and each setting in all its
 * spellings. It cannot read a DeviceClass, so whether a class's own value is allowed is decided here,
 * and counts for a request whose claim does not replace that value.
 *
 * That version of CEL cannot flatten a list, so lists of names are joined and split again.
 */
#include "statctl/policy.h"

#include <ctype.h>
#include <string.h>

#include "statd/claims/claim_limits.h"

#define NAME "netclaim-limits"

/* --- CEL ---------------------------------------------------------------------------------- */

/* A string of JSON is one of CEL. */
static void put_string(struct buf *to, const char *text)
{
	json_t *string = json_string(text);
	cleanup_free char *quoted = json_dumps(string, JSON_ENCODE_ANY);

	buf_puts(to, quoted);
	json_decref(string);
}

static char *lower(const char *text)
{
	char *copy = xstrdup(text);

	for (char *c = copy; *c; c++)
		*c = (char)tolower((unsigned char)*c);
	return copy;
}

/* "VALUE in [...]" */
static void put_is_in(struct buf *to, const char *value, const struct strlist *list)
{
	if (list->n == 0) {
		buf_puts(to, "false");
		return;
	}
	buf_printf(to, "%s in [", value);
	for (size_t i = 0; i < list->n; i++) {
		buf_puts(to, i ? ", " : "");
		put_string(to, list->v[i]);
	}
	buf_puts(to, "]");
}

/* Whether the path x is in the list, or below one that is. */
static void put_is_below(struct buf *to, const struct strlist *paths)
{
	struct strlist lowered = {0};

	for (size_t i = 0; i < paths->n; i++) {
		cleanup_free char *path = lower(paths->v[i]);

		strlist_add(&lowered, path);
	}
	buf_puts(to, "(");
	put_is_in(to, "x", &lowered);
	buf_puts(to, " || ");
	put_is_in(to, "x.split('.')[0]", &lowered);
	buf_puts(to, ")");
	strlist_fini(&lowered);
}

/* Whether the request u has a value v at a path in lower case for which the condition holds. */
static void put_has(struct buf *to, const char *path, const char *condition)
{
	const int outer = (int)strcspn(path, ".");

	buf_printf(to,
		"u.parameters.exists(p, p.exists(k, k.lowerAscii() == '%.*s' && p[k] != null "
		"&& ",
		outer, path);
	if (path[outer])
		buf_printf(to,
			"p[k].exists(j, j.lowerAscii() == '%s' && p[k][j] != null && "
			"[p[k][j]].exists(v, %s))))",
			path + outer + 1, condition);
	else
		buf_printf(to, "[p[k]].exists(v, %s)))", condition);
}

/* --- variables ---------------------------------------------------------------------------- */

static void add_variable(json_t *to, const char *name, const char *expression)
{
	(void)json_array_append_new(
		to, json_pack("{ss ss}", "name", name, "expression", expression));
}

/* Paths as they are written -> main paths with a space between them. */
static void put_aliases(struct buf *to)
{
	buf_puts(to, "{'ifname': 'podifname', 'apiversion': '', 'kind': '', "
		     "'netattachdefname': '', 'netattachdefnamespace': ''");
	for (const struct parameter_alias *a = parameter_aliases; a->path; a++) {
		cleanup_free char *pair = xasprintf(
			", '%s': '%s %s'", a->path, a->main[0], a->main[1] ? a->main[1] : "");
		cleanup_free char *lowered = lower(pair);

		buf_puts(to, lowered);
	}
	buf_puts(to, "}");
}

/* The paths of two names at which an empty map or list sets nothing. */
static void put_emptiable(struct buf *to)
{
	buf_puts(to, "[''");
	for (const struct rec_field *outer = rec_field_at(&rec_parameters, 0);
		outer < rec_field_at(&rec_parameters, 0) + rec_parameters.n_fields; outer++) {
		for (size_t i = 0; outer->type == REC_TYPE_SUB && i < outer->sub->n_fields;
			i++) {
			const struct rec_field *f = rec_field_at(outer->sub, i);
			const bool is_list =
				f->type == REC_TYPE_STRLIST || f->type == REC_TYPE_LIST;
			cleanup_free char *path = xasprintf("%s.%s", outer->name, f->name);
			cleanup_free char *lowered = lower(path);

			if (f->type == REC_TYPE_STRMAP || f->type == REC_TYPE_SWITCHES ||
				(is_list && !(f->flags & REC_CLEARS)))
				buf_printf(to, ", '%s'", lowered);
		}
	}
	buf_puts(to, "]");
}

/* The last one, `uses`, has for each request its class, its parameters, and the main paths of those. */
static json_t *make_variables(const char *driver)
{
	cleanup_buf struct buf aliases = BUF_INIT, emptiable = BUF_INIT, configs = BUF_INIT;
	json_t *all = json_array();

	put_aliases(&aliases);
	put_emptiable(&emptiable);
	buf_puts(&configs, "variables.devices.?config.orValue([]).filter(c, "
			   "c.?opaque.?driver.orValue('') == ");
	put_string(&configs, driver);
	buf_puts(&configs, ")");
	add_variable(all, "aliases", aliases.data);
	add_variable(all, "emptiable", emptiable.data);
	add_variable(all, "devices",
		"dyn(object).spec.?devices.or(dyn(object).spec.?spec.?devices).orValue({})");
	add_variable(all, "configs", configs.data);
	add_variable(all, "requests",
		"variables.devices.?requests.orValue([]).map(r, has(r.exactly) ? "
		"(r.exactly.?adminAccess.orValue(false) ? '' : r.name + '=' + "
		"r.exactly.deviceClassName) : "
		"r.?firstAvailable.orValue([]).map(s, r.name + '/' + s.name + '=' + "
		"s.deviceClassName).join(' '))"
		".join(' ').split(' ').filter(r, r != '').map(r, r.split('='))");
	add_variable(all, "given",
		"variables.requests.map(r, {'class': dyn(r[1]), 'parameters': "
		"dyn(variables.configs.filter(c, "
		"c.?requests.orValue([]).size() == 0 || r[0] in c.requests || "
		"r[0].split('/')[0] in c.requests)"
		".map(c, c.opaque.?parameters.orValue({})))})");
	/* In a VfConfig any driver but vfio-pci means that none is set. */
	add_variable(all, "uses",
		"variables.given.map(u, {'class': u.class, 'parameters': u.parameters, "
		"'paths': dyn(u.parameters.map(p, "
		"p.filter(k, p[k] != null && !(k.lowerAscii() == 'driver' && p[k] in ['', "
		"'default'] && "
		"p.exists(n, n.lowerAscii() == 'kind' && p[n] == 'VfConfig'))).map(k, "
		"type(p[k]) != map ? k.lowerAscii() : "
		"p[k].filter(j, p[k][j] != null && !((k + '.' + j).lowerAscii() in "
		"variables.emptiable && size(p[k][j]) == 0))"
		".map(j, (k + '.' + j).lowerAscii()).join(' ')).join(' ')).join(' ').split(' ')"
		".map(x, variables.aliases[?x].orValue(x)).join(' ').split(' ').filter(x, x != "
		"''))})");
	return all;
}

/* --- values ------------------------------------------------------------------------------- */

/* The spellings of each value, and when one of them, v, is outside the limit. "@(TEXT)" stands for
 * the test that an address is outside the subnets, "#" for the test of the entry's own list. */
static const struct {
	const char *what;
	struct {
		const char *path, *is_outside;
	} spellings[2];
} values[LIMITED_MAX] = {
	[LIMITED_VLAN] = {"the VLAN, or its absence,", {{"vlan", "!(#)"}, {"vf.vlan", "!(#)"}}},
	[LIMITED_ADDRESS_POOL] = {"the address pool", {{"interface.addresspool", "!(#)"}}},
	[LIMITED_ADDRESSES] = {"an address",
		{{"interface.addresses", "v.exists(a, type(a) == string ? @(a) : a.exists(n, "
					 "n.lowerAscii() == 'address' && @(a[n])))"}}},
	[LIMITED_IPV4_ADDRESS] = {"ipv4Addr", {{"ipv4addr", "v != '' && @(v)"}}},
	[LIMITED_IPV6_ADDRESS] = {"ipv6Addr", {{"ipv6addr", "v != '' && @(v)"}}},
	[LIMITED_ADDRESSING] = {"addressing by DHCP, SLAAC or Inherit",
		{{"interface.addressing", "!(v.lowerAscii() in ['static', 'unnumbered'])"},
			{"interface.dhcp", "v == true"}}},
	[LIMITED_NEIGHBORS] = {"the address of a proxy neighbor",
		{{"neighbors",
			"v.exists(e, e.exists(n, n.lowerAscii() == 'proxy' && e[n] == true) && "
			"e.exists(n, n.lowerAscii() == 'destination' && @(e[n])))"}}},
	[LIMITED_PROXY_ARP] = {"proxy_arp",
		{{"interfacesysctlipv4.proxy_arp", "string(v) != '0'"}}},
	[LIMITED_PROXY_ARP_PVLAN] = {"proxy_arp_pvlan",
		{{"interfacesysctlipv4.proxy_arp_pvlan", "string(v) != '0'"}}},
};

static void put_in_vlans(struct buf *to, const struct limit *limit)
{
	unsigned first, last;

	for (size_t i = 0; i < limit->vlans.n; i++)
		if (limit_parse_vlans(limit->vlans.v[i], &first, &last))
			buf_printf(to, "%sv >= %u && v <= %u", i ? " || " : "", first, last);
}

static void put_outside_subnets(
	struct buf *to, const struct limit *limit, const char *text, int len)
{
	buf_printf(to, "![%.*s.split('/')[0]].exists(t, isIP(t) && (false", len, text);
	for (size_t i = 0; i < limit->subnets.n; i++)
		buf_printf(to, " || cidr('%s').containsIP(t)", limit->subnets.v[i]);
	buf_puts(to, "))");
}

static char *expand(const struct limit *limit, enum limited what, const char *pattern)
{
	struct buf text = BUF_INIT;

	for (const char *at = pattern; *at; at++) {
		if (*at == '@') {
			const size_t len = strcspn(at + 2, ")");

			put_outside_subnets(&text, limit, at + 2, (int)len);
			at += 2 + len;
		} else if (*at == '#' && what == LIMITED_VLAN) {
			put_in_vlans(&text, limit);
		} else if (*at == '#') {
			put_is_in(&text, "v", &limit->address_pools);
		} else {
			buf_put(&text, at, 1);
		}
	}
	return buf_take(&text);
}

/* --- validations -------------------------------------------------------------------------- */

struct writing {
	const json_t *classes;
	const char *driver;
	const struct limited_pool *of;
	const struct limit *limit; /* NULL: for the namespaces that have no entry */
	json_t *validations;
};

static void put_in_namespaces(struct buf *to, const struct writing *w)
{
	const struct limits *limits = &w->of->pool.limits;
	struct strlist named = {0};

	if (w->limit && w->limit->namespaces.n > 0) {
		put_is_in(to, "request.namespace", &w->limit->namespaces);
		return;
	}
	for (size_t i = 0; i < limits->n; i++)
		for (size_t k = 0; k < limits->v[i].namespaces.n; k++)
			strlist_add(&named, limits->v[i].namespaces.v[k]);
	buf_puts(to, "!(");
	put_is_in(to, "request.namespace", &named);
	buf_puts(to, ")");
	strlist_fini(&named);
}

static void put_uses(struct buf *to, const struct writing *w)
{
	buf_puts(to, "variables.uses.filter(u, ");
	put_is_in(to, "u.class", &w->of->classes);
	buf_puts(to, ")");
}

/* is_outside: of the request u. Returns the validation, borrowed. */
static json_t *add_validation(const struct writing *w, const char *is_outside, char *message)
{
	cleanup_buf struct buf expression = BUF_INIT;
	json_t *validation;

	buf_puts(&expression, "!(");
	put_in_namespaces(&expression, w);
	buf_puts(&expression, ") || !");
	put_uses(&expression, w);
	buf_printf(&expression, ".exists(u, %s)", is_outside);
	str_sanitize(message);
	validation = json_pack("{ss ss}", "expression", expression.data, "message", message);
	(void)json_array_append_new(w->validations, validation);
	return validation;
}

static char *refusal(const struct writing *w, const char *what, const char *list)
{
	return xasprintf("%s is not allowed in this namespace by limits[%zu].%s of pool %s",
		what, (size_t)(w->limit - w->of->pool.limits.v), list, w->of->pool.name);
}

/* The classes in the files whose own value is outside the limit. */
static void list_outside_classes(
	const struct writing *w, enum limited what, struct strlist *ret)
{
	for (size_t i = 0; i < w->of->classes.n; i++) {
		const json_t *class = json_object_get(w->classes, w->of->classes.v[i]);
		struct device_config config = {0};

		examine_class(class, w->driver, &config);
		if (class && !limit_allows(w->limit, what, &config))
			strlist_add(ret, w->of->classes.v[i]);
		rec_fini(&rec_device_config, &config);
	}
}

static void add_value(const struct writing *w, enum limited what)
{
	cleanup_free char *message =
		refusal(w, values[what].what, limit_list_name(w->limit, what));
	cleanup_buf struct buf outside = BUF_INIT, unset = BUF_INIT;
	struct strlist classes = {0};

	for (size_t i = 0;
		i < ARRAY_SIZE(values[what].spellings) && values[what].spellings[i].path; i++) {
		cleanup_free char *condition =
			expand(w->limit, what, values[what].spellings[i].is_outside);

		buf_puts(&outside, i ? " || " : "");
		put_has(&outside, values[what].spellings[i].path, condition);
		buf_puts(&unset, " && !");
		put_has(&unset, values[what].spellings[i].path, "true");
	}
	list_outside_classes(w, what, &classes);
	if (classes.n > 0) {
		buf_puts(&outside, " || ");
		put_is_in(&outside, "u.class", &classes);
		buf_puts(&outside, unset.data);
	}
	(void)add_validation(w, outside.data, message);
	strlist_fini(&classes);
}

static void add_paths(const struct writing *w, bool is_final)
{
	cleanup_free char *message = refusal(
		w, "setting this parameter in a claim", is_final ? "final" : "parameters");
	cleanup_buf struct buf paths = BUF_INIT, outside = BUF_INIT, detailed = BUF_INIT;
	struct strlist listed = {0};
	json_t *validation;

	(is_final ? limit_final : limit_allowed)(w->limit, &listed);
	buf_printf(&paths, "u.paths.filter(x, %s", is_final ? "" : "!");
	put_is_below(&paths, &listed);
	buf_puts(&paths, ")");
	buf_printf(&outside, "%s.size() > 0", paths.data);
	validation = add_validation(w, outside.data, message);
	put_uses(&detailed, w);
	buf_printf(&detailed, ".map(u, %s).filter(names, names.size() > 0)[0][0] + ': ' + ",
		paths.data);
	put_string(&detailed, message);
	(void)json_object_set_new(validation, "messageExpression", json_string(detailed.data));
	strlist_fini(&listed);
}

static void add_pool(struct writing *w)
{
	const struct limits *limits = &w->of->pool.limits;
	cleanup_free char *message =
		xasprintf("the limits of pool %s have no entry for this namespace, so its "
			  "claims get no device of the pool",
			w->of->pool.name);

	for (w->limit = limits->v; w->limit < limits->v + limits->n; w->limit++) {
		if (w->limit->final.n > 0)
			add_paths(w, true);
		if (w->limit->parameters.v)
			add_paths(w, false);
		for (enum limited what = 0; what < LIMITED_MAX; what++)
			if (limit_applies(w->limit, what))
				add_value(w, what);
	}
	w->limit = NULL;
	if (!limits_find(limits, ""))
		(void)add_validation(w, "true", message);
}

static json_t *make_object(const char *kind, json_t *spec)
{
	return json_pack("{ss ss s{ss s{ss}} so}", "apiVersion",
		"admissionregistration.k8s.io/v1", "kind", kind, "metadata", "name", NAME,
		"labels", "app.kubernetes.io/name", "netclaim", "spec", spec);
}

/* The spec of a claim or template cannot be changed, so only new objects are checked. */
json_t *policy_of_limits(
	const struct limited_pools *all, const json_t *classes, const char *driver)
{
	struct writing w = {.classes = classes, .driver = driver, .validations = json_array()};
	json_t *rule = json_pack("{s[s] s[s] s[s] s[ss]}", "apiGroups", "resource.k8s.io",
		"apiVersions", "v1", "operations", "CREATE", "resources", "resourceclaims",
		"resourceclaimtemplates");
	json_t *policy, *binding = json_pack(
				"{ss s[s]}", "policyName", NAME, "validationActions", "Deny");

	for (size_t i = 0; i < all->n; i++) {
		w.of = &all->v[i];
		add_pool(&w);
	}
	if (json_array_size(w.validations) == 0) /* a policy must have one */
		(void)json_array_append_new(
			w.validations, json_pack("{ss}", "expression", "true"));
	policy = json_pack("{ss s{ss s[o]} so so}", "failurePolicy", "Fail", "matchConstraints",
		"matchPolicy", "Equivalent", "resourceRules", rule, "variables",
		make_variables(driver), "validations", w.validations);
	return json_pack("{ss ss s[oo]}", "apiVersion", "v1", "kind", "List", "items",
		make_object("ValidatingAdmissionPolicy", policy),
		make_object("ValidatingAdmissionPolicyBinding", binding));
}
