/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Device metadata files: what a workload can read about the devices of its claim, one file a
 * request of the claim.
 *
 * Source: KEP-5304, metadata.resource.k8s.io/v1beta1 and v1alpha1. The file is a stream of one
 * JSON object a version, newest first, all saying the same.
 */

#include "common/base/err.h"
#include "common/base/file.h"
#include "common/wire/api_front.h"

struct metadata {
	const char *dir; /* the plugin's data directory, absolute; it must be there */
	const char *driver;
};

/* The part of a request reference that names a request of the claim: "req" of "req/sub". The
 * caller's. */
char *metadata_request(const char *reference);

/* Whether a claim of this name has files, or had. */
bool metadata_has(const struct metadata *m, const struct claim_ref *claim);

/* Directory and file of the first request of a claim that has none yet, before its name and its devices are
 * known. */
struct metadata_draft {
	int of_claim, dir;
	struct file_draft file;
};
/* 1: the claim has a directory, and gets no draft. */
[[nodiscard]] int metadata_draft_begin(
	const struct metadata *m, const struct claim_ref *claim, struct metadata_draft *ret, struct err *err);
/* It becomes what metadata_write() would write for this request. Ends the draft, also if it fails; what is left then
 * is removed with the claim's files. */
[[nodiscard]] int metadata_draft_commit(const struct metadata *m, struct metadata_draft *draft, const struct claim_ref *claim,
	const struct claim_prepare_result *prepared, const char *request, struct err *err);
/* Removes it and the claim's directory. */
void metadata_draft_cancel(const struct metadata *m, struct metadata_draft *draft, const struct claim_ref *claim);

/* Writes, or brings up to date, the file of one request with the devices prepared for it. The
 * generation is 1 for a claim's first file and one more whenever the content changes; a file that
 * says the same already is not touched. All words of claim and prepared are checked ones. */
[[nodiscard]] int metadata_write(const struct metadata *m, const struct claim_ref *claim,
	const struct claim_prepare_result *prepared, const char *request, struct err *err);
/* The requests of the claim that have a directory, in no order: all that were ever written, and some
 * of another claim of the same name perhaps. None is an ordinary outcome. */
[[nodiscard]] int metadata_requests(const struct metadata *m, const struct claim_ref *claim,
	struct strlist *ret, struct err *err);
/* Calls each for every device that Multus attaches, by the claim's files. What is in them is unchecked. */
typedef void metadata_multus_cb(void *ctx, const char *resource_name, const char *device_id);
void metadata_visit_multus(const struct metadata *m, const struct claim_ref *claim,
	const struct strlist *requests, metadata_multus_cb *each, void *ctx);
/* Removes the claim's files; requests are those that metadata_requests() found. What belongs to another
 * claim of the same name stays. */
[[nodiscard]] int metadata_remove(const struct metadata *m, const struct claim_ref *claim,
	const struct strlist *requests, struct err *err);

/* Where the file is on the host, and where a container is to find it. The caller's. */
char *metadata_host_path(const struct metadata *m, const struct claim_ref *claim,
	const struct claim_prepare_result *prepared, const char *request);
char *metadata_container_path(const struct metadata *m, const struct claim_ref *claim,
	const char *pod_claim_name, const char *request);
