/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Files are opened by this process, or by the reader if there is one. All are read before any of
 * them is used, so that a certificate and its key change at once. One that changed alone does not
 * fit the other, and fails the connection that uses it; the next one reads both again.
 *
 * The reader opens a local file and answers at once. If it does not, since the machine is
 * overloaded or a file system hangs, that is waited for once and for a short time only: until its
 * answer has come, which is then passed over, the old files are used.
 */
#include "common/kube/kube_files.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "common/kube/kube_reader.h"

#define READER_MS 250

/* --- credentials -------------------------------------------------------------------------- */

void kube_credentials_copy(struct kube_credentials *to, const struct kube_credentials *from)
{
	to->generation = from->generation;
	for (size_t i = 0; i < KUBE_FILES; i++)
		to->texts[i] = xstrdup_opt(from->texts[i]);
}

void kube_credentials_fini(struct kube_credentials *c)
{
	for (size_t i = 0; i < KUBE_FILES; i++)
		kube_secret_free(take_ptr(c->texts[i]));
}

/* --- one file ----------------------------------------------------------------------------- */

[[nodiscard]] static int open_directly(const char *path, struct err *err)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);

	return fd < 0 ? err_errno(err, errno, "opening it") : fd;
}

/* Takes an answer that was not waited for, if it has come. */
static void take_late(struct kube_files *f, struct err *err)
{
	cleanup_close int fd = -1;

	if (kube_reader_take(f->access->reader, &fd, err) <= 0)
		f->is_late = false;
}

/* One request at a time: which of several has no answer would not be known. */
[[nodiscard]] static int open_by_reader(struct kube_files *f, unsigned file, struct err *err)
{
	struct kube_reader *reader = f->access->reader;
	struct pollfd answer = {.fd = kube_reader_fd(reader), .events = POLLIN};
	int fd = -1, r = 1;
	struct err ignored;

	if (f->is_late)
		take_late(f, &ignored);
	if (f->is_late)
		return err_set(err, ERR_DEADLINE, "another file is still being opened");
	if (kube_reader_ask(reader, file, err) < 0)
		return -1;
	if (poll(&answer, 1, READER_MS) == 1)
		r = kube_reader_take(reader, &fd, err);
	f->is_late = r > 0;
	if (f->is_late)
		return err_set(err, ERR_DEADLINE, "not opened within %d ms", READER_MS);
	return r < 0 ? -1 : fd;
}

/* Nothing is waited for: this is a late answer, or the reader has ended. */
static void on_reader_ready(
	void *ctx, int reader_fd UNUSED, bool readable UNUSED, bool writable UNUSED)
{
	struct kube_files *f = ctx;
	struct err err = ERR_INIT;

	take_late(f, &err);
	if (kube_reader_fd(f->access->reader) >= 0)
		return;
	LOG(ERROR, FIELDS(F("err", err.message)),
		"certificates of the API server's access are not read again any more: restart "
		"this program before they expire");
	socket_set_free(take_ptr(f->reader));
}

[[nodiscard]] static int read_file(struct kube_files *f, unsigned file, char **ret, struct err *err)
{
	cleanup_close int fd = f->access->reader ? open_by_reader(f, file, err)
						 : open_directly(f->access->files[file], err);

	return fd < 0 ? -1 : kube_access_read_pem(fd, ret, err);
}

/* --- all ---------------------------------------------------------------------------------- */

void kube_files_refresh(struct kube_files *f)
{
	bool changed = false, failed = false;

	for (unsigned i = 0; i < KUBE_FILES; i++) {
		struct err err = ERR_INIT;
		char *text = NULL;

		if (!f->access->files[i])
			continue;
		if (read_file(f, i, &text, &err) < 0) {
			(void)err_wrap(&err, "%s", f->access->files[i]);
			if (!f->complained)
				LOG(WARN, FIELDS(F("err", err.message)),
					"a certificate or key of the API server's access cannot be read again, "
					"the old one is used");
			failed = f->complained = true;
			continue;
		}
		changed |= !str_equal(text, f->now.texts[i]);
		kube_secret_free(f->now.texts[i]);
		f->now.texts[i] = text;
	}
	f->complained = failed;
	if (!changed)
		return;
	f->now.generation++;
	LOG(INFO, NO_FIELDS, "certificates of the API server's access were replaced");
}

void kube_files_init(struct kube_files *f, uv_loop_t *loop, const struct kube_access *access)
{
	const struct kube_credentials first = {.texts = {
						       [KUBE_FILE_CA] = access->ca,
						       [KUBE_FILE_CERT] = access->cert,
						       [KUBE_FILE_KEY] = access->key,
					       }};

	*f = (struct kube_files){.access = access};
	kube_credentials_copy(&f->now, &first);
	if (!access->reader)
		return;
	f->reader = socket_set_new(loop, on_reader_ready, f);
	socket_set_watch(f->reader, kube_reader_fd(access->reader), true, false);
}

void kube_files_fini(struct kube_files *f)
{
	socket_set_free(f->reader);
	kube_credentials_fini(&f->now);
}
