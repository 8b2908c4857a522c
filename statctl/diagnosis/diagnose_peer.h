/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The other end of a connection that `statctl diagnose` is asked about. */

#include "common/base/ip.h"
#include "common/parameters/packet_filter.h"

struct diagnosed_peer {
	struct ip_prefix address; /* none: no connection is named */
	bool is_client;           /* it calls the pod */
	int64_t port;             /* of the server; 0: any */
	enum transport transport; /* of the port */
};

/* words: nothing, or ADDRESS[:PORT[/PROTOCOL]] after an optional "to" or "from". The list ends with NULL. */
[[nodiscard]] int diagnosed_peer_parse(
	char *const *words, struct diagnosed_peer *ret, struct err *err);
/* As in "to TCP port 80 of 10.0.0.1", or "from 10.0.0.1 to TCP port 80". The caller frees it. */
char *diagnosed_peer_describe(const struct diagnosed_peer *peer);
