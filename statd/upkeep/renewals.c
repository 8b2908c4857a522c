/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/upkeep/renewals.h"

#include "statd/upkeep/leases.h"
#include "statd/upkeep/settle.h"

#define DAEMON_WAIT_MS 10000 /* a daemon that restarts is back by then */
#define END_WAIT_MS    2000  /* ipam-dhcp has reported the end of a lease by then */

static bool has_dhcp_daemons(const struct statd *s)
{
	return peer_conn(&s->peers, PEER_NETNSD_DHCP) && peer_conn(&s->peers, PEER_IPAM_DHCP);
}

static void renew_leases(struct statd *s, const char *claim_uid)
{
	if (claim_uid) {
		settle_soon(s, claim_uid)->chores |= DUE(STEP_RENEW);
		return;
	}
	FOR_EACH_ALLOC_ROW (row, &s->tables)
		if (row->leased)
			settle_soon(s, row->claim_uid)->chores |= DUE(STEP_RENEW);
}

/* Without the daemons each renewal fails, and lease_set_renewal() reports that. */
static void on_lease_alarm(struct retry *alarm)
{
	renew_leases(container_of(alarm, struct statd, goals.lease_alarm), NULL);
}

static void set_lease_alarm(struct statd *s, uint64_t delay_ms)
{
	struct retry *alarm = &s->goals.lease_alarm;

	alarm->run = on_lease_alarm;
	if (!alarm->is_waiting || alarm->due_ms > now_ms() + delay_ms)
		retry_in(&s->goals.retries, alarm, delay_ms);
}

static size_t count_leases(const struct statd *s)
{
	size_t n = 0;

	FOR_EACH_ALLOC_ROW (row, &s->tables)
		n += row->leased != NULL;
	return n;
}

void renewals_soon(struct statd *s, const char *claim_uid)
{
	if (s->stopping)
		return;
	if (!has_dhcp_daemons(s)) {
		if (count_leases(s) > 0)
			set_lease_alarm(s, DAEMON_WAIT_MS);
		return;
	}
	if (!claim_uid)
		(void)retry_cancel(&s->goals.retries, &s->goals.lease_alarm);
	renew_leases(s, claim_uid);
}

/* A lease that has ended without a report has an ipam-dhcp that hangs. The renewal then fails, and ends the lease. */
static void on_end_alarm(struct retry *alarm)
{
	struct statd *s = container_of(alarm, struct statd, goals.lease_end_alarm);

	FOR_EACH_ALLOC_ROW (row, &s->tables) {
		const struct rec_int left = lease_seconds_left(row);

		if (!left.set || !lease_can_be_renewed(s, row) ||
			config_withholds_lease(row->config))
			continue;
		if (left.v == 0)
			renew_leases(s, row->claim_uid);
		else
			renewals_await_end(s, left);
	}
}

void renewals_await_end(struct statd *s, struct rec_int left)
{
	const uint64_t delay_ms = (uint64_t)left.v * 1000 + END_WAIT_MS;
	struct retry *alarm = &s->goals.lease_end_alarm;

	alarm->run = on_end_alarm;
	if (left.v > 0 && !s->stopping &&
		(!alarm->is_waiting || alarm->due_ms > now_ms() + delay_ms))
		retry_in(&s->goals.retries, alarm, delay_ms);
}

void renewal_end(
	struct goal *g, struct allocation *a, const struct err *err, const char *overdue)
{
	/* read first: a lease that ends during lease_set_renewal() must get its alarm too */
	const struct rec_int left = lease_seconds_left(allocation_row(g, a));

	lease_set_renewal(g, a, err, overdue);
	if (err && left.v > 0 && left.set)
		set_lease_alarm(g->s, (uint64_t)left.v * 1000);
	else if (!err)
		renewals_await_end(g->s, left);
}

void renewals_note(const struct statd *s, struct strlist *to)
{
	const size_t n = count_leases(s);

	if (n > 0 && !has_dhcp_daemons(s) && !s->peers.peer[PEER_IPAM_DHCP].expected)
		strlist_printf(to,
			"no network uses DHCP any more, but %zu %s a lease, which needs ipam-dhcp and netnsd-dhcp: delete %s, or %s",
			n, n == 1 ? "device still has" : "devices still have",
			n == 1 ? "its pod" : "their pods", peer_advice(PEER_IPAM_DHCP));
}
