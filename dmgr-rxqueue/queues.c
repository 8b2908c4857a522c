/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-rxqueue/queues.h"

#include <linux/genetlink.h>
#include <netlink/attr.h>
#include <netlink/msg.h>

#include "common/netdev/netlink/nl_generic.h"

/* include/uapi/linux/netdev.h, which Debian 12 does not have */
enum {
	NETDEV_CMD_QUEUE_GET = 10,
	NETDEV_CMD_QUEUE_CREATE = 16,
	NETDEV_A_QUEUE_ID = 1,
	NETDEV_A_QUEUE_IFINDEX = 2,
	NETDEV_A_QUEUE_TYPE = 3,
	NETDEV_A_QUEUE_LEASE = 8,
	NETDEV_A_LEASE_IFINDEX = 1,
	NETDEV_A_LEASE_QUEUE = 2,
	NETDEV_A_LEASE_NETNS_ID = 3,
	NETDEV_QUEUE_TYPE_RX = 0,
};

/* --- the family --------------------------------------------------------------------------- */

int queues_open(struct queues *q, struct err *err)
{
	return nl_init_generic(&q->nl, -1, err) < 0 ? -1 : queues_find_family(q, err);
}

int queues_find_family(struct queues *q, struct err *err)
{
	struct nl_family family;

	if (nl_generic_family(&q->nl, "netdev", &family, err) < 0)
		return err->kind == ERR_NOT_FOUND ? 0 : -1;
	if (!(family.commands >> NETDEV_CMD_QUEUE_GET & 1)) /* Linux 6.3 to 6.7 has the family, but not this command */
		return 0;
	q->family = family.id;
	q->can_lease = family.commands >> NETDEV_CMD_QUEUE_CREATE & 1;
	return 0;
}

/* --- queues ------------------------------------------------------------------------------- */

/* A lease that cannot be read is one all the same, of an interface that nobody has. */
static struct queue_lease read_lease(const struct nlattr *nest)
{
	uint32_t ifindex = UINT32_MAX, queue = 0, netns_id = UINT32_MAX;

	(void)nl_generic_u32(nl_find_in(nest, NETDEV_A_LEASE_IFINDEX), &ifindex);
	(void)nl_generic_u32(nl_find_in(nl_find_in(nest, NETDEV_A_LEASE_QUEUE), NETDEV_A_QUEUE_ID), &queue);
	(void)nl_generic_u32(nl_find_in(nest, NETDEV_A_LEASE_NETNS_ID), &netns_id);
	return (struct queue_lease){(int)ifindex, (int)netns_id, queue};
}

static int on_queue(struct nl_msg *msg, void *ctx)
{
	const struct nlattr *lease = nl_generic_find(msg, NETDEV_A_QUEUE_LEASE);
	struct queue_list *list = ctx;
	uint32_t id, type;

	if (!nl_generic_u32(nl_generic_find(msg, NETDEV_A_QUEUE_ID), &id) ||
		!nl_generic_u32(nl_generic_find(msg, NETDEV_A_QUEUE_TYPE), &type) || type != NETDEV_QUEUE_TYPE_RX ||
		id >= QUEUES_MAX)
		return NL_OK;
	if (lease)
		list->leases[id] = read_lease(lease);
	list->n = MAX(list->n, id + 1);
	return NL_OK;
}

int queues_list(struct queues *q, int ifindex, struct queue_list *ret, struct err *err)
{
	struct nl_msg *msg;
	int rc;

	if (!q->family)
		return err_set(err, ERR_UNAVAILABLE,
			"this kernel does not report the queues of an interface: Linux 6.8 or later is needed");
	msg = nl_generic_request(q->family, NLM_F_DUMP, NETDEV_CMD_QUEUE_GET);
	nl_put_u32(msg, NETDEV_A_QUEUE_IFINDEX, (uint32_t)ifindex);
	ret->leases = xcalloc(QUEUES_MAX, sizeof(*ret->leases));
	rc = nl_ask(&q->nl, msg, on_queue, ret, err);
	if (rc == -NLE_DUMP_INTR)
		return err_set(err, ERR_BUSY, "its queues change");
	return rc < 0 ? err_wrap(err, "reading its queues") : 0;
}

void queue_list_fini(struct queue_list *list)
{
	free(list->leases);
	*list = (struct queue_list){};
}

void queue_set_add(struct queue_set *set, unsigned queue)
{
	if (queue < QUEUES_MAX && !queue_set_has(set, queue)) {
		set->bits[queue / 8] |= (uint8_t)(1U << queue % 8);
		set->n++;
	}
}

bool queue_set_has(const struct queue_set *set, unsigned queue)
{
	return queue < QUEUES_MAX && set->bits[queue / 8] >> queue % 8 & 1;
}

/* --- leases ------------------------------------------------------------------------------- */

static int on_created(struct nl_msg *msg, void *ctx)
{
	struct queue_lease *lease = ctx;

	if (!nl_generic_u32(nl_generic_find(msg, NETDEV_A_QUEUE_ID), &lease->queue))
		lease->ifindex = 0;
	return NL_OK;
}

int queues_lease(const struct queues *q, struct nl *pod, int host_id, int ifindex, unsigned queue,
	struct queue_lease *lease, struct err *err)
{
	struct nl_msg *msg = nl_generic_request(q->family, 0, NETDEV_CMD_QUEUE_CREATE);
	struct nlattr *nest, *of_host;

	nl_put_u32(msg, NETDEV_A_QUEUE_IFINDEX, (uint32_t)lease->ifindex);
	nl_put_u32(msg, NETDEV_A_QUEUE_TYPE, NETDEV_QUEUE_TYPE_RX);
	nest = nl_nest(msg, NETDEV_A_QUEUE_LEASE);
	nl_put_u32(msg, NETDEV_A_LEASE_IFINDEX, (uint32_t)ifindex);
	of_host = nl_nest(msg, NETDEV_A_LEASE_QUEUE);
	nl_put_u32(msg, NETDEV_A_QUEUE_ID, queue);
	nl_put_u32(msg, NETDEV_A_QUEUE_TYPE, NETDEV_QUEUE_TYPE_RX);
	(void)nla_nest_end(msg, of_host);
	nl_put_u32(msg, NETDEV_A_LEASE_NETNS_ID, (uint32_t)host_id);
	(void)nla_nest_end(msg, nest);
	if (nl_ask(pod, msg, on_created, lease, err) < 0)
		return -1;
	if (!lease->ifindex)
		return err_set(err, ERR_INTERNAL, "the kernel does not say which queue it made");
	return 0;
}
