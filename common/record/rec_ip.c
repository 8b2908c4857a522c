/* SPDX-License-Identifier: Apache-2.0 */
#include "common/record/rec_ip.h"

#include <string.h>

#include "common/base/util.h"

struct rec_ip *rec_ip_new(const char *text)
{
	struct rec_ip *ip;
	size_t size;

	if (!text)
		return NULL;
	size = strlen(text) + 1;
	ip = xrealloc(NULL, 1, sizeof(*ip) + size);
	ip->prefix = ip_prefix_from(text);
	memcpy(ip->text, text, size);
	return ip;
}

struct rec_ip *rec_ip_copy(const struct rec_ip *ip)
{
	return ip ? xmemdup(ip, rec_ip_size(ip)) : NULL;
}

size_t rec_ip_size(const struct rec_ip *ip)
{
	return ip ? sizeof(*ip) + strlen(ip->text) + 1 : 0;
}

const struct ip_prefix *rec_ip_prefix(const struct rec_ip *ip)
{
	static const struct ip_prefix none;

	return ip ? &ip->prefix : &none;
}

const char *rec_ip_text(const struct rec_ip *ip)
{
	return ip ? ip->text : NULL;
}

bool rec_ip_is_v6(const struct rec_ip *ip)
{
	return ip_prefix_is_v6(rec_ip_prefix(ip));
}
