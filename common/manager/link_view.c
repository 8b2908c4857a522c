/* SPDX-License-Identifier: Apache-2.0 */
#include "common/manager/link_view.h"

#include "common/base/siphash.h"
#include "common/manager/cluster_plan.h"
#include "common/netdev/node_addresses.h"

int link_view_read(struct manager *m, const struct manager_device *d, struct link_view *ret,
	struct err *err)
{
	const struct device_config *config = d->alloc->config;
	uint64_t hash = 0;

	*ret = (struct link_view){0};
	if (m->ops->type->moves_link && config_has_routing(config)) {
		if (node_net_update(&m->host->net, &m->host->nl, err) < 0)
			return -1;
		if (m->routed.n == 0)
			m->node_hash = link_cluster_hash(&m->host->net, NULL);
		strlist_add_once(&m->routed, d->name);
		hash = 1 + link_cluster_hash(&m->host->net, config);
	}
	if (m->ops->view)
		hash += m->ops->view(m->ctx, d, &ret->mtu);
	ret->hash = (struct rec_int){(int64_t)(hash & STORED_HASH_MASK), hash != 0};
	return 0;
}

int link_view_compare(
	struct manager *m, const struct manager_device *d, struct strlist *to, struct err *err)
{
	const struct link_view before =
		d->alloc->view ? *d->alloc->view : (struct link_view){0};
	const struct rec_int wanted = config_interface(d->alloc->config)->mtu;
	const int64_t most = wanted.set ? wanted.v : INT64_MAX;
	struct link_view now;

	if (link_view_read(m, d, &now, err) < 0)
		return -1;
	if (now.hash.v != before.hash.v)
		strlist_add_once(to, CHANGE_NODE);
	if (now.mtu.set && before.mtu.set && MIN(now.mtu.v, most) != MIN(before.mtu.v, most))
		strlist_add_once(to, "interface.mtu");
	return 0;
}

static void ignore_report(void *ctx UNUSED, const struct node_address *address UNUSED)
{
}

/* If the node cannot be read, device.verify fails too, and statd repeats that. */
void link_view_wake(struct manager *m)
{
	struct node_net *net = &m->host->net;
	struct err err;

	(void)node_addresses_drain(net->wake_fd, ignore_report, NULL);
	if (strlist_has_all(&m->host->suspects.due, &m->routed)) {
		m->node_hash = 0; /* all will be verified anyway, which reads the node */
		return;
	}
	if (node_net_update(net, &m->host->nl, &err) == 0 &&
		link_cluster_hash(net, NULL) == m->node_hash)
		return;
	m->node_hash = link_cluster_hash(net, NULL);
	for (size_t i = 0; i < m->routed.n; i++)
		suspects_add(&m->host->suspects, m->routed.v[i]);
}
