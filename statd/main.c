/* SPDX-License-Identifier: Apache-2.0 */
/* statd: manages the devices and allocations of a node. */
#include "common/base/daemon.h"
#include "common/base/log.h"
#include "common/base/privileges.h"
#include "common/base/util.h"
#include "statd/check.h"
#include "statd/statd.h"

#define OPTION(name_, member_, arg_, type_, doc_)                                              \
	{                                                                                      \
		.name = name_, .type = type_,                                                  \
		.offset = offsetof(struct statd_options, member_), .arg = arg_, .doc = doc_    \
	}

static const struct cli_option options_table[] = {
	DAEMON_OPTIONS(struct statd_options, base),
	OPTION("config", config, "FILE", CLI_PATH,
		"the node's CiliumNetworkDriverNodeConfig, YAML or JSON, instead of the API server's"),
	{.name = "check",
		.type = CLI_FLAG,
		.offset = offsetof(struct statd_options, check),
		.doc = "report all mistakes in the files of --config and --claims-dir, and exit"},
	OPTION("node-name", node_name, "NAME", CLI_TEXT,
		"name of the Node; a configuration for another one is refused"),
	OPTION("claims-dir", claims_dir, "DIR", CLI_PATH,
		"directory of ResourceClaim files, instead of the API server; status is written beside them"),
	{.name = "standalone", .type = CLI_FLAG, .offset = offsetof(struct statd_options, standalone),
		.doc = "serve netclaim-run on a host without a kubelet; needs --claims-dir"},
	OPTION("kubeconfig", kubeconfig, "FILE", CLI_PATH,
		"how to connect to the API server; by default as a container of the cluster"),
	OPTION("kube-context", kube_context, "NAME", CLI_TEXT,
		"context of the kubeconfig, instead of its current one"),
	OPTION("service-account-dir", service_account_dir, "DIR", CLI_PATH,
		"directory of the container's token and CA"),
	{.name = "unknown-parameters",
		.type = CLI_TEXT,
		.offset = offsetof(struct statd_options, unknown_parameters),
		.arg = "ACTION",
		.doc = "what to do with an unknown parameter of a claim",
		.choices = "refuse|warn"},
	OPTION("runtime-dir", runtime_dir, "DIR", CLI_PATH, "directory of the sockets"),
	OPTION("state-dir", state_dir, "DIR", CLI_PATH,
		"where statd records what is prepared, on a tmpfs; by default state in the runtime directory"),
	{.name = "prepare-wait",
		.type = CLI_UINT,
		.offset = offsetof(struct statd_options, prepare_wait_s),
		.arg = "SECONDS",
		.doc = "how long a prepare waits for a device or a process that is on its way",
		.min = 0,
		.max = PREPARE_WAIT_MAX_S},
	{.name = "status-delay",
		.type = CLI_UINT,
		.offset = offsetof(struct statd_options, status_delay_ms),
		.arg = "MILLISECONDS",
		.doc = "how long a claim's status waits for the pod's sandbox, so that one write has both",
		.min = 0,
		.max = STATUS_ATTACH_MAX_MS},
	{.name = "withdraw-after",
		.type = CLI_UINT,
		.offset = offsetof(struct statd_options, withdraw_after_s),
		.arg = "SECONDS",
		.doc = "offer no devices when the kubelet or the runtime is without netclaim for so long; 0: always offer them",
		.min = 0,
		.max = WITHDRAW_AFTER_MAX_S},
	{.name = "wait-for-status",
		.type = CLI_FLAG,
		.offset = offsetof(struct statd_options, wait_for_status),
		.doc = "answer the kubelet only after the claim's status is written"},
	OPTION("user", user, "USER[:GROUP]", CLI_TEXT, "run as this user, by name or number"),
	OPTION("draplugind-user", draplugind_user, "USER[:GROUP]", CLI_TEXT,
		"user of draplugind, if not netclaim-dra"),
	OPTION("nrihookd-user", nrihookd_user, "USER[:GROUP]", CLI_TEXT,
		"user of nrihookd, if not netclaim-nri"),
	OPTION("ipam-dhcp-user", ipam_dhcp_user, "USER[:GROUP]", CLI_TEXT,
		"user of ipam-dhcp, if not netclaim-dhcp"),
	OPTION("manager-group", manager_group, "GROUP", CLI_TEXT, "group of manager.sock"),
	OPTION("front-group", front_group, "GROUP", CLI_TEXT,
		"group of front.sock, if not that of --user"),
	OPTION("query-group", query_group, "GROUP", CLI_TEXT,
		"group of query.sock, which can use statctl"),
	OPTION("metrics-address", metrics_address, "ADDRESS", CLI_TEXT,
		"serve metrics for Prometheus at ADDRESS:PORT, [ADDRESS]:PORT or unix:PATH"),
	{.name = "metrics-traffic",
		.type = CLI_FLAG,
		.offset = offsetof(struct statd_options, metrics_traffic),
		.doc = "add the traffic of each allocation to the metrics, with namespace, pod and claim"},
};

static const struct cli cli = {
	.program = "statd",
	.summary = "Manage the devices and allocations of a netclaim node.",
	.options = options_table,
	.n_options = ARRAY_SIZE(options_table),
};

static int confine(const struct statd *s, const struct privileges *privileges, struct err *err)
{
	cleanup_strlist struct strlist dirs = {0};

	if (s->cluster.access.server)
		kube_access_dirs(&s->cluster.access, &dirs);
	return privileges_confine(privileges,
		PLACES(PLACE("claims-dir", s->options->claims_dir),
			{.name = "state-dir", .dir_fd = s->records.dir_fd},
			{.name = "access-dir", .paths = &dirs}),
		err);
}

int main(int argc, char **argv)
{
	struct statd_options options = {
		.base = DAEMON_DEFAULTS,
		.runtime_dir = "/run/netclaim",
		.user = "netclaim",
		.service_account_dir = KUBE_SERVICE_ACCOUNT_DIR,
		.unknown_parameters = "refuse",
		.prepare_wait_s = PREPARE_WAIT_S,
		.status_delay_ms = STATUS_ATTACH_MS,
		.withdraw_after_s = WITHDRAW_AFTER_S,
	};
	const struct privileges *privileges;
	struct identity who = {0};
	struct err err = ERR_INIT;
	struct statd statd;
	uv_loop_t loop;
	int status;

	daemon_begin(&cli, argc, argv, &options, &options.base);
	if (options.check)
		return check_files(&options);
	if (geteuid() == 0 && identity_parse(options.user, &who, &err) < 0)
		return daemon_cannot_start(&err);
	if (statd_open(&statd, &loop, &options, &who, &err) < 0)
		return daemon_cannot_start(&err);
	privileges =
		statd.cluster.access.server ? &statd_cluster_privileges : &statd_privileges;
	if (privileges_drop(privileges, &who, &err) < 0)
		return daemon_cannot_start(&err);
	if (confine(&statd, privileges, &err) < 0)
		return daemon_cannot_start(&err);
	(void)uv_loop_init(&loop);
	daemon_init(&statd.daemon, &loop, statd_stop, &statd);
	statd_start(&statd);
	status = daemon_run(&statd.daemon);
	statd_fini(&statd);
	(void)uv_loop_close(&loop);
	return status;
}
