/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The one judge of a link in a running pod. Both halves are pure, and neither knows who has asked:
 *
 *	row, observation ─▶ judge_link() ─▶ checks ─▶ problems_follow() ─▶ problems, Events, repairs, the next look
 *
 * A check is good only if its subject was looked at. Only a good check ends a problem. An unchecked one keeps the problem and its
 * time, unless its cause withdraws it.
 */

#include "common/wire/api_diagnosis.h"
#include "statd/store/event.h"

/* The first ones are what netclaim repairs. */
enum subject {
	SUBJECT_PORT,
	SUBJECT_ADDRESSES,
	SUBJECT_TABLES,
	SUBJECT_CONFLICT,
	SUBJECT_ROUTERS,
	SUBJECT_MAX
};
#define N_REPAIRED SUBJECT_CONFLICT

enum check_result { CHECK_UNCHECKED, CHECK_GOOD, CHECK_BAD };
enum check_cause {
	/* of an unchecked one */
	CAUSE_NOT_READ,
	CAUSE_MUTE,         /* the link cannot send */
	CAUSE_UNASKED,      /* a question could not be sent */
	CAUSE_NOT_REPAIRED, /* a repair has changed nothing, and does not count */
	/* of one that withdraws a problem without an Event */
	CAUSE_WATCH_OFF,
	CAUSE_LEFT_TO_POD,
	CAUSE_NO_KNOWN_HOP, /* no host is left whose silence would be a fault */
	/* of a bad one */
	CAUSE_FOUND,
	CAUSE_UNPROBED, /* addresses are lost, and another host or a program may use them by now */
	CAUSE_IRREPARABLE,
};

struct link_check {
	enum check_result result;
	enum check_cause cause;
	char *what; /* of a part that is repaired: "removed the address"; else the problem's message */
	char *why; /* it is irreparable; for routers: why only this pod has no answer; NULL: not known */
	char *hop;       /* a host that must answer and is silent, also without the watch */
	bool is_cut_off; /* the pod's frames no longer reach its network */
};
struct link_checks {
	struct link_check of[SUBJECT_MAX];
};
void link_checks_fini(struct link_checks *checks);

/* What has been read of a link. */
struct observation {
	bool has_link; /* `link` was read */
	struct link_findings link;
	bool has_answers;        /* those of a round of questions are in `link` */
	bool has_probed;         /* that round has probed the addresses */
	bool has_tables;         /* all of the link's were read */
	unsigned missing_tables; /* a set of kinds */
};

/* With answers, call routers_remember() and routers_recall() first. */
struct link_checks judge_link(
	const struct alloc_row *row, const struct observation *seen, bool is_watched);
struct link_check judge_port(const struct port_state *port);
/* After the probe of lost addresses. rival: the address and MAC address of a host that has answered, or NULL. */
struct link_check judge_lost(
	const struct strlist *lost, const struct strmap_entry *rival, bool has_stack);

/* --- problems.c --------------------------------------------------------------------------- */

/* A silence is a problem after so many unanswered rounds, and so much time. That outlasts a failover by VRRP or HSRP. */
#define SILENT_ROUNDS 4
#define SILENT_MS     10000

/* What the checks of a link have shown so far. A restart forgets it. */
struct link_history {
	struct silence {
		uint64_t since_ms;
		unsigned
			n_silent; /* rounds in a row in which a host that must answer was silent */
		unsigned
			n_node_answers; /* of those, in a row, in which the router answered the node */
		unsigned n_mute; /* in a row after a change, in which the link could not send */
	} silence;
	uint64_t lost_ms; /* since when it lacks an address; 0: it does not */
	struct part_history {
		uint64_t full_ms; /* from then on it has all its repairs again */
		char *repairing;  /* `what` of the repair under way, or NULL */
		char *lack;       /* its part of the message of PROBLEM_ALTERED, or NULL */
		bool is_cut_off;
	} parts[N_REPAIRED];
};
void link_history_fini(struct link_history *history);

struct link_event {
	enum event_reason reason;
	char *text;
};
struct consequences {
	struct REC_LIST(struct link_event) events;
	bool repairs[N_REPAIRED];
	bool probes_lost;     /* judge_lost() is to follow */
	bool is_pending;      /* a silence is not confirmed yet */
	bool changes_problem; /* so the claim's status is due */
	uint64_t look_ms;     /* when a check must be repeated; 0: never */
};
void consequences_fini(struct consequences *c);

struct judge_clock {
	uint64_t now_ms;
	uint64_t asked_ms;    /* when the round of the answers began */
	uint64_t interval_ms; /* of the watch */
};
/* Changes the problems of a row's copy. */
struct consequences problems_follow(struct alloc_row *row, struct link_history *history,
	const struct link_checks *checks, struct judge_clock clock);
