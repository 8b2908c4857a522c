/* SPDX-License-Identifier: Apache-2.0 */
/* What tokens and certificates state about their end. */
#include "common/kube/kube_expiry.h"

#include <check.h>

#include "common/base/util.h"
#include "tests/unit/unit.h"

#define INVALID (-1)

static const struct token_row {
	const char *token;
	int64_t expires_s;
	bool binds_node;
} token_rows[] = {
	/* bound to a Node */
	{"e30.eyJleHAiOjksImt1YmVybmV0ZXMuaW8iOnsibmFtZXNwYWNlIjoiayIsInNl"
	 "cnZpY2VhY2NvdW50Ijp7Im5hbWUiOiJhIiwidWlkIjoiMSJ9LCJub2RlIjp7Im5h"
	 "bWUiOiJuIiwidWlkIjoiMiJ9fX0.c2ln",
		9, true},
	/* the same, of a pod */
	{"e30.eyJleHAiOjksImt1YmVybmV0ZXMuaW8iOnsibmFtZXNwYWNlIjoiayIsInNl"
	 "cnZpY2VhY2NvdW50Ijp7Im5hbWUiOiJhIiwidWlkIjoiMSJ9LCJub2RlIjp7Im5h"
	 "bWUiOiJuIiwidWlkIjoiMiJ9LCJwb2QiOnt9fX0.c2ln",
		9, false},
	/* no exp, as in a Secret */
	{"e30.e30.c2ln", 0, false},
	/* with - and _ */
	{"e30.eyJleHAiOjcsInMiOiJ-fn4_Pz8-Pj4ifQ.c2ln", 7, false},
	/* exp is 7.5 */
	{"e30.eyJleHAiOjcuNX0.c2ln", 7, false},
	/* exp is 1e300 */
	{"e30.eyJleHAiOjFlKzMwMH0.c2ln", 253402300799, false},
	/* exp is negative */
	{"e30.eyJleHAiOi01fQ.c2ln", 0, false},
	/* exp is a string */
	{"e30.eyJleHAiOiI3In0.c2ln", 0, false},
	/* a list */
	{"e30.WzFd.c2ln", INVALID, false},
	/* a bootstrap token */
	{"abcdef.0123456789abcdef", INVALID, false},
	/* encrypted */
	{"e30.e30.e30.e30.e30", INVALID, false},
	/* no payload */
	{"..", INVALID, false},
};

START_TEST(a_token_states_its_end)
{
	const struct token_row *r = &token_rows[_i];
	cleanup_token_claims struct token_claims claims = {};
	struct err err = ERR_INIT;
	const int outcome = token_claims_parse(r->token, &claims, &err);

	ck_assert_int_eq(outcome < 0 ? INVALID : claims.expires_s, r->expires_s);
	ck_assert_int_eq(token_claims_bind_node(&claims), r->binds_node);
}
END_TEST

#define PEM(text) "-----BEGIN CERTIFICATE-----\n" text "-----END CERTIFICATE-----\n"
#define OF_2027                                                                                \
	"MIIBLDCB36ADAgECAhQdY3GO48DmutvBgzV5WSsBUlFdTDAFBgMrZXAwDDEKMAgG\n"                   \
	"A1UEAwwBYTAeFw0yNzAxMDgxODM4MzNaFw0yNzA0MTgxODM4MzNaMAwxCjAIBgNV\n"                   \
	"BAMMAWEwKjAFBgMrZXADIQA8qYjnU0Y7UangAqQi2mLrrwNDnBmF8d5BB/Xs2Fku\n"                   \
	"maNTMFEwHQYDVR0OBBYEFKYiKA1AWurjg1Z0dJ6Crt76qll1MB8GA1UdIwQYMBaA\n"                   \
	"FKYiKA1AWurjg1Z0dJ6Crt76qll1MA8GA1UdEwEB/wQFMAMBAf8wBQYDK2VwA0EA\n"                   \
	"NvC+fKXpZ7QxQ32lbS17zR7as93Hh2/AR1leDyvLdyQfozRNSWHmYKJLnG0jvAsX\n"                   \
	"EAcqbO0VFF/82kcTknzZCQ==\n"
#define OF_2051                                                                                \
	"MIIBLjCB4aADAgECAhRDP6fnum9kWHBSUC5zVh4T/wlvBzAFBgMrZXAwDDEKMAgG\n"                   \
	"A1UEAwwBYTAgFw0yNzAxMDgxODM4MzNaGA8yMDUxMDgzMDE4MzgzM1owDDEKMAgG\n"                   \
	"A1UEAwwBYTAqMAUGAytlcAMhAEJw9Y8F5oD443uGmGKqOBVt4bnModGJNFaiMYkq\n"                   \
	"924Wo1MwUTAdBgNVHQ4EFgQUi8dndgp7IE+/4a1cLOVcO5ClLyQwHwYDVR0jBBgw\n"                   \
	"FoAUi8dndgp7IE+/4a1cLOVcO5ClLyQwDwYDVR0TAQH/BAUwAwEB/zAFBgMrZXAD\n"                   \
	"QQBF1BrJ6+2Nn3kDZIbjJPkb++f06HBY3YjiHTfrgI+5rw45cduH292SxA5ghlN7\n"                   \
	"XU65Y/xdKp9t5extMxtBY3cL\n"

static const struct certificate_row {
	const char *pem;
	int64_t expires_s;
} certificate_rows[] = {
	{PEM(OF_2027), 1808073513},
	/* from 2050 on the time has another form */
	{PEM(OF_2051), 2577033513},
	/* the first of a chain, after other text */
	{"subject=a\n" PEM(OF_2027) PEM(OF_2051), 1808073513},
	{PEM("MC4wLKADAgECAgEBMAAwADAeFw0yMDAxMDEwMDAwMDBaFw00OTEyMzEyMzU5NTk=\n"), INVALID},
	{PEM(""), INVALID},
	{"text", INVALID},
};

START_TEST(a_certificate_states_its_end)
{
	const struct certificate_row *r = &certificate_rows[_i];
	struct err err = ERR_INIT;
	int64_t expires_s = 0;
	const int outcome = certificate_expiry(r->pem, &expires_s, &err);

	ck_assert_int_eq(outcome < 0 ? INVALID : expires_s, r->expires_s);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("kube_expiry");
	TCase *tcase = tcase_create("expiry");

	tcase_add_loop_test(tcase, a_token_states_its_end, 0, ARRAY_SIZE(token_rows));
	tcase_add_loop_test(
		tcase, a_certificate_states_its_end, 0, ARRAY_SIZE(certificate_rows));
	suite_add_tcase(suite, tcase);
	return unit_run(suite);
}
