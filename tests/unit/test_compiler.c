/* SPDX-License-Identifier: Apache-2.0 */
/* What the code expects of the compiler and of the Makefile's flags, beyond the standard. */
#include <check.h>
#include <string.h>

#include "tests/unit/unit.h"

/* The kernel refuses a union bpf_attr unless all bytes after the command's own fields are zero. */
union request {
	char command;
	unsigned char bytes[256];
};

START_TEST(initializer_clears_a_whole_union)
{
	static const unsigned char zeros[sizeof(union request)];
	union request request;

	memset(&request, 0xff, sizeof(request));
	request = (union request){};
	ck_assert_mem_eq(request.bytes, zeros, sizeof(zeros));

	memset(&request, 0xff, sizeof(request));
	request = (union request){.command = 1};
	ck_assert_mem_eq(request.bytes + 1, zeros, sizeof(zeros) - 1);
}
END_TEST

static Suite *suite(void)
{
	Suite *s = suite_create("compiler");
	TCase *c = tcase_create("compiler");

	tcase_add_test(c, initializer_clears_a_whole_union);
	suite_add_tcase(s, c);
	return s;
}

int main(void)
{
	return unit_run(suite());
}
