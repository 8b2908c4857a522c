/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* When the node's access to the API server ends, for the status and the metrics. */

#include "statd/cluster/cluster.h"

struct credential {
	const char *kind;    /* "token" or "client certificate" */
	int64_t expires_s;   /* wall clock */
	bool renews;         /* statd renews it, and the last attempt has not failed */
	const char *failure; /* of that attempt, or NULL; borrowed until the loop runs again */
};

/* Reads a replaced file again. Returns false if no end is known, or the kubelet renews the token. */
bool credential_get(const struct cluster *c, struct credential *ret);
/* Adds a sentence if the renewal fails, or the end is less than a week away and nothing renews. */
void credential_add_note(const struct cluster *c, struct strlist *notes);
