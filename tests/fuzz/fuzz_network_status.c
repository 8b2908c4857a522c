/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the API server reports to operatord --network-status, and the text that it makes of that. Each line of the input is a
 * digit for the watch, a digit for the event, and the object; the events 3 and 4 begin and end a list.
 */
#include <assert.h>

#include "operatord/annotation/world.h"
#include "tests/fuzz/fuzz.h"

static void take_line(struct annotation_world *w, const char *line, size_t len)
{
	const enum annotation_source source =
		(enum annotation_source)((unsigned char)line[0] % ANNOTATION_SOURCES);
	json_auto_t *object = json_loadb(line + 2, len - 2, JSON_ALLOW_NUL, NULL);

	if (line[1] == '3')
		annotation_world_begin(w, source);
	else if (line[1] == '4')
		annotation_world_synced(w, source);
	else if (object)
		annotation_world_event(w, source,
			(enum kube_event)((unsigned char)line[1] % (KUBE_DELETED + 1)), object);
}

/* A text is a JSON list with eth0 and each network. */
static void check_status(const struct annotation_world *w, const struct annotation_pod *pod)
{
	cleanup_free char *text = annotation_world_status(w, pod);
	json_auto_t *list = text ? json_loads(text, 0, NULL) : NULL;

	assert(!text || json_array_size(list) == pod->facts.networks.n + 1);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct annotation_world world = {.driver = "a.io"};

	for (size_t at = 0; at < size;) {
		const uint8_t *newline = memchr(data + at, '\n', size - at);
		const size_t len = newline ? (size_t)(newline - data) - at : size - at;

		if (len >= 2)
			take_line(&world, (const char *)data + at, len);
		at += len + 1;
		while (world.queue) {
			check_status(&world, world.queue);
			annotation_world_dequeue(&world, world.queue);
		}
	}
	annotation_world_fini(&world);
	assert(!world.pods && !world.claims);
	return 0;
}
