/* SPDX-License-Identifier: Apache-2.0 */
/* operatord: makes the configurations of nodes from those of groups of nodes. */
#include "common/base/log.h"
#include "common/base/util.h"
#include "operatord/operatord.h"
#include "operatord/sandbox.h"

#define OPTION(name_, member_, arg_, type_, doc_)                                              \
	{                                                                                      \
		.name = name_, .type = type_,                                                  \
		.offset = offsetof(struct operator_options, member_), .arg = arg_, .doc = doc_ \
	}
#define SECONDS(name_, member_, min_, max_, doc_)                                              \
	{                                                                                      \
		.name = name_, .type = CLI_UINT,                                               \
		.offset = offsetof(struct operator_options, member_), .arg = "SECONDS",        \
		.doc = doc_, .min = min_, .max = max_                                          \
	}

static const struct cli_option options_table[] = {
	DAEMON_OPTIONS(struct operator_options, base),
	OPTION("kubeconfig", kubeconfig, "FILE", CLI_PATH,
		"how to connect to the API server; by default as a container of the cluster"),
	OPTION("kube-context", kube_context, "NAME", CLI_TEXT,
		"context of the kubeconfig, instead of its current one"),
	OPTION("service-account-dir", service_account_dir, "DIR", CLI_PATH,
		"directory of the container's token and CA"),
	OPTION("max-unavailable", max_unavailable, "NUMBER", CLI_TEXT,
		"how many nodes of a ClusterConfig get a changed configuration at the same time, or a percentage"),
	SECONDS("deadline", deadline_s, 1, 86400,
		"how long a node may take to run a changed configuration before the others have to wait"),
	SECONDS("silence", silence_s, 0, 86400,
		"how long to wait for a node that never reports whether it runs its configuration"),
	SECONDS("address-hold", address_hold_s, 0, 365 * 86400,
		"how long a deleted node keeps its addresses if pods may still have them"),
	OPTION("lease-namespace", lease_namespace, "NAME", CLI_TEXT,
		"namespace of the Lease that elects the leader, and of the ConfigMap of addresses"),
	SECONDS("lease-duration", lease_s, 3, 3600, "how long another operator waits before it takes over"),
	OPTION("user", user, "USER[:GROUP]", CLI_TEXT, "run as this user, by name or number"),
	OPTION("metrics-address", metrics_address, "ADDRESS", CLI_TEXT,
		"serve metrics and /healthz at ADDRESS:PORT, [ADDRESS]:PORT or unix:PATH"),
};

static const struct cli cli = {
	.program = "operatord",
	.summary = "Make the configurations of nodes from those of groups of nodes.",
	.options = options_table,
	.n_options = ARRAY_SIZE(options_table),
};

static int confine(const struct operatord *o, struct err *err)
{
	cleanup_strlist struct strlist dirs = {0};

	kube_access_dirs(&o->access, &dirs);
	return privileges_confine(
		&operatord_privileges, PLACES({.name = "access-dir", .paths = &dirs}), err);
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
	};
	struct identity who = {0};
	struct err err = ERR_INIT;
	struct operatord o;
	uv_loop_t loop;
	int status;

	daemon_begin(&cli, argc, argv, &options, &options.base);
	if (geteuid() == 0 && identity_parse(options.user, &who, &err) < 0)
		return daemon_cannot_start(&err);
	if (operatord_open(&o, &loop, &options, &err) < 0)
		return daemon_cannot_start(&err);
	if (privileges_drop(&operatord_privileges, &who, &err) < 0 || confine(&o, &err) < 0)
		return daemon_cannot_start(&err);
	(void)uv_loop_init(&loop);
	daemon_init(&o.daemon, &loop, operatord_stop, &o);
	operatord_start(&o);
	status = daemon_run(&o.daemon);
	operatord_fini(&o);
	(void)uv_loop_close(&loop);
	return status;
}
