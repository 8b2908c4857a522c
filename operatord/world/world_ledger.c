/* SPDX-License-Identifier: Apache-2.0 */
/* Puts the head and the pages of the ledger into the rows. */
#include "operatord/world/world.h"

#include "common/base/log.h"
#include "common/record/json_member.h"

static const char *text_of(const json_t *config_map)
{
	return text_at(json_object_get(config_map, "data"), LEDGER_KEY);
}

/* Takes the holding, and returns whether it is another one. The division is repeated unless it has
 * made this holding itself. */
static bool set_holding(struct world *w, struct row *row, struct holding *holding)
{
	const bool is_new = !holding_equal(&row->holding, holding);

	if (!ip_set_equal(&row->holding.part, &holding->part))
		row->compared = nullptr;
	holding_fini(&row->holding);
	row->holding = *holding;
	ip_set_share_if_equal(&row->holding.part, &row->draft.part);
	if (!is_new)
		return false;
	row->has_draft = !holding_equal(&row->holding, &row->draft);
	w->divided.is_current &= !row->has_draft;
	world_touch(w, row);
	return true;
}

static void clear_holding(struct world *w, struct row *row)
{
	(void)set_holding(w, row, &(struct holding){});
}

static void update_usable(struct world *w)
{
	struct world_ledger *l = &w->ledger;
	bool is_usable = w->synced[SOURCE_LEDGER] && !l->invalid;

	for (size_t i = 0; i < LEDGER_PAGES; i++)
		is_usable &= !l->pages[i].is_outdated && !l->pages[i].read;
	w->divided.is_current &= l->is_usable == is_usable;
	l->is_usable = is_usable;
	world_ledger_find_due(w);
}

/* --- the head ----------------------------------------------------------------------------- */

static void take_from_head(void *ctx, const char *node, struct holding *holding)
{
	struct world *w = ctx;
	struct row *row = world_row(w, node);

	if (set_holding(w, row, holding) || !row->is_in_head)
		row->changed_at = w->ledger.version;
	row->is_in_head = row->is_decoded = true;
}

/* Another operator has written the page, unless the stamp is ours. */
static void take_stamp(struct ledger_page *page, uint64_t stamp)
{
	if (stamp == page->listed)
		return;
	page->listed = stamp;
	if (stamp != 0 && stamp == page->written)
		return;
	page->is_outdated = stamp != 0;
	page->written = page->version = 0;
}

/* The head does not have the node. What its page has is known if we have written that. */
static void follow_page(struct world *w, struct row *row)
{
	struct ledger_page *page = &w->ledger.pages[row->page];

	if (!page->listed) {
		page->written = row->is_in_head ? 0 : page->written;
		clear_holding(w, row);
	} else if (row->is_in_head &&
		   (page->listed != page->written || row->changed_at > page->written)) {
		page->is_outdated = true;
	}
	row->is_in_head = false;
}

void world_ledger_event(struct world *w, const json_t *head, uint64_t version)
{
	struct world_ledger *l = &w->ledger;
	const char *released = find_annotation(head, LEDGER_RELEASE);
	uint64_t stamps[LEDGER_PAGES];
	struct err err;

	l->version = version;
	l->exists = l->seen = head != NULL;
	l->is_full = false;
	if (version >= l->write.expected)
		l->write.expected = 0;
	str_replace(&l->released, released);
	free(take_ptr(l->invalid));
	FOR_EACH_NODE (row, w)
		row->is_decoded = false;
	if (ledger_decode(text_of(head), take_from_head, w, stamps, &err) < 0) {
		l->invalid =
			xasprintf("ConfigMap " LEDGER_NAME ": " LEDGER_KEY ": %s", err.message);
		str_sanitize(l->invalid);
		LOG(ERROR, FIELDS(F("err", l->invalid)),
			"no addresses are divided until this is corrected, or the ConfigMap is deleted");
	}
	for (size_t i = 0; i < LEDGER_PAGES && !l->invalid; i++)
		take_stamp(&l->pages[i], stamps[i]);
	FOR_EACH_NODE (row, w)
		if (!l->invalid && !row->is_decoded)
			follow_page(w, row);
	update_usable(w);
}

void world_ledger_synced(struct world *w, uint64_t version)
{
	free(take_ptr(w->ledger.trouble));
	if (!w->ledger.seen)
		world_ledger_event(w, NULL, version);
	update_usable(w);
}

/* --- pages -------------------------------------------------------------------------------- */

struct page_reading {
	struct world *w;
	unsigned page;
};

static void take_from_page(void *ctx, const char *node, struct holding *holding)
{
	const struct page_reading *r = ctx;
	struct row *row = ledger_page_of(node) == r->page ? world_row(r->w, node) : NULL;

	if (!row || row->is_in_head) {
		holding_fini(holding);
		return;
	}
	(void)set_holding(r->w, row, holding);
	row->is_decoded = true;
}

int world_page_read(struct world *w, unsigned page, const json_t *object, struct err *err)
{
	struct page_reading reading = {w, page};
	uint64_t unused[LEDGER_PAGES];
	int rc = 0;

	FOR_EACH_NODE (row, w)
		row->is_decoded = false;
	if (w->ledger.pages[page].listed &&
		ledger_decode(text_of(object), take_from_page, &reading, unused, err) < 0) {
		w->ledger.pages[page].is_outdated = true;
		rc = err_wrap(err, "ConfigMap " LEDGER_NAME "-%u: " LEDGER_KEY, page);
	}
	FOR_EACH_NODE (row, w)
		if (rc == 0 && row->page == page && !row->is_in_head && !row->is_decoded)
			clear_holding(w, row);
	update_usable(w);
	return rc;
}

/* --- its state ---------------------------------------------------------------------------- */

void world_doubt_ledger(struct world *w)
{
	w->synced[SOURCE_LEDGER] = false;
	update_usable(w);
}

bool world_has_released(const struct world *w)
{
	const struct row *row;

	if (!w->ledger.released || !w->ledger.is_usable)
		return false;
	row = HASH_GET(w->rows, w->ledger.released);
	return !row || !row->is_off || holding_is_empty(&row->draft);
}

void world_remember_strays(struct world *w)
{
	FOR_EACH_NODE (row, w) {
		const struct ip_set kept = ip_set_common(&row->strays, &row->holding.retired);

		ip_set_fini(&row->strays);
		row->strays = kept;
		if (row->has_draft)
			ip_set_add(&row->strays, &row->draft_strays);
	}
}

void world_ledger_find_due(struct world *w)
{
	w->ledger.is_due = world_has_released(w);
	FOR_EACH_NODE (row, w)
		w->ledger.is_due |= row->has_draft;
}

const char *world_ledger_problem(const struct world *w)
{
	const struct world_ledger *l = &w->ledger;

	if (l->invalid)
		return l->invalid;
	if (!l->is_usable || (l->is_due && l->is_full))
		return l->trouble ? l->trouble : l->page_trouble;
	return l->is_due ? l->trouble : NULL;
}

bool row_waits_for_ledger(const struct world *w, const struct row *row)
{
	return row->has_draft ||
	       (!w->ledger.is_usable && row->owner && row->variant->supplies.n > 0);
}
