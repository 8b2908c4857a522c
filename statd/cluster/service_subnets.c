/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/cluster/service_subnets.h"

#include "common/base/log.h"
#include "common/kube/kube.h"
#include "common/record/check.h"
#include "common/wire/api.h"

#define TIMEOUT_MS 1000   /* the container runtime waits 2 s for an attach */
#define VALID_MS   600000 /* an administrator adds a subnet rarely */
#define RETRY_MS   10000

struct reading {
	struct service_subnets *all;
	void (*done)(void *ctx);
	void *ctx;
};

bool service_subnets_are_due(const struct service_subnets *all, const struct kube *kube)
{
	return kube && now_ms() >= all->due_ms;
}

static void add_subnets(struct strlist *to, const json_t *object)
{
	const json_t *cidrs = json_object_get(json_object_get(object, "spec"), "cidrs");
	struct err ignored;

	for (size_t i = 0; i < json_array_size(cidrs) && to->n < MAX_CLUSTER_SUBNETS; i++) {
		const char *text = json_string_value(json_array_get(cidrs, i));

		if (text && check_ip_subnet(text, &ignored) == 0 && !strlist_has(to, text))
			strlist_add(to, text);
	}
}

static void on_services_listed(void *ctx, const struct kube_error *error, const json_t *list)
{
	cleanup_free struct reading *r = ctx;
	const json_t *items = json_object_get(list, "items");
	struct service_subnets *all = r->all;

	if (error && !all->has_failed)
		LOG(WARN, FIELDS(F("err", error->err.message)),
			"cannot read the subnets of Services; unless they are in clusterSubnets, the routes of a claim may cover them");
	if (!error)
		strlist_fini(&all->subnets);
	for (size_t i = 0; i < json_array_size(items); i++)
		add_subnets(&all->subnets, json_array_get(items, i));
	all->has_failed = error != NULL;
	all->due_ms = now_ms() + (error ? RETRY_MS : VALID_MS);
	r->done(r->ctx);
}

void service_subnets_read(
	struct service_subnets *all, struct kube *kube, void (*done)(void *ctx), void *ctx)
{
	const struct kube_request request = {.method = "GET",
		.path = "/apis/networking.k8s.io/v1/servicecidrs",
		.timeout_ms = TIMEOUT_MS};
	struct reading *r = NEW(struct reading, all, done, ctx);

	(void)kube_start(kube, &request, on_services_listed, r);
}

void service_subnets_fini(struct service_subnets *all)
{
	strlist_fini(&all->subnets);
}
