/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The option --check: reads the files that statd would read, and changes nothing. */

#include "statd/config/options.h"

/* Prints each mistake to standard error. Returns the exit status: 0, or 1 if there is a mistake. */
int check_files(const struct statd_options *options);
