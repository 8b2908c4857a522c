/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * What the tables of the contract share: bounds.
 *
 * They are those of Kubernetes where it has one (names, UIDs, 64 bytes of an attribute's value,
 * 32 results of a claim), the kernel's for interfaces, and otherwise what keeps a message well
 * under the RPC's 16 MiB.
 */

#include "common/wire/api_manager.h"
#include "common/record/check.h"

#define MAX_DEVICES     DEVICE_LIST_MAX_DEVICES /* of one manager */
#define MAX_ALLOCATIONS 16384
#define MAX_RESULTS     32  /* allocation results of a claim (resource.k8s.io/v1) */
#define MAX_POD_DEVICES 256 /* of one pod, over all its claims */
#define MAX_PODS        8192
#define MAX_CONSUMERS   256 /* of a claim: ResourceClaimReservedForMaxSize */
#define MAX_POD_CLAIMS  256 /* that one container names */
#define MAX_ERROR       ERR_MESSAGE_MAX
#define MAX_ANY_INT     INT64_MAX
#define MAX_UID         63
#define MAX_LABEL       63
#define MAX_SUBDOMAIN   253
#define MAX_IF_NAME     15 /* IFNAMSIZ - 1 */
#define MAX_MAC         95 /* MAX_ADDR_LEN bytes in hex (linux/netdevice.h) */
#define MAX_SANDBOX     128
#define MAX_DRA_POOL    253
#define MAX_REQUEST     127 /* label/label */
#define MAX_POOL        64
#define MAX_WORD        32
#define MAX_TEXT        1024

[[nodiscard]] int check_ip_span(const char *text, struct err *err);

/* api_manager.c */
extern const struct rec_desc rec_manager_hello, rec_manager_hello_result, rec_port_state,
	rec_manager_record, rec_alloc_list, rec_restore_result, rec_device_result,
	rec_device_free_result, rec_name_list, rec_name_list_result, rec_device_appeared,
	rec_device_attach, rec_device_attach_result, rec_device_rdma, rec_device_verdict,
	rec_device_reclaim_result, rec_device_audit, rec_device_audit_result, rec_device_survey,
	rec_device_survey_result, rec_device_ask, rec_device_ask_result, rec_counters,
	rec_device_count, rec_device_count_result;
/* api_diagnosis.c */
extern const struct rec_desc rec_connection, rec_device_read, rec_netns_read, rec_netns_ask,
	rec_netns_answers;
/* api_netns.c */
extern const struct rec_desc rec_netns_socket, rec_netns_rdma, rec_netns_sysctl,
	rec_netns_apply, rec_netns_applied;
/* api_address.c */
extern const struct rec_desc rec_address_plugins, rec_address_plugins_result, rec_address_keep,
	rec_address_device, rec_address_leased, rec_address_lost, rec_address_renewed;
/* api_front.c */
extern const struct rec_desc rec_front_hello, rec_front_hello_result, rec_front_state,
	rec_claim_expected, rec_claim_changed, rec_pod_attach, rec_pod_attach_result,
	rec_pod_detach, rec_pod_check_result, rec_run_start, rec_run_end, rec_run_result,
	rec_pod_ref, rec_pod_sync, rec_pod_sync_result, rec_container_numa, rec_config_reload;
/* api_query.c */
extern const struct rec_desc rec_table_list, rec_table_list_result, rec_table_event,
	rec_status_result, rec_pools_result, rec_config_result, rec_history_result,
	rec_monitors_result, rec_diagnose_request, rec_traffic_result;
