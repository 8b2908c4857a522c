/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Device managers and a netnsd that serve only this process, to which it is what statd is to the real ones. Their hello
 * tells them that the configuration is only planned, so they read the node and change nothing on it. They end with their
 * connections, also if this process is killed. A manager that cannot plan is not started: its present devices stand in.
 */

#include "statctl/planning/present_node.h"
#include "statd/example/example_pod.h"

struct planner {
	const struct manager_type *manager; /* NULL: it is netnsd */
	struct planners *all;
	uv_process_t process;
	bool runs, is_ready;
	struct rpc_conn *conn;
	struct device_list report; /* its notes and lacks, without the devices */
};

struct planners {
	uv_loop_t *loop;
	const struct node_config *config;
	const struct present_node *present;
	const char *sysfs_root; /* NULL: the managers' default */
	/* results */
	struct tables tables; /* the devices, in their pools */
	struct planner v[MANAGERS_MAX + 1];
	size_t n;
	struct strlist in_doubt; /* the managers that cannot plan, and whose sections change */
	/* private */
	struct rpc_server *server;
	struct err failure;
	bool has_other_release; /* a daemon was refused because of its version */
};

/* Starts those that the configuration enables, and waits for their devices. The first four members of *p must be
 * set, and the others zeroed. Call planners_stop() also after a failure. */
[[nodiscard]] int planners_start(struct planners *p, struct err *err);
void planners_stop(struct planners *p);

/* That of a manager, or of netnsd for NULL. NULL if it was not started. */
struct planner *planners_find(struct planners *p, const struct manager_type *manager);
struct example_node planners_node(struct planners *p);
