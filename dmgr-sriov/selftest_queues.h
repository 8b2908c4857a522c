/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The self-test's checks of receive queues, which the program dmgr-rxqueue beside this one carries out. */

#include "common/manager/selftest_report.h"

/* Adds its checks of this interface to the report. They are skipped if it is not installed. */
void selftest_queues(const char *if_name, struct selftest_report *report);
