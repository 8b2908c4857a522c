/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The DeviceClasses of the cluster, and those that the networks need. A network has a class while nodes
 * may get it.
 *
 * The operator changes only a class that has its label. It makes none if another class has the same name or
 * extended resource. If an administrator changes the spec of a class, the operator gives it up.
 */

#include "common/base/hash.h"
#include "common/kube/kube.h"
#include "operatord/world/write_state.h"

#define CLASS_VERSION "resource.k8s.io/v1"
#define CLASSES       "deviceclasses"

struct world;

struct class
{
	UT_hash_handle hh; /* by name */
	char *name;

	/* in the API server */
	bool exists, seen;
	bool is_own, is_edited;
	char *uid, *resource;
	uint64_t version;
	uint64_t present; /* class_hash() */
	json_t *labels;

	/* for the networks */
	json_t *wanted; /* NULL: none needs it */
	uint64_t wanted_hash;
	bool is_kept;  /* a network that has a mistake may be running */
	char *trouble; /* why its last write has failed, or NULL */
	struct write write;
};

struct classes {
	struct class *table;
	bool is_outdated; /* the units have changed */
};

extern const struct json_mask *const classes_mask;

void classes_begin(struct world *w);
void classes_event(struct world *w, enum kube_event event, const json_t *object);
void classes_synced(struct world *w);
void classes_fini(struct world *w);
/* Finds the classes that the units need, and forgets those that neither exist nor are needed. */
void classes_update(struct world *w);

/* What is to be written. STEP_WITHDRAW gives the class up. */
enum step class_step(const struct world *w, const struct class *class);
/* The merge patch for STEP_REPLACE or STEP_WITHDRAW, which the caller owns. */
json_t *class_patch(const struct class *class, enum step step);
/* A hash of what the operator writes of a class. */
uint64_t class_hash(const json_t *object);

struct unit;
/* The class of this network; NULL until classes_update() has seen the network, or if it has a mistake. */
const struct class *class_of_unit(const struct world *w, const struct unit *u);
/* Whether pods can ask for the network by this class, or by another with its extended resource. */
bool class_is_served(const struct world *w, const struct class *class);
