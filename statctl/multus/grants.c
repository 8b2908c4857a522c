/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Kubelet's answer and its checkpoint may have several entries for one container and resource, such as one a NUMA node.
 * They are merged and sorted, and the containers stay in their order.
 */
#include "statctl/multus/grants.h"

#include <string.h>

#include "common/base/util.h"
#include "common/record/json_member.h"

int grants_add(struct grants *g, const struct grant *grant, struct err *err)
{
	if (g->n == GRANTS_MAX)
		return err_set(err, ERR_INVALID, "the pod has more than %d devices", GRANTS_MAX);
	if ((g->n & (g->n - 1)) == 0)
		g->v = xrealloc(g->v, g->n ? 2 * g->n : 1, sizeof(*g->v));
	g->v[g->n++] = (struct grant){
		.resource = xstrdup(grant->resource),
		.id = xstrdup(grant->id),
		.container = xstrdup_opt(grant->container),
		.claim = xstrdup_opt(grant->claim),
		.request = xstrdup_opt(grant->request),
	};
	return 0;
}

void grants_fini(struct grants *g)
{
	for (size_t i = 0; i < g->n; i++) {
		free(g->v[i].resource);
		free(g->v[i].id);
		free(g->v[i].container);
		free(g->v[i].claim);
		free(g->v[i].request);
	}
	free(g->v);
	*g = (struct grants){};
}

/* --- order ------------------------------------------------------------------------------------ */

static int compare(const void *a, const void *b)
{
	const struct grant *x = a, *y = b;
	const int order = (x->group > y->group) - (x->group < y->group);

	return order ? order : strcmp(x->id, y->id);
}

static void sort(struct grants *g, enum multus_release release)
{
	if (release == MULTUS_4_1 || release == MULTUS_4_2 || g->n < 2)
		return;
	for (size_t i = 0; i < g->n; i++) {
		size_t first = i && str_equal(g->v[i - 1].container, g->v[i].container) ? i - 1 : 0;

		/* mostly it is the entry before */
		if (strcmp(g->v[first].resource, g->v[i].resource) != 0)
			first = 0;
		while (strcmp(g->v[first].resource, g->v[i].resource) != 0 ||
			(release == MULTUS_NOW && !str_equal(g->v[first].container, g->v[i].container)))
			first++;
		g->v[i].group = first < i ? g->v[first].group : i;
	}
	qsort(g->v, g->n, sizeof(*g->v), compare);
}

/* The place of a container in the pod; one that the pod does not have comes last. */
static size_t place_of(const json_t *pod, const char *name)
{
	static const char *const lists[] = {"initContainers", "containers"};
	size_t place = 0;

	for (size_t k = 0; k < ARRAY_SIZE(lists); k++)
		JSON_FOR_EACH (container, json_object_get(json_object_get(pod, "spec"), lists[k])) {
			if (str_equal(text_at(container, "name"), name))
				return place;
			place++;
		}
	return place;
}

/* Whether the device of its resource that is before it belongs behind it. */
static bool is_misplaced(const struct grants *g, size_t at)
{
	for (size_t i = at; i-- > 0;)
		if (strcmp(g->v[i].resource, g->v[at].resource) == 0)
			return g->v[i].group > g->v[at].group;
	return false;
}

bool grants_order(struct grants *g, const json_t *pod, enum multus_release release)
{
	bool was_other = false;

	if (release == MULTUS_4_3 || g->n == 0) /* which does not look at containers */
		return false;
	for (size_t i = 0; i < g->n; i++) {
		g->v[i].group = place_of(pod, g->v[i].container) * GRANTS_MAX + i;
		was_other |= is_misplaced(g, i);
	}
	qsort(g->v, g->n, sizeof(*g->v), compare);
	return was_other;
}

/* --- the answer ------------------------------------------------------------------------------- */

[[nodiscard]] static int add_devices(const json_t *container, struct grants *ret, struct err *err)
{
	JSON_FOR_EACH (entry, json_object_get(container, "devices"))
		JSON_FOR_EACH (id, json_object_get(entry, "deviceIds")) {
			const struct grant grant = {
				.resource = (char *)(uintptr_t)text_at(entry, "resourceName"),
				.id = (char *)(uintptr_t)json_string_value(id),
				.container = (char *)(uintptr_t)text_at(container, "name"),
			};

			if (grant.id && grants_add(ret, &grant, err) < 0)
				return -1;
		}
	return 0;
}

/* "vendor/class=ID"; with any other number of = Multus passes over it. */
static const char *id_of_cdi(const char *name)
{
	const char *equals = strchr(name, '=');

	return equals && !strchr(equals + 1, '=') ? equals + 1 : NULL;
}

[[nodiscard]] static int add_claim(const json_t *container, const json_t *claim, enum multus_release release, struct grants *ret,
	struct err *err)
{
	const char *key = text_at(claim, release == MULTUS_4_1 ? "className" : "claimName");

	JSON_FOR_EACH (resource, json_object_get(claim, "claimResources"))
		JSON_FOR_EACH (device, json_object_get(resource, "cdiDevices")) {
			const struct grant grant = {
				.resource = (char *)(uintptr_t)key,
				.id = (char *)(uintptr_t)id_of_cdi(text_at(device, "name")),
				.container = (char *)(uintptr_t)text_at(container, "name"),
				.claim = (char *)(uintptr_t)text_at(claim, "claimName"),
			};

			if (grant.id && grants_add(ret, &grant, err) < 0)
				return -1;
		}
	return 0;
}

[[nodiscard]] static int add_container(const json_t *container, enum multus_release release, struct grants *ret, struct err *err)
{
	if (add_devices(container, ret, err) < 0)
		return -1;
	JSON_FOR_EACH (claim, json_object_get(container, "dynamicResources"))
		if (release != MULTUS_NOW && add_claim(container, claim, release, ret, err) < 0)
			return -1;
	return 0;
}

int grants_of_answer(const json_t *pods, const char *namespace, const char *name, enum multus_release release,
	struct grants *ret, struct err *err)
{
	int outcome = 1;

	JSON_FOR_EACH (pod, pods) {
		if (strcmp(text_at(pod, "name"), name) != 0 || strcmp(text_at(pod, "namespace"), namespace) != 0)
			continue;
		outcome = 0;
		JSON_FOR_EACH (container, json_object_get(pod, "containers"))
			if (add_container(container, release, ret, err) < 0)
				return -1;
	}
	sort(ret, release);
	return outcome;
}

/* --- the checkpoint --------------------------------------------------------------------------- */

[[nodiscard]] static int add_ids(const json_t *entry, const json_t *ids, struct grants *ret, struct err *err)
{
	JSON_FOR_EACH (id, ids) {
		const struct grant grant = {
			.resource = (char *)(uintptr_t)text_at(entry, "ResourceName"),
			.id = (char *)(uintptr_t)json_string_value(id),
			.container = (char *)(uintptr_t)text_at(entry, "ContainerName"),
		};

		if (!grant.id)
			return err_set(err, ERR_INVALID, "a device ID of container %.64s is not a text", grant.container);
		if (grants_add(ret, &grant, err) < 0)
			return -1;
	}
	return 0;
}

/* The IDs are in a list for each NUMA node; old kubelets have one list. */
[[nodiscard]] static int add_entry(const json_t *entry, struct grants *ret, struct err *err)
{
	json_t *ids = json_object_get(entry, "DeviceIDs");

	if (json_is_array(ids))
		return add_ids(entry, ids, ret, err);
	JSON_FOR_EACH_MEMBER (node, of_node, ids)
		if (add_ids(entry, of_node, ret, err) < 0)
			return -1;
	return 0;
}

static json_t *load_checkpoint(const char *text, size_t len, struct err *err)
{
	json_error_t why;
	json_t *tree;

	if (len > CHECKPOINT_MAX_BYTES) {
		(void)err_set(err, ERR_INVALID, "is larger than 64 MiB: it is no checkpoint of the kubelet");
		return NULL;
	}
	tree = json_loadb(text, len, 0, &why);
	if (tree && json_is_object(json_object_get(tree, "Data")))
		return tree;
	if (tree)
		(void)err_set(err, ERR_INVALID, "has no object Data: it is no checkpoint of the kubelet's device manager");
	else if (json_error_code(&why) == json_error_premature_end_of_input)
		(void)err_set(err, ERR_INVALID, "ends at byte %zu in the middle: it is truncated", len);
	else
		(void)err_set(err, ERR_INVALID, "is broken JSON at line %d, column %d: %s", why.line, why.column, why.text);
	json_decref(tree);
	return NULL;
}

int grants_of_checkpoint(const char *text, size_t len, const char *uid, enum multus_release release, struct grants *ret,
	struct err *err)
{
	json_auto_t *tree = load_checkpoint(text, len, err);
	int outcome = 1;

	if (!tree)
		return -1;
	JSON_FOR_EACH (entry, json_object_get(json_object_get(tree, "Data"), "PodDeviceEntries")) {
		if (strcmp(text_at(entry, "PodUID"), uid) != 0)
			continue;
		outcome = add_entry(entry, ret, err);
		if (outcome < 0)
			break;
	}
	sort(ret, release);
	return outcome;
}
