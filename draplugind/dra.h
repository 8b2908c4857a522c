/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The DRA service: NodePrepareResources and NodeUnprepareResources, of v1 and v1beta1. The socket has the health
 * service as well.
 */

#include "draplugind/files.h"
#include "draplugind/grpc.h"
#include "draplugind/health.h"
#include "draplugind/rpc.h"

struct dra {
	struct dra_rpc *rpc;
	struct files *files;
	char *driver;
	/* After a claim's files could not be written or removed. May be NULL. */
	void (*files_failed)(void *ctx);
	void *ctx;
	struct health health;
	struct work *works; /* claims in hand, in the order in which they came */
	size_t n_works;
};

/* Its handlers' ctx is a struct dra. */
extern const struct grpc_service dra_service;

/* rpc and files, which know the driver's name, are borrowed. */
void dra_init(struct dra *dra, struct dra_rpc *rpc, struct files *files, const char *driver,
	const char *node_name);
/* statd is setting up the devices of this claim. Its files are written meanwhile. */
void dra_expect(struct dra *dra, const struct claim_expected *expected);
/* Writes a claim's files anew, as claim.changed asks. */
[[nodiscard]] int dra_rewrite(struct dra *dra, const struct claim_changed *changed, struct err *err);
/* After the loop is empty: no claim is in hand any more. */
void dra_fini(struct dra *dra);
