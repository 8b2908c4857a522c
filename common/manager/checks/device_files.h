/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The numbers that the files of a device have now, and whether a container of another claim still has one of them
 * (common/wire/file_numbers.h). sys_fd is the root of sysfs.
 */

#include "common/wire/api_device.h"

/* The numbers of the files that the claim's containers get of this prepared device. Leaves out files that do not exist.
 * *ret is zeroed. */
void device_files_read(int sys_fd, const struct device_alloc *a, const struct device *device,
	struct file_numbers *ret);

/* Fails with ERR_BUSY if another claim has this number, which is or would be that of a file of the PCI function. */
[[nodiscard]] int device_files_check_number(const struct device_alloc *a, const char *addr,
	const struct file_number *number, struct err *err);
/* The same for the function's RDMA device, whether the claim asks for it or not. rdma: the name of that device, or NULL;
 * only a device in software needs it. */
[[nodiscard]] int device_files_check_rdma(int sys_fd, const struct device_alloc *a,
	const char *addr, const char *rdma, struct err *err);
