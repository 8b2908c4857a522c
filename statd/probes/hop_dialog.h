/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * How a router or gateway is asked, and what the pods of a network learn from each other's questions. Pure functions.
 *
 * A switch with ARP suppression answers a broadcast for a host that is dead (RFC 9161). So a broadcast only finds the MAC
 * address, and a host is alive if it answers a unicast:
 *
 *	unicast ─▶ broadcast, for a new MAC address ─▶ unicast ─▶ silent
 */

#include "common/base/util.h"

enum hop_result { HOP_RESULT_OPEN, HOP_RESULT_ANSWERS, HOP_RESULT_SILENT, HOP_RESULT_UNASKED };

struct hop_dialog {
	char *mac; /* NULL: unknown */
	/* A new link begins with a broadcast, which also announces its address. That answer is enough for a first verdict. */
	bool is_greeting;
	bool has_broadcast;
	unsigned n_sent;
};

bool hop_dialog_broadcasts(const struct hop_dialog *d);
/* Takes the outcome of the next packet. mac is that of the answer, or NULL. */
enum hop_result hop_dialog_take(struct hop_dialog *d, const char *mac);

/* What the questions for one host have shown. */
struct hop_news {
	char *mac;
	char *witness; /* the key of the last link that had an answer */
	uint64_t answered_ms;
	struct strlist silent; /* the keys of the links that have asked in vain since then */
	uint64_t silent_ms;    /* when one of them last did */
	uint64_t widened_ms;   /* when that list last grew */
};
void hop_news_fini(struct hop_news *news);
/* mac NULL: the host was silent. */
void hop_news_add(struct hop_news *news, const char *key, const char *mac, uint64_t now);

struct hop_listener {
	const char *key;
	uint64_t since_ms; /* older news does not count */
	bool is_suspect; /* this link may be cut off alone, so another one's answer says nothing */
	size_t n_links; /* so many must have asked in vain before their silence counts for all */
};
/* HOP_RESULT_OPEN: the link must ask. */
enum hop_result hop_news_for(const struct hop_news *news, const struct hop_listener *listener);
/* Whether the link is the best one to find out if a silence concerns the whole network. */
bool hop_news_awaits(const struct hop_news *news, const char *key);
