/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A chain has a set of possible outcomes. A rule that only may match adds its outcomes to the set, and the chain goes on. A
 * statement whose effect is not modelled, such as NAT or a mark, makes every outcome possible, also in later chains.
 */
#include "netnsd/inspect/trace.h"

#include <linux/netfilter_arp.h>
#include <string.h>

#include "netnsd/inspect/trace_rule.h"

#define MAX_DEPTH 16     /* of jumps: NFT_JUMP_STACK_SIZE, include/net/netfilter/nf_tables.h */
#define MAX_STEPS 500000 /* rules for one packet: a chain may be entered many times */

enum { ACCEPTS = 1, DROPS = 2, RETURNS = 4, CONTINUES = 8 };

struct trace {
	struct rule_context context;
	struct trace_result drop, doubt;
	bool is_altered; /* a statement may have changed the packet */
	unsigned steps;
};

/* --- one base chain ----------------------------------------------------------------------- */

static unsigned run_chain(struct trace *t, const struct chain *chain, unsigned depth);

static unsigned give_up(
	struct trace *t, const struct chain *chain, const struct rule *rule, const char *why)
{
	if (!t->doubt.chain)
		t->doubt = (struct trace_result){FATE_UNCERTAIN, chain, rule, .doubt = why};
	t->is_altered = true;
	return ACCEPTS | DROPS;
}

/* NOLINTNEXTLINE(misc-no-recursion): MAX_DEPTH */
static unsigned follow_verdict(struct trace *t, const struct chain *chain,
	const struct rule *rule, const struct rule_result *r, unsigned depth)
{
	const struct chain *target;
	unsigned outcomes;

	switch (r->verdict) {
	case NFT_CONTINUE:
	case NFT_BREAK: return CONTINUES;
	case NFT_RETURN: return RETURNS;
	case NF_ACCEPT: return ACCEPTS;
	case NF_DROP:
		t->drop =
			(struct trace_result){FATE_DROPPED, chain, rule, .counter = r->counter};
		return DROPS;
	case NFT_JUMP:
	case NFT_GOTO: break;
	default: return give_up(t, chain, rule, r->doubt);
	}
	target = ruleset_chain(t->context.tracer->ruleset, &chain->id, r->target);
	if (!target || depth == MAX_DEPTH)
		return give_up(t, chain, rule, "jump");
	outcomes = run_chain(t, target, depth + 1);
	return r->verdict == NFT_JUMP && outcomes & RETURNS
		       ? (outcomes & ~(unsigned)RETURNS) | CONTINUES
		       : outcomes;
}

/* NOLINTNEXTLINE(misc-no-recursion): MAX_DEPTH */
static unsigned run_chain(struct trace *t, const struct chain *chain, unsigned depth)
{
	unsigned all = 0;

	LIST_FOR_EACH (const struct rule, rule, &chain->rules) {
		struct rule_result r;
		unsigned outcomes;

		if (++t->steps > MAX_STEPS)
			return give_up(t, chain, rule, "jump");
		r = trace_rule(&t->context, chain, rule);
		if (r.matches == TRUTH_NO)
			continue;
		outcomes = follow_verdict(t, chain, rule, &r, depth);
		if (r.matches == TRUTH_MAYBE && outcomes != CONTINUES && !t->doubt.chain)
			t->doubt = (struct trace_result){
				FATE_UNCERTAIN, chain, rule, .doubt = r.doubt};
		all |= outcomes & ~(unsigned)CONTINUES;
		if (t->is_altered || (r.matches == TRUTH_YES && !(outcomes & CONTINUES)))
			return all;
	}
	return all | RETURNS;
}

static struct trace_result run_base_chain(struct trace *t, const struct chain *chain)
{
	unsigned outcomes;

	t->drop = t->doubt = (struct trace_result){};
	outcomes = run_chain(t, chain, 0);
	if (outcomes & RETURNS && chain->drops_by_default)
		t->drop = (struct trace_result){FATE_DROPPED, .chain = chain};
	if (outcomes & RETURNS)
		outcomes |= chain->drops_by_default ? DROPS : ACCEPTS;
	if (!(outcomes & DROPS))
		return (struct trace_result){.fate = FATE_PASSES};
	return outcomes & ACCEPTS ? t->doubt : t->drop;
}

/* --- hooks -------------------------------------------------------------------------------- */

/* The places at which a packet meets base chains, in its order. */
enum station {
	AT_INGRESS,
	AT_PREROUTING,
	AT_INPUT,
	AT_OUTPUT,
	AT_POSTROUTING,
	AT_EGRESS,
	AT_NONE
};

/* A name from Linux 6.16 on may be a prefix, which has an attribute of its own. */
static bool is_hooked_on(const struct chain *chain, const char *link)
{
	ATTR_FOR_EACH(device, attr_in(chain->hook, NFTA_HOOK_DEVS))
	if (nla_type(device) == NFTA_DEVICE_NAME ? str_equal(attr_text(device), link)
						 : str_has_prefix(link, attr_text(device)))
		return true;
	return str_equal(attr_text(attr_in(chain->hook, NFTA_HOOK_DEV)), link);
}

static enum station station_of(const struct chain *chain, const struct example_packet *p)
{
	static const enum station of_ip[] = {[NF_INET_PRE_ROUTING] = AT_PREROUTING,
		[NF_INET_LOCAL_IN] = AT_INPUT,
		[NF_INET_FORWARD] = AT_NONE,
		[NF_INET_LOCAL_OUT] = AT_OUTPUT,
		[NF_INET_POST_ROUTING] = AT_POSTROUTING,
		[NF_INET_INGRESS] = AT_INGRESS};
	const uint32_t hook = attr_number(chain->hook, NFTA_HOOK_HOOKNUM);
	const uint8_t family = chain->id.family;

	if (!chain->hook || (chain->is_nat && p->state != STATE_NEW))
		return AT_NONE;
	if (family == NFPROTO_NETDEV)
		return !is_hooked_on(chain, p->link) ? AT_NONE
		       : hook == NF_NETDEV_INGRESS   ? AT_INGRESS
						     : AT_EGRESS;
	if (p->family == NFPROTO_ARP)
		return family != NFPROTO_ARP || hook > NF_ARP_OUT ? AT_NONE
		       : hook == NF_ARP_IN                        ? AT_INPUT
								  : AT_OUTPUT;
	if ((family != p->family && family != NFPROTO_INET) || hook >= ARRAY_SIZE(of_ip) ||
		(hook == NF_INET_INGRESS && !is_hooked_on(chain, p->link)))
		return AT_NONE;
	return of_ip[hook];
}

struct hooked {
	const struct chain *chain;
	enum station station;
	int32_t priority;
};

static int compare_hooked(const void *a, const void *b)
{
	const struct hooked *x = a, *y = b;

	if (x->station != y->station)
		return x->station < y->station ? -1 : 1;
	return (x->priority > y->priority) - (x->priority < y->priority);
}

/* `to` has room for all chains. Returns the number of those that see the packet. */
static size_t list_hooked(
	const struct ruleset *r, const struct example_packet *p, struct hooked *to)
{
	size_t n = 0;

	LIST_FOR_EACH (const struct chain, chain, &r->chains) {
		const enum station station = station_of(chain, p);
		const struct ruleset_table *table =
			station == AT_NONE ? NULL : ruleset_table(r, &chain->id);

		if (table && !table->is_dormant && p->is_inbound == (station <= AT_INPUT))
			to[n++] = (struct hooked){chain, station,
				(int32_t)attr_number(chain->hook, NFTA_HOOK_PRIORITY)};
	}
	qsort(to, n, sizeof(*to), compare_hooked);
	return n;
}

struct trace_result trace_packet(
	const struct tracer *tracer, const struct example_packet *packet)
{
	cleanup_free struct hooked *hooked =
		xcalloc(tracer->ruleset->chains.n + 1, sizeof(*hooked));
	const size_t n = list_hooked(tracer->ruleset, packet, hooked);
	struct trace t = {.context = {.tracer = tracer, .packet = packet}};
	struct trace_result all = {.fate = FATE_PASSES};

	for (size_t i = 0; i < n && all.fate != FATE_DROPPED && !t.is_altered; i++) {
		const enum station station = hooked[i].station;
		const bool is_on_link = station == AT_INGRESS || station == AT_EGRESS;
		struct trace_result result;

		t.context.has_link_header = packet->is_inbound || station == AT_EGRESS;
		t.context.is_link_unknown = packet->may_be_rerouted && station == AT_OUTPUT;
		t.context.is_tracked =
			!is_on_link && (station == AT_INPUT || station == AT_POSTROUTING ||
					       hooked[i].priority > CONNTRACK_PRIORITY);
		result = run_base_chain(&t, hooked[i].chain);
		if (result.fate > all.fate)
			all = result;
	}
	return all;
}
