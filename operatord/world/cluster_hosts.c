/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/world/cluster_hosts.h"

#include "common/base/log.h"
#include "common/record/json_member.h"

static const char too_many[] =
	"nodesViaEth0: the addresses of nodes and Services need more than 256 routes, so pods reach some nodes through the network's interface: list the nodes' address blocks in clusterSubnets instead";
static_assert(MAX_SERVICE_SPANS == 256, "the message names the limit");

JSON_MASK(slice_metadata_mask, {"name", NULL}, {"resourceVersion", NULL});
JSON_MASK(slice_mask, {"metadata", &slice_metadata_mask}, {"endpoints", NULL});
const struct json_mask *const cluster_hosts_mask = &slice_mask;

void cluster_hosts_read_slice(struct cluster_hosts *h, const json_t *slice)
{
	struct ip ip;

	ip_set_fini(&h->endpoints);
	JSON_FOR_EACH (endpoint, json_object_get(slice, "endpoints"))
		JSON_FOR_EACH (address, json_object_get(endpoint, "addresses"))
			if (ip_parse(json_string_value(address), &ip))
				ip_set_append(&h->endpoints, (struct ip_span){ip, ip});
	ip_set_sort(&h->endpoints);
	h->has_slice = slice != NULL;
}

/* An endpoint that is a node causes no write when its API server stops or starts, because the
 * annotation stays the same. */
uint64_t cluster_hosts_update(
	struct cluster_hosts *h, const struct ip_set *of_nodes, size_t n_nodes, uint64_t now)
{
	cleanup_ip_set struct ip_set others = ip_set_without(of_nodes, &h->endpoints);

	if (ip_set_equal(&h->of_api_server, &h->endpoints) &&
		ip_set_equal(&h->of_nodes, &others))
		return UINT64_MAX;
	if (now < h->not_before_ms)
		return h->not_before_ms;
	ip_set_fini(&h->of_api_server);
	ip_set_fini(&h->of_nodes);
	ip_set_add(&h->of_api_server, &h->endpoints);
	ip_set_add(&h->of_nodes, &others);
	h->not_before_ms = now + n_nodes * HOSTS_PACE_MS;
	return UINT64_MAX;
}

/* Appends up to room subnets of the addresses, because a pod needs a route for each subnet. Returns
 * whether these are all. */
static bool append_subnets(struct ip_set *to, const struct ip_set *addresses, size_t room)
{
	LIST_FOR_EACH (const struct ip_span, span, addresses)
		for (struct ip_span rest = *span;;) {
			const struct ip_prefix subnet = ip_span_first_subnet(rest);
			const struct ip_span part = ip_span_of(&subnet);

			if (room-- == 0)
				return false;
			ip_set_append(to, part);
			if (ip_compare(part.last, rest.last) == 0)
				break;
			rest.first = ip_after(part.last, 1);
		}
	return true;
}

/* If not all addresses fit, those of the API server come before those of other nodes. */
static bool add_hosts(const struct cluster_hosts *h, size_t room, struct ip_set *to)
{
	cleanup_ip_set struct ip_set all = {};

	ip_set_add(&all, &h->of_api_server);
	ip_set_add(&all, &h->of_nodes);
	if (append_subnets(to, &all, room))
		return true;
	ip_set_fini(to);
	if (append_subnets(to, &h->of_api_server, room))
		(void)append_subnets(to, &h->of_nodes, room - to->n);
	return false;
}

/* Returns its hash. */
static uint64_t set_annotation(char **annotation, struct ip_set *addresses)
{
	cleanup_strlist struct strlist spans = {};

	ip_set_sort(addresses);
	ip_set_format(addresses, &spans);
	free(*annotation);
	*annotation = spans.n > 0 ? strlist_join(&spans, ",") : NULL;
	return services_hash(*annotation);
}

void cluster_hosts_annotate(struct cluster_hosts *h, const struct ip_set *of_services)
{
	cleanup_ip_set struct ip_set passed = {};
	const bool fits = add_hosts(h, MAX_SERVICE_SPANS - of_services->n, &passed);
	const char *problem = fits ? NULL : too_many;

	if (problem && problem != h->problem)
		LOG(WARN, NO_FIELDS, "%s", problem);
	h->problem = problem;
	h->alone_hash = set_annotation(&h->alone, &passed);
	ip_set_append_all(&passed, of_services);
	h->with_services_hash = set_annotation(&h->with_services, &passed);
}

void cluster_hosts_fini(struct cluster_hosts *h)
{
	ip_set_fini(&h->endpoints);
	ip_set_fini(&h->of_api_server);
	ip_set_fini(&h->of_nodes);
	free(h->alone);
	free(h->with_services);
}
