/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The prepared devices of a manager. statd sends them with device.restore, and each setup and
 * free updates them. A manager reads the state of a device here while its link is in a pod and
 * cannot be read.
 */

#include "common/wire/api_device.h"

struct prepared;

struct prepared *prepared_new(void);
/* NULL is fine. */
void prepared_free(struct prepared *p);

void prepared_clear(struct prepared *p);
/* device is what restore, setup or recover of this allocation returned. */
void prepared_put(
	struct prepared *p, const struct device_alloc *a, const struct device *device);
/* Does nothing if the allocation is unknown. */
void prepared_drop(struct prepared *p, const struct device_alloc *a);

/* Whether the device is prepared for this allocation. */
bool prepared_has(const struct prepared *p, const struct device_alloc *a);

/* The state of a prepared device, borrowed until the next change; if it has several shares, that of
 * the last one. NULL: the device is not prepared, or p is NULL. */
const struct packed *prepared_state(const struct prepared *p, const char *device);
