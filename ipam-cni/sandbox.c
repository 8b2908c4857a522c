/* SPDX-License-Identifier: Apache-2.0 */
/* The sandbox profile of ipam-cni itself, which parses what plugins print. That of the plugins is in launcher.c. */
#include "common/base/util.h"
#include "ipam-cni/ipam_cni.h"

static const struct file_rule files[] = {
	{"<records-dir>", FILE_READ | FILE_LIST | FILE_REPLACE, 0},
	{"<runtime-dir>", FILE_CONNECT, 0755},
};

static const char *const syscalls[] = {"openat", "getdents64", "fchmod", "fsync", "renameat", "unlinkat"};

const struct privileges ipam_cni_privileges = {
	.program = "ipam-cni",
	.syscalls = syscalls,
	.n_syscalls = ARRAY_SIZE(syscalls),
	.files = files,
	.n_files = ARRAY_SIZE(files),
	.max_fds = 128, /* a connection, and a socket for each plugin that runs */
};
