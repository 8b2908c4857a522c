/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Settings of the interface that several plugins have. */

#include "statctl/convert/fields.h"

/* A grammar as in check.h: the name of an interface that `parent` does not take for a pattern. */
[[nodiscard]] int check_parent_name(const char *text, struct err *err);

void convert_mac(struct section *s);
/* Reads the field runtimeConfig. */
void convert_runtime_mac(struct section *plugin);
void convert_mtu(struct section *s);
/* Copies a number from 0 to max into a parameter. */
void convert_number(
	struct section *s, const char *from, int64_t max, const char *group, const char *to);
