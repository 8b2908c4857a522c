/* SPDX-License-Identifier: Apache-2.0 */
#include "netnsd/inspect/ruleset_compare.h"

#include <inttypes.h>
#include <string.h>

#include "netnsd/tables/tables.h"

/* The kernel leaves out some numbers that are 0, and ends each text with a NUL, which libnftnl does not always do. */
static bool has_value(const struct nlattr *present, const struct nlattr *wanted)
{
	const size_t size = (size_t)nla_len(wanted);

	if (!present)
		return size == sizeof(uint32_t) && nla_get_u32(wanted) == 0;
	return (nla_len(present) == nla_len(wanted) ||
		       (nla_len(present) == nla_len(wanted) + 1 &&
			       strlen(attr_text(present)) == size)) &&
	       memcmp(nla_data(present), nla_data(wanted), size) == 0;
}

/* The kernel lists an expression with the attributes that it was given, and with the defaults of others. */
/* NOLINTNEXTLINE(misc-no-recursion): netnsd has built the wanted attributes, which decide the depth */
static bool has_attributes(const struct nlattr *present, const struct nlattr *wanted)
{
	ATTR_FOR_EACH(attr, wanted)
	if (!(attr->nla_type & NLA_F_NESTED ? has_attributes : has_value)(
		    attr_in(present, nla_type(attr)), attr))
		return false;
	return true;
}

/* The burst of a limit depends on the MTU that the link had. */
static bool is_same_rule(const struct rule *present, const struct rule *wanted)
{
	const struct nlattr *other = NULL;

	ATTR_FOR_EACH(expression, wanted->expressions)
	{
		const char *name = attr_text(attr_in(expression, NFTA_EXPR_NAME));

		other = attr_next(present->expressions, other);
		if (!other || !str_equal(name, attr_text(attr_in(other, NFTA_EXPR_NAME))) ||
			(!str_equal(name, "limit") && !has_attributes(other, expression)))
			return false;
	}
	return !attr_next(present->expressions, other);
}

static bool has_same_hook(const struct chain *a, const struct chain *b)
{
	return !a->hook == !b->hook && a->drops_by_default == b->drops_by_default &&
	       attr_number(a->hook, NFTA_HOOK_HOOKNUM) ==
		       attr_number(b->hook, NFTA_HOOK_HOOKNUM) &&
	       attr_number(a->hook, NFTA_HOOK_PRIORITY) ==
		       attr_number(b->hook, NFTA_HOOK_PRIORITY);
}

/* present may be NULL. */
static void compare_chain(
	const struct chain *present, const struct chain *wanted, struct differences *to)
{
	cleanup_free char *name = xasprintf("the chain %s of netclaim's nftables table '%s %s'",
		wanted->id.name, ruleset_family_name(wanted->id.family), wanted->id.table);

	if (!present) {
		difference_add(to, PART_NFTABLES, "the pod lacks %s", name);
		return;
	}
	if (!has_same_hook(present, wanted))
		difference_add(
			to, PART_NFTABLES, "%s has another hook, priority or policy", name);
	if (present->rules.n != wanted->rules.n) {
		difference_add(to, PART_NFTABLES, "%s has %zu rules instead of %zu", name,
			present->rules.n, wanted->rules.n);
		return;
	}
	for (size_t i = 0; i < wanted->rules.n; i++)
		if (!is_same_rule(&present->rules.v[i], &wanted->rules.v[i])) {
			difference_add(to, PART_NFTABLES,
				"%s has a changed rule, with the handle %" PRIu64, name,
				present->rules.v[i].handle);
			return;
		}
}

static const char *purpose_of(const char *table)
{
	if (str_equal(table, ANSWER_TABLE))
		return "gives UDP answers the right source, and keeps answers out of a VPN's tunnel";
	return str_equal(table, FENCE_TABLE) ? "keeps the pod from being a router"
					     : "filters the interface's packets";
}

bool ruleset_expect_table(
	const struct ruleset *present, const struct object_name *table, struct differences *to)
{
	const struct ruleset_table *found = ruleset_table(present, table);

	if (!found || found->is_dormant)
		difference_add(to, PART_NFTABLES,
			"the pod %s netclaim's nftables table '%s %s', which %s",
			found ? "has switched off" : "lacks",
			ruleset_family_name(table->family), table->table,
			purpose_of(table->table));
	return found && !found->is_dormant;
}

void ruleset_compare(
	const struct ruleset *present, const struct ruleset *wanted, struct differences *to)
{
	LIST_FOR_EACH (const struct ruleset_table, table, &wanted->tables) {
		if (!ruleset_expect_table(present, &table->id, to))
			continue;
		LIST_FOR_EACH (const struct chain, chain, &wanted->chains)
			if (ruleset_table(wanted, &chain->id) == table)
				compare_chain(
					ruleset_chain(present, &chain->id, chain->id.name),
					chain, to);
	}
}
