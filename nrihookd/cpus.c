/* SPDX-License-Identifier: Apache-2.0 */
/*
 * NRI does not mark CPUs as exclusive, and a container in a shared pool has a cpuset too. Two programs
 * give exclusive CPUs:
 *   - The kubelet's static policy, to each container of a Guaranteed pod that requests whole CPUs. Its
 *     cpuset has exactly that number of CPUs. Pods of the other classes have their class in the name of
 *     their control group (pkg/kubelet/cm in Kubernetes).
 *   - dra-driver-cpu, by a variable for each claim (its pkg/driver/nri_hooks.go). Its NRI plugin has the
 *     same index as ours and may run later, so the cpuset does not show these CPUs yet.
 * A pod can set such a variable itself. The only effect is an Event of that pod.
 */
#include "nrihookd/cpus.h"

#include <ctype.h>
#include <dirent.h>
#include <fcntl.h>
#include <string.h>

#include "common/base/text_file.h"

#define MAX_CPUS        8192 /* the highest CONFIG_NR_CPUS */
#define MAX_NODES       1024 /* the same for NUMA nodes */
#define MAX_LIST_BYTES  (32 * 1024)
#define MAX_CLAIMS      32 /* of a pod */
#define SHARES_OF_A_CPU 1024
#define CLAIM_VARIABLE  "DRA_CPUSET_" /* followed by the claim's UID */

struct cpu_set {
	uint64_t words[MAX_CPUS / 64];
};

/* --- lists of CPUs ------------------------------------------------------------------------ */

static bool take_cpu(const char **at, unsigned long *ret)
{
	char *end;

	if (!isdigit((unsigned char)**at))
		return false;
	*ret = strtoul(*at, &end, 10);
	*at = end;
	return *ret < MAX_CPUS;
}

/* Adds a list like "0-3,8", as in cpuset(7). Returns false if it is invalid. */
static bool add_cpus(struct cpu_set *set, const char *list)
{
	if (strlen(list) > MAX_LIST_BYTES)
		return false;
	while (*list && *list != '\n') {
		unsigned long first, last;

		if (!take_cpu(&list, &first))
			return false;
		last = first;
		if (*list == '-') {
			list++;
			if (!take_cpu(&list, &last) || last < first)
				return false;
		}
		for (unsigned long cpu = first; cpu <= last; cpu++)
			set->words[cpu / 64] |= UINT64_C(1) << cpu % 64;
		list += *list == ',';
	}
	return true;
}

static uint64_t count_cpus(const struct cpu_set *set)
{
	uint64_t n = 0;

	for (size_t i = 0; i < ARRAY_SIZE(set->words); i++)
		n += (uint64_t)__builtin_popcountll(set->words[i]);
	return n;
}

/* Returns whether the set had any of them. */
static bool remove_cpus(struct cpu_set *set, const struct cpu_set *cpus)
{
	bool had_any = false;

	for (size_t i = 0; i < ARRAY_SIZE(set->words); i++) {
		had_any = had_any || (set->words[i] & cpus->words[i]);
		set->words[i] &= ~cpus->words[i];
	}
	return had_any;
}

/* --- the machine -------------------------------------------------------------------------- */

static void read_node(int dir, const char *name, struct strmap *nodes)
{
	cleanup_free char *path = xasprintf("%s/cpulist", name);
	cleanup_close int fd = openat(dir, path, O_RDONLY | O_CLOEXEC);
	cleanup_buf struct buf list = BUF_INIT;
	struct err ignored;

	if (fd >= 0 && text_read(fd, path, MAX_LIST_BYTES, &list, &ignored) == 0)
		strmap_put(nodes, name + strlen("node"), list.len > 0 ? list.data : "");
}

void cpus_read_nodes(const char *sysfs_root, struct strmap *ret)
{
	cleanup_free char *path = xasprintf("%s/devices/system/node", sysfs_root);
	DIR *dir = opendir(path);
	int64_t number;

	if (!dir)
		return;
	for (const struct dirent *entry; (entry = readdir(dir));)
		if (str_has_prefix(entry->d_name, "node") &&
			parse_i64(entry->d_name + strlen("node"), 0, MAX_NODES - 1, &number) ==
				0)
			read_node(dirfd(dir), entry->d_name, ret);
	(void)closedir(dir);
	if (ret->n < 2)
		strmap_fini(ret);
}

/* --- a container -------------------------------------------------------------------------- */

void cpus_see_variable(struct container_cpus *c, const char *variable)
{
	const char *value =
		str_has_prefix(variable, CLAIM_VARIABLE) ? strchr(variable, '=') : NULL;

	if (value && c->claimed.n < MAX_CLAIMS)
		strlist_add(&c->claimed, value + 1);
}

static bool find_exclusive_cpus(const struct container_cpus *c, struct cpu_set *ret)
{
	for (size_t i = 0; i < c->claimed.n; i++)
		if (!add_cpus(ret, c->claimed.v[i]))
			return false;
	if (c->claimed.n > 0)
		return true;
	if (strstr(c->cgroup_parent, "burstable") || strstr(c->cgroup_parent, "besteffort"))
		return false;
	return add_cpus(ret, c->cpuset) && count_cpus(ret) * SHARES_OF_A_CPU == c->shares;
}

void cpus_find_nodes(
	const struct strmap *nodes, const struct container_cpus *c, struct strlist *ret)
{
	struct cpu_set left = {};

	if (nodes->n == 0 || !find_exclusive_cpus(c, &left))
		return;
	for (size_t i = 0; i < nodes->n; i++) {
		struct cpu_set of_node = {};

		if (add_cpus(&of_node, nodes->v[i].value) && remove_cpus(&left, &of_node))
			strlist_add(ret, nodes->v[i].key);
	}
	if (count_cpus(&left) > 0)
		strlist_fini(ret);
}
