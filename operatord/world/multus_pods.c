/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/world/multus_pods.h"

#include "common/kube/objects/multus_selection.h"
#include "common/record/json_member.h"

/* A tenant can write any addresses into the annotation of its pods, so these limit what one pod can block. */
#define MAX_ADDRESSES    32
#define MAX_STATUS_BYTES 65536

JSON_MASK(status_annotation_mask, {NETWORK_STATUS, NULL});
JSON_MASK(owner_mask, {"uid", NULL}, {"resourceVersion", NULL},
	{"annotations", &status_annotation_mask});
JSON_MASK(limits_mask, {"limits", NULL});
JSON_MASK(resources_of_container_mask, {"resources", &limits_mask});
JSON_MASK(containers_mask, {"containers", &resources_of_container_mask});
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

void multus_pods_begin(struct multus_pods *p)
{
	if (!p->by_uid)
		p->by_uid = json_object();
	json_decref(p->unlisted);
	p->unlisted = json_copy(p->by_uid);
}

void multus_pods_event(struct multus_pods *p, const json_t *pod, bool is_deleted)
{
	const char *uid = text_at(json_object_get(pod, "metadata"), "uid");
	json_auto_t *addresses = list_addresses(is_deleted ? NULL : pod);

	(void)json_object_del(p->unlisted, uid);
	if (json_array_size(addresses) == 0)
		p->has_changed |= json_object_del(p->by_uid, uid) == 0;
	else if (!json_equal(addresses, json_object_get(p->by_uid, uid)))
		p->has_changed |= json_object_set(p->by_uid, uid, addresses) == 0;
}

void multus_pods_synced(struct multus_pods *p)
{
	JSON_FOR_EACH_MEMBER (uid, addresses, p->unlisted)
		p->has_changed |= json_object_del(p->by_uid, uid) == 0;
	json_decref(take_ptr(p->unlisted));
}

void multus_pods_fini(struct multus_pods *p)
{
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
