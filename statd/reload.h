/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The option --reload. */

#include "statd/config/options.h"

/* Passes the file of --config to the statd that runs, and waits for its answer. Prints why the file
 * is not applied. Returns the exit status. */
int reload_request(const struct statd_options *options);
