/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "statd/claims/claim.h"

/* Adds the settings of the pool, which may be NULL, to the merged parameters of the item, and refuses those that the
 * device does not support. Otherwise its manager would refuse them during setup, or the kernel when the pod starts.
 * Returns as manager_fit() does. */
[[nodiscard]] int plan_fit(const struct pool *pool, struct plan_item *item,
	struct candidate *candidate, struct err *err);
/* Estimates the size in the claim's status, which is accurate enough before the device is set up. */
[[nodiscard]] int plan_check_size(
	const struct plan_item *item, const struct device *device, struct err *err);
/* Fails if the kernel would refuse the routes or the MTU. config must have the addresses of its pool, plugin or
 * DHCP server already. A prepare does not call this, because earlier releases prepared such claims. */
[[nodiscard]] int config_check_reachable(const struct device_config *config, struct err *err);

/* Without a node, an example stands for the devices of one sort. */
struct example {
	const struct manager_type *manager;
	struct device device;
	bool is_unlikely; /* only a node that was prepared by hand has it */
};
struct examples {
	struct example *v;
	size_t n;
};
/* Of the enabled managers, or of all if config is NULL. *ret must be zeroed. */
void examples_list(const struct node_config *config, struct examples *ret);
void examples_fini(struct examples *examples);

struct example_fit {
	enum device_kind kind; /* of the first example that takes the parameters */
	bool is_possible;      /* an unlikely one does */
};
/* As plan_fit(), for the best of the likely examples. There must be one. */
[[nodiscard]] int examples_fit(const struct examples *examples, const struct pool *pool,
	const struct device_config *config, struct example_fit *ret, struct err *err);
/* Refuses merged parameters that no node would take for any device. */
[[nodiscard]] int parameters_check_any_device(
	const struct device_config *config, struct err *err);
