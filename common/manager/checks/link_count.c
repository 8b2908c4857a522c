/* SPDX-License-Identifier: Apache-2.0 */
#include "common/manager/checks/link_count.h"

#include <string.h>

#include "common/manager/link/link_setup.h"
#include "common/netdev/links/nl_netns.h"

static const char *identity_of(const struct link_info *link)
{
	return *link->parent ? link->parent : link->kind;
}

struct link_place *link_place_of(const struct link_ends *ends, const char *name)
{
	cleanup_link_info struct link_info link = {};
	struct err err;
	int id;

	if (nl_link_get(ends->pod, name, &link, &err) < 0 ||
		nl_netns_number(ends->host, ends->pod_netns_fd, &id, &err) < 0 ||
		id == NETNS_NO_ID)
		return NULL;
	return NEW(struct link_place, {id, true}, {link.ifindex, true},
		xstrdup(identity_of(&link)));
}

/* A record has 63 bits. */
static struct rec_int counter_of(uint64_t value)
{
	return (struct rec_int){(int64_t)(value & INT64_MAX), true};
}

struct counters *counters_of(const struct rtnl_link_stats64 *stats)
{
	struct counters *c = xcalloc(1, sizeof(*c));

	c->v[COUNTER_RX_BYTES] = counter_of(stats->rx_bytes);
	c->v[COUNTER_RX_PACKETS] = counter_of(stats->rx_packets);
	c->v[COUNTER_RX_DROPS] = counter_of(stats->rx_dropped);
	c->v[COUNTER_RX_ERRORS] = counter_of(stats->rx_errors);
	c->v[COUNTER_TX_BYTES] = counter_of(stats->tx_bytes);
	c->v[COUNTER_TX_PACKETS] = counter_of(stats->tx_packets);
	c->v[COUNTER_TX_DROPS] = counter_of(stats->tx_dropped);
	c->v[COUNTER_TX_ERRORS] = counter_of(stats->tx_errors);
	return c;
}

/* The pod can move its link away, and give the index to another one. */
[[nodiscard]] static int read_at_place(struct nl *host, const struct link_place *place,
	struct link_info *ret, struct rtnl_link_stats64 *ret_stats, struct err *err)
{
	int rc;

	nl_look_into(host, (int)place->netns_id.v);
	rc = nl_link_count(host, (int)place->ifindex.v, ret, ret_stats, err);
	nl_look_back(host);
	if (rc < 0 ? err->kind == ERR_NOT_FOUND
		   : strcmp(identity_of(ret), place->identity ? place->identity : "") != 0)
		return err_set(
			err, ERR_NOT_FOUND, "its link is not in the pod's namespace any more");
	return rc;
}

int link_at_place(
	struct nl *host, const struct link_place *place, struct link_info *ret, struct err *err)
{
	struct rtnl_link_stats64 unused;

	return read_at_place(host, place, ret, &unused, err);
}

int link_addresses_at_place(
	struct nl *host, const struct link_place *place, struct strlist *to, struct err *err)
{
	cleanup_address_list struct address_list list = {};
	int rc;

	nl_look_into(host, (int)place->netns_id.v);
	rc = nl_address_list_all(host, (int)place->ifindex.v, &list, err);
	nl_look_back(host);
	link_address_texts(&list, to);
	return rc;
}

void link_count(struct nl *host, const struct link_place *place, struct device_traffic *ret)
{
	cleanup_link_info struct link_info link = {};
	struct rtnl_link_stats64 stats;
	struct err err;

	if (read_at_place(host, place, &link, &stats, &err) < 0) {
		ret->problem = xstrdup(err.message);
		return;
	}
	ret->counters = counters_of(&stats);
	ret->if_name = xstrdup(link.name);
	str_sanitize(ret->if_name);
	ret->carrier = (struct rec_bool){link.up && link.flags & LINK_CARRIER, true};
}
