/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The daemon: connects to statd and serves the methods netns.* on that connection. With --dhcp it is another
 * process, which serves netns.create and netns.socket for ipam-dhcp, so that the first needs no privilege for that.
 */

#include "common/base/daemon.h"
#include "common/wire/statd_client.h"
#include "netnsd/kernel/inquiry.h"

struct netnsd_options {
	struct daemon_options base;
	struct statd_client_options statd;
	const char *proc_sys_net_dir;
	bool dhcp;
};

struct netnsd {
	struct statd_client statd;
	uv_loop_t loop;
	struct daemon daemon;
	uv_signal_t children;
	int own_netns;
	int sysctl_dir_fd; /* -1 with --dhcp */
	int proc_net_fd;   /* /proc/self/net; likewise */
	struct inquiries questions, readings, diagnoses;
	bool dhcp;
};

/* Opens what needs privileges or paths, until the process exits. */
[[nodiscard]] int netnsd_open(
	struct netnsd *n, const struct netnsd_options *options, struct err *err);
/* Serves until it is stopped. Returns the exit status. */
int netnsd_run(struct netnsd *n);
