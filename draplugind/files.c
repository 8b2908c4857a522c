/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Requests are writer.h's. The answer is an error, or none, and for a socket its descriptor. There is one
 * request at a time.
 */
#include "draplugind/files.h"

#include <errno.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/child.h"
#include "common/base/landlock.h"
#include "common/base/log.h"
#include "common/base/util.h"

#define CHILD_WORK "writes files" /* in errors */

struct answer {
	struct err err; /* ERR_NONE: done */
	bool over;
};

/* --- the child ---------------------------------------------------------------------------- */

/* The kubelet's directories are made when it has never run yet, with its modes. */
static const struct file_rule rules[] = {
	{"<kubelet-dir>/plugins",
		FILE_READ | FILE_LIST | FILE_REPLACE | FILE_MKDIR | FILE_BIND | FILE_CONNECT,
		0750},
	{"<kubelet-dir>/plugins_registry", FILE_LIST | FILE_BIND | FILE_CONNECT, 0750},
	{"<cdi-dir>", FILE_READ | FILE_LIST | FILE_REPLACE, 0755},
	/* only a node with Multus has it */
	{"<devinfo-dir>", FILE_READ | FILE_LIST | FILE_REPLACE, 0},
	/* for the files of devices; what stands in bus/pci are links into devices */
	{"<sysfs-root>/bus/pci", FILE_LIST, 0},
	{"<sysfs-root>/devices", FILE_READ | FILE_LIST, 0},
};

static const char *const syscalls[] = {
	/* metadata files, CDI specifications and their directories; where the C library has two
	 * ways, an architecture may lack the older */
	"openat",
	"mkdir",
	"mkdirat",
	"renameat",
	"renameat2",
	"unlinkat",
	"getdents64",
	"fchmod",
	"fgetxattr", /* the SELinux label of the metadata files */
	"fsetxattr",
	"readlinkat", /* sysfs */
	/* sockets for the kubelet to find; no chmod, see bind.c */
	"unlink",
	"umask",
	"close_range",
};

const struct privileges files_privileges = {
	.program = "the writer of draplugind's files",
	.syscalls = syscalls,
	.n_syscalls = ARRAY_SIZE(syscalls),
	.files = rules,
	.n_files = ARRAY_SIZE(rules),
};

struct child {
	struct writer writer;
	/* it may write to these, and not to their successors */
	struct ruled_dir plugins, cdi, devinfo;
};

static bool is_shut_out(const struct child *c)
{
	const char *replaced = NULL;
	struct stat st;

	if (ruled_dir_is_replaced(&c->cdi, c->writer.cdi.dir))
		replaced = c->writer.cdi.dir;
	else if (ruled_dir_is_replaced(&c->plugins, c->writer.plugins_dir))
		replaced = c->writer.plugins_dir;
	else if (stat(c->writer.devinfo_dir, &st) == 0 &&
		 ruled_dir_is_replaced(&c->devinfo, c->writer.devinfo_dir)) /* or made since */
		replaced = c->writer.devinfo_dir;
	if (replaced)
		LOG(ERROR, FIELDS(F("directory", replaced)),
			"a directory was removed or replaced, starting over");
	return replaced;
}

static void serve(struct child *c, int parent)
{
	cleanup_free char *request = xcalloc(1, WRITER_MAX_REQUEST);
	struct answer answer;
	size_t n;

	while ((n = child_next(parent, request, WRITER_MAX_REQUEST)) > 0) {
		cleanup_close int fd = -1;

		answer = (struct answer){};
		if (writer_carry_out(&c->writer, request, n, &fd, &answer.err) < 0)
			answer.over = is_shut_out(c);
		else
			err_clear(&answer.err); /* one that was coped with */
		if (!writer_answers(request))
			continue;
		if (child_send(parent, &answer, sizeof(answer), fd) == 0)
			continue;
		(void)err_errno(&answer.err, errno, "handing over a socket");
		if (child_send(parent, &answer, sizeof(answer), -1) < 0)
			return;
	}
}

static int run_child(int parent, void *ctx)
{
	struct child *c = ctx;
	struct err err = ERR_INIT;

	/* a stop of the whole service is for the parent, which has work to finish */
	(void)signal(SIGTERM, SIG_IGN);
	(void)signal(SIGINT, SIG_IGN);
	if (privileges_drop(&files_privileges, NULL, &err) < 0 ||
		privileges_confine(&files_privileges,
			PLACES(PLACE("kubelet-dir", c->writer.kubelet_dir),
				PLACE("cdi-dir", c->writer.cdi.dir),
				PLACE("devinfo-dir", c->writer.devinfo_dir),
				PLACE("sysfs-root", c->writer.sysfs_root)),
			&err) < 0) {
		LOG(ERROR, FIELDS(F("err", err.message)), "no file can be written");
		return 1;
	}
	ruled_dir_init(&c->cdi, c->writer.cdi.dir);
	ruled_dir_init(&c->plugins, c->writer.plugins_dir);
	ruled_dir_init(&c->devinfo, c->writer.devinfo_dir);
	parent = child_settle(parent);
	if (parent < 0)
		return 1;
	serve(c, parent);
	writer_end(&c->writer);
	return 0;
}

/* --- the parent --------------------------------------------------------------------------- */

int files_start(struct files *f, const char *kubelet_dir, const char *cdi_dir, const char *devinfo_dir,
	const char *sysfs_root, bool omits_gates, struct err *err)
{
	struct child c = {
		.writer = {.kubelet_dir = kubelet_dir, .cdi = {.dir = cdi_dir}, .devinfo_dir = devinfo_dir,
			.sysfs_root = sysfs_root, .omits_gates = omits_gates}};
	const int size = WRITER_MAX_REQUEST;

	c.writer.plugins_dir = xasprintf("%s/" PLUGINS_DIR, kubelet_dir);
	*f = (struct files){.fd = child_start(run_child, &c, err)};
	free(c.writer.plugins_dir);
	if (f->fd < 0)
		return -1;
	/* without CAP_NET_ADMIN the usual size is what the largest claims may have */
	(void)setsockopt(f->fd, SOL_SOCKET, SO_SNDBUFFORCE, &size, sizeof(size));
	return 0;
}

void files_fini(struct files *f)
{
	close_fd(&f->fd);
}

[[nodiscard]] static int ask(struct files *f, const struct buf *request, int *ret_fd, struct err *err)
{
	struct answer answer;
	ssize_t n;

	*ret_fd = -1;
	if (child_send(f->fd, request->data, request->len, -1) < 0) {
		f->over = errno == EPIPE;
		return errno == EMSGSIZE ? err_set(err, ERR_INVALID,
						   "the claim's devices have too many attributes")
					 : child_failed(errno, CHILD_WORK, err);
	}
	n = child_receive(f->fd, &answer, sizeof(answer), 0, ret_fd);
	if (n != sizeof(answer)) {
		f->over = true; /* an answer that is left would be taken for the next one */
		return child_failed(n < 0 ? errno : EPIPE, CHILD_WORK, err);
	}
	f->over = answer.over;
	*err = answer.err;
	return err->kind == ERR_NONE ? 0 : -1;
}

[[nodiscard]] static int ask_done(struct files *f, const struct buf *request, struct err *err)
{
	cleanup_close int none = -1;

	return ask(f, request, &none, err);
}

int files_set_driver(struct files *f, const char *driver, struct err *err)
{
	cleanup_buf struct buf request = BUF_INIT;

	buf_printf(&request, "%c%s", SET_DRIVER, driver);
	return ask_done(f, &request, err);
}

int files_listen(struct files *f, enum files_socket which, struct err *err)
{
	char bytes[] = {LISTEN, (char)which};
	int fd;

	if (ask(f, &(struct buf){.data = bytes, .len = sizeof(bytes)}, &fd, err) < 0)
		return -1;
	return fd < 0 ? err_errno(err, EMFILE, "taking over a socket") : fd;
}

int files_look(struct files *f, enum files_socket which, struct err *err)
{
	char bytes[] = {LOOK, (char)which};

	return ask_done(f, &(struct buf){.data = bytes, .len = sizeof(bytes)}, err);
}

void files_unlink(struct files *f, enum files_socket which)
{
	char bytes[] = {UNLINK, (char)which};
	struct err ignored;

	(void)ask_done(f, &(struct buf){.data = bytes, .len = sizeof(bytes)}, &ignored);
}

static void put_claim(struct buf *request, enum writer_request what, const struct claim_ref *claim)
{
	buf_printf(request, "%c", (int)what);
	rec_pack(&rec_claim_ref, claim, request);
}

[[nodiscard]] static int ask_of_claim(struct files *f, enum writer_request what, const struct claim_ref *claim,
	const struct claim_prepare_result *prepared, struct err *err)
{
	cleanup_buf struct buf request = BUF_INIT;

	put_claim(&request, what, claim);
	if (prepared)
		rec_pack(&rec_claim_prepare_result, prepared, &request);
	return ask_done(f, &request, err);
}

int files_write(struct files *f, const struct claim_ref *claim,
	const struct claim_prepare_result *prepared, struct err *err)
{
	return ask_of_claim(f, WRITE, claim, prepared, err);
}

int files_write_first(struct files *f, const struct claim_ref *claim,
	const struct claim_prepare_result *prepared, struct err *err)
{
	return ask_of_claim(f, WRITE_FIRST, claim, prepared, err);
}

void files_expect(const struct files *f, const struct claim_ref *claim)
{
	cleanup_buf struct buf request = BUF_INIT;

	put_claim(&request, EXPECT, claim);
	/* if the child has ended, the next request fails */
	(void)child_send(f->fd, request.data, request.len, -1);
}

int files_cancel(struct files *f, const struct claim_ref *claim, struct err *err)
{
	return ask_of_claim(f, CANCEL, claim, NULL, err);
}

int files_remove(struct files *f, const struct claim_ref *claim, struct err *err)
{
	return ask_of_claim(f, REMOVE, claim, NULL, err);
}
