/* SPDX-License-Identifier: Apache-2.0 */
/* Rules for files: each test that confines does so in a process of its own, which Check forks. */
#include "common/base/landlock.h"

#include <check.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/landlock.h>
#include <seccomp.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "draplugind/tree.h"
#include "tests/unit/unit.h"

static char top[32];

static char *path_of(const char *name)
{
	return xasprintf("%s/%s", top, name);
}

static void make_file(const char *name)
{
	cleanup_free char *path = path_of(name);
	cleanup_close int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

	ck_assert_int_ge(fd, 0);
}

static void make_dir(const char *name)
{
	cleanup_free char *path = path_of(name);

	ck_assert_int_eq(mkdir(path, 0755), 0);
}

/* 0, or errno. */
static int try_open(const char *name, int flags)
{
	cleanup_free char *path = path_of(name);
	cleanup_close int fd = open(path, flags | O_CLOEXEC, 0600);

	return fd < 0 ? errno : 0;
}

static void setup(void)
{
	(void)snprintf(top, sizeof(top), "/tmp/test_landlock-XXXXXX");
	ck_assert_ptr_nonnull(mkdtemp(top));
	make_dir("a");
	make_dir("b");
	make_file("a/file");
	make_file("b/file");
}

static void teardown(void)
{
	struct err err;

	ck_assert_int_eq(tree_remove(AT_FDCWD, top, &err), 0);
}

static const struct file_rule rules[] = {
	{"<dir>/a", FILE_READ, 0},
	{"<made>", FILE_READ | FILE_REPLACE, 0750},
	{"<none>", FILE_READ, 0},
	{"/nonexistent/file", FILE_READ, 0},
};

static void confine(const struct file_place *places)
{
	struct err err = ERR_INIT;

	ck_assert_int_eq(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), 0);
	landlock_make_dirs(rules, ARRAY_SIZE(rules), places);
	ck_assert_msg(landlock_confine(rules, ARRAY_SIZE(rules), places, false, &err) == 0, "%s",
		err.message);
}

static void assert_rules_hold(void)
{
	ck_assert_int_eq(try_open("a/file", O_RDONLY), 0);
	ck_assert_int_eq(try_open("a/file", O_WRONLY), EACCES);
	ck_assert_int_eq(try_open("a", O_RDONLY | O_DIRECTORY), EACCES);
	ck_assert_int_eq(try_open("a/new", O_WRONLY | O_CREAT), EACCES);
	ck_assert_int_eq(try_open("b/file", O_RDONLY), EACCES);
}

/* The confined process cannot tidy up, so each of these is a child of the test's. */
static void in_child(void (*body)(void))
{
	int status;
	pid_t pid = fork();

	ck_assert_int_ge(pid, 0);
	if (pid == 0) {
		body();
		_exit(0);
	}
	ck_assert_int_eq(waitpid(pid, &status, 0), pid);
	ck_assert_int_eq(status, 0);
}

static void by_path(void)
{
	cleanup_free char *made = path_of("made");

	confine(PLACES(PLACE("dir", top), PLACE("made", made)));
	assert_rules_hold();
	ck_assert_int_eq(try_open("made/new", O_WRONLY | O_CREAT), 0);
}

START_TEST(places_are_paths)
{
	cleanup_free char *made = path_of("made");
	struct stat st;

	(void)umask(0077);
	in_child(by_path);
	ck_assert_int_eq(stat(made, &st), 0);
	ck_assert_uint_eq(st.st_mode & 07777, 0750);
}
END_TEST

static void by_descriptor(void)
{
	int fd = open(top, O_PATH | O_CLOEXEC);

	confine(PLACES({.name = "dir", .dir_fd = fd}));
	assert_rules_hold();
}

START_TEST(places_are_descriptors)
{
	in_child(by_descriptor);
}
END_TEST

static void replaced(void)
{
	cleanup_free char *old = path_of("a");
	struct ruled_dir dir;

	ruled_dir_init(&dir, old);
	ck_assert(!ruled_dir_is_replaced(&dir, old));
	confine(PLACES(PLACE("dir", top)));
	in_child(assert_rules_hold);
	/* by a process that is not confined */
	(void)raise(SIGSTOP);
	ck_assert_int_eq(try_open("a/file", O_RDONLY), EACCES);
	ck_assert(ruled_dir_is_replaced(&dir, old));
}

START_TEST(successor_of_a_directory_is_closed)
{
	cleanup_free char *old = path_of("a"), *new = path_of("old");
	int status;
	pid_t pid = fork();

	ck_assert_int_ge(pid, 0);
	if (pid == 0) {
		replaced();
		_exit(0);
	}
	ck_assert_int_eq(waitpid(pid, &status, WUNTRACED), pid);
	ck_assert(WIFSTOPPED(status));
	ck_assert_int_eq(rename(old, new), 0);
	make_dir("a");
	make_file("a/file");
	ck_assert_int_eq(kill(pid, SIGCONT), 0);
	ck_assert_int_eq(waitpid(pid, &status, 0), pid);
	ck_assert_int_eq(status, 0);
}
END_TEST

/* --- kernels without ---------------------------------------------------------------------- */

static const struct {
	int sys;
	const char *message;
} missing[] = {
	{ENOSYS, "this kernel has no Landlock"},
	{EOPNOTSUPP, "Landlock is switched off: see lsm= in kernel-parameters(7)"},
	{EPERM, "the container forbids Landlock"},
};

START_TEST(nothing_is_confined_without_landlock)
{
	scmp_filter_ctx filter = seccomp_init(SCMP_ACT_ALLOW);
	cleanup_buf struct buf open_left = BUF_INIT;
	struct err err = ERR_INIT;

	ck_assert_ptr_nonnull(filter);
	ck_assert_int_eq(seccomp_rule_add(filter, SCMP_ACT_ERRNO((unsigned)missing[_i].sys),
				 SYS_landlock_create_ruleset, 0),
		0);
	ck_assert_int_eq(seccomp_load(filter), 0);
	seccomp_release(filter);
	ck_assert_int_eq(landlock_confine(rules, ARRAY_SIZE(rules), NULL, false, &err), 1);
	ck_assert_str_eq(err.message, missing[_i].message);
	landlock_left_open(&open_left);
	ck_assert_ptr_nonnull(strstr(open_left.data, missing[_i].message));
	ck_assert_int_eq(try_open("b/file", O_RDWR), 0);
}
END_TEST

/* --- texts -------------------------------------------------------------------------------- */

/* As the kubelet has a token: token -> ..data/token, ..data -> ..2026; and one that lies elsewhere. */
START_TEST(directories_outlive_a_file)
{
	cleanup_free char *token = path_of("a/token"), *data = path_of("a/..data");
	cleanup_free char *elsewhere = path_of("a/elsewhere");
	cleanup_free char *a = path_of("a"), *b = path_of("b"), *now = path_of("a/..2026");
	struct strlist dirs = {};

	make_dir("a/..2026");
	make_file("a/..2026/token");
	ck_assert_int_eq(symlink("..2026", data), 0);
	ck_assert_int_eq(symlink("..data/token", token), 0);
	ck_assert_int_eq(symlink("../b/file", elsewhere), 0);
	landlock_add_dirs_of(&dirs, token);
	landlock_add_dirs_of(&dirs, elsewhere);
	ck_assert_uint_eq(dirs.n, 3);
	ck_assert_str_eq(dirs.v[0], a);
	ck_assert_str_eq(dirs.v[1], now);
	ck_assert_str_eq(dirs.v[2], b);
	strlist_fini(&dirs);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("landlock");
	TCase *tcase = tcase_create("landlock");

	tcase_add_checked_fixture(tcase, setup, teardown);
	if (syscall(SYS_landlock_create_ruleset, NULL, 0, LANDLOCK_CREATE_RULESET_VERSION) > 0) {
		tcase_add_test(tcase, places_are_paths);
		tcase_add_test(tcase, places_are_descriptors);
		tcase_add_test(tcase, successor_of_a_directory_is_closed);
	} else {
		puts("skipped: what rules do, since this kernel has no Landlock");
	}
	tcase_add_loop_test(
		tcase, nothing_is_confined_without_landlock, 0, (int)ARRAY_SIZE(missing));
	tcase_add_test(tcase, directories_outlive_a_file);
	suite_add_tcase(suite, tcase);
	return unit_run_forked(suite);
}
