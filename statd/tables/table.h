/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * In-memory tables of records, with transactions, indexes, revisions and watchers.
 *
 * A database has a few tables and one revision number. A table has records of one type, each
 * with a text key that is computed from the record. Rows can be listed in the byte order of the
 * keys, and looked up by key or by an index. A watcher of a table is notified once per
 * transaction.
 *
 * A table also knows whether it is complete: at startup table_expect() names the initializers
 * that will fill it, and until each of them has called table_initialized() rows may be missing.
 *
 * Nothing here blocks, and no error depends on a peer's input. Passing NULL as database or
 * table is a bug.
 */

#include <stddef.h>
#include <stdint.h>

#include "common/base/err.h"
#include "common/base/util.h"
#include "common/wire/api_query.h"
#include "statd/tables/row_order.h"

struct db;
struct table;

struct table_index_def {
	const char *name;
	/* The string by which rec is found, borrowed from it; NULL: rec is not in this
	 * index. */
	const char *(*value)(const void *rec);
};

#define TABLE_MAX_INDEXES 5

struct table_def {
	const char *name;
	const struct rec_desc *rec;
	/* Writes the key of rec to out, which is empty. An update cannot change the key. */
	void (*key)(const void *rec, struct buf *out);
	const struct table_index_def *indexes; /* at most TABLE_MAX_INDEXES */
	size_t n_indexes;
};

/* --- databases ---------------------------------------------------------------------------- */

struct db *db_new(void);
/* Frees the tables and their watches too. db may be NULL. */
void db_free(struct db *db);

/* Increases by one with each transaction that changes something. */
uint64_t db_revision(const struct db *db);

/* All changes between db_begin() and db_commit() have one revision and are reported to watchers
 * as one commit. Calls nest; the outermost pair counts. A change outside is a transaction of
 * its own. There is no rollback: check everything before the first change. */
void db_begin(struct db *db);
void db_commit(struct db *db);

/* --- tables ------------------------------------------------------------------------------- */

/* def must stay valid. The database owns the table. */
struct table *table_new(struct db *db, const struct table_def *def);
const struct table_def *table_def(const struct table *table);
uint64_t table_revision(const struct table *table); /* of its last change; 0: no change yet */
size_t table_count(const struct table *table);

/* Both always take ownership of the contents of rec and leave rec zeroed. insert: ERR_CONFLICT
 * if the key exists. update: ERR_NOT_FOUND if it does not exist; 1 if the record is equal to
 * the present one: then nothing changes and watchers are not notified. */
[[nodiscard]] int table_insert(struct table *table, void *rec, struct err *err);
[[nodiscard]] int table_update(struct table *table, void *rec, struct err *err);
/* Returns whether the row existed. */
bool table_delete(struct table *table, const char *key);

/* Borrowed; NULL if the row does not exist. */
const struct table_row *table_row(const struct table *table, const char *key);
const void *table_get(const struct table *table, const char *key); /* its record */

/* All rows, in the byte order of their keys. The current row may be updated. It may be deleted
 * after table_next() has returned the following one. */
const struct table_row *table_first(const struct table *table);
const struct table_row *table_next(const struct table_row *row);
#define TABLE_FOR_EACH(at, table)                                                              \
	for (const struct table_row *at = table_first(table); at; at = table_next(at))
/* The rows with this value in the index, under the same rules; an update must not change that
 * value. */
const struct table_row *table_index_first(
	const struct table *table, size_t index, const char *value);
const struct table_row *table_index_next(const struct table_row *row, size_t index);

/* --- completeness ------------------------------------------------------------------------- */

/* Both ignore a repeated name. A table without expected initializers is initialised. */
void table_expect(struct table *table, const char *initializer);
void table_initialized(struct table *table, const char *initializer);
bool table_is_initialized(const struct table *table);
/* The names of the initializers that are still missing, in the order of table_expect().
 * Borrowed. */
const struct strlist *table_pending(const struct table *table);

/* --- watching ----------------------------------------------------------------------------- */

struct table_change {
	enum table_op op;
	const char *key;
	const void *old_rec; /* NULL for an insert */
	const void *new_rec; /* NULL for a delete */
};

/* The changes of one transaction to one table, in their order. */
struct table_commit {
	const struct table *table;
	uint64_t revision;
	const struct table_change *changes;
	size_t n_changes; /* 0 if the table only became initialised */
	bool initialized; /* the table became initialised with this transaction */
};

/* commit is borrowed for the call. A watcher may change tables, watch and unwatch. Its changes
 * are a later transaction, which is reported after this one. */
typedef void table_watch_cb(void *ctx, const struct table_commit *commit);

struct table_watch;
struct table_watch *table_watch(struct table *table, table_watch_cb *cb, void *ctx);
/* cb is not called any more. watch may be NULL. */
void table_unwatch(struct table_watch *watch);
