/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-rxqueue/type.h"

#include "common/record/check.h"

#define MAX_IFACES 1024
#define MAX_QUEUES 4095 /* one stays of the 4096 that rtnl_create_link() allows a link */

[[nodiscard]] static int check_iface(const void *rec, struct err *err)
{
	const struct rxqueue_iface *iface = rec;

	if (!iface->split_threshold.set || iface->header_split.v)
		return 0;
	return err_set(err, ERR_INVALID, "headerSplitThreshold: needs headerSplit: true");
}

static RECORD(rec_rxqueue_iface, struct rxqueue_iface, "an interface",
	check_iface, "an interface whose receive queues are offered",
	REC_STR(struct rxqueue_iface, if_name, "ifName", REC_REQUIRED, 0, check_if_name,
		"The name of the adapter's interface on the host."),
	REC_INT(struct rxqueue_iface, count, "count", REC_OPTIONAL, 1, MAX_QUEUES,
		"The number of receive queues to reserve for pods, the highest first. At least one more queue "
		"must be active. The default is 1."),
	REC_BOOL(struct rxqueue_iface, header_split, "headerSplit", REC_OPTIONAL,
		"Turns on the ethtool setting `tcp-data-split`, for zero-copy receive with io_uring. The "
		"default is `false`."),
	REC_INT(struct rxqueue_iface, split_threshold, "headerSplitThreshold", REC_OPTIONAL, 0, UINT16_MAX,
		"Packets with fewer bytes are not split (`hds-thresh`). The default is 0, which io_uring "
		"needs."));

[[nodiscard]] static int check_config(const void *rec, struct err *err)
{
	const struct rxqueue_config *c = rec;

	if (!c->enabled.v || c->ifaces.n > 0)
		return 0;
	return err_set(err, ERR_INVALID, "no RX queue interfaces configured: ifaces is empty");
}

static RECORD(rec_rxqueue_config, struct rxqueue_config, "rxQueue",
	check_config,
	"Receive queues of network adapters, each of which is leased to one pod; see "
	"netclaim-dmgr-rxqueue(8).",
	REC_BOOL(struct rxqueue_config, enabled, "enabled", REC_OPTIONAL,
		"Whether the manager is used. The default is `false`."),
	REC_RECS(struct rxqueue_config, ifaces, "ifaces", REC_OPTIONAL, MAX_IFACES,
		struct rxqueue_iface, &rec_rxqueue_iface,
		"The adapters whose queues are offered, with one device for each adapter."));

static void set_defaults(void *config)
{
	struct rxqueue_config *c = config;

	for (size_t i = 0; i < c->ifaces.n; i++)
		if (!c->ifaces.v[i].count.set)
			c->ifaces.v[i].count = (struct rec_int){.v = 1, .set = true};
}

const struct manager_type manager_rxqueue = {
	.name = "rxQueue",
	.program = "dmgr-rxqueue",
	.section = "rxQueue",
	.config = &rec_rxqueue_config,
	.set_defaults = set_defaults,
	.iface = "RX queue interface",
	.socket = POD_SOCKET_GENERIC,
	.kinds = KIND_QUEUE,
	.keeps_record = true,
	.filter = {
		[FILTER_IF_NAMES] = FILTER_COMPARED,
	},
};
