/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A list of definitions, SriovNetworks, SriovNetworkNodePolicies and ConfigMaps, for `statctl convert`.
 * Each network has an entry, and an entry without a parent has a remark.
 */
#include <assert.h>

#include "common/kube/documents/manifest.h"
#include "common/record/json_member.h"
#include "statctl/convert/verify.h"
#include "statctl/convert/vf_networks.h"
#include "tests/fuzz/fuzz.h"

static void read_resources(const struct manifest *m, struct vf_resources *resources)
{
	ARRAY_FOR_EACH (const struct manifest_object, object, m->objects, m->n_objects) {
		struct doc *doc;
		struct err err;

		if (manifest_open(m, object, NULL, NULL, &doc, &err) < 0)
			continue;
		if (str_equal(object->kind, NODE_POLICY_KIND))
			vf_resources_read_policy(resources, doc, object->line);
		else
			(void)vf_resources_read_config_map(resources, doc, object->line);
		doc_free(doc);
	}
}

static void read_definitions(const struct manifest *m, const struct convert_options *options,
	struct converted_networks *all)
{
	ARRAY_FOR_EACH (const struct manifest_object, object, m->objects, m->n_objects) {
		struct definition d = {};
		struct doc *doc;
		struct err err;

		if (manifest_open(m, object, NULL, NULL, &doc, &err) < 0)
			continue;
		conversion_init(&d.conversion, m->name, object->line);
		definition_read(options, doc, &d);
		doc_free(doc);
		converted_networks_add(all, &d);
	}
}

static void complete_networks(struct converted_networks *all, struct vf_resources *resources)
{
	json_auto_t *networks = converted_networks_list(all, false);
	json_auto_t *entries = vf_networks_complete(all, networks, resources);

	verify_networks(all, entries);
	for (size_t i = 0; i < all->n; i++) {
		const json_t *entry = json_find_by(
			entries, "name", text_at(json_array_get(networks, i), "name"));

		assert(entry);
		assert(!json_is_object(json_object_get(entry, "parent")) ||
			all->definitions.v[all->v[i].first].conversion.worst != REMARK_NOTE);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	cleanup_manifest struct manifest m = {};
	struct vf_resources resources = {};
	struct converted_networks all;
	struct err err;

	if (manifest_parse("file", (const char *)data, size, &m, &err) < 0)
		return 0;
	converted_networks_init(&all);
	read_resources(&m, &resources);
	read_definitions(&m, &(struct convert_options){.vf_resources = &resources}, &all);
	complete_networks(&all, &resources);
	converted_networks_fini(&all);
	vf_resources_fini(&resources);
	return 0;
}
