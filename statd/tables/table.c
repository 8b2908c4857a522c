/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The rows of a table are in several orders (row_order.c): one by key, for listing, and one for
 * each index. So a row needs only a few words in addition to its record, and no hash table that
 * grows in steps.
 *
 * A row's record is frozen together with its key (rec.h). The rows themselves are small, have
 * one size, and are allocated in blocks: an update replaces the record, and with rows in
 * between, a transaction over all of them would fragment the heap.
 *
 * A transaction does not free at once what it replaces or deletes, because the batch of changes
 * for the watchers points to it. While the watchers are called db->telling is set, and their
 * own changes open the next batch, which is reported in a later round. So a pointer that a
 * watcher receives stays valid until all watchers have been called.
 */
#include "statd/tables/table.h"

#include <assert.h>
#include <string.h>
#include <utlist.h>

#include "statd/tables/row_order.h"

#define ROWS_A_BLOCK 64

/* pub is the part that callers see. */
struct row {
	struct table_row pub;
	struct table *table;
};

struct row_block {
	struct row_block *next;
	struct row rows[ROWS_A_BLOCK];
};

/* The changes of one transaction to one table. */
struct batch {
	struct table_change *changes;
	size_t n_changes, max_changes;
	struct row **dead_rows; /* deleted */
	size_t n_dead_rows, max_dead_rows;
	void **dead_recs; /* replaced, or deleted */
	size_t n_dead_recs, max_dead_recs;
	bool initialized;
};

struct table_watch {
	struct table *table;
	table_watch_cb *cb; /* NULL: unwatched during a notification */
	void *ctx;
	uint64_t after; /* it is notified of revisions after this one */
	struct table_watch *next;
};

struct table {
	struct db *db;
	const struct table_def *def;
	uint64_t revision;
	struct row_order keys;
	struct row_order indexes[TABLE_MAX_INDEXES];
	struct row_block *blocks;
	struct row *free_rows; /* a list, linked by pub.rec */
	struct strlist expected, pending;
	struct table_watch *watches;
	struct batch open, reported;
	struct table *next;
};

struct db {
	uint64_t revision;
	unsigned depth;
	bool changed; /* the open transaction already has its revision */
	bool telling;
	struct table *tables;
};

/* --- rows in blocks ----------------------------------------------------------------------- */

static void add_block(struct table *table)
{
	struct row_block *block = xcalloc(1, sizeof(*block));

	LL_PREPEND(table->blocks, block);
	for (size_t i = ROWS_A_BLOCK; i-- > 0;) {
		block->rows[i].pub.rec = table->free_rows;
		table->free_rows = &block->rows[i];
	}
}

static struct row *row_new(struct table *table)
{
	struct row *row;

	if (!table->free_rows)
		add_block(table);
	row = table->free_rows;
	table->free_rows = (struct row *)(uintptr_t)row->pub.rec;
	*row = (struct row){.table = table};
	return row;
}

static void row_free(struct row *row)
{
	struct table *table = row->table;

	*row = (struct row){.pub.rec = table->free_rows};
	table->free_rows = row;
}

/* --- batches ------------------------------------------------------------------------------ */

static void batch_fini(struct batch *b)
{
	for (size_t i = 0; i < b->n_dead_rows; i++)
		row_free(b->dead_rows[i]);
	for (size_t i = 0; i < b->n_dead_recs; i++)
		free(b->dead_recs[i]);
	free(b->dead_rows);
	free(b->dead_recs);
	free(b->changes);
	*b = (struct batch){};
}

static void touch(struct table *table)
{
	struct db *db = table->db;

	if (!db->changed)
		db->revision++;
	db->changed = true;
	table->revision = db->revision;
}

static void record_change(struct table *table, enum table_op op, const char *key,
	const void *old_rec, const void *new_rec)
{
	struct batch *b = &table->open;

	b->changes = array_grown(b->changes, b->n_changes, &b->max_changes, sizeof(*b->changes));
	b->changes[b->n_changes++] = (struct table_change){
		.op = op, .key = key, .old_rec = old_rec, .new_rec = new_rec};
}

static void bury_rec(struct table *table, const void *rec)
{
	struct batch *b = &table->open;

	b->dead_recs =
		array_grown(b->dead_recs, b->n_dead_recs, &b->max_dead_recs, sizeof(*b->dead_recs));
	b->dead_recs[b->n_dead_recs++] = (void *)(uintptr_t)rec;
}

static void bury_row(struct table *table, struct row *row)
{
	struct batch *b = &table->open;

	b->dead_rows =
		array_grown(b->dead_rows, b->n_dead_rows, &b->max_dead_rows, sizeof(*b->dead_rows));
	b->dead_rows[b->n_dead_rows++] = row;
	bury_rec(table, row->pub.rec);
}

/* --- transactions ------------------------------------------------------------------------- */

static void tell_table(struct table *table, uint64_t revision)
{
	const struct table_commit commit = {
		.table = table,
		.revision = revision,
		.changes = table->reported.changes,
		.n_changes = table->reported.n_changes,
		.initialized = table->reported.initialized,
	};

	if (commit.n_changes == 0 && !commit.initialized)
		return;
	for (const struct table_watch *watch = table->watches; watch; watch = watch->next)
		if (watch->cb && watch->after < revision)
			watch->cb(watch->ctx, &commit);
}

static void sweep_watches(struct table *table)
{
	struct table_watch *watch, *next;

	LL_FOREACH_SAFE(table->watches, watch, next)
	{
		if (watch->cb)
			continue;
		LL_DELETE(table->watches, watch);
		free(watch);
	}
}

/* Closes the open transaction and notifies the watchers. */
static void tell_round(struct db *db)
{
	const uint64_t revision = db->revision;

	db->changed = false;
	for (struct table *table = db->tables; table; table = table->next) {
		table->reported = table->open;
		table->open = (struct batch){};
	}
	for (struct table *table = db->tables; table; table = table->next)
		tell_table(table, revision);
	for (struct table *table = db->tables; table; table = table->next) {
		batch_fini(&table->reported);
		sweep_watches(table);
	}
}

void db_begin(struct db *db)
{
	db->depth++;
}

void db_commit(struct db *db)
{
	assert(db->depth > 0);
	if (--db->depth > 0 || db->telling)
		return;
	db->telling = true;
	while (db->changed)
		tell_round(db);
	db->telling = false;
}

/* --- databases and tables ----------------------------------------------------------------- */

struct db *db_new(void)
{
	return xcalloc(1, sizeof(struct db));
}

static void table_free(struct table *table)
{
	struct table_watch *watch, *next_watch;
	struct row_block *block, *next_block;

	for (size_t i = 0; i < table->keys.n; i++)
		free((void *)(uintptr_t)table->keys.v[i]->rec);
	free(table->keys.v);
	for (size_t i = 0; i < table->def->n_indexes; i++)
		free(table->indexes[i].v);
	LL_FOREACH_SAFE(table->watches, watch, next_watch)
	{
		free(watch);
	}
	batch_fini(&table->open);
	LL_FOREACH_SAFE(table->blocks, block, next_block)
	{
		free(block);
	}
	strlist_fini(&table->expected);
	strlist_fini(&table->pending);
	free(table);
}

void db_free(struct db *db)
{
	struct table *table, *next;

	if (!db)
		return;
	assert(!db->telling);
	LL_FOREACH_SAFE(db->tables, table, next)
	{
		table_free(table);
	}
	free(db);
}

uint64_t db_revision(const struct db *db)
{
	return db->revision;
}

struct table *table_new(struct db *db, const struct table_def *def)
{
	struct table *table = NEW(struct table, .db = db, .def = def);

	assert(def->n_indexes <= TABLE_MAX_INDEXES);
	for (size_t i = 0; i < def->n_indexes; i++)
		table->indexes[i].value = def->indexes[i].value;
	LL_APPEND(db->tables, table);
	return table;
}

const struct table_def *table_def(const struct table *table)
{
	return table->def;
}

uint64_t table_revision(const struct table *table)
{
	return table->revision;
}

size_t table_count(const struct table *table)
{
	return table->keys.n;
}

/* --- rows --------------------------------------------------------------------------------- */

static struct row *row_of(const struct table_row *pub)
{
	return (struct row *)((uintptr_t)pub - offsetof(struct row, pub));
}

static struct row *row_find(const struct table *table, const char *key)
{
	const struct table_row *row = row_order_find(&table->keys, "", key);

	return row && strcmp(row->key, key) == 0 ? row_of(row) : NULL;
}

/* Sets the row's key and record. */
static void row_set(struct row *row, const void *rec, const char *key)
{
	row->pub.rec = rec_freeze(row->table->def->rec, rec, key, &row->pub.key);
	row->pub.revision = row->table->revision;
}

static void insert(struct table *table, const void *rec, const char *key)
{
	struct row *row;

	db_begin(table->db);
	touch(table);
	row = row_new(table);
	row_set(row, rec, key);
	row_order_insert(&table->keys, &row->pub);
	for (size_t i = 0; i < table->def->n_indexes; i++)
		row_order_insert(&table->indexes[i], &row->pub);
	record_change(table, TABLE_INSERT, row->pub.key, NULL, row->pub.rec);
	db_commit(table->db);
}

int table_insert(struct table *table, void *rec, struct err *err)
{
	cleanup_buf struct buf key = BUF_INIT;
	int r = 0;

	table->def->key(rec, &key);
	if (row_find(table, key.data))
		r = err_set(err, ERR_CONFLICT, "%s already exists in table %s", key.data,
			table->def->name);
	else
		insert(table, rec, key.data);
	rec_fini(table->def->rec, rec);
	return r;
}

/* The orders in which the new record has another position than the row has now, as a bit
 * mask. */
static unsigned moved_orders(const struct row *row, const void *rec)
{
	const struct table_def *def = row->table->def;
	unsigned moved = 0;

	for (size_t i = 0; i < def->n_indexes; i++)
		if (!str_equal(def->indexes[i].value(row->pub.rec), def->indexes[i].value(rec)))
			moved |= 1u << i;
	return moved;
}

static void update(struct row *row, const void *rec, const char *key)
{
	struct table *table = row->table;
	const unsigned moved = moved_orders(row, rec);
	const void *old_rec = row->pub.rec;

	db_begin(table->db);
	touch(table);
	for (size_t i = 0; i < table->def->n_indexes; i++)
		if (moved & 1u << i)
			row_order_remove(&table->indexes[i], &row->pub);
	row_set(row, rec, key);
	for (size_t i = 0; i < table->def->n_indexes; i++)
		if (moved & 1u << i)
			row_order_insert(&table->indexes[i], &row->pub);
	bury_rec(table, old_rec);
	record_change(table, TABLE_UPDATE, row->pub.key, old_rec, row->pub.rec);
	db_commit(table->db);
}

int table_update(struct table *table, void *rec, struct err *err)
{
	cleanup_buf struct buf key = BUF_INIT;
	struct row *row;
	int r = 0;

	table->def->key(rec, &key);
	row = row_find(table, key.data);
	if (!row)
		r = err_set(err, ERR_NOT_FOUND, "%s is not in table %s", key.data,
			table->def->name);
	else if (rec_equal(table->def->rec, row->pub.rec, rec))
		r = 1;
	else
		update(row, rec, key.data);
	rec_fini(table->def->rec, rec);
	return r;
}

bool table_delete(struct table *table, const char *key)
{
	struct row *row = row_find(table, key);

	if (!row)
		return false;
	db_begin(table->db);
	touch(table);
	row_order_remove(&table->keys, &row->pub);
	for (size_t i = 0; i < table->def->n_indexes; i++)
		row_order_remove(&table->indexes[i], &row->pub);
	bury_row(table, row);
	record_change(table, TABLE_DELETE, row->pub.key, row->pub.rec, NULL);
	db_commit(table->db);
	return true;
}

const struct table_row *table_row(const struct table *table, const char *key)
{
	const struct row *row = row_find(table, key);

	return row ? &row->pub : NULL;
}

const void *table_get(const struct table *table, const char *key)
{
	const struct row *row = row_find(table, key);

	return row ? row->pub.rec : NULL;
}

const struct table_row *table_first(const struct table *table)
{
	return table->keys.n ? table->keys.v[0] : NULL;
}

const struct table_row *table_next(const struct table_row *row)
{
	return row_order_next(&row_of(row)->table->keys, row);
}

const struct table_row *table_index_first(
	const struct table *table, size_t index, const char *value)
{
	const struct row_order *o = &table->indexes[index];
	const struct table_row *row;

	assert(index < table->def->n_indexes);
	row = row_order_find(o, value, "");
	return row && strcmp(o->value(row->rec), value) == 0 ? row : NULL;
}

const struct table_row *table_index_next(const struct table_row *row, size_t index)
{
	struct row_order *o = &row_of(row)->table->indexes[index];
	const struct table_row *next = row_order_next(o, row);

	return next && strcmp(o->value(next->rec), o->value(row->rec)) == 0 ? next : NULL;
}

/* --- completeness ------------------------------------------------------------------------- */

void table_expect(struct table *table, const char *initializer)
{
	if (strlist_has(&table->expected, initializer))
		return;
	strlist_add(&table->expected, initializer);
	strlist_add(&table->pending, initializer);
}

void table_initialized(struct table *table, const char *initializer)
{
	if (!strlist_has(&table->pending, initializer))
		return;
	strlist_remove(&table->pending, initializer);
	if (table->pending.n > 0)
		return;
	db_begin(table->db);
	touch(table);
	table->open.initialized = true;
	db_commit(table->db);
}

bool table_is_initialized(const struct table *table)
{
	return table->pending.n == 0;
}

const struct strlist *table_pending(const struct table *table)
{
	return &table->pending;
}

/* --- watching ----------------------------------------------------------------------------- */

struct table_watch *table_watch(struct table *table, table_watch_cb *cb, void *ctx)
{
	struct table_watch *watch = NEW(struct table_watch,
		.table = table,
		.cb = cb,
		.ctx = ctx,
		/* an open transaction is reported completely, because it is one commit */
		.after = table->db->changed ? table->db->revision - 1 : table->db->revision);

	LL_APPEND(table->watches, watch);
	return watch;
}

void table_unwatch(struct table_watch *watch)
{
	if (!watch)
		return;
	watch->cb = NULL;
	if (!watch->table->db->telling)
		sweep_watches(watch->table);
}
