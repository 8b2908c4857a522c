/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/summary/archive.h"

#include "common/kube/objects/node_config.h"
#include "common/record/json_member.h"
#include "statctl/relay/page_reader.h"
#include "statctl/relay/relay.h"
#include "statctl/summary/summary.h"

#define DIRECTORY "netclaim-report/"
#define REMOVED   "(removed)"
#define SECRET    "stable_secret" /* the sysctl */
#define MAX_NODES 10

#define BLOCK              512 /* of tar */
#define MAX_PATH_IN_HEADER 100

/* --- tar ---------------------------------------------------------------------------------- */

/* The header has the format ustar of POSIX. */
static void put_entry(const char *path, char type, const char *data, size_t len)
{
	static const char padding[BLOCK];
	char header[BLOCK] = {};
	unsigned sum = 0;

	memcpy(header, path, strnlen(path, MAX_PATH_IN_HEADER));
	(void)snprintf(header + 100, 48, "0000644%c0000000%c0000000%c%011zo%c%011llo", 0, 0, 0,
		len, 0, (unsigned long long)(wall_ms() / 1000));
	memset(header + 148, ' ', 8);
	header[156] = type;
	(void)snprintf(header + 257, 9, "ustar%c00", 0);
	for (size_t i = 0; i < sizeof(header); i++)
		sum += (unsigned char)header[i];
	(void)snprintf(header + 148, 7, "%06o", sum & 0777777);
	(void)fwrite(header, 1, sizeof(header), stdout);
	(void)fwrite(data, 1, len, stdout);
	(void)fwrite(padding, 1, -len % BLOCK, stdout);
}

/* A long path goes into an extended header of the format pax. Its record begins with its own length, which has three digits
 * because the name of a node has at most 253 bytes. */
static void put_file(const char *name, const char *data, size_t len)
{
	cleanup_free char *path = xasprintf(DIRECTORY "%.900s", name);
	cleanup_free char *record =
		xasprintf("%zu path=%s\n", strlen("123 path=\n") + strlen(path), path);

	if (strlen(path) > MAX_PATH_IN_HEADER)
		put_entry(DIRECTORY "long-name", 'x', record, strlen(record));
	put_entry(path, '0', data, len);
}

static void put_end(void)
{
	static const char end[2 * BLOCK];

	(void)fwrite(end, 1, sizeof(end), stdout);
}

/* --- secrets ------------------------------------------------------------------------------ */

/* kubectl's annotation repeats the whole object. Messages may quote the sysctl with its value. */
/* NOLINTNEXTLINE(misc-no-recursion): the parser limits the depth */
static void remove_secrets(json_t *tree)
{
	static const char *const keys[] = {"ipam", SECRET, SAVED_SPEC, "env",
		"kubectl.kubernetes.io/last-applied-configuration", "managedFields"};

	if (json_is_string(tree) && strstr(json_string_value(tree), SECRET))
		(void)json_string_set(tree, REMOVED);
	JSON_FOR_EACH (element, tree)
		remove_secrets((json_t *)(uintptr_t)element);
	JSON_FOR_EACH_MEMBER (key, value, tree)
		if (str_is_one_of(key, keys, ARRAY_SIZE(keys)))
			(void)json_object_set_new(tree, key, json_string(REMOVED));
		else
			remove_secrets((json_t *)(uintptr_t)value);
}

static int append_text(const char *text, size_t len, void *ctx)
{
	struct buf *to = ctx;

	buf_put(to, text, len);
	return to->len > MAX_OBJECT_BYTES ? -1 : 0;
}

/* Appends the tree without its secrets. The indentation of a deeply nested tree could fill the memory; such a tree gets none. */
static void format_tree(json_t *tree, struct buf *to)
{
	const size_t start = to->len;
	cleanup_free char *compact = NULL;

	remove_secrets(tree);
	if (json_dump_callback(tree, append_text, to, JSON_INDENT(2) | JSON_ENCODE_ANY) == 0)
		return;
	compact = allocated(json_dumps(tree, JSON_COMPACT | JSON_ENCODE_ANY));
	to->len = start;
	buf_puts(to, compact);
}

/* Takes the tree. */
static void put_tree(const char *name, json_t *tree)
{
	cleanup_buf struct buf text = BUF_INIT;

	format_tree(tree, &text);
	put_file(name, text.data, text.len);
	json_decref(tree);
}

static void put_log(const char *name, char *text)
{
	cleanup_buf struct buf clean = BUF_INIT;

	for (const char *line; (line = strsep(&text, "\n"));)
		buf_printf(&clean, "%s%s", strstr(line, SECRET) ? REMOVED : line,
			text ? "\n" : "");
	put_file(name, clean.data ? clean.data : "", clean.len);
}

/* --- the lists of a cluster --------------------------------------------------------------- */

/* tar needs the size of a file before its content, so a list is split into files of about this size. */
#define FILE_BYTES (2u << 20)

struct archived_list {
	const char *name, *driver_name;
	struct buf text; /* of the next file, without its closing bracket */
	unsigned n_files;
};

static void flush_items(struct archived_list *list)
{
	cleanup_free char *name = xasprintf("%s-%u.json", list->name, ++list->n_files);

	buf_puts(&list->text, "]\n");
	put_file(name, list->text.data, list->text.len);
	buf_fini(&list->text);
}

/* Changes the item, which its reader frees next. */
static void add_item(void *ctx, const json_t *item)
{
	struct archived_list *list = ctx;

	buf_puts(&list->text, list->text.len ? ",\n" : "[");
	format_tree((json_t *)(uintptr_t)item, &list->text);
	if (list->text.len >= FILE_BYTES)
		flush_items(list);
}

/* Removes the elements of a list that name another driver, directly or under "opaque". Returns how many are left. */
static size_t keep_own(json_t *list, const char *driver_name)
{
	for (size_t i = json_array_size(list); i-- > 0;) {
		const json_t *element = json_array_get(list, i),
			     *opaque = json_object_get(element, "opaque");

		if (!str_equal(text_at(opaque ? opaque : element, "driver"), driver_name))
			(void)json_array_remove(list, i);
	}
	return json_array_size(list);
}

static void add_claim(void *ctx, const json_t *claim)
{
	const struct archived_list *list = ctx;
	const json_t *wanted = json_at(claim, "spec", "devices"),
		     *allocated =
			     json_object_get(json_at(claim, "status", "allocation"), "devices");
	size_t n_own = keep_own(json_object_get(wanted, "config"), list->driver_name) +
		       keep_own(json_object_get(allocated, "results"), list->driver_name);

	(void)keep_own(json_object_get(allocated, "config"), list->driver_name);
	(void)keep_own(json_at(claim, "status", "devices"), list->driver_name);
	JSON_FOR_EACH (request, json_object_get(wanted, "requests"))
		n_own += str_has_suffix(
			text_at(json_object_get(request, "exactly"), "deviceClassName"),
			list->driver_name);
	if (n_own > 0)
		add_item(ctx, claim);
}

JSON_MASK(plain_metadata_mask, {"namespace", NULL}, {"name", NULL}, {"uid", NULL},
	{"generation", NULL}, {"creationTimestamp", NULL}, {"deletionTimestamp", NULL},
	{"labels", NULL});
JSON_MASK(plain_mask, {"metadata", &plain_metadata_mask}, {"spec", NULL}, {"status", NULL});
JSON_MASK(node_spec_mask, {"taints", NULL}, {"unschedulable", NULL});
JSON_MASK(node_status_mask, {"conditions", NULL}, {"nodeInfo", NULL}, {"addresses", NULL});
JSON_MASK(archived_node_mask, {"metadata", &plain_metadata_mask}, {"spec", &node_spec_mask},
	{"status", &node_status_mask});
JSON_MASK(archived_event_mask, {"involvedObject", NULL}, {"reason", NULL}, {"message", NULL},
	{"eventTime", NULL}, {"reportingInstance", NULL});

static void put_list(const char *name, const char *path, const struct json_mask *mask,
	const char *driver_name)
{
	struct archived_list to = {name, driver_name, BUF_INIT, 0};
	struct relay_list list = {.path = path,
		.mask = mask,
		.each = str_equal(path, PATH_CLAIMS) ? add_claim : add_item,
		.ctx = &to};

	relay_progress("reading %s", name);
	relay_read_lists(&list, 1);
	if (list.err.kind != ERR_NONE) {
		json_auto_t *remark = json_pack("{ss}", "notRead", list.err.message);

		add_item(&to, remark);
	}
	if (to.text.len > 0)
		flush_items(&to);
	relay_lists_fini(&list, 1);
}

/* --- the nodes of a cluster --------------------------------------------------------------- */

static const char *const node_commands[] = {"status", "pools", "devices", "allocations"};

static void put_node(const json_t *pod, const char *directory, bool has_statctl)
{
	const json_t *containers = json_at(pod, "spec", "containers");
	const size_t n_commands = has_statctl ? ARRAY_SIZE(node_commands) : 0;
	struct err err;

	relay_progress("reading the state and the logs of %s", directory);
	for (size_t i = 0; i < n_commands; i++)
		relay_send("node %s %s", object_name(pod), node_commands[i]);
	JSON_FOR_EACH (container, containers)
		relay_send("log %s %s", object_name(pod), text_at(container, "name"));
	for (size_t i = 0; i < n_commands; i++) {
		cleanup_free char *name = xasprintf("%s/%s.json", directory, node_commands[i]);
		json_t *tree = relay_receive_json(NULL, &err);

		put_tree(name, tree ? tree : json_pack("{ss}", "notRead", err.message));
	}
	JSON_FOR_EACH (container, containers) {
		cleanup_free char *name =
			xasprintf("%s/%s.log", directory, text_at(container, "name"));
		cleanup_buf struct buf text = BUF_INIT;

		(void)relay_receive(&text, &err);
		put_log(name, text.data);
	}
}

/* Keeps MAX_NODES pods, of which those that are not ready come first. */
static void choose_pod(void *chosen, const json_t *pod)
{
	(void)json_array_insert_new(
		chosen, object_is_ready(pod) ? json_array_size(chosen) : 0, json_shared(pod));
	(void)json_array_remove(chosen, MAX_NODES);
}

static void put_nodes(const char *only_node)
{
	cleanup_free char *path = xasprintf(PATH_DAEMON_PODS "%s%s",
		only_node ? "&fieldSelector=spec.nodeName=" : "", only_node ? only_node : "");
	json_auto_t *chosen = json_array();
	struct relay_list lists[] = {
		{.path = path, .mask = &plain_mask, .each = choose_pod, .ctx = chosen},
		{.path = "/api/v1/pods?labelSelector=app.kubernetes.io/name=netclaim-operator",
			.mask = &plain_mask}};

	relay_read_lists(lists, ARRAY_SIZE(lists));
	if (lists[0].err.kind != ERR_NONE)
		put_tree("nodes/pods.json", json_pack("{ss}", "notRead", lists[0].err.message));
	JSON_FOR_EACH (pod, chosen) {
		cleanup_free char *directory = xasprintf(
			"nodes/%s", text_at(json_object_get(pod, "spec"), "nodeName"));
		cleanup_free char *name = xasprintf("%s/pod.json", directory);

		put_tree(name, json_deep_copy(pod));
		put_node(pod, directory, true);
	}
	JSON_FOR_EACH (pod, lists[1].items)
		put_node(pod, object_name(pod), false);
	relay_lists_fini(lists, ARRAY_SIZE(lists));
}

static void put_summary(void)
{
	cleanup_summary struct summary summary = summary_make();

	put_tree("summary.json", summary_encode(&summary));
}

void archive_of_cluster(const char *driver_name, const char *only_node)
{
	cleanup_free char *slices = xasprintf(
		"/apis/resource.k8s.io/v1/resourceslices?fieldSelector=spec.driver=%s%s%s",
		driver_name, only_node ? ",spec.nodeName=" : "", only_node ? only_node : "");
	cleanup_free char *events =
		xasprintf("/api/v1/events?fieldSelector=reportingComponent=%s", driver_name);

	put_summary();
	put_list("daemonsets", PATH_DAEMON_SETS, &plain_mask, driver_name);
	put_list("clusterconfigs", PATH_CLUSTER_CONFIGS, &plain_mask, driver_name);
	put_list("networks", PATH_NETWORKS, &plain_mask, driver_name);
	put_list("nodeconfigs", PATH_NODE_CONFIGS, &plain_mask, driver_name);
	put_list("nodes", PATH_NODES, &archived_node_mask, driver_name);
	put_list("resourceslices", slices, &plain_mask, driver_name);
	put_list("resourceclaims", PATH_CLAIMS, &plain_mask, driver_name);
	put_list("events", events, &archived_event_mask, driver_name);
	put_nodes(only_node);
	put_end();
}

/* --- a host ------------------------------------------------------------------------------- */

int archive_of_host(struct statctl *s, struct err *err)
{
	static const enum api_method methods[] = {
		API_STATUS, API_POOLS, API_TABLE_LIST, API_HISTORY};

	for (size_t i = 0; i < ARRAY_SIZE(methods); i++) {
		const struct api_method_info *info = api_method_info(methods[i]);
		cleanup_free char *name = xasprintf("%s.json", info->name);
		cleanup_free void *result = xcalloc(1, info->result->size);

		if (statctl_call(s, methods[i],
			    methods[i] == API_TABLE_LIST ? &(struct table_list){} : NULL,
			    result, err) < 0)
			return -1;
		put_tree(name, rec_encode(info->result, result));
		rec_fini(info->result, result);
	}
	put_end();
	return 0;
}
