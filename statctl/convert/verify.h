/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Checks of the result, with the code by which a node and `statctl check` read a configuration. */

#include "statctl/convert/fields.h"

/* Adds an error if a node would refuse the definition's network. */
void verify_network(const struct section *config);
