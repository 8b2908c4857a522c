/* SPDX-License-Identifier: Apache-2.0 */
#include "netclaim-run/networks.h"

#include <ctype.h>
#include <string.h>

#define MAX_STEM 50 /* leaves space for a number in a DNS label */

char *networks_label(const char *path)
{
	const char *slash = strrchr(path, '/');
	struct buf label = BUF_INIT;

	for (const char *c = slash ? slash + 1 : path; *c && label.len < MAX_STEM; c++)
		if (isalnum((unsigned char)*c))
			buf_printf(&label, "%c", tolower((unsigned char)*c));
		else if (label.len > 0 && isalnum((unsigned char)c[1]))
			buf_printf(&label, "-%c", tolower((unsigned char)*++c));
	if (label.len == 0)
		buf_puts(&label, "command");
	return buf_take(&label);
}

/* A request is named after its network, so that its name does not depend on the order. */
static const char *add_request_name(struct strlist *names, const char *network)
{
	cleanup_free char *stem = networks_label(network), *name = xstrdup(stem);

	for (unsigned n = 2; strlist_has(names, name); n++) {
		free(name);
		name = xasprintf("%s-%u", stem, n);
	}
	strlist_add(names, name);
	return names->v[names->n - 1];
}

struct run_claim networks_claim(const char *name, const struct strlist *networks)
{
	cleanup_strlist struct strlist names = {};
	json_t *requests = json_array();
	json_auto_t *claim = NULL;

	for (size_t i = 0; i < networks->n; i++) {
		cleanup_free char *class = xstrdup(networks->v[i]);

		str_sanitize(class); /* JSON needs valid UTF-8 */
		(void)json_array_append_new(requests,
			json_pack("{ss s{ss}}", "name", add_request_name(&names, class),
				"exactly", "deviceClassName", class));
	}
	claim = json_pack("{ss ss s{ss} s{s{so}}}", "apiVersion", "resource.k8s.io/v1", "kind",
		"ResourceClaim", "metadata", "name", name, "spec", "devices", "requests",
		requests);
	return (struct run_claim){
		xstrdup("--network"), allocated(json_dumps(claim, JSON_COMPACT))};
}

void networks_explain(
	const struct strlist *networks, const struct pools_result *pools, struct err *err)
{
	cleanup_buf struct buf names = BUF_INIT;

	LIST_FOR_EACH (const struct pool_status, pool, &pools->pools)
		buf_printf(&names, "%s%s", names.len ? ", " : "", pool->name);
	for (size_t i = 0; i < networks->n; i++) {
		const struct pool_status *pool = LIST_FIND(&pools->pools, name, networks->v[i]);

		if (!pool)
			(void)err_set(err, ERR_INVALID,
				"there is no network \"%.64s\"; the networks are: %s",
				networks->v[i], names.len ? names.data : "none");
		else if (pool->why_empty)
			(void)err_set(err, ERR_NOT_FOUND, "network %s has no device: %s",
				pool->name,
				pool->why_unavailable ? pool->why_unavailable
						      : pool->why_empty);
		if (!pool || pool->why_empty)
			return;
	}
}
