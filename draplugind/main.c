/* SPDX-License-Identifier: Apache-2.0 */
/* The kubelet's door: parse, open, drop, confine, loop. */
#include "draplugind/draplugind.h"
#include "draplugind/sandbox.h"

#define DRAIN_MAX_S 15 /* the other daemons wait 20 s for the end of this one */

static const struct cli_option cli_options[] = {
	DAEMON_OPTIONS(struct draplugind_options, base),
	{CLI_OPTION(struct draplugind_options, user, "user", CLI_TEXT, "USER[:GROUP]",
		"run as this user, by name or number")},
	STATD_CLIENT_OPTIONS(struct draplugind_options, statd),
	{CLI_OPTION(struct draplugind_options, kubelet_dir, "kubelet-dir", CLI_PATH, "DIR",
		"the kubelet's root directory, by the path that the kubelet uses")},
	{CLI_OPTION(struct draplugind_options, cdi_dir, "cdi-dir", CLI_PATH, "DIR",
		"where the container runtime reads CDI specifications")},
	{CLI_OPTION(struct draplugind_options, devinfo_dir, "devinfo-dir", CLI_PATH, "DIR",
		"where Multus reads DeviceInfo files")},
	{CLI_OPTION(struct draplugind_options, sysfs_root, "sysfs-root", CLI_PATH, "DIR",
		"where the files of devices are looked up")},
	{CLI_OPTION(struct draplugind_options, on_attach_failure, "on-attach-failure", CLI_TEXT, "ACTION",
		"what becomes of a container without its devices while nrihookd is away"),
		.choices = "refuse|log"},
	{CLI_OPTION(struct draplugind_options, drain_s, "drain", CLI_UINT, "SECONDS",
		"on SIGTERM, keep serving the kubelet for this long"),
		.max = DRAIN_MAX_S},
};

static const struct cli cli = {
	.program = "draplugind",
	.summary = "registers the driver with the kubelet and prepares claims for it",
	.options = cli_options,
	.n_options = ARRAY_SIZE(cli_options),
};

int main(int argc, char **argv)
{
	struct draplugind_options options = {
		.base = DAEMON_DEFAULTS,
		.statd = STATD_CLIENT_DEFAULTS,
		.user = "netclaim-dra",
		.kubelet_dir = "/var/lib/kubelet",
		.cdi_dir = "/var/run/cdi",
		.devinfo_dir = "/var/run/k8s.cni.cncf.io/devinfo/dp",
		.sysfs_root = "/sys",
		.on_attach_failure = "refuse",
	};
	struct draplugind d;
	struct err err;
	int status;

	daemon_begin(&cli, argc, argv, &options, &options.base);
	if (draplugind_open(&d, &options, &err) < 0 ||
		privileges_drop_and_confine(&draplugind_privileges, &d.user,
			PLACES(PLACE("runtime-dir", options.statd.runtime_dir)), &err) < 0)
		return daemon_cannot_start(&err);
	draplugind_init(&d);
	daemon_ready(&d.daemon);
	status = daemon_run(&d.daemon);
	draplugind_fini(&d);
	return status;
}
