/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * An IP address or subnet in a record. It is parsed once, when it is decoded, and is encoded as it
 * was written. It cannot be changed, and its owner frees it with free(). NULL means unset, and
 * every function accepts NULL.
 */

#include <stddef.h>

#include "common/base/ip.h"

struct rec_ip {
	struct ip_prefix prefix; /* none for a word that the field allows, such as "default" */
	char text[];
};

/* Returns NULL for NULL. */
struct rec_ip *rec_ip_new(const char *text) __attribute__((malloc));
struct rec_ip *rec_ip_copy(const struct rec_ip *ip) __attribute__((malloc));
size_t rec_ip_size(const struct rec_ip *ip);

/* Never returns NULL: an unset field has the prefix none. */
const struct ip_prefix *rec_ip_prefix(const struct rec_ip *ip);
const char *rec_ip_text(const struct rec_ip *ip);
bool rec_ip_is_v6(const struct rec_ip *ip);
