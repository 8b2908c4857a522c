/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/world/fallback.h"

#include "common/record/json_member.h"
#include "operatord/world/next_hops.h"

/* --- the fallback ------------------------------------------------------------------------- */

static const struct fallback *find_fallback(const struct row *row, size_t at)
{
	LIST_FOR_EACH (const struct fallback, fallback, &row->owner->all.v[at]->fallbacks)
		if (fallback->good == row->good && fallback->wanted == row->wanted)
			return fallback;
	return nullptr;
}

static bool is_valid_spec(const void *ctx, const json_t *spec)
{
	const struct world *w = ctx;
	cleanup_free char *network = nullptr;
	cleanup_free char *mistake = w->check_spec ? w->check_spec(spec, &network) : nullptr;

	return !mistake;
}

/* An entry with an invalid selector stands in if no entry selects the node. */
static const json_t *wanted_spec(const struct row *row, size_t at)
{
	FOR_EACH_POINTER (struct piece, piece, &row->owner->all.v[at]->wanted.pieces)
		if (piece->is_invalid && !row->wanted->choices[at].piece)
			return variant_with(&row->owner->variants, row->wanted, at,
				(struct choice){.piece = piece})
				->given;
	return row->wanted->given;
}

/* The piece as that spec has it. The caller owns the result. */
static json_t *given_in(const json_t *spec, const struct piece *piece)
{
	json_t *given;

	if (piece->network)
		return json_shared(json_find_by(
			json_object_get(spec, "networks"), "name", piece->network));
	given = json_copy(piece->given);
	json_copy_member(given, spec, "pools");
	return given;
}

static void add_names(struct strlist *to, const struct strlist *from)
{
	for (size_t i = 0; i < from->n; i++)
		strlist_add_once(to, from->v[i]);
	if (from->n > 0)
		qsort(to->v, to->n, sizeof(*to->v), str_compare_p);
}

static const struct fallback *add_fallback(
	const struct world *w, const struct row *row, size_t at)
{
	const struct piece *good = row->good->choices[at].piece;
	struct unit *u = row->owner->all.v[at];
	struct fallback fallback = {.good = row->good, .wanted = row->wanted, .piece = good};
	struct protections found;
	json_auto_t *spec = protections_keep(
		row->good->given, wanted_spec(row, at), u->network, is_valid_spec, w, &found);
	json_auto_t *given = found.kept.n > 0 ? given_in(spec, good) : nullptr;

	LIST_FOR_EACH (const struct fallback, earlier, &u->fallbacks)
		if (json_equal(earlier->piece->given, given))
			fallback.piece = earlier->piece;
	if (given && fallback.piece == good)
		fallback.piece = fallback.owned = piece_new(u, given, u->network != nullptr);
	fallback.has_unkept = found.unkept.n > 0;
	add_names(&u->protections.kept, &found.kept);
	add_names(&u->protections.unkept, &found.unkept);
	protections_fini(&found);
	LIST_ADD(&u->fallbacks, fallback);
	return &u->fallbacks.v[u->fallbacks.n - 1];
}

struct choice fallback_choice(const struct world *w, const struct row *row, size_t at)
{
	const struct fallback *fallback = find_fallback(row, at);

	if (!row->good->choices[at].piece)
		return row->good->choices[at];
	return (struct choice){
		.piece = (fallback ? fallback : add_fallback(w, row, at))->piece};
}

/* --- which nodes get it ------------------------------------------------------------------- */

bool cell_has_good(const struct row *row, size_t at)
{
	return row->cells[at].settings == row->good->slots[at].settings;
}

static uint64_t settings_of_fallback(const struct row *row, size_t at)
{
	const struct fallback *fallback = find_fallback(row, at);

	return fallback ? fallback->piece->entry_hash + fallback->piece->pools_settings
			: row->good->slots[at].settings;
}

bool cell_has_fallback(const struct row *row, size_t at)
{
	return row->cells[at].settings == settings_of_fallback(row, at);
}

/* Whether the NodeConfig has an older revision than the last good one, as after a restore. A newer one may
 * stay: it is from an earlier stopped rollout, and works on this node. */
static bool predates_last_good(const struct row *row, size_t at)
{
	const struct unit *u = row->owner->all.v[at];

	return !u->config->is_network && !cell_has_good(row, at) &&
	       (row->source_generation < u->good_generation ||
		       row->source_name != lasting_hash_of_text(u->config->name));
}

static bool has_addresses_of(const struct piece *piece, const struct supply *old)
{
	for (size_t i = 0; piece && i < piece->n_supplies; i++)
		if (str_equal(piece->supplies[i].pool, old->pool) &&
			ip_set_count_common(&piece->supplies[i].configured, &old->configured) ==
				ip_set_count(&old->configured))
			return true;
	return false;
}

/* A node that the rollout has not reached keeps its revision, but gets its addresses from the ranges of the
 * wanted one. So a larger range reaches it at once. */
static bool change_takes_addresses(const struct row *row, size_t at)
{
	const struct piece *good = row->good->slots[at].piece;

	for (size_t i = 0; good && i < good->n_supplies; i++)
		if (!has_addresses_of(row->wanted->slots[at].piece, &good->supplies[i]))
			return true;
	return false;
}

static bool suffers_from_earlier_change(const struct row *row, size_t at)
{
	const char *network = row->owner->all.v[at]->network;

	if (row->report == REPORT_REFUSED || row->report == REPORT_LOST_NETWORK)
		return row->cells[at].is_last_change;
	return row->cut_off && (network ? json_object_get(row->cut_off, network) != nullptr
					: row->cells[at].is_last_change);
}

bool fallback_takes(const struct row *row, size_t at)
{
	const struct unit *u = row->owner->all.v[at];
	const struct cell *cell = &row->cells[at];
	const struct fallback *fallback = find_fallback(row, at);
	const uint64_t wanted = row->wanted->slots[at].settings;
	const bool has_it =
		cell->settings == wanted || (cell->level == LEVEL_WANTED && cell->has_target);

	if (!row->exists || (!row->has_pools && !has_it))
		return true;
	/* The status may have been lost, and the network may have pods. */
	if (!unit_has_last_good(u))
		return cell->is_set_back;
	/* The node may run a protection that the fallback cannot have. */
	if (fallback && fallback->has_unkept && !predates_last_good(row, at) &&
		!cell_has_good(row, at) && !cell_has_fallback(row, at))
		return false;
	/* If only protections have changed, there is nothing to set back, and the node can still show that they work. */
	if (cell->is_set_back && !(has_it && settings_of_fallback(row, at) == wanted))
		return true;
	if (stop_is_for_pods(u) && stop_is_stored(u))
		return true;
	if (has_it)
		return u->mistake != nullptr;
	return suffers_from_earlier_change(row, at) || predates_last_good(row, at) ||
	       (!u->mistake && change_takes_addresses(row, at));
}

/* --- pods that are cut off ---------------------------------------------------------------- */

bool change_moves_next_hops(const struct row *row, size_t at, const char *network)
{
	struct variants *all = &row->owner->variants;

	return next_hops_differ(
		variant_next_hops(variant_with(all, row->variant, at, row->good->choices[at])),
		variant_next_hops(
			variant_with(all, row->variant, at, row->wanted->choices[at])),
		network);
}

size_t count_blamed_pods(const struct row *row, size_t at)
{
	const struct unit *u = row->owner->all.v[at];
	size_t n = 0;

	if (!row->cut_off || u->is_accepted || u->is_proven)
		return 0;
	JSON_FOR_EACH_MEMBER (network, pods, row->cut_off)
		if (change_moves_next_hops(row, at, network))
			n += (size_t)json_integer_value(pods);
	return n;
}
