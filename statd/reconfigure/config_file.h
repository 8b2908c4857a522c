/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The file of --config. statd reads it at its start. Later its sandbox hides the file, so a reload
 * passes a descriptor.
 *
 * A standalone statd keeps a copy of the last file that it accepted in the claims directory. It
 * starts with that copy if the file exists but cannot be used. statd's user can write the copy, so
 * it is read only after the privileges are dropped.
 */

#include "statd/node/node.h"

#define CONFIG_FILE_COPY ".accepted.yaml" /* no release takes a hidden file for a claim */

/* For the privileged phase. Fills s->config, or leaves that to config_file_settle() if there is a
 * copy. */
[[nodiscard]] int config_file_open(struct statd *s, struct err *err);
/* After the privileges are dropped: saves the copy, or fills s->config from it. */
[[nodiscard]] int config_file_settle(struct statd *s, struct err *err);

/* Applies the file, and answers when the managers have their sections. fd is borrowed. */
void config_file_reload(
	struct statd *s, struct rpc_call *call, const struct config_reload *request, int fd);

/* Gives systemd the status of a statd that is ready. */
void config_file_show_ready(const struct statd *s);
void config_file_fini(struct statd *s);
