/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The tables of nftables in a pod. A device can have two, both named netclaim-<link>. The
 * functions are jobs for a child in the pod's namespace (inside.h). Each call replaces its table
 * whole, or removes it if the request asks for nothing.
 */

#include "netnsd/inside.h"

/* Family inet: which connections are allowed. The request is a struct netns_filter. The links need
 * not exist yet. */
inside_job filter_table_set;

/* Family netdev: which frames a link may send. The request is a struct netns_guard. The kernel may
 * remove the chains with the link. */
inside_job guard_table_set;

/* Family inet, named netclaim, for all devices of the pod: the source of a UDP server's answers. The request is a
 * struct udp_answers. */
inside_job answer_table_set;
