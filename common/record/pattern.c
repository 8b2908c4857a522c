/* SPDX-License-Identifier: Apache-2.0 */
#include "common/record/pattern.h"

#include <fnmatch.h>

#include "common/record/check.h"
#include "common/record/spelling.h"

#define PATTERN_MAX 127 /* as an alternative name */

bool pattern_has_wildcard(const char *text)
{
	return strpbrk(text, "*?[") != NULL;
}

bool pattern_is_name(const char *text)
{
	return !pattern_has_wildcard(text) && !strchr(text, ':');
}

/* A name has no colon. A MAC address has no dot, and only two digits before its first colon. */
bool pattern_is_pci(const char *text)
{
	return strchr(text, ':') &&
	       (strchr(text, '.') || strcspn(text, ":") == strlen("0000") ||
		       strspn(text, "0123456789abcdefABCDEF") > 2);
}

bool pattern_matches(const char *pattern, const char *text)
{
	cleanup_free char *mac = NULL;

	if (!text || !*text)
		return false;
	if (!strchr(text, ':'))
		return strcmp(pattern, text) == 0 ||
		       (pattern_has_wildcard(pattern) && fnmatch(pattern, text, 0) == 0);
	mac = spelling_of_mac(pattern);
	if (mac)
		pattern = mac;
	return strchr(pattern, ':') && fnmatch(pattern, text, FNM_CASEFOLD) == 0;
}

bool pattern_matches_link(
	const char *pattern, const char *name, const struct strlist *altnames, const char *mac)
{
	for (size_t i = 0; i < altnames->n; i++)
		if (pattern_matches(pattern, altnames->v[i]))
			return true;
	return pattern_matches(pattern, name) || pattern_matches(pattern, mac);
}

[[nodiscard]] static int check_pattern_with_colon(const char *text, struct err *err)
{
	if (strlen(text) <= PATTERN_MAX && !strpbrk(text, " \t\n/"))
		return 0;
	return err_set(err, ERR_INVALID,
		"a pattern has at most %d bytes, and neither a slash nor white space",
		PATTERN_MAX);
}

int check_link_pattern(const char *text, struct err *err)
{
	if (!strchr(text, ':'))
		return check_any_if_name(text, err);
	return pattern_has_wildcard(text) ? check_pattern_with_colon(text, err)
					  : check_mac(text, err);
}

int check_pci_pattern(const char *text, struct err *err)
{
	return pattern_has_wildcard(text) && strchr(text, ':')
		       ? check_pattern_with_colon(text, err)
		       : check_pci_addr(text, err);
}

int check_adapter_pattern(const char *text, struct err *err)
{
	return (pattern_is_pci(text) ? check_pci_pattern : check_link_pattern)(text, err);
}
