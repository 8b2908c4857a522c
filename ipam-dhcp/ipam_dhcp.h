/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The daemon: connects to statd and serves its calls for addresses by DHCP. */

#include "common/base/daemon.h"
#include "common/base/privileges.h"
#include "common/wire/statd_client.h"
#include "ipam-dhcp/leases.h"

struct ipam_dhcp_options {
	struct daemon_options base;
	struct statd_client_options statd;
	const char *user;
};

struct ipam_dhcp {
	struct statd_client statd;
	struct identity user; /* of --user */
	uv_loop_t loop;
	struct daemon daemon;
	struct leases leases;
};

extern const struct privileges ipam_dhcp_privileges;

[[nodiscard]] int ipam_dhcp_open(struct ipam_dhcp *d, const struct ipam_dhcp_options *options, struct err *err);
/* Serves until it is stopped. Returns the exit status. */
int ipam_dhcp_run(struct ipam_dhcp *d);
