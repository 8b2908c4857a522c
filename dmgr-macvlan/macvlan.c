/* SPDX-License-Identifier: Apache-2.0 */
/* The manager as a process: its configuration, what it keeps open, its operations. */
#include "dmgr-macvlan/macvlan.h"

#include "common/netdev/links/link_reports.h"
#include "dmgr-macvlan/child_rdma.h"
#include "dmgr-macvlan/host_access.h"
#include "dmgr-macvlan/parent_choice.h"
#include "dmgr-macvlan/vlan_link.h"

static int sysfs_of(void *ctx)
{
	const struct macvlan *m = ctx;

	return m->sys_fd;
}

[[nodiscard]] static int open_all(void *ctx, const char *sysfs_root, struct err *err)
{
	struct macvlan *m = ctx;

	m->sys_fd = pci_open(sysfs_root, err);
	if (m->sys_fd < 0)
		return err_wrap(err, "--sysfs-root");
	m->links_fd = link_reports_open(false, err);
	if (manager_watch(&m->host, m->links_fd, err) < 0 ||
		host_reports_open(&m->host_reports, err) < 0)
		return -1;
	return manager_watch(&m->host, m->host_reports.fd, err);
}

[[nodiscard]] static int configure(void *ctx, const void *config, struct err *err)
{
	struct macvlan *m = ctx;

	if (!m->host.plans && macvlan_tidy(m, err) < 0)
		return -1;
	m->choices.n = 0;
	rec_fini(manager_macvlan.config, &m->config);
	rec_copy(manager_macvlan.config, &m->config, config);
	LIST_FOR_EACH (struct child, c, &m->children) {
		const bool had_access = c->has_access;

		host_access_choose(m, c);
		if (c->has_access != had_access)
			child_suspect(m, c);
	}
	return 0;
}

static bool woken(void *ctx)
{
	struct macvlan *m = ctx;
	const bool is_changed = host_reports_drain(&m->host_reports, &m->host.nl);

	return macvlan_woken(m) || is_changed;
}

/* A port may have lost its bridge while no manager ran. */
[[nodiscard]] static int tidy(void *ctx, struct err *err)
{
	struct macvlan *m = ctx;

	LIST_FOR_EACH (struct child, c, &m->children)
		if (c->type == CHILD_BRIDGE)
			(void)child_guard_port(m, c);
	return host_access_tidy(ctx, err) < 0 ? -1 : vlan_links_tidy(ctx, err);
}

/* All links are watched while it looks, so that none can change unseen before its index is known. Links of the manager that
 * are no longer needed are deleted first: they would count as a use of the parent. */
[[nodiscard]] static int discover(void *ctx, struct device_list *ret, struct err *err)
{
	struct macvlan *m = ctx;
	struct err later;
	bool again;
	int rc;

	children_drop_former(m); /* statd's restore is over when discover() is called */
	if (m->config.ifaces.n)
		link_reports_watch_all(m->links_fd);
	children_follow_names(m);
	rc = parent_choices_update(m, ret, err);
	if (rc < 0)
		return -1;
	again = (!m->host.plans && host_access_converge(m, ret)) || rc > 0;
	if (!m->host.plans && vlan_links_tidy(m, &later) < 0) {
		manager_note(&m->host, ret, LOG_WARN, later.message);
		again = true;
	}
	rc = macvlan_discover(m, ret, err);
	return rc == 0 && again ? 1 : rc;
}

static bool uplink(void *ctx UNUSED, const struct manager_device *d, char out[static IFNAMSIZ])
{
	const struct child_state *s = d->state;

	(void)snprintf(out, IFNAMSIZ, "%s", s->parent);
	return true;
}

void macvlan_fini(struct macvlan *m)
{
	rec_fini(manager_macvlan.config, &m->config);
	macvlan_forget(m);
	children_drop_former(m);
	free(m->parents.v);
	free(m->choices.v);
	host_reports_fini(&m->host_reports);
	close_fd(&m->links_fd);
	close_fd(&m->sys_fd);
}

const struct manager_ops macvlan_ops = {
	.type = &manager_macvlan,
	.reads_sysfs = true,
	.open = open_all,
	.configure = configure,
	.forget = macvlan_forget,
	.discover = discover,
	.woken = woken,
	.state = &rec_child_state,
	.check_state = child_state_check,
	.restore = macvlan_restore,
	.setup = macvlan_setup,
	.recover = macvlan_setup,
	.free = macvlan_free,
	.tidy = tidy,
	.attach = macvlan_attach,
	.stand_in = macvlan_stand_in,
	.lan_probe = macvlan_lan_probe,
	.rdma = macvlan_rdma,
	.open_rdma = macvlan_open_rdma,
	.sysfs = sysfs_of,
	.detach = macvlan_detach,
	.reclaim = macvlan_reclaim,
	.verify = macvlan_verify,
	.view = macvlan_view,
	.takes_parents_mtu = macvlan_takes_parents_mtu,
	.uplink = uplink,
};
