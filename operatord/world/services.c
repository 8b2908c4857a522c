/* SPDX-License-Identifier: Apache-2.0 */
#include "operatord/world/services.h"

#include "common/base/hash.h"
#include "common/base/log.h"
#include "common/record/json_member.h"

#define MAX_ADDRESSES 64 /* of one Service, which a tenant may write */

struct service_addresses {
	UT_hash_handle hh;
	char *name; /* NAMESPACE/NAME */
	struct ip_set balanced, external,
		requested; /* not sorted; requested is loadBalancerIP */
	bool is_listed;    /* by the running or last list */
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

static void read_addresses(const json_t *object, struct service_addresses *to)
{
	const json_t *spec = json_object_get(object, "spec");
	const json_t *balancer = json_at(object, "status", "loadBalancer");

	JSON_FOR_EACH (ingress, json_object_get(balancer, "ingress"))
		add_address(&to->balanced, text_at(ingress, "ip"));
	if (str_equal(text_at(spec, "type"), "LoadBalancer"))
		add_address(&to->requested, text_at(spec, "loadBalancerIP"));
	JSON_FOR_EACH (address, json_object_get(spec, "externalIPs"))
		add_address(&to->external, json_string_value(address));
}

static void remove_service(struct services *s, struct service_addresses *service)
{
	HASH_DELETE(hh, s->by_name, service);
	ip_set_fini(&service->balanced);
	ip_set_fini(&service->external);
	ip_set_fini(&service->requested);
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
	struct service_addresses now = {.is_listed = true};

	read_addresses(is_deleted ? NULL : object, &now);
	if (service)
		remove_service(s, service);
	if (now.balanced.n + now.external.n + now.requested.n == 0)
		return;
	now.name = take_ptr(name);
	service = xmemdup(&now, sizeof(now));
	HASH_ADD_KEYPTR(hh, s->by_name, service->name, strlen(service->name), service);
	s->is_outdated = true;
}

void services_synced(struct services *s)
{
	HASH_FOR_EACH (struct service_addresses, service, s->by_name)
		if (!service->is_listed)
			remove_service(s, service);
}

static void clear_sets(struct services *s)
{
	ip_set_fini(&s->all);
	ip_set_fini(&s->balanced);
	ip_set_fini(&s->external);
}

void services_fini(struct services *s)
{
	services_begin(s);
	services_synced(s);
	clear_sets(s);
	ip_set_fini(&s->passed);
	free(s->annotation);
}

const struct ip_set *services_addresses(struct services *s)
{
	if (!s->is_outdated)
		return &s->all;
	clear_sets(s);
	HASH_FOR_EACH (struct service_addresses, service, s->by_name) {
		ip_set_append_all(&s->all, &service->requested);
		ip_set_append_all(&s->balanced, &service->balanced);
		ip_set_append_all(&s->external, &service->external);
	}
	ip_set_append_all(&s->all, &s->balanced);
	ip_set_append_all(&s->all, &s->external);
	ip_set_sort(&s->all);
	ip_set_sort(&s->balanced);
	ip_set_sort(&s->external);
	s->is_outdated = false;
	return &s->all;
}

uint64_t services_hash(const char *annotation)
{
	return annotation ? hash_bytes_64(annotation, strlen(annotation)) | 1 : 0;
}

/* Returns whether all had room. */
static bool add_spans(
	struct ip_set *to, const struct ip_set *addresses, const struct ip_set *of_nodes)
{
	const size_t room = MAX_SERVICE_SPANS - to->n;
	cleanup_ip_set struct ip_set more = {};

	ip_set_add(&more, addresses);
	ip_set_remove(&more, of_nodes);
	ip_set_add(to, &(struct ip_set){more.v, MIN(more.n, room)});
	return more.n <= room;
}

/* Load balancers come first, because any tenant can write externalIPs. */
void services_annotate(struct services *s, const struct ip_set *of_nodes)
{
	cleanup_strlist struct strlist spans = {};
	bool fits;

	(void)services_addresses(s);
	ip_set_fini(&s->passed);
	fits = add_spans(&s->passed, &s->balanced, of_nodes) &&
	       add_spans(&s->passed, &s->external, of_nodes);
	if (!fits && !s->is_cut)
		LOG(WARN, NO_FIELDS,
			"the addresses of Services form more than %d ranges, so pods with a device in their subnet may not reach some: name the load balancer's pool in clusterSubnets",
			MAX_SERVICE_SPANS);
	s->is_cut = !fits;
	ip_set_format(&s->passed, &spans);
	free(s->annotation);
	s->annotation = spans.n > 0 ? strlist_join(&spans, ",") : NULL;
	s->annotation_hash = services_hash(s->annotation);
}
