/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/world/variant.h"

#include "common/kube/documents/json_hash.h"
#include "common/kube/objects/network_addresses.h"
#include "common/kube/objects/network_nodes.h"
#include "common/record/json_member.h"
#include "operatord/world/next_hops.h"
#include "operatord/world/services.h"

static constexpr size_t MAX_ANNOTATION =
	64u << 10; /* bytes; all annotations of an object have 256 KiB */

struct choice choice_of(const struct revision *r, const struct labels *labels)
{
	const struct piece *piece = revision_select(r, labels);

	return (struct choice){piece, !piece && r->pieces.n > 0 ? r->pieces.v[0] : nullptr};
}

void spec_set_list(json_t *spec, const char *name, json_t *list)
{
	if (json_array_size(list) > 0)
		(void)json_object_set(spec, name, list);
	else
		(void)json_object_del(spec, name);
	json_decref(list);
}

/* --- making ------------------------------------------------------------------------------- */

static json_t *compose(const struct choice *choices, size_t n)
{
	json_auto_t *spec =
		choices[0].piece ? json_copy(choices[0].piece->given) : json_object();
	cleanup_free bool *is_chosen = xcalloc(n, sizeof(bool));
	json_t *networks = json_array();

	for (size_t i = 1; i < n; i++) {
		const struct piece *piece =
			choices[i].piece ? choices[i].piece : choices[i].lender;

		if (!piece)
			continue;
		is_chosen[json_array_size(networks)] = choices[i].piece != nullptr;
		(void)json_array_append(networks, piece->given);
	}
	spec_set_list(spec, "networks", networks);
	return spec_with_networks(spec, is_chosen);
}

static bool has_pool(const json_t *spec, const char *name)
{
	return json_find_by(json_object_get(spec, "addressPools"), "name", name) != nullptr;
}

static struct slot slot_of(const struct variant *v, const struct choice *choice)
{
	const struct piece *base = v->choices[0].piece, *lender = choice->lender,
			   *any = choice->piece ? choice->piece : lender;
	struct slot slot = {.piece = choice->piece,
		.is_pool_of_base =
			base && any && any->network && has_pool(base->given, any->network)};

	if (slot.piece)
		slot.settings = slot.piece->entry_hash + slot.piece->pools_settings;
	else if (lender && !slot.is_pool_of_base && has_pool(v->given, lender->network))
		slot = (struct slot){
			.piece = lender, .is_lent = true, .settings = lender->lent_settings};
	return slot;
}

static void add_supplies(struct variant *v, const struct piece *piece)
{
	ARRAY_FOR_EACH (struct supply, supply, piece->supplies, piece->n_supplies) {
		LIST_ADD(&v->supplies, supply);
		v->has_spaces |= supply->space != 0;
	}
}

struct variant *variant_get(struct variants *all, const struct choice *choices)
{
	const size_t size = all->n_slots * sizeof(*choices);
	struct variant *v;

	HASH_FIND(hh, all->table, choices, size, v);
	if (v)
		return v;
	v = NEW(struct variant, .choices = xmemdup(choices, size),
		.slots = xcalloc(all->n_slots, sizeof(struct slot)), .n_slots = all->n_slots,
		.n_own = all->n_own, .names = all->names,
		.given = compose(choices, all->n_slots));
	for (size_t i = 0; i < v->n_slots; i++) {
		v->slots[i] = slot_of(v, &choices[i]);
		if (v->slots[i].piece)
			add_supplies(v, v->slots[i].piece);
	}
	variant_update_ranges(v);
	HASH_ADD_KEYPTR(hh, all->table, v->choices, size, v);
	return v;
}

struct variant *variant_with(
	struct variants *all, const struct variant *v, size_t slot, struct choice choice)
{
	cleanup_free struct choice *choices =
		xmemdup(v->choices, v->n_slots * sizeof(*choices));

	choices[slot] = choice;
	return variant_get(all, choices);
}

void variants_clear(struct variants *all)
{
	HASH_FOR_EACH (struct variant, v, all->table) {
		HASH_DELETE(hh, all->table, v);
		free(v->choices);
		free(v->slots);
		free(v->supplies.v);
		free(v->annotation);
		free(v->mistake);
		free(v->faulty_network);
		json_decref(v->given);
		json_decref(v->next_hops);
		json_decref(v->valid_mixes);
		ip_set_fini(&v->ranges);
		free(v);
	}
}

void variant_update_ranges(struct variant *v)
{
	json_auto_t *pools = json_object();
	char span[IP_SPAN_TEXT_SIZE];

	ip_set_fini(&v->ranges);
	FOR_EACH_SUPPLY (supply, &v->supplies) {
		json_t *spans = json_get_or_add(pools, supply->pool, json_array);

		ip_set_append_all(&v->ranges, &supply->ranges);
		LIST_FOR_EACH (const struct ip_span, each, &supply->ranges)
			(void)json_array_append_new(
				spans, json_string(ip_span_format(each, span)));
	}
	ip_set_sort(&v->ranges);
	free(v->annotation);
	v->annotation = v->supplies.n > 0 ? json_canonical(pools) : nullptr;
	if (v->annotation && strlen(v->annotation) > MAX_ANNOTATION)
		free(take_ptr(v->annotation));
	v->annotation_hash = services_hash(v->annotation);
}

/* --- reading ------------------------------------------------------------------------------ */

/* The message is about the spec as the user wrote it. But a node checks the divided form, so a spec
 * passes if that is valid. */
const char *variant_mistake(struct variant *v, spec_check_fn *check)
{
	cleanup_free char *of_divided = nullptr, *unused = nullptr;
	json_auto_t *divided = nullptr;

	if (v->is_checked || !check)
		return v->mistake;
	v->is_checked = true;
	v->mistake = check(v->given, &v->faulty_network);
	if (!v->mistake)
		return nullptr;
	divided = spec_with_address_pools(v->given);
	of_divided = check(divided, &unused);
	if (!of_divided)
		free(take_ptr(v->mistake));
	return v->mistake;
}

const json_t *variant_next_hops(struct variant *v)
{
	if (!v->next_hops)
		v->next_hops = next_hops_of_spec(v->given);
	return v->next_hops;
}

static const json_t *pools_of(const struct slot *slot)
{
	return !slot->piece ? nullptr : slot->is_lent ? slot->piece->lent : slot->piece->pools;
}

bool variant_has_address_pool(const struct variant *v, const char *name)
{
	ARRAY_FOR_EACH (const struct slot, slot, v->slots, v->n_slots)
		if (json_find_by(pools_of(slot), "name", name))
			return true;
	return false;
}

json_t *variant_render(const struct variant *v, const struct ip_set *part)
{
	json_t *spec = v->slots[0].piece ? json_copy(v->slots[0].piece->entry) : json_object();
	json_t *networks = json_array(), *pools = json_array();

	ARRAY_FOR_EACH (const struct slot, slot, v->slots, v->n_slots) {
		if (slot->piece && slot->piece->network && !slot->is_lent)
			(void)json_array_append(networks, slot->piece->entry);
		JSON_FOR_EACH (pool, pools_of(slot))
			(void)json_array_append_new(
				pools, piece_render_pool(slot->piece, pool, part));
	}
	spec_set_list(spec, "networks", networks);
	spec_set_list(spec, "addressPools", pools);
	return spec;
}

uint64_t slot_hash(const struct slot *slot, const struct ip_set *part)
{
	uint64_t sum = slot->piece && !slot->is_lent ? slot->piece->entry_hash : 0;

	JSON_FOR_EACH (pool, pools_of(slot)) {
		json_auto_t *own = piece_render_pool(slot->piece, pool, part);

		sum += pool_hash(own);
	}
	return sum;
}
