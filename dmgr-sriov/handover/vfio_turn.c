/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A bind takes the lowest free number of both series of VFIO (vfio_group_alloc(), vfio_init_device(); drivers/vfio). After a
 * reload, the claim whose old number is the lowest free one is bound first, so each container's file opens its own function
 * again.
 *
 * If no claim has had the lowest free number, some claim must take it before the higher ones can be reached. The claim with the
 * highest number does, because then only its pod needs a restart.
 *
 * sysfs does not show all numbers in use: an open file keeps that of a removed group, and mediated devices have numbers, too.
 * Therefore the result of each bind is checked again.
 */
#include "dmgr-sriov/handover/vfio_turn.h"

#include "common/manager/checks/device_files.h"
#include "common/netdev/sysfs/sysfs.h"
#include "common/netdev/sysfs/vfio.h"
#include "dmgr-sriov/state/held.h"

struct series {
	enum file_series name;
	struct vfio_numbers used;
};

static bool has_series(const struct file_numbers *numbers, enum file_series series)
{
	LIST_FOR_EACH (const struct file_number, each, numbers)
		if (each->series.v == series)
			return true;
	return false;
}

static bool is_vacant(const struct series *series, const struct file_number *number)
{
	return number->series.v == series->name &&
	       !vfio_numbers_have(&series->used, (unsigned)number->number.v);
}

static bool has_vacant(const struct series *series, const struct file_numbers *numbers)
{
	LIST_FOR_EACH (const struct file_number, each, numbers)
		if (is_vacant(series, each))
			return true;
	return false;
}

static struct file_number next_of(const struct series *series)
{
	unsigned number = 0;

	while (vfio_numbers_have(&series->used, number))
		number++;
	return file_number_of(series->name, number);
}

/* Whether a claim will bind this device again, and can do so now. */
static bool awaits_bind(const struct sriov *s, const char *device)
{
	cleanup_free char *path = NULL;
	struct vf_state state = {};
	unsigned group, number;
	bool awaits;

	if (!device || !held_state_named(s, device, &state))
		return false;
	path = xasprintf(PCI_DEVICES "/%s", state.addr);
	awaits = state.bound && !vfio_group_number(s->sys_fd, state.addr, &group, &number) &&
		 sysfs_has(s->sys_fd, path);
	rec_fini(&rec_vf_state, &state);
	return awaits;
}

/* For a lost device that would get a new number. */
[[nodiscard]] static int check_is_highest(
	const struct target *t, const struct series *series, struct err *err)
{
	const struct device_alloc *a = t->d->alloc;
	int64_t own = 0;

	LIST_FOR_EACH (const struct file_number, each, &a->files)
		own = MAX(own, each->number.v);
	LIST_FOR_EACH (const struct file_number, each, &a->taken_files)
		if (each->number.v > own && is_vacant(series, each) &&
			awaits_bind(t->s, each->device))
			return err_set(err, ERR_BUSY,
				"function %s gets its device file back only after device %s is repaired",
				t->state->addr, each->device);
	return 0;
}

[[nodiscard]] static int check_series(
	const struct target *t, const struct series *series, struct err *err)
{
	const struct device_alloc *a = t->d->alloc;
	const struct file_number next = next_of(series);

	if (!has_vacant(series, &a->taken_files))
		return 0;
	if (rebind_or_creation_runs(&t->s->rebinds, t->s->provisioner))
		return target_waits_for(t, WAITS_FOR_TURN, err);
	if (device_files_check_number(a, t->state->addr, &next, err) < 0)
		return -1;
	if (!has_series(&a->files, series->name) || file_numbers_have(&a->files, &next))
		return 0;
	return check_is_highest(t, series, err);
}

int vfio_turn_check(const struct target *t, struct err *err)
{
	const struct file_numbers *taken = &t->d->alloc->taken_files;
	struct series groups = {.name = SERIES_VFIO_GROUP},
		      devices = {.name = SERIES_VFIO_DEVICE};
	int rc = 0;

	if (has_series(taken, groups.name)) {
		vfio_group_numbers(t->s->sys_fd, &groups.used);
		rc = check_series(t, &groups, err);
	}
	if (rc == 0 && has_series(taken, devices.name)) {
		vfio_device_numbers(t->s->sys_fd, &devices.used);
		rc = check_series(t, &devices, err);
	}
	free(groups.used.v);
	free(devices.used.v);
	return rc;
}

[[nodiscard]] static int check_number(
	const struct target *t, enum file_series series, unsigned number, struct err *err)
{
	const struct file_number file = file_number_of(series, number);

	return device_files_check_number(t->d->alloc, t->state->addr, &file, err);
}

int vfio_turn_check_bound(const struct target *t, struct err *err)
{
	const char *addr = t->state->addr;
	unsigned group, number;

	if (vfio_group_number(t->s->sys_fd, addr, &group, &number) &&
		check_number(t, SERIES_VFIO_GROUP, number, err) < 0)
		return -1;
	return vfio_device_number(t->s->sys_fd, addr, &number)
		       ? check_number(t, SERIES_VFIO_DEVICE, number, err)
		       : 0;
}
