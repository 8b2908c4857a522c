/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The resolv.conf of a command. systemd/services.sh writes the same for a service. */

#include <stdio.h>

#include "common/base/util.h"

struct resolver_file {
	struct strlist servers;  /* that another namespace can reach */
	struct strlist settings; /* the lines search, domain and options */
	bool has_local_server;
};

/* Ignores the lines that the C library ignores. */
struct resolver_file resolver_file_read(FILE *stream);
void resolver_file_fini(struct resolver_file *file);

/* Appends the host's resolv.conf with these servers instead of the host's. Without servers it has
 * those of the host that are not on a loopback interface, or else those behind its local resolver.
 * Appends nothing if the host's file serves as it is, or if no server is known. */
void resolver_compose(const struct strlist *servers, struct buf *to);
