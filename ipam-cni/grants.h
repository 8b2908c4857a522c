/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The addresses that plugins have given, one file for each device in the records directory.
 *
 * The file is written before the plugin is called and removed after the plugin has taken the address back. It has what
 * the plugin needs for that, whatever becomes of the configuration. So nothing that a plugin may have given is lost,
 * also after a reboot, for which plugins keep their own records.
 */

#include <uv.h>

#include "common/wire/api_address.h"
#include "common/wire/rpc.h"

struct grant;

struct grants {
	uv_loop_t *loop;
	int dir_fd;
	int launcher;       /* see launcher.h */
	const char *path;   /* CNI_PATH */
	struct strlist files; /* until they are read */
	struct grant *list;
	size_t n_running;   /* plugins */
	uv_timer_t retry;   /* of what a plugin did not take back */
	uint64_t pause_ms;
};

/* Opens the directory and lists its files. */
[[nodiscard]] int grants_open(struct grants *g, const char *records_dir, struct err *err);
/* Reads them, and begins to give back what was interrupted. */
void grants_start(struct grants *g, uv_loop_t *loop);
void grants_close(struct grants *g);

/* Answers the call with the addresses. They are the same as before if the device has some already. */
void grants_take(struct grants *g, const struct address_take *take, struct rpc_call *call);
/* Gives back what is not in use, and retries until it succeeds. */
void grants_keep(struct grants *g, const struct address_keep *keep);
