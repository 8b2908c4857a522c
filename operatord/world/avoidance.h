/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Which networks a node is to withdraw, because it has lost their routers and another node has not. */

struct world;

/* Sets wanted_avoided of each row. */
void avoidance_plan(struct world *w);
