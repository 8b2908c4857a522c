/* SPDX-License-Identifier: Apache-2.0 */
/* statd: manages the devices and allocations of a node. */
#include "common/base/daemon.h"
#include "common/base/privileges.h"
#include "common/base/start_failure.h"
#include "common/base/util.h"
#include "statd/check.h"
#include "statd/cluster/cluster_id.h"
#include "statd/reconfigure/config_file.h"
#include "statd/reload.h"
#include "statd/statd.h"

static const struct cli_option options_table[] = {
	DAEMON_OPTIONS(struct statd_options, base),
	{CLI_OPTION(struct statd_options, config, "config", CLI_PATH, "FILE",
		"read the node's CiliumNetworkDriverNodeConfig from this YAML or JSON file instead of the API server")},
	{CLI_OPTION(struct statd_options, check, "check", CLI_FLAG, NULL,
		"report all mistakes in the files of --config and --claims-dir, and exit")},
	{CLI_OPTION(struct statd_options, reload, "reload", CLI_FLAG, NULL,
		"make the running statd apply the file of --config, and exit")},
	{CLI_OPTION(struct statd_options, node_name, "node-name", CLI_TEXT, "NAME",
		"the name of the Node; a configuration for another node is refused")},
	{CLI_OPTION(struct statd_options, claims_dir, "claims-dir", CLI_PATH, "DIR",
		"read ResourceClaims from this directory instead of the API server")},
	{CLI_OPTION(struct statd_options, standalone, "standalone", CLI_FLAG, NULL,
		"serve netclaim-run on a host without a kubelet")},
	{CLI_OPTION(struct statd_options, kubeconfig, "kubeconfig", CLI_PATH, "FILE",
		"how to connect to the API server; by default as a container of the cluster")},
	{CLI_OPTION(struct statd_options, kube_context, "kube-context", CLI_TEXT, "NAME",
		"use this context of the kubeconfig instead of its current one")},
	{CLI_OPTION(struct statd_options, token_dir, "token-dir", CLI_PATH, "DIR",
		"where statd saves the token of the kubeconfig after it has renewed it")},
	{CLI_OPTION(struct statd_options, service_account_dir, "service-account-dir", CLI_PATH,
		"DIR", "the directory of the container's token and certificate authority")},
	{CLI_OPTION(struct statd_options, unknown_parameters, "unknown-parameters", CLI_TEXT,
		"ACTION", "what to do with an unknown parameter of a claim"),
		.choices = "refuse|warn"},
	{CLI_OPTION(struct statd_options, runtime_dir, "runtime-dir", CLI_PATH, "DIR",
		"the directory of the sockets")},
	{CLI_OPTION(struct statd_options, state_dir, "state-dir", CLI_PATH, "DIR",
		"where statd records what is prepared, on a tmpfs; by default state in the runtime directory")},
	{CLI_OPTION(struct statd_options, prepare_wait_s, "prepare-wait", CLI_UINT, "SECONDS",
		"how long a prepare waits for a temporary problem to end"),
		.max = PREPARE_WAIT_MAX_S},
	{CLI_OPTION(struct statd_options, status_delay_ms, "status-delay", CLI_UINT,
		"MILLISECONDS",
		"how long a claim's status waits for the pod's sandbox, so that one write has both"),
		.max = STATUS_ATTACH_MAX_MS},
	{CLI_OPTION(struct statd_options, withdraw_after_s, "withdraw-after", CLI_UINT,
		"SECONDS",
		"how long draplugind or nrihookd may be missing before statd withdraws devices from the scheduler"),
		.max = WITHDRAW_AFTER_MAX_S},
	{CLI_OPTION(struct statd_options, watch_interval_ms, "watch-interval", CLI_SECONDS,
		"SECONDS", "how often statd checks the network of each running pod; 0 is never"),
		.max = WATCH_INTERVAL_MAX_S},
	{CLI_OPTION(struct statd_options, wait_for_status, "wait-for-status", CLI_FLAG, NULL,
		"answer the kubelet only after the claim's status is written")},
	{CLI_OPTION(struct statd_options, user, "user", CLI_TEXT, "USER[:GROUP]",
		"run as this user, by name or number")},
	{CLI_OPTION(struct statd_options, draplugind_user, "draplugind-user", CLI_TEXT,
		"USER[:GROUP]", "the user of draplugind, if not netclaim-dra")},
	{CLI_OPTION(struct statd_options, nrihookd_user, "nrihookd-user", CLI_TEXT,
		"USER[:GROUP]", "the user of nrihookd, if not netclaim-nri")},
	{CLI_OPTION(struct statd_options, ipam_dhcp_user, "ipam-dhcp-user", CLI_TEXT,
		"USER[:GROUP]", "the user of ipam-dhcp, if not netclaim-dhcp")},
	{CLI_OPTION(struct statd_options, manager_group, "manager-group", CLI_TEXT, "GROUP",
		"the group of manager.sock")},
	{CLI_OPTION(struct statd_options, front_group, "front-group", CLI_TEXT, "GROUP",
		"the group of front.sock, if not that of --user")},
	{CLI_OPTION(struct statd_options, query_group, "query-group", CLI_TEXT, "GROUP",
		"the group of query.sock, whose members can use statctl")},
	{CLI_OPTION(struct statd_options, metrics_address, "metrics-address", CLI_TEXT,
		"ADDRESS",
		"serve metrics for Prometheus at ADDRESS:PORT, [ADDRESS]:PORT or unix:PATH")},
	{CLI_OPTION(struct statd_options, metrics_traffic, "metrics-traffic", CLI_FLAG, NULL,
		"add the traffic of each allocation to the metrics, with namespace, pod and claim")},
};

static const struct cli cli = {
	.program = "statd",
	.summary = "Manage the devices and allocations of a netclaim node.",
	.options = options_table,
	.n_options = ARRAY_SIZE(options_table),
};

[[nodiscard]] static int confine(const struct statd *s, const struct privileges *privileges, struct err *err)
{
	cleanup_strlist struct strlist dirs = {};

	if (s->cluster.access.server)
		kube_access_dirs(&s->cluster.access, &dirs);
	return privileges_confine(privileges,
		PLACES(PLACE("claims-dir", s->options->claims_dir),
			{.name = "state-dir", .dir_fd = s->records.dir_fd},
			PLACE("token-dir", s->options->kubeconfig ? s->options->token_dir : NULL),
			{.name = "access-dir", .paths = &dirs}),
		err);
}

/* Leaves the cause of a failure for statctl. */
[[nodiscard]] static int open_as(struct statd *s, uv_loop_t *loop, const struct statd_options *o,
	struct identity *who, struct err *err)
{
	struct start_attempt attempt = start_attempt_begin(
		o->runtime_dir, o->config ? o->config : o->kubeconfig, o->query_group);
	const bool has_failed = (geteuid() == 0 && identity_parse(o->user, who, err) < 0) ||
				statd_open(s, loop, o, who, err) < 0;

	start_attempt_end(&attempt, has_failed ? err : NULL);
	return has_failed ? -1 : 0;
}

int main(int argc, char **argv)
{
	struct statd_options options = {
		.base = DAEMON_DEFAULTS,
		.runtime_dir = "/run/netclaim",
		.user = "netclaim",
		.service_account_dir = KUBE_SERVICE_ACCOUNT_DIR,
		.token_dir = "/var/lib/netclaim/token",
		.unknown_parameters = "refuse",
		.prepare_wait_s = PREPARE_WAIT_S,
		.status_delay_ms = STATUS_ATTACH_MS,
		.withdraw_after_s = WITHDRAW_AFTER_S,
		.watch_interval_ms = INT64_C(1000) * WATCH_INTERVAL_S,
	};
	const struct privileges *privileges;
	struct identity who = {};
	struct err err = ERR_INIT;
	struct statd statd;
	uv_loop_t loop;
	int status;

	daemon_begin(&cli, argc, argv, &options, &options.base);
	if (options.check)
		return check_files(&options);
	if (options.reload)
		return reload_request(&options);
	if (open_as(&statd, &loop, &options, &who, &err) < 0)
		return daemon_cannot_start(&err);
	privileges =
		statd.cluster.access.server ? &statd_cluster_privileges : &statd_privileges;
	if (privileges_drop(privileges, &who, &err) < 0 || config_file_settle(&statd, &err) < 0)
		return daemon_cannot_start(&err);
	if (options.standalone)
		cluster_id_of_host(&statd.cluster, statd.config.node_name);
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
