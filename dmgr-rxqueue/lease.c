/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Leasing a queue to the pod (Linux 7.1 and later).
 *
 *	attach:  find the pod's interface  ->  steer its traffic  ->  has it the queue already?  ->  lease  ->  its number there
 *
 * The pod's network has made that interface before, and deletes it after the pod. The lease ends with it and
 * cannot be ended otherwise, so it comes last, and a detach only ends the steering; the queue can be given to another claim when the
 * kernel no longer shows the lease.
 *
 * Only a netkit device can lease, and only from a few drivers. Where it is not possible the queue stays reserved
 * for the claim, and the answer says why; a claim can ask that its pod does not start then.
 */
#include "dmgr-rxqueue/lease.h"

#include <errno.h>

#include "common/manager/link_setup.h"
#include "common/netdev/nl_netns.h"
#include "dmgr-rxqueue/inventory.h"
#include "dmgr-rxqueue/reservations.h"
#include "dmgr-rxqueue/steering.h"
#include "dmgr-rxqueue/zero_copy.h"

/* --- what has leased the queue ------------------------------------------------------------ */

/* *ret: ifindex 0 if nothing has. */
static int find_lease(struct rxqueue *r, const struct rxqueue_state *s, int ifindex,
	struct queue_lease *ret, struct err *err)
{
	cleanup_queue_list struct queue_list queues = {0};

	if (queues_list(&r->queues, ifindex, &queues, err) < 0)
		return -1;
	*ret = s->queue.v < queues.n ? queues.leases[s->queue.v] : (struct queue_lease){0};
	return 0;
}

int rxqueue_check_not_leased(struct rxqueue *r, const struct manager_device *d, struct err *err)
{
	const struct rxqueue_state *s = d->state;
	cleanup_link_info struct link_info link = {0};
	struct queue_lease lease;

	if (share_find_link(r, d, &link, err) < 0 || find_lease(r, s, link.ifindex, &lease, err) < 0)
		return err->kind == ERR_NOT_FOUND ? 0 : -1;
	if (lease.ifindex)
		return err_set(err, ERR_BUSY, "RX queue lease is still active: %s/%lld", link.name,
			(long long)s->queue.v);
	return 0;
}

/* --- attach ------------------------------------------------------------------------------- */

/* What leases, and from where. */
struct leasing {
	struct nl pod;
	int pod_id, host_id; /* namespaces, each as the other numbers it */
	int pod_ifindex;     /* 0: the pod has no such interface */
	struct link_info adapter;
	struct queue_lease lease;
	bool has_ended; /* the lease that this sandbox has had */
};

/* The socket in the pod is for generic netlink, so the host's looks into the pod. */
static int read_pod_interface(const struct link_ends *ends, const char *name, struct leasing *l,
	struct device_attach_result *ret, struct err *err)
{
	cleanup_link_info struct link_info link = {0};
	struct err missing;

	if (nl_netns_number(ends->host, ends->pod_netns_fd, &l->pod_id, err) < 0)
		return -1;
	nl_look_into(ends->host, l->pod_id);
	if (nl_link_get(ends->host, name, &link, &missing) == 0)
		link_setup_read(ends->host, &link, NULL, &ret->mac, &ret->addresses);
	nl_look_back(ends->host);
	l->pod_ifindex = link.ifindex;
	return 0;
}

/* The kernel says so of a NIC without queue management, and of an interface that leases none, or no more. */
static bool cannot_lease(const struct err *err)
{
	return err->sys == EINVAL || err->sys == EOPNOTSUPP;
}

/* 1: the pod's interface has the queue already. 2: it cannot have one; err says why. */
static int lease(struct rxqueue *r, const struct manager_device *d, const char *if_name,
	const struct link_ends *ends, struct leasing *l, struct err *err)
{
	const struct reservation *own = reservation_of_share(r, d);
	const struct rxqueue_state *s = d->state;

	if (!r->queues.can_lease) {
		(void)err_set(err, ERR_UNAVAILABLE, NO_LEASES);
		return 2;
	}
	if (find_lease(r, s, l->adapter.ifindex, &l->lease, err) < 0)
		return -1;
	l->has_ended = own && own->is_leased && !l->lease.ifindex;
	if (!l->pod_ifindex) {
		(void)err_set(err, ERR_INVALID, "the pod has no interface %s", if_name);
		return 2;
	}
	if (l->lease.ifindex == l->pod_ifindex && l->lease.netns_id == l->pod_id)
		return 1;
	if (l->lease.ifindex)
		return err_set(err, ERR_BUSY, "another interface has still leased it");
	if (nl_init_generic(&l->pod, d->pod_socket, err) < 0 ||
		nl_netns_id(ends->host, ends->host_netns_fd, l->pod_id, &l->host_id, err) < 0)
		return -1;
	l->lease = (struct queue_lease){.ifindex = l->pod_ifindex};
	if (queues_lease(&r->queues, &l->pod, l->host_id, l->adapter.ifindex, (unsigned)s->queue.v, &l->lease,
		    err) == 0)
		return 0;
	return cannot_lease(err) ? 2 : -1;
}

/* As lease(), but 2 only if the claim allows that, and the pod has not had a lease. With 0 and 1 err may have a note. */
static int lease_as_claimed(struct rxqueue *r, const struct manager_device *d, const char *if_name,
	const struct link_ends *ends, struct leasing *l, struct err *err)
{
	const struct device_config *config = d->alloc->config;
	const bool needs_zero_copy = config_queue(config)->require_zero_copy.v;
	const struct rxqueue_state *s = d->state;
	const int rc = lease(r, d, if_name, ends, l, err);
	struct err missing;

	if (rc < 0 || rc == 2)
		(void)err_wrap(err, "leasing RX queue %s/%lld to %s", s->if_name, (long long)s->queue.v, if_name);
	else
		*err = (struct err)ERR_INIT;
	if (rc >= 0 && zero_copy_is_wanted(r, d, &l->adapter) &&
		zero_copy_check(r, &l->adapter, rc == 2 ? err->message : NULL, &missing) < 0)
		*err = missing;
	return rc == 2 && (l->has_ended || needs_zero_copy || (config && config->require_lease.v)) ? -1 : rc;
}

static int attach(struct rxqueue *r, const struct manager_device *d, const struct device_attach *a,
	const struct link_ends *ends, struct leasing *l, struct device_attach_result *ret, struct err *err)
{
	const struct rxqueue_state *s = d->state;
	struct reservation unknown = {0}, *own = reservation_of_share(r, d);
	struct err ignored;
	int rc;

	if (!own)
		own = &unknown;
	own->is_leased &= a->may_be_there.v;
	if (share_find_link(r, d, &l->adapter, err) < 0)
		return -1;
	/* a pod that runs already keeps its queue, and is told */
	if (config_queue(d->alloc->config)->require_zero_copy.v && !a->may_be_there.v &&
		zero_copy_check(r, &l->adapter, NULL, err) < 0)
		return err_wrap(err, "rxQueue.requireZeroCopy");
	if (read_pod_interface(ends, a->if_name, l, ret, err) < 0)
		return err_wrap(err, "leasing RX queue %s/%lld to %s", s->if_name, (long long)s->queue.v, a->if_name);
	if (steering_add(d, l->adapter.name, &own->flows, err) < 0)
		return -1;
	rc = lease_as_claimed(r, d, a->if_name, ends, l, err);
	if (rc < 0 && !a->may_be_there.v)
		(void)steering_remove(r, d, &ignored);
	own->in_sandbox |= rc >= 0;
	own->is_leased |= rc == 0 || rc == 1;
	return rc;
}

int rxqueue_attach(void *ctx, struct manager_device *d, const struct device_attach *a,
	const struct link_ends *ends, struct device_attach_result *ret, struct err *err)
{
	struct rxqueue_state *s = d->state;
	struct leasing l = {0};
	const int rc = attach(ctx, d, a, ends, &l, ret, err);

	nl_fini(&l.pod);
	link_info_fini(&l.adapter);
	/* the kernel reports no rules: the next inventory finds those that others have added */
	d->host->is_changed |= rc >= 0;
	if (rc < 0) {
		/* of the device itself, which can be made again */
		if (err->kind == ERR_NOT_FOUND)
			err->kind = ERR_UNAVAILABLE;
		return -1;
	}
	if (err->kind != ERR_NONE)
		ret->note = xstrdup(err->message);
	if (rc != 2)
		s->virtual_queue = (struct rec_int){l.lease.queue, true};
	ret->if_name = xstrdup(a->if_name);
	ret->was_there = (struct rec_bool){rc == 1, true};
	ret->device = xcalloc(1, sizeof(*ret->device));
	rxqueue_make_device(s, inventory_nic(ctx, d), ret->device);
	return 0;
}

/* --- the end of the sandbox --------------------------------------------------------------- */

static int leave_sandbox(struct rxqueue *r, const struct manager_device *d, struct err *err)
{
	struct reservation *own = reservation_of_share(r, d);

	if (own)
		own->in_sandbox = own->is_leased = false;
	return steering_remove(r, d, err);
}

int rxqueue_detach(void *ctx, struct manager_device *d, const struct device_attach *a UNUSED,
	const struct link_ends *ends UNUSED, struct err *err)
{
	return leave_sandbox(ctx, d, err);
}

/* Whether the sandbox has ended the manager cannot tell: a queue may be used without a lease. */
int rxqueue_reclaim(void *ctx, struct manager_device *d, struct err *err)
{
	return rxqueue_check_not_leased(ctx, d, err) < 0 || leave_sandbox(ctx, d, err) < 0 ? -1 : 1;
}
