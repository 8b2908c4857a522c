/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Creates virtual functions. A child process without capabilities writes to sysfs, because a driver can
 * hang in these writes. It also changes drivers (rebind.h); it exits if neither the configuration nor
 * a claim can need it.
 */

#include <net/if.h>
#include <stddef.h>

#include "common/base/err.h"
#include "common/base/util.h"
#include "common/wire/lack.h"

struct provision_iface {
	const char *if_name; /* as configured; of a pattern or an address, link */
	unsigned count;
	char link[IFNAMSIZ]; /* the link's own name if if_name is an alternative one; "": the same */
	bool any_count;      /* another number of functions is no lack */
	const char *entry;   /* ifName as configured, also if that is a pattern or an address */
	bool is_planned;     /* the functions are not created, and a note says so */
};

struct privileges;
struct provisioner;
struct provision_request;

/* Starts the child, which keeps these privileges. Call it before privileges_drop(). Returns NULL on failure. */
struct provisioner *provisioner_start(int sys_fd, const struct privileges *privileges, struct err *err);
/* Ends the child. p may be NULL. */
void provisioner_end(struct provisioner *p);

/* Whether the child has ended, so that nothing can be created or bound any more. */
bool provisioner_has_ended(const struct provisioner *p);

/* A descriptor that is readable when the child has answered or ended; -1 after that. It is closed without notice. */
int provisioner_fd(const struct provisioner *p);
/* Reads from it without waiting. Returns whether provision() has something to continue with. */
bool provisioner_woken(struct provisioner *p);

/* Whether a driver is creating functions. p may be NULL. */
bool provisioner_is_creating(const struct provisioner *p);
/* For a changed configuration: the next provision() also creates functions that somebody has removed. */
void provisioner_forget_removals(struct provisioner *p);

/* Creates the configured functions, and waits at most wait_ms for a driver. Adds a note for each
 * interface that is not as configured. Returns 0 when all is done; the child has then ended, unless
 * keep_child. Returns 1 if the next call must continue. */
int provision(struct provisioner *p, int sys_fd, const struct provision_iface *ifaces, size_t n,
	unsigned wait_ms, bool keep_child, struct lacks *notes);

/* Sends a request to bind. Returns the socket on which it is answered, or -1. */
[[nodiscard]] int provisioner_ask(struct provisioner *p, const struct provision_request *request, struct err *err);
