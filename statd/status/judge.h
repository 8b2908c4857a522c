/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The verdict on the node's configuration. */

#include "statd/config/verdict.h"

/* Fills in why the node's configuration is not applied completely, if it is not. ctx is the struct
 * statd. */
void judge_config(void *ctx, struct verdict *ret);
