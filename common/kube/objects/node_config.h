/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What statd and operatord both know of a CiliumNetworkDriverNodeConfig in the API server. */

#include <jansson.h>

#define OPERATOR_FIELD_MANAGER                                                                 \
	"netclaim-operatord" /* as which it writes, in metadata.managedFields */

#define CONDITION_ROLLOUT                                                                      \
	"RolledOut" /* of a ClusterConfig; it also has the list of own_fields.h */
#define CONDITION_CONFLICT                                                                     \
	"cilium.io/ConflictingClusterConfiguration" /* of a ClusterConfig, too */
#define CONDITION_ACCEPTED "Accepted"               /* it also has the list of own_fields.h */
#define CONDITION_ROUTERS  "knownRouters" /* a member of it, which statd reads after a boot */

/* A member of the status: the addresses that claims have from pools, as texts of spans. statd writes it
 * only if it knows all claims. */
#define STATUS_IN_USE         "addressesInUse"
/* Another such member: the number of pods of each network that has any. */
#define STATUS_PODS           "podsOfNetworks"
/* A member of a ClusterConfig's status: {"count", "names"} of the pods that Multus has left. */
#define STATUS_LEFT_PODS      "podsLeftByMultus"
/* The reason of the condition Applied if a pool has no part of its ranges, and nothing else is missing. */
#define REASON_NO_ADDRESSES   "AddressesExhausted"
/* A condition that is False while a claim waits for an address from ranges that the operator divides. Its
 * member then lists their subnets. That is no member of the status itself, because a release that does not
 * know it replaces all conditions, but would write the status without end to remove another member. */
#define CONDITION_ADDRESSES   "PodsHaveAddresses"
#define CONDITION_SUBNETS     "subnets"
/* Its field "waiting" maps the names of address pools to the number of claims that wait. */
#define CONDITION_WAITING     "waiting"
/* Its field that lists those of STATUS_IN_USE that no pod of the node has, but another host or the node itself. */
#define CONDITION_OTHER_HOSTS "otherHosts"

/* A condition that is False while a network has no device on the node. Its field "networks" lists all networks,
 * each with "name" and, unless it is offered, "problem". "offeredWith" identifies the configuration
 * of devices with which it was last offered. A network that has both was lost by a change. */
#define CONDITION_OFFERED    "NetworksOffered"
#define CONDITION_NETWORKS   "networks"
/* A member of such a network: true while a new pod would not reach the router that earlier ones did. */
#define NETWORK_ROUTER_LOST  "routerLost"
/* The reason of the condition Applied if the node lacks only what some networks need. */
#define REASON_LACKS_NETWORK "NetworkUnavailable"
/* The reasons if statd is still starting, and if it lacks anything else. */
#define REASON_RESTARTING    "Restarting"
#define REASON_DEGRADED      "Degraded"
/* A member of that condition: what its message says, as objects with "code", "entry" and "subject". */
#define CONDITION_LACKS      "lacks"
#define MAX_CONDITION_LACKS  32
/* Codes in that list: a daemon is away, a manager has not reported its devices, and a network's example pod has failed. */
#define LACK_NOT_CONNECTED   "not-connected"
#define LACK_NOT_REGISTERED  "not-registered"
#define LACK_NO_INVENTORY    "no-inventory"
#define LACK_NO_POD          "no-pod"

/* Set by the operator while pods of the node wait and no address is free: a JSON object that maps the names of
 * address pools to a text on who has their addresses. */
#define ANNOTATION_SHORTAGES "netclaim-address-shortages"
#define ADVICE_FIXED_ADDRESS                                                                   \
	"that pod must end first, so a Deployment needs one replica and strategy.type: Recreate"
/* Set by the operator: a JSON object that says what to do with networks whose routers the node does not hear. SILENT_WITHDRAW is
 * for one with NETWORK_ROUTER_LOST whose router answers the pods of another node. SILENT_SERVE is for a change that stays in force. */
#define ANNOTATION_SILENT       "netclaim-silent-routers"
#define SILENT_WITHDRAW         "withdraw"
#define SILENT_SERVE            "serve"
/* Set by the operator: the load balancer and external addresses of all Services, as spans with commas between them.
 * With "nodesViaEth0: true" it also has the addresses of all Nodes and of the API server. */
#define ANNOTATION_SERVICES     "netclaim-service-addresses"
/* Set by the operator without that field: those further addresses, in the same form. They are not for links with RDMA. */
#define ANNOTATION_NODES        "netclaim-node-addresses"
/* Set by the operator with each change of a rollout: what the node lacked before that change. */
#define ANNOTATION_LACKED       "netclaim-lacked-before"
/* The same as the JSON of CONDITION_LACKS; "" if the node has reported only a message. */
#define ANNOTATION_LACKED_CODES "netclaim-lacked-codes"
/* Set by the operator: a JSON object with the whole ranges of each address pool that it divides, as lists of spans. A pod may have an
 * address outside the node's part, and only these show whether it is still the network's. */
#define ANNOTATION_RANGES       "netclaim-ranges"
/* Set by the operator with each change of a rollout: the bootID of the Node at that time. */
#define ANNOTATION_BOOT         "netclaim-boot-id"
/* Set by the operator with each spec: the name and generation of its ClusterConfig, as NAME/GENERATION. */
#define ANNOTATION_SOURCE       "netclaim-source"
/* The UID of a NodeConfig that another client has created. The operator writes it to become a manager of the object. */
#define ANNOTATION_ADOPTED      "netclaim-adopted"

/* The conditions that kstatus reads for Flux and Helm. */
#define CONDITION_STALLED     "Stalled"
#define CONDITION_RECONCILING "Reconciling"
/* {"generation", SAVED_SPEC}, in a ClusterConfig's status and in a NodeConfig's condition Accepted. The spec is a JSON text, so that
 * no CRD prunes its fields. */
#define STATUS_LAST_GOOD      "lastGood"
#define SAVED_SPEC            "specJSON"
#define MAX_SAVED_SPEC        (512u << 10) /* bytes; etcd stores 1.5 MiB for the whole object */

bool is_written_by_operator(const json_t *object);
/* Whether the operator has removed all pools and networks, and the node has not confirmed that. This state lasts if netclaim
 * was removed from the node at the same time. The status then describes networks that the node no longer offers. */
bool has_unconfirmed_withdrawal(const json_t *object);
/* The first entry of CONDITION_NETWORKS that a change has taken from the node, or NULL. */
const json_t *status_lost_network(const json_t *status);
/* Whether the node's daemons restart, as during an update. It then offers no network for a moment. */
bool status_waits_for_daemon(const json_t *status);
/* The message of CONDITION_STALLED in the status of a ClusterConfig or NodeConfig, or NULL if it is not stalled. */
const char *status_why_stalled(const json_t *status);
/* If such an object is stalled, its last good spec. Otherwise, or if it has none, NULL. The caller owns the result. */
json_t *status_open_fallback(const json_t *status);
/* NULL if the status has no condition of this type. */
const json_t *find_condition(const json_t *status, const char *type);
/* An annotation of any object, or NULL. */
const char *find_annotation(const json_t *object, const char *name);
