/* SPDX-License-Identifier: Apache-2.0 */
#include "common/kube/node_config.h"

#include "common/base/util.h"

bool is_written_by_operator(const json_t *object)
{
	const json_t *entries =
		json_object_get(json_object_get(object, "metadata"), "managedFields");
	const json_t *entry;
	size_t i;

	json_array_foreach (entries, i, entry)
		if (str_equal(json_string_value(json_object_get(entry, "manager")),
			    OPERATOR_FIELD_MANAGER))
			return true;
	return false;
}
