/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * An IP address or subnet of either family. Text is only for records and messages. Sets have their
 * own form of an address, which is a number: common/record/ip_set.h.
 */

#include <stdint.h>

/* A zeroed struct is "none". */
struct ip_prefix {
	uint8_t bytes[16]; /* IPv4 has the first four, and the others are zero */
	unsigned bits;     /* 32 or 128, by its family */
	unsigned length;   /* of its subnet; that of an address alone is bits */
};

/* Parses "10.0.0.2/24" or "10.0.0.2". For NULL and any other text: false, and *ret is none. */
bool ip_prefix_parse(const char *text, struct ip_prefix *ret);
/* The same for a text that was checked, or is NULL. */
struct ip_prefix ip_prefix_from(const char *text);

/* A result lasts until the end of the full expression: printf("%s", ip_prefix_text(&p).s). */
struct ip_text {
	char s[50]; /* INET6_ADDRSTRLEN, a slash and three digits */
};
/* "10.0.0.2/24" and "10.0.0.2"; "" for none. */
struct ip_text ip_prefix_text(const struct ip_prefix *p);
struct ip_text ip_address_text(const struct ip_prefix *p);

/* AF_INET or AF_INET6; AF_UNSPEC for none. */
int ip_prefix_family(const struct ip_prefix *p);
bool ip_prefix_is_v6(const struct ip_prefix *p);
/* Whether it is 0.0.0.0/0 or ::/0. */
bool ip_prefix_is_default(const struct ip_prefix *p);
/* Whether it is link-local or multicast in IPv6, which the kernel sets up for each link. */
bool ip_prefix_is_link_local(const struct ip_prefix *p);

/* The first compares the lengths, too. None is equal to none. */
bool ip_prefix_equal(const struct ip_prefix *a, const struct ip_prefix *b);
bool ip_address_equal(const struct ip_prefix *a, const struct ip_prefix *b);
/* Whether the address, whatever its own subnet, is in this one. */
bool ip_prefix_has(const struct ip_prefix *subnet, const struct ip_prefix *address);

/* Of 10.0.0.2/24 these are 10.0.0.0/24 and 10.0.0.2/32. */
struct ip_prefix ip_prefix_subnet(const struct ip_prefix *p);
struct ip_prefix ip_prefix_host(const struct ip_prefix *p);
