/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The known ResourceSlices of this node on the API server: a small record of each, not the
 * object. They come from a watch and, sooner, from the answers to our own writes.
 */

#include <jansson.h>
#include <stdint.h>

#include "common/base/hash.h"
#include "common/kube/kube.h"

struct slice_record {
	UT_hash_handle hh; /* by name */
	char *name, *uid, *resource_version;
	uint64_t version; /* resource_version as a number, which increases; 0: it is not a number */
	bool in_pool;     /* belongs to the pool named after the node */
	int64_t generation, count;
	uint64_t digest;   /* slice_digest() */
	uint64_t *members; /* slice_name_digest() of its devices, in order */
	size_t n_members;
	char *attached; /* labels, annotations and finalizers from other clients, as a JSON object;
			 * NULL: none, or too many to be kept */
	bool deleted; /* by us; the watch has not reported it yet */
	bool listed;  /* by the running list */

	/* used by slice_sink_kube.c */
	uint64_t accepted; /* digest of what we sent and the server stored as `digest`; 0: none */
	uint64_t verified; /* revision of the devices table that it matches */
};

/* Limit of the records. If the server has more slices of this node they are deleted first. */
#define SLICE_MIRROR_MAX 1024

struct slice_mirror {
	const char *driver_name, *node_name; /* borrowed */
	struct slice_record *records;
	bool synced;      /* the first list is complete */
	bool listing;     /* a list is running */
	bool overflow;    /* the server has more than SLICE_MIRROR_MAX */
	uint64_t watched; /* the watch has reported all changes up to this version */
	/* The slice that a running call writes, or that an unanswered call may have written; NULL:
	 * none. An answer shows whether another client has written it, too. */
	char *writing;
};

/* The meaning of a report. */
enum slice_news {
	SLICE_NEWS_NONE, /* already known */
	SLICE_NEWS_OURS, /* the slice that we are writing was changed or deleted */
	SLICE_NEWS_CAME, /* another client created or changed a slice; its record is updated */
	SLICE_NEWS_WENT, /* another client deleted a slice; its record is removed */
};

void slice_mirror_fini(struct slice_mirror *mirror);

void slice_mirror_begin(struct slice_mirror *mirror);
/* Objects that are not ResourceSlices of this node and driver are ignored; err describes one that
 * the server should not have sent, and is ERR_NONE otherwise. */
enum slice_news slice_mirror_event(struct slice_mirror *mirror, enum kube_event event,
	const json_t *object, struct err *err);
/* The list is complete; resource_version is that of the list. */
enum slice_news slice_mirror_synced(struct slice_mirror *mirror, const char *resource_version);

/* Call this for the answer to a write. Returns the slice's record; NULL if another client has
 * changed or deleted the slice since or, with err, if the answer is not a ResourceSlice of ours. */
struct slice_record *slice_mirror_written(
	struct slice_mirror *mirror, const json_t *object, struct err *err);
/* Call this after deleting a slice, or if it did not exist. */
void slice_mirror_deleted(struct slice_mirror *mirror, const char *name);

/* Call this if the server keeps refusing a write because of another version of the slice. The next list then replaces
 * its record, even by an older object: the server's data may be from a backup. */
void slice_mirror_doubt(struct slice_mirror *mirror, const char *name);

/* A record is valid until a report of its deletion. NULL if there is none, or the slice is deleted. */
struct slice_record *slice_mirror_get(const struct slice_mirror *mirror, const char *name);
/* All existing slices, sorted by name, in a new array of *ret_n elements. */
struct slice_record **slice_mirror_list(const struct slice_mirror *mirror, size_t *ret_n);
