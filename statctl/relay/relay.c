/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/relay/relay.h"

#include "common/kube/kube.h"
#include "common/kube/objects/node_config.h"
#include "common/record/json_member.h"

#define MARK "@netclaim "

/* statctl shares the memory limit of statd's container, so a page must be small. Each one costs a start of kubectl. */
#define PAGE_ITEMS      "1000"
#define MAX_REPLY_BYTES (48u << 20)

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
static int take_failure(const struct buf *text, struct err *err)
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

int relay_receive(struct buf *ret, struct err *err)
{
	char head[48], *space;
	int64_t status, size;

	if (relay.has_requests)
		fputs(MARK "go\n", stderr);
	relay.has_requests = false;
	space = fgets(head, sizeof(head), stdin) ? strchr(head, ' ') : NULL;
	if (space) {
		*space = '\0';
		space[1 + strcspn(space + 1, "\n")] = '\0';
	}
	if (!space || parse_i64(head, 0, 255, &status) < 0 ||
		parse_i64(space + 1, 0, MAX_REPLY_BYTES, &size) < 0) {
		fputs("statctl: standard input has no reply of 'kubectl netclaim', or one of more than 48 MiB\n",
			stderr);
		exit(EXIT_FAILURE);
	}
	buf_reserve(ret, (size_t)size + 1);
	ret->len = fread(ret->data, 1, (size_t)size, stdin);
	ret->data[ret->len] = '\0';
	return status == 0 ? 0 : take_failure(ret, err);
}

json_t *relay_receive_json(const struct json_mask *mask, struct err *err)
{
	cleanup_buf struct buf reply = BUF_INIT, masked = BUF_INIT;
	const struct buf *text = mask ? &masked : &reply;
	json_error_t error;
	json_t *tree;

	if (relay_receive(&reply, err) < 0 ||
		(mask && json_mask_text(mask, NULL, reply.data, reply.len, &masked, err) < 0))
		return NULL;
	tree = json_loadb(text->data, text->len, JSON_ALLOW_NUL, &error);
	if (!tree)
		(void)err_set(err, ERR_INVALID, "the reply is not JSON: %s", error.text);
	return tree;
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

static void take_page(struct relay_list *list)
{
	const struct json_mask_member members[] = {{"metadata", NULL}, {"items", list->mask}};
	json_auto_t *page = relay_receive_json(
		&(struct json_mask){.members = members, .n_members = ARRAY_SIZE(members)},
		&list->err);
	const char *next = text_at(json_object_get(page, "metadata"), "continue");

	str_replace(&list->next, *next ? next : NULL);
	JSON_FOR_EACH (item, json_object_get(page, "items"))
		if (list->each)
			list->each(list->ctx, item);
		else
			(void)json_array_append_new(list->items, json_shared(item));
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
				take_page(list);
			has_more |= list->next != NULL;
		}
	}
}

void relay_lists_fini(struct relay_list *lists, size_t n)
{
	ARRAY_FOR_EACH (struct relay_list, list, lists, n)
		json_decref(take_ptr(list->items));
}

bool object_is_ready(const json_t *object)
{
	return str_equal(
		text_at(find_condition(json_object_get(object, "status"), "Ready"), "status"),
		"True");
}
