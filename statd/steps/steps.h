/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The steps of an allocation (next_step.h), by the files that have them. The runner has removed
 * the step from those that are due before it calls the function. */

#include "common/wire/api_netns.h"
#include "statd/probes/ports.h"
#include "statd/state_machine/goal.h"

/* step_budget.c. Whether the step may send n packets now. Otherwise it has ended, and is repeated when it may. n_later more
 * follow within a moment. */
bool step_may_send(struct goal *g, struct allocation *a, enum port_budget which, unsigned n,
	unsigned n_later);

/* step_setup.c: on the host. A step for all does the same to each allocation that is as far. */
step_fn step_observe, step_setup, step_recover, step_free;
step_fn step_begin_free, step_delete; /* for all */

/* For the answer to a call that may be unfinished; NULL: it is done. Has the step repeated and returns 1, or fails if that has
 * taken too long. */
[[nodiscard]] int step_repeat(
	struct goal *g, struct allocation *a, const char *unfinished, struct err *err);

/* step_check.c: the names in a sandbox */
step_fn step_check;
bool name_is_checked_by_attach(const struct goal *g, const struct allocation *a);

/* step_attach.c: into a sandbox */
step_fn step_begin_attach, step_attach, step_update;
void update_failed(struct goal *g, struct allocation *a, const struct err *err);
/* request has what differs between the steps. */
void call_attach(struct goal *g, struct allocation *a, struct device_attach request,
	step_answer_fn *on_answer);
void attach_take_up(struct goal *g, struct allocation *a, const struct device_attach_result *r);
/* The attached link has these addresses now. */
void attach_take_addresses(
	struct goal *g, struct allocation *a, const struct strlist *addresses);

/* step_apply.c: sysctls and nftables */
step_fn step_apply;
/* For a link that has left: a command's namespace may outlast it, and get another link of its name. */
void tables_remove(struct goal *g, const struct alloc_row *row);

/* step_probe.c: until a link can be used */
step_fn step_up, step_probe, step_pause;

/* step_detach.c: out of a sandbox */
step_fn step_detach, step_reclaim;
/* Marks the allocation as detaching, and returns its row. */
const struct alloc_row *detach_begin(struct goal *g, struct allocation *a);
/* Gives the allocation up: its device stays in its sandbox. */
void detach_failed(struct goal *g, struct allocation *a, const struct err *err);

/* step_verify.c: what the kernel has taken from a claim */
step_fn step_look_for, step_verify, step_mend, step_watch, step_resume;
void watch_failed(struct goal *g, struct allocation *a, const struct err *err);
void allocation_set_lost(struct goal *g, struct allocation *a, const char *why);
/* Has a repair begin when the goal has ended, or leave this allocation out. */
void allocation_set_repairable(struct allocation *a, bool is_repairable);
/* For a copy of the allocation's row: its containers get these files from now on. */
void row_take_files(struct goal *g, struct allocation *a, struct alloc_row *row,
	const struct file_numbers *files);
/* For a copy of the allocation's row: if it was lost, it is repaired. */
void row_end_loss(struct goal *g, struct allocation *a, struct alloc_row *row);

/* step_rdma.c */
step_fn step_rdma, step_rdma_back;

/* step_socket.c */
step_fn step_socket;

/* step_files.c */
step_fn step_files;
/* Makes the step due if the allocation's row says that its files are out of date. */
void files_write_soon(struct goal *g, struct allocation *a);
/* At the row's first attach: has the files written after this goal. */
void files_open_gate(struct goal *g, struct allocation *a, struct alloc_row *row);

/* step_address.c: pools whose addresses come from a plugin */
step_fn step_address;

/* step_survey.c: addresses that the node has */
step_fn step_survey;
void address_check_failed(struct goal *g, struct allocation *a, const struct err *err);
/* An address of the allocation's parameters, borrowed until the row changes. */
const char *address_at(const struct goal *g, const struct allocation *a, size_t i);
/* Whether the user has chosen that address. */
bool address_is_static(const struct goal *g, const struct allocation *a, size_t i);
/* Replaces an address of a pool that is taken; why: "the node has it". Fails if the source has no other one now. */
[[nodiscard]] int address_skip(
	struct goal *g, struct allocation *a, size_t i, const char *why, struct err *err);
/* For a static address that is taken, which stays. */
void address_report_conflict(struct goal *g, struct allocation *a, size_t i, const char *why);
/* Whether the static address is refused if another host has it. */
bool address_must_be_free(const struct goal *g, const struct allocation *a, size_t i);
/* Fills err, and returns -1. */
[[nodiscard]] int address_refuse(const struct goal *g, const struct allocation *a, size_t i,
	const char *why, struct err *err);
/* Gives hosts more time for an address that one of them has answered for in an earlier try. */
void address_choose_pace(const struct goal *g, struct allocation *a);
/* Whether the node is asked if it knows the row's MAC address as another's. */
bool row_needs_mac_survey(const struct statd *s, const struct alloc_row *row);

/* step_ask.c: addresses that other hosts have */
step_fn step_ask, step_ask_alone, step_listen;
/* Makes the rounds due that the prepare has left to the attach. */
void address_probe_resume(struct goal *g, struct allocation *a);

/* step_dhcp.c */
step_fn step_visit, step_visit_attach, step_packet_socket, step_lease, step_release, step_renew;
/* Fails unless the device of this row can have an address from its DHCP pool now. */
[[nodiscard]] int dhcp_check(
	const struct statd *s, const struct alloc_row *row, struct err *err);
/* One of these follows the probe of a new lease: the first if no host has answered. The second fails the goal with
 * `failure` if it has declined too many addresses. */
void dhcp_use_lease(struct goal *g, struct allocation *a);
void dhcp_decline_lease(struct goal *g, struct allocation *a, const struct err *failure);
/* A running pod cannot have its new lease now. The checks are repeated later. */
void new_lease_postpone(struct goal *g, struct allocation *a, const struct err *err);
/* Ends the allocation's exchange with a DHCP server. */
void dhcp_failed(struct goal *g, struct allocation *a, const struct err *err);
