/* SPDX-License-Identifier: Apache-2.0 */
#include "netnsd/inspect/trace_rule.h"

#include <linux/if_packet.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nf_tables_compat.h>
#include <linux/rtnetlink.h>
#include <net/if_arp.h>
#include <string.h>

#include "netnsd/inspect/trace_iptables.h"

#define REGISTER_BYTES (NFT_REG_SIZE * (NFT_REG_MAX + 1))

struct machine {
	const struct rule_context *c;
	const struct example_packet *packet;
	const struct chain *chain;
	uint8_t value[REGISTER_BYTES], known[REGISTER_BYTES];
	const char *expression; /* that is being evaluated */
	const char *source;     /* the last one that has loaded an unknown value */
	struct rule_result result;
};

/* Returns whether the rule goes on. `data` has the expression's attributes. */
typedef enum truth expression_fn(struct machine *m, const struct nlattr *data);

/* --- registers ---------------------------------------------------------------------------- */

/* The offset of the register that an attribute names; -1 if size bytes do not fit there. */
static int register_at(const struct nlattr *data, int attr, size_t size)
{
	const uint64_t number = attr_number(data, attr);
	const uint64_t at = number < NFT_REG32_00
				    ? number * NFT_REG_SIZE
				    : (number - NFT_REG32_00) * NFT_REG32_SIZE + NFT_REG_SIZE;

	return size <= REGISTER_BYTES && at + size <= REGISTER_BYTES ? (int)at : -1;
}

static enum truth cannot_tell(struct machine *m)
{
	m->result.verdict = VERDICT_UNKNOWN;
	m->result.doubt = m->expression;
	return TRUTH_YES;
}

/* value NULL: it is unknown. known NULL: all its bits are known. The kernel fills the last register with zeros. */
static enum truth store(struct machine *m, const struct nlattr *data, int attr,
	const void *value, const void *known, size_t size)
{
	const size_t padded = (size + NFT_REG32_SIZE - 1) / NFT_REG32_SIZE * NFT_REG32_SIZE;
	const int at = register_at(data, attr, padded);

	if (at < 0)
		return cannot_tell(m);
	memset(m->value + at, 0, padded);
	memset(m->known + at, 0xff, padded);
	if (value)
		memcpy(m->value + at, value, size);
	else
		memset(m->known + at, 0, size);
	if (known)
		memcpy(m->known + at, known, size);
	if (!value || known)
		m->source = m->expression;
	return TRUTH_YES;
}

static enum truth store_unknown(struct machine *m, const struct nlattr *data, int attr)
{
	const int at = register_at(data, attr, 0);

	return store(m, data, attr, NULL, NULL,
		at < 0 ? 0 : MIN((size_t)(REGISTER_BYTES - at), NFT_REG_SIZE));
}

#define STORE(type, attr, value_) store(m, data, attr, &(type){value_}, NULL, sizeof(type))

static bool is_known(const struct machine *m, int at, size_t size)
{
	for (size_t i = 0; i < size; i++)
		if (m->known[(size_t)at + i] != 0xff)
			return false;
	return true;
}

/* --- comparisons -------------------------------------------------------------------------- */

static enum truth compare(
	const struct machine *m, const struct nlattr *data, int reg, uint32_t op, int operand)
{
	const struct nlattr *with = attr_in(attr_in(data, operand), NFTA_DATA_VALUE);
	const size_t size = with ? (size_t)nla_len(with) : 0;
	const int at = register_at(data, reg, size);
	uint8_t least[REGISTER_BYTES], most[REGISTER_BYTES];
	bool differs = false;
	int low, high;

	if (!with || at < 0)
		return TRUTH_MAYBE;
	for (size_t i = 0; i < size; i++) {
		const uint8_t value = m->value[(size_t)at + i],
			      known = m->known[(size_t)at + i];

		least[i] = value & known;
		most[i] = value | (uint8_t)~known;
		differs |= (value ^ ((const uint8_t *)nla_data(with))[i]) & known;
	}
	low = memcmp(least, nla_data(with), size);
	high = memcmp(most, nla_data(with), size);
	if (op == NFT_CMP_EQ || op == NFT_CMP_NEQ)
		return negated(differs                 ? TRUTH_NO
			       : low == 0 && high == 0 ? TRUTH_YES
						       : TRUTH_MAYBE,
			op == NFT_CMP_NEQ);
	if (op == NFT_CMP_LT || op == NFT_CMP_GTE)
		return negated(high < 0   ? TRUTH_YES
			       : low >= 0 ? TRUTH_NO
					  : TRUTH_MAYBE,
			op == NFT_CMP_GTE);
	return negated(low > 0     ? TRUTH_YES
		       : high <= 0 ? TRUTH_NO
				   : TRUTH_MAYBE,
		op == NFT_CMP_LTE);
}

static enum truth run_cmp(struct machine *m, const struct nlattr *data)
{
	return compare(m, data, NFTA_CMP_SREG, attr_number(data, NFTA_CMP_OP), NFTA_CMP_DATA);
}

static enum truth run_range(struct machine *m, const struct nlattr *data)
{
	const enum truth from =
		compare(m, data, NFTA_RANGE_SREG, NFT_CMP_GTE, NFTA_RANGE_FROM_DATA);
	const enum truth to =
		compare(m, data, NFTA_RANGE_SREG, NFT_CMP_LTE, NFTA_RANGE_TO_DATA);

	return negated(MIN(from, to), attr_number(data, NFTA_RANGE_OP) == NFT_RANGE_NEQ);
}

static enum truth run_bitwise(struct machine *m, const struct nlattr *data)
{
	const struct nlattr *mask = attr_in(attr_in(data, NFTA_BITWISE_MASK), NFTA_DATA_VALUE);
	const struct nlattr *xor = attr_in(attr_in(data, NFTA_BITWISE_XOR), NFTA_DATA_VALUE);
	const size_t size = attr_number(data, NFTA_BITWISE_LEN);
	const int at = register_at(data, NFTA_BITWISE_SREG, size);
	uint8_t value[REGISTER_BYTES], known[REGISTER_BYTES];

	m->expression = m->source;
	if (at < 0 || !mask || !xor || (size_t)nla_len(mask) < size ||
		(size_t)nla_len(xor) < size)
		return store_unknown(m, data, NFTA_BITWISE_DREG);
	for (size_t i = 0; i < size; i++) {
		const uint8_t kept = ((const uint8_t *)nla_data(mask))[i];

		value[i] =
			(m->value[(size_t)at + i] & kept) ^ ((const uint8_t *)nla_data(xor))[i];
		known[i] = m->known[(size_t)at + i] | (uint8_t)~kept;
	}
	return store(m, data, NFTA_BITWISE_DREG, value, known, size);
}

/* --- verdicts and sets -------------------------------------------------------------------- */

/* For the value of an immediate or of a map's element. */
static enum truth take_value(
	struct machine *m, const struct nlattr *data, int reg, const struct nlattr *from)
{
	const struct nlattr *verdict = attr_in(from, NFTA_DATA_VERDICT),
			    *value = attr_in(from, NFTA_DATA_VALUE);

	if (value)
		return store(m, data, reg, nla_data(value), NULL, (size_t)nla_len(value));
	if (!verdict)
		return cannot_tell(m);
	m->result.verdict = (int32_t)attr_number(verdict, NFTA_VERDICT_CODE);
	(void)snprintf(m->result.target, sizeof(m->result.target), "%s",
		attr_text(attr_in(verdict, NFTA_VERDICT_CHAIN)));
	return TRUTH_YES;
}

static enum truth run_immediate(struct machine *m, const struct nlattr *data)
{
	return take_value(m, data, NFTA_IMMEDIATE_DREG, attr_in(data, NFTA_IMMEDIATE_DATA));
}

static enum truth run_lookup(struct machine *m, const struct nlattr *data)
{
	const struct tracer *t = m->c->tracer;
	const struct ruleset_set *set = ruleset_set(
		t->ruleset, &m->chain->id, attr_text(attr_in(data, NFTA_LOOKUP_SET)));
	const int at = set ? register_at(data, NFTA_LOOKUP_SREG, set->key_size) : -1;
	cleanup_buf struct buf value = BUF_INIT;
	enum truth has;

	if (at < 0)
		return cannot_tell(m);
	has = t->look_up(
		t->ctx, set, is_known(m, at, set->key_size) ? m->value + at : NULL, &value);
	if (has == TRUTH_NO && t->may_be_filled[set - t->ruleset->sets.v])
		has = TRUTH_MAYBE;
	if (!attr_in(data, NFTA_LOOKUP_DREG) || has == TRUTH_NO)
		return negated(has, attr_number(data, NFTA_LOOKUP_FLAGS) & NFT_LOOKUP_F_INV);
	return take_value(m, data, NFTA_LOOKUP_DREG, (const void *)value.data);
}

/* An element with a limit of its own decides whether the rule goes on. */
static enum truth run_dynset(struct machine *m, const struct nlattr *data)
{
	const struct tracer *t = m->c->tracer;
	const struct ruleset_set *set = ruleset_set(
		t->ruleset, &m->chain->id, attr_text(attr_in(data, NFTA_DYNSET_SET_NAME)));

	if (set && attr_number(data, NFTA_DYNSET_OP) != NFT_DYNSET_OP_DELETE)
		t->may_be_filled[set - t->ruleset->sets.v] = true;
	if (!attr_in(data, NFTA_DYNSET_EXPR) && !attr_in(data, NFTA_DYNSET_EXPRESSIONS))
		return negated(
			TRUTH_YES, attr_number(data, NFTA_DYNSET_FLAGS) & NFT_DYNSET_F_INV);
	m->source = m->expression;
	return TRUTH_MAYBE;
}

static enum truth run_reject(struct machine *m, const struct nlattr *data UNUSED)
{
	m->result.verdict = NF_DROP;
	return TRUTH_YES;
}

/* One connection stays below every limit. */
static enum truth run_limit(struct machine *m UNUSED, const struct nlattr *data)
{
	return negated(TRUTH_YES, attr_number(data, NFTA_LIMIT_FLAGS) & NFT_LIMIT_F_INV);
}

static enum truth run_maybe(struct machine *m, const struct nlattr *data UNUSED)
{
	m->source = m->expression;
	return TRUTH_MAYBE;
}

static enum truth run_objref(struct machine *m, const struct nlattr *data)
{
	if (attr_number(data, NFTA_OBJREF_IMM_TYPE) != NFT_OBJECT_COUNTER)
		return run_maybe(m, data);
	m->result.counter = attr_text(attr_in(data, NFTA_OBJREF_IMM_NAME));
	return TRUTH_YES;
}

static enum truth run_nothing(struct machine *m UNUSED, const struct nlattr *data UNUSED)
{
	return TRUTH_YES;
}

/* --- the packet --------------------------------------------------------------------------- */

static enum truth run_payload(struct machine *m, const struct nlattr *data)
{
	const struct example_packet *p = m->packet;
	const uint32_t base = attr_number(data, NFTA_PAYLOAD_BASE);
	const uint64_t header = base == NFT_PAYLOAD_LL_HEADER        ? 0
				: base == NFT_PAYLOAD_NETWORK_HEADER ? ETH_HLEN
								     : p->transport;
	const uint64_t at = header + attr_number(data, NFTA_PAYLOAD_OFFSET),
		       size = attr_number(data, NFTA_PAYLOAD_LEN);

	if (!attr_in(data, NFTA_PAYLOAD_DREG))
		return cannot_tell(m);
	if (base == NFT_PAYLOAD_LL_HEADER ? !m->c->has_link_header : header == 0)
		return TRUTH_NO;
	if (base > NFT_PAYLOAD_TRANSPORT_HEADER || at + size > sizeof(p->bytes))
		return store(m, data, NFTA_PAYLOAD_DREG, NULL, NULL, size);
	/* a connection without a port is none of a DHCP server, whose ports netclaim's guard drops */
	if (m->chain->id.family == NFPROTO_NETDEV &&
		str_has_prefix(m->chain->id.table, "netclaim-") && p->transport &&
		at >= p->transport && at + size <= p->transport + 4u)
		return store(m, data, NFTA_PAYLOAD_DREG, p->bytes + at, NULL, size);
	return store(m, data, NFTA_PAYLOAD_DREG, p->bytes + at, p->known + at, size);
}

/* The mark of the packet and of its connection is 0. Another value may change the route, so it ends the trace.
 * netclaim removes its own marks in the next chain, and the routes of the connection allow for them. */
static enum truth set_mark(struct machine *m, const struct nlattr *data, int reg)
{
	static const uint8_t none[sizeof(uint32_t)];
	const int at = register_at(data, reg, sizeof(none));

	if (str_equal(m->chain->id.table, "netclaim"))
		return TRUTH_YES;
	m->expression = "mark";
	return at >= 0 && is_known(m, at, sizeof(none)) &&
			       memcmp(m->value + at, none, sizeof(none)) == 0
		       ? TRUTH_YES
		       : cannot_tell(m);
}

static enum truth load_link(struct machine *m, const struct nlattr *data, uint32_t key)
{
	const bool is_incoming =
		key == NFT_META_IIF || key == NFT_META_IIFNAME || key == NFT_META_IIFTYPE;
	const bool has_link = is_incoming == m->packet->is_inbound;
	char name[IFNAMSIZ] = {};

	if (has_link && (m->c->is_link_unknown ||
				(!m->packet->is_ethernet &&
					(key == NFT_META_IIFTYPE || key == NFT_META_OIFTYPE))))
		return store_unknown(m, data, NFTA_META_DREG);
	if (key == NFT_META_IIF || key == NFT_META_OIF)
		return STORE(uint32_t, NFTA_META_DREG, has_link ? m->packet->ifindex : 0);
	if (key == NFT_META_IIFTYPE || key == NFT_META_OIFTYPE)
		return has_link ? STORE(uint16_t, NFTA_META_DREG, ARPHRD_ETHER) : TRUTH_NO;
	(void)snprintf(name, sizeof(name), "%s", has_link ? m->packet->link : "");
	return store(m, data, NFTA_META_DREG, name, NULL, sizeof(name));
}

static enum truth run_meta(struct machine *m, const struct nlattr *data)
{
	const struct example_packet *p = m->packet;
	const uint32_t key = attr_number(data, NFTA_META_KEY);

	if (!attr_in(data, NFTA_META_DREG))
		return key == NFT_META_MARK ? set_mark(m, data, NFTA_META_SREG) : TRUTH_YES;
	switch (key) {
	case NFT_META_PROTOCOL:
		return store(m, data, NFTA_META_DREG, p->bytes + ETH_HLEN - 2, NULL, 2);
	case NFT_META_NFPROTO:
		return STORE(uint8_t, NFTA_META_DREG,
			m->chain->id.family == NFPROTO_NETDEV ? NFPROTO_NETDEV : p->family);
	case NFT_META_L4PROTO:
		return p->transport ? STORE(uint8_t, NFTA_META_DREG, p->protocol) : TRUTH_NO;
	case NFT_META_MARK:
	case NFT_META_SECMARK: return STORE(uint32_t, NFTA_META_DREG, 0);
	case NFT_META_RTCLASSID:
		if (m->chain->id.family != NFPROTO_NETDEV)
			return store_unknown(m, data, NFTA_META_DREG);
		return p->transport && !p->is_inbound ? STORE(uint32_t, NFTA_META_DREG, 0)
						      : TRUTH_NO;
	case NFT_META_PKTTYPE:
		return p->is_to_group ? store_unknown(m, data, NFTA_META_DREG)
				      : STORE(uint8_t, NFTA_META_DREG, PACKET_HOST);
	case NFT_META_IIF:
	case NFT_META_OIF:
	case NFT_META_IIFNAME:
	case NFT_META_OIFNAME:
	case NFT_META_IIFTYPE:
	case NFT_META_OIFTYPE: return load_link(m, data, key);
	default: return store_unknown(m, data, NFTA_META_DREG);
	}
}

static enum truth run_ct(struct machine *m, const struct nlattr *data)
{
	static const uint32_t states[] = {[STATE_NEW] = NF_CT_STATE_BIT(IP_CT_NEW),
		[STATE_ESTABLISHED] = NF_CT_STATE_BIT(IP_CT_ESTABLISHED),
		[STATE_UNTRACKED] = NF_CT_STATE_UNTRACKED_BIT};
	static const uint32_t none = 0, nat_bits = IPS_NAT_MASK | IPS_EXPECTED;
	const uint32_t key = attr_number(data, NFTA_CT_KEY);

	if (!attr_in(data, NFTA_CT_DREG))
		return key == NFT_CT_MARK ? set_mark(m, data, NFTA_CT_SREG) : TRUTH_YES;
	if (!m->c->is_tracked)
		return store_unknown(m, data, NFTA_CT_DREG);
	if (key == NFT_CT_STATE)
		return STORE(uint32_t, NFTA_CT_DREG, states[m->packet->state]);
	if (m->packet->state == STATE_UNTRACKED)
		return TRUTH_NO;
	switch (key) {
	case NFT_CT_DIRECTION: return STORE(uint8_t, NFTA_CT_DREG, m->packet->is_answer);
	case NFT_CT_MARK: return STORE(uint32_t, NFTA_CT_DREG, 0);
	case NFT_CT_STATUS: return store(m, data, NFTA_CT_DREG, &none, &nat_bits, sizeof(none));
	default: return store_unknown(m, data, NFTA_CT_DREG);
	}
}

static enum truth run_fib(struct machine *m, const struct nlattr *data)
{
	const uint32_t flags = attr_number(data, NFTA_FIB_FLAGS);
	const bool is_own = m->packet->is_inbound == ((flags & NFTA_FIB_F_DADDR) != 0);

	if (attr_number(data, NFTA_FIB_RESULT) != NFT_FIB_RESULT_ADDRTYPE ||
		flags & NFTA_FIB_F_OIF || m->packet->is_to_group)
		return store_unknown(m, data, NFTA_FIB_DREG);
	return STORE(uint32_t, NFTA_FIB_DREG, is_own ? RTN_LOCAL : RTN_UNICAST);
}

/* --- iptables ----------------------------------------------------------------------------- */

static enum truth run_match(struct machine *m, const struct nlattr *data)
{
	const enum truth truth = iptables_match(m->packet, m->c->is_tracked, data);

	if (truth == TRUTH_MAYBE)
		m->source = attr_text(attr_in(data, NFTA_MATCH_NAME));
	return truth;
}

static enum truth run_target(struct machine *m, const struct nlattr *data)
{
	static const char *const harmless[] = {"LOG", "NFLOG", "TCPMSS", "TRACE", "CHECKSUM"};

	m->expression = attr_text(attr_in(data, NFTA_TARGET_NAME));
	if (str_equal(m->expression, "REJECT"))
		return run_reject(m, data);
	return str_is_one_of(m->expression, harmless, ARRAY_SIZE(harmless)) ? TRUTH_YES
									    : cannot_tell(m);
}

/* --- a rule ------------------------------------------------------------------------------- */

static const struct {
	const char *name;
	expression_fn *
		run; /* NULL: it loads a value that is unknown here, or sets one that decides nothing */
	int register_attr;
} expressions[] = {
	{"cmp", .run = run_cmp},
	{"range", .run = run_range},
	{"payload", .run = run_payload},
	{"meta", .run = run_meta},
	{"immediate", .run = run_immediate},
	{"bitwise", .run = run_bitwise},
	{"lookup", .run = run_lookup},
	{"ct", .run = run_ct},
	{"fib", .run = run_fib},
	{"dynset", .run = run_dynset},
	{"reject", .run = run_reject},
	{"limit", .run = run_limit},
	{"objref", .run = run_objref},
	{"match", .run = run_match},
	{"target", .run = run_target},
	{"counter", .run = run_nothing},
	{"log", .run = run_nothing},
	{"last", .run = run_nothing},
	{"quota", .run = run_maybe},
	{"connlimit", .run = run_maybe},
	{"socket", NULL, NFTA_SOCKET_DREG},
	{"rt", NULL, NFTA_RT_DREG},
	{"exthdr", NULL, NFTA_EXTHDR_DREG},
	{"byteorder", NULL, NFTA_BYTEORDER_DREG},
	{"numgen", NULL, NFTA_NG_DREG},
	{"hash", NULL, NFTA_HASH_DREG},
};

static enum truth run_expression(struct machine *m, const struct nlattr *expression)
{
	const struct nlattr *data = attr_in(expression, NFTA_EXPR_DATA);

	m->expression = attr_text(attr_in(expression, NFTA_EXPR_NAME));
	for (size_t i = 0; i < ARRAY_SIZE(expressions); i++) {
		if (strcmp(expressions[i].name, m->expression) != 0)
			continue;
		if (expressions[i].run)
			return expressions[i].run(m, data);
		return attr_in(data, expressions[i].register_attr)
			       ? store_unknown(m, data, expressions[i].register_attr)
			       : TRUTH_YES;
	}
	return cannot_tell(m);
}

struct rule_result trace_rule(
	const struct rule_context *context, const struct chain *chain, const struct rule *rule)
{
	struct machine m = {context, context->packet, chain, .source = "lookup",
		.result = {.matches = TRUTH_YES, .verdict = NFT_CONTINUE}};

	ATTR_FOR_EACH(expression, rule->expressions)
	{
		const enum truth goes_on = run_expression(&m, expression);

		if (goes_on == TRUTH_MAYBE && m.result.matches == TRUTH_YES)
			m.result.doubt = m.source;
		m.result.matches = MIN(m.result.matches, goes_on);
		if (goes_on == TRUTH_NO || m.result.verdict != NFT_CONTINUE)
			break;
	}
	return m.result;
}
