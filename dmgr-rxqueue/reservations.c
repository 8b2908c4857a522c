/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The state of a share has the name and the MAC address of its interface, and no index. The first lookup takes the link of
 * that name, or else the only link with that address. Later ones follow the index, and after its end wait for the name:
 * a link with the same address may be another port of a bond.
 */
#include "dmgr-rxqueue/reservations.h"

#include <string.h>

/* --- the interface ------------------------------------------------------------------------ */

/* VLAN interfaces and bridges have the address of their lower link, and one queue. */
static bool may_be_renamed(const void *reservation, const struct link_info *link)
{
	const struct reservation *v = reservation;

	return strcmp(link->mac, v->mac) == 0 && link->rx_queues > 1;
}

[[nodiscard]] static int find_by_mac(
	struct nl *nl, const struct reservation *v, struct link_info *ret, struct err *err)
{
	cleanup_link_list struct link_list links = {};

	if (v->mac && !v->is_followed &&
		nl_link_find_all(nl, may_be_renamed, v, &links, err) < 0)
		return -1;
	if (links.n != 1 || str_equal(links.v[0].kind, "bond") ||
		str_equal(links.v[0].kind, "team"))
		return err_set(err, ERR_NOT_FOUND, "its adapter %s does not exist", v->if_name);
	*ret = links.v[--links.n];
	return 0;
}

int reservation_find_link(
	struct rxqueue *r, struct reservation *v, struct link_info *ret, struct err *err)
{
	struct nl *nl = &r->host.nl;
	int rc = v->ifindex ? nl_link_get_by_index(nl, v->ifindex, ret, err) : -1;

	if (rc < 0 && (!v->ifindex || err->kind == ERR_NOT_FOUND))
		rc = nl_link_get(nl, v->if_name, ret, err);
	if (rc < 0 && err->kind == ERR_NOT_FOUND)
		rc = find_by_mac(nl, v, ret, err);
	if (rc < 0 && err->kind != ERR_NOT_FOUND)
		return -1;
	v->ifindex = rc == 0 ? ret->ifindex : 0;
	v->is_followed = true;
	return rc;
}

int share_find_link(struct rxqueue *r, const struct manager_device *d, struct link_info *ret,
	struct err *err)
{
	const struct rxqueue_state *s = d->state;
	struct reservation *own = reservation_of_share(r, d);
	struct reservation by_state = {.if_name = s->if_name, .mac = s->mac};

	return reservation_find_link(r, own ? own : &by_state, ret, err);
}

bool reservations_locate(struct rxqueue *r)
{
	bool has_all = true;

	for (size_t i = 0; i < r->reservations.n; i++) {
		cleanup_link_info struct link_info link = {};
		struct err err;

		if (reservation_find_link(r, &r->reservations.v[i], &link, &err) < 0)
			has_all &= err.kind == ERR_NOT_FOUND;
	}
	return has_all;
}

/* --- the list ----------------------------------------------------------------------------- */

/* Whether the queue is kept free on this link. A link that has taken the name is the same device to the scheduler, and one
 * with the address of a missing interface may be found in its place after a restart. */
static bool is_of(const struct reservation *v, const struct link_info *link)
{
	if (strcmp(v->if_name, link->name) == 0)
		return true;
	return v->ifindex ? v->ifindex == link->ifindex : str_equal(v->mac, link->mac);
}

struct reservation *reservation_of_share(struct rxqueue *r, const struct manager_device *d)
{
	const struct rxqueue_state *s = d->state;

	LIST_FOR_EACH (struct reservation, v, &r->reservations)
		if (str_equal(v->if_name, s->if_name) &&
			str_equal(v->share_id, d->alloc->share_id))
			return v;
	return NULL;
}

const struct reservation *reservation_of_queue(
	const struct rxqueue *r, const struct link_info *link, unsigned queue)
{
	const struct reservation *found = NULL;

	LIST_FOR_EACH (const struct reservation, v, &r->reservations)
		if (v->queue == queue && is_of(v, link) &&
			(!found || v->ifindex == link->ifindex))
			found = v;
	return found;
}

void reservations_of_link(
	const struct rxqueue *r, const struct link_info *link, struct queue_set *ret)
{
	for (size_t i = 0; i < r->reservations.n; i++)
		if (is_of(&r->reservations.v[i], link))
			queue_set_add(ret, r->reservations.v[i].queue);
}

static const struct reservation *find_rival(
	const struct rxqueue *r, const struct reservation *of)
{
	LIST_FOR_EACH (const struct reservation, v, &r->reservations) {
		const bool is_same_link = v->ifindex && v->ifindex == of->ifindex;

		if (v->queue == of->queue &&
			(is_same_link || str_equal(v->if_name, of->if_name)))
			return v;
	}
	return NULL;
}

struct reservation *reservation_add(
	struct rxqueue *r, const struct manager_device *d, unsigned queue, struct err *err)
{
	const struct rxqueue_state *s = d->state;
	struct reservation *own = reservation_of_share(r, d);
	struct reservation v = {.if_name = s->if_name, .mac = s->mac, .queue = queue};
	cleanup_link_info struct link_info link = {};
	const struct reservation *owner;
	struct err missing;

	if (own && own->queue == queue)
		return own;
	(void)reservation_find_link(r, &v, &link, &missing);
	owner = find_rival(r, &v);
	if (owner) {
		(void)err_set(err, ERR_CONFLICT,
			"RX queue %s/%u is already reserved for share %s", s->if_name, queue,
			owner->share_id);
		return NULL;
	}
	v.device = xstrdup(d->name);
	v.share_id = xstrdup(d->alloc->share_id);
	v.if_name = xstrdup(s->if_name);
	v.mac = xstrdup_opt(s->mac);
	v.has_netkit = config_queue(d->alloc->config)->netkit.v;
	LIST_ADD(&r->reservations, v);
	return &r->reservations.v[r->reservations.n - 1];
}

void reservation_drop(struct rxqueue *r, struct reservation *v)
{
	free(v->device);
	free(v->share_id);
	free(v->if_name);
	free(v->mac);
	*v = r->reservations.v[--r->reservations.n];
}
