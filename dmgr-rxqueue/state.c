/* SPDX-License-Identifier: Apache-2.0 */
#include "dmgr-rxqueue/state.h"

#include <net/if.h>
#include <string.h>

#include "common/manager/inventory/attributes.h"
#include "common/record/json_member.h"

static bool is_reserved(const struct rxqueue_state *s, int64_t queue)
{
	JSON_FOR_EACH (id, s->reserved)
		if (json_is_integer(id) && json_integer_value(id) == queue)
			return true;
	return false;
}

/* After a boot the state comes from the claim's status, which users may be able to change. */
[[nodiscard]] static int check_state_fields(const void *rec, struct err *err)
{
	const struct rxqueue_state *s = rec;

	if (!json_is_array(s->reserved) || json_array_size(s->reserved) == 0)
		return err_set(err, ERR_INVALID, "reservedQueueIDs: must be a list of queues");
	if (s->prepared.v && (!s->share_id || !s->pod_if_name))
		return err_set(err, ERR_INVALID, "a prepared queue needs shareID and podIfName");
	if (s->prepared.v && !is_reserved(s, s->queue.v))
		return err_set(err, ERR_INVALID, "physicalQueueID %lld is not in reservedQueueIDs",
			(long long)s->queue.v);
	return 0;
}

RECORD(rec_rxqueue_state, struct rxqueue_state, "RX queue device", check_state_fields,
	"state of an interface's receive queues",
	REC_STR(struct rxqueue_state, if_name, "physicalIfName", REC_REQUIRED, IFNAMSIZ - 1, NULL,
		"interface on the host"),
	REC_STR(struct rxqueue_state, mac, "hardwareAddress", REC_OPTIONAL, LINK_MAC_SIZE, NULL,
		"its MAC address"),
	REC_INT(struct rxqueue_state, mtu, "mtu", REC_OPTIONAL, 0, INT32_MAX, "its MTU"),
	REC_INT(struct rxqueue_state, n_queues, "totalRXQueues", REC_REQUIRED, 0, INT32_MAX,
		"its active receive queues"),
	REC_TREE(struct rxqueue_state, reserved, "reservedQueueIDs", REC_REQUIRED,
		"the queues that are offered"),
	REC_BOOL(struct rxqueue_state, prepared, "prepared", REC_OPTIONAL, "whether a share has a queue"),
	REC_STR(struct rxqueue_state, share_id, "shareID", REC_OPTIONAL, 0, NULL, "that share"),
	REC_STR(struct rxqueue_state, pod_if_name, "podIfName", REC_OPTIONAL, IFNAMSIZ - 1, NULL,
		"interface in the pod that the queue is for"),
	REC_INT(struct rxqueue_state, queue, "physicalQueueID", REC_OPTIONAL, 0, INT32_MAX,
		"the queue on the host's interface; 0 if it is missing"),
	REC_INT(struct rxqueue_state, virtual_queue, "virtualQueueID", REC_OPTIONAL, 0, INT32_MAX,
		"the queue on the pod's interface"));

/* A DNS label for the interface. Most names are one; another gets a hash, so that no two are equal. */
static char *device_name(const char *if_name)
{
	cleanup_free char *name = xstrdup(if_name);
	bool is_label = true;
	uint32_t hash = 5381;

	for (char *c = name; *c; c++) {
		const bool is_inner = *c == '-' && c != name && c[1];

		hash = hash * 33 + (unsigned char)*c;
		if (is_inner || (*c >= 'a' && *c <= 'z') || (*c >= '0' && *c <= '9'))
			continue;
		*c = *c >= 'A' && *c <= 'Z' ? (char)(*c - 'A' + 'a') : 'x';
		is_label = false;
	}
	return is_label ? take_ptr(name) : xasprintf("%s-%08x", name, hash);
}

int rxqueue_check_state(const void *state, const char *device, struct err *err)
{
	const struct rxqueue_state *s = state;
	cleanup_free char *name = device_name(s->if_name);

	if (strcmp(name, device) == 0)
		return 0;
	return err_set(err, ERR_INVALID, "physicalIfName '%s' is not that of device '%s'", s->if_name, device);
}

/* Those of a virtual function's port have the same names, so that a claim can ask for both of one adapter. */
static void put_nic(struct attributes *attributes, const struct nic *nic)
{
	const struct pci_function *f = &nic->function;

	attributes_put_function(attributes, &(const struct function_names){.addr = f->addr,
						    .pf_addr = f->pf_addr,
						    .driver = f->driver,
						    .vendor = f->vendor,
						    .device_id = f->device_id});
	attributes_put_adapter(attributes, &(const struct adapter_view){.around = &f->around,
						   .link_speed = f->link_speed,
						   .driver_version = nic->uplink.driver.version,
						   .uplink = &nic->uplink});
	attribute_put_bool(attributes, "canLeaseQueues", nic->can_lease);
	attribute_put_bool(attributes, "canSteerFlows", nic->can_steer);
	attribute_put_bool(attributes, "canSplitHeaders", nic->can_split);
	attribute_put_bool(attributes, "headerSplit", nic->is_split);
	attribute_put_bool(attributes, "dedicatedQueues", nic->is_dedicated);
}

static struct packed *attributes_of(const struct rxqueue_state *s, const struct nic *nic)
{
	struct attributes a = {};

	attribute_put_text(&a, "ifName", s->if_name);
	attribute_put_text(&a, "kernelIfName", s->if_name);
	attribute_put_text(&a, "macAddress", s->mac);
	if (s->mtu.v > 0)
		attribute_put_int(&a, "maxMTU", s->mtu.v);
	if (s->prepared.v)
		attribute_put_int(&a, "rxQueueID", s->virtual_queue.v);
	if (nic)
		put_nic(&a, nic);
	return attributes_take(&a);
}

void rxqueue_make_device(const struct rxqueue_state *s, const struct nic *nic, struct device *ret)
{
	const char *if_name = s->prepared.v ? s->pod_if_name : s->if_name;
	cleanup_free char *n = xasprintf("%zu", json_array_size(s->reserved));
	char function[PCI_ADDR_SIZE] = "";

	if (nic && *nic->function.addr)
		pci_device_name(nic->function.addr, function);
	*ret = (struct device){
		.name = device_name(s->if_name),
		.if_name = xstrdup(if_name),
		.kernel_if_name = xstrdup(if_name),
		.state = rec_packed(&rec_rxqueue_state, s),
		.attributes = attributes_of(s, nic),
		.capacity = packed_take(json_pack("{s{sss{sss[s]}}}", RXQUEUE_CAPACITY, "value", n,
			"requestPolicy", "default", "1", "validValues", "1")),
		.allow_multiple = {true, true},
		.parent = *function ? xstrdup(function) : NULL, /* no claim gets the function whole */
	};
}
