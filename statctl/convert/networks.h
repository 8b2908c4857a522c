/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * The networks of all definitions. Definitions with the same name and the same result become one
 * network. Remarks are added to the definition that they are about.
 */

#include "statctl/convert/definition.h"

struct converted_network {
	size_t first;       /* the index of the first definition that gives it */
	json_t *namespaces; /* of all definitions that give it -> their entries of `definitions` */
};

struct converted_networks {
	struct {
		struct definition *v; /* in the order of the input, also those that failed */
		size_t n, max;
	} definitions;
	struct converted_network *v;
	size_t n, max;
	bool needs_annotation; /* pods get addresses from their annotation */
	json_t *by_object;     /* "namespace/name" -> index of the network */
	json_t *by_content;    /* name and network -> the same */
};

void converted_networks_init(struct converted_networks *all);
void converted_networks_fini(struct converted_networks *all);
/* Takes the definition. */
void converted_networks_add(struct converted_networks *all, struct definition *d);
/* Names the networks, and returns them in their order. The caller owns the list. */
json_t *converted_networks_list(struct converted_networks *all, bool isolates_namespaces);
