/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The function of one operation as it is now, and the checks that a claim can have it.
 *
 * A function is identified by its PCI address. Its name and that of its physical function are read each time, because both may
 * change while it is prepared. The address is checked against the physical function's list, so that the VLAN of another
 * function's port is never changed.
 */

#include "dmgr-sriov/state/context.h"
#include "dmgr-sriov/state/state.h"

struct target {
	struct sriov *s;
	struct manager_device *d;
	struct vf_state *state; /* d's */
	enum pci_detail detail; /* of vf; set before target_open() */
	struct pci_vf vf;       /* its driver is "" in the middle of a bind */
	struct link_info link;  /* link.name is "" if there is none on the host */
	bool is_renewed; /* this call has completed the reset that an earlier free has begun */
};

/* For messages: "physical function %s". */
#define KIND_AND_ADDR(state) vf_state_is_physical(state) ? "physical" : "virtual", (state)->addr

/* Call target_fini() for *t, also after a failure. ERR_NOT_FOUND: it does not exist. */
[[nodiscard]] int target_open(
	struct sriov *s, struct manager_device *d, struct target *t, struct err *err);
/* Reads function and link again. */
[[nodiscard]] int target_refresh(struct target *t, struct err *err);
void target_fini(struct target *t);
#define cleanup_target __attribute__((cleanup(target_fini)))

bool target_has_link(const struct target *t);
/* Gives its link the claim's mark, if it has a link. t->link keeps the earlier alias. */
[[nodiscard]] int target_mark(const struct target *t, struct err *err);

/* ERR_BUSY if it must have a link, and the host has it not. */
[[nodiscard]] int target_check_link(const struct target *t, struct err *err);
[[nodiscard]] int target_check_owner(const struct target *t, struct err *err);
/* Fails if the node uses this link, which is the function's. */
[[nodiscard]] int target_check_link_unused(
	const struct target *t, const struct link_info *link, struct err *err);
/* All checks before a setup. */
[[nodiscard]] int target_check(const struct target *t, struct err *err);

/* Has statd repeat the call; what completes "it waits for". Returns MANAGER_UNFINISHED. */
[[nodiscard]] int target_waits_for(const struct target *t, const char *what, struct err *err);
/* Makes a failure's kind say whether a retry can help. Returns -1. */
[[nodiscard]] int target_failed(struct err *err);
