/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A queue is lost while its packets do not reach the pod, and impaired while it gets other packets too.
 *
 * The kernel reports no change of rules. But what deletes all of them is reported: a reset changes the carrier, and
 * `ntuple off` the features. So each inventory checks all reservations, and statd is notified only of a difference.
 *
 * A lease ends only with the pod's interface, which the kernel deletes with the adapter (netkit_check_lease_unregister(),
 * drivers/net/netkit.c). If the pod's network has made that interface, netclaim cannot bring the lease back. With
 * rxQueue.netkit another attach does.
 */
#include "dmgr-rxqueue/verify.h"

#include "dmgr-rxqueue/reservations.h"
#include "dmgr-rxqueue/steering.h"
#include "dmgr-rxqueue/traffic.h"

struct adapter_now {
	struct link_info link; /* ifindex 0: it is missing */
	struct queue_list queues;
	struct traffic traffic;
};

static void adapter_now_fini(struct adapter_now *a)
{
	traffic_fini(&a->traffic);
	queue_list_fini(&a->queues);
	link_info_fini(&a->link);
}
#define cleanup_adapter_now __attribute__((cleanup(adapter_now_fini)))

[[nodiscard]] static int adapter_now_read(
	struct rxqueue *r, struct reservation *v, struct adapter_now *ret, struct err *err)
{
	if (reservation_find_link(r, v, &ret->link, err) < 0)
		return err->kind == ERR_NOT_FOUND ? 0 : -1;
	if (!ret->link.up)
		return 0;
	if (queues_list(&r->queues, ret->link.ifindex, &ret->queues, err) < 0)
		return -1;
	return traffic_read(&r->host.nl, ret->link.name, &ret->traffic, err);
}

[[nodiscard]] static int explain_missing_rule(
	struct rxqueue *r, const char *if_name, struct device_verdict *ret, struct err *err)
{
	const int rc = rules_are_on(&r->host.nl, if_name, err);

	if (rc < 0)
		return -1;
	ret->is_back = (struct rec_bool){rc > 0, true};
	ret->lost = rc > 0 ? xasprintf("its n-tuple rule on %s was deleted", if_name)
			   : xasprintf("its n-tuple rule was deleted: %s", err->message);
	return 0;
}

static void explain_ended_lease(
	const struct reservation *v, const char *if_name, struct device_verdict *ret)
{
	ret->is_back = (struct rec_bool){v->has_netkit, v->has_netkit};
	ret->lost =
		xasprintf("the lease of RX queue %s/%u has ended with the pod's interface%s",
			if_name, v->queue, v->has_netkit ? "" : "; delete the pod");
}

[[nodiscard]] static int judge_reservation(struct rxqueue *r, const struct reservation *v,
	const struct adapter_now *a, struct device_verdict *ret, struct err *err)
{
	const bool has_lease = v->queue < a->queues.n && a->queues.leases[v->queue].ifindex;
	const char *name = a->link.name;
	struct err why;

	if (!a->link.ifindex)
		ret->lost = xasprintf("its adapter %s does not exist", v->if_name);
	else if (!a->link.up)
		ret->lost = xasprintf("its adapter %s is down", name);
	else if (v->queue >= a->queues.n)
		ret->lost =
			xasprintf("it is queue %u of %s, which has only %u receive queue%s now",
				v->queue, name, a->queues.n, plural(a->queues.n));
	else if (v->is_leased && !has_lease)
		explain_ended_lease(v, name, ret);
	else if (v->in_sandbox && !steering_is_complete(&a->traffic.rules, &v->flows, v->queue))
		return explain_missing_rule(r, name, ret, err);
	else if (traffic_check(&a->traffic, v->queue, &v->flows, &why) < 0)
		ret->impaired = xasprintf(
			"RX queue %s/%u is not dedicated: %s", name, v->queue, why.message);
	return 0;
}

/* An attach that has leased no queue leaves a note. */
int rxqueue_verify(
	void *ctx, struct manager_device *d, struct device_verdict *ret, struct err *err)
{
	struct reservation *v = reservation_of_share(ctx, d);
	cleanup_adapter_now struct adapter_now adapter = {};

	if (!v)
		return 0;
	v->in_sandbox = d->alloc->in_sandbox.v;
	v->is_leased =
		v->in_sandbox && (v->is_leased || v->has_netkit || !d->alloc->has_note.v);
	if (adapter_now_read(ctx, v, &adapter, err) < 0)
		return -1;
	return judge_reservation(ctx, v, &adapter, ret, err);
}

/* Checks the reservations from first on that are on its adapter. Returns as verify_reservations(). */
static bool verify_adapter(struct rxqueue *r, size_t first)
{
	cleanup_adapter_now struct adapter_now adapter = {};
	const int ifindex = r->reservations.v[first].ifindex;
	bool again = false;
	struct err err;

	if (adapter_now_read(r, &r->reservations.v[first], &adapter, &err) < 0)
		return true;
	for (size_t i = first; i < r->reservations.n; i++) {
		const struct reservation *v = &r->reservations.v[i];
		struct device_verdict verdict = {};

		if (i > first && v->ifindex != ifindex)
			continue;
		again |= judge_reservation(r, v, &adapter, &verdict, &err) < 0 ||
			 verdict.impaired;
		if (!verdict_is_good(&verdict))
			suspects_add(&r->host.suspects, v->device);
		free(verdict.lost);
		free(verdict.impaired);
	}
	return again;
}

bool verify_reservations(struct rxqueue *r)
{
	bool again = false;

	for (size_t i = 0; i < r->reservations.n; i++) {
		size_t first = 0;

		while (r->reservations.v[first].ifindex != r->reservations.v[i].ifindex)
			first++;
		if (first == i)
			again |= verify_adapter(r, first);
	}
	return again;
}
