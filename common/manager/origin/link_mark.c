/* SPDX-License-Identifier: Apache-2.0 */
#include "common/manager/origin/link_mark.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/record/check.h"
#include "common/wire/problems.h"

void link_mark_format(const struct device_alloc *a, char out[static LINK_MARK_SIZE])
{
	(void)snprintf(out, LINK_MARK_SIZE, LINK_MARK_PREFIX "%s:%s%s%s", a->claim_uid,
		a->device->name, a->share_id ? ":" : "", a->share_id ? a->share_id : "");
}

/* The next word of a mark, up to a colon or the end. NULL if there is none or check refuses. */
static const char *parse_word(const char *at, int (*check)(const char *text, struct err *err),
	char out[static LINK_MARK_WORD_SIZE])
{
	size_t len = strcspn(at, ": ");
	struct err err;

	if (len >= LINK_MARK_WORD_SIZE)
		return NULL;
	memcpy(out, at, len);
	out[len] = '\0';
	return check(out, &err) == 0 ? at + len : NULL;
}

bool link_mark_parse(const char *alias, struct link_mark *ret)
{
	const char *at = alias + strlen(LINK_MARK_PREFIX);

	*ret = (struct link_mark){};
	if (!str_has_prefix(alias, LINK_MARK_PREFIX))
		return false;
	at = parse_word(at, check_uid, ret->claim_uid);
	if (!at || *at != ':')
		return false;
	at = parse_word(at + 1, check_dns_label, ret->device);
	if (at && *at == ':')
		at = parse_word(at + 1, check_uid, ret->share_id);
	return at && (*at == '\0' || *at == ' ');
}

bool link_mark_is(const char *alias, const char *mark)
{
	const size_t len = strlen(mark);

	return strncmp(alias, mark, len) == 0 && (alias[len] == '\0' || alias[len] == ' ');
}

bool link_is_marked(const struct link_info *link)
{
	struct link_mark mark;

	return link_mark_parse(link->alias, &mark);
}

bool link_is_anothers(const struct link_info *link, const char *device, const char *mark)
{
	struct link_mark found;

	return link_mark_parse(link->alias, &found) && strcmp(found.device, device) == 0 &&
	       !link_mark_is(link->alias, mark);
}

int link_check_owner(
	const struct link_info *link, const char *device, const char *mark, struct err *err)
{
	if (!link_is_anothers(link, device, mark))
		return 0;
	return err_set(err, ERR_CONFLICT,
		"link '%s' belongs to another claim: its alias is \"%s\"", link->name,
		link->alias);
}

static bool is_of_claims(const struct link_info *link, const struct strlist *claim_uids)
{
	struct link_mark mark;

	return link_mark_parse(link->alias, &mark) &&
	       strlist_has(claim_uids, mark.claim_uid);
}

int link_check_names(struct nl *pod, const struct name_list *list, struct strlist *taken, struct err *err)
{
	for (size_t i = 0; i < list->names.n; i++) {
		cleanup_link_info struct link_info link = {};
		const char *name = list->names.v[i];

		if (nl_link_get(pod, name, &link, err) == 0) {
			if (is_of_claims(&link, &list->claim_uids))
				continue;
			if (taken && strlist_has(&list->numbered, name)) {
				strlist_add(taken, name);
				continue;
			}
			return err_set(err, ERR_NAME_TAKEN,
				"interface name collision: \"%s\" already exists in pod namespace (possibly from CNI). %s", name,
				strstr(name, "net") ? "Delete the pod. If a new pod fails too, set another podIfName, or multusAnnotation.besideMultus in the chart if Multus and netclaim both serve its annotation."
						    : "Set another podIfName, and create the pod again.");
		}
		if (err->kind != ERR_NOT_FOUND)
			return -1;
	}
	err_clear(err);
	return 0;
}

bool link_name_is_taken(struct nl *pod, const char *name, struct err *err)
{
	cleanup_link_info struct link_info other = {};
	struct err none;

	if (err->sys != EEXIST || nl_link_get(pod, name, &other, &none) < 0)
		return false;
	(void)err_set(err, ERR_NAME_TAKEN, "interface name collision: the pod has given the name \"%s\" to another interface. Create the pod again.", name);
	return true;
}

static bool is_leftover(const void *claim_uids, const struct link_info *link)
{
	return link_is_marked(link) && !is_of_claims(link, claim_uids);
}

int link_find_leftovers(
	struct nl *nl, const struct strlist *claim_uids, struct link_list *ret, struct err *err)
{
	return nl_link_find_all(nl, is_leftover, claim_uids, ret, err);
}
