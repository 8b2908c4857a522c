/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * RDMA devices over NETLINK_RDMA (rdma/rdma_netlink.h). A socket sees the devices of its namespace; in the kernel's shared
 * mode that is all of them.
 */

#include "common/netdev/netlink/nl.h"

#define RDMA_NAME_SIZE 64 /* IB_DEVICE_NAME_MAX, include/rdma/ib_verbs.h */

#define RDMA_SOFT_DEVICES "devices/virtual/infiniband" /* in sysfs */

struct strlist;

struct rdma_device {
	uint32_t index; /* stays the same when it is renamed or moved */
	char name[RDMA_NAME_SIZE];
	char protocol[8]; /* "ib", "roce", "iw" */
};

/* Whether a device belongs to one namespace. */
[[nodiscard]] int rdma_is_exclusive(struct nl *nl, bool *ret, struct err *err);

/* These return 1 if there is no such device. The link is one of the socket's namespace. */
[[nodiscard]] int rdma_find_by_name(
	struct nl *nl, const char *name, struct rdma_device *ret, struct err *err);
[[nodiscard]] int rdma_find_by_index(
	struct nl *nl, uint32_t index, struct rdma_device *ret, struct err *err);
[[nodiscard]] int rdma_find_by_link(
	struct nl *nl, const char *if_name, struct rdma_device *ret, struct err *err);

/* The calling thread must be in the device's namespace: ib_device_set_netns_put(), drivers/infiniband/core/device.c. */
[[nodiscard]] int rdma_move(struct nl *nl, uint32_t index, int netns_fd, struct err *err);
[[nodiscard]] int rdma_rename(struct nl *nl, uint32_t index, const char *name, struct err *err);

/* A device in software, of kind "rxe" or "siw", on a link of the socket's namespace. It appears on the host. */
[[nodiscard]] int rdma_add(struct nl *nl, const char *name, const char *kind,
	const char *if_name, struct err *err);
[[nodiscard]] int rdma_delete(struct nl *nl, uint32_t index, struct err *err);

/* The index of the address's RoCE v2 GID on port 1; -1: there is none. dir is the device's directory in sysfs. */
int rdma_find_gid(int dir, const char *address);
/* The index of the RoCE v2 GID of the first of the addresses that has one; -1: there is none. They may have a prefix length. path
 * is the device's directory below sys_fd. Blocks for a moment if none has, because the kernel adds GIDs in the background. */
int rdma_await_gid(int sys_fd, const char *path, const struct strlist *addresses);

/* In the form of ip(8) or of sysfs. ib-sriov-cni leaves all ones, and mlx5 makes one from a port without a MAC address, for
 * all functions alike. */
bool rdma_guid_is_invalid(const char *guid);
