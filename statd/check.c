/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/check.h"

#include <dirent.h>
#include <errno.h>
#include <string.h>

#include "common/base/cli.h"
#include "common/record/json_member.h"
#include "statd/claims/claim.h"
#include "statd/claims/claim_mask.h"
#include "statd/plan/examine.h"
#include "statd/config/config.h"
#include "statd/config/network_messages.h"
#include "statd/store/store.h"

/* --- the configuration ------------------------------------------------------------------------ */

/* What claims are checked against; read also from a configuration with mistakes. */
struct names {
	char *driver, *node;
};

/* A text without syntax has one mistake: nothing behind it can be read. */
static void check_config(
	const struct statd_options *o, struct names *names, struct strlist *mistakes)
{
	struct node_config config;
	struct doc *doc;
	struct err err;

	if (config_read(o->config, o->node_name, &doc, &err) < 0) {
		strlist_add(mistakes, err.message);
		return;
	}
	names->driver =
		xstrdup_opt(json_string_value(json_at(doc_root(doc), "spec", "driverName")));
	names->node =
		xstrdup_opt(json_string_value(json_at(doc_root(doc), "metadata", "name")));
	doc_collect(doc, mistakes);
	(void)config_decode(doc_root(doc), doc, o->node_name, &config, &err);
	network_messages_add_names(json_object_get(doc_root(doc), "spec"), mistakes);
	for (size_t i = 0; i < config.doubts.n; i++)
		cli_print_error("warning: %s", config.doubts.v[i]);
	config_fini(&config);
	doc_free(doc);
}

/* --- claims ----------------------------------------------------------------------------------- */

struct claims_check {
	struct plan_rules rules;
	struct strmap files; /* namespace/name -> the file that has the claim */
	struct strlist *mistakes;
};

static void check_claim(struct claims_check *c, const struct doc *doc, const char *place)
{
	const char *path = doc_name(doc), *other;
	struct examined examined = {};
	cleanup_free char *name = NULL;
	struct claim claim;
	struct err err;

	if (claim_decode(doc_root(doc), &claim, &err) < 0) {
		strlist_printf(c->mistakes, "%s: %s", path, err.message);
		return;
	}
	name = xasprintf("%s/%s", claim.metadata->namespace, claim.metadata->name);
	other = strmap_get(&c->files, name);
	if (other)
		strlist_printf(c->mistakes, "%s: claim %s is also in %s: remove one of them", path, name, other);
	else
		strmap_put(&c->files, name, path);
	examine(doc, place, NULL, &c->rules, &examined);
	examined_fini(&examined);
	rec_fini(&rec_claim, &claim);
}

static void check_claim_file(struct claims_check *c, const char *path)
{
	cleanup_manifest struct manifest m = {};
	bool is_read = false;
	struct err err;

	if (manifest_read(path, &m, &err) < 0 || manifest_check(&m, &err) < 0) {
		strlist_add(c->mistakes, err.message);
		return;
	}
	for (const struct manifest_object *o = m.objects; o < m.objects + m.n_objects; o++) {
		const bool is_claim = strcmp(o->kind, "ResourceClaim") == 0;
		struct doc *doc;

		if (!is_claim && strcmp(o->kind, "Pod") != 0)
			continue;
		is_read = true;
		if (manifest_open(&m, o, &claim_mask, c->rules.driver_name, &doc, &err) < 0) {
			strlist_add(c->mistakes, err.message);
			continue;
		}
		doc_collect(doc, c->mistakes);
		if (is_claim)
			check_claim(c, doc, o->path);
		doc_free(doc);
	}
	if (!is_read)
		strlist_printf(c->mistakes, "%s: kind: must be ResourceClaim or Pod", path);
}

static int is_object(const struct dirent *entry)
{
	return store_dir_has_object(entry->d_name);
}

static void check_claims(const struct statd_options *o, const struct names *names,
	struct strlist *mistakes)
{
	struct claims_check check = {
		.rules = {.driver_name = names->driver ? names->driver : CONFIG_DEFAULT_DRIVER,
			.node_name = names->node,
			.warn_unknown = str_equal(o->unknown_parameters, "warn")},
		.mistakes = mistakes,
	};
	struct dirent **entries;
	const int n = scandir(o->claims_dir, &entries, is_object, alphasort);
	struct err err;

	if (n < 0) {
		(void)err_errno(&err, errno, "claims directory %s", o->claims_dir);
		strlist_add(mistakes, err.message);
		return;
	}
	for (int i = 0; i < n; i++) {
		cleanup_free char *path = xasprintf("%s/%s", o->claims_dir, entries[i]->d_name);

		check_claim_file(&check, path);
		free(entries[i]);
	}
	free(entries);
	strmap_fini(&check.files);
}

/* --- both ------------------------------------------------------------------------------------- */

int check_files(const struct statd_options *options)
{
	cleanup_strlist struct strlist mistakes = {};
	struct names names = {};

	if (options->config)
		check_config(options, &names, &mistakes);
	else
		strlist_add(&mistakes, "statd: --check needs --config=FILE");
	if (options->claims_dir && names.node)
		check_claims(options, &names, &mistakes);
	else if (options->claims_dir)
		strlist_add(&mistakes, "the claims are not checked, because the node's name is unknown");
	for (size_t i = 0; i < mistakes.n; i++)
		cli_print_error("%s", mistakes.v[i]);
	free(names.driver);
	free(names.node);
	return mistakes.n > 0 ? EXIT_FAILURE : EXIT_SUCCESS;
}
