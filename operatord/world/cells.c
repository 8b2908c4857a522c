/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each entry of the lists networks and addressPools has a hash, and so has the rest of the spec. What a
 * NodeConfig has of a unit is the sum of these hashes. So a change of one network renders only that network.
 */
#include "operatord/world/cells.h"

#include <inttypes.h>

#include "common/kube/objects/address_parts.h"
#include "common/kube/objects/network_addresses.h"
#include "common/record/address_range.h"
#include "common/record/json_member.h"
#include "operatord/world/config_units.h"

static uint64_t hash_of_both(uint64_t a, uint64_t b)
{
	const uint64_t both[] = {a, b};

	return hash_bytes_64(both, sizeof(both));
}

/* --- the NodeConfig ----------------------------------------------------------------------- */

/* Most pools are as before, and in the same place. */
static uint64_t settings_of(const struct row *row, size_t at, const json_t *pool, uint64_t hash)
{
	return at < row->items.n && row->items.v[at].hash == hash ? row->items.v[at].settings
								  : pool_settings(pool);
}

void row_read_spec(struct row *row, const json_t *spec)
{
	const json_t *networks = json_object_get(spec, "networks"),
		     *pools = json_object_get(spec, "addressPools");
	struct item *items =
		xcalloc(json_array_size(networks) + json_array_size(pools) + 1, sizeof(*items));
	json_auto_t *rest = json_copy((json_t *)(uintptr_t)spec);
	size_t n = 0;

	row->has_spaces = false;
	JSON_FOR_EACH (network, networks) {
		const uint64_t hash = json_hash(network);

		items[n++] = (struct item){
			hash_of_name(text_at(network, "name")), hash, hash, false};
	}
	JSON_FOR_EACH (pool, pools) {
		const uint64_t hash = pool_hash(pool);

		items[n] = (struct item){hash_of_name(text_at(pool, "name")), hash,
			settings_of(row, n, pool, hash), true};
		n++;
		row->has_spaces |= address_space_of_pool(pool) != 0;
	}
	free(row->items.v);
	row->items.v = items;
	row->items.n = n;
	(void)json_object_del(rest, "networks");
	(void)json_object_del(rest, "addressPools");
	row->base_hash = json_hash(rest);
	row->has_pools = json_object_get(spec, "pools") || pools || networks;
	ip_set_fini(&row->ranges);
	row->ranges = address_ranges_of_spec(spec);
	row->compared = nullptr;
}

/* --- cells -------------------------------------------------------------------------------- */

static struct cell cell_of_unit(const struct row *row, const struct unit *u, size_t guess)
{
	for (size_t i = 0; i < row->n_cells; i++)
		if (row->cells[(guess + i) % row->n_cells].unit_id == u->id)
			return row->cells[(guess + i) % row->n_cells];
	return (struct cell){.unit_id = u->id};
}

void row_update_cells(struct row *row)
{
	const size_t n = row->owner ? row->owner->all.n : 0;
	struct cell *cells = n > 0 ? xcalloc(n, sizeof(*cells)) : nullptr;

	for (size_t i = 0; i < n; i++)
		cells[i] = cell_of_unit(row, row->owner->all.v[i], i);
	free(row->cells);
	row->cells = cells;
	row->n_cells = n;
}

/* The search begins at guess, because the entries of a NodeConfig are in the order of the cells. */
static size_t find_cell(const struct row *row, uint64_t name, size_t guess)
{
	for (size_t i = 0; i < row->n_cells; i++) {
		const size_t at = (guess + i) % row->n_cells;

		if (at > 0 && row->owner->all.v[at]->name_hash == name)
			return at;
	}
	return 0;
}

size_t row_find_cell(const struct row *row, const char *network)
{
	return find_cell(row, hash_of_name(network), 0);
}

static size_t find_cell_of_pool(const struct row *row, uint64_t name, size_t guess)
{
	const size_t at = find_cell(row, name, guess);
	const struct slot *slots = row->variant->slots;

	if (at == 0 || slots[at].piece)
		return slots[at].is_pool_of_base ? 0 : at;
	return slots[0].piece && json_find_by(slots[0].piece->pools, "name",
					 row->owner->all.v[at]->network)
		       ? 0
		       : at;
}

/* --- comparing ---------------------------------------------------------------------------- */

/* The order of the networks belongs to the base. */
static void sum_up_items(struct row *row)
{
	size_t at = 0, last_network = 0;

	ARRAY_FOR_EACH (struct cell, cell, row->cells, row->n_cells)
		cell->present = cell->settings = cell == row->cells ? row->base_hash : 0;
	LIST_FOR_EACH (const struct item, item, &row->items) {
		at = (item->is_pool ? find_cell_of_pool : find_cell)(row, item->name, at);
		row->cells[at].present += item->hash;
		row->cells[at].settings += item->settings;
		if (item->is_pool || at == 0)
			continue;
		row->cells[0].present += at < last_network;
		row->cells[0].settings += at < last_network;
		last_network = at;
	}
}

static void read_last_change(struct row *row)
{
	cleanup_free char *keys = xstrdup_opt(row->last_change);
	char *rest = keys;

	ARRAY_FOR_EACH (struct cell, cell, row->cells, row->n_cells)
		cell->is_last_change = !keys && (cell == row->cells || cell->settings != 0);
	for (const char *key; (key = strsep(&rest, ","));) {
		const size_t at = row_find_cell(row, key);

		row->cells[at].is_last_change |= at > 0 || str_equal(key, BASE_KEY);
	}
}

/* A hash of all that slot_hash() depends on. */
static uint64_t inputs_of(const struct slot *slot, const struct ip_set *part)
{
	uint64_t hash = slot->piece ? slot->piece->id + slot->is_lent : 0;

	for (size_t i = 0; slot->piece && i < slot->piece->n_supplies; i++) {
		cleanup_ip_set struct ip_set own =
			ip_set_common(&slot->piece->supplies[i].ranges, part);

		hash = hash_of_both(
			hash, own.n > 0 ? hash_bytes_64(own.v, own.n * sizeof(*own.v)) : 0);
	}
	return hash;
}

/* Another list of units changes what belongs to the base. */
static uint64_t with_names(const struct row *row, size_t at, uint64_t hash)
{
	return hash + 1 + (at == 0 ? row->variant->names : 0);
}

static void compare_cell(struct row *row, size_t at)
{
	const struct slot *slot = &row->variant->slots[at];
	const uint64_t inputs = inputs_of(slot, &row->holding.part);
	struct cell *cell = &row->cells[at];

	if (cell->inputs != inputs)
		cell->wanted = slot_hash(slot, &row->holding.part);
	cell->inputs = inputs;
	cell->is_current = cell->present == cell->wanted ||
			   (row->exists && row->spec == row->write.stored &&
				   cell->sent == with_names(row, at, cell->wanted));
	cell->has_target = cell->is_current || cell->settings == slot->settings;
	cell->is_taken = false;
	if (cell->has_target)
		cell->held = with_names(row, at, slot->settings);
	else if (cell->level != LEVEL_WANTED || !row->exists)
		cell->held = 0;
	cell->needs_repair =
		!cell->has_target && cell->held == with_names(row, at, slot->settings);
	row->owner->all.v[at]->is_active |= !cell->has_target;
	row->has_spec &= cell->has_target;
	row->lacks_part |= cell->has_target && !cell->is_current;
}

static json_t *parse_present(const struct row *row)
{
	return json_loads(row->text, JSON_ALLOW_NUL | JSON_DECODE_ANY, nullptr);
}

/* Whether the address pools of units that keep an older revision lack the node's part. */
static bool older_pools_lack_part(const struct row *row)
{
	json_auto_t *present = nullptr, *next = nullptr, *pools = nullptr;

	if (row->has_spec || !row->exists || ip_set_equal(&row->ranges, &row->holding.part))
		return false;
	present = parse_present(row);
	next = row_next_spec(row);
	JSON_FOR_EACH (pool, json_object_get(present, "addressPools"))
		if (!json_has_element(json_object_get(next, "addressPools"), pool))
			return row->write.sent != json_hash(next) ||
			       row->write.stored != row->spec;
	return false;
}

static bool lacks_whole_ranges(const struct row *row)
{
	cleanup_free char *next = nullptr;

	if (str_equal(row->whole_ranges, row->variant->annotation))
		return false;
	next = row_next_ranges(row);
	return !str_equal(row->whole_ranges, next);
}

bool row_compare(struct row *row)
{
	if (!row->owner || row->compared == row->variant)
		return false;
	row->compared = row->variant;
	ip_set_share_if_equal(&row->ranges, &row->holding.part);
	sum_up_items(row);
	read_last_change(row);
	row->has_spec = row->exists;
	row->lacks_part = false;
	for (size_t at = 0; at < row->n_cells; at++)
		compare_cell(row, at);
	row->lacks_part |= older_pools_lack_part(row);
	row->lacks_ranges = lacks_whole_ranges(row);
	if (row->is_foreign && !row->has_spec)
		row->lacks_part = row->lacks_ranges = false;
	return true;
}

/* --- the next spec ------------------------------------------------------------------------ */

static bool gets_all_targets(const struct row *row)
{
	ARRAY_FOR_EACH (const struct cell, cell, row->cells, row->n_cells)
		if (!cell_gets_target(cell))
			return !row->exists;
	return true;
}

static bool pool_gets_target(const struct row *row, const char *name)
{
	return cell_gets_target(&row->cells[find_cell_of_pool(row, hash_of_name(name), 0)]);
}

static json_t *mix_networks(const struct row *row, const json_t *present, const json_t *target)
{
	json_t *networks = json_array();

	for (size_t at = 1; at < row->n_cells; at++)
		(void)json_array_append_new(
			networks, json_shared(json_find_by(
					  cell_gets_target(&row->cells[at]) ? target : present,
					  "name", row->owner->all.v[at]->network)));
	JSON_FOR_EACH (network, present)
		if (!cell_gets_target(row->cells) &&
			row_find_cell(row, text_at(network, "name")) == 0)
			(void)json_array_append_new(networks, json_shared(network));
	return networks;
}

static json_t *mix_pools(const struct row *row, const json_t *present, const json_t *target)
{
	json_auto_t *with_parts = address_pools_with_parts(present, target);
	json_t *pools = json_array();

	JSON_FOR_EACH (pool, with_parts ? with_parts : present)
		if (!pool_gets_target(row, text_at(pool, "name")))
			(void)json_array_append_new(pools, json_shared(pool));
	JSON_FOR_EACH (pool, target)
		if (pool_gets_target(row, text_at(pool, "name")))
			(void)json_array_append_new(pools, json_shared(pool));
	return pools;
}

json_t *row_next_spec(const struct row *row)
{
	json_auto_t *target = variant_render(row->variant, &row->holding.part),
		    *present = nullptr;
	json_t *spec;

	if (gets_all_targets(row))
		return take_ptr(target);
	present = parse_present(row);
	spec = json_copy(
		cell_gets_target(row->cells) || !json_is_object(present) ? target : present);
	spec_set_list(spec, "networks",
		mix_networks(row, json_object_get(present, "networks"),
			json_object_get(target, "networks")));
	spec_set_list(spec, "addressPools",
		mix_pools(row, json_object_get(present, "addressPools"),
			json_object_get(target, "addressPools")));
	return spec;
}

char *row_next_ranges(const struct row *row)
{
	json_auto_t *present = nullptr, *target = nullptr, *next = nullptr;

	if (gets_all_targets(row))
		return xstrdup_opt(row->variant->annotation);
	present = row->whole_ranges ? json_loads(row->whole_ranges, 0, nullptr) : nullptr;
	target = row->variant->annotation ? json_loads(row->variant->annotation, 0, nullptr)
					  : nullptr;
	next = json_object();
	JSON_FOR_EACH_MEMBER (name, spans, present)
		if (!pool_gets_target(row, name))
			(void)json_object_set_new(next, name, json_shared(spans));
	JSON_FOR_EACH_MEMBER (name, spans, target)
		if (pool_gets_target(row, name))
			(void)json_object_set_new(next, name, json_shared(spans));
	return json_object_size(next) > 0 ? json_canonical(next) : nullptr;
}

/* Nodes that keep the same older revisions share the result. */
bool row_next_spec_is_valid(const struct world *w, const struct row *row)
{
	struct variant *v = row->variant;
	cleanup_free char *key = nullptr, *mistake = nullptr, *network = nullptr;
	json_auto_t *spec = nullptr;
	uint64_t kept = 0;

	if (gets_all_targets(row) || !w->check_spec)
		return true;
	for (size_t at = 0; at < row->n_cells; at++)
		if (!cell_gets_target(&row->cells[at]))
			kept += hash_of_both(at, row->cells[at].settings);
	key = xasprintf("%" PRIx64, kept);
	if (!v->valid_mixes)
		v->valid_mixes = json_object();
	if (!json_object_get(v->valid_mixes, key)) {
		spec = row_next_spec(row);
		mistake = w->check_spec(spec, &network);
		(void)json_object_set_new(v->valid_mixes, key, json_boolean(!mistake));
	}
	return json_is_true(json_object_get(v->valid_mixes, key));
}

char *row_next_change(const struct row *row)
{
	struct buf keys = BUF_INIT;

	for (size_t at = 0; at < row->n_cells; at++)
		if (row->cells[at].is_next_change)
			buf_printf(&keys, "%s%s", keys.len > 0 ? "," : "",
				unit_key(row->owner->all.v[at]));
	return buf_take(&keys);
}

void row_note_write(struct row *row)
{
	for (size_t at = 0; at < row->n_cells; at++) {
		struct cell *cell = &row->cells[at];

		cell->sent = cell_gets_target(cell) || !row->exists
				     ? with_names(row, at, cell->wanted)
				     : 0;
	}
}
