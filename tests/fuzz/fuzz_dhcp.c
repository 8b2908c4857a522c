/* SPDX-License-Identifier: Apache-2.0 */
/* What a DHCP server sends, as a packet and as a message: a lease that is accepted can be sent to statd. */
#include <arpa/inet.h>
#include <assert.h>
#include <string.h>

#include "common/record/mp.h"
#include "ipam-dhcp/message.h"
#include "ipam-dhcp/packet.h"
#include "tests/fuzz/fuzz.h"

static void check_lease(const struct lease *lease)
{
	struct address_result result, again = {};
	cleanup_buf struct buf packed = BUF_INIT;
	struct err err = ERR_INIT;
	cleanup_mp_doc struct mp_doc doc = {};

	assert(lease->renew_s <= lease->rebind_s && lease->rebind_s <= lease->seconds && lease->renew_s > 0);
	lease_result(lease, &result);
	rec_pack(&rec_address_result, &result, &packed);
	assert(mp_check(mp_open(&doc, packed.data, packed.len), &err) == 0);
	assert(rec_unpack(&rec_address_result, &doc.root, &again, &err) == 0);
	assert(rec_equal(&rec_address_result, &result, &again));
	rec_fini(&rec_address_result, &result);
	rec_fini(&rec_address_result, &again);
}

/* As an answer in the exchange, and to the client, that it names. */
static void check_message(const uint8_t *message, size_t len)
{
	uint8_t mac[MAC_SIZE] = {};
	uint32_t exchange = 0;
	struct answer answer;
	struct err err = ERR_INIT;

	if (len >= 34) {
		memcpy(&exchange, message + 4, sizeof(exchange));
		memcpy(mac, message + 28, sizeof(mac));
	}
	if (answer_parse(message, len, ntohl(exchange), mac, &answer, &err) == 0 && answer.type != DHCP_NAK)
		check_lease(&answer.lease);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const uint8_t *message;
	size_t len;

	check_message(data, size);
	if (packet_parse(data, size, false, &message, &len)) {
		assert(message >= data && message + len <= data + size);
		check_message(message, len);
	}
	return 0;
}
