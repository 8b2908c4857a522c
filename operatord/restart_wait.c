/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An unfinished restart causes a warning, but does not fail `helm test`: in a large cluster, a healthy update takes longer than
 * Helm waits.
 */
#include "operatord/restart_wait.h"

#include <stdio.h>

#include "common/record/json_member.h"

static json_int_t status_number(const json_t *daemon_set, const char *field)
{
	return json_integer_value(json_at(daemon_set, "status", field));
}

/* Returns NULL if the restart is complete. The caller frees the result. */
static char *describe_restart(const json_t *daemon_set, json_int_t n_down)
{
	const bool is_observed = json_equal(json_at(daemon_set, "status", "observedGeneration"),
		json_at(daemon_set, "metadata", "generation"));
	const json_int_t wanted = status_number(daemon_set, "desiredNumberScheduled"),
			 updated = is_observed
					   ? status_number(daemon_set, "updatedNumberScheduled")
					   : 0,
			 ready = status_number(daemon_set, "numberReady");

	if (is_observed && updated >= wanted && ready + n_down >= wanted)
		return NULL;
	return xasprintf(
		"warning: netclaim's pods are not all updated and ready (%lld of %lld updated, %lld ready): see 'kubectl netclaim summary'",
		updated, wanted, ready);
}

static void set_note(struct restart_wait *w, char *note)
{
	free(w->note);
	w->note = note;
}

static void on_begin(void *ctx)
{
	set_note(ctx, NULL);
}

static void on_synced(void *ctx, const char *resource_version UNUSED)
{
	struct restart_wait *w = ctx;

	if (!w->note)
		daemon_stop(&w->o->daemon);
}

static void on_event(void *ctx, enum kube_event event, const json_t *daemon_set)
{
	struct restart_wait *w = ctx;

	set_note(w, event == KUBE_DELETED ? NULL : describe_restart(daemon_set, w->n_down));
	if (!w->note)
		daemon_stop(&w->o->daemon);
}

static void on_failed(void *ctx, const struct kube_error *error, uint64_t retry_ms UNUSED)
{
	struct restart_wait *w = ctx;

	set_note(
		w, xasprintf("warning: cannot check whether netclaim's pods are restarting: %s",
			   error->err.message));
	daemon_stop(&w->o->daemon);
}

void restart_wait_start(struct restart_wait *w, struct operatord *o, json_int_t n_down)
{
	static const struct kube_watch_ops ops = {
		.begin = on_begin, .event = on_event, .synced = on_synced, .failed = on_failed};
	cleanup_free char *path =
		kube_path("apps/v1", o->options->lease_namespace, "daemonsets", NULL, NULL);

	*w = (struct restart_wait){.o = o, .n_down = n_down};
	w->watch = kube_watch_new(
		o->kube, path, "fieldSelector=metadata.name%3Dnetclaim", 0, &ops, w);
}

void restart_wait_end(struct restart_wait *w)
{
	kube_watch_free(w->watch);
	if (w->note) {
		str_sanitize(w->note);
		(void)puts(w->note);
	}
	set_note(w, NULL);
}
