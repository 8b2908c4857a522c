/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The NUMA nodes of a container's exclusive CPUs. statd compares them with those of its devices. */

#include "common/record/rec.h"

/* What the runtime reports about a container's CPUs, unchecked. */
struct container_cpus {
	const char *cpuset;        /* "2-3,8"; "": all CPUs */
	uint64_t shares;           /* 1024 for each CPU of its request */
	const char *cgroup_parent; /* of its pod */
	struct strlist claimed;    /* a list of CPUs for each claim of dra-driver-cpu */
};

/* Is called for each variable of the container, as "NAME=value". */
void cpus_see_variable(struct container_cpus *c, const char *variable);

/* Fills *ret with the number and the list of CPUs of each NUMA node. It stays empty if the machine has
 * only one node, or if sysfs cannot be read. */
void cpus_read_nodes(const char *sysfs_root, struct strmap *ret);

/* Adds the numbers of the nodes that have an exclusive CPU of the container. Adds none if the container
 * has shared CPUs, or a CPU that is in no node. nodes is from cpus_read_nodes(). */
void cpus_find_nodes(
	const struct strmap *nodes, const struct container_cpus *c, struct strlist *ret);
