/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* Devices that are children of an interface of the host. The ctx of all operations is a struct macvlan. */

#include "common/manager/inventory/damper.h"
#include "common/manager/manager.h"
#include "common/netdev/links/link_reports.h"
#include "common/netdev/sysfs/pci_function.h"
#include "common/netdev/adapter/uplink.h"
#include "dmgr-macvlan/host_reports.h"
#include "dmgr-macvlan/state.h"

/* The RDMA devices of the adapters below a link. */
struct parent_rdma {
	unsigned count;
	char name[PCI_TEXT_SIZE]; /* of one of them */
	char addr
		[PCI_ADDR_SIZE]; /* of its adapter; without any, of some adapter; "": there is none */
};

/* An interface of the configuration when it was last read. */
struct parent {
	char name[IFNAMSIZ];      /* as it is configured, or was chosen */
	char link_name[IFNAMSIZ]; /* as the kernel has it */
	int ifindex;
	uint32_t mtu;
	bool is_up, has_carrier, has_master, filters_vlans;
	struct damper admin, carrier, presence; /* admin follows IFF_UP */
	struct uplink uplink;
	struct pci_function function; /* what the adapters below it have in common */
	struct parent_rdma rdma;
	char device
		[PCI_ADDR_SIZE]; /* under which it could be offered itself; "": it is no PCI function */
};

/* The parent of an entry of the configuration (parent_choice.h). */
struct parent_choice {
	const struct macvlan_iface *iface;
	char name[IFNAMSIZ]; /* "": there is none */
	int ifindex;         /* the link that was chosen, unless the entry names it */
	bool is_ambiguous;
};

/* What PARENT_DEFAULT stands for. */
struct default_parent {
	bool is_watched;
	char name[IFNAMSIZ]; /* "": there has been none */
	int ifindex;         /* of that name at the last look */
	char mac[LINK_MAC_SIZE];
	bool is_guess; /* the link was chosen by its name alone, and has not had the route */
	int route_ifindex; /* of the default route, which may be elsewhere; 0: there is none */
	uint64_t route_since_ms;
};

/* Whether a child has a link. statd does not report that when it restores the child. */
enum child_place { PLACE_UNKNOWN, PLACE_NONE, PLACE_POD };

/* A prepared child. The kernel knows of it only while it is in a pod, and shows it only there. */
struct child {
	char *mark;
	char parent[IFNAMSIZ], mac[VF_MAC_SIZE];
	char group[CHILD_LABEL_SIZE];  /* "": none */
	bool is_parent_given;          /* as its state has it */
	bool is_share;                 /* of a shared device */
	bool is_on_vlan, on_node_vlan; /* as its state has them */
	enum child_type type;
	enum child_mode mode;
	enum ipvlan_flag flag;
	int vlan, ifindex;
	/* for lost_children.c */
	int parent_ifindex; /* of the link on which it was created; 0: it is in no pod, or unknown */
	struct parent_mtu parent_mtu;
	int64_t fitted_mtu; /* the parent's MTU when the child's MTU was last set; 0: unknown */
	bool is_partly_routed; /* with hostAccess, the node has a route to only some of its addresses */
	bool lost_ipv6; /* the parent's MTU was too small for IPv6, so the kernel removed it from the child */
	bool was_compared; /* false while this process may have missed a change of the parent's MTU */
	bool waits_for_parent; /* to exist and be up */
	bool has_new_path;     /* its bridge has, and statd does not know yet */
	bool was_down;         /* with its parent, so it must be set up again */
	char parent_mac
		[VF_MAC_SIZE]; /* at its attach, if it has none of its own; "": unknown */
	/* For vlan_link.c: the VLAN interface's MAC address when its filters were last renewed.
	 * "": this process has not renewed them, so they may be those of an older release. */
	char filtered_mac[VF_MAC_SIZE];
	bool has_note; /* statd has a note on what the pod lacks */
	bool lacks_tbf; /* the last attempt to limit its rate failed because the kernel has no tbf qdisc */
	/* for host_access.h */
	uint64_t sources; /* hash of the node's addresses and MAC address for it */
	bool has_access;  /* its entry has hostAccess, and it is a child that can have that */
	unsigned
		routed_families; /* in which the node has had routes to it; bit 0: IPv4, bit 1: IPv6 */
	const char *lost_route; /* why the node has none any more; NULL: it has, or never had */
	enum child_place place;
	int port_ifindex;       /* for bridge_port.h; 0: it is in no pod, or unknown */
	uint64_t attach_number; /* higher: attached later; 0: not by this process */
	struct strlist addresses;
	bool has_eui64; /* it gets addresses from routers, made of its MAC address */
};

struct macvlan {
	struct manager_host host;
	struct macvlan_config config;                  /* own copy */
	struct REC_LIST(struct parent_choice) choices; /* they borrow from config */
	struct default_parent default_parent;
	struct REC_LIST(struct parent) parents; /* and their VLAN interfaces that entries use */
	/* former_children: the list as it was before statd's restore. It is empty after the restore. */
	struct REC_LIST(struct child) children, former_children;
	int links_fd; /* common/netdev/links/link_reports.h */
	struct host_reports host_reports;
	int sys_fd;
	uint64_t n_attaches;
	bool lacks_parent; /* so any link may become one */
	bool watches_all;  /* any link may match an entry, or have its VLAN */
	bool is_restored;  /* children has all that are prepared */
};

extern const struct manager_ops macvlan_ops;
extern const struct privileges macvlan_privileges;
void macvlan_fini(struct macvlan *m);

/* parents.c */
[[nodiscard]] int macvlan_discover(void *ctx, struct device_list *ret, struct err *err);
bool macvlan_woken(void *ctx);
/* NULL: it is missing. */
const struct parent *parent_find(struct macvlan *m, const char *name);
/* NULL: the link is not a configured parent. */
static inline struct parent *parent_by_index(const struct macvlan *m, int ifindex)
{
	for (size_t i = 0; i < m->parents.n; i++)
		if (m->parents.v[i].ifindex == ifindex)
			return &m->parents.v[i];
	return NULL;
}
void parent_read_rdma(struct macvlan *m, const struct link_info *link, struct parent_rdma *ret);
/* Reads the link of a child's parent, and refuses one that cannot have this child. */
[[nodiscard]] int parent_open(
	struct macvlan *m, const struct child_state *s, struct link_info *ret, struct err *err);
/* The same, but returns the link that the child is made on: for a child in a VLAN that interface, which it creates if necessary. */
[[nodiscard]] int lower_open(
	struct macvlan *m, const struct child_state *s, struct link_info *ret, struct err *err);

/* children.c */
manager_device_op macvlan_restore, macvlan_setup;
/* Chooses and checks as macvlan_setup() does, but creates no VLAN interface and does not keep the child. Children of other
 * claims do not count. *ret is the link that the child would be on, or the parent if the manager would create that link. */
[[nodiscard]] int child_check_example(
	struct macvlan *m, struct manager_device *d, struct link_info *ret, struct err *err);
[[nodiscard]] int macvlan_lan_probe(void *ctx, struct manager_device *d,
	const struct device_attach *a, const struct link_ends *ends, struct err *err);
[[nodiscard]] int macvlan_stand_in(void *ctx, struct manager_device *d, const char *if_name,
	const struct link_ends *ends, struct err *err);
[[nodiscard]] int macvlan_free(void *ctx, struct manager_device *d, struct err *err);
/* For a child whose link is to be made: sets its parent to the present one of its group. */
[[nodiscard]] int child_choose_parent(
	struct macvlan *m, struct manager_device *d, struct err *err);
/* Sets the parent in the state of a child. */
void child_move_to(struct macvlan *m, struct manager_device *d, const char *parent);
/* Refuses an MTU that is more than the parent's. */
[[nodiscard]] int child_check_mtu(const struct device_config *config,
	const struct child_state *s, const struct link_info *parent, struct err *err);
void macvlan_forget(void *ctx);
void children_drop_former(struct macvlan *m);
/* Whether the child is of this group, and was prepared before its setting "shared" was changed. */
static inline bool child_has_other_form(
	const struct child *c, const struct macvlan_iface *iface)
{
	return str_equal(iface->group, c->group) && c->is_share != iface->shared.v;
}

/* lost_children.c */
/* NULL: it is not prepared. */
struct child *child_find(const struct macvlan *m, const char *mark);
/* Chooses the links of which the kernel reports changes. */
void parents_watch(const struct macvlan *m);
void child_suspect(struct macvlan *m, const struct child *child);
/* The child has been attached, or with ifindex 0 detached. */
void child_set_parent(struct macvlan *m, struct child *c, int ifindex);
/* Reads the port of a child of the type bridge. The kernel reports its changes from now on. */
[[nodiscard]] int child_read_port(
	struct macvlan *m, struct child *c, struct link_info *ret, struct err *err);
/* Returns whether that port works, and sets it down if not. */
bool child_guard_port(struct macvlan *m, struct child *c);
void lost_children_see(struct macvlan *m, const struct link_report *report);
/* Gives the children of groups the present names of their parents. */
void children_follow_names(struct macvlan *m);
uint64_t macvlan_view(void *ctx, const struct manager_device *d, struct parent_mtu *ret_mtu);
bool macvlan_takes_parents_mtu(const struct manager_device *d);
[[nodiscard]] int macvlan_verify(
	void *ctx, struct manager_device *d, struct device_verdict *ret, struct err *err);

/* in_pod.c */
[[nodiscard]] int macvlan_attach(void *ctx, struct manager_device *d,
	const struct device_attach *a, const struct link_ends *ends,
	struct device_attach_result *ret, struct err *err);
[[nodiscard]] int macvlan_detach(void *ctx, struct manager_device *d,
	const struct device_attach *a, const struct link_ends *ends, struct err *err);
[[nodiscard]] int macvlan_reclaim(void *ctx, struct manager_device *d, struct err *err);
[[nodiscard]] int macvlan_tidy(void *ctx, struct err *err);
