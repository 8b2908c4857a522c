/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Resolves interface.stableMAC: a MAC address that follows from names, and so is the same for a pod
 * that is created again, on any node. Rows and managers see only interface.hardwareAddr.
 */

#include "statd/claims/claim.h"
#include "statd/addresses/freed_addresses.h"

struct device_identity {
	const char *cluster_id, *namespace;
	/* The owner. "": it is no part of the identity.
	 *	a claim from a template		pod_name and pod_claim_name
	 *	one for extended resources	pod_name
	 *	that of a command		pod_claim_name
	 *	any other			claim_name */
	const char *pod_name, *pod_claim_name, *claim_name;
	const char *pool;
	size_t position; /* among the owner's devices of that pool */
};

/* A locally administered unicast address, which the caller frees. Users have it in the reservations
 * of their DHCP servers, so it must be the same in every release. */
char *device_identity_mac(const struct device_identity *identity);

/* Call it when the item has its pool and its parameters, and those before it have theirs. Sets
 * plan->lacks_cluster_id and fails if the rules have none. ERR_BUSY while another claim of the node
 * has the address. */
[[nodiscard]] int plan_settle_identity(struct plan *plan, const struct plan_rules *rules,
	const struct tables *tables, struct plan_item *item, struct err *err);

/* For a pod whose name ends with an ordinal: the pod of its StatefulSet whose stable MAC address in the same pool this is. The caller
 * frees the name; NULL if there is none. A node may not list claims, so it cannot look the address up. */
char *row_sibling_with_mac(
	const struct alloc_row *row, const char *cluster_id, const char *mac);

/* The names by which the item gets an address of a range again. They are borrowed from the plan. */
struct address_owner plan_address_owner(
	const struct plan *plan, const struct plan_item *item, bool is_command);
