/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/config/title.h"

#include <stdio.h>

static struct title title_make(const char *noun, const char *name)
{
	struct title title = {.noun = noun};

	(void)snprintf(title.s, sizeof(title.s), "%s %s", noun, name ? name : "");
	return title;
}

struct title title_of_pool(const char *name, bool is_network)
{
	return title_make(is_network ? "network" : "pool", name);
}

struct title title_of_vf_pool(const char *name)
{
	return title_make("VF pool", name);
}

struct title title_of_address_pool(const char *name, bool is_network)
{
	return title_make(is_network ? "network" : "address pool", name);
}
