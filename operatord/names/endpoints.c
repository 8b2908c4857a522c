/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The annotation names a network or pool. Only if a pod has no device of that pool, it is the pod's
 * name for a claim: a claim `lan` with devices of the networks lan and storage lists those of lan.
 *
 * The status of a claim proves nothing alone: a template's claim keeps it after the unprepare, and
 * a claim may be reserved for a second pod, which the node refuses. So the pod must run, and the
 * claim must be reserved for its UID.
 */
#include "operatord/names/endpoints.h"

#include "common/record/json_member.h"

#define MAX_CHOICES 8 /* names that a message offers */

/* What the selected pods have, for the message about a Service without endpoints. */
struct search {
	const struct names_service *service;
	const struct names_claim *claims;
	const struct names_pod
		*example; /* the first that runs, and has all its claims reported */
	bool has_pending; /* another one may yet get an address */
	bool has_device;  /* of the network */
};

static const struct names_claim *claim_of(
	const struct search *s, const struct names_pod *pod, const struct pod_claim *entry)
{
	const struct names_claim *claim = HASH_GET(s->claims, entry->name);

	return claim && names_claim_is_for(claim, pod) ? claim : NULL;
}

static bool is_of_family(const struct names_service *service, const struct ip_prefix *ip)
{
	return (ip->bits == 32 && service->has_ipv4) || (ip->bits == 128 && service->has_ipv6);
}

/* Each member of a bond has the bond's addresses, which work while one member does. */
static void add_endpoint(
	struct endpoints *to, const struct names_pod *pod, const struct claim_address *address)
{
	const bool is_serving = pod->is_ready && address->is_ready;

	for (size_t i = to->n; i > 0 && to->v[i - 1].pod == pod; i--) {
		struct endpoint *same = &to->v[i - 1];

		if (ip_address_equal(&same->ip, &address->ip)) {
			same->is_serving |= is_serving;
			return;
		}
	}
	to->v = array_grown(to->v, to->n, &to->max, sizeof(*to->v));
	to->v[to->n++] = (struct endpoint){pod, address->ip, is_serving};
}

/* Returns whether the pod has a device of that name. */
static bool add_devices(struct endpoints *to, const struct search *s,
	const struct names_pod *pod, bool by_alias)
{
	bool found = false;

	LIST_FOR_EACH (const struct pod_claim, entry, &pod->claims) {
		const struct names_claim *claim = claim_of(s, pod, entry);

		if (!claim)
			continue;
		LIST_FOR_EACH (const struct claim_address, address, &claim->addresses) {
			if (!str_equal(by_alias ? entry->alias : address->pool,
				    s->service->network))
				continue;
			found = true;
			if (is_of_family(s->service, &address->ip))
				add_endpoint(to, pod, address);
		}
	}
	return found;
}

static bool is_reported(const struct search *s, const struct names_pod *pod)
{
	LIST_FOR_EACH (const struct pod_claim, entry, &pod->claims) {
		const struct names_claim *claim = claim_of(s, pod, entry);

		if (!claim || claim->is_pending)
			return false;
	}
	return true;
}

static void add_pod(struct endpoints *to, struct search *s, const struct names_pod *pod)
{
	const bool has_device = add_devices(to, s, pod, false) || add_devices(to, s, pod, true);

	if (pod->is_terminating)
		return;
	if (!is_reported(s, pod)) {
		s->has_pending = true;
	} else if (!s->example || (has_device && !s->has_device)) {
		s->example = pod;
		s->has_device = has_device;
	}
}

/* --- why there are none ------------------------------------------------------------------- */

static void add_choice(struct strlist *to, const char *name)
{
	if (name && *name && to->n < MAX_CHOICES)
		strlist_add_once(to, name);
}

/* The values of the annotation that fit this pod. The caller frees the text. */
static char *describe_choices(const struct search *s, const struct names_pod *pod)
{
	cleanup_strlist struct strlist names = {};

	LIST_FOR_EACH (const struct pod_claim, entry, &pod->claims) {
		const struct names_claim *claim = claim_of(s, pod, entry);

		if (!claim || claim->addresses.n == 0)
			continue;
		LIST_FOR_EACH (const struct claim_address, address, &claim->addresses)
			add_choice(&names, address->pool);
		add_choice(&names, entry->alias);
	}
	return names.n > 0 ? strlist_join(&names, ", ") : xstrdup("no device of netclaim");
}

static void explain(struct endpoints *e, const struct search *s)
{
	const struct names_service *service = s->service;

	if (s->has_device) {
		const char *family = service->has_ipv4 ? "IPv4 " : "IPv6 ";

		e->reason = "NoAddresses";
		e->note = xasprintf(
			"no selected pod has an %saddress on \"%s\": the claim of pod %s reports none",
			service->has_ipv4 && service->has_ipv6 ? "" : family, service->network,
			s->example->name);
	} else {
		cleanup_free char *choices = describe_choices(s, s->example);

		e->reason = "NetworkNotFound";
		e->note = xasprintf(
			"no selected pod has a network, pool or claim named \"%s\": pod %s has %s",
			service->network, s->example->name, choices);
	}
	str_sanitize(e->note);
}

void endpoints_init(struct endpoints *ret, const struct names_service *service,
	const struct names_pod *pods, const struct names_claim *claims)
{
	struct search s = {.service = service, .claims = claims};

	*ret = (struct endpoints){};
	if (!service || !service->is_valid)
		return;
	for (const struct names_pod *pod = pods; pod; pod = pod->hh.next)
		if (pod->is_running && selector_matches(&service->selector, &pod->labels))
			add_pod(ret, &s, pod);
	if (ret->n == 0 && s.example && !s.has_pending)
		explain(ret, &s);
}

void endpoints_fini(struct endpoints *endpoints)
{
	free(endpoints->v);
	free(endpoints->note);
	*endpoints = (struct endpoints){};
}

/* --- encoding ----------------------------------------------------------------------------- */

json_t *endpoint_encode(const struct endpoint *endpoint, const struct names_service *service)
{
	const struct names_pod *pod = endpoint->pod;
	const bool is_ready =
		service->publishes_not_ready || (endpoint->is_serving && !pod->is_terminating);
	const struct ip_text address = ip_address_text(&endpoint->ip);

	return json_pack("{s[s] s{sb sb sb} ss* ss* s{ss ss ss ss}}", "addresses", address.s,
		"conditions", "ready", is_ready, "serving", endpoint->is_serving, "terminating",
		pod->is_terminating, "hostname",
		str_equal(pod->subdomain, service->name) ? pod->hostname : NULL, "nodeName",
		pod->node, "targetRef", "kind", "Pod", "namespace", service->namespace, "name",
		pod->name, "uid", pod->uid);
}

json_t *endpoint_encode_ports(
	const struct endpoint *endpoint, const struct names_service *service)
{
	json_t *ports = json_array();

	JSON_FOR_EACH (port, service->ports) {
		const json_t *target = json_object_get(port, "targetPort");
		const char *protocol = text_at(port, "protocol");
		const json_int_t number = json_is_string(target)
						  ? names_pod_port(endpoint->pod,
							    json_string_value(target), protocol)
						  : json_integer_value(target);

		if (number > 0)
			(void)json_array_append_new(ports,
				json_pack("{ss ss sI sO*}", "name", text_at(port, "name"),
					"protocol", protocol, "port", number, "appProtocol",
					json_object_get(port, "appProtocol")));
	}
	return ports;
}
