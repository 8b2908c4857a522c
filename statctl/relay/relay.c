/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/relay/relay.h"

#include "common/kube/kube.h"
#include "common/kube/objects/node_config.h"
#include "common/record/json_member.h"
#include "statctl/relay/own_limits.h"
#include "statctl/relay/page_reader.h"

#define MARK        "@netclaim "
#define PAGE_ITEMS  "500" /* as kubectl has it */
#define CHUNK_BYTES 4096

static struct {
	bool has_requests;
	char *progress;
} relay;

void relay_open(void)
{
	fputs(MARK "hello\n", stderr);
}

void relay_progress(const char *fmt, ...)
{
	cleanup_buf struct buf text = BUF_INIT;
	va_list ap;

	va_start(ap, fmt);
	buf_vprintf(&text, fmt, ap);
	va_end(ap);
	str_sanitize(text.data);
	if (!str_equal(text.data, relay.progress))
		fprintf(stderr, "... %s\n", text.data);
	str_replace(&relay.progress, text.data);
}

void relay_send(const char *fmt, ...)
{
	cleanup_buf struct buf line = BUF_INIT;
	va_list ap;

	va_start(ap, fmt);
	buf_vprintf(&line, fmt, ap);
	va_end(ap);
	str_sanitize(line.data);
	fprintf(stderr, MARK "%s\n", line.data);
	relay.has_requests = true;
}

/* kubectl may print warnings before its error. */
[[nodiscard]] static int take_failure(const struct buf *text, struct err *err)
{
	const char *line = text->len ? text->data : "kubectl has failed";
	size_t len = strlen(line);
	const char *last;

	while (len > 0 && line[len - 1] == '\n')
		len--;
	last = memrchr(line, '\n', len);
	if (last && str_has_prefix(last + 1, "command terminated with exit code")) {
		len = (size_t)(last - line);
		last = memrchr(line, '\n', len);
	}
	len -= last ? (size_t)(last + 1 - line) : 0;
	line = last ? last + 1 : line;
	(void)err_set(err, strstr(line, "(NotFound)") ? ERR_NOT_FOUND : ERR_UNAVAILABLE, "%.*s",
		(int)MIN(len, (size_t)ERR_MESSAGE_MAX), line);
	str_sanitize(err->message);
	return -1;
}

/* A reply whose first line was read. */
struct reply {
	int64_t status, bytes_left;
};

static void __attribute__((noreturn)) end_without_plugin(void)
{
	fputs("statctl: standard input has no complete reply of 'kubectl netclaim'\n", stderr);
	exit(EXIT_FAILURE);
}

static struct reply begin_reply(void)
{
	char head[48], *space;
	struct reply reply;

	if (relay.has_requests)
		fputs(MARK "go\n", stderr);
	relay.has_requests = false;
	own_limits_renew();
	space = fgets(head, sizeof(head), stdin) ? strchr(head, ' ') : NULL;
	if (space) {
		*space = '\0';
		space[1 + strcspn(space + 1, "\n")] = '\0';
	}
	if (!space || parse_i64(head, 0, 255, &reply.status) < 0 ||
		parse_i64(space + 1, 0, INT64_MAX, &reply.bytes_left) < 0)
		end_without_plugin();
	return reply;
}

/* Returns the number of bytes, and 0 at the end of the reply. */
static size_t read_chunk(struct reply *reply, char chunk[CHUNK_BYTES])
{
	const size_t len = (size_t)MIN(reply->bytes_left, CHUNK_BYTES);

	if (fread(chunk, 1, len, stdin) != len)
		end_without_plugin();
	reply->bytes_left -= (int64_t)len;
	return len;
}

/* Of a reply that is too long, *ret gets the end. */
[[nodiscard]] static int read_whole(struct reply *reply, struct buf *ret, struct err *err)
{
	const bool is_too_long = reply->bytes_left > MAX_OBJECT_BYTES;
	char chunk[CHUNK_BYTES];

	buf_puts(ret, "");
	for (size_t len; (len = read_chunk(reply, chunk)) > 0;)
		if (reply->bytes_left < MAX_OBJECT_BYTES)
			buf_put(ret, chunk, len);
	if (reply->status != 0)
		return take_failure(ret, err);
	return is_too_long ? err_set(err, ERR_INVALID, "the reply has more than %u MiB",
				     MAX_OBJECT_BYTES >> 20)
			   : 0;
}

int relay_receive(struct buf *ret, struct err *err)
{
	struct reply reply = begin_reply();

	return read_whole(&reply, ret, err);
}

json_t *relay_receive_json(const struct json_mask *mask, struct err *err)
{
	cleanup_buf struct buf text = BUF_INIT;

	return relay_receive(&text, err) < 0 ? NULL : decode_bounded(&text, mask, err);
}

/* --- lists -------------------------------------------------------------------------------- */

static void ask_for_page(const struct relay_list *list)
{
	cleanup_buf struct buf query = BUF_INIT;

	kube_query(&query, "limit", PAGE_ITEMS);
	if (*list->next)
		kube_query(&query, "continue", list->next);
	relay_send("get %s%c%s", list->path, strchr(list->path, '?') ? '&' : '?', query.data);
}

static void collect_item(void *items, const json_t *item)
{
	(void)json_array_append_new(items, json_shared(item));
}

void relay_receive_page(struct relay_list *list)
{
	struct page_reader reader = {.mask = list->mask,
		.each = list->each ? list->each : collect_item,
		.ctx = list->each ? list->ctx : list->items};
	struct reply reply = begin_reply();
	char chunk[CHUNK_BYTES];

	free(take_ptr(list->next));
	if (reply.status != 0) {
		cleanup_buf struct buf errors = BUF_INIT;

		(void)read_whole(&reply, &errors, &list->err);
		return;
	}
	for (size_t len; (len = read_chunk(&reply, chunk)) > 0;)
		page_reader_feed(&reader, chunk, len);
	(void)page_reader_end(&reader, &list->next, &list->err);
}

void relay_read_lists(struct relay_list *lists, size_t n)
{
	bool has_more = true;

	ARRAY_FOR_EACH (struct relay_list, list, lists, n) {
		list->items = json_array();
		list->next = list->path ? xstrdup("") : NULL;
	}
	while (has_more) {
		has_more = false;
		ARRAY_FOR_EACH (const struct relay_list, list, lists, n)
			if (list->next)
				ask_for_page(list);
		ARRAY_FOR_EACH (struct relay_list, list, lists, n) {
			if (list->next)
				relay_receive_page(list);
			has_more |= list->next != NULL;
		}
	}
}

void relay_lists_fini(struct relay_list *lists, size_t n)
{
	ARRAY_FOR_EACH (struct relay_list, list, lists, n) {
		json_decref(take_ptr(list->items));
		free(take_ptr(list->next));
	}
}

bool object_is_ready(const json_t *object)
{
	return str_equal(
		text_at(find_condition(json_object_get(object, "status"), "Ready"), "status"),
		"True");
}
