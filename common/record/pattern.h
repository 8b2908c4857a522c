/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* How a configuration names interfaces and adapters: by a name, an address, or a pattern of one of these as in glob(7). */

#include "common/base/err.h"
#include "common/base/util.h"

bool pattern_has_wildcard(const char *text);
/* Whether it is neither a pattern nor an address. */
bool pattern_is_name(const char *text);
/* Whether it is a PCI address, or a pattern of one. */
bool pattern_is_pci(const char *text);

/* A text matches itself, too. One with a colon is a MAC or PCI address: its case does not matter, and its pattern needs a
 * colon, so that "e*" means no address. NULL and "" match nothing. */
bool pattern_matches(const char *pattern, const char *text);
bool pattern_matches_link(
	const char *pattern, const char *name, const struct strlist *altnames, const char *mac);

/* Grammars as in check.h. The name, alternative name or MAC address of an interface, or a pattern of one. */
[[nodiscard]] int check_link_pattern(const char *text, struct err *err);
/* A PCI address, or a pattern of one. */
[[nodiscard]] int check_pci_pattern(const char *text, struct err *err);
/* Either of the two. */
[[nodiscard]] int check_adapter_pattern(const char *text, struct err *err);
