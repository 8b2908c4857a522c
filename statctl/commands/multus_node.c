/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The objects for `multus` from the cluster: the pod, then what it names, then the ResourceSlices of its node. The kubelet
 * is that of this machine, unless --pod-resources or --checkpoint names another source.
 */
#include <errno.h>
#include <sys/stat.h>

#include "common/kube/kube.h"
#include "common/record/json_member.h"
#include "statctl/commands/multus.h"
#include "statctl/multus/assign.h"
#include "statctl/multus/claims.h"
#include "statd/claims/podclaims.h"

#define SLICES "resource.k8s.io/v1"

struct cluster {
	struct statctl *s;
	struct kube *kube;
	json_t *answer; /* an object, or a list of them */
	struct err *err;
	int outcome;
	bool came;
};

/* --- calls ------------------------------------------------------------------------------------ */

static int finish(struct cluster *c, json_t **ret)
{
	while (!c->came)
		(void)uv_run(&c->s->loop, UV_RUN_ONCE);
	*ret = take_ptr(c->answer);
	return c->outcome;
}

static void on_done(void *ctx, const struct kube_error *error, const char *resource_version UNUSED)
{
	struct cluster *c = ctx;

	c->came = true;
	if (error)
		*c->err = error->err;
	c->outcome = error ? -1 : 0;
}

static void on_answer(void *ctx, const struct kube_error *error, const json_t *object)
{
	struct cluster *c = ctx;

	if (!error)
		c->answer = json_shared(object);
	on_done(c, error, NULL);
}

[[nodiscard]] static int get(struct cluster *c, const char *group, const char *resource, const char *namespace, const char *name,
	json_t **ret, struct err *err)
{
	cleanup_free char *path = kube_path(group, namespace, resource, name, NULL);

	c->came = false;
	c->err = err;
	(void)kube_get(c->kube, path, on_answer, c);
	return finish(c, ret);
}

/* The same for an object that may be missing: then Multus fails, and the result says so. */
[[nodiscard]] static int get_into(struct cluster *c, const char *group, const char *resource, const char *namespace, const char *name,
	json_t *list, struct err *err)
{
	json_t *object;

	if (get(c, group, resource, namespace, name, &object, err) == 0)
		return json_array_append_new(list, object);
	return err->kind == ERR_NOT_FOUND ? 0 : -1;
}

static void on_slice(void *ctx, const json_t *slice)
{
	struct cluster *c = ctx;

	(void)json_array_append(c->answer, (json_t *)(uintptr_t)slice);
}

[[nodiscard]] static int list_slices(struct cluster *c, const char *node, json_t **ret, struct err *err)
{
	cleanup_free char *path = kube_path(SLICES, NULL, "resourceslices", NULL, NULL);
	cleanup_free char *selector = xasprintf("spec.nodeName=%s", node);
	cleanup_buf struct buf query = BUF_INIT;

	kube_query(&query, "fieldSelector", selector);
	c->came = false;
	c->err = err;
	c->answer = json_array();
	(void)kube_list_start(c->kube, path, query.data, 50, on_slice, on_done, c);
	return finish(c, ret);
}

/* --- objects ---------------------------------------------------------------------------------- */

/* A first assignment, without any definition, says which ones are needed. */
[[nodiscard]] static int get_definitions(struct cluster *c, struct multus_sources *to, struct err *err)
{
	const struct assign_input in = {.pod = to->pod, .kubelet = &to->kubelet, .release = to->release};
	struct assignment a;
	int outcome = 0;

	assign(&in, &a);
	for (size_t i = 0; i < a.n && outcome == 0; i++) {
		const struct selection *network = a.v[i].network;

		if (!object_find(to->definitions, network->namespace, network->name))
			outcome = get_into(c, "k8s.cni.cncf.io/v1", "network-attachment-definitions", network->namespace,
				network->name, to->definitions, err);
	}
	assignment_fini(&a);
	return outcome;
}

[[nodiscard]] static int get_claims(struct cluster *c, const char *namespace, struct multus_sources *to, struct err *err)
{
	const char *node = text_at(json_object_get(to->pod, "spec"), "nodeName");
	cleanup_strlist struct strlist names = {};
	int outcome = podclaims_names(to->pod, &names, err);

	for (size_t i = 0; i < names.n && outcome == 0; i++)
		outcome = get_into(c, SLICES, "resourceclaims", namespace, names.v[i], to->claims, err);
	if (outcome == 0 && names.n > 0) {
		json_decref(to->slices);
		outcome = list_slices(c, node, &to->slices, err);
	}
	return outcome;
}

[[nodiscard]] static int get_objects(struct cluster *c, const char *namespace, const char *name, struct multus_sources *to,
	struct err *err)
{
	if (get(c, "v1", "pods", namespace, name, &to->pod, err) < 0)
		return err->kind == ERR_NOT_FOUND ? err_set(err, ERR_NOT_FOUND, "there is no pod %.253s in namespace %.63s", name,
							    namespace)
						  : -1;
	if (!*text_at(json_object_get(to->pod, "spec"), "nodeName"))
		return err_set(err, ERR_BUSY, "pod %.253s is not scheduled yet, so it has no devices", name);
	if (get_definitions(c, to, err) < 0)
		return -1;
	return get_claims(c, namespace, to, err);
}

/* --- the kubelet ------------------------------------------------------------------------------ */

[[nodiscard]] static int ask_kubelet(const struct multus_options *o, struct multus_sources *to, struct err *err)
{
	cleanup_free char *socket = xasprintf("%s/pod-resources/kubelet.sock", o->kubelet_dir);
	cleanup_free char *checkpoint = xasprintf("%s/device-plugins/kubelet_internal_checkpoint", o->kubelet_dir);
	struct stat st;

	if (o->pod_resources || o->checkpoint)
		return multus_read_kubelet(o, to, err);
	if (stat(socket, &st) == 0)
		return multus_ask_kubelet(socket, to, err);
	if (errno != ENOENT)
		return err_errno(err, errno, "%s", socket);
	if (multus_read_checkpoint(checkpoint, to, err) == 0)
		return 0;
	if (err->kind == ERR_NOT_FOUND)
		return err_set(err, ERR_NOT_FOUND,
			"there is no kubelet here, neither %s nor its checkpoint: run this on the pod's node, %s", socket,
			text_at(json_object_get(to->pod, "spec"), "nodeName"));
	return -1;
}

/* --- all of it -------------------------------------------------------------------------------- */

/* As kubectl looks for it; in a container of the cluster its service account. */
[[nodiscard]] static int find_server(const struct multus_options *o, struct kube_access *ret, struct err *err)
{
	const char *of_environment = getenv("KUBECONFIG"), *home = getenv("HOME");
	cleanup_free char *of_home = xasprintf("%s/.kube/config", home ? home : "");

	if (o->kubeconfig)
		return kube_access_file(o->kubeconfig, NULL, ret, err);
	if (of_environment && *of_environment)
		return kube_access_merged(of_environment, ret, err);
	if (kube_access_in_cluster(NULL, ret, err) == 0)
		return 0;
	if (err->kind != ERR_NOT_FOUND)
		return -1;
	return kube_access_file(of_home, NULL, ret, err);
}

int multus_read_node(struct statctl *s, const struct request *request, struct multus_sources *ret, struct err *err)
{
	const char *namespace = request->multus->namespace;
	struct cluster c = {.s = s};
	struct kube_access access;
	int outcome;

	if (find_server(request->multus, &access, err) < 0)
		return err_wrap(err, "API server");
	outcome = kube_global_init(err) < 0 || multus_drop_privileges(err) < 0 ? -1 : 0;
	c.kube = outcome == 0 ? kube_new(&s->loop, &access, err) : NULL;
	outcome = c.kube ? get_objects(&c, namespace ? namespace : "default", request->operands[0], ret, err) : -1;
	kube_free(c.kube);
	kube_access_fini(&access);
	return outcome == 0 ? ask_kubelet(request->multus, ret, err) : -1;
}
