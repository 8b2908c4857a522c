/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Step "confine" of the table: Landlock for files, and a seccomp filter for system calls.
 *
 * The filter is a list of allowed calls. All others fail with EPERM, which a library may
 * handle. Calls that no daemon has a legitimate use for kill the process.
 */
#include "common/base/privileges.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/bpf.h>
#include <linux/netlink.h>
#include <linux/nsfs.h>
#include <linux/sockios.h>
#include <sched.h>
#include <seccomp.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/log.h"
#include "common/base/util.h"

static struct buf left_open;

const char *privileges_left_open(void)
{
	return left_open.len ? left_open.data : NULL;
}

#ifdef NETCLAIM_SANITIZED

/* The sanitizers need system calls that no table lists. */
int privileges_confine(const struct privileges *p, const struct file_place *places, struct err *err)
{
	(void)err;
	left_open.len = 0;
	buf_puts(&left_open, "everything (a sanitized build)");
	landlock_make_dirs(p->files, p->n_files, places);
		LOG(WARN, NO_FIELDS, "this sanitized build of %s has no system call filter and can open any file",
		p->program);
	return 0;
}

#else

/* Lists of names end with NULL. */
static const char *const common_syscalls[] = {
	/* event loop */
	"epoll_create1", "epoll_ctl", "epoll_pwait", "epoll_wait", "eventfd2", "pipe2", "poll", "ppoll",
	"timerfd_create", "timerfd_gettime", "timerfd_settime",
	/* open descriptors */
	"close", "dup", "dup2", "dup3", "fcntl", "fstat", "lseek", "newfstatat", "pread64", "read", "readv",
	"statx", "write", "writev",
	/* sockets */
	"accept", "accept4", "bind", "connect", "getpeername", "getsockname", "getsockopt", "listen",
	"recvfrom", "recvmsg", "sendmsg", "sendto", "setsockopt", "shutdown", "socketpair",
	/* memory */
	"brk", "madvise", "mremap", "munmap",
	/* locks and scheduling, for the C library */
	"futex", "restart_syscall", "rseq", "sched_getaffinity", "sched_yield", "set_robust_list",
	/* clocks */
	"clock_getres", "clock_gettime", "clock_nanosleep", "gettimeofday", "nanosleep", "time",
	/* signals and exit */
	"exit", "exit_group", "rt_sigaction", "rt_sigpending", "rt_sigprocmask", "rt_sigreturn",
	"rt_sigsuspend", "rt_sigtimedwait", "sigaltstack",
	/* information about the process and the system */
	"getegid", "geteuid", "getgid", "getgroups", "getpid", "getppid", "getrandom", "getresgid",
	"getresuid", "getrusage", "gettid", "getuid", "sysinfo", "uname", NULL};

/* Allowed only with this value of an argument, unless the daemon's table names the call: then
 * with any. */
static const struct narrow {
	const char *name;
	struct scmp_arg_cmp arg;
} narrow_syscalls[] = {
	{"socket", {0, SCMP_CMP_EQ, AF_UNIX, 0}},
	/* no new executable memory */
	{"mmap", {2, SCMP_CMP_MASKED_EQ, PROT_EXEC, 0}},
	{"mprotect", {2, SCMP_CMP_MASKED_EQ, PROT_EXEC, 0}},
	{"ioctl", {1, SCMP_CMP_EQ, FIONBIO, 0}},
	{"ioctl", {1, SCMP_CMP_EQ, FIOCLEX, 0}},
	{"ioctl", {1, SCMP_CMP_EQ, FIONREAD, 0}},
	{"ioctl", {1, SCMP_CMP_EQ, NS_GET_NSTYPE, 0}},
	{"ioctl", {1, SCMP_CMP_EQ, SIOCGSKNS, 0}},
	{"ioctl", {1, SCMP_CMP_EQ, SIOCGIFINDEX, 0}},
	/* reading a limit */
	{"prlimit64", {2, SCMP_CMP_EQ, 0, 0}},
};

/* Allowed only with these values, even if a table names the call. */
static const struct narrow narrow_in_tables[] = {
	{"bpf", {0, SCMP_CMP_EQ, BPF_PROG_DETACH, 0}},
	{"bpf", {0, SCMP_CMP_EQ, BPF_PROG_QUERY, 0}},
	/* Landlock does not check the access mode 3, and such a descriptor is enough for fchmod() of the file. */
	{"openat", {2, SCMP_CMP_MASKED_EQ, O_ACCMODE, O_RDONLY}},
	{"openat", {2, SCMP_CMP_MASKED_EQ, O_ACCMODE, O_WRONLY}},
	{"openat", {2, SCMP_CMP_MASKED_EQ, O_ACCMODE, O_RDWR}},
	{"prctl", {0, SCMP_CMP_EQ, PR_SET_PDEATHSIG, 0}},
	{"setns", {1, SCMP_CMP_EQ, CLONE_NEWNET, 0}},
	{"unshare", {0, SCMP_CMP_EQ, CLONE_NEWNET, 0}},
};

/* For daemons that read files; openat() only with flags that cannot change a file. */
static const char *const reading_syscalls[] = {"getdents64", "newfstatat", "readlinkat", NULL};
static const struct narrow reading_openat = {
	"openat", {2, SCMP_CMP_MASKED_EQ, O_ACCMODE | O_CREAT | O_TRUNC, O_RDONLY}};

/* These fail with ENOSYS, as on an old kernel, so that the C library uses the older call
 * instead. It would treat EPERM as an error. */
static const char *const superseded_syscalls[] = {"clone3", "faccessat2", NULL};

/* Useful for an attacker, but not for any daemon. */
static const char *const deadly_syscalls[] = {"add_key", "bpf", "execve", "execveat", "finit_module",
	"init_module", "kexec_load", "keyctl", "perf_event_open", "process_vm_readv", "process_vm_writev",
	"ptrace", "request_key", "userfaultfd", NULL};

/* A call that this architecture lacks is not an error. A name that libseccomp does not know is
 * a mistake in a table. */
[[nodiscard]] static int add_rule(scmp_filter_ctx filter, uint32_t action, const char *name,
	const struct scmp_arg_cmp *arg, struct err *err)
{
	int nr = seccomp_syscall_resolve_name(name), r;

	if (nr == __NR_SCMP_ERROR)
		return err_set(err, ERR_INTERNAL, "there is no system call \"%s\"", name);
	r = seccomp_rule_add_array(filter, action, nr, arg ? 1 : 0, arg);
	if (r < 0)
		return err_errno(err, -r, "system call \"%s\"", name);
	return 0;
}

/* Adds the calls that the table does not name itself. */
[[nodiscard]] static int add_list(scmp_filter_ctx filter, const struct privileges *p, uint32_t action,
	const char *const *names, struct err *err)
{
	for (; *names; names++)
		if (!str_is_one_of(*names, p->syscalls, p->n_syscalls) && add_rule(filter, action, *names, NULL, err) < 0)
			return -1;
	return 0;
}

[[nodiscard]] static int add_rdma(scmp_filter_ctx filter, struct err *err)
{
	const struct scmp_arg_cmp args[] = {{0, SCMP_CMP_EQ, AF_NETLINK, 0}, {2, SCMP_CMP_EQ, NETLINK_RDMA, 0}};
	const int r = seccomp_rule_add_array(filter, SCMP_ACT_ALLOW, SCMP_SYS(socket), ARRAY_SIZE(args), args);

	return r < 0 ? err_errno(err, -r, "system call \"socket\"") : 0;
}

[[nodiscard]] static int add_narrow(scmp_filter_ctx filter, const struct privileges *p, struct err *err)
{
	const struct scmp_arg_cmp ethtool = {1, SCMP_CMP_EQ, SIOCETHTOOL, 0};
	/* abort() and assert() raise a signal in this process; other processes of the user must
	 * not receive any */
	const struct scmp_arg_cmp self = {0, SCMP_CMP_EQ, (scmp_datum_t)getpid(), 0};

	ARRAY_FOR_EACH (const struct narrow, n, narrow_syscalls, ARRAY_SIZE(narrow_syscalls))
		if (!str_is_one_of(n->name, p->syscalls, p->n_syscalls) && add_rule(filter, SCMP_ACT_ALLOW, n->name, &n->arg, err) < 0)
			return -1;
	if (p->uses_ethtool && add_rule(filter, SCMP_ACT_ALLOW, "ioctl", &ethtool, err) < 0)
		return -1;
	if (p->uses_rdma && add_rdma(filter, err) < 0)
		return -1;
	if (str_is_one_of("tgkill", p->syscalls, p->n_syscalls))
		return 0;
	return add_rule(filter, SCMP_ACT_ALLOW, "tgkill", &self, err);
}

[[nodiscard]] static int add_reading(scmp_filter_ctx filter, const struct privileges *p, struct err *err)
{
	if (!p->reads_files)
		return 0;
	if (add_list(filter, p, SCMP_ACT_ALLOW, reading_syscalls, err) < 0)
		return -1;
	return add_rule(filter, SCMP_ACT_ALLOW, reading_openat.name, &reading_openat.arg, err);
}

[[nodiscard]] static int add_named(scmp_filter_ctx filter, const char *name, struct err *err)
{
	bool is_narrow = false;

	for (size_t i = 0; i < ARRAY_SIZE(narrow_in_tables); i++) {
		const struct narrow *n = &narrow_in_tables[i];

		if (strcmp(n->name, name) != 0)
			continue;
		is_narrow = true;
		if (add_rule(filter, SCMP_ACT_ALLOW, name, &n->arg, err) < 0)
			return -1;
	}
	return is_narrow ? 0 : add_rule(filter, SCMP_ACT_ALLOW, name, NULL, err);
}

[[nodiscard]] static int add_table(scmp_filter_ctx filter, const struct privileges *p, struct err *err)
{
	for (size_t i = 0; i < p->n_syscalls; i++)
		if (add_named(filter, p->syscalls[i], err) < 0)
			return -1;
	return 0;
}

[[nodiscard]] static int add_rules(scmp_filter_ctx filter, const struct privileges *p, struct err *err)
{
	if (add_table(filter, p, err) < 0 || add_list(filter, p, SCMP_ACT_ALLOW, common_syscalls, err) < 0 ||
		add_narrow(filter, p, err) < 0 || add_reading(filter, p, err) < 0 ||
		add_list(filter, p, SCMP_ACT_ERRNO(ENOSYS), superseded_syscalls, err) < 0)
		return -1;
	return add_list(filter, p, SCMP_ACT_KILL_PROCESS, deadly_syscalls, err);
}

[[nodiscard]] static int load(scmp_filter_ctx filter, struct err *err)
{
	int r = seccomp_attr_set(filter, SCMP_FLTATR_ACT_BADARCH, SCMP_ACT_KILL_PROCESS);

	if (r == 0)
		r = seccomp_load(filter);
	if (r < 0)
		return err_errno(err, -r, "loading the filter, for which the kernel needs CONFIG_SECCOMP_FILTER");
	return 0;
}

[[nodiscard]] static int confine_files(const struct privileges *p, const struct file_place *places, struct err *err)
{
	int r;

	left_open.len = 0;
	landlock_left_open(&left_open);
	landlock_make_dirs(p->files, p->n_files, places);
	r = landlock_confine(p->files, p->n_files, places, p->uses_network, err);
	if (r > 0)
		LOG(WARN, FIELDS(F("err", err->message)), "%s can open every file that its user can open",
			p->program);
	else if (r == 0 && left_open.len)
		LOG(INFO, FIELDS(F("open", left_open.data)), "this kernel does not support all sandbox rules");
	return MIN(r, 0);
}

/* Builds the filter first, so that a mistake in a table has no effect, and loads it last,
 * because it does not allow the calls that confine files. */
int privileges_confine(const struct privileges *p, const struct file_place *places, struct err *err)
{
	scmp_filter_ctx filter = seccomp_init(SCMP_ACT_ERRNO(EPERM));
	int r;

	if (!filter)
		return err_set(err, ERR_UNAVAILABLE, "this kernel has no system call filters");
	r = add_rules(filter, p, err);
	if (r == 0)
		r = confine_files(p, places, err);
	if (r == 0)
		r = load(filter, err);
	seccomp_release(filter);
	if (r < 0)
		return err_wrap(err, "confining %s", p->program);
	return 0;
}

#endif

int privileges_drop_and_confine(const struct privileges *p, const struct identity *who,
	const struct file_place *places, struct err *err)
{
	landlock_make_dirs(p->files, p->n_files, places);
	if (privileges_drop(p, who, err) < 0)
		return -1;
	return privileges_confine(p, places, err);
}
