/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Checks an answer that would stop a pod, because its address is static or its source has no other one, or that would make
 * it decline a DHCP lease. Two kinds of devices answer for hosts that do not exist:
 *
 *	a switch with ARP suppression  answers broadcasts from its table, but no host answers a unicast
 *	a proxy                        also answers for the addresses around the range
 *
 * Both are tested at once, in rounds of step_ask.c. The pod gets the address if either is found.
 */

#include "statd/state_machine/goal.h"

/* mac has answered for the allocation's address i. failure: for the goal, if that host is real. */
void address_doubt_begin(struct goal *g, struct allocation *a, size_t i, const char *mac,
	const struct err *failure);
/* Sets the addresses and hosts of a round. */
void address_doubt_ask(const struct goal *g, const struct allocation *a, struct device_ask *to);
/* Returns 0 for another round, 1 if the pod keeps the address, and -1 if the goal has failed or asks for another lease. */
int address_doubt_judge(
	struct goal *g, struct allocation *a, const struct strmap *answers, bool is_last);

/* Counts an address that the device does not get, and reports the first one. */
void address_report_skipped(
	struct goal *g, struct allocation *a, const char *address, const char *why);
