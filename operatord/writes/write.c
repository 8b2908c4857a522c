/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/writes/write.h"

void write_start(
	struct writer *w, struct write *write, const struct kube_request *request, kube_cb *cb)
{
	if (!election_holds(w->election))
		return;
	write->writer = w;
	write->call = kube_start(w->kube, request, cb, write);
	w->world->n_writes++;
}

struct writer *write_ended(
	struct write *write, enum writer_target target, const struct kube_error *error)
{
	struct writer *w = write->writer;

	write->call = NULL;
	w->world->n_writes--;
	if (error) {
		w->counts[target].failed++;
		return w;
	}
	w->counts[target].succeeded++;
	w->attempts = write->attempts = 0;
	write->not_before_ms = now_ms() + PACE_MS;
	return w;
}

bool write_failure_is_general(const struct kube_error *error)
{
	const int status = error->status;

	return status == 0 || status == 401 || status == 403 || status == 429 || status == 503;
}
