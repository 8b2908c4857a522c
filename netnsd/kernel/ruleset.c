/* SPDX-License-Identifier: Apache-2.0 */
#include "netnsd/kernel/ruleset.h"

#include <endian.h>
#include <linux/netfilter/nfnetlink.h>
#include <netlink/msg.h>
#include <string.h>

#define SET_ATTR_COUNT 20 /* NFTA_SET_COUNT, which older kernels lack */

/* --- attributes --------------------------------------------------------------------------- */

const struct nlattr *attr_in(const struct nlattr *nest, int type)
{
	return nest ? nla_find(nla_data(nest), nla_len(nest), type) : NULL;
}

const struct nlattr *attr_next(const struct nlattr *nest, const struct nlattr *previous)
{
	const struct nlattr *next;
	int left;

	if (!nest)
		return NULL;
	next = previous ? previous : nla_data(nest);
	left = nla_len(nest) - (int)((const char *)next - (const char *)nla_data(nest));
	if (previous)
		next = nla_next(previous, &left);
	return left > 0 && nla_ok(next, left) ? next : NULL;
}

static uint64_t number_of(const struct nlattr *attr)
{
	if (attr && nla_len(attr) == sizeof(uint64_t))
		return be64toh(nla_get_u64(attr));
	return attr && nla_len(attr) == sizeof(uint32_t) ? be32toh(nla_get_u32(attr)) : 0;
}

uint32_t attr_number(const struct nlattr *nest, int type)
{
	return (uint32_t)number_of(attr_in(nest, type));
}

const char *attr_text(const struct nlattr *attr)
{
	return attr && memchr(nla_data(attr), '\0', (size_t)nla_len(attr)) ? nla_data(attr)
									   : "";
}

/* --- lookup ------------------------------------------------------------------------------- */

static bool is_named(
	const struct object_name *id, const struct object_name *in, const char *name)
{
	return id->family == in->family && strcmp(id->name, name) == 0 &&
	       strcmp(id->table, in->table) == 0;
}

const struct ruleset_table *ruleset_table(const struct ruleset *r, const struct object_name *in)
{
	LIST_FOR_EACH (const struct ruleset_table, table, &r->tables)
		if (is_named(&table->id, in, in->table))
			return table;
	return NULL;
}

const struct chain *ruleset_chain(
	const struct ruleset *r, const struct object_name *in, const char *name)
{
	LIST_FOR_EACH (const struct chain, chain, &r->chains)
		if (is_named(&chain->id, in, name))
			return chain;
	return NULL;
}

const struct ruleset_set *ruleset_set(
	const struct ruleset *r, const struct object_name *in, const char *name)
{
	LIST_FOR_EACH (const struct ruleset_set, set, &r->sets)
		if (is_named(&set->id, in, name))
			return set;
	return NULL;
}

const char *ruleset_family_name(uint8_t family)
{
	switch (family) {
	case NFPROTO_INET: return "inet";
	case NFPROTO_IPV4: return "ip";
	case NFPROTO_IPV6: return "ip6";
	case NFPROTO_ARP: return "arp";
	case NFPROTO_NETDEV: return "netdev";
	case NFPROTO_BRIDGE: return "bridge";
	default: return "?";
	}
}

/* --- indexing ----------------------------------------------------------------------------- */

static const struct nlattr *attr_of(struct nlmsghdr *message, int type)
{
	return nlmsg_find_attr(message, sizeof(struct nfgenmsg), type);
}

static struct object_name name_of(struct nlmsghdr *message, int table, int name)
{
	const struct nfgenmsg *head = nlmsg_data(message);

	return (struct object_name){head->nfgen_family, attr_text(attr_of(message, table)),
		attr_text(attr_of(message, name))};
}

static struct chain chain_of(struct nlmsghdr *message)
{
	const struct nlattr *policy = attr_of(message, NFTA_CHAIN_POLICY);

	return (struct chain){.id = name_of(message, NFTA_CHAIN_TABLE, NFTA_CHAIN_NAME),
		.hook = attr_of(message, NFTA_CHAIN_HOOK),
		.is_nat = strcmp(attr_text(attr_of(message, NFTA_CHAIN_TYPE)), "nat") == 0,
		.drops_by_default = policy && number_of(policy) == NF_DROP};
}

/* The kernel lists the rules chain by chain, so the search begins at the chain of the last rule. */
static void add_rule(struct ruleset *r, struct nlmsghdr *message, size_t *at)
{
	const struct object_name id = name_of(message, NFTA_RULE_TABLE, NFTA_RULE_CHAIN);

	for (size_t i = 0; i < r->chains.n; i++, *at = (*at + 1) % r->chains.n) {
		if (!is_named(&r->chains.v[*at].id, &id, id.name))
			continue;
		LIST_ADD(&r->chains.v[*at].rules,
			(struct rule){attr_of(message, NFTA_RULE_EXPRESSIONS),
				number_of(attr_of(message, NFTA_RULE_HANDLE))});
		return;
	}
}

int ruleset_index(struct ruleset *r, struct err *err)
{
	int left = (int)r->messages.len;
	size_t at = 0;

	for (struct nlmsghdr *m = (void *)r->messages.data; left > 0 && nlmsg_ok(m, left);
		m = nlmsg_next(m, &left)) {
		const int type = NFNL_MSG_TYPE(m->nlmsg_type);

		if (NFNL_SUBSYS_ID(m->nlmsg_type) != NFNL_SUBSYS_NFTABLES ||
			!nlmsg_valid_hdr(m, sizeof(struct nfgenmsg)))
			continue;
		if (type == NFT_MSG_NEWTABLE)
			LIST_ADD(&r->tables, (struct ruleset_table){name_of(m, NFTA_TABLE_NAME,
									    NFTA_TABLE_NAME),
						     number_of(attr_of(m, NFTA_TABLE_FLAGS)) &
							     NFT_TABLE_F_DORMANT});
		else if (type == NFT_MSG_NEWCHAIN)
			LIST_ADD(&r->chains, chain_of(m));
		else if (type == NFT_MSG_NEWSET)
			LIST_ADD(&r->sets,
				(struct ruleset_set){name_of(m, NFTA_SET_TABLE, NFTA_SET_NAME),
					(uint32_t)number_of(attr_of(m, NFTA_SET_KEY_LEN)),
					(uint32_t)number_of(attr_of(m, SET_ATTR_COUNT))});
		else if (type == NFT_MSG_NEWRULE)
			add_rule(r, m, &at);
		if (MAX(r->chains.n, MAX(r->sets.n, r->tables.n)) > RULESET_MAX_OBJECTS)
			return err_set(err, ERR_BUSY,
				"the pod has more than %d tables, chains or sets",
				RULESET_MAX_OBJECTS);
	}
	return 0;
}

void ruleset_fini(struct ruleset *r)
{
	LIST_FOR_EACH (struct chain, chain, &r->chains)
		free(chain->rules.v);
	free(r->tables.v);
	free(r->chains.v);
	free(r->sets.v);
	buf_fini(&r->messages);
	*r = (struct ruleset){};
}
