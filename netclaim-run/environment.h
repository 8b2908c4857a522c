/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What a command gets of its devices beside their interfaces: the same variables and limit as a container. */

#include "common/wire/api_front.h"

/* Appends the variables as NAME=value, each with its NUL. */
[[nodiscard]] int environment_of(
	const struct run_result *devices, struct buf *to, struct err *err);

/* Raises the process's limit for locked memory to the highest one of the devices' pools. */
[[nodiscard]] int environment_raise_limit(
	const struct run_result *devices, pid_t pid, struct err *err);
