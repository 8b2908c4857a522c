/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Applies the pod's annotation of Multus to the devices whose class has multusDefinitions. An admission
 * policy has asked for these devices, but it reads the text only with regular expressions. So the text is parsed
 * again here, and the claim is refused unless there is one device for each entry.
 */

#include "statd/claims/claim_internal.h"

/* Parses the annotation, and checks what concerns all its entries. */
[[nodiscard]] int annotation_parse(
	const char *text, const char *namespace, struct selections *ret, struct err *err);
/* Fails for a key of the entry that only Multus supports, and adds a warning for an unknown key. */
[[nodiscard]] int annotation_check_keys(const struct selections *all,
	const struct selection *entry, struct strlist *warnings, struct err *err);

/* Sets the member `entry` of the items. pod is NULL if it was not read; if it is needed, the call
 * then sets plan->lacks_pod and fails. */
[[nodiscard]] int annotation_assign(struct plan *plan, const struct own_configs *configs,
	const json_t *pod, struct err *err);

/* Adds the settings of item->entry to the item's parameters, before these get the pool's defaults. */
[[nodiscard]] int annotation_apply(struct plan_item *item, const struct pool *pool,
	const struct address_pool_list *address_pools, struct err *err);
/* After the defaults: adds a warning for each gateway of default-route that the item's link cannot use. */
void annotation_warn_of_gateways(const struct plan_item *item, struct strlist *warnings);
/* Adds the paths of these settings. They are the tenant's, so the pool's limits apply. */
void annotation_list(const struct plan_item *item, struct strlist *to);
/* After the limits: addresses in a subnet of the network get its gateway and routes. */
void annotation_keep_routes(struct plan_item *item, const struct pool *pool,
	const struct address_pool_list *address_pools);
