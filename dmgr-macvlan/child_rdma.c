/* SPDX-License-Identifier: Apache-2.0 */
/*
 * All children of a parent share its RDMA device, which stays on the host. The kernel adds a GID for each address of a link on
 * top of the device's own, in any namespace (drivers/infiniband/core/roce_gid_mgmt.c), and removes it with the address. So
 * nothing is changed here, and nothing has to be restored.
 */
#include "dmgr-macvlan/child_rdma.h"

#include "common/manager/checks/device_files.h"
#include "common/netdev/adapter/rdma.h"
#include "common/netdev/sysfs/sysfs.h"

[[nodiscard]] static int check_shared(
	struct nl *nl, const struct child_state *s, struct err *err)
{
	bool is_exclusive;

	if (rdma_is_exclusive(nl, &is_exclusive, err) < 0)
		return -1;
	if (!is_exclusive)
		return 0;
	return err_set(err, ERR_INVALID,
		"the kernel's mode of RDMA is exclusive, in which a device belongs to one network namespace, so the children of %s cannot share it: load ib_core with netns_mode=1, or use VFs",
		s->parent);
}

/* The adapter's own device, or else one in software on the parent. */
[[nodiscard]] static int find_device(
	struct macvlan *m, struct nl *nl, struct child_state *s, struct err *err)
{
	cleanup_link_info struct link_info parent = {};
	struct parent_rdma below;
	struct rdma_device device;
	int rc = 1;

	if (parent_open(m, s, &parent, err) < 0)
		return -1;
	parent_read_rdma(m, &parent, &below);
	if (below.count > 1)
		return err_set(err, ERR_INVALID,
			"the adapters below parent %s have %u RDMA devices, and a child can have one: make one adapter the parent",
			s->parent, below.count);
	if (below.count)
		rc = rdma_find_by_name(nl, below.name, &device, err);
	else if (*below.addr)
		rc = rdma_find_by_link(nl, parent.name, &device, err);
	if (rc > 0)
		return err_set(err, ERR_INVALID, "parent %s has no RDMA device: %s", s->parent,
			*below.addr ? "load the adapter's RDMA module"
				    : "it is on no PCI adapter");
	if (rc < 0 || check_rdma_name(device.name, err) < 0)
		return -1;
	str_replace(&s->rdma, device.name);
	str_replace(&s->rdma_function, below.addr);
	return 0;
}

/* The parent's driver would have to start anew for one, which is the administrator's decision. */
char *child_rdma_note(const struct macvlan *m, const struct child_state *s)
{
	cleanup_free char *path = NULL;
	char guid[sizeof("0000:0000:0000:0000\n")];
	struct err none;

	if (!s->rdma || !s->rdma_function)
		return NULL;
	path = xasprintf(PCI_DEVICES "/%s/infiniband/%s/node_guid", s->rdma_function, s->rdma);
	if (sysfs_read_text(m->sys_fd, path, guid, sizeof(guid), &none) < 0 ||
		!rdma_guid_is_invalid(guid))
		return NULL;
	return xasprintf(
		"the RDMA device of parent %s has no GUID, so rdma_cm cannot connect: set a MAC address at the VF's port, and bind its driver anew",
		s->parent);
}

int child_rdma_choose(struct macvlan *m, struct manager_device *d, struct err *err)
{
	const struct child_state *s = d->state;
	cleanup_nl struct nl nl = {};

	if (!d->alloc->config || !d->alloc->config->rdma.v)
		return 0;
	if (nl_init_rdma(&nl, -1, err) < 0 || check_shared(&nl, d->state, err) < 0 ||
		find_device(m, &nl, d->state, err) < 0 ||
		device_files_check_rdma(m->sys_fd, d->alloc, s->rdma_function, s->rdma, err) <
			0)
		return err_wrap(err, "rdma");
	d->note = child_rdma_note(m, d->state);
	return 0;
}

/* Below sysfs. The caller frees it. */
static char *device_path(const struct macvlan *m, const struct child_state *s)
{
	cleanup_free char *own =
		xasprintf(PCI_DEVICES "/%s/infiniband/%s", s->rdma_function, s->rdma);

	return sysfs_has(m->sys_fd, own) ? take_ptr(own)
					 : xasprintf(RDMA_SOFT_DEVICES "/%s", s->rdma);
}

int macvlan_open_rdma(void *ctx, const struct manager_device *d, struct err *err)
{
	const struct macvlan *m = ctx;
	const struct child_state *s = d->state;
	cleanup_free char *path = s->rdma && s->rdma_function ? device_path(m, s) : NULL;

	return path ? sysfs_open_dir(m->sys_fd, path, err)
		    : err_set(err, ERR_INVALID, "the claim has no RDMA device");
}

static struct rec_int find_gid(
	const struct macvlan *m, const struct child_state *s, const struct strlist *addresses)
{
	cleanup_free char *path = device_path(m, s);
	const int index = rdma_await_gid(m->sys_fd, path, addresses);

	return (struct rec_int){MAX(index, 0), index >= 0};
}

/* The device may have got another name since the setup. */
int macvlan_rdma(void *ctx, struct manager_device *d, const struct device_rdma *request,
	struct nl *pod, int pod_netns_fd UNUSED, struct device *ret, struct err *err)
{
	struct child_state *s = d->state;
	struct rdma_device device;
	int rc;

	if (child_rdma_choose(ctx, d, err) < 0)
		return -1;
	if (!s->rdma)
		return err_set(err, ERR_INVALID, "the claim has no RDMA device");
	rc = rdma_find_by_name(pod, s->rdma, &device, err);
	if (rc != 0)
		return rc < 0 ? -1
			      : err_set(err, ERR_BUSY, "the pod does not see device %s",
					s->rdma);
	if (str_equal(device.protocol, "roce")) {
		s->gid_index = find_gid(ctx, s, &request->addresses);
		if (!s->gid_index.set && request->addresses.n > 0)
			LOG(WARN, FIELDS(F("device", d->name), F("claim", d->alloc->claim_uid)),
				"RDMA device %s shows no GID for %s: its table may be full",
				s->rdma, request->addresses.v[0]);
	}
	child_make_device(d->name, s, parent_find(ctx, s->parent), ret);
	return 0;
}
