/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the API server reports to operatord, and what it decides from that. Each line of the input is an event: a
 * digit for the watch, a digit for what has happened, and the object.
 */
#include <assert.h>
#include <string.h>

#include "operatord/division/division.h"
#include "operatord/status/rollout.h"
#include "operatord/status/status.h"
#include "operatord/world/cells.h"
#include "statd/config/config.h"
#include "tests/fuzz/fuzz.h"

static void take_event(struct world *w, const char *line, size_t len)
{
	json_t *object = len > 2 ? json_loadb(line + 2, len - 2, 0, NULL) : NULL;

	/* kube_watch reports objects that have a name */
	if (json_is_string(json_object_get(json_object_get(object, "metadata"), "name")))
		world_event(w, (enum source)((unsigned char)(line[0] - '0') % SOURCES),
			(enum kube_event)((unsigned char)line[1] % (KUBE_DELETED + 1)), object);
	json_decref(object);
}

static void check(const struct world *w)
{
	for (const struct row *row = w->rows; row; row = row->hh.next) {
		assert(!row->owner || row->is_node);
		json_decref(row->owner ? row_next_spec(row) : nullptr);
		assert(row->step != STEP_CREATE || !row->exists);
		assert(row->step != STEP_DELETE || row->exists);
	}
	FOR_EACH_CONFIG (c, &w->objects) {
		json_t *status = status_make(w, c, 0);

		assert(c->tally.updated <= c->tally.selected);
		assert(!c->contested || c->tally.selected == 0);
		assert(json_is_object(status));
		json_decref(status);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct rollout_limits limits = {.max_busy = 10, .is_percent = true, .deadline_ms = 1000};
	const char *at = (const char *)data, *end = at + size;
	struct world world = {.check_spec = config_find_mistake};

	for (int i = 0; i < SOURCES; i++) {
		world_begin(&world, (enum source)i);
		world_synced(&world, (enum source)i, "1");
	}
	while (at < end) {
		const char *newline = memchr(at, '\n', (size_t)(end - at));
		const size_t len = (size_t)((newline ? newline : end) - at);

		take_event(&world, at, len);
		at += len + 1;
		world_plan(&world);
		(void)division_decide(&world, 100, 5);
		(void)rollout_decide(&world, &limits, 5000);
		check(&world);
	}
	world_fini(&world);
	return 0;
}
