/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* All that is wrong with an allocation: one list in its row and its record, with one entry at most of each kind. */

#include "common/record/rec.h"

/* The gravest first. The comments are the manual's texts: run "make manifests" after a change. */
enum problem_kind {
	/* The kernel has taken the device, or its settings, from the claim. */
	PROBLEM_LOST,
	/* The last attempt to attach, repair, detach or free the device has failed. */
	PROBLEM_FAILED,
	/* The attach or repair has failed because another interface of the pod has the name that the device
	 * needs. Create the pod again. */
	PROBLEM_NAME_TAKEN,
	/* After a restart, the device's manager could not take control of the device again. */
	PROBLEM_NOT_RESTORED,
	/* netclaim could not restore the device's settings after a pod used it. The device gets a taint, and no
	 * other pod gets it. */
	PROBLEM_NOT_CLEAN,
	/* The device has other VFIO or RDMA files than those with which the pod's containers may have started. Create
	 * the pod again. */
	PROBLEM_RESTART_NEEDED,
	/* The pod has its device, but a feature that the device had is missing. */
	PROBLEM_IMPAIRED,
	/* The device has no carrier, for example because the cable is unplugged. */
	PROBLEM_NO_CARRIER,
	/* The router answers the node but not the pod, or STP blocks the pod's port. */
	PROBLEM_ROUTER_SILENT,
	/* A router or gateway has stopped answering the pod, or a silent one has replaced one that answered. */
	PROBLEM_ROUTER_LOST,
	/* Another host has one of the pod's addresses. */
	PROBLEM_CONFLICT,
	/* A program has removed the pod's address, its packet filter or a setting of its VF, and netclaim does not restore
	 * it at present. */
	PROBLEM_ALTERED,
	/* The pod's packet filter is not that of the configuration. */
	PROBLEM_FILTER,
	/* The pod's interface lacks a change that a new pod would have. */
	PROBLEM_OUTDATED,
	/* The pod lacks the nftables rules that correct the source address of its UDP answers. */
	PROBLEM_UDP_ANSWERS,
	/* The pod's DHCP lease still runs, but is not being renewed. */
	PROBLEM_NOT_RENEWED,
	/* The pod has lost its DHCP lease, and with it the address. */
	PROBLEM_NO_LEASE,
	/* The device's manager could not apply a setting when the pod started. */
	PROBLEM_INCOMPLETE,
	PROBLEM_MAX
};
extern const char *const problem_names[];

#define RESTART_NEEDED_TEXT                                                                    \
	"the pod needs a restart: its device has new device files, and running containers keep the old ones; create the pod again"

struct problem {
	struct REC_ENUM_OF(enum problem_kind) kind;
	char *message;
	struct rec_int since_ms; /* wall clock; unset: unknown */
};
extern const struct rec_desc rec_problem;

struct alloc_row;
/* NULL: the row does not have it. */
const struct problem *problem_find(const struct alloc_row *row, enum problem_kind kind);
const char *problem_text(const struct alloc_row *row, enum problem_kind kind);
/* PROBLEM_ROUTER_SILENT or PROBLEM_ROUTER_LOST; NULL: neither. */
const struct problem *router_problem_of(const struct alloc_row *row);
/* text NULL: it is over. Returns whether the list has changed. */
bool problem_set(struct alloc_row *row, enum problem_kind kind, const char *text);
/* The same with the time at which a new problem began. */
void problem_put(struct alloc_row *row, enum problem_kind kind, const char *text,
	struct rec_int since_ms);
/* Sets the column Problem, which the record lacks, from the list. */
void problems_show_failure(struct alloc_row *row);
/* The messages of the kinds from first to last, which the caller frees; NULL: there is none. */
char *problems_describe(
	const struct alloc_row *row, enum problem_kind first, enum problem_kind last);
