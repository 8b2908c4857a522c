/* SPDX-License-Identifier: Apache-2.0 */
/* operatord: makes the configurations of nodes from those of groups of nodes; or with --names the
 * EndpointSlices of Services on claimed devices, or with --network-status that annotation of pods. */
#include "common/base/util.h"
#include "common/record/check.h"
#include "operatord/annotation/annotation.h"
#include "operatord/applied.h"
#include "operatord/names/names.h"
#include "operatord/operatord.h"
#include "operatord/sandbox.h"

static const struct cli_option options_table[] = {
	DAEMON_OPTIONS(struct operator_options, base),
	{CLI_OPTION(struct operator_options, kubeconfig, "kubeconfig", CLI_PATH, "FILE",
		"how to connect to the API server; by default as a container of the cluster")},
	{CLI_OPTION(struct operator_options, kube_context, "kube-context", CLI_TEXT, "NAME",
		"use this context of the kubeconfig instead of its current one")},
	{CLI_OPTION(struct operator_options, service_account_dir, "service-account-dir",
		CLI_PATH, "DIR", "the directory of the container's token and certificate authority")},
	{CLI_OPTION(struct operator_options, driver, "driver", CLI_TEXT, "NAME",
		"the driver in the DeviceClasses of Networks, and on nodes that no ClusterConfig selects")},
	{CLI_OPTION(struct operator_options, max_unavailable, "max-unavailable", CLI_TEXT,
		"NUMBER",
		"how many nodes get the change of one network or configuration at the same time, or a percentage")},
	{CLI_OPTION(struct operator_options, deadline_s, "deadline", CLI_UINT, "SECONDS",
		"how long a node may take to run a changed configuration before the others have to wait"),
		.min = 1, .max = 86400},
	{CLI_OPTION(struct operator_options, silence_s, "silence", CLI_UINT, "SECONDS",
		"how long to wait for a node that never reports whether it runs its configuration"),
		.max = 86400},
	{CLI_OPTION(struct operator_options, address_hold_s, "address-hold", CLI_UINT,
		"SECONDS",
		"how long a deleted node keeps its addresses if pods may still have them"),
		.max = 365 * 86400},
	{CLI_OPTION(struct operator_options, lease_namespace, "lease-namespace", CLI_TEXT,
		"NAME",
		"the namespace of the Lease that elects the leader, and of the ConfigMap of addresses")},
	{CLI_OPTION(struct operator_options, lease_s, "lease-duration", CLI_UINT, "SECONDS",
		"how long another operator waits before it takes over"),
		.min = 3, .max = 3600},
	{CLI_OPTION(struct operator_options, user, "user", CLI_TEXT, "USER[:GROUP]",
		"run as this user, by name or number")},
	{CLI_OPTION(struct operator_options, metrics_address, "metrics-address", CLI_TEXT,
		"ADDRESS",
		"serve metrics and /healthz at ADDRESS:PORT, [ADDRESS]:PORT or unix:PATH")},
	{CLI_OPTION(struct operator_options, watches_multus_pods, "multus-pods", CLI_FLAG, NULL,
		"give no node an address that the annotation network-status of a pod of Multus lists")},
	{CLI_OPTION(struct operator_options, names, "names", CLI_FLAG, NULL,
		"write the EndpointSlices of annotated Services, instead of the configurations of nodes")},
	{CLI_OPTION(struct operator_options, names_driver, "names-driver", CLI_TEXT, "NAME",
		"with --names: the driver whose devices are listed, and the prefix of the annotations")},
	{CLI_OPTION(struct operator_options, network_status, "network-status", CLI_FLAG, NULL,
		"write Multus's annotation network-status on pods, instead of the configurations of nodes")},
	{CLI_OPTION(struct operator_options, network_status_driver, "network-status-driver", CLI_TEXT, "NAME",
		"with --network-status: the driver that attaches the networks")},
	{CLI_OPTION(struct operator_options, is_without_multus, "without-multus", CLI_FLAG, NULL,
		"with --multus-pods: report the pods that Multus has left; with --network-status: make them require nrihookd")},
	{CLI_OPTION(struct operator_options, wait_applied_s, "wait-applied", CLI_UINT, "SECONDS",
		"write nothing: wait until the nodes run their configurations, print the result and exit"),
		.min = 1, .max = 86400},
	{CLI_OPTION(struct operator_options, cluster_config, "cluster-config", CLI_TEXT, "NAME",
		"with --wait-applied: also wait until this ClusterConfig is rolled out")},
	{CLI_OPTION(struct operator_options, then_status, "then-status", CLI_FLAG, NULL,
		"with --wait-applied: after a success, run statctl status for this node")},
};

static const struct cli cli = {
	.program = "operatord",
	.summary = "Make the configurations of nodes from those of groups of nodes.",
	.options = options_table,
	.n_options = ARRAY_SIZE(options_table),
};

[[nodiscard]] static int check_options(const struct operator_options *options, struct err *err)
{
	if ((options->cluster_config || options->then_status) && !options->wait_applied_s)
		return err_set(err, ERR_INVALID, "--cluster-config and --then-status need --wait-applied");
	if (options->is_without_multus && !options->network_status && !options->watches_multus_pods)
		return err_set(err, ERR_INVALID, "--without-multus needs --network-status or --multus-pods");
	if (options->wait_applied_s && (options->names || options->metrics_address))
		return err_set(err, ERR_INVALID, "--wait-applied cannot be used with --names or --metrics-address");
	if (options->network_status && (options->names || options->wait_applied_s))
		return err_set(err, ERR_INVALID, "--network-status cannot be used with --names or --wait-applied");
	if (check_driver_name(options->driver, err) < 0 || check_driver_name(options->network_status_driver, err) < 0)
		return -1;
	return check_driver_name(options->names_driver, err);
}

[[nodiscard]] static int confine(const struct operatord *o, struct err *err)
{
	cleanup_strlist struct strlist dirs = {};

	kube_access_dirs(&o->access, &dirs);
	return privileges_confine(
		&operatord_privileges, PLACES({.name = "access-dir", .paths = &dirs}), err);
}

static int run_configurations(struct operatord *o)
{
	daemon_init(&o->daemon, o->loop, operatord_stop, o);
	operatord_start(o);
	return daemon_run(&o->daemon);
}

static int run_optional_part(struct operatord *o)
{
	const bool is_names = o->options->names;
	const struct controller_setup setup = {.access = &o->access,
		.metrics = o->metrics,
		.driver = is_names ? o->options->names_driver : o->options->network_status_driver,
		.lease_namespace = o->options->lease_namespace,
		.lease_s = o->options->lease_s};

	return is_names ? names_run(&o->daemon, o->loop, &setup) : annotation_run(&o->daemon, o->loop, &setup, o->options->is_without_multus);
}

int main(int argc, char **argv)
{
	struct operator_options options = {
		.base = DAEMON_DEFAULTS,
		.service_account_dir = KUBE_SERVICE_ACCOUNT_DIR,
		.user = "netclaim",
		.lease_namespace = "kube-system",
		.lease_s = 15,
		.max_unavailable = "10%",
		.deadline_s = 600,
		.silence_s = 60,
		.address_hold_s = 86400,
		.driver = "networkdriver.cilium.io",
		.names_driver = "networkdriver.cilium.io",
		.network_status_driver = "networkdriver.cilium.io",
	};
	struct identity who = {};
	struct err err = ERR_INIT;
	struct operatord o;
	uv_loop_t loop;
	int status;

	daemon_begin(&cli, argc, argv, &options, &options.base);
	if (check_options(&options, &err) < 0 ||
		(options.then_status && applied_fork_status(&err) < 0) ||
		(geteuid() == 0 && identity_parse(options.user, &who, &err) < 0) ||
		operatord_open(&o, &loop, &options, &err) < 0 ||
		privileges_drop(&operatord_privileges, &who, &err) < 0 || confine(&o, &err) < 0)
		return daemon_cannot_start(&err);
	(void)uv_loop_init(&loop);
	if (options.wait_applied_s)
		status = applied_wait(&o);
	else if (options.names || options.network_status)
		status = run_optional_part(&o);
	else
		status = run_configurations(&o);
	operatord_fini(&o);
	(void)uv_loop_close(&loop);
	return status;
}
