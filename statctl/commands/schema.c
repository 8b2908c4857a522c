/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Schemas (JSON Schema, draft 7) of the parameters of this driver and of a node's configuration, from the tables by
 * which statd reads them. They serve editors, and scripts/manifests.py, which writes k8s/crds from them.
 *
 * They are for whole objects, because that is what people edit. Of claims, templates and classes the schema says
 * nothing but what an entry for this driver may have, and of a configuration nothing but its spec.
 */
#include "statctl/commands/commands.h"
#include "statd/claims/parameters.h"
#include "statd/config/config.h"

#define DRAFT "http://json-schema.org/draft-07/schema#"

/* --- fields ----------------------------------------------------------------------------------- */

static void put(json_t *schema, const char *key, json_t *value)
{
	(void)json_object_set_new(schema, key, value);
}

static json_t *of_type(const char *type)
{
	return json_pack("{ss}", "type", type);
}

static json_t *of_record(const struct rec_desc *desc);

static json_t *of_text(const struct rec_field *f)
{
	json_t *schema = of_type("string");

	if (f->flags & REC_REQUIRED)
		put(schema, "minLength", json_integer(1));
	if (f->max > 0)
		put(schema, "maxLength", json_integer(f->max));
	return schema;
}

static json_t *of_number(const struct rec_field *f)
{
	return json_pack("{ss sI sI}", "type", "integer", "minimum", (json_int_t)f->min, "maximum",
		(json_int_t)f->max);
}

static json_t *of_names(const char *const *names)
{
	json_t *list = json_array();

	for (size_t i = 0; names[i]; i++)
		(void)json_array_append_new(list, json_string(names[i]));
	return json_pack("{so}", "enum", list);
}

static json_t *or_number(const struct rec_field *f, json_t *schema)
{
	return f->flags & REC_NUMERIC ? json_pack("{s[oo]}", "anyOf", schema, of_type("integer")) : schema;
}

static json_t *of_map(const struct rec_field *f, const char *type)
{
	json_t *schema = json_pack("{ss so}", "type", "object", "additionalProperties", or_number(f, of_type(type)));

	if (f->max > 0)
		put(schema, "maxProperties", json_integer(f->max));
	return schema;
}

static json_t *of_list(const struct rec_field *f, json_t *items)
{
	json_t *schema = json_pack("{ss so}", "type", "array", "items", items);

	if (f->max > 0)
		put(schema, "maxItems", json_integer(f->max));
	return schema;
}

static json_t *of_records(const struct rec_field *f)
{
	json_t *item = of_record(f->sub);

	if (f->flags & REC_SHORT)
		item = json_pack("{s[oo]}", "anyOf", of_text(rec_field_at(f->sub, 0)), item);
	return of_list(f, item);
}

static json_t *of_value(const struct rec_field *f)
{
	switch (f->type) {
	case REC_TYPE_STR:
	case REC_TYPE_IP: return or_number(f, of_text(f));
	case REC_TYPE_INT: return of_number(f);
	case REC_TYPE_BOOL: return of_type("boolean");
	case REC_TYPE_ENUM: return of_names(f->names);
	case REC_TYPE_STRLIST: return of_list(f, of_type("string"));
	case REC_TYPE_STRMAP: return of_map(f, "string");
	case REC_TYPE_SWITCHES: return of_map(f, "boolean");
	case REC_TYPE_TREE: return json_object();
	case REC_TYPE_OBJECT:
	case REC_TYPE_PACKED: return of_type("object");
	case REC_TYPE_SUB: return of_record(f->sub);
	case REC_TYPE_LIST: return of_records(f);
	}
	abort(); /* every type is above */
}

static json_t *of_record(const struct rec_desc *desc)
{
	json_auto_t *required = json_array();
	json_t *properties = json_object();
	json_t *schema = json_pack(
		"{ss sb so}", "type", "object", "additionalProperties", 0, "properties", properties);

	for (size_t i = 0; i < desc->n_fields; i++) {
		const struct rec_field *f = rec_field_at(desc, i);
		json_t *property = of_value(f);

		put(property, "description", json_string(f->doc));
		put(properties, f->name, property);
		if (f->flags & REC_REQUIRED)
			(void)json_array_append_new(required, json_string(f->name));
	}
	if (json_array_size(required) > 0)
		put(schema, "required", take_ptr(required));
	return schema;
}

/* The record, and the names of its form, which may be left out. */
static json_t *of_parameters(void)
{
	json_t *schema = of_record(&rec_parameters);
	json_t *fields = json_object_get(schema, "properties");
	json_t *all = json_pack("{s{ss ss ss} s{ss ss ss}}", "apiVersion", "type", "string", "const",
		PARAMETERS_API_VERSION, "description", "The version of this form, only together with `kind`. It is also the default.",
		"kind", "type", "string", "const", PARAMETERS_KIND, "description",
		"The name of this form, only together with `apiVersion`. It is also the default.");

	(void)json_object_update(all, fields);
	put(schema, "properties", all);
	return schema;
}

/* --- objects ---------------------------------------------------------------------------------- */

static json_t *reference(const char *name)
{
	return json_pack("{ss+}", "$ref", "#/definitions/", name);
}

/* Wraps a schema as that of a member: {"properties": {name: schema}}. */
static json_t *member(const char *name, json_t *schema)
{
	return json_pack("{s{so}}", "properties", name, schema);
}

static json_t *has_value(const char *name, const char *value)
{
	json_t *schema = member(name, json_pack("{ss}", "const", value));

	put(schema, "required", json_pack("[s]", name));
	return schema;
}

/* A list of configurations, each for one driver. */
static json_t *of_configs(const char *driver)
{
	/* the form of another driver, which statd reads, too, is not described here */
	json_t *parameters = json_pack(
		"{so so}", "if", has_value("kind", "VfConfig"), "else", reference("parameters"));
	json_t *opaque = json_pack(
		"{so so}", "if", has_value("driver", driver), "then", member("parameters", parameters));

	return json_pack("{so}", "items", member("opaque", opaque));
}

static json_t *of_claims(const char *driver)
{
	json_t *schema = json_pack("{ss ss s{so so so}}", "$schema", DRAFT, "title",
		"Claims, claim templates and device classes with parameters for netclaim", "definitions",
		"parameters", of_parameters(), "configs", of_configs(driver),
		"devices", member("devices", member("config", reference("configs"))));
	/* of a class, a claim and a template */
	json_t *spec = member("config", reference("configs"));
	json_t *properties = json_object_get(spec, "properties");

	put(properties, "devices", member("config", reference("configs")));
	put(properties, "spec", reference("devices"));
	put(schema, "properties", json_pack("{so}", "spec", spec));
	return schema;
}

static json_t *of_node_config(void)
{
	return json_pack("{ss ss s{so}}", "$schema", DRAFT, "title", CONFIG_KIND, "properties", "spec",
		of_record(config_spec_table()));
}

int run_schema(struct statctl *s UNUSED, const struct request *request, struct err *err)
{
	const char *name = request->operands[0];

	if (name && !str_equal(name, "config")) {
		(void)err_set(err, ERR_INVALID, "unknown schema \"%.64s\": write config, or nothing for that of claims", name);
		return RUN_USAGE;
	}
	output_tree(request->format, name ? of_node_config() : of_claims(request->driver));
	return EXIT_SUCCESS;
}
