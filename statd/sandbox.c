/* SPDX-License-Identifier: Apache-2.0 */
/* The sandbox profile of statd. It parses YAML, JSON and MessagePack from other programs, so it
 * has no capability; it uses the network only with an API server. */
#include "common/base/util.h"
#include "statd/statd.h"

/* connections, and two descriptors for each sandbox that is starting */
#define MAX_FDS 8192

#define KEEP_FILES (FILE_READ | FILE_LIST | FILE_REPLACE)

static const struct file_rule files[] = {
	{"<state-dir>", KEEP_FILES, 0},
	{"<claims-dir>", KEEP_FILES, 0},
};

static const struct file_rule cluster_files[] = {
	{"<state-dir>", KEEP_FILES, 0},
	{"<claims-dir>", KEEP_FILES, 0},
	{"<token-dir>", KEEP_FILES, 0},
	KUBE_FILE_RULES,
};

/* to read and write the claims directory, to read a token, and to see whether the state directory is full */
#define FILES                                                                                  \
	"openat", "faccessat", "faccessat2", "getdents64", "fchmod", "fsync", "renameat",      \
		"unlinkat", "fstatfs"

static const char *const syscalls[] = {FILES};

static const char *const cluster_syscalls[] = {FILES, KUBE_SYSCALLS};

const struct privileges statd_privileges = {
	.program = "statd",
	.own_user = true,
	.syscalls = syscalls,
	.n_syscalls = ARRAY_SIZE(syscalls),
	.files = files,
	.n_files = ARRAY_SIZE(files),
	.max_fds = MAX_FDS,
};

const struct privileges statd_cluster_privileges = {
	.program = "statd",
	.own_user = true,
	.syscalls = cluster_syscalls,
	.n_syscalls = ARRAY_SIZE(cluster_syscalls),
	.files = cluster_files,
	.n_files = ARRAY_SIZE(cluster_files),
	.uses_network = true,
	.max_fds = MAX_FDS,
};
