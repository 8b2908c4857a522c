/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Changes of virtual functions' drivers, which the child of provision.h carries out side by side. The result of one stays until
 * it is forgotten, so a call that is repeated does not bind again.
 */

#include "dmgr-sriov/provision/provision.h"

struct rebinds {
	struct rebind *v;
	size_t n;
};

void rebinds_fini(struct rebinds *all);

/* Binds the function to this driver. With "" it is unbound and probed anew, which creates a new link on the host, whatever
 * namespace the old one was in. Returns 1 if that is not complete after wait_ms: call it again. A probe may do nothing and
 * succeed, so look at the function afterwards. */
[[nodiscard]] int rebind(struct rebinds *all, struct provisioner *p, const char *addr,
	const char *driver, unsigned wait_ms, struct err *err);
/* Whether the function's driver is being changed. */
bool rebind_is_running(struct rebinds *all, const char *addr);
/* Whether any function is getting a driver, also a new one. */
bool rebind_or_creation_runs(struct rebinds *all, const struct provisioner *p);
/* The next rebind() of this function binds again. */
void rebind_forget(struct rebinds *all, const char *addr);
