/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The mark of a link: its alias names the allocation that holds it. setup writes the mark, and
 * it moves with the link. On the host it shows the owner; in a pod it proves nothing, because
 * root there can change it.
 */

#include "common/netdev/netlink/nl.h"
#include "common/wire/api_manager.h"

/* "netclaim:<claim uid>:<device>[:<share>]", each at most 63 bytes (api_internal.h). What follows behind a
 * space is LINK_MARK_UNFINISHED, or from a version before 0.2 and means nothing. */
#define LINK_MARK_SIZE   208
/* The link is up in a pod, but has not all routes that its claim asks for. */
#define LINK_MARK_UNFINISHED " unfinished"
static_assert(LINK_MARK_SIZE + sizeof(LINK_MARK_UNFINISHED) <= LINK_ALIAS_SIZE, "a mark is an alias");

void link_mark_format(const struct device_alloc *a, char out[static LINK_MARK_SIZE]);

#define LINK_MARK_WORD_SIZE 64
struct link_mark {
	char claim_uid[LINK_MARK_WORD_SIZE], device[LINK_MARK_WORD_SIZE];
	char share_id[LINK_MARK_WORD_SIZE]; /* "": none */
};
/* Whether the alias is a mark; if so fills *ret. */
bool link_mark_parse(const char *alias, struct link_mark *ret);
/* Whether the alias is this mark. */
bool link_mark_is(const char *alias, const char *mark);

/* Whether the link has a mark, of any allocation. An alias that only begins like a mark is none. */
bool link_is_marked(const struct link_info *link);

/* Whether the link of this device has the mark of another allocation. An alias that is not a mark,
 * or that names another device, is ignored: setup never writes such an alias, and a search for
 * leftovers does not find it. */
bool link_is_anothers(const struct link_info *link, const char *device, const char *mark);
/* ERR_CONFLICT if so. */
[[nodiscard]] int link_check_owner(
	const struct link_info *link, const char *device, const char *mark, struct err *err);

/* ERR_CONFLICT if a link in this namespace has one of the names or has one as an alternative
 * name, unless it carries the mark of one of the list's claims. A numbered name is added to taken
 * instead, unless that is NULL. */
[[nodiscard]] int link_check_names(struct nl *pod, const struct name_list *list, struct strlist *taken, struct err *err);
/* After a link could not be created in the pod or moved there. If the cause is that another link has the name,
 * replaces err and returns true. Names are checked before an attach, so this happens in a repair. */
bool link_name_is_taken(struct nl *pod, const char *name, struct err *err);

/* Finds links with the mark of a claim that is not in claim_uids. *ret is zeroed. */
[[nodiscard]] int link_find_leftovers(struct nl *nl, const struct strlist *claim_uids, struct link_list *ret,
	struct err *err);
