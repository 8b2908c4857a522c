/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Sends the traffic that a claim names to its queue. All do nothing for a claim that names none. */

#include "dmgr-rxqueue/rxqueue.h"

/* The flows of an allocation: none before the container runtime has reported the pod's addresses. */
struct flows steering_flows(const struct manager_device *d);
/* For the setup: whether the adapter can. */
[[nodiscard]] int steering_check(
	const struct manager_device *d, const char *if_name, struct err *err);
/* Which of the claim's traffic its rules miss on this adapter, and the remedy; NULL: none. */
const char *steering_note(const struct manager_device *d, const char *if_name);
/* Whether each flow has its rule. */
bool steering_is_complete(const struct rules *rules, const struct flows *flows, uint32_t queue);
/* Adds the rules that are missing. After a failure those are deleted again, unless the adapter refuses. *steered is what may
 * have a rule, before and after; rules for other addresses than the pod's present ones are deleted first. */
[[nodiscard]] int steering_add(const struct manager_device *d, const char *if_name,
	struct flows *steered, struct err *err);
/* Can be repeated. An interface that is missing has no rules. */
[[nodiscard]] int steering_remove(
	struct rxqueue *r, const struct manager_device *d, struct err *err);
