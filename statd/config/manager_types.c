/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/config/manager_types.h"

#include <stdio.h>
#include <strings.h>

const struct manager_type *manager_type_parse(const char *name)
{
	for (size_t i = 0; manager_types[i]; i++)
		if (strcasecmp(manager_types[i]->name, name) == 0)
			return manager_types[i];
	return NULL;
}

int check_manager_type(const char *text, struct err *err)
{
	cleanup_buf struct buf known = BUF_INIT;
	char shown[65];

	if (manager_type_parse(text))
		return 0;
	for (size_t i = 0; manager_types[i]; i++)
		buf_printf(&known, "%s%s", i ? ", " : "", manager_types[i]->name);
	(void)snprintf(shown, sizeof(shown), "%s", text);
	str_sanitize(shown);
	return err_set(err, ERR_INVALID, "unknown device manager type: \"%s\" (known: %s)",
		shown, known.data);
}

bool device_needs_attach(const struct manager_type *manager, const struct device *device)
{
	if (!manager)
		return false;
	/* A device that another driver has, like vfio-pci, has no link to move. One that its manager
	 * has not rebuilt yet has no attributes either, and may have a link. */
	return !manager->moves_link || !device->attributes || device->kernel_if_name;
}
