/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each version of the spec is checked once, completely, as at the start. If the first one that a
 * process sees is invalid, the saved one is used instead. A reboot empties the state directory, so the saved
 * one then comes from the object's status.
 */
#include "statd/cluster/config_object.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>

#include "common/base/file.h"
#include "common/base/log.h"
#include "common/kube/objects/address_parts.h"
#include "common/kube/kube_event.h"
#include "common/kube/objects/network_addresses.h"
#include "common/kube/objects/node_config.h"
#include "common/kube/objects/own_fields.h"
#include "common/record/json_member.h"

#define SAVED_FILE      "config.json"
#define SAVED_MODE      0644
#define MAX_INSTANCE    128 /* bytes of an Event's reportingInstance */

/* --- the saved configuration -------------------------------------------------------------- */

static void write_saved(const struct config_object *o, const json_t *saved)
{
	cleanup_free char *text = json_dumps(saved, JSON_COMPACT);
	struct err err;

	if (text && file_write_unsynced(o->state_fd, SAVED_FILE, text, strlen(text), SAVED_MODE,
			    &err) < 0)
		LOG(WARN, FIELDS(F("err", err.message)),
			"the accepted configuration cannot be saved for a restart");
}

static json_t *annotations_to_save(const json_t *services_of, const json_t *ranges_of)
{
	return json_pack("{ss* ss* ss*}", ANNOTATION_SERVICES, find_annotation(services_of, ANNOTATION_SERVICES),
		ANNOTATION_NODES, find_annotation(services_of, ANNOTATION_NODES), ANNOTATION_RANGES, find_annotation(ranges_of, ANNOTATION_RANGES));
}

/* Takes annotations. */
static json_t *make_saved(const struct config_object *o, const json_t *spec, json_int_t generation, json_t *annotations)
{
	return json_pack("{ss ss s{ss ss sI so} so}", "apiVersion", CONFIG_API_VERSION, "kind", CONFIG_KIND, "metadata",
		"name", o->node_name, "uid", o->uid, "generation", generation, "annotations", annotations, "spec",
		json_shared(spec));
}

/* NULL if the status has no last good spec. */
static json_t *saved_in_status(const struct config_object *o)
{
	const json_t *last_good = json_object_get(find_condition(o->status, CONDITION_ACCEPTED), STATUS_LAST_GOOD);
	json_auto_t *spec = json_loads(text_at(last_good, SAVED_SPEC), 0, NULL);

	if (!json_is_object(spec))
		return NULL;
	return make_saved(o, spec, json_integer_value(json_object_get(last_good, "generation")), json_object());
}

[[nodiscard]] static int read_saved(const struct config_object *o, json_t **ret, struct err *err)
{
	cleanup_close int fd =
		openat(o->state_fd, SAVED_FILE, O_RDONLY | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK);
	json_error_t where;

	if (fd < 0)
		return err_errno(err, errno, SAVED_FILE);
	*ret = json_loadfd(fd, JSON_REJECT_DUPLICATES, &where);
	return *ret ? 0 : err_set(err, ERR_INVALID, SAVED_FILE ": %s", where.text);
}

/* They keep their sections, by which they free what claims have. */
static void disable_managers(const json_t *saved)
{
	json_t *managers = json_at(saved, "spec", "deviceManagerConfigs"), *section;
	const char *name;

	json_object_foreach (managers, name, section)
		(void)json_object_set_new(section, "enabled", json_false());
}

/* --- accepting and refusing --------------------------------------------------------------- */

/* Passes a configuration on, and saves it. Changes nothing if it is invalid. */
[[nodiscard]] static int use(struct config_object *o, const json_t *object, const json_t *saved, struct err *err)
{
	struct node_config config;
	cleanup_free char *spec = NULL;

	if (config_decode(object, NULL, o->node_name, &config, err) < 0)
		return -1;
	write_saved(o, saved);
	spec = json_dumps(json_object_get(saved, "spec"), JSON_COMPACT | JSON_SORT_KEYS);
	json_decref(o->last_good);
	o->last_good = json_pack("{sI ss}", "generation", json_integer_value(json_at(saved, "metadata", "generation")),
		SAVED_SPEC, spec);
	o->is_used = true;
	o->is_idle = false;
	o->owner->accepted(o->ctx, &config);
	return 0;
}

static void log_unusable(const struct err *err)
{
	if (err->sys != ENOENT)
		LOG(WARN, FIELDS(F("err", err->message)), "the saved configuration cannot be used");
}

void config_object_use_saved(struct config_object *o)
{
	json_auto_t *saved = NULL;
	struct err err;

	if (read_saved(o, &saved, &err) == 0 && use(o, saved, saved, &err) == 0)
		LOG(WARN, NO_FIELDS, "starting with the configuration that was accepted last");
	else
		log_unusable(&err);
}

/* The saved configuration with the ranges and the addresses of Services that a refused object has. Another node may have got the
 * ranges that the object no longer has. The status has no whole ranges of the saved one, so after a reboot those of the refused
 * object let pods keep addresses outside the node's part. */
static json_t *with_present_addresses(const json_t *saved, const json_t *refused)
{
	json_auto_t *newer = spec_with_address_pools(json_object_get(refused, "spec")),
		    *older = spec_with_address_pools(json_object_get(saved, "spec"));
	json_t *pools = address_pools_with_parts(json_object_get(older, "addressPools"), json_object_get(newer, "addressPools"));
	json_t *result = json_deep_copy(saved);

	(void)json_object_set_new(json_object_get(result, "metadata"), "annotations",
		annotations_to_save(refused, find_annotation(saved, ANNOTATION_RANGES) ? saved : refused));
	if (pools && json_object_set_new(older, "addressPools", pools) == 0)
		(void)json_object_set(result, "spec", older);
	return result;
}

static void fall_back(struct config_object *o, const json_t *refused)
{
	json_auto_t *saved = NULL, *updated = NULL;
	const bool was_used = o->is_used;
	struct err err;

	if (read_saved(o, &saved, &err) < 0 && !(saved = saved_in_status(o))) {
		log_unusable(&err);
		return;
	}
	updated = with_present_addresses(saved, refused);
	if (!json_equal(updated, saved))
		(void)use(o, updated, updated, &err);
	if (!o->is_used && use(o, saved, saved, &err) < 0)
		log_unusable(&err);
	if (o->is_used && !was_used)
		LOG(WARN, NO_FIELDS, "starting with the configuration that was accepted last");
}

/* spec is taken. */
static void check_spec(struct config_object *o, const json_t *object, char *spec)
{
	json_auto_t *saved = make_saved(o, json_object_get(object, "spec"), o->generation, annotations_to_save(object, object));
	const bool was_used = o->is_used;
	cleanup_free char *what = NULL;
	struct err err;

	free(o->spec);
	o->spec = spec;
	free(take_ptr(o->refused));
	if (use(o, object, saved, &err) == 0) {
		LOG(INFO, NO_FIELDS, "network driver configuration %s", was_used ? "changed" : "found");
		return;
	}
	o->refused = xstrdup(err.message);
	LOG(ERROR, FIELDS(F("err", err.message)), "invalid configuration%s",
		was_used ? "; the last accepted one stays in use" : "");
	fall_back(o, object);
	if (o->is_used)
		return;
	what = xasprintf("a valid " CONFIG_KIND ": %s", err.message);
	o->owner->waiting(o->ctx, what);
}

/* --- hidden fields ------------------------------------------------------------------------ */

static void set_fields(struct config_object *o, const json_t *object)
{
	const json_t *spec = json_object_get(object, "spec");

	json_decref(o->fields);
	json_decref(o->guard);
	o->fields = own_fields_of(spec);
	o->guard = spec ? own_fields_guard(spec, "/spec") : NULL;
	o->fields_generation = json_integer_value(json_at(object, "metadata", "generation"));
}

/* For an object that this process has not seen yet. */
static void recall_fields(struct config_object *o)
{
	json_auto_t *saved = NULL;
	struct err err;
	const bool is_same = read_saved(o, &saved, &err) == 0 &&
			     str_equal(text_at(json_object_get(saved, "metadata"), "uid"), o->uid);

	set_fields(o, is_same ? saved : NULL);
}

static char *explain_hidden(const struct config_object *o)
{
	cleanup_free char *why = own_fields_explain(CONFIG_KIND, o->node_name, o->hidden);

	return xasprintf("%s. Until the fields are back, %s", why,
		o->is_used ? "the node keeps its last complete configuration" : "no pod with a claim starts on the node");
}

static void report_hidden(struct config_object *o)
{
	cleanup_free char *instance = xasprintf("%.*s", MAX_INSTANCE, o->node_name);
	cleanup_free char *note = explain_hidden(o);
	cleanup_free char *what = xasprintf("a complete configuration: %s", note);
	const struct event event = {.api_version = CONFIG_API_VERSION, .kind = CONFIG_KIND, .name = o->node_name,
		.uid = o->uid, .is_warning = true, .reason = REASON_FIELDS_HIDDEN, .action = "Configure", .note = note,
		.controller = "netclaim-statd", .instance = instance};

	LOG(ERROR, NO_FIELDS, "%s", note);
	event_enqueue(o->kube, &event);
	if (!o->is_used)
		o->owner->waiting(o->ctx, what);
}

/* Returns whether the server hides fields of the object. */
static bool check_fields(struct config_object *o, const json_t *object)
{
	cleanup_free char *before = take_ptr(o->hidden);

	o->hidden = own_fields_hidden(object, json_object_get(object, "spec"), CONDITION_ACCEPTED,
		o->fields_generation == o->generation ? o->fields : NULL);
	if (!o->hidden) {
		if (before)
			LOG(INFO, NO_FIELDS, "the node's configuration is complete again");
		set_fields(o, object);
		return false;
	}
	if (!o->is_used)
		config_object_use_saved(o);
	if (!str_equal(before, o->hidden))
		report_hidden(o);
	return true;
}

/* --- the object --------------------------------------------------------------------------- */

static void forget_object(struct config_object *o)
{
	free(take_ptr(o->uid));
	free(take_ptr(o->spec));
	json_decref(take_ptr(o->shortages));
	json_decref(take_ptr(o->silent));
	free(take_ptr(o->refused));
	free(take_ptr(o->hidden));
	set_fields(o, NULL);
	json_decref(take_ptr(o->status));
	ip_set_fini(&o->ranges);
	ip_set_fini(&o->in_use);
}

/* A node that has never reported to this object uses no address, as far as the operator knows. */
void config_object_take_status(struct config_object *o, const json_t *object)
{
	struct ip_span span;

	json_decref(o->status);
	o->status = json_deep_copy(json_object_get(object, "status"));
	if (o->status && !json_object_get(o->status, STATUS_IN_USE))
		return;
	o->is_in_use_known = true;
	ip_set_fini(&o->in_use);
	JSON_FOR_EACH (text, json_object_get(o->status, STATUS_IN_USE))
		if (json_is_string(text) && ip_span_parse(json_string_value(text), &span))
			ip_set_append(&o->in_use, span);
	ip_set_sort(&o->in_use);
}

static void read_annotation(json_t **to, const json_t *object, const char *name)
{
	const char *text = find_annotation(object, name);

	json_decref(*to);
	*to = text ? json_loads(text, 0, NULL) : NULL;
}

static void take_object(struct config_object *o, const json_t *object)
{
	const json_t *meta = json_object_get(object, "metadata");
	const int64_t generation = json_integer_value(json_object_get(meta, "generation"));
	const char *services = find_annotation(object, ANNOTATION_SERVICES);
	const char *nodes = find_annotation(object, ANNOTATION_NODES);
	const char *ranges = find_annotation(object, ANNOTATION_RANGES);
	cleanup_free char *text = json_dumps(json_object_get(object, "spec"), JSON_COMPACT | JSON_SORT_KEYS);
	cleanup_free char *spec = xasprintf("%s%s %s%s", text ? text : "", services ? services : "", nodes ? nodes : "", ranges ? ranges : "");

	o->is_idle = false;
	o->is_read = true;
	if (!str_equal(o->uid, text_at(meta, "uid"))) {
		str_replace(&o->uid, text_at(meta, "uid"));
		recall_fields(o);
	}
	o->epoch += o->generation != generation;
	o->generation = generation;
	o->is_operators = is_written_by_operator(object);
	read_annotation(&o->shortages, object, ANNOTATION_SHORTAGES);
	read_annotation(&o->silent, object, ANNOTATION_SILENT);
	config_object_take_status(o, object);
	if (check_fields(o, object))
		return;
	ip_set_fini(&o->ranges);
	o->ranges = address_ranges_of_spec(json_object_get(object, "spec"));
	if (!str_equal(o->spec, spec))
		check_spec(o, object, take_ptr(spec));
}

/* The node's configuration was deleted, and that is saved, too. */
[[nodiscard]] static int use_without_managers(struct config_object *o, struct err *err)
{
	json_auto_t *saved = NULL, *long_form = NULL;

	if (read_saved(o, &saved, err) < 0)
		return -1;
	long_form = config_long_form(saved);
	if (!long_form)
		long_form = json_incref(saved);
	disable_managers(long_form);
	return use(o, long_form, long_form, err);
}

static void missing(struct config_object *o)
{
	const bool was_there = o->uid || !o->is_read;
	cleanup_free char *what = NULL;
	struct err err;

	forget_object(o);
	o->is_read = true;
	if (o->is_used && !was_there)
		return;
	if (use_without_managers(o, &err) == 0) {
		LOG(WARN, NO_FIELDS,
			"the node's configuration was deleted; it offers no devices any more, and claims keep theirs");
		return;
	}
	log_unusable(&err);
	if (o->is_used)
		return;
	what = xasprintf("a " CONFIG_KIND " named %s", o->node_name);
	LOG(INFO, NO_FIELDS, "waiting for %s", what);
	o->is_idle = true;
	o->owner->waiting(o->ctx, what);
}

char *config_object_note(const struct config_object *o)
{
	if (!o->is_used || !o->is_read)
		return NULL;
	if (!o->uid)
		return xstrdup("the node's " CONFIG_KIND " was deleted: the node offers no devices, and claims keep theirs");
	if (o->hidden)
		return explain_hidden(o);
	if (o->refused)
		return xasprintf("the node's " CONFIG_KIND " is invalid, and the last accepted one stays in use: %s [generation %lld is in force]",
			o->refused, (long long)json_integer_value(json_object_get(o->last_good, "generation")));
	return NULL;
}

/* --- the watch ---------------------------------------------------------------------------- */

static void on_begin(void *ctx)
{
	struct config_object *o = ctx;

	o->is_listed = false;
	o->epoch++;
}

static void on_event(void *ctx, enum kube_event event, const json_t *object)
{
	struct config_object *o = ctx;

	if (event == KUBE_DELETED) {
		missing(o);
	} else {
		o->is_listed = true;
		take_object(o, object);
	}
	o->owner->changed(o->ctx);
}

static void on_synced(void *ctx, const char *resource_version UNUSED)
{
	struct config_object *o = ctx;

	if (o->is_listed)
		return;
	missing(o);
	o->owner->changed(o->ctx);
}

static void on_failed(void *ctx, const struct kube_error *error, uint64_t retry_ms UNUSED)
{
	struct config_object *o = ctx;
	cleanup_free char *what = NULL;

	kube_log_retry(o->kube, error, "cannot watch the node's configuration; retrying");
	if (o->is_used && o->is_read)
		return;
	if (error->status == 404)
		what = xstrdup("the kind " CONFIG_KIND ", which the API server does not know: apply netclaim's CustomResourceDefinitions");
	else
		what = xasprintf("the node's " CONFIG_KIND ": %s", error->err.message);
	(o->is_read ? o->owner->waiting : o->owner->unreadable)(o->ctx, what);
}

static const struct kube_watch_ops watch_ops = {
	.begin = on_begin,
	.event = on_event,
	.synced = on_synced,
	.failed = on_failed,
};

void config_object_init(struct config_object *o, struct kube *kube, const char *node_name,
	int state_fd, const struct config_object_owner *owner, void *ctx)
{
	*o = (struct config_object){.kube = kube,
		.node_name = node_name,
		.state_fd = state_fd,
		.owner = owner,
		.ctx = ctx};
}

void config_object_watch(struct config_object *o)
{
	cleanup_free char *path =
		kube_path(CONFIG_API_VERSION, NULL, CONFIG_RESOURCE, NULL, NULL);
	cleanup_free char *selector = xasprintf("metadata.name=%s", o->node_name);
	cleanup_buf struct buf query = BUF_INIT;

	kube_query(&query, "fieldSelector", selector);
	o->watch = kube_watch_new(o->kube, path, query.data, 1, &watch_ops, o);
}

void config_object_close(struct config_object *o)
{
	kube_watch_free(take_ptr(o->watch));
}

void config_object_fini(struct config_object *o)
{
	forget_object(o);
	json_decref(o->last_good);
}
