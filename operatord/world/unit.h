/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * A unit is what has a rollout of its own: a network, or the base of a ClusterConfig. A network comes
 * from a ClusterConfig's list, or is a Network object.
 *
 * A unit remembers the last revision that was rolled out completely, and the node that has stopped the
 * present one. Both are in the status of its object (stored_rollouts.h), so they outlast the operator
 * and that node.
 *
 * The removal of a network is the rollout of an empty revision. It begins when no node has a pod of
 * that network.
 */

#include "operatord/world/piece.h"
#include "operatord/world/protections.h"

/* A new value makes the stopped rollouts of the object try again. With "-NAME" after it, only that of one network. */
#define ANNOTATION_RETRY  "netclaim-retry"
/* The IDs of changes that may cut pods off, with commas between them. */
#define ANNOTATION_ACCEPT "netclaim-accept-change"

#define CHANGE_ID_SIZE sizeof("c01234567")
#define NO_ENTRIES     "[]" /* the revision of a network that is removed */

struct config;
struct row;

struct tally {
	size_t selected;                 /* nodes that it concerns */
	size_t updated;                  /* those whose NodeConfig has the wanted revision */
	size_t applied, refused, silent; /* of these */
	size_t working;                  /* those with report_is_success() */
	size_t busy; /* nodes that may be without devices because of a change */
	size_t down,
		down_behind; /* nodes that are not Ready, and those of them without the revision */
};

/* What a node gets of a unit when it is set back, for one pair of its good and its wanted spec. */
struct fallback {
	const struct variant *good, *wanted;
	const struct piece *piece;
	struct piece *owned; /* piece, if no revision and no earlier fallback has it */
	bool has_unkept;     /* a protection of the wanted revision does not fit */
};

struct unit {
	uint64_t id; /* never used again in this process */
	struct config *config;
	char *network; /* NULL for a base */
	uint64_t name_hash;
	char *declared; /* the revision in its object; NULL if a ClusterConfig has left it out */

	/* remembered */
	char *last_good; /* the text of a revision; NULL if none is known */
	int64_t good_generation;
	json_t *stopped;     /* NULL: no node has stopped the rollout */
	json_t *stored_stop; /* what the object's status had when it was last read */

	/* units.c */
	struct revision wanted;
	struct revision good;           /* empty while is_proven */
	bool is_outdated;               /* an input of these members has changed */
	bool is_proven;                 /* wanted is the last good revision */
	bool was_proven, was_stopped;   /* at the last plan */
	uint64_t attempt;               /* a lasting hash of wanted and of ANNOTATION_RETRY */
	char change_id[CHANGE_ID_SIZE]; /* of the step from the last good revision */
	bool is_accepted;               /* ANNOTATION_ACCEPT has that ID */
	bool is_replaced; /* it is to be removed, and another network of its name has taken over */
	bool is_in_use;    /* it is to be removed, but pods have it */
	json_int_t n_pods; /* then their number, as far as nodes report it */
	char *user;        /* and the first of their nodes by name */
	char *conflict; /* why another network of this name is served in its place, or NULL */
	size_t slot; /* its index among the units of its ClusterConfig, or among the Network objects */

	/* targets.c */
	char *mistake;          /* why a node would refuse the wanted revision, or NULL */
	bool is_selector_wrong; /* that mistake is in a nodeSelector */
	struct {
		struct fallback *v;
		size_t n;
	} fallbacks;
	struct protections protections; /* of all its fallbacks */
	struct supplies supplies;       /* of the pieces that nodes may get */

	/* rollout.h */
	bool is_active; /* nodes may lack it or be busy with it; otherwise the rest is zero */
	struct progress {
		struct tally tally;
		size_t n_returning; /* nodes that are busy with the fallback */
		bool has_failed_return; /* a node fails with a fallback that has kept a protection */
		/* Each is the first such node by name, or NULL. */
		const struct row *obstacle; /* it keeps the others from getting the revision */
		const struct row *cut_off;  /* the revision may have cut off its pods */
		const struct row *awaited;  /* it is busy */
		const struct row *degraded; /* it has REPORT_LACKS_AS_BEFORE */
	} progress;
};

struct units {
	struct unit **v;
	size_t n;
};
#define FOR_EACH_UNIT(unit_, list) FOR_EACH_POINTER (struct unit, unit_, list)

/* network is NULL for a base. */
struct unit *unit_new(struct config *c, const char *network);
void unit_free(struct unit *u);
void unit_free_fallbacks(struct unit *u);
uint64_t hash_of_name(const char *name);

/* Whether its object is deleted, or has left it out. */
bool unit_is_leaving(const struct unit *u);
/* Whether no node has it any more after its removal. */
bool unit_is_gone(const struct unit *u);
const struct revision *unit_good(const struct unit *u);
bool unit_has_last_good(const struct unit *u);
/* text may be NULL. */
void unit_set_last_good(struct unit *u, const char *text, int64_t generation);
void unit_set_proven(struct unit *u);
/* Sets change_id and is_accepted. change is the text of the revision that the administrator asks for. */
void unit_identify_change(struct unit *u, const char *change);
/* The attempt of a revision of the object's base, or with network of that network. */
uint64_t attempt_of(const struct config *c, const char *network, const char *text);

/* Whether no further node gets the wanted revision. */
bool unit_is_stopped(const struct unit *u);
/* Whether it is stopped, and nodes can be set back. A new network is set back by its removal. */
bool unit_has_fallback(const struct unit *u);
/* Remembers that this node has stopped the rollout. If the change has cut off n_pods > 0 of its pods,
 * all nodes are set back. */
void unit_stop(struct unit *u, const struct row *row, const char *message, size_t n_pods);
void unit_resume(struct unit *u);
bool stop_has_attempt(const json_t *stop, uint64_t attempt);
void stop_set_attempt(json_t *stop, uint64_t attempt);
bool stop_is_for_pods(const struct unit *u);
/* Whether the rollout is stopped for pods, and their node has yet to return to the last good revision. */
bool stop_awaits_return(const struct unit *u);
/* Records that this wait is over. */
void stop_set_undone(struct unit *u);
/* Whether the API server has the stop. No node returns for pods before that. */
bool stop_is_stored(const struct unit *u);
/* Whether the node that has stopped the rollout would now get another entry, or none, because its labels have changed. */
bool stop_is_for_other_labels(const struct unit *u, const struct row *row);
