/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The child of provision.h, and the messages between it and its parent. */

#include "common/base/privileges.h"
#include "common/netdev/sysfs/pci_function.h"

/* A request to bind has a socket with it, on which it is answered. Others are answered on the child's own. */
struct provision_request {
	char addr[PCI_ADDR_SIZE];
	unsigned count; /* of virtual functions to make; 0: it is one, and is bound */
	char driver
		[PCI_TEXT_SIZE]; /* to bind it to; "": anew to the one that the kernel chooses */
};

struct provision_answer {
	int sys;
	unsigned count; /* of virtual functions that exist afterwards */
};

struct provision_child {
	int sys_fd;
	const struct privileges *privileges;
};

/* For child_start(); ctx points to a struct provision_child. */
int provision_child_main(int fd, void *ctx);
