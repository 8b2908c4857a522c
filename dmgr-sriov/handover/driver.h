/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The driver of a function during and after a claim: vfio-pci in place of the kernel's, or the kernel's anew. The functions that
 * change it return MANAGER_UNFINISHED while the kernel works, and go on from whatever they find when they are called again.
 */

#include "dmgr-sriov/handover/target.h"

/* Whether an operation must wait, because the kernel is changing the function's driver. */
[[nodiscard]] int driver_check_settled(
	struct sriov *s, struct manager_device *d, struct err *err);

/* Decides whether the claim binds the function, and refuses what cannot work. Changes nothing in the kernel. */
[[nodiscard]] int driver_record(struct target *t, struct err *err);
/* For an example pod that asks for vfio-pci: fails if the node lacks the module or the IOMMU. Only reads sysfs. */
[[nodiscard]] int driver_try(struct sriov *s, struct manager_device *d, struct err *err);
/* Call it before the port is set: fails, or waits, while a container of another claim could open the function on vfio-pci. */
[[nodiscard]] int driver_check_turn(struct target *t, struct err *err);
/* Binds it, after its port was set. Then decides whether containers get the files of VFIO. */
[[nodiscard]] int driver_set(struct target *t, struct err *err);

/* ERR_BUSY while a process has a function open that the claim has bound, or whose files it has. */
[[nodiscard]] int driver_check_closed(const struct target *t, struct err *err);
/* Binds the kernel's driver again, and waits for the new link. */
[[nodiscard]] int driver_restore(struct target *t, struct err *err);

/* Binds its driver anew and waits for the new link. After that has succeeded it does nothing until driver_forget(). */
[[nodiscard]] int driver_renew(struct target *t, struct err *err);
/* The same, and returns only when it is done or has failed. */
[[nodiscard]] int driver_renew_now(struct target *t, struct err *err);
void driver_forget(const struct target *t);
