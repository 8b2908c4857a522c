/* SPDX-License-Identifier: Apache-2.0 */
/* A command of netclaim-run takes the place of a pod. statd frees its device when it ends, however it ends. */
#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "common/base/text_file.h"
#include "common/wire/api_front.h"
#include "statctl/connection/programs.h"
#include "statctl/proving/node_view.h"
#include "statctl/proving/testing.h"
#include "statctl/relay/relay.h"

#define MAX_OUTPUT_BYTES (64u << 10)
#define COMMAND_NAME     "netclaim-test"

static char *read_from_start(int fd)
{
	struct buf text = BUF_INIT;
	struct err err;

	(void)lseek(fd, 0, SEEK_SET);
	(void)text_read(fd, "output", MAX_OUTPUT_BYTES, &text, &err);
	return buf_take(&text);
}

/* talk_fd becomes its standard input and output. Returns an errno, or 0. */
static int spawn_agent(
	const struct statctl *s, const char *network, int talk_fd, int errors_fd, pid_t *ret)
{
	cleanup_free char *run = program_path("netclaim-run"), *self = program_path("statctl");
	const struct rpc_peer *statd = s->conn ? rpc_conn_peer(s->conn) : NULL;
	cleanup_free char *statd_user =
		statd ? xasprintf("--statd-user=%u:%u", statd->uid, statd->gid)
		      : xstrdup("--statd-user=netclaim");
	const char *argv[] = {run, "--quiet", "--name", COMMAND_NAME, "--runtime-dir",
		s->runtime_dir, statd_user, "--network", network, "--", self, "agent", NULL};
	posix_spawn_file_actions_t actions;
	int rc;

	(void)posix_spawn_file_actions_init(&actions);
	(void)posix_spawn_file_actions_adddup2(&actions, talk_fd, STDIN_FILENO);
	(void)posix_spawn_file_actions_adddup2(&actions, talk_fd, STDOUT_FILENO);
	(void)posix_spawn_file_actions_adddup2(&actions, errors_fd, STDERR_FILENO);
	rc = posix_spawnp(ret, run, &actions, NULL, (char *const *)(uintptr_t)argv, environ);
	(void)posix_spawn_file_actions_destroy(&actions);
	return rc;
}

static bool ask_agent(int fd, struct trial *trial)
{
	struct probe_request request = {.full_size = {true, true},
		.awaits_link = {!trial->traits.has_no_interface, true},
		.holds_device = {true, true}};
	json_auto_t *asked = rec_encode(&rec_probe_request, &request), *answer = NULL;
	cleanup_free char *text = allocated(json_dumps(asked, JSON_COMPACT));
	struct err invalid;

	(void)send(fd, text, strlen(text), MSG_NOSIGNAL);
	answer = json_loadfd(fd, JSON_DISABLE_EOF_CHECK, NULL);
	return answer && rec_decode(&rec_probed_link, answer, REC_LENIENT, "", NULL,
				 &trial->link, &invalid) == 0;
}

/* The agent keeps its device until its input ends, so that the node can look at it. */
static void run_agent(struct statctl *s, struct trial *trial, struct node_view *ret_view)
{
	cleanup_close int errors = memfd_create("errors", MFD_CLOEXEC), own = -1;
	cleanup_free char *said = NULL;
	int ends[2] = {-1, -1}, rc;
	pid_t child = 0;

	rc = socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0
		     ? errno
		     : spawn_agent(s, trial->network, ends[1], errors, &child);
	own = ends[0];
	close_fd(&ends[1]);
	if (rc != 0) {
		trial->pod.failure = xasprintf("cannot run netclaim-run: %s", strerror(rc));
		return;
	}
	trial->has_answered = ask_agent(own, trial);
	if (trial->has_answered)
		node_view_make(s, COMMAND_NAME, ret_view);
	(void)shutdown(own, SHUT_WR);
	(void)waitpid(child, NULL, 0);
	said = read_from_start(errors);
	if (!trial->has_answered)
		trial->pod.failure = said && *said
					     ? xasprintf("%.*s", (int)strcspn(said, "\n"), said)
					     : xstrdup("netclaim-run has failed");
}

static void test_pool(struct statctl *s, const struct test_choice *choice, const char *node,
	const struct pool_status *pool, struct test_rows *to)
{
	const struct trial_budget budget = {.n_free_addresses = pool->free_addresses.set
									? pool->free_addresses.v
									: INT64_MAX,
		.takes_last_device = choice->takes_last_device,
		.namespace = RUN_NAMESPACE};
	struct node_view view = {};
	struct trial trial;

	trial_init(&trial, pool->name, node, pool, RUN_NAMESPACE);
	trial_admit(&trial, pool, &budget);
	trial.why_no_peer = "a host without Kubernetes knows no other node";
	if (!trial.skipped) {
		relay_progress("testing network %s", trial.network);
		run_agent(s, &trial, &view);
	}
	trial.view = LIST_FIND(&view.pods, network, pool->name);
	trial_judge(&trial, to);
	trial_fini(&trial);
	rec_fini(&rec_node_view, &view);
}

[[nodiscard]] static int test_pools(struct statctl *s, const struct test_choice *choice,
	const char *node, const struct pools_result *pools, struct test_rows *ret,
	struct err *err)
{
	cleanup_strlist struct strlist networks = {};

	LIST_FOR_EACH (const struct pool_status, pool, &pools->pools)
		if (pool->settings)
			strlist_add(&networks, pool->name);
	if (test_choice_check(choice, &networks, err) < 0)
		return -1;
	LIST_FOR_EACH (const struct pool_status, pool, &pools->pools)
		if (pool->settings && test_choice_has(choice, pool->name))
			test_pool(s, choice, node, pool, ret);
	return 0;
}

int host_test(struct statctl *s, const struct test_choice *choice, struct test_rows *ret,
	struct err *err)
{
	struct status_result status = {};
	struct pools_result pools = {};
	int rc = -1;

	if (statctl_call(s, API_STATUS, NULL, &status, err) < 0)
		return -1;
	if (!status.standalone.v)
		(void)err_set(err, ERR_UNAVAILABLE,
			"this node serves pods of a cluster: run 'kubectl netclaim test --node=%s'",
			status.node_name);
	else if (geteuid() != 0)
		(void)err_set(err, ERR_UNAVAILABLE,
			"only root can take a device for the test: run it as root");
	else if (statctl_call(s, API_POOLS, NULL, &pools, err) == 0)
		rc = test_pools(s, choice, status.node_name, &pools, ret, err);
	rec_fini(api_method_info(API_STATUS)->result, &status);
	rec_fini(api_method_info(API_POOLS)->result, &pools);
	return rc;
}
