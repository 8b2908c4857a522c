/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-sriov/inventory/link_names.h"

#include <string.h>

#include "common/netdev/netlink/nl.h"

#define MAX_ALTERNATIVES 64 /* names of one link: an administrator gives a few */

bool link_name_is_readable(const char *name)
{
	char shown[LINK_ALTNAME_SIZE];

	(void)snprintf(shown, sizeof(shown), "%s", name);
	str_sanitize(shown);
	return strcmp(shown, name) == 0;
}

void link_names_copy(struct strlist *to, const struct strlist *from)
{
	for (size_t i = 0; i < from->n && to->n < MAX_ALTERNATIVES; i++)
		if (link_name_is_readable(from->v[i]))
			strlist_add(to, from->v[i]);
}

bool link_names_are_copy(const struct strlist *copy, const struct strlist *of)
{
	cleanup_strlist struct strlist again = {};
	bool same;

	link_names_copy(&again, of);
	same = again.n == copy->n;
	for (size_t i = 0; same && i < again.n; i++)
		same = strcmp(again.v[i], copy->v[i]) == 0;
	return same;
}
