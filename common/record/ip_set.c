/* SPDX-License-Identifier: Apache-2.0 */
#include "common/record/ip_set.h"

#include <endian.h>
#include <inttypes.h>
#include <stdckdint.h>
#include <string.h>

#include "common/base/siphash.h"
#include "common/base/util.h"

#define IPV4_MARK                                                                              \
	UINT64_C(0xffff) /* the 32 bits before an address of IPv4: RFC 4291, 2.5.5.2 */

#define SPACE_DIGITS 8

/* --- addresses ---------------------------------------------------------------------------- */

struct ip ip_of(const struct ip_prefix *prefix)
{
	uint64_t halves[2];

	memcpy(halves, prefix->bytes, sizeof(halves));
	if (prefix->bits == 32)
		return (struct ip){.low = IPV4_MARK << 32 | be64toh(halves[0]) >> 32};
	return (struct ip){.high = be64toh(halves[0]), .low = be64toh(halves[1])};
}

struct ip_prefix ip_broadcast_of(const struct ip_prefix *prefix)
{
	if (prefix->bits != 32 || prefix->length > 30)
		return (struct ip_prefix){};
	return ip_to_prefix(ip_span_of(prefix).last);
}

struct ip_prefix ip_span_first_subnet(struct ip_span span)
{
	struct ip_prefix subnet = ip_to_prefix(span.first), wider = subnet;

	while (wider.length-- > 0 && ip_compare(ip_span_of(&wider).first, span.first) == 0 &&
		ip_compare(ip_span_of(&wider).last, span.last) <= 0)
		subnet = wider;
	return subnet;
}

bool ip_parse(const char *text, struct ip *ret)
{
	struct ip_prefix prefix;

	if (!ip_prefix_parse(text, &prefix))
		return false;
	*ret = ip_of(&prefix);
	return true;
}

bool ip_is_v6(struct ip ip)
{
	return ip.high != 0 || ip.low >> 32 != IPV4_MARK;
}

struct ip_prefix ip_to_prefix(struct ip ip)
{
	const bool v6 = ip_is_v6(ip);
	const uint64_t halves[2] = {
		htobe64(v6 ? ip.high : ip.low << 32), v6 ? htobe64(ip.low) : 0};
	struct ip_prefix prefix = {.bits = v6 ? 128 : 32};

	memcpy(prefix.bytes, halves, sizeof(halves));
	return ip_prefix_host(&prefix);
}

char *ip_format(struct ip ip, char out[static IP_TEXT_SIZE])
{
	const struct ip_prefix prefix = ip_to_prefix(ip);

	return memcpy(out, ip_address_text(&prefix).s, IP_TEXT_SIZE);
}

int ip_compare(struct ip a, struct ip b)
{
	if (a.space != b.space)
		return a.space < b.space ? -1 : 1;
	if (a.high != b.high)
		return a.high < b.high ? -1 : 1;
	return (a.low > b.low) - (a.low < b.low);
}

struct ip ip_after(struct ip ip, uint64_t n)
{
	return (struct ip){ip.high + (ip.low + n < n), ip.low + n, ip.space};
}

struct ip ip_before(struct ip ip)
{
	return (struct ip){ip.high - (ip.low == 0), ip.low - 1, ip.space};
}

/* --- spans -------------------------------------------------------------------------------- */

uint32_t ip_space_of(const char *name)
{
	return name && *name ? (uint32_t)siphash_stable(name, strlen(name)) | 1 : 0;
}

/* Parses what follows the addresses of a span. */
static bool parse_space(const char *text, struct ip_span *to)
{
	if (!*text)
		return true;
	if (strspn(text + 1, "0123456789abcdef") != SPACE_DIGITS || text[1 + SPACE_DIGITS])
		return false;
	to->first.space = to->last.space = strtoul(text + 1, NULL, 16);
	return true;
}

bool ip_span_parse(const char *text, struct ip_span *ret)
{
	const size_t len = strcspn(text, "%");
	char first[IP_SPAN_TEXT_SIZE] = "", *dash;

	if (len >= sizeof(first) || strchr(text, '/'))
		return false;
	memcpy(first, text, len);
	dash = strchr(first, '-');
	if (dash)
		*dash = '\0';
	return ip_parse(first, &ret->first) && ip_parse(dash ? dash + 1 : first, &ret->last) &&
	       ip_compare(ret->first, ret->last) <= 0 && parse_space(text + len, ret);
}

char *ip_span_format(const struct ip_span *span, char out[static IP_SPAN_TEXT_SIZE])
{
	size_t len = strlen(ip_format(span->first, out));

	if (ip_compare(span->first, span->last) != 0) {
		out[len++] = '-';
		len += strlen(ip_format(span->last, out + len));
	}
	if (span->first.space)
		(void)snprintf(out + len, IP_SPAN_TEXT_SIZE - len, "%%%0*" PRIx32, SPACE_DIGITS,
			(uint32_t)span->first.space);
	return out;
}

struct ip_span ip_span_of(const struct ip_prefix *prefix)
{
	const struct ip_prefix first = ip_prefix_subnet(prefix);
	struct ip_prefix last = first;

	for (unsigned bit = last.length; bit < last.bits; bit++)
		last.bytes[bit / 8] |= (uint8_t)(0x80u >> bit % 8);
	return (struct ip_span){ip_of(&first), ip_of(&last)};
}

bool ip_span_of_subnet(const char *text, struct ip_span *ret)
{
	struct ip_prefix prefix;

	if (!ip_prefix_parse(text, &prefix))
		return false;
	*ret = ip_span_of(&prefix);
	return true;
}

static uint64_t span_count(const struct ip_span *span)
{
	const uint64_t low = span->last.low - span->first.low;
	const uint64_t high =
		span->last.high - span->first.high - (span->last.low < span->first.low);

	return high != 0 || low == UINT64_MAX ? UINT64_MAX : low + 1;
}

/* --- sets --------------------------------------------------------------------------------- */

/* What ip_set.v points into. It has room up to the next power of two, also after the set has shrunk. */
struct span_array {
	size_t n_sets; /* the number of sets that share this array */
	struct ip_span v[];
};

static struct span_array *array_of(const struct ip_set *set)
{
	return set->v ? container_of(set->v, struct span_array, v) : NULL;
}

void ip_set_fini(struct ip_set *set)
{
	struct span_array *array = array_of(set);

	if (array && --array->n_sets == 0)
		free(array);
	*set = (struct ip_set){};
}

struct ip_set ip_set_share(const struct ip_set *set)
{
	struct span_array *array = array_of(set);

	if (array)
		array->n_sets++;
	return *set;
}

void ip_set_share_if_equal(struct ip_set *set, const struct ip_set *other)
{
	if (set->v == other->v || !ip_set_equal(set, other))
		return;
	ip_set_fini(set);
	*set = ip_set_share(other);
}

static void append_to_own(struct ip_set *set, struct ip_span span)
{
	if ((set->n & (set->n - 1)) == 0) {
		struct span_array *array = xrealloc(
			array_of(set), 1, sizeof(*array) + MAX(2 * set->n, 1) * sizeof(span));

		array->n_sets = 1;
		set->v = array->v;
	}
	set->v[set->n++] = span;
}

/* Must precede each change of the array. */
static void unshare_array(struct ip_set *set)
{
	const struct ip_set shared = *set;

	if (!set->v || array_of(set)->n_sets == 1)
		return;
	array_of(set)->n_sets--;
	*set = (struct ip_set){};
	LIST_FOR_EACH (const struct ip_span, span, &shared)
		append_to_own(set, *span);
}

void ip_set_append(struct ip_set *set, struct ip_span span)
{
	unshare_array(set);
	append_to_own(set, span);
}

static int compare_spans(const void *a, const void *b)
{
	const struct ip_span *x = a, *y = b;

	return ip_compare(x->first, y->first);
}

static bool is_ascending(const struct ip_set *set)
{
	for (size_t i = 1; i < set->n; i++)
		if (compare_spans(&set->v[i - 1], &set->v[i]) > 0)
			return false;
	return true;
}

void ip_set_sort(struct ip_set *set)
{
	size_t n = 1;

	if (set->n < 2)
		return;
	unshare_array(set);
	if (!is_ascending(set))
		qsort(set->v, set->n, sizeof(*set->v), compare_spans);
	for (size_t i = 1; i < set->n; i++) {
		struct ip_span *before = &set->v[n - 1];
		const struct ip_span span = set->v[i];

		if (ip_compare(span.first, before->last) > 0 &&
			ip_compare(ip_before(span.first), before->last) != 0)
			set->v[n++] = span;
		else if (ip_compare(span.last, before->last) > 0)
			before->last = span.last;
	}
	set->n = n;
}

void ip_set_add(struct ip_set *set, const struct ip_set *other)
{
	ip_set_append_all(set, other);
	if (other->n > 0)
		ip_set_sort(set);
}

/* The index of the first span that does not end before ip. */
static size_t search(const struct ip_set *set, struct ip ip)
{
	size_t low = 0, high = set->n;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (ip_compare(set->v[middle].last, ip) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static void append_without(struct ip_set *to, struct ip_span span, const struct ip_set *other)
{
	for (size_t at = search(other, span.first);
		at < other->n && ip_compare(other->v[at].first, span.last) <= 0; at++) {
		const struct ip_span *hole = &other->v[at];

		if (ip_compare(hole->first, span.first) > 0)
			ip_set_append(to, (struct ip_span){span.first, ip_before(hole->first)});
		if (ip_compare(hole->last, span.last) >= 0)
			return;
		span.first = ip_after(hole->last, 1);
	}
	ip_set_append(to, span);
}

struct ip_set ip_set_without(const struct ip_set *set, const struct ip_set *other)
{
	struct ip_set rest = {};

	for (size_t i = 0; i < set->n; i++)
		append_without(&rest, set->v[i], other);
	return rest;
}

void ip_set_remove(struct ip_set *set, const struct ip_set *other)
{
	struct ip_set rest;

	if (other->n == 0)
		return;
	rest = ip_set_without(set, other);
	ip_set_fini(set);
	*set = rest;
}

/* Counts the common addresses, and appends them to `to` unless that is NULL. */
static uint64_t find_common(const struct ip_set *a, const struct ip_set *b, struct ip_set *to)
{
	const struct ip_set *small = a->n <= b->n ? a : b, *large = small == a ? b : a;
	uint64_t count = 0;

	LIST_FOR_EACH (const struct ip_span, span, small) {
		for (size_t at = search(large, span->first);
			at < large->n && ip_compare(large->v[at].first, span->last) <= 0;
			at++) {
			struct ip_span both = large->v[at];

			if (ip_compare(span->first, both.first) > 0)
				both.first = span->first;
			if (ip_compare(span->last, both.last) < 0)
				both.last = span->last;
			if (to)
				ip_set_append(to, both);
			if (ckd_add(&count, count, span_count(&both)))
				count = UINT64_MAX;
		}
	}
	return count;
}

struct ip_set ip_set_common(const struct ip_set *set, const struct ip_set *other)
{
	struct ip_set common = {};

	(void)find_common(set, other, &common);
	return common;
}

bool ip_set_has(const struct ip_set *set, struct ip ip)
{
	const size_t at = search(set, ip);

	return at < set->n && ip_compare(set->v[at].first, ip) <= 0;
}

struct ip_set ip_set_take(struct ip_set *set, uint64_t n, size_t max_spans)
{
	struct ip_set taken = {};
	size_t whole = 0;

	unshare_array(set);
	while (n > 0 && whole < set->n && taken.n < max_spans) {
		struct ip_span *span = &set->v[whole];
		const uint64_t count = MIN(n, span_count(span));
		const struct ip last = ip_after(span->first, count - 1);

		ip_set_append(&taken, (struct ip_span){span->first, last});
		n -= count;
		if (ip_compare(last, span->last) == 0)
			whole++;
		else
			span->first = ip_after(last, 1);
	}
	if (whole > 0) {
		set->n -= whole;
		memmove(set->v, set->v + whole, set->n * sizeof(*set->v));
	}
	return taken;
}

uint64_t ip_set_count(const struct ip_set *set)
{
	uint64_t count = 0;

	for (size_t i = 0; i < set->n; i++)
		if (ckd_add(&count, count, span_count(&set->v[i])))
			return UINT64_MAX;
	return count;
}

bool ip_set_equal(const struct ip_set *a, const struct ip_set *b)
{
	return a->n == b->n &&
	       (a->n == 0 || a->v == b->v || memcmp(a->v, b->v, a->n * sizeof(*a->v)) == 0);
}

struct ip_set ip_set_parse(const struct strlist *spans)
{
	struct ip_set set = {};
	struct ip_span span;

	for (size_t i = 0; i < spans->n; i++)
		if (ip_span_parse(spans->v[i], &span))
			ip_set_append(&set, span);
	ip_set_sort(&set);
	return set;
}

void ip_set_format(const struct ip_set *set, struct strlist *to)
{
	char text[IP_SPAN_TEXT_SIZE];

	for (size_t i = 0; i < set->n; i++)
		strlist_add(to, ip_span_format(&set->v[i], text));
}

void ip_set_append_all(struct ip_set *set, const struct ip_set *other)
{
	for (size_t i = 0; i < other->n; i++)
		ip_set_append(set, other->v[i]);
}

uint64_t ip_set_count_common(const struct ip_set *a, const struct ip_set *b)
{
	return find_common(a, b, NULL);
}

struct ip_set ip_set_of_family(const struct ip_set *set, bool is_v6)
{
	struct ip_set own = {};

	for (size_t i = 0; i < set->n; i++)
		if (ip_is_v6(set->v[i].first) == is_v6)
			ip_set_append(&own, set->v[i]);
	return own;
}

void ip_set_add_in_space(struct ip_set *set, const struct ip_set *other, uint32_t space)
{
	for (size_t i = 0; i < other->n; i++) {
		struct ip_span span = other->v[i];

		span.first.space = span.last.space = space;
		ip_set_append(set, span);
	}
	ip_set_sort(set);
}

struct ip_set ip_set_in_space(const struct ip_set *set, uint32_t space)
{
	struct ip_set moved = {};

	ip_set_add_in_space(&moved, set, space);
	return moved;
}
