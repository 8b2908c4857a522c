/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/slices/slice_sink.h"

#include <inttypes.h>
#include <string.h>

#include "common/base/log.h"
#include "common/base/util.h"

void slice_sink_set(struct slice_sink *sink, enum slice_sink_state state, const char *reason)
{
	struct slice_sink_status *status = &sink->status;
	const bool is_known = status->state == state && str_equal(status->reason, reason);

	status->n_failed += state == SLICE_SINK_FAILING;
	if (state == SLICE_SINK_PUBLISHED) {
		status->n_published++;
		status->published_ms = wall_ms();
	}
	if (state == SLICE_SINK_PUBLISHED && sink->published)
		sink->published(sink->refused_ctx);
	if (is_known || (state == SLICE_SINK_PUBLISHING && status->state == SLICE_SINK_FAILING))
		return;
	if (state == SLICE_SINK_FAILING)
		LOG(ERROR, FIELDS(F("err", reason)), "failed to publish resources");
	if (status->state != state)
		status->since_ms = wall_ms();
	status->state = state;
	str_replace(&status->reason, reason);
}

bool slice_sink_refuses_counters(struct slice_sink *sink, const char *refusal)
{
	if (!strstr(refusal, "consumesCounters") && !strstr(refusal, "sharedCounters"))
		return false;
	return sink->no_counters && sink->no_counters(sink->refused_ctx);
}

char *slice_sink_describe(const struct slice_sink *sink)
{
	const struct slice_sink_status nothing = {.state = SLICE_SINK_IDLE},
				       *status = sink ? &sink->status : &nothing;
	char since[RFC3339_SIZE];

	switch (status->state) {
	case SLICE_SINK_IDLE: return xstrdup("nothing is published yet");
	case SLICE_SINK_PUBLISHING: return xstrdup("publishing");
	case SLICE_SINK_FAILING:
		return xasprintf("failing since %s: %s",
			rfc3339_format(status->since_ms, false, since), status->reason);
	case SLICE_SINK_PUBLISHED: break;
	}
	return xasprintf("%zu slice%s, generation %" PRId64 ", published%s%s", status->n_slices,
		status->n_slices == 1 ? "" : "s", status->generation, status->reason ? "; " : "",
		status->reason ? status->reason : "");
}
