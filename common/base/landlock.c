/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Landlock. Root without capabilities still owns root's files; Landlock blocks access to them.
 *
 * A ruleset "handles" some operations, which are then forbidden everywhere, and its rules
 * permit some of these below a directory. This module handles every operation that the running
 * kernel knows, including those that no rule permits: devices, links. Each
 * version of the kernel's interface added some, and an unknown bit is an error, hence the table
 * of versions.
 *
 * A rule belongs to an inode, not to a path: if a directory is removed and created again, the
 * new one is inaccessible. A rule for its parent would avoid that, but a parent such as /run
 * contains files that are equivalent to root. So a rule is for the directory itself, which is
 * created if it is missing, and a daemon whose directory was replaced must restart.
 *
 * The kernel does not restrict stat(2), chmod(2), chown(2), and files of kernel-internal file
 * systems that are reached by /proc/<pid>/fd and /proc/<pid>/ns. A namespace that is mounted on
 * a file is restricted like that file (is_access_to_paths_allowed(), security/landlock/fs.c).
 *
 * glibc 2.36 has no functions for these system calls, and the header of Linux 6.1 ends with the
 * second version.
 */
#include "common/base/landlock.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <linux/landlock.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

/* include/uapi/linux/landlock.h of Linux 7.3 */
#ifndef LANDLOCK_ACCESS_FS_TRUNCATE
#define LANDLOCK_ACCESS_FS_TRUNCATE (1ULL << 14)
#endif
#ifndef LANDLOCK_ACCESS_FS_IOCTL_DEV
#define LANDLOCK_ACCESS_FS_IOCTL_DEV (1ULL << 15)
#endif
#ifndef LANDLOCK_ACCESS_FS_RESOLVE_UNIX
#define LANDLOCK_ACCESS_FS_RESOLVE_UNIX (1ULL << 16)
#endif
#ifndef LANDLOCK_ACCESS_NET_BIND_TCP
#define LANDLOCK_ACCESS_NET_BIND_TCP    (1ULL << 0)
#define LANDLOCK_ACCESS_NET_CONNECT_TCP (1ULL << 1)
#endif
#ifndef LANDLOCK_ACCESS_NET_BIND_UDP
#define LANDLOCK_ACCESS_NET_BIND_UDP         (1ULL << 2)
#define LANDLOCK_ACCESS_NET_CONNECT_SEND_UDP (1ULL << 3)
#endif
#ifndef LANDLOCK_SCOPE_ABSTRACT_UNIX_SOCKET
#define LANDLOCK_SCOPE_ABSTRACT_UNIX_SOCKET (1ULL << 0)
#define LANDLOCK_SCOPE_SIGNAL               (1ULL << 1)
#endif

/* struct landlock_ruleset_attr since version 6. An older kernel accepts it if the fields that
 * it does not know are 0. */
struct ruleset {
	uint64_t handled_access_fs, handled_access_net, scoped;
};

#define FIRST_RIGHTS (LANDLOCK_ACCESS_FS_REFER - 1) /* EXECUTE to MAKE_SYM */

/* The operations that each version added. before: what remains possible without them for a
 * process with the system call filter of privileges_confine.c. */
static const struct {
	int version;
	struct ruleset rights;
	const char *before;
} versions[] = {
	{1, {.handled_access_fs = FIRST_RIGHTS}, NULL},
	{2, {.handled_access_fs = LANDLOCK_ACCESS_FS_REFER}, NULL},
	{3, {.handled_access_fs = LANDLOCK_ACCESS_FS_TRUNCATE}, NULL},
	{4,
		{.handled_access_net =
				LANDLOCK_ACCESS_NET_BIND_TCP | LANDLOCK_ACCESS_NET_CONNECT_TCP},
		NULL},
	{5, {.handled_access_fs = LANDLOCK_ACCESS_FS_IOCTL_DEV}, NULL},
	{6, {.scoped = LANDLOCK_SCOPE_ABSTRACT_UNIX_SOCKET | LANDLOCK_SCOPE_SIGNAL},
		"abstract sockets (restricted from Linux 6.12 on)"},
	{9, {.handled_access_fs = LANDLOCK_ACCESS_FS_RESOLVE_UNIX},
		"other programs' sockets (restricted from Linux 7.1 on)"},
	{10,
		{.handled_access_net = LANDLOCK_ACCESS_NET_BIND_UDP |
				       LANDLOCK_ACCESS_NET_CONNECT_SEND_UDP},
		NULL},
};

#define WRITE (LANDLOCK_ACCESS_FS_WRITE_FILE | LANDLOCK_ACCESS_FS_TRUNCATE)

static const struct {
	enum file_access access;
	uint64_t rights;
} rights_of_access[] = {
	{FILE_READ, LANDLOCK_ACCESS_FS_READ_FILE},
	{FILE_LIST, LANDLOCK_ACCESS_FS_READ_DIR},
	{FILE_WRITE, WRITE},
	{FILE_REPLACE, WRITE | LANDLOCK_ACCESS_FS_MAKE_REG | LANDLOCK_ACCESS_FS_REMOVE_FILE},
	{FILE_MKDIR, LANDLOCK_ACCESS_FS_MAKE_DIR | LANDLOCK_ACCESS_FS_REMOVE_DIR},
	{FILE_BIND, LANDLOCK_ACCESS_FS_MAKE_SOCK | LANDLOCK_ACCESS_FS_REMOVE_FILE},
	{FILE_CONNECT, LANDLOCK_ACCESS_FS_RESOLVE_UNIX},
	{FILE_EXECUTE, LANDLOCK_ACCESS_FS_EXECUTE},
};

/* The rights that a rule for a file, not a directory, can have. */
#define FILE_RIGHTS                                                                            \
	(LANDLOCK_ACCESS_FS_EXECUTE | LANDLOCK_ACCESS_FS_READ_FILE | WRITE |                   \
		LANDLOCK_ACCESS_FS_RESOLVE_UNIX)

/* --- the ruleset -------------------------------------------------------------------------- */

/* The version of the kernel's interface, or 0 and the reason in err. */
[[nodiscard]] static int find_version(struct err *err)
{
	const long version = syscall(
		SYS_landlock_create_ruleset, NULL, 0, LANDLOCK_CREATE_RULESET_VERSION);

	if (version > 0)
		return (int)version;
	(void)err_set(err, ERR_UNAVAILABLE, "%s",
		errno == ENOSYS	      ? "this kernel has no Landlock"
		: errno == EOPNOTSUPP ? "Landlock is switched off: see lsm= in kernel-parameters(7)"
				      : "the container forbids Landlock");
	return 0;
}

void landlock_left_open(struct buf *to)
{
	struct err err = ERR_INIT;
	const int version = find_version(&err);

	if (version == 0)
		buf_printf(to, "files and sockets (%s)", err.message);
	for (size_t i = 0; version > 0 && i < ARRAY_SIZE(versions); i++)
		if (versions[i].version > version && versions[i].before)
			buf_printf(to, "%s%s", to->len ? ", " : "", versions[i].before);
}

static struct ruleset handled_by(int version, bool uses_network)
{
	struct ruleset all = {};

	for (size_t i = 0; i < ARRAY_SIZE(versions) && versions[i].version <= version; i++) {
		all.handled_access_fs |= versions[i].rights.handled_access_fs;
		all.handled_access_net |= versions[i].rights.handled_access_net;
		all.scoped |= versions[i].rights.scoped;
	}
	/* the process is a client: it may connect and query name servers, but not listen */
	if (uses_network)
		all.handled_access_net &= LANDLOCK_ACCESS_NET_BIND_TCP;
	return all;
}

static uint64_t rights_of(unsigned access)
{
	uint64_t rights = 0;

	for (size_t i = 0; i < ARRAY_SIZE(rights_of_access); i++)
		if (access & rights_of_access[i].access)
			rights |= rights_of_access[i].rights;
	return rights;
}

/* --- the paths of a rule ------------------------------------------------------------------ */

typedef int path_fn(
	void *ctx, const struct file_rule *rule, int at, const char *path, struct err *err);

struct visit {
	path_fn *fn;
	void *ctx;
};

[[nodiscard]] static int visit_below(const struct visit *v, const struct file_rule *rule, const char *dir,
	const char *rest, struct err *err)
{
	cleanup_free char *path = xasprintf("%s%s", dir, rest);

	return v->fn(v->ctx, rule, AT_FDCWD, path, err);
}

/* rest follows the place in the rule's path: "" or "/plugins". */
[[nodiscard]] static int visit_place(const struct visit *v, const struct file_rule *rule,
	const struct file_place *place, const char *rest, struct err *err)
{
	if (place->path && visit_below(v, rule, place->path, rest, err) < 0)
		return -1;
	for (size_t i = 0; place->paths && i < place->paths->n; i++)
		if (visit_below(v, rule, place->paths->v[i], rest, err) < 0)
			return -1;
	if (place->dir_fd > 0)
		return v->fn(v->ctx, rule, place->dir_fd, *rest ? rest + 1 : ".", err);
	return 0;
}

[[nodiscard]] static int visit_rule(const struct visit *v, const struct file_rule *rule,
	const struct file_place *places, struct err *err)
{
	const char *name = rule->path + 1, *end = strchr(name, '>');

	if (*rule->path != '<')
		return v->fn(v->ctx, rule, AT_FDCWD, rule->path, err);
	assert(end);
	for (const struct file_place *place = places; place && place->name; place++)
		if (strncmp(place->name, name, (size_t)(end - name)) == 0 &&
			place->name[end - name] == '\0')
			return visit_place(v, rule, place, end + 1, err);
	return 0;
}

/* --- creating directories ----------------------------------------------------------------- */

[[nodiscard]] static int make_dir(void *ctx UNUSED, const struct file_rule *rule, int at, const char *path,
	struct err *err)
{
	/* set the mode explicitly, because the umask restricts mkdirat() */
	if (!rule->make || mkdirat(at, path, rule->make) < 0)
		return 0;
	return fchmodat(at, path, rule->make, 0) < 0 ? err_errno(err, errno, "%s", path) : 0;
}

void landlock_make_dirs(
	const struct file_rule *rules, size_t n_rules, const struct file_place *places)
{
	const struct visit making = {.fn = make_dir};
	struct err none;

	for (size_t i = 0; i < n_rules; i++)
		(void)visit_rule(&making, &rules[i], places, &none);
}

/* --- confining ---------------------------------------------------------------------------- */

struct ruleset_in_work {
	int fd;
	uint64_t handled;
};

[[nodiscard]] static int add_path(
	void *ctx, const struct file_rule *rule, int at, const char *path, struct err *err)
{
	const struct ruleset_in_work *set = ctx;
	struct landlock_path_beneath_attr attr = {
		.allowed_access = rights_of(rule->access) & set->handled};
	cleanup_close int fd = -1;
	struct stat st;

	/* this kernel does not restrict the operation */
	if (attr.allowed_access == 0)
		return 0;
	fd = openat(at, path, O_PATH | O_CLOEXEC);
	/* the process cannot open a file that it cannot reach */
	if (fd < 0 && !rule->make && (errno == ENOENT || errno == ENOTDIR || errno == EACCES))
		return 0;
	if (fd < 0 || fstat(fd, &st) < 0)
		return err_errno(err, errno, "%s", path);
	if (!S_ISDIR(st.st_mode))
		attr.allowed_access &= FILE_RIGHTS;
	attr.parent_fd = fd;
	if (attr.allowed_access && syscall(SYS_landlock_add_rule, set->fd,
					   LANDLOCK_RULE_PATH_BENEATH, &attr, 0) < 0)
		return err_errno(err, errno, "a rule for %s", path);
	return 0;
}

int landlock_confine(const struct file_rule *rules, size_t n_rules,
	const struct file_place *places, bool uses_network, struct err *err)
{
	const int version = find_version(err);
	const struct ruleset handled = handled_by(version, uses_network);
	struct ruleset_in_work set = {.handled = handled.handled_access_fs};
	const struct visit adding = {.fn = add_path, .ctx = &set};
	cleanup_close int fd = -1;

	if (version == 0)
		return 1;
	fd = (int)syscall(SYS_landlock_create_ruleset, &handled, sizeof(handled), 0);
	if (fd < 0)
		return err_errno(err, errno, "making a Landlock ruleset");
	set.fd = fd;
	for (size_t i = 0; i < n_rules; i++)
		if (visit_rule(&adding, &rules[i], places, err) < 0)
			return -1;
	if (syscall(SYS_landlock_restrict_self, fd, 0) < 0)
		return err_errno(err, errno, "enforcing the Landlock ruleset");
	return 0;
}

/* --- replaced directories ----------------------------------------------------------------- */

void ruled_dir_init(struct ruled_dir *dir, const char *path)
{
	struct stat st = {};

	(void)stat(path, &st);
	*dir = (struct ruled_dir){.dev = st.st_dev, .ino = st.st_ino};
}

bool ruled_dir_is_replaced(const struct ruled_dir *dir, const char *path)
{
	struct stat st;

	return stat(path, &st) < 0 || st.st_dev != dir->dev || st.st_ino != dir->ino || st.st_nlink == 0;
}

/* --- helpers for writing and describing rules --------------------------------------------- */

static void add_dir_of(struct strlist *dirs, const char *file)
{
	cleanup_free char *copy = xstrdup(file);
	const char *dir = dirname(copy);

	strlist_add_once(dirs, dir);
}

void landlock_add_dirs_of(struct strlist *dirs, const char *file)
{
	cleanup_free char *target = realpath(file, NULL);

	add_dir_of(dirs, file);
	if (target)
		add_dir_of(dirs, target);
}
