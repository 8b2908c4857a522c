/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What the files of the observer share. */

#include "statd/observer/observer.h"
#include "statd/probes/probes.h"

/* Why a link is read. A device without a sandbox has only its port verified. */
enum occasion {
	AT_RESUME, /* nothing is read: observer_resume() */
	AT_LOOK,   /* the tables, the link and the port */
	AT_TABLES,
	AT_ROUND, /* the link, before or after the questions of its inspection */
	AT_MAX
};
#define AT(occasion) (1u << (occasion))

struct observed_pod {
	UT_hash_handle hh;
	struct observed_pod *prev, *next; /* while it waits for its turn */
	struct statd *s;
	struct observed_link *links;
	struct retry alarm;
	unsigned phase;
	uint64_t look_ms; /* of the watch; 0: never */
	/* of the observation that is under way */
	bool is_running;
	struct rpc_pending *call;
	struct observed_link *reading; /* by that call; NULL: it is netnsd's */
	struct pod_tables tables;
	int socket_fd;
	char id[]; /* of the sandbox, or the key of a row that has none */
};

struct observed_link {
	UT_hash_handle hh;
	struct statd *s;
	struct observed_pod *pod;
	struct observed_link *next;
	uint64_t due_ms[AT_MAX];  /* 0: never */
	unsigned occasions;       /* of the observation that is under way, or not judged yet */
	struct observation *seen; /* its result so far; NULL: there is none */
	bool is_read;             /* that is complete */
	struct link_history history;
	unsigned steps;                /* that the next settle makes due: enum link_steps */
	struct inspection *inspection; /* NULL: none is under way */
	/* The link has announced itself, but it is not known to reach its LAN yet. */
	struct unheard {
		uint64_t since_ms; /* 0: it is known to */
		bool was_silent;
	} unheard;
	/* of watch.c */
	struct probe_order *probe;  /* NULL: none waits */
	struct strlist lost;        /* the addresses of that probe, if the link lacks them */
	struct link_check *of_lost; /* its result, for the next settle */
	unsigned n_probes;
	unsigned shape;   /* shape_of() the last look; 0: there was none */
	bool is_mute;     /* the link could not ask at the last look */
	bool is_outdated; /* the link may have other routers than at its last inspection */
	bool asks_again;  /* its next look starts an inspection */
	char key[];
};
enum link_steps { RESTORES_ALL = 1, RESTORES_ROUTING = 2, ANNOUNCES_MAC = 4 };

/* observed.c */
const char *observed_pod_id(const struct alloc_row *row, const char *key);
/* After a change of anything that decides when the pod is read. */
void observed_pod_set_alarm(struct observed_pod *pod);
void observed_pod_set_next_look(struct observed_pod *pod);
struct observed_link *observed_link_get(struct statd *s, const char *key);
const struct alloc_row *observed_row(const struct observed_link *link);
/* Replaces the time of that occasion. */
void observed_link_at(struct observed_link *link, enum occasion occasion, uint64_t due_ms);
/* The same, unless an earlier one is set. */
void observed_link_by(struct observed_link *link, enum occasion occasion, uint64_t due_ms);
/* Also without the watch, as the unit of other pauses. */
uint64_t watch_interval_ms(const struct statd *s);

/* watch.c */
void watch_follow_change(struct observed_link *link, const struct alloc_row *before);
void watch_take_look(struct observed_link *link, const struct link_findings *found);
/* Finds out whether the link may have these addresses back. */
void watch_probe_lost(struct observed_link *link, const struct strlist *lost);
void watch_cancel_probe(struct observed_link *link);
void watch_set_turns(struct statd *s);

/* inspection.c. Completes the request for a reading of the round. The description is for a diagnosis. */
void inspection_prepare(
	struct observed_link *link, struct device_read *to, struct device_attach *description);
void inspection_fail(struct observed_link *link, const struct err *err);
/* Adds the answers to the last reading of a round, and the hops to the row's copy. Returns when that round began. */
uint64_t inspection_add_answers(
	struct observed_link *link, struct alloc_row *row, struct observation *seen);
/* After the judgement of a reading of the round, before the row's copy is stored. */
void inspection_update_row(
	struct observed_link *link, struct alloc_row *row, const struct consequences *c);
/* Afterwards: orders the questions, or ends the round. */
void inspection_go_on(
	struct observed_link *link, struct observation *seen, const struct link_checks *checks);
/* For a link that cannot be inspected any more, or when statd ends. */
void inspection_abort(struct observed_link *link);
