/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Renews the token of a kubeconfig, if it is bound to a Node. The kubelet renews those of pods.
 *
 * statd asks for a new token at its start, when the administrator installs another one, and after
 * a fifth of the lifetime, at least daily. It saves the new token, and never writes the
 * administrator's file.
 */

#include "common/kube/kube.h"
#include "common/kube/kube_expiry.h"

#define DAY_S               ((int64_t)24 * 3600)
/* How long before its end a credential is announced, if nothing renews it. */
#define CREDENTIAL_NOTICE_S (7 * DAY_S)

struct token_renewal {
	struct kube *kube; /* borrowed; NULL: it is not open */
	const char *directory;
	uv_timer_t timer;
	struct kube_call *call;
	struct token_claims installed; /* of the kubeconfig's token; zeroed if that is no JWT */
	char *renewed;                 /* the newest token from a renewal, or NULL */
	struct token_claims claims;    /* of that one */
	int64_t saved_expires_s;       /* of the token in the directory */
	char *failure;                 /* why the last attempt failed; NULL: it did not */
	bool was_urgent;               /* the end was near at that attempt */
	uint64_t retry_ms;
};

/* Call it before the first request, which may need the saved token. directory is borrowed. */
void token_renewal_open(
	struct token_renewal *r, uv_loop_t *loop, struct kube *kube, const char *directory);
void token_renewal_close(struct token_renewal *r);

/* The end of the token that statd would have after a reboot; 0: it has none, or it is unknown. */
int64_t token_renewal_expires_s(const struct token_renewal *r);
/* Whether the token is of the kind that is renewed, and the last attempt has not failed. */
bool token_renewal_works(const struct token_renewal *r);
