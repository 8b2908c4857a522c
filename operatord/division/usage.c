/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/division/usage.h"

#include <inttypes.h>
#include <stdckdint.h>

/* Returns whether any of the addresses is in the ranges. */
static bool append_common(
	struct ip_set *to, const struct ip_set *addresses, const struct ip_set *ranges)
{
	cleanup_ip_set struct ip_set both = ip_set_common(ranges, addresses);

	ip_set_append_all(to, &both);
	return both.n > 0;
}

/* Returns how many addresses it has removed from *rest. */
static uint64_t remove_counted(struct ip_set *rest, const struct ip_set *addresses)
{
	const uint64_t n = ip_set_count_common(rest, addresses);

	ip_set_remove(rest, addresses);
	return n;
}

/* Adds what the pods of a live node have in the ranges, and what it has found on other hosts. */
static void count_use(struct usage *u, const struct row *row, const struct ip_set *ranges,
	struct ip_set *of_pods, struct ip_set *of_hosts)
{
	cleanup_ip_set struct ip_set own = ip_set_common(ranges, &row->status.in_use),
				     others = ip_set_common(&own, &row->status.other_hosts);

	ip_set_remove(&own, &others);
	ip_set_append_all(of_pods, &own);
	ip_set_append_all(of_hosts, &others);
	if (own.n > 0)
		u->user = row_first_by_name(u->user, row);
	if (others.n > 0)
		u->finder = row_first_by_name(u->finder, row);
}

struct usage usage_of(const struct world *w, const struct ip_set *ranges)
{
	cleanup_ip_set struct ip_set used = {}, of_hosts = {}, held = {}, rest = {};
	struct usage u = {.total = ip_set_count(ranges)};

	for (const struct row *row = w->rows; row; row = row->hh.next) {
		bool holds;

		if (!row_absence(row)) {
			count_use(&u, row, ranges, &used, &of_hosts);
			continue;
		}
		holds = append_common(&held, &row->draft.part, ranges);
		holds |= append_common(&held, &row->draft.retired, ranges);
		if (holds)
			u.holder = row_first_by_name(u.holder, row);
		u.n_holders += holds;
	}
	ip_set_sort(&used);
	ip_set_sort(&of_hosts);
	ip_set_sort(&held);
	ip_set_add(&rest, ranges);
	u.used = remove_counted(&rest, &used);
	u.of_other_hosts = remove_counted(&rest, &of_hosts);
	if (ckd_add(&u.used, u.used, u.of_other_hosts))
		u.used = UINT64_MAX;
	u.held = remove_counted(&rest, &held);
	u.reserved = remove_counted(&rest, &w->reserved);
	u.free = ip_set_count(&rest);
	return u;
}

void usage_describe_holder(const struct usage *u, struct buf *to)
{
	buf_printf(to, "held by node %s, which %s", u->holder->name, row_absence(u->holder));
	if (u->n_holders > 1)
		buf_printf(to, ", and by %zu more", u->n_holders - 1);
	if (row_is_muted(u->holder))
		return;
	buf_printf(to, "; if %s run 'kubectl netclaim release %s'",
		u->holder->exists && u->holder->report == REPORT_NONE
			? "netclaim is not meant to run there, leave it out by a nodeSelector and"
		: u->holder->is_node && !u->holder->is_down &&
				row_has_unconfirmed_withdrawal(u->holder)
			? "netclaim no longer runs there,"
			: "that machine is off,",
		u->holder->name);
}

static void describe_fixed(const struct usage *u, struct ip ip, struct buf *to)
{
	char address[IP_TEXT_SIZE];

	buf_printf(to, "its only address, %s, is ", ip_format(ip, address));
	if (u->user)
		buf_printf(to,
			"in use on node %s ('kubectl netclaim explain %s' shows the pod); " ADVICE_FIXED_ADDRESS,
			u->user->name, address);
	else if (u->finder)
		buf_printf(to,
			"that of another host, as node %s has found ('kubectl netclaim --node=%s status' has the details); choose another address, or give that host another one",
			u->finder->name, u->finder->name);
	else if (u->holder)
		usage_describe_holder(u, to);
	else
		buf_puts(to,
			"that of a Node, a Service, a StatefulSet or a pod of Multus; choose another address");
}

static void describe_range(const struct usage *u, struct buf *to)
{
	buf_printf(to, "%" PRIu64 " of its %" PRIu64 " address%s in use", u->used, u->total,
		u->total == 1 ? "" : "es");
	if (u->of_other_hosts > 0)
		buf_printf(to, " (%" PRIu64 " by other hosts)", u->of_other_hosts);
	if (u->reserved > 0)
		buf_printf(to, ", %" PRIu64 " reserved for Nodes, Services or pods of Multus",
			u->reserved);
	if (u->holder && u->held > 0) {
		buf_printf(to, ", and %" PRIu64 " ", u->held);
		usage_describe_holder(u, to);
		buf_puts(to, ", or else enlarge its ranges");
	} else {
		buf_puts(to,
			"; enlarge its ranges, or run fewer pods ('kubectl netclaim pods -A' lists them; a rolling update needs spare addresses, or maxSurge: 0)");
	}
}

static char *describe_shortage(const struct world *w, const struct supply *supply)
{
	const struct usage u = usage_of(w, &supply->ranges);
	struct buf text = BUF_INIT;

	if (u.free > 0 && !(supply->per_node && u.held > 0))
		return NULL;
	if (supply->is_fixed)
		describe_fixed(&u, supply->configured.v[0].first, &text);
	else
		describe_range(&u, &text);
	return buf_take(&text);
}

static char *shortages_of(const struct row *row)
{
	json_auto_t *texts = NULL;

	if (!row->owner || !row->status.waiting)
		return NULL;
	texts = json_object();
	FOR_EACH_SUPPLY (supply, &row->variant->supplies)
		if (supply->shortage && json_object_get(row->status.waiting, supply->pool))
			(void)json_object_set_new(
				texts, supply->pool, json_string(supply->shortage));
	return json_object_size(texts) > 0 ? json_canonical(texts) : NULL;
}

void usage_explain_shortages(struct world *w)
{
	FOR_EACH_SUPPLY (supply, &w->supplies) {
		free(supply->shortage);
		supply->shortage = supply->n_short > 0 ? describe_shortage(w, supply) : NULL;
	}
	for (struct row *row = w->rows; row; row = row->hh.next) {
		free(row->wanted_shortages);
		row->wanted_shortages = shortages_of(row);
	}
}
