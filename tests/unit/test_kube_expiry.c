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
	cleanup_token_claims struct token_claims claims = {0};
	struct err err = ERR_INIT;
	const int outcome = token_claims_parse(r->token, &claims, &err);

	ck_assert_int_eq(outcome < 0 ? INVALID : claims.expires_s, r->expires_s);
	ck_assert_int_eq(token_claims_bind_node(&claims), r->binds_node);
}
END_TEST

#define PEM(text) "-----BEGIN CERTIFICATE-----\n" text "\n-----END CERTIFICATE-----\n"

/* These certificates lack the fields after the validity. */
static const struct certificate_row {
	const char *pem;
	int64_t expires_s;
} certificate_rows[] = {
	/* the last UTCTime */
	{PEM("MC4wLKADAgECAgEBMAAwADAeFw0yMDAxMDEwMDAwMDBaFw00OTEyMzEyMzU5NTla"), 2524607999},
	/* the first GeneralizedTime */
	{PEM("MDAwLqADAgECAgEBMAAwADAgFw0yMDAxMDEwMDAwMDBaGA8yMDUwMDEwMTAwMDAw"
	     "MFo="),
		2524608000},
	/* version 1 */
	{PEM("MCkwJwIBATAAMAAwHhcNMjAwMTAxMDAwMDAwWhcNNDkxMjMxMjM1OTU5Wg=="), 2524607999},
	/* the first of a chain, after other text, with blanks and CRLF */
	{"subject=a\n" PEM("MC4wLKADAgECAgEBMAAwADAeFw0yMDAxMDEwMDAwMDBaFw00OTEyMzEyMzU5NTla"
			   " \r")
			PEM("MDAwLqADAgECAgEBMAAwADAgFw0yMDAxMDEwMDAwMDBaGA8yMDUwMDEwMTAwMDAw"
			    "MFo="),
		2524607999},
	/* truncated */
	{PEM("MC4wLKADAgECAgEBMAAwADAeFw0yMDAxMDEwMDAwMDBaFw00OTEyMzEyMzU5NTk="), INVALID},
	/* a letter in the time */
	{PEM("MC4wLKADAgECAgEBMAAwADAeFw0yMDAxMDEwMDAwMDBaFw00OTEyMzEyMzU5NXha"), INVALID},
	/* empty */
	{PEM(""), INVALID},
	/* no PEM */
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
