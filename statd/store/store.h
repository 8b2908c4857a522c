/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The interface of a store, which provides claims and saves their status: a directory of files
 * or an API server.
 *
 * Each call is answered once by its callback, always later and never from inside the call. When
 * the store is freed, running calls are answered with ERR_UNAVAILABLE.
 */

#include <jansson.h>
#include <uv.h>

#include "common/base/err.h"
#include "common/wire/api_front.h"

struct store;
struct claim;

/* claim: the part of a ResourceClaim that concerns the driver (claim_mask.h), borrowed; NULL with
 * err if it could not be read. */
typedef void store_claim_cb(void *ctx, const struct err *err, const json_t *claim);
typedef void store_done_cb(void *ctx, const struct err *err);
/* Receives the results of a listing one at a time, so that they are never all in memory. */
struct store_listing {
	/* A claim that this node's pods may use, borrowed. Each is reported once. */
	void (*claim)(void *ctx, const json_t *claim);
	/* An object cannot be read that may be a claim of this node's pods, or name one, so it is
	 * unknown which devices it holds. The listing continues. */
	void (*unreadable)(void *ctx, const char *text);
	/* Any other problem; the listing continues. */
	void (*problem)(void *ctx, const char *text);
	/* The end of the listing. err: the store could not be read, and the earlier results are
	 * invalid. */
	store_done_cb *done;
};

/* The properties of a claim, when it was read, that are needed to write its status. */
struct claim_seen {
	char *version;          /* NULL: it was not read */
	struct strlist drivers; /* of the entries in status.devices, in their order; "" for those of other pools */
	uint64_t read_ms;       /* now_ms() when the read began */
};

struct store_ops {
	void (*get_claim)(struct store *store, const char *namespace, const char *name,
		store_claim_cb *cb, void *ctx);
	/* The same for a pod that uses the claim, of which only the fields of pod_ports_mask are read. */
	void (*get_pod)(struct store *store, const struct claim_ref *claim, const char *name,
		store_claim_cb *cb, void *ctx);
	/* Replaces the driver's entries in the claim's status by `devices` (an array), and leaves
	 * those of other drivers unchanged, byte for byte. seen is from a recent read of the claim,
	 * and saves another one; NULL: the claim is read first. All arguments are borrowed for the
	 * call. ERR_NOT_FOUND: the claim no longer exists. ERR_CONFLICT: another claim has its
	 * name, or it is allocated elsewhere. Both are final; temporary problems have other kinds. */
	void (*write_status)(struct store *store, const struct claim_ref *claim,
		const struct claim_seen *seen, const char *driver_name, const json_t *devices,
		store_done_cb *cb, void *ctx);
	/* Removes the driver's entries from the claim's status and leaves those of other drivers
	 * unchanged, byte for byte. Succeeds also if the claim no longer exists, was replaced by
	 * another of its name, or has no such entry. */
	void (*remove_status)(struct store *store, const struct claim_ref *claim,
		const char *driver_name, store_done_cb *cb, void *ctx);
	/* Lists the claims of this node's pods. listing is borrowed and must stay valid. */
	void (*list)(struct store *store, const struct store_listing *listing, void *ctx);
	/* Adds a claim, and removes it with its status. Both are done at once. NULL: claims are
	 * others' to make. */
	int (*add_claim)(struct store *store, const json_t *claim, struct err *err);
	void (*drop_claim)(struct store *store, const struct claim_ref *claim);
	/* Removes, at once, all files that add_claim and write_status have left for a namespace,
	 * except those of the claims with these names. NULL like add_claim. */
	void (*prune_claims)(struct store *store, const char *namespace, const struct strlist *kept);
	void (*free)(struct store *store);
};

/* Each kind of store has this as its first member. */
struct store {
	const struct store_ops *ops;
	char *description; /* for people: "directory /var/lib/netclaim/claims" */
	/* The driver whose part of the claims is read: borrowed, set before the first call. */
	const char *driver_name;
};

static inline void store_free(struct store *store)
{
	if (store)
		store->ops->free(store);
}

/* A directory with one object per file, JSON or YAML (*.json, *.yaml, *.yml): ResourceClaims as the
 * scheduler writes them, and optionally Pods. The status of x.yaml is written to x.status.json, an
 * object with metadata and status.devices, which is replaced atomically; the claim's own file is
 * never changed. ResourceSlices are written to resourceslices.json. A claim is found fastest in a
 * file named <namespace>_<name>.<ext>, but any name works. The directory is read at each call, so
 * changes are effective at once. All its claims belong to this node. */
struct store *store_dir_new(uv_loop_t *loop, const char *path, struct err *err);
/* Its open directory, borrowed. Hidden files in it are no claims. */
int store_dir_fd(const struct store *store);
/* Whether a file of this name in such a directory has a claim or pod. */
bool store_dir_has_object(const char *name);
