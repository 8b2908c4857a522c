/* SPDX-License-Identifier: Apache-2.0 */
#include "statd/plan/claim_ports.h"

#include <string.h>

#include "common/record/json_member.h"

JSON_MASK(annotations_mask, {MULTUS_NETWORKS, NULL}, {MULTUS_TAKEN, NULL});
JSON_MASK(metadata_mask, {"name", NULL}, {"namespace", NULL}, {"uid", NULL},
	{"ownerReferences", NULL}, {"annotations", &annotations_mask});
JSON_MASK(context_mask, {"privileged", NULL}, {"capabilities", NULL});
JSON_MASK(container_mask, {"ports", NULL}, {"securityContext", &context_mask});
JSON_MASK(spec_mask, {"containers", &container_mask}, {"initContainers", &container_mask});

static const struct json_mask_member pod_members[] = {
	{"kind", NULL},
	{"metadata", &metadata_mask},
	{"spec", &spec_mask},
	{"items", &pod_ports_mask},
};
const struct json_mask pod_ports_mask = {
	.members = pod_members, .n_members = ARRAY_SIZE(pod_members)};

/* NULL: it has a number, or none. */
static const struct pod_endpoint *named_endpoint(const struct plan_item *item)
{
	const struct pod_endpoint *e = config_queue(&item->config)->endpoint;

	return !item->reuse && e && !port_number(e->port) ? e : NULL;
}

bool plan_names_ports(const struct plan *plan)
{
	for (size_t i = 0; i < plan->n_items; i++)
		if (named_endpoint(&plan->items[i]))
			return true;
	return false;
}

/* The first of this name; sidecars are among the init containers. others: the names before it. */
static const json_t *find_port(const json_t *pod, const char *wanted, struct buf *others)
{
	static const char *const lists[] = {"containers", "initContainers"};

	for (size_t l = 0; l < ARRAY_SIZE(lists); l++)
		JSON_FOR_EACH (container, json_at(pod, "spec", lists[l]))
			JSON_FOR_EACH (port, json_object_get(container, "ports")) {
				const char *name =
					json_string_value(json_object_get(port, "name"));

				if (str_equal(name, wanted))
					return port;
				if (name && others->len < ERR_MESSAGE_MAX)
					buf_printf(
						others, "%s%s", others->len ? ", " : "", name);
			}
	return NULL;
}

[[nodiscard]] static int resolve(
	const struct pod_endpoint *e, const json_t *pod, struct learnt *ret, struct err *err)
{
	cleanup_buf struct buf others = BUF_INIT;
	const json_t *port = find_port(pod, e->port, &others);
	const json_int_t number = json_integer_value(json_object_get(port, "containerPort"));
	const char *text = json_string_value(json_object_get(port, "protocol"));
	const enum port_protocol protocol =
		str_equal(text, port_protocol_names[PORT_UDP]) ? PORT_UDP : PORT_TCP;

	if (number < 1 || number > UINT16_MAX)
		return err_set(err, ERR_INVALID,
			"port: no container of the pod has a port \"%s\" (it has: %s)", e->port,
			others.len ? others.data : "none with a name");
	if (text && strcmp(text, port_protocol_names[protocol]) != 0)
		return err_set(err, ERR_INVALID,
			"port: \"%s\" is a port of %s, and only TCP and UDP can be steered",
			e->port, text);
	if (e->protocol.set && e->protocol.v != protocol)
		return err_set(err, ERR_INVALID,
			"protocol: is %s, and the container's port \"%s\" has %s",
			port_protocol_names[e->protocol.v], e->port,
			port_protocol_names[protocol]);
	ret->port = (struct rec_int){number, true};
	ret->protocol.v = protocol;
	ret->protocol.set = true;
	return 0;
}

int plan_find_ports(struct plan *plan, const json_t *pod, struct err *err)
{
	ARRAY_FOR_EACH (struct plan_item, item, plan->items, plan->n_items) {
		const struct pod_endpoint *e = named_endpoint(item);
		struct err why;

		if (e && resolve(e, pod, config_learnt(&item->config), &why) < 0)
			return err_set(err, why.kind,
				"device %s: parameters.rxQueue.podEndpoint.%s",
				item->result->device, why.message);
	}
	return 0;
}
