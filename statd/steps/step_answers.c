/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The step that has netnsd correct the source of UDP answers in a pod (netnsd/tables/answer_table.c), and set the fence of its
 * links (statd/plan/claim_fence.h).
 *
 * A manager names the addresses that need this because of its link. The pod has one table for the
 * addresses of all its rows, so the step runs once for a goal, when all links are up.
 *
 * A pod also starts on a kernel that cannot do this. Its rows then have a problem, and stay due: statd
 * tries again when it restarts, or when the configuration changes.
 */
#include "statd/steps/steps.h"

#include "common/base/log.h"
#include "statd/plan/claim_fence.h"
#include "statd/upkeep/restore.h"

/* With sourceRoutingOnly the kernel would answer a multicast by eth0. The link's first address of the
 * family is used instead. */
static void add_answers_of(const struct alloc_row *row, struct udp_answers *to)
{
	const bool is_source_only = config_interface(row->config)->source_routing_only.v;
	bool has_family[2] = {false, false};

	if (to->addresses.n + row->answers->addresses.n > MAX_ANSWER_ADDRESSES) {
		LOG(WARN, FIELDS(F("pod", row->pod_uid), F("device", row->device_name)),
			"the pod has too many addresses, so its UDP servers may not answer from those of this device");
		return;
	}
	for (size_t i = 0; i < row->answers->addresses.n; i++)
		strlist_add_once(&to->addresses, row->answers->addresses.v[i]);
	for (size_t i = 0; is_source_only && i < row->addresses.n; i++) {
		const struct ip_prefix ip = ip_prefix_from(row->addresses.v[i]);

		if (!has_family[ip_prefix_is_v6(&ip)] &&
			strlist_has(&to->addresses, ip_address_text(&ip).s))
			strmap_set(&to->links, ip_address_text(&ip).s, row->pod_if_name);
		has_family[ip_prefix_is_v6(&ip)] = true;
	}
}

/* Each link changes the direct peers of the others. So a manager reports those of the whole pod, and the last report counts.
 * NULL: the pod's table has no address. */
static const struct udp_answers *last_report(const struct statd *s, const char *sandbox_id)
{
	const struct udp_answers *last = NULL;
	bool has_address = false;

	FOR_EACH_ALLOC_ROW_WITH (row, &s->tables, ALLOC_BY_SANDBOX, sandbox_id) {
		if (!row->answers)
			continue;
		has_address |= row->answers->addresses.n > 0;
		if (!last || row->answers->revision.v > last->revision.v)
			last = row->answers;
	}
	return has_address ? last : NULL;
}

void answers_want(
	const struct statd *s, struct alloc_row *row, const struct udp_answers *wanted)
{
	static const struct udp_answers none;
	const struct udp_answers *last = last_report(s, row->sandbox_id),
				 *own = row->answers ? row->answers : &none;
	const int64_t revision = MAX(own->revision.v, last ? last->revision.v : 0) + 1;
	const struct rec_int fence = own->fence;

	if (strlist_has_same(&own->addresses, &wanted->addresses) &&
		(last ? strmap_equal(&last->direct, &wanted->direct)
		      : wanted->addresses.n == 0))
		return;
	if (!row->answers)
		row->answers = xcalloc(1, sizeof(*row->answers));
	rec_fini(&rec_udp_answers, row->answers);
	rec_copy(&rec_udp_answers, row->answers, wanted);
	row->answers->fence = fence;
	row->answers->revision = (struct rec_int){revision, true};
	row->answers->is_due = (struct rec_bool){true, true};
}

static void sort_texts(struct strlist *list)
{
	if (list->n > 0)
		qsort((void *)list->v, list->n, sizeof(*list->v), str_compare_p);
}

bool row_has_tables_of_pod(const struct alloc_row *row)
{
	return row->answers &&
	       (row->answers->revision.set || row->answers->addresses.n > 0 || fence_of(row));
}

struct udp_answers answers_of_sandbox(
	const struct statd *s, const char *sandbox_id, const struct alloc_row *without)
{
	const struct udp_answers *last = last_report(s, sandbox_id);
	struct udp_answers all = {};

	for (size_t i = 0; last && i < last->direct.n; i++)
		strmap_set(&all.direct, last->direct.v[i].key, last->direct.v[i].value);
	FOR_EACH_ALLOC_ROW_WITH (row, &s->tables, ALLOC_BY_SANDBOX, sandbox_id)
		if (row != without && row->answers) {
			add_answers_of(row, &all);
			fence_add_link(row, &all);
		}
	sort_texts(&all.addresses);
	sort_texts(&all.not_forwarding);
	sort_texts(&all.not_for_eth0);
	return all;
}

static void report_lack(struct goal *g, const struct alloc_row *row, const char *text)
{
	cleanup_free char *note = row_note(row, text);

	LOG(WARN, FIELDS(F("claim", row->claim_uid), F("pod", row->pod_uid)), "%s", note);
	event_pod(&g->s->events, row->claim_namespace, row->pod_name, row->pod_uid,
		EVENT_ATTACH_INCOMPLETE, note);
}

static void take_outcome(struct goal *g, struct allocation *a, const struct err *err)
{
	cleanup_free char *text = NULL;
	struct alloc_row row;

	allocation_take(g, a, &row);
	if (err && row.answers->addresses.n > 0)
		text = xasprintf(
			"a UDP server that listens on all addresses may answer from the wrong one: %s",
			err->message);
	else if (err && fence_of(&row))
		text = xasprintf("other hosts may reach the address of eth0 through it: %s",
			err->message);
	if (problem_set(&row, PROBLEM_UDP_ANSWERS, text)) {
		allocation_changes_status(a, STATUS_DELAY_MS);
		if (text)
			report_lack(g, &row, text);
	}
	if (!err)
		row.answers->is_due = (struct rec_bool){};
	if (!err && row.answers->addresses.n == 0 && !last_report(g->s, row.sandbox_id)) {
		const struct udp_answers rest = {.fence = row.answers->fence};

		row_drop_answers(&row);
		row.answers = rest.fence.set ? xmemdup(&rest, sizeof(rest)) : NULL;
	}
	(void)allocation_put(g, a, &row);
	a->due &= ~DUE(STEP_ANSWERS);
	restoration_see_table(g, a);
	if (err && err->kind != ERR_INVALID)
		a->claim->chores |= DUE(STEP_UPDATE);
}

static void on_answers_set(struct goal *g, struct allocation *first, const struct err *err,
	const void *result UNUSED, int *fds UNUSED)
{
	if (err && g->silent == PEER_NETNSD && first->stage != LINK_IN_USE) {
		attach_failed(g, first, err, "setting its rules for UDP");
		return;
	}
	FOR_EACH_ALLOCATION (a, g)
		if ((a == first || (a->aim == first->aim && a->due & DUE(STEP_ANSWERS))) &&
			allocation_row(g, a)->answers &&
			str_equal(allocation_sandbox(g, a), allocation_sandbox(g, first)))
			take_outcome(g, a, err);
}

void step_answers(struct goal *g, struct allocation *a)
{
	struct udp_answers request = answers_of_sandbox(g->s, allocation_sandbox(g, a), NULL);
	int fds[2];

	allocation_fds(g, a, fds);
	goal_call(g, PEER_NETNSD, API_NETNS_ANSWERS, &request, fds, on_answers_set);
	rec_fini(&rec_udp_answers, &request);
}

static void on_answers_removed(
	void *ctx UNUSED, const struct err *err, const void *result UNUSED, int *fds UNUSED)
{
	if (err && err->kind != ERR_INVALID)
		LOG(WARN, FIELDS(F("err", err->message)),
			"cannot remove the rules for UDP answers from the namespace of netclaim-run");
}

void answers_remove(struct goal *g, const struct alloc_row *row)
{
	const int netns_fd = sandbox_netns(&g->s->sandboxes, row->sandbox_id);
	struct rpc_conn *netnsd = peer_conn(&g->s->peers, PEER_NETNSD);
	struct udp_answers rest;

	if (!row_has_tables_of_pod(row) || netns_fd < 0 || !netnsd ||
		!row_is_of_command(g->s, row))
		return;
	rest = answers_of_sandbox(g->s, row->sandbox_id, row);
	(void)rpc_start(g->s->loop, netnsd, API_NETNS_ANSWERS, &rest, &netns_fd, 0,
		on_answers_removed, NULL);
	rec_fini(&rec_udp_answers, &rest);
}
