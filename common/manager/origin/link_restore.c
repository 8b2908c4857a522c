/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A link is restored from its record, then compared with it.
 *
 * What a pod can set (do_setlink(), net/core/rtnetlink.c) and a move keeps would reach the next
 * pod: it is in the record or, as BPF programs of XDP and tcx, detached. Nothing is needed for
 * - what the move ends (__dev_change_net_namespace(), net/core/dev.c): qdiscs and tc filters, a
 *   master in the pod, more addresses of the link layer, sysctls, the token of IPv6;
 * - links on top, which link_move.c deletes in the pod;
 * - IFLA_OPERSTATE, which the kernel sets when the link goes up;
 * - what no virtual function has: IFLA_MAP, IFLA_CARRIER, IFLA_VFINFO_LIST, IFLA_VF_PORTS.
 * What sysfs and the netdev family have of queues and NAPI, threaded NAPI among it, stays as the pod
 * left it: dmgr-sriov can reset a function instead (dmgr-sriov/handover/handover.c).
 *
 * A link always comes back, whatever has become of the host meanwhile. A value that the kernel
 * refuses to take back (see link_is_refusal()) is a difference that is reported, the link's name and
 * alternative names included: where another link has its name it keeps the one that it travelled
 * under. A request that could not be carried out is a failure, and the call is to be repeated.
 */
#include "common/manager/origin/link_restore.h"

#include <errno.h>
#include <inttypes.h>
#include <linux/if_addr.h>
#include <string.h>
#include <strings.h>

#include "common/base/log.h"
#include "common/base/random.h"
#include "common/netdev/ethtool/ethtool.h"
#include "common/netdev/links/tcx.h"

#define TRAVEL_PREFIX "nc" /* and 13 hex digits: a name as long as one can be */
static_assert(IFNAMSIZ == sizeof(TRAVEL_PREFIX) + 13, "13 digits");

/* --- names -------------------------------------------------------------------------------- */

void link_travel_name(char out[static IFNAMSIZ])
{
	(void)snprintf(out, IFNAMSIZ, TRAVEL_PREFIX "%013" PRIx64, random_u64() & ((UINT64_C(1) << 52) - 1));
}

static bool is_travel_name(const char *name)
{
	return str_has_prefix(name, TRAVEL_PREFIX) && strlen(name) == IFNAMSIZ - 1 &&
	       strspn(name + strlen(TRAVEL_PREFIX), "0123456789abcdef") ==
		       IFNAMSIZ - 1 - strlen(TRAVEL_PREFIX);
}

int link_drop_altnames(struct nl *nl, const struct link_info *link, const struct strlist *keep,
	struct err *err)
{
	struct err failed;
	int rc = 0;

	for (size_t i = 0; i < link->altnames.n; i++) {
		const char *altname = link->altnames.v[i];
		cleanup_free char *text = link_text_encode(altname);

		if (strlist_has(keep, text) ||
			nl_link_del_altname(nl, link->ifindex, altname, &failed) == 0 ||
			failed.kind == ERR_NOT_FOUND)
			continue;
		*err = failed;
		rc = -1;
	}
	return rc;
}

static bool has_altname(struct nl *nl, int ifindex, const char *altname)
{
	cleanup_link_info struct link_info link = {};
	struct err err;

	return nl_link_get(nl, altname, &link, &err) == 0 && link.ifindex == ifindex;
}

int link_ensure_down(struct nl *nl, struct link_info *link, struct err *err)
{
	if (link->up && nl_link_set_up(nl, link->ifindex, false, err) < 0)
		return -1;
	link->up = false;
	return 0;
}

int link_rename(struct nl *nl, struct link_info *link, const char *name, struct err *err)
{
	if (strcmp(link->name, name) == 0)
		return 0;
	/* before 6.2 most links cannot be renamed while they are up */
	if (link_ensure_down(nl, link, err) < 0 || nl_link_set_name(nl, link->ifindex, name, err) < 0)
		return -1;
	(void)snprintf(link->name, sizeof(link->name), "%s", name);
	return 0;
}

/* --- restoring ---------------------------------------------------------------------------- */

bool link_is_refusal(const struct err *err)
{
	switch (err->sys) {
	case 0: return err->kind == ERR_INVALID; /* by our own side: the record's is no value */
	case EAGAIN:
	case EBUSY:
	case EINTR:
	case EIO:
	case ENOBUFS:
	case ENODEV:
	case ENOMEM:
	case ETIMEDOUT: return false;
	default: return true;
	}
}

/* A restoration under way. It goes on past a step that fails, so that as much as possible is as it
 * was. */
struct restoring {
	struct nl *host;
	struct link_info *link;
	const struct link_origin *origin;
	bool from_pod;      /* its name may be one that the pod gave it */
	struct strlist refused; /* what the kernel said to each value that it refused */
	struct err failure; /* the first request that could not be carried out */
};

static void note_failure(struct restoring *r, const struct err *err)
{
	if (link_is_refusal(err))
		strlist_add(&r->refused, err->message);
	else if (r->failure.kind == ERR_NONE)
		r->failure = *err;
}

[[nodiscard]] static int restore_altnames(struct restoring *r, struct err *err)
{
	return link_drop_altnames(r->host, r->link, &r->origin->altnames, err);
}

/* Its own or, where that is another link's by now, one that nothing has: the pod's is not left on
 * the host. */
[[nodiscard]] static int restore_name(struct restoring *r, struct err *err)
{
	char name[IFNAMSIZ];

	if (link_rename(r->host, r->link, r->origin->name, err) == 0)
		return 0;
	if (!r->from_pod || !link_is_refusal(err) || is_travel_name(r->link->name))
		return -1;
	strlist_add(&r->refused, err->message);
	link_travel_name(name);
	return link_rename(r->host, r->link, name, err);
}

/* A program that a BPF link holds stays until the owner closes that: asking again would not
 * help. */
static void note_held_program(struct restoring *r, const struct err *err)
{
	if (err->sys == EBUSY)
		strlist_add(&r->refused, err->message);
	else
		note_failure(r, err);
}

/* A virtual link ends with its claim, so it has no next owner. */
[[nodiscard]] static int detach_tcx(struct restoring *r, struct err *err)
{
	const bool is_of_a_bus = !*r->link->kind;

	if (r->from_pod && is_of_a_bus && tcx_detach_all(r->link->ifindex, err) < 0)
		note_held_program(r, err);
	return 0;
}

/* A program that the link did not have before sees and changes what the next pod receives. While
 * one is attached, a driver may refuse an MTU. */
[[nodiscard]] static int detach_xdp(struct restoring *r, struct err *err)
{
	if (!r->from_pod && !link_is_of_this_boot(r->origin))
		return 0;
	for (int i = 0; i < LINK_XDP_MAX; i++)
		if (r->link->xdp[i] != r->origin->xdp[i].v &&
			nl_link_detach_xdp(r->host, r->link->ifindex, (enum link_xdp)i, err) < 0)
			note_held_program(r, err);
	return 0;
}

/* final: what fails is noted; else it is tried again in the end, when others are as they were. */
static void restore_numbers(struct restoring *r, const struct link_info *link, bool final)
{
	struct err err;

	for (int i = 0; i < LINK_NUMBER_MAX; i++) {
		const struct rec_int *was = &r->origin->numbers[i];

		if (was->set && (link->known >> i & 1) && was->v != link->numbers[i] &&
			nl_link_set_number(r->host, link->ifindex, (enum link_number)i,
				(uint32_t)was->v, &err) < 0 &&
			final)
			note_failure(r, &err);
	}
}

[[nodiscard]] static int restore_numbers_first(struct restoring *r, struct err *err UNUSED)
{
	restore_numbers(r, r->link, false);
	return 0;
}

/* While it is down: many drivers refuse it otherwise. */
[[nodiscard]] static int restore_mac(struct restoring *r, struct err *err)
{
	const char *mac = r->origin->mac;

	if (!mac || strcasecmp(mac, r->link->mac) == 0 ||
		(!r->from_pod && !link_is_of_this_boot(r->origin)))
		return 0;
	if (link_ensure_down(r->host, r->link, err) < 0)
		note_failure(r, err);
	return nl_link_set_mac(r->host, r->link->ifindex, mac, err);
}

[[nodiscard]] static int restore_broadcast(struct restoring *r, struct err *err)
{
	const char *was = r->origin->broadcast;

	if (!was || strcmp(was, r->link->broadcast) == 0)
		return 0;
	return nl_link_set_broadcast(r->host, r->link->ifindex, was, err);
}

/* A record of another boot's says it as another kernel or driver understood it. */
[[nodiscard]] static int restore_ethtool(struct restoring *r, struct err *err)
{
	const struct strlist *was = &r->origin->ethtool;
	cleanup_strlist struct strlist is = {};

	if (was->n == 0 || !link_is_of_this_boot(r->origin))
		return 0;
	if (ethtool_read(r->host, r->link->name, &is, err) < 0)
		return -1;
	return ethtool_restore(r->host, r->link->name, was, &is, err);
}

[[nodiscard]] static int add_altnames(struct restoring *r, struct err *err)
{
	for (size_t i = 0; i < r->origin->altnames.n; i++) {
		char altname[LINK_ALTNAME_SIZE];

		link_text_decode(r->origin->altnames.v[i], altname, sizeof(altname));
		/* it may have it by now: udev names what arrives, too */
		if (!strlist_has(&r->link->altnames, altname) &&
			nl_link_add_altname(r->host, r->link->ifindex, altname, err) < 0 &&
			!has_altname(r->host, r->link->ifindex, altname))
			note_failure(r, err);
	}
	return 0;
}

[[nodiscard]] static int restore_flags(struct restoring *r, struct err *err)
{
	const struct rec_int *was = &r->origin->flags;

	if (!was->set || (r->link->flags & LINK_FLAGS) == was->v)
		return 0;
	return nl_link_set_flags(r->host, r->link->ifindex, (unsigned)was->v, err);
}

/* Before it is up: that is when the kernel makes the address. */
[[nodiscard]] static int restore_addr_gen_mode(struct restoring *r, struct err *err)
{
	const struct rec_int *was = &r->origin->addr_gen_mode;

	if (!was->set || r->link->addr_gen_mode < 0 || r->link->addr_gen_mode == was->v)
		return 0;
	return nl_link_set_addr_gen_mode(r->host, r->link->ifindex, (int)was->v, err);
}

/* Before it is up: a bond takes only links that are down. */
[[nodiscard]] static int restore_master(struct restoring *r, struct err *err)
{
	cleanup_link_info struct link_info master = {};
	char name[IFNAMSIZ];

	if (!r->origin->master || r->link->master)
		return 0;
	link_text_decode(r->origin->master, name, sizeof(name));
	if (nl_link_get(r->host, name, &master, err) == 0)
		return nl_link_set_master(r->host, r->link->ifindex, master.ifindex, err);
	if (err->kind != ERR_NOT_FOUND)
		return -1;
	strlist_add(&r->refused, err->message);
	return 0;
}

[[nodiscard]] static int restore_up(struct restoring *r, struct err *err)
{
	const struct rec_bool *was = &r->origin->up;

	if (!was->set || was->v == r->link->up)
		return 0;
	return nl_link_set_up(r->host, r->link->ifindex, was->v, err);
}

/* Whether addresses and routes can be as they were: addresses are labelled with its name, and a rename would number
 * the labels. */
static bool has_its_name(const struct restoring *r)
{
	return strcmp(r->link->name, r->origin->name) == 0;
}

/* A route's source must be in use, which an address of IPv6 is not before other hosts have been asked for it: the
 * flag is taken from it when it has its routes. */
[[nodiscard]] static int restore_addresses(struct restoring *r, struct err *err)
{
	for (size_t i = 0; has_its_name(r) && i < r->origin->addresses.n; i++) {
		struct link_address a;

		origin_address_get(&r->origin->addresses.v[i], &a);
		if (link_origin_has_source(r->origin, &a.local))
			a.flags |= IFA_F_NODAD;
		/* a link that was on the host all the time has them still */
		if (nl_address_add(r->host, r->link->ifindex, &a, err) < 0 && err->kind != ERR_CONFLICT) {
			(void)err_wrap(err, "adding %s", r->origin->addresses.v[i].local);
			note_failure(r, err);
		}
	}
	return 0;
}

/* In a conflict the link has it still, or another link has it by now, which the comparison finds. */
static void restore_route(struct restoring *r, const struct link_route *route)
{
	struct err err;

	if (nl_route_add(r->host, route, &err) == 0 || err.kind == ERR_CONFLICT)
		return;
	(void)err_wrap(&err, "adding the route to %s", ip_prefix_text(&route->destination).s);
	note_failure(r, &err);
}

/* Those without a gateway first: by them the gateways are reached. */
[[nodiscard]] static int restore_routes(struct restoring *r, struct err *err UNUSED)
{
	for (int with_gateway = 0; has_its_name(r) && with_gateway < 2; with_gateway++)
		for (size_t i = 0; i < r->origin->routes.n; i++) {
			struct link_route route;

			origin_route_get(&r->origin->routes.v[i], r->link->ifindex, &route);
			if ((route.gateway.bits > 0) == with_gateway)
				restore_route(r, &route);
		}
	return 0;
}

[[nodiscard]] static int restore_address_flags(struct restoring *r, struct err *err)
{
	for (size_t i = 0; has_its_name(r) && i < r->origin->addresses.n; i++) {
		struct link_address a;

		origin_address_get(&r->origin->addresses.v[i], &a);
		if (ip_prefix_is_v6(&a.local) && !(a.flags & IFA_F_NODAD) && link_origin_has_source(r->origin, &a.local) &&
			nl_address_change(r->host, r->link->ifindex, &a, err) < 0)
			note_failure(r, err);
	}
	return 0;
}

[[nodiscard]] static int restore_neighbors(struct restoring *r, struct err *err)
{
	for (size_t i = 0; i < r->origin->neighbors.n; i++) {
		struct link_neighbor neighbor;

		origin_neighbor_get(&r->origin->neighbors.v[i], &neighbor);
		if (nl_neighbor_set(r->host, r->link->ifindex, &neighbor, err) < 0) {
			(void)err_wrap(err, "adding neighbor %s", r->origin->neighbors.v[i].address);
			note_failure(r, err);
		}
	}
	return 0;
}

static void restore(struct restoring *r)
{
	static int (*const steps[])(struct restoring *r, struct err *err) = {
		restore_altnames, /* first: its name might have become one of them */
		restore_name, detach_tcx, detach_xdp, restore_numbers_first, restore_mac,
		restore_broadcast, restore_ethtool, add_altnames, restore_flags,
		restore_addr_gen_mode, restore_master, restore_up,
		restore_addresses, /* up: else those of IPv6 are lost again, and so are the next */
		restore_routes, restore_address_flags, restore_neighbors,
	};
	struct err err;

	for (size_t i = 0; i < ARRAY_SIZE(steps); i++)
		if (steps[i](r, &err) < 0)
			note_failure(r, &err);
}

/* --- comparing ---------------------------------------------------------------------------- */

/* Whether one of the n records at v equals rec. */
static bool has_record(const struct rec_desc *desc, const void *v, size_t n, const void *rec)
{
	for (size_t i = 0; i < n; i++)
		if (rec_equal(desc, (const char *)v + i * desc->size, rec))
			return true;
	return false;
}

static void compare_int(
	struct strlist *to, const char *what, const struct rec_int *was, const struct rec_int *is)
{
	if (was->set && is->set && was->v != is->v)
		strlist_printf(to, "%s is %lld, was %lld", what, (long long)is->v, (long long)was->v);
}

static void compare_text(struct strlist *to, const char *what, const char *was, const char *is)
{
	if (was && (!is || strcmp(was, is) != 0))
		strlist_printf(to, "%s is %s, was %s", what, is ? is : "none", was);
}

static void compare_lists(
	struct strlist *to, const char *what, const struct strlist *was, const struct strlist *is)
{
	for (size_t i = 0; i < was->n; i++)
		if (!strlist_has(is, was->v[i]))
			strlist_printf(to, "%s %s is missing", what, was->v[i]);
}

static void compare(struct strlist *to, const struct link_origin *was, const struct link_origin *is)
{
	const bool same_boot = link_is_of_this_boot(was);

	compare_text(to, "name", was->name, is->name);
	if (same_boot && !(was->mac && is->mac && strcasecmp(was->mac, is->mac) == 0))
		compare_text(to, "address", was->mac, is->mac);
	compare_text(to, "broadcast address", was->broadcast, is->broadcast);
	for (int i = 0; i < LINK_NUMBER_MAX; i++)
		compare_int(to, link_number_name((enum link_number)i), &was->numbers[i],
			&is->numbers[i]);
	for (int i = 0; same_boot && i < LINK_XDP_MAX; i++)
		if (was->xdp[i].v != is->xdp[i].v)
			strlist_printf(to, "XDP program is %lld, was %lld (0: none)",
				(long long)is->xdp[i].v, (long long)was->xdp[i].v);
	if (same_boot)
		compare_lists(to, "what ethtool sets:", &was->ethtool, &is->ethtool);
	compare_int(to, "flags", &was->flags, &is->flags);
	compare_int(to, "addrgenmode", &was->addr_gen_mode, &is->addr_gen_mode);
	if (same_boot)
		compare_int(to, "ifindex", &was->ifindex, &is->ifindex);
	compare_text(to, "master", was->master, is->master);
	if (was->up.set && was->up.v != is->up.v)
		strlist_printf(to, was->up.v ? "is down, was up" : "is up, was down");
	compare_lists(to, "alternative name", &was->altnames, &is->altnames);
	LIST_FOR_EACH (const struct origin_address, address, &was->addresses)
		if (!LIST_FIND(&is->addresses, local, address->local))
			strlist_printf(to, "address %s is missing", address->local);
	LIST_FOR_EACH (const struct origin_route, route, &was->routes)
		if (!has_record(&rec_origin_route, is->routes.v, is->routes.n, route))
			strlist_printf(to, "route to %s is missing", route->destination);
	LIST_FOR_EACH (const struct origin_neighbor, neighbor, &was->neighbors)
		if (!has_record(&rec_origin_neighbor, is->neighbors.v, is->neighbors.n, neighbor))
			strlist_printf(to, "neighbor %s is missing", neighbor->address);
}

/* Reports what is not as it was: the link is back, so this is no failure, but an operator's to
 * know. */
static void report(const struct restoring *r, const struct link_info *link)
{
	cleanup_strlist struct strlist differences = {};
	cleanup_free char *differing = NULL, *refused = strlist_join(&r->refused, "; "), *all = NULL;
	struct link_origin now = {};
	struct err err = ERR_INIT;

	if (link_origin_of(r->host, link, &now, &err) == 0)
		compare(&differences, r->origin, &now);
	rec_fini(&rec_link_origin, &now);
	differing = strlist_join(&differences, ", ");
	all = xasprintf("%s%s%s", differing, *differing && *refused ? "; " : "", refused);
	if (*all)
		LOG(WARN, FIELDS(F("device", r->origin->name), F("err", all)),
			"link is on the host, but some of its settings could not be restored");
}

/* The numbers once more, as one may have changed another, and what has come of it all. */
[[nodiscard]] static int restore_rest(struct restoring *r, struct err *err)
{
	cleanup_link_info struct link_info again = {}, now = {};

	if (nl_link_get_by_index(r->host, r->link->ifindex, &again, err) < 0)
		return -1;
	restore_numbers(r, &again, true);
	if (r->failure.kind != ERR_NONE) {
		*err = r->failure;
		return -1;
	}
	if (nl_link_get_by_index(r->host, again.ifindex, &now, err) < 0)
		return -1;
	report(r, &now);
	return 0;
}

int link_restore(struct nl *host, struct link_info *link, const struct link_origin *origin,
	bool from_pod, struct err *err)
{
	struct restoring r = {
		.host = host, .link = link, .origin = origin, .from_pod = from_pod};
	int rc;

	restore(&r);
	rc = restore_rest(&r, err);
	strlist_fini(&r.refused);
	return rc < 0 ? err_wrap(err, "restoring '%s'", origin->name) : 0;
}
