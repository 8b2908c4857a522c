/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The counters that a physical function has for its virtual ones, for those whose link netclaim has not
 * attached: a function on vfio-pci, or one of Multus.
 *
 * The kernel reports all functions of an adapter at once, and drivers ask their firmware for each. So one
 * answer serves the functions that follow each other in a request.
 */
#include "dmgr-sriov/port/port_count.h"

#include <string.h>

#include "common/manager/checks/link_count.h"
#include "dmgr-sriov/state/held.h"
#include "dmgr-sriov/state/state.h"

struct counted_port {
	char pf_name[IFNAMSIZ]; /* "": none was read */
	struct vf_stats_list stats;
};

/* Returns 1 if the device is no prepared virtual function. */
[[nodiscard]] static int find_function(
	const struct sriov *s, const char *name, struct pci_vf *ret, struct err *err)
{
	struct vf_state state = {};
	int rc = 1;

	if (held_state_named(s, name, &state) && !vf_state_is_physical(&state))
		rc = pci_vf_read_again(s->sys_fd, state.addr, (unsigned)state.vf_id.v,
			state.pf_name, PCI_NAMES, ret, err);
	rec_fini(&rec_vf_state, &state);
	return rc;
}

[[nodiscard]] static int read_port(
	struct sriov *s, const struct pci_vf *vf, struct counted_port *port, struct err *err)
{
	if (!*vf->pf_name)
		return err_set(err, ERR_UNAVAILABLE,
			"physical function %s has no link on the host", vf->pf_addr);
	if (strcmp(port->pf_name, vf->pf_name) == 0)
		return 0;
	*port->pf_name = '\0';
	free(port->stats.v);
	if (nl_vf_count(&s->host.nl, vf->pf_name, &port->stats, err) < 0)
		return -1;
	(void)snprintf(port->pf_name, sizeof(port->pf_name), "%s", vf->pf_name);
	return 0;
}

/* For a driver that does not count, such as igb, the kernel reports zeros (rtnl_fill_vfinfo()). */
static void count_function(
	const struct counted_port *port, unsigned id, struct device_traffic *ret)
{
	static const struct rtnl_link_stats64 zeros;

	if (id >= port->stats.n || memcmp(&port->stats.v[id], &zeros, sizeof(zeros)) == 0)
		return;
	ret->counters = counters_of(&port->stats.v[id]);
	ret->counters->v[COUNTER_RX_ERRORS] = ret->counters->v[COUNTER_TX_ERRORS] =
		(struct rec_int){};
}

void sriov_count_ports(
	void *ctx, const struct device_count *request, struct device_traffic *ret)
{
	struct counted_port port = {};

	for (size_t i = 0; i < request->devices.n; i++) {
		const struct counted_device *device = &request->devices.v[i];
		struct pci_vf vf;
		struct err err;
		const int rc = device->link ? 1 : find_function(ctx, device->name, &vf, &err);

		if (rc < 0 || (rc == 0 && read_port(ctx, &vf, &port, &err) < 0))
			ret[i].problem = xstrdup(err.message);
		else if (rc == 0)
			count_function(&port, vf.id, &ret[i]);
	}
	free(port.stats.v);
}
