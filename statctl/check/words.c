/* SPDX-License-Identifier: Apache-2.0 */
/* The phrases are those of the rows of parameters, in their order. */
#include "statctl/check/words.h"

#include <string.h>

#include "common/parameters/parameter.h"
#include "common/record/json_member.h"

static void put_value(const json_t *value, struct buf *out)
{
	if (json_is_string(value))
		buf_puts(out, json_string_value(value));
	else if (json_is_integer(value))
		buf_printf(out, "%" JSON_INTEGER_FORMAT, json_integer_value(value));
	else if (json_is_boolean(value))
		buf_puts(out, json_is_true(value) ? "on" : "off");
}

static void say(const char *text, const char *name, const json_t *value, struct buf *out)
{
	if (!text || (json_is_false(value) && !strchr(text, '$')))
		return;
	if (out->len && *text != ' ')
		buf_puts(out, ", ");
	else if (!out->len)
		text += strspn(text, " ");
	for (; *text; text++) {
		if (*text == '$')
			put_value(value, out);
		else if (*text == '@')
			buf_puts(out, name);
		else
			buf_put(out, text, 1);
	}
}

static void say_record(const struct rec_desc *desc, const json_t *record, struct buf *out);

/* Of a field's value, or of one element of it. */
static void say_value(const struct rec_field *field, const json_t *value, struct buf *out)
{
	const char *phrase = parameter_phrase(field);

	if (phrase && strchr(phrase, '@')) {
		JSON_FOR_EACH_MEMBER (name, member, value)
			say(phrase, name, member, out);
		return;
	}
	say(phrase, "", value, out);
	if (field->sub)
		say_record(field->sub, value, out);
}

static void say_record(const struct rec_desc *desc, const json_t *record, struct buf *out)
{
	for (size_t i = 0; i < desc->n_fields; i++) {
		const struct rec_field *field = rec_field_at(desc, i);
		const json_t *value = json_object_get(record, field->name);

		JSON_FOR_EACH (element, value)
			say_value(field, element, out);
		if (field->flags & REC_KEEPS_EMPTY && value && json_array_size(value) == 0) {
			say(parameter_phrase(field), "", value, out);
			buf_puts(out, " denied");
		}
		if (value && !json_is_array(value))
			say_value(field, value, out);
	}
}

void words_of_config(const struct device_config *config, struct buf *out)
{
	json_auto_t *tree = rec_encode(&rec_device_config, config);
	cleanup_buf struct buf words = BUF_INIT;

	say_record(&rec_device_config, tree, &words);
	if (words.len)
		buf_put(out, words.data, words.len);
}
