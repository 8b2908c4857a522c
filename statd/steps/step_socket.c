/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A manager works in a sandbox through a netlink socket that netnsd has opened there. A goal keeps
 * the sockets of one sandbox, one of each family, so that the namespace is entered once.
 */
#include "statd/upkeep/follow.h"
#include "statd/steps/steps.h"

static enum pod_socket family_of(const struct goal *g, const struct allocation *a)
{
	if (g->now.step == STEP_RDMA_SOCKET)
		return POD_SOCKET_RDMA;
	return manager_type_parse(allocation_row(g, a)->manager)->socket;
}

static void socket_failed(struct goal *g, struct allocation *failed, const struct err *err)
{
	const enum place place = allocation_place(g, failed);
	struct err wrapped = *err;

	if (failed->aim == AIM_KEEP) {
		const bool is_for_watch = failed->due & DUE(STEP_WATCH);
		const bool is_for_update = !is_for_watch && failed->due & DUE(STEP_UPDATE);

		failed->due &=
			~(DUE(is_for_watch ? STEP_WATCH : STEP_UPDATE) | DUE(STEP_PROBE));
		if (is_for_watch)
			watch_failed(g, failed, err);
		else if (is_for_update)
			update_failed(g, failed, err);
	} else if (place == PLACE_VISIT && failed->due & DUE(STEP_VISIT_ATTACH)) {
		dhcp_failed(g, failed, err);
	} else if (place == PLACE_SANDBOX ? failed->aim == AIM_ATTACHED : place == PLACE_HOST) {
		(void)err_wrap(&wrapped, "opening a socket in the pod's namespace");
		goal_fail(g, &wrapped);
	} else { /* netnsd would not answer for the other devices of this sandbox either */
		FOR_EACH_ALLOCATION (a, g)
			if (a->aim != AIM_NONE && a->aim != AIM_KEEP &&
				str_equal(allocation_row(g, a)->sandbox_id,
					g->sockets.sandbox_id))
				detach_failed(g, a, err);
	}
}

static void on_socket(struct goal *g, struct allocation *a, const struct err *err,
	const void *result UNUSED, int *fds)
{
	if (err)
		socket_failed(g, a, err);
	else
		g->sockets.fds[family_of(g, a)] = take_fd(&fds[0]);
}

void step_socket(struct goal *g, struct allocation *a)
{
	static const enum netns_protocol protocols[POD_SOCKET_MAX] = {
		[POD_SOCKET_ROUTE] = NETNS_ROUTE,
		[POD_SOCKET_GENERIC] = NETNS_GENERIC,
		[POD_SOCKET_RDMA] = NETNS_RDMA,
	};
	const char *sandbox_id = allocation_sandbox(g, a);
	const int netns_fd = sandbox_netns(&g->s->sandboxes, sandbox_id);
	const struct netns_socket request = {.protocol = {protocols[family_of(g, a)], true}};

	if (!str_equal(g->sockets.sandbox_id, sandbox_id)) {
		goal_close_sockets(g);
		g->sockets.sandbox_id = xstrdup(sandbox_id);
	}
	goal_call(g, PEER_NETNSD, API_NETNS_SOCKET, &request, &netns_fd, on_socket);
}
