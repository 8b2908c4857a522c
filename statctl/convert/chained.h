/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The chained plugins, which change the interface. Each reads its own fields. */

#include "statctl/convert/fields.h"

void convert_tuning(struct section *s);
void convert_sbr(struct section *s);
void convert_rdma(struct section *s);
