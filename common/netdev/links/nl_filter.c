/* SPDX-License-Identifier: Apache-2.0 */
/* libnl-route 3.7 has neither clsact nor cls_bpf, so the requests are made by hand. */
#include "common/netdev/links/nl_filter.h"

#include <arpa/inet.h>
#include <linux/if_packet.h>
#include <linux/ip.h>
#include <linux/pkt_cls.h>
#include <linux/pkt_sched.h>
#include <linux/rtnetlink.h>
#include <linux/tc_act/tc_skbedit.h>
#include <netlink/attr.h>

#include "common/netdev/netlink/nl_internal.h"

#define PRIORITY 1u
#define HANDLE   1u

[[nodiscard]] static int add_clsact(struct nl *nl, int ifindex, struct err *err)
{
	const struct tcmsg body = {.tcm_ifindex = ifindex,
		.tcm_handle = TC_H_MAKE(TC_H_CLSACT, 0),
		.tcm_parent = TC_H_CLSACT};
	struct nl_msg *msg =
		nl_request(RTM_NEWQDISC, NLM_F_CREATE | NLM_F_EXCL, &body, sizeof(body));

	nl_put_text(msg, TCA_KIND, "clsact", IFNAMSIZ);
	return nl_command(nl, msg, err) < 0 && err->kind != ERR_CONFLICT ? -1 : 0;
}

/* The frame goes on to the link's other filters. */
static void put_other_host(struct nl_msg *msg)
{
	const struct tc_skbedit parameters = {.action = TC_ACT_UNSPEC};
	const uint16_t type = PACKET_OTHERHOST;
	struct nlattr *actions = nl_nest(msg, TCA_BPF_ACT), *first = nl_nest(msg, 1), *options;

	nl_put_text(msg, TCA_ACT_KIND, "skbedit", IFNAMSIZ);
	options = nl_nest(msg, TCA_ACT_OPTIONS);
	nl_put(msg, TCA_SKBEDIT_PARMS, &parameters, sizeof(parameters));
	nl_put(msg, TCA_SKBEDIT_PTYPE, &type, sizeof(type));
	(void)nla_nest_end(msg, options);
	(void)nla_nest_end(msg, first);
	(void)nla_nest_end(msg, actions);
}

static void put_direct_action(struct nl_msg *msg)
{
	nl_put_u32(msg, TCA_BPF_FLAGS, TCA_BPF_FLAG_ACT_DIRECT);
}

[[nodiscard]] static int put_program(struct nl *nl, int ifindex, uint32_t direction,
	const struct sock_filter *program, uint16_t n, void (*put_action)(struct nl_msg *msg),
	struct err *err)
{
	const struct tcmsg body = {.tcm_ifindex = ifindex,
		.tcm_handle = HANDLE,
		.tcm_parent = TC_H_MAKE(TC_H_CLSACT, direction),
		.tcm_info = TC_H_MAKE(PRIORITY << 16, htons(ETH_P_ALL))};
	struct nl_msg *msg =
		nl_request(RTM_NEWTFILTER, NLM_F_CREATE | NLM_F_REPLACE, &body, sizeof(body));
	struct nlattr *options;

	nl_put_text(msg, TCA_KIND, "bpf", IFNAMSIZ);
	options = nl_nest(msg, TCA_OPTIONS);
	nl_put(msg, TCA_BPF_OPS_LEN, &n, sizeof(n));
	nl_put(msg, TCA_BPF_OPS, program, n * sizeof(*program));
	put_action(msg);
	(void)nla_nest_end(msg, options);
	return nl_command(nl, msg, err);
}

[[nodiscard]] static int set_verdicts(struct nl *nl, int ifindex, uint32_t direction,
	const struct sock_filter *program, uint16_t n, struct err *err)
{
	if (add_clsact(nl, ifindex, err) < 0 ||
		put_program(nl, ifindex, direction, program, n, put_direct_action, err) < 0)
		return err_wrap(err,
			"adding a filter, for which the kernel needs sch_ingress and cls_bpf");
	return 0;
}

int nl_filter_received(struct nl *nl, int ifindex, const struct sock_filter *program,
	uint16_t n, struct err *err)
{
	return set_verdicts(nl, ifindex, TC_H_MIN_INGRESS, program, n, err);
}

int nl_filter_sent(struct nl *nl, int ifindex, const struct sock_filter *program, uint16_t n,
	struct err *err)
{
	return set_verdicts(nl, ifindex, TC_H_MIN_EGRESS, program, n, err);
}

int nl_filter_disown(struct nl *nl, int ifindex, const struct sock_filter *program, uint16_t n,
	struct err *err)
{
	if (add_clsact(nl, ifindex, err) < 0 ||
		put_program(nl, ifindex, TC_H_MIN_INGRESS, program, n, put_other_host, err) < 0)
		return err_wrap(err,
			"adding a filter, for which the kernel needs sch_ingress, cls_bpf and act_skbedit");
	return 0;
}

int nl_filter_ipv4(struct nl *nl, int ifindex, struct err *err)
{
	struct nl_msg *msg = nl_change(ifindex);
	struct nlattr *spec = nl_nest(msg, IFLA_AF_SPEC), *inet = nl_nest(msg, AF_INET),
		      *settings = nl_nest(msg, IFLA_INET_CONF);

	nl_put_u32(msg, IPV4_DEVCONF_RP_FILTER, 1);
	nl_put_u32(msg, IPV4_DEVCONF_ARP_IGNORE, ARP_IGNORE_ALL);
	(void)nla_nest_end(msg, settings);
	(void)nla_nest_end(msg, inet);
	(void)nla_nest_end(msg, spec);
	return NL_APPLY(nl, msg, err, "setting rp_filter and arp_ignore of link %d", ifindex);
}

static int on_filter(struct nl_msg *msg, void *ctx)
{
	const struct nlattr *kind =
		nlmsg_find_attr(nlmsg_hdr(msg), sizeof(struct tcmsg), TCA_KIND);

	*(bool *)ctx |= kind && nla_strcmp(kind, "bpf") != 0;
	return NL_OK;
}

bool nl_filter_may_redirect(struct nl *nl, int ifindex)
{
	const struct tcmsg body = {
		.tcm_ifindex = ifindex, .tcm_parent = TC_H_MAKE(TC_H_CLSACT, TC_H_MIN_INGRESS)};
	struct nl_msg *msg = nl_request(RTM_GETTFILTER, NLM_F_DUMP, &body, sizeof(body));
	struct err ignored;
	bool found = false;

	return nl_collect(nl, msg, on_filter, &found, &found, sizeof(found), &ignored) == 0 &&
	       found;
}
