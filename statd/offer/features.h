/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "statd/node/node.h"

/* Asks the API server which features it has for ResourceSlices (slice_features.h), before the first one is written.
 * The result is in the status of the sink. Without an API server, or without an answer, the features stay unknown
 * until a slice has needed them. */
void features_ask(struct statd *s);
