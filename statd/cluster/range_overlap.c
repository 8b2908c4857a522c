/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/cluster/range_overlap.h"

#include "common/base/log.h"
#include "common/kube/objects/network_addresses.h"
#include "common/record/json_member.h"
#include "statd/cluster/config_object.h"

#define AGAIN_MS  30000
#define PAGE_SIZE 500

JSON_MASK(metadata_mask, {"name", NULL});
JSON_MASK(spec_mask, {"addressPools", NULL}, {"networks", NULL});
JSON_MASK(mask, {"metadata", &metadata_mask}, {"spec", &spec_mask});

static void on_timer(uv_timer_t *timer);

static void set_message(struct range_overlap *o, char *message)
{
	const bool has_changed = !str_equal(o->message, message);

	free(o->message);
	o->message = message;
	if (has_changed && message)
		LOG(WARN, NO_FIELDS, "%s", message);
	if (has_changed)
		o->changed(o->ctx);
}

static void on_object(void *ctx, const json_t *object)
{
	struct range_overlap *o = ctx;
	const char *name = json_string_value(json_at(object, "metadata", "name"));
	cleanup_ip_set struct ip_set its =
		address_ranges_of_spec(json_object_get(object, "spec"));
	cleanup_ip_set struct ip_set both = ip_set_common(&its, &o->own);
	char span[IP_SPAN_TEXT_SIZE];

	if (both.n > 0 && name && !str_equal(name, o->node_name) && o->n_found++ == 0)
		o->first = xasprintf("node %s at %s", name, ip_span_format(&both.v[0], span));
}

static void on_listed(void *ctx, const struct kube_error *error, const char *version UNUSED)
{
	struct range_overlap *o = ctx;
	cleanup_free char *first = take_ptr(o->first);
	cleanup_free char *more =
		o->n_found > 1 ? xasprintf(" and of %zu more", o->n_found - 1) : xstrdup("");

	o->list = NULL;
	if (error)
		kube_log_retry(o->kube, error,
			"cannot compare the address ranges with those of other nodes; retrying");
	else if (first)
		set_message(o,
			xasprintf(
				"spec.addressPools: the ranges overlap with those of %s%s, so two pods can get the same address: give each node its own rangeStart and rangeEnd, or set nodeLocal if their networks are separate",
				first, more));
	else
		set_message(o, NULL);
	if (error || first)
		(void)uv_timer_start(&o->timer, on_timer, AGAIN_MS, 0);
}

static void on_timer(uv_timer_t *timer)
{
	struct range_overlap *o = timer->data;
	cleanup_free char *path =
		kube_path(CONFIG_API_VERSION, NULL, CONFIG_RESOURCE, NULL, NULL);

	o->n_found = 0;
	o->list = kube_list_start(o->kube, path, NULL, PAGE_SIZE, on_object, on_listed, o);
	kube_list_set_mask(o->list, &mask, NULL);
}

static void cancel(struct range_overlap *o)
{
	(void)uv_timer_stop(&o->timer);
	kube_list_cancel(take_ptr(o->list));
	free(take_ptr(o->first));
	ip_set_fini(&o->own);
}

void range_overlap_open(struct range_overlap *o, uv_loop_t *loop, struct kube *kube,
	const char *node_name, void (*changed)(void *ctx), void *ctx)
{
	*o = (struct range_overlap){
		.kube = kube, .node_name = node_name, .changed = changed, .ctx = ctx};
	(void)uv_timer_init(loop, &o->timer);
	o->timer.data = o;
}

void range_overlap_set(struct range_overlap *o, const struct ip_set *own)
{
	if (!o->kube || ip_set_equal(own, &o->own))
		return;
	cancel(o);
	ip_set_add(&o->own, own);
	if (o->own.n > 0)
		(void)uv_timer_start(&o->timer, on_timer, kube_list_jitter_ms(), 0);
	else
		set_message(o, NULL);
}

void range_overlap_close(struct range_overlap *o)
{
	if (!take_ptr(o->kube))
		return;
	cancel(o);
	free(take_ptr(o->message));
	uv_close((uv_handle_t *)&o->timer, NULL);
}
