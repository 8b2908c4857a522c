/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Finds out whether a pod of a network or pool could start on this node, without giving it a device.
 *
 *	plan the claim ─▶ new namespace ─▶ device.attach, down ─▶ netns.apply ─▶ device.attach, up
 *
 * These are the plan and the calls of a real pod. The manager checks the real parent, and creates a stand-in for the link
 * (common/manager/link_stand_in.h). So no packet leaves, and neither the host nor a table of statd changes. What only the
 * real device could show is left out: the settings of ethtool, of a VF's port and of a bond.
 */

#include "common/wire/rpc.h"
#include "statd/config/config.h"
#include "statd/tables/schema.h"

/* The node. All members are borrowed. config and tables are read only by example_pod_start() and example_pod_inputs(). */
struct example_node {
	uv_loop_t *loop;
	const struct node_config *config;
	const struct tables *tables;
	/* Returns the connection of a manager, or that of netnsd for NULL; NULL if there is none. */
	struct rpc_conn *(*conn)(void *ctx, const struct manager_type *manager);
	void *ctx;
};

#define EXAMPLE_FAILURE "no pod can start: " /* begins the reason of EXAMPLE_FAILS */

enum example_result {
	EXAMPLE_STARTS,
	EXAMPLE_FAILS,
	EXAMPLE_UNKNOWN, /* a daemon has not answered, or could not make the namespace */
};
/* How far an example has come. The texts are borrowed. */
struct example_outcome {
	enum example_result result;
	const char *why; /* NULL for EXAMPLE_STARTS */
	const char *
		untried; /* why a real pod could fail all the same, according to a manager that plans; or NULL */
	bool has_claim;  /* its claim was accepted */
	bool has_device; /* the manager has accepted the device with these settings */
	bool has_link;   /* a stand-in has taken the link's settings, filters and sysctls */
	bool has_routes; /* and also its addresses, routes, rules and neighbors */
};
typedef void example_done(void *ctx, const struct example_outcome *outcome);

/* Each `name` is that of a network or pool in the node's configuration. */

/* A hash of what the result depends on, apart from the kernel's features. 0: it has no device on this node. */
uint64_t example_pod_inputs(const struct example_node *node, const char *name);

/* Why the scheduler would use none of its devices, or NULL. Borrowed from the tables. */
const char *example_pod_fault(const struct example_node *node, const char *name);
/* The same of one device. */
const char *example_device_fault(const struct device_row *device);

/* It must have a device. done is called once, possibly before this function returns. *ret is set before that, and
 * is valid until then. */
struct example_pod;
void example_pod_start(const struct example_node *node, const char *name, example_done *done,
	void *ctx, struct example_pod **ret);
/* The same for an allocation that is planned already. Its pool must exist. */
void example_pod_start_row(const struct example_node *node, const struct alloc_row *row,
	example_done *done, void *ctx, struct example_pod **ret);
/* Frees the example without calling done. example may be NULL. */
void example_pod_cancel(struct example_pod *example);
