/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The head is kept small, so that a change costs little whatever the size of the cluster. If pages
 * cannot be written, the head grows to the limit of a ConfigMap.
 *
 * Each draft is safe by itself: it has no address that another node may use. So drafts that do not
 * fit wait for the next write. They are taken page by page, so that each page is folded once.
 */
#include "operatord/writes/ledger_plan.h"

#define SMALL_HEAD ((size_t)64 << 10)
#define SPAN_BYTES 32 /* about, in the text */

/* Of a head: its frame, and the list of all pages with stamps of 20 digits. */
#define FRAME_BYTES     32
#define PAGE_LIST_BYTES ((size_t)LEDGER_PAGES * 28)

static const struct ledger_page *page_of(const struct world *w, const struct row *row)
{
	return &w->ledger.pages[row->page];
}

/* Whether we have written the holding that the head has into the node's page. */
static bool is_folded(const struct world *w, const struct row *row)
{
	return row->is_in_head && page_of(w, row)->written >= MAX(row->changed_at, UINT64_C(1));
}

static size_t estimate_bytes(const struct row *row)
{
	return strlen(row->name) +
	       SPAN_BYTES * (1 + row->holding.part.n + row->holding.retired.n);
}

/* --- the head ----------------------------------------------------------------------------- */

/* An empty holding needs a line only to hide an entry of the page. */
static void put_in_head(struct buf *lines, const struct world *w, const struct row *row,
	const struct holding *holding)
{
	if (!holding_is_empty(holding) || page_of(w, row)->listed || page_of(w, row)->written)
		ledger_put(lines, row->name, holding);
}

static void put_present(struct buf *lines, const struct world *w, const struct row *row)
{
	if (row->is_in_head && !is_folded(w, row))
		put_in_head(lines, w, row, &row->holding);
}

static int compare_pages(const void *a, const void *b)
{
	const struct row *x = *(const struct row *const *)a, *y = *(const struct row *const *)b;

	return x->page != y->page ? (x->page > y->page) - (x->page < y->page)
				  : strcmp(x->name, y->name);
}

/* Appends the drafts of the first rows while they fit beside the present lines of the others.
 * Returns the number of drafts. */
static size_t put_drafts(struct buf *lines, const struct world *w, const struct row **rows,
	size_t n, size_t room)
{
	cleanup_buf struct buf present = BUF_INIT;
	cleanup_free size_t *ends = xcalloc(n + 1, sizeof(*ends));
	size_t n_put = 0;

	for (size_t i = 0; i < n; i++) {
		put_present(&present, w, rows[i]);
		ends[i + 1] = present.len;
	}
	for (; n_put < n; n_put++) {
		cleanup_buf struct buf line = BUF_INIT;

		put_in_head(&line, w, rows[n_put], &rows[n_put]->draft);
		if (lines->len + line.len + present.len - ends[n_put + 1] > room)
			break;
		if (line.len > 0)
			buf_puts(lines, line.data);
	}
	if (present.len > ends[n_put])
		buf_puts(lines, present.data + ends[n_put]);
	return n_put;
}

char *ledger_plan_head(const struct world *w, bool is_forced)
{
	cleanup_free const struct row **changed =
		xcalloc(HASH_COUNT(w->rows) + 1, sizeof(struct row *));
	cleanup_buf struct buf lines = BUF_INIT;
	size_t n = 0, room = LEDGER_MAX_TEXT - FRAME_BYTES;
	uint64_t stamps[LEDGER_PAGES];

	for (size_t i = 0; i < LEDGER_PAGES; i++) {
		const struct ledger_page *page = &w->ledger.pages[i];

		stamps[i] = page->written ? page->written : page->listed;
		if (stamps[i] != 0)
			room = LEDGER_MAX_TEXT - FRAME_BYTES - PAGE_LIST_BYTES;
	}
	FOR_EACH_NODE (row, w)
		if (row->has_draft)
			changed[n++] = row;
		else
			put_present(&lines, w, row);
	qsort(changed, n, sizeof(struct row *), compare_pages);
	if (put_drafts(&lines, w, changed, n, room) == 0 && !is_forced)
		return NULL;
	return ledger_head_text(&lines, stamps);
}

bool ledger_head_needs_tidying(const struct world *w)
{
	size_t folded = 0;

	for (size_t i = 0; i < LEDGER_PAGES; i++)
		if (w->ledger.pages[i].version && w->ledger.pages[i].trust != PAGE_CONFIRMED)
			return true;
	FOR_EACH_NODE (row, w)
		folded += is_folded(w, row) ? estimate_bytes(row) : 0;
	return folded > SMALL_HEAD;
}

/* --- pages -------------------------------------------------------------------------------- */

size_t ledger_plan_folds(const struct world *w, size_t most, unsigned *ret)
{
	size_t bytes[LEDGER_PAGES] = {}, total = 0, n = 0;

	FOR_EACH_NODE (row, w)
		if (row->is_in_head && !is_folded(w, row)) {
			bytes[row->page] += estimate_bytes(row);
			total += estimate_bytes(row);
		}
	while (total > SMALL_HEAD && n < most) {
		unsigned largest = 0;

		for (unsigned i = 1; i < LEDGER_PAGES; i++)
			largest = bytes[i] > bytes[largest] ? i : largest;
		ret[n++] = largest;
		total -= bytes[largest];
		bytes[largest] = 0;
	}
	return n;
}

char *ledger_plan_page(const struct world *w, unsigned page)
{
	cleanup_buf struct buf lines = BUF_INIT;

	FOR_EACH_NODE (row, w)
		if (row->page == page && !holding_is_empty(&row->holding))
			ledger_put(&lines, row->name, &row->holding);
	return ledger_page_text(&lines, w->ledger.version);
}
