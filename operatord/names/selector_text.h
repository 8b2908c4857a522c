/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * A label selector as text, as `kubectl get --selector` takes it: requirements with commas between
 * them.
 *
 *	KEY=VALUE  KEY==VALUE  KEY!=VALUE  KEY in (A,B)  KEY notin (A,B)  KEY  !KEY
 *
 * Unlike kubectl it refuses an empty text, and the comparisons of numbers, which no LabelSelector has.
 */

#include "common/kube/objects/selector.h"

#define SELECTOR_TEXT_MAX 4096 /* bytes */

/* After ERR_INVALID *ret is empty. The message may quote bytes of text that are not UTF-8. */
[[nodiscard]] int selector_parse(const char *text, struct selector *ret, struct err *err);
