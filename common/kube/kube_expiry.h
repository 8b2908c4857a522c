/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * What a token or a client certificate states about its end and its holder.
 *
 * No signature is checked: the API server does that. The results only decide when to renew and
 * what to report.
 */

#include <stdint.h>

#include "common/base/err.h"

#define KUBE_TOKEN_MAX_BYTES (16u << 10) /* a service account's has 1 to 2 KiB */

/* Of a JSON Web Token (RFC 7519). The texts are those of Kubernetes'
 * pkg/serviceaccount/claims.go, or "" if the token lacks them. */
struct token_claims {
	int64_t issued_s, expires_s; /* wall clock; 0: not stated */
	char *namespace, *account, *account_uid;
	char *node, *node_uid;
	bool is_of_pod; /* the kubelet replaces it */
};

/* ERR_INVALID if the token is no JWT, or longer than KUBE_TOKEN_MAX_BYTES; *ret is zeroed then. */
[[nodiscard]] int token_claims_parse(
	const char *token, struct token_claims *ret, struct err *err);
void token_claims_fini(struct token_claims *claims);
#define cleanup_token_claims __attribute__((cleanup(token_claims_fini)))
/* Whether it is a ServiceAccount's token that expires and is bound to a Node, not to a pod. */
bool token_claims_bind_node(const struct token_claims *claims);

/* The end of the first certificate in a PEM text, in seconds of the wall clock. ERR_INVALID if it
 * has none, or that is malformed. */
[[nodiscard]] int certificate_expiry(const char *pem, int64_t *ret_expires_s, struct err *err);
