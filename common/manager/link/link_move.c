/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The hand-over of links.
 *
 * A move with a rename is not atomic: a name that is taken where the link arrives is answered
 * with EEXIST, and then the link may have moved or not. And the name that it leaves with may be
 * taken there, too. Into the pod it goes in one request all the same, since each rename waits
 * for every processor (synchronize_net() in dev_change_name(), net/core/dev.c), and since
 * nobody can die between its steps: the names were checked before, and when the kernel refuses,
 * the link is looked for on both sides and taken back. Out of the pod, where a user who is root
 * may have left any names at all, it travels under one that nothing else has, a random one.
 *
 *	give:  host 'ens1f0v0' up  ->  pod 'net1' up
 *	take:  pod 'net1' down  ->  'nc0123…' down  ->  host 'nc0123…'  ->  'ens1f0v0' as before
 *
 * Each arrow is one request to the kernel. A crash between two leaves a state that the next
 * call recognises: it looks for the mark in both namespaces and goes on from there. A link with
 * sysctls to be set is left down in the pod until the next call.
 *
 * Root in the pod can rename the link, change its MTU, its alternative names and its mark, and
 * can mark another link. Therefore what comes back is checked to be the same kind of device,
 * with the same parent on its bus, before it is let out, and once more when it has arrived: the
 * pod may put another link in its place between the two, and that one is sent back. The right one
 * is marked anew before anything reads its alias. Alternative names that it did not leave with
 * are removed inside, where they harm nobody; all else is restored on the host. A device of a bus
 * is found without its mark, too, by what the kernel says of its parent; another link without one
 * stays where it is.
 */
#include "common/manager/link/link_move.h"

#include <errno.h>
#include <string.h>

#include "common/base/log.h"
#include "common/manager/origin/link_restore.h"
#include "common/manager/link/link_setup.h"
#include "common/netdev/netlink/patience.h"

/* --- finding ------------------------------------------------------------------------------ */

struct sought {
	const char *mark;
	const struct link_origin *origin;
	bool in_pod;
	const char *made_as; /* link_find_made(): its name in the pod */
};

/* In a pod a mark proves nothing: root there can write it. What the kernel says
 * does, and so a device of a bus is known by its parent; on the host another claim may have got
 * it meanwhile, and then its mark is there. */
static bool is_marked_so(const struct sought *s, const struct link_info *link)
{
	return link_mark_is(link->alias, s->mark) ||
	       (s->origin->parent && (s->in_pod || !link_is_marked(link)));
}

static bool is_same_device(const struct link_origin *o, const struct link_info *link)
{
	return strcmp(link->kind, o->kind ? o->kind : "") == 0 &&
	       strcmp(link->parent, o->parent ? o->parent : "") == 0;
}

/* Whether a link without the mark can be the one that was made for the claim. One that bears another claim's
 * mark is that claim's, unless the pod has written it: a device is one claim's, so no other claim's mark names
 * it, and no other link has both its number and the name that it was given. */
static bool can_be_made(const struct sought *s, const struct link_info *link)
{
	struct link_mark mark;

	return !link_mark_parse(link->alias, &mark) ||
	       strcmp(mark.device, s->origin->name) == 0 ||
	       (link->ifindex == s->origin->ifindex.v && strcmp(link->name, s->made_as) == 0);
}

static bool is_sought(const void *ctx, const struct link_info *link)
{
	const struct sought *s = ctx;

	return is_same_device(s->origin, link) &&
	       (s->made_as ? can_be_made(s, link) : is_marked_so(s, link));
}

[[nodiscard]] static int find(
	struct nl *nl, const struct sought *sought, struct link_info *ret, struct err *err)
{
	if (nl_link_find(nl, is_sought, sought, ret, err) < 0)
		return err_wrap(err, "link of '%s'", sought->mark);
	return 0;
}

/* *ret is kept if rc says that there is a link and it is the one. Else -1, and err says nothing. */
static int keep_if_sought(int rc, const struct sought *sought, struct link_info *ret)
{
	if (rc == 0 && is_sought(sought, ret))
		return 0;
	link_info_fini(ret);
	*ret = (struct link_info){};
	return -1;
}

[[nodiscard]] static int find_by_name(struct nl *nl, const char *name,
	const struct sought *sought, struct link_info *ret, struct err *err)
{
	return keep_if_sought(nl_link_get(nl, name, ret, err), sought, ret);
}

[[nodiscard]] static int find_by_number(
	struct nl *nl, const struct sought *sought, struct link_info *ret, struct err *err)
{
	const struct rec_int *number = &sought->origin->ifindex;

	if (!number->set)
		return -1;
	return keep_if_sought(nl_link_get_by_index(nl, (int)number->v, ret, err), sought, ret);
}

/* A link keeps its number in the pod if that is free there. Only one that has neither that nor its
 * name any more is looked for among all: the pod may have thousands, and change them all the
 * time. */
int link_find(struct nl *pod, const char *mark, const struct link_origin *origin,
	const char *if_name, struct link_info *ret, struct err *err)
{
	const struct sought sought = {.mark = mark, .origin = origin, .in_pod = true};

	if (find_by_number(pod, &sought, ret, err) == 0 ||
		find_by_name(pod, if_name, &sought, ret, err) == 0)
		return 0;
	return find(pod, &sought, ret, err);
}

int link_find_made(struct nl *pod, const char *mark, const struct link_origin *origin,
	const char *if_name, struct link_info *ret, struct err *err)
{
	const struct sought unmarked = {
		.mark = mark, .origin = origin, .in_pod = true, .made_as = if_name};
	struct err none;

	if (link_find(pod, mark, origin, if_name, ret, err) == 0)
		return 0;
	if ((err->kind != ERR_NOT_FOUND && err->kind != ERR_BUSY) ||
		(find_by_number(pod, &unmarked, ret, &none) < 0 &&
			find_by_name(pod, if_name, &unmarked, ret, &none) < 0))
		return -1;
	return 0;
}

/* By name first: a host with many pods has thousands of links. 1: there is none. */
[[nodiscard]] static int find_on_host(struct nl *host, const char *mark,
	const struct link_origin *origin, struct link_info *ret, struct err *err)
{
	const struct sought sought = {.mark = mark, .origin = origin};

	if (find_by_name(host, origin->name, &sought, ret, err) == 0 ||
		find(host, &sought, ret, err) == 0)
		return 0;
	if (err->kind != ERR_NOT_FOUND)
		return -1;
	err_clear(err);
	return 1;
}

/* --- taking ------------------------------------------------------------------------------- */

[[nodiscard]] static int move_to_host(const struct link_ends *ends,
	const struct link_info *link, const char *name, const struct link_origin *origin,
	struct err *err)
{
	const bool has_number = origin->ifindex.set && link_is_of_this_boot(origin);
	const int want = has_number ? (int)origin->ifindex.v : 0;

	if (nl_link_move(ends->pod, link->ifindex, ends->host_netns_fd, name, want, err) == 0)
		return 0;
	if (want == 0 || err->sys != EBUSY)
		return -1;
	/* another link has its number by now */
	return nl_link_move(ends->pod, link->ifindex, ends->host_netns_fd, name, 0, err);
}

static bool is_above(const void *ifindex, const struct link_info *link)
{
	return link->lower == (uint32_t)*(const int *)ifindex;
}

/* The kernel moves a link with what is on top of it: a macvlan of this pod would receive what is sent to the next one
 * (__dev_change_net_namespace(), net/core/dev.c). One that the pod has hidden in another namespace is not found. */
[[nodiscard]] static int delete_uppers(struct nl *pod, int ifindex, struct err *err)
{
	cleanup_link_list struct link_list uppers = {};

	if (nl_link_find_all(pod, is_above, &ifindex, &uppers, err) < 0)
		return -1;
	for (size_t i = 0; i < uppers.n; i++)
		if (nl_link_del(pod, uppers.v[i].ifindex, err) < 0 &&
			err->kind != ERR_NOT_FOUND)
			return err_wrap(
				err, "deleting '%s', which is on top of it", uppers.v[i].name);
	return 0;
}

/* From the pod to the host, under this name for travelling. */
[[nodiscard]] static int move_out(const struct link_ends *ends, struct link_info *link,
	const char *name, const struct link_origin *origin, struct err *err)
{
	static const struct strlist none = {};

	if (delete_uppers(ends->pod, link->ifindex, err) < 0 ||
		(link_drop_altnames(ends->pod, link, &origin->altnames, err) < 0 &&
			!link_is_refusal(err)) ||
		link_rename(ends->pod, link, name, err) < 0)
		return -1;
	if (move_to_host(ends, link, name, origin, err) == 0)
		return 0;
	/* only an alternative name can be taken: one that is free it has again on the host */
	if (err->sys != EEXIST || link_drop_altnames(ends->pod, link, &none, err) < 0)
		return -1;
	return move_to_host(ends, link, name, origin, err);
}

[[nodiscard]] static int set_mark(
	struct nl *host, const struct link_info *link, const char *mark, struct err *err)
{
	if (strcmp(link->alias, mark) == 0)
		return 0;
	return nl_link_set_alias(host, link->ifindex, mark, err);
}

/* The link that has just arrived, by the name that nothing else can have; udev may have given it
 * another one by now, and then it is looked for. */
[[nodiscard]] static int find_arrived(struct nl *host, const struct sought *sought,
	const char *name, struct link_info *ret, struct err *err)
{
	if (nl_link_get(host, name, ret, err) == 0)
		return 0;
	link_info_fini(ret);
	if (find_by_number(host, sought, ret, err) == 0)
		return 0;
	return find(host, sought, ret, err);
}

/* The pod has put another link in the place of the one that was found there. */
[[nodiscard]] static int send_back(const struct link_ends *ends, const struct link_info *link,
	const struct link_origin *origin, struct err *err)
{
	if (nl_link_move(ends->host, link->ifindex, ends->pod_netns_fd, link->name, 0, err) < 0)
		return err_wrap(err,
			"link '%s' came out of the pod in the place of '%s' and cannot be "
			"returned",
			link->name, origin->name);
	return err_set(err, ERR_BUSY,
		"a link of kind '%s' came out of the pod in the place of '%s'; it was returned",
		link->kind, origin->name);
}

/* From the pod to the host, where it has its mark again before anything else reads its alias. */
[[nodiscard]] static int take_out(const struct link_ends *ends, struct link_info *link,
	const char *mark, const struct link_origin *origin, struct link_info *ret,
	struct err *err)
{
	/* by what it is: its alias is the pod's still */
	const struct sought arrived = {.mark = mark, .origin = origin, .in_pod = true};
	char name[IFNAMSIZ];

	link_travel_name(name);
	if (move_out(ends, link, name, origin, err) < 0)
		return err_wrap(err, "moving '%s' out of the pod", link->name);
	if (find_arrived(ends->host, &arrived, name, ret, err) < 0) {
		err->kind = ERR_INTERNAL;
		return err_wrap(err, "link was moved out of the pod as '%s'", name);
	}
	if (!is_same_device(origin, ret))
		return send_back(ends, ret, origin, err);
	return set_mark(ends->host, ret, mark, err);
}

int link_take(const struct link_ends *ends, const char *mark, const struct link_origin *origin,
	const char *if_name, struct err *err)
{
	cleanup_link_info struct link_info inside = {}, outside = {};
	int rc = link_find(ends->pod, mark, origin, if_name, &inside, err);

	if (rc == 0)
		rc = take_out(ends, &inside, mark, origin, &outside, err);
	else if (err->kind == ERR_NOT_FOUND)
		rc = find_on_host(ends->host, mark, origin, &outside, err);
	if (rc == 0)
		rc = link_restore(ends->host, &outside, origin, true, err);
	if (rc == 0)
		err_clear(err);
	return rc;
}

int link_reclaim(struct nl *host, struct link_info *link, const char *mark,
	const struct link_origin *origin, struct err *err)
{
	if (!is_same_device(origin, link))
		return err_set(err, ERR_CONFLICT,
			"link '%s' (kind '%s', device '%s') is not what the claim had (kind "
			"'%s', device '%s')",
			link->name, link->kind, link->parent, origin->kind ? origin->kind : "",
			origin->parent ? origin->parent : "");
	if (set_mark(host, link, mark, err) < 0)
		return -1;
	return link_restore(host, link, origin, true, err);
}

int link_release(
	struct nl *host, const char *mark, const struct link_origin *origin, struct err *err)
{
	cleanup_link_info struct link_info link = {};
	char alias[LINK_ALIAS_SIZE];
	int rc = find_on_host(host, mark, origin, &link, err);

	if (rc == 0)
		rc = link_restore(host, &link, origin, false, err);
	if (rc != 0)
		return rc;
	err_clear(err);
	link_text_decode(origin->alias ? origin->alias : "", alias, sizeof(alias));
	return nl_link_set_alias(host, link.ifindex, alias, err);
}

/* --- giving ------------------------------------------------------------------------------- */

/* A link on its way into a pod. */
struct giving {
	const struct link_ends *ends;
	const char *mark;
	const struct link_origin *origin; /* as it was before its claim */
	const struct device_attach *a;
	const struct device_config *config; /* NULL: no options */
	struct device_attach_result *ret;
};

/* What the link is called and has in the pod. Without options all is known that is answered. */
static void answer(const struct giving *g, const struct link_info *link, const char *if_name)
{
	g->ret->if_name = xstrdup(if_name);
	if (link_is_bridged(g->ends->pod, link))
		g->ret->is_bridged = (struct rec_bool){true, true};
	if (link_setup_has_options(g->config) &&
		(link->up || !attach_keeps_down(g->a) || g->a->stage.v == ATTACH_UPDATE))
		link_setup_read(g->ends->pod, link, g->config, g->origin, &g->ret->mac,
			&g->ret->addresses);
	else if (*link->mac)
		g->ret->mac = xstrdup(link->mac);
}

/* Only a device of a bus is reset. A link that the pod has taken away is not waited for. */
[[nodiscard]] static int set_up_patiently(const struct giving *g,
	const struct link_setup *setup, const struct link_info *link, struct err *err)
{
	struct patience patience = {};
	int rc = link_setup(setup, link, attach_keeps_down(g->a), err);

	while (rc < 0 && g->origin->parent && patience_waits(&patience, err)) {
		cleanup_link_info struct link_info now = {};

		if (nl_link_get_by_index(setup->pod, link->ifindex, &now, err) < 0)
			return -1;
		rc = link_setup(setup, &now, attach_keeps_down(g->a), err);
	}
	return rc;
}

/* A link that is up in the pod and has all that its claim asks for is the pod's to change: if it has another name by now,
 * the pod has given it that; which may be no text, and then it is called by the name that it was given. 1 if it was
 * such a link, which gets only what has changed. */
[[nodiscard]] static int finish(const struct giving *g, struct link_info *link, struct err *err)
{
	const struct link_setup setup = {.pod = g->ends->pod,
		.config = g->config,
		.origin = g->origin,
		.mark = g->mark,
		.a = g->a,
		.of_node = g->ends->of_node,
		.max_mtu = g->ends->max_mtu,
		.cluster = {g->ends->node, g->ends->host, &g->a->cluster_subnets,
			g->a->guess_pods.v, &g->a->service_addresses, g->a->has_nodes.v,
			g->a->node_addresses},
		.answers = &g->ret->answers,
		.has_restored = &g->ret->has_restored};

	if (link_setup_is_complete(link) || (!link->up && g->a->stage.v == ATTACH_UPDATE)) {
		const bool is_text = utf8_valid(link->name, strlen(link->name));
		struct err failure;

		if (link_update(&setup, link, &failure) < 0)
			g->ret->outdated = xstrdup(failure.message);
		answer(g, link, is_text ? link->name : g->a->if_name);
		return 1;
	}
	/* its own alternative name would be in the way; it has it back when it returns */
	if (strlist_has(&link->altnames, g->a->if_name) &&
		nl_link_del_altname(g->ends->pod, link->ifindex, g->a->if_name, err) < 0)
		return -1;
	if (link_rename(g->ends->pod, link, g->a->if_name, err) < 0 ||
		set_up_patiently(g, &setup, link, err) < 0)
		return -1;
	answer(g, link, g->a->if_name);
	return 0;
}

/* The failure that is being undone is what the caller reports; this one is logged here. */
static void undo(const struct giving *g, const struct link_origin *before)
{
	struct err err = ERR_INIT;

	if (link_take(g->ends, g->mark, before, g->a->if_name, &err) < 0)
		LOG(ERROR, FIELDS(F("device", before->name), F("err", err.message)),
			"link could not be restored on the host");
	link_setup_clean(g->ends->pod, g->config, g->a->if_name);
}

/* before is without routes and neighbors: they have been read before the claim, and it is not done again for each pod. */
static void undo_from_host(const struct giving *g, const struct link_origin *before)
{
	struct link_origin all = *before;

	all.routes = g->origin->routes;
	all.neighbors = g->origin->neighbors;
	undo(g, &all);
}

/* The link as the kernel leaves it after a move. Its alternative names are those of the other. */
static struct link_info moved(const struct link_info *link, const char *name)
{
	struct link_info inside = *link;

	inside.up = false;
	inside.master = 0;
	(void)snprintf(inside.name, sizeof(inside.name), "%s", name);
	return inside;
}

/* Whether the link was moved and kept its number: then it need not be looked for. Kernels before 5.13 do not know that it
 * is asked for; one that reports the size for GRO is from 5.19 on. */
static bool move_with_number(
	const struct giving *g, const struct link_info *link, const char *name, struct err *err)
{
	return link->known >> LINK_GRO_MAX_SIZE & 1 &&
	       nl_link_move(g->ends->host, link->ifindex, g->ends->pod_netns_fd, name,
		       link->ifindex, err) == 0;
}

/* For a link that is set up before it is up, or whose name is one of its own alternative names, which it can lose only
 * where it has arrived. */
[[nodiscard]] static int move_in_by_steps(
	const struct giving *g, const struct link_info *link, struct err *err)
{
	cleanup_link_info struct link_info found = {};
	char name[IFNAMSIZ];

	if (strlist_has(&link->altnames, g->a->if_name))
		link_travel_name(name);
	else
		(void)snprintf(name, sizeof(name), "%s", g->a->if_name);
	err_clear(err);
	if (move_with_number(g, link, name, err)) {
		struct link_info inside = moved(link, name);

		return finish(g, &inside, err) < 0 ? -1 : 0;
	}
	if ((err->kind != ERR_NONE && err->sys != EBUSY) ||
		nl_link_move(g->ends->host, link->ifindex, g->ends->pod_netns_fd, name, 0,
			err) < 0 ||
		link_find(g->ends->pod, g->mark, g->origin, name, &found, err) < 0)
		return -1;
	return finish(g, &found, err) < 0 ? -1 : 0;
}

[[nodiscard]] static int move_in(
	const struct giving *g, const struct link_info *link, struct err *err)
{
	cleanup_link_info struct link_info inside = {};
	struct err none;
	const int fd = g->ends->pod_netns_fd;
	int rc;

	if (link_setup_has_options(g->config) || strlist_has(&link->altnames, g->a->if_name))
		return move_in_by_steps(g, link, err);
	if (attach_keeps_down(g->a))
		rc = nl_link_move(g->ends->host, link->ifindex, fd, g->a->if_name, 0, err);
	else
		rc = nl_link_move_up(g->ends->host, link->ifindex, fd, g->a->if_name, err);
	if (rc == 0)
		answer(g, link, g->a->if_name);
	/* it has moved, and its driver cannot bring it up yet */
	else if (g->origin->parent && errno_is_transient(err->sys) &&
		 link_find(g->ends->pod, g->mark, g->origin, g->a->if_name, &inside, &none) ==
			 0)
		rc = MIN(finish(g, &inside, err), 0);
	return rc;
}

/* After a move that failed with EEXIST. Linux 6.1 and 6.12 do not report which name it is. */
static void name_taken_altname(struct nl *pod, const struct link_info *link, struct err *err)
{
	for (size_t i = 0; i < link->altnames.n; i++) {
		cleanup_link_info struct link_info other = {};
		struct err none;

		if (nl_link_get(pod, link->altnames.v[i], &other, &none) == 0) {
			(void)err_wrap(err, "its alternative name '%s' is taken in the pod",
				link->altnames.v[i]);
			return;
		}
	}
}

[[nodiscard]] static int give_from_host(
	const struct giving *g, const struct link_info *link, struct err *err)
{
	struct link_origin before = {};
	int rc = -1;

	if (set_mark(g->ends->host, link, g->mark, err) == 0 &&
		link_setup_detach_programs(g->ends->host, link, g->config, err) == 0 &&
		link_origin_read(g->ends->host, link, &before, err) == 0) {
		rc = move_in(g, link, err);
		if (rc < 0)
			undo_from_host(g, &before);
		if (rc < 0 && err->sys == EEXIST &&
			!link_name_is_taken(g->ends->pod, g->a->if_name, err))
			name_taken_altname(g->ends->pod, link, err);
	}
	rec_fini(&rec_link_origin, &before);
	return rc;
}

/* Where the link is: 0 on the host, 1 in the pod. What is on the host under its own name is not in
 * a pod, and that is asked for in one message; then it is looked for in the pod, and last among the
 * host's links, where it may have got another name. */
[[nodiscard]] static int locate(const struct link_ends *ends, const char *mark,
	const struct link_origin *origin, const char *if_name, struct link_info *ret,
	struct err *err)
{
	const struct sought on_host = {.mark = mark, .origin = origin};

	if (find_by_name(ends->host, origin->name, &on_host, ret, err) == 0)
		return 0;
	if (link_find(ends->pod, mark, origin, if_name, ret, err) == 0)
		return 1;
	return err->kind == ERR_NOT_FOUND ? find(ends->host, &on_host, ret, err) : -1;
}

static struct giving begin_giving(const struct link_ends *ends, const char *mark,
	const struct link_origin *origin, const struct device_attach *a,
	struct device_attach_result *ret)
{
	*ret = (struct device_attach_result){.was_there = {.set = true}};
	return (struct giving){.ends = ends,
		.mark = mark,
		.origin = origin,
		.a = a,
		.config = a->allocation ? a->allocation->config : NULL,
		.ret = ret};
}

int link_complete(const struct link_ends *ends, const char *mark,
	const struct link_origin *origin, const struct device_attach *a, struct link_info *link,
	struct device_attach_result *ret, struct err *err)
{
	const struct giving g = begin_giving(ends, mark, origin, a, ret);
	const int rc = finish(&g, link, err);

	ret->was_there.v = rc > 0;
	return MIN(rc, 0);
}

int link_give(const struct link_ends *ends, const char *mark, const struct link_origin *origin,
	const struct device_attach *a, struct device_attach_result *ret, struct err *err)
{
	const struct giving g = begin_giving(ends, mark, origin, a, ret);
	cleanup_link_info struct link_info link = {};
	int rc = locate(ends, mark, origin, a->if_name, &link, err);

	if (rc > 0) {
		rc = finish(&g, &link, err);
		/* in a pod that runs already it stays, however the pod has changed it */
		if (rc < 0 && !a->may_be_there.v)
			undo(&g, origin);
	} else if (rc == 0 && !attach_enters(a)) {
		rc = err_set(err, ERR_NOT_FOUND, "its link is on the host again");
	} else if (rc == 0) {
		rc = give_from_host(&g, &link, err);
	}
	if (rc < 0)
		return err_wrap(
			err, "moving '%s' into the pod as '%s'", origin->name, a->if_name);
	ret->was_there.v = rc > 0;
	err_clear(err);
	return 0;
}
