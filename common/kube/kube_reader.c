/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Both ends of a pair of sockets that keep their messages apart: a number to the child, an errno
 * and perhaps a descriptor back.
 */
#include "common/kube/kube_reader.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/child.h"
#include "common/base/log.h"
#include "common/base/privileges.h"
#include "common/base/util.h"

struct kube_reader {
	int fd;
	bool ended; /* the child */
};

/* --- the child ---------------------------------------------------------------------------- */

static const char *const syscalls[] = {"close_range"};

static const struct file_rule rules[] = {{"<access-dir>", FILE_READ, 0}};

const struct privileges kube_reader_privileges = {
	.program = "the reader of certificates",
	.syscalls = syscalls,
	.n_syscalls = ARRAY_SIZE(syscalls),
	.reads_files = true,
	.files = rules,
	.n_files = ARRAY_SIZE(rules),
};

static int serve(int fd, const char *const *paths, size_t n_paths)
{
	for (;;) {
		cleanup_close int file = -1;
		unsigned number;
		int sys;

		if (child_next(fd, &number, sizeof(number)) != sizeof(number) ||
			number >= n_paths || !paths[number])
			return 0;
		/* opening a FIFO must not wait for its writer */
		file = open(paths[number], O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
		sys = file < 0 ? errno : 0;
		if (child_answer(fd, sys, file) < 0)
			return 0;
	}
}

struct files {
	const char *const *paths;
	size_t n_paths;
};

[[nodiscard]] static int confine(const struct files *files, struct err *err)
{
	cleanup_strlist struct strlist dirs = {};

	for (size_t i = 0; i < files->n_paths; i++)
		if (files->paths[i])
			landlock_add_dirs_of(&dirs, files->paths[i]);
	if (privileges_drop(&kube_reader_privileges, NULL, err) < 0)
		return -1;
	return privileges_confine(&kube_reader_privileges, PLACES({.name = "access-dir", .paths = &dirs}), err);
}

static int run_child(int fd, void *ctx)
{
	const struct files *files = ctx;
	struct err err = ERR_INIT;

	if (confine(files, &err) < 0) {
		LOG(ERROR, FIELDS(F("err", err.message)),
			"certificates cannot be read again when they are replaced");
		return 1;
	}
	fd = child_settle(fd);
	return fd < 0 ? 1 : serve(fd, files->paths, files->n_paths);
}

struct kube_reader *kube_reader_start(
	const char *const *paths, size_t n_paths, struct err *err)
{
	const int fd = child_start(run_child, &(struct files){paths, n_paths}, err);

	return fd < 0 ? NULL : NEW(struct kube_reader, .fd = fd);
}

/* --- asking it ---------------------------------------------------------------------------- */

void kube_reader_free(struct kube_reader *reader)
{
	if (!reader)
		return;
	close_fd(&reader->fd);
	free(reader);
}

int kube_reader_fd(const struct kube_reader *reader)
{
	return reader->ended ? -1 : reader->fd;
}

[[nodiscard]] static int has_failed(struct kube_reader *reader, int sys, struct err *err)
{
	reader->ended |= sys == EPIPE;
	return child_failed(sys, "opens it", err);
}

int kube_reader_ask(struct kube_reader *reader, unsigned path, struct err *err)
{
	if (reader->ended)
		return has_failed(reader, EPIPE, err);
	return child_send(reader->fd, &path, sizeof(path), -1) < 0
		       ? has_failed(reader, errno, err)
		       : 0;
}

int kube_reader_take(struct kube_reader *reader, int *ret_fd, struct err *err)
{
	int sys = 0, file = -1, r;

	if (reader->ended)
		return has_failed(reader, EPIPE, err);
	r = child_take_answer(reader->fd, &sys, &file);
	if (r < 0) {
		(void)has_failed(reader, errno, err);
		reader->ended = true; /* one that is left would be taken for the next one */
		return -1;
	}
	if (r > 0)
		return 1;
	if (sys)
		return err_errno(err, sys, "opening it");
	*ret_fd = file;
	return 0;
}
