/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Services, pods, claims and slices as the watches report them, by namespace, and the queue of the
 * Services whose slices may be wrong. An event queues only the Services that it concerns.
 */

#include "common/kube/kube.h"
#include "operatord/names/slices.h"

enum names_source { NAMES_SERVICES, NAMES_PODS, NAMES_CLAIMS, NAMES_SLICES, NAMES_SOURCES };

struct names_namespace;

/* The name of a Service that has annotations of the driver, or slices. */
struct names_entry {
	char *name;
	struct names_namespace *namespace;
	struct names_service *service; /* NULL: it does not exist, or has no annotations */
	struct names_slice *slices;
	bool seen;
	bool is_dirty;  /* something has changed since the last plan */
	bool is_queued; /* it is dirty, or the writer has more to do for it */

	/* of writer.c */
	size_t n_calls;    /* under way; the entry is not freed meanwhile */
	uint64_t expected; /* no plan until the watch of slices has reached this version */
	uint64_t due_ms;   /* of the next plan if it is queued and not dirty */
	uint64_t written, written_ms; /* names_plan.wanted of the last writes, and their time */
	unsigned repeats;             /* how often in a row that was written again */
	uint64_t repeat_ms;           /* not again before this */
	size_t n_steps;               /* of that plan */
	size_t n_endpoints;
	bool has_problem;
	char *refusal;      /* why the API server refuses its slices; NULL: it does not */
	uint64_t reported;  /* hash of the problem in the last Event; 0: none */
	uint64_t remind_ms; /* when that Event is sent again */

	struct names_entry *prev, *next; /* in the queue */
	UT_hash_handle hh;
};

struct names_namespace {
	char *name;
	struct names_entry *entries;
	struct names_pod *pods;
	struct names_claim *claims;
	struct names_slice *slices;
	UT_hash_handle hh;
};

struct names_world {
	const char *driver;
	struct names_namespace *namespaces;
	struct names_entry *queue;
	uint64_t slices_version; /* that the watch of slices has reached */
	bool is_listing_slices;  /* their versions come in no order */
};

/* No calls may be under way. */
void names_world_fini(struct names_world *w);

/* The callbacks of a watch. */
void names_world_begin(struct names_world *w, enum names_source source);
void names_world_event(struct names_world *w, enum names_source source, enum kube_event event,
	const json_t *object);
void names_world_synced(
	struct names_world *w, enum names_source source, const char *resource_version);

/* Marks the entry as dirty, and queues it. */
void names_world_touch(struct names_world *w, struct names_entry *entry);
/* Takes it out of the queue. Frees it if it has no Service, slices or calls. */
void names_world_dequeue(struct names_world *w, struct names_entry *entry);
/* Forgets a slice that was deleted, before the watch reports that. */
void names_world_forget_slice(
	struct names_world *w, struct names_entry *entry, const char *name);
