/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Names for networks, which are shorter than those of definitions and have no namespace. */

#include <jansson.h>

/* A valid name of a network that resembles the text. The caller frees it. */
char *convert_name(const char *text);
/* The same, but not a key of the object `taken`, to which it is added. */
char *convert_unique_name(const char *text, json_t *taken);
