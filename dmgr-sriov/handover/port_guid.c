/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A new function of mlx5 has the GUID 0, with which librdmacm finds no device and InfiniBand has no address. It gets a GUID of
 * its own, which follows from its port and its PCI address.
 *
 *	InfiniBand: set the GUIDs at the port  ->  bind anew. They stay there after the claim.
 *	RoCE:       set a MAC address at the port, from which the adapter makes the node GUID
 *	            (mlx5_esw_set_vport_mac_locked())  ->  bind anew  ->  clear that address. The RDMA device keeps the GUID
 *	            until its driver starts again.
 *
 * Each call finds out from the kernel which steps are left.
 */
#include "dmgr-sriov/handover/port_guid.h"

#include <string.h>
#include <strings.h>

#include "common/base/log.h"
#include "common/base/siphash.h"
#include "common/netdev/adapter/rdma.h"
#include "common/netdev/sysfs/sysfs.h"
#include "dmgr-sriov/handover/driver.h"
#include "dmgr-sriov/port/port_access.h"

#define NO_GUID "00:00:00:00:00:00:00:00"

/* --- which GUID --------------------------------------------------------------------------- */

/* The address of an IPoIB link ends with the port GUID that its driver has started with (RFC 4391, 9.1.1). */
static const char *guid_of_link(const struct link_info *link)
{
	const size_t len = strlen(link->mac);

	return link->mac + len - MIN(len, strlen(NO_GUID));
}

static bool link_has(const struct target *t, const char *guid)
{
	return strcasecmp(guid_of_link(&t->link), guid) == 0;
}

static bool read_node_guid(const struct target *t, char out[static VF_GUID_SIZE])
{
	cleanup_free char *path = xasprintf(
		PCI_DEVICES "/%s/infiniband/%s/node_guid", t->state->addr, t->vf.around.rdma);
	struct err none;

	return *t->vf.around.rdma &&
	       sysfs_read_text(t->s->sys_fd, path, out, VF_GUID_SIZE, &none) == 0;
}

static bool rdma_device_lacks_guid(const struct target *t)
{
	char guid[VF_GUID_SIZE];

	return read_node_guid(t, guid) && rdma_guid_is_invalid(guid);
}

/* A driver that has started under an earlier claim has made the GUID from that claim's MAC address, which its pod may have
 * on another function by now. own: the function's own GUID. */
static bool roce_lacks_guid(const struct target *t, const char *own)
{
	char guid[VF_GUID_SIZE], mac[VF_MAC_SIZE];
	struct vf_port port;
	struct err none;

	if (!read_node_guid(t, guid))
		return false;
	if (rdma_guid_is_invalid(guid))
		return true;
	if (strlen(guid) != strlen("0000:00ff:fe00:0000") ||
		!str_has_prefix(guid + 7, "ff:fe") || !strchr("26ae", guid[1]))
		return false; /* it is of no locally administered address */
	(void)snprintf(mac, sizeof(mac), "%.2s:%.2s:%.2s:%.2s:%.2s:%.2s", guid, guid + 2,
		guid + 5, guid + 12, guid + 15, guid + 17);
	return !str_has_prefix(own, mac) &&
	       port_read(&t->s->host.nl, &t->vf, &port, &none) == 0 &&
	       strcasecmp(port.mac, mac) != 0;
}

/* The function's own GUID. It is locally administered, and no multicast address.
 * Subnet managers have these GUIDs in their partitions, so every release must compute the same. */
[[nodiscard]] static int derive(
	const struct target *t, char out[static VF_GUID_SIZE], struct err *err)
{
	static const uint8_t key[SIPHASH_KEY_SIZE];
	cleanup_link_info struct link_info pf = {};
	cleanup_free char *identity = NULL;
	cleanup_free char *in_bond =
		xasprintf(PCI_DEVICES "/%s/physfn/net/%s/bonding_slave/perm_hwaddr",
			t->state->addr, t->vf.pf_name);
	const size_t size = VF_GUID_SIZE;
	char permanent[sizeof(pf.mac)];
	struct err none;
	uint64_t hash;

	if (nl_link_get(&t->s->host.nl, t->vf.pf_name, &pf, err) < 0)
		return -1;
	if (sysfs_read_text(t->s->sys_fd, in_bond, permanent, sizeof(permanent), &none) == 0)
		memcpy(pf.mac, permanent, sizeof(permanent));
	identity = xasprintf("%s %s", guid_of_link(&pf), t->state->addr);
	hash = (siphash24(key, identity, strlen(identity)) & ~UINT64_C(1)) | 2;
	for (size_t at = 0; at + 3 <= size; at += 3, hash >>= 8)
		(void)snprintf(out + at, size - at, "%02x%s", (unsigned)(hash & 0xff),
			at + 6 <= size ? ":" : "");
	return 0;
}

static const char *guid_of_claim(const struct target *t)
{
	const struct device_config *config = t->d->alloc->config;

	return config && config->vf ? config->vf->guid : NULL;
}

/* --- before the claim --------------------------------------------------------------------- */

[[nodiscard]] static int record_infiniband(struct target *t, struct err *err)
{
	struct vf_port now = {};
	const int rc = port_read(&t->s->host.nl, &t->vf, &now, err);

	if (rc != 0)
		return !guid_of_claim(t) && (rc > 0 || port_is_not_shown(err)) ? 0 : -1;
	if (!*now.port_guid || !*now.node_guid)
		return !guid_of_claim(t)
			       ? 0
			       : err_set(err, ERR_INVALID,
					 "vf.guid: the adapter of link '%s' does not have this setting",
					 t->vf.pf_name);
	if (!guid_of_claim(t) && !rdma_guid_is_invalid(now.node_guid) &&
		!rdma_guid_is_invalid(now.port_guid) &&
		!rdma_guid_is_invalid(guid_of_link(&t->link)) && !rdma_device_lacks_guid(t))
		return 0;
	t->state->node_guid = xstrdup(now.node_guid);
	t->state->port_guid = xstrdup(now.port_guid);
	return 0;
}

/* Programs that exchange their GIDs themselves need no GUID, so a claim does not fail for the lack of one. */
static void warn_of_no_guid(const struct target *t, const char *why)
{
	free(t->d->note);
	t->d->note =
		xasprintf("its RDMA device has no GUID, so rdma_cm cannot connect: %s", why);
	LOG(WARN, FIELDS(F("device", t->d->name), F("claim", t->d->alloc->claim_uid)), "%s",
		t->d->note);
}

[[nodiscard]] static int record_roce(struct target *t, struct err *err)
{
	const struct device_config *config = t->d->alloc->config;
	char own[VF_GUID_SIZE] = "";
	struct vf_port now;
	struct err none;
	int rc;

	if (!config || !config->rdma.v)
		return 0;
	(void)derive(t, own, &none); /* without a port, its read fails below */
	if (!roce_lacks_guid(t, own))
		return 0;
	rc = port_read(&t->s->host.nl, &t->vf, &now, err);
	if (rc < 0 && !port_is_not_shown(err))
		return -1;
	if (rc != 0)
		warn_of_no_guid(t, err->message);
	else if (provisioner_has_ended(t->s->provisioner))
		warn_of_no_guid(
			t, "dmgr-sriov was started before rdma_ucm was loaded: restart it");
	else if (!*own)
		return err_set(err, none.kind, "%s", none.message);
	else
		t->state->node_guid = xstrdup(own);
	return 0;
}

int port_guid_record(struct target *t, struct err *err)
{
	const struct device_config *config = t->d->alloc->config;

	if (t->vf.is_infiniband && config && (config->vlan.set || config_mac(config)))
		return err_set(err, ERR_INVALID,
			"%s: function %s is of InfiniBand: set vf.guid, for which the subnet manager has the partitions",
			config->vlan.set ? "vlan" : "vf.mac", t->state->addr);
	if (guid_of_claim(t) && !t->vf.is_infiniband)
		return err_set(err, ERR_INVALID,
			"vf.guid: function %s is of Ethernet: set vf.mac", t->state->addr);
	if (t->state->node_guid || vf_state_is_physical(t->state))
		return 0;
	return t->vf.is_infiniband ? record_infiniband(t, err) : record_roce(t, err);
}

/* --- InfiniBand --------------------------------------------------------------------------- */

/* Writes this GUID, or with NULL those of the function itself: what it had before the claim, if that is valid. */
[[nodiscard]] static int write_guids(
	const struct target *t, const char *guid, struct vf_port *ret, struct err *err)
{
	const char *node = guid ? guid : t->state->node_guid;
	const char *port = guid ? guid : t->state->port_guid;
	char own[VF_GUID_SIZE];

	if (port_read(&t->s->host.nl, &t->vf, ret, err) != 0 || derive(t, own, err) < 0)
		return -1;
	node = rdma_guid_is_invalid(node) ? own : node;
	port = rdma_guid_is_invalid(port) ? own : port;
	if (strcasecmp(ret->node_guid, node) == 0 && strcasecmp(ret->port_guid, port) == 0)
		return 0;
	(void)snprintf(ret->node_guid, sizeof(ret->node_guid), "%s", node);
	(void)snprintf(ret->port_guid, sizeof(ret->port_guid), "%s", port);
	driver_forget(t); /* an earlier bind was for other GUIDs */
	return port_write(&t->s->host.nl, &t->vf, PORT_GUIDS, ret, err);
}

/* A function on vfio-pci learns them when it is opened. */
static bool has_kernel_driver(const struct target *t)
{
	return !t->state->bound && t->state->link;
}

[[nodiscard]] static int set_infiniband(struct target *t, struct err *err)
{
	struct vf_port port;
	int rc;

	if (write_guids(t, guid_of_claim(t), &port, err) < 0)
		return -1;
	if (!has_kernel_driver(t))
		return 0;
	if ((!link_has(t, port.port_guid) || rdma_device_lacks_guid(t)) &&
		(rc = driver_renew(t, err)) != 0)
		return rc;
	if (link_has(t, port.port_guid))
		return 0;
	driver_forget(t);
	return err_set(err, ERR_INVALID,
		"the adapter has accepted %s, and the link has the address %s", port.port_guid,
		t->link.mac);
}

[[nodiscard]] static int restore_infiniband(struct target *t, struct err *err)
{
	const char *guid = guid_of_claim(t);
	struct vf_port port;

	if (write_guids(t, NULL, &port, err) < 0)
		return -1;
	if (!has_kernel_driver(t) || !guid || strcasecmp(guid, port.port_guid) == 0 ||
		(target_has_link(t) && !link_has(t, guid)))
		return 0;
	return driver_renew(t, err);
}

/* --- RoCE --------------------------------------------------------------------------------- */

/* Sets the function's own MAC address at a port that has none, or clears it. Any other address has made a GUID already. */
[[nodiscard]] static int set_own_mac(const struct target *t, bool is_wanted, struct err *err)
{
	char own[VF_MAC_SIZE];
	struct vf_port port;

	if (port_read(&t->s->host.nl, &t->vf, &port, err) != 0)
		return -1;
	(void)snprintf(own, sizeof(own), "%.*s", VF_MAC_SIZE - 1, t->state->node_guid);
	if (strcasecmp(port.mac, is_wanted ? VF_NO_MAC : own) != 0)
		return 0;
	(void)snprintf(port.mac, sizeof(port.mac), "%s", is_wanted ? own : VF_NO_MAC);
	return port_write(&t->s->host.nl, &t->vf, PORT_MAC, &port, err);
}

[[nodiscard]] static int set_roce(struct target *t, struct err *err)
{
	int rc;

	if (!*t->vf.driver || roce_lacks_guid(t, t->state->node_guid)) {
		if (set_own_mac(t, true, err) < 0)
			return -1;
		if ((rc = driver_renew(t, err)) != 0)
			return rc;
	}
	if (!target_has_link(t))
		return target_waits_for(t, "the new link", err);
	if (rdma_device_lacks_guid(t))
		warn_of_no_guid(t, "its driver has not taken one from the port's MAC address");
	return 0;
}

/* --- both --------------------------------------------------------------------------------- */

/* sysfs shows the verbs device also if the RDMA device is in another namespace. */
static bool waits_for_rdma_device(const struct target *t)
{
	cleanup_free char *verbs =
		xasprintf(PCI_DEVICES "/%s/infiniband_verbs", t->state->addr);

	return t->state->rdma && !t->state->rdma->kind && !*t->vf.around.rdma &&
	       !sysfs_has(t->s->sys_fd, verbs);
}

int port_guid_set(struct target *t, struct err *err)
{
	int rc;

	if (!t->state->node_guid)
		return 0;
	rc = t->state->port_guid ? set_infiniband(t, err) : set_roce(t, err);
	if (rc == 0 && waits_for_rdma_device(t))
		rc = target_waits_for(t, "the new RDMA device", err);
	if (rc == 0 && !t->state->port_guid)
		rc = set_own_mac(t, false, err);
	if (rc < 0)
		return err_wrap(err, "setting the GUID of function %s", t->state->addr);
	if (rc > 0 || !has_kernel_driver(t))
		return rc;
	driver_forget(t);
	return target_mark(t, err);
}

int port_guid_restore(struct target *t, struct err *err)
{
	int rc;

	if (!t->state->node_guid)
		return 0;
	rc = t->state->port_guid ? restore_infiniband(t, err) : set_own_mac(t, false, err);
	return rc == 0 && has_kernel_driver(t) && !*t->vf.driver ? driver_renew(t, err) : rc;
}
