/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The commands of netclaim-run that have asked for devices and lack them, for `statctl status`. A service asks again after
 * each refusal on the same connection, so an entry lasts until that ends or the command has its devices.
 */

#include "statd/node/node.h"

void waiting_command_begin(struct statd *s, const struct rpc_conn *conn, const char *name);
/* These two do nothing for a connection without an entry. */
void waiting_command_refuse(struct statd *s, const struct rpc_conn *conn, const char *why);
void waiting_command_end(struct statd *s, const struct rpc_conn *conn);

void waiting_commands_describe(const struct statd *s, struct strlist *to);
void waiting_commands_fini(struct statd *s);
