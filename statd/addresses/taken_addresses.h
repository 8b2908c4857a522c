/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Addresses that have no row and are not free: the node's own, its next hops, and those for which
 * another host has answered. Nothing of it is stored. It only saves asking again, because each
 * address is checked before a pod gets it.
 */

#include "common/record/ip_set.h"
#include "common/wire/api_manager.h"

#define TAKEN_SKIP_MS 600000 /* so long an address is not tried again while others are free */
#define TAKEN_MAX_ANSWERS 1024
#define TAKEN_MAC_SIZE    18
#define TAKEN_MAX_AWAITED 32

struct taken_answer {
	struct ip ip;
	uint32_t space; /* ip_space_of() the address space in which the host has answered */
	uint64_t at_ms; /* now_ms() */
	char mac[TAKEN_MAC_SIZE];
};

struct taken_addresses {
	struct ip_set of_node, next_hops;
	struct ip_set gateways; /* of the routes of the last claim that has found no address */
	struct rec_int hash;    /* of the first two, as a manager has reported it */
	struct {
		struct taken_answer *v;
		size_t n, max;
	} answers; /* the oldest first */
	struct taken_answer
		proxy; /* the host that answers for all addresses; only mac and at_ms are set */
	struct taken_answer
		last_given; /* the next hop that a plugin has given last; without mac */
	struct taken_answer awaited[TAKEN_MAX_AWAITED]; /* a ring; only ip and at_ms are set */
	size_t n_awaited;
};

void taken_addresses_fini(struct taken_addresses *t);
void taken_set_node(struct taken_addresses *t, const struct device_survey_result *survey);
/* mac: of the host that has answered; NULL: none has. space, here and below: the name of an address space, or NULL. */
void taken_set_answer(
	struct taken_addresses *t, const char *space, const char *address, const char *mac);

/* The number of addresses for which this host has answered. */
size_t taken_count_answers(const struct taken_addresses *t, const char *mac);
/* Forgets the answers of this host, and ignores its further ones for TAKEN_SKIP_MS. */
void taken_set_proxy(struct taken_addresses *t, const char *mac);
/* The MAC address whose answers are ignored at present, or NULL. */
const char *taken_proxy(const struct taken_addresses *t);
/* Whether this answer is to be ignored. One for a next hop is not: the proxy may be that router. */
bool taken_is_by_proxy(const struct taken_addresses *t, const char *address, const char *mac);

/* Why the node needs the address, as in "the node has it"; NULL: it does not. */
const char *taken_node_use(const struct taken_addresses *t, const char *address);
/* Whether the address is a next hop of the node, and none of its own. */
bool taken_is_next_hop(const struct taken_addresses *t, const char *address);
/* Notes that a plugin has given this address. Returns whether it has just given the same one. */
bool taken_is_given_again(struct taken_addresses *t, const char *address);
/* Notes that a pod is refused and will try again, because a host has answered for the only address that it can have. */
void taken_set_awaited(struct taken_addresses *t, const char *address);
/* Whether that has happened in the last TAKEN_SKIP_MS. */
bool taken_is_awaited(const struct taken_addresses *t, const char *address);
/* Adds the node's addresses, and those of its next hops for which a host has answered. */
void taken_add_living_node(
	const struct taken_addresses *t, const char *space, struct ip_set *to);
/* Adds the node's addresses and next hops. */
void taken_add_node(const struct taken_addresses *t, struct ip_set *to);
/* Adds the addresses for which a host has answered in the last max_age_ms. */
void taken_add_answers(const struct taken_addresses *t, const char *space, uint64_t max_age_ms,
	struct ip_set *to);
/* Describes the answers for these addresses in the last max_age_ms: "02:00:00:00:00:01 answers for
 * 10.0.0.2". NULL: there are none. The caller frees it. */
char *taken_describe_answers(const struct taken_addresses *t, const char *space,
	const struct ip_set *of, uint64_t max_age_ms);
