/* SPDX-License-Identifier: Apache-2.0 */
/* DeviceInfo files: their names, content and mode, and what is in their place. */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "draplugind/devinfo.h"
#include "draplugind/tree.h"
#include "tests/unit/unit.h"

#define NAME "intel.com-sriov_net-0000:03:02.1-device.json"
#define TEXT "{\"type\":\"pci\",\"version\":\"1.1.0\",\"pci\":{\"pci-address\":\"0000:03:02.1\"}}"

static struct fixture {
	char dir[32];
	int fd;
	struct err err;
} t;

static struct multus_device vf = {
	.resource_name = (char[]){"intel.com/sriov_net"}, .device_id = (char[]){"0000:03:02.1"}};

static void setup(void)
{
	t = (struct fixture){.dir = "/tmp/test_devinfo-XXXXXX"};
	ck_assert_ptr_nonnull(mkdtemp(t.dir));
	t.fd = open(t.dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	ck_assert_int_ge(t.fd, 0);
	(void)umask(0027); /* as every daemon sets it */
}

static void teardown(void)
{
	close_fd(&t.fd);
	ck_assert_int_eq(tree_remove(AT_FDCWD, t.dir, &t.err), 0);
}

static const struct {
	const char *resource, *id, *name;
} names[] = {
	{"intel.com/sriov_net", "0000:03:02.1", NAME},
	{"intel.com/sriov_net", "dummy0", NULL}, /* it has no PCI address */
	{"intel.com/sriov_net", "../0000:03:02.1", NULL},
	{"intel.com/../../x", "0000:03:02.1", NULL},
	{"intel.com", "0000:03:02.1", NULL},
	{"", "", NULL},
};

START_TEST(names_are_made_of_names_only)
{
	struct strlist made = {};

	devinfo_names(names[_i].resource, NULL, names[_i].id, &made);
	ck_assert(str_equal(made.n ? made.v[0] : NULL, names[_i].name));
	strlist_fini(&made);
}
END_TEST

static int write_for(const char *dir, struct multus_device *multus)
{
	return devinfo_write(dir, "claim", &(const struct prepared_device){.multus = multus}, &t.err);
}

static void write_and_check(void)
{
	struct stat st;

	ck_assert_msg(write_for(t.dir, &vf) == 0, "%s", t.err.message);
	ck_assert(tree_holds(t.fd, NAME, TEXT, sizeof(TEXT) - 1));
	ck_assert_int_eq(fstatat(t.fd, NAME, &st, AT_SYMLINK_NOFOLLOW), 0);
	ck_assert_uint_eq(st.st_mode, S_IFREG | 0444);
}

START_TEST(a_file_is_written_replaced_and_removed)
{
	struct strlist all = {};

	strlist_add(&all, NAME);
	write_and_check();
	write_and_check();
	ck_assert_int_eq(devinfo_remove(t.dir, &all, &t.err), 0);
	ck_assert_int_eq(faccessat(t.fd, NAME, F_OK, 0), -1);
	ck_assert_int_eq(devinfo_remove(t.dir, &all, &t.err), 0);
	/* a link in its place is replaced, not followed */
	ck_assert_int_eq(symlinkat("/nonexistent/file", t.fd, NAME), 0);
	write_and_check();
	strlist_fini(&all);
}
END_TEST

START_TEST(a_missing_directory_matters_to_a_device_that_needs_it)
{
	struct multus_device dummy = {.resource_name = vf.resource_name, .device_id = (char[]){"dummy0"}};
	struct strlist all = {};

	strlist_add(&all, NAME);
	ck_assert_int_eq(write_for("/nonexistent", &dummy), 0);
	ck_assert_int_eq(devinfo_remove("/nonexistent", &all, &t.err), 0);
	ck_assert_int_eq(write_for("/nonexistent", &vf), -1);
	ck_assert_str_eq(t.err.message, "directory of DeviceInfo files, /nonexistent: No such file or directory");
	strlist_fini(&all);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("devinfo");
	TCase *tc = tcase_create("devinfo");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_loop_test(tc, names_are_made_of_names_only, 0, (int)ARRAY_SIZE(names));
	tcase_add_test(tc, a_file_is_written_replaced_and_removed);
	tcase_add_test(tc, a_missing_directory_matters_to_a_device_that_needs_it);
	suite_add_tcase(suite, tc);
	return unit_run(suite);
}
