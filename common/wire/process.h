/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Properties of a process that other processes use, apart from its name.
 */

#include <sys/types.h>

#include "common/base/err.h"

/* Describes for `statctl status` what the kernel cannot restrict for this process; NULL: nothing.
 * The text stays valid. */
char *process_left_open(void);

/* The group of a program that stays root, for example netclaim-dmgr-dummy for dmgr-dummy. statd
 * distinguishes these programs by it, and they cannot change it. 0: the group does not exist, and
 * any process of root in group root is accepted. Call it while the process can read /etc/group. */
[[nodiscard]] int process_group_find(const char *program, gid_t *ret, struct err *err);
