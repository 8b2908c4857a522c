/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The rules of statd/plan/claim_limits.c in CEL, as Kubernetes 1.34 has it.
 *
 * The policy sees parameters as they are written: names in any case, and each setting in all its
 * spellings. It cannot read a DeviceClass, so whether a class's own value is allowed is decided here,
 * and counts for a request whose claim does not replace that value.
 *
 * The validations are the same for any limits. The limits are data: a part has the entries of one pool for
 * a range of namespaces, each as one text (claim_limits.h). A policy has as many parts as fit.
 *
 * That version of CEL cannot flatten a list, so lists of names are joined and split again.
 */
#include "statctl/check/policy.h"

#include <ctype.h>
#include <string.h>

#include "statd/plan/claim_limits.h"

#define NAME "netclaim-limits"

#define PART_BYTES 50000 /* and one more entry: an expression has at most 100,000 characters */
#define POLICY_BYTES                                                                           \
	230000 /* of its parts: kubectl apply keeps a copy in an annotation, which has 256 KiB */

/* --- CEL ---------------------------------------------------------------------------------- */

/* A string of JSON is one of CEL. */
static void put_string(struct buf *to, const char *text)
{
	json_auto_t *string = json_string(text);
	cleanup_free char *quoted = json_dumps(string, JSON_ENCODE_ANY);

	buf_puts(to, quoted);
}

/* The policy compares paths in lower case. Returns text. */
static char *to_lower(char *text)
{
	for (char *c = text; *c; c++)
		*c = (char)tolower((unsigned char)*c);
	return text;
}

/* Whether the request u has a value v at a path in lower case for which the condition holds. */
static void put_has(struct buf *to, const char *path, const char *condition)
{
	const int outer = (int)strcspn(path, ".");

	buf_printf(to,
		"u.parameters.exists(p, p.exists(k, k.lowerAscii() == '%.*s' && p[k] != null && ",
		outer, path);
	if (path[outer])
		buf_printf(to,
			"p[k].exists(j, j.lowerAscii() == '%s' && p[k][j] != null && [p[k][j]].exists(v, %s))))",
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
	buf_puts(to,
		"{'ifname': 'podifname', 'apiversion': '', 'kind': '', 'netattachdefname': '', 'netattachdefnamespace': ''");
	FOR_EACH_PARAMETER (at, NULL) {
		const char *const *main = at.row->main;

		if (main[0])
			buf_printf(to, ", '%s': '%s %s'", at.path, main[0],
				main[1] ? main[1] : "");
	}
	buf_puts(to, "}");
}

/* The paths of two names at which an empty map or list sets nothing. */
static void put_emptiable(struct buf *to)
{
	buf_puts(to, "[''");
	FOR_EACH_PARAMETER (at, NULL) {
		const struct rec_field *f = &at.row->field;
		const bool is_list = f->type == REC_TYPE_STRLIST || f->type == REC_TYPE_LIST;

		if (at.row != at.outer &&
			(f->type == REC_TYPE_STRMAP || f->type == REC_TYPE_SWITCHES ||
				(is_list && !(f->flags & REC_CLEARS))))
			buf_printf(to, ", '%s'", at.path);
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
	add_variable(all, "aliases", to_lower(aliases.data));
	add_variable(all, "emptiable", to_lower(emptiable.data));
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

/* --- validations -------------------------------------------------------------------------- */

struct policy {
	json_t *variables, *validations;
	size_t n_parts, bytes;
};

/* found: a list of the messages for the rule r, if the guard holds of it. */
static void add_validation(struct policy *p, const char *guard, const char *found)
{
	cleanup_free char *name = xasprintf("found%zu", json_array_size(p->validations));
	cleanup_free char *all =
		xasprintf("variables.rules.filter(r, %s).map(r, %s).filter(m, m.size() > 0)",
			guard, found);

	add_variable(p->variables, name, all);
	(void)json_array_append_new(p->validations,
		json_pack("{ss++ ss ss++}", "expression", "variables.", name, ".size() == 0",
			"message",
			"the limits of a network or pool do not allow this claim in this namespace",
			"messageExpression", "string(variables.", name, "[0][0])"));
}

#define IS_LISTED(list) "r.e.size() > 1 && " list " != '*'"
#define BY_LIMIT(rest)                                                                         \
	" is not allowed in this namespace by limits[' + " CEL_INDEX " + ']" rest              \
	" of ' + r.pool"
#define IS_IN(list) "(x in " list ".split(' ') || x.split('.')[0] in " list ".split(' '))"

/* condition: of a path x that a claim sets. */
static void refuse_paths(
	struct policy *p, const char *guard, const char *condition, const char *by)
{
	cleanup_free char *found =
		xasprintf("r.uses.map(u, u.paths.filter(x, %s)).filter(n, n.size() > 0)"
			  ".map(n, n[0] + ': setting this parameter in a claim%s)",
			condition, by);

	add_validation(p, guard, found);
}

static bool has_limited_value(const struct parameter *row)
{
	return value_limits[row->limit].check && !row->is_moved;
}

/* A claim replaces the value of its class as a whole, in any spelling. */
static void refuse_value(struct policy *p, const struct parameter_at *of)
{
	const struct value_limit *form = &value_limits[of->row->limit];
	cleanup_buf struct buf found = BUF_INIT, unset = BUF_INIT;
	cleanup_free char *path = to_lower(xstrdup(of->path));

	buf_puts(&found, "r.uses.filter(u, ");
	FOR_EACH_PARAMETER (at, NULL) {
		if (at.row != of->row &&
			!(at.row->is_moved && strcmp(at.row->main[0], of->path) == 0))
			continue;
		put_has(&found, to_lower(at.path), form->is_outside);
		buf_puts(&found, " || ");
		buf_puts(&unset, " && !");
		put_has(&unset, at.path, "true");
	}
	buf_printf(&found,
		"('%s=' + u.class) in " CEL_CLASSES
		".split(' ')%s).map(u, '%s" BY_LIMIT(".%s") ")",
		path, unset.data, form->what ? form->what : of->row->field.name, form->list);
	add_validation(p,
		of->row->limit == LIMIT_VLAN ? IS_LISTED(CEL_VLANS) : IS_LISTED(CEL_SUBNETS),
		found.data);
}

static void add_validations(struct policy *p)
{
	cleanup_buf struct buf rules = BUF_INIT, hardware = BUF_INIT;

	for (size_t i = 0; i < p->n_parts; i++)
		buf_printf(&rules, "%svariables.part%zu", i ? ", " : "[", i);
	buf_puts(&rules, "].filter(p, p.entry.size() > 0).map(p, {'pool': dyn(p.pool[0]), 'e': "
			 "dyn(p.entry), "
			 "'uses': dyn(variables.uses.filter(u, u.class in "
			 "p.classes))}).filter(r, r.uses.size() > 0)");
	add_variable(p->variables, "rules", rules.data);
	add_validation(p, "r.e.size() == 1",
		"['the limits of ' + r.pool + ' have no entry for this namespace, so its claims get no device of it']");
	refuse_paths(p, IS_LISTED(CEL_FINAL), IS_IN(CEL_FINAL), BY_LIMIT(".final"));
	refuse_paths(p, IS_LISTED(CEL_PARAMETERS), "!" IS_IN(CEL_PARAMETERS),
		BY_LIMIT(".parameters"));
	FOR_EACH_PARAMETER (at, NULL) {
		if (has_limited_value(at.row))
			refuse_value(p, &at);
		if (at.row->limit == LIMIT_HARDWARE_ADDRESS)
			buf_printf(&hardware, "%sx == '%s'", hardware.len ? " || " : "",
				to_lower(at.path));
	}
	refuse_paths(p, IS_LISTED(CEL_SUBNETS) " && " CEL_PARAMETERS " == '*'", hardware.data,
		BY_LIMIT(
			"") " + ', which limits addresses and does not list it in parameters'");
}

/* --- entries ------------------------------------------------------------------------------ */

struct writing {
	const json_t *classes;
	const char *driver;
	struct policy policy; /* that is being filled */
	json_t *items;
	const struct known_pool *of;
	struct device_config *of_classes; /* for each class of the pool */
};

/* Ends the field, too. */
static void put_words(struct buf *to, bool is_listed, const struct strlist *list)
{
	for (size_t i = 0; i < list->n; i++)
		buf_printf(to, "%s%s", i ? " " : "", list->v[i]);
	buf_puts(to, is_listed ? ";" : "*;");
}

/* The classes in the files whose own value is outside the limit. */
static void put_outside_classes(
	const struct writing *w, const struct limit *limit, struct buf *to)
{
	const struct strlist *classes = &w->of->classes;

	for (size_t i = 0; i < classes->n; i++) {
		struct device_config config = w->of_classes[i];

		if (!json_object_get(w->classes, classes->v[i]))
			continue;
		limits_bind_example(limit, &w->of->examples, &config);
		config.vlan.set = true; /* none is VLAN 0 */
		FOR_EACH_PARAMETER (at, &config)
			if (!limit_allows(limit, &at))
				buf_printf(to, "%s=%s ", at.path, classes->v[i]);
	}
}

/* The caller's. */
static char *format_entry(const struct writing *w, const struct limit *limit)
{
	cleanup_strlist struct strlist allowed = {}, final = {};
	struct buf text = BUF_INIT;
	unsigned first, last;

	buf_printf(&text, "%td;%s", limit - w->of->pool.limits.v, limit->vlans.v ? "" : "*");
	for (size_t i = 0; limit->vlans.v && i < limit->vlans.n; i++)
		if (limit_parse_vlans(limit->vlans.v[i], &first, &last))
			buf_printf(&text, "%s%u-%u", i ? " " : "", first, last);
	buf_puts(&text, ";");
	put_words(&text, limit_has_addresses(limit), &limit->subnets);
	limit_allowed(limit, &allowed);
	put_words(&text, limit->parameters.v, &allowed);
	limit_final(limit, &final);
	put_words(&text, final.n > 0, &final);
	put_outside_classes(w, limit, &text);
	(void)to_lower(text.data);
	buf_puts(&text, ";/");
	for (size_t i = 0; i < limit->address_pools.n; i++)
		buf_printf(&text, "%s/", limit->address_pools.v[i]);
	return buf_take(&text);
}

/* --- policies ----------------------------------------------------------------------------- */

static void add_object(json_t *items, const char *kind, const char *name, json_t *spec)
{
	(void)json_array_append_new(
		items, json_pack("{ss ss s{ss s{ss ss}} so}", "apiVersion",
			       "admissionregistration.k8s.io/v1", "kind", kind, "metadata",
			       "name", name, "labels", "app.kubernetes.io/name", "netclaim",
			       "app.kubernetes.io/component", "limits", "spec", spec));
}

/* The spec of a claim or template cannot be changed, so only new objects are checked. */
static void end_policy(struct writing *w)
{
	const size_t number = json_array_size(w->items) / 2 + 1;
	cleanup_free char *name = number > 1 ? xasprintf(NAME "-%zu", number) : xstrdup(NAME);
	json_t *rule = json_pack("{s[s] s[s] s[s] s[ss]}", "apiGroups", "resource.k8s.io",
		"apiVersions", "v1", "operations", "CREATE", "resources", "resourceclaims",
		"resourceclaimtemplates");

	add_validations(&w->policy);
	add_object(w->items, "ValidatingAdmissionPolicy", name,
		json_pack("{ss s{ss s[o]} so so}", "failurePolicy", "Fail", "matchConstraints",
			"matchPolicy", "Equivalent", "resourceRules", rule, "variables",
			w->policy.variables, "validations", w->policy.validations));
	add_object(w->items, "ValidatingAdmissionPolicyBinding", name,
		json_pack("{ss s[s]}", "policyName", name, "validationActions", "Deny"));
	w->policy = (struct policy){};
}

/* table: the entries of the namespaces from `first` on, and before `end` unless that is NULL. others: that of the rest. */
static void add_part(struct writing *w, const char *first, const char *end,
	const struct buf *table, const char *others)
{
	cleanup_buf struct buf part = BUF_INIT;
	cleanup_free char *name = NULL;
	json_auto_t *text = NULL;
	size_t bytes;

	buf_puts(&part, "{'pool': [");
	put_string(&part, pool_title(&w->of->pool).s);
	buf_puts(&part, "], 'classes': [''");
	for (size_t i = 0; i < w->of->classes.n; i++) {
		buf_puts(&part, ", ");
		put_string(&part, w->of->classes.v[i]);
	}
	buf_printf(&part,
		"], 'entry': request.namespace >= '%s' && request.namespace < '%s' ? {'': ''%s}[?request.namespace].orValue(",
		first, end ? end : "~", table->len ? table->data : "");
	put_string(&part, others);
	buf_puts(&part, ").split(';', " CEL_ENTRY_FIELDS ") : []}");
	text = json_string(part.data);
	bytes = json_dumpb(text, NULL, 0, JSON_ENCODE_ANY) + 100; /* with its name */
	if (w->policy.n_parts > 0 && w->policy.bytes + bytes > POLICY_BYTES)
		end_policy(w);
	if (w->policy.n_parts == 0)
		w->policy = (struct policy){
			.variables = make_variables(w->driver), .validations = json_array()};
	name = xasprintf("part%zu", w->policy.n_parts++);
	add_variable(w->policy.variables, name, part.data);
	w->policy.bytes += bytes;
}

/* A namespace and the text of its entry. */
static int compare_keys(const void *a, const void *b)
{
	return strcmp(
		((const struct strmap_entry *)a)->key, ((const struct strmap_entry *)b)->key);
}

static void add_pool(struct writing *w)
{
	const struct limits *limits = &w->of->pool.limits;
	cleanup_buf struct buf table = BUF_INIT;
	cleanup_free char *others = NULL;
	struct strmap named = {};
	const char *first = "";

	for (const struct limit *limit = limits->v; limit < limits->v + limits->n; limit++) {
		cleanup_free char *entry = format_entry(w, limit);

		for (size_t i = 0; i < limit->namespaces.n; i++)
			strmap_put(&named, limit->namespaces.v[i], entry);
		if (limit->namespaces.n == 0) {
			free(others);
			others = take_ptr(entry);
		}
	}
	if (named.n > 0)
		qsort(named.v, named.n, sizeof(*named.v), compare_keys);
	for (size_t i = 0; i < named.n; i++) {
		if (i > 0 && compare_keys(&named.v[i - 1], &named.v[i]) == 0)
			continue;
		if (table.len > PART_BYTES) {
			add_part(w, first, named.v[i].key, &table, others ? others : "");
			first = named.v[i].key;
			buf_shift(&table, table.len);
		}
		buf_printf(&table, ", '%s': ", named.v[i].key);
		put_string(&table, named.v[i].value);
	}
	add_part(w, first, NULL, &table, others ? others : "");
	strmap_fini(&named);
}

/* A pool's default addresses give way to a claim's in any spelling, so only the node judges them. */
static struct rec_int default_vlan(const struct pool *pool)
{
	const struct device_config *c = pool->parameters;

	if (!c)
		return (struct rec_int){};
	return c->vf && c->vf->vlan.set ? c->vf->vlan : c->vlan;
}

json_t *policy_of_limits(
	const struct known_pools *all, const json_t *classes, const char *driver)
{
	struct writing w = {.classes = classes, .driver = driver, .items = json_array()};

	for (w.of = all->v; w.of < all->v + all->n; w.of++) {
		const struct strlist *names = &w.of->classes;

		if (w.of->pool.limits.n == 0)
			continue;
		w.of_classes = xcalloc(names->n + 1, sizeof(*w.of_classes));
		for (size_t i = 0; i < names->n; i++) {
			w.of_classes[i].vlan = default_vlan(&w.of->pool);
			examine_class(json_object_get(classes, names->v[i]), driver,
				&w.of_classes[i]);
		}
		add_pool(&w);
		for (size_t i = 0; i < names->n; i++)
			rec_fini(&rec_device_config, &w.of_classes[i]);
		free(w.of_classes);
	}
	end_policy(&w);
	return json_pack("{ss ss so}", "apiVersion", "v1", "kind", "List", "items", w.items);
}
