/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/names/pod.h"

#include "common/kube/documents/json_hash.h"
#include "common/kube/objects/node_config.h"
#include "common/record/json_member.h"

JSON_MASK(condition_mask, {"type", NULL}, {"status", NULL});

static uint64_t hash_of_text(const char *text)
{
	return hash_bytes_64(text, strlen(text));
}

static bool has_condition(const json_t *status, const char *type)
{
	return str_equal(text_at(find_condition(status, type), "status"), "True");
}

/* --- pods --------------------------------------------------------------------------------- */

JSON_MASK(pod_metadata_mask, {"namespace", NULL}, {"name", NULL}, {"uid", NULL},
	{"resourceVersion", NULL}, {"deletionTimestamp", NULL}, {"labels", NULL});
JSON_MASK(port_mask, {"name", NULL}, {"protocol", NULL}, {"containerPort", NULL});
JSON_MASK(container_mask, {"ports", &port_mask}, {"restartPolicy", NULL});
JSON_MASK(pod_claim_mask, {"name", NULL}, {"resourceClaimName", NULL});
JSON_MASK(pod_spec_mask, {"nodeName", NULL}, {"hostname", NULL}, {"subdomain", NULL},
	{"resourceClaims", &pod_claim_mask}, {"containers", &container_mask},
	{"initContainers", &container_mask});
JSON_MASK(pod_status_mask, {"phase", NULL}, {"podIP", NULL}, {"conditions", &condition_mask},
	{"resourceClaimStatuses", &pod_claim_mask},
	{"extendedResourceClaimStatus", &pod_claim_mask});
static const struct json_mask_member pod_members[] = {{"metadata", &pod_metadata_mask},
	{"spec", &pod_spec_mask}, {"status", &pod_status_mask}};
const struct json_mask names_pod_mask = {
	.members = pod_members, .n_members = ARRAY_SIZE(pod_members), .allows_nul = true};

static uint64_t port_key(const char *name, const char *protocol)
{
	cleanup_free char *both = xasprintf("%s/%s", name, protocol);

	return hash_of_text(both);
}

static void add_ports(struct names_pod *pod, const json_t *container)
{
	JSON_FOR_EACH (port, json_object_get(container, "ports"))
		if (*text_at(port, "name"))
			LIST_ADD(&pod->ports,
				(struct pod_port){port_key(text_at(port, "name"),
							  text_at(port, "protocol")),
					json_integer_value(
						json_object_get(port, "containerPort"))});
}

/* An entry of the spec that names a template has its claim in the status. */
static void add_claim(struct names_pod *pod, const json_t *entry)
{
	char *name = copy_of_text_at(entry, "resourceClaimName");

	if (name)
		LIST_ADD(
			&pod->claims, (struct pod_claim){name, copy_of_text_at(entry, "name")});
}

static void read_endpoint_fields(
	struct names_pod *pod, const json_t *metadata, const json_t *spec)
{
	pod->uid = xstrdup(text_at(metadata, "uid"));
	pod->node = copy_of_text_at(spec, "nodeName");
	pod->hostname = copy_of_text_at(spec, "hostname");
	pod->subdomain = copy_of_text_at(spec, "subdomain");
	JSON_FOR_EACH (container, json_object_get(spec, "containers"))
		add_ports(pod, container);
	JSON_FOR_EACH (container, json_object_get(spec, "initContainers"))
		if (strcmp(text_at(container, "restartPolicy"), "Always") == 0) /* a sidecar */
			add_ports(pod, container);
}

static uint64_t hash_of_pod(const struct names_pod *pod, const json_t *spec)
{
	cleanup_buf struct buf facts = BUF_INIT;
	const uint64_t numbers[] = {pod->is_running, pod->is_ready, pod->is_terminating,
		pod->uid ? hash_of_text(pod->uid) : 0, pod->uid ? json_hash(spec) : 0};

	buf_put(&facts, numbers, sizeof(numbers));
	LIST_FOR_EACH (const struct label, label, &pod->labels)
		buf_put(&facts, label, sizeof(*label));
	LIST_FOR_EACH (const struct pod_claim, claim, &pod->claims)
		buf_printf(&facts, "%s/%s/", claim->name, claim->alias ? claim->alias : "");
	return hash_bytes_64(facts.data, facts.len);
}

struct names_pod *names_pod_new(const json_t *object)
{
	const json_t *metadata = json_object_get(object, "metadata");
	const json_t *spec = json_object_get(object, "spec");
	const json_t *status = json_object_get(object, "status");
	const char *phase = text_at(status, "phase");
	struct names_pod *pod = NEW(struct names_pod,
		.name = xstrdup(text_at(metadata, "name")),
		.is_running = *text_at(status, "podIP") && strcmp(phase, "Succeeded") != 0 &&
			      strcmp(phase, "Failed") != 0,
		.is_ready = has_condition(status, "Ready"),
		.is_terminating = *text_at(metadata, "deletionTimestamp") != '\0');

	labels_init(&pod->labels, json_object_get(metadata, "labels"));
	JSON_FOR_EACH (entry, json_object_get(spec, "resourceClaims"))
		add_claim(pod, entry);
	JSON_FOR_EACH (entry, json_object_get(status, "resourceClaimStatuses"))
		add_claim(pod, entry);
	add_claim(pod, json_object_get(status, "extendedResourceClaimStatus"));
	if (pod->claims.n > 0)
		read_endpoint_fields(pod, metadata, spec);
	pod->hash = hash_of_pod(pod, spec);
	return pod;
}

void names_pod_free(struct names_pod *pod)
{
	LIST_FOR_EACH (struct pod_claim, claim, &pod->claims) {
		free(claim->name);
		free(claim->alias);
	}
	free(pod->claims.v);
	free(pod->ports.v);
	labels_fini(&pod->labels);
	free(pod->name);
	free(pod->uid);
	free(pod->node);
	free(pod->hostname);
	free(pod->subdomain);
	free(pod);
}

json_int_t names_pod_port(const struct names_pod *pod, const char *name, const char *protocol)
{
	const uint64_t key = port_key(name, protocol);

	LIST_FOR_EACH (const struct pod_port, port, &pod->ports)
		if (port->key == key)
			return port->number;
	return 0;
}

/* --- claims ------------------------------------------------------------------------------- */

JSON_MASK(claim_metadata_mask, {"namespace", NULL}, {"name", NULL}, {"resourceVersion", NULL});
JSON_MASK(result_mask, {"driver", NULL});
JSON_MASK(results_mask, {"results", &result_mask});
JSON_MASK(allocation_mask, {"devices", &results_mask});
JSON_MASK(data_mask, {"LogicalPool", NULL});
JSON_MASK(network_data_mask, {"ips", NULL});
JSON_MASK(device_mask, {"driver", NULL}, {"conditions", &condition_mask}, {"data", &data_mask},
	{"networkData", &network_data_mask});
JSON_MASK(user_mask, {"name", NULL}, {"uid", NULL});
JSON_MASK(claim_status_mask, {"allocation", &allocation_mask}, {"devices", &device_mask},
	{"reservedFor", &user_mask});
static const struct json_mask_member claim_members[] = {
	{"metadata", &claim_metadata_mask}, {"status", &claim_status_mask}};
const struct json_mask names_claim_mask = {
	.members = claim_members, .n_members = ARRAY_SIZE(claim_members), .allows_nul = true};

/* The API server refuses a whole slice for one address that is unspecified, loopback, link-local or
 * an IPv4 address in IPv6 form. Multicast addresses are no pod's own either. */
static bool is_endpoint_address(const struct ip_prefix *ip)
{
	static const char *const refused[] = {"0.0.0.0/32", "127.0.0.0/8", "169.254.0.0/16",
		"224.0.0.0/4", "::/96", "::ffff:0:0/96", "fe80::/10", "ff00::/8"};
	struct ip_prefix subnet;

	for (size_t i = 0; i < ARRAY_SIZE(refused); i++)
		if (ip_prefix_parse(refused[i], &subnet) && ip_prefix_has(&subnet, ip))
			return false;
	return true;
}

static void add_device(struct names_claim *claim, const json_t *device)
{
	const char *pool = text_at(json_object_get(device, "data"), "LogicalPool");
	/* a device on vfio-pci has no interface, and so no condition NetworkReady */
	const bool is_ready = has_condition(
		device, find_condition(device, "NetworkReady") ? "NetworkReady" : "Ready");
	const size_t n_before = claim->addresses.n;

	JSON_FOR_EACH (text, json_at(device, "networkData", "ips")) {
		struct ip_prefix ip = {};

		if (ip_prefix_parse(json_string_value(text), &ip) && is_endpoint_address(&ip))
			LIST_ADD(&claim->addresses,
				(struct claim_address){xstrdup(pool), ip, is_ready});
	}
	if (claim->addresses.n == n_before)
		LIST_ADD(&claim->addresses,
			(struct claim_address){.pool = xstrdup(pool), .is_ready = is_ready});
}

/* A node reports a device a second after it has prepared it, if the sandbox takes longer. */
static bool awaits_sandbox(const json_t *device)
{
	return find_condition(device, "NetworkReady") && !has_condition(device, "NetworkReady");
}

struct names_claim *names_claim_new(const json_t *object, const char *driver)
{
	const json_t *status = json_object_get(object, "status");
	const json_t *allocated = json_at(status, "allocation", "devices");
	struct names_claim *claim = NEW(struct names_claim,
		.name = xstrdup(text_at(json_object_get(object, "metadata"), "name")));
	size_t n_allocated = 0, n_reported = 0;

	JSON_FOR_EACH (user, json_object_get(status, "reservedFor"))
		LIST_ADD(&claim->users, (struct claim_user){xstrdup(text_at(user, "name")),
						hash_of_text(text_at(user, "uid"))});
	JSON_FOR_EACH (result, json_object_get(allocated, "results"))
		n_allocated += strcmp(text_at(result, "driver"), driver) == 0;
	JSON_FOR_EACH (device, json_object_get(status, "devices"))
		if (strcmp(text_at(device, "driver"), driver) == 0) {
			add_device(claim, device);
			n_reported += !awaits_sandbox(device);
		}
	claim->is_pending = n_reported < n_allocated;
	return claim;
}

void names_claim_free(struct names_claim *claim)
{
	LIST_FOR_EACH (struct claim_user, user, &claim->users)
		free(user->name);
	LIST_FOR_EACH (struct claim_address, address, &claim->addresses)
		free(address->pool);
	free(claim->users.v);
	free(claim->addresses.v);
	free(claim->name);
	free(claim);
}

bool names_claim_is_for(const struct names_claim *claim, const struct names_pod *pod)
{
	const uint64_t uid = hash_of_text(pod->uid);

	LIST_FOR_EACH (const struct claim_user, user, &claim->users)
		if (user->uid == uid)
			return true;
	return false;
}
