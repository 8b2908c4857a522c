/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The goal without a caller: a claim finishes what nobody will ask for again. */

#include "statd/state_machine/goal.h"

/* Has the claim settle as soon as its other goals allow. The caller may add chores to the result. */
struct node_claim *settle_soon(struct statd *s, const char *claim_uid);
/* For the runner: has the claims of a goal that has ended settle later, if they must. */
void settle_after(struct goal *g);
/* For a goal that has changed rows: has each claim of their pods settle whose tables now differ. */
void settle_tables(const struct goal *g);

/* draplugind has connected: has it write the files that are due. */
void settle_files(struct statd *s);
/* An input of the descriptions has changed, or statd has started: brings all pods up to date (follow.h). */
void settle_descriptions(struct statd *s);
/* A manager has reported its devices: marks the pods whose parent is no longer that of their network. */
void settle_parents(struct statd *s);
/* The link of this row's device has appeared on the host. */
void settle_appeared(struct statd *s, const struct table_row *at);
/* Has the row of this key verified. */
void settle_suspect(struct statd *s, const char *claim_uid, const char *key);
/* The runtime has no sandbox of the row's pod, or has one. */
void settle_absence(struct statd *s, const struct table_row *at, bool is_absent);
/* Puts that news into the rows of the goal's claim. It may have arrived while the goal was running. */
void settle_take_absences(struct goal *g);
/* ipam-dhcp has lost a lease, or has it again. */
void settle_lease(struct statd *s, const struct address_lost *news);
/* The claim's object is deleted, or no longer of this node. */
void settle_gone(struct statd *s, const char *claim_uid);

/* Logs the result of detaching the devices of a sandbox that has ended. */
void log_detached(const char *pod_uid, const char *sandbox_id, const struct err *err);
