/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/status/judge.h"

#include "common/base/log.h"
#include "common/kube/objects/cut_off.h"
#include "common/record/json_member.h"
#include "statd/offer/examples.h"
#include "statd/offer/reach.h"
#include "statd/reconfigure/empty_pools.h"
#include "statd/reconfigure/reconfigure.h"
#include "statd/status/address_notes.h"
#include "statd/status/failing_pods.h"
#include "statd/status/judge_addresses.h"
#include "statd/status/judge_networks.h"
#include "statd/status/judge_pods.h"
#include "statd/status/query.h"

static const char *reason_of(const struct statd *s, bool is_refused)
{
	if (s->wanted_driver)
		return table_count(s->tables.allocations) > 0 ? VERDICT_DRAIN_NEEDED
							      : VERDICT_RESTART_NEEDED;
	return s->ready || is_refused ? VERDICT_DEGRADED : VERDICT_RESTARTING;
}

static void append_lacks(struct lacks *to, const struct lacks *more)
{
	LIST_FOR_EACH (const struct lack, lack, more)
		(void)lacks_add(to, lack->code, lack->entry, lack->subject, "%s", lack->message);
}

/* Once a generation is reported as applied, it stays so while pods get other updates, such as a new lease. */
static bool is_reported_as_applied(const struct config_object *o)
{
	const json_t *applied = find_condition(o->status, "Applied");

	return json_integer_value(json_object_get(applied, "observedGeneration")) == o->generation &&
	       str_equal(text_at(applied, "status"), "True");
}

/* Pods that are being inspected or are cut off must hold up a rollout. So their reason replaces a harmless one, such as
 * NoAddresses. */
static void judge_pods(struct statd *s, bool lacks_more, struct lacks *to, struct verdict *ret)
{
	if (!is_reported_as_applied(&s->cluster.object) && (pods_await_judgement(s) || reach_awaits_trial(s))) {
		(void)lacks_add(to, LACK_INSPECTING, NULL, NULL, "running pods are being updated and inspected");
		if (lacks_more)
			return;
		ret->reason = REASON_INSPECTING;
		ret->may_pass = true;
		return;
	}
	judge_cut_off_pods(s, to);
	if (to->n == 0 || lacks_more)
		return;
	ret->reason = REASON_CUT_OFF;
	ret->may_pass = false;
	ret->is_stalled = true;
}

/* If one lack has no code, the operator must compare the messages. */
static void set_lacks(const struct lacks *lacks, struct verdict *ret)
{
	cleanup_strlist struct strlist messages = {};

	lacks_add_messages(lacks, &messages);
	ret->message = strlist_join(&messages, "; ");
	ret->lacks = json_array();
	for (size_t i = 0; i < MIN(lacks->n, (size_t)MAX_CONDITION_LACKS) && ret->lacks; i++) {
		const struct lack *lack = &lacks->v[i];

		if (lack->code)
			(void)json_array_append_new(ret->lacks,
				json_pack("{ss ss* ss*}", "code", lack->code, "entry", lack->entry, "subject", lack->subject));
		else
			json_decref(take_ptr(ret->lacks));
	}
}

/* The first call reads the routers from the NodeConfig's status, where they outlast a boot. */
static void judge_known_routers(struct statd *s, struct verdict *ret)
{
	const json_t *accepted = find_condition(s->cluster.object.status, CONDITION_ACCEPTED);
	struct err err;

	if (!s->watch.has_read_status &&
		known_routers_decode(&s->watch.known, json_object_get(accepted, CONDITION_ROUTERS), &err) < 0)
		LOG(WARN, FIELDS(F("err", err.message)), "ignoring " CONDITION_ROUTERS " of the NodeConfig's status");
	s->watch.has_read_status = true;
	known_routers_keep(&s->watch.known, &s->config.spec);
	ret->routers = known_routers_encode(&s->watch.known);
}

void judge_config(void *ctx, struct verdict *ret)
{
	struct statd *s = ctx;
	cleanup_lacks struct lacks lacks = {}, of_networks = {}, all = {};
	cleanup_strlist struct strlist empty = {};
	size_t n_lasting;
	bool lacks_more;

	judge_addresses(s, ret);
	judge_failing_pods(s, ret);
	judge_known_routers(s, ret);
	reach_review(s);
	judge_networks(s, ret);
	reconfigure_notes(s, &lacks);
	n_lasting = lacks.n;
	ret->is_stalled = n_lasting > 0;
	/* A NodeConfig that was made by hand is meant for this very node, so all of it must work. */
	judge_lacks_of_peers(s, s->cluster.object.is_operators ? &of_networks : &lacks, &lacks);
	judge_examples(s, &of_networks);
	query_missing(s, &lacks);
	if (peer_is_draining(&s->peers.peer[PEER_DRAPLUGIND])) /* the devices are withdrawn already */
		(void)lacks_add(&lacks, LACK_NOT_REGISTERED, NULL, peer_role_name(PEER_DRAPLUGIND),
			"draplugind is about to stop");
	lacks_more = lacks.n > 0 || !s->ready;
	if (lacks_more) {
		ret->reason = reason_of(s, n_lasting > 0);
		ret->may_pass = n_lasting == 0;
	} else if (of_networks.n > 0) {
		ret->reason = REASON_LACKS_NETWORK;
		ret->may_pass = examples_have_fault(s);
	} else {
		address_notes_missing_parts(s, &lacks);
		ret->reason = lacks.n > 0 ? REASON_NO_ADDRESSES : NULL;
	}
	judge_pods(s, lacks_more, &all, ret);
	append_lacks(&all, lacks.n > 0 || !s->ready ? &lacks : &of_networks);
	if (ret->reason)
		set_lacks(&all, ret);
	ret->is_changing = s->n_configuring > 0 || s->examples.is_due;
	ret->overlap = s->cluster.overlap.message;
	empty_pools_describe(s, &empty);
	ret->empty_pools = empty.n > 0 ? strlist_join(&empty, "; ") : NULL;
}
