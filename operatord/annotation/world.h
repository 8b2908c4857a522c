/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The pods and claims that can lead to a network-status, as the watches report them, and the queue of
 * the pods whose annotation may be wrong. Nothing is kept of any other pod or claim.
 */

#include "common/base/hash.h"
#include "common/kube/kube.h"
#include "operatord/annotation/status.h"

enum annotation_source { ANNOTATION_PODS, ANNOTATION_CLAIMS, ANNOTATION_SOURCES };

struct annotation_pod {
	char *uid; /* the key, so a new pod of the same name has another record */
	struct status_pod facts;
	bool seen; /* by the list under way */
	bool is_queued;
	uint64_t due_ms; /* of its turn in the queue; 0 after each change */

	/* of writer.c */
	bool is_writing;
	bool is_outdated; /* the server has a newer version; a new one resets this */
	uint64_t written, written_ms; /* hash of the text that was last written, and when */
	unsigned repeats;             /* how often in a row that text was written again */
	uint64_t repeat_ms;           /* not again before this */
	unsigned refusals;            /* in a row */
	uint64_t retry_ms;            /* no write before this */

	struct annotation_pod *prev, *next; /* in the queue */
	UT_hash_handle hh;
};

struct annotation_claim {
	char *key; /* NAMESPACE/NAME */
	struct status_claim facts;
	bool seen;
	UT_hash_handle hh;
};

struct annotation_world {
	const char *driver;
	bool is_without_multus; /* also keeps the pods of status_pod_init_left() */
	struct annotation_pod *pods, *queue;
	struct annotation_claim *claims;
};

void annotation_world_fini(struct annotation_world *w);

/* The callbacks of a watch. */
void annotation_world_begin(struct annotation_world *w, enum annotation_source source);
void annotation_world_event(struct annotation_world *w, enum annotation_source source,
	enum kube_event event, const json_t *object);
void annotation_world_synced(struct annotation_world *w, enum annotation_source source);

void annotation_world_queue(struct annotation_world *w, struct annotation_pod *pod);
void annotation_world_dequeue(struct annotation_world *w, struct annotation_pod *pod);
/* The text that the pod should have, which the caller frees. NULL while it is not known. */
char *annotation_world_status(
	const struct annotation_world *w, const struct annotation_pod *pod);
