/* SPDX-License-Identifier: Apache-2.0 */
/* The container runtime's endpoint: parse, open, drop, confine, loop. */
#include "nrihookd/nrihookd.h"
#include "nrihookd/sandbox.h"

static const struct cli_option cli_options[] = {
	DAEMON_OPTIONS(struct nrihookd_options, base),
	{CLI_OPTION(struct nrihookd_options, state_dir, "state-dir", CLI_PATH, "DIR",
		"the state directory of statd, if not \"state\" in the runtime directory")},
	{CLI_OPTION(struct nrihookd_options, user, "user", CLI_TEXT, "USER[:GROUP]",
		"run as this user, by name or number")},
	STATD_CLIENT_OPTIONS(struct nrihookd_options, statd),
	{CLI_OPTION(struct nrihookd_options, kubelet_dir, "kubelet-dir", CLI_PATH, "DIR",
		"the kubelet's root directory, by the path that draplugind uses")},
	{CLI_OPTION(struct nrihookd_options, nri_socket, "nri-socket", CLI_PATH, "PATH",
		"where the container runtime listens for NRI plugins")},
	{CLI_OPTION(struct nrihookd_options, nri_index, "nri-index", CLI_TEXT, "NN",
		"two digits that determine the order in which the runtime calls its plugins")},
	{CLI_OPTION(struct nrihookd_options, netns_dir, "netns-dir", CLI_PATH, "DIR",
		"the runtime's directory of network namespaces, if not /run/netns")},
	{CLI_OPTION(struct nrihookd_options, sysfs_root, "sysfs-root", CLI_PATH, "DIR",
		"the sysfs from which the CPUs of the NUMA nodes are read")},
	{CLI_OPTION(struct nrihookd_options, on_attach_failure, "on-attach-failure", CLI_TEXT,
		"ACTION", "what becomes of a pod whose devices cannot be attached"),
		.choices = "refuse|log"},
	{CLI_OPTION(struct nrihookd_options, sandboxed_handlers, "sandboxed-handlers",
		CLI_TEXT, "PATTERNS",
		"the runtime handlers whose sandboxes have their own network stack")},
	{CLI_OPTION(struct nrihookd_options, is_without_multus, "without-multus", CLI_FLAG, NULL,
		"refuse a pod that lacks an interface of its annotation k8s.v1.cni.cncf.io/networks")},
	{CLI_OPTION(struct nrihookd_options, liveness_socket, "liveness-socket", CLI_PATH, "PATH",
		"answer liveness probes on this socket")},
	{CLI_OPTION(struct nrihookd_options, probed_socket, "probe", CLI_PATH, "PATH",
		"only wait for the answer of the nrihookd that has this liveness socket")},
};

static const struct cli cli = {
	.program = "nrihookd",
	.summary = "hands devices to pod sandboxes as the container runtime starts them",
	.options = cli_options,
	.n_options = ARRAY_SIZE(cli_options),
};

[[nodiscard]] static int confine(const struct nrihookd *d, struct err *err)
{
	const struct nrihookd_options *options = d->options;
	const struct file_place *places = PLACES(
		PLACE("netns-dir", options->netns_dir ? options->netns_dir : POD_NETNS_DIR),
		PLACE("runtime-dir", options->statd.runtime_dir));

	return privileges_drop_and_confine(&nrihookd_privileges, &d->user, places, err);
}

static int probe(const char *path)
{
	struct err err;

	if (liveness_ask(path, &err) == 0)
		return 0;
	cli_print_error("nrihookd: %s", err.message);
	return 1;
}

int main(int argc, char **argv)
{
	struct nrihookd_options options = {
		.base = DAEMON_DEFAULTS,
		.statd = STATD_CLIENT_DEFAULTS,
		.user = "netclaim-nri",
		.kubelet_dir = "/var/lib/kubelet",
		.nri_socket = RUNTIME_SOCKET,
		.nri_index = "00",
		.sysfs_root = "/sys",
		.on_attach_failure = "refuse",
		.sandboxed_handlers = "runsc*,gvisor*,kata*",
	};
	struct nrihookd d;
	struct err err;
	int status;

	daemon_begin(&cli, argc, argv, &options, &options.base);
	if (options.probed_socket)
		return probe(options.probed_socket);
	/* the loop is made by the confined process: libuv would else take an io_uring that the
	 * filter refuses it to enter */
	if (nrihookd_open(&d, &options, &err) < 0 || confine(&d, &err) < 0 ||
		nrihookd_init(&d, &err) < 0)
		return daemon_cannot_start(&err);
	nrihookd_start(&d);
	daemon_ready(&d.daemon);
	status = daemon_run(&d.daemon);
	nrihookd_fini(&d);
	return status;
}
