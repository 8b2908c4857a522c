/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-sriov/selftest_queues.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/err.h"

#define NAME "rxQueue"

/* Returns its standard output. */
static FILE *start_program(const char *if_name, pid_t *ret_pid, struct err *err)
{
	cleanup_free char *own = realpath("/proc/self/exe", NULL);
	cleanup_free char *path = xasprintf("%s/dmgr-rxqueue", own ? dirname(own) : "");
	cleanup_free char *name = xstrdup(if_name);
	char *const argv[] = {path, (char[]){"selftest"}, (char[]){"--"}, name, NULL};
	posix_spawn_file_actions_t actions;
	int ends[2], sys;

	if (pipe2(ends, O_CLOEXEC) < 0) {
		(void)err_errno(err, errno, "pipe2");
		return NULL;
	}
	if (posix_spawn_file_actions_init(&actions) != 0 ||
		posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO) != 0)
		out_of_memory();
	sys = posix_spawn(ret_pid, path, &actions, NULL, argv, environ);
	(void)posix_spawn_file_actions_destroy(&actions);
	close_fd(&ends[1]);
	if (sys == 0)
		return allocated(fdopen(ends[0], "r"));
	close_fd(&ends[0]);
	(void)err_errno(err, sys, "starting %s", path);
	return NULL;
}

static void run_program(const char *if_name, struct selftest_report *report)
{
	const size_t n_failed = report->checks[VERDICT_FAILED].n;
	cleanup_free char *line = NULL;
	struct err err = ERR_INIT;
	size_t size = 0;
	int status = -1;
	pid_t pid = 0;
	FILE *output = start_program(if_name, &pid, &err);

	if (!output) {
		selftest_report_add(report,
			err.sys == ENOENT ? VERDICT_SKIPPED : VERDICT_FAILED, NAME,
			err.message);
		return;
	}
	while (getline(&line, &size, output) > 0) {
		line[strcspn(line, "\n")] = '\0';
		(void)selftest_report_adopt(report, line);
	}
	(void)fclose(output);
	(void)waitpid(pid, &status, 0);
	if (status != 0 && report->checks[VERDICT_FAILED].n == n_failed)
		selftest_report_add(
			report, VERDICT_FAILED, NAME, "dmgr-rxqueue selftest has ended early");
}

/* The start of the child that binds drivers has made this process ignore SIGCHLD, which discards exit statuses. */
void selftest_queues(const char *if_name, struct selftest_report *report)
{
	const sighandler_t before = signal(SIGCHLD, SIG_DFL);

	run_program(if_name, report);
	(void)signal(SIGCHLD, before);
}
