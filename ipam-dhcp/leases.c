/* SPDX-License-Identifier: Apache-2.0 */
/*
 *	take ─▶ a session asks servers ─▶ answer, without a socket ─▶ renew: with a socket in the pod ─▶ release
 *	         └─ TAKE_MS: answer with the reason                       └─ the lease ends: changed(), and renew again, to seek
 *
 * A release is not answered, and only the server of the lease accepts it. So servers are first asked to confirm the
 * address: their answer says that the link works, and which server it is if statd does not know that.
 */
#include "ipam-dhcp/leases.h"

#include <string.h>
#include <utlist.h>

#include "common/base/log.h"

/* Beyond the 30 s in which a switch with spanning tree forwards nothing: one more pause, and the 3 s for which a server
 * may ping the address before it offers it. claim.prepare has 40 s. */
#define TAKE_MS 38000
/* For a release, whose link is new in its namespace and may lose the first packets. */
#define CONFIRM_MS    800
#define CONFIRM_TRIES 3

struct device_lease {
	struct leases *all;
	char *id;
	struct session *session;
	struct rpc_call *call; /* take or release that waits for a lease, or NULL */
	unsigned asked;        /* how often for a confirmation; 0: the call is no release */
	uv_timer_t deadline;   /* of the call */
	struct device_lease *prev, *next;
};

/* --- a device ----------------------------------------------------------------------------- */

static void on_leased(void *ctx);
static void on_lost(void *ctx, bool is_over);
static void on_overdue(void *ctx);
static void on_new_mac(void *ctx);
static void on_failed(void *ctx);

static const struct session_events session_events = {
	.leased = on_leased,
	.kept = on_leased,
	.overdue = on_overdue,
	.lost = on_lost,
	.new_mac = on_new_mac,
	.failed = on_failed,
};

static struct device_lease *find(const struct leases *l, const char *id)
{
	for (struct device_lease *d = l->list; d; d = d->next)
		if (strcmp(d->id, id) == 0)
			return d;
	return NULL;
}

static struct device_lease *find_or_add(struct leases *l, const char *id)
{
	struct device_lease *d = find(l, id);

	if (d)
		return d;
	d = NEW(struct device_lease, .all = l, .id = xstrdup(id));
	d->session = session_new(l->loop, id, &session_events, d);
	(void)uv_timer_init(l->loop, &d->deadline);
	d->deadline.data = d;
	DL_APPEND(l->list, d);
	return d;
}

static void on_deadline_closed(uv_handle_t *deadline)
{
	struct device_lease *d = deadline->data;

	free(d->id);
	free(d);
}

static void forget(struct device_lease *d)
{
	DL_DELETE(d->all->list, d);
	session_free(d->session);
	uv_close((uv_handle_t *)&d->deadline, on_deadline_closed);
}

/* The end of a release; err NULL: there is no lease any more. */
static void end_release(struct device_lease *d, const struct err *err)
{
	struct rpc_call *call = take_ptr(d->call);
	const struct empty nothing = {};

	if (err) {
		rpc_reply_err(call, err);
	} else {
		LOG(INFO, NO_FIELDS, "%s is free", d->id);
		rpc_reply(call, &nothing, NULL);
	}
	forget(d);
}

/* The end of a take; err NULL: it has succeeded. */
static void answer(struct device_lease *d, const struct err *err)
{
	struct rpc_call *call = take_ptr(d->call);
	const struct lease *lease = session_lease(d->session);
	struct address_result result;

	(void)uv_timer_stop(&d->deadline);
	session_close(d->session);
	if (err) {
		LOG(WARN, FIELDS(F("err", err->message)), "no address for %s", d->id);
		rpc_reply_err(call, err);
		return;
	}
	session_result(d->session, &result);
	if (lease && lease->has_bad_routes)
		LOG(WARN, NO_FIELDS, "%s: the routes of the DHCP server (option 121) are not valid, and are ignored", d->id);
	if (session_has_substitute(d->session))
		LOG(INFO, NO_FIELDS, "%s was offered an address of the node, and has asked as %s instead", d->id, result.client_mac);
	if (lease)
		LOG(INFO, NO_FIELDS, "%s has %s for %u s", d->id, result.addresses.v[0], lease->seconds);
	else
		LOG(WARN, NO_FIELDS, "%s: no DHCP server has answered; using the earlier lease, which still runs", d->id);
	rpc_reply(call, &result, NULL);
	rec_fini(&rec_address_result, &result);
}

/* --- its session -------------------------------------------------------------------------- */

/* Without a lease the address is only kept. */
static void report_lease(const struct device_lease *d)
{
	const bool has_answer = session_lease(d->session);
	const bool is_sought = session_is_seeking(d->session);
	struct address_result result = {};

	if (has_answer)
		session_result(d->session, &result);
	d->all->changed(d->all->ctx,
		&(struct address_lost){.id = d->id,
			.seconds = result.seconds,
			.lease = has_answer ? &result : NULL,
			.is_sought = {is_sought, is_sought}});
	rec_fini(&rec_address_result, &result);
}

static void on_leased(void *ctx)
{
	struct device_lease *d = ctx;

	if (d->asked) {
		session_release(d->session);
		end_release(d, NULL);
		return;
	}
	if (d->call)
		answer(d, NULL);
	else
		report_lease(d);
}

static void on_lost(void *ctx, bool is_over)
{
	struct device_lease *d = ctx;
	struct err why;

	if (d->asked) {
		end_release(d, NULL);
		return;
	}
	(void)session_problem(d->session, &why);
	LOG(WARN, FIELDS(F("err", why.message)), "%s has no lease for its address; asking for a new one", d->id);
	d->all->changed(d->all->ctx, &(struct address_lost){.id = d->id, .reason = why.message, .is_over = {is_over, is_over}});
}

static void on_overdue(void *ctx)
{
	struct device_lease *d = ctx;
	struct err why;

	if (d->asked)
		return;
	(void)session_problem(d->session, &why);
	d->all->changed(d->all->ctx, &(struct address_lost){.id = d->id, .reason = why.message, .is_overdue = {true, true}});
}

static void on_new_mac(void *ctx)
{
	struct device_lease *d = ctx;

	if (!d->asked)
		d->all->changed(d->all->ctx, &(struct address_lost){.id = d->id, .has_new_mac = {true, true}});
}

static void on_failed(void *ctx)
{
	struct device_lease *d = ctx;
	struct err why;

	(void)session_problem(d->session, &why);
	answer(d, &why);
}

static void on_deadline(uv_timer_t *deadline)
{
	struct device_lease *d = deadline->data;
	struct err why;

	if (d->asked > 0 && d->asked < CONFIRM_TRIES) {
		d->asked++;
		session_repeat(d->session);
		return;
	}
	(void)session_problem(d->session, &why);
	if (d->asked)
		end_release(d, session_is_refused(d->session) ? NULL : &why);
	else
		answer(d, &why);
}

/* --- requests ----------------------------------------------------------------------------- */

static void refuse(struct device_lease *d)
{
	struct err err;

	(void)err_set(&err, ERR_BUSY, "a later request has replaced this one");
	d->asked = 0;
	answer(d, &err);
}

void leases_take(struct leases *l, const struct address_device *request, int *fd, struct rpc_call *call)
{
	struct device_lease *d = find_or_add(l, request->id);
	struct err err;

	if (d->call)
		refuse(d);
	d->call = call;
	(void)uv_timer_start(&d->deadline, on_deadline, TAKE_MS, 0);
	if (session_begin(d->session, fd, request, &err) < 0)
		answer(d, &err);
}

void leases_renew(struct leases *l, const struct address_leased *request, int *fd, struct rpc_call *call)
{
	struct device_lease *d = find_or_add(l, request->id);
	struct address_result result = {};
	struct err err;

	if (d->call)
		refuse(d);
	if (session_keep(d->session, fd, request, &err) < 0) {
		rpc_reply_err(call, &err);
		return;
	}
	/* a renewal may have changed it while statd was not running */
	if (session_lease(d->session))
		session_result(d->session, &result);
	(void)session_problem(d->session, &err);
	rpc_reply(call, &(struct address_renewed){.lease = session_lease(d->session) ? &result : NULL,
		.overdue = session_is_overdue(d->session) ? err.message : NULL}, NULL);
	rec_fini(&rec_address_result, &result);
}

void leases_release(struct leases *l, const struct address_leased *request, int *fd, struct rpc_call *call)
{
	struct device_lease *d = find(l, request->id);
	struct err err;

	if (d && d->call)
		refuse(d);
	if (d)
		forget(d);
	d = find_or_add(l, request->id);
	d->call = call;
	d->asked = 1;
	(void)uv_timer_start(&d->deadline, on_deadline, CONFIRM_MS, CONFIRM_MS);
	if (session_keep(d->session, fd, request, &err) < 0)
		end_release(d, &err);
}

static bool is_in_use(const struct address_keep *keep, const char *id)
{
	cleanup_free char *claim_uid = xmemdup0(id, strcspn(id, "."));

	return strlist_has(&keep->ids, id) || strlist_has(&keep->claim_uids, claim_uid);
}

void leases_keep(struct leases *l, const struct address_keep *keep)
{
	struct device_lease *d, *tmp;

	DL_FOREACH_SAFE(l->list, d, tmp)
	{
		if (is_in_use(keep, d->id))
			continue;
		if (d->call)
			refuse(d);
		forget(d);
	}
}

/* --- end ---------------------------------------------------------------------------------- */

void leases_pause(struct leases *l)
{
	for (struct device_lease *d = l->list; d; d = d->next) {
		if (d->call)
			refuse(d);
		session_close(d->session);
	}
}

void leases_close(struct leases *l)
{
	leases_pause(l);
	while (l->list)
		forget(l->list);
}
