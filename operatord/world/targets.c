/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/world/targets.h"

#include "common/kube/objects/network_nodes.h"
#include "common/record/json_member.h"
#include "operatord/world/cells.h"
#include "operatord/world/fallback.h"

bool config_has_supplies(const struct config *c, const struct labels *labels)
{
	FOR_EACH_UNIT (u, &c->all) {
		const struct piece *piece = revision_select(&u->wanted, labels);

		if (piece && piece->n_supplies > 0)
			return true;
	}
	return false;
}

bool config_has_networks(const struct config *c, const struct labels *labels)
{
	FOR_EACH_UNIT (u, &c->all)
		if (u->network && (u->wanted.invalid || revision_select(&u->wanted, labels) ||
					  revision_select(&u->good, labels)))
			return true;
	return false;
}

/* --- mistakes in selectors ---------------------------------------------------------------- */

static void set_selector_mistake(struct unit *u, const char *text)
{
	str_replace(&u->mistake, text);
	str_sanitize(u->mistake);
	u->is_selector_wrong = u->is_active = true;
}

static bool has_vf_pool(const struct unit *u)
{
	FOR_EACH_POINTER (struct piece, piece, &u->wanted.pieces)
		if (piece->network && *text_at(piece->given, "vfPool"))
			return true;
	return false;
}

/* Adds the unit's entries to the list, unless they do not fit those that it has. */
static void check_vf_pool(struct unit *u, json_t *entries)
{
	json_auto_t *all = json_copy(entries);
	cleanup_free char *text = nullptr;
	struct err err;
	size_t at;

	FOR_EACH_POINTER (struct piece, piece, &u->wanted.pieces)
		(void)json_array_append(all, piece->given);
	if (networks_check_vf_pool_nodes(all, &at, &err) == 0) {
		(void)json_array_clear(entries);
		(void)json_array_extend(entries, all);
		return;
	}
	text = xasprintf("network %s: nodeSelector: %s",
		text_at(json_array_get(all, at), "name"), err.message);
	set_selector_mistake(u, text);
}

static void check_selectors(struct world *w)
{
	FOR_EACH_UNIT (u, &w->units) {
		free(take_ptr(u->mistake));
		u->is_selector_wrong = false;
		if (u->wanted.invalid)
			set_selector_mistake(u, u->wanted.invalid);
	}
	FOR_EACH_CONFIG (c, &w->owners) {
		json_auto_t *entries = json_array();

		for (int is_proven = 1; is_proven >= 0; is_proven--)
			FOR_EACH_UNIT (u, &c->all)
				if (u->is_proven == is_proven && !u->mistake && has_vf_pool(u))
					check_vf_pool(u, entries);
	}
}

/* --- other mistakes ----------------------------------------------------------------------- */

static bool is_suspect(const struct row *row, size_t at)
{
	return row->cells[at].level == LEVEL_WANTED && !row->owner->all.v[at]->is_proven;
}

/* The mistake that the variant has without this change, or NULL. */
static const char *mistake_without(const struct world *w, const struct row *row, size_t at)
{
	return variant_mistake(
		variant_with(&row->owner->variants, row->variant, at, row->good->choices[at]),
		w->check_spec);
}

static size_t find_culprit(const struct world *w, const struct row *row)
{
	const struct variant *v = row->variant;
	const size_t named = v->faulty_network ? row_find_cell(row, v->faulty_network) : 0;
	size_t last = 0;

	if (is_suspect(row, named) && !str_equal(mistake_without(w, row, named), v->mistake))
		return named;
	for (size_t at = row->n_cells; at-- > 0;)
		if (is_suspect(row, at) && !mistake_without(w, row, at))
			return at;
	for (size_t at = row->n_cells; at-- > 0;)
		if (is_suspect(row, at) && !str_equal(mistake_without(w, row, at), v->mistake))
			return at;
	for (size_t at = 0; at < row->n_cells; at++)
		if (v->slots[at].piece && (is_suspect(row, at) || !is_suspect(row, last)))
			last = at;
	return v->slots[named].piece && (named > 0 || !is_suspect(row, last)) ? named : last;
}

/* --- one node ----------------------------------------------------------------------------- */

static struct variant *variant_of_revisions(const struct row *row, bool are_good)
{
	cleanup_free struct choice *choices = xcalloc(row->n_cells, sizeof(*choices));

	for (size_t at = 0; at < row->n_cells; at++) {
		const struct unit *u = row->owner->all.v[at];

		choices[at] = choice_of(are_good ? unit_good(u) : &u->wanted, &row->labels);
	}
	return variant_get(&row->owner->variants, choices);
}

static void set_level(const struct world *w, struct row *row, size_t at, enum level level)
{
	row->cells[at].level = level;
	row->variant = variant_with(&row->owner->variants, row->variant, at,
		level == LEVEL_FALLBACK ? fallback_choice(w, row, at) : (struct choice){});
}

/* Returns whether it has found a mistake that stops a rollout. Other nodes then need another variant, too. */
static bool choose_variant(const struct world *w, struct row *row)
{
	bool has_stopped = false;

	row->variant = row->wanted;
	for (size_t at = 0; at < row->n_cells; at++) {
		const struct unit *u = row->owner->all.v[at];
		struct cell *cell = &row->cells[at];

		cell->level = LEVEL_WANTED;
		if (unit_has_fallback(u))
			(void)fallback_choice(
				w, row, at); /* the division must know its supplies */
		if (unit_is_stopped(u) &&
			(u->mistake || (cell->is_back && unit_has_fallback(u))))
			set_level(w, row, at, LEVEL_FALLBACK);
	}
	while (variant_mistake(row->variant, w->check_spec)) {
		const size_t at = find_culprit(w, row);
		struct unit *u = row->owner->all.v[at];
		const bool is_change = is_suspect(row, at);

		if (row->cells[at].level == LEVEL_NOTHING)
			break;
		if (!u->mistake) {
			u->mistake = xstrdup(row->variant->mistake);
			u->is_active = true;
			has_stopped |= !u->is_proven;
		}
		set_level(w, row, at, is_change ? LEVEL_FALLBACK : LEVEL_NOTHING);
	}
	return has_stopped;
}

static void choose_variants(const struct world *w)
{
	for (bool has_stopped = true; has_stopped;) {
		has_stopped = false;
		FOR_EACH_NODE (row, w)
			has_stopped |= row->owner && choose_variant(w, row);
	}
}

/* --- addresses ---------------------------------------------------------------------------- */

struct pieces {
	struct piece **v;
	size_t n;
};

static void add_served_pieces(struct pieces *to, const struct unit *u)
{
	if (!u->mistake || u->is_proven)
		FOR_EACH_POINTER (struct piece, piece, &u->wanted.pieces)
			LIST_ADD(to, piece);
	if (!unit_has_fallback(u))
		return;
	FOR_EACH_POINTER (struct piece, piece, &u->good.pieces)
		LIST_ADD(to, piece);
	LIST_FOR_EACH (const struct fallback, fallback, &u->fallbacks)
		if (fallback->owned)
			LIST_ADD(to, fallback->owned);
}

static void list_supplies(struct world *w, const struct pieces *served)
{
	cleanup_ip_set struct ip_set fixed = {};

	ip_set_fini(&w->of_stateful_sets);
	FOR_EACH_POINTER (struct piece, piece, served) {
		ip_set_append_all(&fixed, &piece->fixed);
		ip_set_append_all(&w->of_stateful_sets, &piece->reserved);
	}
	ip_set_sort(&fixed);
	ip_set_sort(&w->of_stateful_sets);
	w->supplies.n = 0;
	FOR_EACH_UNIT (u, &w->units)
		u->supplies.n = 0;
	FOR_EACH_POINTER (struct piece, piece, served) {
		piece_leave_out(piece, &fixed, &w->of_stateful_sets);
		ARRAY_FOR_EACH (struct supply, supply, piece->supplies, piece->n_supplies) {
			LIST_ADD(&w->supplies, supply);
			LIST_ADD(&piece->unit->supplies, supply);
		}
	}
}

/* A revision with a mistake takes no address from another network. */
static void share_addresses(struct world *w)
{
	struct pieces served = {};
	uint64_t hash;

	FOR_EACH_UNIT (u, &w->units)
		add_served_pieces(&served, u);
	hash = served.n > 0 ? hash_bytes_64(served.v, served.n * sizeof(struct piece *)) : 0;
	if (w->has_new_specs || hash != w->served_pieces) {
		list_supplies(w, &served);
		FOR_EACH_CONFIG (c, &w->owners)
			HASH_FOR_EACH (struct variant, v, c->variants.table)
				variant_update_ranges(v);
		FOR_EACH_NODE (row, w)
			row->compared = nullptr;
		w->divided.is_current = false;
	}
	w->classes.is_outdated = true;
	w->served_pieces = hash;
	free(served.v);
}

/* --- all nodes ---------------------------------------------------------------------------- */

static void list_stopped(const struct world *w)
{
	FOR_EACH_CONFIG (c, &w->owners) {
		c->stopped.n = 0;
		for (size_t at = 0; at < c->all.n; at++)
			if (unit_has_fallback(c->all.v[at]))
				LIST_ADD(&c->stopped, at);
	}
}

/* Returns whether a cell has changed its side. */
static bool follow_fallbacks(struct row *row)
{
	bool has_changed = false;

	LIST_FOR_EACH (const size_t, at, &row->owner->stopped) {
		const bool is_back = fallback_takes(row, *at);

		has_changed |= row->cells[*at].is_back != is_back;
		row->cells[*at].is_back = is_back;
	}
	return has_changed;
}

/* Returns as choose_variant() does. */
static bool update_node(struct world *w, struct row *row)
{
	bool is_compared = row_compare(row), has_stopped = false;

	if (follow_fallbacks(row)) {
		has_stopped = choose_variant(w, row);
		row->compared = nullptr;
		is_compared |= row_compare(row);
		w->divided.is_current = false;
	}
	if (is_compared)
		world_touch(w, row);
	return has_stopped;
}

static void forget_setbacks(struct row *row)
{
	for (size_t at = 0; row->owner && at < row->n_cells; at++)
		if (!unit_has_fallback(row->owner->all.v[at]))
			row->cells[at].is_back = row->cells[at].is_set_back = false;
}

void targets_update(struct world *w, bool is_new)
{
	bool must_choose = is_new;

	if (is_new)
		check_selectors(w);
	for (struct row *row = w->rows; row && is_new; row = row->hh.next) {
		row_update_cells(row);
		row->variant = nullptr;
		row->wanted = row->owner ? variant_of_revisions(row, false) : nullptr;
		row->good = row->owner ? variant_of_revisions(row, true) : nullptr;
	}
	do {
		if (must_choose) {
			choose_variants(w);
			share_addresses(w);
			FOR_EACH_NODE (row, w)
				forget_setbacks(row);
		}
		must_choose = false;
		list_stopped(w);
		FOR_EACH_NODE (row, w)
			must_choose |= row->owner && update_node(w, row);
	} while (must_choose);
}
