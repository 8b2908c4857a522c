/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The addresses of the shorthand spec.networks, as address pools. Pure functions of unchecked trees.
 * statd/config/networks.h expands the rest, which only a node needs to know.
 */

#include <jansson.h>

#include "common/record/ip_set.h"

/* The address pool of a network, the caller's; NULL: it has no addresses of its own. A network that
 * is invalid gives a pool that is invalid. */
json_t *network_address_pool(const json_t *network);

/* A spec with the same meaning, the caller's, in which each network with valid ranges that are
 * unique in the cluster names an address pool instead. It shares what is unchanged with spec. */
json_t *spec_with_address_pools(const json_t *spec);

/* The addresses of all such ranges of a spec, in either form, less those of StatefulSets. */
struct ip_set address_ranges_of_spec(const json_t *spec);
