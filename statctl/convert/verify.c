/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/convert/verify.h"

#include "common/record/json_member.h"
#include "statd/claims/parameters.h"
#include "statd/config/config.h"

/* A copy of a network, with this parent if the user has yet to name one. The caller owns it. */
static json_t *with_parent(const json_t *network, const char *parent)
{
	json_t *copy = json_copy((json_t *)(uintptr_t)network);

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
	struct device_config decoded = {0};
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
	struct network network = {0};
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
		cleanup_free char *parent = xasprintf("fillIn%zu", i);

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
	cleanup_strlist struct strlist with_lines = {0};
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

/* A mistake of no single network, such as their number, is reported at the last one. */
void verify_networks(struct converted_networks *all, const json_t *networks)
{
	static const char entry[] = "spec.networks[";
	struct strmap mistakes = {0};

	if (all->n == 0)
		return;
	find_mistakes(networks, &mistakes);
	for (size_t i = 0; i < mistakes.n; i++) {
		const char *path = mistakes.v[i].key, *text = mistakes.v[i].value;
		const size_t index = str_has_prefix(path, entry)
					     ? strtoul(path + strlen(entry), NULL, 10)
					     : SIZE_MAX;
		struct definition *d =
			&all->definitions.v[all->v[MIN(index, all->n - 1)].first];
		const struct section spec = section_open(&d->conversion, NULL, "spec");

		section_remark(&spec, NULL, REMARK_INCOMPLETE,
			"a node would refuse the output until you change it, or divide its networks among nodes by nodeSelector: %s",
			text);
	}
	strmap_fini(&mistakes);
}
