/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The plugin's side of NRI on one connection: bytes in, events and bytes out.
 *
 * No I/O and no clock: the owner of the socket feeds what was read, sends what collects in
 * `out`, and answers the pods' events with nri_reply(). The order of a connection's life is:
 *
 *	nri_start()    RegisterPlugin is sent
 *	configured     the runtime sends its name and version, and is sent the events to report
 *	sync_*         it lists its sandboxes, once
 *	pod_event      from then on
 */

#include <stdint.h>

#include "common/base/err.h"
#include "common/base/util.h"
#include "nrihookd/cpus.h"
#include "nrihookd/mux.h"
#include "nrihookd/ttrpc.h"

/* Values are the protocol's. */
enum nri_event {
	NRI_RUN = 1,
	NRI_STOP = 2,
	NRI_REMOVE = 3,
	NRI_CREATE = 4, /* a container of the pod is about to be created */
};

/* A container that is about to be created, unchecked. */
struct nri_container {
	const char *name;
	struct strlist requests; /* what request_of() returned for its mounts, each once; at most CLAIMS_MAX */
	struct container_cpus cpus;
};

/* A pod sandbox as the runtime reports it, unchecked; texts are never NULL but for netns_path. */
struct nri_pod {
	const char *id; /* of the sandbox */
	const char *uid, *name, *namespace;
	const char *netns_path; /* NULL: it has none of its own, or the event lacks it */
	bool has_namespaces;    /* the runtime has listed any, so it would have listed that of the network */
	const char *handler;    /* of its runtime class; "": the default */
	uint32_t pid;           /* 0: dead, or a runtime without a process for the sandbox */
	struct strlist ips;     /* that the pod's network has given it; borrowed */
	const char *networks, *taken_networks; /* its annotations MULTUS_NETWORKS and MULTUS_TAKEN, or NULL */
	/* NRI_CREATE: what claim_of() returned for the container's mounts, each once. A container
	 * with more than CLAIMS_MAX is refused. */
	struct strlist claims;
	const struct nri_container *container; /* NULL except for NRI_CREATE */
};

/* What the runtime calls. All arguments are borrowed for the call. */
struct nri_ops {
	void (*configured)(void *ctx, const char *runtime, const char *version);
	/* Whether the runtime may go on without an answer that is late. NULL: it may not. */
	bool (*may_be_skipped)(void *ctx);
	/* A Synchronize may come in parts, and a connection may end between them: only after
	 * sync_end is the list complete. It has been answered by then. */
	void (*sync_begin)(void *ctx);
	void (*sync_pod)(void *ctx, const struct nri_pod *pod);
	void (*sync_end)(void *ctx);
	/* The claim that a container with a mount of this source was given; NULL: it shows none.
	 * The caller's. Called for each mount, before NRI_CREATE. */
	char *(*claim_of)(void *ctx, const char *source);
	/* The same for the request of any claim, also of one that netclaim does not attach. */
	char *(*request_of)(void *ctx, const char *source);
	/* To be answered by nri_reply(ticket), from inside here or later. After budget_ms the runtime
	 * fails its request. One without failure policies closes the connection and goes on. */
	void (*pod_event)(void *ctx, enum nri_event event, const struct nri_pod *pod,
		uint64_t ticket, uint64_t budget_ms);
};

/* Events of one connection that may be unanswered; a runtime has one at a time, and more only
 * when its clients give up and it goes on to the next. */
#define NRI_MAX_PENDING 1024

struct nri {
	struct buf out;
	bool registered; /* the runtime has taken the registration, */
	bool configured; /* has configured us, */
	bool synced;     /* and has listed its sandboxes */
	/* What the answer to that list may take. A runtime that misses it drops this plugin and keeps the
	 * connection open. 0: it closes the connection. */
	uint64_t list_timeout_ms;
	/* private */
	const struct nri_ops *ops;
	void *ctx;
	uint32_t connection; /* counts them */
	struct mux mux;
	struct ttrpc_reader calls, replies; /* channels MUX_PLUGIN and MUX_RUNTIME */
	uint32_t last_stream;               /* of the runtime's requests */
	uint64_t request_timeout_ms;
	bool reports_timeout; /* NRI from 0.7 on */
	size_t pending;
	struct nri_result *results; /* of those that change a container */
	bool syncing;
};

/* A new connection: drops all of the previous one and puts RegisterPlugin into out. name is of
 * [A-Za-z0-9_.+-], index two digits. */
void nri_start(struct nri *n, const struct nri_ops *ops, void *ctx, const char *name,
	const char *index);
void nri_fini(struct nri *n);
/* Works on bytes received. On failure, which is the runtime's refusal or a break of the
 * protocol, `out` is still to be sent, and then the connection is to be closed. */
[[nodiscard]] int nri_feed(struct nri *n, const void *data, size_t len, struct err *err);
/* Answers a pod's event, unless its connection has ended; err NULL is success. */
void nri_reply(struct nri *n, uint64_t ticket, const struct err *err);
