/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Tables of records: the columns say how to make a cell's text from a row, for printing and sorting.
 *
 * A table that is too wide for the terminal is fitted in steps: brief cells and short UIDs, fewer
 * columns, shorter names. If that does not suffice the lines run over. Only prose is folded.
 */

#include "common/base/err.h"
#include "common/base/util.h"
#include "common/record/rec.h"
#include "statctl/output/output.h"

/* Appends the cell's text to out; without a text "-" is printed. */
typedef enum tint output_cell(const void *row, const void *ctx, struct buf *out);
/* The same for a cell that has no tint and needs only its row. */
typedef void output_text_cell(const void *row, struct buf *out);

struct output_column {
	const char *heading;
	bool is_name;  /* may be shortened */
	bool is_prose; /* may be folded; only the last column */
	bool number;   /* aligned to the right */
	bool wide;     /* only with -o wide */
	/* Not 0: left out if it does not fit, except with -o wide. Columns get the space in the order
	 * of this number, and those with the same number together. */
	unsigned char spare;
	output_cell *cell;
	output_text_cell *text;  /* instead of cell */
	output_text_cell *brief; /* replaces both on a narrow terminal; may be NULL */
	output_cell *sort_key;   /* replaces both for sorting; may be NULL */
	/* cell and text get this part of the row. With neither it is a string or a number, which may be unset. */
	size_t offset;
};
#define COLUMN_TEXT(s, member) .offset = REC_POINTER_(s, member, char)
#define COLUMN_INT(s, member)  .offset = REC_MEMBER_(s, member, struct rec_int), .number = true

struct output_table {
	const struct output_column *columns; /* the first one is the row's name */
	size_t n_columns;
	size_t row_size;
	const void *ctx; /* for the columns' functions */
};

/* Sorts the rows by this column, in natural order (dummy2 before dummy10); NULL: by the first one. The
 * case of the heading is ignored. ERR_INVALID with the names of the columns if it does not exist. */
[[nodiscard]] int output_table_sort(const struct output_table *t, void *rows, size_t n, const char *column,
	struct err *err);
/* Whether the name of a row matches this pattern of fnmatch(3). */
bool output_table_has(
	const struct output_table *t, const void *rows, size_t n, const char *pattern);
/* Prints the rows in format OUTPUT_TABLE, OUTPUT_WIDE or OUTPUT_NAME. "(none)" stands for an empty
 * table with headings. */
void output_table_print(
	const struct output_table *t, const void *rows, size_t n, enum output_format format);
