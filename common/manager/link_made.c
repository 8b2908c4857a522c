/* SPDX-License-Identifier: Apache-2.0 */
#include "common/manager/link_made.h"

#include <errno.h>
#include <string.h>

#include "common/manager/checks/link_count.h"

int link_get_named(struct nl *host, const char *name, struct link_info *ret, struct err *err)
{
	if (nl_link_get(host, name, ret, err) < 0)
		return -1;
	if (strcmp(ret->name, name) != 0)
		return err_set(err, ERR_NOT_FOUND, "'%s' is an alternative name of link '%s'",
			name, ret->name);
	return 0;
}

int link_delete_made(struct nl *pod, const char *mark, const struct link_origin *origin, const char *if_name, struct err *err)
{
	cleanup_link_info struct link_info link = {};

	if (link_find_made(pod, mark, origin, if_name, &link, err) == 0 && nl_link_del(pod, link.ifindex, err) == 0)
		return 0;
	return err->kind == ERR_NOT_FOUND ? 1 : -1;
}

int link_delete_at_place(struct nl *host, const struct link_place *place, const char *mark, struct err *err)
{
	cleanup_link_info struct link_info link = {};
	int rc = link_at_place(host, place, &link, err);

	if (rc == 0 && link_mark_is(link.alias, mark)) {
		nl_look_into(host, (int)place->netns_id.v);
		rc = nl_link_del(host, link.ifindex, err);
		nl_look_back(host);
	}
	/* EINVAL: no namespace has that number (rtnl_get_net_ns_capable(), net/core/rtnetlink.c) */
	return rc == 0 || err->kind == ERR_NOT_FOUND || err->sys == EINVAL ? 0 : -1;
}

/* It was nothing but its name and its number. */
static struct link_origin origin_of(void *ctx, const struct manager_device *d)
{
	const struct made_link made = d->ops->made_link(ctx, d);

	return (struct link_origin){
		.name = d->alloc->device->name,
		.ifindex = {.v = made.ifindex, .set = made.ifindex > 0},
		.kind = (char *)(uintptr_t)made.kind,
	};
}

int made_link_attach(void *ctx, struct manager_device *d, const struct device_attach *a,
	const struct link_ends *ends, struct device_attach_result *ret, struct err *err)
{
	const struct link_origin origin = origin_of(ctx, d);
	cleanup_link_info struct link_info link = {};

	if (link_give(ends, d->mark, &origin, a, ret, err) == 0)
		return 0;
	if (err->kind != ERR_NOT_FOUND || !a->may_be_there.v ||
		link_find_made(ends->pod, d->mark, &origin, a->if_name, &link, err) < 0 ||
		nl_link_set_alias(ends->pod, link.ifindex, d->mark, err) < 0)
		return -1;
	return link_give(ends, d->mark, &origin, a, ret, err);
}

int made_link_detach(void *ctx, struct manager_device *d, const struct device_attach *a,
	const struct link_ends *ends, struct err *err)
{
	const struct link_origin origin = origin_of(ctx, d);

	return link_delete_made(ends->pod, d->mark, &origin, a->if_name, err);
}

int made_link_reclaim(void *ctx, struct manager_device *d, struct err *err)
{
	const char *kind = d->ops->made_link(ctx, d).kind;
	cleanup_link_info struct link_info link = {};

	if (link_get_named(&d->host->nl, d->name, &link, err) < 0)
		return err->kind == ERR_NOT_FOUND ? 1 : -1;
	return strcmp(link.kind, kind) == 0 && link_mark_is(link.alias, d->mark) ? 0 : 1;
}
