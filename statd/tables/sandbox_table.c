/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/tables/sandbox_table.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "common/base/util.h"

struct sandbox *sandbox_find(const struct sandboxes *all, const char *id)
{
	return HASH_GET(all->by_id, id);
}

struct sandbox *sandbox_get(struct sandboxes *all, const char *id)
{
	struct sandbox *s = sandbox_find(all, id);

	if (s)
		return s;
	s = xcalloc(1, sizeof(*s) + strlen(id) + 1);
	memcpy(s->id, id, strlen(id) + 1);
	s->netns_fd = -1;
	HASH_ADD_KEYPTR(hh, all->by_id, s->id, strlen(s->id), s);
	return s;
}

const char *sandbox_of_netns(const struct sandboxes *all, const char *id, int netns_fd)
{
	struct sandbox *s, wanted;
	struct stat file;

	if (fstat(netns_fd, &file) < 0)
		return NULL;
	memset(&wanted.netns, 0, sizeof(wanted.netns)); /* padding is a part of the key */
	wanted.netns.dev = file.st_dev;
	wanted.netns.ino = file.st_ino;
	HASH_FIND(by_netns, all->by_netns, &wanted.netns, sizeof(wanted.netns), s);
	return s && strcmp(s->id, id) != 0 ? s->id : NULL;
}

int sandbox_put(struct sandboxes *all, const char *id, int netns_fd, struct err *err)
{
	struct sandbox *s = sandbox_find(all, id);
	struct stat file;
	int fd;

	if (fstat(netns_fd, &file) < 0)
		return err_errno(err, errno, "the network namespace of sandbox %s", id);
	if (s && s->netns_fd >= 0 && s->netns.dev == file.st_dev && s->netns.ino == file.st_ino)
		return 0;
	if (s && s->netns_fd >= 0)
		return err_set(err, ERR_CONFLICT,
			"sandbox %s is known with another network namespace", id);
	fd = fcntl(netns_fd, F_DUPFD_CLOEXEC, 3);
	if (fd < 0)
		return err_errno(err, errno, "saving the network namespace of sandbox %s", id);
	s = sandbox_get(all, id);
	s->netns_fd = fd;
	s->netns.dev = file.st_dev;
	s->netns.ino = file.st_ino;
	HASH_ADD(by_netns, all->by_netns, netns, sizeof(s->netns), s);
	return 0;
}

int sandbox_netns(const struct sandboxes *all, const char *id)
{
	const struct sandbox *s = sandbox_find(all, id);

	return s ? s->netns_fd : -1;
}

void sandbox_close(struct sandboxes *all, struct sandbox *sandbox)
{
	if (sandbox->netns_fd < 0)
		return;
	assert(all->by_netns);
	HASH_DELETE(by_netns, all->by_netns, sandbox);
	close_fd(&sandbox->netns_fd);
}

void sandbox_drop(struct sandboxes *all, struct sandbox *sandbox)
{
	sandbox_close(all, sandbox);
	HASH_DEL(all->by_id, sandbox);
	strlist_fini(&sandbox->in_place);
	free(sandbox->applied.v);
	free(sandbox);
}

void sandbox_drop_all(struct sandboxes *all)
{
	HASH_FOR_EACH (struct sandbox, s, all->by_id)
		sandbox_drop(all, s);
}
