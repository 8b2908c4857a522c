/* SPDX-License-Identifier: Apache-2.0 */
/* The kubelet's Topology Manager gets no hints from DRA drivers, so nothing else notices this. */
#include "statd/goals/remote_cpus.h"

#include <inttypes.h>
#include <string.h>

#include "statd/allocations/rows.h"

/* -1: unknown. */
static int64_t numa_node_of(const struct statd *s, const struct alloc_row *row)
{
	const struct device_row *listed = device_row_get(&s->tables, row->device_name);
	const struct device *device = listed ? listed->device : row->prepared;

	return device ? packed_int(device->attributes, "numaNode", "int") : -1;
}

static bool container_has_row(
	const struct container_numa *container, const struct alloc_row *row)
{
	/* without its subrequest */
	cleanup_free char *request =
		row->request ? xmemdup0(row->request, strcspn(row->request, "/")) : NULL;

	LIST_FOR_EACH (const struct container_request, given, &container->requests)
		if (row_is_of_claim(row, given->claim) && str_equal(request, given->request))
			return true;
	return false;
}

static void report_remote_cpus(struct statd *s, const struct container_numa *container,
	const struct alloc_row *row, const char *devices)
{
	cleanup_free char *nodes = strlist_join(&container->numa_nodes, ", ");

	row_report(s, row, EVENT_REMOTE_CPUS,
		"The container %s has its exclusive CPUs on NUMA node%s %s, but %s. The Topology Manager does not align DRA devices: see NUMA in docs/dpdk.md.",
		container->name, container->numa_nodes.n > 1 ? "s" : "", nodes, devices);
}

void remote_cpus_check(struct statd *s, const struct container_numa *container)
{
	cleanup_buf struct buf devices = BUF_INIT;
	const struct alloc_row *remote = NULL;

	FOR_EACH_ALLOC_ROW_WITH (row, &s->tables, ALLOC_BY_POD, container->pod_uid) {
		const int64_t node =
			container_has_row(container, row) ? numa_node_of(s, row) : -1;
		char number[24];

		(void)snprintf(number, sizeof(number), "%" PRId64, node);
		if (node < 0 || strlist_has(&container->numa_nodes, number))
			continue;
		buf_printf(&devices, "%sits device %s is on node %s", remote ? " and " : "",
			row->device_name, number);
		remote = row;
	}
	if (remote)
		report_remote_cpus(s, container, remote, devices.data);
}
