/* SPDX-License-Identifier: Apache-2.0 */
#include "common/base/util.h"
#include "ipam-cni/ipam_cni.h"

static const struct cli_option options_table[] = {
	DAEMON_OPTIONS(struct ipam_cni_options, base),
	STATD_CLIENT_OPTIONS(struct ipam_cni_options, statd),
	{CLI_OPTION(struct ipam_cni_options, dirs.plugins, "plugin-dir", CLI_PATHS, "DIR",
		"a directory of plugins; may be given several times")},
	{CLI_OPTION(struct ipam_cni_options, dirs.data, "plugin-data-dir", CLI_PATHS, "DIR",
		"a directory in which plugins may write; may be given several times")},
	{CLI_OPTION(struct ipam_cni_options, records_dir, "records-dir", CLI_PATH, "DIR",
		"the directory of the records of addresses in use, which must survive a reboot")},
};

static const struct cli cli = {
	.program = "ipam-cni",
	.summary = "Gets IP addresses for netclaim from the IPAM plugins of CNI.",
	.options = options_table,
	.n_options = ARRAY_SIZE(options_table),
};

static void set_defaults(struct launcher_dirs *dirs)
{
	if (dirs->plugins.n == 0) {
		strlist_add(&dirs->plugins, "/opt/cni/bin");
		strlist_add(&dirs->plugins, "/usr/lib/cni");
	}
	if (dirs->data.n == 0)
		strlist_add(&dirs->data, "/var/lib/cni");
}

int main(int argc, char **argv)
{
	struct ipam_cni_options options = {
		.base = DAEMON_DEFAULTS,
		.statd = STATD_CLIENT_DEFAULTS,
		.records_dir = "/var/lib/netclaim/ipam-cni",
	};
	struct err err = ERR_INIT;
	struct ipam_cni c;
	int status;

	daemon_begin(&cli, argc, argv, &options, &options.base);
	set_defaults(&options.dirs);
	if (ipam_cni_open(&c, &options, &err) < 0 || privileges_drop(&ipam_cni_privileges, &c.statd.own, &err) < 0 ||
		privileges_confine(&ipam_cni_privileges,
			PLACES(PLACE("records-dir", options.records_dir), PLACE("runtime-dir", options.statd.runtime_dir)),
			&err) < 0)
		return daemon_cannot_start(&err);
	status = ipam_cni_run(&c);
	cli_free(&cli, &options);
	return status;
}
