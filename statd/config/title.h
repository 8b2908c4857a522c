/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * What a message calls a pool or an address pool: "network lan" if it stands for an entry of
 * spec.networks, and "pool lan" or "address pool lan" if the user has written the long form.
 */

/* A result lasts until the end of the full expression: printf("%s", pool_title(pool).s). */
struct title {
	const char *noun;
	char s[sizeof("address pool ") + 64]; /* the noun and the name */
};

struct title title_of_pool(const char *name, bool is_network);
struct title title_of_vf_pool(const char *name);
struct title title_of_address_pool(const char *name, bool is_network);
