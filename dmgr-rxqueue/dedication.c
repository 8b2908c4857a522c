/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each call compares the kernel, the configuration and the record, and makes the record that should follow. An adapter is
 * changed only as far as the present record allows to undo, so a change takes two calls, and the process may be killed anywhere.
 */
#include "dmgr-rxqueue/dedication.h"

#include <errno.h>

#include "dmgr-rxqueue/reservations.h"
#include "dmgr-rxqueue/rss.h"
#include "dmgr-rxqueue/split.h"

#define MSG_RSS_SET                                                                            \
	48 /* ETHTOOL_MSG_RSS_SET, which came with the reports of RSS in Linux 6.17 */

struct round {
	struct rxqueue *r;
	struct device_list *inventory;
	struct rxqueue_record recorded, next;
	struct REC_LIST(int) seen; /* interfaces, by index */
	bool is_unsure; /* a configured interface could not be looked up: it may be any */
	bool again;
};

struct adapter {
	const struct link_info *link;
	const struct rxqueue_iface *iface; /* NULL: it is no longer configured */
	const struct adapter_record *recorded;
	struct queue_set held;
	struct adapter_record next;
};

static void lack(struct round *round, const struct adapter *a, struct err *err)
{
	(void)err_wrap(err, "RX queue interface %s", a->link->name);
	manager_lack(&round->r->host, round->inventory, LOG_WARN,
		(struct lack_key){"queues-not-dedicated", NULL, a->link->name}, err->message);
}

/* An interface that is down has no active queues. Its table stays until it is up, or no longer needed. */
[[nodiscard]] static int converge_rss(struct round *round, struct adapter *a, struct err *err)
{
	struct rxqueue *r = round->r;
	cleanup_queue_list struct queue_list queues = {};
	struct queue_set apart = a->held;
	struct rss_task task = {&r->host.nl, a->link->name, 0, &apart, a->recorded->rss};
	const unsigned count = a->iface ? (unsigned)a->iface->count.v : 0;

	if (a->link->up && queues_list(&r->queues, a->link->ifindex, &queues, err) == 0)
		task.n_queues = queues.n;
	if (task.n_queues == 0 && (a->iface || a->held.n > 0)) {
		a->next.rss = rss_record_copy(a->recorded->rss);
		return 0;
	}
	for (unsigned i = 1; count < task.n_queues && i <= count; i++)
		queue_set_add(&apart, task.n_queues - i);
	return rss_converge(&task, &a->next.rss, err) < 0 ? err_wrap(err, "RSS") : 0;
}

[[nodiscard]] static int converge_split(struct round *round, struct adapter *a, struct err *err)
{
	const struct split_record *was = a->recorded->split;
	const bool is_wanted = a->iface && a->iface->header_split.v;
	const struct ethtool_link link = rxqueue_ethtool(round->r, a->link->name);
	struct split_record next = was ? *was : (struct split_record){};
	int rc = 0;

	if (!was && !is_wanted)
		return 0;
	if (!was && (rc = split_is_supported(&link, err)) == 0)
		return err_set(err, ERR_INVALID,
			"headerSplit: its driver does not have the setting tcp-data-split");
	if (!was && (rc < 0 || split_read(&link, &next, err) < 0))
		return err_wrap(err, "headerSplit");
	if (was && is_wanted) {
		rc = split_turn_on(&link, &next, (uint32_t)a->iface->split_threshold.v, err);
	} else if (was && a->held.n == 0) {
		rc = split_restore(&link, was, err);
		if (rc == 0)
			return 0;
	}
	a->next.split = xmemdup(&next, sizeof(next));
	return rc < 0 ? err_wrap(err, "headerSplit") : 0;
}

static void converge(
	struct round *round, const struct link_info *link, const struct rxqueue_iface *iface)
{
	static const struct adapter_record nothing;
	struct adapter a = {link, iface, record_find(&round->recorded, link->ifindex),
		.next.ifindex = {link->ifindex, true}};
	struct err err;

	for (size_t i = 0; i < round->seen.n; i++)
		if (round->seen.v[i] == link->ifindex)
			return;
	LIST_ADD(&round->seen, link->ifindex);
	if (!a.recorded)
		a.recorded = &nothing;
	reservations_of_link(round->r, link, &a.held);
	if (converge_rss(round, &a, &err) < 0) {
		lack(round, &a, &err);
		round->again = true;
	}
	if (converge_split(round, &a, &err) < 0) {
		lack(round, &a, &err);
		round->again |= err.sys != 0;
	}
	round->again |= a.next.rss && !(round->r->ethtool.commands >> MSG_RSS_SET & 1);
	record_add(&round->next, &a.next);
}

/* Of an adapter that is not configured any more. One that is gone has lost its settings. */
static void converge_index(struct round *round, int ifindex)
{
	const struct adapter_record *recorded = record_find(&round->recorded, ifindex);
	cleanup_link_info struct link_info link = {};
	struct err err = ERR_INIT;
	struct adapter_record copy;

	if (!round->is_unsure &&
		nl_link_get_by_index(&round->r->host.nl, ifindex, &link, &err) == 0) {
		converge(round, &link, NULL);
	} else if (err.kind != ERR_NOT_FOUND && recorded &&
		   !record_find(&round->next, ifindex)) {
		rec_copy(&rec_adapter_record, &copy, recorded);
		record_add(&round->next, &copy);
		round->again = true;
	}
}

static void read_record(const struct packed *record, struct rxqueue_record *ret)
{
	json_auto_t *tree = packed_open(record);
	struct err err;

	if (tree && rec_decode(&rec_rxqueue_record, tree, REC_LENIENT, "record", NULL, ret,
			    &err) < 0)
		LOG(ERROR, FIELDS(F("err", err.message)),
			"the record is dropped: adapters will not be restored");
}

int dedication_converge(struct rxqueue *r, struct device_list *inventory)
{
	struct round round = {.r = r, .inventory = inventory};
	cleanup_free struct packed *next = NULL;

	read_record(r->host.record, &round.recorded);
	/* an adapter whose queues cannot be offered is not changed */
	for (size_t i = 0; r->ethtool.id && i < r->config.ifaces.n; i++) {
		cleanup_link_info struct link_info link = {};
		struct err err; /* the inventory has it */

		if (nl_link_get(&r->host.nl, r->config.ifaces.v[i].if_name, &link, &err) == 0)
			converge(&round, &link, &r->config.ifaces.v[i]);
		else
			round.is_unsure |= err.kind != ERR_NOT_FOUND;
	}
	for (size_t i = 0; i < round.recorded.adapters.n; i++)
		converge_index(&round, (int)round.recorded.adapters.v[i].ifindex.v);
	for (size_t i = 0; i < r->reservations.n; i++)
		if (r->reservations.v[i].ifindex)
			converge_index(&round, r->reservations.v[i].ifindex);
	if (round.next.adapters.n > 0)
		next = rec_packed(&rec_rxqueue_record, &round.next);
	rec_fini(&rec_rxqueue_record, &round.recorded);
	rec_fini(&rec_rxqueue_record, &round.next);
	free(round.seen.v);
	if (packed_equal(next, r->host.record))
		return round.again || round.is_unsure;
	r->host.new_record = take_ptr(next);
	return MANAGER_RECORD_FIRST;
}
