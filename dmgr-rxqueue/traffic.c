/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-rxqueue/traffic.h"

#include "common/base/util.h"
#include "dmgr-rxqueue/rss.h"

struct rss_context {
	uint32_t id;
	struct queue_set entries;
};

static const struct rss_context *find_context(const struct traffic *t, uint32_t id)
{
	for (size_t i = 0; i < t->n_contexts; i++)
		if (t->contexts[i].id == id)
			return &t->contexts[i];
	return NULL;
}

[[nodiscard]] static int add_context(struct traffic *t, uint32_t id, struct err *err)
{
	struct rss_context context = {.id = id};
	const int rc = rss_named(t->rules.nl, t->rules.if_name, id, &context.entries, err);

	if (rc < 0)
		return err_wrap(err, "RSS context %u", id);
	t->has_tables &= rc > 0;
	t->contexts = xrealloc(t->contexts, t->n_contexts + 1, sizeof(context));
	t->contexts[t->n_contexts++] = context;
	return 0;
}

int traffic_read(struct nl *nl, const char *if_name, struct traffic *ret, struct err *err)
{
	const int rc = rss_named(nl, if_name, 0, &ret->by_rss, err);

	ret->has_tables = rc > 0;
	if (rc < 0 || rules_read(nl, if_name, &ret->rules, err) < 0)
		return -1;
	LIST_FOR_EACH (const struct rule, rule, &ret->rules)
		if (rule->spreads && !find_context(ret, rule->context) &&
			add_context(ret, rule->context, err) < 0)
			return -1;
	return 0;
}

[[nodiscard]] static int check_rule(
	const struct traffic *t, const struct rule *rule, unsigned queue, struct err *err)
{
	const char *name = t->rules.if_name;

	if (!rule->spreads && rule->queue == queue)
		return err_set(err, ERR_BUSY,
			"n-tuple rule %u, which no claim has, sends it traffic: if that is a leftover, `ethtool -N %s delete %u`",
			rule->location, name, rule->location);
	if (rule->spreads && rule->queue <= queue &&
		queue_set_has(&find_context(t, rule->context)->entries, queue - rule->queue))
		return err_set(err, ERR_BUSY,
			"n-tuple rule %u sends it traffic by RSS context %u (`ethtool -x %s context %u`)",
			rule->location, rule->context, name, rule->context);
	return 0;
}

int traffic_check(
	const struct traffic *t, unsigned queue, const struct flows *own, struct err *err)
{
	if (queue_set_has(&t->by_rss, queue))
		return err_set(err, ERR_BUSY,
			"the RSS table sends it the node's traffic (`ethtool -x %s`)",
			t->rules.if_name);
	LIST_FOR_EACH (const struct rule, rule, &t->rules)
		if (!(own && rule_steers(rule, own, queue)) &&
			check_rule(t, rule, queue, err) < 0)
			return -1;
	return 0;
}

void traffic_fini(struct traffic *t)
{
	rules_fini(&t->rules);
	free(t->contexts);
}
