/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/node/history.h"

#include <string.h>

static const char *key_of(const struct history_entry *e)
{
	return e->claim_uid ? e->claim_uid : e->pod_uid;
}

/* The entry of this claim or pod, which may be the one that was idle for longest, emptied. */
static struct history_entry *entry_of(struct history *h, const struct history_entry *who)
{
	size_t at = 0;

	for (size_t i = 0; i < HISTORY_SIZE; i++) {
		if (h->used[i] && strcmp(key_of(&h->entries[i]), key_of(who)) == 0) {
			at = i;
			break;
		}
		if (h->used[i] < h->used[at])
			at = i;
	}
	if (!h->used[at] || strcmp(key_of(&h->entries[at]), key_of(who)) != 0) {
		rec_fini(&rec_history_entry, &h->entries[at]);
		rec_copy(&rec_history_entry, &h->entries[at], who);
	}
	h->used[at] = ++h->clock;
	return &h->entries[at];
}

static void history_error(struct history *h, const struct history_entry *who, const char *error)
{
	struct history_entry *e;

	if (!key_of(who))
		return;
	e = entry_of(h, who);
	str_replace(&e->error, error);
	str_sanitize(e->error);
	e->error_ms = (struct rec_int){wall_ms(), true};
	if (!e->pod_name && who->pod_name) { /* a first attempt may fail before the pod is known */
		str_replace(&e->pod_uid, who->pod_uid);
		e->pod_name = xstrdup(who->pod_name);
	}
}

void history_pod_error(struct history *h, const struct pod_attach *pod, const char *error)
{
	cleanup_free char *namespace = xstrdup_opt(pod->pod_namespace),
			  *name = xstrdup_opt(pod->pod_name), *uid = xstrdup(pod->pod_uid);

	history_error(h,
		&(struct history_entry){
			.namespace = namespace, .pod_name = name, .pod_uid = uid},
		error);
}

void history_claim_error(struct history *h, const struct claim_ref *ref, const struct claim *claim,
	const char *error)
{
	const struct claim_status *status = claim ? claim->status : NULL;
	const struct claim_consumer *pod =
		status && status->reserved_for.n == 1 ? status->reserved_for.v : NULL;

	history_error(h,
		&(struct history_entry){
			.namespace = ref->namespace,
			.claim_name = ref->name,
			.claim_uid = ref->uid,
			.pod_name = pod ? pod->name : NULL,
			.pod_uid = pod ? pod->uid : NULL,
		},
		error);
}

void history_changed(struct history *h, const struct table_commit *commit)
{
	for (size_t i = 0; i < commit->n_changes; i++) {
		const struct alloc_row *old = commit->changes[i].old_rec;
		const struct alloc_row *new = commit->changes[i].new_rec, *row = new ? new : old;
		const struct history_entry who = {
			.namespace = row->claim_namespace,
			.claim_name = row->claim_name,
			.claim_uid = row->claim_uid,
			.pod_name = row->pod_name,
			.pod_uid = row->pod_uid,
		};

		if (row->claim_uid && !(old && new && old->state.v == new->state.v))
			entry_of(h, &who)->changed_ms = (struct rec_int){wall_ms(), true};
	}
}

void history_list(const struct history *h, struct history_result *ret)
{
	*ret = (struct history_result){};
	ret->entries.v = xcalloc(HISTORY_SIZE, sizeof(*ret->entries.v));
	for (size_t i = 0; i < HISTORY_SIZE; i++)
		if (h->used[i])
			ret->entries.v[ret->entries.n++] = h->entries[i];
}

void history_fini(struct history *h)
{
	for (size_t i = 0; i < HISTORY_SIZE; i++)
		rec_fini(&rec_history_entry, &h->entries[i]);
	*h = (struct history){};
}
