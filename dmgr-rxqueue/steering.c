/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A claim has one rule for each address of its pod. The rules follow from the allocation alone, which statd has recorded before
 * the attach: its queue, its parameters, and the addresses. These are from the container runtime. Those of the pod's interface
 * are not believed, because the pod, or another of its claims, can add any.
 */
#include "dmgr-rxqueue/steering.h"

#include <netinet/in.h>

#include "common/netdev/ethtool/ethtool_driver.h"
#include "dmgr-rxqueue/reservations.h"

static struct flow flow_to(const struct manager_device *d, const char *ip)
{
	const struct pod_endpoint *e = config_queue(d->alloc->config)->endpoint;
	const struct learnt *learnt = learnt_of(d->alloc->config);
	struct flow flow = {.address = ip_prefix_from(ip)};
	if (!e)
		return flow;
	flow.port = (uint16_t)(learnt->port.set ? learnt->port.v : port_number(e->port));
	flow.protocol = (learnt->port.set ? learnt->protocol.v : e->protocol.v) == PORT_UDP
				? IPPROTO_UDP
				: IPPROTO_TCP;
	return flow;
}

struct flows steering_flows(const struct manager_device *d)
{
	struct flows flows = {};

	if (config_steers(d->alloc->config))
		for (; flows.n < learnt_of(d->alloc->config)->pod_ips.n; flows.n++)
			flows.v[flows.n] =
				flow_to(d, learnt_of(d->alloc->config)->pod_ips.v[flows.n]);
	return flows;
}

int steering_check(const struct manager_device *d, const char *if_name, struct err *err)
{
	if (!config_steers(d->alloc->config) || rules_are_on(&d->host->nl, if_name, err) > 0)
		return 0;
	return err_wrap(err, "rxQueue.%s",
		config_queue(d->alloc->config)->endpoint ? "podEndpoint" : "allTraffic");
}

/* Further rules for TCP and UDP by address alone would block every podEndpoint on the adapter:
 * all rules for one protocol must match on the same fields (ice_fdir_set_hw_fltr_rule()). */
const char *steering_note(const struct manager_device *d, const char *if_name)
{
	struct ethtool_driver driver;

	if (!config_queue(d->alloc->config)->all_traffic.v)
		return NULL;
	ethtool_driver_read(&d->host->nl, if_name, &driver);
	if (!str_equal(driver.name, "ice"))
		return NULL;
	return "rxQueue.allTraffic: the driver ice does not steer TCP and UDP packets by address alone: use rxQueue.podEndpoint";
}

static bool has_rule(const struct rules *rules, const struct flow *flow, uint32_t queue)
{
	for (size_t i = 0; i < rules->n; i++)
		if (rule_matches(&rules->v[i], flow) && rules->v[i].queue == queue)
			return true;
	return false;
}

bool steering_is_complete(const struct rules *rules, const struct flows *flows, uint32_t queue)
{
	for (size_t i = 0; i < flows->n; i++)
		if (!has_rule(rules, &flows->v[i], queue))
			return false;
	return true;
}

/* Deletes the rules of these flows from the adapter and the list, except those of kept. */
[[nodiscard]] static int delete_rules(struct rules *rules, const struct flows *flows,
	const struct flows *kept, uint32_t queue, struct err *err)
{
	for (size_t i = rules->n; i-- > 0;) {
		if (!rule_steers(&rules->v[i], flows, queue) ||
			rule_steers(&rules->v[i], kept, queue))
			continue;
		if (rules_delete(rules, &rules->v[i], err) < 0)
			return -1;
		rules->v[i] = rules->v[--rules->n];
	}
	return 0;
}

[[nodiscard]] static int add_one(
	struct rules *rules, const struct flow *flow, uint32_t queue, struct err *err)
{
	if (has_rule(rules, flow, queue))
		return 0;
	LIST_FOR_EACH (const struct rule, rule, rules)
		if (rule_matches(rule, flow))
			return err_set(err, ERR_CONFLICT,
				"n-tuple rule %u has this traffic already, for another claim or program: `ethtool -n %s` shows it",
				rule->location, rules->if_name);
	return rules_add(rules, flow, queue, err);
}

int steering_add(const struct manager_device *d, const char *if_name, struct flows *steered,
	struct err *err)
{
	const struct rxqueue_state *s = d->state;
	const uint32_t queue = (uint32_t)s->queue.v;
	const struct flows flows = steering_flows(d);
	cleanup_rules struct rules rules = {};
	struct err ignored;
	size_t n_before;

	if (!config_steers(d->alloc->config))
		return 0;
	if (flows.n == 0)
		return err_set(err, ERR_INVALID,
			"rxQueue: the container runtime reports no address of the pod, so no traffic can be steered: that needs a pod, and containerd 2.1 or another runtime that reports pod addresses through NRI");
	if (rules_read(&d->host->nl, if_name, &rules, err) < 0 ||
		delete_rules(&rules, steered, &flows, queue, err) < 0)
		return err_wrap(err, "RX queue interface %s", if_name);
	*steered = flows;
	if (!steering_is_complete(&rules, &flows, queue) && steering_check(d, if_name, err) < 0)
		return -1;
	n_before = rules.n;
	for (size_t i = 0; i < flows.n; i++) {
		if (add_one(&rules, &flows.v[i], queue, err) == 0)
			continue;
		while (rules.n > n_before)
			(void)rules_delete(&rules, &rules.v[--rules.n], &ignored);
		return err_wrap(err, "steering traffic to %s to RX queue %s/%u",
			learnt_of(d->alloc->config)->pod_ips.v[i], if_name, queue);
	}
	return 0;
}

int steering_remove(struct rxqueue *r, const struct manager_device *d, struct err *err)
{
	static const struct flows none;
	const struct rxqueue_state *s = d->state;
	const struct reservation *own = reservation_of_share(r, d);
	const uint32_t queue = (uint32_t)s->queue.v;
	const struct flows flows = steering_flows(d), *earlier = own ? &own->flows : &none;
	cleanup_rules struct rules rules = {};
	cleanup_link_info struct link_info link = {};

	if (!s->prepared.v || flows.n + earlier->n == 0)
		return 0;
	if (share_find_link(r, d, &link, err) < 0)
		return err->kind == ERR_NOT_FOUND ? 0 : -1;
	if (rules_read(&r->host.nl, link.name, &rules, err) < 0)
		return err_wrap(err, "RX queue interface %s", link.name);
	if (delete_rules(&rules, earlier, &none, queue, err) < 0)
		return -1;
	return delete_rules(&rules, &flows, &none, queue, err);
}
