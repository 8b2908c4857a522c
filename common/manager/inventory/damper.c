/* SPDX-License-Identifier: Apache-2.0 */
#include "common/manager/inventory/damper.h"

#include "common/base/util.h"

#define GRACE_MS  4000 /* an adapter that is reset has its carrier again after some two seconds */
#define MAX_DROPS 3    /* with as many it is a fault at once */
#define HOLD_MS   4000 /* for each drop, */
#define MAX_HOLDS 15   /* and as many at most */
#define DOWN_MS   30000 /* a failure that lasts this long is no longer described as flapping */
#define FORGET_MS 300000
#define BOOT_MS	  300000 /* until then a node may be starting: now_ms() counts from its boot */

static bool ignores_boot;

void dampers_ignore_boot(void)
{
	ignores_boot = true;
}

static void see(struct damper *d, bool is_failing, uint64_t now)
{
	if (d->is_failing == is_failing)
		return;
	if (is_failing)
		d->n_drops = now - d->since_ms < FORGET_MS ? d->n_drops + 1 : 1;
	d->is_failing = is_failing;
	d->has_changed = true;
	d->since_ms = now;
}

static void decide(struct damper *d, uint64_t now)
{
	const uint64_t lasts_ms = now - d->since_ms;

	d->stays_down = d->is_failing && lasts_ms >= DOWN_MS;
	if (d->is_failing)
		d->is_bad |= damper_flaps(d) || lasts_ms >= GRACE_MS;
	else if (lasts_ms >= (uint64_t)HOLD_MS * MIN(d->n_drops, (unsigned)MAX_HOLDS))
		d->is_bad = false;
}

bool damper_event(struct damper *d, bool is_good, uint64_t now)
{
	const bool was_bad = d->is_bad, was_watched = d->is_watched;

	see(d, !is_good, now);
	decide(d, now);
	d->is_known = true;
	d->is_watched |= d->has_changed;
	return d->is_bad != was_bad || d->is_watched != was_watched;
}

bool damper_look(struct damper *d, bool is_good, uint64_t now)
{
	see(d, !is_good, now);
	if (!d->is_known && !is_good && (ignores_boot || now >= BOOT_MS))
		d->since_ms = now - GRACE_MS;
	decide(d, now);
	d->is_known = true;
	d->is_watched = d->has_changed || d->is_bad != d->is_failing || (d->is_failing && damper_flaps(d));
	d->has_changed = false;
	return d->is_watched;
}

bool damper_flaps(const struct damper *d)
{
	return d->n_drops >= MAX_DROPS && !d->stays_down;
}

const char *damper_carrier_text(const struct damper *d)
{
	return damper_flaps(d) ? "has lost its carrier repeatedly, and may lack it now; this fault ends within a minute once the carrier is stable"
			       : "has no carrier";
}

bool damper_is_over(const struct damper *d, uint64_t now)
{
	return !d->is_failing && !d->is_bad && now - d->since_ms >= FORGET_MS;
}
