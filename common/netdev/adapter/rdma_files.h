/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The device files of an RDMA device, as sysfs shows them. Each kind needs its own kernel module. */

#include "common/netdev/adapter/rdma.h"

/* The N of uverbsN and umadN. */
struct rdma_files {
	unsigned uverbs, umad;
};

/* sys_fd: the root of sysfs. device: the directory of the PCI function. A failure names the missing module. */
[[nodiscard]] int rdma_files_find(int sys_fd, int device, const char *rdma, bool needs_umad,
	struct rdma_files *ret, struct err *err);
/* The same for an example pod, which only needs to know that they exist. addr: of the PCI function. */
[[nodiscard]] int rdma_files_check(
	int sys_fd, const char *addr, const char *rdma, bool needs_umad, struct err *err);
/* One of the numbers. Returns false if the function has no such file. */
bool rdma_files_uverbs(int sys_fd, const char *addr, const char *rdma, unsigned *ret);
bool rdma_files_umad(int sys_fd, const char *addr, const char *rdma, unsigned *ret);
