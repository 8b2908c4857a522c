/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A device manager as a new one begins, which only the tests have. Its devices are ifb links, made on the host
 * for a claim. This directory and a row in a list of managers (manager_list.c) are all that there is of it.
 */
#include <linux/capability.h>
#include <string.h>

#include "common/manager/link_made.h"
#include "common/wire/api.h"
#include "tests/dmgr-ifb/type.h"

struct ifb {
	struct manager_host host;
	unsigned count;
};

static int configure(void *ctx, const void *config, struct err *err UNUSED)
{
	const struct ifb_config *c = config;
	struct ifb *ifb = ctx;

	ifb->count = (unsigned)c->count.v;
	return 0;
}

static void make_device(const char *name, struct device *ret)
{
	*ret = (struct device){.name = xstrdup(name),
		.if_name = xstrdup(name),
		.kernel_if_name = xstrdup(name),
		.state = packed_take(json_object()),
		.attributes = packed_take(json_pack("{s{ss}}", "kernelIfName", "string", name))};
}

static int discover(void *ctx, struct device_list *ret, struct err *err UNUSED)
{
	const struct ifb *ifb = ctx;

	ret->devices.v = xcalloc(ifb->count, sizeof(*ret->devices.v));
	for (; ret->devices.n < ifb->count; ret->devices.n++) {
		cleanup_free char *name = xasprintf("nifb%zu", ret->devices.n);

		make_device(name, &ret->devices.v[ret->devices.n]);
	}
	return 0;
}

static int check_state(const void *state UNUSED, const char *device, struct err *err)
{
	return str_has_prefix(device, "nifb") ? 0 : err_set(err, ERR_INVALID, "is no ifb device");
}

static struct made_link made_link(void *ctx UNUSED, const struct manager_device *d UNUSED)
{
	return (struct made_link){.kind = "ifb"};
}

static int restore(
	void *ctx UNUSED, struct manager_device *d, struct device *ret, struct err *err UNUSED)
{
	make_device(d->name, ret);
	return 0;
}

static int setup(void *ctx UNUSED, struct manager_device *d, struct device *ret, struct err *err)
{
	cleanup_link_info struct link_info link = {};
	struct nl *host = &d->host->nl;

	if ((nl_link_add(host, d->name, "ifb", NULL, 0, err) < 0 && err->kind != ERR_CONFLICT) ||
		link_get_named(host, d->name, &link, err) < 0 ||
		link_check_owner(&link, d->name, d->mark, err) < 0 ||
		nl_link_set_alias(host, link.ifindex, d->mark, err) < 0)
		return -1;
	make_device(d->name, ret);
	return 0;
}

static int free_link(void *ctx UNUSED, struct manager_device *d, struct err *err)
{
	cleanup_link_info struct link_info link = {};

	if (link_get_named(&d->host->nl, d->name, &link, err) < 0)
		return err->kind == ERR_NOT_FOUND ? 0 : -1;
	if (link_mark_is(link.alias, d->mark))
		return nl_link_del(&d->host->nl, link.ifindex, err);
	manager_leave_alone(d, &link);
	return 0;
}

static bool leftover(
	void *ctx UNUSED, const struct link_info *link, const char *device, struct device *ret)
{
	if (strcmp(link->kind, "ifb") != 0 || strcmp(link->name, device) != 0)
		return false;
	make_device(device, ret);
	return true;
}

static const struct manager_ops ops = {.type = &manager_ifb, .configure = configure,
	.discover = discover, .state = &rec_empty, .check_state = check_state,
	.restore = restore, .setup = setup, .recover = setup, .free = free_link,
	.leftover = leftover, .made_link = made_link, .attach = made_link_attach,
	.detach = made_link_detach, .reclaim = made_link_reclaim};

int main(int argc, char **argv)
{
	static const int caps[] = {CAP_NET_ADMIN};
	static const struct file_rule files[] = {{"<runtime-dir>", FILE_CONNECT, 0755}};
	static const struct privileges privileges = {.program = "dmgr-ifb",
		.caps = caps, .n_caps = 1, .files = files, .n_files = 1,
		.max_fds = 64};
	struct ifb ifb = {};

	return manager_main(&ops, &ifb, &ifb.host, &privileges, "ifb links.", argc, argv);
}
