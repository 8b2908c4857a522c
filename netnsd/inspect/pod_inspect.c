/* SPDX-License-Identifier: Apache-2.0 */
#include "netnsd/inspect/pod_inspect.h"

#include <errno.h>
#include <linux/netlink.h>
#include <netinet/in.h>
#include <string.h>

#include "common/netdev/netlink/netlink.h"
#include "netnsd/kernel/kernel_query.h"
#include "netnsd/tables/nft.h"
#include "netnsd/inspect/ruleset_compare.h"
#include "netnsd/inspect/trace.h"
#include "netnsd/kernel/sysctls.h"
#include "netnsd/tables/tables.h"

/* --- netclaim's own tables ---------------------------------------------------------------- */

struct review {
	const struct ruleset *present;
	struct differences found;
};

/* If its transaction fails, answer_table_set() tries again without the expressions that some kernels lack. So a
 * difference counts as such a failure, and the pod may have either table. The differences from the first one are reported. */
[[nodiscard]] static int review_transaction(void *ctx, struct buf *messages, struct err *err)
{
	struct review *review = ctx;
	cleanup_ruleset struct ruleset wanted = {.messages = *messages};
	struct netns_findings here = {};
	size_t n;

	*messages = (struct buf)BUF_INIT;
	if (ruleset_index(&wanted, err) < 0)
		return -1;
	ruleset_compare(review->present, &wanted, &here.differences);
	n = here.differences.n;
	if (review->found.n == 0)
		review->found = here.differences;
	else
		rec_fini(&rec_netns_findings, &here);
	return n > 0 ? err_set(err, ERR_INVALID, "the table differs") : 0;
}

/* The functions that set the tables also describe them. */
static void compare_table(
	const struct ruleset *present, const struct pod_table *t, struct netns_findings *to)
{
	struct review review = {.present = present};
	char name[NFT_NAME_SIZE];
	const struct object_name id = pod_table_id(t, name);
	struct err err;
	int rc;

	if (!pod_table_has_rules(t)) {
		(void)ruleset_expect_table(present, &id, &to->differences);
		return;
	}
	nft_divert_commits(review_transaction, &review);
	rc = pod_table_set(t, &err);
	if (rc < 0 && review.found.n == 0)
		str_replace(&to->unread_ruleset, err.message);
	LIST_FOR_EACH (const struct difference, difference, &review.found) {
		if (rc < 0)
			difference_add(&to->differences, PART_NFTABLES, "%s", difference->text);
		free(difference->text);
	}
	free(review.found.v);
}

/* Expired keys count until the kernel removes them, but a listing leaves them out. */
static void find_full_sets(const struct ruleset *present, const struct udp_answers *answers,
	struct netns_findings *to)
{
	LIST_FOR_EACH (const struct ruleset_set, set, &present->sets) {
		bool is_called = false;

		if (set->id.family != NFPROTO_INET || !str_equal(set->id.table, ANSWER_TABLE) ||
			query_set_size(set) < NFT_MAX_FLOWS - NFT_MAX_FLOWS / 16)
			continue;
		for (size_t i = 0; i < answers->addresses.n && !is_called; i++) {
			cleanup_free char *name = answer_set_name(answers->addresses.v[i]);

			is_called = str_equal(name, set->id.name);
			if (is_called)
				str_replace(&to->crowded_address, answers->addresses.v[i]);
		}
		if (!is_called)
			to->has_full_flow_set = (struct rec_bool){true, true};
	}
}

/* Such chains may keep the pod from hearing its router. */
static void find_own_chains(const struct ruleset *present, struct netns_findings *to)
{
	static const struct rec_bool yes = {true, true};

	LIST_FOR_EACH (const struct chain, chain, &present->chains) {
		const uint8_t family = chain->id.family;

		if (!chain->hook || chain->is_nat ||
			str_has_prefix(chain->id.table, "netclaim"))
			continue;
		if (family == NFPROTO_NETDEV || family == NFPROTO_ARP)
			to->may_filter_arp = yes;
		if (family == NFPROTO_NETDEV || family == NFPROTO_INET ||
			family == NFPROTO_IPV6)
			to->may_filter_ipv6 = yes;
	}
}

/* --- the connection ----------------------------------------------------------------------- */

struct outcome {
	struct trace_result result;
	enum packet_purpose packet;
};

/* The first packet with the worst fate decides. */
static struct outcome trace_protocol(
	const struct tracer *tracer, const struct netns_inspect *r, uint8_t protocol)
{
	struct example_packet packets[MAX_EXAMPLE_PACKETS];
	const size_t n = example_packets(r, protocol, packets);
	struct outcome worst = {};

	memset(tracer->may_be_filled, 0, tracer->ruleset->sets.n * sizeof(bool));
	for (size_t i = 0; i < n && worst.result.fate != FATE_DROPPED; i++) {
		const struct trace_result result = trace_packet(tracer, &packets[i]);

		if (result.fate > worst.result.fate)
			worst = (struct outcome){result, packets[i].purpose};
	}
	return worst;
}

/* Without a port, the fate is certain only if all protocols have the same one. */
static struct outcome trace_connection(
	const struct tracer *tracer, const struct netns_inspect *r)
{
	static const uint8_t protocols[TRANSPORT_MAX] = {[TRANSPORT_TCP] = IPPROTO_TCP,
		[TRANSPORT_UDP] = IPPROTO_UDP,
		[TRANSPORT_SCTP] = IPPROTO_SCTP,
		[TRANSPORT_ICMP] = IPPROTO_ICMP};
	const bool has_port = r->connection->port.set;
	struct outcome all = trace_protocol(
		tracer, r, protocols[has_port ? r->connection->protocol.v : TRANSPORT_TCP]);

	for (enum transport t = TRANSPORT_UDP; !has_port && t <= TRANSPORT_ICMP; t++) {
		const struct outcome other = trace_protocol(tracer, r, protocols[t]);

		if (other.result.fate == all.result.fate)
			continue;
		if (!all.result.chain)
			all = other;
		all.result.fate = FATE_UNCERTAIN;
	}
	return all;
}

static char *sanitized(char *text)
{
	str_sanitize(text);
	return text;
}

static struct firewall_verdict *verdict_of(const struct outcome *outcome)
{
	const struct trace_result *r = &outcome->result;
	struct firewall_verdict *v = NEW(struct firewall_verdict, .fate = {r->fate, true});

	if (!r->chain)
		return v;
	v->packet.v = outcome->packet;
	v->packet.set = true;
	v->table = sanitized(xasprintf(
		"%s %.64s", ruleset_family_name(r->chain->id.family), r->chain->id.table));
	v->chain = sanitized(xasprintf("%.64s", r->chain->id.name));
	v->doubt = r->doubt ? sanitized(xasprintf("%.32s", r->doubt)) : NULL;
	if (r->rule)
		v->handle = (struct rec_int){(int64_t)(r->rule->handle & INT64_MAX), true};
	for (enum drop_cause cause = 0; cause < DROP_MAX; cause++)
		if (str_equal(r->counter, drop_cause_names[cause]) &&
			str_has_prefix(r->chain->id.table, "netclaim-")) {
			v->cause.v = cause;
			v->cause.set = true;
		}
	return v;
}

static bool has_packets(const struct netns_inspect *r)
{
	return r->peer && r->connection && r->ways && r->ways->address && r->ways->out->link &&
	       ip_prefix_from(r->peer).bits == ip_prefix_from(r->ways->address).bits;
}

/* --- all ---------------------------------------------------------------------------------- */

[[nodiscard]] static int inspect_nftables(
	const struct netns_read *read, struct netns_findings *to, struct err *err)
{
	const struct netns_inspect *r = read->inspect;
	cleanup_close int fd = netlink_open(NETLINK_NETFILTER, err);
	cleanup_ruleset struct ruleset present = {};
	cleanup_free bool *filled = NULL;
	struct outcome outcome;

	if (fd < 0 ? err->sys != EPROTONOSUPPORT : query_ruleset(fd, &present, err) < 0)
		return -1;
	LIST_FOR_EACH (const struct pod_table, t, &read->tables) {
		compare_table(&present, t, to);
		if (t->answers)
			find_full_sets(&present, t->answers, to);
	}
	find_own_chains(&present, to);
	if (!has_packets(r))
		return 0;
	filled = xcalloc(present.sets.n + 1, sizeof(*filled));
	outcome = trace_connection(&(struct tracer){&present, query_set, &fd, filled}, r);
	to->firewall = verdict_of(&outcome);
	return 0;
}

int pod_inspect(const void *ctx, void *result, struct err *err UNUSED)
{
	const struct pod_inspection *k = ctx;
	const struct netns_inspect *r = k->request->inspect;
	struct netns_findings *to = result;
	struct err why;
	char byte;

	if (r->sysctls)
		sysctls_compare(k->sysctl_dir_fd, r->sysctls, &to->differences);
	if (inspect_nftables(k->request, to, &why) < 0)
		str_replace(&to->unread_ruleset, why.message);
	if (to->unread_ruleset)
		str_sanitize(to->unread_ruleset);
	to->has_legacy_tables.v = to->has_legacy_tables.set =
		read(k->legacy_tables_fd, &byte, 1) > 0;
	if (r->connection && r->connection->is_inbound.v && r->connection->port.set &&
		r->ways && r->ways->address && r->ways->in) {
		const struct ip_prefix called = ip_prefix_from(r->ways->address);

		query_listener(r->connection, &called, (int)r->ways->in->ifindex.v, to);
	}
	return 0;
}
