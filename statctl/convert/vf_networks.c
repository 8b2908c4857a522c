/* SPDX-License-Identifier: Apache-2.0 */
/*
 * All definitions that name one resource draw from the same VFs, so their networks get one vfPool.
 *
 * The operator applies every policy that selects a node, whereas a node gets only the first entry of a network that
 * selects it. So the policies of a resource with the same nodeSelector become one entry, and policies whose nodes may
 * overlap get a remark.
 */
#include "statctl/convert/vf_networks.h"

#include <inttypes.h>

#include "common/record/json_member.h"
#include "statctl/convert/names.h"
#include "statctl/convert/vf_parent.h"

/* The VFs of a resource on the nodes of one nodeSelector. */
struct vf_group {
	const struct vf_resource *first;
	struct REC_LIST(struct vf_range) ranges; /* their texts are borrowed */
	char *parent;                            /* NULL: see why */
	struct buf why;
	int64_t count;     /* of all VFs of each PF; 0: unknown */
	bool is_ambiguous; /* several configurations of the device plugin differ */
};

struct vf_groups {
	struct vf_group *v; /* in the order in which a node is to try them */
	size_t n;
	bool is_incomplete; /* one of their resources has such a remark */
};

/* --- resources that overlap --------------------------------------------------------------- */

static bool can_share_nodes(const struct vf_resource *a, const struct vf_resource *b)
{
	JSON_FOR_EACH_MEMBER (label, value, a->nodes)
		if (json_object_get(b->nodes, label) &&
			!json_equal(json_object_get(b->nodes, label), value))
			return false;
	return true;
}

static bool surely_share_nodes(const struct vf_resource *a, const struct vf_resource *b)
{
	return labels_include(a->nodes, b->nodes) || labels_include(b->nodes, a->nodes);
}

static int64_t last_vf(const struct vf_range *range)
{
	if (range->last != ALL_VFS)
		return range->last;
	return range->settings.count ? range->settings.count - 1 : INT64_MAX;
}

/* A PF of both resources, or NULL. of_same_vfs: both must have one of its VFs. */
static const char *common_pf(
	const struct vf_resource *a, const struct vf_resource *b, bool of_same_vfs)
{
	LIST_FOR_EACH (const struct vf_range, x, &a->ranges)
		LIST_FOR_EACH (const struct vf_range, y, &b->ranges)
			if (x->pf && str_equal(x->pf, y->pf) &&
				(!of_same_vfs ||
					(x->first <= last_vf(y) && y->first <= last_vf(x))))
				return x->pf;
	return NULL;
}

/* The operator writes the device plugin's configuration from its policies, so the two kinds are not compared. */
static bool are_neighbors(const struct vf_resource *a, const struct vf_resource *b)
{
	return a != b && b->name && !a->element == !b->element && can_share_nodes(a, b);
}

static void report_overlaps(struct vf_resource *r, const struct vf_resources *all)
{
	const struct section s = section_open(&r->conversion, NULL, r->path);

	LIST_FOR_EACH (const struct vf_resource, other, all) {
		const enum remark_level level =
			surely_share_nodes(r, other) ? REMARK_INCOMPLETE : REMARK_NOTE;
		const bool is_same = vf_resource_is_same(r, other);

		if (!are_neighbors(r, other))
			continue;
		if (!is_same && common_pf(r, other, true))
			section_remark(&s, NULL, level,
				"on a node that also has the resource %s of %s, both select the same VFs of %s: give each parent its own range, like #0-3",
				other->name, other->conversion.object,
				common_pf(r, other, true));
		else if (is_same && other < r && !json_equal(r->nodes, other->nodes))
			section_remark(&s, "nodeSelector", level,
				"a node that %s selects too gets only the network's first entry, and so the VFs of one policy: give such nodes an entry of their own",
				other->conversion.object);
	}
}

static bool shares_pf(const struct vf_resource *r, const struct vf_resources *all)
{
	LIST_FOR_EACH (const struct vf_resource, other, all)
		if (are_neighbors(r, other) && !vf_resource_is_same(r, other) &&
			common_pf(r, other, false))
			return true;
	return false;
}

/* The operator gives a PF the highest numVfs of its policies. */
static int64_t count_of_pf(const struct vf_resource *r, const struct vf_range *range,
	const struct vf_resources *all)
{
	int64_t count = range->settings.count;

	LIST_FOR_EACH (const struct vf_resource, other, all) {
		if (!are_neighbors(r, other) || vf_resource_is_same(r, other) ||
			!labels_include(r->nodes, other->nodes))
			continue;
		LIST_FOR_EACH (const struct vf_range, each, &other->ranges)
			if (str_equal(each->pf, range->pf))
				count = MAX(count, each->settings.count);
	}
	return count;
}

/* --- the groups of a resource ------------------------------------------------------------- */

static void join_group(struct vf_groups *groups, const struct vf_resource *r)
{
	struct vf_group *group = NULL;

	LIST_FOR_EACH (struct vf_group, each, groups)
		if (json_equal(each->first->nodes, r->nodes))
			group = each;
	if (!group) {
		LIST_ADD(groups, (struct vf_group){.first = r, .why = BUF_INIT});
		group = &groups->v[groups->n - 1];
	}
	group->is_ambiguous |= r->element && !json_equal(r->element, group->first->element);
	LIST_FOR_EACH (const struct vf_range, range, &r->ranges)
		LIST_ADD(&group->ranges, *range);
}

/* By priority. Of equal ones, an entry with fewer labels comes later, since it would hide one with more. */
static int compare_groups(const void *a, const void *b)
{
	const struct vf_resource *x = ((const struct vf_group *)a)->first,
				 *y = ((const struct vf_group *)b)->first;

	if (x->priority != y->priority)
		return x->priority < y->priority ? -1 : 1;
	if (json_object_size(x->nodes) != json_object_size(y->nodes))
		return json_object_size(x->nodes) > json_object_size(y->nodes) ? -1 : 1;
	return (x > y) - (x < y);
}

/* Networks without a range get the VFs of a PF one after the other. So a policy that leaves VFs to another one names its own. */
static void choose_parent(struct vf_group *group, const struct vf_resources *all)
{
	const struct vf_range *range = group->ranges.v;
	cleanup_free char *pfs = NULL;

	if (group->is_ambiguous)
		buf_puts(&group->why,
			"differs between configurations of the device plugin, whose nodes are unknown");
	else
		pfs = vf_parent_of(range, group->ranges.n, &group->why);
	group->count = range->settings.count;
	if (!pfs)
		return;
	if (str_equal(pfs, range->pf))
		group->count = count_of_pf(group->first, range, all);
	if (range->first == ALL_VFS && !(range->settings.count && shares_pf(group->first, all)))
		group->parent = take_ptr(pfs);
	else
		group->parent = xasprintf(
			"%s#%" PRId64 "-%" PRId64, pfs, MAX(range->first, 0), last_vf(range));
}

static struct vf_groups find_groups(struct vf_resources *all, const struct vf_resource *found)
{
	struct vf_groups groups = {};

	LIST_FOR_EACH (struct vf_resource, r, all) {
		if (!vf_resource_is_same(found, r))
			continue;
		if (!r->is_used)
			report_overlaps(r, all);
		r->is_used = true;
		groups.is_incomplete |= r->conversion.worst == REMARK_INCOMPLETE;
		join_group(&groups, r);
	}
	if (groups.n > 1)
		qsort(groups.v, groups.n, sizeof(*groups.v), compare_groups);
	LIST_FOR_EACH (struct vf_group, group, &groups)
		choose_parent(group, all);
	return groups;
}

static void vf_groups_fini(struct vf_groups *groups)
{
	LIST_FOR_EACH (struct vf_group, group, groups) {
		free(group->ranges.v);
		free(group->parent);
		buf_fini(&group->why);
	}
	free(groups->v);
}

/* --- an entry ----------------------------------------------------------------------------- */

/* Moves the names of the members that are not in `kept` to *removed. kept ends with NULL. */
static void keep_only(json_t *object, const char *const *kept, struct strlist *removed)
{
	const char *key;
	json_t *value;
	void *next;

	json_object_foreach_safe (object, next, key, value) {
		const char *const *name = kept;

		while (*name && !str_equal(*name, key))
			name++;
		if (*name)
			continue;
		strlist_add_once(removed, key);
		(void)json_object_del(object, key);
	}
}

/* sriov-cni only reports the addresses of such a VF. It sets no route and no other setting of an interface. */
static void fit_to_vfio(const struct section *s, json_t *entry, json_t *parameters)
{
	static const char *const of_port[] = {"vf", "interface", "ingress", "egress", NULL};
	static const char *const of_interface[] = {"hardwareAddr", "addresses", NULL};
	cleanup_strlist struct strlist removed = {};
	cleanup_free char *names = NULL;

	if (json_object_del(entry, "dhcp") == 0)
		section_remark(s, NULL, REMARK_INCOMPLETE,
			"dhcp is left out, since the resource's VFs are on vfio-pci: give the network a range, or let the pod's program use DHCP");
	if (json_object_del(entry, "routes") == 0)
		strlist_add(&removed, "routes");
	if (json_array_size(json_object_get(parameters, "routes")) == 0)
		(void)json_object_del(parameters, "routes");
	keep_only(parameters, of_port, &removed);
	keep_only(json_object_get(parameters, "interface"), of_interface, &removed);
	(void)json_object_set_new(parameters, "driver", json_string("vfio-pci"));
	names = strlist_join(&removed, ", ");
	if (removed.n > 0)
		section_remark(s, NULL, REMARK_NOTE,
			"the resource's VFs are on vfio-pci and have no interface, so these settings are left out: %s",
			names);
}

/* The object with this name, which is added if it is missing. */
static json_t *object_in(json_t *parent, const char *name)
{
	if (!json_object_get(parent, name))
		(void)json_object_set_new(parent, name, json_object());
	return json_object_get(parent, name);
}

static void drop_if_empty(json_t *parent, const char *name)
{
	if (json_object_size(json_object_get(parent, name)) == 0)
		(void)json_object_del(parent, name);
}

static void apply_settings(
	const struct section *s, json_t *entry, const struct vf_settings *settings)
{
	json_t *parameters = object_in(entry, "parameters");
	json_t *interface = object_in(parameters, "interface");

	if (settings->has_rdma)
		(void)json_object_set_new(parameters, "rdma", json_true());
	if (settings->has_vfio)
		fit_to_vfio(s, entry, parameters);
	else if (settings->mtu && !json_object_get(interface, "mtu"))
		(void)json_object_set_new(interface, "mtu", json_integer(settings->mtu));
	if (settings->has_vhost)
		(void)json_object_set_new(parameters, "addVhostMount", json_true());
	drop_if_empty(parameters, "interface");
	drop_if_empty(entry, "parameters");
}

/* A copy of the network with the members that describe its VFs behind `parent`. Takes vfs. */
static json_t *with_vfs(const json_t *network, json_t *vfs)
{
	json_t *entry = json_object();

	JSON_FOR_EACH_MEMBER (key, value, network) {
		(void)json_object_set_new(entry, key, json_deep_copy(value));
		if (str_equal(key, "parent"))
			(void)json_object_update(entry, vfs);
	}
	json_decref(vfs);
	return entry;
}

static json_t *make_entry(const struct section *s, const json_t *network,
	const struct vf_group *group, const char *pool)
{
	const struct vf_settings *settings = &group->ranges.v->settings;
	json_t *nodes = group->first->nodes;
	json_t *entry = with_vfs(network,
		json_pack("{ss* so* ss* so*}", "parent", group->parent, "count",
			group->count ? json_integer(group->count) : NULL, "vfPool", pool,
			"nodeSelector", json_object_size(nodes) ? json_copy(nodes) : NULL));

	if (!group->parent)
		section_remark(s, NULL, REMARK_INCOMPLETE,
			"the resource of %s %s: replace the parent's fillIn with the name, PCI address or pattern of the PF; until then the network is refused",
			group->first->conversion.object, group->why.data);
	apply_settings(s, entry, settings);
	return entry;
}

/* --- all networks ------------------------------------------------------------------------- */

struct completion {
	struct vf_resources *resources;
	json_t *n_users; /* by key_of() */
	json_t *pools;   /* that key and the number of a group -> its vfPool */
	json_t *taken;   /* the names of networks and vfPools */
	json_t *entries;
};

static const char *resource_of(const json_t *network)
{
	const char *resource = text_at(network, "resourceName");

	return *resource && str_equal(text_at(network, "type"), "sriov") ? resource : NULL;
}

/* It is the same for all networks with the same VFs. The caller frees it. */
static char *key_of(const struct completion *x, const char *resource)
{
	const struct vf_resource *found = vf_resources_find(x->resources, resource);

	return found ? xasprintf("%td", found - x->resources->v) : xstrdup(resource);
}

static bool is_shared(const struct completion *x, const char *resource)
{
	cleanup_free char *key = key_of(x, resource);

	return json_integer_value(json_object_get(x->n_users, key)) > 1;
}

/* Borrowed; NULL: only one network has these VFs. */
static const char *pool_of(const struct completion *x, const char *resource, size_t group)
{
	cleanup_free char *key = key_of(x, resource),
			  *of_group = xasprintf("%s %zu", key, group);
	const char *bare = strchr(resource, '/') ? strchr(resource, '/') + 1 : resource;

	if (!is_shared(x, resource))
		return NULL;
	if (!json_object_get(x->pools, of_group)) {
		cleanup_free char *wanted = group ? xasprintf("%s-vfs-%zu", bare, group + 1)
						  : xasprintf("%s-vfs", bare);
		cleanup_free char *name = convert_unique_name(wanted, x->taken);

		(void)json_object_set_new(x->pools, of_group, json_string(name));
	}
	return text_at(x->pools, of_group);
}

static void add_entries(const struct completion *x, struct definition *d, const json_t *network)
{
	const struct section s = section_open(&d->conversion, NULL, "spec");
	const char *resource = resource_of(network);
	const struct vf_resource *found = vf_resources_find(x->resources, resource);
	struct vf_groups groups;

	if (resource && !json_object_get(network, "vlan") && is_shared(x, resource))
		section_remark(&s, NULL, REMARK_NOTE,
			"it has no VLAN and shares its VFs, so a pod that tags its own frames reaches the other VLANs, as with sriov-cni");
	if (!found) {
		(void)json_array_append_new(x->entries,
			with_vfs(network, json_pack("{ss*}", "vfPool",
						  resource ? pool_of(x, resource, 0) : NULL)));
		return;
	}
	groups = find_groups(x->resources, found);
	for (size_t i = 0; i < groups.n; i++)
		(void)json_array_append_new(x->entries,
			make_entry(&s, network, &groups.v[i], pool_of(x, resource, i)));
	if (groups.is_incomplete)
		section_remark(&s, NULL, REMARK_INCOMPLETE,
			"some settings of the resource %s were not converted: see its remarks",
			resource);
	vf_groups_fini(&groups);
}

static void report_unused(struct vf_resource *r)
{
	const struct section s = section_open(&r->conversion, NULL, r->path);

	strlist_fini(&r->conversion.remarks);
	r->conversion.worst = REMARK_NOTE;
	section_remark(&s, "resourceName", REMARK_NOTE,
		"%s gives no network, since no converted definition with the plugin sriov takes its VFs from here",
		r->name);
}

json_t *vf_networks_complete(
	struct converted_networks *all, const json_t *networks, struct vf_resources *resources)
{
	json_auto_t *n_users = json_object(), *pools = json_object(), *taken = json_object();
	const struct completion x = {resources, n_users, pools, taken, json_array()};

	JSON_FOR_EACH (network, networks) {
		cleanup_free char *key =
			resource_of(network) ? key_of(&x, resource_of(network)) : NULL;

		(void)json_object_set_new(taken, text_at(network, "name"), json_true());
		if (key)
			(void)json_object_set_new(n_users, key,
				json_integer(
					json_integer_value(json_object_get(n_users, key)) + 1));
	}
	for (size_t i = 0; i < all->n; i++)
		add_entries(
			&x, &all->definitions.v[all->v[i].first], json_array_get(networks, i));
	LIST_FOR_EACH (struct vf_resource, r, resources)
		if (r->name && !r->is_used && r->conversion.worst != REMARK_ERROR)
			report_unused(r);
	return x.entries;
}
