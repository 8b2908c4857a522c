/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include <jansson.h>

#include "common/base/err.h"

/*
 * Sends packets by the one interface that netclaim has given this pod. It needs no capability. The request is
 *
 *	{}                      ping the interface's routers
 *	{"fullSize": true}      the same, also with packets of the full MTU
 *	{"peers": [ADDRESS...]} ping these hosts instead, also with such packets
 *
 * The caller owns the result, which is NULL after a failure. It is empty if the pod has no such interface:
 *
 *	mtu, addresses (with prefix lengths), linkLocal
 *	hosts: [{address, isNeighbor, answers, isFiltered, largest}]
 *
 * isNeighbor: the host has answered ARP or neighbor discovery. answers: it has answered a ping. isFiltered: the pod's own
 * filter refuses the ping. largest: the size of the largest IP packet that came back, if that was tried.
 */
json_t *pod_probe(const json_t *request, struct err *err);
