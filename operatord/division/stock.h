/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What one node has of a supply in its draft, and what it needs. */

#include "operatord/world/world.h"

/* Of a node in a supply: few ranges keep its NodeConfig small. */
#define MAX_SPANS 8

struct stock {
	uint64_t n, n_unused;
	size_t n_spans;
};

struct stock stock_of(const struct row *row, const struct supply *supply);
/* Whether the node's part of the supply can stay as it is while no pod waits. */
bool has_room(const struct row *row, const struct supply *supply);
/* The supply of the other family in the same pool, or NULL. */
const struct supply *other_family(const struct supply *supply);
/* How many pods of the node wait for an address of this supply. */
uint64_t pods_waiting(const struct row *row, const struct supply *supply);
/* Whether the node reports that it cannot offer the supply's network. */
bool lacks_network(const struct row *row, const struct supply *supply);
/* Whether the node may be removed soon, and so keeps no unused address. It gets addresses while a pod waits, as that of a DaemonSet may. */
bool is_emptying(const struct row *row);
/* Whether the node gets addresses of this supply. */
bool draws_from(const struct row *row, const struct supply *supply);
/* The most spans that the node's part of the supply can have. */
size_t max_spans(const struct row *row, const struct supply *supply);

/* Moves addresses from the node's part to its retired ones. */
void retire(struct row *row, const struct ip_set *addresses);
/* Those of the addresses that are in the supply, and that no pod of the node has. */
struct ip_set unused_of(
	const struct ip_set *addresses, const struct row *row, const struct supply *supply);
