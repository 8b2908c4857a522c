/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/observer/judge.h"

#include <inttypes.h>

#include "common/wire/silence_advice.h"
#include "statd/addresses/taken_addresses.h"
#include "statd/upkeep/routers.h"
#include "statd/plan/pod_description.h"

static const struct link_check good = {.result = CHECK_GOOD};

static struct link_check unchecked(enum check_cause cause)
{
	return (struct link_check){.cause = cause};
}

static struct link_check bad(enum check_cause cause, char *what)
{
	return (struct link_check){CHECK_BAD, cause, .what = what};
}

void link_checks_fini(struct link_checks *checks)
{
	ARRAY_FOR_EACH (struct link_check, check, checks->of, SUBJECT_MAX) {
		free(check->what);
		free(check->why);
		free(check->hop);
	}
}

/* The pod has removed the link, set it down, or given it to a guest. */
static bool is_left_to_pod(const struct link_findings *found)
{
	return !found->is_up.v || found->is_bridged.v || found->lacks_arp.v;
}

/* --- what netclaim repairs ---------------------------------------------------------------- */

struct link_check judge_port(const struct port_state *port)
{
	if (!port->difference)
		return good;
	return (struct link_check){CHECK_BAD, CAUSE_FOUND,
		xasprintf("changed the VF's port to %s", port->difference),
		.is_cut_off = port->is_cut_off.v};
}

static struct link_check lost_addresses(const struct strlist *lost, enum check_cause cause)
{
	cleanup_free char *list = strlist_join(lost, " and ");

	return (struct link_check){CHECK_BAD, cause,
		xasprintf("removed the address%s %s", lost->n > 1 ? "es" : "", list),
		.is_cut_off = true};
}

/* Without a carrier, silence would not show that an address is free. One that waits for its update is not lost. */
static struct link_check judge_addresses(
	const struct alloc_row *row, const struct link_findings *found, bool is_watched)
{
	if (found->is_up.set && !found->lacks_address.v)
		return good;
	if (!is_watched)
		return unchecked(CAUSE_WATCH_OFF);
	if (found->lost.n == 0)
		return unchecked(CAUSE_LEFT_TO_POD);
	if (!found->has_carrier.v || problem_find(row, PROBLEM_NO_CARRIER))
		return unchecked(CAUSE_MUTE);
	if (row->change && strlist_has(&row->change->paths, CHANGE_LEASE))
		return unchecked(CAUSE_NOT_READ);
	return lost_addresses(&found->lost, CAUSE_UNPROBED);
}

struct link_check judge_lost(
	const struct strlist *lost, const struct strmap_entry *rival, bool has_stack)
{
	struct link_check check;

	if (has_stack)
		return unchecked(CAUSE_LEFT_TO_POD);
	check = lost_addresses(lost, rival ? CAUSE_IRREPARABLE : CAUSE_FOUND);
	if (rival)
		check.why = xasprintf(
			"the host %.*s has %s now. Give that host another address, or delete the pod",
			TAKEN_MAC_SIZE - 1, rival->value, rival->key);
	return check;
}

static struct link_check judge_tables(
	const struct alloc_row *row, const struct observation *seen)
{
	const unsigned missing = seen->missing_tables;

	if (!missing)
		return seen->has_tables ? good : unchecked(CAUSE_NOT_READ);
	return bad(CAUSE_FOUND,
		xasprintf("removed netclaim's nftables rules%s",
			missing & TABLES_OF_LINK && row->filter
				? " with the pod's packet filter"
			: missing & TABLES_OF_LINK && row->is_guarded.v
				? ", which keep the pod from posing as another host"
			: missing & TABLES_OF_LINK ? ", which limit the pod's bandwidth"
			: missing & TABLE_BIT(POD_TABLE_ANSWERS)
				? ", which give UDP answers the right source"
				: ", which keep the pod from being a router"));
}

/* --- other hosts with the same address ---------------------------------------------------- */

/* The link may have lost the address since the question. */
static struct link_check judge_conflict(
	const struct alloc_row *row, const struct observation *seen)
{
	const struct link_findings *found = &seen->link;
	const struct strmap_entry *rival = found->rivals.n > 0 ? &found->rivals.v[0] : NULL;

	if (is_left_to_pod(found))
		return unchecked(CAUSE_LEFT_TO_POD);
	if (!link_can_send(found))
		return unchecked(CAUSE_MUTE);
	if (rival &&
		!(config_withholds_lease(row->config) && str_equal(row->leased, rival->key)))
		return bad(CAUSE_FOUND,
			xasprintf(
				"the host %.*s also has its address %s: give that host another address, or %sdelete the pod",
				TAKEN_MAC_SIZE - 1, rival->value, rival->key,
				row->leased
					? "take this one out of the DHCP server's range and "
					: "exclude this one from the network (or choose another, if it is static) and "));
	if (seen->has_probed)
		return good;
	for (size_t i = 0; i < found->addresses.n; i++)
		if (strlist_has(&row->addresses, found->addresses.v[i]))
			return unchecked(found->unasked ? CAUSE_WATCH_OFF : CAUSE_UNASKED);
	return unchecked(CAUSE_LEFT_TO_POD);
}

/* --- routers and gateways ----------------------------------------------------------------- */

/* For a router that the node reaches and the pod does not. */
static char *describe_silence(
	const struct alloc_row *row, const struct link_findings *found, const char *conflict)
{
	if (found->is_stp_blocked.v)
		return xstrdup(STP_BLOCKS ": " ADVICE_STP);
	if (!found->router || found->router_answers.v || !found->router_answers_node.v)
		return NULL;
	if (conflict)
		return xasprintf("the router %s does not answer the pod, because %s",
			found->router, conflict);
	if (found->lacks_uplink.v)
		return xstrdup(LACKS_UPLINK ": " ADVICE_UPLINK);
	if (alloc_row_host_vlan(row))
		return xasprintf(
			"the router %s answers the node, but not the pod in VLAN %" PRId64
			". Check the network's parent and vlan. " ADVICE_VLAN_BYPASS,
			found->router, alloc_row_host_vlan(row));
	return xasprintf(
		"the router %s answers the node, but not the pod: %s. Otherwise check the network's parent and vlan",
		found->router,
		row->prepared->shares_mac.v ? ADVICE_ADDRESS_FILTER : ADVICE_MAC_FILTER);
}

static char *describe_loss(const struct alloc_row *row, const struct next_hop *hop,
	const struct link_findings *found)
{
	const int64_t vlan =
		row->config->vlan.v ? row->config->vlan.v : alloc_row_host_vlan(row);
	const bool is_silent_for_node = str_equal(hop->address, found->router) &&
					found->router_answers_node.set &&
					!found->router_answers_node.v;

	if (hop->replaces)
		return routers_describe_replacement(
			hop->is_router.v ? "router" : "gateway", hop->address, hop->replaces);
	if (!hop->is_router.v)
		return xasprintf(
			"the gateway %s of one of the network's routes has stopped answering. Check that host",
			hop->address);
	if (vlan)
		return xasprintf(
			"the router %s has stopped answering; the pod is in VLAN %" PRId64
			". Check the network's vlan and parent, the router, and that the node's switch port carries that VLAN",
			hop->address, vlan);
	return xasprintf("the router %s has stopped answering%s", hop->address,
		is_silent_for_node
			? " the pod and the node. Check the router, and the VLAN of the node's switch port"
			: ". Check the router, the network's parent, and the VLAN and any address filter of the node's switch port");
}

/* For a link none of whose known hops is silent. */
static struct link_check judge_answers(
	const struct alloc_row *row, const struct link_findings *found)
{
	bool has_answer = false;

	LIST_FOR_EACH (const struct next_hop, hop, &found->next_hops) {
		const struct next_hop *known = next_hop_find(routers_hops(row), hop->address);

		if (!hop->answers.set && (str_equal(hop->address, found->router) ||
						 (known && next_hop_must_answer(known))))
			return unchecked(CAUSE_UNASKED);
		has_answer |= hop->answers.v;
	}
	if (!has_answer || (found->router_answers.set && !found->router_answers.v))
		return unchecked(CAUSE_NO_KNOWN_HOP);
	return good;
}

static const struct next_hop *find_lost_hop(
	const struct alloc_row *row, const struct link_findings *found)
{
	LIST_FOR_EACH (const struct next_hop, hop, routers_hops(row))
		if (link_can_send(found) && next_hop_must_answer(hop) &&
			next_hop_is_silent(&found->next_hops, hop->address))
			return hop;
	return NULL;
}

/* A port that differs has its own repair. */
static struct link_check judge_routers(const struct alloc_row *row,
	const struct link_findings *found, const char *conflict, bool is_watched)
{
	const struct next_hop *lost = find_lost_hop(row, found);
	struct link_check check = bad(CAUSE_FOUND, NULL);

	if (is_left_to_pod(found))
		return unchecked(CAUSE_LEFT_TO_POD);
	if (!found->has_carrier.v)
		return unchecked(CAUSE_MUTE);
	check.why = describe_silence(row, found, conflict);
	if (!lost && !check.why)
		return judge_answers(row, found);
	if (found->is_intercepted.v || found->has_altered_port.v) {
		free(check.why);
		return unchecked(found->is_intercepted.v ? CAUSE_LEFT_TO_POD : CAUSE_UNASKED);
	}
	if (!is_watched && !check.why)
		check = unchecked(CAUSE_WATCH_OFF);
	check.what = lost && is_watched ? describe_loss(row, lost, found) : NULL;
	check.hop = lost ? xstrdup(lost->address) : NULL;
	return check;
}

struct link_checks judge_link(
	const struct alloc_row *row, const struct observation *seen, bool is_watched)
{
	struct link_checks checks = {.of[SUBJECT_TABLES] = judge_tables(row, seen)};

	if (seen->has_link)
		checks.of[SUBJECT_ADDRESSES] = judge_addresses(row, &seen->link, is_watched);
	if (seen->has_answers) {
		checks.of[SUBJECT_CONFLICT] = judge_conflict(row, seen);
		checks.of[SUBJECT_ROUTERS] = judge_routers(
			row, &seen->link, checks.of[SUBJECT_CONFLICT].what, is_watched);
	}
	return checks;
}
