/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the API server reports to operatord --names, and what it plans from that. Each line of the input is a digit for
 * the watch, a digit for the event, and the object; the events 3 and 4 begin and end a list.
 */
#include <assert.h>

#include "operatord/names/world.h"
#include "tests/fuzz/fuzz.h"

static void take_line(struct names_world *w, const char *line, size_t len)
{
	const enum names_source source =
		(enum names_source)((unsigned char)line[0] % NAMES_SOURCES);
	json_auto_t *object = json_loadb(line + 2, len - 2, JSON_ALLOW_NUL, NULL);

	if (line[1] == '3')
		names_world_begin(w, source);
	else if (line[1] == '4')
		names_world_synced(w, source, "1");
	else if (object)
		names_world_event(w, source,
			(enum kube_event)((unsigned char)line[1] % (KUBE_DELETED + 1)), object);
}

/* A text of an Event, which cannot be encoded otherwise. */
static void check_note(const char *note)
{
	assert(!note || utf8_valid(note, strlen(note)));
}

static void check_entry(const struct names_entry *entry)
{
	struct endpoints endpoints;
	struct names_plan plan;

	endpoints_init(
		&endpoints, entry->service, entry->namespace->pods, entry->namespace->claims);
	check_note(endpoints.note);
	check_note(entry->service ? entry->service->mistake : NULL);
	names_plan_init(&plan, entry->service, &endpoints, entry->slices);
	LIST_FOR_EACH (const struct names_step, step, &plan) {
		json_auto_t *slice =
			step->n_members ? names_step_encode(step, entry->service) : NULL;

		assert(step->n_members <= SLICE_MAX_ENDPOINTS && (slice || step->slice));
		assert(json_array_size(json_object_get(slice, "endpoints")) == step->n_members);
	}
	names_plan_fini(&plan);
	endpoints_fini(&endpoints);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct names_world world = {.driver = "a.io"};

	for (size_t at = 0; at < size;) {
		const uint8_t *newline = memchr(data + at, '\n', size - at);
		const size_t len = newline ? (size_t)(newline - data) - at : size - at;

		if (len >= 2)
			take_line(&world, (const char *)data + at, len);
		at += len + 1;
		while (world.queue) {
			check_entry(world.queue);
			world.queue->is_dirty = false;
			names_world_dequeue(&world, world.queue);
		}
	}
	names_world_fini(&world);
	assert(!world.namespaces);
	return 0;
}
