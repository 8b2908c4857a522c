/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "statd/node/node.h"

/* The methods of each socket; their context is the struct statd. */
extern const struct rpc_listen statd_listen[SOCKET_MAX];
