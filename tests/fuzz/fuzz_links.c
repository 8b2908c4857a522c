/* SPDX-License-Identifier: Apache-2.0 */
/* One report of the kernel's, of a link, an address or a route that has changed. */
#include <assert.h>
#include <linux/netlink.h>
#include <stdlib.h>
#include <string.h>

#include "common/netdev/netlink/nl.h"
#include "common/netdev/links/link_reports.h"
#include "common/netdev/links/node_addresses.h"
#include "common/netdev/sysfs/pci_link.h"
#include "tests/fuzz/fuzz.h"

static void on_address(void *ctx UNUSED, const struct node_address *address)
{
	assert(address->prefix.bits && address->prefix.length <= address->prefix.bits);
	assert(address->ifindex >= 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	/* of its own size, so that a byte too far is seen, and aligned */
	cleanup_free char *message = malloc(size);
	cleanup_free char *port_name = NULL;
	struct representor_name name;
	struct link_report report;

	if (!message || size == 0)
		return 0;
	memcpy(message, data, size);
	port_name = xmemdup0(message, size);
	if (representor_parse(port_name, &name))
		assert(name.pf >= 0 || name.vf >= 0);
	node_addresses_parse(message, size, on_address, NULL);
	if (!link_report_read(message, size, &report))
		return 0;
	assert(report.mtu >= -1 && report.mtu <= UINT32_MAX);
	for (size_t i = 0; i < report.altnames.n; i++)
		assert(strlen(report.altnames.v[i]) < LINK_ALTNAME_SIZE);
	strlist_fini(&report.altnames);
	return 0;
}
