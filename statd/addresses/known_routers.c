/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/addresses/known_routers.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>

#include "common/base/file.h"
#include "common/base/text_file.h"
#include "common/record/check.h"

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
		"the address that had answered before this one took its place"));

static RECORD(rec_list, struct known_routers, "routers", NULL, "the list",
	REC_RECS(struct known_routers, entries, "routers", REC_OPTIONAL, MAX_KNOWN_ROUTERS,
		struct known_router, &rec_entry, "in any order"));

void known_routers_fini(struct known_routers *list)
{
	rec_fini(&rec_list, list);
	*list = (struct known_routers){0};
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

bool known_routers_set(struct known_routers *list, const struct known_router *entry)
{
	const size_t at = index_of(list, entry);
	struct known_router copy;
	size_t n_of_pool = 0;

	if (at < list->entries.n) {
		if (rec_equal(&rec_entry, &list->entries.v[at], entry))
			return false;
		rec_fini(&rec_entry, &list->entries.v[at]);
		rec_copy(&rec_entry, &list->entries.v[at], entry);
		return true;
	}
	LIST_FOR_EACH (const struct known_router, other, &list->entries)
		n_of_pool += str_equal(other->pool, entry->pool);
	if (list->entries.n == MAX_KNOWN_ROUTERS || n_of_pool == MAX_POOL_ROUTERS)
		return false;
	rec_copy(&rec_entry, &copy, entry);
	LIST_ADD(&list->entries, copy);
	return true;
}

void known_routers_keep(struct known_routers *list, const struct pool_list *pools)
{
	size_t n = 0;

	LIST_FOR_EACH (struct known_router, entry, &list->entries) {
		if (pool_find(pools, entry->pool))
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
	cleanup_known_routers struct known_routers read = {0};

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
	if (text_read(fd, KNOWN_ROUTERS_FILE, MAX_BYTES, &text, err) < 0 ||
		text_to_utf8(KNOWN_ROUTERS_FILE, &text, err) < 0)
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
