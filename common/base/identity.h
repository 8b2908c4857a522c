/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Users and groups, given on the command line by name or number. */

#include <sys/types.h>

#include "common/base/err.h"

struct identity {
	uid_t uid;
	gid_t gid;
	gid_t joined; /* a supplementary group, or 0 */
};

/* Parses "name", "name:group", "uid" or "uid:gid"; sets joined to 0. */
[[nodiscard]] int identity_parse(const char *text, struct identity *ret, struct err *err);
/* The same for the user of a daemon. If text is "netclaim-dra" or "netclaim-nri" and the machine
 * has no such user, the result is the ID that the user has in the image, and a warning is logged. */
[[nodiscard]] int daemon_user_parse(const char *text, struct identity *ret, struct err *err);
/* A group by name or number. */
[[nodiscard]] int group_parse(const char *text, gid_t *ret, struct err *err);
