/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * What the API server has, as its watches report it: nodes, their NodeConfigs, the
 * ClusterConfigs and Networks, the DeviceClasses, the ledger of addresses, and the addresses of Services.
 *
 * There is one row for each name that a node, a NodeConfig or the ledger has. It keeps the spec
 * of the NodeConfig as a text, and compares it by hashes. Only watches change what is known; an answer to
 * a write of ours does not, so there are no two views that could differ.
 */

#include <jansson.h>
#include <stdint.h>

#include "common/base/hash.h"
#include "common/kube/documents/json_hash.h"
#include "common/kube/kube.h"
#include "common/kube/objects/node_config.h"
#include "operatord/world/classes.h"
#include "operatord/world/cluster_hosts.h"
#include "operatord/world/ledger.h"
#include "operatord/world/report.h"
#include "operatord/world/multus_pods.h"
#include "operatord/world/services.h"
#include "operatord/world/unit.h"
#include "operatord/world/variant.h"

#define CILIUM_VERSION "cilium.io/v2alpha1"
#define NODE_KIND      "CiliumNetworkDriverNodeConfig"
#define CLUSTER_KIND   "CiliumNetworkDriverClusterConfig"
#define NODE_CONFIGS   "ciliumnetworkdrivernodeconfigs"
#define CLUSTER_CONFIGS "ciliumnetworkdriverclusterconfigs"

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
	SOURCE_NETWORKS,
	SOURCE_CLASSES,
	SOURCES
};

/* Hashes of what a division reads of one node. */
struct division_facts {
	uint64_t standing; /* its state, and the supplies that it draws from: these concern all networks */
	uint64_t needs;    /* the rest */
};

/* An entry of the lists networks and addressPools in a NodeConfig; cells.c. */
struct item {
	uint64_t name, hash, settings;
	bool is_pool;
};

/* Which revision of a unit is a node's target. */
enum level : uint8_t {
	LEVEL_WANTED,
	LEVEL_FALLBACK,
	LEVEL_NOTHING, /* no revision fits the node's other units */
};

/* One unit on one node. */
struct cell {
	uint64_t unit_id;

	/* targets.c */
	enum level level;
	bool is_back; /* the node is to get the fallback */

	/* cells.c */
	bool has_target;     /* the NodeConfig has it, with whatever part */
	bool is_current;     /* with the node's part, or what the server makes of that */
	bool needs_repair;   /* it has had the target, and another client has changed it */
	bool is_last_change; /* ANNOTATION_CHANGED has the unit */
	uint64_t present, settings; /* what the NodeConfig has of the unit: with its part, and without */
	uint64_t wanted, inputs;    /* slot_hash() of the target, and a hash of what that depends on */
	uint64_t held, sent; /* identify the target that the NodeConfig has had, and that was written last */
	bool is_sent;        /* the last write has changed the unit */

	/* rollout.h */
	bool is_set_back;    /* the wanted revision has failed here, and must go */
	bool is_taken;       /* the next write brings the target */
	bool is_next_change; /* and puts the unit into ANNOTATION_CHANGED */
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
	enum report report_beside_loss; /* the same, if the networks that it has lost do not count */
	json_t *lost;    /* read_lost() of that report */
	json_t *cut_off; /* read_cut_off() */
	char *uid;
	uint64_t version, spec; /* spec: its hash */
	uint64_t rest;          /* hash of all but its addresses in use */
	char *message;     /* why it is pending or refused; may be NULL */
	uint64_t since_ms; /* when spec or report last changed, on our clock */
	uint64_t unanswered_ms; /* since when its status is stale */
	int64_t generation;
	struct ip_set ranges; /* of its address pools */
	char *text;           /* its spec, as JSON */
	uint64_t base_hash;   /* of its spec without the items */
	struct {
		struct item *v;
		size_t n;
	} items;
	char *whole_ranges, *last_change; /* its ANNOTATION_RANGES and ANNOTATION_CHANGED, or NULL */
	char *shortages;      /* its ANNOTATION_SHORTAGES, or NULL */
	char *silent, *wanted_silent; /* its ANNOTATION_SILENT, and what that should be; or NULL */
	uint64_t services;    /* services_hash() of its ANNOTATION_SERVICES */
	uint64_t nodes;       /* the same of its ANNOTATION_NODES */
	uint64_t source_name; /* hash of the name in ANNOTATION_SOURCE */
	int64_t source_generation;
	uint64_t changed_in_boot; /* services_hash() of its ANNOTATION_BOOT */
	struct node_status status;

	struct holding holding; /* by the ledger */
	unsigned page;          /* ledger_page_of() its name */
	bool is_in_head;        /* the ledger's head has it, which then counts in place of its page */
	bool is_decoded;        /* by the running world_ledger_event() or world_page_read() */
	uint64_t changed_at;    /* the first version of the head with this holding */

	struct row *prev_touched, *next_touched; /* prev_touched NULL: it is not touched */

	/* decisions */
	struct config *owner; /* NULL: no configuration has the node, and the next members are NULL */
	struct variant *variant;       /* its target */
	struct variant *wanted, *good; /* those of the wanted and of the last good revisions */
	struct cell *cells;            /* one for each slot of the variants */
	size_t n_cells;
	const struct variant *compared; /* for which the cells are valid; NULL: none */
	struct row *next_of_owner, *next_of_supply;
	char *wanted_shortages;
	struct division_facts facts; /* at the last division */
	struct holding draft; /* what the ledger should have */
	/* Strays are addresses that were retired only because the node reported them in use. The ledger
	 * does not tell them from other retired ones, so an operator knows only those that it has sent. */
	struct ip_set strays;
	struct ip_set draft_strays; /* those that the draft adds */
	bool is_off;          /* an administrator has declared that no pod of the node has an address */
	bool is_silent;       /* it has not answered the last change of its NodeConfig for a minute */
	bool lacks_services;  /* its ANNOTATION_SERVICES is not up to date */
	bool lacks_nodes;     /* nor its ANNOTATION_NODES */
	bool lacks_ranges;    /* nor its ANNOTATION_RANGES */
	bool lacks_part;      /* nor its address pools */
	bool has_spec;        /* each cell has its target */
	bool is_kept;         /* it has the spec of a configuration whose selector has become invalid */
	bool has_draft;       /* that differs from its holding */
	bool is_due;          /* the next division makes its draft anew */
	bool is_unstorable; /* the server refuses that spec, because its CRD lacks a field */
	bool recreate; /* the server does not let this NodeConfig become what it should be */
	enum step step;
	struct write write;
};

struct indexes {
	size_t *v;
	size_t n;
};

/* A ClusterConfig or a Network. */
struct config {
	UT_hash_handle hh; /* by name */
	bool is_network;
	char *name, *uid, *created;
	char *title; /* in metrics: the name, after "Network/" for a Network */
	uint64_t version;
	int64_t generation;
	uint64_t whole_hash; /* of its own spec, the selector included */
	json_t *annotations, *finalizers;
	bool is_deleted; /* a Network that waits for its finalizers */
	json_t *status;  /* NULL: none */
	uint64_t present; /* its hash */
	bool seen;

	struct units own; /* first the base, unless it is a Network */
	bool has_new_units;
	int64_t good_generation; /* at which a unit was last proven */
	uint64_t n_remembered;   /* grows whenever what a unit remembers changes */

	/* only of a ClusterConfig */
	char *text; /* the spec of its nodes, as JSON */
	struct selector selector;
	char *invalid;  /* what is wrong with the selector; NULL: nothing */
	json_t *fields, *guard; /* own_fields_of() the spec, and own_fields_guard() */
	char *hidden;           /* the names of the fields that the server hides, or NULL */
	uint64_t told; /* identifies the last Event about hidden or unstorable fields; 0: nothing */
	struct units all;      /* that its nodes get: one for each slot */
	struct variants variants;
	struct indexes stopped, active; /* the slots with unit_has_fallback(), and with is_active */
	/* a node that an older configuration has, by which this one is conflicting, or NULL */
	const struct row *contested;
	struct row *rows;   /* that it has, by next_of_owner */
	struct tally tally; /* a node counts as updated if it has all of the own units */
	const struct row *unstorable; /* the first node by name with is_unstorable, or NULL */

	/* writes/status_writer.c */
	uint64_t counts_ms; /* before this time the status is not written for its counts alone */
	uint64_t n_stored;  /* n_remembered when the status was last made */
	uint64_t judged; /* hash of the facts for which the status was last made */
	uint64_t wanted; /* hash of that status */
	struct write write;
};

struct configs {
	struct config **v;
	size_t n;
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
	struct config *configs, *networks_by_name;
	struct config *implicit; /* gives the Networks to the nodes that no ClusterConfig selects */
	const char *driver;      /* its driverName; NULL: the default */
	struct classes classes;

	/* valid from a plan until the next event that sets has_new_specs */
	struct configs owners;  /* the ClusterConfigs, and the implicit one */
	struct configs objects; /* the ClusterConfigs, and the Networks by their age */
	struct units units;     /* that are served */
	struct supplies supplies;
	struct ip_set of_stateful_sets; /* the reserved ranges of all pieces that nodes may get */
	uint64_t served_pieces;         /* a hash of the list of these pieces */

	bool synced[SOURCES]; /* its list was complete once */
	bool replan;          /* owners are to be determined again */
	bool has_new_specs;   /* a revision or the list of units has changed since the last plan */
	bool has_new_proofs;  /* a last good revision has, which no node gets */
	size_t n_writes;      /* that are under way */
};

#define FOR_EACH_NODE(row, w) for (struct row *row = (w)->rows; row; row = row->hh.next)
#define FOR_EACH_CONFIG(c, list) FOR_EACH_POINTER (struct config, c, list)
/* The nodes that may get this unit, as of the last whole division. */
#define FOR_EACH_NODE_OF(row, w, u) \
	for (struct row *row = node_of_unit(w, u, NULL); row; row = node_of_unit(w, u, row))

static inline struct row *node_of_unit(const struct world *w, const struct unit *u, const struct row *after)
{
	struct row *row;

	if (!u->config->is_network)
		return after ? after->next_of_owner : u->config->rows;
	for (row = after ? after->hh.next : w->rows; row && !row->owner;)
		row = row->hh.next;
	return row;
}

const char *world_driver(const struct world *w);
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
/* Whether the NodeConfig has all targets, and the node's part. */
bool row_is_current(const struct row *row);
/* Why the node cannot give up addresses, such as "is not Ready"; NULL if it is alive. */
const char *row_absence(const struct row *row);
/* Whether no ClusterConfig selects the node any more, and the node has not confirmed the removal of its pools. */
bool row_has_unconfirmed_withdrawal(const struct row *row);
/* Whether the node may be well, but another CRD keeps it from reporting. */
bool row_is_muted(const struct row *row);
/* Chooses the node that a message names, in the same way in every operator. so_far may be NULL. */
const struct row *row_first_by_name(const struct row *so_far, const struct row *row);
uint64_t version_of(const json_t *object); /* metadata.resourceVersion, which increases; 0: it has none */
