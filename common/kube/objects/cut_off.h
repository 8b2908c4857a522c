/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * How a node reports what a change has done to its running pods: as reasons and lacks of the condition Applied.
 * So no CRD needs another field, and an older operator waits for the node as for any that does not run a change.
 */

/* The node is still updating or inspecting its pods. The code is listed beside any other reason, too. */
#define REASON_INSPECTING "InspectingPods"
#define LACK_INSPECTING   "inspecting-pods"

/* Pods had reached their router before a change and have not since, or a pod has the gateway's address. Each network has one
 * lack, whose subject is the number of these pods. The reason is another if the node also lacks something that concerns all networks. */
#define REASON_CUT_OFF "PodsCutOff"
#define LACK_CUT_OFF   "pods-cut-off"

/* Set by the operator: how many of these pods are also cut off with the last good spec. They stop no rollout. */
#define ANNOTATION_EXCUSED "netclaim-cut-off-before"
