/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Makes an inventory valid before it is sent, whatever names devices, drivers, pods or
 * administrators have chosen. A device that statd would refuse is omitted, with a note.
 */

#include "common/wire/api_manager.h"

/* Whether statd accepts this device: encodes and decodes it with the table of the API. */
[[nodiscard]] int device_check(const struct device *device, struct err *err);

/* Adds what is wrong with a device to it; each fault once. */
void device_add_fault(struct device *device, enum fault fault, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

/* Removes devices that do not pass device_check(), and those beyond the limit: devices for which
 * is_prepared() returns true stay first, then those first by name. *ret_notes describes what was
 * removed. Returns a hash of the devices. */
uint64_t device_list_fit(struct device_list *list,
	bool (*is_prepared)(const void *ctx, const char *device), const void *ctx,
	struct strlist *ret_notes);

/* Makes the notes printable, and removes those beyond the limits of length and number. */
void device_list_fit_notes(struct device_list *list);
