/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/world/avoidance.h"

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

void avoidance_plan(struct world *w)
{
	json_auto_t *known = json_object();

	FOR_EACH_NODE (row, w) {
		struct buf names = BUF_INIT;

		JSON_FOR_EACH_MEMBER (network, answers,
			row->status.has_lost_router ? row->status.routers : nullptr)
			if (json_is_false(answers) && any_hears_router(w, network, known))
				buf_printf(&names, "%s%s", names.len > 0 ? "," : "", network);
		free(row->wanted_avoided);
		row->wanted_avoided = names.len > 0 ? buf_take(&names) : nullptr;
	}
}
