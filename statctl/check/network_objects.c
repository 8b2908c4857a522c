/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/check/network_objects.h"

#include "common/kube/objects/network_nodes.h"
#include "common/kube/objects/network_object.h"
#include "common/record/json_member.h"
#include "statd/config/config.h"

#define ENTRY_PATH "spec.networks["

bool manifest_has_network(const struct manifest_object *o)
{
	return str_equal(o->kind, NETWORK_KIND) &&
	       str_has_prefix(o->api_version, "netclaim.io/");
}

json_t *node_of_network(const json_t *object)
{
	json_auto_t *names = json_object();
	json_t *entries = network_object_entries(object),
	       *spec = json_pack("{so}", "networks", entries);

	add_address_pool_references(names, entries);
	(void)json_object_del(names, "");
	(void)json_object_del(names, text_at(json_object_get(object, "metadata"), "name"));
	JSON_FOR_EACH_MEMBER (name, unused, names)
		(void)json_array_append_new(json_get_or_add(spec, "addressPools", json_array),
			json_pack("{ss s[{ss}]}", "name", name, "ranges", "subnet",
				"198.18.0.0/24"));
	return json_pack("{ss ss s{ss} so}", "apiVersion", CONFIG_API_VERSION, "kind",
		CONFIG_KIND, "metadata", "name", "any", "spec", spec);
}

static void add_mistake(const struct doc *doc, const json_t *node, const char *path,
	const char *field, const char *text)
{
	const unsigned line = doc_line(doc, node);

	strlist_printf(doc_source(doc)->mistakes, "%s:%u: %s%s: %s", doc_name(doc),
		line ? line : doc_line(doc, doc_root(doc)), path, field, text);
}

static void check_fields(const struct doc *doc, const json_t *fields, const char *path)
{
	static const char *const of_multus[] = {"definitions", "replacesResource"};

	if (!json_is_object(fields))
		add_mistake(doc, fields, path, "", "must have the fields of a network");
	if (json_object_get(fields, "name"))
		add_mistake(doc, json_object_get(fields, "name"), path, ".name",
			"write the name into metadata.name");
	for (size_t i = 0; i < ARRAY_SIZE(of_multus); i++) {
		cleanup_free char *field = xasprintf(".%s", of_multus[i]);

		if (json_object_get(fields, of_multus[i]))
			add_mistake(doc, json_object_get(fields, of_multus[i]), path, field,
				"needs the chart's admission policy for the annotation of Multus: put this network into the chart's value networks");
	}
}

void network_check_object(const struct doc *doc)
{
	static const char *const members[] = {
		"apiVersion", "kind", "metadata", "spec", "status"};
	const json_t *object = doc_root(doc), *groups = json_at(object, "spec", NETWORK_GROUPS);

	JSON_FOR_EACH_MEMBER (name, value, object)
		if (!str_is_one_of(name, members, ARRAY_SIZE(members)))
			add_mistake(doc, value, name, "",
				"is not a field of a Network; its settings belong into spec");
	if (!str_equal(text_at(object, "apiVersion"), NETWORK_API_VERSION))
		add_mistake(doc, json_object_get(object, "apiVersion"), "apiVersion", "",
			"must be " NETWORK_API_VERSION);
	check_fields(doc, json_object_get(object, "spec"), "spec");
	if (groups && !json_is_array(groups) && !json_is_null(groups))
		add_mistake(doc, groups, "spec." NETWORK_GROUPS, "", "must be a list");
	JSON_FOR_EACH_AT (i, group, groups) {
		cleanup_free char *path = xasprintf("spec." NETWORK_GROUPS "[%zu]", i);

		check_fields(doc, group, path);
	}
}

/* rest follows the path of this entry. A group's entry has the fields that the group does not replace from the spec. */
static void put_path(const json_t *object, size_t entry, const char *rest, struct buf *to)
{
	const json_t *group = json_array_get(json_at(object, "spec", NETWORK_GROUPS), entry);
	const size_t len = *rest == '.' ? strcspn(rest + 1, ".[: ") : 0;

	if (str_has_prefix(rest, ".name:"))
		buf_puts(to, "metadata");
	else if (group && (len == 0 || json_object_getn(group, rest + 1, len)))
		buf_printf(to, "spec." NETWORK_GROUPS "[%zu]", entry);
	else
		buf_puts(to, "spec");
}

/* An entry is not in the document, so a mistake of a whole entry has no line. Returns the rest of the message. */
static char *put_line(const struct doc *doc, char *message, struct buf *to)
{
	char *place = message + strlen(doc_name(doc));
	const json_t *spec = json_object_get(doc_root(doc), "spec"), *group;
	const char *path = strstr(message, ENTRY_PATH);

	if (!path || (!str_has_prefix(place, ": ") && !str_has_prefix(place, ":0: ")))
		return message;
	group = json_array_get(json_object_get(spec, NETWORK_GROUPS),
		strtoul(path + strlen(ENTRY_PATH), nullptr, 10));
	buf_printf(to, "%s:%u: ", doc_name(doc), doc_line(doc, group ? group : spec));
	return strchr(place, ' ') + 1;
}

void network_fix_paths(const struct doc *doc, struct strlist *messages)
{
	struct strlist fixed = {};

	for (size_t i = 0; i < messages->n; i++) {
		cleanup_buf struct buf text = BUF_INIT;
		char *rest = put_line(doc, messages->v[i], &text);

		for (char *path; (path = strstr(rest, ENTRY_PATH));) {
			size_t entry;

			buf_put(&text, rest, (size_t)(path - rest));
			entry = strtoul(path + strlen(ENTRY_PATH), &rest, 10);
			rest += *rest == ']';
			put_path(doc_root(doc), entry, rest, &text);
		}
		buf_puts(&text, rest);
		strlist_add_once(&fixed, text.data);
	}
	strlist_fini(messages);
	*messages = fixed;
}
