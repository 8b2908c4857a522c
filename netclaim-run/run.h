/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The life of one command with devices. statd gives the devices back when the connection of this
 * process ends (statd/goals/run.c).
 */

#include "common/wire/api_front.h"
#include "common/wire/statd_client.h"

struct run_options {
	struct strlist networks, claims;
	const char *netns; /* NULL: a new one */
	const char *name;  /* NULL: the command's */
	bool quiet, keeps_waiting;
	int64_t wait_s;
	struct statd_client_options statd;
};

/* The exit status for a request that no wait can help. */
int run_mistake_status(const struct run_options *options);

/* Gets the devices of request, whose UID it fills in, runs the command with them, and gives them
 * back. *command is NULL: holds them until a signal. Returns the exit status. */
int run(const struct run_options *options, struct run_start *request, char **command);
