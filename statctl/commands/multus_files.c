/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The objects for `multus` from files, as kubectl writes them. Each file may have any of them: the kind of an object says
 * what it is.
 */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "common/kube/documents/json_mask.h"
#include "common/kube/documents/manifest.h"
#include "common/record/json_member.h"
#include "statctl/commands/multus.h"
#include "statctl/multus/answer.h"
#include "statctl/multus/claims.h"

/* What concerns the command, of each kind. */
JSON_MASK(metadata_mask, {"name", NULL}, {"namespace", NULL}, {"uid", NULL}, {"annotations", NULL});

JSON_MASK(container_mask, {"name", NULL}, {"restartPolicy", NULL});

JSON_MASK(spec_mask, {"nodeName", NULL},
	{"initContainers", &container_mask},
	{"containers", &container_mask},
	{"resourceClaims", NULL},
	{"config", NULL},
	{"driver", NULL},
	{"pool", NULL},
	{"devices", NULL});

JSON_MASK(status_mask, {"resourceClaimStatuses", NULL}, {"extendedResourceClaimStatus", NULL}, {"allocation", NULL});

JSON_MASK(object_mask, {"kind", NULL}, {"metadata", &metadata_mask}, {"spec", &spec_mask}, {"status", &status_mask});

/* --- objects ---------------------------------------------------------------------------------- */

/* NULL: objects of this kind do not concern the command. */
static json_t *list_for(const char *kind, json_t *pods, const struct multus_sources *to)
{
	if (strcmp(kind, "Pod") == 0)
		return pods;
	if (strcmp(kind, "NetworkAttachmentDefinition") == 0)
		return to->definitions;
	if (strcmp(kind, "ResourceClaim") == 0)
		return to->claims;
	return strcmp(kind, "ResourceSlice") == 0 ? to->slices : NULL;
}

[[nodiscard]] static int read_objects(const char *path, json_t *pods, struct multus_sources *to, struct err *err)
{
	cleanup_manifest struct manifest m = {};

	if (manifest_read_input(path, &m, err) < 0 || (m.mistakes.n > 0 && manifest_check(&m, err) < 0))
		return -1;
	for (size_t i = 0; i < m.n_objects; i++) {
		json_t *list = list_for(m.objects[i].kind, pods, to);
		struct doc *doc;

		if (!list)
			continue;
		if (manifest_open(&m, &m.objects[i], &object_mask, NULL, &doc, err) < 0)
			return -1;
		(void)json_array_append(list, doc_root(doc));
		doc_free(doc);
	}
	return 0;
}

[[nodiscard]] static int read_all(const struct strlist *paths, json_t *pods, struct multus_sources *to, struct err *err)
{
	for (size_t i = 0; i < paths->n; i++)
		if (read_objects(paths->v[i], pods, to, err) < 0)
			return -1;
	return 0;
}

/* The only pod, or the one that the operand names. */
[[nodiscard]] static int choose_pod(const struct request *request, const json_t *pods, struct multus_sources *to, struct err *err)
{
	const char *name = request->operands[0], *namespace = request->multus->namespace;
	const json_t *pod = name ? object_find(pods, namespace ? namespace : "default", name) : json_array_get(pods, 0);

	if (!pod && name)
		return err_set(err, ERR_NOT_FOUND, "%s: has no pod %.253s in namespace %.63s", request->pod, name,
			namespace ? namespace : "default");
	if (!pod)
		return err_set(err, ERR_NOT_FOUND, "%s: has no pod", request->pod);
	if (!name && json_array_size(pods) > 1)
		return err_set(err, ERR_INVALID, "%s: has %zu pods; name one of them: statctl multus --pod %s NAME", request->pod,
			json_array_size(pods), request->pod);
	to->pod = json_incref((json_t *)(uintptr_t)pod);
	return 0;
}

/* --- the kubelet ------------------------------------------------------------------------------ */

[[nodiscard]] static int read_whole(const char *path, size_t max_bytes, struct buf *ret, struct err *err)
{
	cleanup_close int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t n = 1;

	if (fd < 0)
		return err_errno(err, errno, "%s", path);
	while (n > 0 && ret->len <= max_bytes) {
		buf_reserve(ret, 1u << 16);
		n = read(fd, ret->data + ret->len, ret->cap - ret->len - 1);
		if (n < 0)
			return err_errno(err, errno, "%s", path);
		ret->len += (size_t)n;
	}
	return 0;
}

int multus_read_checkpoint(const char *path, struct multus_sources *ret, struct err *err)
{
	const char *uid = text_at(json_object_get(ret->pod, "metadata"), "uid");
	cleanup_buf struct buf text = BUF_INIT;
	int outcome;

	if (!*uid)
		return err_set(err, ERR_INVALID, "the pod has no metadata.uid, by which the checkpoint names pods");
	if (read_whole(path, CHECKPOINT_MAX_BYTES, &text, err) < 0)
		return -1;
	outcome = grants_of_checkpoint(text.data, text.len, uid, ret->release, &ret->kubelet, err);
	if (outcome < 0)
		return err_wrap(err, "%s", path);
	if (outcome > 0)
		(void)findings_add(&ret->findings, FINDING_NOTE, path, NULL,
			"has no device for this pod: it may have none, or run on another node");
	if (grants_order(&ret->kubelet, ret->pod, ret->release))
		(void)findings_add(&ret->findings, FINDING_NOTE, path, "let Multus see the socket of the pod-resources API",
			"has the containers in another order than the pod: a Multus that reads this file instead of asking the kubelet may exchange their devices");
	return 0;
}

[[nodiscard]] static int read_answer(const char *path, struct multus_sources *ret, struct err *err)
{
	cleanup_buf struct buf bytes = BUF_INIT;
	struct stat st;

	if (stat(path, &st) == 0 && S_ISSOCK(st.st_mode))
		return multus_drop_privileges(err) < 0 ? -1 : multus_ask_kubelet(path, ret, err);
	if (read_whole(path, ANSWER_MAX_BYTES + 5, &bytes, err) < 0)
		return -1;
	return multus_use_answer(bytes.data, bytes.len, ret, err) < 0 ? err_wrap(err, "%s", path) : 0;
}

int multus_read_kubelet(const struct multus_options *o, struct multus_sources *ret, struct err *err)
{
	if (o->pod_resources)
		return read_answer(o->pod_resources, ret, err);
	if (o->checkpoint)
		return multus_read_checkpoint(o->checkpoint, ret, err);
	ret->has_no_kubelet = true;
	return 0;
}

int multus_read_files(const struct request *request, struct multus_sources *ret, struct err *err)
{
	const struct multus_options *o = request->multus;
	json_auto_t *pods = json_array();

	if (read_objects(request->pod, pods, ret, err) < 0 || read_all(&o->definitions, pods, ret, err) < 0 ||
		read_all(&o->claims, pods, ret, err) < 0 || read_all(&o->slices, pods, ret, err) < 0 ||
		choose_pod(request, pods, ret, err) < 0)
		return -1;
	return multus_read_kubelet(o, ret, err);
}
