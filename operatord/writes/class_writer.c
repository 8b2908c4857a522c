/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/writes/class_writer.h"

#include "common/base/log.h"

/* An admission policy may refuse a class, and that must not hold up the other writes. */
static void on_written(void *ctx, const struct kube_error *error, const json_t *answer)
{
	struct write *write = ctx;
	struct class *class = container_of(write, struct class, write);
	struct writer *w = write_ended(write, TARGET_CLASS, error);

	free(take_ptr(class->trouble));
	w->world->n_changes++;
	if (error) {
		write->not_before_ms =
			now_ms() + kube_backoff_ms(write->attempts++, error->retry_after_ms);
		if (error->status != 409 && error->status != 404) {
			kube_log_retry(w->kube, error, "cannot write a DeviceClass; retrying");
			class->trouble = xasprintf("the DeviceClass %s cannot be written: %s",
				class->name, error->err.message);
		}
	} else if (write->step != STEP_DELETE) {
		write_expect(write, answer, class_hash(answer), class->version);
	}
	if (!error && write->step == STEP_WITHDRAW)
		LOG(INFO, FIELDS(F("class", class->name)),
			"another client has changed the DeviceClass; the operator leaves it alone from now on");
	w->ended(w->ctx);
}

static void start_step(struct writer *w, struct class *class, enum step step)
{
	cleanup_free char *path = kube_path(CLASS_VERSION, nullptr, CLASSES,
		step == STEP_CREATE ? nullptr : class->name, nullptr);
	struct kube_request request = {
		.method = "POST", .path = path, .query = MANAGED, .body = class->wanted};
	json_auto_t *body = nullptr;

	if (step == STEP_DELETE) {
		body = json_pack("{ss ss s{ss so}}", "apiVersion", "v1", "kind",
			"DeleteOptions", "preconditions", "uid", class->uid, "resourceVersion",
			encode_version(class->version));
		request = (struct kube_request){.method = "DELETE", .path = path, .body = body};
	} else if (step != STEP_CREATE) {
		request.method = "PATCH";
		request.content_type = "application/merge-patch+json";
		body = class_patch(class, step);
		request.body = body;
	}
	class->write.step = step;
	class->write.sending = class->wanted_hash;
	write_start(w, &class->write, &request, on_written);
}

uint64_t classes_write(struct writer *w, uint64_t now)
{
	uint64_t next = UINT64_MAX;

	if (!w->world->synced[SOURCE_CLASSES])
		return next;
	HASH_FOR_EACH (struct class, class, w->world->classes.table) {
		const enum step step = class->write.call || class->write.expected != 0
					       ? STEP_NONE
					       : class_step(w->world, class);

		if (step != STEP_NONE && now < class->write.not_before_ms)
			next = MIN(next, class->write.not_before_ms);
		else if (step != STEP_NONE && w->world->n_writes < MAX_WRITES)
			start_step(w, class, step);
	}
	return next;
}
