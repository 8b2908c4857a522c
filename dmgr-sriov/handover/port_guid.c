/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-sriov/handover/port_guid.h"

#include <string.h>
#include <strings.h>

#include "dmgr-sriov/handover/driver.h"
#include "dmgr-sriov/port/port_access.h"

static const char *wanted(const struct target *t)
{
	const struct device_config *config = t->d->alloc->config;

	return config && config->vf ? config->vf->guid : NULL;
}

/* The address of an IPoIB link ends with the port GUID that its driver has started with (RFC 4391, 9.1.1). */
static bool link_has(const struct target *t, const char *guid)
{
	const size_t len = strlen(t->link.mac);

	return len >= strlen(guid) && strcasecmp(t->link.mac + len - strlen(guid), guid) == 0;
}

int port_guid_record(struct target *t, struct err *err)
{
	const struct device_config *config = t->d->alloc->config;
	struct vf_port now;

	if (t->vf.is_infiniband && config && (config->vlan.set || config_mac(config)))
		return err_set(err, ERR_INVALID,
			"%s: function %s is of InfiniBand: set vf.guid, for which the subnet "
			"manager has the partitions",
			config->vlan.set ? "vlan" : "vf.mac", t->state->addr);
	if (!wanted(t) || t->state->port_guid)
		return 0;
	if (!t->vf.is_infiniband)
		return err_set(err, ERR_INVALID,
			"vf.guid: function %s is of Ethernet: set vf.mac", t->state->addr);
	if (port_read(&t->s->host.nl, &t->vf, &now, err) != 0)
		return -1;
	if (!*now.port_guid || !*now.node_guid)
		return err_set(err, ERR_INVALID,
			"vf.guid: the adapter of link '%s' does not have this setting",
			t->vf.pf_name);
	t->state->node_guid = xstrdup(now.node_guid);
	t->state->port_guid = xstrdup(now.port_guid);
	return 0;
}

static int write_guids(
	const struct target *t, const char *node_guid, const char *port_guid, struct err *err)
{
	struct vf_port now;

	if (port_read(&t->s->host.nl, &t->vf, &now, err) != 0)
		return -1;
	if (strcasecmp(now.node_guid, node_guid) == 0 &&
		strcasecmp(now.port_guid, port_guid) == 0)
		return 0;
	(void)snprintf(now.node_guid, sizeof(now.node_guid), "%s", node_guid);
	(void)snprintf(now.port_guid, sizeof(now.port_guid), "%s", port_guid);
	return port_write(&t->s->host.nl, &t->vf, PORT_GUIDS, &now, err);
}

/* A function on vfio-pci learns them when it is opened. */
static bool has_kernel_driver(const struct target *t)
{
	return !t->state->bound && t->state->link;
}

int port_guid_set(struct target *t, struct err *err)
{
	int rc;

	if (!t->state->port_guid || !wanted(t))
		return 0;
	if (write_guids(t, wanted(t), wanted(t), err) < 0)
		return -1;
	if (!has_kernel_driver(t))
		return 0;
	if (!link_has(t, wanted(t)) && (rc = driver_renew(t, err)) != 0)
		return rc;
	driver_forget(t);
	if (!link_has(t, wanted(t)))
		return err_set(err, ERR_INVALID,
			"vf.guid: the adapter has accepted %s, and the link has the address %s",
			wanted(t), t->link.mac);
	return target_mark(t, err);
}

int port_guid_restore(struct target *t, struct err *err)
{
	const struct vf_state *state = t->state;

	if (!state->port_guid || !state->node_guid || !wanted(t))
		return 0;
	if (write_guids(t, state->node_guid, state->port_guid, err) < 0)
		return -1;
	if (!has_kernel_driver(t) || strcasecmp(wanted(t), state->port_guid) == 0 ||
		(target_has_link(t) && !link_has(t, wanted(t))))
		return 0;
	return driver_renew(t, err);
}
