/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The operations for dummy interfaces.
 *
 * A device is only a name, dummy0 to dummy<count - 1>, until a claim is prepared. Then the link
 * of that name is created on the host and marked. It is moved into the pod and deleted there, by
 * the detach or with the namespace; it never returns to the host.
 *
 * The kernel cannot set an alias when it creates a link, so for a moment the link has no mark.
 * Until then it is in a group of its own (IFLA_GROUP, which can be set at creation); one request
 * sets the mark and removes the link from the group. So a link that a crash left without a mark
 * is recognised, and the next audit deletes it. Setup also uses the dummy0 that the kernel's
 * module creates on some systems.
 *
 * Deleting a link takes 10 to 20 ms, and deleting all links of a group takes no longer. So
 * free() only removes the mark and puts the link into that group, which is fast. The links of
 * the group are deleted after the answer, or by the next audit.
 *
 * On the host the mark decides. A link with another claim's mark is neither used nor deleted, so
 * the late clean-up of an old claim never deletes a new claim's link, and a dummy link that an
 * administrator created is not deleted for a claim that had the name before. A link of another
 * kind is never changed, even if it is called dummy0.
 *
 * In the pod the operations are those of all links that are created for a claim:
 * common/manager/link_made.h.
 */
#include "dmgr-dummy/dummy.h"

#include <string.h>

#include "common/base/log.h"
#include "common/manager/link_made.h"

#define NAME_PREFIX "dummy"

/* "nclm": the group of links that are not marked yet. Other links in it are ignored unless they
 * have our names. */
#define GROUP_UNMARKED 0x6e636c6d

/* --- records ------------------------------------------------------------------------------ */

/* The state as the Cilium Network Driver writes it, including zero values. */
struct dummy_state {
	char *name, *hw_addr;
	struct rec_int mtu, flags;
	struct rec_int ifindex; /* additional field: index of a prepared device's link */
};

static RECORD(rec_dummy_state, struct dummy_state, "dummy device", NULL,
	"state of a dummy device",
	REC_STR(struct dummy_state, name, "Name", REC_REQUIRED, IFNAMSIZ - 1, NULL, "link"),
	REC_STR(struct dummy_state, hw_addr, "HWAddr", REC_ALWAYS, LINK_MAC_SIZE, NULL,
		"unused"),
	REC_INT(struct dummy_state, mtu, "MTU", REC_ALWAYS, 0, INT32_MAX, "unused"),
	REC_INT(struct dummy_state, flags, "Flags", REC_ALWAYS, 0, UINT32_MAX, "unused"),
	REC_INT(struct dummy_state, ifindex, "IfIndex", REC_OPTIONAL, 1, INT32_MAX,
		"number of the link of a prepared device"));

static struct packed *encode_state(char *name, int ifindex)
{
	const struct dummy_state state = {
		.name = name,
		.mtu = {.set = true},
		.flags = {.set = true},
		.ifindex = {.v = ifindex, .set = ifindex > 0},
	};

	return rec_packed(&rec_dummy_state, &state);
}

/* Each device has an address of its own, so it is known before the link exists: "02" is for addresses that nobody has
 * assigned, "nc" for this program. The links are connected to nothing, so other nodes can have the same. */
static void format_mac(const char *name, char out[static LINK_MAC_SIZE])
{
	const unsigned n = (unsigned)strtoul(name + strlen(NAME_PREFIX), NULL, 10);

	(void)snprintf(out, LINK_MAC_SIZE, "02:6e:63:00:%02x:%02x", n >> 8 & 0xff, n & 0xff);
}

/* ifindex 0: there is no link, or its number is not known. mac "": as the link will have it. */
static void make_device(const char *name, int ifindex, const char *mac, struct device *ret)
{
	char own_mac[LINK_MAC_SIZE];

	format_mac(name, own_mac);
	*ret = (struct device){
		.name = xstrdup(name),
		.if_name = xstrdup(name),
		.kernel_if_name = xstrdup(name),
		.mac = xstrdup(*mac ? mac : own_mac),
	};
	ret->state = encode_state(ret->name, ifindex);
	ret->attributes = packed_take(json_pack(
		"{s{ss}s{ss}}", "ifName", "string", name, "kernelIfName", "string", name));
}

static void format_name(unsigned n, char out[static IFNAMSIZ])
{
	(void)snprintf(out, IFNAMSIZ, NAME_PREFIX "%u", n);
}

/* Whether it is the name of one of ours, of this configuration or an earlier one. */
static bool is_name(const char *name)
{
	char canonical[IFNAMSIZ];
	int64_t n;

	if (!str_has_prefix(name, NAME_PREFIX) ||
		parse_i64(name + strlen(NAME_PREFIX), 0, DUMMY_MAX_COUNT - 1, &n) < 0)
		return false;
	format_name((unsigned)n, canonical);
	return strcmp(name, canonical) == 0;
}

[[nodiscard]] static int check_state(const void *state, const char *device, struct err *err)
{
	const struct dummy_state *s = state;

	if (!is_name(device))
		return err_set(err, ERR_INVALID, "'%s' is not a dummy device", device);
	if (strcmp(s->name, device) != 0)
		return err_set(err, ERR_INVALID, "state.Name is not '%s'", device);
	return 0;
}

static struct made_link made_link(void *ctx, const struct manager_device *d)
{
	const struct dummy_state *state = d->state;
	const struct dummy *dummy = ctx;

	return (struct made_link){.kind = dummy->kind, .ifindex = (int)state->ifindex.v};
}

/* --- configuration and inventory ---------------------------------------------------------- */

[[nodiscard]] static int configure(void *ctx, const void *config, struct err *err UNUSED)
{
	const struct dummy_config *c = config;
	struct dummy *d = ctx;

	d->count = (unsigned)c->count.v;
	return 0;
}

[[nodiscard]] static int discover(void *ctx, struct device_list *ret, struct err *err UNUSED)
{
	const struct dummy *d = ctx;
	char name[IFNAMSIZ];

	ret->devices.v = xcalloc(d->count, sizeof(*ret->devices.v));
	ret->devices.n = d->count;
	for (unsigned i = 0; i < d->count; i++) {
		format_name(i, name);
		make_device(name, 0, "", &ret->devices.v[i]);
	}
	return 0;
}

[[nodiscard]] static int restore(
	void *ctx, struct manager_device *d, struct device *ret, struct err *err UNUSED)
{
	make_device(d->name, made_link(ctx, d).ifindex, "", ret);
	return 0;
}

/* --- unmarked links ----------------------------------------------------------------------- */

static bool is_dummy(const struct dummy *d, const struct link_info *link)
{
	return strcmp(link->kind, d->kind) == 0;
}

static bool is_in_group(const void *ctx UNUSED, const struct link_info *link)
{
	return link->numbers[LINK_GROUP] == GROUP_UNMARKED;
}

/* No link is set up meanwhile, because this process handles one call at a time. */
static bool is_unmarked(const struct dummy *d, const struct link_info *link)
{
	return is_in_group(NULL, link) && !*link->alias && is_dummy(d, link) &&
	       is_name(link->name);
}

[[nodiscard]] static int delete_each(struct dummy *d, const struct link_list *links, struct err *err)
{
	for (size_t i = 0; i < links->n; i++)
		if (is_unmarked(d, &links->v[i]) &&
			nl_link_del(&d->host.nl, links->v[i].ifindex, err) < 0 &&
			err->kind != ERR_NOT_FOUND)
			return -1;
	return 0;
}

/* All at once, unless another owner's link is in the group. n of the links are ours. */
[[nodiscard]] static int delete_unmarked(struct dummy *d, const struct link_list *links, size_t n, struct err *err)
{
	if (n == 0 || n < links->n)
		return delete_each(d, links, err);
	return nl_link_del_group(&d->host.nl, GROUP_UNMARKED, err) < 0 && err->kind != ERR_NOT_FOUND ? -1 : 0;
}

[[nodiscard]] static int tidy(void *ctx, struct err *err)
{
	cleanup_link_list struct link_list found = {};
	struct dummy *d = ctx;
	size_t n = 0;

	if (nl_link_find_all(&d->host.nl, is_in_group, NULL, &found, err) < 0)
		return -1;
	for (size_t i = 0; i < found.n; i++)
		n += is_unmarked(d, &found.v[i]);
	if (delete_unmarked(d, &found, n, err) < 0)
		return -1;
	if (n > 0 && !d->released)
		LOG(INFO, NO_FIELDS,
			"deleted %zu link%s that belonged to no claim: a crash had interrupted the work",
			n, plural(n));
	d->released = false;
	return 0;
}

/* --- setup -------------------------------------------------------------------------------- */

/* ERR_CONFLICT unless the link is a dummy link without a mark or with this claim's. */
[[nodiscard]] static int check_link(const struct dummy *dummy, const struct link_info *link,
	const struct manager_device *d, struct err *err)
{
	if (!is_dummy(dummy, link))
		return err_set(err, ERR_CONFLICT,
			"the name '%s' is taken by a link of kind '%s', not '%s'", link->name,
			*link->kind ? link->kind : "physical", dummy->kind);
	return link_check_owner(link, d->name, d->mark, err);
}

[[nodiscard]] static int set_mark(struct dummy *dummy, const struct manager_device *d, struct link_info *ret_link,
	struct err *err)
{
	if (link_get_named(&dummy->host.nl, d->name, ret_link, err) < 0 ||
		check_link(dummy, ret_link, d, err) < 0)
		return -1;
	if (strcmp(ret_link->alias, d->mark) == 0)
		return 0;
	return nl_link_set_alias_and_group(&dummy->host.nl, ret_link->ifindex, d->mark, 0, err);
}

/* Whether the link that has the name already can be the claim's. */
[[nodiscard]] static int check_adoption(struct dummy *dummy, const struct manager_device *d, struct err *err)
{
	cleanup_link_info struct link_info link = {};

	if (link_get_named(&dummy->host.nl, d->name, &link, err) < 0) {
		if (*link.name)
			err->kind = ERR_CONFLICT;
		return err_wrap(err, "dummy interface %s exists but could not be read", d->name);
	}
	return check_link(dummy, &link, d, err);
}

[[nodiscard]] static int add(struct dummy *dummy, const char *name, struct err *err)
{
	struct nl *host = &dummy->host.nl;
	char mac[LINK_MAC_SIZE];
	int rc;

	format_mac(name, mac);
	rc = nl_link_add(host, name, dummy->kind, mac, GROUP_UNMARKED, err);

	/* a former claim's, not deleted yet */
	if (rc < 0 && err->kind == ERR_CONFLICT && dummy->released && tidy(dummy, err) == 0)
		return nl_link_add(host, name, dummy->kind, mac, GROUP_UNMARKED, err);
	return rc;
}

[[nodiscard]] static int create(struct dummy *dummy, const struct manager_device *d, struct err *err)
{
	if (add(dummy, d->name, err) == 0)
		return 0;
	if (err->kind != ERR_CONFLICT)
		return err_wrap(err, "failed to create dummy interface %s", d->name);
	return check_adoption(dummy, d, err);
}

/* Adopts a dummy link of that name which no claim has, so it can be repeated. */
[[nodiscard]] static int setup(void *ctx, struct manager_device *d, struct device *ret, struct err *err)
{
	cleanup_link_info struct link_info link = {};

	if (create(ctx, d, err) < 0)
		return -1;
	if (set_mark(ctx, d, &link, err) < 0)
		return err_wrap(err, "failed to mark dummy interface %s", d->name);
	make_device(d->name, link.ifindex, link.mac, ret);
	return 0;
}

/* --- free --------------------------------------------------------------------------------- */

/* A CNI plugin has moved the link, and may have returned it with any name and alias. 1: no link has its number. */
[[nodiscard]] static int free_after_cni(
	struct dummy *dummy, const struct manager_device *d, int ifindex, struct err *err)
{
	cleanup_link_info struct link_info link = {};

	if (nl_link_get_by_index(&dummy->host.nl, ifindex, &link, err) < 0)
		return err->kind == ERR_NOT_FOUND ? 1 : -1;
	if (!is_dummy(dummy, &link) || link_is_anothers(&link, d->name, d->mark)) {
		manager_leave_alone(d, &link);
		return 0;
	}
	if (nl_link_del(&dummy->host.nl, link.ifindex, err) < 0 && err->kind != ERR_NOT_FOUND)
		return -1;
	return 0;
}

[[nodiscard]] static int free_link(void *ctx, struct manager_device *d, struct err *err)
{
	cleanup_link_info struct link_info link = {};
	const int ifindex = made_link(ctx, d).ifindex;
	struct dummy *dummy = ctx;
	int rc = 1;

	if (d->alloc->by_cni.v && ifindex)
		rc = free_after_cni(dummy, d, ifindex, err);
	if (rc <= 0)
		return rc;
	if (link_get_named(&dummy->host.nl, d->name, &link, err) < 0)
		return err->kind == ERR_NOT_FOUND ? 0 : -1;
	if (!is_unmarked(dummy, &link)) {
		if (!is_dummy(dummy, &link) || strcmp(link.alias, d->mark) != 0) {
			manager_leave_alone(d, &link);
			return 0;
		}
		if (nl_link_set_alias_and_group(
			    &dummy->host.nl, link.ifindex, "", GROUP_UNMARKED, err) < 0)
			return err->kind == ERR_NOT_FOUND ? 0 : -1;
	}
	dummy->released = true;
	return 1;
}

static bool leftover(
	void *ctx, const struct link_info *link, const char *device, struct device *ret)
{
	if (!is_dummy(ctx, link) || !is_name(device) || strcmp(link->name, device) != 0)
		return false;
	make_device(device, 0, "", ret);
	return true;
}

const struct manager_ops dummy_ops = {
	.type = &manager_dummy,
	.state = &rec_dummy_state,
	.check_state = check_state,
	.configure = configure,
	.discover = discover,
	.restore = restore,
	.setup = setup,
	.recover = setup,
	.free = free_link,
	.tidy = tidy,
	.made_link = made_link,
	.attach = made_link_attach,
	.detach = made_link_detach,
	.reclaim = made_link_reclaim,
	.leftover = leftover,
};
