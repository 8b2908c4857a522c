/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Whether the network of a running pod fails, and why. The claim's conditions, `statctl status`, the metrics and the
 * NodeConfig's status all show this one result.
 */

#include "statd/tables/schema.h"

/* Whether a pod runs with the device, or did so until it lost the device. */
bool row_has_running_pod(const struct alloc_row *row);
/* Whether the row is a member of this member's bond, and can carry its traffic. */
bool row_carries_bond_of(const struct alloc_row *row, const struct alloc_row *member);

/* Returns the problem because of which the pod's network fails, or NULL. is_carried: the row is a member of a bond
 * that has a member which can carry its traffic. */
const struct problem *row_failure(const struct alloc_row *row, bool is_carried);
/* The same for a row whose bond is in the tables. */
const struct problem *row_failure_in(const struct tables *tables, const struct alloc_row *row);

/* Whether the interface is certain to have no traffic. Only such a failure makes NetworkReady False, and so withdraws a DNS name. */
bool failure_is_outage(const struct alloc_row *row, const struct problem *failure);
/* The reason for a condition, such as "RouterLost". */
const char *failure_reason(const struct problem *failure);
