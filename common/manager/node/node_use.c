/* SPDX-License-Identifier: Apache-2.0 */
#include "common/manager/node/node_use.h"

#include <stdlib.h>
#include <string.h>

#include "common/netdev/links/nl_route.h"
#include "common/netdev/links/nl_rule.h"

/* The two ends of a pair name each other as their lower link. */
bool link_is_upper(const struct link_info *link)
{
	return link->lower && strcmp(link->kind, "veth") != 0 &&
	       strcmp(link->kind, "netkit") != 0;
}

static int compare_lowers(const void *a, const void *b)
{
	const struct link_info *la = a, *lb = b;

	return (la->lower > lb->lower) - (la->lower < lb->lower);
}

struct uppers uppers_of(struct link_list links)
{
	if (links.n)
		qsort(links.v, links.n, sizeof(*links.v), compare_lowers);
	return (struct uppers){links};
}

static bool matches_upper(const void *ctx UNUSED, const struct link_info *link)
{
	return link_is_upper(link);
}

int uppers_read(struct nl *host, struct uppers *ret, struct err *err)
{
	struct link_list links = {};
	const int rc = nl_link_find_all(host, matches_upper, NULL, &links, err);

	*ret = uppers_of(links);
	return rc;
}

void uppers_fini(struct uppers *uppers)
{
	link_list_fini(&uppers->links);
}

static const struct link_info *find_upper(const struct uppers *uppers, int ifindex)
{
	const struct link_info key = {.lower = (uint32_t)ifindex};

	if (!uppers->links.n)
		return NULL;
	return bsearch(&key, uppers->links.v, uppers->links.n, sizeof(key), compare_lowers);
}

/* Whether a selector of a rule is a single address, and the link has it. */
static bool is_own_address(const struct address_list *own, const struct ip_prefix *selector)
{
	return selector->length == selector->bits && address_list_find(own, selector);
}

/* Returns 1 if the table may route more than the packets from or to the link's own addresses. */
[[nodiscard]] static int table_serves_node(
	struct nl *host, int ifindex, int family, uint32_t table, struct err *err)
{
	cleanup_address_list struct address_list own = {};
	cleanup_rule_list struct rule_list rules = {};

	if (table == RT_TABLE_MAIN)
		return 1;
	if (nl_rule_list(host, family, 0, &rules, err) < 0 ||
		nl_address_list_all(host, ifindex, &own, err) < 0)
		return -1;
	LIST_FOR_EACH (const struct link_rule, rule, &rules) {
		const bool is_of_link = is_own_address(&own, &rule->source) ||
					is_own_address(&own, &rule->destination);

		if ((rule->table == table || !rule->table) &&
			(rule->is_inverted || !is_of_link))
			return 1;
	}
	return rules.n == MAX_LISTED_RULES; /* there may be more */
}

/* Returns 1 if the link has a default route in a table that serves the node. */
[[nodiscard]] static int find_default(struct nl *host, int ifindex, int family, struct err *err)
{
	uint32_t table = 0;
	int rc;

	while ((rc = nl_route_next_default(host, ifindex, family, &table, err)) > 0)
		if ((rc = table_serves_node(host, ifindex, family, table, err)) != 0)
			break;
	return rc;
}

int node_use_check(struct nl *host, const struct uppers *uppers, const struct link_info *link,
	const char *subject, struct err *err)
{
	const struct link_info *upper = find_upper(uppers, link->ifindex);
	int has_default = 0;

	/* a link that is down has no routes */
	if (!link->master && !upper && link->up &&
		(has_default = find_default(host, link->ifindex, AF_INET, err)) == 0)
		has_default = find_default(host, link->ifindex, AF_INET6, err);
	if (has_default < 0)
		return -1;
	if (link->master)
		(void)err_set(err, ERR_CONFLICT,
			"the node uses it: %s is a port of another interface", subject);
	else if (upper)
		(void)err_set(err, ERR_CONFLICT, "the node uses it: %s is below interface '%s'",
			subject, upper->name);
	else if (has_default)
		(void)err_set(
			err, ERR_CONFLICT, "the node uses it: %s has a default route", subject);
	else
		return 0;
	str_sanitize(err->message);
	return -1;
}
