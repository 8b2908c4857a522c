/* SPDX-License-Identifier: Apache-2.0 */
/* Tables: the texts of all cells are made first, then the columns are fitted, then printed. */
#include "statctl/output/table.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>
#include <wchar.h>

#define GAP      "  "
#define UID_SHOW 8 /* characters of a shortened UID, as kubectl and container runtimes show */
#define MIN_NAME 12 /* a name is not shortened further */
#define READABLE_NAME 24 /* spare columns are left out before a name gets shorter */
#define MIN_NAMESPACE 5
#define MIN_PROSE     24 /* with less space prose begins on the next line */
#define PROSE_INDENT  4
#define MAX_SPARE     8

struct cell {
	char *text;
	size_t width;
	enum tint tint;
};

struct grid {
	const struct output_column **columns;
	size_t n_columns, n_rows;
	struct cell *cells; /* row by row */
	size_t *widths;     /* of the columns */
	size_t fold_at;     /* the width of the terminal; 0: prose is not folded */
};

/* --- texts ------------------------------------------------------------------------------------ */

/* In columns of the terminal. */
static size_t width_of(const char *text)
{
	const size_t len = strlen(text);
	cleanup_free wchar_t *wide = xcalloc(len + 1, sizeof(*wide));
	const size_t n = mbstowcs(wide, text, len);
	int width = n == (size_t)-1 ? -1 : wcswidth(wide, n);

	return width < 0 ? len : (size_t)width;
}

/* Appends len characters of text, or width with a mark in their middle: names of pods and
 * interfaces often differ at the end only. */
static void put_shortened(const char *text, size_t len, size_t width, struct buf *out)
{
	const char *mark = MB_CUR_MAX > 1 ? "\xe2\x80\xa6" : "~";
	const size_t head = width / 2, tail = width - head - 1;

	if (len <= width)
		buf_put(out, text, len);
	else
		buf_printf(out, "%.*s%s%.*s", (int)head, text, mark, (int)tail, text + len - tail);
}

/* Of "namespace/name" the namespace is shortened first. */
static void shorten_name(struct cell *cell, size_t width)
{
	const size_t len = strlen(cell->text), first = strcspn(cell->text, "/");
	struct buf text = BUF_INIT;

	/* a text with wide characters is left as it is */
	if (cell->width <= width || cell->width != len)
		return;
	if (first < len) {
		const size_t rest = len - first;
		const size_t kept = MIN(first, MAX(width - MIN(width, rest), MIN_NAMESPACE));

		put_shortened(cell->text, first, kept, &text);
		put_shortened(cell->text + first, rest, width - kept, &text);
	} else {
		put_shortened(cell->text, len, width, &text);
	}
	free(cell->text);
	cell->text = buf_take(&text);
	cell->width = width;
}

/* A UID, or the one behind a slash in a device with a share. */
static void shorten_uid(struct cell *cell)
{
	static const char form[] = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
	const char *slash = strrchr(cell->text, '/');
	const size_t at = slash ? (size_t)(slash + 1 - cell->text) : 0;

	if (strlen(cell->text + at) != strlen(form))
		return;
	for (size_t i = 0; form[i]; i++)
		if ((cell->text[at + i] == '-') != (form[i] == '-'))
			return;
	cell->text[at + UID_SHOW] = '\0';
	cell->width = width_of(cell->text);
}

static enum tint put_cell(
	const struct output_column *column, const void *row, const void *ctx, struct buf *out)
{
	const void *member = (const char *)row + column->offset;
	const struct rec_int *number = member;
	const char *const *text = member;

	if (column->cell)
		return column->cell(member, ctx, out);
	if (column->text)
		column->text(member, out);
	else if (!column->number)
		buf_puts(out, *text ? *text : "");
	else if (number->set)
		buf_printf(out, "%" PRId64, number->v);
	return TINT_NONE;
}

static void make_cell(const struct output_column *column, const void *row, const void *ctx,
	bool brief, struct cell *cell)
{
	struct buf text = BUF_INIT;

	cell->tint = TINT_NONE;
	if (brief && column->brief)
		column->brief(row, &text);
	else
		cell->tint = put_cell(column, row, ctx, &text);
	if (text.len == 0)
		buf_puts(&text, "-");
	cell->text = buf_take(&text);
	str_sanitize(cell->text);
	cell->width = width_of(cell->text);
}

/* --- the grid --------------------------------------------------------------------------------- */

static void grid_init(struct grid *g, const struct output_table *t, const void *rows, size_t n,
	bool wide, bool brief)
{
	*g = (struct grid){.n_rows = n};
	g->columns = xcalloc(t->n_columns, sizeof(*g->columns));
	for (size_t c = 0; c < t->n_columns; c++)
		if (wide || !t->columns[c].wide)
			g->columns[g->n_columns++] = &t->columns[c];
	g->cells = xcalloc(n * g->n_columns + 1, sizeof(*g->cells));
	g->widths = xcalloc(g->n_columns, sizeof(*g->widths));
	for (size_t r = 0; r < n; r++)
		for (size_t c = 0; c < g->n_columns; c++)
			make_cell(g->columns[c], (const char *)rows + r * t->row_size, t->ctx,
				brief, &g->cells[r * g->n_columns + c]);
}

static void grid_fini(struct grid *g)
{
	for (size_t i = 0; i < g->n_rows * g->n_columns; i++)
		free(g->cells[i].text);
	free(g->cells);
	free(g->columns);
	free(g->widths);
}

/* Returns the width of the whole table. */
static size_t measure(struct grid *g)
{
	size_t total = g->n_columns ? (g->n_columns - 1) * strlen(GAP) : 0;

	for (size_t c = 0; c < g->n_columns; c++) {
		g->widths[c] = output_settings()->no_headers ? 0 : strlen(g->columns[c]->heading);
		for (size_t r = 0; r < g->n_rows; r++)
			g->widths[c] = MAX(g->widths[c], g->cells[r * g->n_columns + c].width);
		total += g->widths[c];
	}
	return total;
}

/* The widest column of names that can be shortened; n_columns: none. */
static size_t widest_name(const struct grid *g)
{
	size_t widest = g->n_columns;

	for (size_t c = 0; c < g->n_columns; c++)
		if (g->columns[c]->is_name && g->widths[c] > MIN_NAME &&
			(widest == g->n_columns || g->widths[c] > g->widths[widest]))
			widest = c;
	return widest;
}

/* The width of the columns that are shown, with names that are still readable. Prose can begin on
 * the next line. */
static size_t readable_width(const struct grid *g, const bool *shown)
{
	size_t total = 0;

	for (size_t c = 0; c < g->n_columns; c++)
		if (shown[c] && !g->columns[c]->is_prose)
			total += (c ? strlen(GAP) : 0) +
				 (g->columns[c]->is_name ? MIN(g->widths[c], READABLE_NAME) : g->widths[c]);
	return total;
}

/* A spare column with nothing but dashes and zeros gets its space after all others. */
static unsigned rank_of(const struct grid *g, size_t c)
{
	const unsigned spare = g->columns[c]->spare;

	for (size_t r = 0; spare && r < g->n_rows; r++) {
		const char *text = g->cells[r * g->n_columns + c].text;

		if (strcmp(text, "-") != 0 && strcmp(text, "0") != 0)
			return spare;
	}
	return spare ? spare + MAX_SPARE : 0;
}

static void keep_columns(struct grid *g, const bool *shown)
{
	size_t n = 0;

	for (size_t i = 0; i < g->n_rows * g->n_columns; i++)
		if (shown[i % g->n_columns])
			g->cells[n++] = g->cells[i];
		else
			free(g->cells[i].text);
	n = 0;
	for (size_t c = 0; c < g->n_columns; c++)
		if (shown[c])
			g->columns[n++] = g->columns[c];
	g->n_columns = n;
}

static void drop_spare_columns(struct grid *g, size_t width)
{
	cleanup_free bool *shown = xcalloc(g->n_columns, sizeof(*shown));

	(void)measure(g);
	for (unsigned rank = 0; rank <= 2 * MAX_SPARE; rank++) {
		for (size_t c = 0; c < g->n_columns; c++)
			shown[c] |= rank_of(g, c) == rank;
		if (rank == 0 || readable_width(g, shown) <= width)
			continue;
		for (size_t c = 0; c < g->n_columns; c++)
			shown[c] &= rank_of(g, c) != rank;
	}
	keep_columns(g, shown);
}

static void fit(struct grid *g, size_t width, bool wide)
{
	size_t total, c;

	for (size_t i = 0; i < g->n_rows * g->n_columns; i++)
		if (g->columns[i % g->n_columns]->is_name)
			shorten_uid(&g->cells[i]);
	if (!wide)
		drop_spare_columns(g, width);
	total = measure(g);
	if (g->columns[g->n_columns - 1]->is_prose) {
		total -= g->widths[g->n_columns - 1] + strlen(GAP);
		g->fold_at = width;
	}
	while (total > width && (c = widest_name(g)) < g->n_columns) {
		g->widths[c]--;
		total--;
	}
	for (size_t i = 0; i < g->n_rows * g->n_columns; i++)
		if (g->columns[i % g->n_columns]->is_name)
			shorten_name(&g->cells[i], g->widths[i % g->n_columns]);
}

/* --- printing --------------------------------------------------------------------------------- */

/* Prints the last cell of a row, in lines that end after a space or comma where there is one. */
static void print_folded(const struct grid *g, const char *text)
{
	size_t indent = 0, room;

	for (size_t c = 0; c + 1 < g->n_columns; c++)
		indent += g->widths[c] + strlen(GAP);
	if (indent + MIN(width_of(text), MIN_PROSE) > g->fold_at) {
		indent = PROSE_INDENT;
		printf("\n%*s", (int)indent, "");
	} else {
		(void)fputs(GAP, stdout);
	}
	room = MAX(g->fold_at - MIN(indent, g->fold_at), MIN_PROSE);
	while (strlen(text) > room) {
		size_t len = room;

		while (len > 0 && text[len] != ' ' && text[len - 1] != ',')
			len--;
		if (len == 0)
			for (len = room; (text[len] & 0xc0) == 0x80;)
				len--; /* inside a character of UTF-8 */
		printf("%.*s\n%*s", (int)len, text, (int)indent, "");
		text += len + strspn(text + len, " ");
	}
	(void)fputs(text, stdout);
}

static void print_cell(const struct grid *g, size_t c, const char *text, size_t width, enum tint tint)
{
	const int pad = (int)(g->widths[c] - MIN(width, g->widths[c]));
	const bool is_last = c + 1 == g->n_columns, is_folded = is_last && g->fold_at;

	printf("%s%*s", c && !is_folded ? GAP : "", g->columns[c]->number ? pad : 0, "");
	output_tint_on(tint);
	if (is_folded)
		print_folded(g, text);
	else
		(void)fputs(text, stdout);
	output_tint_off(tint);
	if (is_last)
		(void)putchar('\n');
	else if (!g->columns[c]->number)
		printf("%*s", pad, "");
}

static void print_grid(const struct grid *g)
{
	for (size_t c = 0; c < g->n_columns && !output_settings()->no_headers; c++)
		print_cell(g, c, g->columns[c]->heading, strlen(g->columns[c]->heading), TINT_HEAD);
	for (size_t i = 0; i < g->n_rows * g->n_columns; i++)
		print_cell(g, i % g->n_columns, g->cells[i].text, g->cells[i].width, g->cells[i].tint);
}

void output_table_print(
	const struct output_table *t, const void *rows, size_t n, enum output_format format)
{
	const size_t width = output_width(STDOUT_FILENO);
	const bool wide = format == OUTPUT_WIDE;
	struct grid g;

	grid_init(&g, t, rows, n, wide, false);
	if (format == OUTPUT_NAME) {
		for (size_t r = 0; r < n; r++)
			(void)puts(g.cells[r * g.n_columns].text);
	} else if (n == 0) {
		(void)fputs(output_settings()->no_headers ? "" : "(none)\n", stdout);
	} else {
		if (measure(&g) > width && output_is_terminal() && !output_settings()->no_trunc) {
			grid_fini(&g);
			grid_init(&g, t, rows, n, wide, !wide);
			fit(&g, width, wide);
		}
		print_grid(&g);
	}
	grid_fini(&g);
}

/* --- sorting ---------------------------------------------------------------------------------- */

struct sort_key {
	char *text;
	size_t index;
};

static int compare_keys(const void *a, const void *b)
{
	const struct sort_key *x = a, *y = b;
	const int order = strverscmp(x->text, y->text);

	return order ? order : (x->index > y->index) - (x->index < y->index);
}

static void sort_by(
	const struct output_table *t, const struct output_column *column, char *rows, size_t n)
{
	cleanup_free struct sort_key *keys = xcalloc(n, sizeof(*keys));
	cleanup_free char *sorted = xcalloc(n, t->row_size);

	for (size_t i = 0; i < n; i++) {
		struct buf text = BUF_INIT;

		if (column->sort_key)
			(void)column->sort_key(rows + i * t->row_size, t->ctx, &text);
		else
			(void)put_cell(column, rows + i * t->row_size, t->ctx, &text);
		keys[i] = (struct sort_key){buf_take(&text), i};
	}
	qsort(keys, n, sizeof(*keys), compare_keys);
	for (size_t i = 0; i < n; i++) {
		memcpy(sorted + i * t->row_size, rows + keys[i].index * t->row_size, t->row_size);
		free(keys[i].text);
	}
	memcpy(rows, sorted, n * t->row_size);
}

int output_table_sort(const struct output_table *t, void *rows, size_t n, const char *column,
	struct err *err)
{
	cleanup_buf struct buf names = BUF_INIT;

	for (size_t c = 0; c < t->n_columns; c++) {
		if (!column || strcasecmp(t->columns[c].heading, column) == 0) {
			if (n > 1)
				sort_by(t, &t->columns[0], rows, n);
			if (n > 1 && c > 0) /* equal rows stay in the order of their names */
				sort_by(t, &t->columns[c], rows, n);
			return 0;
		}
		buf_printf(&names, "%s%s", names.len ? ", " : "", t->columns[c].heading);
	}
	return err_set(err, ERR_INVALID, "there is no column \"%.64s\"; the columns are %s", column,
		names.data ? names.data : "none");
}

bool output_table_has(
	const struct output_table *t, const void *rows, size_t n, const char *pattern)
{
	bool found = false;

	for (size_t i = 0; i < n && !found; i++) {
		cleanup_buf struct buf name = BUF_INIT;

		(void)put_cell(t->columns, (const char *)rows + i * t->row_size, t->ctx, &name);
		found = name.data && fnmatch(pattern, name.data, 0) == 0;
	}
	return found;
}
