/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * What the API server has, as its watches report it: nodes, their NodeConfigs, the
 * ClusterConfigs, the ledger of addresses, and the addresses of Services.
 *
 * There is one row for each name that a node, a NodeConfig or the ledger has. The content of a NodeConfig
 * is only compared, so the row keeps its hash and its address pools. Only watches change what is known; an answer to
 * a write of ours does not, so there are no two views that could differ.
 */

#include <jansson.h>
#include <stdint.h>

#include "common/base/hash.h"
#include "common/kube/kube.h"
#include "common/kube/objects/node_config.h"
#include "operatord/world/cluster_hosts.h"
#include "operatord/world/ledger.h"
#include "operatord/world/node_spec.h"
#include "operatord/world/report.h"
#include "operatord/world/multus_pods.h"
#include "operatord/world/services.h"

#define CILIUM_VERSION "cilium.io/v2alpha1"
#define NODE_KIND      "CiliumNetworkDriverNodeConfig"
#define CLUSTER_KIND   "CiliumNetworkDriverClusterConfig"
#define NODE_CONFIGS   "ciliumnetworkdrivernodeconfigs"
#define CLUSTER_CONFIGS "ciliumnetworkdriverclusterconfigs"

#define CHANGE_ID_SIZE sizeof("c01234567")

#define UNTIL_FIELDS_RETURN "Until the fields are back, the operator changes nothing, and no node gets more addresses"

enum source {
	SOURCE_NODES,
	SOURCE_CONFIGS,
	SOURCE_OBJECTS,
	SOURCE_CILIUM_NODES, /* only for their labels */
	SOURCE_LEDGER,
	SOURCE_SERVICES,
	SOURCE_API_SERVER, /* its EndpointSlice, once a ClusterConfig leaves nodesViaEth0 on */
	SOURCE_PODS,       /* with --multus-pods */
	SOURCES
};

enum step {
	STEP_NONE,
	STEP_CREATE,
	STEP_REPLACE,
	STEP_DELETE,
	STEP_WITHDRAW, /* removes the pools of a NodeConfig, which stays for its node's reports */
	STEP_ADDRESSES, /* updates the part and the annotations, and leaves the rest of the spec as it is */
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
	bool is_only_part; /* the node's last report stays valid */
};

/* Hashes of what a division reads of one node. */
struct division_facts {
	uint64_t standing; /* its state, and the supplies that it draws from: these concern all networks */
	uint64_t needs;    /* the rest */
};

struct row {
	UT_hash_handle hh; /* by name */
	char *name;
	struct labels labels;
	struct labels node_labels, cilium_labels; /* with has_cilium: the two sources of these */
	char *boot_id; /* in the status of its Node; may be NULL */
	bool is_node;
	bool is_down;       /* its condition Ready is not True */
	bool is_stopping;   /* Ready is False: the kubelet runs, but starts no pod, as during a shutdown */
	bool is_leaving;    /* it is cordoned, or an autoscaler is about to remove it */
	bool is_out_of_service; /* it is down and has that taint, or was so when it was deleted */
	bool seen[SOURCES]; /* by the running or last list */
	struct ip_set node_addresses; /* InternalIP and ExternalIP in the status of its Node */

	/* the NodeConfig */
	bool exists;
	bool is_foreign;        /* we never wrote it, nor the object of which it is a copy */
	bool is_adopted;        /* we have written this very object */
	bool has_pools;         /* of devices or addresses */
	bool has_spaces;      /* one of its address pools has an addressSpace */
	bool has_annotations;
	enum report report;
	json_t *cut_off; /* read_cut_off() of that report */
	char *uid;
	uint64_t version, spec; /* spec: its hash */
	uint64_t rest;          /* hash of all but its addresses in use */
	char *message;     /* why it is pending or refused; may be NULL */
	uint64_t since_ms; /* when spec or report last changed, on our clock */
	uint64_t unanswered_ms; /* since when its status is stale */
	int64_t generation;
	struct ip_set ranges; /* of its address pools */
	char *address_pools;  /* that member of its spec, as JSON; NULL if it has none */
	char *shortages;      /* its ANNOTATION_SHORTAGES, or NULL */
	uint64_t services;    /* services_hash() of its ANNOTATION_SERVICES */
	uint64_t nodes;       /* the same of its ANNOTATION_NODES */
	uint64_t source_name; /* hash of the name in ANNOTATION_SOURCE */
	int64_t source_generation;
	uint64_t whole_ranges, changed_in_boot; /* the same of ANNOTATION_RANGES and ANNOTATION_BOOT */
	struct node_status status;

	struct holding holding; /* by the ledger */
	unsigned page;          /* ledger_page_of() its name */
	bool is_in_head;        /* the ledger's head has it, which then counts in place of its page */
	bool is_decoded;        /* by the running world_ledger_event() or world_page_read() */
	uint64_t changed_at;    /* the first version of the head with this holding */

	struct row *prev_touched, *next_touched; /* prev_touched NULL: it is not touched */

	/* decisions */
	struct config *owner; /* NULL: no configuration has the node; it may be a fallback */
	const struct variant *variant; /* of the owner's spec; NULL without an owner */
	struct row *next_of_owner, *next_of_supply;
	uint64_t new_pools;   /* hash of row_new_address_pools() while it lacks the spec; 0: they are up to date */
	char *wanted_shortages;
	uint64_t compared;    /* hash of the variant that wanted and has_spec are valid for; 0: none */
	uint64_t wanted;      /* hash of that spec with the node's part */
	uint64_t held;        /* hash of the variant if the NodeConfig was seen to have it; 0: not */
	struct division_facts facts; /* at the last division */
	struct holding draft; /* what the ledger should have */
	/* Strays are addresses that were retired only because the node reported them in use. The ledger
	 * does not tell them from other retired ones, so an operator knows only those that it has sent. */
	struct ip_set strays;
	struct ip_set draft_strays; /* those that the draft adds */
	bool is_off;          /* an administrator has declared that no pod of the node has an address */
	bool is_set_back;     /* it must return to the last good spec: see rollout.h */
	bool is_silent;       /* it has not answered the last change of its NodeConfig for a minute */
	bool lacks_services;  /* its ANNOTATION_SERVICES is not up to date */
	bool lacks_nodes;     /* nor its ANNOTATION_NODES */
	bool has_spec;        /* the NodeConfig has that spec, with whatever part */
	bool is_kept;         /* it has the spec of a configuration whose selector has become invalid */
	bool has_draft;       /* that differs from its holding */
	bool is_due;          /* the next division makes its draft anew */
	bool is_unstorable; /* the server refuses that spec, because its CRD lacks a field */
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
	uint64_t present; /* its hash */
	json_t *fields, *guard; /* own_fields_of() the spec, and own_fields_guard() */
	char *hidden;           /* the names of the fields that the server hides, or NULL */
	uint64_t told; /* identifies the last Event about hidden or unstorable fields; 0: nothing */
	bool seen;

	/* fallback.h */
	struct config *origin;   /* of a fallback: its ClusterConfig; otherwise NULL */
	struct config *fallback; /* NULL unless the rollout is stopped, and an earlier one was complete */
	json_t *last_good, *stopped; /* these members of the status as they should be, or NULL */
	struct node_spec good;   /* the spec in last_good, while it is not the present one; otherwise its text is NULL */
	uint64_t attempt;        /* a stable hash of the spec and of ANNOTATION_RETRY */
	char change_id[CHANGE_ID_SIZE]; /* identifies the step from the last good spec to this one */
	bool is_accepted;        /* ANNOTATION_ACCEPT has that ID */
	const char *mistake;     /* that of the variant of one of its nodes, or NULL */

	/* decisions: a node that an older configuration has, by which this one is conflicting,
	 * or NULL */
	const struct row *contested;
	struct row *rows; /* that it has, by next_of_owner */
	struct tally {
		size_t selected; /* nodes that it has */
		size_t updated;  /* those whose NodeConfig has the spec */
		size_t applied, refused, silent; /* of these */
		size_t working;  /* those with report_is_success() */
		size_t busy;     /* nodes that may be without devices because of a change */
		size_t down, down_behind; /* nodes that are not Ready, and those of them without the spec */
	} tally;
	const struct row *obstacle; /* a node that keeps the others from getting the spec; NULL: none */
	const struct row *cut_off;  /* the first node by name whose pods the spec may have cut off, or NULL */
	const struct row *unstorable; /* the first node by name with is_unstorable, or NULL */
	const struct row *awaited;  /* the first busy node by name, or NULL */
	const struct row *degraded; /* the same for REPORT_LACKS_AS_BEFORE */
	uint64_t counts_ms; /* before this time the status is not written for its counts alone */
	uint64_t judged; /* hash of the facts for which the status was last made */
	uint64_t wanted; /* hash of that status */
	struct write write;
};

/* A page of the ledger. No watch reports it: the head says when it has changed. */
struct ledger_page {
	uint64_t listed;  /* its stamp in the head; 0: the head does not list it, and it does not count */
	uint64_t written; /* the stamp with which we have written it; 0: we have not */
	bool is_outdated; /* it must be read */
	struct kube_call *read; /* NULL: none is under way */
	/* We may write it when its version is known, and a write of the head has succeeded since. */
	uint64_t version;
	enum { PAGE_UNCONFIRMED, PAGE_CONFIRMING, PAGE_CONFIRMED } trust;
	struct write write;
};

/* The ConfigMaps of ledger.h. Their content is in the rows. */
struct world_ledger {
	bool exists, seen; /* the head */
	uint64_t version;
	char *invalid;  /* what is wrong with its content; NULL: nothing */
	char *trouble;  /* why it was not read or written; NULL: it was */
	char *released; /* the node in its annotation LEDGER_RELEASE, or NULL */
	bool is_usable; /* it is known and valid, with all its pages */
	bool is_due;    /* a draft differs from it */
	bool is_full;   /* the head has no room for any draft */
	struct write write;
	struct ledger_page pages[LEDGER_PAGES];
	char *page_trouble; /* why a page was not read or written; NULL: all were */
	uint64_t pages_not_before_ms;
	unsigned page_attempts;
};

/* The last division. */
struct divided {
	bool is_current; /* nothing but the touched rows and the due rows has changed since */
	bool has_due_rows;
	bool has_adopted; /* a NodeConfig had ranges that the ledger lacks */
	int64_t at_s, next_s; /* wall clock: when it was made, and when it must be repeated */
	struct ip_set ranges; /* of all ClusterConfigs */
	struct ip_set scarce; /* ranges in which a node lacks addresses, or that several NodeConfigs have */
};

struct world {
	struct world_ledger ledger;
	struct divided divided;
	struct row *touched; /* by events since the division last looked */
	uint64_t n_changes;  /* grows whenever a row is touched, and with each division */
	json_t *networks;    /* as the last node reported that offers all; equal reports share it */
	struct services services;
	struct multus_pods multus_pods;
	struct cluster_hosts hosts;
	struct ip_set reserved; /* addresses of Nodes, Services, StatefulSets and Multus's pods; a result of the division */
	bool has_cilium; /* CiliumNodes are watched */
	spec_check_fn *check_spec; /* may be NULL */
	struct row *rows;
	struct config *configs;
	bool synced[SOURCES]; /* its list was complete once */
	bool replan;          /* owners are to be determined again */
	bool has_new_specs;   /* a ClusterConfig was changed or deleted since the last plan */
	size_t n_writes;      /* that are under way */
};

#define FOR_EACH_NODE(row, w) for (struct row *row = (w)->rows; row; row = row->hh.next)
/* Leaves out the fallbacks, which are no objects of the API server. */
#define FOR_EACH_CLUSTER_CONFIG(c, w) for (struct config *c = skip_fallbacks((w)->configs); c; c = skip_fallbacks(c->hh.next))

static inline struct config *skip_fallbacks(struct config *c)
{
	while (c && c->origin)
		c = c->hh.next;
	return c;
}

/* The ClusterConfig that selects the node, or NULL. */
static inline struct config *row_cluster_config(const struct row *row)
{
	return row->owner && row->owner->origin ? row->owner->origin : row->owner;
}

/* The server may have done it all the same. */
void world_cancel(struct world *w, struct write *write);
void world_fini(struct world *w);

/* The callbacks of a watch. */
void world_begin(struct world *w, enum source source);
/* Returns false if nothing has changed that matters, or only the addresses that a node reports as in use. */
bool world_event(struct world *w, enum source source, enum kube_event event,
	const json_t *object);
void world_synced(struct world *w, enum source source, const char *resource_version);
/* What the watch has to decode. */
const struct json_mask *world_mask(enum source source);

bool world_is_synced(const struct world *w);
/* Whether the server hides fields of a ClusterConfig. The operator may then know too little to write anything. */
bool world_has_hidden_fields(const struct world *w);

/* world_rows.c. Creates the row if there is none. */
struct row *world_row(struct world *w, const char *name);
/* Has the division look at the row. */
void world_touch(struct world *w, struct row *row);
/* Removes a row from the touched ones, and returns it; NULL if there is none. */
struct row *world_next_touched(struct world *w);
/* A row whose write is under way stays until there is an answer: world_plan() looks again. */
void row_drop_if_unused(struct world *w, struct row *row);
void row_free(struct row *row);

/* world_ledger.c. head is NULL if it is deleted. */
void world_ledger_event(struct world *w, const json_t *head, uint64_t version);
void world_ledger_synced(struct world *w, uint64_t version);
/* Takes the answer to a read of a page, or NULL if it does not exist. If it is invalid it stays outdated. */
[[nodiscard]] int world_page_read(struct world *w, unsigned page, const json_t *object, struct err *err);
/* The ledger is listed anew, and not used until then. */
void world_doubt_ledger(struct world *w);
/* To be called when the drafts are sent, because a later division may replace them before the watch reports the write. */
void world_remember_strays(struct world *w);
/* Sets is_due from the drafts. */
void world_ledger_find_due(struct world *w);
/* Whether the ledger has the annotation LEDGER_RELEASE, and the drafts leave nothing to do for it. */
bool world_has_released(const struct world *w);
/* Why no addresses can be divided; NULL: they can, or that is not known yet. */
const char *world_ledger_problem(const struct world *w);
/* Whether the node's NodeConfig must not be written before the ledger is. */
bool row_waits_for_ledger(const struct world *w, const struct row *row);

/* world_plan.c. Determines the owner of each node, if anything has changed that decides about it, and the spec that it should have.
 * Returns the time at which to call it again, or UINT64_MAX. */
uint64_t world_plan(struct world *w);
/* Whether nodesViaEth0 needs the API server's endpoints, and they are not known yet. Nothing is written until then. */
bool world_awaits_endpoints(const struct world *w);
/* The ANNOTATION_SERVICES that the node should have, or NULL. */
const char *row_wanted_services(const struct world *w, const struct row *row);
/* The same of ANNOTATION_NODES. */
const char *row_wanted_nodes(const struct world *w, const struct row *row);
/* Frees the rows of which nothing exists any more. */
void world_drop_unused(struct world *w);

/* Whether an annotation of the NodeConfig must be written. */
bool row_lacks_annotation(const struct row *row);
/* Whether the NodeConfig has this spec, with whatever part. */
bool row_has_variant(const struct row *row, const struct variant *v);
/* Whether the NodeConfig has the spec of its owner, or what the server makes of it. */
bool row_is_current(const struct row *row);
/* The address pools of its NodeConfig with the node's present part, owned by the caller; NULL if they have it. */
json_t *row_new_address_pools(const struct row *row);
/* Why the node cannot give up addresses, such as "is not Ready"; NULL if it is alive. */
const char *row_absence(const struct row *row);
/* Whether no ClusterConfig selects the node any more, and the node has not confirmed the removal of its pools. */
bool row_has_unconfirmed_withdrawal(const struct row *row);
/* Whether the node may be well, but another CRD keeps it from reporting. */
bool row_is_muted(const struct row *row);
/* Whether a NodeConfig with an older spec lacks the node's present part. */
bool row_needs_part(const struct row *row);
/* Chooses the node that a message names, in the same way in every operator. so_far may be NULL. */
const struct row *row_first_by_name(const struct row *so_far, const struct row *row);
uint64_t version_of(const json_t *object); /* metadata.resourceVersion, which increases; 0: it has none */
