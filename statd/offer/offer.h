/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Decides whether the node offers its devices: only while pods can get them. */

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

struct statd;

struct offer {
	uv_timer_t timer;
	/* now_ms() from which draplugind, or nrihookd, counts as away; 0: it is registered */
	uint64_t kubelet_away_ms, runtime_away_ms;
	bool is_open; /* slices are published */
};

void offer_init(struct statd *s);
/* Call it when statd becomes ready or reaches the API server, and when a front's state changes. */
void offer_update(struct statd *s);
void offer_close(struct statd *s);
