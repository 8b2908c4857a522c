/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Brings a link to its description (statd/plan/claim_follow.h). An attach, a repair, a restart
 * and a change of the configuration or the node all do that in the same way:
 *
 *	link_describe() ─▶ link_reach(stage) ─▶ steps ─▶ the manager's answer ─▶ link_reach(stage)
 */

#include "statd/state_machine/goal.h"

/* Gives the allocation's row its present description. What differs becomes row->change. */
void link_describe(struct goal *g, struct allocation *a);
/* Records the link's stage, and schedules the steps that it still needs. */
void link_reach(struct goal *g, struct allocation *a, enum link_stage stage);
/* Whether netclaim may have routing tables or rules in the row's pod. An update restores those. */
bool row_has_routing_in_pod(const struct alloc_row *row);

/* Whether the row's description has changed, or its pod lacks a part of it. */
bool row_is_behind(struct statd *s, const struct alloc_row *row);
/* The same without the pod's tables and the sysctls, which can follow an attach. */
bool link_is_behind(struct statd *s, const struct alloc_row *row);
/* Whether its routes may cover the cluster's Services. If so, statd watches their subnets. */
bool row_needs_services(struct statd *s, const struct alloc_row *row);
bool services_are_unknown(const struct statd *s);
/* Adds the spans of load balancer and external addresses that pods reach by eth0. An address that a pod of
 * this node has is left out, because the node may have no path to that pod. */
void list_service_addresses(const struct statd *s, struct strlist *to);
/* Adds the cluster's addresses and the pod's other links to the description of the row's link. The second function frees them. */
void attach_add_cluster(
	const struct statd *s, const struct alloc_row *row, struct device_attach *to);
void attach_drop_cluster(struct device_attach *request);
/* Whether the row's link has the address of a Service, so that the list above changes when the link comes or goes. */
bool row_has_service_address(const struct statd *s, const struct alloc_row *row);

/* Whether the link of an attach was in its pod before, with all its settings. */
bool link_was_in_use(const struct allocation *a);

/* The current step has put its part of row->change in force. */
void link_change_done(struct goal *g, struct allocation *a);
/* Adds a path to the row's pending change. */
void link_add_change(struct goal *g, struct allocation *a, const char *path);
/* The current step has failed. A new link's attach fails, with `what` in its message. A running pod
 * keeps what it has, and gets this problem. */
void link_step_failed(struct goal *g, struct allocation *a, enum problem_kind kind,
	const struct err *err, const char *what, bool is_worth_a_retry);
