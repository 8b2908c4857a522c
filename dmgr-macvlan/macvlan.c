/* SPDX-License-Identifier: Apache-2.0 */
/* The manager as a process: its configuration, what it keeps open, its operations. */
#include "dmgr-macvlan/macvlan.h"

#include "common/netdev/link_reports.h"

static int open_all(void *ctx, const char *sysfs_root, struct err *err)
{
	struct macvlan *m = ctx;

	m->sys_fd = pci_open(sysfs_root, err);
	if (m->sys_fd < 0)
		return err_wrap(err, "--sysfs-root");
	m->links_fd = link_reports_open(false, err);
	return m->links_fd < 0 ? -1 : 0;
}

static int configure(void *ctx, const void *config, struct err *err)
{
	struct macvlan *m = ctx;

	if (macvlan_tidy(m, err) < 0)
		return -1;
	rec_fini(manager_macvlan.config, &m->config);
	rec_copy(manager_macvlan.config, &m->config, config);
	return 0;
}

static int watch(const void *ctx)
{
	const struct macvlan *m = ctx;

	return m->links_fd;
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
	free(m->children.v);
	free(m->parents.v);
	close_fd(&m->links_fd);
	close_fd(&m->sys_fd);
}

const struct manager_ops macvlan_ops = {
	.type = &manager_macvlan,
	.reads_sysfs = true,
	.open = open_all,
	.configure = configure,
	.forget = macvlan_forget,
	.discover = macvlan_discover,
	.watch = watch,
	.woken = macvlan_woken,
	.state = &rec_child_state,
	.check_state = child_state_check,
	.restore = macvlan_restore,
	.setup = macvlan_setup,
	.recover = macvlan_setup,
	.free = macvlan_free,
	.attach = macvlan_attach,
	.detach = macvlan_detach,
	.reclaim = macvlan_reclaim,
	.uplink = uplink,
};
