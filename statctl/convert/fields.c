/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A section removes fields from a shallow copy of its object. The document does not change, so the
 * values that were read stay valid and keep their lines.
 */
#include "statctl/convert/fields.h"

#include <inttypes.h>
#include <strings.h>

#include "common/record/json_member.h"

/* --- the conversion ----------------------------------------------------------------------- */

void conversion_init(struct conversion *c, const char *file, unsigned line)
{
	*c = (struct conversion){
		.file = xstrdup(file),
		.object = xstrdup("NetworkAttachmentDefinition"),
		.line = line,
		.network = json_object(),
		.parameters = json_object(),
	};
}

void conversion_fini(struct conversion *c)
{
	free(c->file);
	free(c->object);
	json_decref(c->network);
	json_decref(c->parameters);
	free(c->gateways[0]);
	free(c->gateways[1]);
	strlist_fini(&c->remarks);
	*c = (struct conversion){};
}

bool conversion_has_type(const struct conversion *c, const char *type)
{
	return str_equal(text_at(c->network, "type"), type);
}

void conversion_set(struct conversion *c, const char *name, json_t *value)
{
	(void)json_object_set_new(c->network, name, value);
}

void conversion_set_parameter(
	struct conversion *c, const char *group, const char *name, json_t *value)
{
	(void)json_object_set_new(
		group ? json_get_or_add(c->parameters, group, json_object) : c->parameters,
		name, value);
}

json_t *conversion_parameter(const struct conversion *c, const char *group, const char *name)
{
	return json_object_get(
		group ? json_object_get(c->parameters, group) : c->parameters, name);
}

/* --- remarks ------------------------------------------------------------------------------ */

static const char *separator(const struct section *s, const char *name)
{
	return name && *name != '[' && *s->path ? "." : "";
}

unsigned section_line(const struct section *s, const char *name)
{
	const struct doc *doc = s->c->doc;
	unsigned line = doc && name ? doc_line(doc, json_object_get(s->value, name)) : 0;

	if (doc && name && *name == '[' && json_is_array(s->value))
		line = doc_line(doc, json_array_get(s->value, strtoul(name + 1, NULL, 10)));
	if (doc && !line)
		line = doc_line(doc, s->value);
	return line ? line : s->c->line;
}

void section_remark(const struct section *s, const char *name, enum remark_level level,
	const char *fmt, ...)
{
	static const char *const words[] = {
		[REMARK_NOTE] = "note",
		[REMARK_INCOMPLETE] = "incomplete",
		[REMARK_ERROR] = "error",
	};
	cleanup_buf struct buf text = BUF_INIT;
	va_list ap;

	va_start(ap, fmt);
	buf_vprintf(&text, fmt, ap);
	va_end(ap);
	strlist_printf(&s->c->remarks, "%s:%u: %s: %s: %s%s%.253s: %s", s->c->file,
		section_line(s, name), words[level], s->c->object, s->path, separator(s, name),
		name ? name : "", text.data);
	s->c->worst = MAX(s->c->worst, level);
}

/* --- fields ------------------------------------------------------------------------------- */

/* Of several spellings Go takes the last one. The others stay unread. */
const json_t *section_any(struct section *s, const char *name)
{
	const json_t *found = NULL;
	const char *found_key = NULL;

	JSON_FOR_EACH_MEMBER (key, value, s->value) {
		if ((s->c->has_exact_names ? strcmp : strcasecmp)(key, name) != 0 ||
			json_is_null(value))
			continue;
		found = value;
		found_key = key;
	}
	if (found_key)
		(void)json_object_del(s->unread, found_key);
	return found;
}

static const json_t *of_type(
	const struct section *s, const char *name, const json_t *value, json_type type)
{
	static const char *const names[] = {
		[JSON_OBJECT] = "an object",
		[JSON_ARRAY] = "a list",
		[JSON_STRING] = "a text in quotes",
		[JSON_INTEGER] = "a whole number without quotes",
		[JSON_TRUE] = "true or false without quotes",
	};

	if (!value || json_typeof(value) == type || (type == JSON_TRUE && json_is_false(value)))
		return value;
	section_remark(s, name, REMARK_ERROR, "must be %s", names[type]);
	return NULL;
}

const char *section_text(struct section *s, const char *name)
{
	const char *text =
		json_string_value(of_type(s, name, section_any(s, name), JSON_STRING));

	return text && *text ? text : NULL;
}

const char *section_checked(
	struct section *s, const char *name, int (*check)(const char *, struct err *))
{
	const char *text = section_text(s, name);
	struct err err;

	if (!text || check(text, &err) == 0)
		return text;
	section_remark(s, name, REMARK_ERROR, "%s", err.message);
	return NULL;
}

char *section_spelled(struct section *s, const char *name, char *(*spelling)(const char *),
	int (*check)(const char *, struct err *))
{
	const char *given = section_text(s, name);
	cleanup_free char *text = given ? spelling(given) : NULL;
	struct err err;

	if (!text)
		text = xstrdup_opt(given);
	if (!text || check(text, &err) == 0)
		return take_ptr(text);
	section_remark(s, name, REMARK_ERROR, "%s", err.message);
	return NULL;
}

/* Cuts the first word off a list like "a|b". The caller frees it; NULL at the end. */
static char *next_word(const char **words)
{
	const char *word = *words;
	const size_t len = strcspn(word, "|");

	*words += len + (word[len] == '|');
	return len ? xmemdup0(word, len) : NULL;
}

const char *section_choice(struct section *s, const char *name, const char *choices)
{
	const char *text = section_text(s, name);

	for (const char *rest = choices; text && *rest;) {
		cleanup_free char *choice = next_word(&rest);

		if (str_equal(text, choice))
			return text;
	}
	if (text)
		section_remark(
			s, name, REMARK_ERROR, "\"%.64s\" is not one of %s", text, choices);
	return NULL;
}

struct rec_int section_int(struct section *s, const char *name, int64_t min, int64_t max)
{
	const json_t *value = of_type(s, name, section_any(s, name), JSON_INTEGER);
	const int64_t number = json_integer_value(value);

	if (!value || (number >= min && number <= max))
		return (struct rec_int){number, value != NULL};
	section_remark(s, name, REMARK_ERROR, "%" PRId64 " is not from %" PRId64 " to %" PRId64,
		number, min, max);
	return (struct rec_int){};
}

struct rec_bool section_bool(struct section *s, const char *name)
{
	const json_t *value = of_type(s, name, section_any(s, name), JSON_TRUE);

	return (struct rec_bool){json_is_true(value), value != NULL};
}

static bool has_content(const json_t *value)
{
	return json_is_true(value) || json_number_value(value) > 0 ||
	       json_number_value(value) < 0 || json_string_length(value) > 0 ||
	       json_array_size(value) > 0 || json_object_size(value) > 0;
}

void section_drop(
	struct section *s, const char *names, enum remark_level level, const char *text)
{
	while (*names) {
		cleanup_free char *name = next_word(&names);

		if (name && has_content(section_any(s, name)))
			section_remark(s, name, level, "%s", text);
	}
}

/* --- sections ----------------------------------------------------------------------------- */

struct section section_open(struct conversion *c, const json_t *value, const char *path)
{
	struct section s = {.c = c, .value = value};

	if (json_is_object(value))
		s.unread = allocated(json_copy((json_t *)(uintptr_t)value));
	(void)snprintf(s.path, sizeof(s.path), "%s", path);
	return s;
}

static struct section open_below(
	const struct section *s, const char *name, const json_t *value, json_type type)
{
	cleanup_free char *path = xasprintf("%s%s%s", s->path, separator(s, name), name);

	return section_open(s->c, of_type(s, name, value, type), path);
}

struct section section_object(struct section *s, const char *name)
{
	return open_below(s, name, section_any(s, name), JSON_OBJECT);
}

struct section section_list(struct section *s, const char *name)
{
	return open_below(s, name, section_any(s, name), JSON_ARRAY);
}

struct section section_element(const struct section *list, size_t index, json_type type)
{
	cleanup_free char *name = xasprintf("[%zu]", index);

	return open_below(list, name, json_array_get(list->value, index), type);
}

void section_skip_rest(struct section *s)
{
	json_decref(take_ptr(s->unread));
}

void section_report_rest(struct section *s, enum remark_level level, const char *text)
{
	JSON_FOR_EACH_MEMBER (key, value, s->unread)
		if (!json_is_null(value))
			section_remark(s, key, level, "%s", text);
	section_skip_rest(s);
}

void section_close(struct section *s)
{
	section_report_rest(s, REMARK_INCOMPLETE,
		"is not known here, and left out: correct its name or place, or remove it if it has no effect");
}

void section_close_annotations(struct section *s, const char *result)
{
	cleanup_free char *text = xasprintf(
		"is left out, since %s has no annotations: adapt any program that reads it",
		result);

	(void)section_any(s, "kubectl.kubernetes.io/last-applied-configuration");
	section_report_rest(s, REMARK_NOTE, text);
}

void section_close_metadata(struct section *s, const char *result)
{
	/* what the API server writes */
	static const char *const records[] = {"uid", "resourceVersion", "generation",
		"creationTimestamp", "managedFields", "selfLink"};
	cleanup_free char *text = xasprintf(
		"is left out, since %s is not an object: adapt any program that relies on it",
		result);

	for (size_t i = 0; i < ARRAY_SIZE(records); i++)
		(void)section_any(s, records[i]);
	section_drop(s, "labels|ownerReferences|finalizers|generateName", REMARK_NOTE, text);
	section_close(s);
}
