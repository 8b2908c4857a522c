/* SPDX-License-Identifier: Apache-2.0 */
#include "netclaim-run/mounts.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "common/base/util.h"

/* A sysfs shows the links of the namespace in which it was mounted. Cgroups, BPF and tracing are mounted below the old one, and
 * ip-netns(8) loses them. */
[[nodiscard]] static int replace_sysfs(struct err *err)
{
	static const char *const kept[] = {"fs", "kernel", "firmware"};
	cleanup_close int old = open("/sys", O_PATH | O_DIRECTORY | O_CLOEXEC);
	struct statvfs was;

	if (old < 0 || fstatvfs(old, &was) < 0 ||
		mount("sysfs", "/sys", "sysfs",
			MS_NOSUID | MS_NODEV | MS_NOEXEC |
				(was.f_flag & ST_RDONLY ? MS_RDONLY : 0),
			NULL) < 0)
		return err_errno(err, errno, "mounting /sys");
	for (size_t i = 0; i < ARRAY_SIZE(kept); i++) {
		cleanup_free char *from = xasprintf("/proc/self/fd/%d/%s", old, kept[i]);
		cleanup_free char *to = xasprintf("/sys/%s", kept[i]);

		if (mount(from, to, NULL, MS_BIND | MS_REC, NULL) < 0 && errno != ENOENT)
			return err_errno(err, errno, "mounting %s", to);
	}
	return 0;
}

[[nodiscard]] static int replace_etc(const char *netns_name, struct err *err)
{
	cleanup_free char *path = xasprintf("/etc/netns/%s", netns_name);
	DIR *dir = opendir(path);
	int rc = 0;

	if (!dir)
		return errno == ENOENT ? 0 : err_errno(err, errno, "%s", path);
	for (const struct dirent *entry; (entry = readdir(dir));) {
		cleanup_free char *from = xasprintf("%s/%s", path, entry->d_name);
		cleanup_free char *to = xasprintf("/etc/%s", entry->d_name);

		if (*entry->d_name != '.' && mount(from, to, NULL, MS_BIND, NULL) < 0)
			rc = err_errno(err, errno, "mounting %s on %s", from, to);
	}
	(void)closedir(dir);
	return rc;
}

/* The mount covers a symbolic link itself, because the kernel would remove a mount on its target
 * when the host's resolver replaces that file. The new file's tmpfs is briefly mounted on /sys,
 * a directory that is known to exist. */
[[nodiscard]] static int replace_resolver(const char *text, struct err *err)
{
	cleanup_close int old = open("/etc/resolv.conf", O_PATH | O_NOFOLLOW | O_CLOEXEC);
	cleanup_free char *target = xasprintf("/proc/self/fd/%d", old);
	const ssize_t len = (ssize_t)strlen(text);
	int fd, rc = 0;

	if (old < 0 ||
		mount("tmpfs", "/sys", "tmpfs", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL) < 0)
		return err_errno(err, errno, "replacing /etc/resolv.conf");
	fd = open("/sys/resolv.conf", O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
	if (fd < 0 || fchmod(fd, 0644) < 0 || write(fd, text, (size_t)len) != len ||
		mount("/sys/resolv.conf", target, NULL, MS_BIND, NULL) < 0)
		rc = err_errno(err, errno, "replacing /etc/resolv.conf");
	close_fd(&fd);
	(void)umount2("/sys", MNT_DETACH);
	return rc;
}

static bool has_own_resolver(const char *netns_name)
{
	cleanup_free char *path = xasprintf("/etc/netns/%s/resolv.conf", netns_name);

	return access(path, F_OK) == 0;
}

int mounts_follow_network(const char *netns_name, const char *resolver, struct err *err)
{
	if (unshare(CLONE_NEWNS) < 0 || mount(NULL, "/", NULL, MS_SLAVE | MS_REC, NULL) < 0)
		return err_errno(err, errno, "making a mount namespace");
	if (replace_sysfs(err) < 0 || (netns_name && replace_etc(netns_name, err) < 0))
		return -1;
	if (!resolver || (netns_name && has_own_resolver(netns_name)))
		return 0;
	return replace_resolver(resolver, err);
}
