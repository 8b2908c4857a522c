/* SPDX-License-Identifier: Apache-2.0 */
/* The records of the address.* methods. */
#include "common/wire/api_internal.h"
#include "common/record/ip_set.h"
#include "common/wire/api_address.h"

int check_ip_span(const char *text, struct err *err)
{
	struct ip_span span;

	if (ip_span_parse(text, &span))
		return 0;
	return err_set(err, ERR_INVALID, "must be an address, or a span like 10.0.0.2-10.0.0.9");
}

RECORD(rec_address_take, struct address_take, "address request", NULL,
	"who needs an address, and from where",
	REC_STR(struct address_take, id, "id", REC_REQUIRED, 0, check_sandbox_id,
		"of the device: <claim's UID>.<device or share>"),
	REC_STR(struct address_take, pool, "pool", REC_REQUIRED, MAX_POOL, check_sandbox_id,
		"address pool of the node's configuration"),
	REC_PACKED(struct address_take, ipam, "ipam", REC_REQUIRED, "settings of the pool's plugin"),
	REC_STR(struct address_take, pod_namespace, "podNamespace", REC_OPTIONAL, MAX_LABEL, check_dns_label,
		"of the claim"),
	REC_STR(struct address_take, pod_name, "podName", REC_OPTIONAL, MAX_SUBDOMAIN, check_dns_subdomain,
		"pod that the claim is reserved for"),
	REC_STR(struct address_take, pod_uid, "podUID", REC_OPTIONAL, MAX_UID, check_uid, "its UID"),
	REC_STR(struct address_take, if_name, "ifName", REC_OPTIONAL, 0, check_kernel_if_name,
		"of the device in the pod; unset: net1"));

RECORD(rec_address_result, struct address_result, "addresses", NULL, "what the device got",
	REC_STRLIST(struct address_result, addresses, "addresses", REC_REQUIRED, MAX_LINK_ADDRESSES,
		check_ip_prefix, "with the length of their subnets"),
	REC_RECS(struct address_result, routes, "routes", REC_OPTIONAL, MAX_LINK_ROUTES, struct route_option,
		&rec_route_option, "that belong to them"),
	REC_STRLIST(struct address_result, gateways, "gateways", REC_OPTIONAL, MAX_LINK_ADDRESSES, check_ip_address,
		"routers of their subnets"),
	REC_INT(struct address_result, mtu, "mtu", REC_OPTIONAL, 68, 65535, "of a DHCP server's network"),
	REC_STRLIST(struct address_result, dns_servers, "dnsServers", REC_OPTIONAL, MAX_DNS_SERVERS, check_ip_address,
		"that a DHCP server names"),
	REC_STR(struct address_result, client_mac, "clientMAC", REC_OPTIONAL, 0, check_mac,
		"in the client identifier, if the request has an IAID"),
	REC_INT(struct address_result, seconds, "seconds", REC_OPTIONAL, 0, UINT32_MAX, "that are left of a DHCP lease"),
	REC_SUB(struct address_result, terms, "terms", REC_OPTIONAL, struct lease_terms, &rec_lease_terms, "of that lease"),
	REC_BOOL(struct address_result, is_unanswered, "unanswered", REC_OPTIONAL,
		"no DHCP server has answered, and the earlier lease still runs"));

RECORD(rec_address_plugins, struct address_plugins, "plugins", NULL,
	"the plugins of a node's address pools",
	REC_STRLIST(struct address_plugins, types, "types", REC_OPTIONAL, 0, check_sandbox_id, "names of plugins"));

RECORD(rec_address_plugins_result, struct address_plugins_result, "missing plugins", NULL,
	"answer to address.plugins",
	REC_RECS(struct address_plugins_result, lacks, "lackFacts", REC_OPTIONAL, DEVICE_LIST_MAX_NOTES, struct lack, &rec_lack,
		"the same, each with a code and the plugin's name"));

RECORD(rec_address_keep, struct address_keep, "addresses in use", NULL,
	"the devices that have addresses",
	REC_STRLIST(struct address_keep, ids, "ids", REC_OPTIONAL, MAX_ALLOCATIONS, check_sandbox_id,
		"as in address.take"),
	REC_STRLIST(struct address_keep, claim_uids, "claimUIDs", REC_OPTIONAL, MAX_ALLOCATIONS, check_uid,
		"claims whose devices are unknown: all of theirs are in use"));

#define ID_FIELD(s) REC_STR(s, id, "id", REC_REQUIRED, 0, check_sandbox_id, "as in address.take")

RECORD(rec_address_device, struct address_device, "device", NULL, "a device with an address",
	ID_FIELD(struct address_device),
	REC_INT(struct address_device, iaid, "iaid", REC_OPTIONAL, 0, UINT32_MAX,
		"of a client identifier as in RFC 4361; unset: the identifier is id"),
	REC_BOOL(struct address_device, broadcast, "broadcast", REC_OPTIONAL, "servers must answer by broadcast"),
	REC_STRLIST(struct address_device, taken, "taken", REC_OPTIONAL, 0, check_ip_prefix,
		"addresses of other devices and hosts, which are declined"),
	REC_STRLIST(struct address_device, of_node, "ofNode", REC_OPTIONAL, 0, check_ip_span,
		"addresses and next hops of the node, which are not requested"),
	REC_STR(struct address_device, client_mac, "clientMAC", REC_OPTIONAL, 0, check_mac,
		"by which servers are to know a link that shares its own MAC address"),
	REC_STR(struct address_device, host_name, "hostName", REC_OPTIONAL, MAX_LABEL, check_dns_label,
		"that is sent to servers"),
	REC_BOOL(struct address_device, has_plain_id, "plainClientID", REC_OPTIONAL,
		"the client identifier is the MAC address alone"),
	REC_STR(struct address_device, address, "address", REC_OPTIONAL, 0, check_ip_prefix, "of an earlier lease"),
	REC_INT(struct address_device, seconds, "seconds", REC_OPTIONAL, 0, UINT32_MAX, "how long the earlier lease is still valid"),
	REC_SUB(struct address_device, terms, "terms", REC_OPTIONAL, struct lease_terms, &rec_lease_terms, "of the earlier lease"),
	REC_INT(struct address_device, vlan, "vlan", REC_OPTIONAL, 1, 4094, "the VLAN of the device, which an error names"));

RECORD(rec_address_seek, struct address_seek, "search", NULL, "how a link without a lease gets a new one",
	REC_STRLIST(struct address_seek, of_node, "ofNode", REC_OPTIONAL, 0, check_ip_span, "as in address.lease"),
	REC_STR(struct address_seek, declined, "declined", REC_OPTIONAL, 0, check_ip_prefix,
		"a granted address that is in use, and is to be declined"));

RECORD(rec_address_leased, struct address_leased, "address", NULL,
	"an address that a device has",
	ID_FIELD(struct address_leased),
	REC_STR(struct address_leased, address, "address", REC_REQUIRED, 0, check_ip_prefix, "from address.lease"),
	REC_INT(struct address_leased, iaid, "iaid", REC_OPTIONAL, 0, UINT32_MAX, "as in address.lease"),
	REC_STR(struct address_leased, client_mac, "clientMAC", REC_OPTIONAL, 0, check_mac,
		"from address.lease; unset: the client identifier is id"),
	REC_STR(struct address_leased, host_name, "hostName", REC_OPTIONAL, MAX_LABEL, check_dns_label,
		"as in address.lease"),
	REC_BOOL(struct address_leased, has_plain_id, "plainClientID", REC_OPTIONAL, "as in address.lease"),
	REC_INT(struct address_leased, seconds, "seconds", REC_OPTIONAL, 0, UINT32_MAX, "that are left of the lease"),
	REC_SUB(struct address_leased, terms, "terms", REC_OPTIONAL, struct lease_terms, &rec_lease_terms,
		"from the last answer; unset: servers are asked to confirm the address"),
	REC_BOOL(struct address_leased, is_withheld, "withheld", REC_OPTIONAL,
		"the link waits for the address"),
	REC_SUB(struct address_leased, seek, "seek", REC_OPTIONAL, struct address_seek, &rec_address_seek,
		"the lease has ended, and the next one may have another address"),
	REC_STR(struct address_leased, mac, "mac", REC_OPTIONAL, 0, check_mac,
		"from which the client sends, by a socket for whole frames; unset: the link's address"));

RECORD(rec_address_lost, struct address_lost, "lost lease", NULL, "a lease that has ended",
	ID_FIELD(struct address_lost),
	REC_STR(struct address_lost, reason, "reason", REC_OPTIONAL, MAX_ERROR, NULL,
		"why there is no lease; unset: there is one"),
	REC_BOOL(struct address_lost, is_over, "over", REC_OPTIONAL, "the lease has ended, or a server refuses it"),
	REC_BOOL(struct address_lost, is_overdue, "overdue", REC_OPTIONAL, "the lease still runs, but no server renews it"),
	REC_INT(struct address_lost, seconds, "seconds", REC_OPTIONAL, 0, UINT32_MAX, "of a lease that was just granted"),
	REC_SUB(struct address_lost, lease, "lease", REC_OPTIONAL, struct address_result, &rec_address_result,
		"the answer with which it was granted"),
	REC_BOOL(struct address_lost, is_sought, "sought", REC_OPTIONAL,
		"that answer is to a search, and the next address.renew returns it"),
	REC_BOOL(struct address_lost, has_new_mac, "newMAC", REC_OPTIONAL,
		"the link has another MAC address, so nothing is sent until the next address.renew"));

RECORD(rec_address_renewed, struct address_renewed, "kept lease", NULL, "answer to address.renew",
	REC_SUB(struct address_renewed, lease, "lease", REC_OPTIONAL, struct address_result, &rec_address_result,
		"the server's last answer; unset: this process has had none for the lease"),
	REC_STR(struct address_renewed, overdue, "overdue", REC_OPTIONAL, REC_MAX_TEXT, NULL,
		"why no server renews the lease, which still runs"));
