/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An ipvlan interface cannot have a MAC address of its own. It has the derived one only in its DHCP
 * messages, as learnt.clientMAC.
 */
#include "statd/plan/claim_identity.h"

#include <string.h>
#include <strings.h>

#include "common/base/siphash.h"
#include "statd/claims/claim_bond.h"
#include "statd/claims/claim_internal.h"

#define MAC_MULTICAST  0x01u
#define MAC_LOCAL      0x02u
#define MAX_SIBLINGS   1024                     /* ordinals that are tried */
#define OWN_STABLE_MAC "interface.hardwareAddr" /* the name of stableMAC in own_parameters */

/* The first six bytes of SipHash-2-4, with a key of zeros, of the parts and a NUL after each. */
char *device_identity_mac(const struct device_identity *identity)
{
	cleanup_free char *position = xasprintf("%zu", identity->position);
	const char *const parts[] = {identity->cluster_id, identity->namespace,
		identity->pod_name, identity->pod_claim_name, identity->claim_name,
		identity->pool, position};
	cleanup_buf struct buf text = BUF_INIT;
	uint64_t hash;

	for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
		buf_put(&text, parts[i], strlen(parts[i]) + 1);
	hash = siphash_stable(text.data, text.len);
	return xasprintf("%02x:%02x:%02x:%02x:%02x:%02x",
		((uint8_t)hash & ~MAC_MULTICAST) | MAC_LOCAL, (uint8_t)(hash >> 8),
		(uint8_t)(hash >> 16), (uint8_t)(hash >> 24), (uint8_t)(hash >> 32),
		(uint8_t)(hash >> 40));
}

static const struct plan_item *first_member(
	const struct plan *plan, const struct plan_item *item)
{
	for (const struct plan_item *other = plan->items; other < item; other++)
		if (bond_is_same(&other->config, &item->config))
			return other;
	return item;
}

/* The claims of a command may have one name. They are prepared in order, and count as one claim. */
static size_t position_of(
	const struct plan *plan, const struct tables *tables, const struct plan_item *item)
{
	const char *name = claim_pod_claim_name(plan->claim);
	size_t n = 0;

	for (const struct plan_item *other = plan->items; other < item; other++)
		n += str_equal(other->reuse ? other->reuse->logical_pool : other->logical_pool,
			item->logical_pool);
	FOR_EACH_ALLOC_ROW_WITH (row, tables, ALLOC_BY_POD, plan->pod_uid)
		n += name && strcmp(row->claim_uid, plan->claim->metadata->uid) != 0 &&
		     str_equal(row->pod_claim_name, name) &&
		     str_equal(row->logical_pool, item->logical_pool);
	return n;
}

static char *derive_mac(const struct plan *plan, const struct plan_rules *rules,
	const struct tables *tables, const struct plan_item *item)
{
	const struct claim_metadata *meta = plan->claim->metadata;
	const char *pod_claim_name = text_at(meta->annotations, CLAIM_POD_CLAIM_NAME);
	const bool is_generated =
		*pod_claim_name || *text_at(meta->annotations, CLAIM_EXTENDED);

	return device_identity_mac(&(const struct device_identity){
		.cluster_id = rules->cluster_id,
		.namespace = meta->namespace,
		.pod_name = is_generated && !rules->is_command ? plan->pod_name : "",
		.pod_claim_name = pod_claim_name,
		.claim_name = is_generated ? "" : meta->name,
		.pool = item->logical_pool,
		.position = position_of(plan, tables, item),
	});
}

char *row_sibling_with_mac(const struct alloc_row *row, const char *cluster_id, const char *mac)
{
	const int stem = (int)(strrchr(row->pod_name, '-') - row->pod_name);

	for (unsigned ordinal = 0; cluster_id && row->logical_pool && ordinal < MAX_SIBLINGS;
		ordinal++) {
		cleanup_free char *name = xasprintf("%.*s-%u", stem, row->pod_name, ordinal);
		cleanup_free char *derived = device_identity_mac(&(
			const struct device_identity){
			.cluster_id = cluster_id,
			.namespace = row->claim_namespace,
			.pod_name = name,
			.pod_claim_name = row->pod_claim_name ? row->pod_claim_name : "",
			.claim_name = "",
			.pool = row->logical_pool,
		});

		if (strcasecmp(derived, mac) == 0)
			return take_ptr(name);
	}
	return NULL;
}

/* After a forced deletion the earlier pod may still be ending. */
[[nodiscard]] static int check_mac_is_free(
	const struct plan *plan, const struct tables *tables, const char *mac, struct err *err)
{
	FOR_EACH_ALLOC_ROW (row, tables)
		if ((str_equal(config_mac(row->config), mac) ||
			    str_equal(learnt_of(row->config)->client_mac, mac)) &&
			strcmp(row->claim_uid, plan->claim->metadata->uid) != 0)
			return err_set(err, ERR_BUSY,
				"parameters.interface.stableMAC: device %s still has the address %s, for claim %s",
				row->device_name, mac, row->claim_uid);
	return 0;
}

/* A DHCP server may know its client by the MAC address, SLAAC derives addresses from it, and the
 * kernel deletes a link's neighbors when it changes. */
static bool mac_may_change(const struct plan_rules *rules, const struct plan_item *item)
{
	const struct interface_options *options = config_interface(&item->config);
	const struct pool *pool = pool_find(rules->pools, item->logical_pool);
	const struct address_pool *source =
		address_pool_find(rules->address_pools, options->address_pool);

	if (!pool || !config_interface(pool->parameters)->stable_mac.v ||
		(item->own_parameters && strstr(item->own_parameters, OWN_STABLE_MAC)))
		return false;
	return !(source && source->dhcp) && options->addressing.v != ADDRESSING_DHCP &&
	       options->addressing.v != ADDRESSING_SLAAC && item->config.neighbors.n == 0 &&
	       !pool->mac_spoof_check.v;
}

int plan_settle_identity(struct plan *plan, const struct plan_rules *rules,
	const struct tables *tables, struct plan_item *item, struct err *err)
{
	struct device_config *config = &item->config;
	char *mac;

	if (!config_interface(config)->stable_mac.v)
		return 0;
	if (!rules->cluster_id) {
		plan->lacks_cluster_id = true;
		return err_set(err, ERR_UNAVAILABLE,
			"parameters.interface.stableMAC: the ID of the cluster is not known yet");
	}
	mac = derive_mac(plan, rules, tables, first_member(plan, item));
	config->interface->stable_mac = (struct rec_bool){};
	item->has_derived_mac = true;
	item->mac_may_change = mac_may_change(rules, item);
	if (config_interface_type(config) == INTERFACE_IPVLAN ||
		device_row_get(tables, item->result->device)->device->shares_mac.v)
		config_learnt(config)->client_mac = mac;
	else
		config->interface->mac = mac;
	return check_mac_is_free(plan, tables, mac, err);
}

struct address_owner plan_address_owner(
	const struct plan *plan, const struct plan_item *item, bool is_command)
{
	return (struct address_owner){
		.namespace = plan->claim->metadata->namespace,
		.request = item->result->request,
		.claim_name = plan->claim->metadata->name,
		.pod_name = is_command ? "" : plan->pod_name,
		.pod_claim_name = claim_pod_claim_name(plan->claim),
		.pod_uid = plan->pod_uid,
	};
}
