/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/tables/sandbox_table.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "common/base/hash.h"
#include "common/base/util.h"

struct sandbox {
	UT_hash_handle hh;
	dev_t dev; /* these two identify the namespace */
	ino_t ino;
	int netns_fd;
	char id[];
};

static struct sandbox *find(struct sandbox *const *all, const char *id)
{
	struct sandbox *s;

	HASH_FIND_STR(*all, id, s);
	return s;
}

static bool is_netns_of(const struct sandbox *s, const struct stat *file)
{
	return s->dev == file->st_dev && s->ino == file->st_ino;
}

const char *sandbox_of_netns(struct sandbox *const *all, const char *id, int netns_fd)
{
	const struct sandbox *s;
	struct stat file;

	if (fstat(netns_fd, &file) < 0)
		return NULL;
	for (s = *all; s; s = s->hh.next)
		if (is_netns_of(s, &file) && strcmp(s->id, id) != 0)
			return s->id;
	return NULL;
}

int sandbox_put(struct sandbox **all, const char *id, int netns_fd, struct err *err)
{
	struct sandbox *s = find(all, id);
	struct stat file;
	int fd;

	if (fstat(netns_fd, &file) < 0)
		return err_errno(err, errno, "the network namespace of sandbox %s", id);
	if (s && is_netns_of(s, &file))
		return 0;
	if (s)
		return err_set(err, ERR_CONFLICT,
			"sandbox %s is known with another network namespace", id);
	fd = fcntl(netns_fd, F_DUPFD_CLOEXEC, 3);
	if (fd < 0)
		return err_errno(err, errno, "saving the network namespace of sandbox %s", id);
	s = xcalloc(1, sizeof(*s) + strlen(id) + 1);
	memcpy(s->id, id, strlen(id) + 1);
	s->netns_fd = fd;
	s->dev = file.st_dev;
	s->ino = file.st_ino;
	HASH_ADD_KEYPTR(hh, *all, s->id, strlen(s->id), s);
	return 0;
}

bool sandbox_is_known(struct sandbox *const *all, const char *id)
{
	return find(all, id) != NULL;
}

int sandbox_netns(struct sandbox *const *all, const char *id)
{
	const struct sandbox *s = find(all, id);

	return s ? s->netns_fd : -1;
}

static void drop(struct sandbox **all, struct sandbox *s)
{
	HASH_DEL(*all, s);
	close_fd(&s->netns_fd);
	free(s);
}

void sandbox_drop(struct sandbox **all, const char *id)
{
	struct sandbox *s = find(all, id);

	if (s)
		drop(all, s);
}

void sandbox_drop_all(struct sandbox **all)
{
	struct sandbox *s, *tmp;

	HASH_ITER (hh, *all, s, tmp)
		drop(all, s);
}
