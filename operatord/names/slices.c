/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The endpoints of a slice have one family and the same ports, which a named targetPort makes
 * differ from pod to pod. The plan changes few slices, because every DNS server gets each change:
 *
 *	1. an endpoint stays in the slice that has it
 *	2. the others fill the slices that change anyway, then any with space, then new ones
 *	3. a slice without endpoints is deleted
 *
 * A slice changes its ports only if no endpoint with the old ones stays in it. So a change
 * of the Service's ports is an update, and its names resolve throughout.
 */
#include "operatord/names/slices.h"

#include "common/kube/documents/json_hash.h"
#include "common/record/json_member.h"

/* kube-proxy ignores slices with this label; the admission policy demands it. */
#define HEADLESS_LABEL "service.kubernetes.io/headless"

JSON_MASK(slice_metadata_mask, {"namespace", NULL}, {"name", NULL}, {"resourceVersion", NULL},
	{"deletionTimestamp", NULL}, {"labels", NULL}, {"ownerReferences", NULL});
static const struct json_mask_member slice_members[] = {{"metadata", &slice_metadata_mask},
	{"addressType", NULL}, {"ports", NULL}, {"endpoints", NULL}};
const struct json_mask names_slice_mask = {
	.members = slice_members, .n_members = ARRAY_SIZE(slice_members), .allows_nul = true};

/* --- hashes ------------------------------------------------------------------------------- */

static uint64_t hash_of_both(uint64_t a, uint64_t b)
{
	const uint64_t both[] = {a, b};

	return hash_bytes_64(both, sizeof(both));
}

/* The API server returns null for an empty list. */
static uint64_t hash_of_ports(const json_t *ports)
{
	return json_array_size(ports) > 0 ? json_hash(ports) : 0;
}

static uint64_t hash_of_metadata(const json_t *metadata)
{
	return hash_of_both(json_hash(json_object_get(metadata, "labels")),
		json_hash(json_object_get(metadata, "ownerReferences")));
}

static struct slice_member member_of(const json_t *endpoint)
{
	const char *uid = text_at(json_object_get(endpoint, "targetRef"), "uid");

	return (struct slice_member){.key = hash_of_both(hash_bytes_64(uid, strlen(uid)),
					     json_hash(json_object_get(endpoint, "addresses"))),
		.content = json_hash(endpoint)};
}

/* --- slices as objects -------------------------------------------------------------------- */

struct names_slice *names_slice_new(const json_t *object)
{
	const json_t *metadata = json_object_get(object, "metadata");
	const char *type = text_at(object, "addressType");
	struct names_slice *slice =
		NEW(struct names_slice, .name = xstrdup(text_at(metadata, "name")),
			.version = strtoull(text_at(metadata, "resourceVersion"), NULL, 10),
			.ports = hash_of_ports(json_object_get(object, "ports")),
			.metadata = hash_of_metadata(metadata));

	if (strcmp(type, "IPv4") == 0)
		slice->bits = 32;
	else if (strcmp(type, "IPv6") == 0)
		slice->bits = 128;
	JSON_FOR_EACH (endpoint, json_object_get(object, "endpoints"))
		LIST_ADD(&slice->members, member_of(endpoint));
	return slice;
}

void names_slice_free(struct names_slice *slice)
{
	free(slice->name);
	free(slice->members.v);
	free(slice);
}

static json_t *encode_metadata(const struct names_service *service)
{
	json_t *labels = json_object();

	(void)json_object_update(labels, service->labels);
	(void)json_object_set_new(labels, SLICE_SERVICE_LABEL, json_string(service->name));
	(void)json_object_set_new(labels, SLICE_MANAGER_LABEL, json_string(SLICE_MANAGER));
	(void)json_object_set_new(labels, HEADLESS_LABEL, json_string(""));
	return json_pack("{ss+ so s[{ss ss ss ss sb}]}", "generateName", service->name, "-",
		"labels", labels, "ownerReferences", "apiVersion", "v1", "kind", "Service",
		"name", service->name, "uid", service->uid, "controller", true);
}

json_t *names_step_encode(const struct names_step *step, const struct names_service *service)
{
	const struct endpoint *first = step->members[0];
	json_t *endpoints = json_array();

	for (size_t i = 0; i < step->n_members; i++)
		(void)json_array_append_new(
			endpoints, endpoint_encode(step->members[i], service));
	return json_pack("{ss ss so ss so so}", "apiVersion", "discovery.k8s.io/v1", "kind",
		"EndpointSlice", "metadata", encode_metadata(service), "addressType",
		first->ip.bits == 32 ? "IPv4" : "IPv6", "ports",
		endpoint_encode_ports(first, service), "endpoints", endpoints);
}

/* --- the plan ----------------------------------------------------------------------------- */

struct wanted {
	struct slice_member member; /* first: the array is sorted by its key */
	uint64_t ports;
	const struct endpoint *endpoint;
	bool is_placed;
};

/* A slice as it will be. */
struct draft {
	struct names_step step;
	unsigned bits;
	uint64_t ports;
	bool is_changed;
};

struct planning {
	struct wanted *wanted;
	size_t n_wanted;
	uint64_t metadata;
	struct {
		struct draft *v;
		size_t n;
	} drafts;
};

static int compare_keys(const void *a, const void *b)
{
	const struct slice_member *x = a, *y = b;

	return (x->key > y->key) - (x->key < y->key);
}

static void list_wanted(struct planning *p, const struct names_service *service,
	const struct endpoints *endpoints)
{
	json_auto_t *metadata = endpoints->n > 0 ? encode_metadata(service) : NULL;

	p->metadata = hash_of_metadata(metadata);
	p->wanted = xcalloc(endpoints->n + 1, sizeof(*p->wanted));
	LIST_FOR_EACH (const struct endpoint, endpoint, endpoints) {
		json_auto_t *object = endpoint_encode(endpoint, service);
		json_auto_t *ports = endpoint_encode_ports(endpoint, service);

		p->wanted[p->n_wanted++] = (struct wanted){.member = member_of(object),
			.ports = hash_of_ports(ports),
			.endpoint = endpoint};
	}
	qsort(p->wanted, p->n_wanted, sizeof(*p->wanted), compare_keys);
}

static bool fits(const struct draft *draft, const struct wanted *w)
{
	return draft->bits == w->endpoint->ip.bits &&
	       draft->step.n_members < SLICE_MAX_ENDPOINTS &&
	       (draft->ports == w->ports || draft->step.n_members == 0);
}

static void place(struct draft *draft, struct wanted *w)
{
	struct names_step *step = &draft->step;

	step->members =
		xrealloc(step->members, step->n_members + 1, sizeof(const struct endpoint *));
	step->members[step->n_members++] = w->endpoint;
	draft->is_changed |= draft->ports != w->ports;
	draft->ports = w->ports;
	w->is_placed = true;
}

static void keep_members(struct planning *p, struct draft *draft, bool with_any_ports)
{
	LIST_FOR_EACH (const struct slice_member, member, &draft->step.slice->members) {
		struct wanted *w = bsearch(
			member, p->wanted, p->n_wanted, sizeof(*p->wanted), compare_keys);
		const bool stays = w && !w->is_placed && fits(draft, w) &&
				   (with_any_ports || w->ports == draft->ports);

		if (stays)
			place(draft, w);
		draft->is_changed |= !stays || w->member.content != member->content;
	}
}

static void add_draft_of(struct planning *p, const struct names_slice *slice)
{
	struct draft draft = {.step.slice = slice,
		.bits = slice->bits,
		.ports = slice->ports,
		.is_changed = slice->metadata != p->metadata || slice->members.n == 0};

	keep_members(p, &draft, false);
	if (draft.step.n_members == 0)
		keep_members(p, &draft, true);
	LIST_ADD(&p->drafts, draft);
}

static struct draft *draft_for(struct planning *p, const struct wanted *w)
{
	struct draft *unchanged = NULL;

	LIST_FOR_EACH (struct draft, draft, &p->drafts) {
		if (!fits(draft, w))
			continue;
		if (draft->is_changed)
			return draft;
		unchanged = unchanged ? unchanged : draft;
	}
	if (unchanged)
		return unchanged;
	LIST_ADD(&p->drafts, (struct draft){.bits = w->endpoint->ip.bits});
	return &p->drafts.v[p->drafts.n - 1];
}

void names_plan_init(struct names_plan *ret, const struct names_service *service,
	const struct endpoints *endpoints, const struct names_slice *slices)
{
	struct planning p = {};

	list_wanted(&p, service, endpoints);
	*ret = (struct names_plan){.wanted = p.metadata};
	for (const struct names_slice *slice = slices; slice; slice = slice->next)
		add_draft_of(&p, slice);
	ARRAY_FOR_EACH (struct wanted, w, p.wanted, p.n_wanted) {
		ret->wanted += hash_of_both(w->member.content, w->ports);
		if (!w->is_placed) {
			struct draft *draft = draft_for(&p, w);

			place(draft, w);
			draft->is_changed = true;
		}
	}
	LIST_FOR_EACH (struct draft, draft, &p.drafts) {
		if (draft->is_changed)
			LIST_ADD(ret, draft->step);
		else
			free(draft->step.members);
	}
	free(p.drafts.v);
	free(p.wanted);
}

void names_plan_fini(struct names_plan *plan)
{
	LIST_FOR_EACH (struct names_step, step, plan)
		free(step->members);
	free(plan->v);
	*plan = (struct names_plan){};
}
