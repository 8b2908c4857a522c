/* SPDX-License-Identifier: Apache-2.0 */
#include "draplugind/writer.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "common/container/variables.h"
#include "common/record/check.h"
#include "common/record/mp.h"
#include "common/wire/api.h"

char *files_socket_path(const char *kubelet_dir, const char *driver, enum files_socket which)
{
	return which == FILES_REGISTRY
		       ? xasprintf("%s/" REGISTRY_DIR "/%s-reg.sock", kubelet_dir, driver)
		       : xasprintf("%s/" PLUGINS_DIR "/%s/dra.sock", kubelet_dir, driver);
}

/* A record at the beginning of *bytes, which it is taken from. */
[[nodiscard]] static int take_record(
	const struct rec_desc *desc, struct buf *bytes, void *rec, struct err *err)
{
	cleanup_mp_doc struct mp_doc doc = {};
	const ssize_t len = mp_read(&doc, bytes->data, bytes->len, WRITER_MAX_REQUEST, err);

	if (len < 0 || rec_unpack(desc, &doc.root, rec, err) < 0)
		return -1;
	bytes->data += len;
	bytes->len -= (size_t)len;
	return 0;
}

[[nodiscard]] static int set_driver(struct writer *w, const struct buf *bytes, struct err *err)
{
	cleanup_free char *driver = xmemdup0(bytes->data, bytes->len);
	struct err trouble;

	if (check_driver_name(driver, err) < 0)
		return -1;
	if (w->cdi.driver)
		return str_equal(w->cdi.driver, driver)
			       ? 0
			       : err_set(err, ERR_CONFLICT, "the driver is %s", w->cdi.driver);
	for (int i = 0; i < FILES_SOCKETS; i++)
		w->sockets[i].path =
			files_socket_path(w->kubelet_dir, driver, (enum files_socket)i);
	w->metadata.dir = xasprintf("%s/%s", w->plugins_dir, driver);
	w->metadata.driver = w->cdi.driver = take_ptr(driver);
	if (cdi_clean(&w->cdi, &trouble) < 0)
		LOG(WARN, FIELDS(F("err", trouble.message)),
			"temporary files of an earlier run may be left");
	return 0;
}

/* A container has only the directory of the driver whose name is in its manifest. */
[[nodiscard]] static int make_dirs(const struct writer *w, struct err *err)
{
	if (bind_make_dirs(w->kubelet_dir, w->cdi.driver, err) == 0)
		return 0;
	if (err->sys == EROFS)
		(void)err_wrap(err, "%s is not mounted: give the DaemonSet the driverName of the configuration", w->metadata.dir);
	return -1;
}

[[nodiscard]] static int use_socket(struct writer *w, enum writer_request what, const struct buf *bytes,
	int *ret_fd, struct err *err)
{
	const unsigned which = bytes->len == 1 ? (unsigned char)*bytes->data : FILES_SOCKETS;

	if (which >= FILES_SOCKETS)
		return err_set(err, ERR_INVALID, "there is no such socket");
	if (what == UNLINK) {
		bound_socket_remove(&w->sockets[which]);
		return 0;
	}
	if (what == LOOK)
		return bound_socket_is_there(&w->sockets[which])
			       ? 0
			       : err_set(err, ERR_NOT_FOUND, "%s was deleted", w->sockets[which].path);
	if (make_dirs(w, err) < 0)
		return -1;
	*ret_fd = bound_socket_make(&w->sockets[which], err);
	return *ret_fd < 0 ? -1 : 0;
}

/* --- drafts ------------------------------------------------------------------------------- */

static void draft_fini(struct draft *draft)
{
	rec_fini(&rec_claim_ref, &draft->claim);
	*draft = (struct draft){};
}

static void draft_cancel(struct writer *w)
{
	if (!w->draft.claim.uid)
		return;
	cdi_draft_cancel(&w->draft.cdi);
	metadata_draft_cancel(&w->metadata, &w->draft.metadata, &w->draft.claim);
	draft_fini(&w->draft);
}

/* What fails here is done, and fails, when the files are written. */
static void draft_begin(struct writer *w, const struct claim_ref *claim)
{
	struct draft *draft = &w->draft;
	struct err ignored;

	if (draft->claim.uid || metadata_draft_begin(&w->metadata, claim, &draft->metadata, &ignored) != 0)
		return;
	if (cdi_draft_begin(&w->cdi, claim->uid, &draft->cdi, &ignored) < 0)
		metadata_draft_cancel(&w->metadata, &draft->metadata, claim);
	else
		rec_copy(&rec_claim_ref, &draft->claim, claim);
}

static bool draft_is_of(const struct draft *draft, const struct claim_ref *claim)
{
	return draft->claim.uid && rec_equal(&rec_claim_ref, &draft->claim, claim);
}

/* Before any request but EXPECT: only write_first() uses a draft, and another claim of the same name has the same directory. */
static void draft_make_way(struct writer *w, enum writer_request what, const struct claim_ref *claim)
{
	const struct claim_ref *drafted = &w->draft.claim;

	if (drafted->uid && strcmp(drafted->name, claim->name) == 0 &&
		strcmp(drafted->namespace, claim->namespace) == 0 &&
		!(what == WRITE_FIRST && draft_is_of(&w->draft, claim)))
		draft_cancel(w);
}

/* --- files of a claim --------------------------------------------------------------------- */

[[nodiscard]] static int add_access(const struct writer *w, const struct device_access *access, struct cdi_content *to, struct err *err)
{
	cleanup_close int sys_fd = -1;
	cleanup_free char *variable = NULL;
	struct device_files files;

	if (access->is_lost.v)
		return err_set(err, ERR_CONFLICT, "function %s is lost", access->pci_addr ? access->pci_addr : "");
	if ((access->vfio.set || access->rdma) && (sys_fd = open(w->sysfs_root, O_PATH | O_DIRECTORY | O_CLOEXEC)) < 0)
		return err_errno(err, errno, "--sysfs-root %s", w->sysfs_root);
	if (device_files_find(sys_fd, access, &files, err) < 0)
		return -1;
	LIST_ADD(&to->files, files);
	to->memlock = MAX(to->memlock, access->memlock.v);
	if (access->resource_name) {
		variable = variable_of_device(access, &files);
		strlist_add(&to->variables, variable);
	}
	return 0;
}

/* The link that a container must have, or NULL. Before the attach, a link of its name would be another program's. */
static const char *gate_of(const struct prepared_device *device)
{
	if (device->awaits_attach.v)
		return CDI_NO_LINK;
	return device->multus ? NULL : device->if_name;
}

/* Call cdi_content_fini() for *ret, also after a failure. */
[[nodiscard]] static int find_content(const struct writer *w, const struct claim_ref *claim,
	const struct claim_prepare_result *prepared, const char *request, struct cdi_content *ret, struct err *err)
{
	cleanup_strlist struct strlist of_resources = {};

	*ret = (struct cdi_content){
		.host_path = metadata_host_path(&w->metadata, claim, prepared, request),
		.container_path = metadata_container_path(&w->metadata, claim, prepared->pod_claim_name, request),
	};
	LIST_FOR_EACH (const struct prepared_device, device, &prepared->devices) {
		cleanup_free char *of = metadata_request(device->request);

		if (strcmp(of, request) != 0)
			continue;
		if (device->multus && device->multus->contract.v == MULTUS_CDI)
			strlist_add(&ret->device_ids, device->multus->device_id);
		if (!w->omits_gates && gate_of(device))
			strlist_add_once(&ret->links, gate_of(device));
		if (device->access && add_access(w, device->access, ret, err) < 0)
			return err_wrap(err, "files of device %s", device->device);
	}
	variables_of_resources(&ret->variables, &of_resources);
	strlist_add_all(&ret->variables, &of_resources);
	return 0;
}

/* The kernel gives the numbers in an earlier specification to the next device. Without one the runtime starts no container. */
static void withdraw(const struct writer *w, const struct claim_ref *claim)
{
	struct err err;

	if (cdi_remove(&w->cdi, claim->uid, &(struct strlist){}, &err) < 0)
		LOG(ERROR, FIELDS(F("claim", claim->uid), F("err", err.message)),
			"its CDI specification may name the files of another device");
}

[[nodiscard]] static int write_request(struct writer *w, const struct claim_ref *claim,
	const struct claim_prepare_result *prepared, const char *request, struct err *err)
{
	__attribute__((cleanup(cdi_content_fini))) struct cdi_content content = {};
	struct draft *draft = &w->draft;
	int r;

	if (find_content(w, claim, prepared, request, &content, err) < 0) {
		if (draft_is_of(draft, claim))
			draft_cancel(w);
		withdraw(w, claim);
		return -1;
	}
	if (!draft_is_of(draft, claim)) {
		r = metadata_write(&w->metadata, claim, prepared, request, err);
		return r < 0 ? r : cdi_write(&w->cdi, claim->uid, request, &content, err);
	}
	r = metadata_draft_commit(&w->metadata, &draft->metadata, claim, prepared, request, err);
	if (r == 0)
		r = cdi_draft_commit(&w->cdi, &draft->cdi, claim->uid, request, &content, err);
	else
		cdi_draft_cancel(&draft->cdi);
	draft_fini(draft);
	return r;
}

[[nodiscard]] static int write_devinfo(
	struct writer *w, const struct claim_ref *claim, const struct claim_prepare_result *prepared, struct err *err)
{
	for (size_t i = 0; i < prepared->devices.n; i++)
		if (prepared->devices.v[i].multus && devinfo_write(w->devinfo_dir, claim->name, &prepared->devices.v[i], err) < 0)
			return -1;
	return 0;
}

/* The specification last: it never names a file that is not there. */
[[nodiscard]] static int write_files(struct writer *w, const struct claim_ref *claim,
	const struct claim_prepare_result *prepared, struct err *err)
{
	cleanup_strlist struct strlist written = {};
	int r = 0;

	for (size_t i = 0; r == 0 && i < prepared->devices.n; i++) {
		cleanup_free char *request = metadata_request(prepared->devices.v[i].request);

		if (strlist_has(&written, request))
			continue;
		r = write_request(w, claim, prepared, request, err);
		strlist_add(&written, request);
	}
	return r < 0 ? -1 : write_devinfo(w, claim, prepared, err);
}

struct devinfo_list {
	const char *claim_name;
	struct strlist *names;
};

static void add_devinfo(void *ctx, const char *resource_name, const char *device_id)
{
	const struct devinfo_list *list = ctx;

	devinfo_names(resource_name, list->claim_name, device_id, list->names);
}

/* The DeviceInfo files that the claim may have, by its metadata files. */
static void list_devinfo(
	struct writer *w, const struct claim_ref *claim, const struct strlist *requests, struct strlist *ret)
{
	metadata_visit_multus(&w->metadata, claim, requests, add_devinfo, &(struct devinfo_list){claim->name, ret});
}

/* The claim may have had other devices. Those that it still has keep their files. */
[[nodiscard]] static int write_again(struct writer *w, const struct claim_ref *claim,
	const struct claim_prepare_result *prepared, struct err *err)
{
	cleanup_strlist struct strlist requests = {}, stale = {}, kept = {};
	struct err ignored; /* a directory that cannot be read cannot be written either */

	(void)metadata_requests(&w->metadata, claim, &requests, &ignored);
	list_devinfo(w, claim, &requests, &stale);
	for (size_t i = 0; i < prepared->devices.n; i++) {
		const struct multus_device *multus = prepared->devices.v[i].multus;

		if (multus)
			devinfo_names(multus->resource_name, claim->name, multus->device_id, &kept);
	}
	for (size_t i = 0; i < kept.n; i++)
		strlist_remove(&stale, kept.v[i]);
	if (devinfo_remove(w->devinfo_dir, &stale, err) < 0)
		return -1;
	return write_files(w, claim, prepared, err);
}

[[nodiscard]] static int remove_files(struct writer *w, const struct claim_ref *claim, struct err *err)
{
	cleanup_strlist struct strlist requests = {}, devinfo = {};

	if (metadata_requests(&w->metadata, claim, &requests, err) < 0)
		return -1;
	list_devinfo(w, claim, &requests, &devinfo);
	if (devinfo_remove(w->devinfo_dir, &devinfo, err) < 0 || cdi_remove(&w->cdi, claim->uid, &requests, err) < 0)
		return -1;
	return metadata_remove(&w->metadata, claim, &requests, err);
}

[[nodiscard]] static int write_first(struct writer *w, const struct claim_ref *claim,
	const struct claim_prepare_result *prepared, struct err *err)
{
	struct err ignored;

	if (!draft_is_of(&w->draft, claim) && metadata_has(&w->metadata, claim))
		return err_set(err, ERR_CONFLICT, "the claim has files");
	if (prepared->devices.n == 0 && draft_is_of(&w->draft, claim))
		draft_cancel(w);
	if (write_files(w, claim, prepared, err) == 0)
		return 0;
	(void)remove_files(w, claim, &ignored);
	return -1;
}

[[nodiscard]] static int use_claim(
	struct writer *w, enum writer_request what, struct buf *bytes, struct err *err)
{
	struct claim_prepare_result prepared = {};
	struct claim_ref claim = {};
	int r = take_record(&rec_claim_ref, bytes, &claim, err);

	if (r == 0 && what == EXPECT)
		draft_begin(w, &claim);
	else if (r == 0)
		draft_make_way(w, what, &claim);
	if (r == 0 && (what == WRITE || what == WRITE_FIRST))
		r = take_record(&rec_claim_prepare_result, bytes, &prepared, err);
	if (r == 0 && what == REMOVE)
		r = remove_files(w, &claim, err);
	else if (r == 0 && what == WRITE)
		r = write_again(w, &claim, &prepared, err);
	else if (r == 0 && what == WRITE_FIRST)
		r = write_first(w, &claim, &prepared, err);
	rec_fini(&rec_claim_prepare_result, &prepared);
	rec_fini(&rec_claim_ref, &claim);
	return r;
}

bool writer_answers(const char *request)
{
	return *request != EXPECT;
}

void writer_end(struct writer *w)
{
	draft_cancel(w);
}

int writer_carry_out(
	struct writer *w, char *request, size_t len, int *ret_fd, struct err *err)
{
	const enum writer_request what = (enum writer_request)request[0];
	struct buf *bytes = &(struct buf){.data = request + 1, .len = len - 1};

	if (what != SET_DRIVER && !w->cdi.driver)
		return err_set(err, ERR_CONFLICT, "the driver has no name yet");
	switch (what) {
	case SET_DRIVER: return set_driver(w, bytes, err);
	case LISTEN:
	case UNLINK:
	case LOOK: return use_socket(w, what, bytes, ret_fd, err);
	case WRITE:
	case WRITE_FIRST:
	case REMOVE:
	case EXPECT:
	case CANCEL: return use_claim(w, what, bytes, err);
	}
	return err_set(err, ERR_INVALID, "there is no such request for files");
}
