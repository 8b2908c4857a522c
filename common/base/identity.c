/* SPDX-License-Identifier: Apache-2.0 */
/* A number works without an entry in the user database, which containers often lack. */
#include "common/base/identity.h"

#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <string.h>

#include "common/base/log.h"
#include "common/base/util.h"

#define ID_MAX (UINT32_MAX - 1) /* -1 means "leave as it is" to the kernel */

int group_parse(const char *text, gid_t *ret, struct err *err)
{
	const struct group *group;
	int64_t id;

	if (parse_i64(text, 0, ID_MAX, &id) == 0) {
		*ret = (gid_t)id;
		return 0;
	}
	errno = 0;
	group = getgrnam(text);
	if (!group && errno)
		return err_errno(err, errno, "looking up group \"%s\"", text);
	if (!group)
		return err_set(err, ERR_INVALID, "there is no group \"%s\"", text);
	*ret = group->gr_gid;
	return 0;
}

/* Whether useradd(8) accepts the name. */
static bool is_user_name(const char *text)
{
	return *text >= 'a' && *text <= 'z' &&
	       text[strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789_-")] == '\0';
}

/* Finds a user by name or number. *ret is NULL, without an error, if a number has no entry or
 * number_suffices: that avoids loading the C library's name services, which would stay in
 * memory. */
[[nodiscard]] static int find_user(const char *text, bool number_suffices, uid_t *ret_uid,
	const struct passwd **ret, struct err *err)
{
	int64_t id;

	errno = 0;
	if (parse_i64(text, 0, ID_MAX, &id) == 0) {
		*ret_uid = (uid_t)id;
		*ret = number_suffices ? NULL : getpwuid((uid_t)id);
		return 0;
	}
	*ret = getpwnam(text);
	if (!*ret && errno)
		return err_errno(err, errno, "looking up user \"%s\"", text);
	if (!*ret)
		return err_set(err, ERR_INVALID, "there is no user \"%s\"%s%s%s", text,
			is_user_name(text) ? ": create it with \"useradd --system " : "",
			is_user_name(text) ? text : "", is_user_name(text) ? "\"" : "");
	*ret_uid = (*ret)->pw_uid;
	return 0;
}

int identity_parse(const char *text, struct identity *ret, struct err *err)
{
	cleanup_free char *user = xstrdup(text);
	char *group = strchr(user, ':');
	const struct passwd *passwd;
	struct identity id = {};

	if (group)
		*group++ = '\0';
	if (find_user(user, group != NULL, &id.uid, &passwd, err) < 0)
		return -1;
	if (group) {
		if (group_parse(group, &id.gid, err) < 0)
			return -1;
	} else if (passwd) {
		id.gid = passwd->pw_gid;
	} else {
		return err_set(err, ERR_INVALID, "the group of user %s is unknown: specify %s:GROUP", user, user);
	}
	*ret = id;
	return 0;
}

/* The IDs are those of image/mkimage.py; the group of each user has the same. */
static const struct {
	const char *name;
	uid_t id;
} optional_users[] = {{"netclaim-dra", 801}, {"netclaim-nri", 802}};

static void warn_of_missing_user(const char *name, uid_t id)
{
	const struct passwd *owner = getpwuid(id);

	LOG(WARN, NO_FIELDS,
		"there is no user \"%s\", so ID %u is used%s%s: create it with \"useradd --system %s\" and restart netclaim",
		name, id, owner ? ", which also belongs to " : "", owner ? owner->pw_name : "", name);
}

int daemon_user_parse(const char *text, struct identity *ret, struct err *err)
{
	if (identity_parse(text, ret, err) == 0)
		return 0;
	/* After another error the user may exist. Some name services set ENOENT for "no". */
	if (err->kind != ERR_INVALID && err->kind != ERR_NOT_FOUND)
		return -1;
	for (size_t i = 0; i < ARRAY_SIZE(optional_users); i++) {
		const uid_t id = optional_users[i].id;

		if (strcmp(text, optional_users[i].name) != 0)
			continue;
		warn_of_missing_user(text, id);
		*ret = (struct identity){.uid = id, .gid = id};
		return 0;
	}
	return -1;
}
