/* SPDX-License-Identifier: Apache-2.0 */
#include "common/record/address_range.h"

#include <string.h>

#include "common/record/check.h"
#include "common/record/json_member.h"

#define MAX_ADDRESS 43

/* In a subnet of IPv4 the first address is its own and the last one that of all hosts, but for one
 * of two addresses (RFC 3021); in IPv6 the first is that of any router (RFC 4291). */
struct ip_span subnet_hosts(const struct ip_prefix *subnet)
{
	struct ip_span span = ip_span_of(subnet);

	if (ip_compare(span.first, span.last) == 0 ||
		ip_compare(ip_after(span.first, 1), span.last) == 0)
		return span;
	span.first = ip_after(span.first, 1);
	if (!ip_prefix_is_v6(subnet))
		span.last = ip_before(span.last);
	return span;
}

static struct ip_span span_of(const struct address_range *r)
{
	struct ip_span span = subnet_hosts(&r->subnet->prefix);

	if (r->first)
		span.first = ip_of(&r->first->prefix);
	if (r->last)
		span.last = ip_of(&r->last->prefix);
	return span;
}

[[nodiscard]] static int check_in_subnet(const struct address_range *r, const char *field,
	const struct rec_ip *address, struct err *err)
{
	struct ip_span hosts = subnet_hosts(&r->subnet->prefix);

	if (!address ||
		(address->prefix.bits == r->subnet->prefix.bits &&
			ip_set_has(&(struct ip_set){&hosts, 1}, ip_of(&address->prefix))))
		return 0;
	return err_field(err, "%s: %s is no address of a host in %s", field, address->text,
		r->subnet->text);
}

[[nodiscard]] static int check_stateful_set(const char *text, struct err *err)
{
	cleanup_free char *namespace = xmemdup0(text, strcspn(text, "/"));
	const char *slash = strchr(text, '/');

	if (slash && check_dns_label(namespace, err) == 0 &&
		check_dns_subdomain(slash + 1, err) == 0)
		return 0;
	return err_set(err, ERR_INVALID,
		"must be the namespace and the name of a StatefulSet, like default/db");
}

static bool has_link_local_gateway(const struct address_range *r)
{
	const struct ip_prefix link_local = ip_prefix_from("fe80::/10");

	return rec_ip_is_v6(r->subnet) && ip_prefix_has(&link_local, rec_ip_prefix(r->gateway));
}

[[nodiscard]] static int check_range(const void *rec, struct err *err)
{
	const struct address_range *r = rec;
	const struct ip_span span = span_of(r);

	if (check_in_subnet(r, "rangeStart", r->first, err) < 0 ||
		check_in_subnet(r, "rangeEnd", r->last, err) < 0 ||
		(!has_link_local_gateway(r) &&
			check_in_subnet(r, "gateway", r->gateway, err) < 0))
		return -1;
	if (ip_compare(span.first, span.last) > 0)
		return err_field(err, "rangeEnd: is before rangeStart");
	return 0;
}

RECORD(rec_address_range, struct address_range, "a range", check_range, "a part of a subnet",
	REC_IP(struct address_range, subnet, "subnet", REC_REQUIRED, MAX_ADDRESS,
		check_ip_subnet, "The subnet, such as `10.20.0.0/24`."),
	REC_IP(struct address_range, first, "rangeStart", REC_OPTIONAL, MAX_ADDRESS,
		check_ip_address,
		"The first address for pods. By default the range begins with the subnet."),
	REC_IP(struct address_range, last, "rangeEnd", REC_OPTIONAL, MAX_ADDRESS,
		check_ip_address,
		"The last address for pods. By default the range ends with the subnet."),
	REC_IP(struct address_range, gateway, "gateway", REC_OPTIONAL, MAX_ADDRESS,
		check_ip_address,
		"The address of the router, which no pod gets. In IPv6 it may be link-local. The default is "
		"the gateway of another range of the subnet."),
	REC_STR(struct address_range, stateful_set, "statefulSet", REC_OPTIONAL, 0,
		check_stateful_set,
		"Reserves the range for the StatefulSet `NAMESPACE/NAME`. On any node, pod `NAME-N` gets the "
		"first address plus N. By default the range is for all pods."));

struct ip_set address_range_set(const struct address_range *r)
{
	struct ip_set set = {};

	ip_set_append(&set, span_of(r));
	if (r->gateway) {
		struct ip_span gateway = ip_span_of(&r->gateway->prefix);

		ip_set_remove(&set, &(struct ip_set){&gateway, 1});
	}
	return set;
}

/* Adds nothing if the range is not of the wanted sort. Returns whether it is valid. */
static bool add_range(const json_t *object, bool is_reserved, uint32_t space, struct ip_set *to)
{
	cleanup_ip_set struct ip_set set = {};
	struct address_range range = {};
	struct err err;

	if (rec_decode(&rec_address_range, object, REC_LENIENT, "", NULL, &range, &err) < 0)
		return false;
	set = address_range_set(&range);
	if ((range.stateful_set != NULL) == is_reserved)
		ip_set_add_in_space(to, &set, space);
	rec_fini(&rec_address_range, &range);
	return true;
}

uint32_t address_space_of_pool(const json_t *pool)
{
	return ip_space_of(text_at(pool, "addressSpace"));
}

bool address_ranges_of_pool(const json_t *pool, struct ip_set *to)
{
	const json_t *ranges = json_object_get(pool, "ranges");
	const size_t n = json_array_size(ranges);
	cleanup_ip_set struct ip_set all = {};

	if (n == 0 || n > MAX_POOL_RANGES || json_is_true(json_object_get(pool, "nodeLocal")))
		return false;
	for (size_t i = 0; i < n; i++)
		if (!add_range(json_array_get(ranges, i), false, address_space_of_pool(pool),
			    &all))
			return false;
	ip_set_add(to, &all);
	return true;
}

struct ip_set address_ranges_reserved(const json_t *spec)
{
	struct ip_set all = {};

	JSON_FOR_EACH (pool, json_object_get(spec, "addressPools"))
		JSON_FOR_EACH (range, json_object_get(pool, "ranges"))
			if (json_object_get(range, "statefulSet"))
				(void)add_range(range, true, address_space_of_pool(pool), &all);
	return all;
}

struct ip_set address_range_decode_set(const json_t *range)
{
	struct ip_set set = {};

	(void)add_range(range, false, 0, &set);
	return set;
}

void address_range_add_pieces(json_t *list, const json_t *range, const struct ip_set *spans)
{
	char text[IP_TEXT_SIZE];

	LIST_FOR_EACH (const struct ip_span, span, spans) {
		json_t *piece = json_copy((json_t *)(uintptr_t)range);

		(void)json_object_set_new(
			piece, "rangeStart", json_string(ip_format(span->first, text)));
		(void)json_object_set_new(
			piece, "rangeEnd", json_string(ip_format(span->last, text)));
		(void)json_array_append_new(list, piece);
	}
}
