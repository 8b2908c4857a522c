/* SPDX-License-Identifier: Apache-2.0 */
#include "common/wire/direct_spans.h"

#include <string.h>

static int compare_sizes(const void *a, const void *b)
{
	struct ip_span x = *(const struct ip_span *)a, y = *(const struct ip_span *)b;
	const uint64_t of_x = ip_set_count(&(struct ip_set){&x, 1}),
		       of_y = ip_set_count(&(struct ip_set){&y, 1});

	return of_x == of_y ? ip_compare(x.first, y.first) : of_x > of_y ? -1 : 1;
}

void udp_answers_set_direct(
	struct udp_answers *a, const char *address, const struct ip_set *peers)
{
	cleanup_free struct ip_span *spans = xcalloc(peers->n + 1, sizeof(*spans));
	cleanup_buf struct buf text = BUF_INIT;
	char one[IP_SPAN_TEXT_SIZE];

	for (size_t i = 0; i < peers->n; i++)
		spans[i] = peers->v[i];
	qsort(spans, peers->n, sizeof(*spans), compare_sizes);
	for (size_t i = 0; i < MIN(peers->n, MAX_DIRECT_SPANS); i++)
		buf_printf(&text, "%s%s", i ? "," : "", ip_span_format(&spans[i], one));
	strmap_set(&a->direct, address, text.len ? text.data : "");
}

struct ip_set udp_answers_direct(const struct udp_answers *a, const char *address)
{
	cleanup_free char *text = xstrdup_opt(strmap_get(&a->direct, address));
	struct ip_set peers = {};
	struct ip_span span;

	for (char *rest = text; rest && peers.n < MAX_DIRECT_SPANS;)
		if (ip_span_parse(strsep(&rest, ","), &span))
			ip_set_append(&peers, span);
	ip_set_sort(&peers);
	return peers;
}
