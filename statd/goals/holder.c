/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The kubelet unprepares only the claims that it remembers. It forgets one if its checkpoint is
 * lost, and after a boot statd may restore a claim whose last status never reached the server.
 * Nobody would free such a claim's devices, while the scheduler keeps choosing them.
 *
 * So a prepare that finds a device held reads the holder's object. The device is freed if the object
 * is gone, replaced, or no longer has the device on this node. That is done only for a device that no
 * pod uses: a pod that was deleted by force loses its claim while it still runs.
 */
#include "statd/goals/holder.h"

#include <string.h>

#include "statd/claims/claim_results.h"
#include "statd/upkeep/settle.h"
#include "statd/tables/overlap.h"

struct search {
	const struct statd *s;
	struct strlist claims; /* that were looked at */
	struct strlist *keys;
};

static void consider(struct search *search, const struct alloc_row *row)
{
	cleanup_buf struct buf key = BUF_INIT;

	if (!row || !row_is_unused(row) || row_is_of_command(search->s, row) ||
		strlist_has(&search->claims, row->claim_uid))
		return;
	strlist_add(&search->claims, row->claim_uid);
	strlist_add(search->keys, row_key(row, &key));
}

/* An earlier pod of the same name has the same stable MAC address, and that of its ordinal. */
static void consider_namesakes(struct search *search, const struct claim *claim)
{
	const struct claim_consumer *pod = claim->status->reserved_for.v;

	FOR_EACH_ALLOC_ROW (row, &search->s->tables)
		if (str_equal(row->pod_name, pod->name) && !str_equal(row->pod_uid, pod->uid) &&
			str_equal(row->claim_namespace, claim->metadata->namespace))
			consider(search, row);
}

void holders_find(
	const struct statd *s, const struct claim *claim, bool has_devices, struct strlist *ret)
{
	struct search search = {.s = s, .keys = ret};
	cleanup_strlist struct strlist devices = {};

	strlist_add(&search.claims, claim->metadata->uid);
	claim_list_devices(claim, s->config.spec.driver_name, s->config.node_name, &devices);
	for (size_t i = 0; i < devices.n && !has_devices; i++) {
		const struct device_row *known = device_row_get(&s->tables, devices.v[i]);

		FOR_EACH_ALLOC_ROW_WITH (row, &s->tables, ALLOC_BY_DEVICE, devices.v[i])
			consider(&search, row);
		if (known)
			consider(&search, overlap_find(&s->tables, known->device));
	}
	if (claim->status && claim->status->reserved_for.n > 0)
		consider_namesakes(&search, claim);
	strlist_fini(&search.claims);
}

struct reading {
	struct goal *goal;
	char *claim_uid;
};

/* claim: the object of the holder's name; NULL: there is none. */
static void free_orphans(struct statd *s, const char *claim_uid, const struct claim *claim)
{
	const bool is_same = claim && strcmp(claim->metadata->uid, claim_uid) == 0;

	FOR_EACH_ROW (at, s, ALLOC_BY_CLAIM, claim_uid) {
		const struct alloc_row *row = alloc_row_of(at);

		if (!is_same || !claim_has_device(claim, s->config.spec.driver_name,
					s->config.node_name, row))
			strlist_add(&settle_soon(s, claim_uid)->orphans, at->key);
	}
}

/* Only the server's word that there is no such object counts, no other failure. */
static void on_read(void *ctx, const struct err *err, const json_t *object)
{
	cleanup_free struct reading *reading = ctx;
	struct goal *g = reading->goal;
	struct claim claim = {};
	struct err invalid;

	if (err && err->kind == ERR_NOT_FOUND)
		free_orphans(g->s, reading->claim_uid, NULL);
	else if (!err && claim_decode(object, &claim, &invalid) == 0)
		free_orphans(g->s, reading->claim_uid, &claim);
	rec_fini(&rec_claim, &claim);
	free(reading->claim_uid);
	goal_resume(g);
}

void holders_check(struct goal *g, struct strlist *keys)
{
	cleanup_free char *key = keys->v[--keys->n];
	const struct alloc_row *row = table_get(g->s->tables.allocations, key);
	struct reading *reading;

	if (keys->n > 0)
		goal_repeat_step(g);
	if (!row)
		return;
	reading = NEW(struct reading, g, xstrdup(row->claim_uid));
	goal_wait(g);
	g->s->store->ops->get_claim(
		g->s->store, row->claim_namespace, row->claim_name, on_read, reading);
}
