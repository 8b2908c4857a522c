/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The work of netns.read for a diagnosis: compares a pod's sysctls and nftables, and evaluates its rules and sockets for a connection. */

#include "common/wire/api_diagnosis.h"
#include "netnsd/kernel/inquiry.h"

struct pod_inspection {
	const struct netns_read *request;
	int sysctl_dir_fd;
	int legacy_tables_fd; /* the list of the pod's tables of iptables-legacy; -1: it has none */
};

/* The context is a struct pod_inspection, and the result a struct netns_findings. */
inquiry_job pod_inspect;
