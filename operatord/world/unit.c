/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/world/unit.h"

#include <inttypes.h>

#include "common/record/json_member.h"
#include "operatord/world/world.h"

/* Members of a stop. */
#define STOP_PODS   "podsCutOff"
#define STOP_UNDONE "undone"

uint64_t hash_of_name(const char *name)
{
	return hash_bytes_64(name, strlen(name));
}

struct unit *unit_new(struct config *c, const char *network)
{
	static uint64_t last_id;

	return NEW(struct unit, .id = ++last_id, .config = c, .network = xstrdup_opt(network),
		.name_hash = network ? hash_of_name(network) : 0, .is_outdated = true,
		.is_active = true);
}

void unit_free_fallbacks(struct unit *u)
{
	LIST_FOR_EACH (struct fallback, fallback, &u->fallbacks)
		if (fallback->owned)
			piece_free(fallback->owned);
	free(take_ptr(u->fallbacks.v));
	u->fallbacks.n = 0;
	protections_fini(&u->protections);
}

void unit_free(struct unit *u)
{
	unit_free_fallbacks(u);
	(void)revision_set(&u->wanted, u, nullptr, false);
	(void)revision_set(&u->good, u, nullptr, false);
	json_decref(u->stopped);
	json_decref(u->stored_stop);
	free(u->network);
	free(u->declared);
	free(u->last_good);
	free(u->user);
	free(u->conflict);
	free(u->mistake);
	free(u->supplies.v);
	free(u);
}

/* --- revisions ---------------------------------------------------------------------------- */

bool unit_is_leaving(const struct unit *u)
{
	return !u->declared || u->config->is_deleted;
}

bool unit_is_gone(const struct unit *u)
{
	return unit_is_leaving(u) && (u->conflict || u->is_replaced ||
					     (!u->is_in_use && u->is_proven && !u->is_active));
}

const struct revision *unit_good(const struct unit *u)
{
	return u->is_proven ? &u->wanted : &u->good;
}

bool unit_has_last_good(const struct unit *u)
{
	return u->last_good && !str_equal(u->last_good, NO_ENTRIES);
}

void unit_set_last_good(struct unit *u, const char *text, int64_t generation)
{
	str_replace(&u->last_good, text);
	u->good_generation = generation;
	u->is_outdated = true;
	u->config->n_remembered++;
}

void unit_set_proven(struct unit *u)
{
	unit_set_last_good(u, u->wanted.text, u->config->generation);
	u->config->good_generation = u->config->generation;
	u->is_proven = true;
}

uint64_t attempt_of(const struct config *c, const char *network, const char *text)
{
	cleanup_free char *own = network ? xasprintf(ANNOTATION_RETRY "-%s", network) : nullptr;

	return lasting_hash_of_text(text) ^
	       lasting_hash_of_text(
		       json_string_value(json_object_get(c->annotations, ANNOTATION_RETRY))) ^
	       (lasting_hash_of_text(network) +
		       lasting_hash_of_text(
			       own ? json_string_value(json_object_get(c->annotations, own))
				   : nullptr));
}

/* With the generation, an ID that stays in the values does not accept the same change when it is made
 * again. The letter keeps YAML from reading the ID as a number. */
void unit_identify_change(struct unit *u, const char *change)
{
	const uint64_t step =
		lasting_hash_of_text(u->last_good) >> 32 ^ lasting_hash_of_text(change);

	(void)snprintf(u->change_id, sizeof(u->change_id), "c%08" PRIx32,
		(uint32_t)(step + (uint64_t)u->good_generation));
	u->is_accepted = strstr(text_at(u->config->annotations, ANNOTATION_ACCEPT),
				 u->change_id) != nullptr;
}

/* --- stops -------------------------------------------------------------------------------- */

bool unit_is_stopped(const struct unit *u)
{
	return u->stopped || (u->mistake && !u->is_proven);
}

bool unit_has_fallback(const struct unit *u)
{
	return unit_is_stopped(u) && !u->is_proven && (u->network || u->last_good);
}

static json_t *encode_hash(uint64_t hash)
{
	return json_sprintf("%016" PRIx64, hash);
}

static bool stop_has_hash(const json_t *stop, const char *member, uint64_t hash)
{
	return strtoull(text_at(stop, member), nullptr, 16) == hash;
}

bool stop_has_attempt(const json_t *stop, uint64_t attempt)
{
	return stop && stop_has_hash(stop, "attempt", attempt);
}

void stop_set_attempt(json_t *stop, uint64_t attempt)
{
	(void)json_object_set_new(stop, "attempt", encode_hash(attempt));
}

static uint64_t id_of_wanted_piece(const struct unit *u, const struct row *row)
{
	const struct piece *piece = revision_select(&u->wanted, &row->labels);

	return piece ? piece->id : 0;
}

void unit_stop(struct unit *u, const struct row *row, const char *message, size_t n_pods)
{
	json_decref(u->stopped);
	u->stopped = json_pack("{ss ss ss* so so*}", "node", row->name, "message", message,
		"network", u->network, "variant", encode_hash(id_of_wanted_piece(u, row)),
		STOP_PODS, n_pods > 0 ? json_integer((json_int_t)n_pods) : nullptr);
	stop_set_attempt(u->stopped, u->attempt);
	u->config->n_remembered++;
}

void unit_resume(struct unit *u)
{
	u->config->n_remembered += u->stopped != nullptr;
	json_decref(take_ptr(u->stopped));
}

bool stop_is_for_pods(const struct unit *u)
{
	return u->stopped && json_integer_value(json_object_get(u->stopped, STOP_PODS)) > 0;
}

bool stop_awaits_return(const struct unit *u)
{
	return stop_is_for_pods(u) && !u->is_proven && unit_has_last_good(u) &&
	       !json_is_true(json_object_get(u->stopped, STOP_UNDONE));
}

void stop_set_undone(struct unit *u)
{
	(void)json_object_set_new(u->stopped, STOP_UNDONE, json_true());
	u->config->n_remembered++;
}

/* Once the node is back on the last good revision, it reports no pod as cut off, so an operator that
 * restarts without the stop would try the change again. Cilium's CRD keeps only the condition. */
bool stop_is_stored(const struct unit *u)
{
	const char *message = text_at(u->stopped, "message");

	return str_equal(text_at(u->stored_stop, "message"), message) ||
	       strstr(text_at(find_condition(u->config->status, CONDITION_ROLLOUT), "message"),
		       message);
}

bool stop_is_for_other_labels(const struct unit *u, const struct row *row)
{
	if (!row->is_node || u->config->invalid)
		return false;
	return !selector_matches(&u->config->selector, &row->labels) ||
	       (json_object_get(u->stopped, "variant") &&
		       !stop_has_hash(u->stopped, "variant", id_of_wanted_piece(u, row)));
}
