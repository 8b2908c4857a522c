/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "statctl/proving/observations.h"

#define CARRIER_WAIT_S 20 /* a copper port of 10 Gbit/s needs about half of it */

/* Sends packets by the one interface that netclaim has given this pod. It needs no capability. *ret must be zeroed, and the
 * caller must fini it, also after a failure. */
[[nodiscard]] int pod_probe(
	const struct probe_request *request, struct probed_link *ret, struct err *err);
