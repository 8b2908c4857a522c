/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Has ipam-dhcp renew the leases of pods, whatever the configuration says. If it cannot, an alarm rings when a lease ends. */

#include "statd/state_machine/goal.h"

/* For the leases of a claim, or with NULL all leases. Waits some seconds for a DHCP daemon that is not connected. */
void renewals_soon(struct statd *s, const char *claim_uid);
/* Has statd look at a lease after so many seconds, in case that ipam-dhcp stays silent. */
void renewals_await_end(struct statd *s, struct rec_int left);
/* The result of STEP_RENEW. err NULL: ipam-dhcp has the lease. overdue: why no server renews it, or NULL. */
void renewal_end(
	struct goal *g, struct allocation *a, const struct err *err, const char *overdue);
/* Adds a note if pods have leases, and the configuration no longer has DHCP. */
void renewals_note(const struct statd *s, struct strlist *to);
