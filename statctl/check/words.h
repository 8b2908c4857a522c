/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* What the parameters of a claim do, in plain words. */

#include "common/base/util.h"
#include "common/parameters/link_options.h"

/* Appends a phrase for each parameter that is set, separated by commas: "in the pod as net1, MTU 9000". config is in
 * its canonical form. */
void words_of_config(const struct device_config *config, struct buf *out);
