/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/convert/verify.h"

#include "common/record/json_member.h"
#include "statd/claims/parameters.h"
#include "statd/config/config.h"

#define ENTRY_PATH "spec.networks["

/* A copy of a network as a node gets it, with this parent if the user has yet to name one. The caller owns it. */
static json_t *with_parent(const json_t *network, const char *parent)
{
	json_t *copy = json_copy((json_t *)(uintptr_t)network);

	(void)json_object_del(copy, "nodeSelector");
	if (json_is_object(json_object_get(copy, "parent")))
		(void)json_object_set_new(copy, "parent", json_string(parent));
	return copy;
}

/* --- one network -------------------------------------------------------------------------- */

/* Checks the parameters as a node does, with those that the network adds. */
static void check_parameters(const struct section *config)
{
	const struct conversion *c = config->c;
	json_auto_t *all = json_deep_copy(c->parameters);
	struct device_config decoded = {};
	struct err err;

	if (conversion_has_type(c, "sriov") && json_object_get(c->network, "vlan"))
		(void)json_object_set(all, "vlan", json_object_get(c->network, "vlan"));
	if (!conversion_parameter(c, "interface", "addresses"))
		(void)json_object_del(json_object_get(all, "interface"), "sourceRoutingOnly");
	if (parameters_read(all, &decoded, &err) != 0 || parameters_check(&decoded, &err) < 0)
		section_remark(
			config, NULL, REMARK_ERROR, "netclaim would refuse %s", err.message);
	rec_fini(&rec_device_config, &decoded);
}

/* Checks the rest as a node does, with a name and a parent in place of those that come later. */
static void check_network(const struct section *config)
{
	json_auto_t *tree = with_parent(config->c->network, "parent");
	struct network network = {};
	struct err err;

	(void)json_object_set_new(tree, "name", json_string("name"));
	if (rec_decode(&rec_network, tree, REC_STRICT, "", NULL, &network, &err) < 0)
		section_remark(
			config, NULL, REMARK_ERROR, "netclaim would refuse %s", err.message);
	rec_fini(&rec_network, &network);
}

void verify_network(const struct section *config)
{
	if (config->c->worst != REMARK_ERROR)
		check_parameters(config);
	if (config->c->worst != REMARK_ERROR)
		check_network(config);
}

/* --- all networks ------------------------------------------------------------------------- */

/* The text of a NodeConfig with these networks. The caller frees it. */
static char *format_config(const json_t *networks)
{
	json_t *list = json_array();
	json_auto_t *config = json_pack("{ss ss s{ss} s{so}}", "apiVersion", CONFIG_API_VERSION,
		"kind", CONFIG_KIND, "metadata", "name", "any", "spec", "networks", list);

	JSON_FOR_EACH_AT (i, network, networks) {
		const char *pool = text_at(network, "vfPool");
		size_t first = *pool ? 0 : i; /* the networks of a vfPool have one parent */
		cleanup_free char *parent = NULL;

		while (!str_equal(text_at(json_array_get(networks, first), "vfPool"), pool))
			first++;
		parent = xasprintf("fillIn%zu", first);
		(void)json_array_append_new(list, with_parent(network, parent));
	}
	return allocated(json_dumps(config, JSON_COMPACT));
}

int verify_decode(const json_t *network, struct node_config *ret, struct err *err)
{
	json_auto_t *one = json_pack("[o]", json_shared(network));
	cleanup_free char *text = format_config(one);
	json_auto_t *tree = json_loads(text, 0, NULL);

	return config_decode(tree, NULL, NULL, ret, err);
}

/* Fills *ret with the path and the text of each mistake. */
static void find_mistakes(const json_t *networks, struct strmap *ret)
{
	cleanup_strlist struct strlist with_lines = {};
	cleanup_free char *text = format_config(networks);
	const struct doc_text in = {.name = "output", .text = text, .len = strlen(text)};
	struct node_config config;
	struct doc *doc;
	struct err err;

	if (doc_parse(&in, NULL, NULL, &doc, &err) < 0) {
		strmap_put(ret, "", err_from_path(&err));
		return;
	}
	doc_collect(doc, &with_lines);
	doc_collect_by_path(doc, ret);
	if (config_decode(doc_root(doc), doc, NULL, &config, &err) < 0 && ret->n == 0)
		strmap_put(ret, "", err_from_path(&err));
	config_fini(&config);
	doc_free(doc);
}

/* The entries that a node with exactly these labels gets. The caller owns the list. */
static json_t *entries_of_node(const json_t *entries, const json_t *labels)
{
	json_auto_t *names = json_object();
	json_t *list = json_array();

	JSON_FOR_EACH (entry, entries)
		if (labels_include(labels, json_object_get(entry, "nodeSelector")) &&
			!json_object_get(names, text_at(entry, "name"))) {
			(void)json_object_set_new(names, text_at(entry, "name"), json_true());
			(void)json_array_append_new(list, json_shared(entry));
		}
	return list;
}

/* The definition to which the remarks about an entry go. The entries of one network follow each other. */
static struct definition *definition_of(
	struct converted_networks *all, const json_t *entries, size_t at)
{
	size_t index = 0;

	for (size_t i = 1; i <= at; i++)
		index += !str_equal(text_at(json_array_get(entries, i), "name"),
			text_at(json_array_get(entries, i - 1), "name"));
	return &all->definitions.v[all->v[index].first];
}

/* The index in entries of the network that a path of the node names. A mistake of no single network, such as their
 * number, is reported at the node's last one. */
static size_t entry_of_path(const json_t *entries, const json_t *of_node, const char *path)
{
	const size_t index = str_has_prefix(path, ENTRY_PATH)
				     ? strtoul(path + strlen(ENTRY_PATH), NULL, 10)
				     : SIZE_MAX;
	const json_t *entry = json_array_get(of_node, MIN(index, json_array_size(of_node) - 1));
	size_t at = 0;

	while (json_array_get(entries, at) != entry)
		at++;
	return at;
}

/* The text of a mistake, beginning with the entry's index in the output instead of the node's. The caller frees it. */
static char *with_index(const char *text, size_t at)
{
	const char *rest = str_has_prefix(text, ENTRY_PATH) ? strchr(text, ']') : NULL;

	return rest ? xasprintf(ENTRY_PATH "%zu%s", at, rest) : xstrdup(text);
}

/* reported has the remarks so far as keys. */
static void verify_node(struct converted_networks *all, const json_t *entries,
	const json_t *of_node, json_t *reported)
{
	struct strmap mistakes = {};

	find_mistakes(of_node, &mistakes);
	for (size_t i = 0; i < mistakes.n; i++) {
		const size_t at = entry_of_path(entries, of_node, mistakes.v[i].key);
		const struct section spec = section_open(
			&definition_of(all, entries, at)->conversion, NULL, "spec");
		cleanup_free char *text = with_index(mistakes.v[i].value, at);

		if (json_object_get(reported, text))
			continue;
		(void)json_object_set_new_nocheck(reported, text, json_true());
		section_remark(&spec, NULL, REMARK_INCOMPLETE,
			"a node would refuse the output until you change it, or divide its networks among nodes by nodeSelector: %s",
			text);
	}
	strmap_fini(&mistakes);
}

/* The labels of real nodes are unknown, so each distinct nodeSelector stands for a node. */
void verify_networks(struct converted_networks *all, const json_t *entries)
{
	json_auto_t *seen = json_object(), *reported = json_object();

	if (json_array_size(entries) > MAX_NETWORKS) {
		verify_node(all, entries, entries, reported);
		return;
	}
	JSON_FOR_EACH (entry, entries) {
		const json_t *labels = json_object_get(entry, "nodeSelector");
		cleanup_free char *key =
			labels ? allocated(json_dumps(labels, JSON_SORT_KEYS)) : xstrdup("");
		json_auto_t *of_node =
			json_object_get(seen, key) ? NULL : entries_of_node(entries, labels);

		(void)json_object_set_new(seen, key, json_true());
		if (of_node)
			verify_node(all, entries, of_node, reported);
	}
}
