/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/upkeep/findings.h"

#include <strings.h>

#include "statd/allocations/addresses.h"
#include "statd/claims/failure.h"

bool row_can_be_inspected(const struct statd *s, const struct alloc_row *row)
{
	return row && row_is_attached(s, row, row->sandbox_id) &&
	       manager_type_parse(row->manager)->moves_link;
}

/*
 * A VF that netclaim does not attach, as on vfio-pci, still depends on its port. The node cannot see the carrier of a whole
 * adapter that a program in the pod drives, so the fault of such a device may date from before the claim.
 */
static bool depends_on_carrier(const struct alloc_row *row, const struct device *device)
{
	const struct vf_options *vf = row->config ? row->config->vf : NULL;

	if (row->state.v == STATE_ATTACHED)
		return manager_type_parse(row->manager)->moves_link;
	return row->state.v == STATE_PREPARED && device->part_of && row_has_running_pod(row) &&
	       !row_needs_attach(row) && !(vf && vf->link_state.v == VF_LINK_ENABLE);
}

const char *carrier_fault(const struct statd *s, const struct alloc_row *row)
{
	const struct device_row *device = device_row_get(&s->tables, row->device_name);

	if (!device || !depends_on_carrier(row, device->device))
		return NULL;
	LIST_FOR_EACH (const struct device_fault, fault, &device->faults)
		if (fault->fault.v == FAULT_NO_CARRIER)
			return fault->message;
	return NULL;
}

bool carrier_follow(struct statd *s, struct alloc_row *row)
{
	const char *fault = carrier_fault(s, row);

	if (!peer_has_published(&s->peers.peer[peer_role_of_manager(row->manager)]) ||
		!problem_set(row, PROBLEM_NO_CARRIER, fault))
		return false;
	config_status_changed(&s->cluster.status);
	if (fault)
		row_report_note(
			s, row, EVENT_NO_CARRIER, problem_text(row, PROBLEM_NO_CARRIER));
	else
		row_report_note(
			s, row, EVENT_NETWORK_RECOVERED, "the problem no-carrier is over");
	if (row->state.v == STATE_ATTACHED)
		row->is_inspection_due = (struct rec_bool){true, true};
	return true;
}

bool row_is_watched(const struct statd *s, const struct alloc_row *row)
{
	const struct pool *pool = pool_find(&s->config.spec.pools, row->logical_pool);

	return s->options->watch_interval_ms > 0 &&
	       !(pool && pool->watch.set && !pool->watch.v);
}

bool row_may_be_probed(const struct statd *s, const struct alloc_row *row)
{
	return row_can_be_inspected(s, row) && row_is_watched(s, row) &&
	       config_has_addresses(row->config) && !config_interface(row->config)->plain.v;
}

/* The members of a bond may answer with their own MAC addresses. */
const char *why_rivals_are_not_asked(const struct statd *s, const struct alloc_row *row)
{
	const struct address_pool *pool = row_address_pool(s, row);

	if (config_is_member(row->config))
		return "the answers of a bond's own members look like those of other hosts";
	return pool && pool->conflict_detection.set && !pool->conflict_detection.v
		       ? "the network has conflictDetection: false"
		       : NULL;
}

/* A pod answers ARP for each of its addresses on each of its links, and a router may be a proxy. */
bool is_rival_host(const struct statd *s, const struct alloc_row *row,
	const struct next_hops *hops, const struct strmap_entry *answer)
{
	FOR_EACH_ALLOC_ROW_WITH (other, &s->tables, ALLOC_BY_SANDBOX, row->sandbox_id)
		if (other->mac && strcasecmp(other->mac, answer->value) == 0)
			return false;
	LIST_FOR_EACH (const struct next_hop, hop, hops)
		if (str_equal(hop->mac, answer->value))
			return false;
	if (row->routers && str_equal(row->routers->proxy_mac, answer->value))
		return false;
	return !taken_is_by_proxy(&s->address_turns.taken, answer->key, answer->value);
}
