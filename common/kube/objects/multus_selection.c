/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Multus takes an annotation for JSON if it has one of the characters [ { " anywhere. It checks the names of networks only
 * in the short form, and addresses only in JSON. The CNI library checks the name of the interface in both forms, before it
 * calls a plugin.
 */
#include "common/kube/objects/multus_selection.h"

#include <arpa/inet.h>
#include <net/if.h>
#include <string.h>
#include <strings.h>

#include "common/base/util.h"
#include "common/record/json_member.h"
#include "common/record/ip_set.h"
#include "common/kube/documents/json_shape.h"

static void selection_fini(struct selection *s)
{
	free(s->namespace);
	free(s->name);
	free(s->interface);
	free(s->device_id);
	strlist_fini(&s->ips);
	strlist_fini(&s->gateways);
	free(s->mac);
	free(s->unsupported_key);
	free(s->unknown_key);
}

void selections_fini(struct selections *s)
{
	for (size_t i = 0; i < s->n; i++)
		selection_fini(&s->v[i]);
	free(s->v);
	*s = (struct selections){};
}

/* Takes the strings of item. */
[[nodiscard]] static int add(struct selections *s, struct selection *item, struct err *err)
{
	if (s->n == MULTUS_MAX_NETWORKS) {
		selection_fini(item);
		return err_set(err, ERR_INVALID, "has more than %d networks", MULTUS_MAX_NETWORKS);
	}
	LIST_ADD(s, *item);
	return 0;
}

/* --- names ------------------------------------------------------------------------------------ */

/* The bytes of the white space character that text begins with, as Unicode defines those; 0: it begins with none. */
static size_t space_len(const char *text)
{
	static const char *const spaces[] = {" ", "\t", "\n", "\v", "\f", "\r", "\xc2\x85", "\u00a0", "\u1680", "\u2000",
		"\u2001", "\u2002", "\u2003", "\u2004", "\u2005", "\u2006", "\u2007", "\u2008", "\u2009", "\u200a", "\u2028",
		"\u2029", "\u202f", "\u205f", "\u3000"};

	for (size_t i = 0; i < ARRAY_SIZE(spaces); i++)
		if (strncmp(text, spaces[i], strlen(spaces[i])) == 0)
			return strlen(spaces[i]);
	return 0;
}

/* NULL and "" are valid: Multus chooses the name then. */
[[nodiscard]] static int check_interface(const char *name, struct err *err)
{
	bool is_valid = !name || (strlen(name) < IFNAMSIZ && !strpbrk(name, "/:") && !str_equal(name, ".") &&
					 !str_equal(name, ".."));

	for (const char *at = name; is_valid && at && *at; at++)
		is_valid = space_len(at) == 0;
	if (is_valid)
		return 0;
	return err_set(err, ERR_INVALID,
		"\"%.64s\" cannot be the name of an interface, which has at most 15 bytes and no slash, colon or white space, and is not . or ..",
		name);
}

/* --- the short form --------------------------------------------------------------------------- */

/* Without the white space around it. */
static char *trimmed(const char *text, size_t len)
{
	size_t start = len, end = len;

	for (size_t at = 0; at < len;) {
		const size_t space = space_len(text + at);

		if (space == 0) {
			start = MIN(start, at);
			end = at + 1;
		}
		at += MAX(space, 1);
	}
	return xmemdup0(text + start, end - start);
}

static bool is_label(const char *text)
{
	static const char plain[] = "abcdefghijklmnopqrstuvwxyz0123456789", with_dash[] = "abcdefghijklmnopqrstuvwxyz0123456789-";
	const size_t len = strlen(text);

	return len > 0 && strspn(text, with_dash) == len && strchr(plain, text[0]) && strchr(plain, text[len - 1]);
}

[[nodiscard]] static int check_short(const struct selection *s, struct err *err)
{
	if (!*s->name)
		return err_set(err, ERR_INVALID, "names no network: there is a comma too many");
	if (!is_label(s->name) || (*s->namespace && !is_label(s->namespace)))
		return err_set(err, ERR_INVALID, "\"%.64s\" is no name: it has lower case letters, digits and dashes",
			is_label(s->name) ? s->namespace : s->name);
	return check_interface(s->interface, err);
}

/* "namespace/name@interface" */
[[nodiscard]] static int parse_short_item(const char *item, const char *namespace, struct selections *ret, struct err *err)
{
	const char *slash = strchr(item, '/'), *name = slash ? slash + 1 : item, *at = strchr(name, '@');
	struct selection s = {};

	if (slash && strchr(name, '/'))
		return err_set(err, ERR_INVALID, "has more than one slash");
	if (at && strchr(at + 1, '@'))
		return err_set(err, ERR_INVALID, "has more than one @");
	s.namespace = slash ? trimmed(item, (size_t)(slash - item)) : xstrdup("");
	s.name = trimmed(name, at ? (size_t)(at - name) : strlen(name));
	s.interface = at ? trimmed(at + 1, strlen(at + 1)) : NULL;
	if (check_short(&s, err) < 0) {
		selection_fini(&s);
		return -1;
	}
	if (!*s.namespace)
		str_replace(&s.namespace, namespace);
	if (s.interface && !*s.interface)
		free(take_ptr(s.interface));
	return add(ret, &s, err);
}

[[nodiscard]] static int parse_short(const char *text, const char *namespace, struct selections *ret, struct err *err)
{
	for (size_t n = 1;; n++) {
		const size_t len = strcspn(text, ",");
		cleanup_free char *item = trimmed(text, len);

		if (parse_short_item(item, namespace, ret, err) < 0)
			return err_wrap(err, "network %zu (\"%.64s\")", n, item);
		if (!text[len])
			return 0;
		text += len + 1;
	}
}

/* --- addresses -------------------------------------------------------------------------------- */

/* 6, 8 or 20 bytes: "02:00:...", "02-00-...", "0200.0000...." or the digits alone. */
static bool is_hardware_address(const char *text)
{
	static const char hex[] = "0123456789abcdefABCDEF";
	const size_t group = strspn(text, hex);
	const char separator = text[group];
	size_t digits = group;

	if (separator && !(group == 2 && strchr(":-", separator)) && !(group == 4 && separator == '.'))
		return false;
	for (const char *at = text + group; *at; at += group + 1) {
		if (*at != separator || strspn(at + 1, hex) != group)
			return false;
		digits += group;
	}
	return digits == 12 || digits == 16 || digits == 40;
}

[[nodiscard]] static int check_hardware_address(struct json_text object, const char *member, struct err *err)
{
	cleanup_free char *text = shape_get_text(object, member);

	if (text && !is_hardware_address(text))
		return err_set(err, ERR_INVALID, "%s: \"%.64s\" is not a hardware address", member, text);
	return 0;
}

/* An IP address, with or without the length of a prefix. */
static bool is_address_request(const char *text)
{
	const char *slash = strchr(text, '/');
	cleanup_free char *address = xmemdup0(text, strcspn(text, "/"));
	const bool is_v6 = strchr(address, ':') != NULL;
	struct in6_addr parsed;

	if (inet_pton(is_v6 ? AF_INET6 : AF_INET, address, &parsed) != 1)
		return false;
	return !slash || (slash[1] && strspn(slash + 1, "0123456789") == strlen(slash + 1) &&
				 strtoul(slash + 1, NULL, 10) <= (is_v6 ? 128 : 32));
}

[[nodiscard]] static int check_ips(struct json_text list, struct err *err)
{
	struct json_text_walk walk;
	struct json_text none, item;

	if (!json_text_is(list, '['))
		return 0;
	walk = json_text_walk(list);
	while (json_text_next(&walk, &none, &item)) {
		cleanup_free char *text = shape_text(item);

		if (!is_address_request(text))
			return err_set(err, ERR_INVALID, "ips: \"%.64s\" is not an IP address", text);
	}
	return 0;
}

/* Multus accepts an empty gateway, and counts it as one of IPv6. */
[[nodiscard]] static int count_gateways(struct json_text list, struct selection *s, struct err *err)
{
	struct json_text_walk walk;
	struct json_text none, item;

	if (!json_text_is(list, '['))
		return 0;
	walk = json_text_walk(list);
	while (json_text_next(&walk, &none, &item)) {
		cleanup_free char *text = shape_text(item);
		const struct ip_prefix gateway = ip_prefix_from(text);

		if (*text && (!gateway.bits || strchr(text, '/')))
			return err_set(err, ERR_INVALID, "default-route: \"%.64s\" is not an IP address without a prefix length",
				text);
		if (!ip_is_v6(ip_of(&gateway)))
			s->v4_gateway_count++;
		else
			s->v6_gateway_count++;
	}
	return 0;
}

/* --- JSON ------------------------------------------------------------------------------------- */

static const struct shape any_text = {.kind = SHAPE_TEXT};
static const struct shape port_members[] = {
	{"hostPort", SHAPE_INTEGER, NULL},
	{"containerPort", SHAPE_INTEGER, NULL},
	{"protocol", SHAPE_TEXT, NULL},
	{"hostIP", SHAPE_TEXT, NULL},
	{},
};
static const struct shape port_mapping = {.kind = SHAPE_OBJECT, .inner = port_members};
static const struct shape bandwidth_members[] = {
	{"ingressRate", SHAPE_INTEGER, NULL},
	{"ingressBurst", SHAPE_INTEGER, NULL},
	{"egressRate", SHAPE_INTEGER, NULL},
	{"egressBurst", SHAPE_INTEGER, NULL},
	{},
};
static const struct shape selection_members[] = {
	{"name", SHAPE_TEXT, NULL},
	{"namespace", SHAPE_TEXT, NULL},
	{"interface", SHAPE_TEXT, NULL},
	{"interfaceRequest", SHAPE_TEXT, NULL},
	{"deviceID", SHAPE_TEXT, NULL},
	{"mac", SHAPE_TEXT, NULL},
	{"infiniband-guid", SHAPE_TEXT, NULL},
	{"ips", SHAPE_LIST, &any_text},
	{"default-route", SHAPE_LIST, &any_text},
	{"portMappings", SHAPE_LIST, &port_mapping},
	{"bandwidth", SHAPE_OBJECT, bandwidth_members},
	{"cni-args", SHAPE_OBJECT, NULL},
	{},
};

static void read_texts(struct json_text list, struct strlist *to)
{
	struct json_text_walk walk;
	struct json_text none, item;

	if (!json_text_is(list, '['))
		return;
	walk = json_text_walk(list);
	while (json_text_next(&walk, &none, &item)) {
		cleanup_free char *text = shape_text(item);

		strlist_add(to, text);
	}
}

/* Programs in Go write null, or an empty text, list or object, for what they do not set. */
static bool has_value(struct json_text value)
{
	struct json_text_walk walk;
	struct json_text key, item;

	if (!json_text_is(value, '[') && !json_text_is(value, '{'))
		return !json_text_is(value, 'n') && !json_text_equal(value, "");
	walk = json_text_walk(value);
	return json_text_next(&walk, &key, &item) > 0;
}

static bool is_key_of(const char *name, const char *const *keys, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (strcasecmp(keys[i], name) == 0)
			return true;
	return false;
}

static void find_other_keys(struct json_text object, struct selection *s)
{
	static const char *const read[] = {"name", "namespace", "interface", "interfaceRequest", "ips", "mac", "default-route"};
	static const char *const of_multus[] = {"cni-args", "portMappings", "bandwidth", "infiniband-guid", "deviceID",
		"ipam-claim-reference"};
	struct json_text_walk walk = json_text_walk(object);
	struct json_text key, value;

	while (json_text_next(&walk, &key, &value)) {
		cleanup_free char *name = shape_text(key);
		char **first = is_key_of(name, of_multus, ARRAY_SIZE(of_multus)) ? &s->unsupported_key : &s->unknown_key;

		if (!*first && !is_key_of(name, read, ARRAY_SIZE(read)) && has_value(value))
			*first = take_ptr(name);
	}
}

[[nodiscard]] static int parse_object(struct json_text object, const char *namespace, struct selections *ret, struct err *err)
{
	struct selection s = {};

	if (!json_text_is(object, '{'))
		return err_set(err, ERR_INVALID, "is not an object with the name of a network");
	if (shape_check(object, selection_members, err) < 0 || check_hardware_address(object, "mac", err) < 0 ||
		check_hardware_address(object, "infiniband-guid", err) < 0 || check_ips(shape_get(object, "ips"), err) < 0 ||
		count_gateways(shape_get(object, "default-route"), &s, err) < 0)
		return -1;
	s.name = shape_get_text(object, "name");
	if (!s.name)
		return err_set(err, ERR_INVALID, "has no name");
	s.namespace = shape_get_text(object, "namespace");
	if (!s.namespace)
		s.namespace = xstrdup(namespace);
	s.interface = shape_get_text(object, "interface");
	if (!s.interface)
		s.interface = shape_get_text(object, "interfaceRequest");
	s.device_id = shape_get_text(object, "deviceID");
	s.has_cni_args = json_text_is(shape_get(object, "cni-args"), '{');
	read_texts(shape_get(object, "ips"), &s.ips);
	read_texts(shape_get(object, "default-route"), &s.gateways);
	s.has_default_route = json_text_is(shape_get(object, "default-route"), '[');
	s.mac = shape_get_text(object, "mac");
	find_other_keys(object, &s);
	if (check_interface(s.interface, err) < 0) {
		selection_fini(&s);
		return -1;
	}
	return add(ret, &s, err);
}

[[nodiscard]] static int parse_json(const char *text, const char *namespace, struct selections *ret, struct err *err)
{
	struct json_text list, none, item;
	struct json_text_walk walk;
	struct err why;

	if (shape_parse(text, &list, &why) < 0)
		return err_set(err, ERR_INVALID, "is taken for JSON, which is broken %s", why.message);
	if (!json_text_is(list, '['))
		return err_set(err, ERR_INVALID, "is JSON but no list: it must begin with [");
	walk = json_text_walk(list);
	for (size_t n = 1; json_text_next(&walk, &none, &item); n++)
		if (parse_object(item, namespace, ret, err) < 0)
			return err_wrap(err, "network %zu", n);
	return 0;
}

int selections_parse(const char *annotation, const char *namespace, struct selections *ret, struct err *err)
{
	const size_t before = ret->n;
	const int status = strpbrk(annotation, "[{\"") ? parse_json(annotation, namespace, ret, err)
						       : parse_short(annotation, namespace, ret, err);

	while (status < 0 && ret->n > before)
		selection_fini(&ret->v[--ret->n]);
	return status;
}

char *selection_if_name(const struct selections *s, size_t index)
{
	return s->v[index].interface ? xstrdup(s->v[index].interface) : xasprintf("net%zu", index + 1);
}

bool pod_has_multus_limit(const json_t *pod, const char *driver)
{
	JSON_FOR_EACH (container, json_at(pod, "spec", "containers"))
		JSON_FOR_EACH_MEMBER (resource, amount, json_at(container, "resources", "limits"))
			if (str_has_suffix(resource, MULTUS_RESOURCE_SUFFIX) &&
				(!driver || (str_has_prefix(resource, driver) && resource[strlen(driver)] == '/')))
				return true;
	return false;
}
