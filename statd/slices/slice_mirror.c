/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The answer to a call of ours and the watch report the same slice, in either order; a list may be
 * older than an answer. Versions decide, which are of the whole server and grow with each write:
 *
 *	a report that is not newer than the record is old
 *	an answer up to `watched` without a record is of a slice that was deleted since
 *	a record that a list lacks was deleted, unless it is newer than the list and the watch
 *	an object that is older in a list than the watch reported is from a backup, which the server's
 *	data was restored from, and replaces the record
 *	a slice that we deleted keeps its record, as deleted, until the watch reports that
 *
 * They are compared as numbers, which Kubernetes promises for its own kinds since 1.35 and has always
 * made so. One that is none is taken for new.
 */
#include "statd/slices/slice_mirror.h"

#include <string.h>

#include "common/record/check.h"
#include "common/record/json_member.h"
#include "statd/slices/slice_form.h"

#define MAX_WORD     64  /* bytes of a UID or a resource version: what servers make has 36 */
#define MAX_MEMBERS  128 /* devices in a slice that the API takes */
/* Bytes of what others attached to a slice. A replacement without it takes it off again, which is
 * better than to hold whatever anybody puts there. */
#define MAX_ATTACHED 4096

static const char *text_in(const json_t *object, const char *outer, const char *inner)
{
	return json_string_value(json_object_get(json_object_get(object, outer), inner));
}

static void record_free(struct slice_record *record)
{
	free(record->name);
	free(record->uid);
	free(record->resource_version);
	free(record->members);
	free(record->attached);
	free(record);
}

static void forget(struct slice_mirror *mirror, struct slice_record *record)
{
	HASH_DEL(mirror->records, record);
	record_free(record);
}

void slice_mirror_fini(struct slice_mirror *mirror)
{
	HASH_FOR_EACH (struct slice_record, record, mirror->records)
		forget(mirror, record);
	free(take_ptr(mirror->writing));
}

/* --- records ------------------------------------------------------------------------------ */

static bool is_word(const char *text)
{
	return text && *text && strlen(text) <= MAX_WORD;
}

static uint64_t parse_version(const char *text)
{
	int64_t version;

	return parse_i64(text, 1, INT64_MAX, &version) == 0 ? (uint64_t)version : 0;
}

static void read_members(struct slice_record *record, const json_t *devices)
{
	record->members = xcalloc(MIN(json_array_size(devices), (size_t)MAX_MEMBERS) + 1,
		sizeof(*record->members));
	JSON_FOR_EACH_AT (i, device, devices) {
		const char *name = json_string_value(json_object_get(device, "name"));

		if (i >= MAX_MEMBERS)
			break;
		record->members[record->n_members++] = name ? slice_name_digest(name) : 0;
	}
}

static char *read_attached(const json_t *metadata)
{
	static const char *const members[] = {"labels", "annotations", "finalizers"};
	json_auto_t *attached = json_object();
	cleanup_free char *text = NULL;

	for (size_t i = 0; i < ARRAY_SIZE(members); i++)
		(void)json_object_set(attached, members[i], json_object_get(metadata, members[i]));
	if (json_object_size(attached) > 0)
		text = json_dumps(attached, JSON_COMPACT);
	return text && strlen(text) <= MAX_ATTACHED ? take_ptr(text) : NULL;
}

/* What of an object is looked at first. */
struct head {
	const char *name, *uid, *resource_version;
	uint64_t version;
};

[[nodiscard]] static int read_head(const struct slice_mirror *mirror, const json_t *object, struct head *ret,
	struct err *err)
{
	const char *driver = text_in(object, "spec", "driver"),
		   *node = text_in(object, "spec", "nodeName");

	*ret = (struct head){
		.name = text_in(object, "metadata", "name"),
		.uid = text_in(object, "metadata", "uid"),
		.resource_version = text_in(object, "metadata", "resourceVersion"),
	};
	if (!ret->name || check_dns_subdomain(ret->name, err) < 0 || !is_word(ret->uid) ||
		!is_word(ret->resource_version))
		return err_set(err, ERR_INVALID,
			"the API server sent a ResourceSlice without a name, UID or version");
	if (!str_equal(driver, mirror->driver_name) || !str_equal(node, mirror->node_name))
		return err_set(err, ERR_INVALID,
			"the API server sent ResourceSlice %s, which is another driver's or "
			"node's",
			ret->name);
	ret->version = parse_version(ret->resource_version);
	return 0;
}

static struct slice_record *record_new(
	const struct slice_mirror *mirror, const struct head *head, const json_t *object)
{
	const json_t *spec = json_object_get(object, "spec"),
		     *pool = json_object_get(spec, "pool");
	struct slice_record *record = xcalloc(1, sizeof(*record));

	record->name = xstrdup(head->name);
	record->uid = xstrdup(head->uid);
	record->resource_version = xstrdup(head->resource_version);
	record->version = head->version;
	record->in_pool =
		str_equal(json_string_value(json_object_get(pool, "name")), mirror->node_name);
	record->generation = json_integer_value(json_object_get(pool, "generation"));
	record->count = json_integer_value(json_object_get(pool, "resourceSliceCount"));
	record->digest = slice_digest(object);
	record->attached = read_attached(json_object_get(object, "metadata"));
	read_members(record, json_object_get(spec, "devices"));
	return record;
}

static bool says_the_same(const struct slice_record *a, const struct slice_record *b)
{
	return a->in_pool == b->in_pool && a->generation == b->generation &&
	       a->count == b->count && a->digest == b->digest;
}

static bool is_old(const struct head *head, const struct slice_record *known)
{
	return known && head->version > 0 && known->version >= head->version;
}

static bool is_restored(const struct slice_mirror *mirror, const struct head *head,
	const struct slice_record *known)
{
	return mirror->listing && known && known->version <= mirror->watched &&
	       head->version < known->version;
}

/* Makes a record of object, or the known one that of object, which keeps its place. What is known of
 * its content beyond what the server says lasts as long as the content. */
static struct slice_record *put(struct slice_mirror *mirror, const struct head *head,
	const json_t *object, struct slice_record *known)
{
	struct slice_record *record = record_new(mirror, head, object), old;

	if (!known) {
		HASH_ADD_KEYPTR(
			hh, mirror->records, record->name, strlen(record->name), record);
		return record;
	}
	if (known->digest == record->digest) {
		record->accepted = known->accepted;
		record->verified = known->verified;
	}
	old = *known;
	*known = *record;
	known->hh = old.hh;
	known->name = old.name; /* which its place is found by */
	old.name = record->name;
	*record = old;
	record_free(record);
	return known;
}

/* --- the watch ---------------------------------------------------------------------------- */

void slice_mirror_begin(struct slice_mirror *mirror)
{
	mirror->listing = true;
	mirror->overflow = false;
	for (struct slice_record *record = mirror->records; record; record = record->hh.next)
		record->listed = false;
}

static enum slice_news object_went(struct slice_mirror *mirror, struct slice_record *known)
{
	enum slice_news news = known->deleted                             ? SLICE_NEWS_NONE
			       : str_equal(mirror->writing, known->name) ? SLICE_NEWS_OURS
									 : SLICE_NEWS_WENT;

	forget(mirror, known);
	return news;
}

static enum slice_news object_is(struct slice_mirror *mirror, const struct head *head,
	const json_t *object, struct slice_record *known)
{
	bool same_object = known && strcmp(known->uid, head->uid) == 0;
	struct slice_record before;

	if ((is_old(head, known) && !is_restored(mirror, head, known)) ||
		(same_object && known->deleted)) {
		known->listed = true;
		return SLICE_NEWS_NONE;
	}
	if (!known && HASH_COUNT(mirror->records) >= SLICE_MIRROR_MAX) {
		mirror->overflow = true;
		return SLICE_NEWS_NONE;
	}
	if (same_object)
		before = *known;
	known = put(mirror, head, object, known);
	known->listed = true;
	if (same_object && says_the_same(&before, known))
		return SLICE_NEWS_NONE;
	return str_equal(mirror->writing, known->name) ? SLICE_NEWS_OURS : SLICE_NEWS_CAME;
}

enum slice_news slice_mirror_event(struct slice_mirror *mirror, enum kube_event event,
	const json_t *object, struct err *err)
{
	struct slice_record *known;
	struct head head;

	err_clear(err);
	if (read_head(mirror, object, &head, err) < 0)
		return SLICE_NEWS_NONE;
	if (!mirror->listing)
		mirror->watched = MAX(mirror->watched, head.version);
	known = HASH_GET(mirror->records, head.name);
	if (event != KUBE_DELETED)
		return object_is(mirror, &head, object, known);
	if (!known || strcmp(known->uid, head.uid) != 0)
		return SLICE_NEWS_NONE;
	return object_went(mirror, known);
}

enum slice_news slice_mirror_synced(struct slice_mirror *mirror, const char *resource_version)
{
	const uint64_t version = parse_version(resource_version),
		       reported = MAX(mirror->watched, version);
	enum slice_news news = SLICE_NEWS_NONE;

	HASH_FOR_EACH (struct slice_record, record, mirror->records) {
		enum slice_news went;

		if (record->listed || (version > 0 && record->version > reported))
			continue;
		went = object_went(mirror, record);
		news = MAX(news, went);
	}
	mirror->watched = version;
	mirror->listing = false;
	mirror->synced = true;
	return news;
}

/* --- our own writes ----------------------------------------------------------------------- */

struct slice_record *slice_mirror_written(
	struct slice_mirror *mirror, const json_t *object, struct err *err)
{
	struct slice_record *known;
	struct head head;

	err_clear(err);
	if (read_head(mirror, object, &head, err) < 0)
		return NULL;
	known = HASH_GET(mirror->records, head.name);
	if (is_old(&head, known))
		return known->version == head.version ? known : NULL;
	if (!known && head.version > 0 && head.version <= mirror->watched)
		return NULL;
	return put(mirror, &head, object, known);
}

void slice_mirror_deleted(struct slice_mirror *mirror, const char *name)
{
	struct slice_record *record = HASH_GET(mirror->records, name);

	if (record)
		record->deleted = true;
}

void slice_mirror_doubt(struct slice_mirror *mirror, const char *name)
{
	struct slice_record *record = HASH_GET(mirror->records, name);

	if (record)
		record->version = 0;
}

struct slice_record *slice_mirror_get(const struct slice_mirror *mirror, const char *name)
{
	struct slice_record *record = HASH_GET(mirror->records, name);

	return record && !record->deleted ? record : NULL;
}

static int compare_records(const void *a, const void *b)
{
	const struct slice_record *const *ra = a, *const *rb = b;

	return strcmp((*ra)->name, (*rb)->name);
}

struct slice_record **slice_mirror_list(const struct slice_mirror *mirror, size_t *ret_n)
{
	struct slice_record **list =
		xcalloc(HASH_COUNT(mirror->records) + 1, sizeof(struct slice_record *));
	size_t n = 0;

	for (struct slice_record *record = mirror->records; record; record = record->hh.next)
		if (!record->deleted)
			list[n++] = record;
	qsort(list, n, sizeof(struct slice_record *), compare_records);
	*ret_n = n;
	return list;
}
