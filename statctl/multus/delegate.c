/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The text is cut where a value changes and put together again: a decoder would change the order of members, large
 * numbers and escapes. A configuration is checked as Multus and its CNI library do before they call the plugin.
 */
#include "statctl/multus/delegate.h"

#include <jansson.h>
#include <string.h>

#include "common/kube/documents/json_shape.h"

/* A member that an object shall have; value is JSON. */
struct setting {
	const char *key, *value;
};

static bool find_member(struct json_text object, const char *name, struct json_text *ret)
{
	struct json_text_walk walk = json_text_walk(object);
	struct json_text key, value;
	bool found = false;

	while (json_text_next(&walk, &key, &value))
		if (json_text_equal(key, name)) {
			*ret = value; /* the last one is valid */
			found = true;
		}
	return found;
}

/* --- checks ----------------------------------------------------------------------------------- */

static const struct shape any_text = {.kind = SHAPE_TEXT}, any_bool = {.kind = SHAPE_BOOL};
static const struct shape ipam_members[] = {{"type", SHAPE_TEXT, NULL}, {}};
static const struct shape dns_members[] = {
	{"nameservers", SHAPE_LIST, &any_text},
	{"domain", SHAPE_TEXT, NULL},
	{"search", SHAPE_LIST, &any_text},
	{"options", SHAPE_LIST, &any_text},
	{},
};
static const struct shape plugin_members[] = {
	{"cniVersion", SHAPE_TEXT, NULL},
	{"name", SHAPE_TEXT, NULL},
	{"type", SHAPE_TEXT, NULL},
	{"capabilities", SHAPE_MAP, &any_bool},
	{"ipam", SHAPE_OBJECT, ipam_members},
	{"dns", SHAPE_OBJECT, dns_members},
	{"prevResult", SHAPE_OBJECT, NULL},
	{},
};
static const struct shape any_plugin = {.kind = SHAPE_OBJECT, .inner = plugin_members};
static const struct shape list_members[] = {
	{"cniVersions", SHAPE_LIST, &any_text},
	{"disableCheck", SHAPE_BOOL, NULL},
	{"disableGC", SHAPE_BOOL, NULL},
	{"plugins", SHAPE_LIST, &any_plugin},
	{},
};

/* False for a list of plugins. */
static bool has_type(struct json_text object)
{
	cleanup_free char *type = shape_get_text(object, "type");

	return type != NULL;
}

[[nodiscard]] static int check_type(struct json_text plugin, struct err *err)
{
	cleanup_free char *type = shape_get_text(plugin, "type");

	if (!type)
		return err_set(err, ERR_INVALID, "has no type");
	if (strchr(type, '/'))
		return err_set(err, ERR_INVALID, "has a path as its type, which must be a file name without a directory");
	return 0;
}

/* The CNI library reads the members of a list itself, and does not accept null for them. */
[[nodiscard]] static int check_list(struct json_text object, struct err *err)
{
	static const char *const names[] = {"cniVersion", "cniVersions", "disableCheck", "disableGC"};
	struct json_text value;

	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		if (find_member(object, names[i], &value) && json_text_is(value, 'n'))
			return err_set(err, ERR_INVALID, "%s is null", names[i]);
	return shape_check(object, list_members, err);
}

/* An empty name is valid, since Multus replaces it. */
[[nodiscard]] static int check_name(struct json_text value, struct err *err)
{
	static const char valid[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_.-";
	cleanup_free char *name = shape_text(value);

	if (!json_text_is(value, '"'))
		return err_set(err, ERR_INVALID, "name is not a text");
	if (strspn(name, valid) != strlen(name) || strspn(name, "_.-") > 0)
		return err_set(err, ERR_INVALID,
			"has the name \"%.64s\", but a name has only letters, digits and _ . -, and begins with a letter or digit",
			name);
	return 0;
}

/* --- the configuration ------------------------------------------------------------------------ */

static char *quoted(const char *text)
{
	json_auto_t *string = json_string(text);
	char *value = string ? json_dumps(string, JSON_ENCODE_ANY) : NULL;

	return value ? value : xstrdup("\"\"");
}

/* Copies the text from *at to end, and goes on behind `behind`. */
static void copy_until(const char **at, const char *end, const char *behind, struct buf *ret)
{
	buf_put(ret, *at, (size_t)(end - *at));
	*at = behind;
}

/* The white space in front of the key, so that a new line begins as the others do. */
static struct json_text indent_of(struct json_text key)
{
	struct json_text space = {key.at, 0};

	while (strchr(" \t\r\n", space.at[-1])) {
		space.at--;
		space.len++;
	}
	return space;
}

static void put_object(struct json_text object, const struct setting *settings, size_t n, struct buf *ret)
{
	struct json_text_walk walk = json_text_walk(object);
	struct json_text key, value, indent = {" ", 1};
	const char *at = object.at, *end = object.at + 1;
	bool is_empty = true;

	while (json_text_next(&walk, &key, &value)) {
		for (size_t i = 0; i < n; i++)
			if (json_text_equal(key, settings[i].key)) {
				copy_until(&at, value.at, value.at + value.len, ret);
				buf_puts(ret, settings[i].value);
			}
		if (indent_of(key).len > 0)
			indent = indent_of(key);
		end = value.at + value.len;
		is_empty = false;
	}
	if (at < end)
		copy_until(&at, end, end, ret);
	for (size_t i = 0; i < n; i++) {
		if (find_member(object, settings[i].key, &value))
			continue;
		if (!is_empty) {
			buf_puts(ret, ",");
			buf_put(ret, indent.at, indent.len);
		}
		buf_printf(ret, "\"%s\": %s", settings[i].key, settings[i].value);
		is_empty = false;
	}
	buf_put(ret, at, (size_t)(object.at + object.len - at));
}

[[nodiscard]] static int put_plugins(struct json_text list, const struct setting *settings, size_t n, struct buf *ret, struct err *err)
{
	struct json_text_walk walk = json_text_walk(list);
	struct json_text none, plugin;
	struct err why;
	const char *at = list.at;
	size_t i = 0;

	for (; json_text_next(&walk, &none, &plugin); i++) {
		if (!json_text_is(plugin, '{'))
			return err_set(err, ERR_INVALID, "plugins[%zu] is not an object", i);
		if (check_type(plugin, &why) < 0)
			return err_set(err, ERR_INVALID, "plugins[%zu] %s", i, why.message);
		copy_until(&at, plugin.at, plugin.at + plugin.len, ret);
		put_object(plugin, settings, n, ret);
	}
	buf_put(ret, at, (size_t)(list.at + list.len - at));
	return i ? 0 : err_set(err, ERR_INVALID, "plugins is empty");
}

/* The object of the configuration; the text around it is white space. */
[[nodiscard]] static int parse(const char *config, struct json_text *ret, struct err *err)
{
	struct err why;

	if (shape_parse(config, ret, &why) < 0)
		return err_set(err, ERR_INVALID, "is broken JSON %s", why.message);
	return json_text_is(*ret, '{') ? 0 : err_set(err, ERR_INVALID, "is not a JSON object");
}

int delegate_config(const char *config, const char *name, const char *device_id, struct buf *ret, struct err *err)
{
	cleanup_free char *id = quoted(device_id ? device_id : ""), *name_value = quoted(name);
	const struct setting device[] = {{"deviceID", id}, {"pciBusID", id}};
	const size_t n_device = device_id ? ARRAY_SIZE(device) : 0;
	struct setting settings[ARRAY_SIZE(device) + 1];
	struct json_text object, plugins, value;
	cleanup_buf struct buf list = BUF_INIT;
	size_t n = 0;

	if (parse(config, &object, err) < 0 || shape_check(object, plugin_members, err) < 0)
		return -1;
	if (!find_member(object, "name", &value) || json_text_equal(value, ""))
		settings[n++] = (struct setting){"name", name_value};
	else if (check_name(value, err) < 0)
		return -1;
	if (has_type(object)) {
		if (check_type(object, err) < 0)
			return -1;
		for (size_t i = 0; i < n_device; i++)
			settings[n++] = device[i];
	} else {
		if (!find_member(object, "plugins", &plugins) || !json_text_is(plugins, '['))
			return err_set(err, ERR_INVALID, "has neither a type nor a list of plugins");
		if (put_plugins(plugins, device, n_device, &list, err) < 0 || check_list(object, err) < 0)
			return -1;
		settings[n++] = (struct setting){"plugins", list.data};
	}
	put_object(object, settings, n, ret);
	return 0;
}

/* The object with the plugin's own settings. */
static bool first_plugin(const char *config, struct json_text *ret)
{
	struct json_text object, value, none;
	struct json_text_walk walk;
	struct err ignored;

	if (parse(config, &object, &ignored) < 0)
		return false;
	*ret = object;
	if (has_type(object))
		return true;
	if (!find_member(object, "plugins", &value) || !json_text_is(value, '['))
		return false;
	walk = json_text_walk(value);
	return json_text_next(&walk, &none, ret) && json_text_is(*ret, '{');
}

char *delegate_type(const char *config, bool *ret_has_device)
{
	struct json_text plugin, value;

	*ret_has_device = false;
	if (!first_plugin(config, &plugin))
		return NULL;
	*ret_has_device = find_member(plugin, "deviceID", &value) || find_member(plugin, "pciBusID", &value);
	return shape_get_text(plugin, "type");
}

static bool plugin_accepts_args(struct json_text plugin)
{
	struct json_text args, cni;

	if (!find_member(plugin, "args", &args))
		return true;
	return json_text_is(args, '{') && (!find_member(args, "cni", &cni) || json_text_is(cni, '{'));
}

bool delegate_accepts_args(const char *config)
{
	struct json_text object, plugins, none, plugin;
	struct json_text_walk walk;
	struct err ignored;

	if (parse(config, &object, &ignored) < 0)
		return false;
	if (has_type(object) || !find_member(object, "plugins", &plugins))
		return plugin_accepts_args(object);
	walk = json_text_walk(plugins);
	while (json_text_next(&walk, &none, &plugin))
		if (!plugin_accepts_args(plugin))
			return false;
	return true;
}
