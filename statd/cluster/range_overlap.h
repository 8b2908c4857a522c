/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Compares the address ranges of a NodeConfig that was made by hand with those of all other nodes.
 * Each node gives addresses for itself, so two that have the same range give the same addresses.
 *
 * The others are listed after each change of the node's ranges, and again as long as there is an overlap.
 * So at least the node that was configured last reports it, and no node watches all the others.
 */

#include <uv.h>

#include "common/kube/kube.h"
#include "common/record/ip_set.h"

struct range_overlap {
	struct kube *kube; /* NULL: it is not open */
	const char *node_name;
	void (*changed)(void *ctx); /* message has changed */
	void *ctx;
	struct ip_set own;
	uv_timer_t timer;
	struct kube_list *list;
	char *first;    /* the first overlap of the running list */
	size_t n_found; /* nodes with one */
	char *message;  /* a sentence for people; NULL: no overlap is known */
};

/* kube and node_name are borrowed. */
void range_overlap_open(struct range_overlap *o, uv_loop_t *loop, struct kube *kube,
	const char *node_name, void (*changed)(void *ctx), void *ctx);
/* Sets the node's own ranges. Without any, nothing is compared. */
void range_overlap_set(struct range_overlap *o, const struct ip_set *own);
void range_overlap_close(struct range_overlap *o);
