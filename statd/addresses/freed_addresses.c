/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/addresses/freed_addresses.h"

#include <string.h>

#include "common/base/hash.h"

void freed_fini(struct freed_addresses *f)
{
	free(f->v);
	*f = (struct freed_addresses){};
}

static uint64_t hash_names(const struct address_owner *owner, const char *a, const char *b)
{
	const char *const names[] = {owner->namespace, owner->request, a, b};
	cleanup_buf struct buf text = BUF_INIT;

	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		buf_printf(&text, "%s ", names[i] ? names[i] : "");
	return hash_bytes_64(text.data, text.len);
}

static struct freed_address entry_of(const struct address_owner *owner)
{
	return (struct freed_address){
		.by_claim = hash_names(owner, owner->claim_name, NULL),
		.by_pod = hash_names(owner, owner->pod_name, owner->pod_claim_name),
		.pod_uid = hash_names(owner, owner->pod_uid, NULL),
	};
}

static bool is_outdated(const struct freed_address *old, const struct freed_address *by)
{
	return ip_compare(old->ip, by->ip) == 0 ||
	       ((old->by_claim == by->by_claim || old->by_pod == by->by_pod) &&
		       old->pod_uid != by->pod_uid && ip_is_v6(old->ip) == ip_is_v6(by->ip));
}

void freed_add(
	struct freed_addresses *f, const struct address_owner *owner, const char *address)
{
	struct freed_address entry = entry_of(owner);
	size_t n = 0;

	if (!ip_parse(address, &entry.ip))
		return;
	for (size_t i = 0; i < f->n; i++)
		if (!is_outdated(&f->v[i], &entry))
			f->v[n++] = f->v[i];
	if (n == FREED_MAX_ADDRESSES)
		memmove(f->v, f->v + 1, --n * sizeof(entry));
	f->v = array_grown(f->v, n, &f->max, sizeof(entry));
	f->v[n] = entry;
	f->n = n + 1;
}

/* A pod may have several named claims with requests of one name, so the claim's own comes first. */
bool freed_find_own(const struct freed_addresses *f, const struct address_owner *owner,
	const struct ip_set *among, struct ip *ret)
{
	const struct freed_address own = entry_of(owner);
	int best = 0;

	LIST_FOR_EACH (const struct freed_address, entry, f) {
		const int rank =
			entry->by_claim == own.by_claim ? 2 : entry->by_pod == own.by_pod;

		if (rank == 0 || rank < best || !ip_set_has(among, entry->ip))
			continue;
		if (rank > best || ip_compare(entry->ip, *ret) < 0)
			*ret = entry->ip;
		best = rank;
	}
	return best > 0;
}

bool freed_find_oldest(
	const struct freed_addresses *f, const struct ip_set *among, struct ip *ret)
{
	LIST_FOR_EACH (const struct freed_address, entry, f)
		if (ip_set_has(among, entry->ip)) {
			*ret = entry->ip;
			return true;
		}
	return false;
}

void freed_list(const struct freed_addresses *f, struct ip_set *to)
{
	LIST_FOR_EACH (const struct freed_address, entry, f)
		ip_set_append(to, (struct ip_span){entry->ip, entry->ip});
	ip_set_sort(to);
}
