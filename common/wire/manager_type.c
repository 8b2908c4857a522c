/* SPDX-License-Identifier: Apache-2.0 */
#include "common/wire/manager_type.h"

int manager_fit(const struct manager_type *manager, struct candidate *candidate,
	const struct device_config *config, struct err *err)
{
	candidate->kind = manager->kind_of ? manager->kind_of(candidate->device, config)
					   : (enum device_kind)manager->kinds;
	if (parameters_fit(config, candidate->kind, candidate->subject, err) < 0)
		return -1;
	return manager->check ? manager->check(candidate, config, err) : 0;
}

struct device *manager_add_example(struct device_list *to)
{
	LIST_ADD(&to->devices, (struct device){.name = xstrdup("example"),
				       .kernel_if_name = xstrdup("example")});
	return &to->devices.v[to->devices.n - 1];
}
