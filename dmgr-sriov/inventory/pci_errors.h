/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* PCI errors of functions, and the recovery from them. */

#include "dmgr-sriov/pci/uevent.h"
#include "dmgr-sriov/state/context.h"

/* What is wrong with this function, for "PCI function X ...": the kernel has not recovered it from an error, or has done so again
 * and again. NULL: nothing. */
const char *pci_errors_describe(const struct sriov *s, const char *addr);
/* Saves an event. Returns whether pci_errors_describe() has changed. */
bool pci_errors_add_event(struct sriov *s, const struct uevent *event);
/* Forgets the errors that have been over for long enough. */
void pci_errors_expire(struct sriov *s);
