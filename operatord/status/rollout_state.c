/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/status/rollout_state.h"

#include "common/base/shorten.h"
#include "common/kube/objects/network_object.h"
#include "common/kube/objects/own_fields.h"
#include "common/record/json_member.h"
#include "operatord/status/progress.h"
#include "operatord/world/units.h"

#define REASON_IN_PROGRESS "InProgress"
#define REASON_STOPPED     "Stopped"

static constexpr size_t MAX_PROTECTIONS = 500; /* bytes of a list of filters and limits */
static constexpr size_t MAX_MESSAGE = 8192; /* bytes after which no further unit is described */

/* --- texts -------------------------------------------------------------------------------- */

/* A node that has not reported on this change may be unreachable, so the text does not say that it is applying the change. */
static char *describe_awaited(const struct unit *u)
{
	const struct row *row = u->progress.awaited;
	const bool has_reported = row->cells[unit_slot_of(u, row)].has_target &&
				  row->report != REPORT_NONE && !row->status.is_stale;

	return describe_node(u, row,
		has_reported ? "is applying the configuration"
			     : "has not confirmed the configuration",
		row->is_silent);
}

static void describe_protections(const struct unit *u, struct buf *to)
{
	const struct {
		const struct strlist *names;
		const char *text;
	} parts[] = {
		{&u->protections.kept,
			"A node that gets it keeps these values of the change, which may be stricter"},
		{&u->protections.unkept,
			"These values of the change would make it invalid, so a node that runs a later configuration is not set back"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(parts); i++) {
		cleanup_free char *joined = strlist_join(parts[i].names, ", "),
				  *names = str_shorten(joined, MAX_PROTECTIONS);

		str_sanitize(names);
		if (parts[i].names->n > 0)
			buf_printf(to, ". %s: %s", parts[i].text, names);
	}
}

static bool is_listed_network(const struct unit *u)
{
	return u->network && !u->config->is_network;
}

static void put_annotate(const struct unit *u, struct buf *to)
{
	buf_printf(to, "kubectl annotate --overwrite %s %s ",
		u->config->is_network ? NETWORK_RESOURCE ".netclaim.io" : "ndcc",
		u->config->name);
}

static void put_acceptance(const struct unit *u, struct buf *to)
{
	if (!u->config->is_network)
		buf_printf(to, ", set the chart's value acceptChange to %s, or", u->change_id);
	buf_puts(to, ": ");
	put_annotate(u, to);
	buf_printf(to, ANNOTATION_ACCEPT "=%s", u->change_id);
}

static void put_title(const struct unit *u, struct buf *to)
{
	cleanup_free char *title =
		is_listed_network(u) ? xasprintf("network %.64s: ", u->network) : xstrdup("");

	str_sanitize(title);
	buf_puts(to, title);
}

static void describe_stop(const struct unit *u, struct buf *to)
{
	const struct tally *t = &u->progress.tally;
	const struct row *obstacle = u->progress.obstacle;
	cleanup_free char *cause =
		obstacle ? describe_obstacle(u) : xstrdup(text_at(u->stopped, "message"));

	if (!u->mistake || !str_has_prefix(u->mistake, "network ") || u->is_proven ||
		u->wanted.pieces.n == 0)
		put_title(u, to);
	if (u->mistake && u->is_proven)
		buf_printf(to,
			"some nodes do not get it, because it does not fit their other networks: %s",
			u->mistake);
	else if (u->mistake)
		buf_printf(to, "the change has a mistake, so no node gets it: %s", u->mistake);
	else
		buf_puts(to, cause);
	if (unit_has_fallback(u) && unit_has_last_good(u))
		buf_printf(to,
			". The last good configuration, generation %lld, stays in force on %zu of %zu node%s",
			(long long)u->good_generation, t->selected - t->updated, t->selected,
			plural(t->selected));
	describe_protections(u, to);
	if (u->mistake || (obstacle && !obstacle->is_down))
		return;
	buf_puts(to, ". To try the same change again: ");
	put_annotate(u, to);
	buf_printf(to, ANNOTATION_RETRY "%s%s=$(date +%%s)", is_listed_network(u) ? "-" : "",
		is_listed_network(u) ? u->network : "");
}

/* It has the message of the stop, by which stop_is_stored() knows it. */
static void describe_cut_off(const struct unit *u, struct buf *to)
{
	put_title(u, to);
	buf_puts(to, text_at(u->stopped, "message"));
	if (stop_awaits_return(u)) {
		buf_printf(to,
			". The node is returning to the last good configuration, generation %lld",
			(long long)u->good_generation);
		return;
	}
	if (unit_has_last_good(u))
		buf_printf(to,
			". The change is undone: all nodes get the last good configuration%s, generation %lld",
			u->network ? " of this network" : "", (long long)u->good_generation);
	else
		buf_puts(to,
			". No last good configuration is known, so the node keeps the change");
	describe_protections(u, to);
	buf_puts(to, ". Correct the change. To apply it all the same");
	put_acceptance(u, to);
}

static void describe_use(const struct unit *u, struct buf *to)
{
	buf_printf(
		to, "network %s is %s, but ", u->network, u->declared ? "deleted" : "left out");
	if (u->n_pods > 0)
		buf_printf(to, "%" JSON_INTEGER_FORMAT " pod%s it, such as on node %s",
			u->n_pods, u->n_pods == 1 ? " still has" : "s still have", u->user);
	else
		buf_printf(to, "node %s does not report whether its pods have it", u->user);
	buf_printf(to,
		". It is served until its last pod has ended; 'kubectl netclaim pods -A' lists them. %s remove it under these pods",
		u->declared ? "To" : "If that was a mistake, add it again. To");
	put_acceptance(u, to);
}

char *explain_unstorable(const struct config *c)
{
	return xasprintf(
		"the NodeConfig of node %.100s cannot be written, because its CRD lacks fields of this configuration. Cilium may have replaced netclaim's CRDs: " ADVICE_APPLY_CRDS,
		c->unstorable->name);
}

/* --- states ------------------------------------------------------------------------------- */

static struct rollout_state stalled(const char *reason, char *message)
{
	return (struct rollout_state){.reason = reason, .message = message, .is_stalled = true};
}

static struct rollout_state state_of_unit(const struct unit *u)
{
	struct rollout_state state = {
		.reason = REASON_IN_PROGRESS, .is_reconciling = rollout_is_moving(u)};
	struct buf text = BUF_INIT;

	if (u->conflict)
		return stalled("Conflict", xstrdup(u->conflict));
	if (u->is_selector_wrong)
		return stalled("InvalidNodeSelector", xstrdup(u->mistake));
	if (stop_is_for_pods(u)) {
		describe_cut_off(u, &text);
		state.message = buf_take(&text);
		return state.is_reconciling ? state : stalled(REASON_STOPPED, state.message);
	}
	if (u->progress.obstacle || u->stopped || u->mistake) {
		describe_stop(u, &text);
		return stalled(REASON_STOPPED, buf_take(&text));
	}
	if (u->is_in_use) {
		describe_use(u, &text);
		return stalled("InUse", buf_take(&text));
	}
	if (rollout_is_complete(u))
		state.reason = REASON_COMPLETE;
	else if (u->progress.awaited)
		state.message = describe_awaited(u);
	else if (u->progress.degraded)
		state.message = describe_node(u, u->progress.degraded,
			"has an older problem, which holds up no other node", true);
	return state;
}

/* A stalled base may keep the networks from their nodes. */
static struct rollout_state state_of_units(const struct config *c)
{
	struct rollout_state all = {.reason = REASON_COMPLETE};
	cleanup_free char *of_progress = nullptr;
	const char *stalled_for = nullptr;
	struct buf stops = BUF_INIT;
	bool is_base_stalled = false;

	FOR_EACH_UNIT (u, &c->own) {
		cleanup_rollout_state struct rollout_state own = state_of_unit(u);

		all.is_reconciling |= own.is_reconciling;
		is_base_stalled |= own.is_stalled && !u->network && !u->last_good;
		stalled_for = own.is_stalled && !stalled_for ? own.reason : stalled_for;
		if (str_equal(own.reason, REASON_IN_PROGRESS))
			all.reason = REASON_IN_PROGRESS;
		if ((own.is_stalled || u->stopped) && stops.len < MAX_MESSAGE)
			buf_printf(&stops, "%s%s", stops.len > 0 ? " | " : "", own.message);
		else if (!of_progress)
			of_progress = take_ptr(own.message);
	}
	all.message = stops.len > 0 ? buf_take(&stops) : take_ptr(of_progress);
	return stalled_for && (!all.is_reconciling || is_base_stalled)
		       ? stalled(stalled_for, all.message)
		       : all;
}

bool config_divides_addresses(const struct config *c)
{
	FOR_EACH_UNIT (u, &c->own)
		if (u->supplies.n > 0)
			return true;
	return false;
}

struct rollout_state rollout_state_of(const struct world *w, const struct config *c)
{
	const char *ledger_problem = world_ledger_problem(w);
	struct rollout_state state;

	if (c->invalid)
		return stalled("InvalidNodeSelector", xstrdup(c->invalid));
	if (c->contested)
		return stalled("Conflict",
			xasprintf("node %s belongs to %s, which is older", c->contested->name,
				c->contested->owner ? c->contested->owner->name
						    : "another configuration"));
	FOR_EACH_CONFIG (owner, &w->owners)
		if (owner->unstorable && (owner == c || c->is_network))
			return stalled(REASON_FIELDS_HIDDEN, explain_unstorable(owner));
	if (ledger_problem && config_divides_addresses(c))
		return (struct rollout_state){
			"AddressesNotDivided", xstrdup(ledger_problem), .is_reconciling = true};
	state = state_of_units(c);
	if (str_equal(state.reason, REASON_COMPLETE) && c->tally.down > 0)
		state.message = xasprintf("the rollout did not wait for %zu %s not Ready",
			c->tally.down, c->tally.down == 1 ? "node that is" : "nodes that are");
	return state;
}
