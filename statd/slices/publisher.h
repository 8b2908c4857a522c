/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Decides when to update the offered devices: it watches both tables, updates the columns of the
 * devices table (publish.h), and notifies the sink, which updates the ResourceSlices
 * (slice_sink.h).
 */

#include <uv.h>

#include "statd/slices/filtered_offers.h"
#include "statd/slices/publish.h"
#include "statd/slices/slice_sink.h"

struct publisher {
	struct tables *tables;
	const struct node_config_spec *spec;
	struct slice_sink *sink; /* NULL: publication has not started */
	bool stopped;
	uv_timer_t timer;
	struct strlist touched; /* devices whose allocations were inserted or deleted */
	uint64_t sent; /* revision of the devices table when the sink was last notified; UINT64_MAX:
		        * never */
	struct flaws flaws;
	struct filtered_offers filtered; /* the owner loads them after publisher_init() */
	void (*changed)(void *ctx); /* the devices table has changed a moment ago; NULL: none */
	/* Called when the API server does not keep the counters of devices, which are not offered then. May be NULL. */
	void (*limited)(void *ctx);
	void *ctx; /* of both */
};

/* All pointers are borrowed. */
void publisher_init(struct publisher *p, uv_loop_t *loop, struct tables *tables,
	const struct node_config_spec *spec);
/* Call this for each transaction of both tables. */
void publisher_changed(struct publisher *p, const struct table_commit *commit);
/* Call this when spec has been replaced, at the same address. */
void publisher_spec_changed(struct publisher *p);
/* Call this when the sink has learnt which features the API server has. */
void publisher_features_changed(struct publisher *p);
/* Sets the flaws of these names. */
void publisher_withhold(struct publisher *p, const char *no_kubelet, bool no_runtime);
/* Sets the flaw without_router. */
void publisher_withdraw(struct publisher *p, const struct strlist *networks);
/* Starts publication to this sink. Both tables must be complete. */
void publisher_open(struct publisher *p, struct slice_sink *sink);
/* Stops notifying the sink. */
void publisher_stop(struct publisher *p);
void publisher_close(struct publisher *p);
