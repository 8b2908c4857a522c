/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/dmgr-ifb/type.h"

static const struct rec_field ifb_config_fields[] = {
	REC_BOOL(struct ifb_config, enabled, "enabled", REC_OPTIONAL, "default false"),
	REC_INT(struct ifb_config, count, "count", REC_REQUIRED, 0, 16, "links to offer"),
};
static REC_DESC(rec_ifb_config, struct ifb_config, "ifb", ifb_config_fields, NULL, "ifb links");

const struct manager_type manager_ifb = {
	.name = "ifb",
	.program = "dmgr-ifb",
	.section = "ifb",
	.config = &rec_ifb_config,
	.socket = POD_SOCKET_ROUTE,
	.moves_link = true,
	.kinds = KIND_LINK,
	.filter = {[FILTER_IF_NAMES] = FILTER_COMPARED},
};
