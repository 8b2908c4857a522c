/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/config/vf_division.h"

#include <ctype.h>
#include <string.h>

#include "common/record/spelling.h"

#define DEFAULT_VFS 8

int vf_range_parse(const char *parent, struct vf_range *ret)
{
	const char *hash = strchr(parent, '#');
	struct vf_range range;
	char *end;

	if (!hash)
		return 0;
	if (!isdigit((unsigned char)hash[1]))
		return -1;
	range.first = range.last = strtoll(hash + 1, &end, 10);
	if (*end == '-' && isdigit((unsigned char)end[1]))
		range.last = strtoll(end + 1, &end, 10);
	if (*end || range.last < range.first || range.last > MAX_VF_NUMBER)
		return -1;
	*ret = range;
	return 1;
}

char *vf_port_of(const char *parent)
{
	cleanup_free char *port = xmemdup0(parent, strcspn(parent, "#"));
	char *address = spelling_of_pci_addr(port);

	return address ? address : take_ptr(port);
}

/* The first network of the same vfPool, or the network itself. */
static const struct network *first_of_pool(
	const struct network_list *networks, const struct network *network)
{
	const struct network *first = network->pool.vf_pool ? networks->v : network;

	while (!str_equal(first->pool.vf_pool, network->pool.vf_pool) && first != network)
		first++;
	return first;
}

/* Whether the network has VFs of this port, and is the first of its vfPool or has none. */
static bool has_share_of(
	const struct network_list *networks, const struct network *network, const char *port)
{
	cleanup_free char *own =
		network_has_functions(network) ? vf_port_of(network->parent) : NULL;

	return str_equal(own, port) && first_of_pool(networks, network) == network;
}

[[nodiscard]] static int check_same_share(const struct network *first,
	const struct network *network, const char **ret_field, struct err *err)
{
	*ret_field = str_equal(first->parent, network->parent) ? "count" : "parent";
	if (str_equal(first->parent, network->parent) && first->count.v == network->count.v)
		return 0;
	return err_set(err, ERR_INVALID,
		"differs from that of network %s, which has the same vfPool: give both the same parent and count",
		first->name);
}

/* Places the shares of the networks whose parent has a range. */
[[nodiscard]] static int place_ranges(const struct network_list *networks,
	const struct network *own, struct vf_share *share, struct err *err)
{
	const bool has_range = vf_range_parse(own->parent, &share->range) > 0;

	LIST_FOR_EACH (const struct network, other, networks) {
		struct vf_range range;

		if (!has_share_of(networks, other, share->port) ||
			vf_range_parse(other->parent, &range) <= 0)
			continue;
		if (has_range && other < own && range.first <= share->range.last &&
			share->range.first <= range.last)
			return err_set(err, ERR_INVALID,
				"has some of the VFs of network %s: choose other VFs, or give both networks the same parent and vfPool",
				other->name);
		share->port_count = MAX(share->port_count, range.last + 1);
	}
	return 0;
}

/* Places the other shares after the ranges, and settles the port's number of VFs. */
static void place_counts(
	const struct network_list *networks, const struct network *own, struct vf_share *share)
{
	size_t n_shares = 0, n_counted = 0;
	int64_t stated = 0;

	LIST_FOR_EACH (const struct network, other, networks) {
		const int64_t first = share->port_count;

		if (!has_share_of(networks, other, share->port))
			continue;
		n_shares++;
		if (strchr(other->parent, '#')) {
			stated = MAX(stated, other->count.v);
			continue;
		}
		n_counted++;
		share->port_count += other->count.set ? other->count.v : DEFAULT_VFS;
		if (other == own)
			share->range = (struct vf_range){first, share->port_count - 1};
	}
	share->port_count = MAX(share->port_count, stated);
	share->has_all = n_shares == 1 && n_counted == 1 && !own->count.set;
	share->any_count = share->has_all || (n_counted == 0 && stated == 0);
}

char *vf_division_explain(
	const struct network_list *networks, const struct network *network, const char *message)
{
	cleanup_free char *port =
		network_has_functions(network) ? vf_port_of(network->parent) : NULL;
	const struct network *without_count = NULL;
	size_t n_shares = 0;

	LIST_FOR_EACH (const struct network, other, networks) {
		if (!port || !has_share_of(networks, other, port))
			continue;
		n_shares++;
		if (!other->count.set && !strchr(other->parent, '#'))
			without_count = other;
	}
	if (n_shares < 2 || !without_count)
		return xstrdup(message);
	return xasprintf(
		"%s. Network %s has no count, so it takes %d of the port's VFs for itself: give all networks of the port the same vfPool, or each a count",
		message, without_count->name, DEFAULT_VFS);
}

int vf_division_find(const struct network_list *networks, const struct network *network,
	struct vf_share *ret, const char **ret_field, struct err *err)
{
	const struct network *own = first_of_pool(networks, network);
	struct vf_share share = {};

	if (check_same_share(own, network, ret_field, err) < 0)
		return -1;
	*ret_field = "parent";
	share.port = vf_port_of(own->parent);
	if (place_ranges(networks, own, &share, err) < 0) {
		free(share.port);
		return -1;
	}
	place_counts(networks, own, &share);
	*ret = share;
	return 0;
}
