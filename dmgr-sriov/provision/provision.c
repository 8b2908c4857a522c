/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The functions of one adapter are created at a time. A driver may hang in the write, so this process
 * waits for a limited time; a later call reads the answer, and returns it. After a failure that call
 * does not retry at once, because other calls are waiting. When nothing is left to write the socket is
 * closed, and the child exits.
 *
 * A PF that loses its VFs and keeps its driver is left without them. A write of 0 to sriov_numvfs does that, and it
 * is the first step to another number, another eswitch mode or new firmware, all of which new VFs would block. The exception
 * is a PF that has not had the configured number yet: there the removal makes way for that number.
 */
#include "dmgr-sriov/provision/provision.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "common/base/child.h"
#include "common/base/log.h"
#include "common/record/rec.h"
#include "dmgr-sriov/pci/pci_pf.h"
#include "dmgr-sriov/provision/provision_child.h"

/* A PF that has had VFs. */
struct known_pf {
	char addr[PCI_ADDR_SIZE];
	uint64_t binding;  /* of its driver at that time */
	unsigned most_vfs; /* the highest number since they were created */
	bool is_settled;   /* it has had the VFs of the present configuration */
	bool is_emptied;   /* they were removed since */
};

struct provisioner {
	int fd;                 /* -1: the child has ended or was stopped */
	struct provision_request pending; /* addr is "" when nothing is */
	struct provision_request last;    /* the last that was answered; addr may be "" */
	struct provision_answer answer;   /* to that */
	bool is_news;           /* no call has returned it yet */
	struct strmap failures; /* why the last try to create functions has failed, by address */
	struct strlist logged;  /* texts; each is logged once */
	struct REC_LIST(struct known_pf) pfs;
};

struct provisioner *provisioner_start(int sys_fd, const struct privileges *privileges, struct err *err)
{
	const int fd = child_start(provision_child_main, &(struct provision_child){sys_fd, privileges}, err);

	return fd < 0 ? NULL : NEW(struct provisioner, .fd = fd);
}

void provisioner_end(struct provisioner *p)
{
	if (!p)
		return;
	close_fd(&p->fd);
	strmap_fini(&p->failures);
	strlist_fini(&p->logged);
	free(p->pfs.v);
	free(p);
}

bool provisioner_has_ended(const struct provisioner *p)
{
	return p->fd < 0;
}

int provisioner_fd(const struct provisioner *p)
{
	return p->fd;
}

bool provisioner_is_creating(const struct provisioner *p)
{
	return p && *p->pending.addr;
}

void provisioner_forget_removals(struct provisioner *p)
{
	LIST_FOR_EACH (struct known_pf, pf, &p->pfs)
		pf->is_settled = false;
}

/* --- asking it ---------------------------------------------------------------------------- */

/* Returns whether an answer has come, or the child has ended. */
static bool read_answer(struct provisioner *p, unsigned wait_ms)
{
	struct pollfd poll_fd = {.fd = p->fd, .events = POLLIN};
	const struct provision_request asked = p->pending;
	struct provision_answer answer;
	int rc;

	if (p->fd < 0)
		return false;
	do
		rc = poll(&poll_fd, 1, *asked.addr ? (int)wait_ms : 0);
	while (rc < 0 && errno == EINTR);
	if (rc <= 0)
		return false;
	p->pending = (struct provision_request){};
	if (recv(p->fd, &answer, sizeof(answer), MSG_DONTWAIT) != sizeof(answer)) {
		close_fd(&p->fd);
	} else {
		p->last = asked;
		p->answer = answer;
		p->is_news = true;
	}
	return true;
}

bool provisioner_woken(struct provisioner *p)
{
	return read_answer(p, 0);
}

[[nodiscard]] static int no_child(struct err *err)
{
	return err_set(err, ERR_UNAVAILABLE,
		"the process that creates virtual functions has ended: restart dmgr-sriov");
}

/* The same text each time: a note that changes would be news each time. */
[[nodiscard]] static int still_at_it(const struct provisioner *p, struct err *err)
{
	return err_set(err, ERR_BUSY,
		"the driver of %s is still creating %u virtual function%s",
		p->pending.addr, p->pending.count, plural(p->pending.count));
}

/* What the last answer means. */
[[nodiscard]] static int outcome(const struct provisioner *p, struct err *err)
{
	const struct provision_request *r = &p->last;

	if (p->answer.sys)
		return err_errno(
			err, p->answer.sys, "bus/pci/devices/%s/sriov_numvfs: writing %u", r->addr, r->count);
	if (p->answer.count == 0)
		return err_set(err, ERR_UNAVAILABLE,
			"its driver has reported success and created no virtual function; some drivers need the interface to be up (bringUp: true)");
	return 0;
}

static bool has_news(const struct provisioner *p, const char *addr)
{
	return p->is_news && strcmp(p->last.addr, addr) == 0;
}

static void send_request(struct provisioner *p, const char *addr, unsigned count, unsigned wait_ms)
{
	struct provision_request r = {.count = count};

	if (p->fd < 0 || *p->pending.addr)
		return;
	(void)snprintf(r.addr, sizeof(r.addr), "%s", addr);
	if (send(p->fd, &r, sizeof(r), MSG_NOSIGNAL) < 0) {
		close_fd(&p->fd);
		return;
	}
	p->pending = r;
	(void)read_answer(p, wait_ms);
}

/* Sends the request, unless an answer for this function is waiting or the child is busy. */
[[nodiscard]] static int ask(struct provisioner *p, const char *addr, unsigned count, unsigned wait_ms, struct err *err)
{
	if (!has_news(p, addr))
		send_request(p, addr, count, wait_ms);
	if (has_news(p, addr)) {
		p->is_news = false;
		if (outcome(p, err) == 0)
			return 0;
		strmap_set(&p->failures, addr, err->message);
		return -1;
	}
	if (p->fd < 0)
		return no_child(err);
	/* the reason of the earlier failure is more useful than that a retry is running */
	if (strcmp(p->pending.addr, addr) == 0 && strmap_get(&p->failures, addr))
		return err_set(err, ERR_INTERNAL, "%s", strmap_get(&p->failures, addr));
	return still_at_it(p, err);
}

int provisioner_ask(struct provisioner *p, const struct provision_request *request, struct err *err)
{
	cleanup_close int ours = -1, its = -1;
	int ends[2];

	if (!p || p->fd < 0)
		return no_child(err);
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
		return err_errno(err, errno, "socketpair");
	ours = ends[0];
	its = ends[1];
	if (child_send(p->fd, request, sizeof(*request), its) < 0)
		return child_failed(errno, "binds drivers", err);
	return take_fd(&ours);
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

static void note(struct provisioner *p, struct lacks *notes, enum log_level level,
	const struct provision_iface *iface, const char *code, const char *what)
{
	cleanup_free char *text = xasprintf("interface %s: %s", iface->if_name, what);

	if (!iface->is_planned) /* the plan reports it */
		tell(p, level, text);
	(void)lacks_add(notes, code, iface->entry, iface->if_name, "%s", text);
}

/* There are some already. */
static void leave_alone(struct provisioner *p, const struct pci_pf *pf,
	const struct provision_iface *iface, struct lacks *notes)
{
	cleanup_free char *text = NULL;

	if (pf->num_vfs == MIN(iface->count, pf->total_vfs) || iface->any_count) {
		text = xasprintf("interface %s: has its %u virtual function%s already", iface->if_name,
			pf->num_vfs, plural(pf->num_vfs));
		tell(p, LOG_INFO, text);
		return;
	}
	if (iface->count == 0) /* the default: it asks for nothing */
		return;
	if (iface->is_planned) {
		(void)lacks_add(notes, LACK_AFTER_REBOOT, iface->entry, iface->if_name,
			"%s keeps its %u VF%s until the node reboots or they are removed, and then gets %u",
			iface->if_name, pf->num_vfs, plural(pf->num_vfs), MIN(iface->count, pf->total_vfs));
		return;
	}
	text = xasprintf(
		"has %u virtual %s, not %u as "
		"configured; while no pod uses one, write 0 and then %u to "
		"/sys/bus/pci/devices/%s/sriov_numvfs",
		pf->num_vfs,
		pf->num_vfs == 1 ? "function, which is left as it is" : "functions, which are left as they are",
		iface->count, MIN(iface->count, pf->total_vfs), pf->addr);
	note(p, notes, LOG_WARN, iface, LACK_OTHER_VF_COUNT, text);
}

static struct known_pf *remember(struct provisioner *p, const struct pci_pf *pf)
{
	struct known_pf added = {};

	memcpy(added.addr, pf->addr, sizeof(added.addr));
	if (!LIST_FIND(&p->pfs, addr, pf->addr))
		LIST_ADD(&p->pfs, added);
	return LIST_FIND(&p->pfs, addr, pf->addr);
}

/* A driver removes its VFs one by one, so a lower number may be only a step on the way to none. */
static void see_functions(struct provisioner *p, const struct pci_pf *pf,
	const struct provision_iface *iface, bool are_created)
{
	struct known_pf *known = remember(p, pf);
	const bool are_new = are_created || known->is_emptied;

	known->most_vfs = MAX(pf->num_vfs, are_new ? 0 : known->most_vfs);
	known->binding = pf->binding;
	known->is_emptied = false;
	known->is_settled |= are_created || iface->any_count ||
			     known->most_vfs == MIN(iface->count, pf->total_vfs);
}

/* With any_count, pods may have had more VFs than are configured, and each of them needs its VF back. */
static unsigned count_to_create(
	const struct provisioner *p, const struct pci_pf *pf, const struct provision_iface *iface)
{
	const struct known_pf *known = LIST_FIND(&p->pfs, addr, pf->addr);

	return MIN(MAX(iface->count, known && iface->any_count ? known->most_vfs : 0), pf->total_vfs);
}

/* For a PF without VFs. A driver that is being unbound looks the same for a moment. */
static bool note_removal(struct provisioner *p, const struct pci_pf *pf,
	const struct provision_iface *iface, struct lacks *notes)
{
	struct known_pf *known = LIST_FIND(&p->pfs, addr, pf->addr);
	cleanup_free char *text = NULL;

	if (!known || !known->is_settled || known->binding != pf->binding)
		return false;
	known->is_emptied = true;
	text = xasprintf(
		"its virtual functions were removed, and netclaim creates them again only after a restart, a change of the configuration or a reload of the driver; to undo the removal: echo %u > /sys/bus/pci/devices/%s/sriov_numvfs",
		count_to_create(p, pf, iface), pf->addr);
	note(p, notes, LOG_WARN, iface, "vfs-removed", text);
	return true;
}

static void note_limit(struct provisioner *p, const struct pci_pf *pf,
	const struct provision_iface *iface, struct lacks *notes)
{
	cleanup_free char *text = NULL;

	if (iface->count <= pf->total_vfs || (iface->any_count && pf->total_vfs > 0))
		return;
	text = xasprintf("can have at most %u virtual function%s, not %u%s", pf->total_vfs,
		plural(pf->total_vfs), iface->count,
		pf->total_vfs ? ", so netclaim creates no more than that" : "");
	note(p, notes, pf->total_vfs ? LOG_WARN : LOG_ERROR, iface, LACK_TOO_FEW_VFS, text);
}

static bool create(struct provisioner *p, int sys_fd, struct pci_pf *pf,
	const struct provision_iface *iface, unsigned wait_ms, struct lacks *notes)
{
	struct err err = ERR_INIT;
	struct pci_pf after;

	if (ask(p, pf->addr, count_to_create(p, pf, iface), wait_ms, &err) < 0) {
		note(p, notes, level_of(&err), iface, "vfs-not-created", err.message);
		return false;
	}
	LOG(INFO, FIELDS(F("device", iface->if_name)), "%u virtual %s made", p->answer.count,
		p->answer.count == 1 ? "function was" : "functions were");
	if (pci_pf_read(sys_fd, pf->addr, &after, &err) == 0 && after.num_vfs > 0)
		see_functions(p, &after, iface, true);
	pf->num_vfs = p->answer.count;
	if (pf->num_vfs != MIN(iface->count, pf->total_vfs))
		leave_alone(p, pf, iface, notes);
	return true;
}

/* Whether it is done. */
static bool work_off(struct provisioner *p, int sys_fd, const struct provision_iface *iface,
	unsigned wait_ms, struct lacks *notes)
{
	const char *name = *iface->link ? iface->link : iface->if_name;
	struct err err = ERR_INIT;
	struct pci_pf pf;

	if (pci_pf_by_name(sys_fd, name, &pf, &err) < 0) {
		note(p, notes, LOG_ERROR, iface, iface->is_planned ? LACK_IMPOSSIBLE : "no-adapter", err.message);
		return false;
	}
	note_limit(p, &pf, iface, notes);
	if (iface->count > 0 && pf.total_vfs == 0)
		return false;
	/* while they are being created there are some already */
	if (strcmp(p->pending.addr, pf.addr) == 0 || has_news(p, pf.addr))
		return iface->count == 0 || create(p, sys_fd, &pf, iface, wait_ms, notes);
	if (pf.num_vfs > 0) {
		see_functions(p, &pf, iface, false);
		leave_alone(p, &pf, iface, notes);
		return true;
	}
	if (iface->count == 0 || note_removal(p, &pf, iface, notes))
		return true;
	if (iface->is_planned) {
		const unsigned count = count_to_create(p, &pf, iface);

		(void)lacks_add(notes, LACK_PLANNED, iface->entry, iface->if_name,
			"%u VF%s would be created on %s", count, plural(count), name);
		return true;
	}
	return create(p, sys_fd, &pf, iface, wait_ms, notes);
}

int provision(struct provisioner *p, int sys_fd, const struct provision_iface *ifaces, size_t n,
	unsigned wait_ms, bool keep_child, struct lacks *notes)
{
	bool all = true;

	(void)read_answer(p, wait_ms);
	for (size_t i = 0; i < n; i++)
		all &= work_off(p, sys_fd, &ifaces[i], wait_ms, notes);
	if (all && !keep_child && !*p->pending.addr)
		close_fd(&p->fd);
	return all ? 0 : 1;
}
