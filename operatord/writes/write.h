/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What all writes of the operator have in common: only the leader makes them, and they are counted. */

#include "operatord/leader/election.h"
#include "operatord/world/world.h"

#define MANAGED "fieldManager=" OPERATOR_FIELD_MANAGER
/* Between two writes of an object: others may change it as often as we. */
#define PACE_MS 1000
constexpr size_t MAX_WRITES = 16; /* at once */

enum writer_target {
	TARGET_NODE_CONFIG,
	TARGET_CLUSTER_STATUS,
	TARGET_LEDGER,
	TARGET_NETWORK,
	TARGET_CLASS,
	TARGETS
};

struct writer {
	struct kube *kube;
	struct world *world;
	const struct election *election;
	const char *namespace;    /* of the ledger */
	void (*ended)(void *ctx); /* a call is over: decide again */
	void *ctx;

	uint64_t not_before_ms; /* the server is in trouble */
	unsigned attempts;      /* its failures in a row */
	struct writer_count {
		uint64_t succeeded, failed;
	} counts[TARGETS];
	unsigned n_events; /* that were sent lately */
};

/* Does nothing unless this operator is the leader. The context of cb is `write`. */
void write_start(
	struct writer *w, struct write *write, const struct kube_request *request, kube_cb *cb);
/* cb calls this first. Returns the writer. */
struct writer *write_ended(
	struct write *write, enum writer_target target, const struct kube_error *error);
/* Whether any other call of the same kind would fail in the same way. */
bool write_failure_is_general(const struct kube_error *error);
/* Logs a failure of the object with this name, and sets the time of the next attempt. */
void write_failed(struct writer *w, struct write *write, const char *name,
	const struct kube_error *error);
/* After a success. stored is the hash of what the answer has in the place of write->sending, and known the version that the watch has reported. */
void write_expect(struct write *write, const json_t *answer, uint64_t stored, uint64_t known);

/* Appends an operation to a JSON patch. Takes value; NULL removes the member. */
void patch_set(json_t *patch, const char *path, json_t *value);
/* A new metadata.resourceVersion. */
json_t *encode_version(uint64_t version);
