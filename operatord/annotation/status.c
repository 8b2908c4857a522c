/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/annotation/status.h"

#include "common/base/hash.h"
#include "common/base/ip.h"
#include "common/kube/objects/multus_selection.h"
#include "common/kube/objects/node_config.h"
#include "common/record/json_member.h"

#define EXTENDED_CLAIM "resource.kubernetes.io/extended-resource-claim"

/* Any user writes a pod's annotations, so what is kept of them is bounded. */
#define MAX_NETWORKS        32 /* the devices of one claim */
#define MAX_NAMESPACE_BYTES 63
#define MAX_NAME_BYTES      253
#define MAX_PLUGINS_BYTES   1024
#define MAX_ADDRESSES       16 /* as networkData.ips */

/* Multus has the name of the CNI configuration here, which the API server does not know. Readers take a
 * name without a slash for a definition in the pod's namespace, and no definition can have this one. */
#define DEFAULT_NETWORK     "pod_network"
#define DEVICE_INFO_VERSION "1.1.0"

/* Adds the address without its length, if text is one. */
static void add_address(struct strlist *to, const char *text)
{
	struct ip_prefix ip;

	if (to->n < MAX_ADDRESSES && ip_prefix_parse(text, &ip))
		strlist_add_once(to, ip_address_text(&ip).s);
}

/* --- pods --------------------------------------------------------------------------------- */

JSON_MASK(pod_annotations_mask, {MULTUS_NETWORKS, NULL}, {MULTUS_TAKEN, NULL},
	{NETWORK_STATUS, NULL}, {REQUIRED_PLUGINS, NULL});
JSON_MASK(pod_metadata_mask, {"namespace", NULL}, {"name", NULL}, {"uid", NULL},
	{"resourceVersion", NULL}, {"annotations", &pod_annotations_mask});
JSON_MASK(resources_mask, {"limits", NULL});
JSON_MASK(container_mask, {"resources", &resources_mask});
JSON_MASK(pod_spec_mask, {"containers", &container_mask}, {"hostNetwork", NULL});
JSON_MASK(claim_name_mask, {"resourceClaimName", NULL});
JSON_MASK(pod_status_mask, {"podIPs", NULL}, {"extendedResourceClaimStatus", &claim_name_mask});
static const struct json_mask_member pod_members[] = {{"metadata", &pod_metadata_mask},
	{"spec", &pod_spec_mask}, {"status", &pod_status_mask}};
const struct json_mask status_pod_mask = {
	.members = pod_members, .n_members = ARRAY_SIZE(pod_members), .allows_nul = true};

static bool selections_fit(const struct selections *selections)
{
	LIST_FOR_EACH (const struct selection, s, selections)
		if (strlen(s->namespace) > MAX_NAMESPACE_BYTES ||
			strlen(s->name) > MAX_NAME_BYTES)
			return false;
	return selections->n <= MAX_NETWORKS;
}

/* Adds none if the annotation is invalid: the node refuses such a pod, and reports why. */
static void read_networks(struct status_pod *pod, const json_t *metadata)
{
	const json_t *annotations = json_object_get(metadata, "annotations");
	const char *key =
		json_object_get(annotations, MULTUS_TAKEN) ? MULTUS_TAKEN : MULTUS_NETWORKS;
	struct selections selections = {};
	struct err err = ERR_INIT;

	if (selections_parse(text_at(annotations, key), text_at(metadata, "namespace"),
		    &selections, &err) == 0 &&
		selections_fit(&selections))
		for (size_t i = 0; i < selections.n; i++) {
			const struct selection *s = &selections.v[i];
			struct status_network network = {
				.name = xasprintf("%s/%s", s->namespace, s->name),
				.interface = selection_if_name(&selections, i)};

			for (size_t k = 0; k < s->gateways.n; k++)
				add_address(&network.gateways, s->gateways.v[k]);
			LIST_ADD(&pod->networks, network);
		}
	selections_fini(&selections);
}

static void read_identity(struct status_pod *pod, const json_t *metadata)
{
	pod->namespace = xstrdup(text_at(metadata, "namespace"));
	pod->name = xstrdup(text_at(metadata, "name"));
	pod->version = xstrdup(text_at(metadata, "resourceVersion"));
}

bool status_pod_init_left(struct status_pod *ret, const json_t *object, const char *driver)
{
	const json_t *metadata = json_object_get(object, "metadata"),
		     *annotations = json_object_get(metadata, "annotations");
	const char *plugins = text_at(annotations, REQUIRED_PLUGINS);
	const bool has_list = json_object_get(annotations, REQUIRED_PLUGINS) != NULL;

	if (!*text_at(annotations, MULTUS_NETWORKS) || pod_has_multus_limit(object, driver) ||
		json_is_true(json_at(object, "spec", "hostNetwork")) ||
		(has_list && (*plugins != '[' || strlen(plugins) > MAX_PLUGINS_BYTES ||
				     strstr(plugins, driver))))
		return false;
	*ret = (struct status_pod){
		.plugins = has_list ? xasprintf("[\"%s\", %s", driver, plugins + 1)
				    : xasprintf("[\"%s\"]", driver)};
	read_identity(ret, metadata);
	return true;
}

bool status_pod_init(struct status_pod *ret, const json_t *object, const char *driver)
{
	const json_t *metadata = json_object_get(object, "metadata");
	const json_t *status = json_at(metadata, "annotations", NETWORK_STATUS);
	const char *claim = text_at(
		json_at(object, "status", "extendedResourceClaimStatus"), "resourceClaimName");
	struct status_pod pod = {};

	if (!*claim || !pod_has_multus_limit(object, driver))
		return false;
	read_networks(&pod, metadata);
	if (pod.networks.n == 0)
		return false;
	read_identity(&pod, metadata);
	pod.claim_key = xasprintf("%s/%s", pod.namespace, claim);
	JSON_FOR_EACH (entry, json_at(object, "status", "podIPs"))
		add_address(&pod.ips, text_at(entry, "ip"));
	if (json_is_string(status))
		pod.status_hash =
			hash_bytes_64(json_string_value(status), json_string_length(status));
	*ret = pod;
	return true;
}

void status_pod_fini(struct status_pod *pod)
{
	LIST_FOR_EACH (struct status_network, network, &pod->networks) {
		free(network->name);
		free(network->interface);
		strlist_fini(&network->gateways);
	}
	free(pod->networks.v);
	strlist_fini(&pod->ips);
	free(pod->namespace);
	free(pod->name);
	free(pod->version);
	free(pod->claim_key);
	free(pod->plugins);
}

/* --- claims ------------------------------------------------------------------------------- */

JSON_MASK(claim_annotations_mask, {EXTENDED_CLAIM, NULL});
JSON_MASK(claim_metadata_mask, {"namespace", NULL}, {"name", NULL}, {"resourceVersion", NULL},
	{"annotations", &claim_annotations_mask});
JSON_MASK(condition_mask, {"type", NULL}, {"status", NULL}, {"reason", NULL});
JSON_MASK(function_mask, {"Addr", NULL}, {"PFAddr", NULL});
JSON_MASK(mac_mask, {"mac", NULL}, {"hardwareAddr", NULL});
JSON_MASK(learnt_mask, {"entryInterface", NULL});
JSON_MASK(config_mask, {"driver", NULL}, {"vf", &mac_mask}, {"interface", &mac_mask},
	{"learnt", &learnt_mask});
JSON_MASK(data_mask, {"Manager", NULL}, {"Dev", &function_mask}, {"Config", &config_mask});
JSON_MASK(device_mask, {"driver", NULL}, {"conditions", &condition_mask}, {"data", &data_mask},
	{"networkData", NULL});
JSON_MASK(user_mask, {"uid", NULL});
JSON_MASK(claim_status_mask, {"devices", &device_mask}, {"reservedFor", &user_mask});
static const struct json_mask_member claim_members[] = {
	{"metadata", &claim_metadata_mask}, {"status", &claim_status_mask}};
const struct json_mask status_claim_mask = {
	.members = claim_members, .n_members = ARRAY_SIZE(claim_members), .allows_nul = true};

/* A function on vfio-pci has no interface, and needs no attach. */
static bool has_no_link(const json_t *device)
{
	return !json_object_get(device, "networkData") ||
	       *text_at(json_at(device, "data", "Config"), "driver");
}

/* An interface without a carrier, a lease or a router is in the pod all the same. */
static bool is_in_pod(const json_t *device)
{
	const char *reason = text_at(find_condition(device, "NetworkReady"), "reason");

	if (has_no_link(device))
		return str_equal(text_at(find_condition(device, "Ready"), "status"), "True");
	return *reason && !str_equal(reason, "NotAttached") && !str_equal(reason, "DeviceLost");
}

static void add_status_device(struct status_claim *claim, const json_t *entry)
{
	const json_t *data = json_object_get(entry, "data");
	const json_t *network = json_object_get(entry, "networkData");
	struct status_device device = {.interface = xstrdup(text_at(network, "interfaceName")),
		.mac = copy_of_text_at(network, "hardwareAddress"),
		.has_no_link = has_no_link(entry)};

	if (!*device.interface)
		str_replace(&device.interface,
			text_at(json_at(data, "Config", "learnt"), "entryInterface"));
	if (!device.mac)
		device.mac = copy_of_text_at(json_at(data, "Config", "vf"), "mac");
	if (!device.mac)
		device.mac =
			copy_of_text_at(json_at(data, "Config", "interface"), "hardwareAddr");
	JSON_FOR_EACH (ip, json_object_get(network, "ips"))
		add_address(&device.ips, json_string_value(ip));
	if (str_equal(text_at(data, "Manager"), "sr-iov")) {
		device.pci_address = copy_of_text_at(json_object_get(data, "Dev"), "Addr");
		device.pf_pci_address = copy_of_text_at(json_object_get(data, "Dev"), "PFAddr");
	}
	LIST_ADD(&claim->devices, device);
}

bool status_claim_init(struct status_claim *ret, const json_t *object, const char *driver)
{
	const json_t *users = json_at(object, "status", "reservedFor");
	struct status_claim claim = {};

	if (!json_object_get(json_at(object, "metadata", "annotations"), EXTENDED_CLAIM) ||
		json_array_size(users) != 1)
		return false;
	JSON_FOR_EACH (device, json_at(object, "status", "devices"))
		if (str_equal(text_at(device, "driver"), driver) && !is_in_pod(device))
			return false;
	JSON_FOR_EACH (device, json_at(object, "status", "devices"))
		if (str_equal(text_at(device, "driver"), driver))
			add_status_device(&claim, device);
	if (claim.devices.n == 0)
		return false;
	claim.pod_uid = xstrdup(text_at(json_array_get(users, 0), "uid"));
	*ret = claim;
	return true;
}

void status_claim_fini(struct status_claim *claim)
{
	LIST_FOR_EACH (struct status_device, device, &claim->devices) {
		free(device->interface);
		free(device->mac);
		free(device->pci_address);
		free(device->pf_pci_address);
		strlist_fini(&device->ips);
	}
	free(claim->devices.v);
	free(claim->pod_uid);
}

/* --- the text ----------------------------------------------------------------------------- */

/* NULL for an empty list, which Multus leaves out. */
static json_t *encode_addresses(const struct strlist *addresses)
{
	return addresses->n > 0 ? json_of_strings(addresses) : NULL;
}

static json_t *encode_device_info(const struct status_device *device)
{
	if (!device->pci_address)
		return NULL;
	return json_pack("{ss ss s{ss ss*}}", "type", "pci", "version", DEVICE_INFO_VERSION,
		"pci", "pci-address", device->pci_address, "pf-pci-address",
		device->pf_pci_address);
}

/* Takes entry. Indents as Multus does, for scripts that read lines. Returns false for NULL, which
 * json_pack() returns for a name that is not UTF-8. */
static bool put_entry(struct buf *out, json_t *entry)
{
	cleanup_free char *text = json_dumps(entry, JSON_INDENT(4));

	json_decref(entry);
	if (text)
		buf_printf(out, "%c%s", out->len == 0 ? '[' : ',', text);
	return text != NULL;
}

static bool put_network(struct buf *out, const struct status_network *network,
	const struct status_device *device)
{
	return put_entry(out,
		json_pack("{ss ss so* ss* s{} so* so*}", "name", network->name, "interface",
			network->interface, "ips", encode_addresses(&device->ips), "mac",
			device->mac, "dns", "device-info", encode_device_info(device),
			"gateway", encode_addresses(&network->gateways)));
}

/* A function on vfio-pci that 0.6.0 or an earlier release has prepared does not name its entry. Returns the one such
 * function. With several the match is unknown, so the result is a device without data. NULL if there are too few. */
static const struct status_device *find_unnamed_device(
	const struct status_pod *pod, const struct status_claim *claim)
{
	static const struct status_device unknown;
	const struct status_device *found = NULL;
	size_t n_networks = 0, n_devices = 0;

	LIST_FOR_EACH (const struct status_network, network, &pod->networks)
		n_networks += !LIST_FIND(&claim->devices, interface, network->interface);
	LIST_FOR_EACH (const struct status_device, device, &claim->devices)
		if (device->has_no_link &&
			!LIST_FIND(&pod->networks, interface, device->interface)) {
			found = device;
			n_devices++;
		}
	if (n_devices < n_networks)
		return NULL;
	return n_devices == 1 ? found : &unknown;
}

char *status_format(const struct status_pod *pod, const struct status_claim *claim)
{
	const struct status_device *unnamed = find_unnamed_device(pod, claim);
	cleanup_buf struct buf out = BUF_INIT;

	(void)put_entry(&out,
		json_pack("{ss ss so* sb s{}}", "name", DEFAULT_NETWORK, "interface", "eth0",
			"ips", encode_addresses(&pod->ips), "default", true, "dns"));
	LIST_FOR_EACH (const struct status_network, network, &pod->networks) {
		const struct status_device *named =
			LIST_FIND(&claim->devices, interface, network->interface);

		if ((!named && !unnamed) ||
			!put_network(&out, network, named ? named : unnamed))
			return NULL;
	}
	buf_puts(&out, "]");
	return buf_take(&out);
}
