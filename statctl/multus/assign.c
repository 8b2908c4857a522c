/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The algorithm of Multus, and then what follows from its result: networks without a device, devices without a network,
 * and devices that two networks get.
 *
 * The network of the annotation v1.multus-cni.io/default-network replaces the cluster's. Multus counts its device apart
 * from the others, so the first of them gets the same one.
 *
 * Multus does not remove repetitions from its list of devices. A repetition is a problem only if a network gets it, and it
 * never counts as a spare device.
 */
#include "statctl/multus/assign.h"

#include <string.h>

#include "common/base/util.h"
#include "common/record/json_member.h"
#include "statctl/multus/claims.h"
#include "statctl/multus/delegate.h"

#define MULTUS_NAMESPACE "kube-system" /* of the default network, unless Multus is configured otherwise */

struct assigning {
	const struct assign_input *in;
	struct assignment *to;
	struct findings skipped; /* devices that Multus does not see */
	bool has_default, has_devices;
};

/* --- networks --------------------------------------------------------------------------------- */

static const char *annotation(const json_t *object, const char *name)
{
	return text_at(json_object_get(json_object_get(object, "metadata"), "annotations"), name);
}

static void select_from(struct assigning *a, const char *name, const char *namespace)
{
	const char *text = annotation(a->in->pod, name);
	struct err err;

	if (*text && selections_parse(text, namespace, &a->to->networks, &err) < 0)
		(void)findings_add(&a->to->findings, FINDING_FATAL, NULL, "correct the annotation, and create the pod again",
			"annotation %s: %s", name, err.message);
}

/* The annotation must name one network, even if it is empty. */
static void select_default(struct assigning *a)
{
	const json_t *annotations = json_object_get(json_object_get(a->in->pod, "metadata"), "annotations");
	struct assignment *to = a->to;

	select_from(a, MULTUS_DEFAULT, MULTUS_NAMESPACE);
	a->has_default = to->networks.n > 0;
	if (to->networks.n > 1)
		(void)findings_add(&to->findings, FINDING_FATAL, NULL, "name one network there, and the others in " MULTUS_NETWORKS,
			"annotation " MULTUS_DEFAULT " has more than one network");
	else if (!a->has_default && to->findings.n == 0 && json_object_get(annotations, MULTUS_DEFAULT))
		(void)findings_add(&to->findings, FINDING_FATAL, NULL, "name one network there, or remove the annotation",
			"annotation " MULTUS_DEFAULT " names no network");
}

/* Multus counts the gateways only if the pod has the annotation of additional networks. */
static void check_gateways(struct assigning *a)
{
	size_t v4_count = 0, v6_count = 0;

	for (size_t i = 0; i < a->to->networks.n; i++) {
		v4_count += a->to->networks.v[i].v4_gateway_count;
		v6_count += a->to->networks.v[i].v6_gateway_count;
	}
	if ((v4_count > 1 || v6_count > 1) && *annotation(a->in->pod, MULTUS_NETWORKS))
		(void)findings_add(&a->to->findings, FINDING_FATAL, NULL, "keep one gateway of each address family in the annotation",
			"has %zu %s gateways in default-route, and Multus accepts one for all networks together",
			v4_count > 1 ? v4_count : v6_count, v4_count > 1 ? "IPv4" : "IPv6");
}

static void select_networks(struct assigning *a)
{
	const char *namespace = text_at(json_object_get(a->in->pod, "metadata"), "namespace");
	struct assignment *to = a->to;

	select_default(a);
	select_from(a, MULTUS_NETWORKS, *namespace ? namespace : "default");
	if (to->networks.n == 0 && to->findings.n == 0)
		(void)findings_add(&to->findings, FINDING_NOTE, NULL, NULL,
			"has no %sannotation " MULTUS_NETWORKS ", so Multus adds no network",
			*annotation(a->in->pod, MULTUS_NETWORKS) ? "network in its " : "");
	check_gateways(a);
}

static char *full_name(const struct assigned *network)
{
	return xasprintf("%s/%s", network->network->namespace, network->network->name);
}

__attribute__((format(printf, 5, 6))) static void report(struct assigning *a, const struct assigned *network,
	enum finding_level level, const char *remedy, const char *fmt, ...)
{
	cleanup_free char *name = full_name(network);
	cleanup_buf struct buf text = BUF_INIT;
	va_list ap;

	va_start(ap, fmt);
	buf_vprintf(&text, fmt, ap);
	va_end(ap);
	(void)findings_add(&a->to->findings, level, name, remedy, "%s", text.data);
}

/* --- devices ---------------------------------------------------------------------------------- */

static bool needs_devices(const struct assigning *a)
{
	for (size_t i = 0; i < a->to->n; i++)
		if (a->to->v[i].resource)
			return true;
	return false;
}

static size_t count_networks(const struct assigning *a, const char *resource)
{
	size_t n = 0;

	for (size_t i = 0; i < a->to->n; i++)
		n += str_equal(a->to->v[i].resource, resource);
	return n;
}

/* Whether the grant is of an init container that ends before the other containers start, and so passes its devices on. */
static bool is_of_init_container(const struct assigning *a, const struct grant *g)
{
	JSON_FOR_EACH (container, json_object_get(json_object_get(a->in->pod, "spec"), "initContainers"))
		if (str_equal(text_at(container, "name"), g->container))
			return !str_equal(text_at(container, "restartPolicy"), "Always");
	return false;
}

static void collect_from_kubelet(struct assigning *a)
{
	const char *init_container = NULL, *classless_claim = NULL;
	struct err err;

	LIST_FOR_EACH (const struct grant, g, a->in->kubelet) {
		if (a->in->release == MULTUS_4_1 && g->claim && !*g->resource)
			classless_claim = g->claim;
		if (!a->in->omits_init_containers || !is_of_init_container(a, g))
			(void)grants_add(&a->to->grants, g, &err); /* it has no more than fit */
		else if (count_networks(a, g->resource) > 0)
			init_container = g->container;
	}
	if (init_container)
		(void)findings_add(&a->to->findings, FINDING_NOTE, NULL, "let Multus see the socket of the pod-resources API",
			"a Multus that reads the checkpoint instead of asking the kubelet also counts the devices of init container %s, and may give one device to two networks",
			init_container);
	if (classless_claim)
		(void)findings_add(&a->skipped, FINDING_NOTE, NULL, "use Multus 4.2.2 or later",
			"this Multus looks for the DeviceClass of claim %s, which the kubelet does not report since Kubernetes 1.31",
			classless_claim);
}

static void mark_repetitions(struct grants *grants)
{
	for (size_t i = 0; i < grants->n; i++) {
		struct grant *g = &grants->v[i];

		for (size_t k = 0; k < i && !g->is_repeated; k++)
			g->is_repeated = str_equal(grants->v[k].id, g->id) && str_equal(grants->v[k].resource, g->resource);
	}
}

static void collect_devices(struct assigning *a)
{
	const struct claim_sources sources = {a->in->pod, a->in->claims, a->in->slices};
	struct assignment *to = a->to;

	if (!needs_devices(a))
		return;
	a->has_devices = true;
	collect_from_kubelet(a);
	if (a->in->release == MULTUS_NOW &&
		claims_grants(&sources, &to->grants, &a->skipped, &to->findings) < 0) {
		/* Multus fails before it hands out the first one */
		grants_fini(&to->grants);
		a->has_devices = false;
	}
	mark_repetitions(&to->grants);
}

static void take_device(struct assigning *a, struct assigned *network)
{
	const struct grants *grants = &a->to->grants;
	const bool is_default = a->has_default && network == a->to->v;

	for (size_t i = 0; i < grants->n; i++) {
		if (grants->v[i].is_taken || strcmp(grants->v[i].resource, network->resource) != 0)
			continue;
		grants->v[i].is_taken = !is_default;
		network->device = *grants->v[i].id ? &grants->v[i] : NULL;
		return;
	}
}

/* --- definitions ------------------------------------------------------------------------------ */

static void read_definition(struct assigning *a, struct assigned *network)
{
	const char *namespace = network->network->namespace, *name = network->network->name, *resource;
	const json_t *definition = object_find(a->in->definitions, namespace, name);

	if (!definition) {
		report(a, network, FINDING_FATAL, "create it, or correct the pod's annotation",
			"there is no such NetworkAttachmentDefinition");
		return;
	}
	resource = annotation(definition, NETWORK_RESOURCE);
	network->resource = *resource ? xstrdup(resource) : NULL;
}

/* The plugin's type if it fails without a device, and its configuration has none; the caller's. */
static char *lost_plugin(const struct assigned *network)
{
	bool has_device = false;
	cleanup_free char *type = network->config ? delegate_type(network->config, &has_device) : NULL;

	if (has_device || network->network->device_id || (!str_equal(type, "sriov") && !str_equal(type, "ib-sriov")))
		return NULL;
	return take_ptr(type);
}

static void check_plugin(struct assigning *a, const struct assigned *network)
{
	cleanup_free char *type = network->resource ? NULL : lost_plugin(network);

	if (type)
		report(a, network, FINDING_FATAL, "add the annotation " NETWORK_RESOURCE " to the NetworkAttachmentDefinition",
			"gets no device, which its plugin %s needs: the NetworkAttachmentDefinition names no resource", type);
}

static void make_config(struct assigning *a, struct assigned *network)
{
	const json_t *definition =
		object_find(a->in->definitions, network->network->namespace, network->network->name);
	const char *config = text_at(json_object_get(definition, "spec"), "config");
	cleanup_buf struct buf text = BUF_INIT;
	struct err err;

	if (!definition)
		return;
	if (!*config) {
		report(a, network, FINDING_NOTE, NULL,
			"its configuration is in a file of the node, in /etc/cni/multus/net.d, and not shown here");
		return;
	}
	if (delegate_config(config, network->network->name, network->device ? network->device->id : NULL, &text, &err) < 0) {
		report(a, network, FINDING_FATAL, "correct spec.config of the NetworkAttachmentDefinition", "spec.config %s",
			err.message);
		return;
	}
	network->config = buf_take(&text);
	check_plugin(a, network);
	if (network->network->has_cni_args && !delegate_accepts_args(network->config))
		report(a, network, FINDING_FATAL, "correct spec.config of the NetworkAttachmentDefinition",
			"has cni-args in the annotation, but spec.config has a member args or args.cni that is not an object");
}

/* --- what follows ----------------------------------------------------------------------------- */

static size_t count_devices(const struct assigning *a, const char *resource)
{
	size_t n = 0;

	for (size_t i = 0; i < a->to->grants.n; i++)
		n += !a->to->grants.v[i].is_repeated && strcmp(a->to->grants.v[i].resource, resource) == 0;
	return n;
}

/* Also shows the devices that Multus does not see, since they are the likely reason. */
static void explain_missing(struct assigning *a, const struct assigned *network)
{
	cleanup_free char *type = lost_plugin(network);
	const enum finding_level level = type && !a->in->has_no_kubelet ? FINDING_FATAL : FINDING_PROBLEM;
	const char *need = type ? ", which its plugin needs" : ", and its plugin is called without one";
	const size_t n = count_devices(a, network->resource);

	if (n > 0)
		report(a, network, level, "ask for one device more in the pod, or for one network less",
			"gets no device%s: the pod has %zu of %s, and the networks before it take all", need, n,
			network->resource);
	else
		report(a, network, level, "ask for a device in resources.limits of a container, or with a ResourceClaim",
			"gets no device%s: the pod has none of %s", need, network->resource);
	LIST_FOR_EACH (struct finding, f, &a->skipped)
		if (f->text && (!f->resource || strcmp(f->resource, network->resource) == 0))
			findings_move(&a->to->findings, f);
}

static void check_device(struct assigning *a, const struct assigned *network)
{
	const char *asked = network->network->device_id;

	if (asked && network->device)
		report(a, network, FINDING_NOTE, NULL, "Multus ignores the deviceID %s of the annotation", asked);
	else if (asked)
		report(a, network, FINDING_NOTE, NULL,
			"the deviceID %s of the annotation reaches only a plugin that declares the capability deviceID", asked);
	if (network->resource && a->has_devices && !network->device)
		explain_missing(a, network);
}

/* More devices help only if the containers that keep running have too few: otherwise the init container is listed first. */
static const char *init_container_remedy(const struct assigning *a, const char *resource)
{
	size_t n = 0;

	for (size_t i = 0; i < a->to->grants.n; i++)
		n += str_equal(a->to->grants.v[i].resource, resource) && !is_of_init_container(a, &a->to->grants.v[i]);
	if (n < count_networks(a, resource))
		return "ask for one device more in a container that is not an init container, or for one network less";
	return "remove the resource from the init container, which has the pod's networks without it";
}

/* Appends to *ret why two grants have the same device, and returns the remedy. */
static const char *explain_repetition(const struct assigning *a, const struct grant *first, const struct grant *second,
	struct buf *ret)
{
	const bool is_one_claim = first->claim && str_equal(first->claim, second->claim);
	const bool in_two_containers = first->container && second->container && !str_equal(first->container, second->container);

	if (is_one_claim && a->in->release != MULTUS_NOW && in_two_containers) {
		buf_printf(ret, "containers %s and %s both use claim %s, and Multus counts its devices for each", first->container,
			second->container, first->claim);
		return "use the claim in one container only: all containers have the pod's networks";
	}
	/* The kubelet lists each device of a claim with its own CDI devices and those of all devices before it. */
	if (is_one_claim && a->in->release != MULTUS_NOW) {
		buf_printf(ret, "claim %s was prepared with a CDI device for each device, as older versions of draplugind do, and the kubelet lists those repeatedly",
			first->claim);
		return "delete the pod and create it again, so that the current draplugind prepares the claim; no other pod may use the claim meanwhile";
	}
	if (in_two_containers && (is_of_init_container(a, first) || is_of_init_container(a, second))) {
		const bool is_first = is_of_init_container(a, first);

		buf_printf(ret, "init container %s shares device %s with container %s, and Multus counts it twice",
			(is_first ? first : second)->container, first->id, (is_first ? second : first)->container);
		return init_container_remedy(a, second->resource);
	}
	if (first->claim || second->claim) {
		buf_printf(ret, "the pod has it twice, from %s%s and from %s%s", first->claim ? "claim " : "",
			first->claim ? first->claim : "a device plugin", second->claim ? "claim " : "",
			second->claim ? second->claim : "a device plugin");
		return "ask for devices that only one driver offers, and that it does not share between requests";
	}
	if (in_two_containers) {
		buf_printf(ret, "it is assigned to container %s and container %s", first->container, second->container);
		return "ask for the devices in one container only";
	}
	buf_puts(ret, "the kubelet lists a device once for each of its NUMA nodes");
	return "have the device plugin report one NUMA node for each device";
}

static void check_same_device(struct assigning *a, size_t at)
{
	const struct assigned *network = &a->to->v[at];

	for (size_t i = 0; i < at && network->device; i++) {
		const struct assigned *other = &a->to->v[i];
		cleanup_free char *name = full_name(other);
		cleanup_buf struct buf why = BUF_INIT;
		const char *remedy;

		if (!other->device || strcmp(other->device->id, network->device->id) != 0)
			continue;
		if (a->has_default && i == 0) {
			report(a, network, FINDING_PROBLEM, "give the default network a resource that no other network of the pod uses",
				"gets device %s, as the default network %s does: Multus counts the default network's devices apart",
				network->device->id, name);
			return;
		}
		remedy = explain_repetition(a, other->device, network->device, &why);
		report(a, network, FINDING_PROBLEM, remedy, "gets device %s, as %s does: %s", network->device->id, name, why.data);
		return;
	}
}

static bool is_same_network(const struct assigned *a, const struct assigned *b)
{
	return strcmp(a->network->name, b->network->name) == 0 && strcmp(a->network->namespace, b->network->namespace) == 0;
}

static void check_names(struct assigning *a, size_t at)
{
	const struct assigned *network = &a->to->v[at];
	size_t n_before = 0, n = 0;

	if (str_equal(network->interface, "lo") || (!a->has_default && str_equal(network->interface, "eth0")))
		report(a, network, FINDING_FATAL, "choose another name for the interface",
			"gets interface %s, which the pod has already", network->interface);
	for (size_t i = 0; i < a->to->n; i++) {
		const struct assigned *other = &a->to->v[i];

		n += is_same_network(other, network);
		if (i >= at)
			continue;
		n_before += is_same_network(other, network);
		if (strcmp(other->interface, network->interface) == 0)
			report(a, network, FINDING_FATAL, "give each network an interface of its own",
				"gets interface %s, as network %zu of the pod does", network->interface, i + 1);
	}
	if (n_before == 1)
		report(a, network, FINDING_NOTE, NULL, "is named %zu times: the pod gets %zu interfaces in it%s", n, n,
			network->resource ? ", and needs a device for each" : "");
}

static bool is_in_network(const struct assigning *a, const struct grant *g)
{
	for (size_t i = 0; i < a->to->n; i++)
		if (a->to->v[i].device == g)
			return true;
	return g->is_taken;
}

/* Whether a network of the resource got a repetition. Its finding explains why a device is left over. */
static bool is_repetition_taken(const struct assigning *a, const char *resource)
{
	for (size_t i = 0; i < a->to->n; i++)
		if (a->to->v[i].device && a->to->v[i].device->is_repeated && str_equal(a->to->v[i].resource, resource))
			return true;
	return false;
}

/* Whether one network more would get a device that no other network has. */
static bool is_next_device_free(const struct assigning *a, const char *resource)
{
	LIST_FOR_EACH (const struct grant, g, &a->to->grants)
		if (!g->is_taken && str_equal(g->resource, resource))
			return !g->is_repeated && !is_in_network(a, g);
	return false;
}

static void check_unused(struct assigning *a)
{
	LIST_FOR_EACH (const struct grant, g, &a->to->grants) {
		if (g->is_repeated || is_in_network(a, g) || count_networks(a, g->resource) == 0 ||
			is_repetition_taken(a, g->resource))
			continue;
		(void)findings_add(&a->to->findings, FINDING_NOTE, NULL,
			is_next_device_free(a, g->resource) ? "ask for one device less, or for one network more"
							    : "ask for one device less",
			"device %s of %s is in no network", g->id, g->resource);
	}
}

/* --- all of it -------------------------------------------------------------------------------- */

static char *interface_of(const struct assigning *a, size_t at)
{
	const char *asked = a->to->networks.v[at].interface;

	if (asked)
		return xstrdup(asked);
	return a->has_default && at == 0 ? xstrdup("eth0") : xasprintf("net%zu", at + !a->has_default);
}

void assign(const struct assign_input *in, struct assignment *ret)
{
	struct assigning a = {.in = in, .to = ret};

	*ret = (struct assignment){};
	select_networks(&a);
	ret->n = ret->networks.n;
	ret->v = xcalloc(ret->n + 1, sizeof(*ret->v));
	for (size_t i = 0; i < ret->n; i++) {
		ret->v[i].network = &ret->networks.v[i];
		ret->v[i].interface = interface_of(&a, i);
		read_definition(&a, &ret->v[i]);
	}
	collect_devices(&a);
	for (size_t i = 0; i < ret->n; i++) {
		if (ret->v[i].resource)
			take_device(&a, &ret->v[i]);
		make_config(&a, &ret->v[i]);
		check_device(&a, &ret->v[i]);
		check_same_device(&a, i);
		check_names(&a, i);
	}
	check_unused(&a);
	findings_fini(&a.skipped);
}

void assignment_fini(struct assignment *a)
{
	for (size_t i = 0; i < a->n; i++) {
		free(a->v[i].interface);
		free(a->v[i].resource);
		free(a->v[i].config);
	}
	free(a->v);
	selections_fini(&a->networks);
	grants_fini(&a->grants);
	findings_fini(&a->findings);
	*a = (struct assignment){};
}
