/* SPDX-License-Identifier: Apache-2.0 */
/*
 * kubectl resolves plain scalars by YAML 1.1 (go.yaml.in/yaml/v2, resolve.go), without the numbers
 * of base 60, and leaves a date as text. It writes a float without a fraction as an integer.
 */
#include "common/kube/documents/yaml_scalar.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/util.h"

#define IS_ONE_OF(text, ...)                                                                   \
	str_is_one_of(text, (const char *const[]){__VA_ARGS__},                                    \
		ARRAY_SIZE(((const char *const[]){__VA_ARGS__})))

static const char *skip_sign(const char *s)
{
	return s + (*s == '-' || *s == '+');
}

/* Whether s is one or more of these, to its end. */
static bool is_all(const char *s, const char *chars)
{
	return *s && s[strspn(s, chars)] == '\0';
}

/* The base when s is an integer: -12, 0x1f, 0o17, 017, 0b11; 0 if it is none. */
static int int_base(const char *s, const char **ret_digits)
{
	static const struct {
		const char *prefix, *digits;
		int base;
	} forms[] = {
		{"0x", "0123456789abcdefABCDEF", 16},
		{"0o", "01234567", 8},
		{"0b", "01", 2},
		{"0", "01234567", 8},
		{"", "0123456789", 10},
	};

	s = skip_sign(s);
	for (size_t i = 0; i < ARRAY_SIZE(forms); i++) {
		const size_t len = strlen(forms[i].prefix);

		if (strncasecmp(s, forms[i].prefix, len) == 0 && is_all(s + len, forms[i].digits)) {
			*ret_digits = s + len;
			return forms[i].base;
		}
	}
	return 0;
}

/* [-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)? : YAML 1.2, 10.3.2 */
static bool is_float(const char *s)
{
	size_t whole, fraction = 0;

	s = skip_sign(s);
	whole = strspn(s, "0123456789");
	s += whole;
	if (*s == '.') {
		fraction = strspn(s + 1, "0123456789");
		s += 1 + fraction;
	}
	if (whole + fraction == 0)
		return false;
	if (*s != 'e' && *s != 'E')
		return *s == '\0';
	return is_all(skip_sign(s + 1), "0123456789");
}

static bool is_not_finite(const char *s)
{
	return IS_ONE_OF(skip_sign(s), ".inf", ".Inf", ".INF", ".nan", ".NaN", ".NAN");
}

[[nodiscard]] static int parse_int(const char *s, const char *digits, int base, json_t **ret, struct err *err)
{
	cleanup_free char *plain = xasprintf("%s%s", *s == '-' ? "-" : "", digits);
	long long v;

	errno = 0;
	v = strtoll(plain, NULL, base);
	if (errno)
		return err_set(err, ERR_INVALID, "%.64s does not fit in 64 bits", s);
	if (base == 8 && digits == skip_sign(s) + 1 && (v > 7 || v < -7))
		return err_set(err, ERR_INVALID,
			"%.64s is the octal number %lld to Kubernetes: write a number without leading zeros, and a text in quotes",
			s, v);
	*ret = json_integer(v);
	return 0;
}

[[nodiscard]] static int parse_float(const char *s, json_t **ret, struct err *err)
{
	const double v = strtod(s, NULL);

	if (!isfinite(v))
		return err_set(err, ERR_INVALID, "%.64s is too large a number", s);
	*ret = is_whole_number(v) ? json_integer((json_int_t)v) : json_real(v);
	return 0;
}

/* Returns 1 if it is no number. */
[[nodiscard]] static int parse_number(const char *s, json_t **ret, struct err *err)
{
	cleanup_free char *plain = NULL;
	const char *digits = NULL;
	size_t len = 0;
	int base;

	if (!*s || !strchr("+-.0123456789", *s))
		return 1;
	if (is_not_finite(s))
		return err_set(err, ERR_INVALID, "%s is not a number in JSON", s);
	plain = xstrdup(s);
	for (; *s; s++)
		if (*s != '_' || *plain == '.')
			plain[len++] = *s;
	plain[len] = '\0';
	base = int_base(plain, &digits);
	if (base)
		return parse_int(plain, digits, base, ret, err);
	return is_float(plain) ? parse_float(plain, ret, err) : 1;
}

int yaml_scalar_parse(const char *s, json_t **ret, struct err *err)
{
	const int r = parse_number(s, ret, err);

	if (r <= 0)
		return r;
	if (IS_ONE_OF(s, "", "~", "null", "Null", "NULL"))
		*ret = json_null();
	else if (IS_ONE_OF(s, "true", "True", "TRUE", "y", "Y", "yes", "Yes", "YES", "on", "On", "ON"))
		*ret = json_true();
	else if (IS_ONE_OF(s, "false", "False", "FALSE", "n", "N", "no", "No", "NO", "off", "Off", "OFF"))
		*ret = json_false();
	else
		*ret = json_string(s);
	return 0;
}
