/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/upkeep/leases.h"

#include <string.h>

#include "statd/addresses/claim_defaults.h"
#include "statd/allocations/address_rivals.h"
#include "statd/plan/claim_follow.h"
#include "statd/allocations/addresses.h"
#include "statd/upkeep/findings.h"

/* --- the end of a lease ------------------------------------------------------------------- */

void lease_set_granted(struct alloc_row *row, const struct address_result *answer)
{
	struct learnt *learnt = config_learnt(row->config);
	const struct rec_int left = answer->seconds;

	learnt->lease_end =
		(struct rec_int){left.set ? wall_ms() / 1000 + left.v : 0, left.set};
	row->lease_end_ms =
		(struct rec_int){left.set ? (int64_t)now_ms() + left.v * 1000 : 0, left.set};
	if (learnt->lease_terms)
		rec_fini(&rec_lease_terms, learnt->lease_terms);
	free(take_ptr(learnt->lease_terms));
	if (!answer->terms)
		return;
	learnt->lease_terms = xcalloc(1, sizeof(*learnt->lease_terms));
	rec_copy(&rec_lease_terms, learnt->lease_terms, answer->terms);
}

/* The end 0 is no time, but says that the lease is over. A wall clock that was set back cannot add more than the whole lease. */
struct rec_int lease_seconds_left(const struct alloc_row *row)
{
	const struct learnt *learnt = learnt_of(row->config);
	const int64_t most = learnt->lease_terms ? learnt->lease_terms->seconds.v : UINT32_MAX;
	const int64_t left = learnt->lease_end.v && row->lease_end_ms.set
				     ? (row->lease_end_ms.v - (int64_t)now_ms() + 999) / 1000
				     : learnt->lease_end.v - wall_ms() / 1000;

	return (struct rec_int){MIN(MAX(left, 0), most), learnt->lease_end.set};
}

static bool has_ended(const struct alloc_row *row)
{
	const struct rec_int left = lease_seconds_left(row);

	return left.set && left.v == 0;
}

const char *lease_known_address(const struct alloc_row *row)
{
	const char *former = learnt_of(row->config)->former_lease;

	return former ? former : row->leased;
}

/* --- withholding the address -------------------------------------------------------------- */

void lease_set_withheld(struct alloc_row *row, bool is_withheld)
{
	struct device_config config;

	if (config_withholds_lease(row->config) == is_withheld)
		return;
	rec_copy(&rec_device_config, &config, row->config);
	config_learnt(&config)->is_withheld = (struct rec_bool){is_withheld, is_withheld};
	follow_change(row, &config);
	if (!is_withheld)
		row->recovered_ms = (struct rec_int){wall_ms(), true};
}

/* why NULL: the address has a lease. */
static void set_no_lease(struct allocation *a, struct alloc_row *row, const char *why)
{
	cleanup_free char *text =
		why ? xasprintf("its address has no DHCP lease: %s", why) : NULL;

	if (problem_set(row, PROBLEM_NO_LEASE, text))
		allocation_changes_status(a, STATUS_DELAY_MS);
}

/* The caller frees the text. */
static char *describe_lack(const struct alloc_row *row, const char *why)
{
	if (row->is_bridged.v)
		return xasprintf(
			"%s. The pod's guest still uses %s, and netclaim cannot change that: restart the virtual machine, unless the server leases the address again",
			why, row->leased);
	return xasprintf("%s. The pod has lost %s, and has no other lease yet", why,
		lease_known_address(row));
}

static void end_lease(
	struct goal *g, struct allocation *a, struct alloc_row *row, const char *why)
{
	const bool is_news = !config_withholds_lease(row->config) || !has_ended(row);
	cleanup_free char *text = describe_lack(row, why);

	lease_set_withheld(row, true);
	config_learnt(row->config)->lease_end = (struct rec_int){0, true};
	(void)problem_set(row, PROBLEM_CONFLICT, NULL);
	(void)problem_set(row, PROBLEM_NOT_RENEWED, NULL);
	set_no_lease(a, row, text);
	if (is_news)
		row_report_note(
			g->s, row, EVENT_LEASE_LOST, problem_text(row, PROBLEM_NO_LEASE));
	a->claim->chores |= DUE(STEP_UPDATE);
}

/* why NULL: the lease is renewed. */
static void set_not_renewed(
	struct goal *g, struct allocation *a, struct alloc_row *row, const char *why)
{
	cleanup_free char *text =
		why ? xasprintf(
			      "its DHCP lease is not renewed, and the pod loses %s when the lease ends: %s",
			      row->leased, why)
		    : NULL;

	if (!problem_set(row, PROBLEM_NOT_RENEWED, text))
		return;
	allocation_changes_status(a, STATUS_DELAY_MS);
	if (text)
		row_report_note(g->s, row, EVENT_LEASE_LOST, text);
}

bool lease_is_due(const struct allocation *a, const struct alloc_row *row)
{
	const bool pod_runs = row->state.v == STATE_ATTACHED || problem_find(row, PROBLEM_LOST);

	return config_withholds_lease(row->config) && (a->is_moved || !pod_runs);
}

void lease_see_new_link(struct allocation *a, struct alloc_row *row)
{
	if (!row->leased || (row->is_lease_new.v && !has_ended(row)))
		return;
	lease_set_withheld(row, true);
	if (!lease_is_due(a, row) && !problem_find(row, PROBLEM_NO_LEASE))
		set_no_lease(
			a, row, "the DHCP server has not confirmed it for the new link yet");
}

/* Before its renewal is due, no server is asked about a lease, so none can have refused it. */
static bool may_have_been_refused(const struct alloc_row *row)
{
	const struct lease_terms *terms = learnt_of(row->config)->lease_terms;

	/* the seconds that are left are rounded up, here and by ipam-dhcp */
	return has_ended(row) ||
	       (terms && terms->seconds.v - lease_seconds_left(row).v + 2 >= terms->renew_s.v);
}

bool lease_has_left(const struct alloc_row *row, const struct strlist *addresses)
{
	return row->leased && !config_withholds_lease(row->config) && !row->is_bridged.v &&
	       strlist_has(&row->addresses, row->leased) &&
	       !strlist_has(addresses, row->leased) && may_have_been_refused(row);
}

void lease_end_unrecorded(struct goal *g, struct allocation *a)
{
	struct alloc_row row;

	allocation_take(g, a, &row);
	end_lease(g, a, &row, "the address was removed while its renewal was due");
	(void)allocation_put(g, a, &row);
}

/* --- a new lease for a running pod -------------------------------------------------------- */

/* A manager that cannot update a link would not remove the old address. */
bool lease_is_sought(const struct statd *s, const struct alloc_row *row)
{
	const struct address_pool *pool = row_address_pool(s, row);

	return lease_is_over(row) && !row->is_bridged.v && pool && pool->dhcp &&
	       row_is_attached(s, row, row->sandbox_id);
}

void lease_set_lacking(struct goal *g, struct allocation *a, const char *why)
{
	cleanup_free char *text = describe_lack(allocation_row(g, a), why);
	struct alloc_row row;

	allocation_take(g, a, &row);
	set_no_lease(a, &row, text);
	if (allocation_put(g, a, &row))
		row_report_note(g->s, allocation_row(g, a), EVENT_LEASE_LOST,
			problem_text(allocation_row(g, a), PROBLEM_NO_LEASE));
}

void lease_set_found(struct goal *g, struct alloc_row *row)
{
	lease_set_granted(row, row->offer);
	row_report_note(g->s, row, EVENT_NETWORK_RECOVERED, "it has a DHCP lease again");
}

bool lease_report_change(struct goal *g, struct allocation *a)
{
	const struct alloc_row *now = allocation_row(g, a);
	struct alloc_row row;
	bool has_changed;

	if (!learnt_of(now->config)->former_lease || config_withholds_lease(now->config) ||
		!strlist_has(&now->addresses, now->leased))
		return false;
	allocation_take(g, a, &row);
	has_changed = !str_equal(lease_known_address(&row), row.leased);
	if (has_changed)
		row_report(g->s, &row, EVENT_ADDRESS_CHANGED,
			"the DHCP server has changed the address of %s in %s from %s to %s",
			row.pod_if_name,
			row_is_of_command(g->s, &row) && row.pod_claim_name ? row.pod_claim_name
			: row.pod_name                                      ? row.pod_name
									    : row.claim_name,
			lease_known_address(&row), row.leased);
	free(take_ptr(row.config->learnt->former_lease));
	allocation_changes_status(a, STATUS_DELAY_MS);
	(void)allocation_put(g, a, &row);
	return has_changed;
}

/* --- reports of ipam-dhcp ----------------------------------------------------------------- */

static void drop_news(struct node_claim *claim, const char *id)
{
	struct address_lost *news = LIST_FIND(&claim->leases, id, id);

	if (!news)
		return;
	rec_fini(api_method_info(API_ADDRESS_LOST)->request, news);
	*news = claim->leases.v[--claim->leases.n];
}

void lease_drop_news(struct goal *g, struct allocation *a)
{
	cleanup_free char *id = row_address_id(allocation_row(g, a));

	drop_news(a->claim, id);
}

void lease_add_news(struct node_claim *claim, const struct address_lost *news)
{
	const struct address_lost *waiting = LIST_FIND(&claim->leases, id, news->id);
	struct address_lost copy;

	if (waiting && news->has_new_mac.v) /* it is repeated, and must not replace a loss */
		return;
	drop_news(claim, news->id);
	rec_copy(api_method_info(API_ADDRESS_LOST)->request, &copy, news);
	LIST_ADD(&claim->leases, copy);
}

static bool has_same_settings(const struct address_result *a, const struct address_result *b)
{
	return rec_equal(&rec_address_result,
		&(struct address_result){.routes = a->routes, .mtu = a->mtu},
		&(struct address_result){.routes = b->routes, .mtu = b->mtu});
}

void lease_take_answer(
	struct goal *g, struct allocation *a, const struct address_result *answer)
{
	const struct alloc_row *now = allocation_row(g, a);
	const struct ip_prefix leased = ip_prefix_from(now->leased),
			       granted = ip_prefix_from(answer ? answer->addresses.v[0] : NULL);
	const struct lease_terms *before = learnt_of(now->config)->lease_terms;
	struct alloc_row row;

	if (!answer || !ip_address_equal(&leased, &granted))
		return;
	/* after a boot, only the status can name the server */
	if (answer->terms && (!before || !str_equal(before->server, answer->terms->server)))
		allocation_changes_status(a, STATUS_DELAY_MS);
	allocation_take(g, a, &row);
	if (!config_withholds_lease(row.config))
		lease_set_granted(&row, answer);
	if (!row.offer || !has_same_settings(row.offer, answer)) {
		row_set_offer(&row, answer);
		a->claim->chores |= DUE(STEP_UPDATE);
	}
	(void)allocation_put(g, a, &row);
}

/* A new link that only waits for the server to confirm a running lease has had no Event. */
static bool was_loss_reported(const struct alloc_row *row)
{
	const bool only_waits =
		config_withholds_lease(row->config) && lease_seconds_left(row).v > 0;

	return problem_find(row, PROBLEM_NOT_RENEWED) ||
	       (problem_find(row, PROBLEM_NO_LEASE) && !only_waits);
}

/* A lease that is only overdue still runs. */
static void take_lease_back(struct goal *g, struct allocation *a, struct alloc_row *row,
	const struct address_lost *news)
{
	if (!news->is_overdue.v && was_loss_reported(row))
		row_report_note(
			g->s, row, EVENT_NETWORK_RECOVERED, "it has its DHCP lease again");
	if (config_withholds_lease(row->config))
		a->claim->chores |= DUE(STEP_UPDATE);
	lease_set_withheld(row, false);
	if (news->lease)
		lease_set_granted(row, news->lease);
	set_no_lease(a, row, NULL);
	set_not_renewed(g, a, row, news->reason);
}

/* If a server only fails to confirm a lease whose end is unknown, the pod keeps the address. */
void lease_take_news(struct goal *g, struct allocation *a)
{
	cleanup_free char *id = row_address_id(allocation_row(g, a));
	const struct address_lost *news = LIST_FIND(&a->claim->leases, id, id);
	struct alloc_row row;

	if (!news || !allocation_row(g, a)->leased)
		return;
	if (news->is_sought.v) {
		a->claim->chores |= DUE(STEP_RENEW); /* whose answer has the lease */
		return;
	}
	lease_take_answer(g, a, news->lease);
	allocation_take(g, a, &row);
	if (news->has_new_mac.v) { /* the update shows whether a guest has the old one */
		strlist_add_once(&row_change(&row)->paths, CHANGE_NODE);
		a->claim->chores |= DUE(STEP_UPDATE) | DUE(STEP_RENEW);
	} else if (!news->reason || news->is_overdue.v) {
		take_lease_back(g, a, &row, news);
	} else if (news->is_over.v) {
		end_lease(g, a, &row, news->reason);
		a->claim->chores |= DUE_IF(lease_is_sought(g->s, &row), STEP_RENEW);
	} else {
		set_no_lease(a, &row, *news->reason ? news->reason : "no reason given");
		row_report_note(
			g->s, &row, EVENT_LEASE_LOST, problem_text(&row, PROBLEM_NO_LEASE));
	}
	(void)allocation_put(g, a, &row);
}

/* --- renewals ----------------------------------------------------------------------------- */

/* A bond has its address also while the member with the lease is lost. */
bool lease_can_be_renewed(const struct statd *s, const struct alloc_row *row)
{
	if (!row->leased || !row_was_attached(row))
		return false;
	if (config_is_member(row->config))
		return sandbox_netns(&s->sandboxes, row->sandbox_id) >= 0;
	return row_is_attached(s, row, row->sandbox_id);
}

uint64_t lease_steps_of_renewal(const struct statd *s, const struct alloc_row *row)
{
	if (!lease_can_be_renewed(s, row))
		return 0;
	return DUE(STEP_RENEW) | DUE_IF(lease_is_sought(s, row), STEP_SURVEY);
}

void lease_set_renewal(
	struct goal *g, struct allocation *a, const struct err *err, const char *overdue)
{
	struct alloc_row row;

	allocation_take(g, a, &row);
	if (err && has_ended(&row)) {
		cleanup_free char *why = xasprintf("it has expired, because %s", err->message);

		end_lease(g, a, &row, why);
	} else {
		set_not_renewed(g, a, &row, err ? err->message : overdue);
	}
	(void)allocation_put(g, a, &row);
}
