/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The source of a row's addresses, and the IDs by which ipam-cni and ipam-dhcp know the rows. */

#include "statd/node/node.h"

/* The ID of the row's device for ipam-cni and ipam-dhcp, also after a boot. The caller frees it. */
char *row_address_id(const struct alloc_row *row);
/* Where the row's addresses come from: the pool that it names, or one without a name for "addressing: DHCP". NULL:
 * neither, or no pool that is configured. */
const struct address_pool *row_address_pool(const struct statd *s, const struct alloc_row *row);
/* The same for messages. The caller frees it. */
char *row_address_source(const struct statd *s, const struct alloc_row *row);
/* The name of its address space; NULL: the default one. */
const char *row_address_space(const struct statd *s, const struct alloc_row *row);
/* The name that DHCP servers are told, which the caller frees; NULL: none. */
char *row_host_name(const struct statd *s, const struct alloc_row *row);
/* Whether its lease is not released, because the same client is expected back. */
bool row_keeps_lease(const struct statd *s, const struct alloc_row *row);
/* Whether the row has an address of a StatefulSet's range. */
bool row_has_ordinal_address(const struct statd *s, const struct alloc_row *row);
/* Whether the row has an address of a range that has no other one for it. */
bool row_has_only_address(const struct statd *s, const struct alloc_row *row);
/* The row's addresses that the operator may have given to another node, in their address space. It is meant for a row from
 * before a boot: a running pod's address is in the node's next report. */
struct ip_set row_lost_addresses(const struct statd *s, const struct alloc_row *row);
/* Remembers the addresses that a row had from ranges, when it is deleted. */
void row_remember_addresses(struct statd *s, const struct alloc_row *row);

/* Has the addresses of devices without a row given back. */
void addresses_keep(struct statd *s);
/* The row with this row_address_id(); NULL: there is none. */
const struct table_row *row_of_address_id(const struct statd *s, const char *id);
