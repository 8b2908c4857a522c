/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The operations for receive queues.
 *
 * Each share of an interface's device gets a queue of its own. Which share has which is in the state of the prepared
 * devices, which statd keeps. A queue that the kernel has leased to an interface of a pod, or that gets other traffic, is
 * never given to a share, whatever is reserved.
 */
#include "dmgr-rxqueue/rxqueue.h"

#include <string.h>

#include "common/netdev/links/link_reports.h"
#include "common/record/json_member.h"
#include "dmgr-rxqueue/inventory.h"
#include "dmgr-rxqueue/lease.h"
#include "dmgr-rxqueue/reservations.h"
#include "dmgr-rxqueue/steering.h"
#include "dmgr-rxqueue/traffic.h"
#include "dmgr-rxqueue/verify.h"
#include "dmgr-rxqueue/zero_copy.h"

#define DEFAULT_POD_IF_NAME "eth0" /* the interface that the pod's network has made */
#define VIRTUAL_QUEUE	    1 /* of an interface with one leased queue; 0 is its own */

/* --- the process -------------------------------------------------------------------------- */

[[nodiscard]] static int open_all(void *ctx, const char *sysfs_root, struct err *err)
{
	struct rxqueue *r = ctx;

	r->sys_fd = pci_open(sysfs_root, err);
	if (r->sys_fd < 0)
		return err_wrap(err, "--sysfs-root");
	zero_copy_open(r);
	r->links_fd = link_reports_open(false, err);
	if (manager_watch(&r->host, r->links_fd, err) < 0 || queues_open(&r->queues, err) < 0)
		return -1;
	r->channels_fd = channels_open(&r->queues.nl, &r->ethtool, err);
	return manager_watch(&r->host, r->channels_fd, err);
}

/* statd restores all prepared devices next. */
static void forget(void *ctx)
{
	struct rxqueue *r = ctx;

	while (r->reservations.n > 0)
		reservation_drop(r, &r->reservations.v[r->reservations.n - 1]);
}

[[nodiscard]] static int configure(void *ctx, const void *config, struct err *err UNUSED)
{
	struct rxqueue *r = ctx;
	const struct rxqueue_config *given = config;

	rec_fini(manager_rxqueue.config, &r->config);
	if (given->enabled.v) /* else only its claims are left, and what is to be restored */
		rec_copy(manager_rxqueue.config, &r->config, given);
	return 0;
}

void rxqueue_fini(struct rxqueue *r)
{
	rec_fini(manager_rxqueue.config, &r->config);
	forget(r);
	free(r->reservations.v);
	free(r->ports.v);
	nl_fini(&r->queues.nl);
	close_fd(&r->links_fd);
	close_fd(&r->channels_fd);
	close_fd(&r->sys_fd);
	close_fd(&r->io_uring_fd);
}

/* --- shares ------------------------------------------------------------------------------- */

[[nodiscard]] static int check_share(const struct manager_device *d, struct err *err)
{
	const char *capacity = strmap_get(&d->alloc->consumed_capacity, RXQUEUE_CAPACITY);

	if (!d->alloc->share_id || !*d->alloc->share_id)
		return err_set(err, ERR_INVALID, "invalid RX queue allocation: share ID is required");
	if (!capacity)
		return err_set(err, ERR_INVALID,
			"invalid RX queue allocation: consumed " RXQUEUE_CAPACITY " capacity is required");
	if (strcmp(capacity, "1") != 0)
		return err_set(err, ERR_INVALID,
			"invalid RX queue allocation: must consume exactly one RX queue, got %s", capacity);
	return 0;
}

static const char *pod_if_name(const struct manager_device *d)
{
	const struct device_config *config = d->alloc->config;

	return config && config->pod_if_name ? config->pod_if_name : DEFAULT_POD_IF_NAME;
}

/* The share's queue, or the first that is free. */
[[nodiscard]] static int choose(struct rxqueue *r, const struct manager_device *d, const struct link_info *link,
	unsigned *ret, struct err *err)
{
	const struct reservation *own = reservation_of_share(r, d);
	const struct rxqueue_state *s = d->state;
	cleanup_queue_list struct queue_list queues = {};
	cleanup_traffic struct traffic traffic = {};
	struct err why = ERR_INIT;

	if (own) {
		*ret = own->queue;
		return 0;
	}
	if (queues_list(&r->queues, link->ifindex, &queues, err) < 0 ||
		traffic_read(&r->host.nl, link->name, &traffic, err) < 0)
		return err_wrap(err, "RX queue interface %s", s->if_name);
	JSON_FOR_EACH (queue, s->reserved) {
		const json_int_t id = json_integer_value(queue);

		if (id < 0 || id >= queues.n || queues.leases[id].ifindex ||
			reservation_of_queue(r, link, (unsigned)id) ||
			traffic_check(&traffic, (unsigned)id, NULL, &why) < 0)
			continue;
		*ret = (unsigned)id;
		return 0;
	}
	r->host.is_changed |= why.kind != ERR_NONE;
	return err_set(err, ERR_BUSY, "no reserved RX queue is available on %s%s%s", s->if_name,
		why.kind != ERR_NONE ? ": one is free, but " : "", why.message);
}

[[nodiscard]] static int prepare(struct rxqueue *r, struct manager_device *d, unsigned queue, struct device *ret,
	struct err *err)
{
	struct rxqueue_state s = *(const struct rxqueue_state *)d->state;
	struct reservation *own = reservation_add(r, d, queue, err);

	if (!own)
		return -1;
	if (own->flows.n == 0)
		own->flows = steering_flows(d);
	s.prepared = (struct rec_bool){true, true};
	s.share_id = d->alloc->share_id;
	s.pod_if_name = (char *)(uintptr_t)pod_if_name(d);
	s.queue = (struct rec_int){queue, true};
	if (!s.virtual_queue.set) /* else it is that of its lease */
		s.virtual_queue = (struct rec_int){VIRTUAL_QUEUE, true};
	rxqueue_make_device(&s, inventory_nic(r, d), ret);
	return 0;
}

[[nodiscard]] static int check_zero_copy(struct rxqueue *r, const struct manager_device *d,
	const struct link_info *link, struct err *err)
{
	if (!config_queue(d->alloc->config)->require_zero_copy.v || zero_copy_check(r, link, NULL, err) == 0)
		return 0;
	return err_wrap(err, "rxQueue.requireZeroCopy");
}

/* Whether the kernel has netkit, and whether the driver leases queues, only the attach can find out. */
[[nodiscard]] static int check_netkit(const struct rxqueue *r, const struct manager_device *d, struct err *err)
{
	if (!config_queue(d->alloc->config)->netkit.v || r->queues.can_lease)
		return 0;
	return err_set(err, ERR_INVALID, "rxQueue.netkit: " NO_LEASES);
}

[[nodiscard]] static int setup(void *ctx, struct manager_device *d, struct device *ret, struct err *err)
{
	cleanup_link_info struct link_info link = {};
	unsigned queue = 0;

	if (check_share(d, err) < 0 || check_netkit(ctx, d, err) < 0 || share_find_link(ctx, d, &link, err) < 0 ||
		steering_check(d, link.name, err) < 0 || check_zero_copy(ctx, d, &link, err) < 0 ||
		choose(ctx, d, &link, &queue, err) < 0)
		return -1;
	return prepare(ctx, d, queue, ret, err);
}

/* The share keeps its queue: changes nothing in the kernel. */
[[nodiscard]] static int recover(void *ctx, struct manager_device *d, struct device *ret, struct err *err)
{
	const struct rxqueue_state *s = d->state;

	if (!s->prepared.v)
		return setup(ctx, d, ret, err);
	if (check_share(d, err) < 0)
		return -1;
	if (strcmp(s->share_id, d->alloc->share_id) != 0)
		return err_set(err, ERR_INVALID, "invalid RX queue allocation: the queue belongs to share %s",
			s->share_id);
	if (strcmp(s->pod_if_name, pod_if_name(d)) != 0)
		return err_set(err, ERR_INVALID, "invalid RX queue allocation: the queue is for interface %s",
			s->pod_if_name);
	/* after a boot it may be outside the configured ones, and in RSS; or its adapter is missing */
	d->host->is_changed = true;
	return prepare(ctx, d, (unsigned)s->queue.v, ret, err);
}

[[nodiscard]] static int restore(void *ctx, struct manager_device *d, struct device *ret, struct err *err)
{
	const struct rxqueue_state *s = d->state;

	if (s->prepared.v)
		return recover(ctx, d, ret, err);
	rxqueue_make_device(s, inventory_nic(ctx, d), ret);
	return 0;
}

[[nodiscard]] static int free_share(void *ctx, struct manager_device *d, struct err *err)
{
	const struct rxqueue_state *s = d->state;
	struct reservation *own = reservation_of_share(ctx, d);
	struct rxqueue *r = ctx;

	if (!own)
		return 0; /* freed before: another share may have leased the queue by now */
	if (steering_remove(r, d, err) < 0 || (s->prepared.v && rxqueue_check_not_leased(r, d, err) < 0))
		return -1;
	reservation_drop(r, own);
	r->host.is_changed = true;
	return 0;
}

const struct manager_ops rxqueue_ops = {
	.type = &manager_rxqueue,
	.reads_sysfs = true,
	.open = open_all,
	.configure = configure,
	.forget = forget,
	.discover = inventory_discover,
	.woken = inventory_woken,
	.state = &rec_rxqueue_state,
	.check_state = rxqueue_check_state,
	.restore = restore,
	.setup = setup,
	.recover = recover,
	.free = free_share,
	.attach = rxqueue_attach,
	.detach = rxqueue_detach,
	.reclaim = rxqueue_reclaim,
	.verify = rxqueue_verify,
};
