/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The configuration goes through three steps. Decoding checks each field by itself and refuses
 * what it does not know, so that a misspelt field is not a setting silently lost; only
 * metadata, which is Kubernetes' own, may hold anything. Networks are expanded. Then what is unset gets its default.
 * Then come the relations between fields, most of which are that some text must not occur
 * twice.
 *
 * These last name a place by its path, like spec.pools[1].name. From the path follows the node,
 * and from the node its line, if the configuration came from a text.
 */
#include "statd/config/config.h"

#include <string.h>

#include "common/kube/documents/json_mask.h"
#include "common/kube/objects/node_config.h"
#include "common/record/check.h"
#include "common/record/json_member.h"
#include "statd/config/network_messages.h"
#include "statd/config/network_spaces.h"

#define MAX_POOLS   1024 /* they are named by people */
#define MAX_WAIT_S  86400
#define MAX_TRIES   1000000 /* at one a second, eleven days */

/* --- the records -------------------------------------------------------------------------- */

/* A field for each manager's section. */
static struct rec_field section_fields[MANAGERS_MAX];

/* the name makes the message about an unknown one read "eswitchSriov: is not a field of ..." */
static struct rec_desc rec_manager_configs = {
	.name = "this driver's device managers",
	.size = sizeof(struct manager_configs),
	.rows = section_fields,
	.row_size = sizeof(section_fields[0]),
	.doc = "a section for each device manager",
};

static void define_sections(void)
{
	size_t n = 0;

	for (; manager_types[n]; n++)
		section_fields[n] = (struct rec_field){
			.name = manager_types[n]->section,
			.type = REC_TYPE_SUB,
			.offset = offsetof(struct manager_configs, sections[n]),
			.sub = manager_types[n]->config,
			.doc = manager_types[n]->config->doc,
		};
	rec_manager_configs.n_fields = n;
}

static RECORD(rec_multus_annotation_value, struct multus_annotation_value, "multusAnnotation", NULL,
	"the chart's value of this name",
	REC_BOOL(struct multus_annotation_value, enabled, "enabled", REC_OPTIONAL,
		"Whether the networks expect addresses from the pods' annotation. The default is `false`."),
	REC_BOOL(struct multus_annotation_value, beside_multus, "besideMultus", REC_OPTIONAL,
		"Whether Multus is still installed. The default is `false`."));

[[nodiscard]] static int check_cluster_subnet(const char *text, struct err *err)
{
	if (check_ip_subnet(text, err) < 0)
		return -1;
	if (strstr(text, "/0"))
		return err_set(err, ERR_INVALID, "covers every address: name the subnets of the pods and of the Services");
	return 0;
}

static RECORD(rec_node_config_spec, struct node_config_spec, "spec", NULL,
	"how the node's devices are managed and grouped",
	REC_STR(struct node_config_spec, driver_name, "driverName", REC_OPTIONAL, 0,
		check_driver_name,
		"The name of the DRA driver and of the NRI plugin: a DNS name of at most 63 characters that "
		"begins with a letter. The default is `networkdriver.cilium.io`. If you change it, change the "
		"driver's RBAC rules and admission policies too."),
	REC_INT(struct node_config_spec, retry_interval_s, "draRegistrationRetryInterval",
		REC_OPTIONAL, 1, MAX_WAIT_S,
		"The seconds between two attempts to register with the kubelet. The default is 1."),
	REC_INT(struct node_config_spec, registration_timeout_s, "draRegistrationTimeout",
		REC_OPTIONAL, 1, MAX_WAIT_S,
		"The seconds after which an attempt to register with the kubelet fails. The default is 5."),
	REC_INT(struct node_config_spec, max_attempts, "draRegistrationMaxAttempts",
		REC_OPTIONAL, 1, MAX_TRIES,
		"The attempts after which netclaim-draplugind(8) reports the registration as failed; it "
		"continues to try. The default is 10."),
	REC_RECS(struct node_config_spec, networks, "networks", REC_OPTIONAL, MAX_NETWORKS, struct network, &rec_network,
		"The networks for pods. Each is a short form of entries in `deviceManagerConfigs`, `pools` "
		"and `addressPools`."),
	REC_BOOL(struct node_config_spec, shared_networks, "sharedNetworks", REC_OPTIONAL,
		"The default of `shared` for the networks that support it. The default is `false`."),
	REC_BOOL(struct node_config_spec, multus_attributes, "multusAttributes", REC_OPTIONAL,
		"Whether the pool of each network gets `extendedResourceName: DRIVER/NAME`. A pod needs that "
		"if it also has a device from Multus after 4.3. By default only the networks with "
		"`definitions` get the field, and only if `DRIVER/NAME` has at most 64 bytes."),
	REC_SUB(struct node_config_spec, multus_annotation, "multusAnnotation", REC_OPTIONAL,
		struct multus_annotation_value, &rec_multus_annotation_value,
		"This field has no effect here: only the chart's value of this name enables the Multus "
		"annotation of pods."),
	REC_SUB(struct node_config_spec, managers, "deviceManagerConfigs", REC_OPTIONAL,
		struct manager_configs, &rec_manager_configs,
		"One section for each device manager. A manager is used if its section has `enabled: true`."),
	REC_RECS(struct node_config_spec, pools.pools, "pools", REC_OPTIONAL, MAX_POOLS,
		struct pool, &rec_pool,
		"The logical pools in which devices are offered. A device belongs to the first pool whose "
		"filter matches it: preferred pools first, then in ASCII order of the names. A device in no pool is "
		"not offered."),
	REC_RECS(struct node_config_spec, pools.attributes, "deviceAttributes", REC_OPTIONAL, MAX_POOLS,
		struct device_attributes, &rec_device_attributes,
		"Further attributes of devices for selectors and constraints, such as a rail. The values of "
		"an entry replace those of the pool and of earlier entries."),
	REC_RECS(struct node_config_spec, address_pools.pools, "addressPools", REC_OPTIONAL, MAX_POOLS,
		struct address_pool, &rec_address_pool,
		"The sources of IP addresses for pods. A claim names an address pool in "
		"`interface.addressPool`, and gets an address of each of its families."),
	REC_STRLIST(struct node_config_spec, cluster_subnets, "clusterSubnets", REC_OPTIONAL, MAX_CLUSTER_SUBNETS,
		check_cluster_subnet,
		"The subnets of the cluster's pods and Services. A pod reaches these subnets through eth0, "
		"even if a route of a claim covers them."),
	REC_BOOL(struct node_config_spec, nodes_via_eth0, "nodesViaEth0", REC_OPTIONAL,
		"Whether pods reach all Nodes and the API server through eth0, even if a claimed interface's "
		"subnet or routes cover their addresses. It needs netclaim's operator. By default they do, "
		"except by an interface with RDMA."),
	REC_STR(struct node_config_spec, cluster_id, "clusterID", REC_OPTIONAL, 0, check_dns_subdomain,
		"A DNS name from which `interface.stableMAC` derives MAC addresses. It must be the same on "
		"all nodes, and differ between clusters in one network. The default is the UID of the "
		"cluster's system namespace, or on a host the host's name."),
	REC_SUB(struct node_config_spec, taints, "deviceTaints", REC_OPTIONAL, struct device_taints,
		&rec_device_taints,
		"The effects of the taints of devices with faults: `None` for no taint, `NoSchedule` for no "
		"further claims, or `NoExecute` to evict pods too."));

const struct rec_desc *config_spec_table(void)
{
	define_sections();
	return &rec_node_config_spec;
}

struct object {
	char *api_version, *kind;
	json_t *metadata, *status;
	struct node_config_spec *spec;
};

[[nodiscard]] static int check_api_version(const char *text, struct err *err)
{
	if (strcmp(text, CONFIG_API_VERSION) == 0)
		return 0;
	return err_set(err, ERR_INVALID, "must be %s", CONFIG_API_VERSION);
}

[[nodiscard]] static int check_kind(const char *text, struct err *err)
{
	if (strcmp(text, CONFIG_KIND) == 0)
		return 0;
	return err_set(err, ERR_INVALID, "must be %s", CONFIG_KIND);
}

static RECORD(rec_object, struct object, CONFIG_KIND, NULL, "configuration of one node",
	REC_STR(struct object, api_version, "apiVersion", REC_REQUIRED, 0, check_api_version,
		CONFIG_API_VERSION),
	REC_STR(struct object, kind, "kind", REC_REQUIRED, 0, check_kind, CONFIG_KIND),
	REC_OBJECT(struct object, metadata, "metadata", REC_REQUIRED, "with the node's name"),
	REC_SUB(struct object, spec, "spec", REC_REQUIRED, struct node_config_spec,
		&rec_node_config_spec, "the configuration"),
	REC_OBJECT(struct object, status, "status", REC_OPTIONAL, "written by statd, not read"));

struct metadata {
	char *name;
};

static RECORD(rec_metadata, struct metadata, "metadata", NULL, "what Kubernetes keeps about it",
	REC_STR(struct metadata, name, "name", REC_REQUIRED, 0, check_dns_subdomain,
		"name of the node"));

/* --- places ------------------------------------------------------------------------------- */

struct source {
	json_t *root;
	const json_t *written; /* root before the networks were expanded */
	const struct doc *doc; /* or NULL */
};

/* Whether all mistakes are wanted, not only the first one. */
static bool collects(const struct source *src)
{
	return src->doc && doc_source(src->doc)->mistakes;
}

/* The node at a path of field names and [indexes], or NULL. */
static const json_t *node_at(const json_t *node, const char *path)
{
	while (*path) {
		size_t len = strcspn(path, ".[");

		if (*path == '[')
			node = json_array_get(node, strtoul(path + 1, NULL, 10));
		else if (len > 0)
			node = json_object_getn(node, path, len);
		path += *path == '[' ? strcspn(path, "]") + 1 : MAX(len, 1u);
	}
	return node;
}

/* For a path into a pool or address pool that the expansion has added: that of the network's own field. Any other
 * path is copied. */
static char *path_as_written(const struct source *src, const char *path)
{
	const bool is_pool = str_has_prefix(path, "spec.pools[");
	cleanup_free char *entry = xmemdup0(path, strcspn(path, "]") + (strchr(path, ']') != NULL));

	if ((is_pool || str_has_prefix(path, "spec.addressPools[")) && !node_at(src->written, entry))
		JSON_FOR_EACH_AT (i, network, node_at(src->written, "spec.networks"))
			if (str_equal(text_at(network, "name"), text_at(node_at(src->root, entry), "name")))
				return xasprintf("spec.networks[%zu].%s", i, !is_pool ? "ranges" : strstr(path, "].vfPool") ? "vfPool" : "parent");
	return xstrdup(path);
}

/* 0: there was no text, or not one whose lines are known. */
static unsigned line_at(const struct source *src, const char *path)
{
	const json_t *root = str_has_prefix(path, "spec.networks[") ? src->written : src->root;

	return src->doc ? doc_line(src->doc, node_at(root, path)) : 0;
}

/* "line 9", or else the path itself. */
static char *place_name(const struct source *src, const char *path)
{
	cleanup_free char *written = path_as_written(src, path);
	unsigned line = line_at(src, written);

	return line ? xasprintf("line %u", line) : take_ptr(written);
}

static void wrap_file(const struct source *src, const char *path, struct err *err)
{
	const unsigned line = line_at(src, path);

	if (line)
		(void)err_wrap(err, "%s:%u", doc_name(src->doc), line);
	else if (src->doc)
		(void)err_wrap(err, "%s", doc_name(src->doc));
}

__attribute__((format(printf, 4, 5))) static int refuse(
	const struct source *src, const char *path, struct err *err, const char *fmt, ...)
{
	cleanup_free char *written = path_as_written(src, path);
	va_list ap;

	va_start(ap, fmt);
	(void)err_vset(err, ERR_INVALID, fmt, ap);
	va_end(ap);
	(void)err_wrap_field(err, "%s", written);
	wrap_file(src, written, err);
	if (collects(src))
		rec_source_add_mistake(doc_source(src->doc), err);
	return -1;
}

/* --- texts that must not occur twice ------------------------------------------------------ */

/* A text of the configuration, where it stands, and whose it is: an element of a list, or a
 * pool that may have it several times. */
struct mention {
	const char *text;
	size_t owner, order;
	char *path;
};

struct mentions {
	struct mention *v;
	size_t n;
};

static void mentions_add(struct mentions *m, const char *text, size_t owner, char *path)
{
	const struct mention mention = {.text = text, .owner = owner, .order = m->n, .path = path};

	LIST_ADD(m, mention);
}

static void mentions_fini(struct mentions *m)
{
	for (size_t i = 0; i < m->n; i++)
		free(m->v[i].path);
	free(m->v);
}
#define cleanup_mentions __attribute__((cleanup(mentions_fini)))

static int compare_mentions(const void *a, const void *b)
{
	const struct mention *ma = a, *mb = b;
	int order = strcmp(ma->text, mb->text);

	return order ? order : (ma->order > mb->order) - (ma->order < mb->order);
}

/* The first mention of a text that another owner has already, and that one's; NULL if none. */
static const struct mention *find_repeated(struct mentions *m, const struct mention **ret_first)
{
	const struct mention *first = m->v, *again = NULL;

	if (m->n > 0)
		qsort(m->v, m->n, sizeof(*m->v), compare_mentions);
	LIST_FOR_EACH (const struct mention, here, m) {
		if (strcmp(here->text, first->text) != 0)
			first = here;
		if (here->owner == first->owner || (again && here->order > again->order))
			continue;
		again = here;
		*ret_first = first;
	}
	return again;
}

/* pools: whose mentions they are, to be named; or NULL. */
[[nodiscard]] static int refuse_repeated(const struct source *src, struct mentions *m, const char *what,
	const struct pool_list *pools, struct err *err)
{
	const struct mention *first, *again = find_repeated(m, &first);
	cleanup_buf struct buf text = BUF_INIT;
	cleanup_free char *place = NULL;

	if (!again)
		return 0;
	place = place_name(src, first->path);
	if (pools && pools->pools.v[again->owner].is_network) /* these follow the pools of the long form */
		return refuse(src, again->path, err, "%s is also in %s (at %s)", again->text,
			pool_title(&pools->pools.v[first->owner]).s, place);
	buf_printf(&text, "%s: %s", what, again->text);
	if (pools)
		buf_printf(&text, " on pools %s and %s", pools->pools.v[first->owner].name,
			pools->pools.v[again->owner].name);
	return refuse(src, again->path, err, "%s (first at %s)", text.data, place);
}

[[nodiscard]] static int check_pool_names(
	const struct source *src, const struct pool_list *pools, struct err *err)
{
	cleanup_mentions struct mentions m = {};

	for (size_t i = 0; i < pools->pools.n; i++)
		mentions_add(
			&m, pools->pools.v[i].name, i, xasprintf("spec.pools[%zu].name", i));
	return refuse_repeated(src, &m, "duplicated pool name", NULL, err);
}

[[nodiscard]] static int check_address_pool_names(
	const struct source *src, const struct address_pool_list *pools, struct err *err)
{
	cleanup_mentions struct mentions m = {};

	for (size_t i = 0; i < pools->pools.n; i++)
		mentions_add(&m, pools->pools.v[i].name, i, xasprintf("spec.addressPools[%zu].name", i));
	return refuse_repeated(src, &m, "duplicated address pool name", NULL, err);
}

/* The pods of each StatefulSet take their addresses without looking at other nodes. */
[[nodiscard]] static int check_spaces(const struct source *src, const struct node_config_spec *spec, struct err *err)
{
	cleanup_free char *path = NULL;
	struct err why;
	const char *field;
	size_t at;

	if (networks_check_spaces(&spec->networks, &spec->address_pools, &at, &field, &why) == 0)
		return 0;
	path = xasprintf("spec.networks[%zu].%s", at, field);
	return refuse(src, path, err, "%s", why.message);
}

[[nodiscard]] static int check_reserved_ranges(const struct source *src, const struct address_pool_list *pools, struct err *err)
{
	cleanup_ip_set struct ip_set seen = {};

	for (size_t i = 0; i < pools->pools.n; i++)
		for (size_t k = 0; k < pools->pools.v[i].ranges.n; k++) {
			const struct address_range *range = &pools->pools.v[i].ranges.v[k];
			cleanup_ip_set struct ip_set addresses = {}, own = {}, both = {};
			cleanup_free char *path = NULL;
			char span[IP_SPAN_TEXT_SIZE];

			if (!range->stateful_set)
				continue;
			addresses = address_range_set(range);
			own = ip_set_in_space(&addresses, ip_space_of(pools->pools.v[i].address_space));
			both = ip_set_common(&own, &seen);
			ip_set_add(&seen, &own);
			if (both.n == 0)
				continue;
			path = xasprintf("spec.addressPools[%zu].ranges[%zu]", i, k);
			return refuse(src, path, err,
				"overlaps with an earlier range of a StatefulSet at %s: give each its own rangeStart and rangeEnd",
				ip_span_format(&both.v[0], span));
		}
	return 0;
}

static void mention_texts(
	struct mentions *m, const struct strlist *texts, size_t owner, const char *field)
{
	for (size_t i = 0; i < texts->n; i++)
		mentions_add(m, texts->v[i], owner,
			xasprintf("spec.pools[%zu].filter.%s[%zu]", owner, field, i));
}

/* What names one device cannot be in two pools. Every other overlap is settled when it comes up
 * (pool_resolve()). */
[[nodiscard]] static int check_pool_overlaps(
	const struct source *src, const struct pool_list *pools, struct err *err)
{
	cleanup_mentions struct mentions if_names = {}, pci_addrs = {};

	for (size_t i = 0; i < pools->pools.n; i++) {
		const struct pool *pool = &pools->pools.v[i];
		const struct pool_filter *filter = pool->filter;

		if (!filter || (pool->vf_pool && pool_find_published(pools, pool->vf_pool) != pool))
			continue;
		mention_texts(&if_names, &filter->if_names, i, "ifNames");
		mention_texts(&pci_addrs, &filter->pci_addrs, i, "pciAddrs");
	}
	if (refuse_repeated(src, &if_names, "ifname contained in multiple pools", pools, err) < 0)
		return -1;
	return refuse_repeated(src, &pci_addrs, "pci addr contained in multiple pools", pools, err);
}

[[nodiscard]] static int check_vf_pool(const struct source *src, const struct pool_list *pools, size_t at, struct err *err)
{
	cleanup_free char *path = NULL;
	struct err why;

	if (pool_check_vf_pool(pools, at, &why) == 0)
		return 0;
	path = xasprintf("spec.pools[%zu].vfPool", at);
	return refuse(src, path, err, "%s", why.message);
}

[[nodiscard]] static int check_limit_pools(const struct source *src, const struct node_config_spec *spec, size_t at, struct err *err)
{
	const struct limits *limits = &spec->pools.pools.v[at].limits;

	for (size_t i = 0; i < limits->n; i++)
		for (size_t k = 0; k < limits->v[i].address_pools.n; k++) {
			const char *name = limits->v[i].address_pools.v[k];
			cleanup_free char *path = NULL;

			if (address_pool_find(&spec->address_pools, name))
				continue;
			path = xasprintf("spec.pools[%zu].limits[%zu].addressPools[%zu]", at, i, k);
			return refuse(src, path, err, "spec.addressPools has no \"%s\"", name);
		}
	return 0;
}

/* --- defaults ----------------------------------------------------------------------------- */

static void default_int(struct rec_int *field, int64_t v)
{
	if (!field->set)
		*field = (struct rec_int){.v = v, .set = true};
}

static void apply_defaults(struct node_config_spec *spec)
{
	if (!spec->driver_name)
		spec->driver_name = xstrdup(CONFIG_DEFAULT_DRIVER);
	default_int(&spec->retry_interval_s, 1);
	default_int(&spec->registration_timeout_s, 5);
	default_int(&spec->max_attempts, 10);
	if (!spec->managers)
		spec->managers = xcalloc(1, sizeof(*spec->managers));
	if (!spec->taints)
		spec->taints = xcalloc(1, sizeof(*spec->taints));
	device_taints_set_defaults(spec->taints);
}

/* --- managers' sections ------------------------------------------------------------------- */

[[nodiscard]] static int check_ifaces(const struct source *src, const struct manager_type *manager,
	const json_t *section, struct err *err)
{
	cleanup_free char *what = xasprintf("duplicate %s", manager->iface);
	const char *key = manager->iface_key ? manager->iface_key : "ifName";
	cleanup_mentions struct mentions m = {};

	JSON_FOR_EACH_AT (i, iface, json_object_get(section, "ifaces"))
		if (!manager->iface_group || !json_object_get(iface, manager->iface_group))
			mentions_add(&m, json_string_value(json_object_get(iface, key)), i,
				xasprintf("spec.deviceManagerConfigs.%s.ifaces[%zu].%s",
					manager->section, i, key));
	return refuse_repeated(src, &m, what, NULL, err);
}

[[nodiscard]] static int fill_sections(const struct source *src, struct node_config *config, struct err *err)
{
	config->sections = json_object();
	for (size_t i = 0; manager_types[i]; i++) {
		const struct manager_type *manager = manager_types[i];
		void *given = config->spec.managers->sections[i];
		json_auto_t *section = NULL;

		if (!given)
			continue;
		if (manager->set_defaults)
			manager->set_defaults(given);
		section = rec_encode(manager->config, given);
		if (manager->iface && check_ifaces(src, manager, section, err) < 0)
			return -1;
		(void)json_object_set(config->sections, manager->name, section);
	}
	return 0;
}

/* --- doubts ------------------------------------------------------------------------------- */

/* text begins with a path below `path`. */
static void add_doubt(const struct source *src, const char *path, const char *text, struct strlist *to)
{
	cleanup_free char *whole = xasprintf("%s.%.*s", path, (int)strcspn(text, ":"), text);
	struct err doubt;

	(void)err_set(&doubt, ERR_INVALID, "%s.%s", path, text);
	wrap_file(src, line_at(src, whole) ? whole : path, &doubt);
	strlist_add(to, doubt.message);
}

/* Empties found. */
static void add_doubts(const struct source *src, const char *path, struct strlist *found, struct strlist *to)
{
	for (size_t i = 0; i < found->n; i++)
		add_doubt(src, path, found->v[i], to);
	strlist_fini(found);
}

static void doubt_sections(const struct source *src, struct strlist *to)
{
	for (size_t i = 0; manager_types[i]; i++) {
		cleanup_free char *path = xasprintf("spec.deviceManagerConfigs.%s", manager_types[i]->section);
		const json_t *section = node_at(src->root, path);

		if (json_object_size(section) > 0 && !json_is_boolean(json_object_get(section, "enabled")))
			add_doubt(src, path, "enabled: is missing, so the manager is off and its settings have no effect: write true or false", to);
	}
}

static void doubt_pools(const struct source *src, const struct pool_list *pools, struct strlist *to)
{
	for (size_t i = 0; i < pools->pools.n; i++) {
		cleanup_free char *path = xasprintf("spec.pools[%zu]", i);
		struct strlist found = {};

		if (json_is_null(json_object_get(node_at(src->root, path), "filter")))
			strlist_add(&found, "filter: has nothing below it, so the pool takes no device: \"filter: {}\" takes all");
		pool_doubts(&pools->pools.v[i], &found);
		add_doubts(src, path, &found, to);
	}
	for (size_t i = 0; i < pools->attributes.n; i++) {
		cleanup_free char *path = xasprintf("spec.deviceAttributes[%zu]", i);
		struct strlist found = {};

		pool_doubts(&(const struct pool){.filter = pools->attributes.v[i].filter}, &found);
		add_doubts(src, path, &found, to);
	}
}

/* --- the whole ---------------------------------------------------------------------------- */

[[nodiscard]] static int decode_object(const struct source *src, struct node_config *ret, struct err *err)
{
	struct metadata metadata = {};
	struct object object = {};

	if (rec_decode(&rec_object, src->root, REC_STRICT, "", doc_source(src->doc), &object,
		    err) < 0) {
		const json_t *given = json_object_get(src->root, "metadata");

		if (collects(src) && json_is_object(given) &&
			rec_decode(&rec_metadata, given, REC_LENIENT, "metadata",
				doc_source(src->doc), &metadata, err) == 0)
			rec_fini(&rec_metadata, &metadata);
		return -1;
	}
	if (rec_decode(&rec_metadata, object.metadata, REC_LENIENT, "metadata",
		    doc_source(src->doc), &metadata, err) < 0) {
		rec_fini(&rec_object, &object);
		return -1;
	}
	ret->node_name = take_ptr(metadata.name);
	ret->spec = *object.spec;
	*object.spec = (struct node_config_spec){};
	rec_fini(&rec_object, &object);
	return 0;
}

/* Decodes the long form, with which it replaces src->root. */
[[nodiscard]] static int decode_expanded(struct source *src, struct node_config *ret, struct err *err)
{
	struct network_list networks;
	json_t *spec, *root;
	int rc;

	if (decode_object(src, ret, err) < 0)
		return -1;
	if (ret->spec.networks.n == 0)
		return 0;
	if (networks_expand(json_object_get(src->root, "spec"), &ret->spec.networks, doc_source(src->doc), &spec, err) < 0)
		return -1;
	root = json_copy(src->root);
	(void)json_object_set_new(root, "spec", spec);
	json_decref(src->root);
	src->root = root;
	networks = ret->spec.networks;
	ret->spec.networks = (struct network_list){};
	config_fini(ret);
	rc = decode_object(src, ret, err);
	ret->spec.networks = networks;
	networks_mark_pools(&networks, &ret->spec.pools, &ret->spec.address_pools);
	return rc;
}

[[nodiscard]] static int check_relations(const struct source *src, const char *node_name,
	struct node_config *ret, struct err *err)
{
	int r = 0;

	if (node_name && strcmp(ret->node_name, node_name) != 0)
		r = refuse(src, "metadata.name", err,
			"this is the configuration of node %s, and here is node %s",
			ret->node_name, node_name);
	apply_defaults(&ret->spec);
	LIST_FOR_EACH (struct pool, pool, &ret->spec.pools.pools)
		pool->packets_hash = packet_filter_hash(&pool->packets);
	if (r == 0 || collects(src))
		r |= fill_sections(src, ret, err);
	if (r == 0 || collects(src))
		r |= check_pool_names(src, &ret->spec.pools, err);
	if (r == 0 || collects(src))
		r |= check_pool_overlaps(src, &ret->spec.pools, err);
	if (r == 0 || collects(src))
		r |= check_address_pool_names(src, &ret->spec.address_pools, err);
	if (r == 0 || collects(src))
		r |= check_reserved_ranges(src, &ret->spec.address_pools, err);
	if (r == 0 || collects(src))
		r |= check_spaces(src, &ret->spec, err);
	for (size_t i = 0; i < ret->spec.pools.pools.n && (r == 0 || collects(src)); i++)
		r |= check_vf_pool(src, &ret->spec.pools, i, err) < 0 ? -1 : check_limit_pools(src, &ret->spec, i, err);
	doubt_sections(src, &ret->doubts);
	doubt_pools(src, &ret->spec.pools, &ret->doubts);
	return r;
}

static void read_spans(const struct source *src, const char *annotation, struct strlist *spans, struct strlist *doubts)
{
	cleanup_free char *text = xstrdup_opt(find_annotation(src->root, annotation));
	struct ip_span span;

	for (char *rest = text, *word; (word = strsep(&rest, ", \n"));) {
		if (!*word)
			continue;
		if (spans->n == MAX_SERVICE_SPANS || !ip_span_parse(word, &span)) {
			cleanup_free char *doubt = xasprintf(
				"%s: is ignored from entry %zu on: it takes up to %d addresses or ranges", annotation,
				spans->n + 1, MAX_SERVICE_SPANS);

			add_doubt(src, "metadata.annotations", doubt, doubts);
			return;
		}
		strlist_add(spans, word);
	}
}

static void read_service_addresses(const struct source *src, struct node_config *to)
{
	if (!find_annotation(src->root, ANNOTATION_SERVICES) && to->spec.nodes_via_eth0.v)
		add_doubt(src, "spec", "nodesViaEth0: has no effect, because netclaim's operator has not passed on the addresses of the nodes: use a ClusterConfig and run the operator, or list the nodes in clusterSubnets",
			&to->doubts);
	read_spans(src, ANNOTATION_SERVICES, &to->service_addresses, &to->doubts);
	if (!to->spec.nodes_via_eth0.set)
		read_spans(src, ANNOTATION_NODES, &to->node_addresses, &to->doubts);
}

[[nodiscard]] static int decode_with_paths(const json_t *root, const struct doc *doc, const char *node_name,
	struct node_config *ret, struct err *err)
{
	struct source src = {.root = json_incref((json_t *)(uintptr_t)root), .written = root, .doc = doc};
	int rc;

	*ret = (struct node_config){};
	define_sections();
	rc = decode_expanded(&src, ret, err) < 0 ? -1 : check_relations(&src, node_name, ret, err);
	if (rc == 0)
		read_service_addresses(&src, ret);
	if (rc == 0 && find_annotation(root, ANNOTATION_RANGES))
		ret->whole_ranges = json_loads(find_annotation(root, ANNOTATION_RANGES), 0, NULL);
	json_decref(src.root);
	if (rc < 0)
		config_fini(ret);
	return rc;
}

int config_decode(const json_t *root, const struct doc *doc, const char *node_name,
	struct node_config *ret, struct err *err)
{
	if (decode_with_paths(root, doc, node_name, ret, err) == 0)
		return 0;
	if (doc)
		network_message_add_name(json_object_get(root, "spec"), err);
	else
		(void)network_message_replace_paths(json_object_get(root, "spec"), err);
	return -1;
}

char *config_find_mistake(const json_t *spec, char **ret_network)
{
	json_auto_t *object = json_pack("{ss ss s{ss} so}", "apiVersion", CONFIG_API_VERSION, "kind", CONFIG_KIND,
		"metadata", "name", "node", "spec", json_is_object(spec) ? json_shared(spec) : json_object());
	struct node_config config;
	struct err err;

	if (decode_with_paths(object, nullptr, nullptr, &config, &err) == 0) {
		config_fini(&config);
		return nullptr;
	}
	*ret_network = copy_of_text_at(network_message_replace_paths(spec, &err), "name");
	str_sanitize(err.message);
	return xstrdup(err.message);
}

json_t *config_long_form(const json_t *root)
{
	struct source src = {.root = json_incref((json_t *)(uintptr_t)root)};
	struct node_config config = {};
	struct err err;

	define_sections();
	if (decode_expanded(&src, &config, &err) < 0)
		json_decref(take_ptr(src.root));
	config_fini(&config);
	return src.root;
}

json_t *config_settings(const struct node_config *config)
{
	json_t *spec = rec_encode(config_spec_table(), &config->spec);

	for (size_t i = 0; i < config->spec.networks.n; i++)
		settings_hide_ipam(json_array_get(json_object_get(spec, "networks"), i));
	for (size_t i = 0; i < config->spec.address_pools.pools.n; i++)
		settings_hide_ipam(json_array_get(json_object_get(spec, "addressPools"), i));
	return spec;
}

/* The configuration with this name, if it is the only one; NULL otherwise. */
static const struct manifest_object *find_named(const struct manifest *m, const char *node_name)
{
	static const struct json_mask_member name = {"name", NULL};
	static const struct json_mask metadata = {.members = &name, .n_members = 1};
	static const struct json_mask_member member = {"metadata", &metadata};
	static const struct json_mask mask = {.members = &member, .n_members = 1};
	const struct manifest_object *found = NULL;
	size_t n = 0;

	for (const struct manifest_object *o = m->objects; o < m->objects + m->n_objects; o++) {
		struct doc *doc = NULL;
		struct err ignored;

		if (strcmp(o->kind, CONFIG_KIND) == 0 && manifest_open(m, o, &mask, NULL, &doc, &ignored) == 0 &&
			str_equal(json_string_value(node_at(doc_root(doc), "metadata.name")), node_name)) {
			found = o;
			n++;
		}
		doc_free(doc);
	}
	return n == 1 ? found : NULL;
}

[[nodiscard]] static int open_config(const struct manifest *m, const char *node_name, struct doc **ret, struct err *err)
{
	static const char *const kinds[] = {CONFIG_KIND, NULL};
	const struct manifest_object *object;

	if (manifest_check(m, err) < 0)
		return -1;
	object = node_name ? find_named(m, node_name) : NULL;
	if (!object)
		object = manifest_find(m, kinds, err);
	return object ? manifest_open(m, object, NULL, NULL, ret, err) : -1;
}

int config_read(const char *path, const char *node_name, struct doc **ret, struct err *err)
{
	cleanup_manifest struct manifest m = {};

	return manifest_read(path, &m, err) < 0 ? -1 : open_config(&m, node_name, ret, err);
}

int config_parse(const char *name, const struct buf *text, const char *node_name,
	struct node_config *ret, struct err *err)
{
	cleanup_manifest struct manifest m = {};
	struct doc *doc;
	int outcome;

	*ret = (struct node_config){};
	if (manifest_parse(name, text->data, text->len, &m, err) < 0 || open_config(&m, node_name, &doc, err) < 0)
		return -1;
	outcome = config_decode(doc_root(doc), doc, node_name, ret, err);
	doc_free(doc);
	return outcome;
}

void config_fini(struct node_config *config)
{
	json_decref(config->sections);
	json_decref(config->whole_ranges);
	strlist_fini(&config->doubts);
	strlist_fini(&config->service_addresses);
	strlist_fini(&config->node_addresses);
	free(config->node_name);
	rec_fini(&rec_node_config_spec, &config->spec);
	*config = (struct node_config){};
}

json_t *config_given(const struct node_config *config, const struct manager_type *manager)
{
	return json_object_get(config->sections, manager->name);
}

json_t *config_section(const struct node_config *config, const struct manager_type *manager)
{
	json_t *section = config_given(config, manager);

	return json_is_true(json_object_get(section, "enabled")) ? section : NULL;
}
