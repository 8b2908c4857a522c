/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/services.h"

#include "common/base/hash.h"
#include "common/record/json_member.h"

#define MAX_ADDRESSES 64 /* of one Service, which a tenant may write */

struct service_addresses {
	UT_hash_handle hh;
	char *name; /* NAMESPACE/NAME */
	struct ip_set addresses;
	bool is_listed; /* by the running or last list */
};

JSON_MASK(metadata_mask, {"name", NULL}, {"namespace", NULL}, {"resourceVersion", NULL});
JSON_MASK(spec_mask, {"externalIPs", NULL}, {"loadBalancerIP", NULL}, {"type", NULL});
JSON_MASK(status_mask, {"loadBalancer", NULL});
JSON_MASK(object_mask, {"metadata", &metadata_mask}, {"spec", &spec_mask},
	{"status", &status_mask});
const struct json_mask *const services_mask = &object_mask;

static void add_address(struct ip_set *to, const char *text)
{
	struct ip ip;

	if (to->n < MAX_ADDRESSES && ip_parse(text, &ip))
		ip_set_append(to, (struct ip_span){ip, ip});
}

static struct ip_set addresses_of(const json_t *object)
{
	const json_t *spec = json_object_get(object, "spec");
	const json_t *balancer =
		json_object_get(json_object_get(object, "status"), "loadBalancer");
	struct ip_set set = {0};

	JSON_FOR_EACH (ingress, json_object_get(balancer, "ingress"))
		add_address(&set, text_at(ingress, "ip"));
	if (str_equal(text_at(spec, "type"), "LoadBalancer"))
		add_address(&set, text_at(spec, "loadBalancerIP"));
	JSON_FOR_EACH (address, json_object_get(spec, "externalIPs"))
		add_address(&set, json_string_value(address));
	ip_set_sort(&set);
	return set;
}

static void remove_service(struct services *s, struct service_addresses *service)
{
	HASH_DELETE(hh, s->by_name, service);
	ip_set_fini(&service->addresses);
	free(service->name);
	free(service);
	s->is_outdated = true;
}

void services_begin(struct services *s)
{
	HASH_FOR_EACH (struct service_addresses, service, s->by_name)
		service->is_listed = false;
}

void services_event(struct services *s, const json_t *object, bool is_deleted)
{
	const json_t *metadata = json_object_get(object, "metadata");
	cleanup_free char *name =
		xasprintf("%s/%s", text_at(metadata, "namespace"), text_at(metadata, "name"));
	struct service_addresses *service = HASH_GET(s->by_name, name);
	const struct ip_set addresses = addresses_of(is_deleted ? NULL : object);

	if (service)
		remove_service(s, service);
	if (addresses.n == 0)
		return;
	service = NEW(struct service_addresses, .name = take_ptr(name), .addresses = addresses,
		.is_listed = true);
	HASH_ADD_KEYPTR(hh, s->by_name, service->name, strlen(service->name), service);
	s->is_outdated = true;
}

void services_synced(struct services *s)
{
	HASH_FOR_EACH (struct service_addresses, service, s->by_name)
		if (!service->is_listed)
			remove_service(s, service);
}

void services_fini(struct services *s)
{
	services_begin(s);
	services_synced(s);
	ip_set_fini(&s->all);
}

const struct ip_set *services_addresses(struct services *s)
{
	if (!s->is_outdated)
		return &s->all;
	ip_set_fini(&s->all);
	HASH_FOR_EACH (struct service_addresses, service, s->by_name)
		ip_set_append_all(&s->all, &service->addresses);
	ip_set_sort(&s->all);
	s->is_outdated = false;
	return &s->all;
}
