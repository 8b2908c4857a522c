/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/offer/health.h"

#include "common/base/hash.h"
#include "common/kube/objects/network_health.h"
#include "statd/slices/faults.h"

#define GATHER_MS 50 /* a parent takes all its children along, and each report has all devices */

/* The gravest problem that makes the device unhealthy, or NULL. */
static const struct problem *find_ailment(const struct alloc_row *row)
{
	LIST_FOR_EACH (const struct problem, each, &row->problems)
		if (each->kind.v == PROBLEM_LOST || each->kind.v == PROBLEM_RESTART_NEEDED || each->kind.v == PROBLEM_IMPAIRED)
			return each;
	return NULL;
}

/* The caller frees it; NULL: the device is healthy. */
static char *describe_ailment(const struct alloc_row *row)
{
	const struct problem *ailment = find_ailment(row);

	return ailment ? xasprintf("%s: %s", problem_names[ailment->kind.v], ailment->message) : NULL;
}

/* The kubelet knows one health for all shares of a device. */
static const struct table_row *find_ailing(const struct statd *s, const char *device)
{
	const struct table_row *at = table_index_first(s->tables.allocations, ALLOC_BY_DEVICE, device);

	while (at && !find_ailment(alloc_row_of(at)))
		at = table_index_next(at, ALLOC_BY_DEVICE);
	return at;
}

/* row NULL: the inventory does not have the device. */
static void add_device(const struct statd *s, const char *name, const struct device_row *row, struct devices_health *to)
{
	const struct table_row *ailing = find_ailing(s, name);
	cleanup_free char *ailment = ailing ? describe_ailment(alloc_row_of(ailing)) : NULL;
	cleanup_free char *faults = row ? faults_describe(row) : NULL;
	char *all = ailment && faults ? xasprintf("%s; %s", faults, ailment) : xstrdup_opt(faults ? faults : ailment);

	if (all && strlen(all) > DEVICE_HEALTH_MAX) {
		all[DEVICE_HEALTH_MAX] = '\0';
		str_sanitize(all); /* what is cut may have been in a character */
	}
	to->devices.v[to->devices.n++] = (struct device_health){.name = xstrdup(name), .faults = all};
}

static void list_devices(const struct statd *s, struct devices_health *ret)
{
	ret->devices.v =
		xcalloc(table_count(s->tables.devices) + table_count(s->tables.allocations), sizeof(*ret->devices.v));
	TABLE_FOR_EACH (at, s->tables.devices)
		if (device_is_listed(&s->tables, device_row_of(at)))
			add_device(s, at->key, device_row_of(at), ret);
	TABLE_FOR_EACH (at, s->tables.allocations) {
		const char *name = alloc_row_of(at)->device_name;

		if (alloc_row_of(at)->problems.n > 0 && !device_row_get(&s->tables, name) && find_ailing(s, name) == at)
			add_device(s, name, NULL, ret);
	}
}

void health_tell(void *ctx)
{
	const struct rec_desc *desc = api_method_info(API_DEVICES_HEALTH)->request;
	struct rpc_conn *draplugind;
	struct devices_health health = {};
	cleanup_buf struct buf bytes = BUF_INIT;
	struct statd *s = ctx;
	uint64_t hash;

	draplugind = peer_conn(&s->peers, PEER_DRAPLUGIND);
	if (!draplugind || !s->ready)
		return;
	list_devices(s, &health);
	rec_pack(desc, &health, &bytes);
	hash = hash_bytes_64(bytes.data, bytes.len);
	if (hash != s->health_told)
		rpc_notify(draplugind, API_DEVICES_HEALTH, &health);
	s->health_told = hash;
	rec_fini(desc, &health);
}

void health_tell_anew(struct statd *s)
{
	s->health_told = 0;
	health_tell(s);
}

static void on_due(struct retry *retry)
{
	health_tell(container_of(retry, struct statd, health_retry));
}

/* A spare device is listed only while it has an allocation. */
static bool is_of_spare(const struct statd *s, const struct table_change *change)
{
	const struct alloc_row *row = change->new_rec ? change->new_rec : change->old_rec;
	const struct device_row *device = !row || change->op == TABLE_UPDATE ? NULL : device_row_get(&s->tables, row->device_name);

	return device && device->device->form.v == FORM_SPARE;
}

/* While pods fail, even a healthy one decides whether all pods of a parent do. */
static bool may_change_failures(const struct statd *s, const struct table_commit *commit)
{
	ARRAY_FOR_EACH (const struct table_change, change, commit->changes, commit->n_changes) {
		const struct alloc_row *before = change->old_rec, *after = change->new_rec;

		if ((before && before->problems.n > 0) || (after && after->problems.n > 0))
			return true;
	}
	return find_condition(s->cluster.object.status, CONDITION_HEALTHY) != NULL;
}

void health_changed(struct statd *s, const struct table_commit *commit)
{
	if (may_change_failures(s, commit))
		config_status_changed(&s->cluster.status);
	for (size_t i = 0; i < commit->n_changes && !s->health_retry.is_waiting; i++) {
		const struct table_change *change = &commit->changes[i];
		cleanup_free char *before = change->old_rec ? describe_ailment(change->old_rec) : NULL;
		cleanup_free char *after = change->new_rec ? describe_ailment(change->new_rec) : NULL;

		if (str_equal(before, after) && !is_of_spare(s, change))
			continue;
		s->health_retry.run = on_due;
		retry_in(&s->goals.retries, &s->health_retry, GATHER_MS);
	}
}
