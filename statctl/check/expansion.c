/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/check/expansion.h"

#include "common/kube/objects/network_addresses.h"
#include "common/kube/objects/network_object.h"
#include "common/record/address_range.h"
#include "common/record/json_member.h"
#include "statd/config/config.h"

/* From which sharing pays. k8s/templates/NOTES.txt has the same figures. */
#define MANY_NETWORKS 4
#define MANY_DEVICES  16

void add_classes_of_networks(json_t *classes, const json_t *node_config, const char *driver)
{
	const json_t *networks = json_at(node_config, "spec", "networks");

	JSON_FOR_EACH (network, networks) {
		json_t *class =
			network_device_class(networks, text_at(network, "name"), driver);

		(void)json_object_set_new(
			classes, text_at(json_object_get(class, "metadata"), "name"), class);
	}
}

void advise_sharing(const struct doc *doc, const json_t *node_config, struct strlist *to)
{
	const json_t *spec = json_object_get(node_config, "spec");
	json_auto_t *names = json_object(); /* entries for different nodes may have one name */

	JSON_FOR_EACH (entry, json_object_get(spec, "networks")) {
		struct network n = {};
		struct err err;
		json_auto_t *for_any_node = json_copy((json_t *)(uintptr_t)entry);

		(void)json_object_del(for_any_node, "nodeSelector");
		if (rec_decode(&rec_network, for_any_node, REC_LENIENT, "", NULL, &n, &err) ==
				0 &&
			network_can_be_shared(&n) && !n.shared.set && !n.address &&
			(!n.count.set || n.count.v >= MANY_DEVICES))
			(void)json_object_set_new(names, n.name, json_true());
		rec_fini(&rec_network, &n);
	}
	if (json_object_size(names) >= MANY_NETWORKS &&
		!json_is_boolean(json_object_get(spec, "sharedNetworks")))
		strlist_printf(to,
			"%s: each of %zu networks costs the control plane up to 2 MiB on each node; from Kubernetes 1.36, \"sharedNetworks: true\" saves most of that",
			doc_name(doc), json_object_size(names));
}

static bool has_same_link(const json_t *a, const json_t *b)
{
	return str_equal(text_at(a, "parent"), text_at(b, "parent")) &&
	       json_integer_value(json_object_get(a, "vlan")) ==
		       json_integer_value(json_object_get(b, "vlan"));
}

/* Networks with a nodeSelector are left out: one LAN often has another parent on other nodes. */
void advise_spaces(const struct doc *doc, const json_t *node_config, struct strlist *to)
{
	json_auto_t *by_span = json_object();

	JSON_FOR_EACH (network, json_at(node_config, "spec", "networks")) {
		json_auto_t *pool = network_address_pool(network);
		cleanup_ip_set struct ip_set addresses = {};
		char span[IP_SPAN_TEXT_SIZE];
		const json_t *earlier;

		if (json_object_get(network, "nodeSelector") ||
			!address_ranges_of_pool(pool, &addresses) || addresses.n == 0)
			continue;
		earlier = json_object_get(by_span, ip_span_format(&addresses.v[0], span));
		if (!earlier) {
			(void)json_object_set_new(
				by_span, span, json_copy((json_t *)(uintptr_t)network));
		} else if (!has_same_link(earlier, network)) {
			strlist_printf(to,
				"%s:%u: the networks %.253s and %.253s are on different links and share their addresses, so each address goes to only one pod: if the links are not connected, give one of them an addressSpace",
				doc_name(doc), doc_line(doc, network), text_at(earlier, "name"),
				text_at(network, "name"));
			str_sanitize(to->v[to->n - 1]);
		}
	}
}

/* A StatefulSet's range is reserved on all nodes, whatever its network's nodeSelector is. */
static struct ip_set reserved_in(const json_t *spec)
{
	json_t *pools = json_array();
	json_auto_t *with_all_pools = json_pack("{so}", "addressPools", pools);

	(void)json_array_extend(pools, json_object_get(spec, "addressPools"));
	JSON_FOR_EACH (network, json_object_get(spec, "networks"))
		(void)json_array_append_new(pools, network_address_pool(network));
	return address_ranges_reserved(with_all_pools);
}

void warn_of_reserved_addresses(
	const struct doc *doc, const json_t *node_config, struct strlist *to)
{
	const json_t *spec = json_object_get(node_config, "spec");
	cleanup_ip_set struct ip_set reserved = reserved_in(spec);

	JSON_FOR_EACH_AT (i, network, json_object_get(spec, "networks")) {
		json_auto_t *pool = network_address_pool(network);
		cleanup_ip_set struct ip_set fixed = {}, both = {};
		char address[IP_TEXT_SIZE];

		(void)json_object_del(
			pool, "nodeLocal"); /* the next call would skip such a pool */
		network_pool_add_fixed(pool, &fixed);
		both = ip_set_common(&fixed, &reserved);
		if (both.n > 0)
			strlist_printf(to,
				"%s:%u: spec.networks[%zu]: the fixed address %s is in the range of a StatefulSet, so no other pod gets it: choose an address outside that range",
				doc_name(doc), doc_line(doc, network), i,
				ip_format(both.v[0].first, address));
	}
}

json_t *expand_object(const json_t *object, const json_t *node_config)
{
	json_auto_t *long_form = config_long_form(node_config);
	json_t *result = json_deep_copy(object);

	(void)json_object_set_new(
		object == node_config ? result : json_object_get(result, "spec"), "spec",
		json_deep_copy(json_object_get(long_form, "spec")));
	return result;
}
