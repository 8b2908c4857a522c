/* SPDX-License-Identifier: Apache-2.0 */
#include "common/base/util.h"
#include "netnsd/netnsd.h"
#include "netnsd/sandbox.h"

static const struct cli_option options_table[] = {
	DAEMON_OPTIONS(struct netnsd_options, base),
	STATD_CLIENT_OPTIONS(struct netnsd_options, statd),
	{CLI_OPTION(struct netnsd_options, proc_sys_net_dir, "proc-sys-net-dir", CLI_PATH,
		"DIR", "the directory sys/net of a writable procfs")},
	{CLI_OPTION(struct netnsd_options, dhcp, "dhcp", CLI_FLAG, NULL,
		"serve only ipam-dhcp: open packet sockets, beside a netnsd without this option")},
};

static const struct cli cli = {
	.program = "netnsd",
	.summary = "Enters the network namespaces of pods for statd; no other process of netclaim does.",
	.options = options_table,
	.n_options = ARRAY_SIZE(options_table),
};

int main(int argc, char **argv)
{
	struct netnsd_options options = {
		.base = DAEMON_DEFAULTS,
		.statd = STATD_CLIENT_DEFAULTS,
		.proc_sys_net_dir = "/proc/sys/net",
	};
	struct privileges privileges;
	struct err err = ERR_INIT;
	struct netnsd netnsd;

	daemon_begin(&cli, argc, argv, &options, &options.base);
	privileges = netnsd_choose_privileges(options.dhcp);
	if (netnsd_open(&netnsd, &options, &err) < 0 ||
		privileges_drop(&privileges, &netnsd.statd.own, &err) < 0 ||
		privileges_confine(&privileges,
			PLACES(PLACE("proc-sys-net-dir", options.proc_sys_net_dir),
				{.name = "proc-self-net", .dir_fd = MAX(netnsd.proc_net_fd, 0)},
				PLACE("runtime-dir", options.statd.runtime_dir)),
			&err) < 0)
		return daemon_cannot_start(&err);
	return netnsd_run(&netnsd);
}
