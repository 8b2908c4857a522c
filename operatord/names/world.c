/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A list marks what it reports as seen, and at its end the rest does not exist any more. Until then
 * the old records stay in use, so a watch that starts over deletes no endpoint.
 */
#include "operatord/names/world.h"

#include <utlist.h>

#include "common/record/json_member.h"

#define ADD_BY_NAME(head, item)                                                                \
	HASH_ADD_KEYPTR(hh, head, (item)->name, (unsigned)strlen((item)->name), item)

/* --- namespaces and entries --------------------------------------------------------------- */

static struct names_namespace *namespace_get(struct names_world *w, const char *name)
{
	struct names_namespace *ns = HASH_GET(w->namespaces, name);

	if (ns)
		return ns;
	ns = NEW(struct names_namespace, .name = xstrdup(name));
	ADD_BY_NAME(w->namespaces, ns);
	return ns;
}

static void namespace_free_if_empty(struct names_world *w, struct names_namespace *ns)
{
	if (ns->entries || ns->pods || ns->claims || ns->slices)
		return;
	HASH_DEL(w->namespaces, ns);
	free(ns->name);
	free(ns);
}

static struct names_entry *entry_get(struct names_namespace *ns, const char *name)
{
	struct names_entry *entry = HASH_GET(ns->entries, name);

	if (entry)
		return entry;
	entry = NEW(struct names_entry, .name = xstrdup(name), .namespace = ns);
	ADD_BY_NAME(ns->entries, entry);
	return entry;
}

static void entry_unqueue(struct names_world *w, struct names_entry *entry)
{
	if (entry->is_queued)
		DL_DELETE(w->queue, entry);
	entry->is_queued = false;
}

static bool entry_is_unused(const struct names_entry *entry)
{
	return !entry->service && !entry->slices && entry->n_calls == 0;
}

static void entry_free(struct names_world *w, struct names_entry *entry)
{
	entry_unqueue(w, entry);
	HASH_DEL(entry->namespace->entries, entry);
	names_service_free(entry->service);
	free(entry->refusal);
	free(entry->name);
	free(entry);
}

void names_world_touch(struct names_world *w, struct names_entry *entry)
{
	if (!entry->is_queued)
		DL_APPEND(w->queue, entry);
	entry->is_dirty = entry->is_queued = true;
}

/* An operator that is not the leader never empties its queue, so unused entries are freed here. */
static void entry_changed(struct names_world *w, struct names_entry *entry)
{
	if (entry_is_unused(entry))
		entry_free(w, entry);
	else
		names_world_touch(w, entry);
}

void names_world_dequeue(struct names_world *w, struct names_entry *entry)
{
	struct names_namespace *ns = entry->namespace;

	entry_unqueue(w, entry);
	if (!entry_is_unused(entry))
		return;
	entry_free(w, entry);
	namespace_free_if_empty(w, ns);
}

/* --- objects ------------------------------------------------------------------------------ */

/* Each of these replaces the record of that name; object NULL deletes it. name may be the old record's. */
typedef void record_put(struct names_world *w, struct names_namespace *ns, const char *name,
	const json_t *object);

static void put_service(struct names_world *w, struct names_namespace *ns, const char *name,
	const json_t *object)
{
	struct names_service *service = object ? names_service_new(object, w->driver) : NULL;
	struct names_entry *entry = service ? entry_get(ns, name) : HASH_GET(ns->entries, name);

	if (!entry)
		return;
	if (!service || !entry->service || strcmp(service->uid, entry->service->uid) != 0)
		entry->reported = 0; /* Events belong to a UID */
	names_service_free(entry->service);
	entry->service = service;
	entry->seen = true;
	entry->repeat_ms = 0; /* the change may end a refusal */
	entry_changed(w, entry);
}

static void touch_services_of(
	struct names_world *w, struct names_namespace *ns, const struct names_pod *pod)
{
	if (!pod || !pod->is_running)
		return;
	for (struct names_entry *entry = ns->entries; entry; entry = entry->hh.next)
		if (!entry->is_dirty && entry->service && entry->service->is_valid &&
			selector_matches(&entry->service->selector, &pod->labels))
			names_world_touch(w, entry);
}

static void put_pod(struct names_world *w, struct names_namespace *ns, const char *name,
	const json_t *object)
{
	struct names_pod *old = HASH_GET(ns->pods, name);
	struct names_pod *pod = object ? names_pod_new(object) : NULL;

	if (old && pod && old->hash == pod->hash) {
		old->seen = true;
		names_pod_free(pod);
		return;
	}
	touch_services_of(w, ns, old);
	touch_services_of(w, ns, pod);
	if (old) {
		HASH_DEL(ns->pods, old);
		names_pod_free(old);
	}
	if (pod) {
		pod->seen = true;
		ADD_BY_NAME(ns->pods, pod);
	}
}

static void touch_users_of(
	struct names_world *w, struct names_namespace *ns, const struct names_claim *claim)
{
	LIST_FOR_EACH (const struct claim_user, user, &claim->users)
		touch_services_of(w, ns, HASH_GET(ns->pods, user->name));
}

static void put_claim(struct names_world *w, struct names_namespace *ns, const char *name,
	const json_t *object)
{
	struct names_claim *old = HASH_GET(ns->claims, name);
	struct names_claim *claim = object ? names_claim_new(object, w->driver) : NULL;

	if (old) {
		touch_users_of(w, ns, old);
		HASH_DEL(ns->claims, old);
		names_claim_free(old);
	}
	if (claim) {
		touch_users_of(w, ns, claim);
		claim->seen = true;
		ADD_BY_NAME(ns->claims, claim);
	}
}

static void slice_remove(struct names_namespace *ns, struct names_slice *slice)
{
	HASH_DEL(ns->slices, slice);
	DL_DELETE(slice->entry->slices, slice);
	names_slice_free(slice);
}

/* A slice that only waits for a finalizer counts as deleted. */
static void put_slice(struct names_world *w, struct names_namespace *ns, const char *name,
	const json_t *object)
{
	const json_t *metadata = json_object_get(object, "metadata");
	struct names_slice *slice = HASH_GET(ns->slices, name);
	struct names_entry *before = slice ? slice->entry : NULL, *entry = NULL;

	if (slice)
		slice_remove(ns, slice);
	if (object && !*text_at(metadata, "deletionTimestamp")) {
		entry = entry_get(
			ns, text_at(json_object_get(metadata, "labels"), SLICE_SERVICE_LABEL));
		slice = names_slice_new(object);
		slice->entry = entry;
		slice->seen = true;
		ADD_BY_NAME(ns->slices, slice);
		DL_APPEND(entry->slices, slice);
		names_world_touch(w, entry);
	}
	if (before && before != entry)
		entry_changed(w, before);
}

void names_world_forget_slice(
	struct names_world *w, struct names_entry *entry, const char *name)
{
	struct names_slice *slice = HASH_GET(entry->namespace->slices, name);

	if (slice && slice->entry == entry)
		slice_remove(entry->namespace, slice);
	names_world_touch(w, entry);
}

/* --- watches ------------------------------------------------------------------------------ */

void names_world_event(struct names_world *w, enum names_source source, enum kube_event event,
	const json_t *object)
{
	static record_put *const put[NAMES_SOURCES] = {[NAMES_SERVICES] = put_service,
		[NAMES_PODS] = put_pod,
		[NAMES_CLAIMS] = put_claim,
		[NAMES_SLICES] = put_slice};
	const json_t *metadata = json_object_get(object, "metadata");
	const uint64_t version = strtoull(text_at(metadata, "resourceVersion"), NULL, 10);
	struct names_namespace *ns = namespace_get(w, text_at(metadata, "namespace"));

	put[source](w, ns, text_at(metadata, "name"), event == KUBE_DELETED ? NULL : object);
	namespace_free_if_empty(w, ns);
	if (source == NAMES_SLICES && !w->is_listing_slices)
		w->slices_version = version;
}

void names_world_begin(struct names_world *w, enum names_source source)
{
	w->is_listing_slices |= source == NAMES_SLICES;
	for (struct names_namespace *ns = w->namespaces; ns; ns = ns->hh.next) {
		HASH_FOR_EACH (struct names_entry, entry,
			source == NAMES_SERVICES ? ns->entries : NULL)
			entry->seen = false;
		HASH_FOR_EACH (struct names_pod, pod, source == NAMES_PODS ? ns->pods : NULL)
			pod->seen = false;
		HASH_FOR_EACH (
			struct names_claim, claim, source == NAMES_CLAIMS ? ns->claims : NULL)
			claim->seen = false;
		HASH_FOR_EACH (
			struct names_slice, slice, source == NAMES_SLICES ? ns->slices : NULL)
			slice->seen = false;
	}
}

static void remove_unseen(
	struct names_world *w, struct names_namespace *ns, enum names_source source)
{
	HASH_FOR_EACH (struct names_entry, entry, source == NAMES_SERVICES ? ns->entries : NULL)
		if (!entry->seen)
			put_service(w, ns, entry->name, NULL);
	HASH_FOR_EACH (struct names_pod, pod, source == NAMES_PODS ? ns->pods : NULL)
		if (!pod->seen)
			put_pod(w, ns, pod->name, NULL);
	HASH_FOR_EACH (struct names_claim, claim, source == NAMES_CLAIMS ? ns->claims : NULL)
		if (!claim->seen)
			put_claim(w, ns, claim->name, NULL);
	HASH_FOR_EACH (struct names_slice, slice, source == NAMES_SLICES ? ns->slices : NULL)
		if (!slice->seen)
			put_slice(w, ns, slice->name, NULL);
}

void names_world_synced(
	struct names_world *w, enum names_source source, const char *resource_version)
{
	HASH_FOR_EACH (struct names_namespace, ns, w->namespaces) {
		remove_unseen(w, ns, source);
		/* a server that was restored from a backup may never reach the version of a write */
		HASH_FOR_EACH (
			struct names_entry, entry, source == NAMES_SLICES ? ns->entries : NULL)
			entry->expected = 0;
		namespace_free_if_empty(w, ns);
	}
	if (source != NAMES_SLICES)
		return;
	w->is_listing_slices = false;
	w->slices_version = strtoull(resource_version, NULL, 10);
}

void names_world_fini(struct names_world *w)
{
	for (int i = 0; i < NAMES_SOURCES; i++) {
		names_world_begin(w, (enum names_source)i);
		names_world_synced(w, (enum names_source)i, "0");
	}
	while (w->queue)
		names_world_dequeue(w, w->queue);
}
