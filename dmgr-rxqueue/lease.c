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
 *
 * With rxQueue.netkit the manager creates the interface just before the lease, and a detach deletes it (netkit.c). Such a
 * claim gets the lease or fails.
 */
#include "dmgr-rxqueue/lease.h"

#include <errno.h>

#include "common/manager/link/link_setup.h"
#include "common/netdev/links/nl_netns.h"
#include "dmgr-rxqueue/inventory.h"
#include "dmgr-rxqueue/netkit.h"
#include "dmgr-rxqueue/reservations.h"
#include "dmgr-rxqueue/steering.h"
#include "dmgr-rxqueue/zero_copy.h"

/* --- what has leased the queue ------------------------------------------------------------ */

/* *ret: ifindex 0 if nothing has. */
[[nodiscard]] static int find_lease(struct rxqueue *r, const struct rxqueue_state *s,
	int ifindex, struct queue_lease *ret, struct err *err)
{
	cleanup_queue_list struct queue_list queues = {};

	if (queues_list(&r->queues, ifindex, &queues, err) < 0)
		return -1;
	*ret = s->queue.v < queues.n ? queues.leases[s->queue.v] : (struct queue_lease){};
	return 0;
}

int rxqueue_check_not_leased(struct rxqueue *r, const struct manager_device *d, struct err *err)
{
	const struct rxqueue_state *s = d->state;
	cleanup_link_info struct link_info link = {};
	struct queue_lease lease;

	if (share_find_link(r, d, &link, err) < 0 ||
		find_lease(r, s, link.ifindex, &lease, err) < 0)
		return err->kind == ERR_NOT_FOUND ? 0 : -1;
	if (lease.ifindex)
		return err_set(err, ERR_BUSY, "RX queue lease is still active: %s/%lld",
			link.name, (long long)s->queue.v);
	return 0;
}

/* Deletes the interface of a claim with rxQueue.netkit. If the adapter is gone, the device is looked up by name. */
[[nodiscard]] static int delete_netkit(struct rxqueue *r, const struct manager_device *d,
	const char *if_name, const struct link_ends *ends, struct err *err)
{
	const struct rxqueue_state *s = d->state;
	struct netkit_place at = {
		.host = ends->host, .netns_fd = ends->pod_netns_fd, .name = if_name};
	cleanup_link_info struct link_info adapter = {};
	cleanup_queue_list struct queue_list queues = {};
	int rc;

	if (nl_netns_number(ends->host, ends->pod_netns_fd, &at.netns_id, err) < 0)
		return -1;
	if ((share_find_link(r, d, &adapter, err) < 0 ||
		    queues_list(&r->queues, adapter.ifindex, &queues, err) < 0) &&
		err->kind != ERR_NOT_FOUND)
		return -1;
	if (queues.leases && s->queue.v < queues.n)
		at.lease = queues.leases[s->queue.v];
	rc = netkit_delete(&at, &queues, err);
	/* another claim of the pod may have lost its lease, and the kernel does not report that */
	r->host.is_changed |= rc > 0;
	return rc < 0 ? err_wrap(err, "deleting the netkit device %s", if_name) : 0;
}

/* --- attach ------------------------------------------------------------------------------- */

/* What leases, and from where. */
struct leasing {
	struct nl pod;
	int pod_id, host_id;        /* namespaces, each as the other numbers it */
	struct link_info interface; /* in the pod; ifindex 0: it has no such interface */
	struct link_info adapter;
	struct queue_lease lease;
	bool has_ended; /* the lease that this sandbox has had */
	bool is_in_place; /* statd has already set the sysctls, so the interface must not be created again now */
	bool has_made_netkit;
};

/* The socket in the pod is for generic netlink, so the host's looks into the pod. */
static void find_pod_interface(
	const struct link_ends *ends, const char *name, struct leasing *l)
{
	struct err missing;

	nl_look_into(ends->host, l->pod_id);
	(void)nl_link_get(ends->host, name, &l->interface, &missing);
	nl_look_back(ends->host);
}

static void describe_pod_interface(
	const struct link_ends *ends, const struct leasing *l, struct device_attach_result *ret)
{
	if (!l->interface.ifindex)
		return;
	nl_look_into(ends->host, l->pod_id);
	link_setup_read(ends->host, &l->interface, NULL, NULL, &ret->mac, &ret->addresses);
	nl_look_back(ends->host);
}

/* Fails while the adapter is down: the kernel then lists no leases, so a repeated attach would not find its own. */
[[nodiscard]] static int ensure_netkit(const struct rxqueue_state *s,
	const struct link_ends *ends, const char *name, struct leasing *l, struct err *err)
{
	const struct netkit_place at = {
		ends->host, ends->pod_netns_fd, l->pod_id, name, l->lease};
	int rc;

	if (!l->adapter.up)
		return err_set(err, ERR_UNAVAILABLE, "its adapter %s is down", l->adapter.name);
	if (l->is_in_place && !l->lease.ifindex)
		return err_set(
			err, ERR_UNAVAILABLE, "the interface was deleted during the attach");
	rc = netkit_ensure(&at, (unsigned)s->n_queues.v, &l->interface, err);
	l->has_made_netkit = rc > 0;
	return rc;
}

/* The kernel says so of a NIC without queue management, and of an interface that leases none, or no more. */
static bool cannot_lease(const struct err *err)
{
	return err->sys == EINVAL || err->sys == EOPNOTSUPP;
}

/* 1: the pod's interface has the queue already. 2: it cannot have one; err says why. */
[[nodiscard]] static int lease(struct rxqueue *r, const struct manager_device *d,
	const char *if_name, const struct link_ends *ends, struct leasing *l, struct err *err)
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
	if (config_queue(d->alloc->config)->netkit.v &&
		ensure_netkit(s, ends, if_name, l, err) < 0)
		return -1;
	if (!l->interface.ifindex) {
		(void)err_set(err, ERR_INVALID, "the pod has no interface %s", if_name);
		return 2;
	}
	if (l->lease.ifindex == l->interface.ifindex && l->lease.netns_id == l->pod_id)
		return 1;
	if (l->lease.ifindex)
		return err_set(err, ERR_BUSY, "another interface has still leased it");
	if (nl_init_generic(&l->pod, d->pod_socket, err) < 0 ||
		nl_netns_id(ends->host, ends->host_netns_fd, l->pod_id, &l->host_id, err) < 0)
		return -1;
	l->lease = (struct queue_lease){.ifindex = l->interface.ifindex};
	if (queues_lease(&r->queues, &l->pod, l->host_id, l->adapter.ifindex,
		    (unsigned)s->queue.v, &l->lease, err) == 0)
		return 0;
	return cannot_lease(err) ? 2 : -1;
}

/* As lease(), but 2 only if the claim allows that, and the pod has not had a lease. With 0 and 1 err may have a note. */
[[nodiscard]] static int lease_as_claimed(struct rxqueue *r, const struct manager_device *d,
	const char *if_name, const struct link_ends *ends, struct leasing *l, struct err *err)
{
	const struct device_config *config = d->alloc->config;
	const bool needs_lease = config_queue(config)->require_zero_copy.v ||
				 config_queue(config)->netkit.v ||
				 (config && config->require_lease.v);
	const struct rxqueue_state *s = d->state;
	const int rc = lease(r, d, if_name, ends, l, err);
	struct err missing;

	if (rc < 0 || rc == 2)
		(void)err_wrap(err, "leasing RX queue %s/%lld to %s", s->if_name,
			(long long)s->queue.v, if_name);
	else
		*err = (struct err)ERR_INIT;
	if (rc >= 0 && zero_copy_is_wanted(r, d, &l->adapter) &&
		zero_copy_check(r, &l->adapter, rc == 2 ? err->message : NULL, &missing) < 0)
		*err = missing;
	else if ((rc == 0 || rc == 1) && config_queue(config)->require_zero_copy.v)
		(void)zero_copy_check_pod(r, l->pod_id, err);
	return rc == 2 && (l->has_ended || needs_lease) ? -1 : rc;
}

[[nodiscard]] static int attach(struct rxqueue *r, const struct manager_device *d,
	const struct device_attach *a, const struct link_ends *ends, struct leasing *l,
	struct device_attach_result *ret, struct err *err)
{
	const struct rxqueue_state *s = d->state;
	struct reservation unknown = {}, *own = reservation_of_share(r, d);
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
	if (nl_netns_number(ends->host, ends->pod_netns_fd, &l->pod_id, err) < 0)
		return err_wrap(err, "leasing RX queue %s/%lld to %s", s->if_name,
			(long long)s->queue.v, a->if_name);
	if (!config_queue(d->alloc->config)->netkit.v)
		find_pod_interface(ends, a->if_name, l);
	if (steering_add(d, l->adapter.name, &own->flows, err) < 0)
		return -1;
	rc = lease_as_claimed(r, d, a->if_name, ends, l, err);
	if (rc < 0 && !a->may_be_there.v)
		(void)steering_remove(r, d, &ignored);
	if (rc < 0 && l->has_made_netkit)
		(void)delete_netkit(r, d, a->if_name, ends, &ignored);
	if (rc >= 0)
		describe_pod_interface(ends, l, ret);
	own->in_sandbox |= rc >= 0;
	own->is_leased |= rc == 0 || rc == 1;
	return rc;
}

/* Either may be missing. The note on steering comes first, because a long text is cut off. */
static char *join_notes(const char *of_steering, const struct err *of_lease)
{
	struct err both;

	if (of_lease->kind == ERR_NONE)
		return xstrdup_opt(of_steering);
	if (!of_steering)
		return xstrdup(of_lease->message);
	(void)err_set(&both, ERR_INVALID, "%s; %s", of_steering, of_lease->message);
	return xstrdup(both.message);
}

int rxqueue_attach(void *ctx, struct manager_device *d, const struct device_attach *a,
	const struct link_ends *ends, struct device_attach_result *ret, struct err *err)
{
	struct rxqueue_state *s = d->state;
	struct leasing l = {.is_in_place = !attach_enters(a)};
	const int rc = attach(ctx, d, a, ends, &l, ret, err);

	if (rc >= 0) {
		const char *of_steering = steering_note(d, l.adapter.name);

		ret->note = join_notes(of_steering, err);
		/* The queue is reserved without a lease, which this claim allows. */
		ret->is_note_harmless.v = ret->is_note_harmless.set =
			rc == 2 && !of_steering && !zero_copy_is_wanted(ctx, d, &l.adapter);
	}
	nl_fini(&l.pod);
	link_info_fini(&l.adapter);
	link_info_fini(&l.interface);
	/* the kernel reports no rules: the next inventory finds those that others have added */
	d->host->is_changed |= rc >= 0;
	if (rc < 0) {
		/* of the device itself, which can be made again */
		if (err->kind == ERR_NOT_FOUND)
			err->kind = ERR_UNAVAILABLE;
		return -1;
	}
	if (rc != 2)
		s->virtual_queue = (struct rec_int){l.lease.queue, true};
	ret->if_name = xstrdup(a->if_name);
	ret->was_there = (struct rec_bool){rc == 1, true};
	ret->device = xcalloc(1, sizeof(*ret->device));
	rxqueue_make_device(s, inventory_nic(ctx, d), ret->device);
	return 0;
}

/* --- the end of the sandbox --------------------------------------------------------------- */

[[nodiscard]] static int leave_sandbox(
	struct rxqueue *r, const struct manager_device *d, struct err *err)
{
	struct reservation *own = reservation_of_share(r, d);

	if (own)
		own->in_sandbox = own->is_leased = false;
	return steering_remove(r, d, err);
}

int rxqueue_detach(void *ctx, struct manager_device *d, const struct device_attach *a,
	const struct link_ends *ends, struct err *err)
{
	if (config_queue(d->alloc->config)->netkit.v &&
		delete_netkit(ctx, d, a->if_name, ends, err) < 0)
		return -1;
	return leave_sandbox(ctx, d, err);
}

/* Whether the sandbox has ended the manager cannot tell: a queue may be used without a lease. */
int rxqueue_reclaim(void *ctx, struct manager_device *d, struct err *err)
{
	return rxqueue_check_not_leased(ctx, d, err) < 0 || leave_sandbox(ctx, d, err) < 0 ? -1
											   : 1;
}
