/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/plan/claim_guard.h"

#include <string.h>
#include <strings.h>

#include "common/record/json_member.h"
#include "statd/addresses/link_sysctls.h"
#include "statd/plan/claim_limits.h"

#define PATH_PLAIN "interface.plain"

/* --- the pod's capabilities --------------------------------------------------------------- */

static bool needs_capabilities(const struct plan *plan, const struct plan_item *item)
{
	if (item->reuse)
		return link_is_wired(item->reuse) &&
		       (!learnt_of(item->reuse->config)->has_net_admin.set ||
			       !str_equal(item->reuse->pod_uid, plan->pod_uid));
	return item->manager->moves_link && item->manager->kinds != KIND_LINK &&
	       !item->multus && !config_driver(&item->config);
}

bool plan_needs_capabilities(const struct plan *plan)
{
	ARRAY_FOR_EACH (const struct plan_item, item, plan->items, plan->n_items)
		if (needs_capabilities(plan, item))
			return true;
	return false;
}

/* The runtimes ignore the case. */
static bool names(const json_t *capabilities, const char *name)
{
	JSON_FOR_EACH (entry, capabilities) {
		const char *text = json_string_value(entry);

		if (text && strcasecmp(text, name) == 0)
			return true;
	}
	return false;
}

/* The runtimes add ALL, drop ALL, add the named ones and then drop the named ones. */
static bool has_net_admin(const json_t *context)
{
	const json_t *added = json_at(context, "capabilities", "add"),
		     *dropped = json_at(context, "capabilities", "drop");

	return json_is_true(json_object_get(context, "privileged")) ||
	       (!names(dropped, "NET_ADMIN") &&
		       (names(added, "NET_ADMIN") ||
			       (names(added, "ALL") && !names(dropped, "ALL"))));
}

void plan_learn_capabilities(struct plan *plan, const json_t *pod)
{
	static const char *const lists[] = {"containers", "initContainers"};
	struct rec_bool found = {false, true};

	for (size_t i = 0; i < ARRAY_SIZE(lists); i++)
		JSON_FOR_EACH (container, json_at(pod, "spec", lists[i]))
			found.v |= has_net_admin(json_object_get(container, "securityContext"));
	ARRAY_FOR_EACH (struct plan_item, item, plan->items, plan->n_items)
		if (pod && needs_capabilities(plan, item))
			config_learnt(item->reuse ? item->reuse->config : &item->config)
				->has_net_admin = found;
}

/* --- the guard ---------------------------------------------------------------------------- */

static bool is_on(const struct strmap *sysctls, const char *leaf)
{
	const char *value = strmap_get(sysctls, leaf);

	return value && strtol(value, NULL, 0) > 0;
}

bool link_has_autoconf(const struct alloc_row *row)
{
	struct netns_sysctl sysctls = {};
	bool has = true;

	link_sysctls(row, &sysctls);
	LIST_FOR_EACH (const struct sysctl_setting, setting, &sysctls.settings)
		if (setting->family.v == SYSCTL_IPV6 && strcmp(setting->value, "0") == 0 &&
			(strcmp(setting->leaf, "autoconf") == 0 ||
				strcmp(setting->leaf, "accept_ra") == 0))
			has = false;
	free(sysctls.settings.v);
	return has;
}

/* The parameter by which the link keeps getting IPv6 addresses that nobody can foresee, or NULL. */
static const char *path_of_random_addresses(const struct alloc_row *row)
{
	const struct strmap *sysctls = &row->config->sysctl_ipv6;
	const char *mode = strmap_get(sysctls, "addr_gen_mode");
	const char *path = is_on(sysctls, "use_tempaddr") ? "interfaceSysctlIPv6.use_tempaddr"
			   : strmap_get(sysctls, "stable_secret")
				   ? "interfaceSysctlIPv6.stable_secret"
			   : (mode && strtol(mode, NULL, 0) > 1) ||
					   config_interface(row->config)->addr_gen_mode.v ==
						   ADDR_GEN_RANDOM
				   ? "interface.addrGenMode"
				   : NULL;

	return path && link_has_autoconf(row) ? path : NULL;
}

static bool is_administrators(
	const struct pool *pool, const struct alloc_row *row, const char *path)
{
	return !row_claim_sets(row, path) ||
	       (pool && pool->parameters &&
		       parameter_is_equal(pool->parameters, row->config, path));
}

/* A claim can turn on forwarding and proxy ARP only where limits allow it: claim_final.h. */
const char *guard_exemption(const struct pool *pool, const struct alloc_row *row)
{
	const struct rec_bool has_net_admin = learnt_of(row->config)->has_net_admin;
	const char *random;

	if (row->multus)
		return "Multus attaches the device";
	if (!link_is_wired(row))
		return "no interface of the pod's kernel leads through the device to other hosts";
	if (!has_net_admin.set)
		return "netclaim has not read the capabilities of this command or pod";
	if (has_net_admin.v)
		return "a container has NET_ADMIN, and could remove it";
	if (config_forwards(row->config) || is_on(&row->config->sysctl_ipv4, "proxy_arp") ||
		is_on(&row->config->sysctl_ipv4, "proxy_arp_pvlan") ||
		is_on(&row->config->sysctl_ipv6, "force_forwarding"))
		return "the pod may be a router";
	if (config_interface(row->config)->plain.v && is_administrators(pool, row, PATH_PLAIN))
		return "the interface is plain";
	random = path_of_random_addresses(row);
	if (random && is_administrators(pool, row, random))
		return "the interface gets random IPv6 addresses";
	return NULL;
}

struct rec_bool guard_wanted(const struct pool_list *pools, const struct alloc_row *row)
{
	const struct pool *pool = pool_find(pools, row->logical_pool);

	if (guard_exemption(pool, row))
		return (struct rec_bool){};
	if (!pool && row->is_guarded.set)
		return row->is_guarded;
	return (struct rec_bool){!pool || !pool->anti_spoofing.set, true};
}

int guard_fits_row(const struct alloc_row *row, struct err *err)
{
	const char *path = row->is_guarded.v ? path_of_random_addresses(row) : NULL;

	if (!path)
		return 0;
	(void)err_field(err,
		"parameters.%s: antiSpoofing would drop the packets from these random addresses",
		path);
	return err_advise(err,
		"Change the claim, or have the administrator put that parameter into the network.");
}
