/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A certificate is read by hand, because libcurl may use any TLS library and offers no access to
 * the client's certificate. Only the path to one field is walked, without recursion.
 */
#include "common/kube/kube_expiry.h"

#include <string.h>
#include <time.h>

#include "common/base/util.h"
#include "common/kube/kube_base64.h"
#include "common/record/json_member.h"

#define LAST_SECOND 253402300799 /* of the year 9999 */

/* --- tokens ------------------------------------------------------------------------------- */

/* The second of the three parts, in base64 for URLs without padding (RFC 7515, 2). */
static json_t *decode_payload(const char *token)
{
	const char *begin = strchr(token, '.'), *end = begin ? strchr(begin + 1, '.') : NULL;
	cleanup_free char *text = NULL, *json = NULL;
	size_t len;

	if (!end || strchr(end + 1, '.'))
		return NULL;
	len = (size_t)(end - begin) - 1;
	text = xasprintf("%.*s%.*s", (int)len, begin + 1, (int)((4 - len % 4) % 4), "===");
	for (char *c = text; *c; c++)
		if (*c == '-' || *c == '_')
			*c = *c == '-' ? '+' : '/';
	json = kube_base64_decode(text, &len);
	return json ? json_loadb(json, len, 0, NULL) : NULL;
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

	*ret = (struct token_claims){0};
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
	*claims = (struct token_claims){0};
}

bool token_claims_bind_node(const struct token_claims *claims)
{
	return claims->expires_s > 0 && !claims->is_of_pod && *claims->namespace &&
	       *claims->account && *claims->node && *claims->node_uid;
}

/* --- certificates ------------------------------------------------------------------------- */

enum der_tag {
	DER_INTEGER = 0x02,
	DER_UTC_TIME = 0x17,
	DER_GENERALIZED_TIME = 0x18,
	DER_SEQUENCE = 0x30,
	DER_VERSION = 0xa0,
};

struct der {
	const uint8_t *at;
	size_t len;
};

/* If the next element has this tag, moves `in` behind it and returns its content (X.690, 8.1). */
static bool der_take(struct der *in, enum der_tag tag, struct der *ret)
{
	size_t head = 2, len;

	if (in->len < head || in->at[0] != tag)
		return false;
	len = in->at[1];
	if (len & 0x80) {
		head += len & 0x7f;
		if (head == 2 || head > 5 || head > in->len)
			return false;
		len = 0;
		for (size_t i = 2; i < head; i++)
			len = len << 8 | in->at[i];
	}
	if (len > in->len - head)
		return false;
	*ret = (struct der){.at = in->at + head, .len = len};
	in->at += head + len;
	in->len -= head + len;
	return true;
}

static int two_digits(const uint8_t *at)
{
	return (at[0] - '0') * 10 + (at[1] - '0');
}

/* YYMMDDHHMMSSZ for the years 1950 to 2049, or YYYYMMDDHHMMSSZ (RFC 5280, 4.1.2.5). */
static bool der_take_time(struct der *in, int64_t *ret_s)
{
	struct der text = {0};
	const bool is_short = der_take(in, DER_UTC_TIME, &text);
	const uint8_t *month;
	struct tm tm;
	int year;

	if (!is_short && !der_take(in, DER_GENERALIZED_TIME, &text))
		return false;
	if (text.len != (is_short ? 13u : 15u) || text.at[text.len - 1] != 'Z')
		return false;
	for (size_t i = 0; i < text.len - 1; i++)
		if (text.at[i] < '0' || text.at[i] > '9')
			return false;
	year = two_digits(text.at);
	if (is_short)
		year += year < 50 ? 2000 : 1900;
	else
		year = year * 100 + two_digits(text.at + 2);
	month = text.at + (is_short ? 2 : 4);
	tm = (struct tm){
		.tm_year = year - 1900,
		.tm_mon = two_digits(month) - 1,
		.tm_mday = two_digits(month + 2),
		.tm_hour = two_digits(month + 4),
		.tm_min = two_digits(month + 6),
		.tm_sec = two_digits(month + 8),
	};
	*ret_s = timegm(&tm);
	*ret_s = MIN(MAX(*ret_s, 1), LAST_SECOND);
	return true;
}

/* Certificate ─▶ tbsCertificate ─▶ validity ─▶ notAfter (RFC 5280, 4.1) */
static bool der_find_not_after(struct der in, int64_t *ret_s)
{
	struct der certificate, fields, validity, skipped;
	int64_t not_before_s;

	if (!der_take(&in, DER_SEQUENCE, &certificate) ||
		!der_take(&certificate, DER_SEQUENCE, &fields))
		return false;
	(void)der_take(&fields, DER_VERSION, &skipped);     /* version 1 has none */
	return der_take(&fields, DER_INTEGER, &skipped) &&  /* serialNumber */
	       der_take(&fields, DER_SEQUENCE, &skipped) && /* signature */
	       der_take(&fields, DER_SEQUENCE, &skipped) && /* issuer */
	       der_take(&fields, DER_SEQUENCE, &validity) &&
	       der_take_time(&validity, &not_before_s) && der_take_time(&validity, ret_s);
}

int certificate_expiry(const char *pem, int64_t *ret_expires_s, struct err *err)
{
	static const char head[] = "-----BEGIN CERTIFICATE-----";
	const char *begin = strstr(pem, head);
	const char *end =
		begin ? strstr(begin + strlen(head), "-----END CERTIFICATE-----") : NULL;
	cleanup_buf struct buf text = BUF_INIT;
	cleanup_free char *der = NULL;
	size_t len = 0;

	if (!end)
		return err_set(err, ERR_INVALID, "has no PEM block CERTIFICATE");
	/* TLS libraries accept blanks around the lines (RFC 7468, 2) */
	for (const char *c = begin + strlen(head); c < end; c++)
		if (*c != ' ' && *c != '\t')
			buf_put(&text, c, 1);
	der = text.len ? kube_base64_decode(text.data, &len) : NULL;
	if (!der || !der_find_not_after((struct der){.at = (const uint8_t *)der, .len = len},
			    ret_expires_s))
		return err_set(err, ERR_INVALID, "is not an X.509 certificate");
	return 0;
}
