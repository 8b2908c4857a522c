/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Sets of IP addresses of both families. A set costs as much as it has spans, whatever their sizes.
 * A zeroed struct is the empty set.
 */

#include <stddef.h>
#include <stdint.h>

#include "common/base/ip.h"
#include "common/base/util.h"

/* An address as a number. Those of IPv4 are in ::ffff:0:0/96. */
struct ip {
	uint64_t high, low;
	uint64_t
		space; /* ip_space_of() its address space; addresses of two spaces are never equal */
};

/* The addresses from first to last, both included. */
struct ip_span {
	struct ip first, last;
};

/* Only the functions below may allocate or change v, because several sets may share it. A set that the caller has
 * pointed to its own spans, as in &(struct ip_set){&span, 1}, may only be read. */
struct ip_set {
	struct ip_span *v; /* ascending, with a gap between any two */
	size_t n;
};

#define IP_TEXT_SIZE      46 /* INET6_ADDRSTRLEN */
#define IP_SPAN_TEXT_SIZE (2 * IP_TEXT_SIZE + sizeof("%12345678"))
#define MAX_SERVICE_SPANS                                                                      \
	256 /* of the addresses of Services, from the operator to the managers */

/* The address of a prefix, all addresses in its subnet, and the prefix of a single address. */
struct ip ip_of(const struct ip_prefix *prefix);
struct ip_span ip_span_of(const struct ip_prefix *prefix);
struct ip_prefix ip_to_prefix(struct ip ip);
/* The broadcast address of an IPv4 subnet; none for IPv6, and for a /31 or /32 (RFC 3021). */
struct ip_prefix ip_broadcast_of(const struct ip_prefix *prefix);
/* The largest subnet within the span that begins at its first address. */
struct ip_prefix ip_span_first_subnet(struct ip_span span);

/* Parses "10.0.0.2", or "10.0.0.2/24" without its length. False for any other text, and for NULL. */
bool ip_parse(const char *text, struct ip *ret);
char *ip_format(struct ip ip, char out[static IP_TEXT_SIZE]);
bool ip_is_v6(struct ip ip);
int ip_compare(struct ip a, struct ip b);
/* Both wrap around. */
struct ip ip_after(struct ip ip, uint64_t n);
struct ip ip_before(struct ip ip);

/* The number of the address space with this name, and 0 for NULL or "". It is stored, so it must not change. */
uint32_t ip_space_of(const char *name);

/* Parses "10.0.0.2-10.0.0.9" or "10.0.0.2". The number of an address space may follow, as in "10.0.0.2%0a1b2c3d". */
bool ip_span_parse(const char *text, struct ip_span *ret);
char *ip_span_format(const struct ip_span *span, char out[static IP_SPAN_TEXT_SIZE]);
/* All addresses in the subnet of "10.0.0.2/24". */
bool ip_span_of_subnet(const char *text, struct ip_span *ret);

void ip_set_fini(struct ip_set *set);
#define cleanup_ip_set __attribute__((cleanup(ip_set_fini)))

/* A copy that needs no memory until one of the two sets changes. These functions must have built the set. */
struct ip_set ip_set_share(const struct ip_set *set);
/* Saves memory: replaces the set with ip_set_share(other) if both have the same addresses. */
void ip_set_share_if_equal(struct ip_set *set, const struct ip_set *other);

/* Builds a large set in n log n steps: append spans in any order, then sort before any other use. */
void ip_set_append(struct ip_set *set, struct ip_span span);
void ip_set_append_all(struct ip_set *set, const struct ip_set *other);
void ip_set_sort(struct ip_set *set);

/* Texts of spans, as ip_span_parse() takes them. Other texts are ignored. */
struct ip_set ip_set_parse(const struct strlist *spans);
void ip_set_format(const struct ip_set *set, struct strlist *to);

void ip_set_add(struct ip_set *set, const struct ip_set *other);
/* These take logarithmic time in the spans of other that they do not touch. */
void ip_set_remove(struct ip_set *set, const struct ip_set *other);
struct ip_set ip_set_without(const struct ip_set *set, const struct ip_set *other);
struct ip_set ip_set_common(const struct ip_set *set, const struct ip_set *other);
bool ip_set_has(const struct ip_set *set, struct ip ip);

/* Moves the lowest addresses into the result: n of them, or fewer if the set has no more, or if they
 * would be more than max_spans spans. */
struct ip_set ip_set_take(struct ip_set *set, uint64_t n, size_t max_spans);
/* UINT64_MAX if there are more. */
uint64_t ip_set_count(const struct ip_set *set);
uint64_t ip_set_count_common(const struct ip_set *a, const struct ip_set *b);
bool ip_set_equal(const struct ip_set *a, const struct ip_set *b);
/* A new set with the addresses of one family. */
struct ip_set ip_set_of_family(const struct ip_set *set, bool is_v6);
/* A new set with the same addresses, all in this address space. */
struct ip_set ip_set_in_space(const struct ip_set *set, uint32_t space);
/* Adds them to another set. */
void ip_set_add_in_space(struct ip_set *set, const struct ip_set *other, uint32_t space);
