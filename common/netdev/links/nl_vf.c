/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The ports of virtual functions over rtnetlink, asked and set on the link of their physical
 * function: ndo_get_vf_config(), ndo_set_vf_vlan() and others. Each setting is a request of its own, so
 * that the refused one is known.
 *
 * One function can be set, but not asked for: the kernel shows all of a link in one attribute,
 * IFLA_VFINFO_LIST, with about 200 bytes each (rtnl_fill_vf(), net/core/rtnetlink.c). An
 * attribute's length has 16 bits, so from some 335 functions on it wraps round (nla_nest_end(),
 * include/net/netlink.h), while all entries are in the message: they are read by their own
 * lengths. A kernel that refuses such an answer instead (EMSGSIZE: nla_nest_end_safe()) does not
 * show any function, and Linux 7.3 lists the first 256 functions only. There is no other
 * way: devlink has functions of switchdev mode only, and no VLAN. RTEXT_FILTER_SKIP_STATS, which
 * leaves out as much again, is asked for unless the counters are wanted.
 *
 * The kernel leaves a function out of the list, without an error, while its driver cannot report it
 * (rtnl_fill_vfinfo()). That is how a reset of the function or its adapter looks from here.
 *
 * libnl-route builds the requests. The list is read here, because libnl-route trusts its length.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <linux/if_link.h>
#include <linux/rtnetlink.h>
#include <netlink/attr.h>
#include <netlink/errno.h>
#include <netlink/route/link.h>
#include <netlink/route/link/sriov.h>
#include <string.h>

#include "common/netdev/netlink/nl_internal.h"

#define MAX_LISTED 256 /* rtnl_vfinfo_cap(), net/core/rtnetlink.c of Linux 7.3 */
#define MAX_COUNTED 4096 /* a bound for an index in an answer: adapters have fewer functions */

struct sought {
	unsigned vf, vf_count;
	bool has_list; /* false: the driver has no ndo_get_vf_config() */
	bool is_torn;  /* the list is not as the kernel makes it */
	unsigned n_listed, last_listed;
	bool found;
	struct vf_port port;
	struct buf *macs; /* NULL: not asked for */
	struct vf_stats_list *stats; /* the same */
	struct vf_port_list *ports;  /* the same */
};

/* A setting that ndo_get_vf_config() leaves out (rtnl_fill_vfinfo()). */
#define NOT_REPORTED UINT32_MAX

/* In an answer each is the function's index, then the value. */
static const struct number {
	const char *name;
	int attr;
	size_t at; /* of the value, in words */
	void (*set)(struct rtnl_link_vf *change, uint32_t value); /* NULL: a rate */
} numbers[VF_NUMBER_MAX] = {
	[VF_MIN_TX_RATE] = {"rates", IFLA_VF_RATE, 1, NULL}, /* struct ifla_vf_rate */
	[VF_MAX_TX_RATE] = {"rates", IFLA_VF_RATE, 2, NULL},
	[VF_SPOOF_CHECK] = {"spoof check", IFLA_VF_SPOOFCHK, 1, rtnl_link_vf_set_spoofchk},
	[VF_LINK_STATE] = {"link state", IFLA_VF_LINK_STATE, 1, rtnl_link_vf_set_linkstate},
	[VF_TRUST] = {"trust", IFLA_VF_TRUST, 1, rtnl_link_vf_set_trust},
};

/* The attribute's payload; NULL if the attribute is missing, or has fewer bytes. */
static const void *payload_of(const struct nlattr *attr, size_t size)
{
	return attr && nla_len(attr) >= (int)size ? nla_data(attr) : NULL;
}

/* The list has one entry in the kernels there are; it has the protocol, and IFLA_VF_VLAN, for
 * older readers, does not. */
static bool read_vlan_list(const struct nlattr *list, struct sought *s)
{
	const struct ifla_vf_vlan_info *info =
		payload_of(nl_find_in(list, IFLA_VF_VLAN_INFO), sizeof(*info));

	if (!info || info->vf != s->vf)
		return false;
	s->port.vlan = (struct vf_vlan){.id = (uint16_t)info->vlan,
		.qos = (uint8_t)info->qos,
		.proto = info->vlan_proto ? ntohs(info->vlan_proto) : ETH_P_8021Q};
	return true;
}

static bool read_vlan(const struct nlattr *attr, struct sought *s)
{
	const struct ifla_vf_vlan *vlan = payload_of(attr, sizeof(*vlan));

	if (!vlan || vlan->vf != s->vf)
		return false;
	s->port.vlan = (struct vf_vlan){
		.id = (uint16_t)vlan->vlan, .qos = (uint8_t)vlan->qos, .proto = ETH_P_8021Q};
	return true;
}

static void read_number(const struct nlattr *attr, enum vf_number which, struct vf_port *ret)
{
	const size_t at = numbers[which].at;
	const uint32_t *words = payload_of(attr, (at + 1) * sizeof(*words));

	if (!words || words[at] == NOT_REPORTED)
		return;
	ret->numbers[which] = words[at];
	ret->known |= 1u << which;
}

static void read_mac(const struct nlattr *attr, struct vf_port *ret)
{
	const struct ifla_vf_mac *mac = payload_of(attr, sizeof(*mac));

	if (!mac)
		return;
	for (size_t i = 0; i < ETH_ALEN; i++)
		(void)snprintf(ret->mac + 3 * i, sizeof(ret->mac) - 3 * i, "%02x%s", mac->mac[i],
			i + 1 < ETH_ALEN ? ":" : "");
	ret->has_mac = strcmp(ret->mac, VF_NO_MAC) != 0;
}

static void read_guid(const struct nlattr *attr, char out[static VF_GUID_SIZE])
{
	struct ifla_vf_guid value; /* an attribute is aligned to 4 bytes only */

	if (!attr || nla_len(attr) < (int)sizeof(value))
		return;
	memcpy(&value, nla_data(attr), sizeof(value));
	for (size_t i = 0; i < 8; i++)
		(void)snprintf(out + 3 * i, VF_GUID_SIZE - 3 * i, "%02x%s", (unsigned)(value.guid >> (56 - 8 * i) & 0xff),
			i < 7 ? ":" : "");
}

/* The kernel lists the functions by their index. */
static void add_mac(const struct nlattr *info, struct buf *macs)
{
	const struct ifla_vf_mac *mac = payload_of(nl_find_in(info, IFLA_VF_MAC), sizeof(*mac));

	if (!mac || mac->vf != macs->len / VF_MAC_DIGITS)
		return;
	for (size_t i = 0; i < ETH_ALEN; i++)
		buf_printf(macs, "%02x", mac->mac[i]);
}

static uint64_t read_counter(const struct nlattr *stats, int type)
{
	const struct nlattr *attr = nl_find_in(stats, type);

	return attr && nla_len(attr) >= (int)sizeof(uint64_t) ? nla_get_u64(attr) : 0;
}

static void add_stats(const struct nlattr *info, unsigned vf, struct vf_stats_list *to)
{
	const struct nlattr *stats = nl_find_in(info, IFLA_VF_STATS);

	if (!stats || vf < to->n || vf >= MAX_COUNTED)
		return;
	to->v = xrealloc(to->v, vf + 1, sizeof(*to->v));
	while (to->n < vf)
		to->v[to->n++] = (struct rtnl_link_stats64){};
	to->v[to->n++] = (struct rtnl_link_stats64){
		.rx_packets = read_counter(stats, IFLA_VF_STATS_RX_PACKETS),
		.tx_packets = read_counter(stats, IFLA_VF_STATS_TX_PACKETS),
		.rx_bytes = read_counter(stats, IFLA_VF_STATS_RX_BYTES),
		.tx_bytes = read_counter(stats, IFLA_VF_STATS_TX_BYTES),
		.rx_dropped = read_counter(stats, IFLA_VF_STATS_RX_DROPPED),
		.tx_dropped = read_counter(stats, IFLA_VF_STATS_TX_DROPPED),
	};
}

/* Sets s->found and s->port if this is the entry of s->vf. */
static void read_port(const struct nlattr *info, struct sought *s)
{
	struct nlattr *attrs[IFLA_VF_MAX + 1];

	if (s->found || nla_parse(attrs, IFLA_VF_MAX, nla_data(info), nla_len(info), NULL) < 0 ||
		(!read_vlan_list(attrs[IFLA_VF_VLAN_LIST], s) &&
			!read_vlan(attrs[IFLA_VF_VLAN], s)))
		return;
	s->found = true;
	for (int i = 0; i < VF_NUMBER_MAX; i++)
		read_number(attrs[numbers[i].attr], (enum vf_number)i, &s->port);
	read_mac(attrs[IFLA_VF_MAC], &s->port);
	read_guid(attrs[IFLA_VF_IB_NODE_GUID], s->port.node_guid);
	read_guid(attrs[IFLA_VF_IB_PORT_GUID], s->port.port_guid);
}

static void add_port(const struct nlattr *info, unsigned vf, struct vf_port_list *to)
{
	struct sought one = {.vf = vf};

	read_port(info, &one);
	if (one.found)
		LIST_ADD(to, (struct listed_port){vf, one.port});
}

static void read_vf(const struct nlattr *info, struct sought *s)
{
	const struct nlattr *first = nla_data(info);

	/* each of its attributes begins with the function's index */
	if (nla_ok(first, nla_len(info)))
		s->last_listed = nl_u32_or_0(first);
	s->n_listed++;
	if (s->macs)
		add_mac(info, s->macs);
	if (s->stats)
		add_stats(info, s->last_listed, s->stats);
	if (s->ports)
		add_port(info, s->last_listed, s->ports);
	read_port(info, s);
}

/* Reads the list of functions, which begins left bytes before the message's end. Its declared
 * length is the lowest 16 bits of what it has; that of each entry is right. What comes behind the
 * list is never of the entries' type: IFLA_ADDRESS is of the same number and stands before it. */
static void read_list(const struct nlattr *list, int left, struct sought *s)
{
	const struct nlattr *info = nla_data(list);

	s->has_list = true;
	left -= (int)sizeof(*list);
	for (; nla_ok(info, left) && nla_type(info) == IFLA_VF_INFO; info = nla_next(info, &left))
		read_vf(info, s);
	/* otherwise it is not as the kernel makes it, and what was read may be anything */
	s->is_torn = (uint16_t)((const char *)info - (const char *)list) != list->nla_len;
	s->found &= !s->is_torn;
}

static int on_pf(struct nl_msg *msg, void *ctx)
{
	const struct nlmsghdr *head = nlmsg_hdr(msg);
	const struct nlattr *attr;
	struct sought *s = ctx;
	int left;

	if (head->nlmsg_type != RTM_NEWLINK ||
		!nlmsg_valid_hdr(head, sizeof(struct ifinfomsg)))
		return NL_OK;
	attr = nlmsg_attrdata(head, sizeof(struct ifinfomsg));
	left = nlmsg_attrlen(head, sizeof(struct ifinfomsg));
	for (; left >= (int)sizeof(*attr); attr = nla_next(attr, &left)) {
		/* its length may be nothing, or more than there is: it is looked at first */
		if (nla_type(attr) == IFLA_VFINFO_LIST) {
			read_list(attr, left, s);
			return NL_OK;
		}
		if (!nla_ok(attr, left))
			return NL_OK;
		if (nla_type(attr) == IFLA_NUM_VF && nla_len(attr) >= 4)
			s->vf_count = nla_get_u32(attr);
	}
	return NL_OK;
}

/* EMSGSIZE is no failure: the answer is cut. */
[[nodiscard]] static int look_for(struct nl *nl, const char *pf_name, struct sought *s, struct err *err)
{
	cleanup_nl_msg struct nl_msg *msg = nl_link_request(RTM_GETLINK, 0, 0);
	struct nl_answer a = {.on_message = on_pf, .ctx = s, .is_long = true};

	nl_put(msg, IFLA_IFNAME, pf_name, strnlen(pf_name, IFNAMSIZ - 1) + 1);
	nl_put_u32(msg, IFLA_EXT_MASK, RTEXT_FILTER_VF | (s->stats ? 0 : RTEXT_FILTER_SKIP_STATS));
	if (nl_talk(nl, msg, &a, err) == 0)
		return 0;
	return err->sys == EMSGSIZE ? 1 : err_wrap(err, "looking up link '%s'", pf_name);
}

[[nodiscard]] static int not_listed(const char *pf_name, struct err *err)
{
	(void)err_set(err, ERR_BUSY, "link '%s' does not report it now, as while an adapter is reset", pf_name);
	err->sys = EAGAIN;
	return -1;
}

char *nl_vf_list_macs(struct nl *nl, const char *pf_name, struct err *err)
{
	cleanup_buf struct buf macs = BUF_INIT;
	struct sought s = {.macs = &macs};
	int rc = look_for(nl, pf_name, &s, err);

	if (rc == 0 && s.has_list && s.n_listed < MIN(s.vf_count, (unsigned)MAX_LISTED)) {
		(void)not_listed(pf_name, err);
		rc = err_wrap(err, "a virtual function");
	}
	return rc < 0 ? NULL : buf_take(&macs);
}

int nl_vf_list(struct nl *nl, const char *pf_name, struct vf_port_list *ret, struct err *err)
{
	struct sought s = {.ports = ret};
	int rc;

	*ret = (struct vf_port_list){};
	rc = look_for(nl, pf_name, &s, err);
	if (rc != 0 || s.is_torn)
		ret->n = 0;
	else if (s.has_list && s.n_listed < MIN(s.vf_count, (unsigned)MAX_LISTED))
		ret->is_resetting = true;
	return MIN(rc, 0);
}

int nl_vf_count(struct nl *nl, const char *pf_name, struct vf_stats_list *ret, struct err *err)
{
	struct sought s = {.stats = ret};
	int rc;

	*ret = (struct vf_stats_list){};
	rc = look_for(nl, pf_name, &s, err);
	if (rc == 0 && !s.is_torn)
		return 0;
	ret->n = 0;
	return rc < 0 ? -1 : err_set(err, ERR_UNAVAILABLE,
		"the kernel's answer about link '%s' is cut: it has no more than 64 KiB for all virtual functions", pf_name);
}

int nl_vf_get(
	struct nl *nl, const char *pf_name, unsigned vf, struct vf_port *ret, struct err *err)
{
	struct sought s = {.vf = vf};
	const int rc = look_for(nl, pf_name, &s, err);

	if (rc < 0)
		return -1;
	if (s.found) {
		*ret = s.port;
		return 0;
	}
	if (rc == 0 && vf >= s.vf_count)
		return err_set(err, ERR_NOT_FOUND, "link '%s' has no virtual function %u",
			pf_name, vf);
	if (rc == 0 && !s.has_list)
		return err_set(err, ERR_NOT_FOUND, "the driver of link '%s' has no settings for its virtual functions",
			pf_name);
	if (rc == 0 && !s.is_torn && !(vf >= MAX_LISTED && s.last_listed == MAX_LISTED - 1))
		return not_listed(pf_name, err);
	(void)err_set(err, ERR_UNAVAILABLE,
		"the kernel's answer about link '%s' is cut and does not show virtual "
		"function %u: it has no more than 64 KiB for all of them",
		pf_name, vf);
	return 1;
}

/* --- changing ----------------------------------------------------------------------------- */

static struct rtnl_link_vf *change_new(unsigned vf)
{
	struct rtnl_link_vf *change = allocated(rtnl_link_vf_alloc());

	rtnl_link_vf_set_index(change, vf);
	return change;
}

/* Sends the change, and frees it. */
[[nodiscard]] static int change_send(struct nl *nl, const char *pf_name, struct rtnl_link_vf *change, struct err *err)
{
	struct rtnl_link *link = allocated(rtnl_link_alloc());
	struct nl_msg *msg = NULL;
	int rc;

	rtnl_link_set_name(link, pf_name);
	rc = rtnl_link_vf_add(link, change);
	if (rc == 0)
		rc = rtnl_link_build_add_request(link, NLM_F_REQUEST | NLM_F_ACK, &msg);
	rtnl_link_vf_put(change);
	rtnl_link_put(link);
	if (rc < 0)
		return err_set(err, ERR_INTERNAL, "building the request: %s", nl_geterror(rc));
	nlmsg_hdr(msg)->nlmsg_type = RTM_SETLINK; /* libnl-route builds this type only for a link from its cache */
	return nl_command(nl, msg, err);
}

int nl_vf_set_mac(struct nl *nl, const char *pf_name, unsigned vf, const char *mac, struct err *err)
{
	cleanup_nl_addr struct nl_addr *address = NULL;
	uint8_t bytes[LINK_MAC_SIZE / 3];
	struct rtnl_link_vf *change;

	if (nl_parse_mac(mac, bytes) != ETH_ALEN)
		return err_set(err, ERR_INVALID, "'%s' is not an Ethernet address", mac);
	address = allocated(nl_addr_build(AF_LLC, bytes, ETH_ALEN));
	change = change_new(vf);
	rtnl_link_vf_set_addr(change, address);
	if (change_send(nl, pf_name, change, err) < 0)
		return err_wrap(err, "setting the address of virtual function %u on link '%s' to %s", vf, pf_name, mac);
	return 0;
}

static uint64_t guid_of(const char *text)
{
	uint8_t bytes[LINK_MAC_SIZE / 3];
	const size_t n = nl_parse_mac(text, bytes);
	uint64_t guid = 0;

	for (size_t i = 0; i < n; i++)
		guid = guid << 8 | bytes[i];
	return guid;
}

/* One request each: the kernel sets only the first of the two (do_setvfinfo(), net/core/rtnetlink.c). */
int nl_vf_set_guids(struct nl *nl, const char *pf_name, unsigned vf, const struct vf_port *wanted, struct err *err)
{
	struct rtnl_link_vf *change = change_new(vf);

	rtnl_link_vf_set_ib_node_guid(change, guid_of(wanted->node_guid));
	if (change_send(nl, pf_name, change, err) == 0) {
		change = change_new(vf);
		rtnl_link_vf_set_ib_port_guid(change, guid_of(wanted->port_guid));
		if (change_send(nl, pf_name, change, err) == 0)
			return 0;
	}
	return err_wrap(err, "setting the GUIDs of virtual function %u on link '%s'", vf, pf_name);
}

int nl_vf_set_vlan(struct nl *nl, const char *pf_name, unsigned vf, const struct vf_vlan *vlan,
	struct err *err)
{
	struct rtnl_link_vf *change = change_new(vf);
	nl_vf_vlans_t *vlans = NULL;

	if (rtnl_link_vf_vlan_alloc(&vlans, 1) < 0)
		out_of_memory();
	vlans->vlans[0] = (nl_vf_vlan_info_t){.vf_vlan = vlan->id, .vf_vlan_qos = vlan->qos};
	/* libnl-route copies the protocol into the request as it is, and takes 0 for 802.1Q */
	if (vlan->proto != ETH_P_8021Q)
		vlans->vlans[0].vf_vlan_proto = htons(vlan->proto);
	rtnl_link_vf_set_vlans(change, vlans);
	rtnl_link_vf_vlan_put(vlans);
	if (change_send(nl, pf_name, change, err) < 0)
		return err_wrap(err, "setting %sVLAN %u of virtual function %u on link '%s'",
			vlan->proto == ETH_P_8021Q ? "" : "802.1ad ", vlan->id, vf, pf_name);
	return 0;
}

int nl_vf_set_number(struct nl *nl, const char *pf_name, unsigned vf, enum vf_number which,
	const uint32_t values[static VF_NUMBER_MAX], struct err *err)
{
	const struct number *n = &numbers[which];
	struct rtnl_link_vf *change = change_new(vf);
	struct nl_vf_rate rate = {.api = RTNL_LINK_VF_RATE_API_NEW,
		.min_tx_rate = values[VF_MIN_TX_RATE],
		.max_tx_rate = values[VF_MAX_TX_RATE]};

	if (n->set)
		n->set(change, values[which]);
	else
		rtnl_link_vf_set_rate(change, &rate);
	if (change_send(nl, pf_name, change, err) == 0)
		return 0;
	if (!n->set)
		return err_wrap(err,
			"setting the rates of virtual function %u on link '%s' to %u and %u Mbit/s",
			vf, pf_name, values[VF_MIN_TX_RATE], values[VF_MAX_TX_RATE]);
	return err_wrap(err, "setting the %s of virtual function %u on link '%s' to %u", n->name,
		vf, pf_name, values[which]);
}
