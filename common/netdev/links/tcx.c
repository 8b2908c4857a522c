/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rtnetlink does not show these programs, and deleting the qdiscs leaves them: bpf(2) is the
 * only way. A request that names no program detaches the last one (tcx_prog_detach(),
 * kernel/bpf/tcx.c), for which no program has to be opened and CAP_BPF is not needed.
 */
#include "common/netdev/links/tcx.h"

#include <errno.h>
#include <linux/bpf.h>
#include <stdint.h>
#include <sys/syscall.h>
#include <unistd.h>

#define MAX_PROGRAMS 64 /* in a direction: BPF_MPROG_MAX, linux/bpf_mprog.h */

/* BPF_TCX_INGRESS and BPF_TCX_EGRESS, of Linux 6.6 (linux/bpf.h) */
static const uint32_t directions[] = {46, 47};

/* 1 if there was none, which is so of any kernel that does not know them. */
static int detach_last(int ifindex, uint32_t direction)
{
	union bpf_attr attr = {.target_fd = (uint32_t)ifindex, .attach_type = direction};

	if (syscall(SYS_bpf, BPF_PROG_DETACH, &attr, sizeof(attr)) == 0)
		return 0;
	return errno == ENOENT || errno == EINVAL || errno == ENOSYS ? 1 : -1;
}

void tcx_list(int ifindex, struct strlist *ret)
{
	uint32_t ids[MAX_PROGRAMS] = {};

	for (size_t i = 0; i < ARRAY_SIZE(directions); i++) {
		union bpf_attr attr = {.query = {.target_fd = (uint32_t)ifindex,
					       .attach_type = directions[i],
					       .prog_ids = (uintptr_t)ids,
					       .prog_cnt = MAX_PROGRAMS}};

		if (syscall(SYS_bpf, BPF_PROG_QUERY, &attr, sizeof(attr)) < 0)
			continue;
		for (uint32_t n = 0; n < MIN(attr.query.prog_cnt, MAX_PROGRAMS); n++)
			strlist_printf(ret, "%u", ids[n]);
	}
}

int tcx_detach_all(int ifindex, struct err *err)
{
	int failed = 0;

	for (size_t i = 0; i < ARRAY_SIZE(directions); i++) {
		int rc;

		do
			rc = detach_last(ifindex, directions[i]);
		while (rc == 0);
		if (rc < 0)
			failed = errno;
	}
	if (failed)
		return err_errno(err, failed, "detaching tc's BPF programs of link %d", ifindex);
	return 0;
}
