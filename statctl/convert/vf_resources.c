/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The fields are those of sriov-network-operator (api/v1) and of sriov-network-device-plugin (pkg/types).
 *
 * A VF must match all selectors of an object, and a network has only `parent`. So a selector that is
 * left out can only add VFs, and its remark reports that.
 */
#include "statctl/convert/vf_resources.h"

#include <string.h>

#include "common/kube/objects/network_nodes.h"
#include "common/record/check.h"
#include "common/record/json_member.h"
#include "common/record/spelling.h"
#include "statctl/convert/link.h"

#define MAX_VFS      4096 /* the highest `count` of a network */
#define MAX_PFS      256  /* of one selector */
#define MAX_PRIORITY 99
#define DEFAULT_MTU  1500

#define NO_PF_NAMED "has neither pfNames nor rootDevices"

/* --- the list ----------------------------------------------------------------------------- */

static struct vf_resource *add_resource(
	struct vf_resources *all, const struct doc *doc, unsigned line, const char *path)
{
	const json_t *object = doc_root(doc);
	struct vf_resource *r;

	all->v = array_grown(all->v, all->n, &all->max, sizeof(*all->v));
	r = &all->v[all->n++];
	*r = (struct vf_resource){.path = xstrdup(path), .nodes = json_object()};
	conversion_init(&r->conversion, doc_name(doc), line);
	free(r->conversion.object);
	r->conversion.object = xasprintf("%.63s %.253s", text_at(object, "kind"),
		text_at(json_object_get(object, "metadata"), "name"));
	return r;
}

static void clear_ranges(struct vf_resource *r)
{
	LIST_FOR_EACH (struct vf_range, range, &r->ranges)
		free(range->pf);
	free(take_ptr(r->ranges.v));
	r->ranges.n = 0;
}

static void add_unknown_pf(struct vf_resource *r, struct vf_settings settings, const char *why)
{
	LIST_ADD(&r->ranges, (struct vf_range){NULL, why, ALL_VFS, ALL_VFS, settings});
}

/* The valid part of a resource could stand for other VFs than the whole. */
static void complete_resource(struct vf_resource *r)
{
	r->conversion.doc = NULL;
	if (r->conversion.worst != REMARK_ERROR)
		return;
	clear_ranges(r);
	add_unknown_pf(r, (struct vf_settings){}, "has an error");
}

void vf_resources_fini(struct vf_resources *all)
{
	LIST_FOR_EACH (struct vf_resource, r, all) {
		conversion_fini(&r->conversion);
		clear_ranges(r);
		json_decref(r->nodes);
		json_decref(r->element);
		free(r->path);
		free(r->prefix);
		free(r->name);
	}
	free(all->v);
}

const struct vf_resource *vf_resources_find(
	const struct vf_resources *all, const char *resource)
{
	const char *slash = resource ? strchr(resource, '/') : NULL;
	cleanup_free char *prefix =
		slash ? xmemdup0(resource, (size_t)(slash - resource)) : NULL;
	const struct vf_resource *found = NULL;

	if (!slash)
		return NULL;
	LIST_FOR_EACH (const struct vf_resource, r, all) {
		if (!str_equal(r->name, slash + 1))
			continue;
		if (str_equal(r->prefix, prefix))
			return r;
		if (!r->prefix && (!found || (found->element && !r->element)))
			found = r;
	}
	return found;
}

bool labels_include(const json_t *labels, const json_t *others)
{
	JSON_FOR_EACH_MEMBER (label, value, others)
		if (!json_equal(json_object_get(labels, label), value))
			return false;
	return true;
}

bool vf_resource_is_same(const struct vf_resource *a, const struct vf_resource *b)
{
	return a->name && str_equal(a->name, b->name) && !a->element == !b->element &&
	       str_equal(a->prefix ? a->prefix : "", b->prefix ? b->prefix : "");
}

/* --- fields that both have ---------------------------------------------------------------- */

[[nodiscard]] static int check_bare_name(const char *text, struct err *err)
{
	cleanup_free char *whole = xasprintf(OPERATOR_PREFIX "/%s", text);

	if (strchr(text, '/'))
		return err_set(err, ERR_INVALID, "must be the name without its prefix");
	return check_resource_name(whole, err);
}

char *vf_resource_read_name(struct section *s)
{
	if (!section_any(s, "resourceName") ||
		str_equal(json_string_value(section_any(s, "resourceName")), ""))
		section_remark(s, "resourceName", REMARK_ERROR, "is missing");
	return xstrdup_opt(section_checked(s, "resourceName", check_bare_name));
}

static void read_texts(struct section *s, const char *name, struct strlist *ret)
{
	const struct section list = section_list(s, name);

	if (json_array_size(list.value) > MAX_PFS) {
		section_remark(&list, NULL, REMARK_ERROR, "has more than %d elements", MAX_PFS);
		return;
	}
	for (size_t i = 0; i < json_array_size(list.value); i++) {
		const struct section text = section_element(&list, i, JSON_STRING);

		if (text.value)
			strlist_add_once(ret, json_string_value(text.value));
	}
}

/* "0-3" or "5". */
static bool parse_span(char *text, int64_t *first, int64_t *last)
{
	const char *from = strsep(&text, "-");

	return parse_i64(from, 0, MAX_VFS - 1, first) == 0 &&
	       parse_i64(text ? text : from, *first, MAX_VFS - 1, last) == 0;
}

/* spans is like "0-3,4,8". Those that follow each other become one range. */
[[nodiscard]] static int add_spans(
	struct vf_resource *r, struct vf_range range, char *spans, struct err *err)
{
	const size_t n_earlier = r->ranges.n;

	for (char *span; (span = strsep(&spans, ","));) {
		if (!parse_span(span, &range.first, &range.last))
			return err_set(err, ERR_INVALID, "needs a range of VFs like #0-3");
		if (range.settings.count && range.last >= range.settings.count)
			return err_set(err, ERR_INVALID, "has more VFs than numVfs");
		if (r->ranges.n > n_earlier &&
			r->ranges.v[r->ranges.n - 1].last + 1 == range.first) {
			r->ranges.v[r->ranges.n - 1].last = range.last;
			continue;
		}
		if (r->ranges.n >= MAX_PFS)
			return err_set(err, ERR_INVALID, "makes more than %d ranges", MAX_PFS);
		LIST_ADD(&r->ranges, range);
		r->ranges.v[r->ranges.n - 1].pf = xstrdup(range.pf);
	}
	return 0;
}

/* entry is like "ens1f0", "ens1f0#0-3" or "0000:03:00.0#0-3". */
[[nodiscard]] static int add_pf(struct vf_resource *r, const char *entry, bool is_pci,
	struct vf_settings settings, struct err *err)
{
	cleanup_free char *copy = xstrdup(entry);
	char *spans = copy;
	char *given = strsep(&spans, "#");
	cleanup_free char *spelled = is_pci ? spelling_of_pci_addr(given) : NULL;
	struct vf_range range = {spelled ? spelled : given, NULL, ALL_VFS, ALL_VFS, settings};

	if ((is_pci ? check_pci_addr : check_parent_name)(range.pf, err) < 0)
		return -1;
	if (spans)
		return add_spans(r, range, spans, err);
	range.pf = xstrdup(range.pf);
	LIST_ADD(&r->ranges, range);
	return 0;
}

static bool has_spans(const struct strlist *entries)
{
	for (size_t i = 0; i < entries->n; i++)
		if (strchr(entries->v[i], '#'))
			return true;
	return false;
}

/* Returns whether the selector names a PF. */
static bool read_pfs(struct vf_resource *r, struct section *s, struct vf_settings settings)
{
	cleanup_strlist struct strlist names = {}, addresses = {};
	const struct strlist *entries;
	struct err err;

	read_texts(s, "pfNames", &names);
	read_texts(s, "rootDevices", &addresses);
	entries = names.n > 0 ? &names : &addresses;
	for (size_t i = 0; i < entries->n; i++)
		if (add_pf(r, entries->v[i], names.n == 0, settings, &err) < 0)
			section_remark(s, names.n > 0 ? "pfNames" : "rootDevices", REMARK_ERROR,
				"%.64s: %s", entries->v[i], err.message);
	if (names.n > 0 && addresses.n > 0)
		section_remark(s, "rootDevices",
			names.n > addresses.n || has_spans(&addresses) ? REMARK_INCOMPLETE
								       : REMARK_NOTE,
			"is left out, since pfNames gives the parent: narrow the parent if it has more VFs than both select");
	if (entries->n == 0)
		add_unknown_pf(r, settings, NO_PF_NAMED);
	return entries->n > 0;
}

static void drop_adapter_ids(struct section *s, const char *fields)
{
	section_drop(s, fields, REMARK_NOTE,
		"is left out, since a network finds its adapters only by its parent: use a nodeSelector if that is another kind of adapter on some nodes");
}

static void drop_unsupported(struct section *s, const char *fields)
{
	section_drop(s, fields, REMARK_INCOMPLETE,
		"is left out, since netclaim has no such setting: keep this resource with the device plugin if its pods need it");
}

static void report_infiniband(const struct section *s, const char *field)
{
	section_remark(s, field, REMARK_INCOMPLETE,
		"the type sriov takes only VFs of Ethernet: write a network with type: infiniband, see netclaim(5)");
}

/* --- a policy ----------------------------------------------------------------------------- */

static void read_node_selector(struct vf_resource *r, struct section *spec)
{
	struct section s = section_object(spec, "nodeSelector");
	json_auto_t *network =
		json_pack("{s{so*}}", "nodeSelector", "matchLabels", json_shared(s.value));
	struct selector selector;
	struct err err;

	if (network_selector_init(&selector, network, &err) < 0)
		section_remark(&s, NULL, REMARK_ERROR, "%s", err.message);
	else
		(void)json_object_update(r->nodes, (json_t *)(uintptr_t)s.value);
	selector_fini(&selector);
	section_skip_rest(&s);
}

static struct vf_settings read_policy_settings(struct section *s)
{
	const char *link_type = section_choice(s, "linkType", "eth|ETH|ib|IB");
	struct vf_settings settings = {};

	settings.count = section_int(s, "numVfs", 0, MAX_VFS).v;
	settings.mtu = section_int(s, "mtu", 0, UINT16_MAX).v;
	settings.has_vfio =
		str_equal(section_choice(s, "deviceType", "netdevice|vfio-pci"), "vfio-pci");
	settings.has_rdma = section_bool(s, "isRdma").v;
	settings.has_vhost = section_bool(s, "needVhostNet").v;
	if (settings.mtu > DEFAULT_MTU)
		section_remark(s, "mtu", REMARK_NOTE,
			"the operator raises the MTU of the PF, and netclaim does not: let the nodes' own configuration set it");
	else if (settings.mtu && settings.has_vfio)
		section_remark(s, "mtu", REMARK_NOTE,
			"is left out, since a VF on vfio-pci has no interface: set it in the pod's program");
	if (link_type && strpbrk(link_type, "bB"))
		report_infiniband(s, "linkType");
	if (str_equal(section_choice(s, "eSwitchMode", "legacy|switchdev"), "switchdev"))
		section_remark(s, "eSwitchMode", REMARK_INCOMPLETE,
			"is left out: let the nodes' own configuration set the mode, and connect the representors");
	if (section_bool(s, "externallyManaged").v)
		section_remark(s, "externallyManaged", REMARK_NOTE,
			"netclaim creates the VFs if the PF has none: let the other program create them before netclaim starts");
	drop_unsupported(s, "vdpaType|bridge");
	(void)section_bool(s, "excludeTopology"); /* no DRA device is aligned */
	return settings;
}

static void read_policy_spec(struct vf_resource *r, struct section *spec)
{
	cleanup_section struct section nics = section_object(spec, "nicSelector");
	struct vf_settings settings;

	r->name = vf_resource_read_name(spec);
	r->priority = section_int(spec, "priority", 0, MAX_PRIORITY).v;
	read_node_selector(r, spec);
	settings = read_policy_settings(spec);
	if (read_pfs(r, &nics, settings))
		drop_adapter_ids(&nics, "vendor|deviceID");
	(void)section_text(&nics, "vendor");
	(void)section_text(&nics, "deviceID");
	drop_unsupported(&nics, "netFilter");
	if (settings.count == 0) {
		clear_ranges(r);
		add_unknown_pf(r, settings, "creates no VFs");
	}
}

/* Older operators create this policy, which selects nothing. */
static bool is_default_policy(const json_t *object)
{
	return str_equal(text_at(json_object_get(object, "metadata"), "name"), "default") &&
	       !*text_at(json_object_get(object, "spec"), "resourceName");
}

void vf_resources_read_policy(struct vf_resources *all, const struct doc *doc, unsigned line)
{
	struct vf_resource *r;
	struct section top, spec;

	if (is_default_policy(doc_root(doc)))
		return;
	r = add_resource(all, doc, line, "spec");
	r->conversion.doc = doc;
	r->conversion.has_exact_names = true;
	top = section_open(&r->conversion, doc_root(doc), "");
	(void)section_any(&top, "kind");
	(void)section_choice(&top, "apiVersion", SRIOV_API_VERSION);
	(void)section_any(&top, "metadata");
	(void)section_any(&top, "status");
	spec = section_object(&top, "spec");
	read_policy_spec(r, &spec);
	section_close(&spec);
	section_close(&top);
	complete_resource(r);
}

/* --- the device plugin's configuration ---------------------------------------------------- */

/* Returns whether the VFs are on vfio-pci. */
static bool read_drivers(struct section *s)
{
	cleanup_strlist struct strlist drivers = {};
	bool has_vfio;

	read_texts(s, "drivers", &drivers);
	has_vfio = strlist_has(&drivers, "vfio-pci");
	if (strlist_has(&drivers, "igb_uio") || strlist_has(&drivers, "uio_pci_generic"))
		section_remark(s, "drivers", REMARK_INCOMPLETE,
			"netclaim gives pods no VF on uio: use the parameter driver: vfio-pci");
	else if (has_vfio && drivers.n > 1)
		section_remark(s, "drivers", REMARK_INCOMPLETE,
			"a network has one driver, and this one gets vfio-pci: write a second network for the other VFs");
	else if (drivers.n > 0)
		section_remark(s, "drivers", REMARK_NOTE,
			"a network does not choose its VFs by their driver: add a range like #0-3 to its parent if only some VFs have this one");
	return has_vfio;
}

static void read_selectors(struct vf_resource *r, struct section *s)
{
	cleanup_strlist struct strlist link_types = {};
	struct vf_settings settings = {};

	settings.has_vfio = read_drivers(s);
	settings.has_rdma = section_bool(s, "isRdma").v;
	settings.has_vhost = section_bool(s, "needVhostNet").v;
	if (read_pfs(r, s, settings)) {
		drop_adapter_ids(s, "vendors|devices");
		section_drop(s, "pciAddresses|acpiIndexes|ddpProfiles|pKeys", REMARK_INCOMPLETE,
			"is left out, so the network can have more VFs than the resource: narrow its parent, or add a range like #0-3");
	} else {
		section_drop(s, "vendors|devices|pciAddresses|acpiIndexes|ddpProfiles|pKeys",
			REMARK_NOTE, "is left out: write the PF of these VFs as the parent");
	}
	read_texts(s, "linkTypes", &link_types);
	if (strlist_has(&link_types, "infiniband"))
		report_infiniband(s, "linkTypes");
	drop_unsupported(s, "vdpaType");
}

/* `selectors` is one object, or a list of which a VF must match one. */
static void read_all_selectors(struct vf_resource *r, struct section *element)
{
	const bool is_list = json_is_array(section_any(element, "selectors"));
	struct section s = (is_list ? section_list : section_object)(element, "selectors");

	if (!is_list)
		read_selectors(r, &s);
	for (size_t i = 0; i < json_array_size(s.value); i++) {
		cleanup_section struct section one = section_element(&s, i, JSON_OBJECT);

		read_selectors(r, &one);
	}
	section_close(&s);
	if (r->ranges.n == 0)
		add_unknown_pf(r, (struct vf_settings){}, NO_PF_NAMED);
}

static void read_element(struct vf_resource *r, const json_t *element)
{
	struct section s = section_open(&r->conversion, element, r->path);
	const char *type = section_text(&s, "deviceType");

	r->element = json_shared(element);
	r->name = vf_resource_read_name(&s);
	r->prefix = xstrdup_opt(section_checked(&s, "resourcePrefix", check_dns_subdomain));
	if (type && !str_equal(type, "netDevice")) {
		add_unknown_pf(
			r, (struct vf_settings){}, "does not have the deviceType netDevice");
		section_skip_rest(&s);
	} else {
		read_all_selectors(r, &s);
		drop_unsupported(&s, "additionalInfo");
		(void)section_bool(&s, "excludeTopology");
	}
	section_close(&s);
	complete_resource(r);
}

static void read_config(struct vf_resources *all, const struct doc *doc, const char *key,
	const json_t *text, unsigned line)
{
	json_error_t why;
	json_auto_t *tree = json_loads(json_string_value(text), JSON_REJECT_DUPLICATES, &why);
	cleanup_free char *path = xasprintf("data.%.100s", key);
	struct section s =
		section_open(&add_resource(all, doc, line, path)->conversion, tree, path);
	const struct section list = section_list(&s, "resourceList");

	if (!tree)
		section_remark(&s, NULL, REMARK_ERROR,
			"is not valid JSON in its line %d, column %d: %s", why.line, why.column,
			why.text);
	else if (!section_any(&s, "resourceList"))
		section_remark(&s, "resourceList", REMARK_ERROR, "is missing");
	for (size_t i = 0; i < json_array_size(list.value); i++) {
		struct section element = section_element(&list, i, JSON_OBJECT);

		section_skip_rest(&element);
	}
	section_close(&s); /* add_resource() moves its conversion */
	JSON_FOR_EACH_AT (i, element, list.value) {
		cleanup_free char *place = xasprintf("%s.resourceList[%zu]", path, i);

		if (json_is_object(element))
			read_element(add_resource(all, doc, line, place), element);
	}
}

/* The operator writes a configuration for each node, under the node's name. */
static void report_generated(struct vf_resources *all, const struct doc *doc, unsigned line)
{
	const struct section s =
		section_open(&add_resource(all, doc, line, "data")->conversion, NULL, "data");

	section_remark(&s, NULL, REMARK_NOTE,
		"a key that does not end in .json is passed over: rename it, or convert the " NODE_POLICY_KIND
		" objects if the operator has written it");
}

bool vf_resources_read_config_map(
	struct vf_resources *all, const struct doc *doc, unsigned line)
{
	const size_t n_earlier = all->n;
	bool has_other_key = false;

	JSON_FOR_EACH_MEMBER (key, text, json_object_get(doc_root(doc), "data")) {
		if (!json_is_string(text) ||
			!strcasestr(json_string_value(text), "\"resourceList\""))
			continue;
		if (str_has_suffix(key, ".json"))
			read_config(all, doc, key, text, MAX(doc_line(doc, text), line));
		else
			has_other_key = true;
	}
	if (has_other_key)
		report_generated(all, doc, line);
	return all->n > n_earlier;
}
