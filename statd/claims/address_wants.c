/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/claims/address_wants.h"

void address_wants_add(struct address_wants *wants, const char *subnet)
{
	if (strlist_has(&wants->subnets, subnet))
		return;
	strlist_add(&wants->subnets, subnet);
	wants->has_changed = true;
}

void address_wants_remove(struct address_wants *wants, const char *subnet)
{
	wants->has_changed |= strlist_has(&wants->subnets, subnet);
	strlist_remove(&wants->subnets, subnet);
}

void address_wants_fini(struct address_wants *wants)
{
	strlist_fini(&wants->subnets);
}
