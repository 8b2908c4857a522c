/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The state of a DHCP client (RFC 2131, 4.4), without a socket and a clock: what it sends, when, and what an answer
 * changes. Times are of any clock that does not jump, in milliseconds.
 */

#include "common/record/ip_set.h"
#include "ipam-dhcp/message.h"

enum client_state {
	CLIENT_SELECTING,  /* waits for an offer */
	CLIENT_REQUESTING, /* has asked for an address: for what was offered, or for what it had */
	CLIENT_BOUND,      /* has the lease, and renews it when it is time */
	CLIENT_DECLINING,  /* was given an address that another device has */
	CLIENT_GIVING_UP,  /* was offered only addresses of the node; waits a last time for another server */
};

struct client {
	struct client_id id;
	enum client_state state;
	/* The address is in use, and cannot be replaced by another one. */
	bool is_in_use;
	/* A pod runs, and has lost its address. The client asks without a deadline, and statd judges what it gets. */
	bool is_seeking;
	struct client_id own_id; /* without a substitute; only while it seeks */
	unsigned declines;       /* likewise */
	const struct ip_set *taken; /* addresses of other devices, borrowed; NULL: none */
	const struct ip_set *of_node; /* the node's addresses and next hops, likewise */
	unsigned substitutes; /* how many substitute MAC addresses it has tried */
	struct in_addr wanted; /* earlier address, or 0 */
	struct lease lease;    /* requested, or had */
	uint64_t leased_ms;    /* its times count from then */
	bool is_resumed;       /* the lease has only what client_resume() was given */
	/* Of the lease for the wanted address, while the client is not bound. */
	uint64_t ends_ms; /* 0: unknown */
	struct in_addr server; /* that has granted it, also while the client is bound; 0: unknown */
	bool is_refused;  /* its server is unknown, and some server has refused it */
	bool is_over;     /* it has ended, or a server has refused it */
	bool is_withheld; /* a link waits for the address */

	uint32_t exchange;
	uint64_t since_ms; /* when the exchange began */
	uint64_t renewed_ms; /* when the first request of a renewal with this ID was sent */
	uint16_t seconds;  /* "secs" of the last DISCOVER, which a REQUEST for its offer repeats: RFC 2131, 3.1 */
	uint64_t due_ms;   /* when to call client_wake() */
	unsigned tries;
	unsigned requests; /* sent since the last lease was granted */
	bool is_overdue;   /* CLIENT_OVERDUE was returned for them */
	bool has_asked; /* an answer is expected */
	struct err problem; /* why there is no lease yet; ERR_NONE: no server has answered */
};

enum client_news {
	CLIENT_NO_NEWS,
	CLIENT_SENDS,  /* client_wake(): the request is to be sent */
	CLIENT_LEASED, /* client_receive(): there is a lease, or it is renewed */
	CLIENT_LOST,   /* the lease is over, or no server confirms one whose end is unknown; the client goes on asking */
	CLIENT_OVERDUE, /* client_wake(): no server renews the lease, which still runs; the client goes on asking */
	CLIENT_KEPT,   /* client_wake(): no server answers, so a withheld address may be used until ends_ms */
	CLIENT_FAILED, /* client_wake(): it has stopped asking for an address that is not in use; problem says why */
};

/* Begins to get a lease. address: an earlier one, or 0. in_use: it is in use, and a server is asked to confirm that. */
void client_start(struct client *c, const struct client_id *id, struct in_addr address, bool in_use, uint64_t now_ms);

/* Follows client_start() if the address has had a lease. server, ends_ms and is_withheld: as in struct client. */
void client_set_earlier(struct client *c, struct in_addr server, uint64_t ends_ms, bool is_withheld, uint64_t now_ms);
/* Goes on with the lease of an earlier process, and sends nothing before its renewal is due. lease: its address, its
 * server and its times. left_s: until it ends. */
void client_resume(struct client *c, const struct client_id *id, const struct lease *lease, uint32_t left_s, uint64_t now_ms);

/* Begins to get a lease for a running pod whose lease of this address is over. */
void client_seek(struct client *c, const struct client_id *id, struct in_addr address, uint64_t now_ms);
/* Has a bound client decline its address, and ask again after a pause. Then call client_wake(). */
void client_decline(struct client *c, uint64_t now_ms);

/* When the lease of a bound client ends; for another client ends_ms. */
uint64_t client_lease_end(const struct client *c);

/* Call it at due_ms, and again until it has no news. The request is sent to *ret_to: a server, or all. */
enum client_news client_wake(struct client *c, uint64_t now_ms, struct request *ret, struct in_addr *ret_to);
/* data: a DHCP message that may be an answer. Then call client_wake(). */
enum client_news client_receive(struct client *c, const void *data, size_t len, uint64_t now_ms);
/* The request that ends the lease. */
struct request client_release(struct client *c);
