/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Lets containers read a directory's future files under SELinux. What is made below the kubelet's directory has the type
 * container_var_lib_t, which the domains of containers cannot read, and a CDI mount is not labelled anew.
 */

#include "common/base/err.h"

/* Gives it the type container_file_t without categories, which its new entries inherit. Does nothing if it has no label. */
[[nodiscard]] int selinux_share(int dir, struct err *err);
