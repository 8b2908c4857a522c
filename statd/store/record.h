/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The claims' records on the node: one file in the state directory for each prepared claim.
 *
 *	<state>/boot             the kernel's boot_id; written when the allocations of this boot are complete
 *	<state>/claims/UID.json  one claim: struct claim_record
 *	<state>/pods/UID         empty: this pod has a prepared claim
 *
 * A record is written before and after each change in the kernel, so a process that is killed at
 * any time leaves the old or the new version. Each line of the file is a version, and the last
 * one counts. A version is appended if the file stays within one page; otherwise it replaces the
 * file. The first one gets its name when it is complete. A kill does not divide a write within a
 * page (mm/filemap.c, generic_perform_write), so an empty file, or a last line that cannot be
 * parsed, means damage.
 *
 * Records do not depend on the API's objects. They end with the boot, like the kernel's state:
 * nothing is synced to a disk, and a directory of an earlier boot is emptied. nrihookd uses
 * pods/ to find out whether a pod has a claim of this driver, without statd and without parsing.
 *
 * Modes: the state directory and pods/ belong to statd, and the reader's group may look up names
 * in them; only statd can access claims/ and its files.
 */

#include <stdint.h>

#include "common/base/privileges.h"
#include "common/wire/api_device.h"

#define RECORD_VERSION 6 /* migrate.h converts the earlier ones */
/* 32 devices with the largest state, attributes and capacity of an RPC record need far less. */
#define RECORD_MAX     (2u << 20)
#define BOOT_ID_SIZE   37 /* a UUID: drivers/char/random.c */

struct claim_record {
	struct rec_int version; /* of the format; a newer one is not read */
	char *uid, *namespace, *name;
	struct rec_bool status_due; /* the claim's status is not written yet */
	struct REC_LIST(struct alloc_row) devices;
	struct REC_LIST(struct monitor_row) monitors; /* both are empty: only the status is due */
	bool is_migrated; /* not stored: it was read from an earlier version */
};
extern const struct rec_desc rec_claim_record;

struct records {
	char *path;
	int dir_fd, claims_fd, pods_fd; /* -1: not open */
	int64_t dev, ino;               /* identify dir_fd for the reader */
	char boot_id[BOOT_ID_SIZE];
	bool on_disk; /* not on a tmpfs, so each step of a claim waits for the disk */
	/* The first restore of this boot is complete. From then on a claim without a record is not
	 * prepared, whatever its status says. */
	bool complete;
};

/* For the privileged phase of a start: creates the directories, or changes the owner of existing
 * ones, for owner (ignored unless root) and reader, a group; (gid_t)-1 does not change the group. */
[[nodiscard]] int records_open(struct records *r, const char *path, const struct identity *owner,
	gid_t reader, struct err *err);
void records_close(struct records *r);

/* Reads the directory, or empties it if it is of an earlier boot. Calls record for each record, and
 * broken for each that cannot be read, with the claim's UID, the devices that can be recognised in
 * the text, and the reason. */
struct records_visitor {
	void (*record)(void *ctx, struct claim_record *record); /* takes the members of the record */
	void (*broken)(void *ctx, const char *uid, const struct strlist *devices,
		const struct err *err);
};
[[nodiscard]] int records_read(struct records *r, const struct records_visitor *v, void *ctx, struct err *err);
/* Whether the directory has all allocations of this boot. Can be called before records_read(). */
bool records_are_current(struct records *r);
[[nodiscard]] int records_set_complete(struct records *r, struct err *err);

/* Writes a new version of the claim's record. */
[[nodiscard]] int records_write(const struct records *r, const struct claim_record *record, struct err *err);
/* Succeeds if there is none. */
/* Fails if its file system is full or read-only. */
[[nodiscard]] int records_check_space(const struct records *r, struct err *err);
[[nodiscard]] int records_remove(const struct records *r, const char *uid, struct err *err);
/* Whether the claim has a record, readable or not. */
bool records_has(const struct records *r, const char *uid);

/* Create and remove a pod's mark. Both can be repeated. */
[[nodiscard]] int records_pod_add(const struct records *r, const char *pod_uid, struct err *err);
void records_pod_remove(const struct records *r, const char *pod_uid);
/* Removes the marks for which keep() returns false. */
void records_pods_prune(
	const struct records *r, bool (*keep)(void *ctx, const char *pod_uid), void *ctx);
