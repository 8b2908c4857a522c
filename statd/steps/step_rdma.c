/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The steps for the RDMA device of an allocation.
 *
 * Its manager moves it into the sandbox where the kernel's mode is exclusive, and looks up the GID of the pod's address. The
 * first answer has the device's index, which is recorded before it moves. A move renumbers its files, so those of the
 * containers are written again.
 *
 * Only a thread inside a namespace can move an RDMA device out of it, so netnsd does that. If the kernel refuses, the detach
 * goes on: the kernel returns the device when the namespace ends, and its manager does not free the function before.
 */
#include "statd/steps/steps.h"

#include "common/base/log.h"
#include "statd/allocations/given_files.h"

static void on_given(struct goal *g, struct allocation *a, const struct err *err,
	const void *result, int *fds UNUSED)
{
	const struct device_result *r = result;
	struct alloc_row row;
	struct err late;

	if (err) {
		attach_failed(g, a, err, "RDMA");
		return;
	}
	allocation_take(g, a, &row);
	row_set_prepared(&row, r->device);
	row_take_files(g, a, &row, &r->files);
	if (!row_is_of_command(g->s, &row))
		row_outdate_files(&row);
	(void)allocation_put(g, a, &row);
	files_write_soon(g, a);
	if (step_repeat(g, a, r->unfinished, &late) < 0)
		attach_failed(g, a, &late, "RDMA");
}

void step_rdma(struct goal *g, struct allocation *a)
{
	const struct alloc_row *row = allocation_row(g, a);
	struct device_alloc alloc = row_alloc(row);
	const struct device_rdma request = {&alloc, row->pod_if_name, row->addresses};
	const int fds[] = {g->sandbox->netns_fd, g->sockets.fds[POD_SOCKET_RDMA]};

	a->has_rdma = true;
	a->is_rdma_back = false;
	given_files_of_others(g->s, row, &alloc.taken_files);
	goal_call(g, allocation_manager(g, a), API_DEVICE_RDMA, &request, fds, on_given);
	file_numbers_fini(&alloc.taken_files);
}

static void on_returned(struct goal *g, struct allocation *a, const struct err *err,
	const void *result UNUSED, int *fds UNUSED)
{
	if (err && (err->kind == ERR_UNAVAILABLE || err->kind == ERR_DEADLINE)) {
		detach_failed(g, a, err);
		return;
	}
	if (err)
		LOG(WARN,
			FIELDS(F("claim", a->claim->uid),
				F("device", allocation_row(g, a)->device_name),
				F("err", err->message)),
			"the RDMA device stays in the sandbox until its namespace ends");
	a->is_rdma_back = true;
}

void step_rdma_back(struct goal *g, struct allocation *a)
{
	const struct netns_rdma request = {detach_begin(g, a)->prepared->needs->rdma_index};
	int fds[2];

	allocation_fds(g, a, fds);
	goal_call(g, PEER_NETNSD, API_NETNS_RDMA, &request, fds, on_returned);
}
