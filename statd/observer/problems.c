/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A repair undoes accidents, and does not fight a program. So each part of a device may be repaired BURST times in a row, and
 * then once in each pause. Meanwhile the row has PROBLEM_ALTERED.
 *
 * A filter and a VLAN have the same limit. Against a program that removes them at once, more tries would protect for moments
 * only, and each try resets the VF on some adapters. They are never given up for good, and the status names the lack for as
 * long as it lasts.
 */
#include "statd/observer/judge.h"
#include "statd/upkeep/routers.h"

#define BURST           3
#define PAUSE_INTERVALS 20
#define GRACE_MS        10000 /* for a program that has removed an address to start using it */

struct following {
	struct alloc_row *row;
	struct link_history *history;
	struct judge_clock clock;
	struct consequences to;
};

void link_history_fini(struct link_history *history)
{
	ARRAY_FOR_EACH (struct part_history, part, history->parts, N_REPAIRED) {
		free(part->repairing);
		free(part->lack);
	}
}

void consequences_fini(struct consequences *c)
{
	LIST_FOR_EACH (struct link_event, event, &c->events)
		free(event->text);
	free(c->events.v);
}

static bool withdraws(const struct link_check *check)
{
	return check->result == CHECK_UNCHECKED && check->cause >= CAUSE_WATCH_OFF;
}

static void look_at(struct following *f, uint64_t when_ms)
{
	f->to.look_ms = f->to.look_ms ? MIN(f->to.look_ms, when_ms) : when_ms;
}

static void report(
	struct following *f, enum problem_kind kind, enum event_reason reason, const char *text)
{
	if (!problem_set(f->row, kind, text))
		return;
	f->to.changes_problem = true;
	LIST_ADD(&f->to.events,
		(struct link_event){reason, xstrdup(problem_text(f->row, kind))});
}

static void end_problem(struct following *f, enum problem_kind kind, bool is_recovery)
{
	if (!problem_set(f->row, kind, NULL))
		return;
	f->to.changes_problem = true;
	if (is_recovery)
		LIST_ADD(&f->to.events,
			(struct link_event){EVENT_NETWORK_RECOVERED,
				xasprintf("the problem %s is over", problem_names[kind])});
}

/* --- what netclaim repairs ---------------------------------------------------------------- */

static const struct {
	const char *repaired, *advice;
} texts[N_REPAIRED] = {
	[SUBJECT_PORT] = {"netclaim has restored the port",
		"Stop the program on the node that configures this VF, such as a network manager or another SR-IOV operator"},
	[SUBJECT_ADDRESSES] = {"netclaim has restored the interface's addresses and routes",
		"Have the program in the pod leave this interface alone, or give the network 'watch: false'"},
	[SUBJECT_TABLES] = {"netclaim has restored its tables",
		"Have the pod's firewall replace only its own tables instead of running 'flush ruleset'"},
};

static uint64_t pause_ms(const struct following *f)
{
	return PAUSE_INTERVALS * f->clock.interval_ms;
}

/* Takes the text. NULL: the part lacks nothing. */
static void set_lack(
	struct following *f, struct part_history *part, char *lack, bool is_recovery)
{
	cleanup_strlist struct strlist lacks = {};
	cleanup_free char *text = NULL;
	bool is_cut_off = false;

	if (!lack && !part->lack)
		return;
	free(part->lack);
	part->lack = lack;
	ARRAY_FOR_EACH (const struct part_history, each, f->history->parts, N_REPAIRED) {
		if (each->lack)
			strlist_add(&lacks, each->lack);
		is_cut_off |= each->lack && each->is_cut_off;
	}
	text = lacks.n > 0 ? strlist_join(&lacks, "; ") : NULL;
	if (text)
		report(f, PROBLEM_ALTERED, EVENT_DEVICE_ALTERED, text);
	else
		end_problem(f, PROBLEM_ALTERED, is_recovery);
	if (f->row->is_cut_off.v && !is_cut_off)
		f->row->recovered_ms = (struct rec_int){wall_ms(), true};
	f->row->is_cut_off = (struct rec_bool){is_cut_off, text != NULL};
}

static void repair_within_limit(struct following *f, enum subject subject, const char *what)
{
	struct part_history *part = &f->history->parts[subject];
	const uint64_t pause = pause_ms(f), spent_ms = (BURST - 1) * pause;

	if (part->full_ms <= f->clock.now_ms + spent_ms) {
		part->full_ms = MAX(part->full_ms, f->clock.now_ms) + pause;
		str_replace(&part->repairing, what);
		f->to.repairs[subject] = true;
		return;
	}
	set_lack(f, part,
		xasprintf(
			"a program has %s. That happens again and again, so netclaim now restores it only once in %llu %s. %s",
			what,
			(unsigned long long)(pause >= 120000 ? pause / 60000
							     : (pause + 999) / 1000),
			pause >= 120000 ? "minutes" : "seconds", texts[subject].advice),
		false);
	look_at(f, part->full_ms - spent_ms);
}

static void await_grace(struct following *f)
{
	struct link_history *h = f->history;
	const uint64_t grace_ms = MIN(GRACE_MS, f->clock.interval_ms / 2);

	if (!h->lost_ms)
		h->lost_ms = f->clock.now_ms;
	f->to.probes_lost = f->clock.now_ms >= h->lost_ms + grace_ms;
	if (!f->to.probes_lost)
		look_at(f, h->lost_ms + grace_ms);
}

static void follow_part(
	struct following *f, enum subject subject, const struct link_check *check)
{
	struct part_history *part = &f->history->parts[subject];
	const bool is_good = check->result == CHECK_GOOD;
	cleanup_free char *repairing = NULL;

	if (check->result == CHECK_BAD && check->what)
		part->is_cut_off = check->is_cut_off;
	if (check->result == CHECK_BAD && check->cause == CAUSE_UNPROBED) {
		await_grace(f);
	} else if (check->result == CHECK_BAD && check->cause == CAUSE_IRREPARABLE) {
		repairing = take_ptr(part->repairing);
		set_lack(f, part,
			xasprintf("a program has %s, and netclaim cannot restore that: %s",
				check->what ? check->what
				: repairing ? repairing
					    : "changed the device",
				check->why),
			false);
		look_at(f, f->clock.now_ms + pause_ms(f));
	} else if (check->result == CHECK_BAD) {
		repair_within_limit(f, subject, check->what);
	} else if (is_good || withdraws(check) || check->cause == CAUSE_NOT_REPAIRED) {
		repairing = take_ptr(part->repairing);
		if (subject == SUBJECT_ADDRESSES)
			f->history->lost_ms = 0;
		if (is_good || withdraws(check))
			set_lack(f, part, NULL, is_good && !repairing);
		if (repairing && is_good)
			LIST_ADD(&f->to.events,
				(struct link_event){EVENT_DEVICE_REPAIRED,
					xasprintf("a program had %s; %s", repairing,
						texts[subject].repaired)});
		else if (repairing)
			part->full_ms -= MIN(part->full_ms, pause_ms(f));
	}
}

/* --- the network -------------------------------------------------------------------------- */

static void follow_conflict(struct following *f, const struct link_check *check)
{
	if (check->result == CHECK_BAD)
		report(f, PROBLEM_CONFLICT, EVENT_ADDRESS_CONFLICT, check->what);
	else if (check->result == CHECK_GOOD || withdraws(check))
		end_problem(f, PROBLEM_CONFLICT, check->result == CHECK_GOOD);
}

/* A router that returns during a round also answers only the node, which asks last. So that must be seen twice. A problem that
 * only gets another cause is not over. */
static void follow_silence(struct following *f, const struct link_check *check)
{
	const struct silence *s = &f->history->silence;
	const bool is_confirmed =
		router_problem_of(f->row) ||
		(s->n_silent >= SILENT_ROUNDS && f->clock.now_ms - s->since_ms >= SILENT_MS);

	if (check->why && (!check->what || problem_find(f->row, PROBLEM_ROUTER_SILENT) ||
				  (is_confirmed && s->n_node_answers > 1))) {
		end_problem(f, PROBLEM_ROUTER_LOST, false);
		report(f, PROBLEM_ROUTER_SILENT, EVENT_ROUTER_SILENT, check->why);
		return;
	}
	f->to.is_pending = !is_confirmed || check->why;
	if (!is_confirmed)
		return;
	end_problem(f, PROBLEM_ROUTER_SILENT, false);
	report(f, PROBLEM_ROUTER_LOST, EVENT_ROUTER_LOST, check->what);
}

/* A change may reset the adapter, as a new MTU does, so its verdict waits for the carrier for some rounds. */
static void follow_routers(struct following *f, const struct link_check *check)
{
	struct silence *s = &f->history->silence;
	const bool is_lost = check->result == CHECK_BAD && check->what;
	const bool is_mute = check->result == CHECK_UNCHECKED && check->cause == CAUSE_MUTE;

	if (check->result == CHECK_UNCHECKED && check->cause == CAUSE_NOT_READ)
		return;
	if (s->n_silent == 0)
		s->since_ms = f->clock.asked_ms;
	s->n_silent = is_lost ? s->n_silent + 1 : 0;
	s->n_node_answers = is_lost && check->why ? s->n_node_answers + 1 : 0;
	s->n_mute = is_mute && routers_await_verdict(f->row) ? s->n_mute + 1 : 0;
	f->to.is_pending = s->n_mute > 0 && s->n_mute < SILENT_ROUNDS;
	if (check->result == CHECK_BAD) {
		follow_silence(f, check);
	} else if (check->result == CHECK_GOOD || withdraws(check)) {
		end_problem(f, PROBLEM_ROUTER_SILENT, check->result == CHECK_GOOD);
		end_problem(f, PROBLEM_ROUTER_LOST, check->result == CHECK_GOOD);
	}
	if (!f->to.is_pending)
		routers_end_change(f->row);
}

struct consequences problems_follow(struct alloc_row *row, struct link_history *history,
	const struct link_checks *checks, struct judge_clock clock)
{
	struct following f = {.row = row, .history = history, .clock = clock};

	for (enum subject subject = 0; subject < N_REPAIRED; subject++)
		follow_part(&f, subject, &checks->of[subject]);
	follow_conflict(&f, &checks->of[SUBJECT_CONFLICT]);
	follow_routers(&f, &checks->of[SUBJECT_ROUTERS]);
	return f.to;
}
