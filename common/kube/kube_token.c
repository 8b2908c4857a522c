/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The kubelet writes a new token into a new directory and swaps a symbolic link on the path, so
 * that the file is another one, with another device or inode. Another program may write into the
 * same file: that changes its size or time. Time has a resolution, though: so once a minute it is read
 * whatever it looks like.
 *
 * The file is on this machine, and small: reading it blocks for no time.
 */
#include "common/kube/kube_token.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "common/kube/kube_access.h"
#include "common/kube/kube_expiry.h"

#define TOKEN_MAX_AGE_MS 60000

void kube_token_fini(struct kube_token *token)
{
	free(token->path);
	kube_secret_free(token->value);
	kube_secret_free(token->successor);
	*token = (struct kube_token){};
}

static bool is_same_file(const struct kube_token *token, const struct stat *st)
{
	return token->dev == st->st_dev && token->ino == st->st_ino &&
	       token->size == st->st_size && token->mtime.tv_sec == st->st_mtim.tv_sec &&
	       token->mtime.tv_nsec == st->st_mtim.tv_nsec;
}

int kube_token_check(const char *text, struct err *err)
{
	if (!*text)
		return err_set(err, ERR_UNAVAILABLE, "is empty");
	for (const char *c = text; *c; c++)
		if (*c <= ' ' || *c > '~')
			return err_set(err, ERR_UNAVAILABLE,
				"is no token: byte %td of it is no printable character",
				c - text + 1);
	return 0;
}

[[nodiscard]] static int read_text(int fd, char **ret, struct err *err)
{
	size_t len;

	if (kube_secret_read(fd, KUBE_TOKEN_MAX_BYTES, ret, err) < 0)
		return -1;
	for (len = strlen(*ret); len > 0 && strchr(" \t\r\n", (*ret)[len - 1]); len--)
		(*ret)[len - 1] = '\0';
	if (kube_token_check(*ret, err) == 0)
		return 0;
	kube_secret_free(take_ptr(*ret));
	return -1;
}

[[nodiscard]] static int read_file(struct kube_token *token, char **ret, struct err *err)
{
	cleanup_close int fd = open(token->path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	struct stat st;

	if (fd < 0 || fstat(fd, &st) < 0)
		return err_errno(err, errno, "%s", token->path);
	if (read_text(fd, ret, err) < 0)
		return err_wrap(err, "%s", token->path);
	token->dev = st.st_dev;
	token->ino = st.st_ino;
	token->size = st.st_size;
	token->mtime = st.st_mtim;
	token->read_ms = now_ms();
	return 0;
}

static bool is_fresh(const struct kube_token *token)
{
	struct stat st;

	return token->value && now_ms() - token->read_ms < TOKEN_MAX_AGE_MS &&
	       stat(token->path, &st) == 0 && is_same_file(token, &st);
}

static void replace(struct kube_token *token, char *value)
{
	if (!str_equal(token->value, value)) {
		token->generation++;
		kube_secret_free(token->value);
		token->value = value;
		if (token->on_replaced)
			token->on_replaced(token->ctx);
	} else {
		kube_secret_free(value);
	}
	token->complained = false;
}

void kube_token_set_successor(struct kube_token *token, const char *successor)
{
	if (str_equal(token->successor, successor))
		return;
	token->generation++;
	kube_secret_free(token->successor);
	token->successor = xstrdup_opt(successor);
}

int kube_token_refresh(struct kube_token *token, bool force, struct err *err)
{
	char *value = NULL;

	if (!token->path || (!force && is_fresh(token)))
		return 0;
	if (read_file(token, &value, err) == 0) {
		replace(token, value);
		return 0;
	}
	(void)err_wrap(err, "the token");
	err->kind = ERR_UNAVAILABLE;
	if (!token->value)
		return -1;
	if (!token->complained)
		LOG(WARN, FIELDS(F("err", err->message)),
			"the token of the API server cannot be read again, the old one is "
			"used");
	token->complained = true;
	return 0;
}
