/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/config/network_messages.h"

#include <string.h>

#include "common/record/json_member.h"

#define NETWORKS      "spec.networks["
#define ADDRESS_POOLS "spec.addressPools["
#define PIECE         ".ranges["

/* The entry of spec.networks whose path begins the text, or NULL. */
static const json_t *entry_at(const json_t *spec, const char *text)
{
	if (!str_has_prefix(text, NETWORKS))
		return NULL;
	return json_array_get(
		json_object_get(spec, "networks"), strtoul(text + strlen(NETWORKS), NULL, 10));
}

/* The same for the path of an address pool into which the operator has moved a network's ranges. */
static const json_t *entry_of_ranges_at(const json_t *spec, const char *text)
{
	const json_t *pool, *network;

	if (!str_has_prefix(text, ADDRESS_POOLS))
		return NULL;
	pool = json_array_get(json_object_get(spec, "addressPools"),
		strtoul(text + strlen(ADDRESS_POOLS), NULL, 10));
	network =
		json_find_by(json_object_get(spec, "networks"), "name", text_at(pool, "name"));
	return *text_at(pool, "name") &&
			       str_equal(text_at(network, "addressPool"), text_at(pool, "name"))
		       ? network
		       : NULL;
}

static const char *after_index(const char *path)
{
	const char *end = strchr(path, ']');

	return end ? end + 1 : path + strlen(path);
}

/* The long form has the network's mtu among the parameters. The caller frees the result. */
static char *with_own_fields(const json_t *network, const char *message)
{
	static const char parameter[] = "parameters.interface.mtu: ";
	const char *at = json_object_get(network, "mtu") ? strstr(message, parameter) : NULL;

	if (!at)
		return xstrdup(message);
	return xasprintf("%.*smtu: %s", (int)(at - message), message, at + strlen(parameter));
}

static void put_title(const json_t *network, struct buf *to)
{
	cleanup_free char *name = xasprintf("%.64s", text_at(network, "name"));

	str_sanitize(name);
	if (*name)
		buf_printf(to, "network %s", name);
	else
		buf_puts(to, "a network without a name");
}

static void set_message(struct err *err, const char *message)
{
	const int sys = err->sys;

	(void)err_set(err, err->kind, "%s", message);
	err->sys = sys;
}

const json_t *network_message_replace_paths(const json_t *spec, struct err *err)
{
	cleanup_buf struct buf text = BUF_INIT;
	cleanup_free char *reworded = NULL;
	const json_t *first = NULL;

	for (const char *at = err->message; *at;) {
		const json_t *moved = entry_of_ranges_at(spec, at);
		const json_t *network = moved ? moved : entry_at(spec, at);

		if (!network) {
			buf_put(&text, at++, 1);
			continue;
		}
		first = first ? first : network;
		put_title(network, &text);
		at = after_index(at);
		if (moved && str_has_prefix(at, PIECE)) { /* of the node's part */
			buf_puts(&text, ": ranges");
			at = after_index(at);
		} else if (*at == '.') {
			buf_puts(&text, ": ");
			at++;
		}
	}
	if (!first)
		return nullptr;
	reworded = with_own_fields(first, text.data);
	set_message(err, reworded);
	return first;
}

/* The caller frees the result; NULL if the message is about no network. */
static char *with_name(const json_t *spec, const char *message)
{
	const char *path = strstr(message, NETWORKS);
	const json_t *network = path ? entry_at(spec, path) : NULL;
	cleanup_buf struct buf title = BUF_INIT;
	cleanup_free char *reworded = NULL;

	if (!*text_at(network, "name"))
		return NULL;
	put_title(network, &title);
	reworded = with_own_fields(network, message);
	return xasprintf("%s [%s]", reworded, title.data);
}

void network_message_add_name(const json_t *spec, struct err *err)
{
	cleanup_free char *named = with_name(spec, err->message);

	if (named)
		set_message(err, named);
}

void network_messages_add_names(const json_t *spec, struct strlist *messages)
{
	for (size_t i = 0; i < messages->n; i++) {
		cleanup_free char *named = with_name(spec, messages->v[i]);

		if (named)
			str_replace(&messages->v[i], named);
	}
}
