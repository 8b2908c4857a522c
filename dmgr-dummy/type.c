/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-dummy/type.h"

static RECORD(rec_dummy_config, struct dummy_config, "dummy", NULL,
	"Dummy interfaces, which are created on demand and need no hardware; see netclaim-dmgr-dummy(8).",
	REC_BOOL(struct dummy_config, enabled, "enabled", REC_OPTIONAL,
		"Whether the manager is used. The default is `false`."),
	REC_INT(struct dummy_config, count, "count", REC_OPTIONAL, 0, DUMMY_MAX_COUNT,
		"The number of interfaces to offer, named dummy0, dummy1 and so on. The default is 0."));

static void set_defaults(void *config)
{
	struct dummy_config *c = config;

	c->count.set = true;
}

static void list_examples(const void *config, struct device_list *to)
{
	const struct dummy_config *c = config;

	if (!c || c->count.v > 0)
		(void)manager_add_example(to);
}

const struct manager_type manager_dummy = {
	.name = "dummy",
	.program = "dmgr-dummy",
	.section = "dummy",
	.config = &rec_dummy_config,
	.set_defaults = set_defaults,
	.socket = POD_SOCKET_ROUTE,
	.moves_link = true,
	.kinds = KIND_LINK,
	.list_examples = list_examples,
	.filter = {
		[FILTER_IF_NAMES] = FILTER_COMPARED,
		[FILTER_PF_NAMES] = FILTER_IGNORED,
	},
};
