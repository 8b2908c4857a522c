/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The child is forked before its parent drops its privileges. It drops all except that it is root, who owns the files in sysfs.
 * A driver may hang in any of these writes, so each request gets a process of its own. Only these processes open sriov_numvfs
 * and driver_override, because a read waits for any write.
 *
 * The parent decides what is written. The child checks only that a function to be bound is a virtual one, or a network function without any, so that no other
 * device can lose its driver. It exits when the parent closes the socket.
 */
#include "dmgr-sriov/provision/provision_child.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "common/base/child.h"
#include "common/base/log.h"
#include "common/netdev/sysfs/sysfs.h"
#include "common/wire/access.h"
#include "dmgr-sriov/pci/pci.h"

/* Returns an errno. */
static int write_file(int sys_fd, const char *path, const char *text)
{
	cleanup_close int fd = openat(sys_fd, path, O_WRONLY | O_CLOEXEC | O_NOFOLLOW);

	return fd < 0 || write(fd, text, strlen(text)) < 0 ? errno : 0;
}

/* A driver may create fewer functions, or none, and report success (bnxt_sriov_configure()). After EBUSY another process,
 * perhaps the child of an earlier dmgr-sriov, may have created them. */
static struct provision_answer write_count(int sys_fd, const struct provision_request *r)
{
	cleanup_free char *path = xasprintf(PCI_DEVICES "/%s/sriov_numvfs", r->addr);
	struct provision_answer answer = {};
	char digits[16];
	struct err none;
	int64_t count;

	(void)snprintf(digits, sizeof(digits), "%u", r->count);
	answer.sys = write_file(sys_fd, path, digits);
	if (sysfs_read_number(sys_fd, path, 0, PCI_MAX_VFS, &count, &none) == 0)
		answer.count = (unsigned)count;
	if (answer.sys == EBUSY && answer.count == r->count)
		answer.sys = 0;
	return answer;
}

/* One without a driver is one whose bind was cut off. */
static int bind_anew(int sys_fd, const char *addr)
{
	cleanup_free char *unbind = xasprintf(PCI_DEVICES "/%s/driver/unbind", addr);
	const int sys = write_file(sys_fd, unbind, addr);

	return sys == 0 || sys == ENOENT ? write_file(sys_fd, "bus/pci/drivers_probe", addr)
					 : sys;
}

/* The kernel's driver is named, too, because vfio-pci may have been told to take all functions of this model. The override for
 * vfio-pci stays, so that no rescan gives the function back to the node. */
static int bind_to(int sys_fd, const char *addr, const char *driver)
{
	cleanup_free char *override = xasprintf(PCI_DEVICES "/%s/driver_override", addr);
	cleanup_free char *link = xasprintf(PCI_DEVICES "/%s/driver", addr);
	char present[PCI_TEXT_SIZE];
	struct err none;
	int sys = write_file(sys_fd, override, driver);

	if (sys == 0 && (sysfs_read_link(sys_fd, link, present, sizeof(present), &none) < 0 ||
				strcmp(present, driver) != 0))
		sys = bind_anew(sys_fd, addr);
	if (sys == 0 && strcmp(driver, DRIVER_VFIO) != 0)
		sys = write_file(sys_fd, override, "\n");
	return sys;
}

static bool may_bind(int sys_fd, const char *addr)
{
	cleanup_free char *physfn = xasprintf(PCI_DEVICES "/%s/physfn", addr);
	cleanup_free char *virtfn = xasprintf(PCI_DEVICES "/%s/virtfn0", addr);
	cleanup_free char *path = xasprintf(PCI_DEVICES "/%s/class", addr);
	struct err none;
	int64_t class;

	return sysfs_has(sys_fd, physfn) ||
	       (!sysfs_has(sys_fd, virtfn) &&
		       sysfs_read_number(sys_fd, path, 0, UINT32_MAX, &class, &none) == 0 &&
		       class >> 16 == PCI_CLASS_NETWORK);
}

static struct provision_answer carry_out(int sys_fd, const struct provision_request *r)
{
	if (!pci_addr_ok(r->addr))
		return (struct provision_answer){.sys = EINVAL};
	if (r->count)
		return write_count(sys_fd, r);
	if (!may_bind(sys_fd, r->addr))
		return (struct provision_answer){.sys = ENOENT};
	return (struct provision_answer){.sys = *r->driver ? bind_to(sys_fd, r->addr, r->driver)
							   : bind_anew(sys_fd, r->addr)};
}

/* A worker ends with this process: its next write could undo what a new dmgr-sriov has done. */
static void start_worker(int sys_fd, const struct provision_request *r, int to)
{
	const pid_t parent = getpid(), pid = fork();
	struct provision_answer answer = {.sys = errno};

	if (pid > 0)
		return;
	if (pid == 0 && (prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 || getppid() != parent))
		_exit(1);
	if (pid == 0)
		answer = carry_out(sys_fd, r);
	(void)child_send(to, &answer, sizeof(answer), -1);
	if (pid == 0)
		_exit(0);
}

static int serve(int fd, int sys_fd)
{
	for (;;) {
		struct provision_request r;
		cleanup_close int own = -1;

		if (child_receive(fd, &r, sizeof(r), 0, &own) != sizeof(r))
			return 0;
		r.addr[sizeof(r.addr) - 1] = r.driver[sizeof(r.driver) - 1] = '\0';
		start_worker(sys_fd, &r, own >= 0 ? own : fd);
	}
}

int provision_child_main(int fd, void *ctx)
{
	const struct provision_child *child = ctx;
	const struct privileges *p = child->privileges;
	struct err err = ERR_INIT;

	if (privileges_drop(p, NULL, &err) < 0 ||
		privileges_confine(
			p, PLACES({.name = "sysfs-root", .dir_fd = child->sys_fd}), &err) < 0) {
		LOG(ERROR, FIELDS(F("err", err.message)), "cannot create virtual functions");
		return 1;
	}
	return serve(fd, child->sys_fd);
}
