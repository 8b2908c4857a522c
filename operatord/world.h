/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * What the API server has, as its watches report it: nodes, their NodeConfigs, the
 * ClusterConfigs, and the ledger of addresses.
 *
 * There is one row for each name that a node, a NodeConfig or the ledger has. The content of a NodeConfig
 * is only compared, so the row keeps its hash and its ranges. Only watches change what is known; an answer to
 * a write of ours does not, so there are no two views that could differ.
 */

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/base/hash.h"
#include "common/kube/kube.h"
#include "common/kube/node_config.h"
#include "operatord/holding.h"
#include "operatord/node_spec.h"
#include "operatord/selector.h"

#define CILIUM_VERSION "cilium.io/v2alpha1"
#define NODE_KIND      "CiliumNetworkDriverNodeConfig"
#define NODE_CONFIGS   "ciliumnetworkdrivernodeconfigs"
#define CLUSTER_CONFIGS "ciliumnetworkdriverclusterconfigs"

enum source {
	SOURCE_NODES,
	SOURCE_CONFIGS,
	SOURCE_OBJECTS,
	SOURCE_READINESS, /* the Nodes of Kubernetes, if the nodes are CiliumNodes */
	SOURCE_LEDGER,
	SOURCES
};

enum step {
	STEP_NONE,
	STEP_CREATE,
	STEP_REPLACE,
	STEP_DELETE,
	STEP_WITHDRAW, /* removes the pools of a NodeConfig, which stays for its node's reports */
};

/* The writes of one object; writer.c. */
struct write {
	struct writer *writer;
	struct kube_call *call; /* NULL: none is under way */
	unsigned attempts;      /* failures in a row */
	uint64_t not_before_ms;
	uint64_t expected; /* version of our last write, which the watch has not reported yet; 0: none */
	/* Hashes of what we sent, and of what the server made of it if that is not the same: it
	 * may have another definition of the kind. Then we do not write it again and again. */
	uint64_t sent, stored;
	/* of the call: */
	uint64_t sending; /* hash */
	enum step step;
	bool is_foreign, is_repair;
};

/* What a node says of its present NodeConfig: see k8s/crds. */
enum report {
	REPORT_NONE,    /* nothing; it never did */
	REPORT_PENDING, /* it does not run all of it yet */
	REPORT_APPLIED,
	REPORT_NO_ADDRESSES, /* it runs all of it but a pool of which we have no part for it */
	REPORT_REFUSED,
};

/* Reads the status of a NodeConfig. *ret_reason is the condition that explains the report, or NULL. */
enum report read_report(const json_t *object, const json_t **ret_reason);
/* NULL if the status has no condition of this type. */
const json_t *find_condition(const json_t *status, const char *type);

struct row {
	UT_hash_handle hh; /* by name */
	char *name;
	struct labels labels;
	bool is_node;
	bool is_down;       /* its condition Ready is not True */
	bool seen[SOURCES]; /* by the running or last list */
	struct ip_set node_addresses; /* InternalIP and ExternalIP in the status of its Node */

	/* the NodeConfig */
	bool exists;
	bool is_foreign;        /* we never wrote it */
	bool has_pools;         /* of devices or addresses */
	bool reports_in_use;    /* there was a report with in_use */
	bool is_in_use_current; /* it is that of this generation, which the node has accepted */
	bool reports_wants;     /* its status says whether pods wait for addresses */
	enum report report;
	char *uid;
	uint64_t version, spec; /* spec: its hash */
	char *message;     /* why it is pending or refused; may be NULL */
	uint64_t since_ms; /* when spec or report last changed, on our clock */
	int64_t generation;
	struct ip_set ranges; /* of its address pools */
	struct ip_set in_use; /* by the last report that had them */
	struct ip_set wants;  /* the subnets in which pods wait for an address */

	struct holding holding; /* by the ledger */

	/* decisions */
	struct config *owner; /* NULL: no configuration has the node */
	struct row *next_of_owner;
	uint64_t compared;    /* hash of the owner's spec that wanted and has_spec are valid for; 0: none */
	uint64_t wanted;      /* hash of that spec with the node's part */
	uint64_t held;        /* hash of the owner's spec if the NodeConfig was seen to have it; 0: not */
	struct holding draft; /* what the ledger should have */
	bool has_spec;        /* the NodeConfig has that spec, with whatever part */
	bool is_kept;         /* it has the spec of a configuration whose selector has become invalid */
	bool is_waiting;      /* for the ledger: its NodeConfig is not written before */
	bool recreate; /* the server does not let this NodeConfig become what it should be */
	enum step step;
	struct write write;
};

struct config {
	UT_hash_handle hh; /* by name */
	char *name, *uid, *created;
	uint64_t version;
	int64_t generation;
	struct node_spec spec; /* of the nodes */
	uint64_t whole_hash; /* of its own spec, the selector included */
	struct selector selector;
	char *invalid;  /* what is wrong with the selector; NULL: nothing */
	json_t *status; /* NULL: none */
	bool seen;

	/* decisions: a node that an older configuration has, by which this one is conflicting,
	 * or NULL */
	const struct row *contested;
	struct row *rows; /* that it has, by next_of_owner */
	struct tally {
		size_t selected; /* nodes that it has */
		size_t updated;  /* those whose NodeConfig has the spec */
		size_t applied, refused, silent; /* of these */
		size_t busy;     /* nodes that may be without devices because of a change */
		size_t down, down_behind; /* nodes that are not Ready, and those of them without the spec */
	} tally;
	const struct row *obstacle; /* a node that keeps the others from getting the spec; NULL: none */
	uint64_t judged; /* hash of the facts for which the status was right */
	struct write write;
};

/* The ConfigMap of ledger.h. Its content is in the rows. */
struct world_ledger {
	bool exists, seen;
	uint64_t version;
	char *invalid;  /* what is wrong with its content; NULL: nothing */
	char *trouble;  /* why it was not read or written; NULL: it was */
	bool is_usable; /* it is known and valid */
	bool is_due;    /* a draft differs from it */
	struct write write;
};

struct world {
	struct world_ledger ledger;
	bool has_cilium; /* the nodes are CiliumNodes */
	struct row *rows;
	struct config *configs;
	bool synced[SOURCES]; /* its list was complete once */
	bool replan;          /* owners are to be determined again */
	size_t n_writes;      /* that are under way */
};

/* The server may have done it all the same. */
void world_cancel(struct world *w, struct write *write);
void world_fini(struct world *w);

/* The callbacks of a watch. */
void world_begin(struct world *w, enum source source);
void world_event(struct world *w, enum source source, enum kube_event event,
	const json_t *object);
void world_synced(struct world *w, enum source source, const char *resource_version);
/* What the watch has to decode. */
const struct json_mask *world_mask(enum source source);

bool world_is_synced(const struct world *w);
/* The ledger is listed anew, and not used until then. */
void world_doubt_ledger(struct world *w);
/* Why no addresses can be divided; NULL: they can, or that is not known yet. */
const char *world_ledger_problem(const struct world *w);
/* Determines the owner of each node, if anything has changed that decides about it, and the spec that it should have. */
void world_plan(struct world *w);

/* Whether the NodeConfig has the spec of its owner, or what the server makes of it. */
bool row_is_current(const struct row *row);
uint64_t version_of(const json_t *object); /* metadata.resourceVersion, which increases; 0: it has none */
