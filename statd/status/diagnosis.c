/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/status/diagnosis.h"

#include <utlist.h>

#include "common/wire/api_query.h"
#include "statd/addresses/link_sysctls.h"
#include "statd/observer/inspection.h"
#include "statd/upkeep/findings.h"
#include "statd/upkeep/tables.h"

#define DEADLINE_MS 4500 /* so that statctl diagnose ends within five seconds */

struct diagnosis {
	struct diagnosis *next; /* that waits for netnsd */
	struct retry deadline;
	struct statd *s;
	struct rpc_call *call; /* NULL after the deadline */
	char *key;
	struct diagnose_request request;
	struct link_findings found;
};

static void diagnosis_free(struct diagnosis *d)
{
	(void)retry_cancel(&d->s->goals.retries, &d->deadline);
	rec_fini(api_method_info(API_DIAGNOSE)->request, &d->request);
	rec_fini(&rec_link_findings, &d->found);
	free(d->key);
	free(d);
}

/* --- netnsd ------------------------------------------------------------------------------- */

static void read_next_namespace(struct statd *s);

/* why_unread may be NULL. */
static void reply_findings(struct diagnosis *d, const char *why_unread)
{
	str_replace(&d->found.uninspected, why_unread);
	if (d->call)
		rpc_reply(take_ptr(d->call), &d->found, NULL);
}

static void end_first_diagnosis(struct statd *s, const char *why_unread)
{
	struct diagnosis *d = s->diagnoses;

	LL_DELETE(s->diagnoses, d);
	reply_findings(d, why_unread);
	diagnosis_free(d);
}

static void on_namespace_read(
	void *statd, const struct err *err, const void *result, int *fds UNUSED)
{
	struct statd *s = statd;

	if (!err) {
		s->diagnoses->found.netns = xcalloc(1, sizeof(struct netns_findings));
		rec_copy(&rec_netns_findings, s->diagnoses->found.netns, result);
	}
	end_first_diagnosis(s, err ? err->message : NULL);
	read_next_namespace(s);
}

/* netnsd derives some rules from the link's present addresses and settings. If the pod has changed those, unchanged
 * rules would seem to differ. */
static bool is_link_unchanged(const struct link_findings *found, const struct alloc_row *row)
{
	LIST_FOR_EACH (const struct difference, difference, &found->differences)
		if (difference->part.v == PART_LINK)
			return false;
	return strlist_has_all(&found->addresses, &row->addresses);
}

/* netnsd only checks that a table exists if statd cannot tell which rules it has. */
static void read_namespace(struct diagnosis *d, const struct alloc_row *row)
{
	const struct statd *s = d->s;
	const int netns_fd = sandbox_netns(&s->sandboxes, row->sandbox_id);
	cleanup_pod_description struct pod_description pod;
	struct netns_sysctl sysctls = {.if_name = row->pod_if_name};
	struct netns_inspect inspect = {.peer = d->request.destination,
		.connection = d->request.connection,
		.ways = d->found.ways};
	struct netns_read request = {.inspect = &inspect};
	struct pod_table room[POD_TABLE_MAX];
	unsigned unsure, filter;
	bool is_all;

	pod_describe(&s->config.spec.pools, &s->tables, row, false, &pod);
	unsure = tables_compare(s, row, &pod).lacking |
		 (is_link_unchanged(&d->found, row) ? 0 : ~TABLE_BIT(POD_TABLE_FILTER));
	/* a pod can run without its other tables, if the kernel has refused them */
	filter = pod.digests[POD_TABLE_FILTER] ? TABLE_BIT(POD_TABLE_FILTER) : 0;
	request.tables = pod_tables_of(&pod, filter | tables_in_force(s, row, &is_all), room);
	LIST_FOR_EACH (struct pod_table, table, &request.tables)
		if (unsure & TABLE_BIT(table->kind.v))
			*table = (struct pod_table){.kind = table->kind, .link = table->link};
	link_sysctls(row, &sysctls);
	if (sysctls.settings.n > 0)
		inspect.sysctls = &sysctls;
	(void)rpc_start(s->loop, peer_conn(&s->peers, PEER_NETNSD), API_NETNS_READ, &request,
		&netns_fd, 0, on_namespace_read, d->s);
	free(sysctls.settings.v);
}

/* netnsd reads one namespace at a time, because a pod decides how much memory that takes. */
static void read_next_namespace(struct statd *s)
{
	while (s->diagnoses) {
		const struct alloc_row *row =
			s->stopping ? NULL
				    : table_get(s->tables.allocations, s->diagnoses->key);

		if (row && row_can_be_inspected(s, row) && s->diagnoses->call) {
			read_namespace(s->diagnoses, row);
			return;
		}
		end_first_diagnosis(s, "the pod or statd is ending");
	}
}

/* --- the manager -------------------------------------------------------------------------- */

static bool is_service_address(const struct statd *s, const char *text)
{
	const struct ip_prefix address = ip_prefix_from(text);

	for (size_t i = 0; i < s->service_subnets.subnets.n; i++) {
		const struct ip_prefix subnet = ip_prefix_from(s->service_subnets.subnets.v[i]);

		if (ip_prefix_has(&subnet, &address))
			return true;
	}
	return false;
}

static void on_link_inspected(
	void *ctx, const struct link_findings *found, const struct err *err)
{
	struct diagnosis *d = ctx;
	const struct alloc_row *row =
		found ? table_get(d->s->tables.allocations, d->key) : NULL;

	if (found && found->is_up.set && row_can_be_inspected(d->s, row)) {
		rec_copy(&rec_link_findings, &d->found, found);
		if (row->change)
			d->found.is_changing = (struct rec_bool){true, true};
		if (d->found.ways && is_service_address(d->s, d->request.destination))
			d->found.ways->is_service = (struct rec_bool){true, true};
		LL_APPEND(d->s->diagnoses, d);
		if (d->s->diagnoses == d)
			read_next_namespace(d->s);
		return;
	}
	if (found)
		rpc_reply(d->call, found, NULL);
	else if (err)
		rpc_reply_err(d->call, err);
	else
		rpc_call_drop(d->call);
	diagnosis_free(d);
}

/* A peer that hangs still has its call, so only the caller's waiting ends here. */
static void on_deadline(struct retry *retry)
{
	struct diagnosis *d = container_of(retry, struct diagnosis, deadline);
	const struct alloc_row *row = table_get(d->s->tables.allocations, d->key);
	struct err err;

	if (d->found.is_up.set) {
		reply_findings(d, "netnsd has not read them in time: run diagnose again");
		return;
	}
	(void)err_set(&err, ERR_DEADLINE,
		"%s or netnsd does not answer, so the pod was not checked: run diagnose again, and restart these daemons if they stay silent",
		row ? peer_role_name(peer_role_of_manager(row->manager)) : "the manager");
	inspection_withdraw(d->s, d->key);
	rpc_reply_err(d->call, &err);
	diagnosis_free(d);
}

void diagnosis_serve(void *statd, struct rpc_call *call, const void *request, int *fds UNUSED)
{
	const struct diagnose_request *r = request;
	struct diagnosis *d =
		NEW(struct diagnosis, .s = statd, .call = call, .deadline.run = on_deadline);

	rec_copy(api_method_info(API_DIAGNOSE)->request, &d->request, r);
	FOR_EACH_ROW (at, d->s, ALLOC_BY_CLAIM, r->claim_uid)
		if (str_equal(alloc_row_of(at)->device_name, r->device) &&
			same_share(alloc_row_of(at)->share_id, r->share_id))
			str_replace(&d->key, at->key);
	retry_in(&d->s->goals.retries, &d->deadline, DEADLINE_MS);
	if (d->key && inspection_order(d->s, d->key,
			      &(struct inspection_order){d->request.destination,
				      d->request.connection, on_link_inspected, d}))
		return;
	rpc_refuse(call, d->key ? ERR_BUSY : ERR_NOT_FOUND,
		d->key ? "device %s is being checked already: try again in two seconds"
		       : "the claim does not have device %s",
		r->device);
	diagnosis_free(d);
}
