/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * A row has the merged parameters of claim, class and pool. learnt.ofPool names those that came
 * from the pool: these are dropped, and the pool's present ones are merged in. learnt.pinned names
 * those that the claim or class has set itself.
 */

#include "statd/config/pool.h"

/* Whether a change of this parameter in a pool reaches its running pods. */
bool parameter_follows(const struct parameter_at *at);
void list_following_parameters(const struct device_config *config, struct strlist *to);

/* Writes the pool's parameters for this device that can change under a running pod. pool may be NULL. */
[[nodiscard]] int defaults_read(const struct pool *pool, const struct device_config *config,
	struct device_config *ret, struct err *err);
/* Gives config those of them that it does not set itself, but for the one with the path `skipped`. */
[[nodiscard]] int defaults_take(const struct pool *pool, const char *skipped,
	struct device_config *config, struct err *err);
