/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An address is reported in the object where it is written: that of a DeviceClass in the class, and
 * not again in each claim. Other objects are looked up in hash tables, so the cost is linear in the
 * number of addresses.
 */
#include "statctl/check/address_warnings.h"

#include <stdarg.h>
#include <string.h>

#include "common/record/json_member.h"
#include "statctl/check/route_warnings.h"

/* One request of the object that is checked. */
struct subject {
	struct address_warnings *all;
	const struct doc *doc;
	const char *kind, *name; /* the name with its namespace */
	const struct examined_request *request;
	json_t *found; /* the object's warnings, as keys: requests may share their parameters */
};

static const char *member_text(const json_t *object, const char *name)
{
	return json_string_value(json_object_get(object, name));
}

void address_warnings_add_pools(struct address_warnings *w, const struct node_config_spec *spec)
{
	if (!w->gateways)
		w->gateways = json_object();
	LIST_FOR_EACH (const struct pool, pool, &spec->pools.pools)
		for (size_t k = 0; k < pool->gateways.n; k++) {
			const struct ip_prefix gateway = ip_prefix_from(pool->gateways.v[k]);

			(void)json_object_set_new(w->gateways, ip_address_text(&gateway).s,
				json_string(pool_title(pool).s));
		}
	LIST_FOR_EACH (const struct address_pool, pool, &spec->address_pools.pools) {
		address_pool_add_subnets(pool, &w->subnets);
		for (size_t k = 0; k < pool->ranges.n; k++)
			if (pool->ranges.v[k].gateway)
				(void)json_object_set_new(w->gateways,
					ip_address_text(&pool->ranges.v[k].gateway->prefix).s,
					json_string(address_pool_title(pool).s));
	}
}

/* The first string below node that equals text, or NULL. */
static const json_t *find_string(const json_t *node, const char *text)
{
	const json_t *found;

	if (str_equal(json_string_value(node), text))
		return node;
	JSON_FOR_EACH (child, node)
		if ((found = find_string(child, text)))
			return found;
	JSON_FOR_EACH_MEMBER (key, child, node)
		if ((found = find_string(child, text)))
			return found;
	return NULL;
}

/* Parameters have several spellings, so this looks for the value. 0: it is from the class. */
static unsigned line_of_value(const struct subject *s, const char *value)
{
	const json_t *node = find_string(s->request->written, value);

	return node ? doc_line(s->doc, node) : 0;
}

__attribute__((format(printf, 3, 4))) static void add_warning(
	const struct subject *s, unsigned line, const char *fmt, ...)
{
	cleanup_buf struct buf text = BUF_INIT;
	va_list ap;

	buf_printf(&text, "%s:%u: ", doc_name(s->doc), line);
	va_start(ap, fmt);
	buf_vprintf(&text, fmt, ap);
	va_end(ap);
	(void)json_object_set_new_nocheck(s->found, text.data, json_null());
}

/* A claim that is in the files twice is one claim. */
static void check_other_claims(const struct subject *s, const char *address, unsigned line)
{
	cleanup_free char *key = xasprintf("%d %s", (int)s->request->config.vlan.v, address);
	const json_t *first = json_object_get(s->all->claimed, key);
	cleanup_free char *place = NULL;
	json_t *entry;

	if (first && !str_equal(member_text(first, "name"), s->name))
		add_warning(s, line,
			"ResourceClaim %s (%s) also has the static address %s in the same VLAN: give each claim its own address, or use interface.addressPool",
			member_text(first, "name"), member_text(first, "place"), address);
	if (first)
		return;
	place = xasprintf("%s:%u", doc_name(s->doc), line);
	entry = json_object();
	(void)json_object_set_new(entry, "name", json_string_nocheck(s->name));
	(void)json_object_set_new(entry, "place", json_string_nocheck(place));
	(void)json_object_set_new(s->all->claimed, key, entry);
}

static void check_static_address(const struct subject *s, const struct rec_ip *written)
{
	const unsigned line = line_of_value(s, written->text);
	const struct ip_text canonical = ip_address_text(&written->prefix);
	const char *address = canonical.s;
	const char *pool = member_text(s->all->gateways, address);

	if (line == 0)
		return;
	if (strcmp(s->kind, "ResourceClaim") == 0)
		check_other_claims(s, address, line);
	else
		add_warning(s, line,
			"every pod that uses this %s gets the static address %s: use interface.addressPool, or a ResourceClaim for each pod",
			s->kind, address);
	/* the members of a bond have one address together */
	if (s->request->has_several && !s->request->config.bond)
		add_warning(s, line,
			"all devices of request %s get the static address %s: use interface.addressPool, or a request for each device",
			s->request->name, address);
	if (pool)
		add_warning(s, line,
			"the static address %s is the gateway of %s: choose another address, unless this pod is the router",
			address, pool);
}

/* A class is not checked by itself, because its claims may add the route. */
static void check_preferred_route(const struct subject *s)
{
	const struct examined_request *r = s->request;
	const struct interface_options *options = config_interface(&r->config);
	cleanup_free char *unless = NULL;
	unsigned line;

	if (!r->name || options->default_route.v != DEFAULT_ROUTE_PREFERRED ||
		options->addresses.n == 0 || options->address_pool ||
		options->addressing.v != ADDRESSING_STATIC ||
		(r->may_have_gateway && !r->config.routes.v))
		return;
	for (size_t i = 0; i < r->config.routes.n; i++)
		if (route_is_default(&r->config.routes.v[i]))
			return;
	/* with IPv6 the parameter also ranks the routes that routers advertise */
	for (size_t i = 0; i < options->addresses.n; i++)
		if (rec_ip_is_v6(options->addresses.v[i].address))
			unless = unless ? unless
					: xstrdup(", unless an IPv6 router advertises one");
	if (!unless && r->unknown_class)
		unless = xasprintf(", unless DeviceClass %s sets one", r->unknown_class);
	line = line_of_value(s, default_route_names[DEFAULT_ROUTE_PREFERRED]);
	add_warning(s, line ? line : doc_line(s->doc, doc_root(s->doc)),
		"defaultRoute: Preferred has no effect, because request %s has static addresses and no default route%s: add {destination: default, gateway: ROUTER} to routes",
		r->name, unless ? unless : "");
}

static void check_gateways(const struct subject *s)
{
	const struct device_config *config = &s->request->config;

	LIST_FOR_EACH (const struct route_option, route, &config->routes) {
		cleanup_free char *why = route_why_doubtful(config, route, &s->all->subnets);
		const unsigned line = why ? line_of_value(s, route->destination->text) : 0;

		if (line > 0)
			add_warning(s, line, "%s", why);
	}
}

void address_warnings_find(struct address_warnings *w, const struct doc *doc,
	const char *namespace, const struct examined *examined, struct strlist *to)
{
	const json_t *metadata = json_object_get(doc_root(doc), "metadata");
	const char *own_namespace = member_text(metadata, "namespace");
	const char *own_name = member_text(metadata, "name");
	/* a claim with generateName is a new one each time */
	cleanup_free char *name =
		own_name ? xasprintf(
				   "%s/%s", own_namespace ? own_namespace : namespace, own_name)
			 : xasprintf("without a name in line %u of %s",
				   doc_line(doc, doc_root(doc)), doc_name(doc));
	struct subject s = {
		w, doc, member_text(doc_root(doc), "kind"), name, NULL, json_object()};

	if (!w->claimed)
		w->claimed = json_object();
	for (size_t k = 0; k < examined->n; k++) {
		const struct interface_options *options =
			config_interface(&examined->v[k].config);

		s.request = &examined->v[k];
		for (size_t i = 0; i < options->addresses.n; i++)
			check_static_address(&s, options->addresses.v[i].address);
		check_preferred_route(&s);
		check_gateways(&s);
	}
	JSON_FOR_EACH_MEMBER (text, unused, s.found)
		strlist_add(to, text);
	json_decref(s.found);
}

void address_warnings_fini(struct address_warnings *w)
{
	json_decref(w->gateways);
	json_decref(w->claimed);
	ip_set_fini(&w->subnets);
}
