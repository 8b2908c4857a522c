/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The kind Network, which is a network as an object of its own, and the DeviceClass of any network. */

#include <jansson.h>

#define NETWORK_API_VERSION "netclaim.io/v1alpha1"
#define NETWORK_KIND        "Network"
#define NETWORK_RESOURCE    "networks"
/* The operator removes it when no node has the network any more. */
#define NETWORK_FINALIZER   "netclaim.io/pods"
/* A list in the spec. Each element has the fields in which the nodes of its nodeSelector differ. */
#define NETWORK_GROUPS      "nodeGroups"

/* Labels of a class. The second is followed by the name of a VF pool. */
#define CLASS_LABEL_NETWORK "netclaim-network"
#define CLASS_LABEL_VF_POOL "netclaim-vf-pool/"

/* The entries of spec.networks that an unchecked Network stands for: one, or one for each group of nodes.
 * The caller owns the list, which shares the values of the fields with the object. */
json_t *network_object_entries(const json_t *object);
/* A ClusterConfig with only this network, and with its status, for code that reads both kinds. The caller owns it. */
json_t *network_object_as_cluster_config(const json_t *object);
/* The Network for the entries of this name in a list. */
json_t *network_object_of_entries(const json_t *entries, const char *name);

/* The class of the entries of this name in a list. The caller owns it. */
json_t *network_device_class(const json_t *entries, const char *name, const char *driver);
