/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A pod names its claims in two places. Each entry of spec.resourceClaims has the name of a
 * claim or of a template. The claim that was created from a template is in the status entry of
 * the same name. That entry is missing until the claim exists, and has no claim name if none is
 * needed.
 */
#include "statd/claims/podclaims.h"

#include "common/record/check.h"
#include "common/record/json_member.h"

/* The entry of status.resourceClaimStatuses for this name, or NULL. */
static const json_t *claim_status(const json_t *pod, const char *name)
{
	const json_t *status = json_object_get(pod, "status");

	JSON_FOR_EACH (entry, json_object_get(status, "resourceClaimStatuses")) {
		if (str_equal(json_string_value(json_object_get(entry, "name")), name))
			return entry;
	}
	return NULL;
}

/* value is a claim's name; NULL or null if there is none. */
[[nodiscard]] static int add_claim(const json_t *value, struct strlist *ret, struct err *err)
{
	const char *name = json_string_value(value);

	if (!value || json_is_null(value))
		return 0;
	if (!name)
		return err_set(err, ERR_INVALID, "the claim's name is not a string");
	if (check_dns_subdomain(name, err) < 0)
		return -1;
	strlist_add_once(ret, name);
	return 0;
}

[[nodiscard]] static int add_entry(
	const json_t *pod, const json_t *entry, struct strlist *ret, struct err *err)
{
	const json_t *direct = json_object_get(entry, "resourceClaimName");
	const json_t *template = json_object_get(entry, "resourceClaimTemplateName");
	const char *name = json_string_value(json_object_get(entry, "name"));

	if (!name)
		return err_set(err, ERR_INVALID, "has no name");
	if (direct && !json_is_null(direct))
		return add_claim(direct, ret, err);
	if (!template || json_is_null(template))
		return err_set(err, ERR_INVALID, "names neither a claim nor a template");
	return add_claim(
		json_object_get(claim_status(pod, name), "resourceClaimName"), ret, err);
}

/* Keeps the first of several errors. */
[[nodiscard]] static int keep_first(int so_far, struct err *err, const struct err *latest)
{
	if (so_far == 0)
		*err = *latest;
	return -1;
}

int podclaims_names(const json_t *pod, struct strlist *ret, struct err *err)
{
	const json_t *spec = json_object_get(pod, "spec"),
		     *status = json_object_get(pod, "status");
	const json_t *extended = json_object_get(status, "extendedResourceClaimStatus");
	struct err here = ERR_INIT;
	int outcome = 0;

	JSON_FOR_EACH_AT (i, entry, json_object_get(spec, "resourceClaims")) {
		if (add_entry(pod, entry, ret, &here) < 0) {
			(void)err_wrap(&here, "spec.resourceClaims[%zu]", i);
			outcome = keep_first(outcome, err, &here);
		}
	}
	if (add_claim(json_object_get(extended, "resourceClaimName"), ret, &here) < 0) {
		(void)err_wrap(&here, "status.extendedResourceClaimStatus");
		outcome = keep_first(outcome, err, &here);
	}
	return outcome;
}
