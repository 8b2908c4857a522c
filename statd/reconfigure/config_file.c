/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/reconfigure/config_file.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "common/base/file.h"
#include "common/base/log.h"
#include "common/base/text_file.h"
#include "statd/reconfigure/reconfigure.h"

#define COPY_MODE  0600 /* the file may be for root only */
#define READ_FLAGS (O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY)

/* fd may be the -1 of an open() that has just failed. */
[[nodiscard]] static int read_text(int fd, const char *name, struct buf *ret, struct err *err)
{
	struct stat st;

	if (fd < 0 || fstat(fd, &st) < 0)
		return err_errno(err, errno, "%s", name);
	if (!S_ISREG(st.st_mode))
		return err_set(err, ERR_INVALID, "%s: is not a regular file", name);
	return text_read(fd, name, DOC_MAX_BYTES, ret, err);
}

[[nodiscard]] static int read_config(const struct statd *s, int fd, const char *name,
	struct buf *ret_text, struct node_config *ret, struct err *err)
{
	if (read_text(fd, name, ret_text, err) < 0)
		return -1;
	return config_parse(name, ret_text, s->options->node_name, ret, err);
}

/* --- the copy ----------------------------------------------------------------------------- */

static bool copy_equals(int dir_fd, const struct buf *text)
{
	cleanup_close int fd = openat(dir_fd, CONFIG_FILE_COPY, READ_FLAGS | O_NOFOLLOW);
	cleanup_buf struct buf copy = BUF_INIT;
	struct err ignored;

	return read_text(fd, CONFIG_FILE_COPY, &copy, &ignored) == 0 && copy.len == text->len &&
	       memcmp(copy.data, text->data, copy.len) == 0;
}

static void save_copy(const struct statd *s, const struct buf *text)
{
	struct err err;

	if (!s->options->standalone || copy_equals(store_dir_fd(s->store), text))
		return;
	if (file_write_atomic(store_dir_fd(s->store), CONFIG_FILE_COPY, text->data, text->len,
		    COPY_MODE, &err) < 0)
		LOG(WARN, FIELDS(F("err", err.message)),
			"the accepted configuration cannot be saved for a restart");
}

/* A file that was deleted is a decision, and no mistake. */
static bool may_use_copy(const struct statd_options *o)
{
	cleanup_free char *copy = NULL;
	struct stat st;

	if (!o->standalone || !o->claims_dir || (lstat(o->config, &st) < 0 && errno == ENOENT))
		return false;
	copy = xasprintf("%s/" CONFIG_FILE_COPY, o->claims_dir);
	return lstat(copy, &st) == 0 || errno == EACCES;
}

/* --- the start ---------------------------------------------------------------------------- */

int config_file_open(struct statd *s, struct err *err)
{
	const char *path = s->options->config;
	cleanup_close int fd = open(path, READ_FLAGS);

	if (read_config(s, fd, path, &s->config_file.text, &s->config, err) == 0)
		return 0;
	if (!may_use_copy(s->options))
		return err_wrap(err, "configuration");
	s->config_file.refusal = xstrdup(err->message);
	return 0;
}

[[nodiscard]] static int use_copy(struct statd *s, struct err *err)
{
	cleanup_free char *name = xasprintf("%s/" CONFIG_FILE_COPY, s->options->claims_dir);
	cleanup_close int fd =
		openat(store_dir_fd(s->store), CONFIG_FILE_COPY, READ_FLAGS | O_NOFOLLOW);
	cleanup_buf struct buf text = BUF_INIT;
	struct err why;

	if (read_config(s, fd, name, &text, &s->config, &why) < 0) {
		LOG(WARN, FIELDS(F("err", why.message)),
			"the saved configuration cannot be used");
		return err_set(err, ERR_INVALID, "configuration: %s", s->config_file.refusal);
	}
	LOG(ERROR, FIELDS(F("err", s->config_file.refusal)),
		"invalid configuration; starting with the last accepted one");
	return 0;
}

int config_file_settle(struct statd *s, struct err *err)
{
	cleanup_buf struct buf text = s->config_file.text;

	s->config_file.text = (struct buf)BUF_INIT;
	if (s->config_file.refusal)
		return use_copy(s, err);
	save_copy(s, &text);
	return 0;
}

/* --- a reload ----------------------------------------------------------------------------- */

[[nodiscard]] static int check_reload(const struct statd *s, const char *path, struct err *err)
{
	if (!str_equal(path, s->options->config))
		return err_set(err, ERR_CONFLICT,
			"statd was not started with --config %s: restart it to change its options",
			path);
	if (s->reload_call)
		return err_set(err, ERR_BUSY, "another reload is under way");
	return 0;
}

/* The name is a part of the claims, and of the MAC addresses that are derived. */
[[nodiscard]] static int check_node_name(
	const struct statd *s, const struct node_config *next, struct err *err)
{
	if (str_equal(next->node_name, s->config.node_name))
		return 0;
	return err_set(err, ERR_CONFLICT,
		"%s: metadata.name: a change from %s to %s needs a restart of statd",
		s->options->config, s->config.node_name, next->node_name);
}

void config_file_reload(
	struct statd *s, struct rpc_call *call, const struct config_reload *request, int fd)
{
	cleanup_buf struct buf text = BUF_INIT;
	struct node_config next = {};
	struct err err;

	if (check_reload(s, request->path, &err) < 0) {
		rpc_reply_err(call, &err);
		return;
	}
	if (read_config(s, fd, request->path, &text, &next, &err) < 0 ||
		check_node_name(s, &next, &err) < 0) {
		LOG(ERROR, FIELDS(F("err", err.message)),
			"invalid configuration; the last accepted one stays in use");
		str_replace(&s->config_file.refusal, err.message);
		rpc_reply_err(call, &err);
	} else {
		LOG(INFO, NO_FIELDS, "configuration reloaded");
		free(take_ptr(s->config_file.refusal));
		save_copy(s, &text);
		reconfigure_apply(s, &next);
		reconfigure_answer(s, call);
	}
	config_fini(&next);
	if (s->ready)
		config_file_show_ready(s);
}

/* --- the status --------------------------------------------------------------------------- */

void config_file_show_ready(const struct statd *s)
{
	cleanup_free char *note = reconfigure_file_note(s);

	daemon_status("ready%s%s", note ? "; " : "", note ? note : "");
}

void config_file_fini(struct statd *s)
{
	buf_fini(&s->config_file.text);
	free(take_ptr(s->config_file.refusal));
}
