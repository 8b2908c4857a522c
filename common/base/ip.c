/* SPDX-License-Identifier: Apache-2.0 */
#include "common/base/ip.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Parses what follows the address: nothing, or a slash and one to three digits. */
static bool parse_length(const char *text, struct ip_prefix *p)
{
	const size_t digits = *text ? strspn(text + 1, "0123456789") : 0;

	if (*text && (digits < 1 || digits > 3 || text[1 + digits]))
		return false;
	p->length = *text ? (unsigned)strtoul(text + 1, NULL, 10) : p->bits;
	return p->length <= p->bits;
}

struct ip_prefix ip_prefix_from(const char *text)
{
	const size_t len = text ? strcspn(text, "/") : 0;
	char address[INET6_ADDRSTRLEN] = "";
	struct ip_prefix p = {};

	if (len == 0 || len >= sizeof(address))
		return p;
	memcpy(address, text, len);
	p.bits = strchr(address, ':') ? 128 : 32;
	if (inet_pton(ip_prefix_family(&p), address, p.bytes) != 1 ||
		!parse_length(text + len, &p))
		return (struct ip_prefix){};
	return p;
}

bool ip_prefix_parse(const char *text, struct ip_prefix *ret)
{
	*ret = ip_prefix_from(text);
	return ret->bits > 0;
}

struct ip_text ip_address_text(const struct ip_prefix *p)
{
	struct ip_text text = {""};

	if (p->bits)
		(void)inet_ntop(ip_prefix_family(p), p->bytes, text.s, sizeof(text.s));
	return text;
}

struct ip_text ip_prefix_text(const struct ip_prefix *p)
{
	struct ip_text text = ip_address_text(p);
	const size_t len = strlen(text.s);

	if (p->bits)
		(void)snprintf(text.s + len, sizeof(text.s) - len, "/%u", p->length);
	return text;
}

int ip_prefix_family(const struct ip_prefix *p)
{
	if (!p->bits)
		return AF_UNSPEC;
	return ip_prefix_is_v6(p) ? AF_INET6 : AF_INET;
}

bool ip_prefix_is_v6(const struct ip_prefix *p)
{
	return p->bits == 128;
}

bool ip_prefix_is_default(const struct ip_prefix *p)
{
	return p->bits && p->length == 0;
}

bool ip_prefix_is_link_local(const struct ip_prefix *p)
{
	return ip_prefix_is_v6(p) &&
	       (p->bytes[0] == 0xff || (p->bytes[0] == 0xfe && p->bytes[1] == 0x80));
}

bool ip_address_equal(const struct ip_prefix *a, const struct ip_prefix *b)
{
	return a->bits == b->bits && memcmp(a->bytes, b->bytes, a->bits / 8) == 0;
}

bool ip_prefix_equal(const struct ip_prefix *a, const struct ip_prefix *b)
{
	return ip_address_equal(a, b) && a->length == b->length;
}

bool ip_prefix_has(const struct ip_prefix *subnet, const struct ip_prefix *address)
{
	if (!subnet->bits || subnet->bits != address->bits)
		return false;
	for (unsigned bit = 0; bit < subnet->length; bit++)
		if ((subnet->bytes[bit / 8] ^ address->bytes[bit / 8]) & 0x80u >> bit % 8)
			return false;
	return true;
}

struct ip_prefix ip_prefix_subnet(const struct ip_prefix *p)
{
	struct ip_prefix subnet = *p;

	for (unsigned bit = p->length; bit < p->bits; bit++)
		subnet.bytes[bit / 8] &= (uint8_t)~(0x80u >> bit % 8);
	return subnet;
}

struct ip_prefix ip_prefix_host(const struct ip_prefix *p)
{
	struct ip_prefix host = *p;

	host.length = p->bits;
	return host;
}
