/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/cluster/service_subnets.h"

#include "common/base/log.h"
#include "common/kube/kube.h"
#include "common/record/json_member.h"
#include "common/record/check.h"
#include "common/wire/api_manager.h"

#define AWAIT_MS        1000 /* the container runtime waits 2 s for an attach */
#define PAGE_SIZE_CIDRS 100

static void collect_subnets(struct service_subnets *all)
{
	struct strlist subnets = {};
	struct err ignored;
	bool is_same;

	JSON_FOR_EACH_MEMBER (name, cidrs, all->objects)
		JSON_FOR_EACH (cidr, cidrs)
			if (json_is_string(cidr) && subnets.n < MAX_CLUSTER_SUBNETS &&
				check_ip_subnet(json_string_value(cidr), &ignored) == 0)
				strlist_add_once(&subnets, json_string_value(cidr));
	if (subnets.n > 0)
		qsort((void *)subnets.v, subnets.n, sizeof(*subnets.v), str_compare_p);
	is_same = all->is_known && strlist_has_same(&subnets, &all->subnets);
	strlist_fini(&all->subnets);
	all->subnets = subnets;
	all->is_known = true;
	if (!is_same)
		all->changed(all->ctx);
}

static void on_services_begin(void *ctx)
{
	struct service_subnets *all = ctx;

	all->is_listing = true;
	(void)json_object_clear(all->objects);
}

static void on_services_event(void *ctx, enum kube_event event, const json_t *object)
{
	const char *name = text_at(json_object_get(object, "metadata"), "name");
	struct service_subnets *all = ctx;

	if (event == KUBE_DELETED)
		(void)json_object_del(all->objects, name);
	else
		(void)json_object_set(all->objects, name, json_at(object, "spec", "cidrs"));
	if (!all->is_listing)
		collect_subnets(all);
}

static void on_services_synced(void *ctx, const char *resource_version UNUSED)
{
	struct service_subnets *all = ctx;

	all->is_listing = false;
	collect_subnets(all);
}

static void on_services_failed(
	void *ctx, const struct kube_error *error, uint64_t retry_ms UNUSED)
{
	struct service_subnets *all = ctx;

	if (!all->has_failed)
		LOG(WARN, FIELDS(F("err", error->err.message)),
			"cannot read the subnets of Services; unless they are in clusterSubnets, the routes of a claim may cover them");
	all->has_failed = true;
	if (error->err.kind == ERR_NOT_FOUND) /* the cluster has no such objects */
		collect_subnets(all);
}

void service_subnets_watch(struct service_subnets *all, struct kube *kube)
{
	static const struct kube_watch_ops ops = {
		on_services_begin, on_services_event, on_services_synced, on_services_failed};

	if (all->objects)
		return;
	all->since_ms = now_ms();
	all->objects = json_object();
	all->watch = kube_watch_new(kube, "/apis/networking.k8s.io/v1/servicecidrs", NULL,
		PAGE_SIZE_CIDRS, &ops, all);
}

bool service_subnets_are_awaited(const struct service_subnets *all)
{
	return all->watch && !all->is_known && !all->has_failed &&
	       now_ms() - all->since_ms < AWAIT_MS;
}

void service_subnets_stop(struct service_subnets *all)
{
	kube_watch_free(take_ptr(all->watch));
}

void service_subnets_fini(struct service_subnets *all)
{
	json_decref(all->objects);
	strlist_fini(&all->subnets);
}
