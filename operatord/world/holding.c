/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/world/holding.h"

void holding_fini(struct holding *h)
{
	ip_set_fini(&h->part);
	ip_set_fini(&h->retired);
	*h = (struct holding){};
}

void holding_copy(struct holding *to, const struct holding *from)
{
	holding_fini(to);
	*to = *from;
	to->part = ip_set_share(&from->part);
	to->retired = ip_set_share(&from->retired);
}

bool holding_is_empty(const struct holding *h)
{
	return h->part.n + h->retired.n == 0;
}

bool holding_equal(const struct holding *a, const struct holding *b)
{
	return ip_set_equal(&a->part, &b->part) && ip_set_equal(&a->retired, &b->retired) &&
	       (a->retired.n == 0 ||
		       (a->generation == b->generation && a->until_s == b->until_s &&
			       a->is_gone == b->is_gone));
}

/* NULL for the empty set. */
static json_t *spans_encode(const struct ip_set *set)
{
	json_t *list = set->n > 0 ? json_array() : NULL;
	char text[IP_SPAN_TEXT_SIZE];

	for (size_t i = 0; i < set->n; i++)
		(void)json_array_append_new(
			list, json_string(ip_span_format(&set->v[i], text)));
	return list;
}

json_t *holding_encode(const struct holding *h)
{
	if (h->retired.n == 0)
		return json_pack("{so*}", "part", spans_encode(&h->part));
	return json_pack("{so* so sI sI so*}", "part", spans_encode(&h->part), "retired",
		spans_encode(&h->retired), "generation", (json_int_t)h->generation, "until",
		(json_int_t)h->until_s, "gone", h->is_gone ? json_true() : NULL);
}

bool spans_decode(const json_t *list, struct ip_set *to)
{
	bool is_valid = !list || json_is_array(list);

	for (size_t i = 0; is_valid && i < json_array_size(list); i++) {
		const char *text = json_string_value(json_array_get(list, i));
		struct ip_span span;

		is_valid = text && ip_span_parse(text, &span);
		if (is_valid)
			ip_set_append(to, span);
	}
	ip_set_sort(to);
	return is_valid;
}

int holding_decode(const json_t *object, struct holding *ret, struct err *err)
{
	json_t *part = NULL, *retired = NULL;
	json_int_t generation = 0, until_s = 0;
	json_error_t why;
	int is_gone = 0;

	if (json_unpack_ex((json_t *)(uintptr_t)object, &why, JSON_STRICT,
		    "{s?o s?o s?I s?I s?b}", "part", &part, "retired", &retired, "generation",
		    &generation, "until", &until_s, "gone", &is_gone) < 0)
		return err_set(err, ERR_INVALID, "%s", why.text);
	*ret = (struct holding){
		.generation = generation, .until_s = until_s, .is_gone = is_gone};
	if (spans_decode(part, &ret->part) && spans_decode(retired, &ret->retired)) {
		ip_set_remove(&ret->part, &ret->retired);
		return 0;
	}
	holding_fini(ret);
	return err_set(err, ERR_INVALID,
		"part and retired must be lists of texts like \"10.0.0.2-10.0.0.9\"");
}
