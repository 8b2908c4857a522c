/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Completes a row that was migrated from an earlier record, or restored from a claim's status.
 * This is the only place that infers where an address or a parameter has come from.
 */

#include "statd/config/config.h"

void row_adopt(const struct node_config_spec *spec, struct alloc_row *row);
