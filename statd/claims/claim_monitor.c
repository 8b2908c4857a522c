/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Devices that a claim sees and does not hold: its request has adminAccess, which only namespaces
 * with a label may use.
 *
 * Such a monitor gets what a container reads of a device, its metadata, and nothing else. No
 * manager is called and no row of the allocations table exists for it, so it cannot conflict with
 * the claim that holds the device, or with another monitor.
 */
#include "statd/claims/claim_internal.h"
#include "statd/slices/publish.h"

/* --- the object --------------------------------------------------------------------------- */

static bool is_monitored(const json_t *result)
{
	return json_is_true(json_object_get(result, "adminAccess"));
}

bool claim_only_monitors(const struct claim *claim, const char *driver_name)
{
	bool any = false;

	JSON_FOR_EACH (result, results_of(claim)) {
		if (strcmp(text_at(result, "driver"), driver_name) != 0)
			continue;
		if (!is_monitored(result))
			return false;
		any = true;
	}
	return any;
}

/* A device that the claim both holds and sees has one entry, with the data of the held one. */
bool claim_monitors(const struct claim *claim, const struct claim_device_status *d)
{
	JSON_FOR_EACH (result, results_of(claim))
		if (is_monitored(result) && is_result_of(result, d))
			return !d->data;
	return false;
}

/* --- the plan ----------------------------------------------------------------------------- */

void plan_add_monitor(struct plan *plan, const struct claim_result *result)
{
	const struct claim_metadata *meta = plan->claim->metadata;
	const struct claim_status *status = plan->claim->status;
	const struct claim_consumer *pod = status->reserved_for.n == 1 ? &status->reserved_for.v[0] : NULL;

	plan->monitors = xrealloc(plan->monitors, plan->n_monitors + 1, sizeof(*plan->monitors));
	plan->monitors[plan->n_monitors++] = (struct monitor_row){
		.device_name = xstrdup(result->device),
		.share_id = xstrdup_opt(result->share_id),
		.request = xstrdup(result->request),
		.dra_pool = xstrdup(result->pool),
		.claim_uid = xstrdup(meta->uid),
		.claim_namespace = xstrdup(meta->namespace),
		.claim_name = xstrdup(meta->name),
		.pod_uid = pod ? xstrdup(pod->uid) : NULL,
		.pod_name = pod ? xstrdup(pod->name) : NULL,
		.pod_claim_name = xstrdup_opt(claim_pod_claim_name(plan->claim)),
		.generation = {meta->generation.v, meta->generation.v != 0},
	};
}

/* The row of an earlier preparation of the same claim. */
static const struct monitor_row *find_earlier(const struct tables *tables, const struct monitor_row *m)
{
	cleanup_buf struct buf key = BUF_INIT;

	table_def(tables->monitors)->key(m, &key);
	return table_get(tables->monitors, key.data);
}

bool plan_has_new_monitor(const struct plan *plan, const struct tables *tables)
{
	for (size_t i = 0; i < plan->n_monitors; i++)
		if (!find_earlier(tables, &plan->monitors[i]))
			return true;
	return false;
}

int plan_find_monitored(const struct plan *plan, const struct tables *tables, struct err *err)
{
	ARRAY_FOR_EACH (struct monitor_row, m, plan->monitors, plan->n_monitors) {
		const struct monitor_row *earlier = find_earlier(tables, m);
		const struct device_row *row = device_row_get(tables, m->device_name);

		if (earlier)
			m->since_ms = earlier->since_ms;
		if (row)
			m->attributes = publish_metadata(
				row->device, row->pool ? row->pool : "", row->manager, NULL, row->own_attributes);
		else if (earlier)
			m->attributes = packed_copy(earlier->attributes);
		else
			return err_set(err, ERR_NOT_FOUND,
				"request %s: device not found: %s is not in the inventory of this node",
				m->request, m->device_name);
	}
	return 0;
}

/* --- parameters --------------------------------------------------------------------------- */

static const char *find_applying(const struct claim_config *config, const struct strlist *requests)
{
	for (size_t i = 0; i < requests->n; i++)
		if (config_applies(config, requests->v[i]))
			return requests->v[i];
	return NULL;
}

const char *config_only_monitors(
	const struct claim_config *config, const struct strlist *held, const struct strlist *monitored)
{
	/* a class has them for all of its claims */
	if (str_equal(config->source, "FromClass") || find_applying(config, held))
		return NULL;
	return find_applying(config, monitored);
}

int plan_check_monitor_configs(const struct plan *plan, const struct own_configs *configs, struct err *err)
{
	cleanup_strlist struct strlist held = {}, monitored = {};

	for (size_t i = 0; i < plan->n_items; i++)
		strlist_add(&held, plan->items[i].result->request);
	for (size_t i = 0; i < plan->n_monitors; i++)
		strlist_add(&monitored, plan->monitors[i].request);
	for (size_t i = 0; i < configs->n; i++) {
		const char *request = config_only_monitors(&configs->v[i].config, &held, &monitored);

		if (request)
			return err_set(err, ERR_INVALID, "status.allocation.devices.config[%zu]: " ONLY_MONITORS,
				configs->v[i].index, request);
	}
	return 0;
}

/* --- status ------------------------------------------------------------------------------- */

static bool has_entry(const json_t *entries, const struct monitor_row *m)
{
	JSON_FOR_EACH (entry, entries)
		if (strcmp(text_at(entry, "device"), m->device_name) == 0 &&
			same_share(text_at(entry, "shareID"), m->share_id))
			return true;
	return false;
}

void monitor_status_entries(
	const struct tables *tables, const char *claim_uid, const char *driver_name, json_t *to)
{
	const struct table_row *at = table_index_first(tables->monitors, MONITOR_BY_CLAIM, claim_uid);

	for (; at; at = table_index_next(at, MONITOR_BY_CLAIM)) {
		const struct monitor_row *m = monitor_row_of(at);
		struct claim_device_status d = {
			.driver = driver_name,
			.pool = m->dra_pool,
			.device = m->device_name,
			.share_id = m->share_id,
		};

		if (has_entry(to, m))
			continue;
		d.conditions = json_array();
		add_condition(d.conditions, m->generation.v, "Ready", true, "Monitored",
			"The claim sees the device and does not hold it", m->since_ms.v);
		(void)json_array_append_new(to, rec_encode(&rec_claim_device_status, &d));
		json_decref(d.conditions);
	}
}
