/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Queries of statctl: rows, changes of rows, pools, status. Read only. */

#include "common/wire/rpc.h"
#include "statd/node/node.h"

struct query_watch;

void query_list(struct statd *s, struct rpc_call *call, const struct table_list *request);
void query_watch(struct statd *s, struct rpc_call *call, const struct table_list *request);
void query_status(struct statd *s, struct rpc_call *call);
/* Adds what keeps the node from serving, a sentence each. */
void query_missing(const struct statd *s, struct strlist *missing);
void query_pools(struct statd *s, struct rpc_call *call);
void query_monitors(struct statd *s, struct rpc_call *call);
/* Removes the watcher of a closed connection, if it has one. */
void query_forget(struct statd *s, const struct rpc_conn *conn);
void query_forget_all(struct statd *s);
/* Sends the changes of a transaction to the watchers. */
void query_tell(struct statd *s, const struct table_commit *commit);
