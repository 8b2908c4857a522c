/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Compares a node's NodeConfig with its variant, unit by unit, and makes its next spec. A write replaces
 * only the units whose turn has come, so a NodeConfig may have any revision of the others.
 *
 * An address pool belongs to the network of its name, or else to the base. So does a network that no unit has.
 */

#include "operatord/world/world.h"

/* Of a NodeConfig: the keys of the units that the last write has changed, or that the node had not confirmed
 * by then, with commas between them. Without it, all count. */
#define ANNOTATION_CHANGED "netclaim-last-change"

/* spec is NULL if the NodeConfig is deleted. */
void row_read_spec(struct row *row, const json_t *spec);
/* Gives the node a cell for each unit of its owner, and keeps those that it has. */
void row_update_cells(struct row *row);
/* Sets what the cells and the row say of the NodeConfig, unless that is up to date. Returns whether it was not. */
bool row_compare(struct row *row);

/* Whether the cell's target goes into the next spec. */
static inline bool cell_gets_target(const struct cell *cell)
{
	return cell->has_target || cell->is_taken;
}

/* The spec with these targets, and with the node's part in all address pools. The caller owns it, and must not change it. */
json_t *row_next_spec(const struct row *row);
/* The ANNOTATION_RANGES of that spec, which the caller frees, or NULL. */
char *row_next_ranges(const struct row *row);
/* Whether a node would accept that spec. */
bool row_next_spec_is_valid(const struct world *w, const struct row *row);
/* The ANNOTATION_CHANGED for the cells with is_next_change. The caller frees it. */
char *row_next_change(const struct row *row);
/* Notes in the cells that this spec is being written. */
void row_note_write(struct row *row);
/* The index of the network's cell, or 0 if it has none. */
size_t row_find_cell(const struct row *row, const char *network);
