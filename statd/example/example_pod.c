/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/example/example_pod.h"

#include "common/kube/documents/json_hash.h"
#include "statd/addresses/link_sysctls.h"
#include "statd/claims/claim.h"
#include "statd/example/example_claim.h"
#include "statd/plan/pod_description.h"

enum example_step { TRY_NAMESPACE, TRY_SOCKET, TRY_LINK, TRY_APPLY, TRY_UP, TRY_END };

struct example_pod {
	struct example_node node;
	const struct manager_type *manager;
	struct alloc_row row;
	bool has_own_mtu; /* the user wrote the MTU as the network's field mtu */
	enum example_step step;
	struct example_outcome outcome; /* without its result and texts */
	char *untried;
	int fds[2]; /* the namespace, and a rtnetlink socket in it */
	struct rpc_pending *call;
	example_done *done;
	void *ctx;
};

/* --- the device --------------------------------------------------------------------------- */

static const struct pool *pool_of_example(const struct example_node *node, const char *name)
{
	return pool_find(&node->config->spec.pools, name);
}

/* The first one, or the first free one, whose link is on the host. NULL if the network has none. */
static const struct device_row *find_device(
	const struct example_node *node, const char *name, bool prefers_free)
{
	const char *published = pool_published_name(pool_of_example(node, name));
	const struct device_row *first = NULL;

	FOR_EACH_DEVICE_ROW (row, node->tables) {
		if (!str_equal(row->pool, published))
			continue;
		if (!prefers_free || !table_index_first(node->tables->allocations,
					     ALLOC_BY_DEVICE, row->name))
			return row;
		first = first ? first : row;
	}
	return first;
}

/* A claim for a bond asks for different ports if it can. NULL: the pool has no other device. */
static const struct device *find_partner(
	const struct example_node *node, const struct device_row *device)
{
	const struct device *partner = NULL;

	FOR_EACH_DEVICE_ROW (row, node->tables) {
		if (row == device || !str_equal(row->pool, device->pool))
			continue;
		if (!str_equal(row->device->part_of, device->device->part_of))
			return row->device;
		partner = partner ? partner : row->device;
	}
	return partner;
}

[[nodiscard]] static int plan_example(const struct example_node *node, const char *name,
	const struct device_row *device, struct alloc_row *ret, struct err *err)
{
	const struct example_claim claim = {.spec = &node->config->spec,
		.pool = pool_of_example(node, name),
		.manager = manager_type_parse(device->manager),
		.device = device->device,
		.may_bring_addresses = true,
		.partner = find_partner(node, device)};

	return example_claim_plan(&claim, ret, err);
}

/* The attributes have the parent's name and MTU. They stay the same while a pod has the device. */
uint64_t example_pod_inputs(const struct example_node *node, const char *name)
{
	const struct network *network = LIST_FIND(&node->config->spec.networks, name, name);
	const struct device_row *device = find_device(node, name, false);
	json_auto_t *inputs = NULL;
	struct alloc_row row = {};
	struct err err;

	if (!device)
		return 0;
	inputs = json_pack("[o* o* o]", network ? rec_encode(&rec_network, network) : NULL,
		device->device->attributes ? packed_open(device->device->attributes) : NULL,
		plan_example(node, name, device, &row, &err) < 0
			? json_string(err.message)
			: rec_encode(&rec_device_config, row.config));
	rec_fini(&rec_alloc_row, &row);
	return json_hash(inputs);
}

const char *example_device_fault(const struct device_row *device)
{
	LIST_FOR_EACH (const struct device_fault, fault, &device->faults)
		if (fault->effect.v != TAINT_NONE)
			return fault->message;
	return NULL;
}

const char *example_pod_fault(const struct example_node *node, const char *name)
{
	const char *published = pool_published_name(pool_of_example(node, name)), *first = NULL;

	FOR_EACH_DEVICE_ROW (row, node->tables) {
		if (!str_equal(row->pool, published))
			continue;
		if (!example_device_fault(row))
			return NULL;
		first = first ? first : example_device_fault(row);
	}
	return first;
}

/* --- the result --------------------------------------------------------------------------- */

/* Names the field as it stands in the network, and leaves out the cure for a claim. The caller frees the result. */
static char *describe_failure(const struct example_pod *p, const struct err *err)
{
	static const char mtu[] = "interface.mtu";
	const char *cure = strstr(err->message, CURE_OF_SETTING);
	cleanup_free char *cause = xmemdup0(err->message,
		cure ? (size_t)(cure - err->message) - strlen(". ") : strlen(err->message));
	const char *path =
		cause + (str_has_prefix(cause, "parameters.") ? strlen("parameters.") : 0);

	if (p->has_own_mtu && str_has_prefix(path, mtu))
		return xasprintf(EXAMPLE_FAILURE "mtu%s", path + strlen(mtu));
	return xasprintf(EXAMPLE_FAILURE "%s%s",
		str_has_prefix(path, "interface.") || path != cause ? "parameters." : "", path);
}

static void end_example(
	struct example_pod *p, enum example_result result, const struct err *err)
{
	cleanup_free char *why = result == EXAMPLE_FAILS ? describe_failure(p, err)
				 : err                   ? xstrdup(err->message)
							 : NULL;
	cleanup_free char *untried = take_ptr(p->untried);
	struct example_outcome outcome = p->outcome;
	example_done *done = p->done;
	void *ctx = p->ctx;

	if (why)
		str_sanitize(why);
	example_pod_cancel(p);
	outcome.result = result;
	outcome.why = why;
	outcome.untried = untried;
	done(ctx, &outcome);
}

void example_pod_cancel(struct example_pod *p)
{
	if (!p)
		return;
	if (p->call)
		rpc_cancel(p->call);
	close_fd(&p->fds[0]);
	close_fd(&p->fds[1]);
	rec_fini(&rec_alloc_row, &p->row);
	free(p->untried);
	free(p);
}

/* --- the calls ---------------------------------------------------------------------------- */

static void take_step(struct example_pod *p);

static struct rpc_conn *conn_of_step(const struct example_pod *p)
{
	return p->node.conn(
		p->node.ctx, p->step == TRY_LINK || p->step == TRY_UP ? p->manager : NULL);
}

/* If a DHCP server, a plugin or the claim provides addresses, the routes that need them cannot be tried. */
static bool has_all_addresses(const struct device_config *config)
{
	const struct interface_options *options = config_interface(config);

	if (config_has_origin(config, ORIGIN_DHCP) || config_has_origin(config, ORIGIN_PLUGIN))
		return true; /* it is the row of a running pod */
	return options->addresses.n > 0 && options->addressing.v != ADDRESSING_DHCP &&
	       (!options->address_pool || config_has_origin(config, ORIGIN_RANGE));
}

static void on_step_done(void *ctx, const struct err *err, const void *result, int *fds)
{
	struct example_pod *p = ctx;
	const struct netns_applied *applied = result;
	struct err of_part;

	p->call = NULL;
	if (!err && p->step == TRY_APPLY)
		err = part_error(applied->sysctls, &of_part);
	for (size_t i = 0; !err && p->step == TRY_APPLY && i < applied->tables.n; i++)
		err = part_error(&applied->tables.v[i], &of_part);
	if (err) {
		const bool is_refusal = p->step > TRY_SOCKET && conn_of_step(p) &&
					err->kind != ERR_BUSY && err->kind != ERR_DEADLINE;

		end_example(p, is_refusal ? EXAMPLE_FAILS : EXAMPLE_UNKNOWN, err);
		return;
	}
	if (p->step <= TRY_SOCKET)
		p->fds[p->step] = take_fd(&fds[0]);
	if (p->step == TRY_LINK && ((const struct device_attach_result *)result)->tried) {
		const struct device_try_result *tried =
			((const struct device_attach_result *)result)->tried;

		p->untried = xstrdup_opt(tried->untried);
		p->outcome.has_device = true;
		p->outcome.has_link = tried->has_link.v;
		p->outcome.has_routes = tried->has_link.v && has_all_addresses(p->row.config);
	}
	p->step = p->step == TRY_LINK && !p->outcome.has_link ? TRY_END : p->step + 1;
	take_step(p);
}

static void call_peer(struct example_pod *p, enum api_method method, const void *request)
{
	p->call = rpc_start(
		p->node.loop, conn_of_step(p), method, request, p->fds, 0, on_step_done, p);
}

static void try_link(struct example_pod *p, const char *if_name)
{
	struct device_attach request = {
		.stage = {p->step == TRY_UP ? ATTACH_BRING_UP : ATTACH_DOWN, true},
		.is_trial = {true, true}};
	struct bare_config bare;
	struct device_alloc alloc = {.device = p->row.prepared,
		.claim_uid = p->row.claim_uid,
		.config = has_all_addresses(p->row.config)
				  ? p->row.config
				  : config_without_addresses(p->row.config, &bare)};

	if (config_driver(p->row.config)) /* for the pool's settings of VFIO */
		alloc.config->learnt = p->row.config->learnt;
	request.allocation = &alloc;
	request.if_name = if_name;
	request.sandbox_id = p->row.claim_uid;
	call_peer(p, API_DEVICE_ATTACH, &request);
}

/* The row may be that of a running pod. A pod also starts without the limit of its bandwidth. */
static void try_tables(struct example_pod *p, const char *if_name)
{
	cleanup_pod_description struct pod_description d;
	struct netns_sysctl sysctls = {.if_name = if_name};
	struct pod_table room[POD_TABLE_MAX];
	struct alloc_row row = p->row;
	struct netns_apply request = {};
	unsigned kinds = 0;

	row.sandbox_id = NULL;
	row.link = NULL;
	row.consumed_capacity = (struct strmap){};
	pod_describe(&p->node.config->spec.pools, p->node.tables, &row, false, &d);
	for (enum pod_table_kind kind = 0; kind < POD_TABLE_MAX; kind++)
		kinds |= pod_table_has_rules(&d.tables[kind]) ? TABLE_BIT(kind) : 0;
	kinds &= ~TABLE_BIT(POD_TABLE_FRAMES); /* a pod starts without it */
	link_sysctls(&row, &sysctls);
	request.sysctls = sysctls.settings.n > 0 ? &sysctls : NULL;
	request.tables = pod_tables_of(&d, kinds, room);
	if (request.sysctls || kinds)
		call_peer(p, API_NETNS_APPLY, &request);
	free(sysctls.settings.v);
}

/* NULL if nothing can be tried. A function on vfio-pci gets no link, but a trial requires a name. */
static const char *if_name_to_try(const struct example_pod *p)
{
	if (!p->row.config || p->row.config->bond)
		return NULL;
	return config_driver(p->row.config) ? "example" : row_if_name(&p->row);
}

/* Makes the call of the next step that this pod needs. */
static void take_step(struct example_pod *p)
{
	const char *if_name = if_name_to_try(p);

	for (; p->step < TRY_END; p->step++) {
		if (p->step == TRY_NAMESPACE)
			call_peer(p, API_NETNS_CREATE, &(struct empty){});
		else if (p->step == TRY_SOCKET)
			call_peer(p, API_NETNS_SOCKET,
				&(struct netns_socket){.protocol = {NETNS_ROUTE, true}});
		else if (p->step == TRY_APPLY)
			try_tables(p, if_name);
		else
			try_link(p, if_name);
		if (p->call)
			return;
	}
	end_example(p, EXAMPLE_STARTS, NULL);
}

/* --- the start ---------------------------------------------------------------------------- */

static struct example_pod *new_example(const struct example_node *node, const char *name,
	const char *manager, example_done *done, void *ctx)
{
	const struct network *network = LIST_FIND(&node->config->spec.networks, name, name);

	return NEW(struct example_pod, .node = *node, .manager = manager_type_parse(manager),
		.has_own_mtu = network && !config_interface(network->pool.parameters)->mtu.set,
		.fds = {-1, -1}, .done = done, .ctx = ctx);
}

static void take_first_step(struct example_pod *p)
{
	p->outcome.has_claim = true;
	if (!if_name_to_try(p))
		p->step = TRY_END;
	take_step(p);
}

void example_pod_start(const struct example_node *node, const char *name, example_done *done,
	void *ctx, struct example_pod **ret)
{
	const struct device_row *device = find_device(node, name, true);
	struct example_pod *p = new_example(node, name, device->manager, done, ctx);
	struct err err;

	*ret = p;
	if (plan_example(node, name, device, &p->row, &err) < 0)
		end_example(p, EXAMPLE_FAILS, &err);
	else
		take_first_step(p);
}

void example_pod_start_row(const struct example_node *node, const struct alloc_row *row,
	example_done *done, void *ctx, struct example_pod **ret)
{
	struct example_pod *p = new_example(node, row->logical_pool, row->manager, done, ctx);

	*ret = p;
	rec_copy(&rec_alloc_row, &p->row, row);
	p->has_own_mtu &= !strlist_has(&learnt_of(row->config)->pinned, "interface.mtu");
	take_first_step(p);
}
