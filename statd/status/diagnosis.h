/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The method diagnose. It has a link's manager inspect it (statd/observer/inspection.h), and then has netnsd read the pod's
 * sysctls, nftables and sockets. Both compare the pod with what statd would ask of them now. Neither changes a setting.
 */

#include "statd/node/node.h"

void diagnosis_serve(void *statd, struct rpc_call *call, const void *request, int *fds);
