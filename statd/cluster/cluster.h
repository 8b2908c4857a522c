/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * statd in a cluster: the connection to the API server, the Node, and the node's configuration
 * if it is an object there.
 */

#include <uv.h>

#include "common/kube/kube.h"
#include "statd/cluster/api_health.h"
#include "statd/cluster/config_object.h"
#include "statd/cluster/config_status.h"
#include "statd/cluster/range_overlap.h"
#include "statd/cluster/token_renewal.h"
#include "statd/config/config.h"
#include "statd/config/options.h"

/* Callbacks that report the progress; each receives ctx. */
struct cluster_owner {
	/* The configuration is known. Without an API server this is called at once. */
	void (*complete)(void *ctx);
	/* So is all that publishing needs. Called once, after complete(). */
	void (*connected)(void *ctx);
	/* Whether the node's records suffice to start while the API server does not answer. */
	bool (*has_records)(void *ctx);
	/* what: a description of what cluster.c waits for, for people. */
	void (*waiting)(void *ctx, const char *what);
	/* A permanent error: the API server cannot be used. */
	void (*failed)(void *ctx);
	/* The configuration has changed after complete(). Takes its members. */
	void (*reconfigure)(void *ctx, struct node_config *config);
	/* Fills in why the configuration is not applied completely, if it is not. */
	void (*judge)(void *ctx, struct verdict *ret);
};

struct cluster {
	const struct statd_options *options;
	struct node_config *config; /* borrowed; filled from the object or by a file */
	const struct cluster_owner *owner;
	void *ctx;
	uv_loop_t *loop;
	bool stopped;

	struct kube_access access;
	struct kube *kube; /* NULL: no API server is used */
	uv_timer_t retry;
	unsigned attempts; /* number of consecutive failures */
	char *version;     /* of the server: "v1.34.3" */
	bool sorts_slices; /* its scheduler reads a node's ResourceSlices in the order of their names */
	char *node_uid;
	char *host_id;     /* of a host without a cluster: cluster_id.h */
	char *system_uid;  /* of the namespace kube-system: cluster_id.h */
	int state_fd;      /* the state directory, borrowed */
	struct config_object object; /* unless the configuration is a file */
	struct config_status status;
	struct range_overlap overlap;
	struct api_health health; /* open once the Node was read */
	struct token_renewal renewal; /* open with a kubeconfig */
	char *waits_for; /* for people; NULL: nothing yet */
	bool is_complete, is_connected;
};

/* The privileged phase: determines how to connect to the API server, if the options require
 * one. ERR_INVALID if they do and none is configured. options and config are borrowed. */
[[nodiscard]] int cluster_open(struct cluster *c, const struct statd_options *options,
	struct node_config *config, struct err *err);
/* Reads what statd needs before it can start, and retries until it succeeds. */
void cluster_begin(struct cluster *c, uv_loop_t *loop, int state_fd,
	const struct cluster_owner *owner, void *ctx);
/* Starts no further calls. */
void cluster_stop(struct cluster *c);
/* Ends the running calls; their callbacks are called. */
void cluster_close(struct cluster *c);
void cluster_fini(struct cluster *c);
