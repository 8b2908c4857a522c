/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/proving/trial_checks.h"

#include <ctype.h>

#include "statctl/diagnosis/silence.h"
#include "statctl/proving/pod_probe.h"

#define NOT_TESTED    "not tested"
#define ONLY_ARP      "only ARP"
#define EGRESS_FILTER "the network's egress filter allows no ping"

/* --- checks ------------------------------------------------------------------------------- */

/* reason may be NULL. */
static struct test_check plain_check(
	enum check_result result, const char *summary, const char *reason)
{
	return (struct test_check){
		.verdict = check_verdict_make(result, reason), .summary = xstrdup(summary)};
}

/* The reason is the formatted text, and then the cures of these causes. */
__attribute__((format(printf, 4, 5))) static struct test_check check_with_cures(
	enum check_result result, const char *summary, unsigned causes, const char *fmt, ...)
{
	cleanup_free char *cures = silence_format_cures(causes);
	cleanup_buf struct buf reason = BUF_INIT;
	struct test_check check;
	va_list ap;

	va_start(ap, fmt);
	buf_vprintf(&reason, fmt, ap);
	va_end(ap);
	if (*cures)
		buf_printf(&reason, ". %c%s.", toupper((unsigned char)*cures), cures + 1);
	check = plain_check(result, summary, reason.data);
	check.causes = causes;
	return check;
}

/* Of the checks of several hosts, the first of the worst is kept. */
static void keep_worse(struct test_check *kept, struct test_check next)
{
	const enum check_result old = kept->verdict.result.v;
	const bool is_worse =
		!kept->summary || check_result_worse(old, next.verdict.result.v) != old;
	struct test_check *dropped = is_worse ? kept : &next;

	check_verdict_fini(&dropped->verdict);
	free(dropped->summary);
	if (is_worse)
		*kept = next;
}

/* --- what was observed -------------------------------------------------------------------- */

static const struct pod_view *view_of(const struct trial *t)
{
	static const struct pod_view none;

	return t->view ? t->view : &none;
}

static bool all_answer(const struct probed_link *link)
{
	LIST_FOR_EACH (const struct probed_host, host, &link->hosts)
		if (!host->answers.v)
			return false;
	return link->hosts.n > 0;
}

/* Whether a host has answered neither ARP nor a ping that was sent. */
static bool has_silent_host(const struct probed_link *link)
{
	LIST_FOR_EACH (const struct probed_host, host, &link->hosts)
		if (!host->answers.v && !host->is_neighbor.v && !host->is_filtered.v)
			return true;
	return false;
}

static bool is_outside_subnet(const struct trial *t, const char *address)
{
	const char *subnet = view_of(t)->other_subnet;

	return subnet && !t->traits.is_leased &&
	       (!address || ip_prefix_from(subnet).bits == ip_prefix_from(address).bits);
}

static struct silence_facts facts_of(
	const struct trial *t, const struct probed_host *host, bool is_router)
{
	const struct pod_view *view = view_of(t);
	const bool has_node_asked = is_router && str_equal(view->router, host->address) &&
				    view->router_answers_node.set;

	return (struct silence_facts){.is_router = is_router,
		.answers_arp = host->is_neighbor.v,
		.answers_node = has_node_asked && view->router_answers_node.v,
		.ignores_node = has_node_asked && !view->router_answers_node.v,
		.reaches_other_node = all_answer(&t->to_peer),
		.is_on_bridge = t->traits.is_on_bridge,
		.is_stp_blocked = view->is_stp_blocked.v,
		.lacks_uplink = view->lacks_uplink.v,
		.shares_mac = t->traits.shares_mac,
		.has_vlan = t->traits.has_vlan,
		.is_vlan_of_node = view->is_vlan_of_node.v,
		.is_outside_subnet = is_outside_subnet(t, host->address)};
}

/* What supports a cause, as a clause that follows "does not answer". The caller frees the result. */
static char *describe_evidence(const struct trial *t, const struct silence_facts *facts)
{
	if (facts->is_stp_blocked)
		return xstrdup(", because " STP_BLOCKS);
	if (facts->lacks_uplink)
		return xstrdup(", because " LACKS_UPLINK);
	if (facts->answers_node)
		return xstrdup(" the pod, but answers the node");
	if (facts->is_router && facts->is_outside_subnet)
		return xasprintf(
			", and the pod's address is outside the subnet %s of the parent's LAN",
			view_of(t)->other_subnet);
	return xstrdup(facts->reaches_other_node
			       ? ", although pods on two nodes reach each other"
			       : "");
}

/* --- the address -------------------------------------------------------------------------- */

static struct test_check check_address(const struct trial *t)
{
	if (t->skipped && t->is_unavailable)
		return plain_check(CHECK_BAD, "no pod", t->skipped);
	if (t->skipped)
		return plain_check(CHECK_NOT_MADE, NOT_TESTED, t->skipped);
	if (!t->has_answered)
		return plain_check(CHECK_BAD, "no pod",
			t->pod.failure ? t->pod.failure : "the pod has not answered");
	if (!t->link.mtu.set)
		return plain_check(CHECK_NOT_MADE, "no interface",
			"the pod has started, but its device has no interface in the kernel that could send packets");
	return plain_check(
		CHECK_GOOD, t->link.addresses.n > 0 ? t->link.addresses.v[0] : "none", NULL);
}

/* --- the router --------------------------------------------------------------------------- */

/* Many routers ignore pings, so only an answer to the node makes this a failure. */
static struct test_check check_router_with_only_arp(
	const struct trial *t, const struct probed_host *router, unsigned causes)
{
	const struct probed_host *of_node =
		LIST_FIND(&view_of(t)->routers, address, router->address);
	const bool is_udp_lost = router->refuses_udp.set && !router->refuses_udp.v &&
				 !t->traits.has_egress && !t->traits.has_ingress;

	if (of_node && (of_node->answers.v || (of_node->refuses_udp.v && is_udp_lost)))
		return check_with_cures(CHECK_BAD, ONLY_ARP, causes,
			"the router %s answers the node's IP packets, but not the pod's, although it answers the pod's ARP or neighbor discovery",
			router->address);
	return check_with_cures(CHECK_NOT_MADE, ONLY_ARP, 0,
		"the router %s answers ARP or neighbor discovery, but no ping, %s%s",
		router->address,
		of_node && of_node->answers.set
			? "not even the node's"
			: "and the node has no answer to an IP packet either, or could not send one",
		t->traits.is_on_bridge
			? ". If it should answer, check the node's FORWARD chain, which filters a bridge's packets if br_netfilter is loaded"
			: "");
}

static struct test_check check_one_router(
	const struct trial *t, const struct probed_host *router)
{
	const struct silence_facts facts = facts_of(t, router, true);
	cleanup_free char *evidence = describe_evidence(t, &facts);

	if (router->answers.v)
		return plain_check(CHECK_GOOD, "ok", NULL);
	if (router->is_filtered.v)
		return plain_check(CHECK_NOT_MADE, NOT_TESTED, EGRESS_FILTER);
	if (router->is_neighbor.v)
		return check_router_with_only_arp(t, router, silence_find_causes(&facts));
	return check_with_cures(CHECK_BAD, "silent", silence_find_causes(&facts),
		"the router %s does not answer%s", router->address, evidence);
}

/* A network may be meant for its pods alone, so the lack of a router is no failure. */
static struct test_check check_router(const struct trial *t)
{
	struct test_check worst = {};

	if (trial_lacks_carrier(t))
		return check_with_cures(CHECK_BAD, "no carrier", SILENCE_BIT(SILENCE_CABLE),
			"the pod's interface has got no carrier within %d s", CARRIER_WAIT_S);
	LIST_FOR_EACH (const struct probed_host, router, &t->link.hosts)
		keep_worse(&worst, check_one_router(t, router));
	if (worst.summary)
		return worst;
	if (is_outside_subnet(t, NULL))
		return check_with_cures(CHECK_NOT_MADE, "none", SILENCE_BIT(SILENCE_SUBNET),
			"the network has no router, and the pod's address is outside the subnet %s of the parent's LAN, so the hosts of that subnet do not reach it",
			view_of(t)->other_subnet);
	return plain_check(
		CHECK_NOT_MADE, "none", "the network has no router that could be asked");
}

static bool has_answer_from_outside(const struct trial *t)
{
	LIST_FOR_EACH (const struct probed_host, router, &t->link.hosts)
		if (router->answers.v &&
			!strlist_has(&view_of(t)->node_addresses, router->address))
			return true;
	return false;
}

/* --- the other node ----------------------------------------------------------------------- */

static struct test_check check_one_peer(const struct trial *t, const struct probed_host *peer)
{
	const struct silence_facts facts = facts_of(t, peer, false);
	cleanup_free char *evidence = describe_evidence(t, &facts);
	const char *node = t->peer->pod.node;

	if (peer->answers.v)
		return plain_check(CHECK_GOOD, "ok", NULL);
	if (peer->is_filtered.v)
		return plain_check(CHECK_NOT_MADE, NOT_TESTED, EGRESS_FILTER);
	if (peer->is_neighbor.v && t->peer->traits.has_ingress)
		return plain_check(CHECK_NOT_MADE, ONLY_ARP,
			"the other pod answers no ping, which the network's ingress filter may drop");
	if (peer->is_neighbor.v)
		return check_with_cures(CHECK_BAD, ONLY_ARP, silence_find_causes(&facts),
			"the pod on %s answers ARP or neighbor discovery, but no IP packet",
			node);
	if (has_silent_host(&t->link))
		return plain_check(
			CHECK_BAD, "silent", NULL); /* the router's check has the causes */
	if (t->link.hosts.n > 0 && has_silent_host(&t->peer->link))
		return check_with_cures(CHECK_BAD, "silent", 0,
			"the pod on %s does not answer. It does not reach the router either, so the fault is on that node's side.",
			node);
	return check_with_cures(CHECK_BAD, "silent", silence_find_causes(&facts),
		"the pod on %s does not answer%s", node, evidence);
}

static struct test_check check_peer(const struct trial *t)
{
	struct test_check worst = {};

	if (trial_lacks_carrier(t))
		return plain_check(CHECK_NOT_MADE, "-", NULL);
	if (!t->peer)
		return plain_check(CHECK_NOT_MADE, NOT_TESTED, t->why_no_peer);
	LIST_FOR_EACH (const struct probed_host, peer, &t->to_peer.hosts)
		keep_worse(&worst, check_one_peer(t, peer));
	if (worst.summary)
		return worst;
	return plain_check(CHECK_NOT_MADE, NOT_TESTED,
		t->pod.failure ? t->pod.failure : "the pod has lost its interface");
}

/* --- large packets ------------------------------------------------------------------------ */

/* Without another pod, the router answers the large packets. */
static struct test_check check_mtu(const struct trial *t)
{
	const unsigned causes =
		SILENCE_BIT(SILENCE_PATH_MTU) | SILENCE_BIT(SILENCE_NETWORK_MTU);
	const struct probed_link *probed = t->peer ? &t->to_peer : &t->link;
	const int mtu = (int)t->link.mtu.v, peer_mtu = t->peer ? (int)t->peer->link.mtu.v : mtu;
	cleanup_free char *size = xasprintf("%d", mtu);
	bool is_tried = false;

	if (t->pod.failure)
		return plain_check(CHECK_NOT_MADE, NOT_TESTED, t->pod.failure);
	if (trial_lacks_carrier(t) || has_silent_host(probed))
		return plain_check(CHECK_NOT_MADE, "-", NULL);
	LIST_FOR_EACH (const struct probed_host, host, &probed->hosts) {
		const int largest = (int)host->largest.v;

		is_tried |= host->largest.set;
		if (!host->largest.set || largest >= MIN(mtu, UINT16_MAX))
			continue;
		if (t->peer && peer_mtu < mtu)
			return check_with_cures(CHECK_BAD, "lost", causes,
				"the pod has the MTU %d, and the pod on %s has %d", mtu,
				t->peer->pod.node, peer_mtu);
		return check_with_cures(CHECK_BAD, "lost", causes,
			"packets of more than %d bytes are lost, and the pod's MTU is %d",
			largest, mtu);
	}
	if (is_tried)
		return plain_check(CHECK_GOOD, size, NULL);
	return plain_check(CHECK_NOT_MADE, NOT_TESTED,
		t->traits.has_ingress || t->traits.has_egress
			? "large packets were not sent, because the network's filter allows no ping"
			: "large packets were not sent, because no other host answers pings");
}

/* --- the row ------------------------------------------------------------------------------ */

void trial_judge(const struct trial *t, struct test_rows *to)
{
	struct test_row row = {.network = xstrdup(t->network),
		.node = xstrdup(t->pod.node),
		.outside_answers = has_answer_from_outside(t)};

	row.checks[TEST_ADDRESS] = check_address(t);
	if (t->link.mtu.set) {
		row.checks[TEST_ROUTER] = check_router(t);
		row.checks[TEST_OTHER_NODE] = check_peer(t);
		row.checks[TEST_MTU] = check_mtu(t);
	}
	LIST_ADD(to, row);
}

void test_rows_fini(struct test_rows *rows)
{
	LIST_FOR_EACH (struct test_row, row, rows) {
		for (size_t i = 0; i < N_TEST_SUBJECTS; i++) {
			check_verdict_fini(&row->checks[i].verdict);
			free(row->checks[i].summary);
		}
		free(row->network);
		free(row->node);
	}
	free(rows->v);
	*rows = (struct test_rows){};
}
