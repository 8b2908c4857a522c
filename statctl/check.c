/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The command `check`: reads objects from files, says which of them this driver accepts, and what the parameters of
 * claims do. It needs neither statd nor a cluster: it has the readers with which statd is built.
 *
 * All files are read before the first object is checked, since a claim may name a DeviceClass of another file.
 */
#include <errno.h>
#include <fcntl.h>
#include <string.h>

#include "common/kube/doc.h"
#include "statctl/commands.h"
#include "statctl/words.h"
#include "statd/claims/examine.h"

#define MAX_DOCUMENTS 4096 /* of one file */

struct node_ranges {
	const char *name;
	struct ip_set ranges;
};

struct checking {
	const struct request *request;
	struct doc **docs;
	size_t n_docs;
	json_t *classes; /* all DeviceClasses */
	struct strlist mistakes, others;
	json_t *objects; /* the result for -o json and -o yaml */
	size_t n_objects;
	bool is_unreadable; /* a file */
	struct node_ranges *nodes; /* the NodeConfigs so far */
	size_t n_nodes;
	struct ip_set ranges; /* of all of these */
};

/* --- files ------------------------------------------------------------------------------------ */

static void fail(struct checking *c, const struct err *err)
{
	fprintf(stderr, "statctl: %s\n", err->message);
	c->is_unreadable = true;
}

static int read_text(const char *path, const char *name, struct buf *ret, struct err *err)
{
	cleanup_close int fd = strcmp(path, "-") == 0 ? dup(STDIN_FILENO) : open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return err_errno(err, errno, "%s", name);
	return doc_read_fd(fd, name, ret, err);
}

static const char *text_at(const json_t *object, const char *name)
{
	const char *text = json_string_value(json_object_get(object, name));

	return text ? text : "";
}

static bool has_parameters(const char *kind)
{
	return strcmp(kind, "ResourceClaim") == 0 || strcmp(kind, "ResourceClaimTemplate") == 0 ||
	       strcmp(kind, "DeviceClass") == 0;
}

/* What other drivers have in a claim is removed before it is looked at. Of lists and configurations nothing is. */
static int parse(const struct checking *c, const char *name, const struct buf *text, struct doc **ret, struct err *err)
{
	static const struct json_mask_member members[] = {{"kind", NULL}};
	static const struct json_mask kind_mask = {.members = members, .n_members = ARRAY_SIZE(members)};
	const struct json_mask *mask = NULL;

	if (doc_parse(name, text->data, text->len, &kind_mask, NULL, ret, err) < 0)
		return -1;
	if (has_parameters(text_at(doc_root(*ret), "kind")))
		mask = &examine_mask;
	doc_free(*ret);
	return doc_parse(name, text->data, text->len, mask, c->request->driver, ret, err);
}

static void read_file(struct checking *c, const char *path)
{
	const char *name = strcmp(path, "-") == 0 ? "standard input" : path;
	cleanup_buf struct buf text = BUF_INIT;
	size_t at = 0, n = 0;
	struct err err;

	if (read_text(path, name, &text, &err) < 0) {
		fail(c, &err);
		return;
	}
	for (;;) {
		cleanup_buf struct buf part = BUF_INIT;
		struct doc *doc;

		if (!doc_next(text.data, text.len, &at, &part))
			break;
		if (++n > MAX_DOCUMENTS) {
			(void)err_set(&err, ERR_INVALID, "%s: has more than %d documents", name, MAX_DOCUMENTS);
			fail(c, &err);
			break;
		}
		if (parse(c, name, &part, &doc, &err) < 0) {
			strlist_add(&c->mistakes, err.message);
			continue;
		}
		c->docs = xrealloc(c->docs, c->n_docs + 1, sizeof(struct doc *));
		c->docs[c->n_docs++] = doc;
	}
}

/* --- the result ------------------------------------------------------------------------------- */

/* "FILE:LINE: FIELD: MESSAGE" as an object; line and field may be missing. */
static json_t *encode_mistake(const char *file, const char *text)
{
	json_t *mistake = json_pack("{ss}", "file", file);
	const char *rest = text + (str_has_prefix(text, file) ? strlen(file) : 0), *colon;

	if (rest[0] == ':' && rest[1] != ' ')
		(void)json_object_set_new(mistake, "line", json_integer(strtol(rest + 1, NULL, 10)));
	colon = strstr(rest, ": ");
	rest = colon ? colon + 2 : rest;
	colon = strstr(rest, ": ");
	if (colon && strcspn(rest, " \"") > (size_t)(colon - rest)) {
		(void)json_object_set_new(mistake, "field", json_stringn(rest, (size_t)(colon - rest)));
		rest = colon + 2;
	}
	(void)json_object_set_new(mistake, "message", json_string(rest));
	return mistake;
}

static json_t *encode_mistakes(const char *file, const struct strlist *mistakes)
{
	json_t *list = json_array();

	for (size_t i = 0; i < mistakes->n; i++)
		(void)json_array_append_new(list, encode_mistake(file, mistakes->v[i]));
	return list;
}

static void describe(const struct examined_request *r, struct buf *out)
{
	cleanup_buf struct buf words = BUF_INIT;

	words_of_config(&r->config, &words);
	if (r->name && !r->config.pod_if_name)
		buf_printf(out, "in the pod with the device's own name%s", words.len ? ", " : "");
	else if (!words.len)
		buf_puts(out, "nothing is set");
	if (words.len)
		buf_puts(out, words.data);
	if (r->unknown_class)
		buf_printf(out, ", and what DeviceClass %s sets, which is in none of the files", r->unknown_class);
}

static json_t *encode_requests(const struct examined *e)
{
	json_t *list = json_array();

	for (size_t i = 0; i < e->n; i++) {
		const struct examined_request *r = &e->v[i];
		cleanup_buf struct buf words = BUF_INIT;

		describe(r, &words);
		(void)json_array_append_new(list,
			json_pack("{ss* ss so ss*}", "name", r->name, "does", words.data, "parameters",
				rec_encode(&rec_parameters, &r->config), "unknownClass", r->unknown_class));
	}
	return list;
}

static void print_requests(const struct examined *e)
{
	for (size_t i = 0; i < e->n; i++) {
		cleanup_buf struct buf words = BUF_INIT;

		describe(&e->v[i], &words);
		if (e->v[i].name)
			output_line(TINT_NONE, "  request %s: %s", e->v[i].name, words.data);
		else
			output_line(TINT_NONE, "  each request: %s", words.data);
	}
}

static void report(struct checking *c, const struct doc *doc, const json_t *object, const struct strlist *mistakes,
	const struct examined *e)
{
	const bool is_accepted = mistakes->n == 0;
	const json_t *metadata = json_object_get(object, "metadata");
	const char *kind = text_at(object, "kind"), *name = text_at(metadata, "name");
	const unsigned line = doc_line(doc, object);

	c->n_objects++;
	if (c->request->format != OUTPUT_TABLE) {
		(void)json_array_append_new(c->objects,
			json_pack("{ss si ss ss sb so so}", "file", doc_name(doc), "line", (int)line, "kind", kind, "name",
				name, "accepted", is_accepted, "mistakes", encode_mistakes(doc_name(doc), mistakes),
				"requests", encode_requests(e)));
		return;
	}
	output_line(is_accepted ? TINT_GOOD : TINT_BAD, "%s:%u: %s %s: %s", doc_name(doc), line, kind, name,
		is_accepted ? "accepted" : "refused");
	if (is_accepted)
		print_requests(e);
}

/* --- objects ---------------------------------------------------------------------------------- */

/* Puts the object's own place into its mistakes: its path, and its line if they have none. inner: what is in its spec
 * is one level further inside. */
static void complete_places(
	const struct doc *doc, const json_t *object, const char *path, bool inner, struct strlist *mistakes)
{
	for (size_t i = 0; i < mistakes->n; i++) {
		char *mistake = mistakes->v[i];
		const char *place = mistake + strlen(doc_name(doc)), *field = strstr(place, ": ");
		cleanup_free char *line = field == place ? xasprintf(":%u", doc_line(doc, object))
							 : xmemdup0(place, field ? (size_t)(field - place) : 0);

		if (!field)
			continue;
		field += strlen(": ");
		mistakes->v[i] = xasprintf("%s%s: %s%s%s", doc_name(doc), line, path,
			inner && str_has_prefix(field, "spec") ? "spec." : "", field);
		free(mistake);
	}
}

static void check_config(const struct doc *doc, const json_t *object, struct strlist *mistakes)
{
	const json_t *pools = json_object_get(json_object_get(object, "spec"), "addressPools");
	struct node_config config;
	struct err err;

	if (config_decode(object, doc, NULL, &config, &err) < 0)
		return;
	for (size_t i = 0; i < config.spec.address_pools.pools.n; i++) {
		cleanup_free char *text = NULL;

		if (address_pool_check_safe(&config.spec.address_pools.pools.v[i], &err) == 0)
			continue;
		text = xasprintf("%s:%u: spec.addressPools[%zu].ipam: %s", doc_name(doc),
			doc_line(doc, json_array_get(pools, i)), i, err.message);
		strlist_add(mistakes, text);
	}
	config_fini(&config);
}

static void report_overlap(const struct checking *c, const struct doc *doc, const struct node_ranges *node,
	struct strlist *mistakes)
{
	for (size_t i = 0; i < c->n_nodes; i++) {
		cleanup_ip_set struct ip_set both = ip_set_common(&node->ranges, &c->nodes[i].ranges);
		cleanup_free char *text = NULL;
		char span[IP_SPAN_TEXT_SIZE];

		if (both.n == 0 || strcmp(node->name, c->nodes[i].name) == 0)
			continue;
		text = xasprintf("%s: spec.addressPools: the ranges overlap with those of node %s at %s, so two pods can get the same address: give each node its own rangeStart and rangeEnd, or set nodeLocal if their networks are separate",
			doc_name(doc), c->nodes[i].name, ip_span_format(&both.v[0], span));
		strlist_add(mistakes, text);
		return;
	}
}

static void check_overlap(struct checking *c, const struct doc *doc, const json_t *object, struct strlist *mistakes)
{
	const struct node_ranges node = {.name = text_at(json_object_get(object, "metadata"), "name"),
		.ranges = address_ranges_of_spec(json_object_get(object, "spec"))};
	cleanup_ip_set struct ip_set both = ip_set_common(&node.ranges, &c->ranges);

	if (both.n > 0)
		report_overlap(c, doc, &node, mistakes);
	ip_set_add(&c->ranges, &node.ranges);
	c->nodes = xrealloc(c->nodes, c->n_nodes + 1, sizeof(node));
	c->nodes[c->n_nodes++] = node;
}

static void check_node(
	struct checking *c, const struct doc *doc, const json_t *object, const char *path, struct strlist *mistakes)
{
	check_config(doc, object, mistakes);
	check_overlap(c, doc, object, mistakes);
	complete_places(doc, object, path, false, mistakes);
}

/* The configuration of a group has that of each node in it. */
static void check_group(const struct doc *doc, const json_t *object, const char *path, struct strlist *mistakes)
{
	json_t *of_node = json_pack("{sO* ss s{ss} sO*}", "apiVersion", json_object_get(object, "apiVersion"), "kind",
		CONFIG_KIND, "metadata", "name", "any", "spec", json_object_get(json_object_get(object, "spec"), "spec"));

	check_config(doc, of_node, mistakes);
	complete_places(doc, object, path, true, mistakes);
	json_decref(of_node);
}

static void check_object(struct checking *c, struct doc *doc, const json_t *object, const char *path)
{
	const struct plan_rules rules = {.driver_name = c->request->driver};
	const char *version = text_at(object, "apiVersion"), *kind = text_at(object, "kind");
	struct strlist mistakes = {0};
	struct examined examined = {0};

	doc_collect(doc, &mistakes);
	if (strcmp(kind, CONFIG_KIND) == 0)
		check_node(c, doc, object, path, &mistakes);
	else if (strcmp(kind, "CiliumNetworkDriverClusterConfig") == 0)
		check_group(doc, object, path, &mistakes);
	else if (str_has_prefix(version, "resource.k8s.io/") && has_parameters(kind))
		examine(doc, object, path, c->classes, &rules, &examined);
	else
		return;
	report(c, doc, object, &mistakes, &examined);
	for (size_t i = 0; i < mistakes.n; i++)
		strlist_add(&c->mistakes, mistakes.v[i]);
	for (size_t i = 0; i < examined.others.n; i++)
		if (!strlist_has(&c->others, examined.others.v[i]))
			strlist_add(&c->others, examined.others.v[i]);
	strlist_fini(&mistakes);
	examined_fini(&examined);
}

typedef void object_visitor(struct checking *c, struct doc *doc, const json_t *object, const char *path);

/* Visits all objects, also those in lists. */
static void for_each_object(struct checking *c, object_visitor *visit)
{
	for (size_t i = 0; i < c->n_docs; i++) {
		const json_t *root = doc_root(c->docs[i]), *items = json_object_get(root, "items"), *item;
		size_t k;

		if (!json_is_array(items))
			visit(c, c->docs[i], root, "");
		json_array_foreach (items, k, item) {
			cleanup_free char *path = xasprintf("items[%zu].", k);

			visit(c, c->docs[i], item, path);
		}
	}
}

static void add_class(
	struct checking *c, struct doc *doc UNUSED, const json_t *object, const char *path UNUSED)
{
	if (strcmp(text_at(object, "kind"), "DeviceClass") == 0)
		(void)json_array_append(c->classes, (json_t *)(uintptr_t)object);
}

/* --- the command ------------------------------------------------------------------------------ */

static void print(struct checking *c)
{
	cleanup_buf struct buf others = BUF_INIT;

	if (c->request->format != OUTPUT_TABLE) {
		json_t *drivers = json_array();

		for (size_t i = 0; i < c->others.n; i++)
			(void)json_array_append_new(drivers, json_string(c->others.v[i]));
		output_tree(c->request->format,
			json_pack("{sO so}", "objects", c->objects, "otherDrivers", drivers));
		return;
	}
	for (size_t i = 0; i < c->others.n; i++)
		buf_printf(&others, "%s%s", i ? ", " : "", c->others.v[i]);
	if (c->others.n > 0)
		output_line(TINT_NONE, "Not checked: parameters for %s", others.data);
	output_flush();
	for (size_t i = 0; i < c->mistakes.n; i++) {
		str_sanitize(c->mistakes.v[i]);
		fprintf(stderr, "%s\n", c->mistakes.v[i]);
	}
}

int run_check(struct statctl *s UNUSED, const struct request *request, struct err *err)
{
	struct checking c = {.request = request};
	int status;

	if (!request->operands[0]) {
		(void)err_set(err, ERR_INVALID, "check needs a file, or - for standard input");
		return RUN_USAGE;
	}
	c.classes = json_array();
	c.objects = json_array();
	for (size_t i = 0; request->operands[i]; i++)
		read_file(&c, request->operands[i]);
	for_each_object(&c, add_class);
	for_each_object(&c, check_object);
	print(&c);
	status = c.is_unreadable ? EXIT_USAGE : c.mistakes.n > 0 ? EXIT_FAILURE : EXIT_SUCCESS;
	if (status == EXIT_SUCCESS && c.n_objects == 0) {
		fputs("statctl: the files have no object that netclaim reads\n", stderr);
		status = EXIT_USAGE;
	}
	for (size_t i = 0; i < c.n_nodes; i++)
		ip_set_fini(&c.nodes[i].ranges);
	free(c.nodes);
	ip_set_fini(&c.ranges);
	json_decref(c.classes);
	json_decref(c.objects);
	strlist_fini(&c.mistakes);
	strlist_fini(&c.others);
	for (size_t i = 0; i < c.n_docs; i++)
		doc_free(c.docs[i]);
	free(c.docs);
	return status;
}
