/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A policy has the meaning of a NetworkPolicy. It isolates the pods that it selects in its namespace,
 * in each direction of policyTypes, and a pod is allowed what any of its policies allows.
 *
 * So leaving out a rule, a peer or a port only denies more, unless that empties a list of peers or
 * ports, which then stands for all. Whatever is invalid or has no counterpart is left out in this
 * way, and the policy still isolates its pods.
 *
 * The policies of one namespace for one definition are a scope, and those of a scope with the same
 * selector are a group. A claim can only narrow the filter of its network, but replaces the network's
 * `parameters`. That gives each direction one of three places: see enum place.
 */
#include "statctl/convert/policy.h"

#include <strings.h>

#include "common/record/ip_set.h"
#include "common/parameters/packet_filter.h"
#include "common/record/check.h"
#include "common/record/json_member.h"
#include "statctl/convert/names.h"
#include "statd/config/config.h"

#define POLICY_FOR      "k8s.v1.cni.cncf.io/policy-for"
/* Of the JSON of all parameters. The claim's status has 10 KiB for them and the device's state. */
#define PARAMETER_BYTES 8192

enum direction { INGRESS, EGRESS, DIRECTIONS };

static const struct {
	const char *field, *type, *peers;
} directions[] = {
	[INGRESS] = {"ingress", "Ingress", "from"},
	[EGRESS] = {"egress", "Egress", "to"},
};

struct policy_rule {
	json_t *tree;
	size_t entries, bytes; /* what it takes of MAX_PACKET_ENTRIES, and as JSON */
};

/* The rules of one direction. Only those of a policy own their trees. */
struct rule_list {
	struct policy_rule *v;
	size_t n, max;
	size_t entries;
	bool isolates; /* false: all connections are allowed */
};

struct policy {
	struct conversion conversion;
	char *name, *namespace;
	char *selector;      /* as for kubectl -l; "": all pods */
	json_t *definitions; /* as keys: "namespace/name" */
	struct rule_list lists[DIRECTIONS];
	unsigned annotation_line, selector_line;
};

/* --- peers -------------------------------------------------------------------------------- */

/* Closes the section. Returns false if it has an unknown field, which may be a misspelled limit. */
static bool close_strictly(struct section *s, const char *what)
{
	cleanup_free char *text = xasprintf(
		"is not known here, so %s is left out: correct its name or place", what);
	const size_t before = s->c->remarks.n;

	section_report_rest(s, REMARK_INCOMPLETE, text);
	return s->c->remarks.n == before;
}

/* Like iptables, takes an address for a subnet of its own, and ignores the bits behind the length. */
static bool read_subnet(
	const struct section *s, const char *name, const json_t *value, struct ip_prefix *ret)
{
	const char *text = json_string_value(value);
	struct ip_prefix given;

	if (!ip_prefix_parse(text, &given)) {
		section_remark(s, name, REMARK_ERROR,
			"\"%.64s\" is not a subnet like 10.0.0.0/24, so the ipBlock is left out: correct it",
			text ? text : "");
		return false;
	}
	*ret = ip_prefix_subnet(&given);
	if (!ip_prefix_equal(ret, &given))
		section_remark(s, name, REMARK_NOTE,
			"%s stands for all of %s: write /%u if one host is meant", text,
			ip_prefix_text(ret).s, ret->bits);
	return true;
}

/* Returns false if the block is to be left out. A filter takes only exceptions within the subnet. */
static bool read_exceptions(
	const struct section *list, const struct ip_prefix *subnet, json_t *to)
{
	bool is_kept = true;

	JSON_FOR_EACH_AT (i, value, list->value) {
		cleanup_free char *name = xasprintf("[%zu]", i);
		struct ip_prefix except;

		if (!read_subnet(list, name, value, &except)) {
			is_kept = false;
		} else if (except.length <= subnet->length && ip_prefix_has(&except, subnet)) {
			section_remark(list, name, REMARK_NOTE,
				"covers all of cidr, so the ipBlock allows nothing and is left out");
			is_kept = false;
		} else if (ip_prefix_has(subnet, &except)) {
			(void)json_array_append_new(to, json_string(ip_prefix_text(&except).s));
		} else {
			section_remark(list, name, REMARK_INCOMPLETE,
				"is not within cidr, and left out: move it to each ipBlock that has these addresses");
		}
	}
	return is_kept;
}

/* This and the following readers close their section, and return NULL for what is left out. */
static json_t *read_block(struct section *s)
{
	const size_t before = s->c->remarks.n;
	const struct section list = section_list(s, "except");
	const bool has_list = s->c->remarks.n == before;
	const json_t *cidr = section_any(s, "cidr");
	json_auto_t *exceptions = json_array();
	struct ip_prefix subnet;

	if (!close_strictly(s, "the ipBlock") || !has_list ||
		!read_subnet(s, "cidr", cidr, &subnet) ||
		!read_exceptions(&list, &subnet, exceptions))
		return NULL;
	return json_pack("{s{sssO*}}", "ipBlock", "cidr", ip_prefix_text(&subnet).s, "except",
		json_array_size(exceptions) > 0 ? exceptions : NULL);
}

static json_t *read_peer(struct section *s)
{
	static const char *const selectors[] = {"podSelector", "namespaceSelector"};
	const size_t before = s->c->remarks.n;
	struct section block = section_object(s, "ipBlock");
	json_auto_t *peer = block.value ? read_block(&block) : NULL;

	for (size_t i = 0; i < ARRAY_SIZE(selectors); i++)
		if (section_any(s, selectors[i]))
			section_remark(s, selectors[i], REMARK_INCOMPLETE,
				"is left out, since a filter has no selectors: give these pods a range of their own, and add it as an ipBlock");
	if (!close_strictly(s, "the peer"))
		return NULL;
	if (!peer && s->c->remarks.n == before)
		section_remark(s, NULL, REMARK_NOTE, "names no peer, and is left out");
	return json_incref(peer);
}

/* --- ports -------------------------------------------------------------------------------- */

/* Returns 0 for a port that is absent, and -1 after a remark. */
static int64_t read_port_number(struct section *s, const char *name)
{
	const json_t *value = section_any(s, name);
	const char *text = json_string_value(value);
	int64_t number = json_integer_value(value);

	if (!value)
		return 0;
	if (text && text[strspn(text, "0123456789")]) {
		section_remark(s, name, REMARK_INCOMPLETE,
			"\"%.64s\" is left out, since a filter has no named ports: write its number",
			text);
		return -1;
	}
	if (text && *text != '0') /* iptables would read it as octal */
		number = strtoll(text, NULL, 10);
	if (number >= 1 && number <= UINT16_MAX)
		return number;
	section_remark(s, name, REMARK_ERROR,
		"is not a number from 1 to 65535, so the port is left out: correct it");
	return -1;
}

/* Returns NULL after a remark. */
static const char *read_protocol(struct section *s)
{
	const json_t *value = section_any(s, "protocol");
	const char *text = value ? json_string_value(value) : transport_names[TRANSPORT_TCP];

	for (size_t i = 0; text && i < TRANSPORTS_WITH_PORTS; i++)
		if (strcasecmp(text, transport_names[i]) == 0)
			return transport_names[i];
	section_remark(s, "protocol", REMARK_ERROR,
		"is not TCP, UDP or SCTP, so the port is left out: a rule without ports allows all protocols");
	return NULL;
}

static json_t *read_port(struct section *s)
{
	const char *protocol = read_protocol(s);
	const int64_t first = read_port_number(s, "port"),
		      last = read_port_number(s, "endPort");

	if (!close_strictly(s, "the port") || !protocol || first < 0 || last < 0)
		return NULL;
	if (last && (!first || last < first)) {
		section_remark(s, "endPort", REMARK_ERROR,
			"needs a port that is not greater, so the range is left out: correct it");
		return NULL;
	}
	return json_pack("{ssso*so*}", "protocol", protocol, "port",
		first ? json_integer(first) : NULL, "endPort",
		last ? json_integer(last) : NULL);
}

/* --- rules -------------------------------------------------------------------------------- */

/* Copies the peers or ports of a rule. Returns false if the rule would allow more without those that
 * are left out. */
static bool read_matches(
	struct section *s, const char *name, json_t *(*read)(struct section *), json_t *rule)
{
	const size_t before = s->c->remarks.n;
	const struct section list = section_list(s, name);
	json_auto_t *kept = json_array();

	if (json_array_size(list.value) == 0)
		return s->c->remarks.n == before;
	for (size_t i = 0; i < json_array_size(list.value); i++) {
		struct section element = section_element(&list, i, JSON_OBJECT);

		if (element.value)
			(void)json_array_append_new(kept, read(&element));
	}
	(void)json_object_set(rule, name, kept);
	return json_array_size(kept) > 0;
}

static const json_t *exceptions_of(const json_t *peer)
{
	return json_object_get(json_object_get(peer, "ipBlock"), "except");
}

static void rule_list_add(struct rule_list *list, struct policy_rule rule)
{
	list->v = array_grown(list->v, list->n, &list->max, sizeof(rule));
	list->v[list->n++] = rule;
	list->entries += rule.entries;
}

static void read_rule(struct section *s, enum direction d, struct rule_list *to)
{
	json_auto_t *tree = json_object();
	const bool has_peers = read_matches(s, directions[d].peers, read_peer, tree);
	const bool has_ports = read_matches(s, "ports", read_port, tree);
	struct policy_rule rule = {.entries = json_array_size(json_object_get(tree, "ports"))};

	if (!close_strictly(s, "the rule"))
		return;
	if (!has_peers || !has_ports) {
		section_remark(s, NULL, REMARK_NOTE,
			"none of its %s is carried over, so the rule is left out and its connections are denied",
			has_peers ? "ports" : "peers");
		return;
	}
	JSON_FOR_EACH (peer, json_object_get(tree, directions[d].peers))
		rule.entries += 1 + json_array_size(exceptions_of(peer));
	rule.bytes = json_dumpb(tree, NULL, 0, JSON_COMPACT) + strlen(",");
	rule.tree = json_incref(tree);
	rule_list_add(to, rule);
}

static void read_rules(struct section *spec, enum direction d, struct rule_list *to)
{
	const struct section list = section_list(spec, directions[d].field);

	if (!to->isolates && json_array_size(list.value) > 0)
		section_remark(spec, directions[d].field, REMARK_NOTE,
			"has no effect, since policyTypes lacks %s, and is left out",
			directions[d].type);
	for (size_t i = 0; to->isolates && i < json_array_size(list.value); i++) {
		struct section rule = section_element(&list, i, JSON_OBJECT);

		if (rule.value)
			read_rule(&rule, d, to);
	}
}

/* --- one policy --------------------------------------------------------------------------- */

static void read_types(struct section *spec, struct policy *p)
{
	const json_t *types = section_any(spec, "policyTypes");
	const json_t *egress = json_object_get(spec->value, "egress");
	size_t n_known = 0;

	if (!types || (json_is_array(types) && json_array_size(types) == 0)) {
		p->lists[INGRESS].isolates = true;
		p->lists[EGRESS].isolates = json_is_array(egress)
						    ? json_array_size(egress) > 0
						    : egress && !json_is_null(egress);
		if (json_array_size(json_object_get(spec->value, "ingress")) == 0)
			section_remark(spec, "policyTypes", REMARK_NOTE,
				"is missing, so the policy denies all ingress, which multi-networkpolicy-iptables does not: name the directions that are meant");
		return;
	}
	JSON_FOR_EACH (type, types)
		for (enum direction d = 0; d < DIRECTIONS && json_is_string(type); d++)
			if (strcasecmp(json_string_value(type), directions[d].type) == 0) {
				p->lists[d].isolates = true;
				n_known++;
			}
	if (n_known > 0 && n_known == json_array_size(types))
		return;
	section_remark(spec, "policyTypes", REMARK_ERROR,
		"is not a list of Ingress and Egress, so both directions are filtered: correct it");
	p->lists[INGRESS].isolates = p->lists[EGRESS].isolates = true;
}

static void read_expression(struct section *s, struct strlist *terms)
{
	const char *key = section_text(s, "key");
	const char *operation = section_choice(s, "operator", "In|NotIn|Exists|DoesNotExist");
	const struct section list = section_list(s, "values");
	cleanup_buf struct buf values = BUF_INIT;

	JSON_FOR_EACH_AT (i, value, list.value) {
		if (!json_is_string(value))
			section_remark(s, "values", REMARK_ERROR, "must be texts in quotes");
		else
			buf_printf(&values, "%s%s", i ? "," : "", json_string_value(value));
	}
	if (!key || !operation)
		section_remark(s, NULL, REMARK_ERROR, "needs a key and an operator");
	else if (strstr(operation, "Exist"))
		strlist_printf(terms, "%s%s", str_equal(operation, "Exists") ? "" : "!", key);
	else
		strlist_printf(terms, "%s %s (%s)", key,
			str_equal(operation, "In") ? "in" : "notin",
			values.len ? values.data : "");
}

/* Returns false for an invalid selector, and sets that of all pods. */
static bool read_selector(struct section *spec, struct policy *p)
{
	const size_t before = spec->c->remarks.n;
	struct section s = section_object(spec, "podSelector");
	struct section labels = section_object(&s, "matchLabels");
	const struct section list = section_list(&s, "matchExpressions");
	cleanup_strlist struct strlist terms = {};
	bool is_valid;

	JSON_FOR_EACH_MEMBER (key, value, labels.value) {
		if (json_is_string(value))
			strlist_printf(&terms, "%s=%s", key, json_string_value(value));
		else
			section_remark(&labels, key, REMARK_ERROR, "must be a text in quotes");
	}
	section_skip_rest(&labels);
	for (size_t i = 0; i < json_array_size(list.value); i++) {
		cleanup_section struct section expression =
			section_element(&list, i, JSON_OBJECT);

		if (expression.value)
			read_expression(&expression, &terms);
	}
	section_close(&s);
	is_valid = spec->c->remarks.n == before;
	if (!is_valid)
		section_remark(spec, "podSelector", REMARK_ERROR,
			"is invalid, so the policy isolates all pods of its namespace and allows nothing: correct it");
	if (terms.n > 1)
		qsort(terms.v, terms.n, sizeof(*terms.v), str_compare_p);
	p->selector = is_valid ? strlist_join(&terms, ",") : xstrdup("");
	p->selector_line = section_line(spec, "podSelector");
	return is_valid;
}

/* Without a selector the rules are for all pods, which is not meant if its name is misspelled. */
static bool may_have_lost_selector(struct section *spec)
{
	if (section_any(spec, "podSelector"))
		return false;
	JSON_FOR_EACH_MEMBER (key, value, spec->unread)
		if (json_is_object(value) && !str_equal(key, "policyTypes") &&
			!str_equal(key, "ingress") && !str_equal(key, "egress")) {
			section_remark(spec, "podSelector", REMARK_ERROR,
				"is missing beside the unknown field %.64s, so the policy isolates all pods of its namespace and allows nothing: correct it",
				key);
			return true;
		}
	return false;
}

static void read_policy_spec(struct section *top, struct policy *p)
{
	cleanup_section struct section spec = section_object(top, "spec");
	const bool has_selector = read_selector(&spec, p) && !may_have_lost_selector(&spec);

	read_types(&spec, p);
	for (enum direction d = 0; d < DIRECTIONS; d++) {
		if (has_selector)
			read_rules(&spec, d, &p->lists[d]);
		else
			(void)section_any(&spec, directions[d].field);
	}
}

/* Names are separated by commas, and blanks do not count. One without a namespace is in the policy's. */
static void read_policy_for(struct section *annotations, struct policy *p)
{
	const char *text = section_text(annotations, POLICY_FOR);

	p->annotation_line = section_line(annotations, POLICY_FOR);
	while (text && *text) {
		cleanup_buf struct buf name = BUF_INIT;
		cleanup_free char *object = NULL;

		for (; *text && *text != ','; text++)
			if (!strchr(" \t\r\n", *text))
				buf_put(&name, text, 1);
		text += *text == ',';
		if (name.len == 0)
			continue;
		object = strchr(name.data, '/') ? xstrdup(name.data)
						: xasprintf("%s/%s", p->namespace, name.data);
		(void)json_object_set_new(p->definitions, object, json_true());
	}
	if (json_object_size(p->definitions) == 0)
		section_remark(annotations, POLICY_FOR, REMARK_INCOMPLETE,
			"names no definition, so the policy has no effect and is left out: name those that it is for");
}

static void read_policy_metadata(struct section *top, const char *namespace, struct policy *p)
{
	struct section s = section_object(top, "metadata");
	struct section annotations = section_object(&s, "annotations");
	const char *name = section_checked(&s, "name", check_dns_subdomain);
	const char *given = section_checked(&s, "namespace", check_dns_label);

	if (!name && s.c->worst != REMARK_ERROR)
		section_remark(&s, "name", REMARK_ERROR, "is missing");
	p->name = xstrdup(name ? name : "");
	p->namespace = xstrdup(given ? given : namespace);
	free(s.c->object);
	s.c->object = xasprintf("%s/%s", p->namespace, p->name);
	read_policy_for(&annotations, p);
	if (s.c->worst == REMARK_ERROR) {
		section_remark(&s, NULL, REMARK_ERROR,
			"is invalid, so the policy is left out: correct it");
		(void)json_object_clear(p->definitions);
	}
	section_close_annotations(&annotations, "a filter");
	section_close_metadata(&s, "a filter");
}

static bool rule_lists_equal(const struct rule_list *a, const struct rule_list *b)
{
	if (a->isolates != b->isolates || a->n != b->n)
		return false;
	for (size_t i = 0; i < a->n; i++)
		if (!json_equal(a->v[i].tree, b->v[i].tree))
			return false;
	return true;
}

/* A cluster has only one version of a policy, so the union of two would allow too much. */
static void drop_second_version(const struct policy *first, struct policy *p)
{
	const struct section metadata = section_open(&p->conversion, NULL, "metadata");

	if (!str_equal(first->selector, p->selector) ||
		!json_equal(first->definitions, p->definitions) ||
		!rule_lists_equal(&first->lists[INGRESS], &p->lists[INGRESS]) ||
		!rule_lists_equal(&first->lists[EGRESS], &p->lists[EGRESS]))
		section_remark(&metadata, "name", REMARK_ERROR,
			"is defined differently in %s:%u, so this policy is left out: convert one of them",
			first->conversion.file, first->conversion.line);
	(void)json_object_clear(p->definitions);
}

void policies_read(struct policies *all, const char *file, unsigned line, const struct doc *doc,
	const char *namespace)
{
	struct policy p = {.definitions = json_object()};
	struct conversion *c = &p.conversion;
	struct section top;
	const json_t *first;

	conversion_init(c, file, line);
	str_replace(&c->object, POLICY_KIND);
	c->doc = doc;
	c->has_exact_names = true;
	top = section_open(c, doc_root(doc), "");
	read_policy_metadata(&top, namespace, &p);
	(void)section_any(&top, "kind");
	(void)section_any(&top, "status");
	(void)section_choice(
		&top, "apiVersion", "k8s.cni.cncf.io/v1beta1|k8s.cni.cncf.io/v1beta2");
	read_policy_spec(&top, &p);
	section_close(&top);
	c->doc = NULL;

	if (!all->by_object)
		all->by_object = json_object();
	first = json_object_get(all->by_object, c->object);
	if (first)
		drop_second_version(&all->v[json_integer_value(first)], &p);
	else if (*p.name)
		(void)json_object_set_new(
			all->by_object, c->object, json_integer((json_int_t)all->n));
	all->v = array_grown(all->v, all->n, &all->max, sizeof(p));
	all->v[all->n++] = p;
}

struct conversion *policies_conversion(const struct policies *all, size_t index)
{
	return &all->v[index].conversion;
}

void policies_fini(struct policies *all)
{
	LIST_FOR_EACH (struct policy, p, all) {
		for (enum direction d = 0; d < DIRECTIONS; d++) {
			LIST_FOR_EACH (struct policy_rule, rule, &p->lists[d])
				json_decref(rule->tree);
			free(p->lists[d].v);
		}
		conversion_fini(&p->conversion);
		free(p->name);
		free(p->namespace);
		free(p->selector);
		json_decref(p->definitions);
	}
	free(all->v);
	json_decref(all->by_object);
	*all = (struct policies){};
}

/* --- the policies of a network ------------------------------------------------------------ */

struct policy_group {
	struct policy *first; /* gets the remarks about the group; NULL: it has no policy */
	struct rule_list lists[DIRECTIONS];
};

struct policy_scope {
	const char *definition;
	bool is_own;                  /* the policies are in the definition's namespace */
	struct policy_group all_pods; /* without a selector */
	struct policy_group *v;
	size_t n, max;
	json_t *by_selector; /* -> index */
};

enum place {
	PLACE_TEMPLATES,  /* the scopes differ, or isolate only some pods */
	PLACE_PARAMETERS, /* all pods have these rules, and templates add rules for some */
	PLACE_NETWORK,    /* all pods have exactly these rules */
};

struct filtered_network {
	json_t *tree;
	size_t n_definitions;
	struct policy_scope *v;
	size_t n, max;
	json_t *by_scope; /* definition and namespace -> index */
	enum place places[DIRECTIONS];
	size_t room; /* bytes for rules in a claim's parameters */
};

struct claim_templates {
	json_t *list;
	json_t *networks; /* as keys: their names, which the chart gives its own templates */
	json_t *names;    /* namespace -> those that are taken, as keys */
};

/* For remarks after the document is freed. */
static struct section annotation_of(struct policy *p)
{
	p->conversion.line = p->annotation_line;
	return section_open(&p->conversion, NULL, "metadata.annotations." POLICY_FOR);
}

static struct section spec_of(struct policy *p)
{
	p->conversion.line = p->selector_line;
	return section_open(&p->conversion, NULL, "spec");
}

/* Returns the index of the key, which is n if the key is new. */
static size_t index_of(json_t **table, const char *key, size_t n)
{
	if (!*table)
		*table = json_object();
	if (!json_object_get(*table, key))
		(void)json_object_set_new(*table, key, json_integer((json_int_t)n));
	return (size_t)json_integer_value(json_object_get(*table, key));
}

static bool is_in_namespace(const char *definition, const char *namespace)
{
	return str_has_prefix(definition, namespace) && definition[strlen(namespace)] == '/';
}

static struct policy_group *group_of(
	struct filtered_network *network, const char *definition, const struct policy *p)
{
	cleanup_free char *key = xasprintf("%s %s", definition, p->namespace);
	size_t index = index_of(&network->by_scope, key, network->n);
	struct policy_scope *scope;

	if (index == network->n) {
		network->v = array_grown(network->v, network->n, &network->max, sizeof(*scope));
		network->v[network->n++] = (struct policy_scope){
			.definition = definition,
			.is_own = is_in_namespace(definition, p->namespace),
		};
	}
	scope = &network->v[index];
	if (!*p->selector)
		return &scope->all_pods;
	index = index_of(&scope->by_selector, p->selector, scope->n);
	if (index == scope->n) {
		scope->v = array_grown(scope->v, scope->n, &scope->max, sizeof(*scope->v));
		scope->v[scope->n++] = (struct policy_group){};
	}
	return &scope->v[index];
}

/* Adds rules until one exceeds the limits of a filter, or room, which is in bytes and is reduced.
 * Returns the number of those that are left out. */
static size_t rule_list_join(struct rule_list *to, const struct rule_list *from, size_t *room)
{
	size_t i = 0;

	to->isolates = to->isolates || from->isolates;
	for (; i < from->n && to->n < MAX_PACKET_RULES; i++) {
		if (to->entries + from->v[i].entries > MAX_PACKET_ENTRIES ||
			from->v[i].bytes > *room)
			break;
		*room -= from->v[i].bytes;
		rule_list_add(to, from->v[i]);
	}
	return from->n - i;
}

static void join_group(struct policy_group *group, struct policy *p, const char *definition)
{
	if (!group->first)
		group->first = p;
	for (enum direction d = 0; d < DIRECTIONS; d++) {
		const struct section spec = spec_of(p);
		size_t room = SIZE_MAX;
		const size_t n_left = rule_list_join(&group->lists[d], &p->lists[d], &room);

		if (n_left > 0)
			section_remark(&spec, directions[d].field, REMARK_INCOMPLETE,
				"%zu rule%s at its end %s left out for %s, since a filter has at most %d rules with %d subnets and ports: join rules and subnets",
				n_left, plural(n_left), n_left == 1 ? "is" : "are", definition,
				MAX_PACKET_RULES, MAX_PACKET_ENTRIES);
	}
}

/* network is NULL if no network comes from the definition. */
static void assign_policy(struct policy *p, const char *definition,
	struct filtered_network *network, bool isolates_namespaces)
{
	const struct section annotation = annotation_of(p);

	if (!network) {
		section_remark(&annotation, NULL, REMARK_INCOMPLETE,
			"%.320s is not among the converted definitions, so the policy is left out for it: add the definition to the input, or correct its error",
			definition);
	} else if (isolates_namespaces && !is_in_namespace(definition, p->namespace) &&
		   !is_in_namespace(definition, GLOBAL_NAMESPACE)) {
		section_remark(&annotation, NULL, REMARK_NOTE,
			"the pods of %s cannot use %s, so the policy is left out for it",
			p->namespace, definition);
	} else if (str_equal(text_at(network->tree, "mode"), "l3s")) {
		section_remark(&annotation, NULL, REMARK_INCOMPLETE,
			"%s is an ipvlan in mode l3s, which cannot have a filter, so its network allows all connections: use the mode l3, or keep the definition with Multus",
			definition);
	} else {
		if (str_equal(text_at(network->tree, "type"), "sriov"))
			section_remark(&annotation, NULL, REMARK_NOTE,
				"VFIO and RDMA bypass a filter, so a pod of %s with these rules is refused if it has either: remove the rules for such pods",
				definition);
		join_group(group_of(network, definition, p), p, definition);
	}
}

/* --- exceptions that another rule allows -------------------------------------------------- */

/* By family, because the IPv6 subnet ::/0 has the numbers of IPv4 too. */
struct peer_addresses {
	struct ip_set allowed[2], excepted[2];
	bool allows_all;
};

static void append_subnet(struct ip_set *set, const char *subnet)
{
	struct ip_span span;

	if (ip_span_of_subnet(subnet, &span))
		ip_set_append(set, span);
}

static void add_peer_addresses(struct peer_addresses *to, const json_t *peer)
{
	const char *cidr = text_at(json_object_get(peer, "ipBlock"), "cidr");
	cleanup_ip_set struct ip_set block = {}, holes = {};

	append_subnet(&block, cidr);
	JSON_FOR_EACH (except, exceptions_of(peer)) {
		append_subnet(&holes, json_string_value(except));
		append_subnet(&to->excepted[is_ipv6(cidr)], json_string_value(except));
	}
	ip_set_sort(&holes);
	ip_set_remove(&block, &holes);
	ip_set_append_all(&to->allowed[is_ipv6(cidr)], &block);
}

static bool allows_exception(const struct rule_list *list, enum direction d)
{
	struct peer_addresses all = {};
	bool found = false;

	LIST_FOR_EACH (const struct policy_rule, rule, list) {
		const json_t *peers = json_object_get(rule->tree, directions[d].peers);

		all.allows_all = all.allows_all || !peers;
		JSON_FOR_EACH (peer, peers)
			add_peer_addresses(&all, peer);
	}
	for (size_t family = 0; family < 2; family++) {
		cleanup_ip_set struct ip_set allowed = all.allowed[family];
		cleanup_ip_set struct ip_set excepted = all.excepted[family], both = {};

		ip_set_sort(&allowed);
		ip_set_sort(&excepted);
		both = ip_set_common(&excepted, &allowed);
		found = found || both.n > 0 || (all.allows_all && excepted.n > 0);
	}
	return found;
}

/* --- the result --------------------------------------------------------------------------- */

/* Sets a direction of `to` to the rules for all pods and those of the group, which may be the same. */
static void put_rules(json_t *to, enum direction d, const struct policy_scope *scope,
	const struct policy_group *group, size_t *room)
{
	const struct section spec = spec_of(group->first);
	struct rule_list list = {};
	size_t n_left = rule_list_join(&list, &scope->all_pods.lists[d], room);
	json_t *rules;

	if (group != &scope->all_pods)
		n_left += rule_list_join(&list, &group->lists[d], room);
	if (n_left > 0)
		section_remark(&spec, directions[d].field, REMARK_INCOMPLETE,
			"%zu of the rules for its pods on %s %s left out, since a claim's parameters have no room for more: join subnets, or give these pods a network with the rules",
			n_left, scope->definition, n_left == 1 ? "is" : "are");
	if (allows_exception(&list, d))
		section_remark(&spec, directions[d].field, REMARK_NOTE,
			"on %s another peer allows addresses of an except, which the daemons for Multus may deny: add the except there too if that is meant",
			scope->definition);
	rules = list.isolates ? json_array() : NULL;
	LIST_FOR_EACH (const struct policy_rule, rule, &list)
		(void)json_array_append(rules, rule->tree);
	if (rules)
		(void)json_object_set_new(to, directions[d].field, rules);
	free(list.v);
}

/* The users of a network that the input shows are the namespaces of its definitions and policies. */
static enum place choose_place(const struct filtered_network *network, enum direction d)
{
	bool has_additions = false;
	size_t n_own = 0;

	LIST_FOR_EACH (const struct policy_scope, scope, network) {
		const struct rule_list *list = &scope->all_pods.lists[d];

		if (!list->isolates ||
			!rule_lists_equal(list, &network->v[0].all_pods.lists[d]))
			return PLACE_TEMPLATES;
		n_own += scope->is_own;
		LIST_FOR_EACH (const struct policy_group, group, scope)
			has_additions = has_additions || group->lists[d].n > 0;
	}
	if (n_own < network->n_definitions)
		return PLACE_TEMPLATES;
	return has_additions ? PLACE_PARAMETERS : PLACE_NETWORK;
}

static void put_network_rules(struct filtered_network *network)
{
	const struct policy_scope *scope = &network->v[0];
	json_t *given = json_object_get(network->tree, "parameters");
	json_auto_t *parameters = given ? json_copy(given) : json_object();
	size_t room, no_limit = SIZE_MAX;
	struct section spec;

	network->room = PARAMETER_BYTES - MIN(json_dumpb(parameters, NULL, 0, JSON_COMPACT),
						  (size_t)PARAMETER_BYTES);
	room = network->room;
	for (enum direction d = 0; d < DIRECTIONS; d++) {
		network->places[d] = choose_place(network, d);
		if (network->places[d] == PLACE_NETWORK)
			put_rules(network->tree, d, scope, &scope->all_pods, &no_limit);
		else if (network->places[d] == PLACE_PARAMETERS)
			put_rules(parameters, d, scope, &scope->all_pods, &room);
	}
	if (json_object_size(parameters) > 0)
		(void)json_object_set(network->tree, "parameters", parameters);
	if (network->places[INGRESS] == PLACE_TEMPLATES &&
		network->places[EGRESS] == PLACE_TEMPLATES)
		return;
	spec = spec_of(scope->all_pods.first);
	if (!json_object_get(network->tree, "limits"))
		section_remark(&spec, "podSelector", REMARK_NOTE,
			"the network %s has the rules for all its pods, also in namespaces without a policy: give those another network if they use it",
			text_at(network->tree, "name"));
	if (network->places[INGRESS] == PLACE_PARAMETERS ||
		network->places[EGRESS] == PLACE_PARAMETERS)
		section_remark(&spec, "podSelector", REMARK_NOTE,
			"the network %s has rules in its parameters, so that a template can allow more: any claim can replace them",
			text_at(network->tree, "name"));
}

/* Whether the group's pods would have other rules than the rest of the scope, or than the network. */
static bool needs_template(const struct filtered_network *network,
	const struct policy_scope *scope, const struct policy_group *group)
{
	for (enum direction d = 0; d < DIRECTIONS; d++) {
		if (!group->lists[d].isolates)
			continue;
		if (group == &scope->all_pods
				? network->places[d] == PLACE_TEMPLATES
				: group->lists[d].n > 0 || !scope->all_pods.lists[d].isolates)
			return true;
	}
	return false;
}

static char *template_name(struct claim_templates *all, const char *network,
	const struct policy_scope *scope, const struct policy *p)
{
	cleanup_free char *text =
		xasprintf("%s-%s", scope->is_own ? network : scope->definition, p->name);
	json_t *taken = json_get_or_add(all->names, p->namespace, json_object);
	char *name = NULL;

	do {
		free(name);
		name = convert_unique_name(text, taken);
	} while (json_object_get(all->networks, name));
	return name;
}

static char *describe_pods(const struct policy_scope *scope, const struct policy *p)
{
	if (*p->selector)
		return xasprintf(
			"the pods of %s with the labels \"%s\"", p->namespace, p->selector);
	return xasprintf("all pods of %s%s", p->namespace,
		scope->n > 0 ? " that have no other template" : "");
}

static void add_template(struct claim_templates *all, const struct filtered_network *network,
	const struct policy_scope *scope, const struct policy_group *group)
{
	const char *network_name = text_at(network->tree, "name");
	struct policy *p = group->first;
	cleanup_free char *name = template_name(all, network_name, scope, p);
	cleanup_free char *pods = describe_pods(scope, p);
	const struct section spec = spec_of(p);
	json_t *parameters = json_object(), *metadata, *devices;
	size_t room = network->room;

	for (enum direction d = 0; d < DIRECTIONS; d++)
		if (network->places[d] != PLACE_NETWORK)
			put_rules(parameters, d, scope, group, &room);
	metadata = json_pack("{sssss{so}}", "name", name, "namespace", p->namespace,
		"annotations", "kubernetes.io/description",
		json_sprintf("In place of %s for %s", scope->definition, pods));
	devices = json_pack("{s[{sss{ss+}}]s[{s{ssso}}]}", "requests", "name", network_name,
		"exactly", "deviceClassName", network_name, "." CONFIG_DEFAULT_DRIVER, "config",
		"opaque", "driver", CONFIG_DEFAULT_DRIVER, "parameters", parameters);
	(void)json_array_append_new(
		all->list, json_pack("{sssssos{s{so}}}", "apiVersion", "resource.k8s.io/v1",
				   "kind", "ResourceClaimTemplate", "metadata", metadata,
				   "spec", "spec", "devices", devices));
	section_remark(&spec, "podSelector", REMARK_INCOMPLETE,
		"the network %s lacks these rules, since they are not for all its pods: in place of %s, %s must use the ResourceClaimTemplate %s",
		network_name, scope->definition, pods, name);
}

static void add_templates(struct claim_templates *all, const struct filtered_network *network,
	const struct policy_scope *scope)
{
	size_t n_selectors = 0;

	if (needs_template(network, scope, &scope->all_pods))
		add_template(all, network, scope, &scope->all_pods);
	LIST_FOR_EACH (const struct policy_group, group, scope) {
		const struct section spec = spec_of(group->first);

		if (!needs_template(network, scope, group))
			continue;
		add_template(all, network, scope, group);
		if (++n_selectors > 1)
			section_remark(&spec, "podSelector", REMARK_INCOMPLETE,
				"a pod that also has the labels of another template for %s needs one with the ingress and egress of both: write it if there is such a pod",
				scope->definition);
	}
}

static void filtered_network_fini(struct filtered_network *network)
{
	LIST_FOR_EACH (struct policy_scope, scope, network) {
		for (enum direction d = 0; d < DIRECTIONS; d++) {
			free(scope->all_pods.lists[d].v);
			LIST_FOR_EACH (struct policy_group, group, scope)
				free(group->lists[d].v);
		}
		free(scope->v);
		json_decref(scope->by_selector);
	}
	free(network->v);
	json_decref(network->by_scope);
}

json_t *policies_apply(struct policies *all, json_t *networks, const json_t *definitions,
	bool isolates_namespaces)
{
	const size_t n = json_array_size(networks);
	cleanup_free struct filtered_network *filtered = xcalloc(n + 1, sizeof(*filtered));
	json_auto_t *network_names = json_object(), *template_names = json_object();
	struct claim_templates templates = {json_array(), network_names, template_names};

	for (size_t i = 0; i < n; i++) {
		filtered[i].tree = json_array_get(networks, i);
		(void)json_object_set_new(
			network_names, text_at(filtered[i].tree, "name"), json_true());
	}
	JSON_FOR_EACH_MEMBER (definition, index, definitions)
		filtered[json_integer_value(index)].n_definitions++;
	LIST_FOR_EACH (struct policy, p, all)
		JSON_FOR_EACH_MEMBER (definition, unused, p->definitions) {
			const json_t *index = json_object_get(definitions, definition);

			assign_policy(p, definition,
				index ? &filtered[json_integer_value(index)] : NULL,
				isolates_namespaces);
		}
	for (size_t i = 0; i < n; i++) {
		if (filtered[i].n > 0)
			put_network_rules(&filtered[i]);
		LIST_FOR_EACH (const struct policy_scope, scope, &filtered[i])
			add_templates(&templates, &filtered[i], scope);
		filtered_network_fini(&filtered[i]);
	}
	return templates.list;
}
