/* SPDX-License-Identifier: Apache-2.0 */
/* The names depend on each other, so they are chosen last. JSON objects serve as hash tables. */
#include "statctl/convert/networks.h"

#include <assert.h>

#include "common/record/json_member.h"
#include "statctl/convert/names.h"
#include "statd/config/networks.h"

void converted_networks_init(struct converted_networks *all)
{
	*all = (struct converted_networks){
		.by_object = json_object(), .by_content = json_object()};
}

void converted_networks_fini(struct converted_networks *all)
{
	LIST_FOR_EACH (struct definition, d, &all->definitions)
		definition_fini(d);
	LIST_FOR_EACH (struct converted_network, network, all)
		json_decref(network->namespaces);
	free(all->definitions.v);
	free(all->v);
	json_decref(all->by_object);
	json_decref(all->by_content);
}

static struct definition *first_definition(
	const struct converted_networks *all, const struct converted_network *network)
{
	return &all->definitions.v[network->first];
}

/* --- adding ------------------------------------------------------------------------------- */

/* Returns the index of the network that the definition gives too, or all->n. Reports a second
 * definition of the same object. */
static size_t find_equal(
	const struct converted_networks *all, struct definition *d, const char *content)
{
	const struct section metadata = section_open(&d->conversion, NULL, "metadata");
	const json_t *equal = json_object_get(all->by_content, content);
	const json_t *same = json_object_get(all->by_object, d->conversion.object);
	const size_t index = (size_t)json_integer_value(same ? same : equal);
	const struct conversion *other;

	if (!same && !equal)
		return all->n;
	assert(all->v);
	other = &first_definition(all, &all->v[index])->conversion;
	if (same && !json_equal(same, equal))
		section_remark(&metadata, "name", REMARK_ERROR,
			"is defined differently in %s:%u: convert one of them", other->file,
			other->line);
	else
		section_remark(&metadata, "name", REMARK_NOTE,
			"gives the same network as %s, so both are one: nothing to do",
			other->object);
	return index;
}

static void join_network(struct converted_networks *all, struct definition *d)
{
	const struct conversion *c = &d->conversion;
	cleanup_free char *network = allocated(json_dumps(c->network, JSON_SORT_KEYS));
	cleanup_free char *content = xasprintf("%s%s", network, d->name);
	const size_t index = find_equal(all, d, content);

	if (c->worst == REMARK_ERROR)
		return;
	if (index == all->n) {
		all->v = array_grown(all->v, all->n, &all->max, sizeof(*all->v));
		all->v[all->n++] =
			(struct converted_network){all->definitions.n, json_object()};
	}
	(void)json_object_set_new(all->by_object, c->object, json_integer((json_int_t)index));
	(void)json_object_set_new(all->by_content, content, json_integer((json_int_t)index));
	(void)json_object_set_new(all->v[index].namespaces, d->namespace,
		json_string(d->has_namespace ? c->object : d->name));
	all->needs_annotation |= c->annotation_has_ips || c->annotation_has_mac;
}

void converted_networks_add(struct converted_networks *all, struct definition *d)
{
	if (d->conversion.worst != REMARK_ERROR)
		join_network(all, d);
	all->definitions.v = array_grown(
		all->definitions.v, all->definitions.n, &all->definitions.max, sizeof(*d));
	all->definitions.v[all->definitions.n++] = *d;
}

/* --- the list ----------------------------------------------------------------------------- */

/* uses: how many networks have each name of a definition. */
static bool is_ambiguous(const struct definition *d, const json_t *uses)
{
	return json_integer_value(json_object_get(uses, d->name)) > 1;
}

static bool keeps_name(const struct definition *d, const json_t *uses)
{
	cleanup_free char *valid = convert_name(d->name);

	return str_equal(valid, d->name) && !is_ambiguous(d, uses);
}

static char *rename_network(struct definition *d, const json_t *uses, json_t *taken)
{
	const struct section metadata = section_open(&d->conversion, NULL, "metadata");
	const bool needs_namespace = is_ambiguous(d, uses);
	char *name =
		convert_unique_name(needs_namespace ? d->conversion.object : d->name, taken);

	section_remark(&metadata, "name", REMARK_NOTE,
		"%s: let its pods ask for the network %s",
		needs_namespace ? "another namespace has a different definition of this name"
				: "a network's name is a DNS label of at most 40 characters",
		name);
	return name;
}

/* The bare name stands for more namespaces than a network can list. */
static json_t *definitions_of(const struct converted_network *network, const char *name)
{
	json_t *list = json_array();

	if (json_object_size(network->namespaces) > MAX_DEFINITIONS) {
		(void)json_array_append_new(list, json_string(name));
		return list;
	}
	JSON_FOR_EACH_MEMBER (unused, entry, network->namespaces)
		(void)json_array_append_new(list, json_deep_copy(entry));
	return list;
}

static json_t *limits_of(const struct converted_network *network)
{
	json_t *namespaces = json_array();

	JSON_FOR_EACH_MEMBER (namespace, unused, network->namespaces)
		(void)json_array_append_new(namespaces, json_string(namespace));
	return json_pack("[{so}]", "namespaces", namespaces);
}

/* Valid names are reserved first, so that no changed name takes one of them. */
json_t *converted_networks_list(struct converted_networks *all, bool isolates_namespaces)
{
	json_auto_t *uses = json_object(), *taken = json_object();
	json_t *list = json_array();

	LIST_FOR_EACH (const struct converted_network, network, all) {
		const char *name = first_definition(all, network)->name;

		(void)json_object_set_new(uses, name,
			json_integer(json_integer_value(json_object_get(uses, name)) + 1));
	}
	LIST_FOR_EACH (const struct converted_network, network, all) {
		const struct definition *d = first_definition(all, network);

		if (keeps_name(d, uses))
			(void)json_object_set_new(taken, d->name, json_true());
	}
	LIST_FOR_EACH (const struct converted_network, network, all) {
		struct definition *d = first_definition(all, network);
		cleanup_free char *name =
			keeps_name(d, uses) ? xstrdup(d->name) : rename_network(d, uses, taken);
		json_t *tree = json_pack("{ss so}", "name", name, "definitions",
			definitions_of(network, d->name));

		(void)json_object_update(tree, d->conversion.network);
		if (isolates_namespaces &&
			!json_object_get(network->namespaces, GLOBAL_NAMESPACE))
			(void)json_object_set_new(tree, "limits", limits_of(network));
		(void)json_array_append_new(list, tree);
	}
	return list;
}
