/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Queries of statctl: rows, changes of rows, pools, configuration, status. Read only. */

#include "common/wire/rpc.h"
#include "statd/node/node.h"

struct query_watch;

/* The methods of query.sock; ctx is statd. */
rpc_handler query_list, query_watch, query_status, query_pools, query_config, query_monitors;
/* Adds what keeps the node from serving, a sentence each. */
void query_missing(const struct statd *s, struct lacks *missing);
/* Removes the watcher of a closed connection, if it has one. */
void query_forget(struct statd *s, const struct rpc_conn *conn);
void query_forget_all(struct statd *s);
/* Sends the changes of a transaction to the watchers. */
void query_tell(struct statd *s, const struct table_commit *commit);
