/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * How a node reports what a change has done to its running pods: as reasons and lacks of the condition Applied.
 * So no CRD needs another field, and an older operator waits for the node as for any that does not run a change.
 */

/* The node is still updating or inspecting its pods. The code is listed beside any other reason, too. */
#define REASON_INSPECTING "InspectingPods"
#define LACK_INSPECTING   "inspecting-pods"

/* A next hop of a network is silent while the one that it has replaced answers, a running pod has the gateway's address, or the
 * router is silent by a new parent or VLAN. Each such network has one lack. Its entry is the network's name, and its subject is the number
 * of pods, at least 1.
 * The reason is another if the node also lacks something that concerns all networks. */
#define REASON_CUT_OFF "PodsCutOff"
#define LACK_CUT_OFF   "pods-cut-off"
