/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Whether the IPAM plugins that the configuration names are installed. */

#include "statd/node/node.h"

/* Asks ipam-cni whether the plugins of the pools are installed, and again as long as one is not. */
void addresses_check_plugins(struct statd *s);
