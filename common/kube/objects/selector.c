/* SPDX-License-Identifier: Apache-2.0 */
/* The rules for keys and values are those of k8s.io/apimachinery, pkg/util/validation, which
 * the API server applies to labels, but only in part to the selectors in custom resources. */
#include "common/kube/objects/selector.h"

#include <ctype.h>
#include <string.h>

#include "common/base/hash.h"
#include "common/record/check.h"
#include "common/record/json_member.h"

#define WORD_MAX 63 /* bytes of a value, and of a key after its prefix */

/* --- labels ------------------------------------------------------------------------------- */

static struct label label_of(const char *key, const char *value)
{
	const size_t key_len = strlen(key);
	cleanup_free char *both = xasprintf("%s=%s", key, value); /* a key has no '=' */

	return (struct label){
		.key = hash_bytes_64(key, key_len), .pair = hash_bytes_64(both, strlen(both))};
}

static int compare_numbers(const void *a, const void *b)
{
	const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return (x > y) - (x < y);
}

void labels_init(struct labels *labels, const json_t *object)
{
	*labels = (struct labels){};
	if (json_object_size(object) == 0)
		return;
	labels->v = xcalloc(json_object_size(object), sizeof(*labels->v));
	JSON_FOR_EACH_MEMBER (key, value, object)
		if (json_is_string(value))
			labels->v[labels->n++] = label_of(key, json_string_value(value));
	qsort(labels->v, labels->n, sizeof(*labels->v), compare_numbers); /* the key comes first */
}

void labels_fini(struct labels *labels)
{
	free(labels->v);
	*labels = (struct labels){};
}

void labels_merge(const struct labels *first, const struct labels *second, struct labels *ret)
{
	*ret = (struct labels){.v = xcalloc(first->n + second->n, sizeof(*ret->v))};
	LIST_FOR_EACH (const struct label, label, first)
		ret->v[ret->n++] = *label;
	LIST_FOR_EACH (const struct label, label, second)
		if (!bsearch(label, ret->v, first->n, sizeof(*label), compare_numbers))
			ret->v[ret->n++] = *label;
	qsort(ret->v, ret->n, sizeof(*ret->v), compare_numbers);
}

bool labels_equal(const struct labels *a, const struct labels *b)
{
	return a->n == b->n && (a->n == 0 || memcmp(a->v, b->v, a->n * sizeof(*a->v)) == 0);
}

/* --- parsing ------------------------------------------------------------------------------ */

/* Letters, digits, '-', '_' and '.', with a letter or digit at both ends. */
static bool is_word(const char *text)
{
	const size_t len = strlen(text);

	if (len == 0 || len > WORD_MAX || !isalnum((unsigned char)*text) ||
		!isalnum((unsigned char)text[len - 1]))
		return false;
	for (size_t i = 0; i < len; i++)
		if (!isalnum((unsigned char)text[i]) && !strchr("-_.", text[i]))
			return false;
	return true;
}

static bool is_key(const char *text)
{
	const char *slash = strchr(text, '/');
	cleanup_free char *prefix = slash ? xmemdup0(text, (size_t)(slash - text)) : NULL;
	struct err ignored;

	return (!prefix || check_dns_subdomain(prefix, &ignored) == 0) &&
	       is_word(slash ? slash + 1 : text);
}

[[nodiscard]] static int add_value(struct requirement *r, const char *key, const json_t *value, struct err *err)
{
	const char *text = json_string_value(value);

	if (!text || (*text && !is_word(text)))
		return err_set(err, ERR_INVALID, "\"%s\" is not the value of a label", text ? text : "");
	r->pairs[r->n_pairs++] = label_of(key, text).pair;
	return 0;
}

static void sort_pairs(struct requirement *r)
{
	size_t n = 0;

	qsort(r->pairs, r->n_pairs, sizeof(*r->pairs), compare_numbers);
	for (size_t i = 0; i < r->n_pairs; i++)
		if (i == 0 || r->pairs[i] != r->pairs[i - 1])
			r->pairs[n++] = r->pairs[i];
	r->n_pairs = n;
}

int selector_add(struct selector *s, const char *key, enum selector_operator operator,
	const json_t *values, struct err *err)
{
	const size_t n = json_array_size(values);
	const bool takes_values = operator == SELECTOR_IN || operator == SELECTOR_NOT_IN;
	struct requirement *r;

	s->v = xrealloc(s->v, s->n + 1, sizeof(*s->v));
	r = &s->v[s->n++];
	*r = (struct requirement){
		.operator = operator, .pairs = xcalloc(n + 1, sizeof(*r->pairs))};
	if (!key || !is_key(key))
		return err_set(err, ERR_INVALID, "\"%s\" is not the name of a label", key ? key : "");
	if (takes_values != (n > 0))
		return err_set(err, ERR_INVALID, "%s: %s", key,
			takes_values ? "In and NotIn need at least one value"
				     : "Exists and DoesNotExist take no values");
	r->key = hash_bytes_64(key, strlen(key));
	for (size_t i = 0; i < n; i++)
		if (add_value(r, key, json_array_get(values, i), err) < 0)
			return err_wrap(err, "%s", key);
	sort_pairs(r);
	return 0;
}

[[nodiscard]] static int add_label(struct selector *s, const char *key, const json_t *value, struct err *err)
{
	json_auto_t *values = json_pack("[O]", value);

	return selector_add(s, key, SELECTOR_IN, values, err);
}

[[nodiscard]] static int add_expression(struct selector *s, const json_t *expression, struct err *err)
{
	static const char *const names[] = {
		[SELECTOR_IN] = "In",
		[SELECTOR_NOT_IN] = "NotIn",
		[SELECTOR_EXISTS] = "Exists",
		[SELECTOR_DOES_NOT_EXIST] = "DoesNotExist",
	};
	const char *name = json_string_value(json_object_get(expression, "operator"));
	const char *key = json_string_value(json_object_get(expression, "key"));

	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		if (str_equal(name, names[i]))
			return selector_add(s, key, (enum selector_operator)i,
				json_object_get(expression, "values"), err);
	return err_set(err, ERR_INVALID, "\"%s\" is not an operator", name ? name : "");
}

[[nodiscard]] static int add_all(struct selector *s, const json_t *object, struct err *err)
{
	JSON_FOR_EACH_MEMBER (key, value, json_object_get(object, "matchLabels"))
		if (add_label(s, key, value, err) < 0)
			return err_wrap(err, "matchLabels");
	JSON_FOR_EACH_AT (i, value, json_object_get(object, "matchExpressions"))
		if (add_expression(s, value, err) < 0)
			return err_wrap(err, "matchExpressions[%zu]", i);
	return 0;
}

int selector_init(struct selector *ret, const json_t *object, struct err *err)
{
	*ret = (struct selector){};
	if (add_all(ret, object, err) == 0)
		return 0;
	selector_fini(ret);
	return -1;
}

void selector_fini(struct selector *selector)
{
	for (size_t i = 0; i < selector->n; i++)
		free(selector->v[i].pairs);
	free(selector->v);
	*selector = (struct selector){};
}

/* --- matching ----------------------------------------------------------------------------- */

static bool applies(const struct requirement *r, const struct labels *labels)
{
	/* a node has a few dozen labels */
	const struct label *label = labels->v, *end = labels->n > 0 ? label + labels->n : label;
	bool has_pair;

	while (label < end && label->key < r->key)
		label++;
	if (label == end || label->key != r->key)
		return r->operator == SELECTOR_NOT_IN || r->operator == SELECTOR_DOES_NOT_EXIST;
	has_pair = r->n_pairs > 0 &&
		   bsearch(&label->pair, r->pairs, r->n_pairs, sizeof(*r->pairs),
			compare_numbers);
	return r->operator == SELECTOR_EXISTS || (r->operator == SELECTOR_IN && has_pair) ||
	       (r->operator == SELECTOR_NOT_IN && !has_pair);
}

bool selector_matches(const struct selector *selector, const struct labels *labels)
{
	for (size_t i = 0; i < selector->n; i++)
		if (!applies(&selector->v[i], labels))
			return false;
	return true;
}
