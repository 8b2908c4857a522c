/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The command "settle": waits until the daemons can stop without a pod missing its devices.
 *
 * The kubelet prepares a claim some moments before the runtime makes the pod's sandbox. If netclaim stops in
 * between, the runtime has no plugin to ask and starts the pod without its devices. So draplugind stops first,
 * which ends the prepares, and the other daemons stop when this command has returned. Both conditions are from one
 * answer of statd, so no prepare can come between them.
 */
#include "statctl/commands/commands.h"

#define ASK_EVERY_MS 100 /* every update of a node waits for it */

static bool can_prepare(const struct status_result *r)
{
	const struct status_peer *plugin = LIST_FIND(&r->peers, role, "draplugind");

	return plugin && plugin->pid.set;
}

/* 0: settled, which a node without statd is, too. 1: not yet, err has the reason. */
[[nodiscard]] static int check_settled(struct statctl *s, struct err *err)
{
	struct status_result r = {};

	err_clear(err);
	if (statctl_call(s, API_STATUS, NULL, &r, err) < 0)
		return statctl_is_away(err) ? 0 : -1;
	if (can_prepare(&r))
		(void)err_set(err, ERR_BUSY, "draplugind still runs, so the kubelet can prepare more claims");
	else if (r.attach_due.v > 0)
		(void)err_set(err, ERR_BUSY,
			"%lld prepared device%s not attached yet; 'statctl allocations' shows the pods",
			(long long)r.attach_due.v, r.attach_due.v > 1 ? "s are" : " is");
	rec_fini(api_method_info(API_STATUS)->result, &r);
	return err->kind != ERR_NONE;
}

int run_settle(struct statctl *s, const struct request *request, struct err *err)
{
	const uint64_t end_ms = now_ms() + (uint64_t)request->wait_s * 1000;
	int rc;

	while ((rc = check_settled(s, err)) > 0 && now_ms() < end_ms) {
		output_progress(err->message);
		statctl_pause(s, ASK_EVERY_MS);
	}
	if (request->wait_s)
		output_progress_end();
	return rc == 0 ? EXIT_SUCCESS : -1;
}
