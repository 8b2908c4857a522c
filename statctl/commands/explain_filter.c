/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/commands/explain_filter.h"

#include <inttypes.h>

#include "statctl/output/output.h"
#include "statctl/output/titles.h"
#include "statd/plan/claim_guard.h"

#define MAX_SHOWN 8 /* elements of one list; `statctl pools -o json` has all */

static void put_rest(size_t n, struct buf *out)
{
	if (n > MAX_SHOWN)
		buf_printf(out, " and %zu more", n - MAX_SHOWN);
}

static void put_block(const struct ip_block *block, struct buf *out)
{
	buf_puts(out, block->cidr);
	for (size_t i = 0; i < MIN(block->except.n, MAX_SHOWN); i++)
		buf_printf(out, "%s%s", i ? ", " : " (except ", block->except.v[i]);
	put_rest(block->except.n, out);
	buf_puts(out, block->except.n ? ")" : "");
}

static void put_port(const struct packet_port *port, struct buf *out)
{
	buf_puts(out, transport_names[port->protocol.v]);
	if (port->first.set)
		buf_printf(out, " %" PRId64, port->first.v);
	if (port->last.set)
		buf_printf(out, "-%" PRId64, port->last.v);
}

static void put_rule(const struct packet_rule *rule, const char *preposition, struct buf *out)
{
	for (size_t i = 0; i < MIN(rule->ports.n, MAX_SHOWN); i++) {
		buf_puts(out, i ? ", " : "");
		put_port(&rule->ports.v[i], out);
	}
	put_rest(rule->ports.n, out);
	buf_printf(out, "%s %s %s", rule->ports.n ? "" : "everything", preposition,
		rule->peers.n ? "" : "anywhere");
	for (size_t i = 0; i < MIN(rule->peers.n, MAX_SHOWN); i++) {
		buf_puts(out, i ? ", " : "");
		put_block(rule->peers.v[i].block, out);
	}
	put_rest(rule->peers.n, out);
}

static void show_rules(const char *label, const char *preposition, const char *owner,
	const struct packet_rules *rules)
{
	if (rules->v && rules->n == 0)
		output_field(label, TINT_NONE, "%s allows nothing", owner);
	for (size_t i = 0; rules->v && i < rules->n; i++) {
		cleanup_buf struct buf text = BUF_INIT;

		put_rule(&rules->v[i], preposition, &text);
		output_field(i ? "" : label, TINT_NONE, "%s allows %s", owner, text.data);
	}
}

static void show_filter(const char *owner, const struct packet_filter *filter)
{
	show_rules("ingress", "from", owner, &filter->ingress);
	show_rules("egress", "to", owner, &filter->egress);
}

void explain_filter_of_pool(const struct pool_status *pool)
{
	const struct title owner = pool_status_title(pool);

	show_filter(owner.s, &pool->packets);
	if (pool->anti_spoofing.v)
		output_field("sources", TINT_NONE, "%s allows only the device's own addresses",
			owner.s);
	else if (pool->mac_spoof_check.v)
		output_field("sources", TINT_NONE,
			"%s allows only the device's own MAC address", owner.s);
}

static bool is_set(const struct alloc_row *row, const struct pool_status *pool)
{
	const struct row_filter present = row->filter ? *row->filter : (struct row_filter){};
	const int64_t hash = pool ? packet_filter_hash(&pool->packets) : 0;

	if (problem_find(row, PROBLEM_FILTER) ||
		(pool && (pool->anti_spoofing.v || pool->mac_spoof_check.v) &&
			!present.anti_spoofing.v))
		return false;
	if (!pool)
		return present.rules.v || !present.rules.set;
	return present.rules.v ==
	       (hash ? hash : packet_filter_field(&row->config->packets) != NULL);
}

static void explain_guard(const struct alloc_row *row, const struct pool_status *pool)
{
	const char *exemption = guard_exemption(NULL, row);
	const struct manager_type *manager = manager_type_parse(row->manager);
	const bool is_asked = row->filter && row->filter->anti_spoofing.v == GUARDS_ALL;

	if (row->unguarded &&
		(row->config->packets.egress.v || (pool && pool->packets.egress.v)))
		output_field("frames", TINT_BAD, "egress does not bind packet sockets: %s",
			row->unguarded);
	if (is_asked || !manager || manager->kinds == KIND_LINK ||
		(pool && pool->anti_spoofing.v) ||
		(config_is_member(row->config) && !config_is_first_member(row->config)))
		return;
	if (row->is_guarded.v && !row->unguarded)
		output_field("guard", TINT_NONE, "the pod sends only from its own addresses%s",
			row->config->rdma.v ? ", except by RDMA, which bypasses the kernel"
					    : "");
	else if (row->is_guarded.v || exemption)
		output_field("guard", TINT_NONE, "none against spoofing: %s",
			row->is_guarded.v ? row->unguarded : exemption);
	else if (row->is_guarded.set || (pool && pool->anti_spoofing.set))
		output_field(
			"guard", TINT_NONE, "none against spoofing: antiSpoofing is false");
	else if (row->state.v == STATE_ATTACHED)
		output_field("guard", TINT_NONE,
			"none against spoofing: its network's parameters exempt it");
	else
		output_field("guard", TINT_NONE, "will be set before the interface comes up");
}

void explain_filter_of_row(const struct alloc_row *row, const struct pools_result *pools)
{
	const struct pool_status *pool =
		row->logical_pool ? LIST_FIND(&pools->pools, name, row->logical_pool) : NULL;
	const bool had_pool =
		row->config && row->config->learnt && row->config->learnt->pool_filters.v;

	if (!row->config)
		return;
	if (pool)
		explain_filter_of_pool(pool);
	show_filter("the claim", &row->config->packets);
	explain_guard(row, pool);
	if (!row->filter && !packet_filter_field(&row->config->packets) &&
		!(pool && (packet_filter_field(&pool->packets) || pool->anti_spoofing.v ||
				  pool->mac_spoof_check.v)))
		return;
	if (row->state.v != STATE_ATTACHED && !problem_find(row, PROBLEM_FILTER))
		output_field("filter", TINT_NONE, "will be set before the interface comes up");
	else if (!is_set(row, pool))
		output_field("filter", TINT_BAD,
			"is not set; the pod has its earlier filter, if any");
	else if (problem_find(row, PROBLEM_ALTERED))
		output_field("filter", TINT_NONE,
			"was set; the command 'traffic' checks whether the pod still has it");
	else if (!pool && had_pool)
		output_field("filter", TINT_NONE, "is set as it was when %s was removed",
			pool_status_title_by_name(pools, row->logical_pool).s);
	else
		output_field("filter", TINT_GOOD,
			"is set; the command 'traffic' checks that the pod still has it");
}
