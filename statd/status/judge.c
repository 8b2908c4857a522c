/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/status/judge.h"

#include "statd/offer/examples.h"
#include "statd/reconfigure/empty_pools.h"
#include "statd/reconfigure/reconfigure.h"
#include "statd/status/address_notes.h"
#include "statd/status/judge_addresses.h"
#include "statd/status/judge_networks.h"
#include "statd/status/query.h"

static const char *reason_of(const struct statd *s, bool is_refused)
{
	if (s->wanted_driver)
		return table_count(s->tables.allocations) > 0 ? VERDICT_DRAIN_NEEDED
							      : VERDICT_RESTART_NEEDED;
	return s->ready || is_refused ? VERDICT_DEGRADED : VERDICT_RESTARTING;
}

/* If one lack has no code, the operator must compare the messages. */
static void set_lacks(const struct lacks *lacks, struct verdict *ret)
{
	cleanup_strlist struct strlist messages = {0};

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

void judge_config(void *ctx, struct verdict *ret)
{
	struct statd *s = ctx;
	cleanup_lacks struct lacks lacks = {0}, of_networks = {0};
	cleanup_strlist struct strlist empty = {0};
	size_t n_lasting;

	judge_addresses(s, ret);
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
	if (lacks.n > 0 || !s->ready) {
		ret->reason = reason_of(s, n_lasting > 0);
		ret->may_pass = n_lasting == 0;
	} else if (of_networks.n > 0) {
		ret->reason = REASON_LACKS_NETWORK;
		ret->may_pass = examples_have_fault(s);
	} else {
		address_notes_missing_parts(s, &lacks);
		ret->reason = lacks.n > 0 ? REASON_NO_ADDRESSES : NULL;
	}
	if (ret->reason)
		set_lacks(lacks.n > 0 || !s->ready ? &lacks : &of_networks, ret);
	ret->is_changing = s->n_configuring > 0 || examples_are_due(s);
	ret->overlap = s->cluster.overlap.message;
	empty_pools_describe(s, &empty);
	ret->empty_pools = empty.n > 0 ? strlist_join(&empty, "; ") : NULL;
}
