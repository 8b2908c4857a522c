/* SPDX-License-Identifier: Apache-2.0 */
#include "common/manager/node_survey.h"

#include <strings.h>

#include "common/manager/node/segment.h"
#include "common/netdev/links/nl_neighbor.h"

/* Names the link of the node that has the address, if possible one in the device's network. The
 * device's own link loses its addresses when it leaves the host. */
[[nodiscard]] static int find_holder(const struct manager_device *d, const char *uplink,
	const char *address, struct device_survey_result *to, struct err *err)
{
	const struct node_net *net = &d->host->net;
	const uint16_t vlan = (uint16_t)d->alloc->config->vlan.v;
	bool is_shared = false;
	struct ip ip = {};

	(void)ip_parse(address, &ip);
	for (size_t i = 0; i < net->own.n && !is_shared; i++) {
		cleanup_link_info struct link_info link = {};

		if (ip_compare(net->own.v[i].ip, ip) != 0)
			continue;
		if (nl_link_get_by_index(&d->host->nl, net->own.v[i].ifindex, &link, err) < 0) {
			if (err->kind != ERR_NOT_FOUND)
				return -1;
			continue;
		}
		if (d->ops->type->kinds != KIND_CHILD &&
			str_equal(link.name, d->alloc->device->kernel_if_name))
			continue;
		if (uplink && segment_is_shared(&d->host->nl, link.ifindex, uplink, vlan,
				      &is_shared, err) < 0)
			return -1;
		str_sanitize(link.name);
		strmap_set(&to->holders, address, link.name);
	}
	if (is_shared)
		strlist_add(&to->shared, address);
	return 0;
}

static bool is_other_with_mac(const void *device, const struct link_info *link)
{
	const struct manager_device *d = device;

	return strcasecmp(link->mac, config_mac(d->alloc->config)) == 0 &&
	       (d->ops->type->kinds == KIND_CHILD ||
		       !str_equal(link->name, d->alloc->device->kernel_if_name));
}

/* An entry for one of the device's own addresses may be of the pod that it replaces; a probe decides on that. Any other entry
 * may be old, too. So the kernel is made to verify it, and has forgotten a host that is gone before the kubelet tries again. */
[[nodiscard]] static int find_mac_holder(
	const struct manager_device *d, char **ret, struct err *err)
{
	const struct interface_options *options = config_interface(d->alloc->config);
	cleanup_link_info struct link_info link = {};
	struct ip_prefix host;
	int ifindex;

	if (nl_link_find(&d->host->nl, is_other_with_mac, d, &link, err) == 0) {
		*ret = xasprintf("the node has it on %s", link.name);
		return 0;
	}
	ifindex = err->kind == ERR_NOT_FOUND ? nl_neighbor_find(&d->host->nl,
						       config_mac(d->alloc->config), &host, err)
					     : -1;
	LIST_FOR_EACH (const struct address_option, own, &options->addresses)
		if (ifindex > 0 && ip_address_equal(&own->address->prefix, &host))
			return 0;
	if (ifindex <= 0)
		return ifindex;
	*ret = xasprintf("the node knows it as that of the host %s", ip_address_text(&host).s);
	return nl_neighbor_use(&d->host->nl, ifindex, &host, err);
}

int node_survey(void *ctx, const struct manager_device *d, const struct device_survey *request,
	struct device_survey_result *ret, struct err *err)
{
	const struct interface_options *options = config_interface(d->alloc->config);
	const struct node_net *net = &d->host->net;
	char uplink[IFNAMSIZ];

	if (MAX(net->addresses.n, net->next_hops.n) > REC_MAX_ITEMS)
		return err_set(err, ERR_INVALID,
			"the node has more than %d separate addresses or next hops",
			REC_MAX_ITEMS);
	ret->hash = (struct rec_int){net->hash, true};
	if (!request->hash.set || request->hash.v != net->hash) {
		ip_set_format(&net->addresses, &ret->addresses);
		ip_set_format(&net->next_hops, &ret->next_hops);
	}
	for (size_t i = 0; i < options->addresses.n; i++) {
		const char *address = options->addresses.v[i].address->text;
		const struct ip ip = ip_of(&options->addresses.v[i].address->prefix);

		if (ip_set_has(&net->subnets, ip))
			strlist_add(&ret->near, address);
		if (ip_set_has(&net->addresses, ip) &&
			find_holder(d,
				d->ops->uplink && d->ops->uplink(ctx, d, uplink) ? uplink
										 : NULL,
				address, ret, err) < 0)
			return -1;
	}
	return request->with_mac.v && config_mac(d->alloc->config)
		       ? find_mac_holder(d, &ret->mac_holder, err)
		       : 0;
}
