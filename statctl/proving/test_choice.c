/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/output/results.h"
#include "statctl/proving/testing.h"

bool test_choice_has(const struct test_choice *choice, const char *network)
{
	for (char *const *name = choice->networks; *name; name++)
		if (str_equal(*name, network))
			return true;
	return !choice->networks[0];
}

int test_choice_check(
	const struct test_choice *choice, const struct strlist *known, struct err *err)
{
	cleanup_free char *listed = format_strings(known);

	if (known->n == 0)
		return err_set(err, ERR_NOT_FOUND,
			"the configuration has no networks; pools of the long form are not tested");
	for (char *const *name = choice->networks; *name; name++)
		if (!strlist_has(known, *name))
			return err_set(err, ERR_NOT_FOUND,
				"there is no network %.64s; the configuration has %s", *name,
				listed);
	return 0;
}
