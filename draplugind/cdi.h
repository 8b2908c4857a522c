/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * CDI specifications: what the container runtime reads to give the containers that use a claim its
 * metadata file, its device files and its variables. One file and one device a request.
 *
 * Source: Container Device Interface specification 0.5.0.
 */

#include "common/base/err.h"
#include "common/base/file.h"
#include "common/base/util.h"
#include "common/container/files.h"

struct cdi {
	const char *dir;    /* that the runtime scans; made, 0755, when it is missing */
	const char *driver; /* the vendor of our devices */
};

/* What the containers of one request get. */
struct cdi_content {
	/* of devices that have names by cdi_multus_id(); empty: one device has the name by cdi_device_id() */
	struct strlist device_ids;
	char *host_path, *container_path; /* of the metadata file */
	struct REC_LIST(struct device_files) files;
	struct strlist variables; /* NAME=value */
	int64_t memlock;          /* 0: none */
	struct strlist links;     /* without which no container starts */
};
/* For `links`: a name that no link can have. */
#define CDI_NO_LINK "netclaim has not attached the device"
void cdi_content_fini(struct cdi_content *content);

/* "<driver>/metadata=<uid>_<request>", the caller's: what the kubelet passes to the runtime. */
char *cdi_device_id(const char *driver, const char *claim_uid, const char *request);

/* The same of a device whose ID Multus reads from this name: "<driver>/metadata=0000:03:00.1". */
char *cdi_multus_id(const char *driver, const char *device_id);

/* Writes <driver>_metadata_<uid>_<request>.json, 0644; keeps it when it says the same already.
 * claim_uid and request are checked words. */
[[nodiscard]] int cdi_write(const struct cdi *cdi, const char *claim_uid, const char *request, const struct cdi_content *content,
	struct err *err);

/* A file of a claim that has none yet, before its request and its devices are known. */
struct cdi_draft {
	int dir;
	struct file_draft file;
};
[[nodiscard]] int cdi_draft_begin(const struct cdi *cdi, const char *claim_uid, struct cdi_draft *ret, struct err *err);
/* It becomes what cdi_write() would write. Ends the draft, also if it fails. */
[[nodiscard]] int cdi_draft_commit(const struct cdi *cdi, struct cdi_draft *draft, const char *claim_uid, const char *request,
	const struct cdi_content *content, struct err *err);
void cdi_draft_cancel(struct cdi_draft *draft);

/* Removes every file of the claim. requests are those that it is known to have; where there is none,
 * or a file of one is missing, the whole directory is searched. */
[[nodiscard]] int cdi_remove(const struct cdi *cdi, const char *claim_uid, const struct strlist *requests,
	struct err *err);
/* Removes the temporary files of a write or draft that ended with its process. No other may be
 * running. */
[[nodiscard]] int cdi_clean(const struct cdi *cdi, struct err *err);
