/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The kubelet's door: what the process is made of.
 */

#include "common/base/daemon.h"
#include "common/base/privileges.h"
#include "draplugind/dra.h"
#include "draplugind/registration.h"
#include "draplugind/rpc.h"

struct draplugind_options {
	struct daemon_options base;
	struct statd_client_options statd;
	const char *user;
	const char *kubelet_dir; /* as the kubelet calls it: it and the runtime use our paths */
	const char *cdi_dir;
	const char *devinfo_dir;
	const char *sysfs_root;
	const char *on_attach_failure;
	int64_t drain_s; /* how long it serves the kubelet after SIGTERM */
};

struct draplugind {
	struct dra_rpc rpc;
	const struct draplugind_options *options;
	struct identity user; /* of --user */
	struct files files;
	uv_poll_t child; /* that has the files */
	uv_timer_t drain;
	uv_loop_t loop;
	struct daemon daemon;
	bool configured; /* statd has sent the driver's name: the two below are there */
	struct dra dra;
	struct registration registration;
};

/* The privileged part: checks options, looks up users, and starts the child that stays root.
 * options is borrowed, here and below. */
[[nodiscard]] int draplugind_open(
	struct draplugind *d, const struct draplugind_options *options, struct err *err);
void draplugind_init(struct draplugind *d);
/* After the loop is empty. */
void draplugind_fini(struct draplugind *d);
