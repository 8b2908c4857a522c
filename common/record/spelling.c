/* SPDX-License-Identifier: Apache-2.0 */
#include "common/record/spelling.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/util.h"

#define HEX "0123456789abcdefABCDEF"

/* Takes min to max hexadecimal digits and the character behind them off the text. */
static bool take_hex(
	const char **text, size_t min, size_t max, char end, unsigned long long *ret)
{
	const size_t n = strspn(*text, HEX);

	if (n < min || n > max || (*text)[n] != end)
		return false;
	*ret = strtoull(*text, NULL, 16);
	*text += n + 1;
	return true;
}

char *spelling_of_mac(const char *text)
{
	static const struct {
		size_t groups, min_digits, max_digits;
		char separator;
	} forms[] = {{6, 2, 2, '-'}, {6, 1, 2, ':'}, {3, 4, 4, '.'}, {1, 12, 12, '\0'}};

	if (strlen(text) == strlen("02:00:00:00:00:01") && strchr(text, ':'))
		return NULL;
	for (size_t f = 0; f < ARRAY_SIZE(forms); f++) {
		const size_t digits = forms[f].max_digits;
		unsigned long long all = 0, group;
		const char *at = text;
		size_t left = forms[f].groups;

		for (; left > 0 && take_hex(&at, forms[f].min_digits, digits,
					   left > 1 ? forms[f].separator : (char)0, &group);
			left--)
			all = all << 4 * digits | group;
		if (left == 0)
			return xasprintf("%02llx:%02llx:%02llx:%02llx:%02llx:%02llx", all >> 40,
				all >> 32 & 0xff, all >> 24 & 0xff, all >> 16 & 0xff,
				all >> 8 & 0xff, all & 0xff);
	}
	return NULL;
}

char *spelling_of_pci_addr(const char *text)
{
	unsigned long long domain = 0, bus, device, function;

	(void)take_hex(&text, 4, 8, ':', &domain);
	if (!take_hex(&text, 2, 2, ':', &bus) || !take_hex(&text, 2, 2, '.', &device) ||
		!take_hex(&text, 1, 1, '\0', &function))
		return NULL;
	return xasprintf("%04llx:%02llx:%02llx.%llx", domain, bus, device, function);
}

char *spelling_of_pci_id(const char *text)
{
	const bool has_prefix = strncasecmp(text, "0x", 2) == 0;
	unsigned long long id;

	text += has_prefix ? 2 : 0;
	return take_hex(&text, 1, 4, '\0', &id) ? xasprintf("0x%04llx", id) : NULL;
}

static int fold(char c)
{
	return c == '_' ? '-' : tolower((unsigned char)c);
}

bool spelling_is_same_driver(const char *a, const char *b)
{
	for (; *a && fold(*a) == fold(*b); a++)
		b++;
	return !*a && !*b;
}

char *spelling_of_driver(const char *text)
{
	return spelling_is_same_driver(text, "vfio-pci") ? xstrdup("vfio-pci") : NULL;
}
