/* SPDX-License-Identifier: Apache-2.0 */
#include "common/record/json_member.h"
#include "statctl/output/results.h"
#include "statctl/proving/testing.h"

bool test_choice_has(const struct test_choice *choice, const char *network)
{
	for (char *const *name = choice->networks; *name; name++)
		if (str_equal(*name, network))
			return true;
	return !choice->networks[0];
}

int test_choice_check(const struct test_choice *choice, const json_t *known, struct err *err)
{
	json_auto_t *names = json_array();
	cleanup_free char *listed = NULL;

	JSON_FOR_EACH_MEMBER (name, unused, known)
		(void)json_array_append_new(names, json_string(name));
	listed = format_names(names);
	if (json_array_size(names) == 0)
		return err_set(err, ERR_NOT_FOUND,
			"the configuration has no networks; pools of the long form are not tested");
	for (char *const *name = choice->networks; *name; name++)
		if (!json_object_get(known, *name))
			return err_set(err, ERR_NOT_FOUND,
				"there is no network %.64s; the configuration has %s", *name,
				listed);
	return 0;
}
