/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The types of device managers, by number and by name. */

#include "common/wire/manager_type.h"

#define MANAGERS_MAX 16

/* manager_list.c; NULL behind the last. */
extern const struct manager_type *const manager_types[MANAGERS_MAX + 1];

/* Case-insensitively; NULL if there is none. */
const struct manager_type *manager_type_parse(const char *name);
/* The same as a check of a field (common/record/rec.h). */
[[nodiscard]] int check_manager_type(const char *text, struct err *err);
/* Whether the manager has to do something in the pod for this device, such as moving its link. */
bool device_needs_attach(const struct manager_type *manager, const struct device *device);
