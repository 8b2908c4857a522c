/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The end is computed when a user or Prometheus asks, so it needs no timer.
 */
#include "statd/cluster/credential.h"

static bool is_near(int64_t expires_s)
{
	return expires_s - wall_ms() / 1000 < CREDENTIAL_NOTICE_S;
}

static bool get_token(const struct token_renewal *r, struct credential *ret)
{
	struct err ignored;

	(void)kube_token_refresh(kube_bearer(r->kube), false, &ignored);
	*ret = (struct credential){
		.kind = "token",
		.expires_s = token_renewal_expires_s(r),
		.renews = token_renewal_works(r),
		.failure = r->failure,
	};
	return ret->expires_s > 0 && !r->installed.is_of_pod;
}

/* The client reads the file only for a new connection, and one may last for months. */
static bool get_certificate(struct kube *kube, struct credential *ret)
{
	struct err ignored;

	*ret = (struct credential){.kind = "client certificate"};
	if (!kube_certificate(kube) ||
		certificate_expiry(kube_certificate(kube), &ret->expires_s, &ignored) < 0)
		return false;
	if (!is_near(ret->expires_s))
		return true;
	kube_reread_certificates(kube);
	return certificate_expiry(kube_certificate(kube), &ret->expires_s, &ignored) == 0;
}

/* The server looks at a token only if there is no valid certificate. */
bool credential_get(const struct cluster *c, struct credential *ret)
{
	return c->renewal.kube &&
	       (get_certificate(c->kube, ret) || get_token(&c->renewal, ret));
}

void credential_add_note(const struct cluster *c, struct strlist *notes)
{
	struct credential own;
	const char *ends;
	char at[RFC3339_SIZE];

	if (!credential_get(c, &own) || own.renews || (!own.failure && !is_near(own.expires_s)))
		return;
	(void)rfc3339_format(own.expires_s * 1000, false, at);
	ends = own.expires_s > wall_ms() / 1000 ? "expires" : "has expired";
	if (own.failure)
		strlist_printf(notes,
			"the %s for the API server %s at %s, and its renewal fails: %s",
			own.kind, ends, at, own.failure);
	else
		strlist_printf(notes,
			"the %s for the API server %s at %s, and statd cannot renew it: install a new one, or no new pod with a claim starts after that time",
			own.kind, ends, at);
}
