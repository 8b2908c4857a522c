/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/world/multus_pods.h"

#include <stdlib.h>

#include "common/kube/objects/multus_selection.h"
#include "common/record/json_member.h"
#include "common/record/multus_keys.h"

/* A tenant can write any addresses into the annotation of its pods, so these limit what one pod can block. */
#define MAX_ADDRESSES    32
#define MAX_STATUS_BYTES 65536
#define MAX_LEFT_NAMES   100 /* in the status */

JSON_MASK(status_annotation_mask, {NETWORK_STATUS, NULL}, {MULTUS_NETWORKS, NULL},
	{MULTUS_TAKEN, NULL});
JSON_MASK(owner_mask, {"uid", NULL}, {"namespace", NULL}, {"name", NULL},
	{"resourceVersion", NULL}, {"annotations", &status_annotation_mask});
JSON_MASK(limits_mask, {"limits", NULL});
JSON_MASK(resources_of_container_mask, {"resources", &limits_mask});
JSON_MASK(containers_mask, {"containers", &resources_of_container_mask}, {"hostNetwork", NULL});
static const struct json_mask_member members_of_pod[] = {
	{"metadata", &owner_mask}, {"spec", &containers_mask}};
const struct json_mask multus_pods_mask = {
	.members = members_of_pod, .n_members = ARRAY_SIZE(members_of_pod), .allows_nul = true};

/* netclaim's own pods have the annotation too, but their addresses must stay in their nodes' parts. */
static json_t *list_addresses(const json_t *pod)
{
	const char *text = text_at(json_at(pod, "metadata", "annotations"), NETWORK_STATUS);
	json_auto_t *status =
		strlen(text) <= MAX_STATUS_BYTES && !pod_has_multus_limit(pod, NULL)
			? json_loads(text, 0, NULL)
			: NULL;
	json_t *addresses = json_array();
	struct ip ip;

	JSON_FOR_EACH (network, status)
		JSON_FOR_EACH (address, json_object_get(network, "ips"))
			if (!json_is_true(json_object_get(network, "default")) &&
				json_array_size(addresses) < MAX_ADDRESSES &&
				ip_parse(json_string_value(address), &ip))
				(void)json_array_append_new(addresses, json_shared(address));
	return addresses;
}

/* The pod's annotation names a network, but the pod has no claim for it. */
static bool is_left(const json_t *pod)
{
	const json_t *metadata = json_object_get(pod, "metadata"),
		     *annotations = json_object_get(metadata, "annotations");
	const char *key =
		json_object_get(annotations, MULTUS_TAKEN) ? MULTUS_TAKEN : MULTUS_NETWORKS;
	struct selections entries = {};
	struct err invalid;
	bool names_network;

	if (pod_has_multus_limit(pod, NULL) ||
		json_is_true(json_at(pod, "spec", "hostNetwork")))
		return false;
	names_network = selections_parse(text_at(annotations, key),
				text_at(metadata, "namespace"), &entries, &invalid) == 0 &&
			entries.n > 0;
	selections_fini(&entries);
	return names_network;
}

void multus_pods_begin(struct multus_pods *p)
{
	if (!p->by_uid) {
		p->by_uid = json_object();
		p->left = json_object();
	}
	json_decref(p->unlisted);
	p->unlisted = json_copy(p->by_uid);
	(void)json_object_update(p->unlisted, p->left);
}

bool multus_pods_event(struct multus_pods *p, const json_t *pod, bool is_deleted)
{
	const json_t *metadata = json_object_get(pod, "metadata");
	const char *uid = text_at(metadata, "uid");
	json_auto_t *addresses = list_addresses(is_deleted ? NULL : pod);
	const uint64_t n_left_changes = p->n_left_changes;

	(void)json_object_del(p->unlisted, uid);
	if (json_array_size(addresses) == 0)
		p->has_changed |= json_object_del(p->by_uid, uid) == 0;
	else if (!json_equal(addresses, json_object_get(p->by_uid, uid)))
		p->has_changed |= json_object_set(p->by_uid, uid, addresses) == 0;
	if (is_deleted || !p->is_without_multus || !is_left(pod))
		p->n_left_changes += json_object_del(p->left, uid) == 0;
	else if (!json_object_get(p->left, uid))
		p->n_left_changes +=
			json_object_set_new(p->left, uid,
				json_sprintf("%s/%s", text_at(metadata, "namespace"),
					text_at(metadata, "name"))) == 0;
	return p->has_changed || p->n_left_changes != n_left_changes;
}

void multus_pods_synced(struct multus_pods *p)
{
	JSON_FOR_EACH_MEMBER (uid, value, p->unlisted) {
		p->has_changed |= json_object_del(p->by_uid, uid) == 0;
		p->n_left_changes += json_object_del(p->left, uid) == 0;
	}
	json_decref(take_ptr(p->unlisted));
}

void multus_pods_fini(struct multus_pods *p)
{
	json_decref(p->left);
	json_decref(p->by_uid);
	json_decref(p->unlisted);
}

void multus_pods_add_addresses(struct multus_pods *p, struct ip_set *to)
{
	struct ip ip;

	JSON_FOR_EACH_MEMBER (uid, addresses, p->by_uid)
		JSON_FOR_EACH (address, addresses)
			if (ip_parse(json_string_value(address), &ip))
				ip_set_append(to, (struct ip_span){ip, ip});
	p->has_changed = false;
}

json_t *multus_pods_report_left(const struct multus_pods *p)
{
	cleanup_strlist struct strlist all = {};

	JSON_FOR_EACH_MEMBER (uid, name, p->left)
		strlist_add(&all, json_string_value(name));
	if (all.n == 0)
		return NULL;
	qsort(all.v, all.n, sizeof(*all.v), str_compare_p);
	return json_pack("{sI so}", "count", (json_int_t)all.n, "names",
		json_of_strings(&(struct strlist){all.v, MIN(all.n, (size_t)MAX_LEFT_NAMES)}));
}
