/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The flows. Each is a state machine that a call starts and that replies to it. A flow holds
 * the locks that it needs ("claim" by UID, then "pod" by UID) from its first step to its last.
 *
 * Rows of a claim are inserted, deleted and transferred to another pod under the locks of the
 * claim and of all pods concerned. The sandbox of a pod's devices changes under the pod's lock.
 * A row exists before its device is touched and until the device is free, so two claims can
 * never hold the same device.
 *
 * The claim's record (record.h) has the content of its rows. It is written before and after
 * each change in the kernel; if the write before the change fails, the flow fails.
 */

#include "common/wire/rpc.h"
#include "statd/node.h"

struct prepare_tries {
	uint64_t since_ms; /* now_ms() of the first */
	unsigned n;
};
/* NodePrepareResources of one claim. tries: the earlier ones of this call, or NULL. */
void prepare_start(struct statd *s, struct rpc_call *call, const struct claim_ref *ref,
	const struct prepare_tries *tries);
/* NodeUnprepareResources of one claim. */
void unprepare_start(struct statd *s, struct rpc_call *call, const struct claim_ref *ref);

/* prepare_wait.c: prepares that wait for another try. */
/* Takes ownership of the call and returns true if the cause may pass soon, as err says, and there is
 * time left of --prepare-wait. */
bool prepare_wait(struct statd *s, struct rpc_call *call, const struct claim_ref *ref,
	const struct prepare_tries *tries, const struct err *err);
/* Fails if nobody would move the plan's devices into the pod. */
int prepare_check_hook(const struct statd *s, const struct rpc_call *call, const struct plan *plan,
	struct err *err);
/* Something has changed that a prepare may wait for. */
void prepares_retry(struct statd *s);
/* Ends the wait of a claim's prepare. The caller has the claim's lock. */
void prepare_cancel(struct statd *s, const char *claim_uid);
void prepares_close(struct statd *s);

/* Attaches the pod's devices when a sandbox starts. Takes ownership of *netns_fd. */
void attach_start(
	struct statd *s, struct rpc_call *call, const struct pod_attach *pod, int *netns_fd);
/* Detaches them when the sandbox ends. If call is NULL, failures are only logged. */
void detach_start(struct statd *s, struct rpc_call *call, const struct pod_detach *pod);
/* Compares the sandboxes of the runtime with the rows: detaches devices from sandboxes that
 * ended, and returns the sandboxes that lack devices. */
void sync_pods(struct statd *s, const struct pod_sync *pods, struct pod_sync_result *ret);
/* Returns how many devices the pod should have in this sandbox, and how many it has. While a
 * device is being attached or detached the second number is 0. */
void pod_check(const struct statd *s, const struct pod_ref *pod, struct pod_check_result *ret);

/* For other flows: detaches the devices in these rows (keys of the allocations table, all
 * attached to one sandbox), the last first. If a device fails it continues with the next; err
 * then has all failures, and the failed rows keep sandbox and problem. If the sandbox's
 * namespace is unknown, the sandbox must have ended, and the kernel must have returned the
 * devices to the host. The caller holds the pods' locks. Takes ownership of the keys. */
void detach_rows(struct statd *s, const char *sandbox_id, struct strlist *keys,
	void (*done)(void *ctx, const struct err *err), void *ctx);

/* let_go.c, for other flows: detaches the devices in these rows, all of one claim, from their
 * sandboxes, frees them in this order, and deletes the rows. If a device fails it continues
 * with the next; err then has all failures, and the failed rows have the problem. freed, unless
 * NULL, is called when all are free, but before the record is written, so that the record
 * includes its change to the claim's status. The caller holds the locks of the claim and of the
 * pods in the rows. Takes ownership of the keys. */
void let_go(struct statd *s, struct strlist *keys, void (*freed)(void *ctx),
	void (*done)(void *ctx, const struct err *err), void *ctx);

/* monitor.c: devices that claims see without holding them. */
/* Replaces those of the plan's claim by those of the plan. */
void monitors_put(struct statd *s, const struct plan *plan);
/* After a restart: takes the record's. */
void monitors_restore(struct statd *s, struct claim_record *record);
void monitors_drop(struct statd *s, const char *claim_uid);
bool claim_has_monitors(const struct statd *s, const char *claim_uid);

/* tell.c: has draplugind write the claim's files anew, from its rows, of which there must be some. done may be
 * NULL. */
void claim_tell(struct statd *s, const char *claim_uid, void (*done)(void *ctx, const struct err *err), void *ctx);
/* Whether the files of the row's claim lack something of it. */
bool row_files_are_due(const struct statd *s, const struct alloc_row *row);
/* draplugind has connected: has it write the files that are due. */
void claims_tell_missed(struct statd *s);

/* addresses.c, for pools whose addresses come from a plugin. Puts addresses into these rows whose parameters name such a
 * pool; done may be called at once. */
void addresses_take(struct statd *s, const struct strlist *keys, void (*done)(void *ctx, const struct err *err), void *ctx);
/* Has the addresses of devices without a row given back. */
void addresses_keep(struct statd *s);
/* Of the row's device, also after a boot: address.take. The caller's. */
char *row_address_id(const struct alloc_row *row);
/* NULL: its parameters name none that is configured. */
const struct address_pool *row_address_pool(const struct statd *s, const struct alloc_row *row);
/* Adds the routes, too, unless the claim or its pool has some. Fails if the interface cannot have that many addresses. */
int config_add_addresses(struct device_config *config, const struct address_result *result, struct err *err);

/* dhcp.c, for pools with DHCP. Whether the device in this row can have an address from its pool. */
int dhcp_check(const struct statd *s, const struct alloc_row *row, struct err *err);
/* Whether this is the namespace in which a DHCP server is asked, and no sandbox of the runtime. */
bool dhcp_is_visited(const char *sandbox_id);
/* Puts addresses into these rows, whose devices are set up; done may be called at once. */
void dhcp_take(struct statd *s, const struct strlist *keys, void (*done)(void *ctx, const struct err *err), void *ctx);
/* Gives the addresses of these rows back, if possible. err: a device has not returned to the host. done may be called at
 * once. */
void dhcp_release(struct statd *s, const struct strlist *keys, void (*done)(void *ctx, const struct err *err), void *ctx);
/* Has the lease of this row's address renewed, if it has one and its device is in a pod. Without ipam-dhcp it does nothing:
 * call dhcp_keep_all() when that is connected. */
void dhcp_keep(struct statd *s, const char *key);
void dhcp_keep_all(struct statd *s);
void dhcp_lost(struct statd *s, const struct address_lost *lost);

/* release.c: frees the unfinished devices of this claim in the background, and retries until it
 * succeeds. interrupted: report to the user that the preparation was interrupted. */
void release_later(struct statd *s, const char *claim_uid, bool interrupted);
/* Retries at once, because a manager has connected. */
void release_now(struct statd *s);
void release_close(struct statd *s);

/* repeat.c: calls step once with a copy of key, after a pause that grows while steps keep failing, and when the peer that
 * had not answered is connected and idle. The step checks whether it is still needed. */
typedef void repeat_step(struct statd *s, const char *key);
void repeat_later(struct statd *s, enum peer_role peer, repeat_step *step, const char *key);
size_t repeat_count(const struct statd *s);
void repeat_init(struct statd *s);
void repeat_close(struct statd *s);

/* run.c: devices for a command without Kubernetes. Takes ownership of *netns_fd. */
void run_start(struct statd *s, struct rpc_call *call, const struct run_start *request, int *netns_fd);
void run_end(struct statd *s, struct rpc_call *call, const struct run_end *request);
void run_disconnected(struct statd *s, const struct rpc_conn *conn);
/* After a restart: waits for the commands that have devices, and frees those of the others. */
void run_adopt(struct statd *s);
void run_close(struct statd *s);
/* Whether the row belongs to a command, of which no container runtime knows. */
bool run_has(const struct statd *s, const struct alloc_row *row);

/* reclaim.c: called when a manager reports that this device's link has appeared on the host. */
void device_appeared(struct statd *s, enum peer_role manager, const char *device);

/* restore.c: fills the allocations table from the node's records, and from the store for claims
 * without a record. Then statd starts to serve the managers. */
void restore_begin(struct statd *s);
/* Sends a manager that has connected its prepared devices, and updates the rows from its
 * answer. */
void restore_manager(struct statd *s, enum peer_role manager);

/* audit.c: frees the devices that the manager finds in the kernel and that belong to no claim.
 * statd is not ready before this was done once for every manager. */
void audit_manager(struct statd *s, enum peer_role manager);
bool audit_complete(const struct statd *s);
/* Frees the devices that any manager finds in the kernel for this claim, which has no rows.
 * Fails if a manager cannot be called. The caller holds the claim's lock. */
void audit_claim(struct statd *s, const char *claim_uid,
	void (*done)(void *ctx, const struct err *err), void *ctx);

/* --- helpers for the flows ---------------------------------------------------------------- */

/* The row in the form for its manager; everything is borrowed from row. */
struct device_alloc row_alloc(const struct alloc_row *row);
/* Copies the row with this key, for a change and row_put(). Returns false if it does not
 * exist. */
bool row_take(const struct statd *s, const char *key, struct alloc_row *ret);
void row_put(struct statd *s, struct alloc_row *row);
void row_set_problem(struct statd *s, const char *key, const struct err *err); /* NULL: none */
/* The device could not be detached or freed. Ignores what passes by itself. */
void row_set_not_clean(struct statd *s, const char *key, const struct err *err);
const char *row_key(const struct alloc_row *row, struct buf *out);
/* Whether the manager has to do something in the pod for this device, such as moving its link. */
bool device_needs_attach(const struct manager_type *manager, const struct device *device);
bool row_needs_attach(const struct alloc_row *row);
/* The same for any device of the claim. */
bool claim_needs_attach(const struct statd *s, const char *claim_uid);
/* Whether the device is completely attached to this sandbox and can be detached. A row with a
 * problem does not count: its sysctls may be missing, or a detach has failed; attaching it
 * again completes it. Neither does a row whose namespace is unknown, as after a restart:
 * attaching it again provides the namespace. */
bool row_is_attached(const struct statd *s, const struct alloc_row *row, const char *sandbox_id);
bool row_is_in_a_sandbox(const struct alloc_row *row);
/* Finds rows that the plan reuses, but whose devices are in a sandbox of another pod, the first such. */
bool find_in_other_pod(
	const struct statd *s, const struct plan *plan, struct strlist *keys, char **ret_sandbox);
/* Sets the row's device to a copy of what its manager returned. */
void row_set_prepared(struct alloc_row *row, const struct device *device);
/* The devices in these rows are prepared. */
void rows_set_finished(struct statd *s, const struct strlist *keys);
/* Removes the sandbox from the row. */
void row_leave_sandbox(struct alloc_row *row);
/* name may be NULL. */
void row_set_pod(struct alloc_row *row, const char *uid, const char *name);
/* Closes the sandbox's namespace if no row names the sandbox. */
void sandbox_drop_unused(struct statd *s, const char *sandbox_id);
/* Whether the row's pod is unknown, and this pod is a candidate. */
bool row_may_be_of(const struct alloc_row *row, const char *pod_uid);
/* Whether the row belongs to the claim that a container has under this name (struct
 * pod_ref). */
bool row_is_of_claim(const struct alloc_row *row, const char *claim);
/* Whether the pod has a row of the claim. */
bool claim_is_of_pod(const struct statd *s, const char *claim, const char *pod_uid);
/* The index value of rows whose pod is unknown. */
#define POD_UNKNOWN ""
/* Adds err to the failures in all, which has the kind of the first one and all messages. */
void err_join(struct err *all, const struct err *err);

/* Adds the locks of the pod, and of all pods that may have the claim's devices. */
void add_pod_locks(const struct statd *s, const char *claim_uid, struct locks *locks);

/* Writes the claim's record and marks its pods, from its rows and whether its status is due.
 * Deletes the record of a claim that holds nothing. */
int record_save(struct statd *s, const char *claim_uid, struct err *err);
/* The two parts of record_save(). A pod must be marked before its prepare is answered. */
int record_write(struct statd *s, const char *claim_uid, struct err *err);
int record_mark_pods(struct statd *s, const char *claim_uid, struct err *err);
/* Deletes the claim's rows with these keys together with their part of the record. If the
 * record cannot be written the rows stay, unfinished, and are retried (release.c): otherwise
 * another claim could get a device that is still in this record, and a restart would find it in
 * two. Without keys it only writes the record. */
int rows_delete(
	struct statd *s, const char *claim_uid, const struct strlist *keys, struct err *err);
/* For use after the kernel was changed: if writing fails the record is outdated until the same
 * flow is repeated. */
void record_save_or_log(struct statd *s, const char *claim_uid);
/* Queues an update of the claim's status from its rows, to be written after delay_ms, and notes in its record that
 * this is due. */
void status_follow_rows(struct statd *s, const struct claim_ref *claim, unsigned delay_ms);
/* The same when a device of the claim has left its sandbox. */
void status_follow_detach(struct statd *s, const char *claim_uid);
/* Removes the pod's mark if it has no row left. */
void record_check_pod(struct statd *s, const char *pod_uid);
/* Removes the marks of all pods without rows. */
void record_prune_pods(struct statd *s);
