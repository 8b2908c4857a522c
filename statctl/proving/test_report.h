/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "statctl/output/output.h"

/* Prints and frees an array of the rows of trial_judge(). Returns whether a check has failed. */
bool test_report_print(json_t *rows, enum output_format format);
