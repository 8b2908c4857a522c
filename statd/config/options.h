/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The command line options of statd; netclaim-statd(8) describes them. */

#include "common/base/daemon.h"

/* The kubelet gives a prepare 45 s (pkg/kubelet/cm/dra/plugin/dra_plugin.go), and draplugind 40 s. */
#define PREPARE_WAIT_S	   30
#define PREPARE_WAIT_MAX_S 35

/* The kubelet makes the sandbox right after the preparation. */
#define STATUS_ATTACH_MS     1000
#define STATUS_ATTACH_MAX_MS 60000

/* As the kubelet's own delay before it deletes the slices of a driver. */
#define WITHDRAW_AFTER_S     30
#define WITHDRAW_AFTER_MAX_S 3600

/* A fault is then reported within two minutes, with the time that statd takes to confirm it. */
#define WATCH_INTERVAL_S     90
#define WATCH_INTERVAL_MAX_S 86400

struct statd_options {
	struct daemon_options base;
	const char *config;     /* NULL: read it from the API server */
	const char *node_name;
	bool standalone;        /* no kubelet and no runtime are expected */
	const char *claims_dir; /* NULL: read claims from the API server */
	const char *kubeconfig, *kube_context, *service_account_dir;
	const char *token_dir; /* for the renewed token of a kubeconfig */
	const char *unknown_parameters; /* refuse or warn */
	const char *runtime_dir;
	const char *state_dir; /* NULL: "state" below the runtime directory */
	const char *user;
	bool check;           /* only check the configuration and the claims */
	bool reload;          /* only pass the configuration to the statd that runs */
	int64_t prepare_wait_s; /* the longest wait of a prepare for what is on its way */
	int64_t status_delay_ms; /* how long the status of a claim waits for the pod's sandbox */
	int64_t withdraw_after_s; /* how long a front may be away before devices are not offered; 0: for ever */
	int64_t watch_interval_ms; /* between two looks at a running pod; 0: the watch is off */
	bool wait_for_status; /* answer a prepare after the claim's status is written */
	const char *manager_group, *front_group, *query_group;
	const char *metrics_address; /* NULL: no metrics are served */
	bool metrics_traffic;        /* they have the traffic of each pod */
	const char *draplugind_user, *nrihookd_user, *ipam_dhcp_user; /* NULL: the default names */
};
