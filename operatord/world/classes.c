/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/world/classes.h"

#include <inttypes.h>

#include "common/kube/objects/network_object.h"
#include "common/record/json_member.h"
#include "operatord/world/world.h"
#include "statd/config/networks.h"

#define OWNER_LABEL        "app.kubernetes.io/name"
#define OWNER              "netclaim-operator"
/* A hash of the spec that the operator has written. A class that the chart has handed over has none yet. */
#define ANNOTATION_WRITTEN "netclaim-written"

JSON_MASK(written_mask, {ANNOTATION_WRITTEN, nullptr});
JSON_MASK(class_metadata_mask, {"name", nullptr}, {"uid", nullptr},
	{"resourceVersion", nullptr}, {"labels", nullptr}, {"annotations", &written_mask},
	{"ownerReferences", nullptr});
JSON_MASK(class_mask, {"metadata", &class_metadata_mask}, {"spec", nullptr});
const struct json_mask *const classes_mask = &class_mask;

static struct class *class_get(struct world *w, const char *name)
{
	struct class *class = HASH_GET(w->classes.table, name);

	if (class)
		return class;
	class = NEW(struct class, .name = xstrdup(name));
	HASH_ADD_KEYPTR(hh, w->classes.table, class->name, strlen(class->name), class);
	return class;
}

static void class_free(struct world *w, struct class *class)
{
	world_cancel(w, &class->write);
	HASH_DELETE(hh, w->classes.table, class);
	json_decref(class->labels);
	json_decref(class->wanted);
	free(class->name);
	free(class->uid);
	free(class->resource);
	free(class->trouble);
	free(class);
}

void classes_fini(struct world *w)
{
	while (w->classes.table)
		class_free(w, w->classes.table);
}

/* --- hashes ------------------------------------------------------------------------------- */

/* It leaves out extendedResourceName, which a server without that feature drops. */
static json_t *lasting_hash_of_spec(const json_t *spec)
{
	json_auto_t *kept = json_pack(
		"[O? O?]", json_object_get(spec, "selectors"), json_object_get(spec, "config"));
	cleanup_free char *text = json_canonical(kept);

	return json_sprintf("%016" PRIx64, lasting_hash_of_text(text));
}

static json_t *own_labels(const json_t *labels)
{
	json_t *own = json_object();

	JSON_FOR_EACH_MEMBER (key, value, labels)
		if (str_equal(key, CLASS_LABEL_NETWORK) ||
			str_has_prefix(key, CLASS_LABEL_VF_POOL))
			(void)json_object_set_new(own, key, json_deep_copy(value));
	return own;
}

uint64_t class_hash(const json_t *object)
{
	json_auto_t *facts =
		json_pack("[o s? O? O?]", own_labels(json_at(object, "metadata", "labels")),
			find_annotation(object, ANNOTATION_WRITTEN),
			json_at(object, "metadata", "ownerReferences"),
			json_object_get(object, "spec"));

	return json_hash(facts);
}

/* --- the watch ---------------------------------------------------------------------------- */

void classes_begin(struct world *w)
{
	HASH_FOR_EACH (struct class, class, w->classes.table)
		class->seen = false;
}

void classes_event(struct world *w, enum kube_event event, const json_t *object)
{
	const json_t *metadata = json_object_get(object, "metadata"),
		     *spec = json_object_get(object, "spec");
	const char *written = find_annotation(object, ANNOTATION_WRITTEN);
	struct class *class = class_get(w, text_at(metadata, "name"));
	json_auto_t *now = lasting_hash_of_spec(spec);

	class->exists = class->seen = event != KUBE_DELETED;
	class->is_own =
		str_equal(text_at(json_object_get(metadata, "labels"), OWNER_LABEL), OWNER);
	class->is_edited = written && !str_equal(written, json_string_value(now));
	class->version = version_of(object);
	class->present = class_hash(object);
	str_replace(&class->uid, text_at(metadata, "uid"));
	str_replace(&class->resource, text_at(spec, "extendedResourceName"));
	json_decref(class->labels);
	class->labels = own_labels(json_object_get(metadata, "labels"));
	if (class->version >= class->write.expected)
		class->write.expected = 0;
	w->n_changes++;
}

void classes_synced(struct world *w)
{
	HASH_FOR_EACH (struct class, class, w->classes.table) {
		class->exists &= class->seen;
		class->write.expected = 0;
	}
}

/* --- what the networks need --------------------------------------------------------------- */

static const char *driver_of(const struct world *w, const struct unit *u)
{
	const struct unit *base = u->config->own.v[0];
	const struct revision *r = base->mistake ? unit_good(base) : &base->wanted;
	const char *name = !base->network && r->pieces.n > 0
				   ? text_at(r->pieces.v[0]->given, "driverName")
				   : "";

	return *name ? name : base->network ? world_driver(w) : CONFIG_DEFAULT_DRIVER;
}

static char *class_name_of(const struct world *w, const struct unit *u)
{
	return xasprintf("%s.%s", u->network, driver_of(w, u));
}

const struct class *class_of_unit(const struct world *w, const struct unit *u)
{
	cleanup_free char *name = class_name_of(w, u);
	const struct class *class = HASH_GET(w->classes.table, name);

	return class && class->wanted ? class : nullptr;
}

static void add_entries(json_t *to, const struct revision *r)
{
	FOR_EACH_POINTER (struct piece, piece, &r->pieces)
		(void)json_array_append(to, piece->given);
}

/* needs maps the name of a class to its "network", "driver", "entries" and "owners". */
static void add_need(struct world *w, json_t *needs, const struct unit *u)
{
	cleanup_free char *name = class_name_of(w, u);
	json_auto_t *entries = json_array();
	json_t *need;

	if (!u->mistake || u->is_proven)
		add_entries(entries, &u->wanted);
	if (json_array_size(entries) > 0 || unit_is_stopped(u))
		add_entries(entries, &u->good);
	if (u->mistake)
		class_get(w, name)->is_kept = true;
	if (json_array_size(entries) == 0)
		return;
	need = json_get_or_add(needs, name, json_object);
	(void)json_object_set_new(need, "network", json_string(u->network));
	(void)json_object_set_new(need, "driver", json_string(driver_of(w, u)));
	(void)json_array_extend(json_get_or_add(need, "entries", json_array), entries);
	/* The operator may be removed together with a ClusterConfig. A Network has a finalizer instead. */
	if (!u->config->is_network)
		(void)json_array_append_new(json_get_or_add(need, "owners", json_array),
			json_pack("{ss ss ss ss}", "apiVersion", CILIUM_VERSION, "kind",
				CLUSTER_KIND, "name", u->config->name, "uid", u->config->uid));
}

static json_t *class_for_need(const json_t *need)
{
	json_t *object = network_device_class(json_object_get(need, "entries"),
		text_at(need, "network"), text_at(need, "driver"));
	json_t *metadata = json_object_get(object, "metadata");

	(void)json_object_set_new(
		json_object_get(metadata, "labels"), OWNER_LABEL, json_string(OWNER));
	(void)json_object_set_new(metadata, "annotations",
		json_pack("{so}", ANNOTATION_WRITTEN,
			lasting_hash_of_spec(json_object_get(object, "spec"))));
	if (json_object_get(need, "owners"))
		(void)json_object_set(
			metadata, "ownerReferences", json_object_get(need, "owners"));
	return object;
}

static void find_wanted(struct world *w)
{
	json_auto_t *needs = json_object();

	HASH_FOR_EACH (struct class, class, w->classes.table) {
		json_decref(take_ptr(class->wanted));
		class->is_kept = false;
	}
	FOR_EACH_UNIT (u, &w->units)
		if (u->network)
			add_need(w, needs, u);
	JSON_FOR_EACH_MEMBER (name, need, needs) {
		struct class *class = class_get(w, name);

		class->wanted = class_for_need(need);
		class->wanted_hash = class_hash(class->wanted);
	}
}

void classes_update(struct world *w)
{
	if (w->classes.is_outdated)
		find_wanted(w);
	w->classes.is_outdated = false;
	HASH_FOR_EACH (struct class, class, w->classes.table)
		if (!class->exists && !class->wanted && !class->is_kept && !class->write.call)
			class_free(w, class);
}

/* --- steps -------------------------------------------------------------------------------- */

static bool another_has_resource(const struct world *w, const struct class *class)
{
	const char *resource =
		text_at(json_object_get(class->wanted, "spec"), "extendedResourceName");

	for (const struct class *other = w->classes.table; other; other = other->hh.next)
		if (other != class && other->exists && str_equal(other->resource, resource))
			return true;
	return false;
}

bool class_is_served(const struct world *w, const struct class *class)
{
	return class->exists || another_has_resource(w, class);
}

enum step class_step(const struct world *w, const struct class *class)
{
	if (!class->exists)
		return class->wanted && !another_has_resource(w, class) ? STEP_CREATE
									: STEP_NONE;
	if (!class->is_own)
		return STEP_NONE;
	if (class->is_edited)
		return STEP_WITHDRAW;
	if (!class->wanted)
		return class->is_kept ? STEP_NONE : STEP_DELETE;
	return class->present == class->wanted_hash ||
			       (class->write.sent == class->wanted_hash &&
				       class->write.stored == class->present)
		       ? STEP_NONE
		       : STEP_REPLACE;
}

json_t *class_patch(const struct class *class, enum step step)
{
	json_t *patch = step == STEP_REPLACE
				? json_deep_copy(class->wanted)
				: json_pack("{s{s{sn} s{sn}}}", "metadata", "labels",
					  OWNER_LABEL, "annotations", ANNOTATION_WRITTEN);
	json_t *metadata = json_object_get(patch, "metadata"),
	       *labels = json_object_get(metadata, "labels");

	(void)json_object_set_new(
		metadata, "resourceVersion", json_sprintf("%" PRIu64, class->version));
	if (!json_object_get(metadata, "ownerReferences"))
		(void)json_object_set_new(metadata, "ownerReferences", json_null());
	JSON_FOR_EACH_MEMBER (key, unused, class->labels)
		if (step == STEP_REPLACE && !json_object_get(labels, key))
			(void)json_object_set_new(labels, key, json_null());
	return patch;
}
