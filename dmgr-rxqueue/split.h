/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Header split (`ethtool -G tcp-data-split`, `hds-thresh`), which zero-copy receive of io_uring needs. */

#include "common/netdev/ethtool/ethtool_set.h"
#include "dmgr-rxqueue/record.h"

/* Returns 1 if the driver lets it be set, 0 if not, -1 if it does not answer now. Changes nothing. */
[[nodiscard]] int split_is_supported(const struct ethtool_link *link, struct err *err);
[[nodiscard]] int split_read(
	const struct ethtool_link *link, struct split_record *ret, struct err *err);
/* Changes nothing if it is so already. was: as split_read() returned it. Returns 1 if more must be changed than *was allowed to
 * undo: record the new *was, and call again. */
[[nodiscard]] int split_turn_on(const struct ethtool_link *link, struct split_record *was,
	uint32_t threshold, struct err *err);
[[nodiscard]] int split_restore(
	const struct ethtool_link *link, const struct split_record *was, struct err *err);
