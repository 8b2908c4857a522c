/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The kernel deletes a device in software in the background when its link changes the namespace (rxe_notify()). It is deleted
 * here before, so that the next one can have its name at once.
 *
 * The GIDs are read before the device moves, because the host's sysfs does not show it afterwards. The move keeps them.
 */
#include "dmgr-sriov/handover/function_rdma.h"

#include <errno.h>
#include <string.h>

#include "common/base/log.h"
#include "common/manager/checks/device_files.h"
#include "common/netdev/netlink/patience.h"
#include "common/netdev/adapter/rdma.h"
#include "common/netdev/adapter/rdma_files.h"
#include "common/netdev/sysfs/sysfs.h"
#include "dmgr-sriov/state/held.h"

static bool is_soft(const struct target *t)
{
	return t->state->rdma && t->state->rdma->kind;
}

/* --- before the claim --------------------------------------------------------------------- */

[[nodiscard]] static int find_soft(
	const struct target *t, struct nl *host, struct rdma_device *ret, struct err *err)
{
	cleanup_free char *path = NULL;
	const int rc = target_has_link(t) ? rdma_find_by_link(host, t->link.name, ret, err) : 1;

	if (rc != 0)
		return rc;
	path = xasprintf(RDMA_SOFT_DEVICES "/%s", ret->name);
	return sysfs_has(t->s->sys_fd, path) ? 0 : 1;
}

[[nodiscard]] static int find_device(
	const struct target *t, struct nl *host, struct rdma_device *ret, struct err *err)
{
	const int rc = *t->vf.around.rdma ? rdma_find_by_name(host, t->vf.around.rdma, ret, err)
					  : find_soft(t, host, ret, err);

	if (rc > 0)
		return err_set(err, ERR_INVALID,
			"rdma: function %s has no RDMA device on the host: load the adapter's RDMA module, or select devices with the attribute rdma; a VF with the driver iavf never has one",
			t->state->addr);
	if (rc < 0 || check_rdma_name(ret->name, err) < 0)
		return err_wrap(err, "rdma");
	return 0;
}

/* Its link or its RDMA device may be in a pod, on the way back, or about to be created anew. */
static bool is_away(const struct target *t)
{
	cleanup_free char *verbs =
		xasprintf(PCI_DEVICES "/%s/infiniband_verbs", t->state->addr);

	/* sysfs shows the verbs device of all namespaces */
	return held_by_claim(t->s, t->state->addr) ||
	       rebind_is_running(&t->s->rebinds, t->state->addr) || !target_has_link(t) ||
	       (!*t->vf.around.rdma && sysfs_has(t->s->sys_fd, verbs));
}

int function_rdma_try(struct sriov *s, struct manager_device *d, struct err *err)
{
	const struct device_config *config = d->alloc->config;
	cleanup_target struct target t = {};
	cleanup_nl struct nl host = {};
	struct rdma_device device;
	struct err none;

	if (!config || !config->rdma.v || target_open(s, d, &t, &none) < 0 || is_away(&t))
		return 0;
	if (nl_init_rdma(&host, -1, err) < 0)
		return err_wrap(err, "rdma");
	if (find_device(&t, &host, &device, err) < 0)
		return -1;
	return rdma_files_check(s->sys_fd, t.state->addr, device.name, config->umad.v, err);
}

int function_rdma_record(struct target *t, struct err *err)
{
	const struct device_config *config = t->d->alloc->config;
	const bool is_own = *t->vf.around.rdma;
	cleanup_nl struct nl host = {};
	struct rdma_device device;
	bool is_exclusive, is_first;

	if (!config || !config->rdma.v || t->state->rdma)
		return 0;
	if (nl_init_rdma(&host, -1, err) < 0 ||
		rdma_is_exclusive(&host, &is_exclusive, err) < 0)
		return err_wrap(err, "rdma");
	if (find_device(t, &host, &device, err) < 0)
		return -1;
	if (!is_own && t->d->alloc->by_cni.v)
		return err_set(err, ERR_INVALID,
			"rdma: %s is in software, and would end when Multus moves its link",
			device.name);
	is_first = is_exclusive && t->vf.is_infiniband;
	t->state->rdma = NEW(struct rdma_state, .name = xstrdup(device.name),
		.kind = is_own ? NULL
			       : xstrdup(str_equal(device.protocol, "iw") ? "siw" : "rxe"),
		.moves_first = {is_first, is_first});
	return 0;
}

/* The bind to vfio-pci removes the RDMA device. */
int function_rdma_check_files(const struct target *t, struct err *err)
{
	if (t->state->bound)
		return 0;
	return device_files_check_rdma(t->s->sys_fd, t->d->alloc, t->state->addr, NULL, err);
}

int function_rdma_keep_name(struct target *t, struct err *err)
{
	if (!t->state->rdma || is_soft(t) || !*t->vf.around.rdma)
		return 0;
	if (function_rdma_restore(t, err) < 0 || target_refresh(t, err) < 0 ||
		check_rdma_name(t->vf.around.rdma, err) < 0)
		return -1;
	str_replace(&t->state->rdma->name, t->vf.around.rdma);
	return 0;
}

/* --- a device in software ----------------------------------------------------------------- */

int function_rdma_before_move(const struct target *t, struct err *err)
{
	cleanup_nl struct nl host = {};
	struct rdma_device device;
	int rc;

	if (!is_soft(t))
		return 0;
	if (nl_init_rdma(&host, -1, err) < 0)
		return -1;
	rc = rdma_find_by_name(&host, t->state->rdma->name, &device, err);
	return rc == 0 ? rdma_delete(&host, device.index, err) : MIN(rc, 0);
}

/* ENFILE: one of this name is still being deleted. EEXIST: the link has one. */
[[nodiscard]] static int add_soft(
	const struct target *t, struct nl *nl, const char *if_name, struct err *err)
{
	const struct err passing = {.sys = EBUSY};
	struct patience patience = {};

	while (rdma_add(nl, t->state->rdma->name, t->state->rdma->kind, if_name, err) < 0) {
		if (err->sys == EEXIST)
			return 0;
		if (err->sys != ENFILE || !patience_waits(&patience, &passing))
			return -1;
	}
	return 0;
}

int function_rdma_after_move(struct target *t, struct err *err)
{
	cleanup_nl struct nl host = {};

	if (!is_soft(t))
		return 0;
	if (target_refresh(t, err) < 0)
		return -1;
	if (!target_has_link(t))
		return 0;
	return nl_init_rdma(&host, -1, err) < 0 ? -1 : add_soft(t, &host, t->link.name, err);
}

/* --- into the pod ------------------------------------------------------------------------- */

/* Below sysfs. The caller frees it. */
static char *device_path(const struct vf_state *state, const char *name)
{
	return state->rdma->kind
		       ? xasprintf(RDMA_SOFT_DEVICES "/%s", name)
		       : xasprintf(PCI_DEVICES "/%s/infiniband/%s", state->addr, name);
}

int function_rdma_open(void *ctx, const struct manager_device *d, struct err *err)
{
	const struct sriov *s = ctx;
	const struct vf_state *state = d->state;
	cleanup_free char *path = state->rdma ? device_path(state, state->rdma->name) : NULL;

	return path ? sysfs_open_dir(s->sys_fd, path, err)
		    : err_set(err, ERR_INVALID, "the claim has no RDMA device");
}

static struct rec_int find_gid(
	const struct target *t, const char *name, const struct strlist *addresses)
{
	cleanup_free char *path = device_path(t->state, name);
	const int index = rdma_await_gid(t->s->sys_fd, path, addresses);

	if (index < 0 && addresses->n > 0)
		LOG(WARN, FIELDS(F("device", t->d->name), F("claim", t->d->alloc->claim_uid)),
			"RDMA device %s shows no GID for %s: its table may be full", name,
			addresses->v[0]);
	return (struct rec_int){MAX(index, 0), index >= 0};
}

/* 1: it is not on the host. */
[[nodiscard]] static int find_on_host(const struct target *t, const struct device_rdma *request,
	struct nl *host, struct nl *pod, struct rdma_device *ret, struct err *err)
{
	if (!is_soft(t))
		return *t->vf.around.rdma ? rdma_find_by_name(host, t->vf.around.rdma, ret, err)
					  : 1;
	if (add_soft(t, pod, request->if_name, err) < 0)
		return -1;
	return rdma_find_by_name(host, t->state->rdma->name, ret, err);
}

[[nodiscard]] static int check_is_in_pod(
	const struct target *t, struct nl *pod, struct err *err)
{
	const struct rdma_state *rdma = t->state->rdma;
	struct rdma_device device;
	const int rc = rdma->index.set
			       ? rdma_find_by_index(pod, (uint32_t)rdma->index.v, &device, err)
			       : 1;

	if (rc <= 0)
		return rc;
	return err_set(err, ERR_BUSY,
		"device %s of function %s is neither on the host nor in the pod: it returns when its present namespace ends",
		rdma->name, t->state->addr);
}

/* A device in software gets its number only now. It does not stay if another pod can open it. */
[[nodiscard]] static int check_new_files(const struct target *t, struct err *err)
{
	struct err later;

	if (device_files_check_rdma(
		    t->s->sys_fd, t->d->alloc, t->state->addr, t->state->rdma->name, err) == 0)
		return 0;
	(void)function_rdma_before_move(t, &later);
	return -1;
}

/* The kernel has made the link of InfiniBand anew. */
[[nodiscard]] static int mark_new_link(struct target *t, struct err *err)
{
	if (!t->state->rdma->moves_first.v)
		return 0;
	return target_refresh(t, err) < 0 ? -1 : target_mark(t, err);
}

int function_rdma_give(struct target *t, const struct device_rdma *request, struct nl *pod,
	int pod_netns_fd, struct err *err)
{
	struct rdma_state *rdma = t->state->rdma;
	cleanup_nl struct nl host = {};
	struct rdma_device device;
	bool is_exclusive;
	int rc;

	if (!rdma)
		return err_set(err, ERR_INVALID, "the claim has no RDMA device");
	if (nl_init_rdma(&host, -1, err) < 0 ||
		rdma_is_exclusive(&host, &is_exclusive, err) < 0)
		return -1;
	rc = find_on_host(t, request, &host, pod, &device, err);
	if (rc != 0)
		return rc < 0 || check_is_in_pod(t, pod, err) < 0 ? -1 : mark_new_link(t, err);
	if (check_new_files(t, err) < 0)
		return -1;
	if (str_equal(device.protocol, "roce")) {
		const struct rec_int gid = find_gid(t, device.name, &request->addresses);

		rc = gid.set != rdma->gid_index.set || gid.v != rdma->gid_index.v;
		rdma->gid_index = gid;
	}
	if (!is_exclusive)
		return 0;
	if (rc || !rdma->index.set || rdma->index.v != device.index) {
		rdma->index = (struct rec_int){device.index, true};
		return target_waits_for(t, "the record of the RDMA device", err);
	}
	return rdma_move(&host, device.index, pod_netns_fd, err) < 0 ? -1
								     : mark_new_link(t, err);
}

/* --- after the claim ---------------------------------------------------------------------- */

int function_rdma_restore(struct target *t, struct err *err)
{
	cleanup_free char *verbs =
		xasprintf(PCI_DEVICES "/%s/infiniband_verbs", t->state->addr);
	const struct rdma_state *rdma = t->state->rdma;
	cleanup_nl struct nl host = {};
	struct rdma_device device;
	int rc;

	if (!rdma)
		return 0;
	if (is_soft(t))
		return function_rdma_after_move(t, err);
	/* sysfs shows the verbs device of all namespaces; without one the module has been removed */
	if (!*t->vf.around.rdma && sysfs_has(t->s->sys_fd, verbs))
		return err_set(err, ERR_BUSY,
			"RDMA device %s of function %s is in another network namespace, and returns when that ends",
			rdma->name, t->state->addr);
	if (!*t->vf.around.rdma || strcmp(t->vf.around.rdma, rdma->name) == 0)
		return 0;
	if (nl_init_rdma(&host, -1, err) < 0)
		return -1;
	rc = rdma_find_by_name(&host, t->vf.around.rdma, &device, err);
	if (rc == 0)
		rc = rdma_rename(&host, device.index, rdma->name, err);
	/* the kernel numbers devices as they come, so another function may have the name by now */
	return rc < 0 && err->sys != EEXIST ? -1 : 0;
}
