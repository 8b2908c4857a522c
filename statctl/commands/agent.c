/* SPDX-License-Identifier: Apache-2.0 */
/* The command "agent": the part of `plan` and `test` that runs in their pods. It answers one request, from standard input. */
#include <signal.h>

#include "common/record/json_member.h"
#include "statctl/commands/commands.h"
#include "statctl/planning/node_plan.h"
#include "statctl/proving/node_view.h"
#include "statctl/proving/pod_probe.h"
#include "statd/config/config.h"

static json_t *plan_node(
	struct statctl *s, const struct request *request, const json_t *object, struct err *err)
{
	struct node_config config;
	json_t *plan;

	if (config_decode(object, NULL, NULL, &config, err) < 0)
		return NULL;
	plan = node_plan_make(s, &config, request->sysfs_root, err);
	config_fini(&config);
	return plan;
}

static int show_node_view(struct statctl *s, const char *pod_prefix)
{
	struct node_view view = {};

	node_view_make(s, pod_prefix, &view);
	output_json_line(rec_encode(&rec_node_view, &view));
	rec_fini(&rec_node_view, &view);
	return EXIT_SUCCESS;
}

[[nodiscard]] static int send_probes(const json_t *asked, struct err *err)
{
	struct probe_request request = {};
	struct probed_link link = {};
	int rc = rec_decode(&rec_probe_request, asked, REC_LENIENT, "", NULL, &request, err);

	if (rc == 0)
		rc = pod_probe(&request, &link, err);
	if (rc == 0) {
		output_json_line(rec_encode(&rec_probed_link, &link));
		(void)fflush(stdout);
		while (request.holds_device.v && getchar() != EOF)
			continue;
	}
	rec_fini(&rec_probe_request, &request);
	rec_fini(&rec_probed_link, &link);
	return rc;
}

/* As the first process of a container, it gets only the signals that it waits for or handles. */
static int keep_pod_running(int64_t seconds)
{
	sigset_t ending;

	(void)sigemptyset(&ending);
	(void)sigaddset(&ending, SIGTERM);
	(void)sigprocmask(SIG_BLOCK, &ending, NULL);
	(void)sigtimedwait(&ending, NULL, &(struct timespec){.tv_sec = seconds});
	return EXIT_SUCCESS;
}

int run_agent(struct statctl *s, const struct request *request, struct err *err)
{
	json_auto_t *asked = NULL;
	json_error_t error;
	json_t *answer;

	if (request->wait_s > 0)
		return keep_pod_running(request->wait_s);
	asked = json_loadf(stdin, JSON_DISABLE_EOF_CHECK, &error);
	if (!json_is_object(asked))
		return err_set(err, ERR_INVALID,
			"standard input has no request of the commands plan or test");
	if (*text_at(asked, "viewOfPods"))
		return show_node_view(s, text_at(asked, "viewOfPods"));
	if (!json_object_get(asked, "plan"))
		return send_probes(asked, err);
	answer = plan_node(s, request, json_object_get(asked, "plan"), err);
	if (!answer)
		return -1;
	output_json_line(answer);
	return EXIT_SUCCESS;
}
