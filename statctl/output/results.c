/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/output/results.h"

#include "common/base/util.h"
#include "common/record/json_member.h"

#define MAX_NAMES 4

char *format_names(const json_t *names)
{
	const size_t n = json_array_size(names), shown = n > MAX_NAMES ? MAX_NAMES - 1 : n;
	struct buf text = BUF_INIT;

	for (size_t i = 0; i < shown; i++)
		buf_printf(&text, "%s%s",
			i == 0       ? ""
			: i + 1 == n ? " and "
				     : ", ",
			json_string_value(json_array_get(names, i)));
	if (n > shown)
		buf_printf(&text, " and %zu more", n - shown);
	return buf_take(&text);
}

char *format_strings(const struct strlist *names)
{
	json_auto_t *list = json_of_strings(names);

	return format_names(list);
}

json_t *group_by_reason(json_t *groups, const char *reason, const char *node)
{
	json_t *group = (json_t *)(uintptr_t)json_find_by(groups, "reason", reason);

	if (!group) {
		cleanup_free char *text = xstrdup(reason);

		str_sanitize(text);
		group = allocated(json_pack("{ss s[]}", "reason", text, "nodes"));
		(void)json_array_append_new(groups, group);
	}
	(void)json_array_append_new(json_object_get(group, "nodes"), json_string(node));
	return group;
}
