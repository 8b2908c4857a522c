/* SPDX-License-Identifier: Apache-2.0 */
#include "common/netdev/ethtool/ethtool_driver.h"

#include <errno.h>
#include <linux/ethtool.h>
#include <string.h>

#include "common/netdev/ethtool/ethtool.h"

static_assert(ETHTOOL_TEXT_MAX == ETHTOOL_FWVERS_LEN && ETHTOOL_TEXT_MAX == sizeof(((struct ethtool_drvinfo *)0)->version),
	"a text of the kernel fits");

/* Some drivers write "N/A" instead of nothing. */
static void copy_text(const char *from, char out[static ETHTOOL_TEXT_MAX])
{
	(void)snprintf(out, ETHTOOL_TEXT_MAX, "%.*s", ETHTOOL_TEXT_MAX - 1, from);
	for (size_t len = strlen(out); len > 0 && out[len - 1] == ' '; len--)
		out[len - 1] = '\0';
	if (strcmp(out, "N/A") == 0)
		*out = '\0';
}

void ethtool_driver_read(struct nl *nl, const char *name, struct ethtool_driver *ret)
{
	struct ethtool_drvinfo info = {.cmd = ETHTOOL_GDRVINFO};

	*ret = (struct ethtool_driver){};
	if (ethtool_call(nl, name, &info) < 0) {
		ret->is_detached = errno == ENODEV;
		return;
	}
	copy_text(info.driver, ret->name);
	copy_text(info.version, ret->version);
	copy_text(info.fw_version, ret->firmware);
}
