/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Replaces the driver's entries in a claim's status in the API server's binary form (protobuf
 * after "k8s\0"), and keeps every other byte.
 */

#include <jansson.h>

#include "common/base/err.h"
#include "common/base/util.h"

#define CLAIM_BINARY "application/vnd.kubernetes.protobuf"

/* Whose entries are replaced. */
struct splice_owner {
	const char *driver, *pool;
};

/* object is a ResourceClaim as the server sent it. Writes it to ret, which is empty, with
 * `devices` (in the form of JSON) in place of all entries of the owner in status.devices.
 * ERR_CONFLICT if the UID differs; ERR_INVALID if it is not such an object. */
[[nodiscard]] int claim_splice(const void *object, size_t len, const char *uid, const struct splice_owner *owner,
	const json_t *devices, struct buf *ret, struct err *err);
