/* SPDX-License-Identifier: Apache-2.0 */
/* libnl-route 3.7 has neither clsact nor cls_bpf, so the requests are made by hand. */
#include "common/netdev/nl_filter.h"

#include <arpa/inet.h>
#include <linux/pkt_cls.h>
#include <linux/pkt_sched.h>
#include <linux/rtnetlink.h>
#include <netlink/attr.h>

#include "common/netdev/nl_internal.h"

#define PRIORITY 1u
#define HANDLE   1u

static int add_clsact(struct nl *nl, int ifindex, struct err *err)
{
	const struct tcmsg body = {.tcm_ifindex = ifindex,
		.tcm_handle = TC_H_MAKE(TC_H_CLSACT, 0),
		.tcm_parent = TC_H_CLSACT};
	struct nl_msg *msg =
		nl_request(RTM_NEWQDISC, NLM_F_CREATE | NLM_F_EXCL, &body, sizeof(body));

	nl_put_text(msg, TCA_KIND, "clsact", IFNAMSIZ);
	return nl_command(nl, msg, err) < 0 && err->kind != ERR_CONFLICT ? -1 : 0;
}

static int put_program(struct nl *nl, int ifindex, uint32_t direction,
	const struct sock_filter *program, uint16_t n, struct err *err)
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
	nl_put_u32(msg, TCA_BPF_FLAGS, TCA_BPF_FLAG_ACT_DIRECT);
	(void)nla_nest_end(msg, options);
	return nl_command(nl, msg, err);
}

int nl_filter_set(struct nl *nl, int ifindex, const struct sock_filter *program, uint16_t n,
	struct err *err)
{
	if (add_clsact(nl, ifindex, err) < 0 ||
		put_program(nl, ifindex, TC_H_MIN_INGRESS, program, n, err) < 0 ||
		put_program(nl, ifindex, TC_H_MIN_EGRESS, program, n, err) < 0)
		return err_wrap(err,
			"adding a filter, for which the kernel needs sch_ingress and cls_bpf");
	return 0;
}
