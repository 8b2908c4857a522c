/* SPDX-License-Identifier: Apache-2.0 */
#include <check.h>
#include <string.h>

#include "common/record/packed.h"
#include "ipam-cni/cni.h"
#include "tests/unit/unit.h"

static struct buf text(const char *s)
{
	return (struct buf){.data = (char *)(uintptr_t)s, .len = strlen(s)};
}

/* As host-local 1.1.1 prints it. */
#define TWO_FAMILIES                                                                                                   \
	"{\"cniVersion\":\"1.0.0\",\"ips\":[{\"address\":\"10.9.0.2/24\",\"gateway\":\"10.9.0.1\"},"                    \
	"{\"address\":\"fd00::2/64\",\"gateway\":\"fd00::1\"}],"                                                        \
	"\"routes\":[{\"dst\":\"0.0.0.0/0\"},{\"dst\":\"10.0.0.0/8\",\"gw\":\"10.9.0.9\"},{\"dst\":\"fd01::/16\"}],"    \
	"\"dns\":{}}"

START_TEST(result)
{
	const struct buf output = text(TWO_FAMILIES);
	static const struct {
		const char *destination, *gateway;
	} routes[] = {{"0.0.0.0/0", "10.9.0.1"}, {"10.0.0.0/8", "10.9.0.9"}, {"fd01::/16", "fd00::1"}};
	struct address_result got = {};
	struct err err = ERR_INIT;

	ck_assert_msg(cni_parse_result(&output, &got, &err) == 0, "%s", err.message);
	ck_assert_uint_eq(got.addresses.n, 2);
	ck_assert_str_eq(got.addresses.v[0], "10.9.0.2/24");
	ck_assert_str_eq(got.addresses.v[1], "fd00::2/64");
	ck_assert_uint_eq(got.routes.n, ARRAY_SIZE(routes));
	for (size_t i = 0; i < ARRAY_SIZE(routes); i++) {
		ck_assert_str_eq(rec_ip_text(got.routes.v[i].destination), routes[i].destination);
		ck_assert_str_eq(rec_ip_text(got.routes.v[i].gateway), routes[i].gateway);
	}
	rec_fini(&rec_address_result, &got);
}
END_TEST

static const struct {
	const char *output;
	enum err_kind kind;
	const char *message;
} refused[] = {
	{"", ERR_INTERNAL, "it has printed nothing"},
	{"Usage: plugin", ERR_INTERNAL, "its answer is no JSON: "},
	{"[]", ERR_INTERNAL, "its answer"},
	{"{}", ERR_INTERNAL, "its answer has no address"},
	{"{\"ips\":[{\"address\":\"10.0.0.300/24\"}]}", ERR_INTERNAL, "its answer: ips[0].address: "},
	{"{\"ips\":[{\"address\":\"10.0.0.3/24\"}],\"routes\":[{\"dst\":\"10.0.0.0/8\",\"gw\":\"fd00::1\"}]}",
		ERR_INTERNAL, "its answer: routes[0]"},
	{"{\"code\":7,\"msg\":\"no ranges\"}", ERR_BUSY, "no ranges"},
	{"{\"code\":999,\"msg\":\"no address\",\"details\":\"try \\u001b[31m\"}", ERR_BUSY, "no address: try ?[31m"},
	{"{\"code\":11}", ERR_BUSY, "error 11"},
};

START_TEST(refusal)
{
	const struct buf output = text(refused[_i].output);
	struct address_result got = {};
	struct err err = ERR_INIT;

	ck_assert_int_lt(cni_parse_result(&output, &got, &err), 0);
	ck_assert_msg(strncmp(err.message, refused[_i].message, strlen(refused[_i].message)) == 0, "%s", err.message);
	ck_assert_int_eq(err.kind, refused[_i].kind);
	ck_assert_ptr_null(got.addresses.v);
}
END_TEST

START_TEST(deleted)
{
	const struct buf nothing = BUF_INIT, blank = text("\n"), error = text("{\"code\":7,\"msg\":\"no\"}");
	struct err err = ERR_INIT;

	ck_assert_int_eq(cni_check_deleted(&nothing, &err), 0);
	ck_assert_int_eq(cni_check_deleted(&blank, &err), 0);
	ck_assert_int_lt(cni_check_deleted(&error, &err), 0);
	ck_assert_str_eq(err.message, "no");
}
END_TEST

START_TEST(request)
{
	struct packed *ipam = packed_take(json_pack("{s:s, s:[[{s:s}]]}", "type", "host-local", "ranges", "subnet", "10.9.0.0/24"));
	static char id[] = "uid.dummy0", pool[] = "storage", pod[] = "app", namespace[] = "default";
	const struct address_take take = {
		.id = id, .pool = pool, .ipam = ipam, .pod_namespace = namespace, .pod_name = pod};
	cleanup_free char *type = cni_type(&take);
	cleanup_buf struct buf config = BUF_INIT;
	struct strlist environment = {};

	ck_assert_str_eq(type, "host-local");
	cni_put_config(&take, &config);
	ck_assert_str_eq(config.data, "{\"cniVersion\":\"1.0.0\",\"name\":\"storage\",\"type\":\"netclaim\",\"ipam\":"
				      "{\"type\":\"host-local\",\"ranges\":[[{\"subnet\":\"10.9.0.0/24\"}]]}}\n");
	cni_add_environment("DEL", &take, "/a:/b", &environment);
	ck_assert(strlist_has(&environment, "CNI_COMMAND=DEL"));
	ck_assert(strlist_has(&environment, "CNI_CONTAINERID=uid.dummy0"));
	ck_assert(strlist_has(&environment, "CNI_PATH=/a:/b"));
	ck_assert(strlist_has(&environment, "CNI_ARGS=IgnoreUnknown=1;K8S_POD_NAMESPACE=default;K8S_POD_NAME=app;"
					    "K8S_POD_INFRA_CONTAINER_ID=uid.dummy0"));
	strlist_fini(&environment);
	free(ipam);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("cni");
	TCase *tcase = tcase_create("cni");

	tcase_add_test(tcase, result);
	tcase_add_loop_test(tcase, refusal, 0, ARRAY_SIZE(refused));
	tcase_add_test(tcase, deleted);
	tcase_add_test(tcase, request);
	suite_add_tcase(suite, tcase);
	return unit_run(suite);
}
