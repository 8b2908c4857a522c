/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/slices/filtered_offers.h"

#include <fcntl.h>

#include "common/base/file.h"
#include "common/record/json_member.h"
#include "statd/slices/publish.h"

#define SAVED_FILE    "filtered-offers.json"
#define SAVED_MODE    0600
#define STILL_OFFERED "9999-12-31T23:59:59Z"

void filtered_offers_load(struct filtered_offers *ret, int dir_fd)
{
	cleanup_close int fd = openat(dir_fd, SAVED_FILE, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	json_auto_t *saved = json_loadfd(fd, 0, NULL);

	*ret = (struct filtered_offers){dir_fd, json_object()};
	(void)json_object_update(ret->pools, saved);
}

static void save(const struct filtered_offers *offers)
{
	cleanup_free char *text = json_dumps(offers->pools, JSON_COMPACT);
	struct err err;

	if (text && file_write_unsynced(offers->dir_fd, SAVED_FILE, text, strlen(text),
			    SAVED_MODE, &err) < 0)
		LOG(ERROR, FIELDS(F("err", err.message)),
			"cannot save the devices of pools with filters");
}

void filtered_offers_update(struct filtered_offers *offers, const struct tables *tables,
	const struct pool_list *pools, bool is_published)
{
	json_auto_t *before = json_deep_copy(offers->pools);
	char now[RFC3339_SIZE];

	(void)rfc3339_format(wall_ms(), true, now);
	LIST_FOR_EACH (const struct pool, pool, &pools->pools)
		if (!pool_has_packet_filter(pool))
			(void)json_object_del(offers->pools, pool->name);
		else if (!json_object_get(offers->pools, pool->name))
			(void)json_object_set_new(offers->pools, pool->name, json_object());
	JSON_FOR_EACH_MEMBER (pool, devices, offers->pools)
		JSON_FOR_EACH_MEMBER (device, until, devices)
			if (is_published && str_equal(json_string_value(until), STILL_OFFERED))
				(void)json_string_set(json_object_get(devices, device), now);
	for (const struct table_row *at = publish_first(tables); at; at = publish_next(at)) {
		json_t *devices = json_object_get(offers->pools, device_row_of(at)->pool);

		if (devices)
			(void)json_object_set_new(
				devices, device_row_of(at)->name, json_string(STILL_OFFERED));
	}
	if (!json_equal(before, offers->pools))
		save(offers);
}

const char *filtered_offers_find(const struct filtered_offers *offers, const char *device,
	const char *present_pool, const char *created)
{
	JSON_FOR_EACH_MEMBER (pool, devices, offers->pools) {
		const char *until = text_at(devices, device);

		/* The API server gives whole seconds. A claim of the same second counts as older. */
		if (*until && !str_equal(pool, present_pool) &&
			(!created || strncmp(created, until, strcspn(created, "Z")) <= 0))
			return pool;
	}
	return NULL;
}
