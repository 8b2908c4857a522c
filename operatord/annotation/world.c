/* SPDX-License-Identifier: Apache-2.0 */
/* A list marks what it reports as seen, and at its end the rest does not exist any more. */
#include "operatord/annotation/world.h"

#include <utlist.h>

#include "common/record/json_member.h"

void annotation_world_queue(struct annotation_world *w, struct annotation_pod *pod)
{
	if (!pod->is_queued)
		DL_APPEND(w->queue, pod);
	pod->is_queued = true;
	pod->due_ms = 0;
}

void annotation_world_dequeue(struct annotation_world *w, struct annotation_pod *pod)
{
	if (pod->is_queued)
		DL_DELETE(w->queue, pod);
	pod->is_queued = false;
}

char *annotation_world_status(
	const struct annotation_world *w, const struct annotation_pod *pod)
{
	const struct annotation_claim *claim;

	if (pod->facts.plugins)
		return xstrdup(pod->facts.plugins);
	claim = HASH_GET(w->claims, pod->facts.claim_key);
	if (!claim || !str_equal(claim->facts.pod_uid, pod->uid))
		return NULL;
	return status_format(&pod->facts, &claim->facts);
}

/* --- pods --------------------------------------------------------------------------------- */

static void annotation_pod_remove(struct annotation_world *w, struct annotation_pod *pod)
{
	annotation_world_dequeue(w, pod);
	HASH_DEL(w->pods, pod);
	status_pod_fini(&pod->facts);
	free(pod->uid);
	free(pod);
}

static void annotation_pod_put(struct annotation_world *w, const json_t *object, bool exists)
{
	const char *uid = text_at(json_object_get(object, "metadata"), "uid");
	struct annotation_pod *pod = HASH_GET(w->pods, uid);
	struct status_pod facts;

	if (!exists || !(status_pod_init(&facts, object, w->driver) ||
			       (w->is_without_multus &&
				       status_pod_init_left(&facts, object, w->driver)))) {
		if (pod)
			annotation_pod_remove(w, pod);
		return;
	}
	if (!pod) {
		pod = NEW(struct annotation_pod, .uid = xstrdup(uid));
		HASH_ADD_KEYPTR(hh, w->pods, pod->uid, (unsigned)strlen(pod->uid), pod);
	}
	status_pod_fini(&pod->facts);
	pod->facts = facts;
	pod->seen = true;
	pod->is_outdated = false;
	annotation_world_queue(w, pod);
}

/* --- claims ------------------------------------------------------------------------------- */

static void annotation_claim_remove(struct annotation_world *w, struct annotation_claim *claim)
{
	HASH_DEL(w->claims, claim);
	status_claim_fini(&claim->facts);
	free(claim->key);
	free(claim);
}

static void annotation_claim_put(struct annotation_world *w, const json_t *object, bool exists)
{
	const json_t *metadata = json_object_get(object, "metadata");
	cleanup_free char *key =
		xasprintf("%s/%s", text_at(metadata, "namespace"), text_at(metadata, "name"));
	struct annotation_claim *claim = HASH_GET(w->claims, key);
	struct annotation_pod *pod;
	struct status_claim facts;

	if (claim)
		annotation_claim_remove(w, claim);
	if (!exists || !status_claim_init(&facts, object, w->driver))
		return;
	claim = NEW(
		struct annotation_claim, .key = take_ptr(key), .facts = facts, .seen = true);
	HASH_ADD_KEYPTR(hh, w->claims, claim->key, (unsigned)strlen(claim->key), claim);
	pod = HASH_GET(w->pods, facts.pod_uid);
	if (pod)
		annotation_world_queue(w, pod);
}

/* --- watches ------------------------------------------------------------------------------ */

void annotation_world_event(struct annotation_world *w, enum annotation_source source,
	enum kube_event event, const json_t *object)
{
	if (source == ANNOTATION_PODS)
		annotation_pod_put(w, object, event != KUBE_DELETED);
	else
		annotation_claim_put(w, object, event != KUBE_DELETED);
}

void annotation_world_begin(struct annotation_world *w, enum annotation_source source)
{
	HASH_FOR_EACH (struct annotation_pod, pod, source == ANNOTATION_PODS ? w->pods : NULL)
		pod->seen = false;
	HASH_FOR_EACH (
		struct annotation_claim, claim, source == ANNOTATION_CLAIMS ? w->claims : NULL)
		claim->seen = false;
}

void annotation_world_synced(struct annotation_world *w, enum annotation_source source)
{
	HASH_FOR_EACH (struct annotation_pod, pod, source == ANNOTATION_PODS ? w->pods : NULL)
		if (!pod->seen)
			annotation_pod_remove(w, pod);
	HASH_FOR_EACH (
		struct annotation_claim, claim, source == ANNOTATION_CLAIMS ? w->claims : NULL)
		if (!claim->seen)
			annotation_claim_remove(w, claim);
}

void annotation_world_fini(struct annotation_world *w)
{
	for (int i = 0; i < ANNOTATION_SOURCES; i++) {
		annotation_world_begin(w, (enum annotation_source)i);
		annotation_world_synced(w, (enum annotation_source)i);
	}
}
