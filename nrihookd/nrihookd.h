/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The container runtime's endpoint: what the process is made of.
 */

#include "common/base/daemon.h"
#include "common/base/privileges.h"
#include "nrihookd/liveness.h"
#include "nrihookd/operations.h"
#include "nrihookd/pod_netns.h"
#include "nrihookd/runtime.h"
#include "nrihookd/sync.h"

struct nrihookd_options {
	struct daemon_options base;
	struct statd_client_options statd;
	const char *state_dir;  /* NULL: "state" in statd's runtime directory */
	const char *user;
	const char *kubelet_dir;
	const char *nri_socket;
	const char *nri_index;
	const char *netns_dir; /* NULL: the runtime's paths are ours */
	const char *sysfs_root;
	const char *on_attach_failure;
	const char *sandboxed_handlers;
	bool is_without_multus;
	const char *liveness_socket; /* NULL: none */
	const char *probed_socket;   /* NULL: this process is the daemon */
};

struct nrihookd {
	struct statd_client statd;
	const struct nrihookd_options *options;
	struct identity user; /* of --user */
	int connector;        /* to the child that connects to the runtime */
	int liveness_fd;      /* until the loop serves it; -1: none */
	struct listener *liveness;
	uv_loop_t loop;
	struct daemon daemon;
	struct pod_netns netns;
	struct strmap numa_nodes; /* from cpus_read_nodes() */
	char *state_dir;
	struct record record;
	struct runtime runtime;
	struct operations operations;
	struct sync sync;
	char *driver_name;         /* as statd reported it last */
	char runtime_version[128]; /* "containerd 2.1.9" */
	bool lists_pids;           /* a sandbox without process and namespace is a dead one there; CRI-O has some */
	size_t n_left_out;         /* of the runtime's list; the first one is logged */
};

/* What the runtime reports; for runtime_init(), with the struct nrihookd as ctx. */
extern const struct runtime_events nrihookd_events;

/* The privileged part: looks up users, reads the NUMA nodes, and starts the child that stays root. options is borrowed and must
 * stay. */
[[nodiscard]] int nrihookd_open(struct nrihookd *d, const struct nrihookd_options *options, struct err *err);
/* By the confined process. */
[[nodiscard]] int nrihookd_init(struct nrihookd *d, struct err *err);
void nrihookd_start(struct nrihookd *d);
/* After the loop is empty. */
void nrihookd_fini(struct nrihookd *d);
