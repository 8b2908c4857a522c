/* SPDX-License-Identifier: Apache-2.0 */
#include "common/wire/next_hops.h"

#include "common/wire/api_internal.h"

RECORD(rec_next_hop, struct next_hop, "next hop", NULL, "a router or gateway of a pod's link",
	REC_STR(struct next_hop, address, "address", REC_REQUIRED, 0, check_ip_address,
		"on the link"),
	REC_BOOL(struct next_hop, is_router, "router", REC_OPTIONAL,
		"it is the router of the link's network, and not only the gateway of a route"),
	REC_BOOL(struct next_hop, answers, "answers", REC_OPTIONAL,
		"it answers the pod; in an allocation: it has answered at some time"),
	REC_STR(struct next_hop, mac, "mac", REC_OPTIONAL, MAX_MAC, NULL, "of its last answer"),
	REC_STR(struct next_hop, replaces, "replaces", REC_OPTIONAL, 0, check_ip_address,
		"it has never answered, and has taken the place of this one, which had"));

RECORD(rec_row_routers, struct row_routers, "routers", NULL,
	"what statd remembers of a link's routers",
	REC_RECS(struct row_routers, hops, "nextHops", REC_OPTIONAL, MAX_NEXT_HOPS,
		struct next_hop, &rec_next_hop, "at the last inspection"),
	REC_STR(struct row_routers, proxy_mac, "proxyMAC", REC_OPTIONAL, 64, NULL,
		"a host that answers ARP for every address, and so is no rival of the link"),
	REC_BOOL(struct row_routers, awaits_verdict, "awaitsVerdict", REC_OPTIONAL,
		"the link has a change that no inspection has judged"));

const struct next_hop *next_hop_find(const struct next_hops *hops, const char *address)
{
	LIST_FOR_EACH (const struct next_hop, hop, hops)
		if (str_equal(hop->address, address))
			return hop;
	return NULL;
}

bool next_hop_must_answer(const struct next_hop *hop)
{
	return hop->answers.v || hop->replaces;
}
