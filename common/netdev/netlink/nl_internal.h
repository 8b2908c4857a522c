/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Shared by the files of rtnetlink: requests and answers (nl.c), and the names and attributes of
 * a link's settings (nl_link.c).
 */

#include <linux/netlink.h>
#include <netlink/addr.h>
#include <netlink/msg.h>

#include "common/netdev/netlink/nl.h"

/* include/uapi/linux/if_link.h of Linux 7.1 */
#define ATTR_NETKIT_MODE      5
#define ATTR_NETKIT_PAIRING   10
#define NETKIT_MODE_L2        0
#define NETKIT_PAIRING_SINGLE 1

/* Called for each message of an answer. Returns NL_OK. */
typedef int nl_each_fn(struct nl_msg *msg, void *ctx);

struct nl_answer {
	nl_each_fn *on_message; /* NULL: no message is expected */
	void *ctx;
	uint64_t end_ms; /* deadline, as now_ms(); 0: none */
	bool is_long;    /* it may exceed a page, and is too costly to be asked for twice */
	/* set after a refusal: where the refused attribute begins in the request; 0: unknown */
	uint32_t refused_at;
	/* used by nl_talk() only */
	uint32_t seq, n_messages;
	bool done, is_late;
	int sys; /* errno of the kernel's refusal */
	char reason[128];
};

void nl_msg_free_p(struct nl_msg **msg);
#define cleanup_nl_msg __attribute__((cleanup(nl_msg_free_p)))

/* Creates a request with this body after its header. */
struct nl_msg *nl_request(int type, int flags, const void *body, size_t len);
/* Creates a request for this link; 0: for no link, or for all. */
struct nl_msg *nl_link_request(int type, int flags, int ifindex);
/* Creates a request that changes this link. */
struct nl_msg *nl_change(int ifindex);

/* A message can have one page of attributes, and the sizes in nl.h are within that. */
void nl_put(struct nl_msg *msg, int attr, const void *data, size_t len);
void nl_put_text(struct nl_msg *msg, int attr, const char *text, size_t size);
void nl_put_u32(struct nl_msg *msg, int attr, uint32_t value);
struct nlattr *nl_nest(struct nl_msg *msg, int attr);
/* Adds the namespace that the socket looks into, if it does, as this attribute of a request. */
void nl_put_netns(const struct nl *nl, struct nl_msg *msg, int attr);
/* An attribute in a nest, which may be NULL; NULL: it is not there. */
const struct nlattr *nl_find_in(const struct nlattr *nest, int attr);
/* The value of an attribute, 0 if there is none. */
uint32_t nl_u32_or_0(const struct nlattr *attr);
uint8_t nl_u8_or_0(const struct nlattr *attr);
/* Adds the alternative names in an IFLA_PROP_LIST, which may be NULL. */
void nl_read_altnames(struct strlist *out, const struct nlattr *list);

/* Sends the request and reads until the kernel has acknowledged or refused it, or has completed a
 * dump. Returns 0, or -1 with the errno in err->sys; ERR_BUSY: longer than NL_SHORT_LIST, and not complete at end_ms.
 * -NLE_DUMP_INTR: the listed objects changed meanwhile, and some may be missing. */
[[nodiscard]] int nl_talk(struct nl *nl, struct nl_msg *msg, struct nl_answer *a, struct err *err);
/* Like nl_talk(), and frees msg. */
[[nodiscard]] int nl_ask(struct nl *nl, struct nl_msg *msg, nl_each_fn *each, void *ctx, struct err *err);
/* The same for a request without an answer. */
[[nodiscard]] int nl_command(struct nl *nl, struct nl_msg *msg, struct err *err);
/* The same, with the arguments of err_wrap() for a failure. */
#define NL_APPLY(nl, msg, err, ...)                                                            \
	(nl_command(nl, msg, err) < 0 ? err_wrap(err, __VA_ARGS__) : 0)

/* nl_command() for an address or a route of this family. Its error names a kernel without IPv6 as the cause. */
[[nodiscard]] int nl_ip_command(struct nl *nl, struct nl_msg *msg, bool is_v6, struct err *err);

/* How often a dump is repeated that changes made inconsistent. Root in a pod may make thousands of links, addresses
 * or rules and change them all the time, and one manager serves all pods: a call for one has 1.5 s in all
 * (common/wire/api.c), of which a listing takes no more than a half. */
#define NL_DUMP_TRIES     16
#define NL_POD_DUMP_TRIES 2
#define NL_POD_DUMP_MS    700
/* A list of up to so many messages is read however late it comes. The pod has not caused that delay: the request has
 * waited for the processor, or for the kernel's lock (RTNL), which a driver holds while it resets an adapter. */
#define NL_SHORT_LIST 64

/* Sends the request of a dump, which it frees, until nothing has changed meanwhile. found is where each() keeps its result, such
 * as the length of a list: before a repetition, and after a failure, its size bytes become what they were. ERR_BUSY: there were
 * changes during each try. */
[[nodiscard]] int nl_collect(struct nl *nl, struct nl_msg *msg, nl_each_fn *each, void *ctx, void *found, size_t size, struct err *err);

/* --- addresses ---------------------------------------------------------------------------- */

/* The single address in an attribute, whose size decides the family. None if there is no such attribute. */
struct ip_prefix nl_ip_or_none(const struct nlattr *attr);
/* The same with the length of its subnet. */
struct ip_prefix nl_prefix_or_none(const struct nlattr *attr, unsigned length);
/* Adds nothing for none. */
void nl_put_ip(struct nl_msg *msg, int attr, const struct ip_prefix *ip);
/* Reads a message of RTM_NEWADDR or RTM_DELADDR. Returns its link; 0 if it has no IP address. */
int nl_address_read(struct nlmsghdr *h, struct link_address *ret);
/* The prefix as an address of libnl; NULL for none. */
struct nl_addr *nl_address_of(const struct ip_prefix *ip);
void nl_addr_put_p(struct nl_addr **address);
#define cleanup_nl_addr __attribute__((cleanup(nl_addr_put_p)))
/* "" if attr is NULL. */
void nl_format_mac(char out[static LINK_MAC_SIZE], const struct nlattr *attr);

struct nl_number {
	const char *name;
	int attr;
	bool is_byte;
};
extern const struct nl_number nl_numbers[LINK_NUMBER_MAX];

struct nl_xdp_mode {
	const char *name;
	int id_attr;
	uint32_t flag;
};
extern const struct nl_xdp_mode nl_xdp_modes[LINK_XDP_MAX];

#define ARP_IGNORE_ALL 8 /* the value of arp_ignore with which a link answers no request */
