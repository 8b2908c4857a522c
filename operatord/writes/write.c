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

void write_failed(
	struct writer *w, struct write *write, const char *name, const struct kube_error *error)
{
	cleanup_free char *message = xasprintf("cannot write %s; retrying", name);
	const uint64_t now = now_ms();

	/* an object that has changed or is gone: the watch reports it */
	if (error->status != 409 && error->status != 404)
		kube_log_retry(w->kube, error, message);
	if (!write_failure_is_general(error))
		write->not_before_ms =
			now + kube_backoff_ms(write->attempts++, error->retry_after_ms);
	else if (now >= w->not_before_ms) /* else it is one of several that failed together */
		w->not_before_ms = now + kube_backoff_ms(w->attempts++, error->retry_after_ms);
}

void write_expect(struct write *write, const json_t *answer, uint64_t stored, uint64_t known)
{
	const uint64_t version = version_of(answer);

	write->expected = version > known ? version : 0;
	write->sent = write->sending;
	write->stored = stored;
}

void patch_set(json_t *patch, const char *path, json_t *value)
{
	(void)json_array_append_new(
		patch, json_pack("{ss ss so*}", "op", value ? "add" : "remove", "path", path,
			       "value", value));
}

json_t *encode_version(uint64_t version)
{
	return json_sprintf("%llu", (unsigned long long)version);
}
