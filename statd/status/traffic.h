/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Has the managers read the counters of all allocations, when a client asks for them. */

#include "common/wire/api_query.h"
#include "common/wire/rpc.h"

struct statd;

/* Answers the method `traffic`, now or later. */
rpc_handler traffic_query;
/* For the endpoint of the metrics: calls metrics_endpoint_answer(), now or later. ctx is statd. */
void traffic_collect(void *ctx);
/* What has been read, borrowed; only during that call. */
const struct traffic_result *traffic_result(const struct statd *s);
/* Ends a reading without an answer. */
void traffic_close(struct statd *s);
