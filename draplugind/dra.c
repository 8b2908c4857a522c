/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A call of the kubelet's is a batch of claims, each a piece of work of its own: statd is
 * asked, then files are written or removed, and the batch is answered when its last claim is
 * through. One claim's failure is that claim's entry in the answer and touches no other.
 *
 *	prepare:    statd, then metadata file, CDI specification, answer; or the files while statd's
 *	            managers work, when statd has said what its answer will be. They are begun before,
 *	            while statd reads the claim
 *	unprepare:  CDI specification and metadata file while statd's managers work, then answer. If the
 *	            claim keeps devices, statd has the files written again
 *
 * So a specification never names a file that is not there, and the kubelet never hears of a
 * device whose specification is not in place. A claim whose files cannot be written is not
 * prepared: its containers would start without them. statd keeps what it prepared; the kubelet
 * asks again.
 *
 * Work on one claim is done one after the other in the order in which it came. The kubelet
 * gives up on a slow prepare and may then unprepare; without an order the prepare's files could
 * be written last, and stay.
 *
 * The kubelet checks that the answer names exactly the UIDs of its request. A UID that is named
 * twice is one claim and gets one entry.
 */
#include "draplugind/dra.h"

#include <string.h>
#include <utlist.h>

#include "common/base/log.h"
#include "common/record/check.h"
#include "draplugind/cdi.h"
#include "draplugind/metadata.h"
#include "proto/dra.pb.h"
#include "proto/health.pb.h"

/* With 32 results a claim and what names may be long, the answer stays below the 4 MiB that the
 * kubelet takes. */
#define MAX_CLAIMS 128
/* What is left of the kubelet's deadline when statd's time is up, so that the kubelet hears our
 * reason and not only its own "deadline exceeded". */
#define ANSWER_MS  500

/* As many as statd takes. A client may reset its stream and call again, and what it began goes on. */
#define MAX_WORKS  RPC_MAX_CALLS

struct batch;

/* What the kubelet gets of a device beside what statd answered. */
struct answer {
	char *request; /* without subrequest */
	struct strlist cdi_ids; /* empty: another device of the claim has them */
	bool is_for_all; /* they are for the containers of all requests */
};

/* One claim of a batch. */
struct work {
	struct work *prev, *next;
	struct batch *batch;
	struct claim_ref claim; /* of the request, copied */
	char *error;            /* NULL: all is well */
	struct claim_prepare_result prepared;
	struct answer *answers; /* one for each prepared device */
	bool ahead;             /* the files were written, or removed, before statd's answer */
};

/* What is different between preparing and unpreparing. */
struct task {
	enum api_method method;
	const char *done, *failed; /* in logs */
	int (*files)(
		struct dra *dra, struct work *work, const void *result, struct err *err);
	void (*reply)(const struct batch *batch);
};

struct batch {
	struct dra *dra;
	struct grpc_call *call;
	const struct task *task;
	bool share_ids; /* v1beta1 knows none */
	struct work *works;
	size_t n_works, n_open;
};

/* --- files ----------------------------------------------------------------------------------- */

static bool is_first_of_request(const struct work *work, size_t index)
{
	for (size_t i = 0; i < index; i++)
		if (strcmp(work->answers[i].request, work->answers[index].request) == 0)
			return false;
	return true;
}

/* The part of the kubelet's answer that statd does not know.
 *
 * For Multus the kubelet lists each device with its own CDI devices and those of all before it (GetDynamicResources(),
 * pkg/kubelet/cm/container_manager_linux.go). So the last device has them all, or Multus would find the first one twice. */
static void make_answers(const struct dra *dra, struct work *work)
{
	size_t n = work->prepared.devices.n;

	work->answers = xcalloc(n, sizeof(*work->answers));
	for (size_t i = 0; i < n; i++)
		work->answers[i].request =
			metadata_request(work->prepared.devices.v[i].request);
	for (size_t i = 0; i < n; i++) {
		const struct multus_device *multus = work->prepared.devices.v[i].multus;
		struct answer *a = &work->answers[i], *last = &work->answers[n - 1];
		cleanup_free char *id = NULL;

		if (multus && multus->contract.v == MULTUS_CDI) {
			id = cdi_multus_id(dra->driver, multus->device_id);
			strlist_add(&last->cdi_ids, id);
			last->is_for_all |= strcmp(a->request, last->request) != 0;
		} else if (is_first_of_request(work, i)) {
			id = cdi_device_id(dra->driver, work->claim.uid, a->request);
			strlist_add(&a->cdi_ids, id);
		}
	}
}

/* --- answers --------------------------------------------------------------------------------- */

static void fill_devices(const struct batch *batch, const struct work *work,
	dra_node_prepare_resource_response_t *to)
{
	to->devices = xcalloc(work->prepared.devices.n, sizeof(*to->devices));
	to->devices_count = (pb_size_t)work->prepared.devices.n;
	for (size_t i = 0; i < work->prepared.devices.n; i++) {
		const struct prepared_device *device = &work->prepared.devices.v[i];
		struct answer *answer = &work->answers[i];

		to->devices[i] = (dra_device_t){
			.request_names_count = answer->is_for_all ? 0 : 1,
			.request_names = &answer->request,
			.pool_name = device->pool,
			.device_name = device->device,
			.cdi_device_ids_count = (pb_size_t)answer->cdi_ids.n,
			.cdi_device_ids = answer->cdi_ids.v,
			.share_id = batch->share_ids ? device->share_id : NULL,
		};
	}
}

static void reply_prepared(const struct batch *batch)
{
	dra_node_prepare_resources_response_t response =
		DRA_NODE_PREPARE_RESOURCES_RESPONSE_INIT_ZERO;

	response.claims = xcalloc(batch->n_works, sizeof(*response.claims));
	response.claims_count = (pb_size_t)batch->n_works;
	for (size_t i = 0; i < batch->n_works; i++) {
		const struct work *work = &batch->works[i];

		response.claims[i].key = work->claim.uid;
		response.claims[i].has_value = true;
		response.claims[i].value.error = work->error;
		if (!work->error)
			fill_devices(batch, work, &response.claims[i].value);
	}
	grpc_reply(batch->call, &response);
	for (size_t i = 0; i < batch->n_works; i++)
		free(response.claims[i].value.devices);
	free(response.claims);
}

static void reply_unprepared(const struct batch *batch)
{
	dra_node_unprepare_resources_response_t response =
		DRA_NODE_UNPREPARE_RESOURCES_RESPONSE_INIT_ZERO;

	response.claims = xcalloc(batch->n_works, sizeof(*response.claims));
	response.claims_count = (pb_size_t)batch->n_works;
	for (size_t i = 0; i < batch->n_works; i++) {
		response.claims[i].key = batch->works[i].claim.uid;
		response.claims[i].has_value = true;
		response.claims[i].value.error = batch->works[i].error;
	}
	grpc_reply(batch->call, &response);
	free(response.claims);
}

/* --- work ------------------------------------------------------------------------------------ */

static void work_start(struct work *work);

static void work_fini(struct work *work)
{
	for (size_t i = 0; work->answers && i < work->prepared.devices.n; i++) {
		free(work->answers[i].request);
		strlist_fini(&work->answers[i].cdi_ids);
	}
	free(work->answers);
	rec_fini(&rec_claim_prepare_result, &work->prepared);
	rec_fini(&rec_claim_ref, &work->claim);
	free(work->error);
}

static void work_fail(struct work *work, const struct err *err)
{
	work->error = xstrdup(err->message);
	/* the kubelet refuses an answer as a whole that is not UTF-8 */
	str_sanitize(work->error);
}

static void log_work(const struct work *work)
{
	const struct task *task = work->batch->task;
	cleanup_free char *name = xasprintf("%s/%s", work->claim.namespace, work->claim.name);

	if (work->error)
		LOG(WARN,
			FIELDS(F("claim", work->claim.uid), F("name", name),
				F("err", work->error)),
			"%s", task->failed);
	else
		LOG(INFO, FIELDS(F("claim", work->claim.uid), F("name", name)), "%s",
			task->done);
}

/* The kubelet does not wait for the log. */
static void batch_answer(struct batch *batch)
{
	batch->task->reply(batch);
	for (size_t i = 0; i < batch->n_works; i++) {
		log_work(&batch->works[i]);
		work_fini(&batch->works[i]);
	}
	free(batch->works);
	free(batch);
}

/* The oldest work in hand on a claim, NULL if there is none. */
static struct work *first_work(struct dra *dra, const char *uid)
{
	for (struct work *work = dra->works; work; work = work->next)
		if (strcmp(work->claim.uid, uid) == 0)
			return work;
	return NULL;
}

/* Ends a piece of work that was started; what waited for it begins. */
static void work_done(struct work *work)
{
	struct batch *batch = work->batch;
	struct dra *dra = batch->dra;
	struct work *next;

	DL_DELETE(dra->works, work);
	dra->n_works--;
	next = first_work(dra, work->claim.uid);
	if (--batch->n_open == 0)
		batch_answer(batch);
	if (next)
		work_start(next);
}

/* A claim that has files already keeps them as they are until statd has answered: containers may be
 * started with them. What fails here is tried again then. */
void dra_expect(struct dra *dra, const struct claim_expected *expected)
{
	struct work *work = first_work(dra, expected->uid);
	struct err ignored;

	if (!work || work->batch->task->method != API_CLAIM_PREPARE || work->ahead ||
		files_write_first(dra->files, &work->claim, expected->prepared, &ignored) < 0)
		return;
	rec_copy(&rec_claim_prepare_result, &work->prepared, expected->prepared);
	work->ahead = true;
}

int dra_rewrite(struct dra *dra, const struct claim_changed *changed, struct err *err)
{
	struct work *work = first_work(dra, changed->claim->uid);

	if (work && work->batch->task->method == API_CLAIM_UNPREPARE)
		work->ahead = false;
	return files_write(dra->files, changed->claim, changed->prepared, err);
}

[[nodiscard]] static int write_files(
	struct dra *dra, struct work *work, const void *result, struct err *err)
{
	if (work->ahead && rec_equal(&rec_claim_prepare_result, &work->prepared, result))
		return 0;
	/* the kubelet does not know these */
	if (work->ahead && files_remove(dra->files, &work->claim, err) < 0)
		return -1;
	rec_fini(&rec_claim_prepare_result, &work->prepared);
	rec_copy(&rec_claim_prepare_result, &work->prepared, result);
	/* a new claim has a draft, which is quicker */
	if (!work->ahead && files_write_first(dra->files, &work->claim, &work->prepared, err) == 0)
		return 0;
	return files_write(dra->files, &work->claim, &work->prepared, err);
}

[[nodiscard]] static int take_prepared(
	struct dra *dra, struct work *work, const void *result, struct err *err)
{
	if (write_files(dra, work, result, err) < 0)
		return -1;
	make_answers(dra, work);
	return 0;
}

[[nodiscard]] static int drop_prepared(
	struct dra *dra, struct work *work, const void *result UNUSED, struct err *err)
{
	return work->ahead ? 0 : files_remove(dra->files, &work->claim, err);
}

static void on_statd(void *ctx, const struct err *failure, const void *result, int *fds UNUSED)
{
	struct work *work = ctx;
	struct batch *batch = work->batch;
	struct dra *dra = batch->dra;
	bool files_failed = false;
	struct err err;

	if (failure) {
		work_fail(work, failure);
		if (batch->task->method == API_CLAIM_PREPARE && work->ahead)
			files_failed = files_remove(dra->files, &work->claim, &err) < 0;
		else if (batch->task->method == API_CLAIM_PREPARE)
			files_failed = files_cancel(dra->files, &work->claim, &err) < 0;
	} else {
		files_failed = batch->task->files(dra, work, result, &err) < 0;
		if (files_failed)
			work_fail(work, &err);
	}
	work_done(work);
	if (files_failed && dra->files_failed)
		dra->files_failed(dra->ctx);
}

static void work_start(struct work *work)
{
	const struct batch *batch = work->batch;
	uint64_t left_ms = grpc_call_left_ms(batch->call);
	struct err ignored;

	dra_rpc_call(batch->dra->rpc, batch->task->method, &work->claim,
		left_ms - MIN(left_ms / 2, (uint64_t)ANSWER_MS), on_statd, work);
	/* this process would only wait now; what fails here is tried again after the answer */
	if (batch->task->method == API_CLAIM_PREPARE)
		files_expect(batch->dra->files, &work->claim);
	else if (statd_client_conn(&batch->dra->rpc->statd))
		work->ahead = files_remove(batch->dra->files, &work->claim, &ignored) == 0;
}

/* --- requests -------------------------------------------------------------------------------- */

/* protobuf does not send empty texts */
static char *text_of(const char *text)
{
	return xstrdup(text ? text : "");
}

static struct work *find_in_batch(const struct batch *batch, const char *uid)
{
	for (size_t i = 0; i < batch->n_works; i++)
		if (strcmp(batch->works[i].claim.uid, uid) == 0)
			return &batch->works[i];
	return NULL;
}

/* Names become names of files. */
[[nodiscard]] static int check_names(const struct claim_ref *claim, struct err *err)
{
	if (check_dns_label(claim->namespace, err) < 0)
		return err_wrap(err, "namespace");
	if (check_dns_subdomain(claim->name, err) < 0)
		return err_wrap(err, "name");
	return 0;
}

static void batch_add(struct batch *batch, const dra_claim_t *wanted)
{
	struct claim_ref claim = {
		text_of(wanted->namespace), text_of(wanted->name), text_of(wanted->uid)};
	struct work *work = find_in_batch(batch, claim.uid);
	struct err err;

	if (work) {
		if (!work->error &&
			(strcmp(work->claim.name, claim.name) != 0 ||
				strcmp(work->claim.namespace, claim.namespace) != 0)) {
			(void)err_set(
				&err, ERR_INVALID, "the request names two claims of this UID");
			work_fail(work, &err);
		}
		rec_fini(&rec_claim_ref, &claim);
		return;
	}
	work = &batch->works[batch->n_works++];
	work->batch = batch;
	work->claim = claim;
	if (check_names(&claim, &err) < 0)
		work_fail(work, &err);
}

/* What cannot be answered by an entry a claim fails the call. */
[[nodiscard]] static int check_claims(const dra_claim_t *claims, size_t n, struct err *err)
{
	if (n > MAX_CLAIMS)
		return err_set(err, ERR_INVALID, "%zu claims in one call, at most %d are taken",
			n, MAX_CLAIMS);
	for (size_t i = 0; i < n; i++)
		if (check_uid(claims[i].uid ? claims[i].uid : "", err) < 0)
			return err_wrap(err, "UID of a claim");
	return 0;
}

static void batch_start(struct batch *batch)
{
	struct dra *dra = batch->dra;
	size_t n = batch->n_works;

	/* one more, so that the batch is not answered before all its work has begun */
	batch->n_open = 1;
	ARRAY_FOR_EACH (struct work, work, batch->works, n) {
		bool busy;

		if (work->error)
			continue;
		busy = first_work(dra, work->claim.uid) != NULL;
		DL_APPEND(dra->works, work);
		dra->n_works++;
		batch->n_open++;
		if (!busy)
			work_start(work);
	}
	if (--batch->n_open == 0)
		batch_answer(batch);
}

static void take_batch(struct dra *dra, struct grpc_call *call, const struct task *task,
	bool share_ids, const dra_claim_t *claims, size_t n)
{
	struct batch *batch;
	struct err err;

	if (n > MAX_WORKS - dra->n_works) {
		grpc_reply_error(call, GRPC_RESOURCE_EXHAUSTED, "too many claims are in hand");
		return;
	}
	if (check_claims(claims, n, &err) < 0) {
		LOG(WARN, FIELDS(F("err", err.message)), "refusing a call of the kubelet");
		grpc_reply_error(call, GRPC_INVALID_ARGUMENT, err.message);
		return;
	}
	batch = NEW(struct batch, .dra = dra, .call = call, .task = task, .share_ids = share_ids);
	batch->works = xcalloc(n, sizeof(*batch->works));
	for (size_t i = 0; i < n; i++)
		batch_add(batch, &claims[i]);
	batch_start(batch);
}

static const struct task preparing = {
	.method = API_CLAIM_PREPARE,
	.done = "claim prepared",
	.failed = "claim is not prepared",
	.files = take_prepared,
	.reply = reply_prepared,
};
static const struct task unpreparing = {
	.method = API_CLAIM_UNPREPARE,
	.done = "claim unprepared",
	.failed = "claim is not unprepared",
	.files = drop_prepared,
	.reply = reply_unprepared,
};

static void prepare_v1(void *ctx, struct grpc_call *call, const void *request)
{
	const dra_node_prepare_resources_request_t *r = request;

	take_batch(ctx, call, &preparing, true, r->claims, r->claims_count);
}

static void prepare_v1beta1(void *ctx, struct grpc_call *call, const void *request)
{
	const dra_node_prepare_resources_request_t *r = request;

	take_batch(ctx, call, &preparing, false, r->claims, r->claims_count);
}

static void unprepare(void *ctx, struct grpc_call *call, const void *request)
{
	const dra_node_unprepare_resources_request_t *r = request;

	take_batch(ctx, call, &unpreparing, false, r->claims, r->claims_count);
}

static void watch_health(void *ctx, struct grpc_call *call, const void *request UNUSED)
{
	struct dra *dra = ctx;

	health_watch(&dra->health, call);
}

static void unwatch_health(void *ctx, const struct grpc_call *call)
{
	struct dra *dra = ctx;

	health_unwatch(&dra->health, call);
}

#define HEALTH_METHOD(version)                                                                 \
	{                                                                                      \
		.path = "/" version ".DRAResourceHealth/NodeWatchResources",                   \
		.request = &health_node_watch_resources_request_t_msg,                         \
		.request_size = sizeof(health_node_watch_resources_request_t),                 \
		.response = &health_node_watch_resources_response_t_msg,                       \
		.handle = watch_health, .ended = unwatch_health                                \
	}
#define PREPARE_METHOD(version, handler)                                                       \
	GRPC_METHOD("/k8s.io.kubelet.pkg.apis.dra." version ".DRAPlugin/NodePrepareResources", \
		dra_node_prepare_resources_request_t, dra_node_prepare_resources_response_t,   \
		handler)
#define UNPREPARE_METHOD(version)                                                              \
	GRPC_METHOD("/k8s.io.kubelet.pkg.apis.dra." version                                    \
		    ".DRAPlugin/NodeUnprepareResources",                                       \
		dra_node_unprepare_resources_request_t,                                        \
		dra_node_unprepare_resources_response_t, unprepare)

static const struct grpc_method methods[] = {
	PREPARE_METHOD("v1", prepare_v1),
	PREPARE_METHOD("v1beta1", prepare_v1beta1),
	UNPREPARE_METHOD("v1"),
	UNPREPARE_METHOD("v1beta1"),
	HEALTH_METHOD("v1"),
	HEALTH_METHOD("v1alpha1"),
};
const struct grpc_service dra_service = {
	.name = "dra",
	.methods = methods,
	.n_methods = ARRAY_SIZE(methods),
};

/* --- life ------------------------------------------------------------------------------------ */

void dra_init(struct dra *dra, struct dra_rpc *rpc, struct files *files, const char *driver,
	const char *node_name)
{
	*dra = (struct dra){.rpc = rpc, .files = files, .driver = xstrdup(driver)};
	health_init(&dra->health, rpc->statd.loop, node_name);
}

void dra_fini(struct dra *dra)
{
	health_fini(&dra->health);
	free(dra->driver);
}
