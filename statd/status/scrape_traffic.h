/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The metrics with the names of pods and claims (--metrics-traffic). */

#include "common/base/util.h"
#include "common/wire/api_query.h"

void scrape_traffic(const struct traffic_result *traffic, struct buf *out);
