/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The claim that --network stands for. A network is a pool, whose defaults set up the device. */

#include "common/wire/api_front.h"
#include "common/wire/api_query.h"

/* Makes a DNS label from the base name of a path. The caller frees it. */
char *networks_label(const char *path);

/* Makes a claim of this name, without parameters, for one device of each network. The caller owns
 * the members of the result. */
struct run_claim networks_claim(const char *name, const struct strlist *networks);

/* Replaces err if a network is not among the pools (ERR_INVALID), or has no device. */
void networks_explain(
	const struct strlist *networks, const struct pools_result *pools, struct err *err);
