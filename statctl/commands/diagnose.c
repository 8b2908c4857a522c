/* SPDX-License-Identifier: Apache-2.0 */
/* `statctl diagnose`: why a pod has no traffic. This file collects the findings, and statctl/diagnosis/ judges them. */
#include <string.h>

#include "statctl/commands/commands.h"
#include "statctl/diagnosis/device_diagnosis.h"
#include "statctl/output/titles.h"

#define READ_MS 4000 /* so that the command also ends within five seconds if statd hangs */

static bool is_named_by(const struct alloc_row *row, const char *name)
{
	return filter_object(name, row->claim_namespace, row->pod_name, row->pod_uid) ||
	       filter_object(name, row->claim_namespace, row->claim_name, row->claim_uid) ||
	       str_equal(name, row->device_name);
}

static bool rows_have_address(
	const struct table_list_result *rows, const struct ip_prefix *address)
{
	LIST_FOR_EACH (const struct alloc_row, row, &rows->allocations)
		for (size_t i = 0; i < row->addresses.n; i++) {
			const struct ip_prefix own = ip_prefix_from(row->addresses.v[i]);

			if (ip_address_equal(&own, address))
				return true;
		}
	return false;
}

struct node_facts {
	struct table_list_result rows, devices;
	struct pools_result pools;
	struct status_result status;
};

/* For a device that is not inspected. */
static bool has_no_interface(const struct alloc_row *row)
{
	return !problem_find(row, PROBLEM_LOST) &&
	       (alloc_state(row) == ALLOC_ATTACHED || alloc_state(row) == ALLOC_MULTUS ||
		       !row->prepared->if_name || config_driver(row->config));
}

/* All devices are inspected at once, because each may wait for a silent router. */
[[nodiscard]] static int inspect_devices(
	struct statctl *s, struct diagnosis *all, size_t n, struct err *err)
{
	const struct diagnosed_peer *peer = all->peer;
	const struct ip_text address = ip_address_text(&peer->address);
	struct connection connection = {{peer->is_client, true},
		{peer->transport, peer->port > 0}, {peer->port, peer->port > 0}};
	cleanup_free struct diagnose_request *requests = xcalloc(n, sizeof(*requests));
	cleanup_free const void **sent = xcalloc(n, sizeof(*sent));
	cleanup_free void **results = xcalloc(n, sizeof(*results));
	size_t failed;

	for (size_t i = 0; i < n; i++) {
		const struct alloc_row *row = all[i].row;

		requests[i] = (struct diagnose_request){row->claim_uid, row->device_name,
			row->share_id, peer->address.bits ? address.s : NULL,
			peer->address.bits ? &connection : NULL};
		all[i].is_inspected = alloc_state(row) == ALLOC_ATTACHED &&
				      !str_equal(row->manager, "rxQueue");
		all[i].has_no_interface = !all[i].is_inspected && has_no_interface(row);
		sent[i] = all[i].is_inspected ? &requests[i] : NULL;
		results[i] = &all[i].found;
	}
	output_progress("asking the router and other hosts");
	failed = statctl_call_all(s, API_DIAGNOSE, n, sent, results, err);
	output_progress_end();
	return failed == n ? 0
			   : err_wrap(err, "checking device %s", all[failed].row->device_name);
}

/* How well a device fits the connection: the pod's packets leave by it, or it has an address that the peer can call. */
static int closeness(const struct diagnosis *d)
{
	const struct connection_ways *w = d->found.ways;

	if (!w || !d->found.is_up.v || d->found.is_bridged.v)
		return d->found.is_up.v && !d->found.is_bridged.v;
	return w->out->link && w->out->role.v == ROLE_OWN ? 3 : 2;
}

/* A client may call any of the devices that fit best. A connection of the pod takes one way. */
static void choose_devices_of_connection(struct diagnosis *all, size_t n)
{
	bool is_shown = false;
	int best = 0;

	ARRAY_FOR_EACH (const struct diagnosis, d, all, n)
		best = MAX(best, closeness(d));
	ARRAY_FOR_EACH (struct diagnosis, d, all, n) {
		d->shows_connection = closeness(d) == best && (d->peer->is_client || !is_shown);
		is_shown |= d->shows_connection;
	}
}

static int report_devices(enum output_format format, struct diagnosis *all, size_t n)
{
	cleanup_free struct device_report *reports = xcalloc(n, sizeof(*reports));
	cleanup_free char *connection =
		all->peer->address.bits ? diagnosed_peer_describe(all->peer) : NULL;
	enum check_result worst;

	choose_devices_of_connection(all, n);
	for (size_t i = 0; i < n; i++) {
		all[i].report = &reports[i];
		check_device(&all[i]);
	}
	worst = reports_print(format, reports, n, connection);
	for (size_t i = 0; i < n; i++)
		report_fini(&reports[i]);
	return worst == CHECK_BAD ? EXIT_DEGRADED : 0;
}

[[nodiscard]] static int diagnose_rows(struct statctl *s, const struct request *request,
	const struct diagnosed_peer *peer, const struct node_facts *node, struct err *err)
{
	const struct table_list_result *rows = &node->rows;
	const struct status_peer *dhcp = LIST_FIND(&node->status.peers, role, "ipam-dhcp");
	cleanup_free struct diagnosis *all = xcalloc(rows->allocations.n + 1, sizeof(*all));
	const char *name = request->operands[0];
	size_t n = 0;
	int status;

	LIST_FOR_EACH (const struct alloc_row, row, &rows->allocations)
		if (is_named_by(row, name))
			all[n++] = (struct diagnosis){.row = row,
				.pool = row->logical_pool ? LIST_FIND(&node->pools.pools, name,
								    row->logical_pool)
							  : NULL,
				.pool_title = pool_status_title_by_name(
					&node->pools, row->logical_pool),
				.peer = peer,
				.is_peer_on_node = rows_have_address(rows, &peer->address),
				.device = LIST_FIND(
					&node->devices.devices, name, row->device_name),
				.has_dhcp_client = dhcp && !str_equal(dhcp->state, "missing")};
	if (n == 0)
		return err_set(err, ERR_NOT_FOUND,
			"no pod, command or claim named %.64s has a device on this node; 'explain %.64s' shows whether it waits for one",
			name, name);
	status = inspect_devices(s, all, n, err);
	if (status == 0)
		status = report_devices(request->format, all, n);
	for (size_t i = 0; i < n; i++)
		rec_fini(&rec_link_findings, &all[i].found);
	return status;
}

int run_diagnose(struct statctl *s, const struct request *request, struct err *err)
{
	const struct table_list allocations = {TABLE_ALLOCATIONS}, devices = {TABLE_DEVICES};
	struct node_facts node = {};
	struct diagnosed_peer peer;
	int status = -1;

	if (!request->operands[0])
		return wrong_usage(
			err, "diagnose needs the name of a pod, command, claim or device");
	if (diagnosed_peer_parse(request->operands + 1, &peer, err) < 0)
		return RUN_USAGE;
	s->limit_ms = READ_MS;
	if (statctl_call(s, API_TABLE_LIST, &allocations, &node.rows, err) == 0 &&
		statctl_call(s, API_TABLE_LIST, &devices, &node.devices, err) == 0 &&
		statctl_call(s, API_POOLS, NULL, &node.pools, err) == 0 &&
		statctl_call(s, API_STATUS, NULL, &node.status, err) == 0)
		status = diagnose_rows(s, request, &peer, &node, err);
	rec_fini(api_method_info(API_TABLE_LIST)->result, &node.rows);
	rec_fini(api_method_info(API_TABLE_LIST)->result, &node.devices);
	rec_fini(api_method_info(API_POOLS)->result, &node.pools);
	rec_fini(api_method_info(API_STATUS)->result, &node.status);
	return status;
}
