/* SPDX-License-Identifier: Apache-2.0 */
/* The file has three lines: the message, the path of the configuration, and its version. */
#include "common/base/start_failure.h"

#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/base/identity.h"
#include "common/base/text_file.h"

#define FILE_NAME "start-failure"
#define FILE_MODE 0640 /* the message may quote the configuration */
#define MAX_BYTES 8192

/* A text that changes with the file; NULL if this user may not look at it. */
static char *version_of_file(const char *path)
{
	struct stat st;

	if (stat(path, &st) < 0)
		return errno == EACCES ? NULL : xstrdup("absent");
	return xasprintf("%ju %jd %jd.%09ld", (uintmax_t)st.st_ino, (intmax_t)st.st_size,
		(intmax_t)st.st_ctim.tv_sec, (long)st.st_ctim.tv_nsec);
}

struct start_attempt start_attempt_begin(
	const char *runtime_dir, const char *config, const char *group)
{
	cleanup_free char *cwd = config && *config != '/' ? getcwd(NULL, 0) : NULL;
	char *path = cwd ? xasprintf("%s/%s", cwd, config) : xstrdup(config ? config : "");

	return (struct start_attempt){.runtime_dir = runtime_dir,
		.group = group,
		.config = path,
		.version = version_of_file(path)};
}

/* Root without CAP_CHOWN, as under systemd, can create a file in any group, but not change its group. */
static void write_failure(const struct start_attempt *attempt, int dir_fd, const char *message)
{
	cleanup_free char *line = xstrdup(message), *text = NULL;
	const gid_t own = getegid();
	gid_t group = own;
	struct err ignored;
	bool has_group;

	str_sanitize(line);
	text = xasprintf("%s\n%s\n%s\n", line, attempt->config,
		attempt->version ? attempt->version : "");
	has_group = attempt->group && group_parse(attempt->group, &group, &ignored) == 0 &&
		    setegid(group) == 0;
	(void)file_write_unsynced(dir_fd, FILE_NAME, text, strlen(text), FILE_MODE, &ignored);
	if (has_group && setegid(own) < 0)
		abort();
}

void start_attempt_end(struct start_attempt *attempt, const struct err *failure)
{
	cleanup_close int dir_fd =
		open(attempt->runtime_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (dir_fd >= 0 && !failure)
		(void)unlinkat(dir_fd, FILE_NAME, 0);
	else if (dir_fd >= 0 && failure->kind != ERR_CONFLICT) /* else another statd runs */
		write_failure(attempt, dir_fd, failure->message);
	free(take_ptr(attempt->config));
	free(take_ptr(attempt->version));
}

char *start_failure_describe(const char *runtime_dir)
{
	cleanup_free char *path = xasprintf("%s/" FILE_NAME, runtime_dir), *present = NULL;
	cleanup_close int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	cleanup_buf struct buf text = BUF_INIT;
	char *rest, *message, *config, *version;
	struct err ignored;

	if (fd < 0 || text_read(fd, path, MAX_BYTES, &text, &ignored) < 0 || text.len == 0)
		return NULL;
	rest = text.data;
	message = strsep(&rest, "\n");
	config = strsep(&rest, "\n");
	version = strsep(&rest, "\n");
	if (!version)
		return NULL;
	str_sanitize(message);
	present = version_of_file(config);
	if (!present || !*version || str_equal(present, version))
		return xasprintf("statd's last start failed: %s", message);
	str_sanitize(config);
	return xasprintf(
		"statd has not started since %s was changed. If this lasts, run 'systemctl restart netclaim.target'.",
		config);
}
