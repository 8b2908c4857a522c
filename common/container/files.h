/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The device files that containers get of a device. The kinds below are all that there are. The sender of a
 * struct device_access may be compromised, so it names no path: each is looked up in sysfs, and only for a network function.
 */

#include "common/netdev/adapter/rdma.h"
#include "common/wire/access.h"

enum device_file {
	DEVICE_FILE_VFIO,        /* /dev/vfio/vfio, or /dev/iommu */
	DEVICE_FILE_VFIO_DEVICE, /* that of the group, or of the function */
	DEVICE_FILE_VHOST,
	DEVICE_FILE_TUN,
	DEVICE_FILE_UVERBS,
	DEVICE_FILE_UMAD,
	DEVICE_FILE_RDMA_CM,
	DEVICE_FILE_MAX
};

#define DEVICE_FILE_SIZE 48

struct device_files {
	struct {
		char path[DEVICE_FILE_SIZE];      /* in the container; "": it gets none */
		char host_path[DEVICE_FILE_SIZE]; /* "": the same */
	} v[DEVICE_FILE_MAX];
};

/* sys_fd: the root of sysfs. */
[[nodiscard]] int device_files_find(int sys_fd, const struct device_access *access,
	struct device_files *ret, struct err *err);
