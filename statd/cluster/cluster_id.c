/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/cluster/cluster_id.h"

#include <stdio.h>

struct id_reading {
	struct cluster *cluster;
	void (*done)(void *ctx, const struct err *err);
	void *ctx;
};

const char *cluster_id(const struct cluster *c)
{
	if (c->config->spec.cluster_id)
		return c->config->spec.cluster_id;
	if (c->host_id)
		return c->host_id;
	return c->options->claims_dir ? c->config->node_name : c->system_uid;
}

/* Hosts may have copies of one configuration, with the same name in it. */
void cluster_id_of_host(struct cluster *c, const char *node_name)
{
	cleanup_file FILE *file = fopen("/etc/machine-id", "re");
	char id[sizeof("0123456789abcdef0123456789abcdef")];

	if (file && fgets(id, sizeof(id), file))
		c->host_id = xasprintf("%s/%s", node_name, id);
}

static void on_system_namespace(void *ctx, const struct kube_error *error, const json_t *object)
{
	const json_t *meta = json_object_get(object, "metadata");
	const char *uid = json_string_value(json_object_get(meta, "uid"));
	cleanup_free struct id_reading *r = ctx;
	struct err err;

	if (!error && uid) {
		str_replace(&r->cluster->system_uid, uid);
		r->done(r->ctx, NULL);
		return;
	}
	(void)err_set(&err, ERR_UNAVAILABLE,
		"parameters.interface.stableMAC: needs the UID of the namespace kube-system as the ID of the cluster (%s, or set spec.clusterID): %s",
		error && error->status == 403 ? "apply k8s/rbac.yaml again"
					      : "wait for the API server",
		error ? error->err.message : "it has none");
	r->done(r->ctx, &err);
}

void cluster_id_read(
	struct cluster *c, void (*done)(void *ctx, const struct err *err), void *ctx)
{
	JSON_MASK(metadata, {"uid", NULL});
	JSON_MASK(mask, {"metadata", &metadata});
	const struct kube_request request = {
		.method = "GET", .path = "/api/v1/namespaces/kube-system", .mask = &mask};

	(void)kube_start(
		c->kube, &request, on_system_namespace, NEW(struct id_reading, c, done, ctx));
}
