/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The pattern has a set of characters wherever the PFs differ: ens1f0 and ens1f1 give ens1f[01]. It matches every
 * combination of these characters, so it is exact only if there are as many PFs as combinations. A wider pattern
 * would take adapters that the resource does not have.
 */
#include "statctl/convert/vf_parent.h"

#include <assert.h>
#include <ctype.h>
#include <string.h>

#define MAX_LISTED 16 /* PFs in a remark */

static bool has_same_vfs(const struct vf_range *a, const struct vf_range *b)
{
	return a->first == b->first && a->last == b->last;
}

static bool has_same_settings(const struct vf_settings *a, const struct vf_settings *b)
{
	return a->count == b->count && a->mtu == b->mtu && a->has_vfio == b->has_vfio &&
	       a->has_rdma == b->has_rdma && a->has_vhost == b->has_vhost;
}

/* Appends what the PFs have at this position. Returns the number of characters; 0: a set cannot hold them. */
static size_t put_position(struct buf *pattern, const struct strlist *pfs, size_t at)
{
	bool has[UINT8_MAX + 1] = {}, is_plain = true;
	size_t n = 0;

	for (size_t i = 0; i < pfs->n; i++) {
		const uint8_t c = (uint8_t)pfs->v[i][at];

		n += !has[c];
		has[c] = true;
		is_plain = is_plain && isalnum(c);
	}
	buf_puts(pattern, n > 1 ? "[" : "");
	for (size_t c = 1; c < ARRAY_SIZE(has); c++)
		if (has[c])
			buf_printf(pattern, "%c", (char)c);
	buf_puts(pattern, n > 1 ? "]" : "");
	return n == 1 || is_plain ? n : 0;
}

static char *exact_pattern(const struct strlist *pfs)
{
	cleanup_buf struct buf pattern = BUF_INIT;
	const size_t len = strlen(pfs->v[0]);
	size_t n_matches = 1;

	for (size_t i = 0; i < pfs->n; i++)
		if (strlen(pfs->v[i]) != len)
			return NULL;
	for (size_t at = 0; at < len && n_matches <= pfs->n; at++)
		n_matches *= put_position(&pattern, pfs, at);
	return n_matches == pfs->n ? buf_take(&pattern) : NULL;
}

char *vf_parent_of(const struct vf_range *ranges, size_t n, struct buf *why)
{
	cleanup_strlist struct strlist pfs = {};
	char *pattern;

	ARRAY_FOR_EACH (const struct vf_range, range, ranges, n) {
		const char *obstacle =
			!range->pf ? range->why
			: !has_same_vfs(range, ranges)
				? "has several ranges of VFs, and a parent has one"
			: !has_same_settings(&range->settings, &ranges->settings)
				? "has PFs with different settings, and a network has the same for all"
				: NULL;

		if (obstacle) {
			buf_puts(why, obstacle);
			return NULL;
		}
		strlist_add_once(&pfs, range->pf);
	}
	assert(pfs.n > 0);
	pattern = exact_pattern(&pfs);
	if (pattern)
		return pattern;
	buf_puts(why, "has PFs that no pattern matches exactly (");
	for (size_t i = 0; i < MIN(pfs.n, MAX_LISTED); i++)
		buf_printf(why, "%s%s", i ? ", " : "", pfs.v[i]);
	buf_puts(why, pfs.n > MAX_LISTED ? ", ...)" : ")");
	return NULL;
}
