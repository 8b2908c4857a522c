/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The plugin's protocol. Facts that shape it, seen with containerd 1.7 to 2.3 (NRI 0.3 to 0.12):
 *   - Configure may overtake the answer to RegisterPlugin, so neither waits for the other.
 *   - The events are listed explicitly: 0 would mean all of them, and a bit that the runtime does
 *     not know makes it close the connection without an error.
 *   - Up to NRI 0.11 a pod's events come by StateChange; from 0.12 by a call each, and only if
 *     that is answered with "unimplemented" by StateChange again. So both are served, and no
 *     failure of a pod ever has that code. CreateContainer is a call in all of them.
 *   - A runtime up to NRI 0.6 whose Synchronize fails keeps the connection open and never calls
 *     again. So after refusing one we close, and after a late answer, too (runtime.c).
 *   - Stream ids are odd and grow, with gaps where a request died before it was sent.
 */
#include "nrihookd/nri.h"

#include <assert.h>
#include <pb_decode.h>
#include <string.h>
#include <utlist.h>

#include "common/record/multus_keys.h"
#include "nrihookd/adjust.h"
#include "nrihookd/claims.h"
#include "nrihookd/limits.h"
#include "proto/nri.pb.h"

#define SERVICE_RUNTIME "nri.pkg.api.v1alpha1.Runtime"
#define SERVICE_PLUGIN  "nri.pkg.api.v1alpha1.Plugin"

#define REGISTER_STREAM     1
/* Runtimes serve their plugins one after another and give each 5 s. */
#define REGISTER_TIMEOUT_NS (30 * INT64_C(1000000000))
#define DEFAULT_TIMEOUT_MS  2000 /* of a request without one */

#define MAX_ANNOTATION_BYTES (257 * 1024) /* more than the API server allows; longer ones are skipped */

#define EVENT_BIT(event) (1 << ((event)-1))
#define EVENTS                                                                                 \
	(EVENT_BIT(NRI_RUN) | EVENT_BIT(NRI_STOP) | EVENT_BIT(NRI_REMOVE) |                    \
		EVENT_BIT(NRI_CREATE))

/* The answer to a CreateContainer, if the container is not refused. */
struct nri_result {
	struct nri_result *next;
	uint32_t stream;
	struct buf payload;
};

/* --- a connection ------------------------------------------------------------------------- */

static void register_plugin(struct nri *n, const char *name, const char *index);
[[nodiscard]] static int on_call(struct nri *n, const struct ttrpc_message *message, struct err *err);
[[nodiscard]] static int on_registered(struct nri *n, const struct ttrpc_message *message, struct err *err);

void nri_start(struct nri *n, const struct nri_ops *ops, void *ctx, const char *name,
	const char *index)
{
	const uint32_t connection = n->connection + 1;

	nri_fini(n);
	*n = (struct nri){
		.ops = ops,
		.ctx = ctx,
		.connection = connection,
		.request_timeout_ms = DEFAULT_TIMEOUT_MS,
	};
	register_plugin(n, name, index);
}

static void drop_result(struct nri *n, struct nri_result *result)
{
	LL_DELETE(n->results, result);
	buf_fini(&result->payload);
	free(result);
}

void nri_fini(struct nri *n)
{
	while (n->results)
		drop_result(n, n->results);
	buf_fini(&n->out);
	ttrpc_reader_fini(&n->calls);
	ttrpc_reader_fini(&n->replies);
}

int nri_feed(struct nri *n, const void *data, size_t len, struct err *err)
{
	const uint8_t *at = data;
	struct ttrpc_message message;
	struct mux_piece piece;
	int r;

	while ((r = mux_take(&n->mux, &at, &len, &piece, err)) > 0) {
		const bool is_call = piece.channel == MUX_PLUGIN;
		struct ttrpc_reader *reader = is_call ? &n->calls : &n->replies;

		/* bytes of other channels are dropped, as the protocol has it */
		if (!is_call && piece.channel != MUX_RUNTIME)
			continue;
		ttrpc_feed(reader, piece.data, piece.len);
		while ((r = ttrpc_take(reader, &message, err)) > 0)
			if ((is_call ? on_call : on_registered)(n, &message, err) < 0)
				return -1;
		if (r < 0)
			return -1;
	}
	return r;
}

/* --- our call ----------------------------------------------------------------------------- */

static void register_plugin(struct nri *n, const char *name, const char *index)
{
	const nri_pb_register_plugin_request_t identity = {
		.plugin_name = (char *)(uintptr_t)name,
		.plugin_idx = (char *)(uintptr_t)index,
	};
	const ttrpc_pb_request_t request = {
		.service = SERVICE_RUNTIME,
		.method = "RegisterPlugin",
		.timeout_nano = REGISTER_TIMEOUT_NS,
	};
	cleanup_buf struct buf payload = BUF_INIT, message = BUF_INIT;

	ttrpc_put_pb(&payload, NRI_PB_REGISTER_PLUGIN_REQUEST_FIELDS, &identity);
	ttrpc_put_request(&message, REGISTER_STREAM, &request, &payload);
	mux_put(&n->out, MUX_RUNTIME, message.data, message.len);
}

static int on_registered(struct nri *n, const struct ttrpc_message *message, struct err *err)
{
	if (message->type != TTRPC_RESPONSE || message->stream != REGISTER_STREAM)
		return 0;
	if (ttrpc_response_check(message, err) < 0)
		return err_wrap(err, "RegisterPlugin");
	n->registered = true;
	return 0;
}

/* --- answers ------------------------------------------------------------------------------ */

static void reply_payload(struct nri *n, uint32_t stream, const struct buf *payload)
{
	cleanup_buf struct buf message = BUF_INIT;

	ttrpc_put_response(&message, stream, payload);
	mux_put(&n->out, MUX_PLUGIN, message.data, message.len);
}

/* desc NULL: there is nothing to say. */
static void reply_result(struct nri *n, uint32_t stream, const pb_msgdesc_t *desc, const void *result)
{
	cleanup_buf struct buf payload = BUF_INIT;

	if (desc)
		ttrpc_put_pb(&payload, desc, result);
	reply_payload(n, stream, &payload);
}

static void reply_status(struct nri *n, uint32_t stream, enum ttrpc_code code, const char *text)
{
	cleanup_buf struct buf message = BUF_INIT;
	cleanup_free char *clean = xstrdup(text);

	str_sanitize(clean);
	ttrpc_put_status(&message, stream, code, clean);
	mux_put(&n->out, MUX_PLUGIN, message.data, message.len);
}

/* Only codes that a runtime takes for the hook's own failure: its client library uses 1 and 4
 * for calls that got no answer, and 12 means that there is no such hook. */
static enum ttrpc_code code_of(enum err_kind kind)
{
	switch (kind) {
	case ERR_BUSY:
	case ERR_UNAVAILABLE:
	case ERR_DEADLINE: return TTRPC_UNAVAILABLE;
	case ERR_NOT_FOUND:
	case ERR_NAME_TAKEN:
	case ERR_INVALID:
	case ERR_CONFLICT: return TTRPC_FAILED_PRECONDITION;
	case ERR_NONE:
	case ERR_INTERNAL:
	case ERR_KIND_MAX: break;
	}
	return TTRPC_INTERNAL;
}

void nri_reply(struct nri *n, uint64_t ticket, const struct err *err)
{
	const uint32_t stream = (uint32_t)ticket;
	struct nri_result *result;

	if (ticket >> 32 != n->connection)
		return;
	assert(n->pending > 0);
	n->pending--;
	LL_SEARCH_SCALAR(n->results, result, stream, stream);
	if (err)
		reply_status(n, stream, code_of(err->kind), err->message);
	else if (result)
		reply_payload(n, stream, &result->payload);
	else
		reply_result(n, stream, NULL, NULL);
	if (result)
		drop_result(n, result);
}

/* --- the runtime's calls ------------------------------------------------------------------ */

/* A call whose envelope has been read. */
struct call {
	uint32_t stream;
	enum nri_event event; /* of a pod's call */
	const struct buf *payload;
	uint64_t timeout_ms;
};

[[nodiscard]] static int serve_configure(struct nri *n, const struct call *call, struct err *err);
[[nodiscard]] static int serve_synchronize(struct nri *n, const struct call *call, struct err *err);
[[nodiscard]] static int serve_state_change(struct nri *n, const struct call *call, struct err *err);
[[nodiscard]] static int serve_pod(struct nri *n, const struct call *call, struct err *err);
[[nodiscard]] static int serve_container(struct nri *n, const struct call *call, struct err *err);
[[nodiscard]] static int serve_shutdown(struct nri *n, const struct call *call, struct err *err);

static const struct method {
	const char *name;
	int (*serve)(struct nri *n, const struct call *call, struct err *err);
	enum nri_event event;
	bool is_vital; /* refusing it leaves a connection that is of no use */
} methods[] = {
	{"Configure", serve_configure, 0, true},
	{"Synchronize", serve_synchronize, 0, true},
	{"StateChange", serve_state_change, 0, false},
	{"RunPodSandbox", serve_pod, NRI_RUN, false},
	{"StopPodSandbox", serve_pod, NRI_STOP, false},
	{"RemovePodSandbox", serve_pod, NRI_REMOVE, false},
	{"CreateContainer", serve_container, NRI_CREATE, false},
	{"Shutdown", serve_shutdown, 0, false},
};

static const struct method *find_method(const ttrpc_pb_request_t *request)
{
	if (strcmp(request->service, SERVICE_PLUGIN) == 0)
		for (size_t i = 0; i < ARRAY_SIZE(methods); i++)
			if (strcmp(methods[i].name, request->method) == 0)
				return &methods[i];
	return NULL;
}

[[nodiscard]] static int dispatch(struct nri *n, uint32_t stream, const ttrpc_pb_request_t *request,
	const struct buf *payload, struct err *err)
{
	const struct method *method = find_method(request);
	const struct call call = {
		.stream = stream,
		.event = method ? method->event : 0,
		.payload = payload,
		.timeout_ms = request->timeout_nano > 0 ? (uint64_t)request->timeout_nano / 1000000
							: n->request_timeout_ms,
	};

	if (!method) {
		cleanup_free char *text = xasprintf("no method %s/%s", request->service, request->method);

		reply_status(n, stream, TTRPC_UNIMPLEMENTED, text);
		return 0;
	}
	if (method->serve(n, &call, err) == 0)
		return 0;
	reply_status(n, stream, TTRPC_INVALID_ARGUMENT, err->message);
	return method->is_vital ? err_wrap(err, "%s", method->name) : 0;
}

static int on_call(struct nri *n, const struct ttrpc_message *message, struct err *err)
{
	cleanup_buf struct buf payload = BUF_INIT;
	ttrpc_pb_request_t request;

	if (message->type != TTRPC_REQUEST)
		return 0;
	if (message->stream % 2 == 0 || message->stream <= n->last_stream) {
		reply_status(n, message->stream, TTRPC_INVALID_ARGUMENT, "stream ids are odd and grow");
		return 0;
	}
	n->last_stream = message->stream;
	if (ttrpc_request_decode(message, &request, &payload, err) < 0) {
		reply_status(n, message->stream, TTRPC_INVALID_ARGUMENT, err->message);
		return 0;
	}
	return dispatch(n, message->stream, &request, &payload, err);
}

[[nodiscard]] static int decode(const struct call *call, const pb_msgdesc_t *desc, void *request, struct err *err)
{
	pb_istream_t stream =
		pb_istream_from_buffer((const pb_byte_t *)call->payload->data, call->payload->len);

	if (!pb_decode(&stream, desc, request))
		return err_set(err, ERR_INVALID, "the payload cannot be read: %s", PB_GET_ERROR(&stream));
	return 0;
}

static const char *text_or_empty(const char *text)
{
	return text ? text : "";
}

static int serve_configure(struct nri *n, const struct call *call, struct err *err)
{
	/* Without keep_connected, the kubelet's next attempt would start the pod without this plugin. */
	const nri_pb_configure_response_t result = {.events = EVENTS,
		.has_failure_policy = !n->ops->may_be_skipped || !n->ops->may_be_skipped(n->ctx),
		.failure_policy = {.fail_request = true, .keep_connected = true}};
	nri_pb_configure_request_t request = NRI_PB_CONFIGURE_REQUEST_INIT_ZERO;

	if (decode(call, NRI_PB_CONFIGURE_REQUEST_FIELDS, &request, err) < 0)
		return -1;
	n->reports_timeout = request.request_timeout > 0;
	if (n->reports_timeout)
		n->request_timeout_ms = (uint64_t)request.request_timeout;
	n->configured = true;
	reply_result(n, call->stream, NRI_PB_CONFIGURE_RESPONSE_FIELDS, &result);
	n->ops->configured(n->ctx, text_or_empty(request.runtime_name),
		text_or_empty(request.runtime_version));
	pb_release(NRI_PB_CONFIGURE_REQUEST_FIELDS, &request);
	return 0;
}

/* --- pods --------------------------------------------------------------------------------- */

/* What is kept of the annotations of a pod that is being decoded. */
struct annotations {
	char *networks, *taken_networks;
	struct limit_check limits;
};

static void annotations_fini(struct annotations *a)
{
	free(a->networks);
	free(a->taken_networks);
	limit_check_fini(&a->limits);
}
#define cleanup_annotations __attribute__((cleanup(annotations_fini)))

static bool see_annotation(pb_istream_t *stream, const pb_field_t *field UNUSED, void **arg)
{
	nri_pb_key_value_t annotation = NRI_PB_KEY_VALUE_INIT_ZERO;
	struct annotations *a = *arg;

	if (stream->bytes_left > MAX_ANNOTATION_BYTES)
		return pb_read(stream, NULL, stream->bytes_left);
	if (!pb_decode(stream, NRI_PB_KEY_VALUE_FIELDS, &annotation))
		return false;
	if (str_equal(annotation.key, MULTUS_NETWORKS))
		str_replace(&a->networks, annotation.value);
	if (str_equal(annotation.key, MULTUS_TAKEN))
		str_replace(&a->taken_networks, annotation.value);
	limit_check_annotation(&a->limits, text_or_empty(annotation.key), text_or_empty(annotation.value));
	pb_release(NRI_PB_KEY_VALUE_FIELDS, &annotation);
	return true;
}

static pb_callback_t annotations_into(struct annotations *a)
{
	return (pb_callback_t){.funcs.decode = see_annotation, .arg = a};
}

/* from was decoded with annotations_into(). */
static struct nri_pod pod_of(const nri_pb_pod_sandbox_t *from)
{
	const struct annotations *annotations = from->annotations.arg;
	struct nri_pod pod = {
		.networks = annotations->networks,
		.taken_networks = annotations->taken_networks,
		.id = text_or_empty(from->id),
		.uid = text_or_empty(from->uid),
		.name = text_or_empty(from->name),
		.namespace = text_or_empty(from->namespace),
		.has_namespaces = from->linux.namespaces_count > 0,
		.handler = text_or_empty(from->runtime_handler),
		.pid = from->pid,
		.ips = {.v = from->ips, .n = from->ips_count},
	};

	for (pb_size_t i = 0; i < from->linux.namespaces_count && !pod.netns_path; i++) {
		const nri_pb_linux_namespace_t *ns = &from->linux.namespaces[i];

		if (str_equal(ns->type, "network") && ns->path && *ns->path)
			pod.netns_path = ns->path;
	}
	return pod;
}

static bool sync_one(pb_istream_t *stream, const pb_field_t *field UNUSED, void **arg)
{
	cleanup_annotations struct annotations annotations = {};
	nri_pb_pod_sandbox_t sandbox = {.annotations = annotations_into(&annotations)};
	const struct nri *n = *arg;
	struct nri_pod pod;

	if (!pb_decode(stream, NRI_PB_POD_SANDBOX_FIELDS, &sandbox))
		return false;
	pod = pod_of(&sandbox);
	n->ops->sync_pod(n->ctx, &pod);
	pb_release(NRI_PB_POD_SANDBOX_FIELDS, &sandbox);
	return true;
}

static int serve_synchronize(struct nri *n, const struct call *call, struct err *err)
{
	nri_pb_synchronize_request_t request = {.pods = {.funcs.decode = sync_one, .arg = n}};
	nri_pb_synchronize_response_t result = NRI_PB_SYNCHRONIZE_RESPONSE_INIT_ZERO;

	if (!n->syncing)
		n->ops->sync_begin(n->ctx);
	n->syncing = true;
	if (decode(call, NRI_PB_SYNCHRONIZE_REQUEST_FIELDS, &request, err) < 0)
		return -1;
	result.more = request.more;
	reply_result(n, call->stream, NRI_PB_SYNCHRONIZE_RESPONSE_FIELDS, &result);
	if (request.more)
		return 0;
	n->syncing = false;
	n->synced = true;
	n->list_timeout_ms = n->reports_timeout ? 0 : call->timeout_ms;
	n->ops->sync_end(n->ctx);
	return 0;
}

static void report_event(struct nri *n, enum nri_event event, const nri_pb_pod_sandbox_t *sandbox,
	struct strlist claims, const struct nri_container *container, const struct call *call)
{
	struct nri_pod pod = pod_of(sandbox);

	if (n->pending >= NRI_MAX_PENDING) {
		reply_status(n, call->stream, TTRPC_RESOURCE_EXHAUSTED, "too many events are unanswered");
		return;
	}
	n->pending++;
	pod.claims = claims;
	pod.container = container;
	n->ops->pod_event(n->ctx, event, &pod, (uint64_t)n->connection << 32 | call->stream, call->timeout_ms);
}

static int serve_state_change(struct nri *n, const struct call *call, struct err *err)
{
	cleanup_annotations struct annotations annotations = {};
	nri_pb_state_change_event_t request = {.pod.annotations = annotations_into(&annotations)};
	const struct strlist no_claims = {};

	if (decode(call, NRI_PB_STATE_CHANGE_EVENT_FIELDS, &request, err) < 0)
		return -1;
	if (request.event >= NRI_PB_EVENT_RUN_POD_SANDBOX && request.event <= NRI_PB_EVENT_REMOVE_POD_SANDBOX)
		report_event(n, (enum nri_event)request.event, &request.pod, no_claims, NULL, call);
	else
		reply_result(n, call->stream, NULL, NULL); /* to an event that was not asked for */
	pb_release(NRI_PB_STATE_CHANGE_EVENT_FIELDS, &request);
	return 0;
}

static int serve_pod(struct nri *n, const struct call *call, struct err *err)
{
	cleanup_annotations struct annotations annotations = {};
	nri_pb_pod_sandbox_request_t request = {.pod.annotations = annotations_into(&annotations)};
	const struct strlist no_claims = {};

	if (decode(call, NRI_PB_POD_SANDBOX_REQUEST_FIELDS, &request, err) < 0)
		return -1;
	report_event(n, call->event, &request.pod, no_claims, NULL, call);
	pb_release(NRI_PB_POD_SANDBOX_REQUEST_FIELDS, &request);
	return 0;
}

/* A container that is being decoded. */
struct container {
	const struct nri *nri;
	struct strlist claims;
	struct nri_container reported;
	struct adjust adjust;
	struct annotations annotations;
};

static bool see_variable(pb_istream_t *stream, const pb_field_t *field UNUSED, void **arg)
{
	const size_t len = stream->bytes_left;
	char variable[ADJUST_VARIABLE_MAX + 1];
	struct container *c = *arg;

	if (len > ADJUST_VARIABLE_MAX)
		return pb_read(stream, NULL, len);
	if (!pb_read(stream, (pb_byte_t *)variable, len))
		return false;
	variable[len] = '\0';
	adjust_see_variable(&c->adjust, variable);
	cpus_see_variable(&c->reported.cpus, variable);
	return true;
}

static bool see_limit(pb_istream_t *stream, const pb_field_t *field UNUSED, void **arg)
{
	nri_pb_posix_rlimit_t limit = NRI_PB_POSIX_RLIMIT_INIT_ZERO;
	struct container *c = *arg;

	if (!pb_decode(stream, NRI_PB_POSIX_RLIMIT_FIELDS, &limit))
		return false;
	adjust_see_limit(&c->adjust, limit.type, limit.soft);
	pb_release(NRI_PB_POSIX_RLIMIT_FIELDS, &limit);
	return true;
}

static void see_request(struct container *c, const nri_pb_mount_t *mount)
{
	cleanup_free char *request = c->nri->ops->request_of(c->nri->ctx, text_or_empty(mount->source));

	if (!request)
		return;
	c->adjust.memlock = MAX(c->adjust.memlock, adjust_memlock_of_mount(text_or_empty(mount->destination)));
	if (c->reported.requests.n < CLAIMS_MAX)
		strlist_add_once(&c->reported.requests, request);
}

static void keep_result(struct nri *n, uint32_t stream, const struct adjust *adjust)
{
	struct buf payload = BUF_INIT;
	struct nri_result *result;

	if (n->pending < NRI_MAX_PENDING)
		adjust_put(adjust, &payload);
	if (!payload.len)
		return;
	result = NEW(struct nri_result, .stream = stream, .payload = payload);
	LL_PREPEND(n->results, result);
}

static bool add_mount(pb_istream_t *stream, const pb_field_t *field UNUSED, void **arg)
{
	nri_pb_mount_t mount = NRI_PB_MOUNT_INIT_ZERO;
	cleanup_free char *claim = NULL;
	struct container *c = *arg;

	if (!pb_decode(stream, NRI_PB_MOUNT_FIELDS, &mount))
		return false;
	claim = c->nri->ops->claim_of(c->nri->ctx, text_or_empty(mount.source));
	see_request(c, &mount);
	adjust_see_mount(&c->adjust, text_or_empty(mount.source), text_or_empty(mount.destination));
	limit_check_mount(&c->annotations.limits, text_or_empty(mount.source));
	pb_release(NRI_PB_MOUNT_FIELDS, &mount);
	if (!claim || strlist_has(&c->claims, claim))
		return true;
	if (c->claims.n >= CLAIMS_MAX)
		PB_RETURN_ERROR(stream, "a container with too many claims");
	strlist_add(&c->claims, claim);
	return true;
}

/* *to borrows from the request. */
static void complete_container(struct nri_container *to, const nri_pb_create_container_request_t *request)
{
	const nri_pb_linux_cpu_t *cpu = &request->container.linux.resources.cpu;

	to->name = text_or_empty(request->container.name);
	to->cpus.cpuset = text_or_empty(cpu->cpus);
	to->cpus.shares = cpu->shares.value;
	to->cpus.cgroup_parent = text_or_empty(request->pod.linux.cgroup_parent);
}

static int serve_container(struct nri *n, const struct call *call, struct err *err)
{
	struct container container = {.nri = n};
	nri_pb_create_container_request_t request = {
		.pod.annotations = annotations_into(&container.annotations),
		.container.env = {.funcs.decode = see_variable, .arg = &container},
		.container.mounts = {.funcs.decode = add_mount, .arg = &container},
		.container.rlimits = {.funcs.decode = see_limit, .arg = &container}};
	int r = decode(call, NRI_PB_CREATE_CONTAINER_REQUEST_FIELDS, &request, err);

	if (r == 0)
		r = limit_check_result(&container.annotations.limits, text_or_empty(request.container.name), err);
	if (r == 0) {
		keep_result(n, call->stream, &container.adjust);
		complete_container(&container.reported, &request);
		report_event(n, call->event, &request.pod, container.claims, &container.reported, call);
	}
	pb_release(NRI_PB_CREATE_CONTAINER_REQUEST_FIELDS, &request);
	annotations_fini(&container.annotations);
	strlist_fini(&container.claims);
	strlist_fini(&container.reported.requests);
	strlist_fini(&container.reported.cpus.claimed);
	adjust_fini(&container.adjust);
	return r;
}

static int serve_shutdown(struct nri *n, const struct call *call, struct err *err UNUSED)
{
	reply_result(n, call->stream, NULL, NULL);
	return 0;
}
