/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * --methods: documents the RPC methods, for debugging a daemon or writing a peer.
 */

#include "statctl/output/output.h"

/* Prints one row per method; as JSON also the fields of params and result. Does not connect to
 * statd. Returns the exit status. */
int methods_show(enum output_format format);
