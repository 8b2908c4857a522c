/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Waits until the DaemonSet netclaim has replaced its pods after an upgrade, for `helm test`. */

#include "operatord/operatord.h"

struct restart_wait {
	struct operatord *o;
	struct kube_watch *watch;
	json_int_t n_down;
	char *note; /* why the restart is not known to be complete; otherwise NULL */
};

/* Ends operatord's event loop when the restart is complete, or when the DaemonSet cannot be read. n_down is the number of nodes that are
 * not Ready: that many pods need not become ready. */
void restart_wait_start(struct restart_wait *w, struct operatord *o, json_int_t n_down);
/* Prints a line unless the restart is complete. *w may be all zero. */
void restart_wait_end(struct restart_wait *w);
