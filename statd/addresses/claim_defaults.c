/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/addresses/claim_defaults.h"

/* What a running pod keeps on purpose, because a change would break its connections or needs the
 * link to be down. It also keeps the settings of a bond, and all of SCOPE_PORT, such as the VLAN.
 * netclaim(5) has the same list. */
static const char *const kept[] = {
	"podIfName",
	"interface.hardwareAddr",
	"interface.addresses",
	"interface.addressPool",
	"interface.addressing",
	"interface.addrGenMode",
	"interface.type",
	"interface.vrf",
	"interface.sourceRoutingOnly",
	"interface.disableEbpfPrograms",
	"interface.staysDown",
	"interfaceSysctlIPv6.disable_ipv6",
	"interfaceSysctlIPv6.stable_secret",
};

bool parameter_follows(const struct parameter_at *at)
{
	const char *path = at->row->main[0] ? at->row->main[0] : at->path;

	return at->is_leaf && !(at->outer->scopes & (SCOPE_PORT | SCOPE_BOND)) &&
	       !str_is_one_of(path, kept, ARRAY_SIZE(kept));
}

void list_following_parameters(const struct device_config *config, struct strlist *to)
{
	FOR_EACH_PARAMETER (at, config)
		if (parameter_follows(&at))
			strlist_add_once(to, at.path);
}

int defaults_read(const struct pool *pool, const struct device_config *config,
	struct device_config *ret, struct err *err)
{
	const bool is_later_member =
		config_is_member(config) && !config_is_first_member(config);
	const unsigned scopes =
		SCOPE_MEMBER | (is_later_member ? 0 : SCOPE_LINK | SCOPE_NETWORK);
	struct device_config all = {};
	struct bare_config selected;

	if (!pool || !pool->parameters)
		return 0;
	if (parameters_add_defaults(&all, pool->parameters, err) < 0)
		return -1;
	rec_copy(&rec_device_config, ret, parameters_select(&all, scopes, &selected));
	FOR_EACH_PARAMETER (at, &all)
		if (at.is_leaf && !parameter_follows(&at))
			parameter_drop(ret, at.path);
	rec_fini(&rec_device_config, &all);
	return 0;
}

int defaults_take(const struct pool *pool, const char *skipped, struct device_config *config,
	struct err *err)
{
	cleanup_strlist struct strlist earlier = {}, own = {}, offered = {};
	struct device_config defaults = {};

	if (defaults_read(pool, config, &defaults, err) < 0)
		return -1;
	strlist_add_all(&earlier, &learnt_of(config)->of_pool);
	for (size_t i = 0; i < earlier.n; i++)
		if (!str_equal(earlier.v[i], skipped)) {
			parameter_drop(config, earlier.v[i]);
			strlist_remove(&config->learnt->of_pool, earlier.v[i]);
		}
	FOR_EACH_PARAMETER (at, config) /* an empty list is lost when the row is saved */
		if (at.is_empty && parameter_follows(&at) && !str_equal(at.path, skipped))
			strlist_add_once(&config_learnt(config)->pinned, at.path);
	list_following_parameters(config, &own);
	list_following_parameters(&defaults, &offered);
	for (size_t i = 0; i < offered.n; i++) {
		const char *path = offered.v[i];
		struct learnt *learnt = config_learnt(config);
		const bool is_own =
			strlist_has(&own, path) || strlist_has(&learnt->pinned, path);

		if (!str_equal(path, skipped))
			strlist_add_once(is_own ? &learnt->pinned : &learnt->of_pool, path);
		if (is_own || str_equal(path, skipped))
			parameter_drop(&defaults, path);
	}
	if (offered.n > 0)
		rec_merge(&rec_parameters, config, &defaults);
	rec_fini(&rec_device_config, &defaults);
	return 0;
}
