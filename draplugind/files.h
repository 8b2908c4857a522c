/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * A child that has the files and sockets of the driver, for a parent that may touch none.
 *
 * The kubelet's directories and the CDI directory are root's, and what is in the CDI directory
 * the container runtime carries out as root. So the process that reads what the kubelet sends
 * writes none of it. The child is forked while draplugind is root and stays root, without any
 * capability. It receives which claim has which devices, in the records of common/wire/api_front.h with
 * their checks; names and contents of files are its own, of one form each. See common/base/child.h
 * for its end.
 */

#include "common/base/privileges.h"
#include "draplugind/writer.h"

/* The child's. */
extern const struct privileges files_privileges;

struct files {
	int fd;
	bool over; /* a new process is needed: the child ended, or a directory was replaced */
};

/* To be called while the process is privileged and has one thread. */
[[nodiscard]] int files_start(struct files *f, const char *kubelet_dir, const char *cdi_dir, const char *devinfo_dir,
	const char *sysfs_root, bool omits_gates, struct err *err);
void files_fini(struct files *f);

/* Before all that follows, each of which waits for the child as one waits for a file system.
 * The first name stays. */
[[nodiscard]] int files_set_driver(struct files *f, const char *driver, struct err *err);

/* Makes it, and its directory if need be. Returns a listening descriptor, or -1. */
[[nodiscard]] int files_listen(struct files *f, enum files_socket which, struct err *err);
/* ERR_NOT_FOUND: it was deleted, and the kubelet has forgotten the driver. */
[[nodiscard]] int files_look(struct files *f, enum files_socket which, struct err *err);
/* Removes it, if it still is the one that was made here: another instance may have put its own
 * there. */
void files_unlink(struct files *f, enum files_socket which);

/* The metadata file and the CDI specification of each request of the claim. */
[[nodiscard]] int files_write(struct files *f, const struct claim_ref *claim,
	const struct claim_prepare_result *prepared, struct err *err);
/* The same for a claim that has none of them yet, of this name or another. Of a failure nothing is left. */
[[nodiscard]] int files_write_first(struct files *f, const struct claim_ref *claim,
	const struct claim_prepare_result *prepared, struct err *err);
/* The claim will probably get files: those that a claim has for any devices are begun now, unless it has files
 * already. Does not wait until that is done. */
void files_expect(const struct files *f, const struct claim_ref *claim);
/* It gets none: removes what files_expect() has begun. */
[[nodiscard]] int files_cancel(struct files *f, const struct claim_ref *claim, struct err *err);
[[nodiscard]] int files_remove(struct files *f, const struct claim_ref *claim, struct err *err);
