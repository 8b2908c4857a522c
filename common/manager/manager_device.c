/* SPDX-License-Identifier: Apache-2.0 */
/* What each operation of a manager begins with, and the search for leftovers. */
#include <errno.h>
#include <sys/epoll.h>

#include "common/base/log.h"
#include "common/manager/inventory/device_list.h"
#include "common/manager/manager.h"

int manager_state_open(
	const struct manager_ops *ops, const struct device *device, void *ret, struct err *err)
{
	json_auto_t *tree = NULL;

	/* the slower way names the field with "state" in front */
	if (!device->state || rec_from_packed(ops->state, device->state, ret, err) < 0) {
		tree = packed_open(device->state);
		return rec_decode(ops->state, tree, REC_LENIENT, "state", NULL, ret, err);
	}
	if (ops->check_state(ret, device->name, err) == 0)
		return 0;
	rec_fini(ops->state, ret);
	return -1;
}

int manager_device_open(const struct manager_ops *ops, struct manager_host *host,
	const struct device_alloc *a, struct manager_device *ret, struct err *err)
{
	*ret = (struct manager_device){
		.ops = ops,
		.host = host,
		.alloc = a,
		.name = a->device->name,
		.state = xcalloc(1, ops->state->size),
		.is_prepared = host->prepared && prepared_has(host->prepared, a),
		.pod_socket = -1,
	};
	link_mark_format(a, ret->mark);
	return manager_state_open(ops, a->device, ret->state, err);
}

void manager_device_close(struct manager_device *d)
{
	if (d->state)
		rec_fini(d->ops->state, d->state);
	free(take_ptr(d->state));
	free(take_ptr(d->note));
}

int manager_device_run(const struct manager_ops *ops, void *ctx, struct manager_host *host,
	const struct device_alloc *a, manager_device_op *op, struct device *ret,
	struct err *err)
{
	cleanup_manager_device struct manager_device d = {};

	if (manager_device_open(ops, host, a, &d, err) < 0)
		return -1;
	return op(ctx, &d, ret, err);
}

int manager_watch(struct manager_host *host, int fd, struct err *err)
{
	if (fd < 0)
		return -1;
	if (host->wake_fd < 0)
		host->wake_fd = epoll_create1(EPOLL_CLOEXEC);
	if (host->wake_fd < 0 || epoll_ctl(host->wake_fd, EPOLL_CTL_ADD, fd, &(struct epoll_event){.events = EPOLLIN}) < 0)
		return err_errno(err, errno, "watching for reports of the kernel");
	return 0;
}

void manager_note(struct manager_host *host, struct device_list *inventory,
	enum log_level level, const char *text)
{
	if (!strlist_has(&host->noted, text))
		log_record(level, NO_FIELDS, "%s", text);
	strlist_add(&inventory->notes, text);
}

void manager_lack(struct manager_host *host, struct device_list *inventory,
	enum log_level level, struct lack_key key, const char *text)
{
	manager_note(host, inventory, level, text);
	(void)lacks_add(&inventory->lacks, key.code, key.entry, key.subject, "%s", text);
}

void manager_leave_alone(const struct manager_device *d, const struct link_info *link)
{
	LOG(WARN, FIELDS(F("device", d->name), F("claim", d->alloc->claim_uid)),
		"left alone: link '%s' is not the claim's, its kind is '%s' and its alias is \"%s\"",
		link->name, link->kind, link->alias);
}

/* Takes the device. A leftover is freed by its state; a name that statd does not take is in no one's way. */
static void add_leftover(
	struct device_audit_result *to, const struct link_mark *mark, struct device *device)
{
	struct err err = ERR_INIT;

	if (device_check(device, &err) < 0) {
		free(take_ptr(device->if_name));
		free(take_ptr(device->kernel_if_name));
	}
	if (device_check(device, &err) < 0) {
		LOG(ERROR, FIELDS(F("device", device->name), F("err", err.message)),
			"a leftover cannot be reported");
		rec_fini(&rec_device, device);
		free(device);
		return;
	}
	LIST_ADD(&to->leftovers, (struct device_alloc){
		.device = device,
		.claim_uid = xstrdup(mark->claim_uid),
		.share_id = *mark->share_id ? xstrdup(mark->share_id) : NULL,
	});
}

int manager_find_leftovers(const struct manager_ops *ops, void *ctx, struct manager_host *host,
	const struct strlist *claim_uids, struct device_audit_result *ret, struct err *err)
{
	cleanup_link_list struct link_list found = {};

	if (ops->tidy && ops->tidy(ctx, err) < 0)
		return -1;
	if (!ops->leftover)
		return 0;
	if (link_find_leftovers(&host->nl, claim_uids, &found, err) < 0)
		return -1;
	for (size_t i = 0; i < found.n; i++) {
		struct device *device = xcalloc(1, sizeof(*device));
		struct link_mark mark;

		if (link_mark_parse(found.v[i].alias, &mark) &&
			ops->leftover(ctx, &found.v[i], mark.device, device))
			add_leftover(ret, &mark, device);
		else
			free(device);
	}
	return 0;
}
