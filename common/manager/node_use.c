/* SPDX-License-Identifier: Apache-2.0 */
#include "common/manager/node_use.h"

#include <stdlib.h>
#include <string.h>

#include "common/netdev/nl_route.h"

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
	struct link_list links = {0};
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

int node_use_check(struct nl *host, const struct uppers *uppers, const struct link_info *link,
	const char *subject, struct err *err)
{
	const struct link_info *upper = find_upper(uppers, link->ifindex);
	bool has_default = false;

	/* a link that is down has no routes */
	if (!link->master && !upper && link->up &&
		nl_route_has_default(host, link->ifindex, &has_default, err) < 0)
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
