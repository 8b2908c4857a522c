/* SPDX-License-Identifier: Apache-2.0 */
#include "common/manager/origin/link_origin.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/base/log.h"
#include "common/manager/origin/link_mark.h"
#include "common/netdev/ethtool/ethtool.h"
#include "common/record/check.h"

#define MAX_ALTNAMES 64 /* what udev gives is a handful */

/* --- text --------------------------------------------------------------------------------- */

#define ESCAPE         "\\x"
#define ENCODED(size_) (sizeof(ESCAPE) + 2 * ((size_t)(size_)-1)) /* with the NUL */

char *link_text_encode(const char *bytes)
{
	struct buf text = BUF_INIT;

	if (utf8_valid(bytes, strlen(bytes)) && !str_has_prefix(bytes, ESCAPE))
		return xstrdup(bytes);
	buf_puts(&text, ESCAPE);
	for (const char *at = bytes; *at; at++)
		buf_printf(&text, "%02x", (unsigned char)*at);
	return buf_take(&text);
}

void link_text_decode(const char *text, char *out, size_t size)
{
	size_t n = 0;

	if (!str_has_prefix(text, ESCAPE)) {
		(void)snprintf(out, size, "%s", text);
		return;
	}
	text += strlen(ESCAPE);
	for (; n + 1 < size && strspn(text, "0123456789abcdef") >= 2; text += 2)
		out[n++] = (char)strtoul((char[]){text[0], text[1], '\0'}, NULL, 16);
	out[n] = '\0';
}

/* --- the record --------------------------------------------------------------------------- */

static size_t decoded_len(const char *text)
{
	return str_has_prefix(text, ESCAPE) ? (strlen(text) - strlen(ESCAPE)) / 2 : strlen(text);
}

[[nodiscard]] static int check_altname(const char *text, struct err *err)
{
	if (!*text || decoded_len(text) >= LINK_ALTNAME_SIZE)
		return err_set(
			err, ERR_INVALID, "must have 1 to %d bytes", LINK_ALTNAME_SIZE - 1);
	return 0;
}

[[nodiscard]] static int check_alias(const char *text, struct err *err)
{
	if (decoded_len(text) >= LINK_ALIAS_SIZE)
		return err_set(
			err, ERR_INVALID, "must have at most %d bytes", LINK_ALIAS_SIZE - 1);
	return 0;
}

[[nodiscard]] static int check_setting(const char *text, struct err *err)
{
	if (strlen(text) >= ETHTOOL_TEXT_SIZE)
		return err_set(
			err, ERR_INVALID, "must have at most %d bytes", ETHTOOL_TEXT_SIZE - 1);
	return 0;
}

#define NUMBER(which_, name_)                                                                  \
	REC_INT(struct link_origin, numbers[which_], name_, REC_OPTIONAL, 0, UINT32_MAX,       \
		"of `ip -d link`")

#define XDP(which_, name_)                                                                     \
	REC_INT(struct link_origin, xdp[which_], name_, REC_OPTIONAL, 1, UINT32_MAX,           \
		"number of its XDP program")

RECORD(rec_link_origin, struct link_origin, "link", NULL, "a link as it was on the host",
	REC_STR(struct link_origin, name, "Name", REC_REQUIRED, 0, check_kernel_if_name,
		"name on the host"),
	NUMBER(LINK_MTU, "MTU"),
	REC_STR(struct link_origin, mac, "MAC", REC_OPTIONAL, LINK_MAC_SIZE - 1, NULL,
		"link-layer address, hex pairs joined by colons"),
	REC_STR(struct link_origin, broadcast, "Broadcast", REC_OPTIONAL, LINK_MAC_SIZE - 1,
		NULL, "link-layer broadcast address"),
	REC_STRLIST(struct link_origin, altnames, "AltNames", REC_OPTIONAL, MAX_ALTNAMES,
		check_altname, "alternative names"),
	NUMBER(LINK_TX_QUEUE_LEN, "TxQueueLen"),
	NUMBER(LINK_GROUP, "Group"),
	NUMBER(LINK_GSO_MAX_SIZE, "GSOMaxSize"),
	NUMBER(LINK_GSO_MAX_SEGS, "GSOMaxSegs"),
	NUMBER(LINK_GRO_MAX_SIZE, "GROMaxSize"),
	NUMBER(LINK_GSO_IPV4_MAX_SIZE, "GSOIPv4MaxSize"),
	NUMBER(LINK_GRO_IPV4_MAX_SIZE, "GROIPv4MaxSize"),
	NUMBER(LINK_MODE, "Mode"),
	NUMBER(LINK_PROTO_DOWN, "ProtoDown"),
	XDP(LINK_XDP_GENERIC, "XDPGeneric"),
	XDP(LINK_XDP_DRIVER, "XDPDriver"),
	XDP(LINK_XDP_OFFLOAD, "XDPOffload"),
	REC_STRLIST(struct link_origin, ethtool, "Ethtool", REC_OPTIONAL, ETHTOOL_SETTINGS,
		check_setting, "what ethtool(8) sets: common/netdev/ethtool/ethtool.h"),
	REC_INT(struct link_origin, flags, "Flags", REC_OPTIONAL, 0, UINT32_MAX,
		"IFF_* (linux/if.h)"),
	REC_INT(struct link_origin, addr_gen_mode, "AddrGenMode", REC_OPTIONAL, 0, UINT8_MAX,
		"IN6_ADDR_GEN_MODE_* (linux/if_link.h)"),
	REC_INT(struct link_origin, ifindex, "IfIndex", REC_OPTIONAL, 1, INT32_MAX,
		"number on the host"),
	REC_STR(struct link_origin, master, "Master", REC_OPTIONAL, ENCODED(IFNAMSIZ) - 1, NULL,
		"bridge, bond or VRF that it was a port of"),
	REC_BOOL(struct link_origin, up, "Up", REC_OPTIONAL, "administratively"),
	REC_RECS(struct link_origin, addresses, "Addresses", REC_OPTIONAL, MAX_ORIGIN_ADDRESSES,
		struct origin_address, &rec_origin_address, "permanent addresses"),
	REC_RECS(struct link_origin, routes, "Routes", REC_OPTIONAL, MAX_ORIGIN_ROUTES,
		struct origin_route, &rec_origin_route, "routes that the kernel does not add itself"),
	REC_RECS(struct link_origin, neighbors, "Neighbors", REC_OPTIONAL, MAX_ORIGIN_NEIGHBORS,
		struct origin_neighbor, &rec_origin_neighbor, "permanent neighbors"),
	REC_STR(struct link_origin, alias, "Alias", REC_OPTIONAL, ENCODED(LINK_ALIAS_SIZE) - 1,
		check_alias, "alias of before"),
	REC_STR(struct link_origin, kind, "Kind", REC_OPTIONAL, LINK_KIND_SIZE - 1, NULL,
		"kind of virtual link; unset: a device of a bus"),
	REC_STR(struct link_origin, parent, "Parent", REC_OPTIONAL, LINK_PARENT_SIZE - 1, NULL,
		"its device on the bus"),
	REC_STR(struct link_origin, boot, "Boot", REC_OPTIONAL, LINK_BOOT_SIZE - 1, NULL,
		"boot of the node (/proc/sys/kernel/random/boot_id)"));

/* --- from the link ------------------------------------------------------------------------ */

const char *link_boot(void)
{
	static char boot[LINK_BOOT_SIZE];
	cleanup_close int fd = -1;
	ssize_t n;

	if (*boot)
		return boot;
	fd = open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC);
	n = fd < 0 ? -1 : read(fd, boot, sizeof(boot) - 1);
	boot[MAX(n, 0)] = '\0';
	boot[strspn(boot, "0123456789abcdef-")] = '\0';
	return boot;
}

bool link_is_of_this_boot(const struct link_origin *origin)
{
	return !origin->boot || !*link_boot() || strcmp(origin->boot, link_boot()) == 0;
}

static void keep_addresses(struct link_origin *ret, const struct address_list *list)
{
	ret->addresses.v = xcalloc(list->n, sizeof(*ret->addresses.v));
	ret->addresses.n = list->n;
	for (size_t i = 0; i < list->n; i++)
		origin_address_set(&ret->addresses.v[i], &list->v[i]);
}

static void keep_routes(struct link_origin *ret, const struct route_list *list)
{
	ret->routes.v = xcalloc(MAX_ORIGIN_ROUTES, sizeof(*ret->routes.v));
	for (size_t i = 0; i < list->n; i++) {
		if (route_is_of_the_kernel(&list->v[i]))
			continue;
		if (ret->routes.n == MAX_ORIGIN_ROUTES) {
			LOG(WARN, FIELDS(F("device", ret->name)),
				"link has more than %d routes: the others will not be restored",
				MAX_ORIGIN_ROUTES);
			break;
		}
		origin_route_set(&ret->routes.v[ret->routes.n++], &list->v[i]);
	}
}

static void keep_neighbors(struct link_origin *ret, const struct neighbor_list *list)
{
	ret->neighbors.n = MIN(list->n, (size_t)MAX_ORIGIN_NEIGHBORS);
	ret->neighbors.v = xcalloc(ret->neighbors.n, sizeof(*ret->neighbors.v));
	for (size_t i = 0; i < ret->neighbors.n; i++)
		origin_neighbor_set(&ret->neighbors.v[i], &list->v[i]);
	if (list->n > MAX_ORIGIN_NEIGHBORS)
		LOG(WARN, FIELDS(F("device", ret->name)),
			"link has more than %d permanent neighbors: the others will not be restored",
			MAX_ORIGIN_NEIGHBORS);
}

/* A link that is down has neither. */
[[nodiscard]] static int read_routing(
	struct nl *nl, const struct link_info *link, struct link_origin *ret, struct err *err)
{
	cleanup_route_list struct route_list routes = {};
	cleanup_neighbor_list struct neighbor_list neighbors = {};

	if (!link->up)
		return 0;
	if (nl_route_list(nl, link->ifindex, &routes, err) < 0 ||
		nl_neighbor_list(nl, link->ifindex, &neighbors, err) < 0)
		return -1;
	keep_routes(ret, &routes);
	keep_neighbors(ret, &neighbors);
	return 0;
}

[[nodiscard]] static int read_master(struct nl *nl, const struct link_info *link, struct link_origin *ret, struct err *err)
{
	cleanup_link_info struct link_info master = {};

	if (!link->master)
		return 0;
	if (nl_link_get_by_index(nl, (int)link->master, &master, err) < 0)
		return -1;
	ret->master = link_text_encode(master.name);
	return 0;
}

int link_origin_read(
	struct nl *nl, const struct link_info *link, struct link_origin *ret, struct err *err)
{
	cleanup_address_list struct address_list addresses = {};

	*ret = (struct link_origin){
		.name = xstrdup(link->name),
		.mac = dup_unless_empty(link->mac),
		.broadcast = dup_unless_empty(link->broadcast),
		.flags = {.v = link->flags & LINK_FLAGS, .set = true},
		.addr_gen_mode = {.v = link->addr_gen_mode, .set = link->addr_gen_mode >= 0},
		.ifindex = {.v = link->ifindex, .set = true},
		.up = {.v = link->up, .set = true},
		.alias = link_is_marked(link) || !*link->alias ? NULL
							       : link_text_encode(link->alias),
		.kind = dup_unless_empty(link->kind),
		.parent = dup_unless_empty(link->parent),
	};
	for (int i = 0; i < LINK_NUMBER_MAX; i++)
		ret->numbers[i] =
			(struct rec_int){.v = link->numbers[i], .set = link->known >> i & 1};
	for (int i = 0; i < LINK_XDP_MAX; i++)
		ret->xdp[i] = int_unless(link->xdp[i], 0);
	for (size_t i = 0; i < link->altnames.n; i++) {
		cleanup_free char *altname = link_text_encode(link->altnames.v[i]);

		strlist_add(&ret->altnames, altname);
	}
	if (read_master(nl, link, ret, err) < 0 || nl_address_list(nl, link->ifindex, &addresses, err) < 0)
		return -1;
	keep_addresses(ret, &addresses);
	return 0;
}

int link_origin_of(
	struct nl *nl, const struct link_info *link, struct link_origin *ret, struct err *err)
{
	if (link_origin_read(nl, link, ret, err) < 0 || read_routing(nl, link, ret, err) < 0)
		return -1;
	/* a virtual link ends with its claim, so it has no next owner */
	return *link->kind ? 0 : ethtool_read(nl, link->name, &ret->ethtool, err);
}

bool link_origin_has_source(const struct link_origin *origin, const struct ip_prefix *address)
{
	struct ip_prefix source;

	for (size_t i = 0; i < origin->routes.n; i++)
		if (ip_prefix_parse(origin->routes.v[i].source, &source) && ip_address_equal(&source, address))
			return true;
	return false;
}
