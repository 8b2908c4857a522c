/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/claims/claim_results.h"

#include "statd/claims/claim_internal.h"

static bool is_of_node(const json_t *result, const char *driver_name, const char *node_name)
{
	return strcmp(text_at(result, "driver"), driver_name) == 0 &&
	       strcmp(text_at(result, "pool"), node_name) == 0;
}

void claim_list_devices(const struct claim *claim, const char *driver_name,
	const char *node_name, struct strlist *ret)
{
	JSON_FOR_EACH (result, results_of(claim))
		if (is_of_node(result, driver_name, node_name))
			strlist_add(ret, text_at(result, "device"));
}

bool claim_has_device(const struct claim *claim, const char *driver_name, const char *node_name,
	const struct alloc_row *row)
{
	JSON_FOR_EACH (result, results_of(claim))
		if (is_of_node(result, driver_name, node_name) &&
			strcmp(text_at(result, "device"), row->device_name) == 0 &&
			same_share(text_at(result, "shareID"), row->share_id))
			return true;
	return false;
}
