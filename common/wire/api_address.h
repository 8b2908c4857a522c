/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* The records of the methods address.*, between statd and ipam-cni or ipam-dhcp. */

#include "common/parameters/link_options.h"
#include "common/record/rec.h"
#include "common/wire/lack.h"

/* An address from a process that gives them out, for one device of a claim. The process keeps it for the
 * same id, also over restarts, until address.keep does not name that. */
struct address_take {
	char *id;            /* "<claim's UID>.<device, or ID of its share>" */
	char *pool;          /* of the node's configuration */
	struct packed *ipam; /* its settings, as the plugin understands them */
	char *pod_namespace, *pod_name,
		*pod_uid; /* for the plugin's own records; the name may be NULL */
	char *if_name;    /* of the device in the pod; NULL: "net1" */
};
struct address_result {
	struct strlist addresses; /* "10.0.0.2/24" */
	struct REC_LIST(struct route_option) routes;
	struct strlist gateways; /* the routers of their subnets */
	/* of DHCP */
	struct rec_int mtu;
	struct strlist dns_servers;
	char *client_mac;       /* if the request has an IAID */
	struct rec_int seconds; /* that are left of the lease */
	struct lease_terms *terms;
	struct rec_bool
		is_unanswered; /* no server has answered, so this is the earlier lease; only addresses is set */
};
/* Whether ipam-cni can call these plugins. */
struct address_plugins {
	struct strlist types;
};
struct address_plugins_result {
	struct lacks lacks; /* one for each plugin that cannot be called */
};
extern const struct rec_desc rec_address_take, rec_address_result, rec_address_seek;
struct address_keep {
	struct strlist ids;        /* of all that is in use; everything else is given back */
	struct strlist claim_uids; /* claims whose devices are unknown, and may have any */
};

/* An address from a DHCP server. Each call has a packet socket of the device's link: netns.socket. */
struct address_device {
	char *id; /* as in address.take */
	/* With it the client identifier has the form of RFC 4361, with the link's MAC address. Without, it is id. */
	struct rec_int iaid;
	struct rec_bool broadcast; /* the link receives nothing else before it has an address */
	struct strlist taken; /* addresses that other devices have, and that are declined */
	struct strlist
		of_node; /* the node's addresses and next hops, in spans; none of them is requested */
	char *client_mac; /* stands for the link's address in all messages; NULL: none does */
	char *host_name;  /* NULL: none is sent */
	struct rec_bool
		has_plain_id; /* the client identifier is the MAC address alone: RFC 2132, 9.14 */
	char *address; /* of an earlier lease, which is asked for; NULL: there was none */
	struct rec_int seconds;    /* that are left of it; unset: unknown */
	struct lease_terms *terms; /* of it; NULL: unknown */
	struct rec_int vlan; /* whose tags the node adds; only for the advice in an error */
};
/* A link that has lost its lease gets any address, which statd checks before the link has it. */
struct address_seek {
	struct strlist of_node; /* as in address.lease */
	char *declined;         /* an address that statd has found in use; NULL: none */
};
struct address_leased {
	char *id, *address;
	struct rec_int
		iaid; /* both as of address.lease; without client_mac the client identifier is id */
	char *client_mac;
	char *host_name;
	struct rec_bool has_plain_id;
	struct rec_int seconds;    /* that are left of the lease; unset: unknown */
	struct lease_terms *terms; /* NULL: unknown */
	struct rec_bool
		is_withheld; /* the link waits for the address, so a server is asked at once */
	struct address_seek *seek; /* NULL: only this address is of use */
	char *mac; /* from which all frames are sent; NULL: the link's present address */
};
struct address_renewed {
	struct address_result *
		lease; /* the server's last answer; NULL: this process has had none for the lease */
	char *overdue; /* why no server renews the lease, which still runs; or NULL */
};
struct address_lost {
	char *id, *reason; /* NULL: there is a lease */
	struct rec_bool
		is_over; /* with a reason: the lease has ended or is refused, and is not only unconfirmed */
	struct rec_bool
		is_overdue; /* with a reason: the lease still runs, but is not renewed */
	struct rec_int
		seconds; /* without a reason: of the lease, if a server has just granted it */
	struct address_result *lease; /* that server's answer, or NULL */
	struct rec_bool is_sought;    /* it is a new lease, which statd has yet to accept */
	struct rec_bool has_new_mac;  /* the client waits for address.renew */
};
