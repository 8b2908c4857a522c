/* SPDX-License-Identifier: Apache-2.0 */
/* The last word of `statctl diagnose POD to WORD`. A valid one has an address, and its port is in range. */
#include <assert.h>
#include <string.h>

#include "statctl/diagnosis/diagnose_peer.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static char to[] = "to";
	cleanup_free char *word = xmemdup0(data, size), *described = NULL;
	char *const words[] = {to, word, NULL};
	struct diagnosed_peer peer;
	struct err err = ERR_INIT;

	if (diagnosed_peer_parse(words, &peer, &err) < 0) {
		assert(err.kind == ERR_INVALID);
		return 0;
	}
	assert(peer.address.bits > 0 && !peer.is_client);
	assert(peer.port >= 0 && peer.port <= UINT16_MAX &&
		peer.transport < TRANSPORTS_WITH_PORTS);
	described = diagnosed_peer_describe(&peer);
	assert(strstr(described, ip_address_text(&peer.address).s));
	return 0;
}
