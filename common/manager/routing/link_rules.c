/* SPDX-License-Identifier: Apache-2.0 */
#include "common/manager/routing/link_rules.h"

#include <linux/rtnetlink.h>
#include <sys/socket.h>

#include "common/record/check.h"

static bool is_planned_table(uint32_t table)
{
	return table == CLUSTER_TABLE || table == SERVICES_TABLE || table >= ANSWER_TABLES;
}

/* The other planned rules lead to the main table, or to that of sourceRouting. */
bool rule_is_planned(const struct link_rule *rule)
{
	const bool is_last = rule->priority == PRIORITY_OWN;

	return rule->proto == CLUSTER_PROTO &&
	       (is_planned_table(rule->table) || rule->suppressed_group ||
		       (is_last && (rule->table == RT_TABLE_MAIN || *rule->outgoing)));
}

bool route_is_planned(const struct link_route *route)
{
	return route->proto == CLUSTER_PROTO && (is_planned_table(route->table) || route->metric == CLUSTER_METRIC);
}

bool rule_has_table_of_link(const struct link_rule *rule)
{
	return rule->proto == SOURCE_PROTO || (rule_is_planned(rule) && rule->table >= ANSWER_TABLES);
}

bool link_has_lost_its_table(struct nl *pod, int ifindex)
{
	uint32_t checked = 0;
	bool is_empty = false;
	struct err err;

	for (int v6 = 0; v6 <= 1; v6++) {
		cleanup_rule_list struct rule_list rules = {};

		if (nl_rule_find(pod, v6 ? AF_INET6 : AF_INET, rule_has_table_of_link, &rules, &err) < 0)
			return false;
		LIST_FOR_EACH (const struct link_rule, rule, &rules) {
			const uint32_t first = rule->proto == SOURCE_PROTO ? SOURCE_TABLES : ANSWER_TABLES;

			if (rule->table == checked || (ifindex && rule->table != first + (uint32_t)ifindex))
				continue;
			checked = rule->table;
			if (nl_route_table_is_empty(pod, checked, &is_empty, &err) == 0 && is_empty)
				return true;
		}
	}
	return false;
}

/* One without a subnet is for IPv4, as with ip-rule(8). */
static void rule_of(const struct rule_option *r, const char *if_name, struct link_rule *ret)
{
	*ret = (struct link_rule){
		.family = rec_ip_is_v6(r->destination ? r->destination : r->source) ? AF_INET6 : AF_INET,
		.source = *rec_ip_prefix(r->source),
		.destination = *rec_ip_prefix(r->destination),
		.priority = (uint32_t)r->priority.v,
		.mark = (uint32_t)r->mark.v,
		.mask = r->mask.set ? (uint32_t)r->mask.v : r->mark.set ? UINT32_MAX : 0,
		.table = r->table.v ? (uint32_t)r->table.v : RT_TABLE_MAIN,
		.proto = LINK_PROTO,
	};
	if (!ret->mask)
		ret->mark = 0; /* it matches any */
	if (r->incoming.v)
		(void)snprintf(ret->incoming, sizeof(ret->incoming), "%s", if_name);
}

/* The rule of the pod that was added for want, which may have no priority. */
static const struct link_rule *find(const struct rule_list *list, const struct link_rule *want)
{
	struct link_rule same = *want;

	LIST_FOR_EACH (const struct link_rule, rule, list) {
		same.priority = want->priority ? want->priority : rule->priority;
		if (link_rule_equal(rule, &same))
			return rule;
	}
	return NULL;
}

int link_rules_list_missing(struct nl *pod, const struct device_config *config, const char *if_name, struct rule_list *to,
	struct err *err)
{
	LIST_FOR_EACH (const struct rule_option, option, &config->rules) {
		cleanup_rule_list struct rule_list there = {};
		struct link_rule want;

		rule_of(option, if_name, &want);
		if (nl_rule_list(pod, want.family, LINK_PROTO, &there, err) < 0)
			return -1;
		if (!find(&there, &want))
			LIST_ADD(to, want);
	}
	return 0;
}

int link_rule_add(struct nl *pod, struct link_rule *want, struct err *err)
{
	cleanup_rule_list struct rule_list there = {};

	if (nl_rule_list(pod, want->family, 0, &there, err) < 0)
		return -1;
	if (find(&there, want))
		return 0;
	if (!want->priority)
		want->priority = PRIORITY_OWN;
	return nl_rule_append(pod, want, err);
}

int link_rules_add(struct nl *pod, const struct device_config *config, const char *if_name, struct err *err)
{
	for (size_t i = 0; i < config->rules.n; i++) {
		struct link_rule want;

		rule_of(&config->rules.v[i], if_name, &want);
		if (link_rule_add(pod, &want, err) < 0)
			return err_wrap_setting(err, "rules[%zu]", i);
	}
	return 0;
}

/* Returns 1 if the pod had the rule. The kernel deletes the first rule of a priority that has the given selectors, even if it
 * has more. Such a rule of another link is added again, and is then out of the way. */
[[nodiscard]] static int remove_first(struct nl *pod, const struct link_rule *want, struct err *err)
{
	cleanup_rule_list struct rule_list before = {}, after = {};
	const struct link_rule *found;

	if (nl_rule_list(pod, want->family, LINK_PROTO, &before, err) < 0)
		return -1;
	found = find(&before, want);
	if (!found)
		return 0;
	if ((nl_rule_del(pod, found, err) < 0 && err->kind != ERR_NOT_FOUND) ||
		nl_rule_list(pod, want->family, LINK_PROTO, &after, err) < 0)
		return -1;
	for (const struct link_rule *other = before.v; other < found; other++)
		if (!rule_list_has(&after, other) && nl_rule_append(pod, other, err) < 0)
			return -1;
	return 1;
}

int link_rules_remove(struct nl *pod, const struct rule_option *rules, size_t n, const char *if_name, struct err *err)
{
	for (size_t i = 0; i < n; i++) {
		struct link_rule want;
		int rc = 1;

		rule_of(&rules[i], if_name, &want);
		for (int round = 0; rc > 0 && round < MAX_LINK_RULES; round++)
			rc = remove_first(pod, &want, err);
		if (rc < 0)
			return err_wrap(err, "rules[%zu]", i);
	}
	return 0;
}
