/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/addresses/known_routers.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>

#include "common/base/file.h"
#include "common/base/text_file.h"
#include "common/record/check.h"
#include "statd/addresses/pool_subnets.h"

#define FILE_MODE 0644
#define MAX_BYTES (256u << 10)
#define MAX_TEXT  253
#define MAX_VLAN  4095

static RECORD(rec_entry, struct known_router, "router", NULL, "a router or gateway",
	REC_STR(struct known_router, pool, "pool", REC_REQUIRED, MAX_TEXT, NULL,
		"the network or pool of its pods"),
	REC_INT(struct known_router, vlan, "vlan", REC_OPTIONAL, 0, MAX_VLAN,
		"that a claim has chosen"),
	REC_STR(struct known_router, address, "address", REC_REQUIRED, MAX_TEXT,
		check_ip_address, "of the router"),
	REC_STR(struct known_router, replaces, "replaces", REC_OPTIONAL, MAX_TEXT,
		check_ip_address,
		"the address that had answered before this one took its place"),
	REC_BOOL(struct known_router, is_router, "router", REC_OPTIONAL,
		"it is the network's router"),
	REC_BOOL(struct known_router, is_mistake, "mistake", REC_OPTIONAL,
		"it is silent, although the address that it replaces answers"),
	REC_STR(struct known_router, heard_by, "heardBy", REC_OPTIONAL, MAX_TEXT, NULL,
		"the parent and VLAN by which it has last answered the node's own probe"));

static RECORD(rec_list, struct known_routers, "routers", NULL, "the list",
	REC_RECS(struct known_routers, entries, "routers", REC_OPTIONAL, MAX_KNOWN_ROUTERS,
		struct known_router, &rec_entry, "in any order"));

void known_routers_fini(struct known_routers *list)
{
	rec_fini(&rec_list, list);
}

static size_t index_of(const struct known_routers *list, const struct known_router *like)
{
	size_t i = 0;

	while (i < list->entries.n && !(str_equal(list->entries.v[i].address, like->address) &&
					      str_equal(list->entries.v[i].pool, like->pool) &&
					      list->entries.v[i].vlan.v == like->vlan.v))
		i++;
	return i;
}

const struct known_router *known_routers_find(
	const struct known_routers *list, const struct known_router *like)
{
	const size_t at = index_of(list, like);

	return at < list->entries.n ? &list->entries.v[at] : NULL;
}

static bool is_precious(const struct known_router *entry)
{
	return entry->is_router.v || entry->is_mistake.v;
}

/* Returns the index for a new entry: the end of the list, another entry's, or SIZE_MAX. */
static size_t find_place(const struct known_routers *list, const struct known_router *entry)
{
	size_t n_of_pool = 0, spare = SIZE_MAX;

	for (size_t i = 0; i < list->entries.n; i++) {
		// NOLINTNEXTLINE(clang-analyzer-core.NullDereference): a list with entries has an array
		if (!str_equal(list->entries.v[i].pool, entry->pool))
			continue;
		n_of_pool++;
		if (is_precious(entry) && !is_precious(&list->entries.v[i]))
			spare = i;
	}
	return list->entries.n < MAX_KNOWN_ROUTERS && n_of_pool < MAX_POOL_ROUTERS
		       ? list->entries.n
		       : spare;
}

bool known_routers_set(struct known_routers *list, const struct known_router *entry)
{
	size_t at = index_of(list, entry);
	struct known_router copy;

	if (at == list->entries.n)
		at = find_place(list, entry);
	if (at == SIZE_MAX ||
		(at < list->entries.n && rec_equal(&rec_entry, &list->entries.v[at], entry)))
		return false;
	if (at == list->entries.n)
		LIST_ADD(&list->entries, (struct known_router){});
	rec_copy(&rec_entry, &copy, entry); /* it may borrow from the entry that it replaces */
	rec_fini(&rec_entry, &list->entries.v[at]);
	// NOLINTNEXTLINE(clang-analyzer-core.NullDereference): a list with entries has an array
	list->entries.v[at] = copy;
	return true;
}

static bool routes_have_gateway(
	const struct route_option *routes, size_t n, const struct ip_prefix *address)
{
	ARRAY_FOR_EACH (const struct route_option, route, routes, n)
		if (route->gateway && ip_address_equal(&route->gateway->prefix, address))
			return true;
	return false;
}

/* A claim may choose any address pool. */
static bool names_next_hop(
	const struct node_config_spec *spec, const struct pool *pool, const char *text)
{
	const struct ip_prefix address = ip_prefix_from(text);
	const struct device_config *parameters = pool->parameters;

	for (size_t i = 0; i < pool->gateways.n; i++) {
		const struct ip_prefix gateway = ip_prefix_from(pool->gateways.v[i]);

		if (ip_address_equal(&gateway, &address))
			return true;
	}
	LIST_FOR_EACH (const struct address_pool, source, &spec->address_pools.pools)
		if (pool_has_gateway(source, &address) ||
			routes_have_gateway(source->routes.v, source->routes.n, &address))
			return true;
	return parameters &&
	       routes_have_gateway(parameters->routes.v, parameters->routes.n, &address);
}

void known_routers_keep(struct known_routers *list, const struct node_config_spec *spec)
{
	size_t n = 0;

	LIST_FOR_EACH (struct known_router, entry, &list->entries) {
		const struct pool *pool = pool_find(&spec->pools, entry->pool);

		if (pool && entry->is_mistake.v && !names_next_hop(spec, pool, entry->address))
			entry->is_mistake = (struct rec_bool){};
		if (pool)
			list->entries.v[n++] = *entry;
		else
			rec_fini(&rec_entry, entry);
	}
	list->entries.n = n;
}

/* --- JSON --------------------------------------------------------------------------------- */

json_t *known_routers_encode(const struct known_routers *list)
{
	json_auto_t *tree = rec_encode(&rec_list, list);

	return list->entries.n > 0 ? json_incref(json_object_get(tree, "routers")) : NULL;
}

int known_routers_decode(struct known_routers *list, const json_t *array, struct err *err)
{
	json_auto_t *tree = json_pack("{sO*}", "routers", array);
	cleanup_known_routers struct known_routers read = {};

	if (rec_decode(&rec_list, tree, REC_LENIENT, "", NULL, &read, err) < 0)
		return -1;
	LIST_FOR_EACH (const struct known_router, entry, &read.entries)
		if (!known_routers_find(list, entry))
			(void)known_routers_set(list, entry);
	return 0;
}

int known_routers_load(struct known_routers *list, int dir_fd, struct err *err)
{
	cleanup_close int fd = openat(
		dir_fd, KNOWN_ROUTERS_FILE, O_RDONLY | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK);
	cleanup_buf struct buf text = BUF_INIT;
	json_auto_t *array = NULL;
	json_error_t where;

	if (fd < 0)
		return errno == ENOENT ? 0 : err_errno(err, errno, KNOWN_ROUTERS_FILE);
	if (text_read(fd, KNOWN_ROUTERS_FILE, MAX_BYTES, &text, err) < 0)
		return -1;
	array = json_loadb(text.len ? text.data : "", text.len, JSON_REJECT_DUPLICATES, &where);
	if (!array)
		return err_set(
			err, ERR_INVALID, KNOWN_ROUTERS_FILE ":%d: %s", where.line, where.text);
	return known_routers_decode(list, array, err) < 0 ? err_wrap(err, KNOWN_ROUTERS_FILE)
							  : 0;
}

int known_routers_save(const struct known_routers *list, int dir_fd, struct err *err)
{
	json_auto_t *array = known_routers_encode(list);
	cleanup_free char *json = array ? allocated(json_dumps(array, JSON_INDENT(1))) : NULL;
	cleanup_free char *text = xasprintf("%s\n", json ? json : "[]");

	return file_write_atomic(
		dir_fd, KNOWN_ROUTERS_FILE, text, strlen(text), FILE_MODE, err);
}
