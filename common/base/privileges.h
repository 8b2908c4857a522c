/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The privileges of a process as one table, applied at startup and verified.
 *
 * Each daemon has a `const struct privileges` near the top of its sandbox.c. Its README has the
 * same table; tests compare the README and the running process with it.
 */

#include <stddef.h>

#include "common/base/err.h"
#include "common/base/identity.h"
#include "common/base/landlock.h"

struct privileges {
	const char *program;
	bool own_user;   /* true: changes to the user of its --user option; false: stays root */
	const int *caps; /* CAP_* that it keeps: permitted, effective, not inheritable */
	size_t n_caps;
	/* System calls in addition to those of every daemon (event loop, sockets, memory,
	 * clocks, signals, reading and writing open files). */
	const char *const *syscalls;
	size_t n_syscalls;
	/* May open files and directories read-only, list directories and read links. */
	bool reads_files;
	/* The files on which these calls work, if the kernel has Landlock. */
	const struct file_rule *files;
	size_t n_files;
	bool uses_network; /* TCP and UDP, as a client */
	bool uses_ethtool; /* ioctl(SIOCETHTOOL) */
	bool uses_rdma;    /* socket(AF_NETLINK, …, NETLINK_RDMA) */
	/* RLIMIT_NOFILE; 0: unchanged. For a process that is root without capabilities and
	 * passes descriptors: the kernel compares the limit with the number of descriptors in
	 * transit of all processes of root. */
	size_t max_fds;
};

/* Step "drop": sets resource limits, not dumpable, no new privileges, identity and
 * capabilities. Then it reads all of them back, fails if any differs from the table, and logs
 * the result. A process that was not started as root keeps its identity: it drops what is not
 * in the table, and fails if a capability of the table is missing. Unless own_user, only the
 * group of who is used; with NULL the group does not change. Errors: ERR_UNAVAILABLE for a missing
 * capability, ERR_INVALID if own_user would be root. */
[[nodiscard]] int privileges_drop(const struct privileges *p, const struct identity *who, struct err *err);
/* Step "confine": applies the rules for files, then the system call filter. Call it last before
 * uv_loop_init(). places gives the directories that the rules' paths begin with: PLACES(), or
 * NULL. Without Landlock it logs a warning, and only the filter, capabilities and user confine
 * the process.
 *
 * A system call that is neither in the table nor in the common list fails with EPERM; execve,
 * ptrace and similar calls kill the process. The common list restricts some calls: socket() to
 * AF_UNIX, mmap() and mprotect() to calls without PROT_EXEC, ioctl() to FIONBIO, FIOCLEX,
 * FIONREAD, NS_GET_NSTYPE, SIOCGSKNS and SIOCGIFINDEX, prlimit() to reading, tgkill() to the
 * process itself. If a table names one of these, all its uses are allowed. bpf(), prctl(),
 * setns() and unshare() in a table are restricted to the uses that the daemons need. The common
 * list has no call that opens or changes a file, or starts a process. An unknown name of a
 * system call is ERR_INTERNAL. Sanitized builds have neither rules nor filter, and log a
 * warning. */
[[nodiscard]] int privileges_confine(const struct privileges *p, const struct file_place *places, struct err *err);
/* Both, for a process that changes its user: the directories of its rules are created first, while it may be root. */
[[nodiscard]] int privileges_drop_and_confine(const struct privileges *p, const struct identity *who,
	const struct file_place *places, struct err *err);
/* What privileges_confine() could not block on this kernel, as text for people; NULL:
 * nothing. */
const char *privileges_left_open(void);
