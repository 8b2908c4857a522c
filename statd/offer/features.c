/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The server answers a dry run with the object that it would have stored, without the fields that it does not have,
 * and stores nothing.
 */
#include "statd/offer/features.h"

#include "common/base/log.h"
#include "statd/slices/slice_features.h"

static void on_answer(void *ctx, const struct kube_error *error, const json_t *object)
{
	struct statd *s = ctx;
	size_t asked[SLICE_FEATURE_MAX];
	json_auto_t *sample = NULL;

	if (!s->sink)
		return;
	if (error) {
		LOG(DEBUG, FIELDS(F("err", error->err.message)),
			"the API server does not tell its features");
		return;
	}
	sample = slice_features_sample(s->config.spec.driver_name, s->config.node_name);
	slice_features_count(sample, asked);
	(void)slice_features_note(s->sink->status.features, asked, object);
	if (s->sink->status.features[SLICE_TAINTS] == FEATURE_OFF)
		LOG(WARN, NO_FIELDS, "%s", slice_features[SLICE_TAINTS].lost);
	publisher_features_changed(&s->publisher);
	config_status_changed(&s->cluster.status);
}

void features_ask(struct statd *s)
{
	cleanup_free char *path = NULL;
	json_auto_t *sample = NULL;

	if (!s->cluster.kube)
		return;
	path = kube_path("resource.k8s.io/v1", NULL, "resourceslices", NULL, NULL);
	sample = slice_features_sample(s->config.spec.driver_name, s->config.node_name);
	(void)kube_start(s->cluster.kube,
		&(struct kube_request){
			.method = "POST", .path = path, .query = "dryRun=All", .body = sample},
		on_answer, s);
}
