/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/check/node_groups.h"

#include "common/kube/objects/network_nodes.h"
#include "common/record/json_member.h"
#include "statd/config/networks.h"

#define ENTRY_PATH "spec.networks["

/* NULL also for too long a list, which the decoder then refuses. */
static json_t *networks_of(const json_t *config)
{
	json_t *networks = json_object_get(json_object_get(config, "spec"), "networks");

	return json_array_size(networks) <= MAX_NETWORKS ? networks : NULL;
}

static const json_t *selector_of(const json_t *network)
{
	const json_t *selector = json_object_get(network, "nodeSelector");

	return json_object_size(selector) > 0 ? selector : json_null();
}

bool config_has_selectors(const json_t *config)
{
	JSON_FOR_EACH (network, networks_of(config))
		if (json_object_get(network, "nodeSelector"))
			return true;
	return false;
}

void config_check_selectors(
	const struct doc *doc, const json_t *config, struct strlist *warnings)
{
	struct err why;
	size_t at;

	if (networks_check_vf_pool_nodes(networks_of(config), &at, &why) < 0)
		strlist_printf(doc_source(doc)->mistakes,
			"%s:%u: " ENTRY_PATH "%zu].nodeSelector: %s", doc_name(doc),
			doc_line(doc, json_array_get(networks_of(config), at)), at,
			why.message);
	JSON_FOR_EACH_AT (i, network, networks_of(config)) {
		const json_t *first =
			json_find_by(networks_of(config), "name", text_at(network, "name"));
		struct selector selector;
		struct err err;

		if (network_selector_init(&selector, network, &err) < 0)
			strlist_printf(doc_source(doc)->mistakes,
				"%s:%u: " ENTRY_PATH "%zu].nodeSelector: %s", doc_name(doc),
				doc_line(doc, network), i, err.message);
		else if (json_is_null(selector_of(first)) != json_is_null(selector_of(network)))
			strlist_printf(warnings,
				"%s:%u: " ENTRY_PATH
				"%zu]: an earlier entry of network %s selects some of the same nodes, and they get that one: give each entry its own nodeSelector",
				doc_name(doc), doc_line(doc, network), i,
				text_at(network, "name"));
		selector_fini(&selector);
	}
}

static struct node_group make_group(
	json_t *config, const json_t *selectors, const json_t *selector)
{
	const size_t n = json_array_size(selectors);
	struct node_group group = {
		json_copy(config), xcalloc(n + 1, sizeof(bool)), networks_of(config)};
	json_auto_t *names = json_object();

	JSON_FOR_EACH_AT (i, network, networks_of(config))
		if ((group.has_entry[i] = json_equal(json_array_get(selectors, i), selector)))
			(void)json_object_set_new(names, text_at(network, "name"), json_true());
	JSON_FOR_EACH_AT (i, network, networks_of(config))
		group.has_entry[i] |= json_is_null(json_array_get(selectors, i)) &&
				      !json_object_get(names, text_at(network, "name"));
	(void)json_object_set_new(group.config, "spec",
		spec_with_networks(json_object_get(config, "spec"), group.has_entry));
	return group;
}

struct node_groups node_groups_split(json_t *config)
{
	json_auto_t *selectors = json_array();
	struct node_groups groups = {};

	JSON_FOR_EACH (network, networks_of(config))
		(void)json_array_append_new(selectors, json_shared(selector_of(network)));
	JSON_FOR_EACH_AT (i, selector, selectors) {
		size_t first = 0;

		while (!json_equal(json_array_get(selectors, first), selector))
			first++;
		if (first == i)
			LIST_ADD(&groups, make_group(config, selectors, selector));
	}
	return groups;
}

void node_groups_fini(struct node_groups *groups)
{
	LIST_FOR_EACH (struct node_group, group, groups) {
		json_decref(group->config);
		free(group->has_entry);
	}
	free(groups->v);
}

static size_t index_in_file(const struct node_group *group, size_t own)
{
	size_t i = 0;

	while (i < json_array_size(group->entries) && !(group->has_entry[i] && own-- == 0))
		i++;
	return i;
}

static char *with_places_of_file(
	const struct node_group *group, const struct doc *doc, char *rest)
{
	char *place = rest + strlen(doc_name(doc));
	struct buf text = BUF_INIT;

	/* An entry without its selector is a copy, whose line the document does not know. */
	place += str_has_prefix(place, ":0:") ? strlen(":0") : 0;
	if (str_has_prefix(place, ": " ENTRY_PATH)) {
		const size_t at = index_in_file(
			group, strtoul(place + strlen(": " ENTRY_PATH), NULL, 10));

		buf_printf(&text, "%s:%u", doc_name(doc),
			doc_line(doc, json_array_get(group->entries, at)));
		rest = place;
	}
	for (char *path; (path = strstr(rest, ENTRY_PATH));) {
		char *number = path + strlen(ENTRY_PATH);

		buf_put(&text, rest, (size_t)(number - rest));
		buf_printf(&text, "%zu", index_in_file(group, strtoul(number, &rest, 10)));
	}
	buf_puts(&text, rest);
	return buf_take(&text);
}

void node_group_fix_messages(const struct node_group *group, const struct doc *doc,
	struct strlist *messages, size_t first)
{
	size_t n = first;

	for (size_t i = first; i < messages->n; i++) {
		cleanup_free char *fixed = with_places_of_file(group, doc, messages->v[i]);

		free(messages->v[i]);
		if (!strlist_has(&(const struct strlist){messages->v, first}, fixed))
			messages->v[n++] = take_ptr(fixed);
	}
	messages->n = n;
}
