/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The annotation by which a pod asks Multus for networks. */

#define MULTUS_NETWORKS "k8s.v1.cni.cncf.io/networks"
/* Beside Multus, the admission policy moves the text here, so that Multus attaches nothing. */
#define MULTUS_TAKEN    "netclaim-networks"

#define ANNOTATION_MAX_BYTES 8192 /* k8s/templates/multus.yaml has the same limit */
