/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Decides what a node does with a network whose router it does not hear: ANNOTATION_SILENT. */

struct world;

/* Sets wanted_silent of each row. */
void silent_routers_plan(struct world *w);
