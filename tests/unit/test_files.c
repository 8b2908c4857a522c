/* SPDX-License-Identifier: Apache-2.0 */
/* The child that writes draplugind's files: what it does for a parent that works, and for one
 * that was taken over. */
#include "draplugind/files.h"

#include <check.h>
#include <fcntl.h>
#include <sched.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/child.h"
#include "common/base/file.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "draplugind/tree.h"
#include "tests/unit/unit.h"

#define DRIVER   "networkdriver.cilium.io"
#define UID      "11111111-2222-3333-4444-555555555555"
#define METADATA "kubelet/plugins/" DRIVER "/dra-device-metadata"
#define SPEC     "cdi/" DRIVER "_metadata_" UID "_net.json"

static struct fixture {
	char top[32], kubelet[48], cdi[48], devinfo[48];
	struct files files;
	struct err err;
} t;

static char c1[] = "c1", ns[] = "default", uid[] = UID, request[] = "net/fast",
	    other[] = "net/slow", pool[] = "node", device[] = "dummy0";
static const struct claim_ref claim = {.namespace = ns, .name = c1, .uid = uid};
static struct prepared_device devices[] = {{.request = request, .pool = pool, .device = device},
	{.request = other, .pool = pool, .device = device}};
static const struct claim_prepare_result prepared = {.devices = {devices, ARRAY_SIZE(devices)}};

static void setup(void)
{
	t = (struct fixture){.top = "/tmp/test_files-XXXXXX"};
	ck_assert_ptr_nonnull(mkdtemp(t.top));
	(void)snprintf(t.kubelet, sizeof(t.kubelet), "%s/kubelet", t.top);
	(void)snprintf(t.cdi, sizeof(t.cdi), "%s/cdi", t.top);
	(void)snprintf(t.devinfo, sizeof(t.devinfo), "%s/devinfo", t.top);
	ck_assert_int_eq(mkdir(t.kubelet, 0755), 0);
	ck_assert_int_eq(mkdir(t.devinfo, 0755), 0);
	(void)umask(0027); /* as every daemon sets it */
	log_init("test", LOG_ERROR);
	ck_assert_msg(
		files_start(&t.files, t.kubelet, t.cdi, t.devinfo, "/sys", false, &t.err) == 0, "%s", t.err.message);
}

static void teardown(void)
{
	files_fini(&t.files);
	ck_assert_int_eq(tree_remove(AT_FDCWD, t.top, &t.err), 0);
}

static void ok(int r)
{
	ck_assert_msg(r >= 0, "%s", t.err.message);
}

static void refused(int r, const char *why)
{
	ck_assert_int_eq(r, -1);
	ck_assert_msg(strstr(t.err.message, why) != NULL, "%s", t.err.message);
	ck_assert(!t.files.over);
}

static bool is_there(const char *path)
{
	cleanup_free char *whole = xasprintf("%s/%s", t.top, path);

	return access(whole, F_OK) == 0;
}

START_TEST(a_claim_has_its_files)
{
	ok(files_set_driver(&t.files, DRIVER, &t.err));
	close_fd(&(int){files_listen(&t.files, FILES_DRA, &t.err)});
	ok(files_write(&t.files, &claim, &prepared, &t.err));
	ck_assert(is_there(METADATA "/default_c1/net/metadata.json") && is_there(SPEC));
	ok(files_remove(&t.files, &claim, &t.err));
	ck_assert(!is_there(METADATA "/default_c1") && !is_there(SPEC));
}
END_TEST

static void start_driver(void)
{
	ok(files_set_driver(&t.files, DRIVER, &t.err));
	close_fd(&(int){files_listen(&t.files, FILES_DRA, &t.err)});
}

static size_t count_entries(const char *path)
{
	cleanup_free char *whole = xasprintf("%s/%s", t.top, path);
	cleanup_close int dir = open(whole, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct strlist entries = {};
	size_t n;

	ok(file_list(dir, &entries, &t.err));
	n = entries.n;
	strlist_fini(&entries);
	return n;
}

static mode_t mode_of(const char *path)
{
	cleanup_free char *whole = xasprintf("%s/%s", t.top, path);
	struct stat st;

	ck_assert_int_eq(stat(whole, &st), 0);
	return st.st_mode & 07777;
}

static void expect(const struct claim_ref *whose)
{
	files_expect(&t.files, whose);
	ok(files_set_driver(&t.files, DRIVER, &t.err)); /* its answer comes after that */
}

START_TEST(files_that_are_expected)
{
	char one[] = "one", two[] = "two";
	struct prepared_device both[] = {devices[0], devices[0]};
	const struct claim_prepare_result result = {.devices = {both, ARRAY_SIZE(both)}};

	both[0].request = one;
	both[1].request = two;
	start_driver();
	expect(&claim);
	ck_assert(is_there(METADATA "/default_c1/.draft"));
	ck_assert_uint_eq(count_entries("cdi"), 1);
	ok(files_write_first(&t.files, &claim, &result, &t.err));
	ck_assert_uint_eq(count_entries(METADATA "/default_c1"), 2);
	ck_assert_uint_eq(count_entries(METADATA "/default_c1/one"), 1);
	ck_assert_uint_eq(count_entries("cdi"), 2);
	ck_assert_int_eq(mode_of(METADATA "/default_c1"), 0755);
	ck_assert_int_eq(mode_of(METADATA "/default_c1/one"), 0755);
	ck_assert_int_eq(mode_of(METADATA "/default_c1/one/metadata.json"), 0644);
	ck_assert_int_eq(mode_of("cdi/" DRIVER "_metadata_" UID "_one.json"), 0644);
	ok(files_write(&t.files, &claim, &result, &t.err));
	ok(files_remove(&t.files, &claim, &t.err));
	ck_assert_uint_eq(count_entries(METADATA), 0);
	ck_assert_uint_eq(count_entries("cdi"), 0);
}
END_TEST

/* Multus attaches the device: its file has another name. */
START_TEST(expected_file_with_the_other_name)
{
	struct prepared_device one = devices[0];
	const struct claim_prepare_result result = {.devices = {&one, 1}};

	one.monitor = (struct rec_bool){true, true};
	start_driver();
	expect(&claim);
	ok(files_write_first(&t.files, &claim, &result, &t.err));
	ck_assert(is_there(METADATA "/default_c1/net/devices.json"));
	ck_assert_uint_eq(count_entries(METADATA "/default_c1/net"), 1);
}
END_TEST

START_TEST(expected_files_that_do_not_come)
{
	start_driver();
	expect(&claim);
	ok(files_cancel(&t.files, &claim, &t.err));
	ck_assert_uint_eq(count_entries(METADATA), 0);
	ck_assert_uint_eq(count_entries("cdi"), 0);

	/* those that the claim has stay */
	ok(files_write(&t.files, &claim, &prepared, &t.err));
	expect(&claim);
	ck_assert_uint_eq(count_entries("cdi"), 1);
	ok(files_cancel(&t.files, &claim, &t.err));
	ck_assert(is_there(METADATA "/default_c1/net/metadata.json") && is_there(SPEC));
	ck_assert_uint_eq(count_entries(METADATA "/default_c1"), 1);
}
END_TEST

/* What comes instead, of the claim or of another one with its name, finds nothing in its way. */
START_TEST(expected_files_and_other_requests)
{
	char other_uid[] = "66666666-7777-8888-9999-000000000000", c2[] = "c2";
	struct claim_ref same_name = claim, next = claim;

	same_name.uid = next.uid = other_uid;
	next.name = c2;
	start_driver();
	expect(&claim);
	ok(files_write(&t.files, &claim, &prepared, &t.err));
	ck_assert_uint_eq(count_entries(METADATA "/default_c1"), 1);
	ok(files_remove(&t.files, &claim, &t.err));

	expect(&claim);
	ok(files_write_first(&t.files, &same_name, &prepared, &t.err));
	ck_assert_uint_eq(count_entries(METADATA "/default_c1"), 1);
	ok(files_remove(&t.files, &same_name, &t.err));

	/* the second of two has its files without a draft, and leaves that of the first */
	expect(&claim);
	expect(&next);
	ok(files_write_first(&t.files, &next, &prepared, &t.err));
	ck_assert(is_there(METADATA "/default_c1/.draft"));
	ok(files_write_first(&t.files, &claim, &prepared, &t.err));
	ck_assert(is_there(METADATA "/default_c1/net/metadata.json") && is_there(SPEC));
	ck_assert(is_there(METADATA "/default_c2/net/metadata.json"));
	ck_assert_uint_eq(count_entries("cdi"), 2);
}
END_TEST

START_TEST(expected_files_at_the_end)
{
	const uint64_t end_ms = now_ms() + 60000;

	start_driver();
	expect(&claim);
	files_fini(&t.files);
	while (is_there(METADATA "/default_c1") && now_ms() < end_ms)
		(void)sched_yield();
	ck_assert_uint_eq(count_entries(METADATA), 0);
	ck_assert_uint_eq(count_entries("cdi"), 0);
}
END_TEST

/* A child that was killed has removed nothing. */
START_TEST(draft_of_an_earlier_process)
{
	cleanup_free char *left = xasprintf("%s/" METADATA "/default_c1/.draft", t.top);

	start_driver();
	ok(files_write(&t.files, &claim, &prepared, &t.err));
	ck_assert_int_eq(mkdir(left, 0755), 0);
	expect(&claim);
	ck_assert(!is_there(METADATA "/default_c1/.draft"));
	ck_assert(is_there(METADATA "/default_c1/net/metadata.json"));
}
END_TEST

START_TEST(a_socket_is_made_and_removed)
{
	const char *const path = "kubelet/plugins_registry/" DRIVER "-reg.sock";
	cleanup_close int fd = -1;

	ok(files_set_driver(&t.files, DRIVER, &t.err));
	fd = files_listen(&t.files, FILES_REGISTRY, &t.err);
	ok(fd);
	ck_assert(is_there(path));
	refused(files_listen(&t.files, FILES_REGISTRY, &t.err), "another process serves it");
	files_unlink(&t.files, FILES_REGISTRY);
	ck_assert(!is_there(path));
}
END_TEST

/* The first name that it hears is statd's: the kubelet is not served before. */
START_TEST(the_driver_keeps_its_name)
{
	refused(files_write(&t.files, &claim, &prepared, &t.err), "no name yet");
	refused(files_set_driver(&t.files, "../../etc", &t.err), "");
	ok(files_set_driver(&t.files, DRIVER, &t.err));
	refused(files_set_driver(&t.files, "gpu.example.com", &t.err), "the driver is " DRIVER);
	ok(files_set_driver(&t.files, DRIVER, &t.err));
}
END_TEST

START_TEST(names_that_lead_elsewhere)
{
	char up[] = "..", path[] = "../../../../etc/x";
	struct claim_ref bad = claim;
	struct prepared_device one = devices[0];
	const struct claim_prepare_result result = {.devices = {&one, 1}};

	ok(files_set_driver(&t.files, DRIVER, &t.err));
	close_fd(&(int){files_listen(&t.files, FILES_DRA, &t.err)});
	bad.namespace = up;
	refused(files_write(&t.files, &bad, &prepared, &t.err), "namespace");
	bad = claim;
	bad.name = path;
	refused(files_remove(&t.files, &bad, &t.err), "name");
	bad = claim;
	bad.uid = path;
	refused(files_write(&t.files, &bad, &prepared, &t.err), "uid");
	one.request = path;
	refused(files_write(&t.files, &claim, &result, &t.err), "request");
	ck_assert(!is_there(METADATA));
}
END_TEST

/* Each is answered, and the next one served. */
START_TEST(bytes_that_are_no_request)
{
	static const struct {
		const char *bytes;
		size_t len;
	} rows[] = {{"", 1}, {"x", 1}, {"w", 1}, {"w\x83", 2}, {"w\xc0", 2},
		{"w\xdf\xff\xff\xff\xff", 6}, {"r\x80", 2}, {"l", 1}, {"l\x02", 2},
		{"l\xff", 2}, {"u\x00\x00", 3}, {"f\x80", 2}, {"c\x80", 2}, {"c", 1}};

	start_driver();
	expect(&claim); /* what it has begun changes nothing */
	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		cleanup_close int file = -1;
		char answer[2 * sizeof(struct err)];

		ck_assert_int_eq(child_send(t.files.fd, rows[i].bytes, rows[i].len, -1), 0);
		ck_assert_int_gt(
			child_receive(t.files.fd, answer, sizeof(answer), 0, &file), 0);
		ck_assert_int_eq(file, -1);
		ck_assert_int_ne(
			(int)((const struct err *)(const void *)answer)->kind, ERR_NONE);
	}
	ok(files_cancel(&t.files, &claim, &t.err));
	ck_assert_uint_eq(count_entries(METADATA), 0);
}
END_TEST

START_TEST(a_directory_that_is_replaced)
{
	ok(files_set_driver(&t.files, DRIVER, &t.err));
	close_fd(&(int){files_listen(&t.files, FILES_DRA, &t.err)});
	ok(rmdir(t.cdi));
	ck_assert_int_eq(files_write(&t.files, &claim, &prepared, &t.err), -1);
	ck_assert(t.files.over);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("files");
	TCase *tcase = tcase_create("files");

	tcase_add_checked_fixture(tcase, setup, teardown);
	tcase_add_test(tcase, a_claim_has_its_files);
	tcase_add_test(tcase, files_that_are_expected);
	tcase_add_test(tcase, expected_file_with_the_other_name);
	tcase_add_test(tcase, expected_files_that_do_not_come);
	tcase_add_test(tcase, expected_files_and_other_requests);
	tcase_add_test(tcase, expected_files_at_the_end);
	tcase_add_test(tcase, draft_of_an_earlier_process);
	tcase_add_test(tcase, a_socket_is_made_and_removed);
	tcase_add_test(tcase, the_driver_keeps_its_name);
	tcase_add_test(tcase, names_that_lead_elsewhere);
	tcase_add_test(tcase, bytes_that_are_no_request);
	tcase_add_test(tcase, a_directory_that_is_replaced);
	suite_add_tcase(suite, tcase);
	return unit_run_forked(suite);
}
