/* SPDX-License-Identifier: Apache-2.0 */
/*
 * statd's list of device managers (statd/config/manager_list.c) with one row more, and with a type that has no
 * program: a test plays it, to see which socket inside a pod its manager is handed.
 */
#include "dmgr-dummy/type.h"
#include "statd/config/manager_types.h"
#include "tests/dmgr-ifb/type.h"

struct lease_config {
	struct rec_bool enabled;
};

static const struct rec_field lease_config_fields[] = {
	REC_BOOL(struct lease_config, enabled, "enabled", REC_OPTIONAL, "default false"),
};
static REC_DESC(
	rec_lease_config, struct lease_config, "lease", lease_config_fields, NULL, "leases");

static const struct manager_type lease = {
	.name = "lease",
	.program = "dmgr-lease",
	.section = "lease",
	.config = &rec_lease_config,
	.socket = POD_SOCKET_GENERIC,
	.kinds = KIND_QUEUE,
};

const struct manager_type *const manager_types[MANAGERS_MAX + 1] = {
	&manager_dummy,
	&manager_ifb,
	&lease,
};
