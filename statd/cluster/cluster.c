/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Startup in a cluster. statd needs three things, which it reads in this order:
 *
 *	VERSION ─▶ NODE ─▶ CONFIG ─▶ the owner's complete()
 *
 * the server's version, because resource.k8s.io/v1 exists only from 1.34 on; the Node's UID,
 * because the slices name the Node as their owner, so that they are deleted with it; and the
 * node's CiliumNetworkDriverNodeConfig, unless it is in a file. Each is retried until it
 * succeeds: while a cluster starts, the server may be down, the node not registered and the
 * configuration not created yet. The status shows what statd waits for.
 *
 * A statd that restarts during an outage of the server still has pods to serve. So after the first failure it starts from
 * its records and its last configuration, if those are of this boot. It publishes when it has read all three.
 *
 * The first valid configuration is used to start, and each later one while statd works
 * (config_object.c).
 */
#include "statd/cluster/cluster.h"

#include "common/base/log.h"
#include "common/record/json_member.h"

#define NEEDS_MAJOR      1
#define NEEDS_MINOR      34
#define SORTS_SLICES_MINOR 36 /* k8s.io/dynamic-resource-allocation, sortSlicesByName() */
/* The interval for checking whether the server was upgraded. */
#define VERSION_RETRY_MS 300000

static void ask_version(struct cluster *c);
static void ask_node(struct cluster *c);

/* --- waiting ------------------------------------------------------------------------------ */

static void on_retry(uv_timer_t *timer)
{
	struct cluster *c = timer->data;

	if (c->version)
		ask_node(c);
	else
		ask_version(c);
}

static void retry_in(struct cluster *c, uint64_t delay_ms)
{
	if (!c->stopped)
		(void)uv_timer_start(&c->retry, on_retry, delay_ms, 0);
}

__attribute__((format(printf, 2, 3))) static void wait_for(struct cluster *c, const char *fmt, ...)
{
	cleanup_buf struct buf text = BUF_INIT;
	va_list ap;

	va_start(ap, fmt);
	buf_vprintf(&text, fmt, ap);
	va_end(ap);
	free(c->waits_for);
	c->waits_for = buf_take(&text);
	if (!c->is_complete)
		c->owner->waiting(c->ctx, c->waits_for);
}

static void complete(struct cluster *c)
{
	if (c->is_complete)
		return;
	c->is_complete = true;
	c->owner->complete(c->ctx);
}

static void connected(struct cluster *c)
{
	if (c->is_connected || !c->is_complete)
		return;
	c->is_connected = true;
	c->owner->connected(c->ctx);
}

static void start_alone(struct cluster *c)
{
	if (c->is_complete || c->stopped || !c->owner->has_records(c->ctx))
		return;
	if (c->options->config)
		complete(c);
	else
		config_object_use_saved(&c->object);
	if (c->is_complete)
		LOG(WARN, NO_FIELDS, "starting from the node's records, without the API server");
}

static void failed(struct cluster *c, const char *what, const struct kube_error *error)
{
	cleanup_free char *message = xasprintf("cannot read %s; retrying", what);

	if (c->stopped) /* cluster_close() ends the call, and c->kube is gone */
		return;
	kube_log_retry(c->kube, error, message);
	wait_for(c, "%s: %s", what, error->err.message);
	retry_in(c, kube_backoff_ms(c->attempts++, error->retry_after_ms));
	start_alone(c);
}

/* --- VERSION ------------------------------------------------------------------------------ */

/* Parses "34" or, as some providers have it, "34+". */
static long version_part(const json_t *version, const char *name)
{
	return strtol(text_at(version, name), NULL, 10);
}

static bool is_at_least(const json_t *version, long least_minor)
{
	long major = version_part(version, "major"), minor = version_part(version, "minor");

	return major > NEEDS_MAJOR || (major == NEEDS_MAJOR && minor >= least_minor);
}

static void on_version(void *ctx, const struct kube_error *error, const json_t *object)
{
	struct cluster *c = ctx;
	const char *text;

	if (error) {
		failed(c, "the API server's version", error);
		return;
	}
	text = json_string_value(json_object_get(object, "gitVersion"));
	if (!text)
			text = "of an unknown version";
	if (!is_at_least(object, NEEDS_MINOR)) {
		LOG(WARN, FIELDS(F("version", text)),
				"Kubernetes v%d.%d or later is required; waiting for an upgrade", NEEDS_MAJOR,
			NEEDS_MINOR);
		wait_for(c, "Kubernetes v%d.%d or later; this server is %s", NEEDS_MAJOR,
			NEEDS_MINOR, text);
		retry_in(c, VERSION_RETRY_MS);
		return;
	}
	c->attempts = 0;
	c->version = xstrdup(text);
	c->sorts_slices = is_at_least(object, SORTS_SLICES_MINOR);
	LOG(INFO, FIELDS(F("server", c->access.description), F("version", text)),
		"connected to the API server");
	ask_node(c);
}

static void ask_version(struct cluster *c)
{
	(void)kube_get(c->kube, "/version", on_version, c);
}

/* --- CONFIG ------------------------------------------------------------------------------- */

static void on_accepted(void *ctx, struct node_config *config)
{
	struct cluster *c = ctx;

	if (c->is_complete) {
		c->owner->reconfigure(c->ctx, config);
		return;
	}
	*c->config = *config;
	complete(c);
}

static void on_no_config(void *ctx, const char *what)
{
	wait_for(ctx, "%s", what);
}

static void on_unreadable(void *ctx, const char *what)
{
	wait_for(ctx, "%s", what);
	start_alone(ctx);
}

static void on_object_changed(void *ctx)
{
	struct cluster *c = ctx;

	connected(c);
	range_overlap_set(&c->overlap, c->object.is_operators ? &(const struct ip_set){} : &c->object.ranges);
	config_status_changed(&c->status);
}

static void on_overlap_changed(void *ctx)
{
	struct cluster *c = ctx;

	config_status_changed(&c->status);
}

static const struct config_object_owner object_owner = {
	.accepted = on_accepted,
	.waiting = on_no_config,
	.unreadable = on_unreadable,
	.changed = on_object_changed,
};

static void watch_config(struct cluster *c)
{
	config_status_open(&c->status, c->loop, &c->object, c->owner->judge, c->ctx);
	range_overlap_open(&c->overlap, c->loop, c->kube, c->object.node_name, on_overlap_changed, c);
	config_object_watch(&c->object);
}

/* --- NODE --------------------------------------------------------------------------------- */

static const char *node_name(const struct cluster *c)
{
	return c->options->node_name ? c->options->node_name : c->config->node_name;
}

/* Asks for what the node must be able to read. */
static void watch_health(struct cluster *c)
{
	cleanup_free char *selector = xasprintf("metadata.name=%s", node_name(c));
	struct buf query = BUF_INIT;

	if (c->options->config) {
		api_health_open(&c->health, c->loop, c->kube, kube_path("v1", NULL, "nodes", node_name(c), NULL), NULL);
		return;
	}
	kube_query(&query, "fieldSelector", selector);
	api_health_open(&c->health, c->loop, c->kube, kube_path(CONFIG_API_VERSION, NULL, CONFIG_RESOURCE, NULL, NULL),
		buf_take(&query));
}

static void on_node(void *ctx, const struct kube_error *error, const json_t *object)
{
	const json_t *meta = json_object_get(object, "metadata");
	struct cluster *c = ctx;

	if (error && error->status == 404) {
		LOG(WARN, NO_FIELDS, "the cluster has no Node named %s; retrying",
			node_name(c));
		wait_for(c, "a Node named %s: is this the node's name?", node_name(c));
		retry_in(c, kube_backoff_ms(c->attempts++, error->retry_after_ms));
		start_alone(c);
		return;
	}
	if (error) {
		failed(c, "this Node", error);
		return;
	}
	c->attempts = 0;
	c->node_uid = xstrdup(text_at(meta, "uid"));
	if (!c->stopped)
		watch_health(c);
	if (!c->options->config) {
		watch_config(c);
		return;
	}
	complete(c);
	connected(c);
}

/* Reads only the UID, because any program can add annotations of any form. */
JSON_MASK(node_metadata_mask, {"uid", NULL});
JSON_MASK(node_mask, {"metadata", &node_metadata_mask});

static void ask_node(struct cluster *c)
{
	cleanup_free char *path = kube_path("v1", NULL, "nodes", node_name(c), NULL);

	(void)kube_start(c->kube,
		&(struct kube_request){.method = "GET", .path = path, .mask = &node_mask},
		on_node, c);
}

/* --- public functions --------------------------------------------------------------------- */

int cluster_open(struct cluster *c, const struct statd_options *o, struct node_config *config,
	struct err *err)
{
	*c = (struct cluster){.options = o, .config = config};
	if (o->config && o->claims_dir)
		return 0;
	if (o->standalone)
		return err_set(err, ERR_INVALID, "--standalone needs --config and --claims-dir");
	if (!o->config && !o->node_name)
		return err_set(err, ERR_INVALID,
			"the node is unknown: specify --node-name, or a configuration file with --config");
	return kube_open_access(o->kubeconfig, o->kube_context, o->service_account_dir,
		". Without a cluster, use --config and --claims-dir", &c->access, err);
}

void cluster_begin(struct cluster *c, uv_loop_t *loop, int state_fd,
	const struct cluster_owner *owner, void *ctx)
{
	struct err err;

	c->loop = loop;
	c->state_fd = state_fd;
	c->owner = owner;
	c->ctx = ctx;
	(void)uv_timer_init(loop, &c->retry);
	c->retry.data = c;
	if (!c->access.server) {
		complete(c);
		connected(c);
		return;
	}
	c->kube = kube_new(c->loop, &c->access, &err);
	if (!c->kube) {
		LOG(ERROR, FIELDS(F("err", err.message)), "cannot use the API server");
		c->owner->failed(c->ctx);
		return;
	}
	if (!c->access.in_cluster)
		token_renewal_open(&c->renewal, loop, c->kube, c->options->token_dir);
	config_object_init(&c->object, c->kube, c->options->node_name, c->state_fd, &object_owner, c);
	wait_for(c, "the API server %s", c->access.description);
	ask_version(c);
}

void cluster_stop(struct cluster *c)
{
	c->stopped = true;
	(void)uv_timer_stop(&c->retry);
	config_object_close(&c->object);
	config_status_close(&c->status);
	range_overlap_close(&c->overlap);
	api_health_close(&c->health);
	token_renewal_close(&c->renewal);
}

void cluster_close(struct cluster *c)
{
	uv_close((uv_handle_t *)&c->retry, NULL);
	kube_free(take_ptr(c->kube));
}

void cluster_fini(struct cluster *c)
{
	config_object_fini(&c->object);
	free(c->waits_for);
	free(c->version);
	free(c->node_uid);
	free(c->host_id);
	free(c->system_uid);
	kube_access_fini(&c->access);
	*c = (struct cluster){};
}
