/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The table that is written is the administrator's, with other queues in the entries that name reserved ones. So flows on
 * the node's own queues stay where they are.
 *
 * A table that the record does not know is from another program, or from the driver after a change of its queues. It takes
 * the place of the recorded one: that is the table which the node would have without netclaim.
 */
#include "dmgr-rxqueue/rss.h"

#include <errno.h>

#include "common/netdev/ethtool/ethtool.h"

LIST_TYPE(table, uint32_t);
#define cleanup_table __attribute__((cleanup(table_fini)))

[[nodiscard]] static int table_read(struct nl *nl, const char *if_name, uint32_t context,
	struct table *ret, struct err *err)
{
	const int n = ethtool_rss_read_table(nl, if_name, context, &ret->v, err);

	ret->n = n > 0 ? (unsigned)n : 0;
	return n;
}

/* FNV-1a. Those of common/base differ from process to process. */
static int64_t hash_of(const struct table *t)
{
	uint64_t hash = 0xcbf29ce484222325;

	for (unsigned i = 0; i < t->n; i++)
		hash = (hash ^ t->v[i]) * 0x100000001b3;
	return (int64_t)(hash >> 1);
}

/* NULL for ethtool_rxfh_indir_default(), which follows the number of queues. */
static char *text_of(const struct table *t, unsigned n_queues)
{
	struct buf text = BUF_INIT;
	bool is_default = n_queues > 0;

	for (unsigned i = 0; is_default && i < t->n; i++)
		is_default = t->v[i] == i % n_queues;
	for (unsigned i = 0; !is_default && i < t->n; i++)
		buf_printf(&text, "%u ", t->v[i]);
	return text.data;
}

static struct table table_of(const char *text, unsigned size, unsigned n_queues)
{
	struct table t = {xcalloc(size, sizeof(*t.v)), size};
	char *end;

	for (unsigned i = 0; i < size; i++) {
		t.v[i] = text ? (uint32_t)strtoul(text, &end, 10) : i % MAX(n_queues, 1U);
		text = text ? end : NULL;
	}
	return t;
}

static bool is_nodes(const struct rss_task *task, uint32_t queue)
{
	return queue < task->n_queues && !queue_set_has(task->apart, queue);
}

/* The entries go in turn to the queues that the table has for the node, or to all of the node's if it has none. Returns
 * whether any is changed. */
static bool take_out(const struct rss_task *task, struct table *t)
{
	cleanup_free uint32_t *others = xcalloc(task->n_queues + 1, sizeof(*others));
	struct queue_set used = {};
	unsigned n = 0, n_changed = 0;

	for (unsigned i = 0; i < t->n; i++)
		if (is_nodes(task, t->v[i]))
			queue_set_add(&used, t->v[i]);
	for (uint32_t queue = 0; queue < task->n_queues; queue++)
		if (used.n == 0 ? is_nodes(task, queue) : queue_set_has(&used, queue))
			others[n++] = queue;
	for (unsigned i = 0; n > 0 && i < t->n; i++)
		if (!is_nodes(task, t->v[i]))
			t->v[i] = others[n_changed++ % n];
	return n_changed > 0;
}

/* EINVAL: the table names a queue that the adapter no longer has. */
[[nodiscard]] static int restore(const struct rss_task *task, unsigned size, struct err *err)
{
	cleanup_table struct table was = table_of(task->recorded->table, size, task->n_queues);

	if (task->recorded->table &&
		ethtool_rss_write_table(task->nl, task->if_name, was.v, size, err) == 0)
		return 0;
	if (task->recorded->table && err->sys != EINVAL)
		return -1;
	return ethtool_rss_reset(task->nl, task->if_name, err);
}

static struct rss_record *record_new(const char *table, int64_t written, int64_t replaced)
{
	return NEW(struct rss_record, xstrdup_opt(table), {written, true}, {replaced, true});
}

struct rss_record *rss_record_copy(const struct rss_record *r)
{
	return r ? record_new(r->table, r->written.v, r->replaced.v) : NULL;
}

int rss_converge(const struct rss_task *task, struct rss_record **ret, struct err *err)
{
	const struct rss_record *r = task->recorded;
	cleanup_table struct table now = {}, wanted = {};
	cleanup_free char *was = NULL;
	int rc = table_read(task->nl, task->if_name, 0, &now, err);
	bool is_ours;

	*ret = NULL;
	if (rc <= 0) {
		*ret = rss_record_copy(r);
		if (rc == 0 && r)
			return err_set(err, ERR_BUSY, "its driver does not show the table now");
		return rc;
	}
	is_ours = r && (hash_of(&now) == r->written.v || hash_of(&now) == r->replaced.v);
	was = is_ours ? xstrdup_opt(r->table) : text_of(&now, task->n_queues);
	wanted = table_of(was, (unsigned)now.n, task->n_queues);
	if (task->apart->n == 0 || !take_out(task, &wanted)) {
		rc = is_ours ? restore(task, (unsigned)now.n, err) : 0;
		*ret = rc < 0 ? rss_record_copy(r) : NULL;
		return rc;
	}
	if (!is_ours || r->written.v != hash_of(&wanted)) {
		*ret = record_new(was, hash_of(&wanted), hash_of(&now));
		return 0;
	}
	*ret = rss_record_copy(r);
	if (hash_of(&now) == r->written.v)
		return 0;
	return ethtool_rss_write_table(
		task->nl, task->if_name, wanted.v, (uint32_t)wanted.n, err);
}

int rss_named(struct nl *nl, const char *if_name, uint32_t context, struct queue_set *ret,
	struct err *err)
{
	cleanup_table struct table t = {};

	if (table_read(nl, if_name, context, &t, err) < 0)
		return -1;
	for (unsigned i = 0; i < t.n; i++)
		queue_set_add(ret, t.v[i]);
	return t.n > 0;
}
