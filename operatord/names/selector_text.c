/* SPDX-License-Identifier: Apache-2.0 */
/* The grammar is that of k8s.io/apimachinery, pkg/labels. This file only finds the words;
 * selector_add() checks that they are keys and values of labels. */
#include "operatord/names/selector_text.h"

#include "common/base/util.h"

#define BLANKS  " \t\r\n"
#define SYMBOLS "=!(),<>"

static void skip_blanks(const char **at)
{
	*at += strspn(*at, BLANKS);
}

/* Advances past the symbol if it comes next. */
static bool skip_symbol(const char **at, const char *symbol)
{
	skip_blanks(at);
	if (!str_has_prefix(*at, symbol))
		return false;
	*at += strlen(symbol);
	return true;
}

/* The next word, which may be empty. The caller frees it. */
static char *read_word(const char **at)
{
	size_t len;

	skip_blanks(at);
	len = strcspn(*at, BLANKS SYMBOLS);
	*at += len;
	return xmemdup0(*at - len, len);
}

[[nodiscard]] static int unexpected(const char *at, const char *wanted, struct err *err)
{
	skip_blanks(&at);
	if (!*at)
		return err_set(err, ERR_INVALID, "expected %s at the end", wanted);
	return err_set(err, ERR_INVALID, "expected %s at \"%.32s\"", wanted, at);
}

static void read_value(const char **at, json_t *values)
{
	cleanup_free char *word = read_word(at);

	(void)json_array_append_new(values, json_string_nocheck(word));
}

[[nodiscard]] static int read_set(const char **at, json_t *values, struct err *err)
{
	if (!skip_symbol(at, "("))
		return unexpected(*at, "\"(\"", err);
	do
		read_value(at, values);
	while (skip_symbol(at, ","));
	return skip_symbol(at, ")") ? 0 : unexpected(*at, "\",\" or \")\"", err);
}

/* What follows a key. */
[[nodiscard]] static int read_comparison(
	const char **at, enum selector_operator *ret, json_t *values, struct err *err)
{
	const bool is_negated = skip_symbol(at, "!=");
	const char *start = *at;
	cleanup_free char *word = NULL;

	if (is_negated || skip_symbol(at, "==") || skip_symbol(at, "=")) {
		*ret = is_negated ? SELECTOR_NOT_IN : SELECTOR_IN;
		read_value(at, values);
		return 0;
	}
	if (!**at || **at == ',') {
		*ret = SELECTOR_EXISTS;
		return 0;
	}
	word = read_word(at);
	if (strcmp(word, "in") != 0 && strcmp(word, "notin") != 0)
		return unexpected(start, "=, !=, in or notin", err);
	*ret = strcmp(word, "in") == 0 ? SELECTOR_IN : SELECTOR_NOT_IN;
	return read_set(at, values, err);
}

[[nodiscard]] static int read_requirement(const char **at, struct selector *to, struct err *err)
{
	const bool is_negated = skip_symbol(at, "!");
	enum selector_operator comparison = SELECTOR_DOES_NOT_EXIST;
	cleanup_free char *key = read_word(at);
	json_auto_t *values = json_array();

	if (!*key)
		return unexpected(*at, "the name of a label", err);
	if (!is_negated && read_comparison(at, &comparison, values, err) < 0)
		return -1;
	return selector_add(to, key, comparison, values, err);
}

[[nodiscard]] static int read_requirements(const char *at, struct selector *to, struct err *err)
{
	do {
		if (read_requirement(&at, to, err) < 0)
			return -1;
	} while (skip_symbol(&at, ","));
	return *at ? unexpected(at, "\",\"", err) : 0;
}

int selector_parse(const char *text, struct selector *ret, struct err *err)
{
	*ret = (struct selector){};
	if (strlen(text) > SELECTOR_TEXT_MAX)
		return err_set(err, ERR_INVALID, "is longer than %d bytes", SELECTOR_TEXT_MAX);
	if (read_requirements(text, ret, err) == 0)
		return 0;
	selector_fini(ret);
	return -1;
}
