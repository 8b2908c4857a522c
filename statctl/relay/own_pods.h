/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The short-lived pods of `plan` and `test`, which the plugin creates (relay.h). */

#include <jansson.h>
#include <stdint.h>

#include "common/base/err.h"

#define MAX_OWN_PODS 24 /* at a time */

struct own_pod {
	const char *node;
	char *class;    /* of its claim; NULL: it is a pod of `plan` */
	json_t *answer; /* the last one of its agent */
	char *failure;  /* why it does not run or answer; NULL: it does */
	/* private */
	unsigned number;
	bool runs;
	unsigned n_touches;     /* to make its kubelet try again */
	uint64_t next_touch_ms; /* since the pods were created */
	uint64_t
		attach_ends_ms; /* likewise: a failed attach counts from then on; 0: none has failed */
};

/* Creates the pods, and waits until each runs or has failed. */
void own_pods_start(struct own_pod *const *pods, size_t n);
/* Sends each pod without a failure its request, unless that is NULL, and stores the answers. */
void own_pods_ask(struct own_pod *const *pods, const json_t *const *requests, size_t n);
/* Deletes all pods of this run, and waits until they are gone. The plugin does the same when it is interrupted. */
void own_pods_delete(void);
void own_pod_fini(struct own_pod *pod);
