/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What statd's tables cost, and what waits beside them. The figures are of the C library's own account, so that they are the
 * same on every run; the limits are a quarter above what they are, for libraries that round
 * otherwise.
 */
#include <check.h>
#include <fcntl.h>
#include <malloc.h>
#include <stdlib.h>
#include <string.h>

#include "common/record/mp.h"
#include "draplugind/tree.h"
#include "statd/claims/claim.h"
#include "statd/store/status_queue.h"
#include "statd/tables/inventory.h"
#include "tests/unit/managers.h"
#include "tests/unit/records.h"
#include "tests/unit/unit.h"

#ifdef NETCLAIM_SANITIZED
#define SANITIZED true
#else
#define SANITIZED false
#endif

#define N_DEVICES 4096
#define N_ALLOCS  1000

#define MAX_DUMMY_ROW   432  /* bytes: a name, its state and two attributes */
#define MAX_VF_ROW      700  /* a state of 200 bytes and six attributes of 250 */
#define MAX_ALLOC_ROW   1370 /* such a device, two UIDs, a sandbox's id, and what its interface is like */
#define MAX_VF_UNPACKED 640  /* a device of a message that was read */
#define MAX_SAME_ROW    16   /* what telling the same again leaves behind */
#define MAX_STATUS_DUE  1500 /* a claim whose status is not written yet, with such a device */
#define MAX_CLAIM_ASKED 1100 /* a claim of a directory that a prepare waits for */

static struct tables tables;

#define STATUS_SKIP 77 /* tests/run */

static void setup(void)
{
	tables_init(&tables);
}

static void teardown(void)
{
	tables_fini(&tables);
}

/* Bytes that are allocated. */
static size_t heap_bytes(void)
{
	struct mallinfo2 info;

	(void)malloc_trim(0);
	info = mallinfo2();
	return info.uordblks + info.hblkhd;
}

static json_t *dummy(unsigned i)
{
	char name[16];

	(void)snprintf(name, sizeof(name), "dummy%u", i);
	return json_pack("{ss ss ss s{sssssisi} s{s{ss}s{ss}}}", "name", name, "ifName", name,
		"kernelIfName", name, "state", "Name", name, "HWAddr", "", "MTU", 0, "Flags", 0,
		"attributes", "ifName", "string", name, "kernelIfName", "string", name);
}

static json_t *virtual_function(unsigned i)
{
	char name[32], address[32], link[16];

	(void)snprintf(
		name, sizeof(name), "0000-%02x-%02x-%u", i >> 8 & 255, i >> 3 & 31, i & 7);
	(void)snprintf(address, sizeof(address), "0000:%02x:%02x.%u", i >> 8 & 255, i >> 3 & 31,
		i & 7);
	(void)snprintf(link, sizeof(link), "ens1f0v%u", i);
	return json_pack(
		"{ss ss ss s{ss ss ss ss ss ss ss si} s{s{ss}s{ss}s{ss}s{ss}s{ss}s{ss}}}",
		"name", name, "ifName", link, "kernelIfName", link, "state", "Addr", address,
		"Driver", "mlx5_core", "Vendor", "0x15b3", "DeviceID", "0x1018",
		"KernelIfaceName", link, "PfName", "ens1f0", "PfAddr", "0000:03:00.0",
		"VfIndex", i, "attributes", "kernelIfName", "string", link, "pfName", "string",
		"ens1f0", "resource.kubernetes.io/pciBusID", "string", address, "vendor",
		"string", "0x15b3", "deviceID", "string", "0x1018", "driver", "string",
		"mlx5_core");
}

/* The inventory as its manager's message has it. */
static void make_message(json_t *make(unsigned i), struct buf *ret)
{
	json_t *devices = json_array(), *list;

	for (unsigned i = 0; i < N_DEVICES; i++)
		(void)json_array_append_new(devices, make(i));
	list = json_pack("{so}", "devices", devices);
	mp_encode(list, ret);
	json_decref(list);
}

static void read_message(const struct buf *message, struct device_list *ret)
{
	cleanup_mp_doc struct mp_doc doc = {};
	struct err err = ERR_INIT;

	ck_assert_int_eq(mp_check(mp_open(&doc, message->data, message->len), &err), 0);
	ck_assert_int_eq(rec_unpack(&rec_device_list, &doc.root, ret, &err), 0);
	ck_assert_uint_eq(ret->devices.n, N_DEVICES);
}

static void report(const struct manager_type *manager, const struct buf *message)
{
	struct device_list list = {};

	read_message(message, &list);
	inventory_report(&tables, manager, &list);
	rec_fini(&rec_device_list, &list);
}

/* As placing the devices does it: each row once more, in one transaction. */
static void put_into_pool(void)
{
	db_begin(tables.db);
	for (const struct table_row *at = table_first(tables.devices); at;
		at = table_next(at)) {
		struct device_row row;
		struct err err;

		rec_copy(&rec_device_row, &row, device_row_of(at));
		row.pool = xstrdup("fast-net");
		ck_assert_int_eq(table_update(tables.devices, &row, &err), 0);
	}
	db_commit(tables.db);
}

static const struct {
	const char *what;
	const struct manager_type *manager;
	json_t *(*make)(unsigned i);
	size_t max;
} kinds[] = {
	{"dummy link", MANAGER_DUMMY, dummy, MAX_DUMMY_ROW},
	{"virtual function", MANAGER_SRIOV, virtual_function, MAX_VF_ROW},
};

START_TEST(device_row)
{
	cleanup_buf struct buf message = BUF_INIT;
	size_t before, bytes;

	make_message(kinds[_i].make, &message);
	before = heap_bytes();
	report(kinds[_i].manager, &message);
	put_into_pool();
	bytes = (heap_bytes() - before) / N_DEVICES;
	ck_assert_uint_eq(table_count(tables.devices), N_DEVICES);
	ck_assert_msg(bytes <= kinds[_i].max, "the row of a %s takes %zu bytes", kinds[_i].what,
		bytes);
	before = heap_bytes();
	report(kinds[_i].manager, &message);
	bytes = (heap_bytes() - before) / N_DEVICES;
	ck_assert_msg(bytes <= MAX_SAME_ROW, "the same again takes %zu bytes more", bytes);
}
END_TEST

START_TEST(unpacked_device)
{
	cleanup_buf struct buf message = BUF_INIT;
	struct device_list list = {};
	size_t before, bytes;

	make_message(virtual_function, &message);
	before = heap_bytes();
	read_message(&message, &list);
	bytes = (heap_bytes() - before) / N_DEVICES;
	ck_assert_msg(bytes <= MAX_VF_UNPACKED, "a device of a message takes %zu bytes", bytes);
	rec_fini(&rec_device_list, &list);
	ck_assert_uint_le(heap_bytes() - before, 65536);
}
END_TEST

static void insert_allocation(unsigned i)
{
	cleanup_free char *uid = xasprintf("%08x-1111-2222-3333-444455556666", i);
	cleanup_free char *sandbox = xasprintf("%064x", i), *claim = xasprintf("claim-%u", i);
	struct alloc_row row = {.manager = xstrdup("sr-iov"),
		.logical_pool = xstrdup("fast-net"),
		.pod_uid = xasprintf("%08x-9999-8888-7777-666655554444", i),
		.claim_uid = xstrdup(uid),
		.config = xcalloc(1, sizeof(struct device_config)),
		.claim_namespace = xstrdup("default"),
		.claim_name = xstrdup(claim),
		.pod_name = xasprintf("pod-%u", i),
		.request = xstrdup("net"),
		.dra_pool = xstrdup("node-1"),
		.sandbox_id = xstrdup(sandbox),
		.pod_if_name = xstrdup("net1"),
		.prepared = xcalloc(1, sizeof(struct device))};
	json_t *device = virtual_function(i);
	struct err err = ERR_INIT;

	ck_assert_int_eq(
		rec_decode(&rec_device, device, REC_STRICT, "", NULL, row.prepared, &err), 0);
	json_decref(device);
	row.device_name = xstrdup(row.prepared->name);
	row.prepared_device = packed_copy(row.prepared->state);
	ck_assert_int_eq(table_insert(tables.allocations, &row, &err), 0);
}

START_TEST(allocation_row)
{
	size_t before, bytes;

	before = heap_bytes();
	for (unsigned i = 0; i < N_ALLOCS; i++)
		insert_allocation(i);
	bytes = (heap_bytes() - before) / N_ALLOCS;
	ck_assert_msg(bytes <= MAX_ALLOC_ROW, "an allocation's row takes %zu bytes", bytes);
}
END_TEST

/* While the API server is away, that of every claim is. */
START_TEST(status_that_is_due)
{
	struct store *no_store = NULL;
	struct status_queue queue;
	size_t before, bytes;
	uv_loop_t loop;

	for (unsigned i = 0; i < N_ALLOCS; i++)
		insert_allocation(i);
	ck_assert_int_eq(uv_loop_init(&loop), 0);
	status_queue_init(&queue, &loop, &no_store, NULL, NULL);
	before = heap_bytes();
	for (const struct table_row *at = table_first(tables.allocations); at; at = table_next(at)) {
		const struct alloc_row *row = alloc_row_of(at);
		const struct claim_ref ref = {row->claim_namespace, row->claim_name, row->claim_uid};
		json_t *devices;
		struct err err;

		ck_assert_int_eq(claim_status_entries(&row, 1, "driver.example.com", 0, &devices, &err), 0);
		status_queue_write(&queue, &ref, NULL, devices, 0, NULL, NULL);
	}
	bytes = (heap_bytes() - before) / N_ALLOCS;
	ck_assert_msg(bytes <= MAX_STATUS_DUE, "a status that is due takes %zu bytes", bytes);
	status_queue_close(&queue);
	(void)uv_run(&loop, UV_RUN_DEFAULT);
	status_queue_fini(&queue);
	ck_assert_int_eq(uv_loop_close(&loop), 0);
}
END_TEST

static void note_most(void *ctx, const struct err *err, const json_t *claim)
{
	size_t *most = ctx;
	const size_t now = heap_bytes();

	ck_assert(!err && claim);
	*most = MAX(*most, now);
}

START_TEST(claims_that_are_asked_for_at_once)
{
	json_t *claim = json_pack("{ss s{ss ss ss}}", "kind", "ResourceClaim", "metadata",
		"namespace", "default", "name", "c1", "uid", "uid-1");
	char directory[] = "/tmp/test_memory-XXXXXX", driver[] = "driver.example.com";
	size_t before, most = 0, bytes;
	struct store *store;
	struct err err;
	uv_loop_t loop;

	ck_assert_int_eq(uv_loop_init(&loop), 0);
	ck_assert_ptr_nonnull(mkdtemp(directory));
	store = store_dir_new(&loop, directory, &err);
	ck_assert_ptr_nonnull(store);
	store->driver_name = driver;
	ck_assert_int_eq(store->ops->add_claim(store, claim, &err), 0);
	json_decref(claim);
	before = heap_bytes();
	for (unsigned i = 0; i < N_ALLOCS; i++)
		store->ops->get_claim(store, "default", "c1", note_most, &most);
	(void)uv_run(&loop, UV_RUN_DEFAULT);
	bytes = (most - before) / N_ALLOCS;
	ck_assert_msg(bytes <= MAX_CLAIM_ASKED, "a claim that is asked for takes %zu bytes", bytes);
	store_free(store);
	ck_assert_int_eq(uv_loop_close(&loop), 0);
	ck_assert_int_eq(tree_remove(AT_FDCWD, directory, &err), 0);
}
END_TEST

int main(void)
{
	Suite *suite;
	TCase *tc;

	if (SANITIZED) {
		puts("a sanitized build allocates in its own way");
		return STATUS_SKIP;
	}
	suite = suite_create("memory");
	tc = tcase_create("memory");
	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_loop_test(tc, device_row, 0, ARRAY_SIZE(kinds));
	tcase_add_test(tc, unpacked_device);
	tcase_add_test(tc, allocation_row);
	tcase_add_test(tc, status_that_is_due);
	tcase_add_test(tc, claims_that_are_asked_for_at_once);
	suite_add_tcase(suite, tc);
	return unit_run(suite);
}
