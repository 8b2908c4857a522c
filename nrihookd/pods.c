/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A sandbox is stored from when it starts or is listed until it is removed, or a list lacks
 * it, and all that was to be done for it is done. One that stops without having been reported before
 * is stored for the time of its operation only. Losing this memory loses nothing for good: the
 * runtime lists its sandboxes on each connection.
 */
#include "nrihookd/pods.h"

#include <assert.h>
#include <limits.h>
#include <string.h>
#include <utlist.h>

#include "common/base/util.h"
#include "common/record/check.h"
#include "common/parameters/link_options.h"

bool pods_is_kubernetes(const struct nri_pod *reported)
{
	struct err ignored;

	return check_uid(reported->uid, &ignored) == 0 &&
	       (!*reported->name || check_dns_subdomain(reported->name, &ignored) == 0) &&
	       (!*reported->namespace || check_dns_subdomain(reported->namespace, &ignored) == 0);
}

static void join_twins(struct pods *pods, struct pod *pod)
{
	struct pod *first;

	HASH_FIND(by_uid, pods->by_uid, pod->uid, strlen(pod->uid), first);
	pod->twin = first ? first->twin : pod;
	if (first)
		first->twin = pod;
	else
		HASH_ADD_KEYPTR(by_uid, pods->by_uid, pod->uid, strlen(pod->uid), pod);
}

static void leave_twins(struct pods *pods, struct pod *pod)
{
	struct pod *before = pod, *first;

	while (before->twin != pod)
		before = before->twin;
	before->twin = pod->twin;
	HASH_FIND(by_uid, pods->by_uid, pod->uid, strlen(pod->uid), first);
	if (first != pod)
		return;
	HASH_DELETE(by_uid, pods->by_uid, pod);
	if (before != pod)
		HASH_ADD_KEYPTR(by_uid, pods->by_uid, before->uid, strlen(before->uid), before);
}

static void pod_free(struct pods *pods, struct pod *pod)
{
	leave_twins(pods, pod);
	HASH_DEL(pods->by_id, pod);
	free(pod->sandbox_id);
	free(pod->uid);
	free(pod->name);
	free(pod->namespace);
	free(pod->netns_path);
	free(pod->ips);
	free(pod->networks);
	strlist_fini(&pod->claims);
	free(pod);
}

void pods_fini(struct pods *pods)
{
	assert(pods->n_ops == 0);
	HASH_FOR_EACH (struct pod, pod, pods->by_id)
		pod_free(pods, pod);
}

struct pod *pods_get(const struct pods *pods, const char *sandbox_id)
{
	return HASH_GET(pods->by_id, sandbox_id);
}

static struct pod *pod_new(struct pods *pods, const char *sandbox_id, struct err *err)
{
	struct pod *pod;

	if (HASH_COUNT(pods->by_id) >= PODS_MAX) {
		(void)err_set(err, ERR_BUSY, "%d sandboxes are known already", PODS_MAX);
		return NULL;
	}
	pod = NEW(struct pod, .sandbox_id = xstrdup(sandbox_id));
	HASH_ADD_KEYPTR(hh, pods->by_id, pod->sandbox_id, strlen(pod->sandbox_id), pod);
	return pod;
}

static void update(char **field, const char *reported)
{
	if (reported && *reported && !str_equal(*field, reported))
		str_replace(field, reported);
}

/* One text is kept, because a list takes several times the memory, for each pod of the node. */
static void update_ips(struct pod *pod, const struct strlist *ips)
{
	cleanup_buf struct buf text = BUF_INIT;
	struct err ignored;

	for (size_t i = 0; i < MIN(ips->n, (size_t)MAX_POD_IPS); i++)
		if (ips->v[i] && check_ip_address(ips->v[i], &ignored) == 0)
			buf_printf(&text, "%s ", ips->v[i]);
	update(&pod->ips, text.data);
}

void pods_ips(const struct pod *pod, struct strlist *ret)
{
	for (const char *at = pod->ips; at && *at; at = strchr(at, ' ') + 1)
		strlist_printf(ret, "%.*s", (int)strcspn(at, " "), at);
}

struct pod *pods_put(struct pods *pods, const struct nri_pod *reported, struct err *err)
{
	const size_t path_len = reported->netns_path ? strlen(reported->netns_path) : 0;
	struct pod *pod;

	if (check_sandbox_id(reported->id, err) < 0)
		return NULL;
	if (path_len >= PATH_MAX) {
		(void)err_set(err, ERR_INVALID, "a path of %zu bytes", path_len);
		return NULL;
	}
	pod = pods_get(pods, reported->id);
	if (!pod)
		pod = pod_new(pods, reported->id, err);
	if (!pod)
		return NULL;
	if (!str_equal(pod->uid, reported->uid)) {
		if (pod->uid)
			leave_twins(pods, pod);
		update(&pod->uid, reported->uid);
		join_twins(pods, pod);
	}
	update(&pod->name, reported->name);
	update(&pod->namespace, reported->namespace);
	update(&pod->netns_path, reported->netns_path);
	update_ips(pod, &reported->ips);
	return pod;
}

void pods_drop(struct pods *pods, struct pod *pod)
{
	if (!pod->known && !pod->ops)
		pod_free(pods, pod);
}

/* --- the runtime's list ------------------------------------------------------------------- */

void pods_list_begin(struct pods *pods)
{
	pods->list++;
}

void pods_listed(struct pods *pods, struct pod *pod, bool live)
{
	pod->list = pods->list;
	pod->known = true;
	if (!pod->ops)
		pod->live = live;
}

void pods_list_end(struct pods *pods)
{
	HASH_FOR_EACH (struct pod, pod, pods->by_id) {
		if (pod->list == pods->list || pod->ops)
			continue;
		pod->known = pod->live = false;
		pods_drop(pods, pod);
	}
	pods->listed = true;
}

/* --- operations --------------------------------------------------------------------------- */

void pods_park(struct pods *pods, struct pod *pod, bool is_parked)
{
	struct pod **from = is_parked ? &pods->busy : &pods->parked, **to = is_parked ? &pods->parked : &pods->busy;

	if (pod->is_parked == is_parked)
		return;
	DL_DELETE(*from, pod);
	DL_APPEND(*to, pod);
	pod->is_parked = is_parked;
}

struct pod_op *pods_op_add(
	struct pods *pods, struct pod *pod, enum pod_op_kind kind, struct err *err)
{
	struct pod_op *op;

	if (pods->n_ops >= PODS_MAX) {
		(void)err_set(err, ERR_BUSY, "%d operations are under way already", PODS_MAX);
		return NULL;
	}
	op = NEW(struct pod_op, .pod = pod, .kind = kind);
	pod->asked = false;
	op->begun = pod->begun = ++pods->begun;
	if (kind == POD_OP_RUN)
		pod->started = op->begun;
	if (!pod->ops)
		DL_APPEND(pods->busy, pod);
	else
		pods_park(pods, pod, false);
	DL_APPEND(pod->ops, op);
	pods->n_ops++;
	return op;
}

struct pod_op *pods_op_done(struct pods *pods, struct pod_op *op)
{
	struct pod *pod = op->pod;

	assert(op == pod->ops && !op->call);
	DL_DELETE(pod->ops, op);
	strlist_fini(&op->claims);
	free(op);
	pods->n_ops--;
	if (pod->ops)
		return pod->ops;
	DL_DELETE(pods->busy, pod);
	pods_drop(pods, pod);
	return NULL;
}
