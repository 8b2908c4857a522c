/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Plans the changes of ResourceSlices: determines from the devices table and the known slices of
 * the server which device belongs to which slice, and which slices to delete, replace and
 * create. No state is kept between two publications.
 */

#include <stddef.h>
#include <stdint.h>

#include "statd/slices/slice_limits.h"
#include "statd/slices/slice_mirror.h"
#include "statd/tables/schema.h"

/* --- layout ------------------------------------------------------------------------------- */

/* The number of slices for n devices, at least 1, because an empty pool differs from a missing one. */
size_t slice_count(size_t n_devices);

/* The last slice of a device. */
struct slice_hint {
	uint64_t name; /* slice_name_digest() */
	size_t slice;
};

/* Determines the slice of each device and writes it to ret_slice. The devices are in the order of
 * their names. A device stays in the slice of its hint if that still exists; the others fill free
 * places, first to last. So the number of slices is always minimal, and without hints the sorted
 * list is divided in order. hints are sorted in place; for a device with several the first one is
 * used. */
void slice_layout(const uint64_t *names, size_t n_devices, struct slice_hint *hints,
	size_t n_hints, size_t *ret_slice);

/* --- names -------------------------------------------------------------------------------- */

/* The number of hexadecimal digits of an index: at least 5. */
unsigned slice_index_width(size_t n_slices);
/* The index at the beginning of a slice's name, if it has that number of digits; -1: none. */
long slice_name_index(const char *name, size_t n_slices);
/* A random suffix that makes names unique. */
#define SLICE_SUFFIX_SIZE 6
void slice_suffix_new(char ret[static SLICE_SUFFIX_SIZE]);
/* "00000-DRIVER-NODE-SUFFIX", like a name that the API server creates from generateName. The caller
 * frees it. */
char *slice_name(size_t index, size_t n_slices, const char *driver_name, const char *node_name,
	const char *suffix);

/* --- operations --------------------------------------------------------------------------- */

/* An interrupted change of all slices to a new generation. */
struct slice_bump {
	int64_t from, to; /* to 0: none */
};

/* A slice that should exist. */
struct slice_slot {
	struct slice_record *record; /* the existing slice; NULL: none */
	bool changed;                /* its devices differ from the table */
	bool has_counters;           /* it has the counters of its devices, not these themselves */
	size_t n_rows;
	const struct table_row *rows[SLICE_MAX_DEVICES]; /* its devices, in their published order */
};

struct slice_plan {
	uint64_t revision; /* of the devices table: the rows are valid as long as it has this
			    * revision */
	size_t n_slots;
	struct slice_slot *slots;
	struct slice_record **obsolete;
	size_t n_obsolete;
	int64_t highest;             /* highest existing generation; 0: none */
	int64_t generation;          /* generation of all slices when the plan is complete */
	size_t n_changed, n_missing; /* valid after slice_plan_decide() */
	bool moves_devices;          /* slice_order() has put devices into other slices */
	bool no_taints;              /* the server drops them */
};

/* Assigns existing slices to the slots. records are in the order of their names. Overwrites *ret;
 * slice_plan_fini() frees it. */
void slice_plan_match(struct slice_plan *ret, struct slice_record *const *records, size_t n,
	size_t n_slices, struct slice_bump bump);
/* The same, and puts the offered devices of the table into the slots, and in further slots those with counters.
 * is_sorted is as for slice_order(). */
void slice_plan_init(struct slice_plan *ret, const struct tables *tables,
	struct slice_record *const *records, size_t n, struct slice_bump bump, bool is_sorted);
/* Determines what to write, and with which generation. `changed` of each slot must be set. */
void slice_plan_decide(struct slice_plan *plan);

enum slice_op { SLICE_OP_NONE, SLICE_OP_DELETE, SLICE_OP_REPLACE, SLICE_OP_CREATE };
/* The operation at step *at, or the first one after it; *at is moved to its step. *ret_index is the
 * position in obsolete[] or slots[]. NONE: the plan is complete. */
enum slice_op slice_plan_next(const struct slice_plan *plan, size_t *at, size_t *ret_index);
void slice_plan_fini(struct slice_plan *plan);

/* --- objects ------------------------------------------------------------------------------ */

/* The common part of a node's slices: apiVersion, kind, driver, node, and the Node as owner, unless
 * its UID is NULL. The caller frees it. */
json_t *slice_head(const char *driver_name, const char *node_name, const char *node_uid);
/* The slice of a slot with this name, including labels and other parts that clients have added to
 * the existing one. The caller frees it. Its pool is valid only after slice_plan_decide(). */
json_t *slice_build(
	const struct slice_plan *plan, size_t index, const json_t *head, const char *name);
