/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Network links of PCI functions.
 *
 * A driver makes its network link below the function itself, or below a device of another bus
 * that it makes for it: <function>/virtio3/net/eth0 (drivers/virtio/virtio_pci_common.c),
 * <function>/mlx5_core.vnet.0/vdpa0/virtio3/net/eth0 (drivers/vdpa). A sub-function is a device
 * of the auxiliary bus as well, and another device: its link is not the function's.
 */
#include "common/netdev/sysfs/pci_link.h"

#include <limits.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/netdev/sysfs/sysfs.h"

#define PCI_LINK_INIT  ((struct pci_link){.speed = -1, .mtu = -1})
#define NUMBER_UNKNOWN UINT32_MAX /* a speed, as a driver that does not know it may write it */

/* Buses between a function and its link at most: auxiliary, vdpa, virtio. */
#define MAX_BUSES 3

/* A look for the links of a function. */
struct link_search {
	sysfs_entry_cb *each;
	void *ctx;
	unsigned depth;
	bool has_any;
};

static bool found_link(void *ctx, int dir, const char *name)
{
	struct link_search *s = ctx;

	s->has_any = true;
	return s->each(s->ctx, dir, name);
}

/* Behind a word and a number, NULL when there is something else. */
static const char *past(const char *text, const char *word)
{
	size_t digits;

	if (!text || !str_has_prefix(text, word))
		return NULL;
	text += strlen(word);
	digits = strspn(text, "0123456789");
	return digits ? text + digits : NULL;
}

/* Whether an entry of a device's directory is a device of a bus that its own link may be
 * behind. A sub-function is "mlx5_core.sf.2" (Documentation/networking/devlink/devlink-port.rst). */
static bool leads_to_links(int dir, const char *name)
{
	static const char *const buses[] = {"virtio", "vdpa", "auxiliary"};
	const char *end = past(name, "virtio");
	char path[NAME_MAX + sizeof("/subsystem")], bus[32];
	struct err none;

	if (end && !*end)
		return true;
	(void)snprintf(path, sizeof(path), "%s/subsystem", name);
	if (strstr(name, ".sf.") || sysfs_read_link(dir, path, bus, sizeof(bus), &none) < 0)
		return false;
	return str_is_one_of(bus, buses, ARRAY_SIZE(buses));
}

static bool search_below(void *ctx, int dir, const char *name);

/* Links of the device itself hide those of devices below it. */
static void search_links(int device, struct link_search *s)
{
	struct err none;

	(void)sysfs_for_each_in(device, "net", DT_UNKNOWN, found_link, s, &none);
	if (s->has_any || s->depth == MAX_BUSES)
		return;
	s->depth++;
	(void)sysfs_for_each_in(device, ".", DT_DIR, search_below, s, &none);
	s->depth--;
}

static bool search_below(void *ctx, int dir, const char *name)
{
	cleanup_close int device = -1;
	struct err none;

	if (!leads_to_links(dir, name) || (device = sysfs_open_dir(dir, name, &none)) < 0)
		return true;
	search_links(device, ctx);
	return true;
}

static void for_each_link(int device, sysfs_entry_cb *each, void *ctx)
{
	struct link_search s = {.each = each, .ctx = ctx};

	search_links(device, &s);
}

/* The link that is the function's own, of those below it. */
struct own_link {
	char name[IFNAMSIZ]; /* "": there is none */
	int64_t port;
	int fd; /* its directory */
};

/* Reads a word and a number at *text, and goes past them. Returns the number, or -1 if there is something else. */
static int take_number(const char **text, const char *word)
{
	const char *end = past(*text, word), *digits = *text;

	if (!end || end - digits > (ptrdiff_t)strlen(word) + 5)
		return -1;
	*text = end;
	return (int)strtol(digits + strlen(word), NULL, 10);
}

/* "pf0vf1", "c1pf0sf2", "pf0": __devlink_port_phys_port_name_get(), net/devlink/port.c. "p0pf0vf1": sfc. "1": drivers
 * before devlink named their ports. */
bool representor_parse(const char *port_name, struct representor_name *ret)
{
	const char *at = port_name;

	*ret = (struct representor_name){.pf = -1, .vf = take_number(&at, "")};
	if (ret->vf >= 0)
		return !*at;
	(void)take_number(&at, "p");
	ret->is_external = take_number(&at, "c") > 0;
	ret->pf = take_number(&at, "pf");
	ret->vf = take_number(&at, "vf");
	if (ret->vf < 0)
		(void)take_number(&at, "sf");
	return !*at && (ret->pf >= 0 || ret->vf >= 0);
}

/* In switchdev mode the representors are beside the function's own link. */
static bool is_representor(int link)
{
	struct representor_name name;
	char text[32];
	struct err none;

	return sysfs_read_text(link, "phys_port_name", text, sizeof(text), &none) == 0 &&
	       representor_parse(text, &name);
}

static bool keep_own_link(void *ctx, int dir, const char *name)
{
	struct own_link *best = ctx;
	cleanup_close int link = -1;
	int64_t port = 0;
	struct err none;

	if (strlen(name) >= IFNAMSIZ || (link = sysfs_open_dir(dir, name, &none)) < 0 ||
		is_representor(link))
		return true;
	(void)sysfs_read_number(link, "dev_port", 0, INT32_MAX, &port, &none);
	if (*best->name &&
		(port > best->port || (port == best->port && strcmp(name, best->name) > 0)))
		return true;
	best->port = port;
	(void)snprintf(best->name, sizeof(best->name), "%s", name);
	close_fd(&best->fd);
	best->fd = take_fd(&link);
	return true;
}

void pci_link_name(int device, char out[static IFNAMSIZ])
{
	struct own_link own = {.fd = -1};

	for_each_link(device, keep_own_link, &own);
	memcpy(out, own.name, IFNAMSIZ);
	close_fd(&own.fd);
}

/* -1: it cannot be read, as the speed of a link that is down: EINVAL, net/core/net-sysfs.c */
static int64_t read_link_number(int link, const char *name)
{
	int64_t number;
	struct err none;

	if (sysfs_read_number(link, name, 1, NUMBER_UNKNOWN - 1, &number, &none) < 0)
		return -1;
	return number;
}

/* name has less than IFNAMSIZ bytes. */
static void read_numbers(int link, const char *name, struct pci_link *ret)
{
	(void)snprintf(ret->name, sizeof(ret->name), "%s", name);
	ret->speed = read_link_number(link, "speed");
	ret->mtu = read_link_number(link, "mtu");
}

void pci_link_read(int device, struct pci_link *ret)
{
	struct own_link own = {.fd = -1};

	*ret = PCI_LINK_INIT;
	for_each_link(device, keep_own_link, &own);
	if (*own.name)
		read_numbers(own.fd, own.name, ret);
	close_fd(&own.fd);
}

struct first {
	char name[NAME_MAX + 1];
	bool is_only;
};

static bool stop_at_second(void *ctx, int dir UNUSED, const char *name)
{
	struct first *first = ctx;

	if (*first->name) {
		first->is_only = false;
		return false;
	}
	(void)snprintf(first->name, sizeof(first->name), "%s", name);
	return true;
}

void pci_link_name_of_vf(int device, char out[static IFNAMSIZ])
{
	struct first first = {.is_only = true};

	*out = '\0';
	for_each_link(device, stop_at_second, &first);
	if (first.is_only && strlen(first.name) < IFNAMSIZ)
		memcpy(out, first.name, strlen(first.name) + 1);
	else
		pci_link_name(device, out);
}

struct name_search {
	const char *name;
	struct pci_link *found;
};

static bool stop_at_name(void *ctx, int dir, const char *name)
{
	struct name_search *s = ctx;

	cleanup_close int link = -1;
	struct err none;

	if (strcmp(name, s->name) != 0 || (link = sysfs_open_dir(dir, name, &none)) < 0 || is_representor(link))
		return true;
	read_numbers(link, name, s->found);
	return false;
}

bool pci_link_find(int device, const char *name, struct pci_link *ret)
{
	struct name_search s = {.name = name, .found = ret};

	*ret = PCI_LINK_INIT;
	for_each_link(device, stop_at_name, &s);
	return *ret->name;
}

bool pci_link_has(int device, const char *name)
{
	char path[sizeof("net/") + IFNAMSIZ];
	struct err none;
	cleanup_close int link = -1;

	(void)snprintf(path, sizeof(path), "net/%s", name);
	link = *name ? sysfs_open_dir(device, path, &none) : -1;
	return link >= 0 && !is_representor(link);
}

static bool stop_at_upper(void *ctx, int dir UNUSED, const char *name)
{
	bool *has_upper = ctx;

	*has_upper |= str_has_prefix(name, "upper_");
	return !*has_upper;
}

static bool look_for_upper(void *ctx, int dir, const char *name)
{
	struct err none;

	(void)sysfs_for_each_in(dir, name, DT_UNKNOWN, stop_at_upper, ctx, &none);
	return true;
}

/* __netdev_adjacent_dev_insert(), net/core/dev.c */
bool pci_link_has_upper(int device)
{
	bool has_upper = false;

	for_each_link(device, look_for_upper, &has_upper);
	return has_upper;
}
