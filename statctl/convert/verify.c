/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/convert/verify.h"

#include "common/record/json_member.h"
#include "statd/claims/parameters.h"
#include "statd/config/config.h"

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
		(void)json_object_del(json_object_get(all, "interface"), "sourceRouting");
	if (parameters_read(all, &decoded, &err) != 0 || parameters_check(&decoded, &err) < 0)
		section_remark(
			config, NULL, REMARK_ERROR, "netclaim would refuse %s", err.message);
	rec_fini(&rec_device_config, &decoded);
}

/* Checks the rest as a node does, with a name and a parent in place of those that come later. */
static void check_network(const struct section *config)
{
	json_auto_t *tree = json_copy(config->c->network);
	struct network network = {0};
	struct err err;

	(void)json_object_set_new(tree, "name", json_string("name"));
	if (json_is_object(json_object_get(tree, "parent")))
		(void)json_object_set_new(tree, "parent", json_string("parent"));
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
