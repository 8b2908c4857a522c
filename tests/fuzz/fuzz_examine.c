/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Manifests as `statctl check` reads them: claims, templates and classes, in as many documents as the
 * text has. Each mistake has a line of its document. What has none is accepted with unknown fields
 * allowed as well, and its parameters are a valid record.
 */
#include <assert.h>
#include <string.h>

#include "common/kube/documents/manifest.h"
#include "statd/claims/claim_form.h"
#include "statd/claims/claim_internal.h"
#include "statd/plan/examine.h"
#include "tests/fuzz/fuzz.h"

#define DRIVER	 "networkdriver.cilium.io"
#define NAME	 "fuzz"
#define MAX_DOCS 8

struct manifests {
	struct doc *docs[MAX_DOCS];
	size_t n;
	json_t *classes;
};

static void read_all(const uint8_t *data, size_t size, struct manifests *ret)
{
	cleanup_manifest struct manifest m = {};
	struct err err = ERR_INIT;

	if (manifest_parse(NAME, (const char *)data, size, &m, &err) < 0)
		return;
	for (size_t i = 0; ret->n < MAX_DOCS && i < m.n_objects; i++) {
		json_t *root;

		if (manifest_open(&m, &m.objects[i], &claim_form_mask, DRIVER, &ret->docs[ret->n], &err) < 0)
			continue;
		root = doc_root(ret->docs[ret->n++]);
		if (strcmp(m.objects[i].kind, "DeviceClass") == 0)
			(void)json_object_set(ret->classes, text_at(json_object_get(root, "metadata"), "name"), root);
	}
}

/* "fuzz:7: spec.devices...", or without a line. */
static void check_mistake(const char *mistake, size_t size)
{
	unsigned long line;
	char *end;

	assert(str_has_prefix(mistake, NAME ":"));
	mistake += strlen(NAME ":");
	if (*mistake != ' ') {
		line = strtoul(mistake, &end, 10);
		assert(end > mistake && *end == ':' && line > 0 && line <= size + 1);
		mistake = end + 1;
	}
	assert(*mistake == ' ' && mistake[1]);
}

static void check_config(const struct device_config *config)
{
	json_t *tree = rec_encode(&rec_device_config, config);
	struct device_config back = {};
	struct err err = ERR_INIT;

	assert(rec_decode(&rec_device_config, tree, REC_STRICT, "", NULL, &back, &err) == 0);
	assert(rec_equal(&rec_device_config, config, &back));
	rec_fini(&rec_device_config, &back);
	json_decref(tree);
}

/* Returns how many mistakes there are. */
static size_t examine_doc(const struct manifests *m, struct doc *doc, bool lenient, size_t size)
{
	const struct plan_rules rules = {.driver_name = DRIVER, .warn_unknown = lenient};
	struct examined examined = {};
	struct strlist mistakes = {};
	struct err err;
	size_t n;

	doc_collect(doc, &mistakes);
	(void)claim_form_check(doc, "", &(const struct claim_form_rules){.driver_name = DRIVER}, &err);
	examine(doc, "", &(const struct examine_context){.classes = m->classes}, &rules, &examined);
	n = mistakes.n;
	for (size_t i = 0; i < n; i++)
		check_mistake(mistakes.v[i], size);
	for (size_t i = 0; n == 0 && i < examined.n; i++)
		check_config(&examined.v[i].config);
	examined_fini(&examined);
	strlist_fini(&mistakes);
	return n;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct manifests m = {.classes = json_object()};

	read_all(data, size, &m);
	for (size_t i = 0; i < m.n; i++) {
		const size_t strict = examine_doc(&m, m.docs[i], false, size);
		const size_t lenient = examine_doc(&m, m.docs[i], true, size);

		assert(strict > 0 || lenient == 0);
	}
	json_decref(m.classes);
	for (size_t i = 0; i < m.n; i++)
		doc_free(m.docs[i]);
	return 0;
}
