/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The child is forked before its parent drops its privileges. It drops all except that it is
 * root, who owns the files in sysfs. It carries out one request at a time: an address and a
 * number. A driver may hang in the write, so the parent waits for a limited time; a later call
 * reads the answer. If that answer is a failure, the call that reads it returns the failure and
 * does not retry at once, because other calls are waiting.
 *
 * The parent decides what is written. The child checks only that a function to be reset is a
 * virtual one, so that no other device can lose its driver. When nothing is left to write the
 * parent closes the socket and the child exits.
 */
#include "dmgr-sriov/provision.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/child.h"
#include "common/base/log.h"
#include "dmgr-sriov/pci_pf.h"
#include "dmgr-sriov/sandbox.h"

struct request {
	char addr[PCI_ADDR_SIZE];
	unsigned count; /* of virtual functions to make; 0: it is one, and is reset */
};

struct provisioner {
	int fd;                 /* -1: the child has ended or was stopped */
	struct request pending; /* addr is "" when nothing is */
	struct request late;    /* failed, the last that no call waited for; addr may be "" */
	int late_sys;           /* why */
	bool is_news;           /* this call has read it */
	struct strlist logged;  /* texts; each is logged once */
};

/* --- the child ---------------------------------------------------------------------------- */

/* Returns an errno. */
static int write_file(int sys_fd, const char *path, const char *text)
{
	cleanup_close int fd = openat(sys_fd, path, O_WRONLY | O_CLOEXEC | O_NOFOLLOW);

	return fd < 0 || write(fd, text, strlen(text)) < 0 ? errno : 0;
}

static int write_count(int sys_fd, const struct request *r)
{
	cleanup_free char *path = xasprintf("bus/pci/devices/%s/sriov_numvfs", r->addr);
	char digits[16];

	(void)snprintf(digits, sizeof(digits), "%u", r->count);
	return write_file(sys_fd, path, digits);
}

/* One without a driver is one whose reset was cut off. */
static int bind_anew(int sys_fd, const char *addr)
{
	cleanup_free char *physfn = xasprintf("bus/pci/devices/%s/physfn", addr);
	cleanup_free char *unbind = xasprintf("bus/pci/devices/%s/driver/unbind", addr);
	cleanup_close int is_vf = openat(sys_fd, physfn, O_PATH | O_CLOEXEC);
	int sys;

	if (is_vf < 0)
		return errno;
	sys = write_file(sys_fd, unbind, addr);
	return sys == 0 || sys == ENOENT ? write_file(sys_fd, "bus/pci/drivers_probe", addr)
					 : sys;
}

static int serve_one(int sys_fd, const struct request *r)
{
	if (!pci_addr_ok(r->addr))
		return EINVAL;
	return r->count ? write_count(sys_fd, r) : bind_anew(sys_fd, r->addr);
}

static int serve(int fd, int sys_fd)
{
	struct request r;
	ssize_t n;
	int sys;

	for (;;) {
		do
			n = recv(fd, &r, sizeof(r), 0);
		while (n < 0 && errno == EINTR);
		if (n != sizeof(r))
			return 0;
		r.addr[sizeof(r.addr) - 1] = '\0';
		sys = serve_one(sys_fd, &r);
		if (send(fd, &sys, sizeof(sys), MSG_NOSIGNAL) != sizeof(sys))
			return 0;
	}
}

static int run_child(int fd, void *ctx)
{
	const struct privileges *p = &sriov_provision_privileges;
	const int *sys_fd = ctx;
	struct err err = ERR_INIT;

	if (privileges_drop(p, NULL, &err) < 0 ||
		privileges_confine(p, PLACES({.name = "sysfs-root", .dir_fd = *sys_fd}), &err) < 0) {
		LOG(ERROR, FIELDS(F("err", err.message)), "cannot create virtual functions");
		return 1;
	}
	return serve(fd, *sys_fd);
}

struct provisioner *provisioner_start(int sys_fd, struct err *err)
{
	const int fd = child_start(run_child, &sys_fd, err);
	struct provisioner *p;

	if (fd < 0)
		return NULL;
	p = xcalloc(1, sizeof(*p));
	p->fd = fd;
	return p;
}

void provisioner_end(struct provisioner *p)
{
	if (!p)
		return;
	close_fd(&p->fd);
	strlist_fini(&p->logged);
	free(p);
}

bool provisioner_has_ended(const struct provisioner *p)
{
	return p->fd < 0;
}

/* --- asking it ---------------------------------------------------------------------------- */

/* Returns 0 with the child's errno, 1 if there is no answer yet, -1 if there is no child. */
static int read_answer(struct provisioner *p, unsigned wait_ms, int *ret)
{
	struct pollfd poll_fd = {.fd = p->fd, .events = POLLIN};
	ssize_t n;
	int rc;

	do
		rc = poll(&poll_fd, 1, (int)wait_ms);
	while (rc < 0 && errno == EINTR);
	if (rc <= 0)
		return 1;
	n = recv(p->fd, ret, sizeof(*ret), MSG_DONTWAIT);
	p->pending = (struct request){0};
	if (n == sizeof(*ret))
		return 0;
	close_fd(&p->fd);
	return -1;
}

static int no_child(struct err *err)
{
	return err_set(err, ERR_UNAVAILABLE,
		"the process that creates virtual functions has ended: restart dmgr-sriov");
}

/* The same text each time: a note that changes would be news each time. */
static int still_at_it(const struct provisioner *p, struct err *err)
{
	if (p->pending.count == 0)
		return err_set(err, ERR_BUSY, "the driver of %s has not completed its reset yet",
			p->pending.addr);
	return err_set(err, ERR_BUSY,
		"the driver of %s has not created all of %u virtual functions yet",
		p->pending.addr, p->pending.count);
}

static int refused(const struct request *r, int sys, struct err *err)
{
	if (r->count == 0)
		return err_errno(err, sys, "resetting virtual function %s", r->addr);
	return err_errno(
		err, sys, "bus/pci/devices/%s/sriov_numvfs: writing %u", r->addr, r->count);
}

/* The reason of the earlier failure is more useful than that a retry is running. */
static int not_yet(const struct provisioner *p, const struct pci_pf *pf, struct err *err)
{
	if (strcmp(p->pending.addr, pf->addr) == 0 && strcmp(p->late.addr, pf->addr) == 0)
		return refused(&p->late, p->late_sys, err);
	return still_at_it(p, err);
}

/* The answer to what an earlier call did not wait for. */
static void read_late(struct provisioner *p, unsigned wait_ms)
{
	const struct request asked = p->pending;
	int sys;

	if (p->fd < 0 || !*asked.addr || read_answer(p, wait_ms, &sys) != 0)
		return;
	p->late = sys ? asked : (struct request){0};
	p->late_sys = sys;
	p->is_news = sys != 0;
}

/* 0, 1: it is not done yet, or -1. */
static int send_request(struct provisioner *p, const char *addr, unsigned count,
	unsigned wait_ms, struct err *err)
{
	struct request r = {.count = count};
	int sys, rc;

	(void)snprintf(r.addr, sizeof(r.addr), "%s", addr);
	p->pending = r;
	if (send(p->fd, &r, sizeof(r), MSG_NOSIGNAL) < 0) {
		close_fd(&p->fd);
		p->pending = (struct request){0};
		return no_child(err);
	}
	rc = read_answer(p, wait_ms, &sys);
	if (rc < 0)
		return no_child(err);
	if (rc > 0)
		return 1;
	return sys ? refused(&r, sys, err) : 0;
}

static int ask(struct provisioner *p, const struct pci_pf *pf, unsigned count, unsigned wait_ms,
	struct err *err)
{
	int rc;

	if (p->fd < 0)
		return no_child(err);
	if (p->is_news && strcmp(p->late.addr, pf->addr) == 0)
		return refused(&p->late, p->late_sys, err);
	if (*p->pending.addr) /* of another interface, or of this one */
		return not_yet(p, pf, err);
	rc = send_request(p, pf->addr, count, wait_ms, err);
	return rc > 0 ? not_yet(p, pf, err) : rc;
}

int provisioner_reset(struct provisioner *p, const char *vf_addr, struct err *err)
{
	int rc;

	read_late(p, RESET_WAIT_MS);
	if (p->fd < 0)
		return no_child(err);
	if (*p->pending.addr)
		return still_at_it(p, err);
	rc = send_request(p, vf_addr, 0, RESET_WAIT_MS, err);
	return rc > 0 ? still_at_it(p, err) : rc;
}

/* --- what is configured ------------------------------------------------------------------- */

static void tell(struct provisioner *p, enum log_level level, const char *text)
{
	if (strlist_has(&p->logged, text))
		return;
	strlist_add(&p->logged, text);
	log_record(level, NO_FIELDS, "%s", text);
}

/* A driver may need many seconds for its functions, at each boot; that is news and no trouble. */
static enum log_level level_of(const struct err *err)
{
	return err->kind == ERR_BUSY && !err->sys ? LOG_INFO : log_level_of(err);
}

static void note(struct provisioner *p, struct strlist *notes, enum log_level level,
	const struct provision_iface *iface, const char *what)
{
	cleanup_free char *text = xasprintf("interface %s: %s", iface->if_name, what);

	tell(p, level, text);
	strlist_add(notes, text);
}

/* There are some already. */
static void leave_alone(struct provisioner *p, const struct pci_pf *pf,
	const struct provision_iface *iface, struct strlist *notes)
{
	cleanup_free char *text = NULL;

	if (pf->num_vfs == iface->count) {
		text = xasprintf("interface %s: has its %u virtual functions already",
			iface->if_name, pf->num_vfs);
		tell(p, LOG_INFO, text);
		return;
	}
	if (iface->count == 0) /* the default: it asks for nothing */
		return;
	text = xasprintf(
		"has %u virtual functions, which are left as they are, not %u as "
		"configured; to have them made anew, remove them while no pod uses one: "
		"echo 0 > /sys/bus/pci/devices/%s/sriov_numvfs, then restart dmgr-sriov",
		pf->num_vfs, iface->count, pf->addr);
	note(p, notes, LOG_WARN, iface, text);
}

static int make(struct provisioner *p, int sys_fd, const struct pci_pf *pf,
	const struct provision_iface *iface, unsigned wait_ms, struct err *err)
{
	struct pci_pf again;

	if (ask(p, pf, iface->count, wait_ms, err) == 0)
		return 0;
	/* another process, perhaps the child of an earlier dmgr-sriov, may have been faster */
	if (err->sys == EBUSY && pci_pf_read(sys_fd, pf->addr, &again, err) == 0 &&
		again.num_vfs == iface->count)
		return 0;
	return -1;
}

/* Whether it is done. */
static bool work_off(struct provisioner *p, int sys_fd, const struct provision_iface *iface,
	unsigned wait_ms, struct strlist *notes)
{
	const char *name = *iface->link ? iface->link : iface->if_name;
	struct err err = ERR_INIT;
	struct pci_pf pf;

	if (pci_pf_by_name(sys_fd, name, &pf, &err) < 0) {
		note(p, notes, LOG_ERROR, iface, err.message);
		return false;
	}
	if (iface->count > pf.total_vfs) {
		(void)err_set(&err, ERR_INVALID,
			"can have at most %u virtual functions, not %u", pf.total_vfs,
			iface->count);
		note(p, notes, LOG_ERROR, iface, err.message);
		return false;
	}
	if (pf.num_vfs > 0) {
		leave_alone(p, &pf, iface, notes);
		return true;
	}
	if (iface->count == 0)
		return true;
	if (make(p, sys_fd, &pf, iface, wait_ms, &err) < 0) {
		note(p, notes, level_of(&err), iface, err.message);
		return false;
	}
	LOG(INFO, FIELDS(F("device", iface->if_name)), "%u virtual functions were made",
		iface->count);
	return true;
}

int provision(struct provisioner *p, int sys_fd, const struct provision_iface *ifaces, size_t n,
	unsigned wait_ms, bool keep_child, struct strlist *notes)
{
	bool all = true;

	p->is_news = false;
	read_late(p, wait_ms);
	for (size_t i = 0; i < n; i++)
		all &= work_off(p, sys_fd, &ifaces[i], wait_ms, notes);
	if (all && !keep_child && !*p->pending.addr)
		close_fd(&p->fd);
	return all ? 0 : 1;
}
