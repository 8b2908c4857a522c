/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The one source of probes and repeated announcements for running pods. A caller orders questions, and gets the answers:
 *
 *	probe the link's addresses ─▶ ask its next hops ─▶ ask a silent router from the node
 *
 * The packets wait for the budget of their port (ports.h), the most urgent first, but each urgency gets a packet a second. The pods of a network share the questions for
 * its next hops (hop_dialog.h), so most orders send nothing. A link that does ask probes its addresses first, and sends nothing
 * from an address for which another host has answered.
 */

#include "common/wire/api_diagnosis.h"
#include "statd/probes/ports.h"

struct probe_request {
	enum probe_urgency urgency;
	/* Of the link; they are probed if probes is true, or before the link asks a next hop. Empty if no host is to be asked for
	 * them. */
	struct strlist addresses;
	bool probes;
	unsigned
		n_tries; /* of each probe, until a host answers; 0: netnsd only looks for a stack */
	bool spares_siblings, spares_stack; /* as in struct netns_ask */
	const char *proxy_mac;              /* whose answers are no conflict; may be NULL */
	/* With answers true, a hop is not asked. With false, the link is a suspect (struct hop_listener). mac is a hint. */
	struct next_hops hops;
	uint64_t since_ms; /* what other links have heard before does not count */
	bool asks_itself;  /* nothing that other links have heard counts */
	bool is_new;       /* the link greets its routers (struct hop_dialog) */
	bool is_deaf; /* a program in the pod may take the answers, so its silence concerns no other link */
	/* The node's link that asks this router if it is silent for the pod; 0: none. */
	int64_t node_ifindex;
	const char *router;
};

struct probe_result {
	bool has_probed, has_stack;
	struct strmap rivals;  /* address -> MAC address of the answer */
	char *why_unprobed;    /* NULL: all addresses could be probed */
	struct next_hops hops; /* answers is unset for a hop that could not be asked */
	char *why_unasked;
	struct strlist heard_by_others; /* silent hops that have lately answered another link */
	struct rec_bool answers_node;
	bool has_broadcast; /* a question for an IPv4 address, from the link's own address */
	bool has_asked_in_vain; /* a hop has not answered this link's own question */
	bool has_failed;        /* netnsd could not ask, so nothing else is set */
};
void probe_result_fini(struct probe_result *result);

/* The callback takes the members of the result. */
typedef void probe_done_fn(void *ctx, struct probe_result *result);
/* key is that of a row in the table of allocations. The request is copied. The order can be cancelled until done() is called,
 * which is never during this call. */
struct probe_order *probes_order(struct statd *s, const char *key,
	const struct probe_request *request, probe_done_fn *done, void *ctx);
/* order may be NULL. */
void probes_cancel(struct probe_order *order);
/* Has the link announce those of its addresses that netclaim has given it, unless it has a conflict by then. */
void probes_announce(
	struct statd *s, const char *key, enum probe_urgency urgency, bool with_ipv6);
void probes_close(struct statd *s);

/* Links with the same key are on the same LAN, by the same port. The caller frees it. */
char *row_network_key(const struct alloc_row *row);
