/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/expansion.h"

#include "common/record/json_member.h"
#include "statd/config/config.h"

void add_classes_of_networks(json_t *classes, const json_t *node_config, const char *driver)
{
	JSON_FOR_EACH (
		network, json_object_get(json_object_get(node_config, "spec"), "networks")) {
		const char *pool = text_at(network, "name");
		cleanup_free char *name = xasprintf("%s.%s", pool, driver);
		json_t *selector = json_pack("{s{so}}", "cel", "expression",
			json_sprintf(
				"device.driver == \"%s\" && device.attributes[\"%s\"].pool == \"%s\"",
				driver, driver, pool));
		json_t *config = json_pack("{s{ss s{ss}}}", "opaque", "driver", driver,
			"parameters", "pool", pool);
		json_t *spec = json_pack("{so s[o] s[o]}", "extendedResourceName",
			json_sprintf("%s/%s", driver, pool), "selectors", selector, "config",
			config);

		(void)json_object_set_new(classes, name,
			json_pack("{ss ss s{ss} so}", "apiVersion", "resource.k8s.io/v1",
				"kind", "DeviceClass", "metadata", "name", name, "spec", spec));
	}
}

json_t *expand_object(const json_t *object, const json_t *node_config)
{
	json_auto_t *long_form = config_long_form(node_config);
	json_t *result = json_deep_copy(object);

	(void)json_object_set_new(
		object == node_config ? result : json_object_get(result, "spec"), "spec",
		json_deep_copy(json_object_get(long_form, "spec")));
	return result;
}
