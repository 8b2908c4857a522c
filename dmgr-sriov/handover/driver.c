/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-sriov/handover/driver.h"

#include <errno.h>
#include <string.h>

#include "common/base/log.h"
#include "common/netdev/netlink/patience.h"
#include "common/netdev/sysfs/vfio.h"
#include "dmgr-sriov/handover/vfio_turn.h"

#define RENEW_WAIT_MS 5000 /* device.free has 10 s (common/wire/api.c) */

static bool is_on_vfio(const struct target *t)
{
	return strcmp(t->vf.driver, DRIVER_VFIO) == 0;
}

static const struct learnt *pool_of(const struct target *t)
{
	static const struct learnt none;
	const struct device_config *config = t->d->alloc->config;

	return config && config->learnt ? config->learnt : &none;
}

[[nodiscard]] static int waits_for_driver(const struct target *t, struct err *err)
{
	const bool is_for_guid = t->state->node_guid && !t->state->bound;

	return target_waits_for(
		t, is_for_guid ? "the new bind that sets the GUID" : "the driver", err);
}

int driver_check_settled(struct sriov *s, struct manager_device *d, struct err *err)
{
	const struct target t = {.state = d->state};

	if (vf_state_rebinds(t.state) && rebind_is_running(&s->rebinds, t.state->addr))
		return waits_for_driver(&t, err);
	return 0;
}

/* Reads the function again when it is done. */
[[nodiscard]] static int change(
	struct target *t, const char *driver, unsigned wait_ms, struct err *err)
{
	const int rc =
		rebind(&t->s->rebinds, t->s->provisioner, t->state->addr, driver, wait_ms, err);

	if (rc != 0)
		return rc < 0 ? -1 : waits_for_driver(t, err);
	if (target_refresh(t, err) < 0)
		return -1;
	if (*driver ? strcmp(t->vf.driver, driver) == 0 : *t->vf.driver)
		return 0;
	driver_forget(t);
	return err_set(err, ERR_INTERNAL,
		"driver %s has not taken function %s: the kernel's log has the reason",
		*driver ? driver : t->state->driver, t->state->addr);
}

/* An unbind frees the numbers of the function's RDMA files, and a function that gets its driver meanwhile takes them. */
static bool could_exchange_files(const struct target *t)
{
	const struct device_alloc *a = t->d->alloc;
	struct sriov *s = t->s;

	LIST_FOR_EACH (const struct file_number, taken, &a->taken_files)
		if (taken->series.v == SERIES_UVERBS && taken->function &&
			(provisioner_is_creating(s->provisioner) ||
				rebind_is_running(&s->rebinds, taken->function)))
			return true;
	return a->files.n > 0 && rebind_or_creation_runs(&s->rebinds, s->provisioner);
}

void driver_forget(const struct target *t)
{
	rebind_forget(&t->s->rebinds, t->state->addr);
}

/* --- for the claim ------------------------------------------------------------------------ */

int driver_record(struct target *t, struct err *err)
{
	if (!config_driver(t->d->alloc->config) || t->state->bound || is_on_vfio(t))
		return 0;
	if (!target_has_link(t))
		return err_set(err, ERR_INVALID,
			"driver: function %s is bound to %s, and stays so", t->state->addr,
			t->vf.driver);
	if (vfio_check_bind(t->s->sys_fd, t->state->addr, pool_of(t)->no_iommu.v, err) < 0)
		return err_wrap(err, "driver");
	t->state->bound = xstrdup(DRIVER_VFIO);
	return 0;
}

[[nodiscard]] static int check_files(const struct target *t, struct err *err)
{
	struct vfio_group group;
	unsigned cdev;

	if (vfio_group_of(t->s->sys_fd, t->state->addr, pool_of(t)->no_iommu.v, &group, err) <
		0)
		return -1;
	return pool_of(t)->vfio_cdev.v ? vfio_cdev_of(t->s->sys_fd, t->state->addr, &cdev, err)
				       : 0;
}

/* Uses the driver name from the inventory, because the claim of a real pod may be changing the present one. */
int driver_try(struct sriov *s, struct manager_device *d, struct err *err)
{
	const struct target t = {.s = s, .d = d, .state = d->state};
	const int rc = str_equal(t.state->driver, DRIVER_VFIO)
			       ? check_files(&t, err)
			       : vfio_check_bind(s->sys_fd, t.state->addr,
					 pool_of(&t)->no_iommu.v, err);

	return rc < 0 ? err_wrap(err, "driver") : 0;
}

/* A function that the claim has bound goes back to the kernel's driver, so that the other pod cannot open it. */
[[nodiscard]] static int check_numbers(struct target *t, struct err *err)
{
	struct err later;

	if (vfio_turn_check_bound(t, err) == 0)
		return 0;
	if (t->state->bound)
		(void)change(t, t->state->driver, 0, &later);
	return -1;
}

int driver_check_turn(struct target *t, struct err *err)
{
	if (is_on_vfio(t))
		return check_numbers(t, err);
	if (!t->state->bound)
		return 0;
	return could_exchange_files(t) ? target_waits_for(t, WAITS_FOR_TURN, err)
				       : vfio_turn_check(t, err);
}

/* A claim that has not asked for the driver may be that of a privileged pod, which finds the files itself. */
int driver_set(struct target *t, struct err *err)
{
	bool has_files;
	int rc;

	if (t->state->bound && !is_on_vfio(t) && (rc = change(t, DRIVER_VFIO, 0, err)) != 0)
		return rc;
	if (t->state->bound)
		driver_forget(t);
	if (!is_on_vfio(t))
		return 0;
	if (check_numbers(t, err) < 0)
		return -1;
	has_files = check_files(t, err) == 0;
	t->state->vfio = (struct rec_bool){has_files, has_files};
	if (has_files)
		return 0;
	if (config_driver(t->d->alloc->config))
		return err_wrap(err, "driver");
	t->d->note = xasprintf("its containers get no file of VFIO: %s", err->message);
	LOG(WARN, FIELDS(F("device", t->d->name), F("claim", t->d->alloc->claim_uid)), "%s",
		t->d->note);
	return 0;
}

/* --- after the claim ---------------------------------------------------------------------- */

int driver_check_closed(const struct target *t, struct err *err)
{
	if (!(t->state->bound || t->state->vfio.v) || !is_on_vfio(t) ||
		!vfio_is_open(t->s->sys_fd, t->state->addr))
		return 0;
	return err_set(err, ERR_BUSY,
		"a process still has function %s open: it stays held until that ends ('fuser -v /dev/vfio/*' on the node shows it)",
		t->state->addr);
}

/* Some drivers create the link only after they have answered. It has another index. */
[[nodiscard]] static int await_link(struct target *t, struct err *err)
{
	if (!target_has_link(t))
		return target_waits_for(t, "the new link", err);
	if (t->state->link)
		t->state->link->ifindex.set = false;
	return 0;
}

int driver_restore(struct target *t, struct err *err)
{
	const int rc = change(t, t->state->driver, 0, err);

	return rc != 0 ? rc : await_link(t, err);
}

int driver_renew(struct target *t, struct err *err)
{
	int rc;

	if (could_exchange_files(t))
		return target_waits_for(t, WAITS_FOR_TURN, err);
	rc = change(t, "", 0, err);
	return rc != 0 ? rc : await_link(t, err);
}

int driver_renew_now(struct target *t, struct err *err)
{
	const struct err missing = {.sys = EAGAIN};
	struct patience patience = {};
	int rc = change(t, "", RENEW_WAIT_MS, err);

	if (rc == MANAGER_UNFINISHED)
		return err_set(err, ERR_BUSY,
			"the driver of %s has not completed its reset yet", t->state->addr);
	while (rc == 0 && await_link(t, err) != 0) {
		if (!patience_waits(&patience, &missing))
			return err_set(err, ERR_BUSY,
				"virtual function %s was reset, and has no link yet",
				t->state->addr);
		rc = target_refresh(t, err);
	}
	if (rc == 0)
		driver_forget(t);
	return rc;
}
