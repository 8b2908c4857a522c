/* SPDX-License-Identifier: Apache-2.0 */
#include "netnsd/inspect/trace_iptables.h"

#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nf_tables_compat.h>
#include <linux/netfilter/xt_conntrack.h>
#include <linux/netfilter/xt_multiport.h>
#include <linux/netfilter/xt_tcpudp.h>
#include <string.h>

#define TCP_FLAGS 13 /* offset in the header */

enum end { SOURCE_PORT, DESTINATION_PORT };

union match_info {
	struct xt_tcp tcp;
	struct xt_udp udp;
	struct xt_multiport_v1 multiport;
	struct xt_conntrack_mtinfo2 conntrack; /* revision 3 begins with the same members */
};

static enum truth port_in(
	const struct example_packet *p, enum end end, uint16_t first, uint16_t last)
{
	const size_t at = p->transport + 2 * (size_t)end;
	const unsigned port = (unsigned)p->bytes[at] << 8 | p->bytes[at + 1];

	if (first == 0 && last == UINT16_MAX)
		return TRUTH_YES;
	if (!p->known[at])
		return TRUTH_MAYBE;
	return first <= port && port <= last ? TRUTH_YES : TRUTH_NO;
}

static enum truth match_udp(const struct example_packet *p, const struct xt_udp *udp)
{
	const enum truth source = negated(port_in(p, SOURCE_PORT, udp->spts[0], udp->spts[1]),
		udp->invflags & XT_UDP_INV_SRCPT);
	const enum truth destination =
		negated(port_in(p, DESTINATION_PORT, udp->dpts[0], udp->dpts[1]),
			udp->invflags & XT_UDP_INV_DSTPT);

	return MIN(source, destination);
}

/* The ports and their flags are as those of UDP. */
static enum truth match_tcp(const struct example_packet *p, const struct xt_tcp *tcp)
{
	const struct xt_udp ports = {
		{tcp->spts[0], tcp->spts[1]}, {tcp->dpts[0], tcp->dpts[1]}, tcp->invflags};
	const bool has_flags =
		(p->bytes[p->transport + TCP_FLAGS] & tcp->flg_mask) == tcp->flg_cmp;

	if (has_flags == ((tcp->invflags & XT_TCP_INV_FLAGS) != 0))
		return TRUTH_NO;
	return MIN(match_udp(p, &ports), tcp->option ? TRUTH_MAYBE : TRUTH_YES);
}

/* An entry with a flag is the first port of a range. */
static enum truth match_multiport(
	const struct example_packet *p, const struct xt_multiport_v1 *list)
{
	const size_t n = MIN(list->count, XT_MULTI_PORTS);
	enum truth any = TRUTH_NO;

	for (size_t i = 0; i < n; i++) {
		const uint16_t first = list->ports[i],
			       last = list->ports[list->pflags[i] && i + 1 < n ? ++i : i];

		if (list->flags != XT_MULTIPORT_DESTINATION)
			any = MAX(any, port_in(p, SOURCE_PORT, first, last));
		if (list->flags != XT_MULTIPORT_SOURCE)
			any = MAX(any, port_in(p, DESTINATION_PORT, first, last));
	}
	return negated(any, list->invert);
}

static enum truth match_conntrack(
	const struct example_packet *p, const struct xt_conntrack_mtinfo2 *info)
{
	static const unsigned states[] = {[STATE_NEW] = XT_CONNTRACK_STATE_BIT(IP_CT_NEW),
		[STATE_ESTABLISHED] = XT_CONNTRACK_STATE_BIT(IP_CT_ESTABLISHED),
		[STATE_UNTRACKED] = XT_CONNTRACK_STATE_UNTRACKED};
	const bool has_state = info->state_mask & states[p->state];

	if (info->match_flags & XT_CONNTRACK_STATE &&
		has_state == ((info->invert_flags & XT_CONNTRACK_STATE) != 0))
		return TRUTH_NO;
	return info->match_flags & ~(XT_CONNTRACK_STATE | XT_CONNTRACK_STATE_ALIAS)
		       ? TRUTH_MAYBE
		       : TRUTH_YES;
}

enum truth iptables_match(
	const struct example_packet *packet, bool is_tracked, const struct nlattr *data)
{
	const char *name = attr_text(attr_in(data, NFTA_MATCH_NAME));
	const uint32_t revision = attr_number(data, NFTA_MATCH_REV);
	union match_info info = {};

	(void)nla_memcpy(&info, attr_in(data, NFTA_MATCH_INFO), sizeof(info));
	if (str_equal(name, "comment") || str_equal(name, "limit"))
		return TRUTH_YES;
	if (str_equal(name, "tcp"))
		return match_tcp(packet, &info.tcp);
	if (str_equal(name, "udp"))
		return match_udp(packet, &info.udp);
	if (str_equal(name, "multiport") && revision == 1)
		return match_multiport(packet, &info.multiport);
	if (str_equal(name, "conntrack") && revision >= 2 && is_tracked)
		return match_conntrack(packet, &info.conntrack);
	return TRUTH_MAYBE;
}
