/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/division/free_spans.h"

uint64_t span_size(struct ip_span span)
{
	return ip_set_count(&(struct ip_set){&span, 1});
}

struct free_spans free_spans_of(struct ip_set set)
{
	return (struct free_spans){.owner = set, .v = set.v, .end = set.n};
}

void free_spans_fini(struct free_spans *f)
{
	ip_set_fini(&f->owner);
	*f = (struct free_spans){};
}

bool free_spans_is_empty(const struct free_spans *f)
{
	return f->first == f->end;
}

/* Of two spans of one size the lower one comes first. */
static bool comes_before(struct ip_span a, struct ip_span b)
{
	const uint64_t size_a = span_size(a), size_b = span_size(b);

	return size_a != size_b ? size_a > size_b : ip_compare(a.first, b.first) < 0;
}

static void sift_down(struct free_spans *f, size_t at)
{
	struct ip_span *heap = f->v + f->first;
	const size_t n = f->end - f->first;

	for (size_t child = 2 * at + 1; child < n; at = child, child = 2 * at + 1) {
		const struct ip_span parent = heap[at];

		if (child + 1 < n && comes_before(heap[child + 1], heap[child]))
			child++;
		if (!comes_before(heap[child], parent))
			return;
		heap[at] = heap[child];
		heap[child] = parent;
	}
}

static void make_heap(struct free_spans *f)
{
	for (size_t at = (f->end - f->first) / 2; !f->is_heap && at > 0; at--)
		sift_down(f, at - 1);
	f->is_heap = true;
}

uint64_t free_spans_largest(struct free_spans *f)
{
	make_heap(f);
	return free_spans_is_empty(f) ? 0 : span_size(f->v[f->first]);
}

static bool lowest_suffice(const struct free_spans *f, uint64_t n, size_t n_spans)
{
	return f->end - f->first <= n_spans ||
	       ip_set_count(&(struct ip_set){f->v + f->first, n_spans}) >= n;
}

/* Removes up to n addresses from the first span. */
static struct ip_span cut(struct free_spans *f, uint64_t n)
{
	struct ip_span *top = &f->v[f->first];
	const struct ip_span piece = {
		top->first, ip_after(top->first, MIN(n, span_size(*top)) - 1)};

	if (ip_compare(piece.last, top->last) < 0)
		top->first = ip_after(piece.last, 1);
	else if (f->is_heap)
		*top = f->v[--f->end];
	else
		f->first++;
	if (f->is_heap)
		sift_down(f, 0);
	return piece;
}

struct ip_set free_spans_take(struct free_spans *f, uint64_t n, size_t max_spans)
{
	struct ip_set taken = {};

	/* Half of the spans are left for the part to grow. */
	if (!f->is_heap && max_spans > 0 && !lowest_suffice(f, n, (max_spans + 1) / 2))
		make_heap(f);
	while (n > 0 && taken.n < max_spans && !free_spans_is_empty(f)) {
		const struct ip_span piece = cut(f, n);

		ip_set_append(&taken, piece);
		n -= span_size(piece);
	}
	ip_set_sort(&taken);
	return taken;
}
