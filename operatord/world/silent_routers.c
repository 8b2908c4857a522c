/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/world/silent_routers.h"

#include "common/kube/documents/json_hash.h"
#include "common/record/json_member.h"
#include "operatord/world/world.h"

/* A node without pods of the network does not ask its routers. */
static bool hears_router(const struct row *row, const char *network)
{
	const struct node_status *s = &row->status;

	return json_object_get(s->pods, network) &&
	       json_is_true(json_object_get(s->routers, network)) &&
	       json_is_true(json_object_get(s->networks, network)) &&
	       !json_object_get(s->failures, network) && !row_absence(row);
}

/* known keeps the answer for each network. */
static bool any_hears_router(const struct world *w, const char *network, json_t *known)
{
	bool is_heard = false;

	if (json_object_get(known, network))
		return json_is_true(json_object_get(known, network));
	FOR_EACH_NODE (row, w)
		is_heard = is_heard || hears_router(row, network);
	(void)json_object_set_new(known, network, json_boolean(is_heard));
	return is_heard;
}

static bool change_stays(const struct row *row, const char *network)
{
	FOR_EACH_UNIT (u, &row->owner->all)
		if (str_equal(u->network, network))
			return u->is_accepted || u->is_proven;
	return false;
}

/* NULL: the node is not to do anything else. */
static const char *verdict_for(
	const struct world *w, const struct row *row, const char *network, json_t *known)
{
	if (json_object_get(row->cut_off, network))
		return change_stays(row, network) ? SILENT_SERVE : nullptr;
	return any_hears_router(w, network, known) ? SILENT_WITHDRAW : nullptr;
}

static char *verdicts_for(const struct world *w, const struct row *row, json_t *known)
{
	json_auto_t *verdicts = json_object();

	JSON_FOR_EACH_MEMBER (network, answers, row->status.routers)
		if (json_is_false(answers))
			(void)json_object_set_new(verdicts, network,
				json_string(verdict_for(w, row, network, known)));
	return json_object_size(verdicts) > 0 ? json_canonical(verdicts) : nullptr;
}

void silent_routers_plan(struct world *w)
{
	json_auto_t *known = json_object();

	FOR_EACH_NODE (row, w) {
		free(take_ptr(row->wanted_silent));
		if (row->owner && row->status.has_lost_router)
			row->wanted_silent = verdicts_for(w, row, known);
	}
}
