/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each configured interface is one device that several claims share. Its capacity is the number of queues that are reserved:
 * the last ones, without those that the node's traffic still arrives on. At least one queue stays with the host.
 */
#include "dmgr-rxqueue/inventory.h"

#include "common/manager/inventory/device_list.h"
#include "common/netdev/links/link_reports.h"
#include "dmgr-rxqueue/dedication.h"
#include "dmgr-rxqueue/reservations.h"
#include "dmgr-rxqueue/rss.h"
#include "dmgr-rxqueue/split.h"
#include "dmgr-rxqueue/traffic.h"
#include "dmgr-rxqueue/verify.h"
#include "dmgr-rxqueue/zero_copy.h"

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
	const struct ethtool_link ethtool = rxqueue_ethtool(r, link->name);
	const struct port *before = find_port(r, link->ifindex);
	struct queue_set named = {};
	struct err ignored;
	const int can_steer = rules_are_on(&r->host.nl, link->name, &ignored);

	*ret = (struct port){
		.ifindex = link->ifindex, .has_carrier = link_has_carrier(link->flags)};
	if (before)
		ret->carrier = before->carrier;
	(void)damper_look(&ret->carrier, ret->has_carrier, now_ms());
	uplink_read(&r->host.nl, &r->queues.nl, link, &ret->nic.uplink);
	ret->nic.uplink.has_carrier = shows_carrier(ret, link->flags);
	pci_function_read(r->sys_fd, link->name, &ret->nic.function);
	ret->nic.can_lease = driver_leases(r, ret->nic.uplink.driver.name);
	ret->nic.can_steer = can_steer < 0 ? before && before->nic.can_steer : can_steer;
	ret->is_withheld = can_steer < 0;
	ret->nic.can_split = (before && before->nic.can_split) ||
			     (r->ethtool.id && split_is_supported(&ethtool, &ignored) > 0);
	ret->nic.is_split = headers_are_split(r, link);
	ret->nic.is_dedicated = rss_named(&r->host.nl, link->name, 0, &named, &ignored) > 0;
}

/* Shares are restored before the first inventory. */
const struct nic *inventory_nic(struct rxqueue *r, const struct manager_device *d)
{
	cleanup_link_info struct link_info link = {};
	const struct port *known;
	struct port port;
	struct err none;

	if (share_find_link(r, d, &link, &none) < 0)
		return NULL;
	known = find_port(r, link.ifindex);
	if (known)
		return &known->nic;
	look_at_port(r, &link, &port);
	LIST_ADD(&r->ports, port);
	return &r->ports.v[r->ports.n - 1].nic;
}

/* Adds the last queues to reserved. One that a claim has stays in the capacity, because the scheduler subtracts it. */
[[nodiscard]] static int choose_queues(struct rxqueue *r, struct port *port,
	const struct link_info *link, unsigned n, unsigned count, struct device_list *inventory,
	json_t *reserved, struct err *err)
{
	cleanup_traffic struct traffic traffic = {};
	struct err why;

	if (r->host.plans) { /* the real manager takes the node's traffic off these queues first */
		for (unsigned queue = n; queue-- > n - count;)
			(void)json_array_append_new(reserved, json_integer(queue));
		return 0;
	}
	if (traffic_read(&r->host.nl, link->name, &traffic, err) < 0)
		return -1;
	port->nic.is_dedicated = traffic.has_tables;
	if (!traffic.has_tables) {
		(void)err_set(&why, ERR_INVALID,
			"RX queue interface %s: its driver shows no RSS table, so the node's traffic may arrive on reserved queues",
			link->name);
		manager_note(&r->host, inventory, LOG_WARN, why.message);
	}
	for (unsigned queue = n; queue-- > 0;) {
		const struct reservation *owner = reservation_of_queue(r, link, queue);
		const bool is_reserved = queue >= n - count;

		if ((owner || is_reserved) && traffic_check(&traffic, queue,
						      owner ? &owner->flows : NULL, &why) < 0) {
			(void)err_wrap(&why, "RX queue %s/%u %s", link->name, queue,
				owner ? "of a claim is not dedicated" : "is not offered");
			manager_lack(&r->host, inventory, LOG_WARN,
				(struct lack_key){"queue-has-other-traffic", NULL, link->name},
				why.message);
			port->is_withheld = true;
			port->nic.is_dedicated &= !owner;
			if (!owner)
				continue;
		}
		if (is_reserved)
			(void)json_array_append_new(reserved, json_integer(queue));
	}
	return 0;
}

/* Adds its device to the inventory, unless no queue is left. */
[[nodiscard]] static int look(struct rxqueue *r, const struct rxqueue_iface *iface,
	struct port *ret_port, struct device_list *inventory, struct err *err)
{
	struct device *device = &inventory->devices.v[inventory->devices.n];
	cleanup_queue_list struct queue_list queues = {};
	cleanup_link_info struct link_info link = {};
	const unsigned count = (unsigned)iface->count.v;
	struct rxqueue_state state = {.if_name = link.name};
	int rc;

	if (nl_link_get(&r->host.nl, iface->if_name, &link, err) < 0)
		return -1;
	look_at_port(r, &link, ret_port);
	if (!r->ethtool.id)
		return err_set(err, ERR_UNAVAILABLE, NO_ETHTOOL);
	if (!link.up)
		return err_set(err, ERR_UNAVAILABLE,
			"is down: run 'ip link set %s up' on the node", link.name);
	if (queues_list(&r->queues, link.ifindex, &queues, err) < 0) {
		ret_port->is_withheld = r->queues.family;
		return -1;
	}
	if (queues.n <= count)
		return err_set(err, ERR_UNAVAILABLE,
			"has %u active receive queue%s, and %u %s to be reserved: at least one must stay with the host",
			queues.n, plural(queues.n), count, count == 1 ? "is" : "are");
	state.mac = *link.mac ? link.mac : NULL;
	state.mtu = (struct rec_int){link.numbers[LINK_MTU], true};
	state.n_queues = (struct rec_int){queues.n, true};
	state.reserved = json_array();
	rc = choose_queues(r, ret_port, &link, queues.n, count, inventory, state.reserved, err);
	ret_port->is_withheld |= rc < 0;
	if (json_array_size(state.reserved) > 0) {
		rxqueue_make_device(&state, &ret_port->nic, device);
		if (ret_port->carrier.is_bad)
			device_add_fault(device, FAULT_NO_CARRIER, "port %s %s", link.name,
				damper_carrier_text(&ret_port->carrier));
		inventory->devices.n++;
	}
	json_decref(state.reserved);
	return rc;
}

/* While an interface is missing, the reports of all links pass. */
static void watch_links(struct rxqueue *r)
{
	cleanup_free int *ifindexes =
		xcalloc(r->ports.n + r->reservations.n, sizeof(*ifindexes));
	size_t n = 0;

	r->lacks_link = r->ports.n < r->config.ifaces.n;
	for (size_t i = 0; i < r->ports.n; i++)
		ifindexes[n++] = r->ports.v[i].ifindex;
	for (size_t i = 0; i < r->reservations.n; i++) {
		ifindexes[n++] = r->reservations.v[i].ifindex;
		r->lacks_link |= !r->reservations.v[i].ifindex;
	}
	if (!r->lacks_link)
		link_reports_watch(r->links_fd, ifindexes, n);
}

/* Returns 1 if a read has failed or a queue gets other traffic, because the kernel reports no end of either; or if
 * an interface has had its carrier again for a short time only. */
int inventory_discover(void *ctx, struct device_list *ret, struct err *err UNUSED)
{
	struct rxqueue *r = ctx;
	const size_t n = r->config.ifaces.n;
	struct port *ports;
	size_t n_ports = 0;
	int converged;
	bool again;

	link_reports_watch_all(r->links_fd); /* so that no change after a read is missed */
	again = !reservations_locate(r);
	converged = r->host.plans ? 0 : dedication_converge(r, ret);
	if (converged == MANAGER_RECORD_FIRST)
		return converged;
	ports = xcalloc(n, sizeof(*ports));
	ret->devices.v = xcalloc(n, sizeof(*ret->devices.v));
	ARRAY_FOR_EACH (const struct rxqueue_iface, iface, r->config.ifaces.v, n) {
		struct err why;

		if (look(r, iface, &ports[n_ports], ret, &why) < 0) {
			(void)err_wrap(&why, "RX queue interface %s", iface->if_name);
			manager_lack(&r->host, ret, LOG_WARN,
				(struct lack_key){"unusable-adapter", iface->if_name, NULL},
				why.message);
		}
		n_ports += ports[n_ports].ifindex > 0;
	}
	free(r->ports.v);
	r->ports.v = ports;
	r->ports.n = n_ports;
	again |= verify_reservations(r) || converged;
	watch_links(r);
	for (size_t i = 0; i < n_ports; i++)
		again |= ports[i].carrier.is_watched || ports[i].is_withheld;
	return again ? 1 : 0;
}

struct waking {
	struct rxqueue *r;
	bool is_changed;
};

static bool has_reservation(const struct rxqueue *r, int ifindex)
{
	for (size_t i = 0; i < r->reservations.n; i++)
		if (r->reservations.v[i].ifindex == ifindex)
			return true;
	return false;
}

/* A flapping carrier is reported each time; of anything else the state of the device may tell. */
static void on_report(void *ctx, const struct link_report *report)
{
	const bool has_carrier = link_has_carrier(report->flags);
	struct waking *w = ctx;
	struct port *port = find_port(w->r, report->ifindex);

	if (!port) {
		w->is_changed |= has_reservation(w->r, report->ifindex) ||
				 (w->r->lacks_link && !report->is_gone);
		return;
	}
	if (port->has_carrier == has_carrier) {
		w->is_changed = true;
		return;
	}
	port->has_carrier = has_carrier;
	w->is_changed |= damper_event(&port->carrier, has_carrier, now_ms());
	w->is_changed |= port->nic.uplink.has_carrier != shows_carrier(port, report->flags);
}

bool inventory_woken(void *ctx)
{
	struct waking w = {.r = ctx};

	w.is_changed = channels_drain(w.r->channels_fd);
	return !link_reports_drain(w.r->links_fd, on_report, &w) || w.is_changed;
}
