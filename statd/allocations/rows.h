/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "statd/node/node.h"

/* Questions about rows of the allocations table, and changes to a copy of one. */

/* The index value of rows whose pod is unknown. */
#define POD_UNKNOWN ""

/* Iterates over the rows that have this value in an index of the allocations table. */
#define FOR_EACH_ROW(at, s, index, value)                                                      \
	for (const struct table_row *at =                                                      \
			table_index_first((s)->tables.allocations, index, value);              \
		at; at = table_index_next(at, index))

/* The row in the form for its manager; everything is borrowed from row. */
struct device_alloc row_alloc(const struct alloc_row *row);
struct device_alloc row_alloc_with_place(const struct alloc_row *row);
struct claim_ref row_claim(const struct alloc_row *row);
const char *row_key(const struct alloc_row *row, struct buf *out);

bool row_needs_attach(const struct alloc_row *row);
bool row_has_rdma(const struct alloc_row *row);
bool row_is_in_a_sandbox(const struct alloc_row *row);
/* Whether that sandbox is the namespace of a visit (step_dhcp.c). */
bool row_is_visiting(const struct alloc_row *row);
/* Whether its sandbox has had the device, and is to keep it. */
bool row_was_attached(const struct alloc_row *row);
/* Whether the claim has had the device, and has lost it. */
bool row_needs_repair(const struct alloc_row *row);
/* Whether the row comes from the claim's status, and its pod has not run since. If only the state directory was lost, the pod
 * still runs. */
bool row_is_from_boot(const struct alloc_row *row);
/* Whether the device is completely attached to this sandbox, and can be detached. After a restart
 * it is not: the next attach provides the namespace, and checks the device. */
bool row_is_attached(
	const struct statd *s, const struct alloc_row *row, const char *sandbox_id);
/* Whether the row's pod is unknown, and this pod is a candidate. */
bool row_may_be_of(const struct alloc_row *row, const char *pod_uid);
/* Whether the row belongs to the claim that a container has under this name (struct pod_ref). */
bool row_is_of_claim(const struct alloc_row *row, const char *claim);
/* Whether the pod has a row of the claim that a container has under this name. */
bool claim_is_of_pod(const struct statd *s, const char *claim, const char *pod_uid);
/* Whether the row belongs to a command of netclaim-run, of which no container runtime knows. */
bool row_is_of_command(const struct statd *s, const struct alloc_row *row);
/* Whether there is evidence that no pod uses the device. */
bool row_is_unused(const struct alloc_row *row);

/* Copies the row with this key, for row_put(). Returns false if it does not exist. A goal uses
 * allocation_take() and allocation_put() instead. */
bool row_take(const struct statd *s, const char *key, struct alloc_row *ret);
/* Takes the members of the row. Returns whether it has changed. */
bool row_put(struct statd *s, struct alloc_row *row);

/* Sets the state and the columns that follow from it. */
void row_enter_state(struct alloc_row *row, enum allocation_state state);
void row_set_problem(struct alloc_row *row, const char *problem); /* NULL: none */
/* The text for an Event or the log, followed by the row's device. The caller frees it. */
char *row_note(const struct alloc_row *row, const char *text);
/* Logs a text, and sends it as an Event of the row's pod. */
void row_report(struct statd *s, const struct alloc_row *row, enum event_reason reason,
	const char *fmt, ...) __attribute__((format(printf, 4, 5)));
/* The same with row_note() of the text. */
void row_report_note(struct statd *s, const struct alloc_row *row, enum event_reason reason,
	const char *text);
/* The device could not be detached or freed. Ignores what passes by itself. */
void row_set_not_clean(struct alloc_row *row, const struct err *err);
/* The files of the claim's containers lack something of this row. */
void row_outdate_files(struct alloc_row *row);
/* Sets the row's device to a copy of what its manager returned. */
void row_set_prepared(struct alloc_row *row, const struct device *device);
void row_set_pod(
	struct alloc_row *row, const char *uid, const char *name); /* name may be NULL */
void row_set_link(struct alloc_row *row,
	const struct link_place
		*link); /* Sets the sandbox and the device's name in it; NULL for both: none. */
void row_set_sandbox(struct alloc_row *row, const char *sandbox_id, const char *if_name);

/* Deletes the sandbox, and closes its namespace, unless a row or a goal needs it. */
void sandbox_drop_unused(struct statd *s, const char *sandbox_id);
