/* SPDX-License-Identifier: Apache-2.0 */
#include "common/kube/objects/network_addresses.h"

#include <string.h>

#include "common/record/check.h"
#include "common/record/json_member.h"

#define LEAST_WITH_EDGES 8 /* addresses of a subnet */

/* The fields of a network that make its ranges. */
static const char *const of_range[] = {"subnet", "range", "address", "exclude", "ranges"};

const char *const dhcp_host_name_names[] = {[HOST_NAME_POD] = "pod",
	[HOST_NAME_POD_AND_NAMESPACE] = "podAndNamespace",
	[HOST_NAME_NONE] = "none",
	NULL};
const char *const dhcp_client_id_names[] = {
	[CLIENT_ID_DUID] = "duid", [CLIENT_ID_MAC] = "mac", NULL};

int check_address_space(const char *text, struct err *err)
{
	const size_t len = strspn(
		text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-");

	if (len > 0 && !text[len])
		return 0;
	return err_set(err, ERR_INVALID, "must be a name of letters, digits, '.', '_' and '-'");
}

RECORD(rec_shared_addresses, struct address_pool, "addresses", NULL,
	"what a network and its address pool both have",
	ADDRESS_POOL_SHARED_FIELDS(struct address_pool, ));

void network_copy_fields(json_t *to, const json_t *network, const struct rec_desc *table)
{
	for (size_t i = 0; i < table->n_fields; i++)
		if (!json_object_get(to, rec_field_at(table, i)->name))
			json_copy_member(to, network, rec_field_at(table, i)->name);
}

/* --- ranges as people write them ---------------------------------------------------------- */

static bool parse_address(const char *text, struct ip *ret)
{
	struct err ignored;

	return check_ip_address(text, &ignored) == 0 && ip_parse(text, ret);
}

/* The end of a range may be just its last number, as in 192.168.1.200-239. */
static bool parse_last_address(const char *first, const char *last, struct ip *ret)
{
	const char *separator = strrchr(first, strchr(first, '.') ? '.' : ':');
	const int n_shared =
		separator && !strpbrk(last, ".:") ? (int)(separator - first) + 1 : 0;
	cleanup_free char *whole = xasprintf("%.*s%s", n_shared, first, last);

	return *last && parse_address(whole, ret);
}

[[nodiscard]] static int parse_range(const char *text, struct ip_span *ret, struct err *err)
{
	cleanup_free char *first = xmemdup0(text, strcspn(text, " -"));
	const char *rest = text + strlen(first);

	rest += strspn(rest, " ");
	if (!*rest && strchr(first, '/'))
		return check_ip_subnet(first, err) == 0 && ip_span_of_subnet(first, ret) ? 0
											 : -1;
	if (!parse_address(first, &ret->first) || (*rest && *rest != '-') ||
		!parse_last_address(
			first, *rest ? rest + 1 + strspn(rest + 1, " ") : first, &ret->last) ||
		ip_is_v6(ret->first) != ip_is_v6(ret->last))
		return err_set(err, ERR_INVALID,
			"must be a first and a last address, like 192.168.1.200-192.168.1.239 or 192.168.1.200-239, a CIDR, or one address");
	if (ip_compare(ret->first, ret->last) > 0)
		return err_set(err, ERR_INVALID, "its last address is before its first");
	return 0;
}

/* --- one network -------------------------------------------------------------------------- */

/* Sets the ends of a range. A CIDR may include the subnet's own and its broadcast address, which no
 * pod gets. */
[[nodiscard]] static int set_ends(json_t *range, const char *text, struct err *err)
{
	struct ip_span span = {}, subnet = {};
	const bool is_cidr =
		strchr(text, '/') && ip_span_of_subnet(text_at(range, "subnet"), &subnet);
	char address[IP_TEXT_SIZE];

	if (parse_range(text, &span, err) < 0)
		return -1;
	if (!is_cidr || ip_compare(span.first, subnet.first) != 0)
		(void)json_object_set_new(
			range, "rangeStart", json_string(ip_format(span.first, address)));
	if (!is_cidr || ip_compare(span.last, subnet.last) != 0)
		(void)json_object_set_new(
			range, "rangeEnd", json_string(ip_format(span.last, address)));
	return 0;
}

/* A router usually has the first or the last address of its subnet. A tiny subnet cannot spare them. */
static void leave_out_edges(json_t *range)
{
	struct ip_span subnet;
	char address[IP_TEXT_SIZE];

	if (!ip_span_of_subnet(text_at(range, "subnet"), &subnet) ||
		ip_set_count(&(struct ip_set){&subnet, 1}) < LEAST_WITH_EDGES)
		return;
	(void)json_object_set_new(range, "rangeStart",
		json_string(ip_format(ip_after(subnet.first, 2), address)));
	if (!ip_is_v6(subnet.first))
		(void)json_object_set_new(range, "rangeEnd",
			json_string(ip_format(ip_before(ip_before(subnet.last)), address)));
}

[[nodiscard]] static int set_fixed_address(json_t *range, const char *text, struct err *err)
{
	cleanup_free char *address = xmemdup0(text, strcspn(text, "/")), *own_subnet = NULL;
	const char *given = text_at(range, "subnet");
	struct ip_span subnet = {}, other;
	char first[IP_TEXT_SIZE];
	struct ip ip, gateway;

	if (!parse_address(address, &ip) ||
		(strchr(text, '/') ? !ip_span_of_subnet(text, &subnet) : !*given))
		return err_set(err, ERR_INVALID,
			"must be one address with the length of its subnet, like 192.168.1.53/24");
	if (ip_parse(text_at(range, "gateway"), &gateway) && ip_compare(ip, gateway) == 0)
		return err_set(err, ERR_INVALID,
			"is also the gateway: remove gateway if this pod is the router");
	if (strchr(text, '/')) {
		own_subnet =
			xasprintf("%s%s", ip_format(subnet.first, first), strchr(text, '/'));
		if (ip_span_of_subnet(given, &other) &&
			memcmp(&subnet, &other, sizeof(other)) != 0)
			return err_set(err, ERR_INVALID, "is in %s, but subnet is %s",
				own_subnet, given);
		(void)json_object_set_new(range, "subnet", json_string(own_subnet));
	}
	return set_ends(range, address, err);
}

/* Names the network's own field in an error about the long form. */
[[nodiscard]] static int check_range(const json_t *range, const char *field, struct err *err)
{
	struct address_range decoded = {};
	struct err why;

	if (rec_decode(&rec_address_range, range, REC_LENIENT, "", NULL, &decoded, &why) == 0) {
		rec_fini(&rec_address_range, &decoded);
		return 0;
	}
	if (err_is_at(&why, "rangeStart") || err_is_at(&why, "rangeEnd"))
		return err_field(err, "%s: %s", field, err_after_path(&why));
	return err_set(err, ERR_INVALID, "%s", why.message);
}

bool network_has_own_range(const json_t *network)
{
	return *text_at(network, "subnet") || *text_at(network, "address");
}

/* Appends the range that subnet, range, address and gateway stand for, if the network has any. */
[[nodiscard]] static int add_own_range(json_t *ranges, const json_t *network, struct err *err)
{
	const char *address = text_at(network, "address"), *ends = text_at(network, "range");
	json_auto_t *range = json_object();

	json_copy_member(range, network, "subnet");
	json_copy_member(range, network, "gateway");
	if (*address && *ends)
		return err_set(err, ERR_INVALID,
			"address: cannot be used with range: give the fixed address a network of its own");
	if (*address && set_fixed_address(range, address, err) < 0)
		return err_wrap(err, "address");
	if (!*text_at(range, "subnet"))
		return *ends ? err_set(err, ERR_INVALID,
				       "range: needs subnet, like 192.168.1.0/24")
			     : 0;
	if (*ends && set_ends(range, ends, err) < 0)
		return err_wrap(err, "range");
	if (!*ends && !*address)
		leave_out_edges(range);
	(void)json_array_append(ranges, range);
	return check_range(range, *address ? "address" : "range", err);
}

/* Splits the ranges around these addresses. Returns false, and changes nothing, if a family would
 * have no address left. */
static bool leave_out(json_t *ranges, const struct ip_set *addresses)
{
	bool had[2] = {false, false}, has[2] = {false, false};
	json_auto_t *rest = json_array();

	JSON_FOR_EACH (range, ranges) {
		cleanup_ip_set struct ip_set own = address_range_decode_set(range);
		const bool is_v6 = is_ipv6(text_at(range, "subnet"));

		had[is_v6] |= own.n > 0;
		if (ip_set_count_common(&own, addresses) == 0) {
			(void)json_array_append_new(rest, json_shared(range));
		} else {
			ip_set_remove(&own, addresses);
			address_range_add_pieces(rest, range, &own);
		}
		has[is_v6] |= own.n > 0;
	}
	if (had[0] != has[0] || had[1] != has[1])
		return false;
	(void)json_array_clear(ranges);
	(void)json_array_extend(ranges, rest);
	return true;
}

[[nodiscard]] static int apply_exclude(json_t *ranges, const json_t *exclude, struct err *err)
{
	cleanup_ip_set struct ip_set excluded = {}, subnets = {};
	struct ip_span span = {};

	JSON_FOR_EACH (range, ranges)
		if (ip_span_of_subnet(text_at(range, "subnet"), &span))
			ip_set_add(&subnets, &(struct ip_set){&span, 1});
	JSON_FOR_EACH_AT (i, entry, exclude) {
		const char *text = json_is_string(entry) ? json_string_value(entry) : "";

		if (parse_range(text, &span, err) < 0)
			return err_wrap(err, "exclude[%zu]", i);
		if (ip_set_count_common(&subnets, &(struct ip_set){&span, 1}) == 0)
			return err_set(err, ERR_INVALID,
				"exclude[%zu]: %s is in no subnet of this network", i, text);
		ip_set_append(&excluded, span);
	}
	ip_set_sort(&excluded);
	if (!leave_out(ranges, &excluded))
		return err_set(err, ERR_INVALID, "exclude: leaves no address for pods");
	if (excluded.n > 0 && json_array_size(ranges) > MAX_RANGES)
		return err_set(err, ERR_INVALID,
			"exclude: splits the ranges into more than %d pieces: exclude whole blocks",
			MAX_RANGES);
	return 0;
}

json_t *network_ranges(const json_t *network, struct err *err)
{
	json_auto_t *ranges = json_array();

	(void)json_array_extend(ranges, json_object_get(network, "ranges"));
	if (add_own_range(ranges, network, err) < 0 ||
		apply_exclude(ranges, json_object_get(network, "exclude"), err) < 0)
		return NULL;
	return json_incref(ranges);
}

static json_t *dhcp_of(const json_t *network)
{
	const char *host_name = text_at(network, "dhcpHostName");
	const char *client_id = text_at(network, "dhcpClientID");
	json_t *dhcp = *host_name ? json_pack("{ss}", "hostName", host_name)
				  : json_pack("{sb}", "sendHostName", true);

	if (*client_id)
		(void)json_object_set_new(dhcp, "clientID", json_string(client_id));
	return dhcp;
}

json_t *network_address_pool(const json_t *network)
{
	struct err ignored;
	json_auto_t *pool = json_object(), *ranges = network_ranges(network, &ignored);

	if (!ranges)
		return NULL;
	json_copy_member(pool, network, "name");
	json_copy_member(pool, network, "ranges");
	network_copy_fields(pool, network, &rec_shared_addresses);
	if (json_array_size(ranges) > 0)
		(void)json_object_set(pool, "ranges", ranges);
	if (json_is_true(json_object_get(network, "dhcp")))
		(void)json_object_set_new(pool, "dhcp", dhcp_of(network));
	if (json_object_get(pool, "ranges") || json_object_get(pool, "dhcp") ||
		json_object_get(pool, "ipam"))
		return json_incref(pool);
	return NULL;
}

/* What is wrong stays in the network, so that a node refuses it in the words of its author. */
json_t *network_divided_pool(const json_t *network)
{
	json_auto_t *pool = network_address_pool(network);
	cleanup_ip_set struct ip_set ranges = {};

	if (json_object_get(pool, "dhcp") || json_object_get(pool, "ipam") ||
		json_object_get(network, "addressPool") || !*text_at(network, "name") ||
		!address_ranges_of_pool(pool, &ranges))
		return NULL;
	return json_incref(pool);
}

/* --- fixed addresses ---------------------------------------------------------------------- */

void network_pool_add_fixed(const json_t *pool, struct ip_set *to)
{
	cleanup_ip_set struct ip_set all = {};

	(void)address_ranges_of_pool(pool, &all);
	for (int is_v6 = 0; is_v6 < 2; is_v6++) {
		cleanup_ip_set struct ip_set own = ip_set_of_family(&all, is_v6);

		if (ip_set_count(&own) == 1)
			ip_set_add(to, &own);
	}
}

void network_pool_leave_out_fixed(json_t *pool, const struct ip_set *fixed)
{
	cleanup_ip_set struct ip_set own = {}, ranges = {}, inside = {}, of_others = {};
	json_auto_t *as_divided = json_copy(pool);

	network_pool_add_fixed(pool, &own);
	(void)json_object_del(as_divided, "nodeLocal");
	(void)address_ranges_of_pool(as_divided, &ranges);
	inside = ip_set_common(fixed, &ranges);
	ip_set_remove(&inside, &own);
	of_others = ip_set_in_space(&inside, 0);
	(void)leave_out(json_object_get(pool, "ranges"), &of_others);
}

/* --- a spec ------------------------------------------------------------------------------- */

json_t *spec_with_address_pools(const json_t *spec)
{
	json_auto_t *networks = json_array(), *pools = json_array(), *names = json_object();
	json_t *result = json_copy((json_t *)(uintptr_t)spec);
	const size_t n_given = json_array_size(json_object_get(spec, "addressPools"));

	(void)json_array_extend(pools, json_object_get(spec, "addressPools"));
	JSON_FOR_EACH (pool, pools)
		(void)json_object_set_new(names, text_at(pool, "name"), json_true());
	JSON_FOR_EACH (network, json_object_get(spec, "networks")) {
		json_auto_t *pool = network_divided_pool(network);
		json_t *rest = json_copy((json_t *)(uintptr_t)network);

		(void)json_array_append_new(networks, rest);
		if (!pool || json_object_get(names, text_at(pool, "name")))
			continue;
		if (network_has_own_range(network))
			(void)json_object_del(rest, "gateway");
		for (size_t i = 0; i < ARRAY_SIZE(of_range); i++)
			(void)json_object_del(rest, of_range[i]);
		for (size_t i = 0; i < rec_shared_addresses.n_fields; i++)
			(void)json_object_del(
				rest, rec_field_at(&rec_shared_addresses, i)->name);
		(void)json_object_set(rest, "addressPool", json_object_get(pool, "name"));
		(void)json_object_set_new(names, text_at(pool, "name"), json_true());
		(void)json_array_append(pools, pool);
	}
	if (json_array_size(pools) > n_given) {
		(void)json_object_set(result, "networks", networks);
		(void)json_object_set(result, "addressPools", pools);
	}
	return result;
}

struct ip_set address_ranges_of_spec(const json_t *spec)
{
	json_auto_t *with_pools = spec_with_address_pools(spec);
	cleanup_ip_set struct ip_set reserved = address_ranges_reserved(with_pools);
	struct ip_set all = {};

	JSON_FOR_EACH (pool, json_object_get(with_pools, "addressPools"))
		(void)address_ranges_of_pool(pool, &all);
	ip_set_remove(&all, &reserved);
	return all;
}
