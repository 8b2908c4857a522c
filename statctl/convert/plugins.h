/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* A network from a configuration of CNI: one plugin, or a list of them. No input or output. */

#include "statctl/convert/fields.h"

/* Fills c->network from the JSON of spec.config, unless c->worst becomes REMARK_ERROR. name is that
 * of the definition. */
void convert_plugins(struct conversion *c, const char *name, const char *config);
/* The same for a main plugin, whose section it closes, and a list of chained plugins. */
void convert_plugin_chain(
	struct section *first, const struct section *chained, const char *name);
