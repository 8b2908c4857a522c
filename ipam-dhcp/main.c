/* SPDX-License-Identifier: Apache-2.0 */
#include "common/base/util.h"
#include "ipam-dhcp/ipam_dhcp.h"

static const struct cli_option options_table[] = {
	DAEMON_OPTIONS(struct ipam_dhcp_options, base),
	STATD_CLIENT_OPTIONS(struct ipam_dhcp_options, statd),
	{CLI_OPTION(struct ipam_dhcp_options, user, "user", CLI_TEXT, "USER[:GROUP]",
		"run as this user, by name or number")},
};

static const struct cli cli = {
	.program = "ipam-dhcp",
	.summary = "Gets IP addresses for netclaim from DHCP servers.",
	.options = options_table,
	.n_options = ARRAY_SIZE(options_table),
};

int main(int argc, char **argv)
{
	struct ipam_dhcp_options options = {
		.base = DAEMON_DEFAULTS,
		.statd = STATD_CLIENT_DEFAULTS,
		.user = "netclaim-dhcp",
	};
	struct err err = ERR_INIT;
	struct ipam_dhcp d;

	daemon_begin(&cli, argc, argv, &options, &options.base);
	if (ipam_dhcp_open(&d, &options, &err) < 0 ||
		privileges_drop_and_confine(&ipam_dhcp_privileges, &d.user,
			PLACES(PLACE("runtime-dir", options.statd.runtime_dir)), &err) < 0)
		return daemon_cannot_start(&err);
	return ipam_dhcp_run(&d);
}
