/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A change of a table updates the publication a moment later. A burst of claims changes the
 * allocations hundreds of times and the slices not at all, and checking a thousand devices
 * between two steps of a claim would delay every claim. Only insertions and deletions of
 * allocations matter, and updates that report a device that could not be freed, each only for its device. The sink
 * is notified if the devices table has changed since the last time.
 */
#include "statd/slices/publisher.h"

#include "statd/slices/faults.h"

#define MOMENT_MS 50 /* longer than a claim takes, shorter than a scheduler's round */

#define MAX_TOUCHED 256 /* for more, all are looked at */

static void annotate_all(struct publisher *p)
{
	db_begin(p->tables->db);
	faults_annotate(p->tables, p->spec->taints);
	publish_annotate(p->tables, &p->spec->pools, &p->flaws);
	db_commit(p->tables->db);
}

/* What depends on a device that is no longer in the inventory, such as its parts, only a look at all finds. */
static bool is_any_missing(const struct tables *tables, const struct strlist *names)
{
	for (size_t i = 0; i < names->n; i++)
		if (!device_row_get(tables, names->v[i]))
			return true;
	return false;
}

static void annotate_touched(struct publisher *p)
{
	cleanup_strlist struct strlist names = p->touched;

	p->touched = (struct strlist){};
	if (names.n > MAX_TOUCHED || is_any_missing(p->tables, &names)) {
		annotate_all(p);
	} else {
		db_begin(p->tables->db);
		for (size_t i = 0; i < names.n; i++) {
			faults_annotate_device(p->tables, p->spec->taints, names.v[i]);
			publish_annotate_device(p->tables, &p->spec->pools, &p->flaws, names.v[i]);
		}
		db_commit(p->tables->db);
	}
}

/* The API server refuses a device: the others are published without it. */
static void on_refused(void *ctx, const char *device, const char *why)
{
	struct publisher *p = ctx;
	const struct device_row *row = device_row_get(p->tables, device);

	if (!row || p->stopped)
		return;
	flaws_refuse(&p->flaws, row, why);
	annotate_all(p);
}

/* No slice is complete yet that a scheduler could allocate a device and its parts from: the slice with the counters is
 * written last. */
static bool on_no_counters(void *ctx)
{
	struct publisher *p = ctx;

	if (p->flaws.no_counters || p->stopped)
		return false;
	LOG(ERROR, NO_FIELDS, "physical functions are not offered: %s", PUBLISH_NO_COUNTERS);
	p->flaws.no_counters = true;
	annotate_all(p);
	if (p->limited)
		p->limited(p->ctx);
	return true;
}

static void on_published(void *ctx)
{
	struct publisher *p = ctx;

	publisher_features_changed(p);
	filtered_offers_update(&p->filtered, p->tables, &p->spec->pools, true);
}

static void on_timer(uv_timer_t *timer)
{
	struct publisher *p = timer->data;

	/* may change the devices table, and so wake us once more */
	annotate_touched(p);
	if (!p->sink)
		return;
	filtered_offers_update(&p->filtered, p->tables, &p->spec->pools, false);
	if (p->sent == table_revision(p->tables->devices)) {
		if (p->sink->ops->review_order && p->spec->pools.pools.n > 1)
			p->sink->ops->review_order(p->sink);
		return;
	}
	p->sent = table_revision(p->tables->devices);
	slice_sink_update(p->sink);
	if (p->changed)
		p->changed(p->ctx);
}

static void wake(struct publisher *p)
{
	if (!p->stopped && !uv_is_active((const uv_handle_t *)&p->timer))
		(void)uv_timer_start(&p->timer, on_timer, MOMENT_MS, 0);
}

void publisher_init(struct publisher *p, uv_loop_t *loop, struct tables *tables,
	const struct node_config_spec *spec)
{
	*p = (struct publisher){
		.tables = tables,
		.spec = spec,
		.sent = UINT64_MAX,
	};
	(void)uv_timer_init(loop, &p->timer);
	p->timer.data = p;
}

void publisher_open(struct publisher *p, struct slice_sink *sink)
{
	sink->refused = on_refused;
	sink->no_counters = on_no_counters;
	sink->published = on_published;
	sink->refused_ctx = p;
	p->sink = sink;
	publisher_features_changed(p);
	/* The registrations with kubelet and runtime come first. The moment may have passed over a large inventory. */
	(void)uv_timer_stop(&p->timer);
	uv_update_time(p->timer.loop);
	wake(p);
}

/* A row's key says of which device it is and from which pool, so that an update changes neither
 * (schema_alloc_key()). */
static bool touch_devices(struct strlist *touched, const struct table_commit *commit)
{
	bool any = false;

	ARRAY_FOR_EACH (const struct table_change, c, commit->changes, commit->n_changes) {
		const struct alloc_row *row = c->new_rec ? c->new_rec : c->old_rec;

		if (c->op == TABLE_UPDATE && !faults_change(c->old_rec, c->new_rec))
			continue;
		any = true;
		if (touched->n <= MAX_TOUCHED)
			strlist_add(touched, row->device_name);
	}
	return any;
}

void publisher_changed(struct publisher *p, const struct table_commit *commit)
{
	if (p->stopped)
		return;
	if (commit->table == p->tables->allocations) {
		if (touch_devices(&p->touched, commit))
			wake(p);
		return;
	}
	/* what a device's row says of its pool is right as soon as the device is there */
	annotate_all(p);
	wake(p);
}

void publisher_spec_changed(struct publisher *p)
{
	if (p->stopped)
		return;
	p->flaws.no_counters = false; /* the server is tried again */
	annotate_all(p);
	wake(p);
}

void publisher_features_changed(struct publisher *p)
{
	const bool no_shares = p->sink && p->sink->status.features[SLICE_SHARES] == FEATURE_OFF;

	if (p->stopped || p->flaws.no_shares == no_shares)
		return;
	p->flaws.no_shares = no_shares;
	annotate_all(p);
}

static void log_withheld(bool was, bool is, const char *why, const char *front)
{
	if (is && !was)
		LOG(WARN, FIELDS(F("err", why)), "devices are withdrawn from the scheduler");
	if (was && !is)
		LOG(INFO, FIELDS(F("peer", front)), "devices are offered again");
}

void publisher_withhold(struct publisher *p, const char *no_kubelet, bool no_runtime)
{
	if (p->stopped || (str_equal(p->flaws.no_kubelet, no_kubelet) && p->flaws.no_runtime == no_runtime))
		return;
	log_withheld(p->flaws.no_kubelet, no_kubelet, no_kubelet, "draplugind");
	log_withheld(p->flaws.no_runtime, no_runtime, PUBLISH_NO_RUNTIME, "nrihookd");
	p->flaws.no_kubelet = no_kubelet;
	p->flaws.no_runtime = no_runtime;
	annotate_all(p);
	wake(p);
}

void publisher_withdraw(struct publisher *p, const struct strlist *networks)
{
	struct strlist *before = &p->flaws.without_router;

	if (p->stopped || strlist_has_same(before, networks))
		return;
	for (size_t i = 0; i < networks->n; i++)
		if (!strlist_has(before, networks->v[i]))
			LOG(WARN, NO_FIELDS, "network %s: " PUBLISH_NO_ROUTER, networks->v[i]);
	for (size_t i = 0; i < before->n; i++)
		if (!strlist_has(networks, before->v[i]))
			LOG(INFO, NO_FIELDS, "network %s is no longer withdrawn for its router", before->v[i]);
	strlist_fini(before);
	strlist_add_all(before, networks);
	annotate_all(p);
	wake(p);
}

void publisher_stop(struct publisher *p)
{
	p->stopped = true;
	(void)uv_timer_stop(&p->timer);
}

void publisher_close(struct publisher *p)
{
	uv_close((uv_handle_t *)&p->timer, NULL);
	flaws_fini(&p->flaws);
	json_decref(take_ptr(p->filtered.pools));
	strlist_fini(&p->touched);
}
