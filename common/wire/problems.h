/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * All that is wrong with an allocation: one list in its row, with one entry at most of each kind.
 *
 * The columns Problem, NotRestored, NotClean, Note and LeaseLost follow from the list, and only they
 * are in the record. A restart finds again what is lost, impaired or outdated.
 */

#include "common/record/rec.h"

/* The gravest first. */
enum problem_kind {
	PROBLEM_LOST,   /* the kernel has taken the device, or its settings, from the claim */
	PROBLEM_FAILED, /* the last attach, detach or free */
	PROBLEM_NAME_TAKEN, /* that failure is a NAME_COLLISION, so the pod must be created again */
	PROBLEM_NOT_RESTORED, /* its manager does not know it after a restart */
	PROBLEM_NOT_CLEAN,    /* it could not be freed, so it has a taint */
	PROBLEM_IMPAIRED,     /* the pod has it, without something that it had */
	PROBLEM_NO_CARRIER,
	PROBLEM_ROUTER_SILENT, /* the router answers only the node, or STP blocks the pod's port */
	PROBLEM_CONFLICT,      /* another host has one of its addresses */
	PROBLEM_FILTER,        /* its packet filter is not that of the configuration */
	PROBLEM_OUTDATED,      /* its link lacks a change that a new pod would have */
	PROBLEM_UDP_ANSWERS, /* its pod lacks the rules for the answers of UDP servers */
	PROBLEM_NOT_RENEWED, /* its DHCP lease still runs */
	PROBLEM_NO_LEASE,
	PROBLEM_INCOMPLETE, /* what its manager said when it set it up */
	PROBLEM_MAX
};
extern const char *const problem_names[];

/* A manager's error has these words if another interface of the pod has the name that a device needs. */
#define NAME_COLLISION "interface name collision"

struct problem {
	struct REC_ENUM_OF(enum problem_kind) kind;
	char *message;
	struct rec_int since_ms; /* wall clock; unset: before statd started */
};
extern const struct rec_desc rec_problem;

struct alloc_row;
/* NULL: the row does not have it. */
const struct problem *problem_find(const struct alloc_row *row, enum problem_kind kind);
const char *problem_text(const struct alloc_row *row, enum problem_kind kind);
/* text NULL: it is over. Returns whether the list has changed. */
bool problem_set(struct alloc_row *row, enum problem_kind kind, const char *text);
/* Makes the list of a row from a record. */
void problems_load(struct alloc_row *row);
/* The messages of the kinds from first to last, which the caller frees; NULL: there is none. */
char *problems_describe(
	const struct alloc_row *row, enum problem_kind first, enum problem_kind last);
