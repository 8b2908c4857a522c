/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The command `check`: reads objects from files, says which of them this driver accepts, and what the parameters of
 * claims do. It needs neither statd nor a cluster: it has the readers with which statd is built.
 *
 * All files are read before the first object is checked, since a claim may name a DeviceClass of another file,
 * and is held against the pools of a configuration there.
 * Only the classes stay in memory as trees.
 */
#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "common/base/cli.h"
#include "common/kube/documents/json_mask.h"
#include "common/kube/objects/network_addresses.h"
#include "common/kube/objects/network_object.h"
#include "common/kube/objects/node_config.h"
#include "common/record/json_member.h"
#include "statctl/check/address_warnings.h"
#include "statctl/commands/commands.h"
#include "statctl/check/config_conflicts.h"
#include "statctl/check/expansion.h"
#include "statctl/check/network_objects.h"
#include "statctl/check/node_groups.h"
#include "statctl/check/policy.h"
#include "statctl/check/route_warnings.h"
#include "statctl/check/skipped.h"
#include "statctl/check/trust_warnings.h"
#include "statctl/check/words.h"
#include "statctl/planning/cluster_plan.h"
#include "statd/claims/claim_form.h"
#include "statd/config/network_messages.h"
#include "statd/config/network_spaces.h"
#include "statd/plan/examine.h"

#define GROUP_KIND "CiliumNetworkDriverClusterConfig"

struct node_ranges {
	char *name;
	struct ip_set ranges;
};

struct checking {
	const struct request *request;
	struct planned_config *planned; /* receives the first configuration, for `plan`; NULL for `check` */
	size_t n_configs;
	struct strlist driver_names; /* of the configurations */
	const char *driver;          /* whose claims and classes are checked */
	struct REC_LIST(struct manifest) files;
	json_t *classes; /* all DeviceClasses, by name */
	json_t *of_networks; /* the same for those that networks stand for */
	struct known_pools pools;
	json_t *others;  /* the names of other drivers, as keys */
	struct skipped skipped;
	struct strlist mistakes; /* for standard error: with -o json and -o yaml those that are in no object */
	struct address_warnings addresses;
	struct config_conflicts conflicts;
	struct strlist warnings; /* for standard error */
	struct strlist advice;   /* for standard error; it is no warning, so --strict ignores it */
	bool is_refused;         /* an object */
	bool has_warned;
	json_t *expanded; /* the result of --expand */
	json_t *objects; /* the result for -o json and -o yaml */
	size_t n_objects;
	bool is_unreadable; /* a file */
	struct REC_LIST(struct node_ranges) nodes; /* the NodeConfigs so far */
	/* Of all of these. Set i has those of 2^i nodes or of none, so that a span is copied only log n times. */
	struct ip_set ranges[32];
};

/* --- files ------------------------------------------------------------------------------------ */

static void add_class(struct checking *c, const struct manifest *m, const struct manifest_object *o)
{
	struct err later; /* it is reported when the class is checked */
	struct doc *doc;
	const char *name;

	if (manifest_open(m, o, &claim_form_mask, c->driver, &doc, &later) < 0)
		return;
	name = text_at(json_object_get(doc_root(doc), "metadata"), "name");
	if (*name && !json_object_get(c->classes, name))
		(void)json_object_set(c->classes, name, doc_root(doc));
	doc_free(doc);
}

/* The configuration of a group has that of each node in it. The caller's. */
static json_t *node_of_group(const json_t *group)
{
	return json_pack("{sO* ss s{ss} sO*}", "apiVersion", json_object_get(group, "apiVersion"), "kind", CONFIG_KIND,
		"metadata", "name", "any", "spec", json_object_get(json_object_get(group, "spec"), "spec"));
}

/* fields: values of the chart, or a spec. */
static bool enables_annotation(const json_t *fields)
{
	return json_is_true(json_object_get(json_object_get(fields, "multusAnnotation"), "enabled"));
}

/* Whether the chart makes a ClusterConfig of these values. */
static bool configures_nodes(const json_t *values)
{
	return json_is_array(json_object_get(values, "networks")) ||
	       json_is_array(json_object_get(json_object_get(values, "nodeConfig"), "pools"));
}

/* A node's configuration from the chart's values. The caller's; NULL: they have neither networks nor pools. */
static json_t *node_of_values(const json_t *values)
{
	json_t *spec;

	if (!configures_nodes(values))
		return NULL;
	spec = json_object();
	(void)json_object_update(spec, json_object_get(values, "nodeConfig"));
	json_copy_member(spec, values, "driverName");
	json_copy_member(spec, values, "networks");
	if (json_is_boolean(json_object_get(values, "sharedNetworks")))
		json_copy_member(spec, values, "sharedNetworks");
	if (enables_annotation(values))
		(void)json_object_set_new(spec, "multusAnnotation", json_pack("{sb}", "enabled", true));
	return json_pack("{ss ss s{ss} so}", "apiVersion", CONFIG_API_VERSION, "kind", CONFIG_KIND, "metadata", "name", "any", "spec", spec);
}

static bool may_be_values(const struct manifest_object *o)
{
	return !*o->kind && !*o->api_version;
}

/* What a node gets of an object that may be a configuration. The caller's; NULL: it is none. */
static json_t *node_of(const struct manifest_object *o, const struct doc *doc)
{
	if (may_be_values(o))
		return node_of_values(doc_root(doc));
	if (manifest_has_network(o))
		return node_of_network(doc_root(doc));
	return strcmp(o->kind, GROUP_KIND) == 0 ? node_of_group(doc_root(doc)) : json_incref(doc_root(doc));
}

/* Whether the operator would choose networks for each node. */
static bool has_node_groups(const struct manifest_object *o, const json_t *of_node)
{
	return strcmp(o->kind, CONFIG_KIND) != 0 && config_has_selectors(of_node);
}

/* Returns whether the configuration is valid. */
static bool add_node_config(struct checking *c, const json_t *of_node)
{
	struct err later; /* it is reported when the configuration is checked */
	struct node_config config;

	if (config_decode(of_node, NULL, NULL, &config, &later) < 0)
		return false;
	strlist_add_once(&c->driver_names, config.spec.driver_name);
	known_pools_add(&c->pools, &config);
	add_classes_of_networks(c->of_networks, of_node, config.spec.driver_name);
	address_warnings_add_pools(&c->addresses, &config.spec);
	config_fini(&config);
	return true;
}

/* The long form has no selectors, so --expand prints such networks as they are, in a ClusterConfig. */
static void add_node_groups(struct checking *c, const struct manifest_object *o, const struct doc *doc, json_t *of_node)
{
	struct node_groups groups;

	(void)json_array_append_new(c->expanded, !may_be_values(o) ? json_deep_copy(doc_root(doc)) :
		json_pack("{ss ss s{ss} s{so}}", "apiVersion", CONFIG_API_VERSION, "kind", GROUP_KIND, "metadata", "name", "netclaim",
			"spec", "spec", json_deep_copy(json_object_get(of_node, "spec"))));
	groups = node_groups_split(of_node);
	LIST_FOR_EACH (const struct node_group, group, &groups)
		(void)add_node_config(c, group->config);
	node_groups_fini(&groups);
}

static void add_planned(struct checking *c, const struct manifest_object *o, const struct doc *doc, const json_t *of_node)
{
	struct planned_config *planned = c->planned;

	if (manifest_has_network(o)) {
		planned->networks = planned->networks ? planned->networks : json_array();
		(void)json_array_append_new(planned->networks, json_deep_copy(doc_root(doc)));
	} else if (c->n_configs++ == 0) {
		planned->object = json_deep_copy(doc_root(doc));
		planned->of_node = json_deep_copy(of_node);
	}
}

static void add_config(struct checking *c, const struct manifest *m, const struct manifest_object *o)
{
	struct err later; /* it is reported when the configuration is checked */
	struct doc *doc;
	json_auto_t *of_node = NULL;

	if (manifest_open(m, o, NULL, NULL, &doc, &later) < 0)
		return;
	of_node = node_of(o, doc);
	if (of_node && c->planned)
		add_planned(c, o, doc, of_node);
	if (has_node_groups(o, of_node))
		add_node_groups(c, o, doc, of_node);
	else if (of_node && add_node_config(c, of_node) && c->request->expand)
		(void)json_array_append_new(c->expanded, expand_object(may_be_values(o) || manifest_has_network(o) ? of_node : doc_root(doc), of_node));
	doc_free(doc);
}

static void read_file(struct checking *c, const char *path)
{
	struct manifest m;
	struct err err;

	if ((c->request->from_stdin ? manifest_read_framed(path, &m, &err) : manifest_read_input(path, &m, &err)) < 0) {
		cli_print_error("statctl: %s", err.message);
		c->is_unreadable = true;
		manifest_fini(&m);
		return;
	}
	strlist_add_all(&c->mistakes, &m.mistakes);
	for (const struct manifest_object *o = m.objects; o < m.objects + m.n_objects; o++)
		if (strcmp(o->kind, CONFIG_KIND) == 0 || strcmp(o->kind, GROUP_KIND) == 0 || may_be_values(o) || manifest_has_network(o))
			add_config(c, &m, o);
	LIST_ADD(&c->files, m);
}

static void choose_driver(struct checking *c)
{
	const struct strlist *names = &c->driver_names;

	c->driver = !c->request->is_driver_given && names->n == 1 ? names->v[0] : c->request->driver;
	for (size_t i = 0; c->pools.has_limits && i < names->n; i++) {
		if (str_equal(names->v[i], c->driver))
			continue;
		strlist_printf(c->request->policy ? &c->warnings : &c->advice,
			"claims for the driver %s are not checked, because this run checks %s: check the files of each driver separately",
			names->v[i], c->driver);
	}
}

/* Must follow choose_driver(), because a class is read with only that driver's parameters. */
static void add_classes(struct checking *c)
{
	LIST_FOR_EACH (const struct manifest, m, &c->files)
		for (const struct manifest_object *o = m->objects; o < m->objects + m->n_objects; o++)
			if (claim_form_applies(o) && strcmp(o->kind, "DeviceClass") == 0)
				add_class(c, m, o);
	(void)json_object_update_missing(c->classes, c->of_networks);
}

/* --- the result ------------------------------------------------------------------------------- */

/* "FILE:LINE: FIELD: MESSAGE" as an object; line and field may be missing. */
static json_t *encode_mistake(const char *file, const char *text, bool has_field)
{
	json_t *mistake = json_pack("{ss}", "file", file);
	const char *rest = text + (str_has_prefix(text, file) ? strlen(file) : 0), *colon;

	if (rest[0] == ':' && rest[1] != ' ')
		(void)json_object_set_new(mistake, "line", json_integer(strtol(rest + 1, NULL, 10)));
	colon = strstr(rest, ": ");
	rest = colon ? colon + 2 : rest;
	colon = strstr(rest, ": ");
	if (has_field && colon && strcspn(rest, " \"") > (size_t)(colon - rest)) {
		(void)json_object_set_new(mistake, "field", json_stringn(rest, (size_t)(colon - rest)));
		rest = colon + 2;
	}
	(void)json_object_set_new(mistake, "message", json_string(rest));
	return mistake;
}

/* A warning has no field, though its message may begin like one. */
static json_t *encode_mistakes(const char *file, const struct strlist *mistakes, bool are_warnings)
{
	json_t *list = json_array();

	for (size_t i = 0; i < mistakes->n; i++)
		(void)json_array_append_new(list, encode_mistake(file, mistakes->v[i], !are_warnings));
	return list;
}

/* Of a device for which the parameters name no interface. */
static const char *place_of(const struct examined_request *r)
{
	if (r->kind & KINDS_VFIO || config_driver(&r->config))
		return "without an interface, for a program in user space";
	if (r->kind == KIND_QUEUE)
		return "a receive queue";
	return r->is_by_multus ? "attached by Multus" : "in the pod with the device's own name";
}

static void describe(const struct examined_request *r, struct buf *out)
{
	cleanup_buf struct buf words = BUF_INIT;

	words_of_config(&r->config, &words);
	if (r->name && !r->config.pod_if_name)
		buf_printf(out, "%s%s", place_of(r), words.len ? ", " : "");
	else if (!words.len)
		buf_puts(out, "nothing is set");
	if (words.len)
		buf_puts(out, words.data);
	if (r->unknown_class)
		buf_printf(out, ", and what DeviceClass %s sets, which is in none of the files", r->unknown_class);
}

/* Whether objects are printed instead of a report. */
static bool prints_objects(const struct checking *c)
{
	return c->request->policy || c->request->expand || c->planned;
}

static json_t *encode_requests(const struct examined *e)
{
	json_t *list = json_array();

	LIST_FOR_EACH (const struct examined_request, r, e) {
		cleanup_buf struct buf words = BUF_INIT;

		describe(r, &words);
		(void)json_array_append_new(list,
			json_pack("{ss* ss so ss*}", "name", r->name, "does", words.data, "parameters",
				rec_encode(&rec_parameters, &r->config), "unknownClass", r->unknown_class));
	}
	return list;
}

static void print_requests(const struct examined *e)
{
	for (size_t i = 0; i < e->n; i++) {
		cleanup_buf struct buf words = BUF_INIT;

		describe(&e->v[i], &words);
		if (e->v[i].name)
			output_line(TINT_NONE, "  request %s: %s", e->v[i].name, words.data);
		else
			output_line(TINT_NONE, "  each request: %s", words.data);
	}
}

static void report(struct checking *c, const struct doc *doc, const struct manifest_object *object,
	const struct strlist *mistakes, const struct strlist *warnings, const struct examined *e)
{
	const bool is_accepted = mistakes->n == 0;
	const char *kind = *object->kind ? object->kind : "values", *name = text_at(json_object_get(doc_root(doc), "metadata"), "name");
	const unsigned line = object->line;

	c->n_objects++;
	c->has_warned |= warnings->n > 0;
	if (c->request->policy && !c->request->strict)
		return;
	if (c->request->format != OUTPUT_TABLE && !prints_objects(c)) {
		(void)json_array_append_new(c->objects,
			json_pack("{ss si ss ss sb so so so*}", "file", doc_name(doc), "line", (int)line, "kind", kind, "name",
				name, "accepted", is_accepted, "mistakes", encode_mistakes(doc_name(doc), mistakes, false),
				"requests", encode_requests(e),
				"warnings", warnings->n > 0 ? encode_mistakes(doc_name(doc), warnings, true) : NULL));
		return;
	}
	strlist_add_all(&c->warnings, warnings);
	if (prints_objects(c))
		return;
	output_line(is_accepted ? TINT_GOOD : TINT_BAD, "%s:%u: %s%s%s: %s", doc_name(doc), line, kind, *object->kind ? " " : "", name,
		is_accepted ? "accepted" : "refused");
	if (is_accepted)
		print_requests(e);
}

/* --- objects ---------------------------------------------------------------------------------- */

/* Puts the object's own place into its mistakes: its path, and its line if they have none. inner: what is in its spec
 * is one level further inside. */
static void complete_places(
	const struct doc *doc, const json_t *object, const char *path, bool inner, struct strlist *mistakes)
{
	for (size_t i = 0; i < mistakes->n; i++) {
		char *mistake = mistakes->v[i];
		const char *place = mistake + strlen(doc_name(doc)), *field = strstr(place, ": ");
		cleanup_free char *line = field == place ? xasprintf(":%u", doc_line(doc, object))
							 : xmemdup0(place, field ? (size_t)(field - place) : 0);

		if (!field)
			continue;
		field += strlen(": ");
		mistakes->v[i] = xasprintf("%s%s: %s%s%s", doc_name(doc), line, path,
			inner && str_has_prefix(field, "spec") ? "spec." : "", field);
		free(mistake);
	}
}

/* Takes why, which may be NULL. */
static void warn_of_pool(const struct doc *doc, const json_t *object, const char *list, size_t at, const char *what, char *why, struct strlist *to)
{
	const json_t *pool = json_array_get(json_object_get(json_object_get(object, "spec"), list), at);

	if (why)
		strlist_printf(to, "%s:%u: spec.%s[%zu]%s: %s", doc_name(doc), doc_line(doc, pool), list, at, what, why);
	free(why);
}

/* An ipvlan in the modes l3 and l3s has its routes without a gateway. */
static void warn_of_routes(const struct doc *doc, const json_t *object, const struct node_config_spec *spec, struct strlist *to)
{
	for (const char *const *list = (const char *const[]){"pools", "addressPools", "networks", NULL}; *list; list++)
		JSON_FOR_EACH_AT (i, entry, json_object_get(json_object_get(object, "spec"), *list)) {
			const char *name = text_at(entry, "name");
			const struct pool *pool = pool_find(&spec->pools, name);

			if (strncasecmp(text_at(entry, "mode"), "l3", strlen("l3")) == 0)
				continue;
			if (json_object_get(entry, "routes"))
				warn_of_pool(doc, object, *list, i, ".routes", address_pool_why_doubtful(address_pool_find(&spec->address_pools, name), pool), to);
			if (pool && json_object_get(entry, "parameters"))
				warn_of_pool(doc, object, *list, i, ".parameters", pool_why_doubtful(spec, pool), to);
		}
}

/* As when the last rule is commented out. fields: the entry, or its parameters. */
static void warn_of_bare_filter(const struct doc *doc, const json_t *object, const char *list, size_t at, const json_t *fields, struct strlist *to)
{
	for (const char *const *key = (const char *const[]){"ingress", "egress", NULL}; *key; key++)
		if (json_is_null(json_object_get(fields, *key)))
			warn_of_pool(doc, object, list, at, "",
				xasprintf("%s has no value, so it allows everything: write \"%s: []\" to allow nothing, or remove the line", *key, *key), to);
}

/* Whether the network routes by addresses that only a pod's annotation brings. */
static bool awaits_annotation(const json_t *spec, const struct network *network, const struct pool *pool)
{
	bool needs_address = config_routes_by_source(pool->parameters);

	for (size_t i = 0; pool->parameters && i < pool->parameters->routes.n; i++)
		needs_address |= pool->parameters->routes.v[i].via_router.v && pool->gateways.n > 0;
	return enables_annotation(spec) && network->definitions.n > 0 && needs_address && !config_has_addresses(pool->parameters);
}

/* Why the kernel cannot have children of both networks at once; NULL: it can. dmgr-macvlan/siblings.c has these rules on the node. */
static const char *why_modes_conflict(const struct network *a, const struct network *b)
{
	if (a->type.v > NETWORK_IPVLAN || a->type.v != b->type.v || !str_equal(a->parent, b->parent) || a->vlan.v != b->vlan.v)
		return NULL;
	if (str_equal(a->mode, "passthru") || str_equal(b->mode, "passthru"))
		return "a child in mode passthru must be the only one";
	if (a->type.v == NETWORK_IPVLAN && a->mode && b->mode && strcasecmp(a->mode, b->mode) != 0)
		return "all its ipvlan children must have the same mode";
	return NULL;
}

static void warn_of_modes(const struct doc *doc, const json_t *object, const struct network_list *networks, struct strlist *to)
{
	for (size_t at = 0; at < networks->n; at++)
		for (size_t i = 0; i < at; i++) {
			const char *why = why_modes_conflict(&networks->v[i], &networks->v[at]);

			if (!why)
				continue;
			warn_of_pool(doc, object, "networks", at, "",
				xasprintf("network %s has the same parent, and %s, so only one of the two networks gets devices: change the mode or the parent",
					networks->v[i].name, why),
				to);
			break;
		}
}

static void advise_parents(const struct doc *doc, const struct node_config_spec *spec, struct strlist *to)
{
	for (size_t i = 0; i < spec->networks.n; i++) {
		const struct network *rival = networks_find_space_rival(&spec->networks, &spec->address_pools, i);
		cleanup_free char *text = NULL;

		if (!rival)
			continue;
		text = xasprintf("%s: the networks %s and %s have the same subnet in different address spaces, so if their parents are one interface, two pods on it can get the same address: give both parents by their exact names, or use one addressSpace or different VLANs",
			doc_name(doc), rival->name, spec->networks.v[i].name);
		strlist_add_once(to, text); /* several groups of nodes may have both */
	}
}

/* What a node runs with is no mistake. */
static void check_config(const struct doc *doc, const json_t *object, struct strlist *warnings, struct strlist *advice)
{
	const json_t *spec = json_object_get(object, "spec");
	const size_t n_pools = json_array_size(json_object_get(spec, "pools")); /* those of networks follow */
	struct examples examples = {};
	struct node_config config;
	struct err err;

	if (config_decode(object, doc, NULL, &config, &err) < 0)
		return;
	strlist_add_all(warnings, &config.doubts);
	examples_list(&config, &examples);
	for (size_t i = 0; config.doubts.n == 0 && i < n_pools; i++)
		warn_of_pool(doc, object, "pools", i, ": takes no device", pool_why_empty(&config, &examples, &config.spec.pools.pools.v[i]), warnings);
	for (size_t i = 0; i < config.spec.pools.pools.n; i++)
		if (i < n_pools || !awaits_annotation(spec, &config.spec.networks.v[i - n_pools], &config.spec.pools.pools.v[i]))
			warn_of_pool(doc, object, i < n_pools ? "pools" : "networks", i < n_pools ? i : i - n_pools,
				": a pod that sets no parameters of its own would not start", pool_why_refusing(&config, &examples, &config.spec.pools.pools.v[i]), warnings);
	for (size_t i = 0; i < config.spec.pools.pools.n; i++)
		warn_of_pool(doc, object, i < n_pools ? "pools" : "networks", i < n_pools ? i : i - n_pools, ".parameters",
			pool_why_untrusted(&examples, &config.spec.pools.pools.v[i]), warnings);
	for (const char *const *list = (const char *const[]){"addressPools", "networks", NULL}; *list; list++)
		JSON_FOR_EACH_AT (i, entry, json_object_get(spec, *list))
			if (json_is_object(json_object_get(entry, "ipam")) &&
				address_pool_check_safe(address_pool_find(&config.spec.address_pools, text_at(entry, "name")), &err) < 0)
				warn_of_pool(doc, object, *list, i, ".ipam", xstrdup(err.message), warnings);
	for (size_t i = 0; i < config.spec.networks.n; i++)
		if (config_interface(config.spec.networks.v[i].pool.parameters)->addresses.n > 0)
			warn_of_pool(doc, object, "networks", i, ".parameters",
				xstrdup("every pod of this network gets the same static address, also two at once: write it as the network's \"address\", which one pod has at a time"),
				warnings);
	for (size_t i = 0; i < config.spec.networks.n; i++)
		if (str_equal(config.spec.networks.v[i].mode, "source"))
			warn_of_pool(doc, object, "networks", i, ".mode",
				xstrdup("with source a pod receives only from sourceMACs, which a network does not have: use deviceManagerConfigs.macvlan"),
				warnings);
	for (size_t i = 0; i < config.spec.networks.n; i++)
		warn_of_pool(doc, object, "networks", i, ".vfPool", network_why_not_apart(&config.spec.networks, &config.spec.networks.v[i]), warnings);
	for (const char *const *list = (const char *const[]){"pools", "networks", NULL}; *list; list++)
		JSON_FOR_EACH_AT (i, entry, json_object_get(spec, *list)) {
			warn_of_bare_filter(doc, object, *list, i, entry, warnings);
			warn_of_bare_filter(doc, object, *list, i, json_object_get(entry, "parameters"), warnings);
		}
	warn_of_modes(doc, object, &config.spec.networks, warnings);
	warn_of_routes(doc, object, &config.spec, warnings);
	advise_parents(doc, &config.spec, advice);
	examples_fini(&examples);
	config_fini(&config);
}

static void check_node_groups(const struct doc *doc, json_t *of_node, struct strlist *warnings, struct strlist *advice)
{
	struct strlist *mistakes = doc_source(doc)->mistakes;
	struct node_groups groups;

	config_check_selectors(doc, of_node, warnings);
	groups = node_groups_split(of_node);
	LIST_FOR_EACH (const struct node_group, group, &groups) {
		const size_t n_mistakes = mistakes->n, n_warnings = warnings->n;

		check_config(doc, group->config, warnings, advice);
		node_group_fix_messages(group, doc, mistakes, n_mistakes);
		node_group_fix_messages(group, doc, warnings, n_warnings);
	}
	node_groups_fini(&groups);
}

static void report_overlap(const struct checking *c, const struct doc *doc, const struct node_ranges *node,
	struct strlist *warnings)
{
	for (size_t i = 0; i < c->nodes.n; i++) {
		cleanup_ip_set struct ip_set both =
			ip_set_common(&node->ranges, &c->nodes.v[i].ranges);
		char span[IP_SPAN_TEXT_SIZE];

		if (both.n == 0 || strcmp(node->name, c->nodes.v[i].name) == 0)
			continue;
		strlist_printf(warnings,
			"%s: spec.addressPools: the ranges overlap with those of node %s at %s, so two pods can get the same address: give each node its own rangeStart and rangeEnd, or set nodeLocal if their networks are separate",
			doc_name(doc), c->nodes.v[i].name, ip_span_format(&both.v[0], span));
		return;
	}
}

static void check_overlap(struct checking *c, const struct doc *doc, const json_t *object, struct strlist *warnings)
{
	const struct node_ranges node = {.name = xstrdup(text_at(json_object_get(object, "metadata"), "name")),
		.ranges = address_ranges_of_spec(json_object_get(object, "spec"))};
	struct ip_set joined = {};
	bool overlaps = false;
	size_t level = 0;

	for (size_t i = 0; i < ARRAY_SIZE(c->ranges); i++) {
		cleanup_ip_set struct ip_set both = ip_set_common(&node.ranges, &c->ranges[i]);

		overlaps |= both.n > 0;
	}
	if (overlaps)
		report_overlap(c, doc, &node, warnings);
	ip_set_add(&joined, &node.ranges);
	for (; c->nodes.n >> level & 1; level++) {
		ip_set_add(&joined, &c->ranges[level]);
		ip_set_fini(&c->ranges[level]);
	}
	c->ranges[level] = joined;
	LIST_ADD(&c->nodes, node);
}

static void check_node_or_group(struct checking *c, const struct doc *doc, const struct manifest_object *o, struct strlist *warnings)
{
	const bool is_group = strcmp(o->kind, GROUP_KIND) == 0;
	json_auto_t *of_node = node_of(o, doc);

	if (is_group || may_be_values(o)) /* the operator adds it, so nodesViaEth0 has an effect */
		(void)json_object_set_new(json_object_get(of_node, "metadata"), "annotations", json_pack("{ss}", ANNOTATION_SERVICES, ""));
	if (has_node_groups(o, of_node))
		check_node_groups(doc, of_node, warnings, &c->advice);
	else
		check_config(doc, of_node, warnings, &c->advice);
	if (!may_be_values(o) && enables_annotation(json_object_get(of_node, "spec")))
		strlist_printf(warnings, "%s: spec.multusAnnotation: has no effect here: set it in the values of the chart, or give each pod a claim with its addresses",
			doc_name(doc));
	warn_of_reserved_addresses(doc, of_node, warnings);
	advise_sharing(doc, of_node, &c->advice);
	advise_spaces(doc, of_node, &c->advice);
	if (manifest_has_network(o))
		network_check_object(doc);
	else if (!is_group && !may_be_values(o))
		check_overlap(c, doc, of_node, warnings);
	else
		config_conflicts_add(&c->conflicts, doc, warnings, &c->advice);
	network_messages_add_names(json_object_get(of_node, "spec"), doc_source(doc)->mistakes);
	network_messages_add_names(json_object_get(of_node, "spec"), warnings);
	if (manifest_has_network(o)) {
		network_fix_paths(doc, doc_source(doc)->mistakes);
		network_fix_paths(doc, warnings);
	}
	complete_places(doc, doc_root(doc), o->path, is_group, doc_source(doc)->mistakes);
	complete_places(doc, doc_root(doc), o->path, is_group, warnings);
}

/* The configuration of the nodes that have the pool may be in other files. */
static void check_class_pool(const struct checking *c, const struct doc *doc, const char *path, struct strlist *warnings)
{
	const char *name = text_at(json_object_get(doc_root(doc), "metadata"), "name");
	const char *pool = text_at(c->pools.missing, name);
	const json_t *selectors = json_object_get(json_object_get(doc_root(doc), "spec"), "selectors");
	cleanup_free char *text = xasprintf("%s:%u: %sspec.selectors: no configuration in the files has a pool \"%s\", so pods with this class would stay Pending",
		doc_name(doc), doc_line(doc, selectors), path, pool);

	str_sanitize(text);
	if (*pool)
		strlist_add(warnings, text);
}

/* Of an object that names none. */
static const char *default_namespace(const struct checking *c)
{
	return c->request->multus->namespace ? c->request->multus->namespace : "default";
}

static void check_claim(struct checking *c, const struct doc *doc, const char *path, struct examined *ret)
{
	const struct claim_form_rules form = {.driver_name = c->driver};
	const struct plan_rules rules = {.driver_name = c->driver};
	const struct examine_context context = {c->classes, c->pools.v, c->pools.of_class, default_namespace(c)};
	struct strlist *mistakes = doc_source(doc)->mistakes;
	size_t n_form, n;
	struct err last;

	(void)claim_form_check(doc, path, &form, &last);
	n = n_form = mistakes->n;
	examine(doc, path, &context, &rules, ret);
	for (size_t i = n_form; i < mistakes->n; i++) { /* some are found by both */
		if (strlist_has(&(const struct strlist){mistakes->v, n_form}, mistakes->v[i]))
			free(mistakes->v[i]);
		else
			mistakes->v[n++] = mistakes->v[i];
	}
	mistakes->n = n;
	for (size_t i = 0; i < ret->others.n; i++)
		(void)json_object_set_new(c->others, ret->others.v[i], json_null());
}

/* An object of our APIs whose kind is missing or misspelt would be passed over like any other. */
static void check_kind(struct checking *c, const struct manifest *m, const struct manifest_object *o)
{
	static const char *const kinds[] = {"ResourceClaim", "ResourceClaimTemplate", "DeviceClass", CONFIG_KIND, GROUP_KIND, NETWORK_KIND};

	if (!str_has_prefix(o->api_version, "resource.k8s.io/") && !str_has_prefix(o->api_version, "cilium.io/") &&
		!str_has_prefix(o->api_version, "netclaim.io/"))
		return;
	if (!isupper((unsigned char)*o->kind)) {
		strlist_printf(&c->mistakes, "%s:%u: %skind: %s", m->name, o->line, o->path,
			*o->kind ? "must begin with a capital letter of ASCII, like ResourceClaim" : "is required");
		return;
	}
	for (size_t i = 0; i < ARRAY_SIZE(kinds) - !str_has_prefix(o->api_version, "netclaim.io/"); i++)
		if (strcasecmp(o->kind, kinds[i]) == 0 || cli_is_typo_of(o->kind, strlen(o->kind), kinds[i])) {
			strlist_printf(&c->mistakes, "%s:%u: %skind: there is no %s in %s; did you mean %s?", m->name, o->line, o->path,
				o->kind, o->api_version, kinds[i]);
			return;
		}
}

static bool is_values(const struct manifest *m, const struct manifest_object *o)
{
	static const struct json_mask_member members[] = {{"networks", NULL}, {"nodeConfig", NULL}};
	struct doc *doc = NULL;
	struct err err;
	const bool has = may_be_values(o) &&
		(manifest_open(m, o, &(struct json_mask){.members = members, .n_members = ARRAY_SIZE(members)}, NULL, &doc, &err) < 0 ||
			configures_nodes(doc_root(doc)));

	doc_free(doc);
	return has;
}

static void check_object(struct checking *c, const struct manifest *m, const struct manifest_object *o)
{
	const bool is_claim = claim_form_applies(o), is_node = strcmp(o->kind, CONFIG_KIND) == 0;
	cleanup_strlist struct strlist mistakes = {}, warnings = {};
	struct examined examined = {};
	struct doc *doc;
	struct err err;

	if (!is_claim && !is_node && strcmp(o->kind, GROUP_KIND) != 0 && !manifest_has_network(o) && !is_values(m, o)) {
		check_kind(c, m, o);
		if (!prints_objects(c))
			skipped_add_document(&c->skipped, m, o);
		return;
	}
	if (manifest_open(m, o, is_claim ? &claim_form_mask : NULL, c->driver, &doc, &err) < 0) {
		strlist_add(&c->mistakes, err.message);
		return;
	}
	doc_collect(doc, &mistakes);
	if (is_claim)
		check_claim(c, doc, o->path, &examined);
	else
		check_node_or_group(c, doc, o, &warnings);
	if (may_be_values(o))
		skipped_add_values(&c->skipped, doc);
	if (strcmp(o->kind, "DeviceClass") == 0)
		check_class_pool(c, doc, o->path, &warnings);
	strlist_add_all(&warnings, &examined.warnings);
	if (is_claim && mistakes.n == 0) {
		address_warnings_find(&c->addresses, doc, default_namespace(c), &examined, &warnings);
		trust_warnings_find(doc, &examined, &warnings);
	}
	report(c, doc, o, &mistakes, &warnings, &examined);
	c->is_refused |= mistakes.n > 0;
	if (c->request->format == OUTPUT_TABLE || prints_objects(c))
		strlist_add_all(&c->mistakes, &mistakes);
	examined_fini(&examined);
	doc_free(doc);
}

/* --- the command ------------------------------------------------------------------------------ */

static void print_result(const struct checking *c)
{
	cleanup_buf struct buf others = BUF_INIT;
	json_auto_t *drivers = json_array();

	JSON_FOR_EACH_MEMBER (name, unused, c->others) {
		(void)json_array_append_new(drivers, json_string(name));
		buf_printf(&others, "%s%s", others.len ? ", " : "", name);
	}
	if (c->request->format != OUTPUT_TABLE) {
		output_tree(c->request->format, json_pack("{sO sO so so}", "objects", c->objects, "otherDrivers", drivers,
			"skippedDocuments", skipped_encode(&c->skipped.documents), "skippedValues", skipped_encode(&c->skipped.values)));
		return;
	}
	skipped_print(&c->skipped);
	if (others.len > 0)
		output_line(TINT_NONE, "Not checked: parameters for %s", others.data);
}

static void print_expansion(const struct checking *c)
{
	JSON_FOR_EACH_MEMBER (name, class, c->of_networks)
		(void)json_array_append_new(c->expanded, json_deep_copy(class));
	output_tree(c->request->format == OUTPUT_JSON ? OUTPUT_JSON : OUTPUT_YAML,
		json_pack("{ss ss sO}", "apiVersion", "v1", "kind", "List", "items", c->expanded));
}

static void print_policy(struct checking *c)
{
	json_t *list;

	if (!c->pools.has_limits) {
		strlist_add(&c->mistakes, "statctl: no network or pool of a configuration in the files has limits");
		return;
	}
	list = policy_of_limits(&c->pools, c->classes, c->driver);
	if (json_array_size(json_object_get(list, "items")) > 2)
		strlist_add(&c->warnings, "the limits need several policies; those of an earlier output stay in force until they are deleted: their label is " POLICY_LABEL);
	output_tree(c->request->format == OUTPUT_JSON ? OUTPUT_JSON : OUTPUT_YAML, list);
}

/* Objects of files with mistakes might lack something, and would replace those that have it. */
static void print(struct checking *c)
{
	const bool is_sound = c->mistakes.n == 0 && !c->is_unreadable && !(c->request->strict && c->has_warned);

	if (!prints_objects(c))
		print_result(c);
	else if (is_sound && c->request->expand)
		print_expansion(c);
	else if (is_sound && c->request->policy)
		print_policy(c);
	output_flush();
	for (size_t i = 0; i < c->pools.unknown.n; i++)
		cli_print_error("warning: DeviceClass %s selects no single pool, so only the node holds its claims against limits",
			c->pools.unknown.v[i]);
	for (size_t i = 0; i < c->warnings.n; i++)
		cli_print_error("warning: %s", c->warnings.v[i]);
	for (size_t i = 0; i < c->advice.n && c->mistakes.n == 0 && !prints_objects(c); i++)
		cli_print_error("advice: %s", c->advice.v[i]);
	for (size_t i = 0; i < c->mistakes.n; i++)
		cli_print_error("%s", c->mistakes.v[i]);
}

static int check_files(const struct request *request, struct planned_config *planned)
{
	struct checking c = {.request = request, .planned = planned};
	int status;

	known_pools_init(&c.pools);
	c.of_networks = json_object();
	c.expanded = json_array();
	c.classes = json_object();
	c.others = json_object();
	c.objects = json_array();
	for (size_t i = 0; request->operands[i]; i++)
		read_file(&c, request->operands[i]);
	choose_driver(&c);
	add_classes(&c);
	known_pools_find_classes(&c.pools, c.classes, c.driver);
	for (size_t i = 0; i < c.files.n; i++)
		for (size_t k = 0; k < c.files.v[i].n_objects; k++)
			check_object(&c, &c.files.v[i], &c.files.v[i].objects[k]);
	c.has_warned = c.pools.unknown.n > 0 || c.has_warned;
	print(&c);
	c.is_refused |= request->strict && c.has_warned;
	status = c.is_unreadable ? EXIT_USAGE : c.is_refused || c.mistakes.n > 0 ? EXIT_FAILURE : EXIT_SUCCESS;
	if (status == EXIT_SUCCESS && planned && (c.n_configs > 1 || (c.n_configs == 0 && !planned->networks))) {
		cli_print_error("statctl: %s has %zu configurations, and plan needs one: values of the chart with networks, Networks, a ClusterConfig or a NodeConfig", request->operands[0], c.n_configs);
		status = EXIT_USAGE;
	} else if (status == EXIT_SUCCESS && c.n_objects == 0) {
		fputs("statctl: the files have no object that netclaim reads\n", stderr);
		status = EXIT_USAGE;
	}
	for (size_t i = 0; i < c.nodes.n; i++) {
		free(c.nodes.v[i].name);
		ip_set_fini(&c.nodes.v[i].ranges);
	}
	free(c.nodes.v);
	for (size_t i = 0; i < ARRAY_SIZE(c.ranges); i++)
		ip_set_fini(&c.ranges[i]);
	json_decref(c.classes);
	json_decref(c.of_networks);
	json_decref(c.expanded);
	json_decref(c.objects);
	strlist_fini(&c.driver_names);
	strlist_fini(&c.mistakes);
	strlist_fini(&c.warnings);
	strlist_fini(&c.advice);
	address_warnings_fini(&c.addresses);
	config_conflicts_fini(&c.conflicts);
	json_decref(c.others);
	skipped_fini(&c.skipped);
	known_pools_fini(&c.pools);
	for (size_t i = 0; i < c.files.n; i++)
		manifest_fini(&c.files.v[i]);
	free(c.files.v);
	return status;
}

int check_planned_config(const struct request *request, struct planned_config *ret)
{
	return check_files(request, ret);
}

int run_check(struct statctl *s UNUSED, const struct request *request, struct err *err)
{
	if (!request->operands[0])
		return wrong_usage(err, "check needs a file, or - for standard input");
	if (request->policy && request->expand)
		return wrong_usage(err, "--policy and --expand exclude each other");
	return check_files(request, NULL);
}
