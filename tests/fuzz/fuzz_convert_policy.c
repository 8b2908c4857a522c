/* SPDX-License-Identifier: Apache-2.0 */
/*
 * MultiNetworkPolicies, for `statctl convert`. A node accepts each filter that comes of them, and no
 * rule has an empty list, which would stand for all peers or ports.
 */
#include <assert.h>

#include "common/kube/documents/manifest.h"
#include "common/parameters/packet_filter.h"
#include "common/record/json_member.h"
#include "statctl/convert/policy.h"
#include "tests/fuzz/fuzz.h"

static void check_filter(const json_t *object)
{
	json_auto_t *tree = json_object();
	struct packet_filter filter = {};
	struct err err;

	json_copy_member(tree, object, "ingress");
	json_copy_member(tree, object, "egress");
	assert(rec_decode(&rec_packet_filter, tree, REC_STRICT, "", NULL, &filter, &err) == 0);
	rec_fini(&rec_packet_filter, &filter);
	JSON_FOR_EACH_MEMBER (direction, rules, tree)
		JSON_FOR_EACH (rule, rules)
			JSON_FOR_EACH_MEMBER (name, list, rule)
				assert(json_array_size(list) > 0);
}

static void check_template(const json_t *template)
{
	const json_t *spec = json_object_get(json_object_get(template, "spec"), "spec");
	const json_t *configs = json_object_get(json_object_get(spec, "devices"), "config");
	const json_t *opaque = json_object_get(json_array_get(configs, 0), "opaque");

	assert(json_object_size(json_object_get(opaque, "parameters")) > 0);
	check_filter(json_object_get(opaque, "parameters"));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	json_auto_t *networks = json_pack("[{ss}{ss}]", "name", "lan", "name", "other-lan");
	json_auto_t *definitions = json_pack("{sisi}", "default/lan", 0, "other/lan", 1);
	json_auto_t *templates = NULL;
	cleanup_manifest struct manifest m = {};
	struct policies all = {};
	struct err err;

	if (manifest_parse("file", (const char *)data, size, &m, &err) < 0)
		return 0;
	for (size_t i = 0; i < m.n_objects; i++) {
		struct doc *doc;

		if (manifest_open(&m, &m.objects[i], NULL, NULL, &doc, &err) < 0)
			continue;
		policies_read(&all, m.name, m.objects[i].line, doc, "default");
		doc_free(doc);
	}
	templates = policies_apply(&all, networks, definitions, size % 2);
	JSON_FOR_EACH (network, networks) {
		check_filter(network);
		check_filter(json_object_get(network, "parameters"));
	}
	JSON_FOR_EACH (template, templates)
		check_template(template);
	policies_fini(&all);
	return 0;
}
