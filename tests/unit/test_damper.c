/* SPDX-License-Identifier: Apache-2.0 */
/* How often a fault that flaps changes the inventory. */
#include <check.h>

#include "common/base/util.h"
#include "common/manager/inventory/damper.h"
#include "tests/unit/unit.h"

#define QUIET_MS 300  /* from an event to its look, as in common/manager/manager.c */
#define RETRY_MS 5000 /* from a look to the next one that it wants */

/* A manager with one port. */
struct port {
	struct damper damper;
	bool is_good, was_bad;
	uint64_t look_ms; /* 0: none is due */
	unsigned looks, changes;
};

static void report(struct port *p, bool is_good, uint64_t now)
{
	p->is_good = is_good;
	if (damper_event(&p->damper, is_good, now))
		p->look_ms = now + QUIET_MS;
}

static void pass(struct port *p, uint64_t now)
{
	if (p->look_ms == 0 || now < p->look_ms)
		return;
	p->look_ms = damper_look(&p->damper, p->is_good, now) ? now + RETRY_MS : 0;
	p->looks++;
	p->changes += p->damper.is_bad != p->was_bad;
	p->was_bad = p->damper.is_bad;
}

/* 1000 times a minute is every 60 ms; the others are those that a hold might just miss. */
static const unsigned periods_ms[] = {60, 400, 1000, 3000, 5000, 9000, 14000};

START_TEST(flaps_are_one_fault)
{
	const unsigned period_ms = periods_ms[_i];
	struct port p = {.is_good = true};
	uint64_t now = 1000000;

	for (const uint64_t end = now + 60000; now < end; now += 10) {
		if (now % period_ms == 0)
			report(&p, false, now);
		else if (now % period_ms == period_ms / 2 / 10 * 10)
			report(&p, true, now);
		pass(&p, now);
	}
	ck_assert_uint_ge(p.changes, 1);
	ck_assert_uint_le(p.changes, period_ms < 5000 ? 1 : 5);
	ck_assert_uint_le(p.looks, 30);
	report(&p, true, now);
	for (const uint64_t end = now + 140000; now < end; now += 10)
		pass(&p, now);
	ck_assert(!p.was_bad);
	ck_assert_uint_eq(p.look_ms, 0);
}
END_TEST

START_TEST(lasting_fault_costs_nothing)
{
	struct port p = {.is_good = true};

	report(&p, false, 1000);
	for (uint64_t now = 1000; now < 100000; now += 10)
		pass(&p, now);
	ck_assert(p.was_bad);
	ck_assert_uint_eq(p.looks, 2);
}
END_TEST

START_TEST(link_that_stays_down_no_longer_flaps)
{
	struct port p = {.is_good = true};

	for (unsigned i = 0; i < 7; i++)
		report(&p, i % 2, 1000 + i);
	for (uint64_t now = 1010; now < 40000; now += 10) {
		ck_assert(now > 30000 || damper_flaps(&p.damper));
		pass(&p, now);
	}
	ck_assert_str_eq(damper_carrier_text(&p.damper), "has no carrier");
	ck_assert_uint_eq(p.look_ms, 0);

	/* the fault outlasts its cause, so the message must not say that the carrier is missing */
	report(&p, true, 40000);
	ck_assert_uint_ne(p.look_ms, 0);
	ck_assert(p.damper.is_bad && damper_flaps(&p.damper));
}
END_TEST

START_TEST(reset_of_an_adapter_is_no_fault)
{
	struct port p = {.is_good = true};

	for (uint64_t now = 1000; now < 100000; now += 10) {
		if (now == 1000 || now == 3000)
			report(&p, now == 3000, now);
		pass(&p, now);
	}
	ck_assert_uint_eq(p.changes, 0);
	ck_assert_uint_eq(p.look_ms, 0);
}
END_TEST

/* As a manager sees it that starts while a port has no carrier: soon after a boot, and later. */
START_TEST(fault_lasts_while_its_manager_restarts)
{
	struct damper d = {};

	(void)damper_look(&d, false, 60000);
	ck_assert(!d.is_bad);
	d = (struct damper){};
	(void)damper_look(&d, false, 600000);
	ck_assert(d.is_bad);
	d = (struct damper){};
	(void)damper_look(&d, true, 600000);
	(void)damper_look(&d, false, 600010);
	ck_assert(!d.is_bad);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("damper");
	TCase *tcase = tcase_create("damper");

	tcase_add_loop_test(tcase, flaps_are_one_fault, 0, ARRAY_SIZE(periods_ms));
	tcase_add_test(tcase, lasting_fault_costs_nothing);
	tcase_add_test(tcase, link_that_stays_down_no_longer_flaps);
	tcase_add_test(tcase, reset_of_an_adapter_is_no_fault);
	tcase_add_test(tcase, fault_lasts_while_its_manager_restarts);
	suite_add_tcase(suite, tcase);
	return unit_run(suite);
}
