/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The running pods whose network fails (statd/claims/failure.h), for people, for Prometheus and for the operator. */

#include "statd/node/node.h"

struct failing_device {
	const struct alloc_row *row; /* valid until the tables change */
	const struct problem *problem;
	const char *cause;
	const char *network; /* or pool; "" if the configuration no longer has it */
	char *parent;        /* the link or PF on the node; "" if the device has none */
};

/* Devices with the same cause, parent and network are adjacent, and among them those of one pod. Causes that concern a whole
 * network come first. */
struct failing_devices {
	struct failing_device *v;
	size_t n;
};

void failing_devices_find(const struct statd *s, struct failing_devices *ret);
void failing_devices_fini(struct failing_devices *list);
/* The number of devices from this index on that have the same cause, parent and network, and with of_one_pod the same pod. */
size_t failing_devices_run(const struct failing_devices *list, size_t first, bool of_one_pod);

/* Adds a sentence for each cause and network, or a single one if all pods of a parent fail. */
void failing_pods_describe(const struct statd *s, struct strlist *to);
/* Fills in the verdict's failures. Call it after judge_addresses(). */
void judge_failing_pods(struct statd *s, struct verdict *ret);
