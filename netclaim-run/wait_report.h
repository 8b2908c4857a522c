/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Shows why there are no devices yet. */

#include "common/base/err.h"

struct wait_report {
	const char *name; /* of the command */
	char cause[ERR_MESSAGE_MAX];
};

/* Sets the unit's status and logs the cause, unless it is that of the last call. Under systemd the
 * line also appears in the journal of the service that has the command's name. */
void wait_report(struct wait_report *report, const char *cause);
