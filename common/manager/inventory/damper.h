/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Damps a fault that comes and goes, as that of a port whose carrier flaps, so that neither the inventory nor the
 * ResourceSlices change with each flap. What is over within seconds, as when an adapter is reset, is no fault. What
 * comes back again and again is one fault, which lasts until nothing has been wrong for some time.
 *
 * What is wrong when a manager looks for the first time is a fault at once: an earlier process may have reported it, and
 * its taint must not go while the manager restarts. Only after a boot it may be a port that has just been brought up.
 */

#include <stdint.h>

/* Zeroed: nothing is wrong. */
struct damper {
	bool is_bad;       /* as the inventory has it */
	bool is_known;     /* there was an event or a look */
	bool is_failing;   /* as it was reported last */
	bool stays_down;   /* the present failure is too long to count as flapping */
	bool is_watched;   /* the next look is due */
	bool has_changed;  /* is_failing, since the last look */
	unsigned n_drops;  /* times that it began to fail, without a long pause */
	uint64_t since_ms; /* now_ms() when is_failing changed */
};

/* For a process that looks only once, as for `statctl plan`: a fault counts at once also just after a boot. */
void dampers_ignore_boot(void);

/* The kernel has reported a state. Returns whether the inventory must be made anew. */
bool damper_event(struct damper *d, bool is_good, uint64_t now);
/* The inventory is being made. Returns whether it must be made again a little later. */
bool damper_look(struct damper *d, bool is_good, uint64_t now);
/* Whether the fault comes and goes, and does not just last. */
bool damper_flaps(const struct damper *d);
/* The message of a carrier's fault, after the link's name. After flapping, the fault lasts up to a minute longer than its cause. */
const char *damper_carrier_text(const struct damper *d);
/* Whether nothing has been wrong for so long that a zeroed damper would do the same. */
bool damper_is_over(const struct damper *d, uint64_t now);
