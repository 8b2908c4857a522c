/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Prints the result of `plan`. statctl(1) describes its JSON. */

#include "statctl/output/output.h"
#include "statctl/planning/plan_report.h"

void plan_output_print(const struct plan_report *report, enum output_format format);
