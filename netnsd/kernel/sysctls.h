/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The sysctls of an interface in a pod. dir_fd is the directory sys/net of procfs. */

#include "common/wire/api_diagnosis.h"

struct sysctl_job {
	int dir_fd;
	const struct netns_sysctl *sysctls;
};
/* For a child in the pod's namespace. Writes the settings in order, except those that already have the value. Stops at the first
 * failure, whose message names the setting. */
[[nodiscard]] int sysctls_write(const struct sysctl_job *job, struct err *err);

/* For a process in the pod's namespace. A setting that the interface does not have is no difference. */
void sysctls_compare(int dir_fd, const struct netns_sysctl *sysctls, struct differences *to);
