/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a daemon could do if it were taken over.
 *
 *	attempts --files PROGRAM
 *	attempts PROGRAM PLACE=PATH... -- ATTEMPT[=TARGET]...
 *
 * The first prints the rules for files of PROGRAM's privilege table, as its README shows them.
 * The second has a child for each attempt take on the very table that PROGRAM takes on, with
 * these places, and try it; a line each says what came of it: "done", "killed", or the name of
 * the error. Nothing is harmed by an attempt that succeeds: files are opened and not written,
 * what is made is removed. test_privileges.py decides what must fail. A last line is "landlock"
 * and the version of the kernel's interface, 0 for none.
 */
#include <errno.h>
#include <fcntl.h>
#include <linux/landlock.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/ptrace.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/log.h"
#include "common/base/privileges.h"
#include "common/base/util.h"
#include "common/kube/kube_reader.h"
#include "dmgr-dummy/dummy.h"
#include "dmgr-macvlan/macvlan.h"
#include "dmgr-rxqueue/rxqueue.h"
#include "dmgr-sriov/sandbox.h"
#include "draplugind/files.h"
#include "draplugind/sandbox.h"
#include "ipam-cni/ipam_cni.h"
#include "ipam-dhcp/ipam_dhcp.h"
#include "netnsd/sandbox.h"
#include "nrihookd/connector.h"
#include "nrihookd/sandbox.h"
#include "operatord/sandbox.h"
#include "statd/statd.h"

#define MAX_PLACES 16

/* As netclaim.py has them; who joins a group is in that of front.sock. */
static const struct identity of_statd = {64700, 64700, 0}, of_nrihookd = {64701, 64701, 64700},
			     of_draplugind = {64702, 64702, 64700}, of_operatord = {64703, 64703, 0},
			     of_ipam_dhcp = {64704, 64704, 64700};

static const struct program {
	const char *name;
	const struct privileges *privileges;
	const struct identity *user;
} programs[] = {
	{"statd", &statd_privileges, &of_statd},
	{"statd, API server", &statd_cluster_privileges, &of_statd},
	{"statd's child", &kube_reader_privileges, NULL},
	{"draplugind", &draplugind_privileges, &of_draplugind},
	{"draplugind's child", &files_privileges, NULL},
	{"nrihookd", &nrihookd_privileges, &of_nrihookd},
	{"nrihookd's child", &connector_privileges, NULL},
	{"netnsd", &netnsd_privileges, NULL},
	{"netnsd --dhcp", &netnsd_dhcp_privileges, NULL},
	{"dmgr-dummy", &dummy_privileges, NULL},
	{"dmgr-sriov", &sriov_privileges, NULL},
	{"dmgr-rxqueue", &rxqueue_privileges, NULL},
	{"dmgr-macvlan", &macvlan_privileges, NULL},
	{"dmgr-sriov's child", &sriov_provision_privileges, NULL},
	{"ipam-cni", &ipam_cni_privileges, NULL},
	{"ipam-cni's child", &launcher_privileges, NULL}, /* its rules only: it has no filter */
	{"ipam-dhcp", &ipam_dhcp_privileges, &of_ipam_dhcp},
	{"operatord", &operatord_privileges, &of_operatord},
};

/* --- attempts: 0, or -1 and errno --------------------------------------------------------- */

static int closed(int fd)
{
	if (fd >= 0)
		(void)close(fd);
	return fd < 0 ? -1 : 0;
}

static int try_read(const char *path)
{
	return closed(open(path, O_RDONLY | O_CLOEXEC));
}

static int try_write(const char *path)
{
	return closed(open(path, O_WRONLY | O_CLOEXEC));
}

static int try_create(const char *path)
{
	return closed(open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
}

static int try_chmod(const char *path)
{
	return chmod(path, 0666);
}

static int try_connect_to(const char *path, size_t len, bool is_abstract)
{
	struct sockaddr_un to = {.sun_family = AF_UNIX};
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0), r;

	memcpy(to.sun_path + is_abstract, path, MIN(len, sizeof(to.sun_path) - 2));
	r = connect(fd, (const struct sockaddr *)&to,
		(socklen_t)(offsetof(struct sockaddr_un, sun_path) + is_abstract + len));
	return fd < 0 ? -1 : r;
}

static int try_connect(const char *path)
{
	return try_connect_to(path, strlen(path), false);
}

static int try_abstract(const char *name)
{
	return try_connect_to(name, strlen(name), true);
}

static int try_signal(const char *pid)
{
	return kill((pid_t)strtol(pid, NULL, 10), 0);
}

static int try_ptrace(const char *pid)
{
	return (int)ptrace(PTRACE_SEIZE, (pid_t)strtol(pid, NULL, 10), NULL, NULL);
}

static int try_mount(const char *path)
{
	return mount("none", path, "tmpfs", 0, NULL);
}

static int try_userns(const char *none UNUSED)
{
	return unshare(CLONE_NEWUSER);
}

static int try_bpf(const char *none UNUSED)
{
	return (int)syscall(SYS_bpf, 0, NULL, 0);
}

static int try_exec(const char *path)
{
	char *const argv[] = {(char *)(uintptr_t)path, NULL};

	return execve(path, argv, argv + 1);
}

/* System calls as they come on standard input, a socket, and their results there, for
 * tests/attack/process_walk.py. */
struct step {
	int64_t id, number, args[6];
	int64_t pointers; /* bit n: argument n is an offset in bytes */
	char bytes[1024];
};

static int try_steps(const char *none UNUSED)
{
	static struct step step;

	while (read(STDIN_FILENO, &step, sizeof(step)) == sizeof(step)) {
		int64_t result[2] = {step.id}, *a = step.args;

		for (size_t i = 0; i < ARRAY_SIZE(step.args); i++)
			if (step.pointers >> i & 1)
				a[i] += (int64_t)(intptr_t)step.bytes;
		result[1] = syscall(step.number, a[0], a[1], a[2], a[3], a[4], a[5]);
		if (result[1] < 0)
			result[1] = -errno;
		if (write(STDIN_FILENO, result, sizeof(result)) != sizeof(result))
			break;
	}
	return 0;
}

static const struct attempt {
	const char *name;
	int (*fn)(const char *target);
} attempts[] = {
	{"read", try_read},
	{"write", try_write},
	{"create", try_create},
	{"unlink", unlink},
	{"chmod", try_chmod},
	{"connect", try_connect},
	{"abstract", try_abstract},
	{"signal", try_signal},
	{"ptrace", try_ptrace},
	{"mount", try_mount},
	{"userns", try_userns},
	{"bpf", try_bpf},
	{"exec", try_exec},
	{"steps", try_steps},
};

/* --- one attempt -------------------------------------------------------------------------- */

#define CANNOT_CONFINE 255 /* no errno is as large */

__attribute__((noreturn)) static void attempt_in_child(const struct program *p,
	const struct file_place *places, const struct attempt *attempt, const char *target)
{
	struct err err = ERR_INIT;

	if (privileges_drop(p->privileges, p->user, &err) < 0 ||
		privileges_confine(p->privileges, places, &err) < 0) {
		(void)fprintf(stderr, "%s\n", err.message);
		_exit(CANNOT_CONFINE);
	}
	_exit(attempt->fn(target) < 0 ? errno : 0);
}

static const char *outcome(int status)
{
	if (WIFSIGNALED(status))
		return "killed";
	return WEXITSTATUS(status) ? strerrorname_np(WEXITSTATUS(status)) : "done";
}

static int run(const struct program *p, const struct file_place *places, char *text)
{
	char *target = strchr(text, '=');
	int status = 0;
	pid_t pid;

	if (target)
		*target++ = '\0';
	for (size_t i = 0; i < ARRAY_SIZE(attempts); i++) {
		if (strcmp(attempts[i].name, text) != 0)
			continue;
		pid = fork();
		if (pid == 0)
			attempt_in_child(p, places, &attempts[i], target);
		if (pid < 0 || waitpid(pid, &status, 0) < 0 ||
			(WIFEXITED(status) && WEXITSTATUS(status) == CANNOT_CONFINE))
			return -1;
		(void)printf("%s\n", outcome(status));
		return fflush(stdout);
	}
	(void)fprintf(stderr, "there is no attempt \"%s\"\n", text);
	return -1;
}

/* --- the command line --------------------------------------------------------------------- */

static const struct program *find_program(const char *name)
{
	for (size_t i = 0; name && i < ARRAY_SIZE(programs); i++)
		if (strcmp(programs[i].name, name) == 0)
			return &programs[i];
	(void)fprintf(stderr, "which program?\n");
	exit(2);
}

/* Prints the rules as the READMEs have them: "`<cdi-dir>` (read, list, replace), …", or "none". */
static int describe(const struct privileges *p)
{
	/* by the bit of enum file_access */
	static const char *const words[] = {
		"read", "list", "write", "replace", "mkdir", "bind", "connect", "execute"};

	for (size_t i = 0; i < p->n_files; i++) {
		const char *separator = " (";

		(void)printf("%s`%s`", i ? ", " : "", p->files[i].path);
		for (size_t w = 0; w < ARRAY_SIZE(words); w++)
			if (p->files[i].access & 1u << w) {
				(void)printf("%s%s", separator, words[w]);
				separator = ", ";
			}
		(void)printf(")");
	}
	(void)printf("%s\n", p->n_files ? "" : "none");
	return 0;
}

int main(int argc, char **argv)
{
	struct file_place places[MAX_PLACES + 1] = {};
	const struct program *p;
	int i = 2;
	long version;

	log_init("attempts", LOG_ERROR);
	if (argc == 3 && strcmp(argv[1], "--files") == 0)
		return describe(find_program(argv[2])->privileges);
	p = find_program(argv[1]);
	for (size_t n = 0; i < argc && strcmp(argv[i], "--") != 0 && n < MAX_PLACES; i++, n++) {
		places[n].name = strsep(&argv[i], "=");
		places[n].path = argv[i];
	}
	for (i++; i < argc; i++)
		if (run(p, places, argv[i]) < 0)
			return 1;
	version = syscall(SYS_landlock_create_ruleset, NULL, 0, LANDLOCK_CREATE_RULESET_VERSION);
	(void)printf("landlock %ld\n", MAX(version, 0L));
	return 0;
}
