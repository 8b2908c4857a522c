/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * rtnetlink for the device managers: reads and changes links, with one request at a time, which
 * is answered before the function returns. Every function blocks while the kernel holds the RTNL
 * lock.
 *
 * Errors have the kernel's answer: err->sys is its errno, and the message includes its
 * extended-ack text. A missing link is ERR_NOT_FOUND.
 */

#include <linux/if_ether.h>
#include <linux/if_link.h>
#include <net/if.h>
#include <stdint.h>

#include "common/base/err.h"
#include "common/base/ip.h"
#include "common/base/list_type.h"
#include "common/base/util.h"

#define LINK_KIND_SIZE    32
#define LINK_KIND_VRF     "vrf"
#define LINK_KIND_NETKIT  "netkit"
#define LINK_MAC_SIZE     (32 * 3) /* MAX_ADDR_LEN bytes in hex (linux/netdevice.h) */
#define LINK_ALIAS_SIZE   256      /* IFALIASZ (linux/if.h) */
#define LINK_PARENT_SIZE  64
#define LINK_ALTNAME_SIZE 128 /* ALTIFNAMSIZ (linux/if.h) */
#define LINK_SWITCH_SIZE  65  /* MAX_PHYS_ITEM_ID_LEN bytes in hex (linux/netdevice.h) */

/* The numeric settings of a link, in the order in which they must be set: the kernel changes those
 * for IPv4 with the general ones (netif_set_gso_max_size(), net/core/dev.c). */
enum link_number {
	LINK_MTU,
	LINK_TX_QUEUE_LEN,
	LINK_GROUP,
	LINK_GSO_MAX_SIZE,
	LINK_GSO_MAX_SEGS,
	LINK_GRO_MAX_SIZE,
	LINK_GSO_IPV4_MAX_SIZE,
	LINK_GRO_IPV4_MAX_SIZE,
	LINK_MODE,       /* IF_LINK_MODE_* (linux/if.h) */
	LINK_PROTO_DOWN, /* 1: a protocol of user space keeps its carrier off */
	LINK_NUMBER_MAX
};
/* The name in `ip -d link`: "mtu", "gso_max_size". */
const char *link_number_name(enum link_number which);

/* The flags that a user can set, without IFF_UP: __dev_change_flags(), net/core/dev.c. */
#define LINK_FLAGS                                                                             \
	(IFF_DEBUG | IFF_NOTRAILERS | IFF_NOARP | IFF_DYNAMIC | IFF_MULTICAST | IFF_PORTSEL |  \
		IFF_AUTOMEDIA | IFF_PROMISC | IFF_ALLMULTI)

/* The alias of each link of a claim begins with this: common/manager/origin/link_mark.h. */
#define LINK_MARK_PREFIX "netclaim:"

#define LOOPBACK_INDEX 1 /* in every namespace: LOOPBACK_IFINDEX, include/net/flow.h */
#define LINK_CARRIER 0x10000 /* IFF_LOWER_UP (linux/if.h), which net/if.h does not have */

/* Where a link's XDP program runs; there may be one of each. */
enum link_xdp { LINK_XDP_GENERIC, LINK_XDP_DRIVER, LINK_XDP_OFFLOAD, LINK_XDP_MAX };

/* Why a port of a bridge forwards no frames. A port is disabled while it or its bridge is down. */
enum port_block { PORT_NOT_BLOCKED, PORT_DISABLED, PORT_BLOCKED_BY_STP };

struct link_info {
	int ifindex;
	char name[IFNAMSIZ];
	char kind[LINK_KIND_SIZE]; /* "dummy", "veth", ...; "" for a device of a bus */
	char mac[LINK_MAC_SIZE];   /* "02:00:00:00:00:01"; "" if it has none */
	char broadcast[LINK_MAC_SIZE];
	uint32_t numbers[LINK_NUMBER_MAX];
	unsigned known;    /* 1 << LINK_*: older kernels do not report all */
	uint32_t max_mtu;  /* 0: unknown */
	unsigned flags;    /* IFF_* */
	bool up;           /* administratively */
	bool filters_ipv4; /* it has the settings of nl_filter_ipv4() */
	uint32_t xdp[LINK_XDP_MAX]; /* IDs of its programs; 0: none */
	int addr_gen_mode; /* IN6_ADDR_GEN_MODE_* (linux/if_link.h); -1: no IPv6 */
	uint32_t master;    /* index of the bridge, bond or VRF that it is a port of; 0: none */
	uint32_t lower;     /* index of the link that it is on top of, as a VLAN is; 0: none in this namespace */
	uint32_t far_lower; /* the same if it is in another namespace, which has the number far_netns_id; 0: none */
	int far_netns_id;
	bool is_immovable;  /* it cannot change its namespace; reported from Linux 6.15 on */
	uint32_t vrf_table; /* of a VRF; 0: it is none */
	uint16_t vlan;      /* of a VLAN interface; 0: it is none */
	bool is_8021ad;     /* the tags of a VLAN interface or bridge are not those of 802.1Q */
	bool filters_vlans; /* of a bridge */
	enum port_block port_block;
	bool is_single_netkit; /* a netkit device without a peer */
	uint16_t ipvlan_mode, ipvlan_flags; /* of ipvlan and ipvtap: IPVLAN_MODE_*, IPVLAN_F_* */
	char alias[LINK_ALIAS_SIZE];
	char parent[LINK_PARENT_SIZE]; /* its device on a bus: "0000:01:10.0"; "" if none */
	uint32_t rx_queues, tx_queues; /* that its driver can have at most; 0: unknown */
	char switch_id[LINK_SWITCH_SIZE]; /* of the switch that it is a port of; "" if none */
	char port_name[IFNAMSIZ];         /* of its port on the adapter: "p0"; "" if none */
	struct strlist altnames;
};

/* Returns the number of bytes, 0 if mac is not hex pairs joined by colons. */
size_t nl_parse_mac(const char *mac, uint8_t out[static LINK_MAC_SIZE / 3]);

void link_info_fini(struct link_info *link);
#define cleanup_link_info __attribute__((cleanup(link_info_fini)))

struct link_list {
	struct link_info *v;
	size_t n;
};

void link_list_fini(struct link_list *list);
#define cleanup_link_list __attribute__((cleanup(link_list_fini)))

/* A rtnetlink socket. It acts in the namespace in which it was opened. */
struct nl {
	struct nl_sock *sock;
	uint32_t next_seq; /* number of the next request */
	bool is_pods;      /* another process opened it in a pod's namespace, or it looks into one */
	bool looks_into;   /* the namespace that has the number netns_id in its own */
	int netns_id;
	bool is_read_only; /* of rtnetlink: a request that would change something is not sent */
	/* of rtnetlink: counts the reads that have failed for a reason that can pass */
	unsigned n_failed_reads;
};

/* Opens a socket in our own namespace if fd is -1; otherwise uses a duplicate of fd, a socket that
 * another process may have opened in another namespace and that netns_check_socket() has checked.
 * nl_fini() accepts a zeroed struct. */
[[nodiscard]] int nl_init(struct nl *nl, int fd, struct err *err);
/* The same for generic netlink. */
[[nodiscard]] int nl_init_generic(struct nl *nl, int fd, struct err *err);
/* As nl_init(). Opening a socket makes the kernel load ib_core, so do it only for a claim that wants RDMA. */
[[nodiscard]] int nl_init_rdma(struct nl *nl, int fd, struct err *err);
void nl_fini(struct nl *nl);
#define cleanup_nl __attribute__((cleanup(nl_fini)))
/* Has a socket of our own namespace read links and addresses in a pod's, which has this number in ours, until
 * nl_look_back(). nl_link_del() acts there, too. Needs CAP_NET_ADMIN over it. */
void nl_look_into(struct nl *nl, int netns_id);
void nl_look_back(struct nl *nl);

/* Reads the link with this name or alternative name; in the latter case ret->name differs. Call
 * link_info_fini() for *ret, also after a failure. */
[[nodiscard]] int nl_link_get(struct nl *nl, const char *name, struct link_info *ret, struct err *err);
/* Reads the link with this interface index. *ret as above. */
[[nodiscard]] int nl_link_get_by_index(struct nl *nl, int ifindex, struct link_info *ret, struct err *err);
/* The same with its counters, as `ip -s link` shows them. */
[[nodiscard]] int nl_link_count(struct nl *nl, int ifindex, struct link_info *ret, struct rtnl_link_stats64 *ret_stats,
	struct err *err);
/* Finds the first link for which match() returns true; match() may be called twice for a link. *ret
 * as above. ERR_BUSY: it was not found, but links changed meanwhile, or the time limit for a pod's
 * links has expired. */
[[nodiscard]] int nl_link_find(struct nl *nl, bool (*match)(const void *ctx, const struct link_info *link),
	const void *ctx, struct link_info *ret, struct err *err);

/* Finds all such links. *ret is zeroed. */
[[nodiscard]] int nl_link_find_all(struct nl *nl,
	bool (*match)(const void *ctx, const struct link_info *link), const void *ctx,
	struct link_list *ret, struct err *err);
/* Whether any link of the namespace has this MAC address. */
bool nl_has_link_with_mac(struct nl *nl, const char *mac);
/* A match() for these: whether the link is a port of master, a struct link_info. */
bool link_is_port_of(const void *master, const struct link_info *link);

/* Lists the links of one kind, which is faster: the kernel leaves out the others. *ret is zeroed. */
[[nodiscard]] int nl_link_list_kind(struct nl *nl, const char *kind, struct link_list *ret, struct err *err);

/* group is IFLA_GROUP, usually 0. The kernel loads the module for this kind if necessary.
 * ERR_CONFLICT: another link has the name. */
[[nodiscard]] int nl_link_add(
	struct nl *nl, const char *name, const char *kind, const char *mac, uint32_t group, struct err *err);
/* A VRF that is up. ERR_CONFLICT: another link has the name. */
[[nodiscard]] int nl_link_add_vrf(
	struct nl *nl, const char *name, uint32_t table, uint32_t group, struct err *err);
[[nodiscard]] int nl_link_del(struct nl *nl, int ifindex, struct err *err);
/* Deletes all links of this IFLA_GROUP, which is not 0, in the time for one link. ERR_NOT_FOUND:
 * the group is empty. */
[[nodiscard]] int nl_link_del_group(struct nl *nl, uint32_t group, struct err *err);

[[nodiscard]] int nl_link_set_name(struct nl *nl, int ifindex, const char *name, struct err *err);
/* "" removes it. It cannot be set when a link is created: net/core/rtnetlink.c, rtnl_create_link(). */
[[nodiscard]] int nl_link_set_alias(struct nl *nl, int ifindex, const char *alias, struct err *err);
/* Sets both in one request: if this process is killed, either both are set or none. */
[[nodiscard]] int nl_link_set_alias_and_group(
	struct nl *nl, int ifindex, const char *alias, uint32_t group, struct err *err);
[[nodiscard]] int nl_link_set_alias_and_up(struct nl *nl, int ifindex, const char *alias, struct err *err);
[[nodiscard]] int nl_link_set_number(
	struct nl *nl, int ifindex, enum link_number which, uint32_t value, struct err *err);
/* LINK_FLAGS, all of them. */
[[nodiscard]] int nl_link_set_flags(struct nl *nl, int ifindex, unsigned flags, struct err *err);
[[nodiscard]] int nl_link_set_addr_gen_mode(struct nl *nl, int ifindex, int mode, struct err *err);
/* mac as in struct link_info. */
[[nodiscard]] int nl_link_set_mac(struct nl *nl, int ifindex, const char *mac, struct err *err);
[[nodiscard]] int nl_link_set_broadcast(struct nl *nl, int ifindex, const char *mac, struct err *err);
/* EBUSY in err->sys: a BPF link holds the program, and only its owner can detach it. */
[[nodiscard]] int nl_link_detach_xdp(struct nl *nl, int ifindex, enum link_xdp which, struct err *err);
/* master is the index of a bridge, bond or VRF. The link loses its routes and addresses of IPv6. */
[[nodiscard]] int nl_link_set_master(struct nl *nl, int ifindex, int master, struct err *err);
[[nodiscard]] int nl_link_set_up(struct nl *nl, int ifindex, bool up, struct err *err);
[[nodiscard]] int nl_link_add_altname(struct nl *nl, int ifindex, const char *altname, struct err *err);
[[nodiscard]] int nl_link_del_altname(struct nl *nl, int ifindex, const char *altname, struct err *err);

/* Moves a link into another namespace and renames it. It arrives down, without addresses, and maybe
 * with another ifindex. want_ifindex, if not 0, is its index there; if another link has it the call
 * fails with EBUSY and changes nothing. Kernels before 5.13 ignore it. Otherwise not atomic: after
 * a failure the link may have moved, with its old or new name. */
[[nodiscard]] int nl_link_move(struct nl *nl, int ifindex, int netns_fd, const char *name, int want_ifindex,
	struct err *err);
/* Like nl_link_move(), and brings the link up there, in one request: if this process is killed,
 * either all is done or nothing. name must not be one of the link's alternative names, which the
 * kernel does not check. */
[[nodiscard]] int nl_link_move_up(
	struct nl *nl, int ifindex, int netns_fd, const char *name, struct err *err);

/* --- addresses ---------------------------------------------------------------------------- */

#define ADDRESS_LABEL_SIZE IFNAMSIZ

/* An address that a user has added to a link, IPv4 or IPv6. */
struct link_address {
	struct ip_prefix local;         /* beside a peer its length does not count, and is listed as a host's */
	struct ip_prefix peer;          /* with the length of the subnet; may be none */
	struct ip_prefix broadcast;     /* may be none */
	char label[ADDRESS_LABEL_SIZE]; /* of IPv4; "": none */
	uint32_t flags;                 /* IFA_F_*, only those that a user can set */
	uint32_t metric;                /* of its route; 0: the kernel's */
	uint8_t scope;                  /* RT_SCOPE_* */
	uint8_t proto;                  /* IFAPROT_*; 0: unknown */
	bool is_temporary;              /* it has the lifetimes that follow; else it is for ever */
	bool is_tentative;              /* of IPv6: it cannot be used before other hosts were asked for it */
	bool is_duplicate;              /* one of them has it */
	uint32_t valid_s, preferred_s;  /* UINT32_MAX: for ever */
};

LIST_TYPE(address_list, struct link_address);
#define cleanup_address_list __attribute__((cleanup(address_list_fini)))

/* Whatever the length of its subnet. NULL: the list does not have it. */
const struct link_address *address_list_find(const struct address_list *list, const struct ip_prefix *address);
/* Whether its proto shows that the kernel has added it. Older kernels do not show that. */
bool link_address_is_of_the_kernel(const struct link_address *a);
/* Lists the permanent addresses of a link in the kernel's order, without those that the kernel has
 * added itself. *ret is zeroed. */
[[nodiscard]] int nl_address_list(struct nl *nl, int ifindex, struct address_list *ret, struct err *err);
/* The same with temporary ones and those of the kernel. */
[[nodiscard]] int nl_address_list_all(struct nl *nl, int ifindex, struct address_list *ret, struct err *err);
/* Whether any link has the address. Also true if that cannot be read. */
bool nl_address_is_anywhere(struct nl *nl, const struct ip_prefix *address);
/* ERR_CONFLICT: the link has this address. ERR_INVALID: it is none, or mixes the families. */
[[nodiscard]] int nl_address_add(
	struct nl *nl, int ifindex, const struct link_address *address, struct err *err);
/* It is no error if the link does not have it. */
[[nodiscard]] int nl_address_del(struct nl *nl, int ifindex, const struct link_address *address, struct err *err);
/* Gives an address that the link has these flags, metric and lifetimes. */
[[nodiscard]] int nl_address_change(
	struct nl *nl, int ifindex, const struct link_address *address, struct err *err);

/* --- virtual functions, through their physical function ----------------------------------- */

/* The VLAN of a virtual function's port. */
struct vf_vlan {
	uint16_t id;    /* 0: none */
	uint8_t qos;    /* 0 to 7 */
	uint16_t proto; /* ETH_P_8021Q or ETH_P_8021AD */
};

/* The other settings of a port, in the order in which they must be set: some adapters reset a function
 * whose trust changes. */
enum vf_number {
	VF_MIN_TX_RATE, /* Mbit/s; 0: none */
	VF_MAX_TX_RATE, /* Mbit/s; 0: no limit */
	VF_SPOOF_CHECK, /* 1: on */
	VF_LINK_STATE,  /* IFLA_VF_LINK_STATE_* (linux/if_link.h) */
	VF_TRUST,       /* 1: on */
	VF_NUMBER_MAX
};

#define VF_MAC_SIZE 18
#define VF_NO_MAC   "00:00:00:00:00:00"

#define VF_GUID_SIZE (8 * 3) /* "02:00:00:00:00:00:00:01" */

struct vf_port {
	struct vf_vlan vlan;
	uint32_t numbers[VF_NUMBER_MAX];
	unsigned known; /* 1 << VF_*: an adapter does not report what it does not have */
	bool has_mac;   /* the physical function knows the function's MAC address */
	char mac[VF_MAC_SIZE]; /* "02:00:00:00:00:01"; all zero if it does not; "": not reported */
	char node_guid[VF_GUID_SIZE], port_guid[VF_GUID_SIZE]; /* of InfiniBand; "": not reported */
};

/* ERR_NOT_FOUND: the link has no virtual function with this index, or its driver has no settings for them. ERR_BUSY
 * with EAGAIN: the driver does not report the function now. Returns 1 if the kernel's answer is truncated before it;
 * err has the details. */
[[nodiscard]] int nl_vf_get(
	struct nl *nl, const char *pf_name, unsigned vf, struct vf_port *ret, struct err *err);
/* All ports that the kernel shows now. The caller frees v, also after a failure. */
struct vf_port_list {
	struct listed_port {
		unsigned vf;
		struct vf_port port;
	} *v;
	size_t n;
	bool is_resetting; /* the driver leaves some out for the moment */
};
[[nodiscard]] int nl_vf_list(struct nl *nl, const char *pf_name, struct vf_port_list *ret, struct err *err);
/* The MAC addresses of all ports, by the functions' index, each VF_MAC_DIGITS hexadecimal digits. Those that the kernel's answer
 * does not show are missing at the end. The caller frees it; NULL: a failure, or ERR_BUSY as above. */
#define VF_MAC_DIGITS 12
char *nl_vf_list_macs(struct nl *nl, const char *pf_name, struct err *err);
/* The counters of all ports, by the functions' index, as the function sees them. They have no errors, and are all zero if the
 * driver does not count, or does not report the function now. The caller frees v, also after a failure. */
struct vf_stats_list {
	struct rtnl_link_stats64 *v;
	size_t n;
};
[[nodiscard]] int nl_vf_count(struct nl *nl, const char *pf_name, struct vf_stats_list *ret, struct err *err);
/* VF_NO_MAC: the function may choose its address itself again. */
[[nodiscard]] int nl_vf_set_mac(struct nl *nl, const char *pf_name, unsigned vf, const char *mac, struct err *err);
[[nodiscard]] int nl_vf_set_vlan(struct nl *nl, const char *pf_name, unsigned vf, const struct vf_vlan *vlan,
	struct err *err);
/* Sets the port to numbers[which]. The kernel sets both rates at once, so the other one must be there, too. */
[[nodiscard]] int nl_vf_set_guids(struct nl *nl, const char *pf_name, unsigned vf, const struct vf_port *wanted, struct err *err);
[[nodiscard]] int nl_vf_set_number(struct nl *nl, const char *pf_name, unsigned vf, enum vf_number which,
	const uint32_t numbers[static VF_NUMBER_MAX], struct err *err);
