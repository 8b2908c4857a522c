/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Has a link in a running pod ask whether another host has its addresses. The kernel cannot do that for an address that is
 * in use, so this needs packet sockets and CAP_NET_RAW.
 */

#include "netnsd/kernel/inquiry.h"

/* The context is a struct netns_probe, and the result a struct device_ask_result. It takes PROBE_LISTEN_MS. */
inquiry_job address_probe;
