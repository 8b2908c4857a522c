/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Why statd's last start failed. statd has no socket then, so it leaves the message in a file of the
 * runtime directory for its clients. The file also identifies the version of the configuration file
 * that statd read, so that a client shows no mistake which has been corrected since.
 */

#include "common/base/err.h"

struct start_attempt {
	const char *runtime_dir;
	const char
		*group; /* that may read the message, by name or number; NULL: the process's */
	char *config;   /* absolute path; empty: there is no such file */
	char *version;  /* of that file when the attempt began */
};

/* Call it before config is read. config and group may be NULL. */
struct start_attempt start_attempt_begin(
	const char *runtime_dir, const char *config, const char *group);
/* Records the failure, or with NULL removes an earlier one, and frees the attempt. Does nothing if
 * the runtime directory cannot be written. */
void start_attempt_end(struct start_attempt *attempt, const struct err *failure);

/* A sentence for a client that cannot connect, which the caller frees; NULL if no failure is recorded. */
char *start_failure_describe(const char *runtime_dir);
