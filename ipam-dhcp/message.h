/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* DHCP messages: those that a client sends, and the answers of servers (RFC 2131). */

#include "ipam-dhcp/lease.h"

enum message_type {
	DHCP_DISCOVER = 1,
	DHCP_OFFER,
	DHCP_REQUEST,
	DHCP_DECLINE,
	DHCP_ACK,
	DHCP_NAK,
	DHCP_RELEASE,
};

/* By which servers know a client. */
struct client_id {
	const char *device; /* its ID */
	uint8_t mac[MAC_SIZE];
	bool is_substitute; /* mac is not the link's address: substitute.h */
	/* The client identifier decides which address the client gets. It is this text of up to MAX_CLIENT_ID bytes, or,
	 * if that is NULL, of the form of RFC 4361. */
	const char *text;
	uint32_t iaid;
	uint8_t duid_mac[MAC_SIZE]; /* that the link had when it got its lease */
	bool is_plain;              /* instead of that form: duid_mac alone */
	bool needs_broadcast;       /* it receives nothing else before it has an address */
	char host_name[64];         /* a DNS label; "": none is sent */
};
#define MAX_CLIENT_ID 254

struct request {
	enum message_type type;
	uint32_t exchange; /* "xid": answers have the same */
	uint16_t seconds;  /* since the client's first attempt */
	/* 0: the message has none */
	struct in_addr own;    /* "ciaddr": the client has and uses it */
	struct in_addr wanted;
	struct in_addr server;
};

struct answer {
	enum message_type type; /* DHCP_OFFER, DHCP_ACK or DHCP_NAK */
	struct lease lease;     /* DHCP_NAK: only the server */
	char reason[256];       /* of DHCP_NAK; may be empty */
};

void request_put(const struct request *request, const struct client_id *id, struct buf *to);

/* Returns 1 if the message is no answer to this client in this exchange. Fails with ERR_INVALID if it is one that
 * cannot be used; the message names its server. */
[[nodiscard]] int answer_parse(const void *data, size_t len, uint32_t exchange, const uint8_t mac[static MAC_SIZE], struct answer *ret,
	struct err *err);
