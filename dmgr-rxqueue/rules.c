/* SPDX-License-Identifier: Apache-2.0 */
/*
 * struct ethtool_rxnfc of linux/ethtool.h; generic netlink has no rules.
 *
 * A rule is known by what it matches, because some drivers choose its location. Drivers keep rules in their own form and
 * return them with other bits outside the masks (bnxt_grxclsrule()), so only those inside are compared.
 */
#include "dmgr-rxqueue/rules.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/ethtool.h>
#include <string.h>

#include "common/netdev/ethtool/ethtool.h"

#define MAX_RULES (1U << 20)
#define READINGS  4 /* of a list that another program changes meanwhile */

bool rule_matches(const struct rule *rule, const struct flow *flow)
{
	return rule->is_flow && rule->flow.protocol == flow->protocol &&
	       rule->flow.port == flow->port &&
	       ip_address_equal(&rule->flow.address, &flow->address);
}

bool rule_steers(const struct rule *rule, const struct flows *flows, uint32_t queue)
{
	for (size_t i = 0; rule->queue == queue && i < flows->n; i++)
		if (rule_matches(rule, &flows->v[i]))
			return true;
	return false;
}

/* --- the kernel's form -------------------------------------------------------------------- */

#define AT(member) offsetof(union ethtool_flow_union, member)

static const struct kind {
	uint32_t type;
	unsigned bits;
	uint8_t protocol;
	size_t address_at, port_at;
} kinds[] = {
	{TCP_V4_FLOW, 32, IPPROTO_TCP, AT(tcp_ip4_spec.ip4dst), AT(tcp_ip4_spec.pdst)},
	{UDP_V4_FLOW, 32, IPPROTO_UDP, AT(udp_ip4_spec.ip4dst), AT(udp_ip4_spec.pdst)},
	{IPV4_USER_FLOW, 32, 0, AT(usr_ip4_spec.ip4dst), 0},
	{TCP_V6_FLOW, 128, IPPROTO_TCP, AT(tcp_ip6_spec.ip6dst), AT(tcp_ip6_spec.pdst)},
	{UDP_V6_FLOW, 128, IPPROTO_UDP, AT(udp_ip6_spec.ip6dst), AT(udp_ip6_spec.pdst)},
	{IPV6_USER_FLOW, 128, 0, AT(usr_ip6_spec.ip6dst), 0},
};

static void put_mask(const struct kind *k, union ethtool_flow_union *mask)
{
	memset(mask, 0, sizeof(*mask));
	memset(mask->hdata + k->address_at, 0xff, k->bits / 8);
	if (k->protocol)
		memset(mask->hdata + k->port_at, 0xff, sizeof(uint16_t));
}

static void put_flow(const struct flow *flow, struct ethtool_rx_flow_spec *spec)
{
	const uint16_t port = htons(flow->port);
	const struct kind *k = kinds;

	while (k->bits != flow->address.bits || k->protocol != flow->protocol)
		k++;
	spec->flow_type = k->type;
	put_mask(k, &spec->m_u);
	memcpy(spec->h_u.hdata + k->address_at, flow->address.bytes, k->bits / 8);
	if (k->protocol)
		memcpy(spec->h_u.hdata + k->port_at, &port, sizeof(port));
	if (k->type == IPV4_USER_FLOW)
		spec->h_u.usr_ip4_spec.ip_ver = ETH_RX_NFC_IP4;
}

/* i40e_get_ethtool_fdir_entry() returns the address's mask in the places of both families, and the port's in that of IPv4.
 * Its rules by address alone are not accepted, because they miss TCP and UDP. */
static bool is_mask_of_i40e(const struct kind *k, const union ethtool_flow_union *given)
{
	union ethtool_flow_union mask;

	memset(&mask, 0, sizeof(mask));
	memset(mask.hdata + AT(tcp_ip4_spec.ip4dst), 0xff, sizeof(struct in_addr));
	memset(mask.hdata + AT(tcp_ip6_spec.ip6dst), 0xff, sizeof(struct in6_addr));
	memset(mask.hdata + AT(tcp_ip4_spec.pdst), 0xff, sizeof(uint16_t));
	return k->protocol && memcmp(mask.hdata, given->hdata, sizeof(mask.hdata)) == 0;
}

static bool get_flow(const struct ethtool_rx_flow_spec *spec, struct flow *ret)
{
	static const struct ethtool_flow_ext nothing;
	union ethtool_flow_union mask, given = spec->m_u;
	const struct kind *k = kinds;
	uint16_t port = 0;

	while (k->type != (spec->flow_type & ~(uint32_t)(FLOW_EXT | FLOW_MAC_EXT)))
		if (++k == kinds + ARRAY_SIZE(kinds))
			return false;
	put_mask(k, &mask);
	if (k->type == IPV4_USER_FLOW)
		given.usr_ip4_spec.ip_ver =
			0; /* it says nothing; ice_get_ethtool_fdir_entry() sets it */
	if (memcmp(mask.hdata, given.hdata, sizeof(mask.hdata)) != 0 &&
		!is_mask_of_i40e(k, &given))
		return false;
	if (memcmp(&spec->m_ext, &nothing, sizeof(nothing)) != 0)
		return false;
	if (k->protocol)
		memcpy(&port, spec->h_u.hdata + k->port_at, sizeof(port));
	*ret = (struct flow){
		.address.bits = k->bits, .protocol = k->protocol, .port = ntohs(port)};
	memcpy(ret->address.bytes, spec->h_u.hdata + k->address_at, k->bits / 8);
	return true;
}

/* --- reading ------------------------------------------------------------------------------ */

[[nodiscard]] static int read_failed(struct err *err)
{
	return err_errno(err, errno, "reading its n-tuple rules");
}

[[nodiscard]] static int feature_is_on(struct nl *nl, const char *if_name, struct err *err)
{
	struct ethtool_value flags = {.cmd = ETHTOOL_GFLAGS};

	if (ethtool_call(nl, if_name, &flags) < 0)
		return read_failed(err);
	return (flags.data & ETH_FLAG_NTUPLE) != 0;
}

/* Returns 0 if the driver has no rules. That is EOPNOTSUPP, or EINVAL of an adapter without the feature
 * (mlx4_en_get_rxnfc()). */
[[nodiscard]] static int count_rules(
	struct nl *nl, const char *if_name, struct ethtool_rxnfc *ret, struct err *err)
{
	*ret = (struct ethtool_rxnfc){.cmd = ETHTOOL_GRXCLSRLCNT};
	if (ethtool_call(nl, if_name, ret) == 0)
		return 1;
	(void)read_failed(err);
	if (err->sys == EINVAL)
		return feature_is_on(nl, if_name, err) == 0 ? 0 : -1;
	return err->sys == EOPNOTSUPP ? 0 : -1;
}

int rules_are_on(struct nl *nl, const char *if_name, struct err *err)
{
	struct ethtool_rxnfc count;
	int rc = feature_is_on(nl, if_name, err);

	if (rc > 0)
		rc = count_rules(nl, if_name, &count, err);
	if (rc != 0)
		return rc < 0 ? err_wrap(err, "interface %s", if_name) : 1;
	(void)err_set(err, ERR_INVALID,
		"interface %s takes no n-tuple rules: if its driver has them, turn them on with `ethtool -K %s ntuple on`",
		if_name, if_name);
	return 0;
}

/* Appends it. 0: there is none in this location, which is ENOENT for mlx5e_ethtool_get_flow(), and EINVAL for the other
 * drivers. bnxt_grxclsrule() also answers so for a rule of a protocol that it cannot describe. */
[[nodiscard]] static int read_rule(struct rules *rules, uint32_t location, struct err *err)
{
	struct ethtool_rxnfc request = {.cmd = ETHTOOL_GRXCLSRULE, .fs.location = location};
	struct rule rule = {.location = location, .queue = RULE_NO_QUEUE};

	if (ethtool_call(rules->nl, rules->if_name, &request) < 0)
		return errno == ENOENT || errno == EINVAL
			       ? 0
			       : err_errno(err, errno, "reading n-tuple rule %u", location);
	if (request.fs.ring_cookie < RULE_NO_QUEUE) {
		rule.queue = (uint32_t)request.fs.ring_cookie;
		rule.spreads = request.fs.flow_type & FLOW_RSS;
		rule.context = request.rss_context;
	}
	rule.is_flow = get_flow(&request.fs, &rule.flow);
	LIST_ADD(rules, rule);
	return 1;
}

/* Asks for exactly the counted number, as ethtool(8) does. With room for more, mlx5e_ethtool_get_all_flows() fails, and
 * gve_get_flow_rule_ids() does not report how much of it is used. */
[[nodiscard]] static int list_rules(
	struct rules *rules, const struct ethtool_rxnfc *count, struct err *err)
{
	const uint32_t room = MIN(count->rule_cnt, MAX_RULES);
	cleanup_free struct ethtool_rxnfc *all =
		xcalloc(1, sizeof(*all) + room * sizeof(*all->rule_locs));

	rules->n = 0;
	rules->driver_places = count->data & RX_CLS_LOC_SPECIAL;
	all->cmd = ETHTOOL_GRXCLSRLALL;
	all->rule_cnt = room;
	if (ethtool_call(rules->nl, rules->if_name, all) < 0)
		return read_failed(err);
	rules->size = (uint32_t)(rules->driver_places ? count->data : all->data) &
		      ~RX_CLS_LOC_SPECIAL;
	for (uint32_t i = 0; i < MIN(all->rule_cnt, room); i++) {
		const int rc = read_rule(rules, all->rule_locs[i], err);

		if (rc < 0)
			return -1;
		if (rc > 0)
			continue;
		/* its location may still be taken */
		LIST_ADD(rules,
			(struct rule){.location = all->rule_locs[i], .queue = RULE_NO_QUEUE});
	}
	return 0;
}

/* If the number changes after it was counted, some drivers fail, and others cut the list short without an error. So it is
 * counted again. The rules of accelerated RFS may never rest: then the last listing counts. */
int rules_read(struct nl *nl, const char *if_name, struct rules *ret, struct err *err)
{
	struct ethtool_rxnfc count;
	int rc = count_rules(nl, if_name, &count, err);

	*ret = (struct rules){.nl = nl, .if_name = if_name};
	if (rc <= 0)
		return rc;
	for (unsigned i = 0; i < READINGS; i++) {
		const uint32_t counted = count.rule_cnt;
		struct err of_count;

		rc = list_rules(ret, &count, err);
		if (count_rules(nl, if_name, &count, &of_count) <= 0) {
			*err = of_count;
			return -1;
		}
		if (count.rule_cnt == counted)
			break;
	}
	return rc;
}

void rules_fini(struct rules *rules)
{
	free(rules->v);
	*rules = (struct rules){};
}

/* --- writing ------------------------------------------------------------------------------ */

/* The last free one, as ethtool(8) chooses: it has the lowest priority, so the administrator's rules come first. A rule in
 * a location that is taken would replace the one there. */
static bool find_location(const struct rules *rules, uint32_t *ret)
{
	cleanup_free bool *is_taken =
		xcalloc(rules->n + 1, sizeof(*is_taken)); /* counted from the end */
	size_t back = 0;

	for (size_t i = 0; i < rules->n; i++)
		if (rules->size - 1 - rules->v[i].location < rules->n)
			is_taken[rules->size - 1 - rules->v[i].location] = true;
	while (is_taken[back])
		back++;
	*ret = rules->size - 1 - (uint32_t)back;
	return back < rules->size;
}

[[nodiscard]] static int is_full(const struct rules *rules, struct err *err)
{
	return err_set(err, ERR_CONFLICT,
		"the table of n-tuple rules is full with %zu rule%s: `ethtool -n %s` shows them",
		rules->n, plural(rules->n), rules->if_name);
}

int rules_add(struct rules *rules, const struct flow *flow, uint32_t queue, struct err *err)
{
	struct ethtool_rxnfc request = {.cmd = ETHTOOL_SRXCLSRLINS,
		.fs = {.ring_cookie = queue, .location = RX_CLS_LOC_ANY}};
	struct err ignored;
	int rc;

	put_flow(flow, &request.fs);
	if (!rules->driver_places && !find_location(rules, &request.fs.location))
		return is_full(rules, err);
	if (ethtool_call(rules->nl, rules->if_name, &request) < 0) {
		if (errno == ENOSPC || (rules->size > 0 && rules->n >= rules->size))
			return is_full(rules, err);
		if (errno == EINVAL && !flow->protocol) /* gve_generate_flow_rule() */
			return err_errno(err, errno,
				"the driver refuses a rule by address alone, as gve does, and ice for a second IPv6 address: use podEndpoint");
		return err_errno(
			err, errno, "the driver refuses the rule, and `dmesg` may say why");
	}
	rc = read_rule(rules, request.fs.location, err);
	if (rc > 0 && rule_matches(&rules->v[rules->n - 1], flow) &&
		rules->v[rules->n - 1].queue == queue)
		return 0;
	rules->n -= rc > 0;
	(void)rules_delete(rules, &(struct rule){.location = request.fs.location}, &ignored);
	if (rc > 0 && !flow->protocol && !rules->v[rules->n].is_flow)
		return err_errno(err, EINVAL,
			"the driver changes a rule by address alone, as i40e does: use podEndpoint");
	return rc < 0 ? -1
		      : err_set(err, ERR_INVALID,
				"the driver has made another rule than the one that was asked for");
}

int rules_delete(const struct rules *rules, const struct rule *rule, struct err *err)
{
	struct ethtool_rxnfc request = {
		.cmd = ETHTOOL_SRXCLSRLDEL, .fs.location = rule->location};

	if (ethtool_call(rules->nl, rules->if_name, &request) < 0 && errno != ENOENT)
		return err_errno(err, errno, "deleting n-tuple rule %u of %s", rule->location,
			rules->if_name);
	return 0;
}
