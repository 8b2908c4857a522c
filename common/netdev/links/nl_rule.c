/* SPDX-License-Identifier: Apache-2.0 */
/* libnl-route builds the requests; it cannot set flags or suppress routes, so these are added to the built message. Rules are read here, because
 * its cache has no limit, and a pod may have any number. */
#include "common/netdev/links/nl_rule.h"

#include <errno.h>
#include <linux/rtnetlink.h>
#include <netlink/attr.h>
#include <netlink/errno.h>
#include <netlink/route/rule.h>
#include <string.h>

#include "common/netdev/netlink/nl_internal.h"

/* The kernel lists no subnet for one of length 0. */
static bool is_same_subnet(const struct ip_prefix *a, const struct ip_prefix *b)
{
	return (a->length == 0 && b->length == 0) || ip_prefix_equal(a, b);
}

bool link_rule_equal(const struct link_rule *a, const struct link_rule *b)
{
	return a->family == b->family && a->priority == b->priority && a->table == b->table &&
	       is_same_subnet(&a->source, &b->source) && is_same_subnet(&a->destination, &b->destination) &&
	       a->mask == b->mask && (!a->mask || a->mark == b->mark) && strcmp(a->incoming, b->incoming) == 0 &&
	       a->proto == b->proto && a->is_inverted == b->is_inverted && a->ip_proto == b->ip_proto &&
	       a->suppressed_group == b->suppressed_group && a->least_length == b->least_length &&
	       a->ports.start == b->ports.start && a->ports.end == b->ports.end &&
	       a->source_ports.start == b->source_ports.start && a->source_ports.end == b->source_ports.end &&
	       a->finds_source == b->finds_source && strcmp(a->outgoing, b->outgoing) == 0;
}

bool rule_list_has(const struct rule_list *rules, const struct link_rule *wanted)
{
	LIST_FOR_EACH (const struct link_rule, rule, rules)
		if (link_rule_equal(rule, wanted))
			return true;
	return false;
}

static bool read_rule(struct nl_msg *msg, int family, struct link_rule *ret)
{
	const struct fib_rule_hdr *body = nlmsg_data(nlmsg_hdr(msg));
	struct nlattr *attrs[FRA_MAX + 1];

	if (nlmsg_hdr(msg)->nlmsg_type != RTM_NEWRULE ||
		nlmsg_parse(nlmsg_hdr(msg), sizeof(*body), attrs, FRA_MAX, NULL) < 0 || body->family != family ||
		body->action != FR_ACT_TO_TBL)
		return false;
	*ret = (struct link_rule){
		.family = family,
		.priority = nl_u32_or_0(attrs[FRA_PRIORITY]),
		.mark = nl_u32_or_0(attrs[FRA_FWMARK]),
		.mask = nl_u32_or_0(attrs[FRA_FWMASK]),
		.table = attrs[FRA_TABLE] ? nl_u32_or_0(attrs[FRA_TABLE]) : body->table,
		.proto = nl_u8_or_0(attrs[FRA_PROTOCOL]),
		.is_inverted = body->flags & FIB_RULE_INVERT,
		.source = nl_prefix_or_none(attrs[FRA_SRC], body->src_len),
		.destination = nl_prefix_or_none(attrs[FRA_DST], body->dst_len),
		.ip_proto = nl_u8_or_0(attrs[FRA_IP_PROTO]),
		.suppressed_group = nl_u32_or_0(attrs[FRA_SUPPRESS_IFGROUP]),
		.finds_source = body->flags & FIB_RULE_FIND_SADDR,
	};
	if (attrs[FRA_SUPPRESS_PREFIXLEN]) /* -1 if it is not set */
		ret->least_length = nl_u32_or_0(attrs[FRA_SUPPRESS_PREFIXLEN]) + 1;
	if (attrs[FRA_DPORT_RANGE])
		(void)nla_memcpy(&ret->ports, attrs[FRA_DPORT_RANGE], sizeof(ret->ports));
	if (attrs[FRA_SPORT_RANGE])
		(void)nla_memcpy(&ret->source_ports, attrs[FRA_SPORT_RANGE], sizeof(ret->source_ports));
	if (attrs[FRA_IIFNAME])
		(void)nla_strlcpy(ret->incoming, attrs[FRA_IIFNAME], sizeof(ret->incoming));
	if (attrs[FRA_OIFNAME])
		(void)nla_strlcpy(ret->outgoing, attrs[FRA_OIFNAME], sizeof(ret->outgoing));
	return true;
}

struct harvest {
	int family;
	uint8_t proto;
	bool (*match)(const struct link_rule *rule);
	size_t max;
	struct rule_list list;
};

static int on_rule(struct nl_msg *msg, void *ctx)
{
	struct link_rule rule;
	struct harvest *h = ctx;

	if (h->list.n == h->max || !read_rule(msg, h->family, &rule) ||
		(h->proto && rule.proto != h->proto) || (h->match && !h->match(&rule)))
		return NL_OK;
	LIST_ADD(&h->list, rule);
	return NL_OK;
}

bool nl_lacks_rules(const struct err *err)
{
	return err->sys == EAFNOSUPPORT || err->sys == EOPNOTSUPP;
}

[[nodiscard]] static int collect_rules(struct nl *nl, struct harvest h, struct rule_list *ret, struct err *err)
{
	const struct fib_rule_hdr body = {.family = (uint8_t)h.family};
	struct nl_msg *msg = nl_request(RTM_GETRULE, NLM_F_DUMP, &body, sizeof(body));
	int rc = nl_collect(nl, msg, on_rule, &h, &h.list.n, sizeof(h.list.n), err);

	if (rc == 0 && h.list.n > MAX_LISTED_RULES)
		rc = err_set(err, ERR_BUSY, "the pod has more than %d rules with the protocol numbers that netclaim uses", MAX_LISTED_RULES);
	if (rc < 0 && !nl_lacks_rules(err)) {
		rule_list_fini(&h.list);
		return err_wrap(err, "listing the rules of IPv%c", h.family == AF_INET ? '4' : '6');
	}
	*ret = h.list;
	return 0;
}

int nl_rule_list(struct nl *nl, int family, uint8_t proto, struct rule_list *ret, struct err *err)
{
	return collect_rules(nl, (struct harvest){.family = family, .proto = proto, .max = MAX_LISTED_RULES}, ret, err);
}

int nl_rule_find(struct nl *nl, int family, bool (*match)(const struct link_rule *rule), struct rule_list *ret, struct err *err)
{
	return collect_rules(nl, (struct harvest){.family = family, .match = match, .max = MAX_LISTED_RULES + 1}, ret, err);
}

/* Returns an error of libnl if a subnet is not of the rule's family. */
static int describe(struct rtnl_rule *to, const struct link_rule *r)
{
	cleanup_nl_addr struct nl_addr *source = nl_address_of(&r->source);
	cleanup_nl_addr struct nl_addr *destination = nl_address_of(&r->destination);

	rtnl_rule_set_family(to, r->family);
	rtnl_rule_set_action(to, FR_ACT_TO_TBL);
	rtnl_rule_set_prio(to, r->priority);
	rtnl_rule_set_table(to, r->table);
	(void)rtnl_rule_set_protocol(to, r->proto);
	if (r->ip_proto)
		(void)rtnl_rule_set_ipproto(to, r->ip_proto);
	if (r->ports.end)
		(void)rtnl_rule_set_dport_range(to, r->ports.start, r->ports.end);
	if (r->source_ports.end)
		(void)rtnl_rule_set_sport_range(to, r->source_ports.start, r->source_ports.end);
	if (r->mask) {
		rtnl_rule_set_mark(to, r->mark);
		rtnl_rule_set_mask(to, r->mask);
	}
	if (*r->incoming)
		(void)rtnl_rule_set_iif(to, r->incoming);
	if (*r->outgoing)
		(void)rtnl_rule_set_oif(to, r->outgoing);
	if (source && rtnl_rule_set_src(to, source) < 0)
		return -NLE_AF_MISMATCH;
	return destination ? rtnl_rule_set_dst(to, destination) : 0;
}

[[nodiscard]] static int change(struct nl *nl, int (*build)(struct rtnl_rule *, int, struct nl_msg **), int flags,
	const struct link_rule *rule, struct err *err)
{
	struct rtnl_rule *object = allocated(rtnl_rule_alloc());
	struct nl_msg *msg = NULL;
	int rc;

	rc = describe(object, rule);
	if (rc == 0)
		rc = build(object, flags, &msg);
	rtnl_rule_put(object);
	if (rc < 0)
		return err_set(err, ERR_INVALID, "building the request: %s", nl_geterror(rc));
	if (rule->finds_source)
		((struct fib_rule_hdr *)nlmsg_data(nlmsg_hdr(msg)))->flags |= FIB_RULE_FIND_SADDR;
	if (rule->least_length)
		nl_put_u32(msg, FRA_SUPPRESS_PREFIXLEN, rule->least_length - 1);
	if (rule->suppressed_group)
		nl_put_u32(msg, FRA_SUPPRESS_IFGROUP, rule->suppressed_group);
	rc = nl_command(nl, msg, err);
	if (rc < 0 && nl_lacks_rules(err))
		return err_kernel_needs(err, rule->family == AF_INET6 ? "IPv6 with CONFIG_IPV6_MULTIPLE_TABLES" : "CONFIG_IP_MULTIPLE_TABLES");
	return rc;
}

int nl_rule_add(struct nl *nl, const struct link_rule *rule, struct err *err)
{
	return change(nl, rtnl_rule_build_add_request, NLM_F_EXCL, rule, err);
}

int nl_rule_append(struct nl *nl, const struct link_rule *rule, struct err *err)
{
	return change(nl, rtnl_rule_build_add_request, 0, rule, err);
}

int nl_rule_del(struct nl *nl, const struct link_rule *rule, struct err *err)
{
	return change(nl, rtnl_rule_build_delete_request, 0, rule, err);
}
