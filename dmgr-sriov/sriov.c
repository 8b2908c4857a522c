/* SPDX-License-Identifier: Apache-2.0 */
/* The manager as a process: its configuration, what it keeps open, its operations. */
#include "dmgr-sriov/sriov.h"

#include <string.h>
#include <unistd.h>

#include "common/manager/link_stand_in.h"
#include "common/netdev/links/link_reports.h"
#include "dmgr-sriov/handover/driver.h"
#include "dmgr-sriov/handover/function_rdma.h"
#include "dmgr-sriov/handover/handover.h"
#include "dmgr-sriov/handover/planned_settings.h"
#include "dmgr-sriov/handover/verify.h"
#include "dmgr-sriov/inventory/discover.h"
#include "dmgr-sriov/inventory/events.h"
#include "dmgr-sriov/inventory/scan.h"
#include "dmgr-sriov/inventory/seen.h"
#include "dmgr-sriov/pci/pci.h"
#include "dmgr-sriov/pci/uevent.h"
#include "dmgr-sriov/port/port_count.h"
#include "dmgr-sriov/port/port_watch.h"
#include "dmgr-sriov/sandbox.h"
#include "dmgr-sriov/state/state.h"

/* --- configuration ------------------------------------------------------------------------ */

static size_t len_without_slash(const char *path)
{
	size_t len = strlen(path);

	while (len > 1 && path[len - 1] == '/')
		len--;
	return len;
}

static bool is_same_path(const char *a, const char *b)
{
	const size_t len = len_without_slash(a);

	return len == len_without_slash(b) && memcmp(a, b, len) == 0;
}

/* A privileged process opens no path that another one names: it is only compared. */
[[nodiscard]] static int check_root(const struct sriov *s, const struct sriov_config *c, struct err *err)
{
	if (!c->sysfs_root || is_same_path(c->sysfs_root, s->sysfs_root))
		return 0;
	return err_set(err, ERR_INVALID,
		"sysBusPCIDevPath is %s, but dmgr-sriov reads %s: start it with "
		"--sysfs-root %s, or leave the field out",
		c->sysfs_root, s->sysfs_root, c->sysfs_root);
}

/* The child ends when nothing needs it, and only a privileged start can have another one. */
int sriov_configure(void *ctx, const void *config, struct err *err)
{
	const struct sriov_config *c = config;
	struct sriov *s = ctx;
	bool needs_child;

	if (check_root(s, c, err) < 0)
		return -1;
	needs_child = provisioner_has_ended(s->provisioner) &&
		      ((sriov_config_needs_child(c) && !sriov_config_needs_child(&s->config)) ||
			      (s->host.binds && !s->keeps_child));
	s->keeps_child |= s->host.binds;
	if (!rec_equal(manager_sriov.config, &s->config, config))
		provisioner_forget_removals(s->provisioner);
	rec_fini(manager_sriov.config, &s->config);
	rec_copy(manager_sriov.config, &s->config, config);
	return needs_child ? 1 : 0;
}

/* --- the process -------------------------------------------------------------------------- */

int sriov_open(void *ctx, const char *sysfs_root, struct err *err)
{
	struct sriov *s = ctx;

	(void)link_boot(); /* its file cannot be opened later */
	s->sysfs_root = sysfs_root;
	s->sys_fd = pci_open(sysfs_root, err);
	if (s->sys_fd < 0)
		return err_wrap(err, "--sysfs-root");
	s->provisioner = provisioner_start(s->sys_fd, &sriov_provision_privileges, err);
	if (!s->provisioner)
		return err_wrap(err, "starting the child that creates virtual functions");
	s->uevent_fd = uevent_open(err);
	if (manager_watch(&s->host, s->uevent_fd, err) < 0 || manager_watch(&s->host, provisioner_fd(s->provisioner), err) < 0)
		return -1;
	s->links_fd = link_reports_open(true, err);
	return manager_watch(&s->host, s->links_fd, err);
}

void sriov_close(struct sriov *s)
{
	rebinds_fini(&s->rebinds);
	provisioner_end(s->provisioner);
	rec_fini(manager_sriov.config, &s->config);
	port_watch_fini(s);
	scan_fini(s);
	strlist_fini(&s->proven_settings);
	close_fd(&s->links_fd);
	close_fd(&s->uevent_fd);
	close_fd(&s->sys_fd);
}

static int sysfs_of(void *ctx)
{
	const struct sriov *s = ctx;

	return s->sys_fd;
}

/* The name is read now, because it may have changed since the function was prepared. */
static bool uplink(void *ctx, const struct manager_device *d, char out[static IFNAMSIZ])
{
	const struct vf_state *state = d->state;
	const struct sriov *s = ctx;

	if (state->is_nic.v || vf_state_is_physical(state))
		return false;
	if (state->pf_addr && *state->pf_addr)
		return pci_look(s->sys_fd, state->pf_addr, out) == PCI_PF && *out;
	(void)snprintf(out, IFNAMSIZ, "%s", state->pf_name ? state->pf_name : "");
	return *out != '\0';
}

[[nodiscard]] static int restore_function(void *ctx, struct manager_device *d, struct device *ret, struct err *err)
{
	struct sriov *s = ctx;

	if (s->host.plans)
		planned_settings_add_proven(s, d);
	return sriov_restore(s, d, ret, err);
}

/* A veth shows nothing of the adapter's driver, and has another kind of address than InfiniBand. */
[[nodiscard]] static int stand_in(void *ctx, struct manager_device *d, const char *if_name, const struct link_ends *ends, struct err *err)
{
	const struct rec_int mtu = config_interface(d->alloc->config)->mtu;
	cleanup_link_info struct link_info link = {}, veth = {};
	const struct vf_state *state = d->state;
	struct sriov *s = ctx;

	if (s->host.plans && planned_settings_check(s, d, err) < 0)
		return -1;
	if (config_driver(d->alloc->config))
		return driver_try(s, d, err) < 0 ? -1 : 1;
	if (function_rdma_try(s, d, err) < 0)
		return -1;
	if (!state->kernel_if_name || nl_link_get(&s->host.nl, state->kernel_if_name, &link, err) < 0)
		link.numbers[LINK_MTU] = ETH_DATA_LEN; /* a pod has it */
	if (link.max_mtu && mtu.v > link.max_mtu)
		return err_set(err, ERR_INVALID, "interface.mtu: %d is more than the %u that the driver of %s allows", (int)mtu.v,
			link.max_mtu, link.name);
	if (d->alloc->device->infiniband.v)
		return 1;
	return link_stand_in_add(ends, if_name, link.numbers[LINK_MTU], &veth, err);
}

const struct manager_ops sriov_ops = {
	.type = &manager_sriov,
	.reads_sysfs = true,
	.uses_prepared = true,
	.open = sriov_open,
	.read_ahead = sriov_read_ahead,
	.configure = sriov_configure,
	.discover = sriov_discover,
	.woken = sriov_woken,
	.settle = sriov_settle,
	.state = &rec_vf_state,
	.check_state = vf_state_check,
	.restore = restore_function,
	.observe = sriov_observe,
	.setup = sriov_setup,
	.recover = sriov_recover,
	.free = sriov_free,
	.attach = sriov_attach,
	.stand_in = stand_in,
	.rdma = sriov_rdma,
	.open_rdma = function_rdma_open,
	.sysfs = sysfs_of,
	.detach = sriov_detach,
	.reclaim = sriov_reclaim,
	.verify = sriov_verify,
	.mend = sriov_mend,
	.leftover = sriov_leftover,
	.uplink = uplink,
	.count_ports = sriov_count_ports,
};
