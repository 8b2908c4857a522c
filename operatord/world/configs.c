/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/world/configs.h"

#include "common/base/log.h"
#include "common/kube/objects/network_object.h"
#include "common/kube/objects/own_fields.h"
#include "common/record/json_member.h"
#include "operatord/world/config_units.h"
#include "operatord/world/stored_rollouts.h"

/* --- one object --------------------------------------------------------------------------- */

static void forget_spec(struct config *c)
{
	free(take_ptr(c->text));
	free(take_ptr(c->invalid));
	selector_fini(&c->selector);
	json_decref(take_ptr(c->fields));
	json_decref(take_ptr(c->guard));
}

static void config_free(struct world *w, struct config *c)
{
	world_cancel(w, &c->write);
	forget_spec(c);
	variants_clear(&c->variants);
	FOR_EACH_UNIT (u, &c->own)
		unit_free(u);
	free(c->own.v);
	free(c->all.v);
	free(c->stopped.v);
	free(c->active.v);
	json_decref(c->status);
	json_decref(c->annotations);
	json_decref(c->finalizers);
	free(c->name);
	free(c->title);
	free(c->uid);
	free(c->created);
	free(c->hidden);
	free(c);
	w->replan = w->has_new_specs = true;
}

static void read_cluster_spec(struct config *c, const json_t *outer)
{
	const json_t *spec = json_object_get(outer, "spec");
	struct err err;

	c->text = json_canonical(spec);
	c->fields = own_fields_of(spec);
	c->guard = own_fields_guard(spec, "/spec/spec");
	config_declare_units(c, spec);
	if (selector_init(&c->selector, json_object_get(outer, "nodeSelector"), &err) == 0)
		return;
	c->invalid = xasprintf("spec.nodeSelector.%s", err.message);
	LOG(ERROR, FIELDS(F("config", c->name), F("err", c->invalid)),
		"invalid node selector: the configuration applies to no node");
}

static void read_spec(struct config *c, const json_t *object)
{
	json_auto_t *of_network = nullptr;

	forget_spec(c);
	c->whole_hash = json_hash(json_object_get(object, "spec"));
	if (!c->is_network) {
		read_cluster_spec(c, json_object_get(object, "spec"));
		return;
	}
	of_network = json_pack("{so}", "networks", network_object_entries(object));
	config_declare_units(c, of_network);
}

static void check_fields(struct config *c, const json_t *object, bool is_same_generation)
{
	cleanup_free char *before = c->hidden, *text = nullptr;

	c->hidden = own_fields_hidden(object, json_at(object, "spec", "spec"),
		CONDITION_ROLLOUT, is_same_generation ? c->fields : nullptr);
	if (c->hidden && !str_equal(c->hidden, before)) {
		text = own_fields_explain(CLUSTER_KIND, c->name, c->hidden);
		LOG(ERROR, NO_FIELDS, "%s. " UNTIL_FIELDS_RETURN, text);
	} else if (before && !c->hidden) {
		LOG(INFO, FIELDS(F("config", c->name)), "the configuration is complete again");
	}
}

/* Returns whether the object has begun to be deleted. */
static bool read_metadata(struct config *c, const json_t *metadata)
{
	const bool was_deleted = c->is_deleted;

	json_decref(c->annotations);
	json_decref(c->finalizers);
	c->annotations = json_deep_copy(json_object_get(metadata, "annotations"));
	c->finalizers = json_deep_copy(json_object_get(metadata, "finalizers"));
	(void)json_object_del(
		c->annotations, "kubectl.kubernetes.io/last-applied-configuration");
	c->is_deleted = c->is_network && *text_at(metadata, "deletionTimestamp");
	return c->is_deleted != was_deleted;
}

static void read_object(struct world *w, struct config *c, const json_t *object, bool is_known)
{
	const json_t *metadata = json_object_get(object, "metadata");
	const int64_t generation = json_integer_value(json_object_get(metadata, "generation"));
	const bool was_hidden = c->hidden != nullptr;
	json_auto_t *before = c->status;

	if (!c->is_network)
		check_fields(c, object, is_known && c->generation == generation);
	/* another spec has the same generation if the API server's data was restored from a backup */
	if (!is_known ||
		(!c->hidden && c->whole_hash != json_hash(json_object_get(object, "spec")))) {
		read_spec(c, object);
		w->replan = w->has_new_specs = true;
	}
	w->has_new_specs |= read_metadata(c, metadata);
	c->version = version_of(object);
	if (!c->hidden || !is_known)
		c->generation = generation;
	c->status = json_deep_copy(json_object_get(object, "status"));
	c->present = json_hash(c->status);
	if (!c->hidden)
		stored_rollouts_read(c, was_hidden ? nullptr : before);
	FOR_EACH_UNIT (u, &c->own)
		u->is_outdated = true;
	c->seen = true;
	if (c->version >= c->write.expected)
		c->write.expected = 0;
}

/* --- watches ------------------------------------------------------------------------------ */

static struct config **table_of(struct world *w, enum source source)
{
	return source == SOURCE_NETWORKS ? &w->networks_by_name : &w->configs;
}

static void remove_config(struct world *w, struct config **table, struct config *c)
{
	HASH_DELETE(hh, *table, c);
	config_free(w, c);
}

void configs_event(
	struct world *w, enum source source, enum kube_event event, const json_t *object)
{
	const json_t *metadata = json_object_get(object, "metadata");
	struct config **table = table_of(w, source),
		      *c = HASH_GET(*table, text_at(metadata, "name"));
	const bool is_known = c && str_equal(c->uid, text_at(metadata, "uid"));

	if (c && (event == KUBE_DELETED || !is_known))
		remove_config(w, table, c);
	if (event == KUBE_DELETED ||
		(source == SOURCE_NETWORKS && str_equal(text_at(metadata, "name"), BASE_KEY)))
		return;
	if (!is_known) {
		c = NEW(struct config, .name = xstrdup(text_at(metadata, "name")),
			.title = xasprintf("%s%s",
				source == SOURCE_NETWORKS ? NETWORK_KIND "/" : "",
				text_at(metadata, "name")),
			.uid = xstrdup(text_at(metadata, "uid")),
			.created = xstrdup(text_at(metadata, "creationTimestamp")),
			.is_network = source == SOURCE_NETWORKS);
		HASH_ADD_KEYPTR(hh, *table, c->name, strlen(c->name), c);
	}
	read_object(w, c, object, is_known);
}

void configs_begin(struct world *w, enum source source)
{
	HASH_FOR_EACH (struct config, c, *table_of(w, source))
		c->seen = false;
}

void configs_synced(struct world *w, enum source source)
{
	struct config **table = table_of(w, source);

	HASH_FOR_EACH (struct config, c, *table)
		if (!c->seen)
			remove_config(w, table, c);
}

/* Its spec has the defaults of the CRD, so that a NodeConfig is stored as it was sent. */
void configs_add_implicit(struct world *w)
{
	json_auto_t *spec = nullptr;

	if (w->implicit)
		return;
	spec = json_pack("{ss si si si}", "driverName", world_driver(w),
		"draRegistrationRetryInterval", 1, "draRegistrationTimeout", 5,
		"draRegistrationMaxAttempts", 10);
	w->implicit = NEW(struct config, .name = xstrdup(""));
	config_declare_units(w->implicit, spec);
	unit_set_last_good(w->implicit->own.v[0], w->implicit->own.v[0]->declared, 0);
}

void configs_fini(struct world *w)
{
	while (w->configs)
		remove_config(w, &w->configs, w->configs);
	while (w->networks_by_name)
		remove_config(w, &w->networks_by_name, w->networks_by_name);
	if (w->implicit)
		config_free(w, take_ptr(w->implicit));
	free(w->owners.v);
	free(w->objects.v);
	free(w->units.v);
	free(w->supplies.v);
}
