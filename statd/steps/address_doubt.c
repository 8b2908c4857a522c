/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/steps/address_doubt.h"

#include <string.h>

#include "common/base/log.h"
#include "common/record/check.h"
#include "statd/allocations/address_rivals.h"
#include "statd/allocations/addresses.h"
#include "statd/steps/steps.h"

#define DISTANCES       5 /* 1, 2, 4, 8 and 16 addresses from each end of the range */
#define LEAST_WITNESSES 3
#define LEAST_OF_SUBNET                                                                        \
	8 /* answers of one host that show a proxy, if the range is its whole subnet */

#define LEAST_OF_LEASES 3 /* leased addresses for which one host must answer to be a proxy */

struct address_doubt {
	size_t at; /* index of the address */
	char mac[TAKEN_MAC_SIZE];
	struct ip witnesses[2 * DISTANCES]; /* addresses outside the range */
	size_t n_witnesses;
	struct err failure;
};

static bool is_lease(const struct goal *g, const struct allocation *a)
{
	return allocation_row(g, a)->leased != NULL;
}

static bool is_of_range(const struct goal *g, const struct allocation *a, size_t i)
{
	return !address_is_static(g, a, i) &&
	       address_pool_has_ranges(row_address_pool(g->s, allocation_row(g, a)));
}

/* The span from the first to the last address that the pool has in this subnet. */
static struct ip_span span_of_ranges(const struct address_pool *pool, struct ip_span subnet)
{
	cleanup_ip_set struct ip_set all = {}, own = {};

	LIST_FOR_EACH (const struct address_range, range, &pool->ranges) {
		cleanup_ip_set struct ip_set set = address_range_set(range);

		ip_set_add(&all, &set);
	}
	own = ip_set_common(&all, &(struct ip_set){&subnet, 1});
	return own.n > 0 ? (struct ip_span){own.v[0].first, own.v[own.n - 1].last} : subnet;
}

static void add_witness(
	const struct goal *g, const struct allocation *a, struct ip_span subnet, struct ip ip)
{
	struct address_doubt *doubt = a->search.doubt;
	char text[IP_TEXT_SIZE];

	if (ip_compare(subnet.first, ip) < 0 && ip_compare(ip, subnet.last) < 0 &&
		!taken_node_use(&g->s->address_turns.taken, ip_format(ip, text)) &&
		!row_find_rival(g->s, allocation_row(g, a), text))
		doubt->witnesses[doubt->n_witnesses++] = ip;
}

void address_doubt_begin(struct goal *g, struct allocation *a, size_t i, const char *mac,
	const struct err *failure)
{
	struct ip_span subnet = {}, range = {};
	unsigned distance = 0;

	a->search.doubt = NEW(struct address_doubt, .at = i, .failure = *failure);
	a->search.pace = PACE_DOUBT;
	(void)snprintf(a->search.doubt->mac, sizeof(a->search.doubt->mac), "%s", mac);
	str_sanitize(a->search.doubt->mac);
	(void)ip_span_of_subnet(address_at(g, a, i), &subnet);
	if (!is_of_range(g, a, i) && ip_parse(address_at(g, a, i), &range.first))
		range.last = range.first;
	else
		range = span_of_ranges(row_address_pool(g->s, allocation_row(g, a)), subnet);
	for (unsigned n = 0; n < DISTANCES; n++) {
		for (; distance < 1u << n; distance++)
			range = (struct ip_span){
				ip_before(range.first), ip_after(range.last, 1)};
		add_witness(g, a, subnet, range.first);
		add_witness(g, a, subnet, range.last);
	}
	/* a round must fit into the port's budget */
	if (a->aim == AIM_KEEP || port_limits_starts(g->s, allocation_row(g, a)))
		a->search.doubt->n_witnesses =
			MIN(a->search.doubt->n_witnesses, BUDGET_MAX_SLOTS - 1);
}

/* With the length of the subnet, as a request has it. The caller frees it. */
static char *witness_text(const struct goal *g, const struct allocation *a, size_t n)
{
	const struct address_doubt *doubt = a->search.doubt;
	char text[IP_TEXT_SIZE];

	return xasprintf("%s%s", ip_format(doubt->witnesses[n], text),
		strchr(address_at(g, a, doubt->at), '/'));
}

void address_doubt_ask(const struct goal *g, const struct allocation *a, struct device_ask *to)
{
	const struct address_doubt *doubt = a->search.doubt;

	strlist_add(&to->addresses, address_at(g, a, doubt->at));
	strmap_set(&to->hosts, address_at(g, a, doubt->at), doubt->mac);
	for (size_t n = 0; n < doubt->n_witnesses; n++) {
		cleanup_free char *witness = witness_text(g, a, n);

		strlist_add(&to->addresses, witness);
	}
}

static size_t count_proxied(
	const struct goal *g, const struct allocation *a, const struct strmap *answers)
{
	size_t n_proxied = 0;

	for (size_t n = 0; n < a->search.doubt->n_witnesses; n++) {
		cleanup_free char *witness = witness_text(g, a, n);

		n_proxied += str_equal(strmap_get(answers, witness), a->search.doubt->mac);
	}
	return n_proxied;
}

/* A real host may answer for a witness sooner than the proxy. That is allowed for one witness, or for several if the
 * address is leased, because the server has given out its neighbors.
 * n_answers: for the witnesses and the address itself. */
static bool is_proxy(
	const struct goal *g, const struct allocation *a, size_t n_proxied, size_t n_answers)
{
	const struct address_doubt *doubt = a->search.doubt;

	if (is_lease(g, a))
		return (n_proxied >= LEAST_WITNESSES && n_answers >= doubt->n_witnesses) ||
		       taken_count_answers(&g->s->address_turns.taken, doubt->mac) >=
			       LEAST_OF_LEASES;
	if (doubt->n_witnesses < LEAST_WITNESSES)
		return n_proxied == doubt->n_witnesses &&
		       taken_count_answers(&g->s->address_turns.taken, doubt->mac) >=
			       LEAST_OF_SUBNET;
	return n_proxied >= MAX(doubt->n_witnesses - 1, LEAST_WITNESSES);
}

static int keep_address(struct goal *g, struct allocation *a, const char *why)
{
	const struct alloc_row *row = allocation_row(g, a);
	cleanup_free struct address_doubt *doubt = take_ptr(a->search.doubt);
	const char *address = address_at(g, a, doubt->at);

	row_report(g->s, row, EVENT_ADDRESS_CONFLICT,
		"device %s gets %s although %s answers for it: %s", row->device_name, address,
		doubt->mac, why);
	taken_set_answer(&g->s->address_turns.taken,
		row_address_space(g->s, allocation_row(g, a)), address, NULL);
	g->gets_other_address = false;
	if (is_of_range(g, a, doubt->at))
		address_wants_set(&g->s->address_turns.wants, row_address_pool(g->s, row),
			row->claim_namespace, row->claim_name, is_ipv6(address), false);
	a->search.asked &= ~(1u << doubt->at);
	a->search.pace = PACE_SLOW;
	return 1;
}

void address_report_skipped(
	struct goal *g, struct allocation *a, const char *address, const char *why)
{
	const struct alloc_row *row = allocation_row(g, a);
	cleanup_free char *source = row_address_source(g->s, row);
	cleanup_free char *note =
		xasprintf("%s: %s is skipped, because %s", source, address, why);

	if (a->search.n_skipped++ > 0)
		LOG(DEBUG, FIELDS(F("claim", row->claim_uid)), "%s", note);
	else
		row_report(g->s, row, EVENT_ADDRESS_SKIPPED, "%s", note);
}

static void decline_address(struct goal *g, struct allocation *a)
{
	cleanup_free struct address_doubt *doubt = take_ptr(a->search.doubt);
	cleanup_free char *why = xasprintf("the host %s has it", doubt->mac);
	const char *address = address_at(g, a, doubt->at);

	taken_set_answer(&g->s->address_turns.taken,
		row_address_space(g->s, allocation_row(g, a)), address, doubt->mac);
	address_report_skipped(g, a, address, why);
	dhcp_decline_lease(g, a, &doubt->failure);
}

static void refuse_address(struct goal *g, struct allocation *a)
{
	taken_set_awaited(&g->s->address_turns.taken, address_at(g, a, a->search.doubt->at));
	goal_fail(g, &a->search.doubt->failure);
}

int address_doubt_judge(
	struct goal *g, struct allocation *a, const struct strmap *answers, bool is_last)
{
	struct taken_addresses *taken = &g->s->address_turns.taken;
	const struct address_doubt *doubt = a->search.doubt;
	const char *address = address_at(g, a, doubt->at);
	const size_t n_proxied = count_proxied(g, a, answers);
	const bool is_alive = strmap_get(answers, address) != NULL;

	if (!address_is_static(g, a, doubt->at) &&
		!row_address_pool(g->s, allocation_row(g, a))) {
		goal_fail(g, &doubt->failure);
		return -1;
	}
	if (a->search.round > 1 && !taken_node_use(taken, address) &&
		is_proxy(g, a, n_proxied, answers->n)) {
		taken_set_proxy(taken, doubt->mac);
		return keep_address(g, a,
			"that is a proxy, which also answers for addresses that no host has, so a conflict cannot be detected");
	}
	if (is_last && !is_alive)
		return keep_address(g, a,
			"no host answers a unicast to that MAC address, so the answer was from a switch's table");
	if (!is_last && (!is_alive || n_proxied > 0 || a->search.round == 1))
		return 0;
	if (is_lease(g, a) && !address_is_static(g, a, doubt->at))
		decline_address(g, a);
	else
		refuse_address(g, a);
	return -1;
}
