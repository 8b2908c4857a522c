/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Keeps a DHCP address on a pod's link only while there is a lease for it. At all
 * other times the address is withheld: it stays in the row, and the manager leaves it off the link.
 *
 *	the lease is refused, or ends   withheld until there is a new lease, which may have another address
 *	a repair makes a new link       withheld until the server confirms the lease
 *	a new sandbox, as after a boot  withheld while the attach asks for a lease, which may have another address
 *	nothing renews the lease        the row has a problem, and the address is withheld when the lease ends
 *	a record has missed the end     withheld as after a refusal: lease_has_left()
 *
 * The row has the lease's terms and end, with which a restarted ipam-dhcp goes on without asking. The end is stored twice:
 * by the monotonic clock for this boot, and by the wall clock for the claim's status, which outlasts the boot.
 *
 * A running pod gets its new lease by these steps. ipam-dhcp asks the server while no goal runs, so that none has to wait.
 * ASK is the node's probe for a conflict, and ASK_ALONE that of the pod's link:
 *
 *	the loss ─▶ UPDATE ─▶ SURVEY ─▶ RENEW: seek                         the link is without an address
 *	a grant  ─▶ SURVEY ─▶ RENEW: the lease ─▶ ASK ─▶ ASK_ALONE          the row has the new one, withheld
 *	                                          ├─▶ RENEW: decline
 *	                                          └─▶ UPDATE ─▶ RENEW: keep   the link has it
 *
 * The lease counts as over until the last line, so after an earlier kill the next statd repeats the checks.
 */

#include "statd/plan/claim_lease.h"
#include "statd/state_machine/goal.h"

bool lease_can_be_renewed(const struct statd *s, const struct alloc_row *row);
/* STEP_RENEW and what must precede it; none if the lease cannot be renewed. */
uint64_t lease_steps_of_renewal(const struct statd *s, const struct alloc_row *row);
/* Gives the row the problem that its lease is not renewed. If err and overdue are NULL, it is renewed. */
void lease_set_renewal(
	struct goal *g, struct allocation *a, const struct err *err, const char *overdue);

/* Keeps a report of ipam-dhcp for the claim's next settle, which calls lease_take_news(). */
void lease_add_news(struct node_claim *claim, const struct address_lost *news);
void lease_take_news(struct goal *g, struct allocation *a);
/* Stores the server's answer to a renewal, and has the link updated if it has other routes or another MTU. answer may be NULL. */
void lease_take_answer(
	struct goal *g, struct allocation *a, const struct address_result *answer);
/* Forgets the reports about an allocation's earlier lease. */
void lease_drop_news(struct goal *g, struct allocation *a);

/* Whether the running pod takes the next address that a server grants. Not if a virtual machine in the pod
 * has the address, because that would keep the old one. */
bool lease_is_sought(const struct statd *s, const struct alloc_row *row);
/* The address that the pod's containers know: the former one until the pod has a new one. */
const char *lease_known_address(const struct alloc_row *row);
/* Gives the row the problem that its pod has no address, for this reason. */
void lease_set_lacking(struct goal *g, struct allocation *a, const char *why);
/* For the copy of a row whose sought lease has passed the checks. */
void lease_set_found(struct goal *g, struct alloc_row *row);
/* Sends the Event for a changed address, once the pod has it. Returns true if it did. */
bool lease_report_change(struct goal *g, struct allocation *a);

/* For the copy of a row whose link is new in its pod, and has no address yet. */
void lease_see_new_link(struct allocation *a, struct alloc_row *row);
/* For a row that an earlier statd has recorded, whose link has these addresses now. Whether that statd may have removed the
 * leased one afterwards. Then lease_end_unrecorded() must follow, so that the address returns only with a new lease. */
bool lease_has_left(const struct alloc_row *row, const struct strlist *addresses);
void lease_end_unrecorded(struct goal *g, struct allocation *a);
/* Whether the attach must get a lease, because the pod would start without its address. */
bool lease_is_due(const struct allocation *a, const struct alloc_row *row);
/* Changes the copy of a row. Its link follows by STEP_UPDATE. */
void lease_set_withheld(struct alloc_row *row, bool is_withheld);

/* Gives the copy of a row the terms and the end of this answer's lease. */
void lease_set_granted(struct alloc_row *row, const struct address_result *answer);
/* Unset: the end is unknown. */
struct rec_int lease_seconds_left(const struct alloc_row *row);
