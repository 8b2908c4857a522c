/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The watch: looks at each device of a running pod once in --watch-interval, so that a fault is reported before anybody asks.
 *
 *	look ─┬─▶ an address or a table is missing ─▶ restore.h
 *	      ├─▶ the kernel has lost a next hop ────────────────┐
 *	      └─▶ probe the addresses ─▶ another host answers ───┼─▶ inspection.h, which judges
 *	turn: one link of each network asks its next hops ───────┘
 *
 * A look is one call to netnsd, and sends nothing. It is not a step of a goal, so no pod waits for it, and it changes no row. The looks are spread
 * over the interval. The watch follows the table of allocations, and has no alarm while no device is in a pod.
 */

#include "statd/node/node.h"

void watch_start(struct statd *s);
void watch_close(struct statd *s);
