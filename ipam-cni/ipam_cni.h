/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The daemon: connects to statd and serves the address methods on that connection. */

#include "common/base/daemon.h"
#include "common/wire/statd_client.h"
#include "ipam-cni/grants.h"
#include "ipam-cni/launcher.h"

struct ipam_cni_options {
	struct daemon_options base;
	struct statd_client_options statd;
	struct launcher_dirs dirs; /* empty: the defaults */
	const char *records_dir;
};

struct ipam_cni {
	struct statd_client statd;
	uv_loop_t loop;
	struct daemon daemon;
	struct grants grants;
	uv_poll_t launcher; /* for its end */
	const struct strlist *plugin_dirs;
	char *path;
};

extern const struct privileges ipam_cni_privileges;

/* Starts the child that runs plugins, and opens what needs paths. */
[[nodiscard]] int ipam_cni_open(struct ipam_cni *c, const struct ipam_cni_options *options, struct err *err);
/* Serves until it is stopped. Returns the exit status. */
int ipam_cni_run(struct ipam_cni *c);
