/* SPDX-License-Identifier: Apache-2.0 */
#include "common/netdev/ethtool/ethtool_set.h"

#include <fnmatch.h>
#include <linux/ethtool_netlink.h>
#include <linux/genetlink.h>
#include <netlink/attr.h>
#include <string.h>

#include "common/base/cli.h"
#include "common/netdev/netlink/nl_generic.h"

int ethtool_open(struct nl *generic, const char *name, struct ethtool_link *ret, struct err *err)
{
	struct nl_family family;
	const int rc = nl_generic_family(generic, ETHTOOL_GENL_NAME, &family, err);

	*ret = (struct ethtool_link){.nl = generic, .family = family.id, .name = name};
	return rc;
}

/* Each message begins with a header that names the link; it has the same number in all of them. */
static struct nl_msg *request(const struct ethtool_link *link, uint8_t command)
{
	struct nl_msg *msg = nl_generic_request(link->family, 0, command);
	struct nlattr *head = nl_nest(msg, ETHTOOL_A_RINGS_HEADER);

	nl_put_text(msg, ETHTOOL_A_HEADER_DEV_NAME, link->name, IFNAMSIZ);
	(void)nla_nest_end(msg, head);
	return msg;
}

/* --- numbers ------------------------------------------------------------------------------ */

static const struct {
	uint8_t get, set;
} groups[ETHTOOL_GROUP_MAX] = {
	[ETHTOOL_RINGS] = {ETHTOOL_MSG_RINGS_GET, ETHTOOL_MSG_RINGS_SET},
	[ETHTOOL_CHANNELS] = {ETHTOOL_MSG_CHANNELS_GET, ETHTOOL_MSG_CHANNELS_SET},
	[ETHTOOL_COALESCE] = {ETHTOOL_MSG_COALESCE_GET, ETHTOOL_MSG_COALESCE_SET},
	[ETHTOOL_PAUSE] = {ETHTOOL_MSG_PAUSE_GET, ETHTOOL_MSG_PAUSE_SET},
};

struct numbers {
	struct ethtool_number *v;
	size_t n;
};

static int on_numbers(struct nl_msg *msg, void *ctx)
{
	const struct numbers *numbers = ctx;

	LIST_FOR_EACH (struct ethtool_number, number, numbers) {
		const struct nlattr *attr = nl_generic_find(msg, number->attr);

		if (!number->is_wanted || !attr)
			continue;
		if (number->is_byte && nla_len(attr) == 1)
			number->value = nla_get_u8(attr);
		else
			(void)nl_generic_u32(attr, &number->value);
	}
	return NL_OK;
}

int ethtool_read_numbers(const struct ethtool_link *link, enum ethtool_group group,
	struct ethtool_number *v, size_t n, struct err *err)
{
	struct numbers numbers = {v, n};

	return nl_ask(link->nl, request(link, groups[group].get), on_numbers, &numbers, err);
}

int ethtool_set_numbers(const struct ethtool_link *link, enum ethtool_group group,
	struct ethtool_number *v, size_t n, struct err *err)
{
	cleanup_nl_msg struct nl_msg *msg = request(link, groups[group].set);
	struct nl_answer a = {};
	const char *refused = NULL;

	for (size_t i = 0; i < n; i++)
		if (v[i].is_wanted && v[i].is_byte)
			nl_put(msg, v[i].attr, &(uint8_t){(uint8_t)v[i].value}, 1);
		else if (v[i].is_wanted)
			nl_put_u32(msg, v[i].attr, v[i].value);
	if (nl_talk(link->nl, msg, &a, err) == 0)
		return ethtool_read_numbers(link, group, v, n, err);
	for (size_t i = 0; i < n; i++) {
		const struct nlattr *attr = nlmsg_find_attr(nlmsg_hdr(msg), GENL_HDRLEN, v[i].attr);

		if (attr && a.refused_at &&
			(const char *)attr == (const char *)nlmsg_hdr(msg) + a.refused_at)
			refused = v[i].name;
	}
	return refused ? err_wrap(err, "%s", refused) : -1;
}

/* --- features and private flags ----------------------------------------------------------- */

/* Calls each for the bits of a set, which is_on if they have a value. */
static void for_each_bit(const struct nlattr *set, struct ethtool_bits *bits,
	void (*each)(struct ethtool_bits *bits, const char *name, bool is_on))
{
	const struct nlattr *list = nl_find_in(set, ETHTOOL_A_BITSET_BITS);
	struct nlattr *bit;
	int left;

	if (!list)
		return;
	nla_for_each_nested(bit, list, left)
	{
		const struct nlattr *name = nl_find_in(bit, ETHTOOL_A_BITSET_BIT_NAME);
		char text[sizeof(bits->v->name)];

		if (!name)
			continue;
		(void)nla_strlcpy(text, name, sizeof(text));
		str_sanitize(text);
		each(bits, text, nl_find_in(bit, ETHTOOL_A_BITSET_BIT_VALUE) != NULL);
	}
}

/* Of features, the set lists all, and its values are those that can change. Each private flag can. */
static void add_bit(struct ethtool_bits *bits, const char *name, bool value)
{
	struct ethtool_bit *bit = &bits->v[bits->n];

	if (bits->n == ETHTOOL_MAX_BITS)
		return;
	bits->n++;
	*bit = bits->are_features ? (struct ethtool_bit){.can_change = value}
				  : (struct ethtool_bit){.can_change = true, .is_on = value};
	(void)snprintf(bit->name, sizeof(bit->name), "%s", name);
}

static void mark_on(struct ethtool_bits *bits, const char *name, bool is_on UNUSED)
{
	struct ethtool_bit *bit = LIST_FIND(bits, name, name);

	if (bit)
		bit->is_on = true;
}

static int on_bits(struct nl_msg *msg, void *ctx)
{
	struct ethtool_bits *bits = ctx;

	if (bits->are_features) {
		for_each_bit(nl_generic_find(msg, ETHTOOL_A_FEATURES_HW), bits, add_bit);
		for_each_bit(nl_generic_find(msg, ETHTOOL_A_FEATURES_ACTIVE), bits, mark_on);
	} else {
		for_each_bit(nl_generic_find(msg, ETHTOOL_A_PRIVFLAGS_FLAGS), bits, add_bit);
	}
	return NL_OK;
}

int ethtool_read_bits(
	const struct ethtool_link *link, bool features, struct ethtool_bits *ret, struct err *err)
{
	const uint8_t command = features ? ETHTOOL_MSG_FEATURES_GET : ETHTOOL_MSG_PRIVFLAGS_GET;

	*ret = (struct ethtool_bits){.are_features = features};
	return nl_ask(link->nl, request(link, command), on_bits, ret, err);
}

/* What `ethtool -k` shows as one, and `ethtool -K` takes by a short name, too. */
static const struct {
	const char *brief, *name, *members;
} feature_groups[] = {
	{"rx", "rx-checksumming", "rx-checksum"},
	{"tx", "tx-checksumming", "tx-checksum-*"},
	{"sg", "scatter-gather", "tx-scatter-gather*"},
	{"tso", "tcp-segmentation-offload", "tx-tcp*-segmentation"},
	{"ufo", "udp-fragmentation-offload", "tx-udp-fragmentation"},
	{"gso", "generic-segmentation-offload", "tx-generic-segmentation"},
	{"gro", "generic-receive-offload", "rx-gro"},
	{"lro", "large-receive-offload", "rx-lro"},
	{"rxvlan", "rx-vlan-offload", "rx-vlan-hw-parse"},
	{"txvlan", "tx-vlan-offload", "tx-vlan-hw-insert"},
	{"ntuple", "ntuple-filters", "rx-ntuple-filter"},
	{"rxhash", "receive-hashing", "rx-hashing"},
};

static const char *members_of(const struct ethtool_bits *bits, const char *name)
{
	for (size_t i = 0; bits->are_features && i < ARRAY_SIZE(feature_groups); i++)
		if (strcmp(name, feature_groups[i].brief) == 0 ||
			strcmp(name, feature_groups[i].name) == 0)
			return feature_groups[i].members;
	return NULL;
}

[[nodiscard]] static int refuse_unknown(const struct ethtool_bits *bits, const char *name, struct err *err)
{
	size_t best = SIZE_MAX, distance;
	const char *near = NULL;

	for (size_t i = 0; i < bits->n; i++)
		if (cli_is_near(name, strlen(name), bits->v[i].name, &distance) && distance < best) {
			near = bits->v[i].name;
			best = distance;
		}
	if (near)
		return err_set(err, ERR_INVALID, "%.64s: the link does not have it; did you mean %s?", name, near);
	return err_set(err, ERR_INVALID, "%.64s: the link does not have it", name);
}

[[nodiscard]] static int refuse_change(const char *name, bool on, struct err *err)
{
	return err_set(err, ERR_INVALID, "%s: the link does not let it be switched %s", name,
		on ? "on" : "off");
}

/* Of a group those that can change; if none can, one that is on makes the group so. */
[[nodiscard]] static int want_members(struct ethtool_bits *bits, const char *name, const char *members, bool on,
	struct err *err)
{
	bool can_change = false, is_on = false;

	LIST_FOR_EACH (struct ethtool_bit, bit, bits) {
		if (fnmatch(members, bit->name, 0) != 0)
			continue;
		is_on |= bit->is_on;
		if (!bit->can_change)
			continue;
		bit->is_wanted = can_change = true;
		bit->wanted = on;
	}
	return can_change || is_on == on ? 0 : refuse_change(name, on, err);
}

int ethtool_want(struct ethtool_bits *bits, const char *name, bool on, struct err *err)
{
	const char *members = members_of(bits, name);
	struct ethtool_bit *bit = LIST_FIND(bits, name, name);

	if (members)
		return want_members(bits, name, members, on, err);
	if (!bit)
		return refuse_unknown(bits, name, err);
	bit->is_wanted = true;
	bit->wanted = on;
	return 0;
}

static void put_bit(struct nl_msg *msg, const char *name, bool value)
{
	struct nlattr *bit = nl_nest(msg, ETHTOOL_A_BITSET_BITS_BIT);

	nl_put_text(msg, ETHTOOL_A_BITSET_BIT_NAME, name, sizeof(((struct ethtool_bit *)0)->name));
	if (value)
		nl_put(msg, ETHTOOL_A_BITSET_BIT_VALUE, NULL, 0);
	(void)nla_nest_end(msg, bit);
}

[[nodiscard]] static int send_bits(
	const struct ethtool_link *link, const struct ethtool_bits *bits, struct err *err)
{
	const bool features = bits->are_features;
	struct nl_msg *msg = request(link, features ? ETHTOOL_MSG_FEATURES_SET : ETHTOOL_MSG_PRIVFLAGS_SET);
	struct nlattr *set =
		nl_nest(msg, features ? ETHTOOL_A_FEATURES_WANTED : ETHTOOL_A_PRIVFLAGS_FLAGS);
	struct nlattr *list = nl_nest(msg, ETHTOOL_A_BITSET_BITS);

	for (size_t i = 0; i < bits->n; i++)
		if (bits->v[i].is_wanted)
			put_bit(msg, bits->v[i].name, bits->v[i].wanted);
	(void)nla_nest_end(msg, list);
	(void)nla_nest_end(msg, set);
	return nl_command(link->nl, msg, err);
}

int ethtool_set_bits(
	const struct ethtool_link *link, const struct ethtool_bits *bits, struct err *err)
{
	struct ethtool_bits now;
	bool any = false;

	for (size_t i = 0; i < bits->n; i++)
		any |= bits->v[i].is_wanted;
	if (!any)
		return 0;
	if (send_bits(link, bits, err) < 0 ||
		ethtool_read_bits(link, bits->are_features, &now, err) < 0)
		return -1;
	for (size_t i = 0; i < bits->n; i++) {
		const struct ethtool_bit *bit = LIST_FIND(&now, name, bits->v[i].name);

		if (bits->v[i].is_wanted && bit && bit->is_on != bits->v[i].wanted)
			return refuse_change(bit->name, bits->v[i].wanted, err);
	}
	return 0;
}

/* --- forward error correction ------------------------------------------------------------- */

int ethtool_set_fec(
	const struct ethtool_link *link, const struct strlist *modes, struct err *err)
{
	static const struct {
		const char *name, *kernels;
	} known[] = {{"off", "None"}, {"rs", "RS"}, {"baser", "BASER"}, {"llrs", "LLRS"}};
	cleanup_nl_msg struct nl_msg *msg = request(link, ETHTOOL_MSG_FEC_SET);
	const uint8_t is_auto = strlist_has(modes, "auto");
	struct nlattr *set = nl_nest(msg, ETHTOOL_A_FEC_MODES), *list;
	size_t n = is_auto;

	nl_put(msg, ETHTOOL_A_BITSET_NOMASK, NULL, 0);
	list = nl_nest(msg, ETHTOOL_A_BITSET_BITS);
	for (size_t i = 0; i < ARRAY_SIZE(known); i++)
		if (strlist_has(modes, known[i].name)) {
			put_bit(msg, known[i].kernels, false);
			n++;
		}
	/* it is empty if auto is all */
	(void)nla_nest_end_keep_empty(msg, list);
	(void)nla_nest_end(msg, set);
	nl_put(msg, ETHTOOL_A_FEC_AUTO, &is_auto, sizeof(is_auto));
	if (n != modes->n)
		return err_set(err, ERR_INVALID, "each is one of auto, off, rs, baser and llrs");
	return nl_command(link->nl, take_ptr(msg), err);
}
