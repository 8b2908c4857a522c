/* SPDX-License-Identifier: Apache-2.0 */
/*
 *	ipam-cni ── name, environment, socket ──▶ launcher ── fork ──▶ guard ── fork, execve ──▶ plugin
 *
 * A guard waits for the end of its plugin or of the launcher, which ends with ipam-cni. Then it kills the plugin's
 * process group. So no plugin runs longer than ipam-cni, and the next one can undo at once what was interrupted.
 */
#include "ipam-cni/launcher.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "common/base/child.h"
#include "common/base/log.h"
#include "common/record/check.h"

#define MAX_REQUEST     8192
#define MAX_ENVIRONMENT 32

static const struct file_rule files[] = {
	{"/", FILE_READ | FILE_LIST | FILE_EXECUTE, 0},
	{"/dev/null", FILE_READ | FILE_WRITE, 0},
	{"<plugin-data-dir>", FILE_READ | FILE_LIST | FILE_REPLACE | FILE_MKDIR, 0755},
};

const struct privileges launcher_privileges = {
	.program = "ipam-cni's child",
	.files = files,
	.n_files = ARRAY_SIZE(files),
	.uses_network = true,
	.max_fds = 1024,
};

/* --- a plugin ----------------------------------------------------------------------------- */

/* The name was checked when the configuration was read. Here it is checked again, because the parent may be
 * compromised. */
static char *find_plugin(const struct strlist *dirs, const char *type)
{
	struct err err;

	for (size_t i = 0; *type != '.' && check_sandbox_id(type, &err) == 0 && i < dirs->n; i++) {
		cleanup_free char *path = xasprintf("%s/%s", dirs->v[i], type);

		if (access(path, F_OK) == 0)
			return take_ptr(path);
	}
	return NULL;
}

/* Sends this process the signal when its parent has ended. */
static void follow(pid_t parent, int signal)
{
	/* it may have ended before prctl() took effect */
	if (prctl(PR_SET_PDEATHSIG, signal) < 0 || getppid() != parent)
		_exit(1);
}

__attribute__((noreturn)) static void become_plugin(const struct strlist *dirs, char *type, char **environment, int io)
{
	cleanup_free char *path = find_plugin(dirs, type);
	char *argv[] = {path, NULL};
	sigset_t none;

	(void)setpgid(0, 0);
	(void)umask(022);
	/* what is ignored or blocked would stay so */
	(void)signal(SIGPIPE, SIG_DFL);
	(void)sigemptyset(&none);
	(void)sigprocmask(SIG_SETMASK, &none, NULL);
	if (dup2(io, STDIN_FILENO) < 0 || dup2(io, STDOUT_FILENO) < 0 || close_range(STDERR_FILENO + 1, ~0U, 0) < 0)
		_exit(1);
	if (path)
		(void)execve(path, argv, environment);
	(void)dprintf(STDOUT_FILENO, "{\"code\":100,\"msg\":\"%s\"}",
		path ? strerror(errno) : "it is in no directory of plugins");
	_exit(1);
}

__attribute__((noreturn)) static void guard(
	pid_t launcher, const struct strlist *dirs, char *type, char **environment, int io)
{
	const struct timespec limit = {.tv_sec = PLUGIN_MS / 1000};
	const struct sigaction not_if_stopped = {.sa_handler = SIG_DFL, .sa_flags = SA_NOCLDSTOP};
	const pid_t self = getpid();
	struct plugin_end end = {};
	sigset_t ends;
	pid_t pid;

	(void)sigaction(SIGCHLD, &not_if_stopped, NULL);
	(void)sigemptyset(&ends);
	(void)sigaddset(&ends, SIGCHLD);
	(void)sigaddset(&ends, SIGTERM);
	(void)sigprocmask(SIG_BLOCK, &ends, NULL);
	follow(launcher, SIGTERM);
	pid = fork();
	if (pid == 0) {
		follow(self, SIGKILL);
		become_plugin(dirs, type, environment, io);
	}
	if (pid < 0)
		_exit(1);
	end.late = sigtimedwait(&ends, NULL, &limit) != SIGCHLD;
	/* it is not waited for yet, so the number is still its own */
	(void)kill(-pid, SIGKILL);
	(void)kill(pid, SIGKILL);
	(void)waitpid(pid, &end.status, 0);
	_exit(write(io, &end, sizeof(end)) == sizeof(end) ? 0 : 1);
}

/* --- the child ---------------------------------------------------------------------------- */

/* request: the plugin's name and the environment, each with a NUL behind it. */
static void start_plugin(const struct strlist *dirs, char *request, size_t len, int io)
{
	char *environment[MAX_ENVIRONMENT + 1] = {NULL};
	const pid_t self = getpid();
	size_t n = 0;

	for (char *at = request + strlen(request) + 1; at < request + len && n < MAX_ENVIRONMENT; at += strlen(at) + 1)
		environment[n++] = at;
	if (fork() == 0)
		guard(self, dirs, request, environment, io);
}

static int serve(int fd, const struct strlist *dirs)
{
	char request[MAX_REQUEST + 1];

	for (;;) {
		cleanup_close int io = -1;
		const ssize_t n = child_receive(fd, request, MAX_REQUEST, 0, &io);

		if (n <= 0)
			return 0;
		request[n] = '\0';
		if (io >= 0)
			start_plugin(dirs, request, (size_t)n, io);
	}
}

struct start {
	const struct launcher_dirs *dirs;
	const struct identity *own;
};

[[nodiscard]] static int confine(const struct launcher_dirs *dirs, const struct identity *own, struct err *err)
{
	const struct privileges *p = &launcher_privileges;
	const struct file_place *places = PLACES({.name = "plugin-data-dir", .paths = &dirs->data});
	int rc;

	if (privileges_drop(p, own, err) < 0)
		return -1;
	landlock_make_dirs(p->files, p->n_files, places);
	rc = landlock_confine(p->files, p->n_files, places, p->uses_network, err);
	if (rc > 0)
		LOG(WARN, FIELDS(F("err", err->message)), "a plugin can write every file of root");
	return MIN(rc, 0);
}

static int run_child(int fd, void *ctx)
{
	const struct start *start = ctx;
	struct err err = ERR_INIT;

	if (confine(start->dirs, start->own, &err) < 0) {
		LOG(ERROR, FIELDS(F("err", err.message)), "no plugin can be started");
		return 1;
	}
	fd = child_settle(fd);
	return fd < 0 ? 1 : serve(fd, &start->dirs->plugins);
}

int launcher_start(const struct launcher_dirs *dirs, const struct identity *own, struct err *err)
{
	return child_start(run_child, &(struct start){dirs, own}, err);
}

/* --- the daemon --------------------------------------------------------------------------- */

int launcher_run(int fd, const char *type, const struct strlist *environment, int io, struct err *err)
{
	cleanup_buf struct buf request = BUF_INIT;

	buf_put(&request, type, strlen(type) + 1);
	for (size_t i = 0; i < environment->n; i++)
		buf_put(&request, environment->v[i], strlen(environment->v[i]) + 1);
	if (request.len > MAX_REQUEST || environment->n > MAX_ENVIRONMENT)
		return err_set(err, ERR_INTERNAL, "its environment is too long");
	if (child_send(fd, request.data, request.len, io) < 0)
		return child_failed(errno, "starts plugins", err);
	return 0;
}
