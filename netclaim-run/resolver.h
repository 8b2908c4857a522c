/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The resolv.conf of a command. systemd/services.sh writes the same for a service. */

#include "common/base/util.h"

/* Appends the host's resolv.conf with these servers instead of the host's. Without servers it has
 * those of the host that are not on a loopback interface, or else those behind its local resolver.
 * Appends nothing if the host's file serves as it is, or if no server is known. */
void resolver_compose(const struct strlist *servers, struct buf *to);
