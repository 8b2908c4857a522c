/* SPDX-License-Identifier: Apache-2.0 */
/*
 * /proc/sys/net shows the namespace of the process that opens a file in it, even below a
 * directory that was opened elsewhere (proc_sys_lookup(), fs/proc/proc_sysctl.c). So the
 * directory is opened once at startup, and openat2(2) prevents names from a peer from leaving
 * it.
 */
#include "netnsd/kernel/sysctls.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/openat2.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>

#include "common/netdev/links/pod_marks.h"

#define MAX_TICK_MS 10 /* the kernel rounds the times of neighbors to its clock */

/* below net */
static const struct {
	const char *path, *name;
} folders[] = {
	[SYSCTL_IPV4] = {"ipv4/conf", "ipv4.conf"},
	[SYSCTL_IPV6] = {"ipv6/conf", "ipv6.conf"},
	[SYSCTL_NEIGH_IPV4] = {"ipv4/neigh", "ipv4.neigh"},
	[SYSCTL_NEIGH_IPV6] = {"ipv6/neigh", "ipv6.neigh"},
};

static bool has_folder(const struct sysctl_job *job, const char *path)
{
	struct open_how how = {.flags = O_PATH | O_CLOEXEC, .resolve = RESOLVE_BENEATH};
	cleanup_close int fd = (int)syscall(SYS_openat2, job->dir_fd, path, &how, sizeof(how));

	return fd >= 0 || errno != ENOENT;
}

/* Whether the interface exists, but without IPv6. */
static bool has_only_ipv4(const struct sysctl_job *job, const char *if_name)
{
	char ipv4[NAME_MAX], ipv6[NAME_MAX];

	(void)snprintf(ipv4, sizeof(ipv4), "ipv4/conf/%s", if_name);
	(void)snprintf(ipv6, sizeof(ipv6), "ipv6/conf/%s", if_name);
	return has_folder(job, ipv4) && !has_folder(job, ipv6);
}

[[nodiscard]] static int open_setting(const struct sysctl_job *job, const char *if_name,
	const struct sysctl_setting *s, int flags, struct err *err)
{
	struct open_how how = {
		.flags = (unsigned)flags | O_CLOEXEC,
		.resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS | RESOLVE_NO_MAGICLINKS,
	};
	char path[PATH_MAX];
	int prefix, n;
	long fd;

	prefix = snprintf(path, sizeof(path), "%s/%s/", folders[s->family.v].path, if_name);
	n = snprintf(path + prefix, sizeof(path) - (size_t)prefix, "%s", s->leaf);
	if (n < 0 || n >= (int)sizeof(path) - prefix)
		return err_set(err, ERR_INVALID, "its name is too long");
	/* a dot separates path components; the interface is one component, even if it
		 * contains dots */
	for (char *c = path + prefix; *c; c++)
		if (*c == '.')
			*c = '/';
	fd = syscall(SYS_openat2, job->dir_fd, path, &how, sizeof(how));
	if (fd >= 0)
		return (int)fd;
	(void)err_errno(err, errno,
		errno == ENOENT ? "the interface has no such sysctl" : "opening it");
	if (err->sys != ENOENT || !str_has_prefix(path, "ipv6/"))
		return -1;
	if (!has_folder(job, "ipv6"))
		return err_kernel_needs(err, KERNEL_IPV6);
	if (has_only_ipv4(job, if_name))
		return err_errno(
			err, ENOENT, "an interface with an MTU below 1280 has no IPv6 sysctls");
	return -1;
}

#define SPACE " \t\r\n"

static bool equal_trimmed(const char *a, const char *b)
{
	size_t a_len, b_len;

	a += strspn(a, SPACE);
	b += strspn(b, SPACE);
	a_len = strlen(a);
	b_len = strlen(b);
	while (a_len && strchr(SPACE, a[a_len - 1]))
		a_len--;
	while (b_len && strchr(SPACE, b[b_len - 1]))
		b_len--;
	return a_len == b_len && memcmp(a, b, a_len) == 0;
}

/* A kernel's value that does not fit is longer than any value of a request, so it still compares as different. */
#define VALUE_SIZE (REC_MAX_TEXT + 1)

[[nodiscard]] static int read_setting(const struct sysctl_job *job, const char *if_name,
	const struct sysctl_setting *s, char out[static VALUE_SIZE], struct err *err)
{
	cleanup_close int fd = open_setting(job, if_name, s, O_RDONLY, err);
	const ssize_t n = fd < 0 ? 0 : read(fd, out, VALUE_SIZE - 1);

	if (n < 0 && errno != EIO) /* EIO: stable_secret, while it has no value */
		return err_errno(err, errno, "reading it");
	out[MAX(n, 0)] = '\0';
	return fd < 0 ? -1 : 0;
}

/* Only the node's first namespace has neigh/default. The loopback interface got its values from there. */
[[nodiscard]] static int write_setting(const struct sysctl_job *job, const char *if_name,
	const struct sysctl_setting *s, struct err *err)
{
	const char *model = s->family.v >= SYSCTL_NEIGH_IPV4 ? "lo" : "default";
	char present[VALUE_SIZE], initial[VALUE_SIZE];
	const char *value = s->value ? s->value : initial;
	cleanup_close int fd = -1;

	if (read_setting(job, if_name, s, present, err) < 0 ||
		(!s->value && read_setting(job, model, s, initial, err) < 0))
		return -1;
	if (equal_trimmed(present, value))
		return 0;
	fd = open_setting(job, if_name, s, O_WRONLY, err);
	if (fd < 0)
		return -1;
	if (write(fd, value, strlen(value)) < 0)
		return err_errno(err, errno, "writing it");
	return 0;
}

/* A setting without if_present comes from a claim or network, so its error gets the cure for a user's mistake. */
[[nodiscard]] static int refuse_setting(
	const struct sysctl_job *job, const struct sysctl_setting *s, struct err *err)
{
	(void)err_wrap(err, "net.%s.%s.%s = \"%s\"", folders[s->family.v].name,
		job->sysctls->if_name, s->leaf, s->value ? s->value : "(default)");
	if (s->if_present.v || !s->value || err->kind == ERR_BUSY)
		return -1;
	if (err->kind == ERR_INTERNAL) /* as for a sysctl that can only be read */
		err->kind = ERR_INVALID;
	return err_advise(err, CURE_OF_SETTING);
}

/* An interface routes 127.0.0.0/8 if its own value or that of "all" is 1. So the value moves from "all" to eth0. */
[[nodiscard]] static int confine_localnet(
	const struct sysctl_job *job, const struct sysctl_setting *off, struct err *err)
{
	struct sysctl_setting kept = *off;
	char of_all[VALUE_SIZE];

	if (read_setting(job, "all", off, of_all, err) < 0)
		return -1;
	if (equal_trimmed(of_all, "0"))
		return 0;
	kept.value = of_all;
	if (write_setting(job, POD_OWN_LINK, &kept, err) < 0 && err->sys != ENOENT)
		return -1;
	return write_setting(job, "all", off, err);
}

[[nodiscard]] static int apply_setting(
	const struct sysctl_job *job, const struct sysctl_setting *s, struct err *err)
{
	if (s->family.v == SYSCTL_IPV4 && str_equal(s->leaf, SYSCTL_LOCALNET) &&
		str_equal(s->value, "0") && confine_localnet(job, s, err) < 0)
		return -1;
	return write_setting(job, job->sysctls->if_name, s, err);
}

int sysctls_write(const struct sysctl_job *job, struct err *err)
{
	const struct sysctl_setting forwarding = {{SYSCTL_IPV6, true}, "forwarding", "0", {}};

	if (job->sysctls->stops_ipv6_forwarding.v &&
		write_setting(job, "all", &forwarding, err) < 0 && err->sys != ENOENT)
		return err_wrap(err, "net.ipv6.conf.all.forwarding");
	LIST_FOR_EACH (const struct sysctl_setting, s, &job->sysctls->settings)
		if (apply_setting(job, s, err) < 0 && !(s->if_present.v && err->sys == ENOENT))
			return refuse_setting(job, s, err);
	return 0;
}

/* The kernel shows numbers and times in its own form. */
static bool has_value(const struct sysctl_setting *s, const char *present)
{
	char *end;
	const long long wanted = strtoll(s->value, &end, 0);

	if (end == s->value || end[strspn(end, SPACE)])
		return equal_trimmed(present, s->value);
	if (s->family.v >= SYSCTL_NEIGH_IPV4 && str_has_suffix(s->leaf, "_ms") && wanted >= 0)
		return llabs(strtoll(present, NULL, 10) - wanted) < MAX_TICK_MS;
	return strtoll(present, NULL, 10) == wanted;
}

/* The kernel uses the higher of the interface's value and that of "all". netclaim sets at most 1. */
static void check_arp_ignore(
	const struct sysctl_job *job, const char *if_name, struct differences *to)
{
	const struct sysctl_setting setting = {
		.family = {SYSCTL_IPV4, true}, .leaf = "arp_ignore"};
	char present[VALUE_SIZE];
	struct err err;

	LIST_FOR_EACH (const struct sysctl_setting, s, &job->sysctls->settings)
		if (str_equal(s->leaf, setting.leaf) &&
			str_equal(if_name, job->sysctls->if_name))
			return;
	if (read_setting(job, if_name, &setting, present, &err) == 0 &&
		equal_trimmed(present, "8"))
		difference_add(to, PART_SYSCTLS,
			"the sysctl net.ipv4.conf.%s.arp_ignore is 8, so the pod answers no ARP request",
			if_name);
}

void sysctls_compare(int dir_fd, const struct netns_sysctl *sysctls, struct differences *to)
{
	const struct sysctl_job job = {.dir_fd = dir_fd, .sysctls = sysctls};
	char present[VALUE_SIZE];
	struct err err;

	check_arp_ignore(&job, "all", to);
	check_arp_ignore(&job, sysctls->if_name, to);
	LIST_FOR_EACH (const struct sysctl_setting, s, &sysctls->settings) {
		/* no message may show the secret */
		if (!s->value || str_equal(s->leaf, "stable_secret") ||
			read_setting(&job, sysctls->if_name, s, present, &err) < 0 ||
			has_value(s, present))
			continue;
		present[strcspn(present, "\n")] = '\0';
		difference_add(to, PART_SYSCTLS,
			"the sysctl net.%s.%s.%s is %.40s instead of %s",
			folders[s->family.v].name, sysctls->if_name, s->leaf, present,
			s->value);
	}
}
