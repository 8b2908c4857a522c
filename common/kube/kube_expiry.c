/* SPDX-License-Identifier: Apache-2.0 */
#include "common/kube/kube_expiry.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <sodium/utils.h>
#include <string.h>
#include <time.h>

#include "common/base/util.h"
#include "common/record/json_member.h"

#define LAST_SECOND 253402300799 /* of the year 9999 */

/* --- tokens ------------------------------------------------------------------------------- */

/* The second of the three parts, in base64 for URLs without padding (RFC 7515, 2). */
static json_t *decode_payload(const char *token)
{
	const char *begin = strchr(token, '.'), *end = begin ? strchr(begin + 1, '.') : NULL;
	cleanup_free char *json = xstrdup(token);
	size_t len;

	if (!end || strchr(end + 1, '.') ||
		sodium_base642bin((unsigned char *)json, strlen(token), begin + 1,
			(size_t)(end - begin) - 1, "=", &len, NULL,
			sodium_base64_VARIANT_URLSAFE_NO_PADDING) < 0)
		return NULL;
	return json_loadb(json, len, 0, NULL);
}

static int64_t seconds_at(const json_t *payload, const char *name)
{
	const double seconds = json_number_value(json_object_get(payload, name));

	if (seconds >= (double)LAST_SECOND)
		return LAST_SECOND;
	return seconds > 0 ? (int64_t)seconds : 0;
}

int token_claims_parse(const char *token, struct token_claims *ret, struct err *err)
{
	const json_t *own, *account, *node;
	json_t *payload;

	*ret = (struct token_claims){};
	if (strlen(token) > KUBE_TOKEN_MAX_BYTES)
		return err_set(
			err, ERR_INVALID, "is longer than %u bytes", KUBE_TOKEN_MAX_BYTES);
	payload = decode_payload(token);
	if (!json_is_object(payload)) {
		json_decref(payload);
		return err_set(err, ERR_INVALID, "is not a JSON Web Token");
	}
	own = json_object_get(payload, "kubernetes.io");
	account = json_object_get(own, "serviceaccount");
	node = json_object_get(own, "node");
	*ret = (struct token_claims){
		.issued_s = seconds_at(payload, "iat"),
		.expires_s = seconds_at(payload, "exp"),
		.namespace = xstrdup(text_at(own, "namespace")),
		.account = xstrdup(text_at(account, "name")),
		.account_uid = xstrdup(text_at(account, "uid")),
		.node = xstrdup(text_at(node, "name")),
		.node_uid = xstrdup(text_at(node, "uid")),
		.is_of_pod = json_is_object(json_object_get(own, "pod")),
	};
	json_decref(payload);
	return 0;
}

void token_claims_fini(struct token_claims *claims)
{
	free(claims->namespace);
	free(claims->account);
	free(claims->account_uid);
	free(claims->node);
	free(claims->node_uid);
	*claims = (struct token_claims){};
}

bool token_claims_bind_node(const struct token_claims *claims)
{
	return claims->expires_s > 0 && !claims->is_of_pod && *claims->namespace &&
	       *claims->account && *claims->node && *claims->node_uid;
}

/* --- certificates ------------------------------------------------------------------------- */

int certificate_expiry(const char *pem, int64_t *ret_expires_s, struct err *err)
{
	static char no_password[] = ""; /* or OpenSSL would ask the terminal for one */
	BIO *text = BIO_new_mem_buf(pem, -1);
	X509 *certificate = PEM_read_bio_X509(text, NULL, NULL, no_password);
	struct tm end;
	const bool is_read =
		certificate && ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &end);

	X509_free(certificate);
	BIO_free(text);
	ERR_clear_error(); /* libcurl would report it as its own */
	if (!is_read)
		return err_set(err, ERR_INVALID, "is not an X.509 certificate in PEM");
	*ret_expires_s = timegm(&end);
	*ret_expires_s = MIN(MAX(*ret_expires_s, 1), LAST_SECOND);
	return 0;
}
