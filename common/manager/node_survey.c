/* SPDX-License-Identifier: Apache-2.0 */
#include "common/manager/node_survey.h"

#include "common/manager/node/segment.h"

/* Names the link of the node that has the address, if possible one in the device's network. The
 * device's own link loses its addresses when it leaves the host. */
static int find_holder(const struct manager_device *d, const char *uplink, const char *address,
	struct device_survey_result *to, struct err *err)
{
	const struct node_net *net = &d->host->net;
	const uint16_t vlan = (uint16_t)d->alloc->config->vlan.v;
	bool is_shared = false;
	struct ip ip = {0};

	(void)ip_parse(address, &ip);
	for (size_t i = 0; i < net->own.n && !is_shared; i++) {
		cleanup_link_info struct link_info link = {0};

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
	return 0;
}
