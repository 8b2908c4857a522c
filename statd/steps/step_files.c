/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Has draplugind rewrite the files that the containers of a claim read.
 *
 * Addresses, and the number of a leased queue, are known only when the device is in the pod. From
 * then on its row says that the files are due, until draplugind has written them. An attach waits
 * for that, so that the first container reads all of it. draplugind replaces a file only if its
 * content changes, and increases its generation then. A container that runs keeps the file that it
 * was started with.
 *
 * The gate of the containers (common/wire/claim_files.h) opens with the first attach. No container that nrihookd admits needs
 * that, so the attach does not wait for it. The row says when it is open.
 *
 * The claim's record has that its files are due. So if draplugind does not run at that moment, or this process
 * ends, the files are written when draplugind connects again.
 */
#include "statd/steps/steps.h"

#include "common/base/log.h"
#include "statd/claims/claim.h"

/* A program in the container needs the number of its queue, or the files of its RDMA device. */
static bool needs_files(const struct goal *g, const struct allocation *a)
{
	return a->aim == AIM_ATTACHED &&
	       (manager_type_parse(allocation_row(g, a)->manager)->kinds & KIND_QUEUE ||
		       row_has_rdma(allocation_row(g, a)));
}

/* A goal that only keeps a device leaves the files to draplugind's next hello, if that is away. */
void files_write_soon(struct goal *g, struct allocation *a)
{
	const struct alloc_row *row = allocation_row(g, a);

	if (row->files_due.v && !row_is_of_command(g->s, row) &&
		(a->aim != AIM_KEEP || peer_conn(&g->s->peers, PEER_DRAPLUGIND)))
		a->due |= DUE(STEP_FILES);
}

void files_open_gate(struct goal *g, struct allocation *a, struct alloc_row *row)
{
	row->has_open_gate = (struct rec_bool){};
	if (!row_is_of_command(g->s, row) && peer_conn(&g->s->peers, PEER_DRAPLUGIND))
		a->claim->chores |= DUE(STEP_FILES);
}

static void set_written(struct goal *g, struct node_claim *claim, bool is_attach)
{
	if (is_attach)
		claim->chores &= ~DUE(STEP_FILES);
	FOR_EACH_ALLOCATION (a, g) {
		struct alloc_row row;

		if (a->claim != claim || a->aim == AIM_NONE)
			continue;
		allocation_take(g, a, &row);
		row.files_due = (struct rec_bool){};
		row.has_open_gate = (struct rec_bool){row.attached_ms.set, row.attached_ms.set};
		a->due &= ~DUE(STEP_FILES);
		(void)allocation_put(g, a, &row);
	}
}

static void on_written(struct goal *g, struct allocation *first, const struct err *err,
	const void *result UNUSED, int *fds UNUSED)
{
	struct err wrapped;

	if (!err) {
		set_written(g, first->claim, first->aim == AIM_ATTACHED);
		return;
	}
	if (needs_files(g, first)) {
		wrapped = *err;
		(void)err_wrap(&wrapped, "writing the files of the claim's containers");
		first->has_failed = true;
		goal_fail(g, &wrapped);
		return;
	}
	LOG(WARN,
		FIELDS(F("claim", first->claim->uid),
			F("pod", allocation_row(g, first)->pod_uid), F("err", err->message)),
		device_has_files(allocation_row(g, first)->prepared)
			? "no container of the claim can start until its device is back"
		: !allocation_row(g, first)->files_due.v
			? "the pod's containers may be unable to restart while nrihookd is away"
			: "the metadata of the pod's containers lacks the addresses of their interfaces");
	/* a runtime may be waiting, and draplugind would not answer for the others either */
	FOR_EACH_ALLOCATION (a, g)
		if (a->aim != AIM_NONE && !needs_files(g, a))
			a->due &= ~DUE(STEP_FILES);
}

void step_files(struct goal *g, struct allocation *a)
{
	struct claim_ref claim = row_claim(allocation_row(g, a));
	struct claim_prepare_result prepared;
	const struct claim_changed request = {&claim, &prepared};

	rows_result(&g->s->tables, claim.uid, &prepared);
	goal_call(g, PEER_DRAPLUGIND, API_CLAIM_CHANGED, &request, NULL, on_written);
	rec_fini(&rec_claim_prepare_result, &prepared);
}
