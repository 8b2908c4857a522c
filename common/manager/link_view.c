/* SPDX-License-Identifier: Apache-2.0 */
#include "common/manager/link_view.h"

#include "common/base/siphash.h"
#include "common/manager/routing/cluster_plan.h"

/* Takes the node's addresses from the manager's cache, and the parent's MTU from the kernel. */
static struct link_view read_view(
	struct manager *m, const struct manager_device *d, struct parent_mtu *ret_mtu)
{
	const struct device_config *config = d->alloc->config;
	struct link_view view = {};
	uint64_t hash = 0;

	if (m->ops->type->moves_link && config_has_routing(config)) {
		const uint64_t of_node = link_cluster_hash(&m->host->net, NULL);

		/* if the links have different views, the next wake must verify them even if the node has changed back */
		m->node_hash = m->routed.n == 0 || m->node_hash == of_node ? of_node : 0;
		strlist_add_once(&m->routed, d->name);
		hash = 1 + link_cluster_hash(&m->host->net, config);
	}
	*ret_mtu = (struct parent_mtu){};
	if (m->ops->view)
		hash += m->ops->view(m->ctx, d, ret_mtu);
	view.mtu = ret_mtu->now;
	view.hash = (struct rec_int){(int64_t)(hash & STORED_HASH_MASK), hash != 0};
	return view;
}

static bool takes_parents_mtu(const struct manager_device *d)
{
	return d->ops->takes_parents_mtu && d->ops->takes_parents_mtu(d);
}

static bool mtu_differs(const struct manager_device *d, struct rec_int a, struct rec_int b)
{
	const struct rec_int wanted = config_interface(d->alloc->config)->mtu;
	const int64_t most = wanted.set && !takes_parents_mtu(d) ? wanted.v : INT64_MAX;

	return a.set && b.set && MIN(a.v, most) != MIN(b.v, most);
}

struct link_view link_view_of_attach(struct manager *m, const struct manager_device *d)
{
	const struct link_view *before = d->alloc->view;
	const struct rec_int fitted =
		d->fitted_mtu.set || !before ? d->fitted_mtu : before->mtu;
	struct parent_mtu mtu;
	struct link_view view = read_view(m, d, &mtu);

	if (mtu_differs(d, view.mtu, fitted)) {
		view.mtu = fitted;
		suspects_add(&m->host->suspects, d->name);
	}
	return view;
}

void link_view_compare(struct manager *m, const struct manager_device *d, struct strlist *to)
{
	const struct link_view before = d->alloc->view ? *d->alloc->view : (struct link_view){};
	struct parent_mtu mtu;
	const struct link_view now = read_view(m, d, &mtu);

	if (now.hash.v != before.hash.v)
		strlist_add_once(to, CHANGE_NODE);
	/* Even if the parent has its old MTU again, the kernel may have overwritten the link's meanwhile. */
	if (mtu_differs(d, mtu.now, before.mtu) || mtu_differs(d, mtu.lowest, before.mtu) ||
		(takes_parents_mtu(d) && mtu_differs(d, mtu.highest, before.mtu)))
		strlist_add_once(to, "interface.mtu");
}

/* If the node cannot be read, device.verify fails too, and statd repeats that. */
void link_view_wake(struct manager *m)
{
	struct node_net *net = &m->host->net;
	struct err err;

	node_net_wake(net);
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
