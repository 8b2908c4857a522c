/* SPDX-License-Identifier: Apache-2.0 */
/* A command of netclaim-run takes the place of a pod. statd frees its device when it ends, however it ends. */
#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>

#include "common/base/text_file.h"
#include "common/record/json_member.h"
#include "common/wire/api_front.h"
#include "statctl/connection/programs.h"
#include "statctl/proving/testing.h"
#include "statctl/proving/trial.h"
#include "statctl/relay/relay.h"

#define MAX_OUTPUT_BYTES (64u << 10)

static char *read_from_start(int fd)
{
	struct buf text = BUF_INIT;
	struct err err;

	(void)lseek(fd, 0, SEEK_SET);
	(void)text_read(fd, "output", MAX_OUTPUT_BYTES, &text, &err);
	return buf_take(&text);
}

/* Its standard input, output and error are files in memory, so neither process can block the other. */
static void run_agent(const struct statctl *s, struct trial *trial)
{
	static const char request[] = "{\"fullSize\": true}";
	cleanup_close int in = memfd_create("in", MFD_CLOEXEC),
			  out = memfd_create("out", MFD_CLOEXEC),
			  errors = memfd_create("errors", MFD_CLOEXEC);
	cleanup_free char *run = program_path("netclaim-run"), *self = program_path("statctl"),
			  *answer = NULL, *said = NULL;
	const struct rpc_peer *statd = s->conn ? rpc_conn_peer(s->conn) : NULL;
	cleanup_free char *statd_user =
		statd ? xasprintf("--statd-user=%u:%u", statd->uid, statd->gid)
		      : xstrdup("--statd-user=netclaim");
	const char *argv[] = {run, "--quiet", "--name=netclaim-test", "--runtime-dir",
		s->runtime_dir, statd_user, "--network", trial->network, "--", self, "agent",
		NULL};
	posix_spawn_file_actions_t actions;
	int status = 0, rc;
	pid_t child;

	(void)!pwrite(in, request, strlen(request), 0);
	(void)posix_spawn_file_actions_init(&actions);
	(void)posix_spawn_file_actions_adddup2(&actions, in, STDIN_FILENO);
	(void)posix_spawn_file_actions_adddup2(&actions, out, STDOUT_FILENO);
	(void)posix_spawn_file_actions_adddup2(&actions, errors, STDERR_FILENO);
	rc = posix_spawnp(&child, run, &actions, NULL, (char *const *)(uintptr_t)argv, environ);
	(void)posix_spawn_file_actions_destroy(&actions);
	if (rc != 0) {
		trial->pod.failure = xasprintf("cannot run %s: %s", run, strerror(rc));
		return;
	}
	(void)waitpid(child, &status, 0);
	answer = read_from_start(out);
	said = read_from_start(errors);
	trial->routers = status == 0 ? json_loads(answer, 0, NULL) : NULL;
	if (!trial->routers)
		trial->pod.failure = xasprintf("%.*s", (int)strcspn(said, "\n"),
			*said ? said : "netclaim-run has failed");
}

static json_t *test_pool(const struct statctl *s, const char *node, const json_t *pool)
{
	const json_t *n_free = json_object_get(pool, "freeAddresses");
	struct trial trial;
	json_t *row;

	trial_init(&trial, node, pool, n_free ? json_integer_value(n_free) : INT64_MAX,
		RUN_NAMESPACE);
	trial.is_unavailable = json_object_get(pool, "whyUnavailable") != NULL;
	trial.why_no_peer = "a host without Kubernetes knows no other node";
	if (!trial.skipped) {
		relay_progress("testing network %s", trial.network);
		run_agent(s, &trial);
	}
	row = trial_judge(&trial);
	trial_fini(&trial);
	return row;
}

static json_t *test_pools(const struct statctl *s, const struct test_choice *choice,
	const char *node, const struct pools_result *pools, struct err *err)
{
	json_auto_t *networks = json_object();
	json_t *rows;

	LIST_FOR_EACH (const struct pool_status, pool, &pools->pools)
		if (pool->settings)
			(void)json_object_set_new(
				networks, pool->name, rec_encode(&rec_pool_status, pool));
	if (test_choice_check(choice, networks, err) < 0)
		return NULL;
	rows = json_array();
	JSON_FOR_EACH_MEMBER (name, pool, networks)
		if (test_choice_has(choice, name))
			(void)json_array_append_new(rows, test_pool(s, node, pool));
	return rows;
}

json_t *host_test(struct statctl *s, const struct test_choice *choice, struct err *err)
{
	struct status_result status = {0};
	struct pools_result pools = {0};
	json_t *rows = NULL;

	if (statctl_call(s, API_STATUS, NULL, &status, err) < 0)
		return NULL;
	if (!status.standalone.v)
		(void)err_set(err, ERR_UNAVAILABLE,
			"this node serves pods of a cluster: run 'kubectl netclaim test --node=%s'",
			status.node_name);
	else if (geteuid() != 0)
		(void)err_set(err, ERR_UNAVAILABLE,
			"only root can take a device for the test: run it as root");
	else if (statctl_call(s, API_POOLS, NULL, &pools, err) == 0)
		rows = test_pools(s, choice, status.node_name, &pools, err);
	rec_fini(api_method_info(API_STATUS)->result, &status);
	rec_fini(api_method_info(API_POOLS)->result, &pools);
	return rows;
}
