/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A pool's filter consists of nine lists of texts. The meaning of each depends on the kind of
 * device: the list is compared with an attribute, it is ignored, or it names something that such
 * devices do not have, and then never matches. The manager's type declares which
 * (common/wire/manager_type.h), as in the Cilium Network Driver ("Pool filters").
 *
 * The compared values are attributes of the device, so users can see in a ResourceSlice what a
 * filter compares. The exceptions are alternative names and MAC addresses of interfaces, for which
 * there is no attribute. A missing or empty value matches no list.
 */
#include "statd/config/pool.h"

#include <ctype.h>
#include <string.h>

#include "common/record/check.h"
#include "common/record/mp.h"
#include "common/record/pattern.h"
#include "common/record/spelling.h"
#include "common/base/quantity.h"
#include "statd/config/pool_attributes.h"

#define POOL_MAX_TEXTS 4096 /* of one list: as many as a manager may have devices */
#define MEMLOCK_DEFAULT (8 << 20) /* MLOCK_LIMIT, linux/resource.h */

[[nodiscard]] static int check_not_empty(const char *text, struct err *err)
{
	return *text ? 0 : err_set(err, ERR_INVALID, "must not be empty");
}

/* A name may have a '#', and an address cannot. */
[[nodiscard]] static int check_pf_pattern(const char *text, struct err *err)
{
	cleanup_free char *port = xmemdup0(text, strchr(text, ':') ? strcspn(text, "#") : strlen(text));

	return check_adapter_pattern(port, err);
}

#define FILTER_FIELD(member_, name_, flags_, check_, doc_)                                     \
	REC_STRLIST(struct pool_filter, member_, name_, flags_, POOL_MAX_TEXTS, check_, doc_)

static const struct rec_field pool_filter_fields[FILTER_MAX] = {
	[FILTER_DEVICE_MANAGERS] = FILTER_FIELD(
		device_managers, "deviceManagers", 0, check_manager_type,
		"Types of managers: `dummy`, `sr-iov`, `rxQueue` or `macvlan`."),
	[FILTER_IF_NAMES] = FILTER_FIELD(
		if_names, "ifNames", 0, check_link_pattern,
		"Names of interfaces on the host, or patterns. VFs also match by their alternative names, and "
		"whole NICs by their MAC addresses."),
	[FILTER_PF_NAMES] = FILTER_FIELD(
		pf_names, "pfNames", 0, check_pf_pattern,
		"Names, alternative names, MAC addresses, PCI addresses or patterns of PFs. `pf0#0-3,7` selects some of the "
		"VFs of pf0. The list is ignored for dummy interfaces."),
	[FILTER_PARENT_IF_NAMES] = FILTER_FIELD(parent_if_names, "parentIfNames", 0,
		check_kernel_if_name,
		"Names of the parents of macvlan, ipvlan and VLAN interfaces. The list is ignored for VFs and "
		"whole NICs. Other devices never match."),
	[FILTER_PCI_ADDRS] =
		FILTER_FIELD(pci_addrs, "pciAddrs", REC_PCI_ADDR, check_pci_pattern,
			"PCI addresses, like `0000:03:00.1`, or patterns. Dummy interfaces never match."),
	[FILTER_VENDOR_IDS] = FILTER_FIELD(
		vendor_ids, "vendorIDs", REC_PCI_ID, check_not_empty,
		"PCI vendor IDs, like `0x15b3`. Dummy interfaces never match."),
	[FILTER_DEVICE_IDS] = FILTER_FIELD(
		device_ids, "deviceIDs", REC_PCI_ID, check_not_empty,
		"PCI device IDs, like `0x1018`. Dummy interfaces never match."),
	[FILTER_DRIVERS] = FILTER_FIELD(drivers, "drivers", 0, check_not_empty,
		"Kernel drivers, like `mlx5_core` or `vfio-pci`. Dummy interfaces never match."),
	[FILTER_GROUPS] = FILTER_FIELD(groups, "groups", 0, check_dns_label,
		"Values of `group` in the entries of the manager macvlan. Other devices never match."),
};
REC_DESC(rec_pool_filter, struct pool_filter, "a filter", pool_filter_fields, NULL,
	"which devices are in a pool: those that every list takes");

static const char *const pool_attach_names[] = {
	[POOL_ATTACH_NETCLAIM] = "netclaim", [POOL_ATTACH_MULTUS] = "multus", NULL};

[[nodiscard]] static int check_offer(const char *text, struct err *err)
{
	if (strcmp(text, POOL_VIRTUAL) == 0 || strcmp(text, POOL_PHYSICAL) == 0 || strcmp(text, POOL_INFINIBAND) == 0 ||
		strcmp(text, POOL_NICS) == 0)
		return 0;
	return err_set(err, ERR_INVALID, "must be " POOL_VIRTUAL " or " POOL_PHYSICAL " or " POOL_INFINIBAND " or " POOL_NICS);
}

[[nodiscard]] static int check_driver(const char *text, struct err *err)
{
	return strcmp(text, DRIVER_VFIO) == 0 ? 0 : err_set(err, ERR_INVALID, "must be " DRIVER_VFIO);
}

/* Less than the kernel's default is a mistake, like "64m" for "64Mi". */
[[nodiscard]] static int parse_memlock(const char *text, int64_t *ret, struct err *err)
{
	struct quantity bytes = {.whole = MEMLOCK_UNLIMITED};

	if (strcmp(text, "unlimited") != 0 &&
		(quantity_parse(text, &bytes, err) < 0 || bytes.whole < MEMLOCK_DEFAULT))
		return err_set(err, ERR_INVALID, "must be unlimited, or a quantity from 8Mi on, like 2Gi");
	*ret = (int64_t)bytes.whole;
	return 0;
}

int check_memlock(const char *text, struct err *err)
{
	int64_t bytes;

	return parse_memlock(text, &bytes, err);
}

static const struct rec_field pool_fields[] = {
	REC_STR(struct pool, name, "name", REC_REQUIRED, 0, check_pool_name,
		"The unique name of the pool: at most 64 characters, without a slash. DeviceClasses select "
		"its devices by their attribute `pool`."),
	REC_SUB(struct pool, filter, "filter", REC_OPTIONAL, struct pool_filter,
		&rec_pool_filter,
		"The devices of the pool: a device matches if it is in every list that is not empty. A pool "
		"without a filter matches no device, and an empty filter matches all devices."),
	REC_ENUM(struct pool, attach, "attach", REC_OPTIONAL, enum pool_attach, pool_attach_names,
		"What moves the pool's devices into the pod: `netclaim`, the default, or `multus`, a CNI "
		"plugin that Multus calls."),
	REC_ENUM(struct pool, multus_contract, "multusContract", REC_OPTIONAL, enum multus_contract,
		multus_contract_names,
		"Where Multus reads which device a pod has: in the `attributes` of the ResourceSlice, the "
		"default, or for Multus 4.2.2 to 4.3 with `cdi` in the names of CDI devices."),
	REC_STR(struct pool, extended_resource, "extendedResourceName", REC_OPTIONAL, ATTRIBUTE_MAX_BYTES, check_resource_name,
		"The extendedResourceName of the pool's DeviceClass. With it, the devices get the attributes "
		"that Multus after 4.3 demands of a pod's extended resources. Not with `attach: multus`. "
		"There is no default."),
	REC_STRLIST(struct pool, offer, "offer", REC_OPTIONAL, 4, check_offer,
		"What the pool offers of SR-IOV adapters: a list of `virtualFunctions`, the default, "
		"`physicalFunctions` and `infiniBandFunctions`. A pool whose list has only `nics` takes no VF "
		"or PF. `physicalFunctions` needs the feature gate DRAPartitionableDevices."),
	REC_STR(struct pool, driver, "driver", REC_DRIVER, 0, check_driver,
		"With `vfio-pci`, each VF or whole NIC is bound to that driver while a claim has it. By "
		"default it keeps its own driver."),
	REC_STRLIST(struct pool, allowed_drivers, "allowedDrivers", REC_DRIVER, 1, check_driver,
		"If this list has `vfio-pci`, a claim may ask for that driver with its parameter `driver`. By "
		"default the list is empty."),
	REC_ENUM(struct pool, vfio_interface, "vfioInterface", REC_OPTIONAL, enum vfio_interface,
		vfio_interface_names,
		"Which VFIO device files containers get: those of the `group`, the default, or with `cdev` "
		"those for iommufd."),
	REC_BOOL(struct pool, allow_no_iommu, "allowNoIOMMU", REC_OPTIONAL,
		"Whether a VF or NIC without an IOMMU may be bound to vfio-pci and given to containers. Such "
		"a pod can write to all memory of the node. Only with `vfioInterface: group`. The default is "
		"`false`."),
	REC_BOOL(struct pool, add_vhost_mount, "addVhostMount", REC_OPTIONAL,
		"Whether containers get /dev/vhost-net and /dev/net/tun, unless the parameter of this name is "
		"set. The default is `false`."),
	REC_BOOL(struct pool, rdma, "rdma", REC_OPTIONAL,
		"Whether pods get the RDMA device of their VF or NIC, unless the parameter of this name is "
		"set. Not with `driver`. The default is `false`."),
	REC_BOOL(struct pool, is_preferred, "preferred", REC_OPTIONAL,
		"With `true`, the pool takes its devices before the other pools. The default is `false`."),
	POOL_SHARED_FIELDS,
	REC_PACKED(struct pool, attributes, "attributes", REC_OPTIONAL,
		"Further attributes of the pool's devices: up to 16 names, each with a text, a whole number "
		"or a boolean."),
};

/* A claim may add what they lack, so only their spellings are checked here. */
[[nodiscard]] static int check_parameters(const struct pool *pool, struct err *err)
{
	struct device_config alone = {};
	const int rc = parameters_add_defaults(&alone, pool->parameters, err);

	rec_fini(&rec_device_config, &alone);
	return rc;
}

int pool_guards(const struct pool *pool)
{
	if (pool && pool->anti_spoofing.v)
		return GUARDS_ALL;
	return pool && pool->mac_spoof_check.v ? GUARDS_MAC : 0;
}

const char *pool_filter_field(const struct pool *pool)
{
	const char *field = pool ? packet_filter_field(&pool->packets) : NULL;

	if (field || !pool_guards(pool))
		return field;
	return pool_guards(pool) == GUARDS_ALL ? "antiSpoofing" : "macSpoofCheck";
}

bool pool_learn_filter(const struct pool *pool, struct device_config *config)
{
	const bool filters = pool_filter_field(pool) != NULL, only_mac = pool_guards(pool) == GUARDS_MAC;

	if (filters == learnt_of(config)->pool_filters.v && only_mac == learnt_of(config)->guards_only_mac.v)
		return false;
	config_learnt(config)->guards_only_mac = (struct rec_bool){only_mac, only_mac};
	config_learnt(config)->pool_filters = (struct rec_bool){filters, filters};
	return true;
}

/* In mode l3s the kernel takes incoming packets through the hooks of the host's namespace
 * (ipvlan_nf_input(), drivers/net/ipvlan/ipvlan_l3s.c). */
const char *packet_path_why_unfiltered(const struct packet_path *path, const struct pool *pool)
{
	if (path->is_by_multus)
		return "Multus attaches the device";
	if (path->kind & KINDS_VFIO)
		return "a driver in user space (VFIO) bypasses the kernel";
	if (!(path->kind & KINDS_WITH_LINK))
		return "the device has no interface of its own";
	if (path->has_rdma)
		return "RDMA bypasses the kernel";
	if (path->is_l3s)
		return "an ipvlan in mode l3s bypasses the filters of its pod";
	if (pool_guards(pool) && path->kind & KIND_IB_VF)
		return "antiSpoofing is for Ethernet, and the device is of InfiniBand";
	return NULL;
}

[[nodiscard]] static int check_packets(const struct pool *pool, struct err *err)
{
	const struct packet_path path = {
		.kind = pool->driver || config_driver(pool->parameters) ? KINDS_VFIO : KIND_LINK,
		.is_by_multus = pool->attach.v == POOL_ATTACH_MULTUS,
		.has_rdma = pool->rdma.v || (pool->parameters && pool->parameters->rdma.v),
	};
	const char *field = pool_filter_field(pool), *why = packet_path_why_unfiltered(&path, pool);

	if (field && why)
		return err_set(err, ERR_INVALID, "%s: cannot be enforced, because %s", field, why);
	return packet_filter_check(&pool->packets, err);
}

int check_gateway(const char *text, struct err *err)
{
	static const char *const no_hosts[] = {"0.0.0.0/32", "127.0.0.0/8", "224.0.0.0/4", "255.255.255.255/32", "::/127", "ff00::/8"};
	const struct ip_prefix gateway = ip_prefix_from(text);

	if (check_ip_address(text, err) < 0)
		return -1;
	for (size_t i = 0; i < ARRAY_SIZE(no_hosts); i++) {
		const struct ip_prefix block = ip_prefix_from(no_hosts[i]);

		if (ip_prefix_has(&block, &gateway))
			return err_set(err, ERR_INVALID, "%s cannot be the address of a router", text);
	}
	return 0;
}

int pool_check_gateways(const struct pool *pool, struct err *err)
{
	if (pool->gateways.n == 2 && is_ipv6(pool->gateways.v[0]) == is_ipv6(pool->gateways.v[1]))
		return err_set(err, ERR_INVALID, "gateways: has two addresses of one IP family: remove one of them");
	return 0;
}

[[nodiscard]] static int check_pool(const void *rec, struct err *err)
{
	const struct pool *pool = rec;

	if (pool->parameters && pool->parameters->definitions.n > 0)
		return err_field(err, "parameters.multusDefinitions: is for a DeviceClass; a network has the field definitions");
	if (check_parameters(pool, err) < 0 || check_packets(pool, err) < 0 || pool_check_gateways(pool, err) < 0)
		return -1;
	if (pool->attach.v == POOL_ATTACH_MULTUS && pool->gateways.n > 0)
		return err_set(err, ERR_INVALID, "gateways: has no effect with \"attach: multus\", where a CNI plugin sets the routes: remove it");
	if (pool->attach.v == POOL_ATTACH_MULTUS && !pool->resource_name)
		return err_set(err, ERR_INVALID, "resourceName: is missing; Multus finds devices by it");
	if (pool->attach.v == POOL_ATTACH_MULTUS && pool->vf_pool)
		return err_set(err, ERR_INVALID, "vfPool: not supported with \"attach: multus\", where each definition sets its own VLAN: use one pool");
	if (pool->attach.v != POOL_ATTACH_MULTUS && pool->multus_contract.set)
		return err_set(err, ERR_INVALID, "multusContract: has no effect without \"attach: multus\"");
	if (pool->attach.v == POOL_ATTACH_MULTUS && pool->extended_resource)
		return err_set(err, ERR_INVALID, "extendedResourceName: has no effect with \"attach: multus\": use resourceName");
	if (pool->driver && pool->rdma.v)
		return err_set(err, ERR_INVALID, "rdma: a function on %s has no RDMA device: set one of rdma and driver", pool->driver);
	if (pool->allow_no_iommu.v && pool->vfio_interface.v == VFIO_CDEV)
		return err_set(err, ERR_INVALID, "allowNoIOMMU: works only with \"vfioInterface: group\"");
	for (size_t i = 0; pool->attach.v == POOL_ATTACH_MULTUS && i < pool->limits.n; i++)
		if (limit_has_addresses(&pool->limits.v[i]))
			return err_set(err, ERR_INVALID,
				"limits[%zu]: addresses cannot be limited with \"attach: multus\", because a CNI plugin sets them", i);
	return limits_check_unique(&pool->limits, err) < 0 ? -1 : attributes_check(pool->attributes, err);
}
REC_DESC(rec_pool, struct pool, "a pool", pool_fields, check_pool, "a logical pool");

static const struct rec_field device_attributes_fields[] = {
	REC_SUB(struct device_attributes, filter, "filter", REC_REQUIRED, struct pool_filter, &rec_pool_filter,
		"The devices that get the attributes, selected as by the filter of a pool."),
	REC_PACKED(struct device_attributes, attributes, "attributes", REC_REQUIRED,
		"Up to 16 names, each with a text, a whole number or a boolean."),
};

[[nodiscard]] static int check_device_attributes(const void *rec, struct err *err)
{
	return attributes_check(((const struct device_attributes *)rec)->attributes, err);
}
REC_DESC(rec_device_attributes, struct device_attributes, "an entry of deviceAttributes", device_attributes_fields,
	check_device_attributes, "attributes that the administrator sets");

/* --- matching ----------------------------------------------------------------------------- */

/* What each list is compared with. */
static const char *const attributes[FILTER_MAX] = {
	[FILTER_IF_NAMES] = "kernelIfName",
	[FILTER_PF_NAMES] = "pfName",
	[FILTER_PARENT_IF_NAMES] = "parentIfName",
	[FILTER_PCI_ADDRS] = "resource.kubernetes.io/pciBusID",
	[FILTER_VENDOR_IDS] = "vendor",
	[FILTER_DEVICE_IDS] = "deviceID",
	[FILTER_DRIVERS] = "driver",
	[FILTER_GROUPS] = "group",
};

/* "" if the device has none. The caller's. */
static char *attribute_text(const struct device *device, const char *name)
{
	char *text = packed_text(device->attributes, name, "string");

	return text ? text : xstrdup("");
}

/* Looks for a number in ranges like "0,2-7". 1: it is in them; -1: they are malformed. */
static int ranges_have(const char *ranges, int64_t number)
{
	bool found = false;
	char *end;

	do {
		int64_t first, last;

		if (!isdigit((unsigned char)*ranges))
			return -1;
		last = first = strtoll(ranges, &end, 10);
		if (*end == '-' && isdigit((unsigned char)end[1]))
			last = strtoll(end + 1, &end, 10);
		if (last < first || (*end && *end != ','))
			return -1;
		found |= number >= first && number <= last;
		ranges = end + 1;
	} while (*end);
	return found;
}

/* The number of a virtual function; -1: the device is none. */
static int64_t function_number(const struct device *device)
{
	return packed_int(device->attributes, "vfID", "int");
}

/* "pf0#0-3", as the SR-IOV device plugin names some functions of pf0. */
static bool names_function(const char *entry, const char *pf_name, const struct device *device)
{
	const char *ranges = strrchr(entry, '#');
	cleanup_free char *port = ranges ? xmemdup0(entry, (size_t)(ranges - entry)) : NULL;

	return port && pattern_matches(port, pf_name) && ranges_have(ranges + 1, function_number(device)) > 0;
}

static bool takes_patterns(int field)
{
	return field == FILTER_IF_NAMES || field == FILTER_PF_NAMES || field == FILTER_PCI_ADDRS;
}

static bool list_has(const struct strlist *list, int field, const char *value, const struct device *device)
{
	for (size_t i = 0; *value && i < list->n; i++)
		if ((takes_patterns(field) ? pattern_matches(list->v[i], value) : strcmp(list->v[i], value) == 0) ||
			(field == FILTER_DRIVERS && spelling_is_same_driver(list->v[i], value)) ||
			(field == FILTER_PF_NAMES && names_function(list->v[i], value, device)))
			return true;
	return false;
}

/* Whether one of the device's alternatives to the field's attribute is in the list. */
static bool has_alternative(const struct strlist *list, int field, const struct device *device)
{
	cleanup_mp_doc struct mp_doc doc = {};
	const msgpack_object *texts = mp_find(packed_unpack(&doc, device->alternatives), attributes[field]);
	bool found = false;

	for (uint32_t i = 0; !found && mp_type(texts) == MP_LIST && i < texts->via.array.size; i++) {
		cleanup_free char *text = mp_strdup(&texts->via.array.ptr[i]);

		found = text && list_has(list, field, text, device);
	}
	return found;
}

/* Whether an entry of pfNames has the PCI address of the device's PF. */
static bool has_pf_address(const struct strlist *list, const struct device *device)
{
	for (size_t i = 0; i < list->n; i++) {
		cleanup_free char *address = pattern_is_pci(list->v[i]) ? attribute_text(device, "pfPCIAddr") : NULL;

		if (address && list_has(&(struct strlist){.v = &list->v[i], .n = 1}, FILTER_PF_NAMES, address, device))
			return true;
	}
	return false;
}

static bool has_manager(const struct strlist *names, const struct manager_type *manager)
{
	for (size_t i = 0; i < names->n; i++)
		if (manager_type_parse(names->v[i]) == manager)
			return true;
	return false;
}

static bool field_takes(const struct pool_filter *filter, int field,
	const struct manager_type *manager, const struct device *device)
{
	const struct strlist *list = rec_below(&pool_filter_fields[field], filter);
	cleanup_free char *text = NULL;

	if (list->n == 0 || manager->filter[field] == FILTER_IGNORED)
		return true;
	if (field == FILTER_DEVICE_MANAGERS)
		return has_manager(list, manager);
	if (manager->filter[field] == FILTER_NEVER)
		return false;
	text = attribute_text(device, attributes[field]);
	return list_has(list, field, text, device) || has_alternative(list, field, device) ||
	       (field == FILTER_PF_NAMES && has_pf_address(list, device));
}

/* The first field that does not take the device; FILTER_MAX if all do. */
static int refusing_field(const struct pool_filter *filter, const struct manager_type *manager,
	const struct device *device)
{
	int field = 0;

	while (field < FILTER_MAX && field_takes(filter, field, manager, device))
		field++;
	return field;
}

/* What the pool would have to offer for this device; NULL: it is not of an SR-IOV adapter. */
static const char *kind_of(const struct device *device)
{
	if (device->parts.set)
		return POOL_PHYSICAL;
	if (device->infiniband.v)
		return POOL_INFINIBAND;
	return device->part_of ? POOL_VIRTUAL : NULL;
}

static bool is_offered(const struct pool *pool, const struct device *device)
{
	const char *kind = kind_of(device);

	return !kind || strlist_has(&pool->offer, kind) ||
	       (pool->offer.n == 0 && strcmp(kind, POOL_VIRTUAL) == 0);
}

struct manager_hello_result pools_for_managers(const struct pool_list *pools)
{
	const struct rec_bool yes = {true, true};
	struct manager_hello_result result = {};

	for (size_t i = 0; i < pools->pools.n; i++) {
		if (strlist_has(&pools->pools.v[i].offer, POOL_PHYSICAL))
			result.offers_physical = yes;
		if (config_interface(pools->pools.v[i].parameters)->addressing.v == ADDRESSING_INHERIT)
			result.inherits = yes;
		if (pool_allows_driver(&pools->pools.v[i], DRIVER_VFIO) || pools->pools.v[i].rdma.v ||
			(pools->pools.v[i].parameters && pools->pools.v[i].parameters->rdma.v) ||
			strlist_has(&pools->pools.v[i].offer, POOL_INFINIBAND))
			result.binds = yes;
	}
	return result;
}

bool pools_are_same_for_managers(const struct pool_list *a, const struct pool_list *b)
{
	const struct manager_hello_result one = pools_for_managers(a), other = pools_for_managers(b);

	return one.offers_physical.v == other.offers_physical.v && one.inherits.v == other.inherits.v &&
	       one.binds.v == other.binds.v;
}

bool pool_has_packet_filter(const struct pool *pool)
{
	return pool_filter_field(pool) || (pool->parameters && packet_filter_field(&pool->parameters->packets));
}

bool pools_restrict_claims(const struct pool_list *pools)
{
	for (size_t i = 0; i < pools->pools.n; i++)
		if (pools->pools.v[i].limits.n > 0 || pool_has_packet_filter(&pools->pools.v[i]))
			return true;
	return false;
}

bool pool_allows_driver(const struct pool *pool, const char *driver)
{
	return str_equal(pool->driver, driver) || strlist_has(&pool->allowed_drivers, driver);
}

int64_t pool_memlock(const struct pool *pool)
{
	int64_t bytes = 0;
	struct err none; /* it was checked when it was read */

	(void)parse_memlock(pool->memlock_limit, &bytes, &none);
	return bytes;
}

bool pool_match(const struct pool *pool, const struct manager_type *manager,
	const struct device *device)
{
	return pool->filter && is_offered(pool, device) && refusing_field(pool->filter, manager, device) == FILTER_MAX;
}

bool pool_match_example(const struct pool *pool, const struct manager_type *manager, const struct device *example)
{
	for (int field = 0; pool->filter && field < FILTER_MAX; field++) {
		cleanup_free char *text = manager->filter[field] == FILTER_COMPARED ? attribute_text(example, attributes[field]) : NULL;

		if ((!text || *text || field == FILTER_GROUPS) && !field_takes(pool->filter, field, manager, example))
			return false;
	}
	return pool->filter && is_offered(pool, example);
}

const struct pool *pool_resolve(const struct pool_list *pools,
	const struct manager_type *manager, const struct device *device,
	struct strlist *ret_matches)
{
	const struct pool *first = NULL;

	LIST_FOR_EACH (const struct pool, pool, &pools->pools) {
		if ((first && first->is_preferred.v > pool->is_preferred.v) || pools_have_same_devices(first, pool) ||
			!pool_match(pool, manager, device))
			continue;
		if (first && first->is_preferred.v < pool->is_preferred.v) {
			first = NULL;
			if (ret_matches)
				strlist_fini(ret_matches);
		}
		if (!first || strcmp(pool->name, first->name) < 0)
			first = pool;
		if (ret_matches)
			strlist_add(ret_matches, pool->name);
	}
	if (ret_matches && ret_matches->n > 1)
		qsort(ret_matches->v, ret_matches->n, sizeof(*ret_matches->v), str_compare_p);
	return first;
}

const struct pool *pool_find(const struct pool_list *pools, const char *name)
{
	return pools && name ? LIST_FIND(&pools->pools, name, name) : NULL;
}

const char *pool_published_name(const struct pool *pool)
{
	return pool->vf_pool ? pool->vf_pool : pool->name;
}

bool pools_have_same_devices(const struct pool *a, const struct pool *b)
{
	return a && b && (a == b || (a->vf_pool && str_equal(a->vf_pool, b->vf_pool)));
}

const struct pool *pool_find_published(const struct pool_list *pools, const char *name)
{
	LIST_FOR_EACH (const struct pool, pool, &pools->pools)
		if (str_equal(pool_published_name(pool), name))
			return pool;
	return NULL;
}

int pool_check_vf_pool(const struct pool_list *pools, size_t at, struct err *err)
{
	static const char *const of_devices[] = {"filter", "offer", "preferred", "attributes", "extendedResourceName"};
	const struct pool *pool = &pools->pools.v[at];
	json_auto_t *own = NULL, *of_first = NULL;
	const struct pool *other;

	if (!pool->vf_pool)
		return 0;
	other = pool_find(pools, pool->vf_pool);
	if (other)
		return err_set(err, ERR_INVALID, "is also the name of %s: choose another name", pool_title(other).s);
	other = pool_find_published(pools, pool->vf_pool);
	own = rec_encode(&rec_pool, pool);
	of_first = rec_encode(&rec_pool, other);
	for (size_t i = 0; i < ARRAY_SIZE(of_devices); i++) {
		const json_t *a = json_object_get(own, of_devices[i]), *b = json_object_get(of_first, of_devices[i]);

		if (a != b && !json_equal(a, b))
			return err_set(err, ERR_INVALID, "%s has this vfPool too, so both need the same value of %s",
				pool_title(other).s, of_devices[i]);
	}
	return 0;
}

struct title pool_title(const struct pool *pool)
{
	return title_of_pool(pool->name, pool->is_network);
}

struct title pool_title_by_name(const struct pool_list *pools, const char *name)
{
	const struct pool *found = pools && name ? pool_find(pools, name) : NULL;
	bool are_networks = true;

	if (found)
		return pool_title(found);
	if (!pools)
		return title_of_pool(name, false);
	if (pool_find_published(pools, name))
		return title_of_vf_pool(name);
	LIST_FOR_EACH (const struct pool, pool, &pools->pools)
		are_networks &= pool->is_network;
	return title_of_pool(name, are_networks);
}

struct packed *pool_attributes(const struct pool_list *pools, const char *pool_name, const struct manager_type *manager,
	const struct device *device)
{
	const struct pool *pool = pool_find_published(pools, pool_name);
	json_auto_t *all = NULL;

	if (!pool || (!pool->attributes && !pool->extended_resource && pools->attributes.n == 0))
		return NULL;
	all = json_object();
	if (pool->extended_resource) { /* Multus uses the ID only for a definition that names the resource */
		(void)json_object_set_new(all, MULTUS_DEVICE_ID, json_pack("{ss}", "string", device->name));
		(void)json_object_set_new(all, MULTUS_RESOURCE_NAME, json_pack("{ss}", "string", pool->extended_resource));
	}
	attributes_put(all, pool->attributes);
	for (size_t i = 0; i < pools->attributes.n; i++)
		if (refusing_field(pools->attributes.v[i].filter, manager, device) == FILTER_MAX)
			attributes_put(all, pools->attributes.v[i].attributes);
	return json_object_size(all) > 0 ? packed_new(all) : NULL;
}

/* --- explaining --------------------------------------------------------------------------- */

/* A device of another kind is further away than one with a wrong value. */
unsigned pool_distance(const struct pool *pool, const struct manager_type *manager,
	const struct device *device)
{
	unsigned distance = is_offered(pool, device) ? 0 : 2;

	for (int field = 0; field < FILTER_MAX; field++)
		if (!field_takes(pool->filter, field, manager, device))
			distance += field == FILTER_DEVICE_MANAGERS || manager->filter[field] == FILTER_NEVER
					    ? FILTER_MAX
					    : 1;
	return distance;
}

char *pool_refusal(const struct pool *pool, const struct manager_type *manager,
	const struct device *device)
{
	cleanup_free char *text = NULL;
	const char *name;
	int field;

	if (!pool->filter)
		return xstrdup("it has no filter and takes nothing");
	if (!is_offered(pool, device))
		return xasprintf("offer does not contain %s", kind_of(device));
	field = refusing_field(pool->filter, manager, device);
	if (field == FILTER_MAX)
		return NULL;
	name = pool_filter_fields[field].name;
	if (field == FILTER_DEVICE_MANAGERS)
		return xasprintf("%s does not contain %s", name, manager->name);
	if (manager->filter[field] == FILTER_NEVER)
		return xasprintf("%s is set, which no %s device matches", name, manager->name);
	text = attribute_text(device, attributes[field]);
	if (!*text)
		return xasprintf("%s is set, and the device has no %s", name, attributes[field]);
	for (size_t i = 0; field == FILTER_PF_NAMES && i < pool->filter->pf_names.n; i++)
		if (strchr(pool->filter->pf_names.v[i], '#') && function_number(device) >= 0)
			return xasprintf("%s does not contain %s#%lld", name, text, (long long)function_number(device));
	return xasprintf("%s does not contain %s", name, text);
}

/* Why no device can have this value in the field; NULL: one can. */
static const char *why_never(int field, const char *entry)
{
	if (field == FILTER_VENDOR_IDS || field == FILTER_DEVICE_IDS) {
		cleanup_free char *id = spelling_of_pci_id(entry);

		return id ? NULL : "is not a PCI ID: write four hexadecimal digits, like \"0x15b3\"";
	}
	if (field == FILTER_PF_NAMES && strchr(entry, '#') && ranges_have(strrchr(entry, '#') + 1, 0) < 0)
		return "has no numbers of functions behind the #: write them like pf0#0-3,7";
	if (takes_patterns(field))
		return field != FILTER_PF_NAMES && strchr(entry, ',') && !strchr(entry, '[')
			       ? "is compared as one name or pattern, not as a list: write each name as an entry"
			       : NULL;
	if (strpbrk(entry, "*?,") || (field == FILTER_DRIVERS && strchr(entry, ' ')))
		return "is compared as one name, not as a pattern or a list: write each name as an entry";
	return NULL;
}

void pool_doubts(const struct pool *pool, struct strlist *to)
{
	for (int field = 0; pool->filter && field < FILTER_MAX; field++) {
		const struct strlist *list =
			rec_below(&pool_filter_fields[field], pool->filter);

		for (size_t i = 0; i < list->n; i++) {
			const char *why = why_never(field, list->v[i]);

			if (why)
				strlist_printf(to, "filter.%s[%zu]: \"%.64s\" %s", pool_filter_fields[field].name, i, list->v[i], why);
		}
	}
}

/* --- Multus ------------------------------------------------------------------------------- */

struct multus_device *multus_copy(const struct multus_device *from)
{
	struct multus_device *to = from ? xcalloc(1, sizeof(*to)) : NULL;

	if (from)
		rec_copy(&rec_multus_device, to, from);
	return to;
}

void multus_free(struct multus_device *multus)
{
	if (multus)
		rec_fini(&rec_multus_device, multus);
	free(multus);
}

int pool_multus(const struct pool *pool, const struct manager_type *manager, const struct device *device,
	struct multus_device **ret, struct err *err)
{
	cleanup_free char *id = NULL;

	*ret = NULL;
	if (!pool || pool->attach.v != POOL_ATTACH_MULTUS)
		return 0;
	if (!(manager->kinds & (KIND_LINK | KINDS_PCI)))
		return err_set(err, ERR_INVALID,
			"Multus attaches the devices of pool %s, and those of manager %s have no interface to move",
			pool->name, manager->name);
	id = attribute_text(device, attributes[FILTER_PCI_ADDRS]);
	if (!*id && device->kernel_if_name)
		str_replace(&id, device->kernel_if_name);
	if (check_multus_id(id, err) < 0)
		return err_wrap(err, "Multus cannot attach it");
	*ret = NEW(struct multus_device,
		.resource_name = xstrdup(pool->resource_name),
		.device_id = xstrdup(id),
		.contract = {pool->multus_contract.v, pool->multus_contract.set});
	return 0;
}
