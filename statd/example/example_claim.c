/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/example/example_claim.h"

#include "common/record/multus_keys.h"
#include "statd/addresses/claim_addresses.h"
#include "statd/plan/claim_fit.h"
#include "statd/plan/claim_identity.h"

/* The addresses of a plugin or a DHCP server are not known. A pool without a free one is no mistake. */
[[nodiscard]] static int try_addresses(const struct example_claim *e,
	const struct tables *tables, const struct plan *plan, struct err *err)
{
	const struct address_pool_list *pools = &e->spec->address_pools;
	struct device_config *config = &plan->items[0].config;
	const struct interface_options *options = config_interface(config);
	const struct address_pool *pool = address_pool_find(pools, options->address_pool);
	cleanup_strlist struct strlist given = {};
	struct address_use use = {.owner = plan_address_owner(plan, plan->items, false),
		.given = &given,
		.network = e->pool};
	cleanup_free char *namespace = NULL, *pod = NULL;
	struct address_turns turns = {};
	int rc;

	if (e->may_bring_addresses && !options->address_pool && options->addresses.n == 0)
		return 0;
	/* the pool may have addresses only for the pods of a StatefulSet */
	for (size_t i = 0; pool && !pod && i < pool->ranges.n; i++) {
		const char *set = pool->ranges.v[i].stateful_set;

		if (set) {
			namespace = xmemdup0(set, strcspn(set, "/"));
			use.owner.namespace = namespace;
			use.owner.pod_name = pod = xasprintf("%s-0", strchr(set, '/') + 1);
		}
	}
	rc = claim_take_addresses(pools, tables, &use, &turns, config, err);
	address_turns_fini(&turns);
	if (rc < 0)
		return err->kind == ERR_BUSY ? 0 : -1;
	if ((pool && pool->ranges.n == 0) || options->addressing.v == ADDRESSING_DHCP ||
		options->addresses.n == 0)
		return 0;
	return config_check_reachable(config, err);
}

static void make_row(const struct example_claim *e, struct plan *plan, struct alloc_row *ret)
{
	struct plan_item *item = plan->items;

	item->prepared = xcalloc(1, sizeof(*item->prepared));
	rec_copy(&rec_device, item->prepared, e->device);
	memset(&item->prepared->form, 0, sizeof(item->prepared->form));
	plan_row(plan, item, ret);
}

static void move_to_other_port(struct device *device)
{
	if (device->part_of)
		str_replace(&device->part_of, "other-port");
	free(take_ptr(device->mac));
}

/* Makes the plan of a node that has only this pool and this device, or two such devices for a bond. */
[[nodiscard]] static int try_claim(
	const struct example_claim *e, char *namespace, struct alloc_row *ret, struct err *err)
{
	char name[] = "example";
	struct pool taking_all = *e->pool;
	json_auto_t *pod = json_pack("{s{ss s{ss*}}}", "metadata", "uid", name, "annotations",
		MULTUS_NETWORKS, e->annotation);
	json_auto_t *of_class =
		e->annotation ? json_pack("[{ss s{ss s{s[s]}}}]", "source", "FromClass",
					"opaque", "driver", name, "parameters",
					"multusDefinitions", EXAMPLE_DEFINITION)
			      : NULL;
	const struct plan_rules rules = {.driver_name = name,
		.cluster_id = name,
		.is_example = true,
		.pod = e->annotation ? pod : NULL,
		.address_pools = e->annotation ? &e->spec->address_pools : NULL,
		.pools = &(struct pool_list){.pools = {&taking_all, 1}}};
	json_auto_t *results = json_array();
	const struct claim claim = {.metadata = &(struct claim_metadata){.name = name,
					    .namespace = namespace,
					    .uid = name},
		.status = &(struct claim_status){
			.allocation = &(struct claim_allocation){&(
				struct claim_allocation_devices){results, of_class}},
			.reserved_for = {
				&(struct claim_consumer){.name = name, .uid = name}, 1}}};
	struct tables tables;
	struct plan plan;
	int rc;

	taking_all.filter = &(struct pool_filter){};
	tables_init(&tables);
	for (int i = 0; i < (e->pool->parameters && e->pool->parameters->bond ? 2 : 1); i++) {
		struct device_row row = {.name = xasprintf("example-%d", i),
			.manager = xstrdup(e->manager->name),
			.device = xcalloc(1, sizeof(*row.device))};

		rec_copy(&rec_device, row.device, i > 0 && e->partner ? e->partner : e->device);
		row.device->allow_multiple.v = false; /* a share has the same parameters */
		free(take_ptr(row.device->capacity));
		if (i > 0 && !e->partner)
			move_to_other_port(row.device);
		(void)json_array_append_new(
			results, json_pack("{ss ss ss ss}", "request", name, "driver", name,
					 "pool", name, "device", row.name));
		(void)table_insert(tables.devices, &row, err);
	}
	rc = plan_make(&tables, &rules, &claim, name, &plan, err) < 0
		     ? -1
		     : try_addresses(e, &tables, &plan, err);
	if (rc == 0 && ret)
		make_row(e, &plan, ret);
	plan_fini(&plan);
	tables_fini(&tables);
	return rc;
}

int example_claim_plan(
	const struct example_claim *example, struct alloc_row *ret, struct err *err)
{
	const struct limits *limits = &example->pool->limits;
	char any[] = "*";
	struct err later;

	for (size_t i = 0; i < MAX(limits->n, 1u); i++) {
		const bool has_name = limits->n > 0 && limits->v[i].namespaces.n > 0;

		if (try_claim(example, has_name ? limits->v[i].namespaces.v[0] : any, ret,
			    i == 0 ? err : &later) == 0)
			return 0;
	}
	return -1;
}
