/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-sriov/provision/rebind.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>

#include "dmgr-sriov/provision/provision_child.h"

#define MAX_RUNNING 16 /* each has a process, and one of this one's 64 descriptors */

struct rebind {
	struct provision_request request;
	int fd;  /* on which it is answered; -1: it was */
	int sys; /* the answer */
};

void rebinds_fini(struct rebinds *all)
{
	for (size_t i = 0; i < all->n; i++)
		close_fd(&all->v[i].fd);
	free(all->v);
	*all = (struct rebinds){};
}

static bool is_running(struct rebind *r, unsigned wait_ms)
{
	struct pollfd poll_fd = {.fd = r->fd, .events = POLLIN};
	struct provision_answer answer;

	if (r->fd >= 0 && poll(&poll_fd, 1, (int)wait_ms) > 0) {
		const bool is_answer =
			recv(r->fd, &answer, sizeof(answer), MSG_DONTWAIT) == sizeof(answer);

		r->sys = is_answer ? answer.sys : EINTR;
		close_fd(&r->fd);
	}
	return r->fd >= 0;
}

static struct rebind *find(const struct rebinds *all, const char *addr)
{
	return LIST_FIND(all, request.addr, addr);
}

bool rebind_is_running(struct rebinds *all, const char *addr)
{
	struct rebind *r = find(all, addr);

	return r && is_running(r, 0);
}

static size_t count_running(struct rebinds *all)
{
	size_t running = 0;

	for (size_t i = 0; i < all->n; i++)
		running += is_running(&all->v[i], 0);
	return running;
}

bool rebind_or_creation_runs(struct rebinds *all, const struct provisioner *p)
{
	return count_running(all) > 0 || provisioner_is_creating(p);
}

void rebind_forget(struct rebinds *all, const char *addr)
{
	struct rebind *r = find(all, addr);

	if (r && !is_running(r, 0))
		*r = all->v[--all->n];
}

/* Returns 1 if it must wait for others. */
[[nodiscard]] static int start(struct rebinds *all, struct provisioner *p, const char *addr,
	const char *driver, struct err *err)
{
	struct rebind r = {};

	if (count_running(all) >= MAX_RUNNING)
		return 1;
	(void)snprintf(r.request.addr, sizeof(r.request.addr), "%s", addr);
	(void)snprintf(r.request.driver, sizeof(r.request.driver), "%s", driver);
	r.fd = provisioner_ask(p, &r.request, err);
	if (r.fd < 0)
		return -1;
	LIST_ADD(all, r);
	return 0;
}

int rebind(struct rebinds *all, struct provisioner *p, const char *addr, const char *driver,
	unsigned wait_ms, struct err *err)
{
	struct rebind *r = find(all, addr);
	int rc;

	if (r && strcmp(r->request.driver, driver) != 0)
		rebind_forget(all, addr);
	if (!find(all, addr) && (rc = start(all, p, addr, driver, err)) != 0)
		return rc;
	r = find(all, addr);
	if (!r || is_running(r, wait_ms) || strcmp(r->request.driver, driver) != 0)
		return 1;
	if (r->sys == 0)
		return 0;
	if (*driver)
		(void)err_errno(err, r->sys, "binding virtual function %s to %s", addr, driver);
	else
		(void)err_errno(err, r->sys, "resetting virtual function %s", addr);
	rebind_forget(all, addr);
	return -1;
}
