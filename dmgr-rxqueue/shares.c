/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The operations for receive queues.
 *
 * Each configured interface is one device that several claims share. Its capacity is the number of queues
 * that are reserved: the last ones, because the kernel spreads traffic over the first. At least one queue
 * stays with the host. Each share of the device gets a queue of its own.
 *
 * Which share has which queue is in the state of the prepared devices, which statd keeps. The reservations
 * here are the same data; they are made anew from it after each connection to statd. A queue that the
 * kernel has leased to an interface of a pod is never given to another share, whatever is reserved.
 */
#include "dmgr-rxqueue/rxqueue.h"

#include <errno.h>
#include <string.h>
#include <sys/epoll.h>

#include "common/manager/device_list.h"
#include "common/manager/link_mark.h"
#include "common/netdev/link_reports.h"
#include "dmgr-rxqueue/channels.h"
#include "dmgr-rxqueue/lease.h"

#define DEFAULT_POD_IF_NAME "eth0" /* the interface that the pod's network has made */
#define VIRTUAL_QUEUE	    1 /* of an interface with one leased queue; 0 is its own */

/* --- reservations ------------------------------------------------------------------------- */

/* 0: the host has no such interface. */
static int index_of(struct rxqueue *r, const char *if_name)
{
	cleanup_link_info struct link_info link = {0};
	struct err none;

	return nl_link_get(&r->host.nl, if_name, &link, &none) == 0 ? link.ifindex : 0;
}

/* Whether the reservation is of this interface, which may have been renamed. Ports of a bond have the same MAC address. */
static bool is_of(struct rxqueue *r, const struct reservation *v, const struct rxqueue_state *s)
{
	int one, other;

	if (strcmp(v->if_name, s->if_name) == 0)
		return true;
	if (!v->mac || !s->mac || strcmp(v->mac, s->mac) != 0)
		return false;
	one = index_of(r, v->if_name);
	other = index_of(r, s->if_name);
	return !one || !other || one == other;
}

static struct reservation *find_share(
	struct rxqueue *r, const struct rxqueue_state *s, const char *share_id)
{
	for (size_t i = 0; i < r->reservations.n; i++) {
		struct reservation *v = &r->reservations.v[i];

		if (is_of(r, v, s) && strcmp(v->share_id, share_id) == 0)
			return v;
	}
	return NULL;
}

static const struct reservation *find_queue(
	struct rxqueue *r, const struct rxqueue_state *s, unsigned queue)
{
	for (size_t i = 0; i < r->reservations.n; i++) {
		const struct reservation *v = &r->reservations.v[i];

		if (is_of(r, v, s) && v->queue == queue)
			return v;
	}
	return NULL;
}

static int reserve(struct rxqueue *r, const struct rxqueue_state *s, unsigned queue,
	const char *share_id, struct err *err)
{
	const struct reservation *owner = find_queue(r, s, queue);

	if (owner && strcmp(owner->share_id, share_id) == 0)
		return 0;
	if (owner)
		return err_set(err, ERR_CONFLICT, "RX queue %s/%u is already reserved for share %s",
			s->if_name, queue, owner->share_id);
	r->reservations.v = xrealloc(
		r->reservations.v, r->reservations.n + 1, sizeof(*r->reservations.v));
	r->reservations.v[r->reservations.n++] = (struct reservation){
		.if_name = xstrdup(s->if_name),
		.share_id = xstrdup(share_id),
		.mac = xstrdup_opt(s->mac),
		.queue = queue};
	return 0;
}

static void release(struct rxqueue *r, struct reservation *v)
{
	free(v->if_name);
	free(v->share_id);
	free(v->mac);
	*v = r->reservations.v[--r->reservations.n];
}

/* --- configuration and inventory ---------------------------------------------------------- */

static int open_all(void *ctx, const char *sysfs_root, struct err *err)
{
	struct epoll_event readable = {.events = EPOLLIN};
	struct rxqueue *r = ctx;

	r->sys_fd = pci_open(sysfs_root, err);
	if (r->sys_fd < 0)
		return err_wrap(err, "--sysfs-root");
	r->links_fd = link_reports_open(false, err);
	if (r->links_fd < 0 || queues_open(&r->queues, err) < 0)
		return -1;
	r->channels_fd = channels_open(&r->queues.nl, err);
	if (r->channels_fd < 0)
		return -1;
	r->reports_fd = epoll_create1(EPOLL_CLOEXEC);
	if (r->reports_fd < 0 ||
		epoll_ctl(r->reports_fd, EPOLL_CTL_ADD, r->links_fd, &readable) < 0 ||
		epoll_ctl(r->reports_fd, EPOLL_CTL_ADD, r->channels_fd, &readable) < 0)
		return err_errno(err, errno, "watching for reports of the kernel");
	return 0;
}

/* statd restores all prepared devices next. */
static void forget(void *ctx)
{
	struct rxqueue *r = ctx;

	while (r->reservations.n > 0)
		release(r, &r->reservations.v[r->reservations.n - 1]);
}

static int configure(void *ctx, const void *config, struct err *err UNUSED)
{
	struct rxqueue *r = ctx;

	rec_fini(manager_rxqueue.config, &r->config);
	rec_copy(manager_rxqueue.config, &r->config, config);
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
	close_fd(&r->reports_fd);
	close_fd(&r->sys_fd);
}

static struct port *find_port(const struct rxqueue *r, int ifindex)
{
	for (size_t i = 0; i < r->ports.n; i++)
		if (r->ports.v[i].ifindex == ifindex)
			return &r->ports.v[i];
	return NULL;
}

/* As the attribute has it: one that comes and goes is none. */
static bool shows_carrier(const struct port *port, unsigned flags)
{
	return (flags & LINK_CARRIER) && !port->carrier.is_bad;
}

static void look_at_port(struct rxqueue *r, const struct link_info *link, struct port *ret)
{
	const struct port *before = find_port(r, link->ifindex);

	*ret = (struct port){.ifindex = link->ifindex, .has_carrier = link_has_carrier(link->flags)};
	memcpy(ret->name, link->name, sizeof(ret->name));
	if (before)
		ret->carrier = before->carrier;
	(void)damper_look(&ret->carrier, ret->has_carrier, now_ms());
	uplink_read(&r->host.nl, &r->queues.nl, link, &ret->nic.uplink);
	ret->nic.uplink.has_carrier = shows_carrier(ret, link->flags);
	pci_function_read(r->sys_fd, link->name, &ret->nic.function);
}

/* Shares are restored before the first inventory. */
const struct nic *rxqueue_nic(struct rxqueue *r, const char *if_name)
{
	cleanup_link_info struct link_info link = {0};
	struct port port;
	struct err none;

	for (size_t i = 0; i < r->ports.n; i++)
		if (strcmp(r->ports.v[i].name, if_name) == 0)
			return &r->ports.v[i].nic;
	if (nl_link_get(&r->host.nl, if_name, &link, &none) < 0)
		return NULL;
	look_at_port(r, &link, &port);
	r->ports.v = xrealloc(r->ports.v, r->ports.n + 1, sizeof(*r->ports.v));
	r->ports.v[r->ports.n] = port;
	return &r->ports.v[r->ports.n++].nic;
}

static int look(struct rxqueue *r, const struct rxqueue_iface *iface, struct port *ret_port,
	struct device *ret, struct err *err)
{
	cleanup_queue_list struct queue_list queues = {0};
	cleanup_link_info struct link_info link = {0};
	const unsigned count = (unsigned)iface->count.v;
	struct rxqueue_state state = {.if_name = link.name};

	if (nl_link_get(&r->host.nl, iface->if_name, &link, err) < 0)
		return -1;
	look_at_port(r, &link, ret_port);
	if (!link.up)
		return err_set(err, ERR_UNAVAILABLE, "is down: ip link set %s up", link.name);
	if (queues_list(&r->queues, link.ifindex, &queues, err) < 0)
		return -1;
	if (queues.n <= count)
		return err_set(err, ERR_UNAVAILABLE,
			"has %u active receive queues, and %u are to be reserved: at least one must stay with the host",
			queues.n, count);
	state.mac = *link.mac ? link.mac : NULL;
	state.mtu = (struct rec_int){link.numbers[LINK_MTU], true};
	state.n_queues = (struct rec_int){queues.n, true};
	state.reserved = json_array();
	for (unsigned i = 1; i <= count; i++)
		(void)json_array_append_new(state.reserved, json_integer(queues.n - i));
	rxqueue_make_device(&state, &ret_port->nic, ret);
	if (ret_port->carrier.is_bad)
		device_add_fault(ret, FAULT_NO_CARRIER, "port %s has no carrier", link.name);
	json_decref(state.reserved);
	return 0;
}

static void watch_ports(const struct rxqueue *r)
{
	int *ifindexes = xcalloc(r->ports.n, sizeof(*ifindexes));

	for (size_t i = 0; i < r->ports.n; i++)
		ifindexes[i] = r->ports.v[i].ifindex;
	link_reports_watch(r->links_fd, ifindexes, r->ports.n);
	free(ifindexes);
}

/* Returns 1 if an interface is missing, because its appearance is not reported, or if it has had its carrier
 * again for a short time only. */
static int discover(void *ctx, struct device_list *ret, struct err *err UNUSED)
{
	struct rxqueue *r = ctx;
	const size_t n = r->config.ifaces.n;
	struct port *ports = xcalloc(n, sizeof(*ports));
	size_t n_ports = 0;
	bool again;

	ret->devices.v = xcalloc(n, sizeof(*ret->devices.v));
	for (size_t i = 0; i < n; i++) {
		const struct rxqueue_iface *iface = &r->config.ifaces.v[i];
		struct err why;

		if (look(r, iface, &ports[n_ports], &ret->devices.v[ret->devices.n], &why) == 0) {
			ret->devices.n++;
		} else {
			(void)err_wrap(&why, "RX queue interface %s", iface->if_name);
			manager_lack(&r->host, ret, LOG_WARN, why.message);
		}
		n_ports += ports[n_ports].ifindex > 0;
	}
	free(r->ports.v);
	r->ports.v = ports;
	r->ports.n = n_ports;
	watch_ports(r);
	again = n_ports < n;
	for (size_t i = 0; i < n_ports; i++)
		again |= ports[i].carrier.is_watched;
	return again ? 1 : 0;
}

static int watch(const void *ctx)
{
	const struct rxqueue *r = ctx;

	return r->reports_fd;
}

struct waking {
	struct rxqueue *r;
	bool is_changed;
};

/* A flapping carrier is reported each time; of anything else the state of the device may tell. */
static void on_report(void *ctx, const struct link_report *report)
{
	const bool has_carrier = link_has_carrier(report->flags);
	struct waking *w = ctx;
	struct port *port = find_port(w->r, report->ifindex);

	if (!port || port->has_carrier == has_carrier) {
		w->is_changed = true;
		return;
	}
	port->has_carrier = has_carrier;
	w->is_changed |= damper_event(&port->carrier, has_carrier, now_ms());
	w->is_changed |= port->nic.uplink.has_carrier != shows_carrier(port, report->flags);
}

static bool woken(void *ctx)
{
	struct waking w = {.r = ctx};

	w.is_changed = channels_drain(w.r->channels_fd);
	return !link_reports_drain(w.r->links_fd, on_report, &w) || w.is_changed;
}

/* --- shares ------------------------------------------------------------------------------- */

static int check_share(const struct manager_device *d, struct err *err)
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
static int choose(struct rxqueue *r, const struct rxqueue_state *s, const char *share_id,
	unsigned *ret, struct err *err)
{
	const struct reservation *own = find_share(r, s, share_id);
	cleanup_queue_list struct queue_list queues = {0};
	cleanup_link_info struct link_info link = {0};
	json_t *queue;
	size_t i;

	if (own) {
		*ret = own->queue;
		return 0;
	}
	if (nl_link_get(&r->host.nl, s->if_name, &link, err) < 0 ||
		queues_list(&r->queues, link.ifindex, &queues, err) < 0)
		return err_wrap(err, "RX queue interface %s", s->if_name);
	json_array_foreach(s->reserved, i, queue)
	{
		const json_int_t id = json_integer_value(queue);

		if (id < 0 || id >= queues.n || queues.leases[id].ifindex ||
			find_queue(r, s, (unsigned)id))
			continue;
		*ret = (unsigned)id;
		return 0;
	}
	return err_set(err, ERR_BUSY, "no reserved RX queue is available on %s", s->if_name);
}

static int prepare(struct rxqueue *r, struct manager_device *d, unsigned queue, struct device *ret,
	struct err *err)
{
	struct rxqueue_state s = *(const struct rxqueue_state *)d->state;

	if (reserve(r, &s, queue, d->alloc->share_id, err) < 0)
		return -1;
	s.prepared = (struct rec_bool){true, true};
	s.share_id = d->alloc->share_id;
	s.pod_if_name = (char *)(uintptr_t)pod_if_name(d);
	s.queue = (struct rec_int){queue, true};
	if (!s.virtual_queue.set) /* else it is that of its lease */
		s.virtual_queue = (struct rec_int){VIRTUAL_QUEUE, true};
	rxqueue_make_device(&s, rxqueue_nic(r, s.if_name), ret);
	return 0;
}

static int setup(void *ctx, struct manager_device *d, struct device *ret, struct err *err)
{
	unsigned queue;

	if (check_share(d, err) < 0 ||
		choose(ctx, d->state, d->alloc->share_id, &queue, err) < 0)
		return -1;
	return prepare(ctx, d, queue, ret, err);
}

/* The share keeps its queue: changes nothing in the kernel. */
static int recover(void *ctx, struct manager_device *d, struct device *ret, struct err *err)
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
	return prepare(ctx, d, (unsigned)s->queue.v, ret, err);
}

static int restore(void *ctx, struct manager_device *d, struct device *ret, struct err *err)
{
	const struct rxqueue_state *s = d->state;

	if (s->prepared.v)
		return recover(ctx, d, ret, err);
	rxqueue_make_device(s, rxqueue_nic(ctx, s->if_name), ret);
	return 0;
}

static int free_share(void *ctx, struct manager_device *d, struct err *err)
{
	const struct rxqueue_state *s = d->state;
	struct reservation *own;
	struct rxqueue *r = ctx;

	own = d->alloc->share_id ? find_share(r, s, d->alloc->share_id) : NULL;
	if (!own)
		return 0; /* freed before: another share may have leased the queue by now */
	if (s->prepared.v && rxqueue_check_not_leased(r, s, err) < 0)
		return -1;
	release(r, own);
	return 0;
}

const struct manager_ops rxqueue_ops = {
	.type = &manager_rxqueue,
	.reads_sysfs = true,
	.open = open_all,
	.configure = configure,
	.forget = forget,
	.discover = discover,
	.watch = watch,
	.woken = woken,
	.state = &rec_rxqueue_state,
	.check_state = rxqueue_check_state,
	.restore = restore,
	.setup = setup,
	.recover = recover,
	.free = free_share,
	.attach = rxqueue_attach,
	.detach = rxqueue_detach,
	.reclaim = rxqueue_reclaim,
};
