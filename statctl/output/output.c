/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The writer for all commands.
 *
 * The printed text comes from other processes, and partly from users, so control characters
 * must not reach a terminal. JSON and YAML escape them, text and tables have question marks instead.
 */
#include "statctl/output/output.h"

#include <errno.h>
#include <inttypes.h>
#include <locale.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include <yaml.h>

#include "common/base/util.h"
#include "common/record/json_member.h"

#define LABEL_WIDTH 12

static const struct output_settings *settings;
static bool colourful;

static bool wants_colours(const char *color)
{
	const char *no_color = getenv("NO_COLOR");

	if (strcmp(color, "auto") != 0)
		return strcmp(color, "always") == 0;
	return output_is_terminal() && !(no_color && *no_color) &&
	       !str_equal(getenv("TERM"), "dumb");
}

void output_init(const struct output_settings *given)
{
	/* determines the width of characters */
	(void)setlocale(LC_CTYPE, "");
	settings = given;
	colourful = wants_colours(given->color);
}

const struct output_settings *output_settings(void)
{
	return settings;
}

bool output_is_terminal(void)
{
	return isatty(STDOUT_FILENO);
}

size_t output_width(int fd)
{
	const char *columns = getenv("COLUMNS");
	struct winsize size;
	int64_t n;

	if (columns && parse_i64(columns, 1, UINT16_MAX, &n) == 0)
		return (size_t)n;
	return ioctl(fd, TIOCGWINSZ, &size) == 0 && size.ws_col ? size.ws_col : 80;
}

void output_flush(void)
{
	if (fflush(stdout) == 0 && !ferror(stdout))
		return;
	fprintf(stderr, "statctl: standard output: %s\n", strerror(errno));
	exit(EXIT_FAILURE);
}

/* --- JSON and YAML ---------------------------------------------------------------------------- */

/* Jansson escapes only the controls of ASCII. It passes whole characters. */
static int put_escaped(const char *text, size_t len, void *ctx UNUSED)
{
	for (const char *end = text + len; text < end;) {
		unsigned code;
		const size_t control = (unsigned char)*text >= 0x7f ? utf8_control(text, &code) : 0;

		if (control > 0)
			printf("\\u%04x", code);
		else
			(void)putchar(*text);
		text += MAX(control, 1u);
	}
	return 0;
}

static void put_json(const json_t *tree, size_t flags)
{
	(void)json_dump_callback(tree, put_escaped, NULL, flags);
}

void output_json_line(json_t *tree)
{
	put_json(tree, JSON_COMPACT);
	(void)putchar('\n');
	json_decref(tree);
}

/* Whether any YAML reader takes the text for itself: it begins with a letter, has no character with a
 * meaning, and is no word for a boolean or null. All other texts are quoted. */
static bool is_plain_yaml(const char *text)
{
	static const char *const words[] = {
		"y", "n", "yes", "no", "true", "false", "on", "off", "null"};
	static const char safe[] =
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./";
	const size_t n_letters = 52;

	if (!*text || !memchr(safe, *text, n_letters) || text[strspn(text, safe)])
		return false;
	for (size_t i = 0; i < ARRAY_SIZE(words); i++)
		if (strcasecmp(text, words[i]) == 0)
			return false;
	return true;
}

static void emit(yaml_emitter_t *emitter, yaml_event_t *event, int is_made)
{
	if (is_made)
		(void)yaml_emitter_emit(emitter, event); /* output_flush() reports a failed write */
}

static void emit_scalar(yaml_emitter_t *emitter, const char *text, size_t len, bool is_plain)
{
	yaml_event_t e;

	emit(emitter, &e, yaml_scalar_event_initialize(&e, NULL, NULL, (const yaml_char_t *)text, (int)len, is_plain, !is_plain,
		is_plain ? YAML_PLAIN_SCALAR_STYLE : YAML_DOUBLE_QUOTED_SCALAR_STYLE));
}

static void emit_node(yaml_emitter_t *emitter, const json_t *node)
{
	const char *text = json_string_value(node);
	yaml_event_t e;

	if (json_is_array(node)) {
		emit(emitter, &e, yaml_sequence_start_event_initialize(&e, NULL, NULL, true, YAML_BLOCK_SEQUENCE_STYLE));
		JSON_FOR_EACH (value, node)
			emit_node(emitter, value);
		emit(emitter, &e, yaml_sequence_end_event_initialize(&e));
	} else if (json_is_object(node)) {
		emit(emitter, &e, yaml_mapping_start_event_initialize(&e, NULL, NULL, true, YAML_BLOCK_MAPPING_STYLE));
		JSON_FOR_EACH_MEMBER (key, value, node) {
			emit_scalar(emitter, key, strlen(key), is_plain_yaml(key));
			emit_node(emitter, value);
		}
		emit(emitter, &e, yaml_mapping_end_event_initialize(&e));
	} else if (text) {
		emit_scalar(emitter, text, json_string_length(node), strlen(text) == json_string_length(node) && is_plain_yaml(text));
	} else {
		cleanup_free char *json = json_dumps(node, JSON_ENCODE_ANY);

		emit_scalar(emitter, json, strlen(json), true);
	}
}

/* All characters beyond ASCII are escaped, so none can change what a terminal shows. */
static void put_yaml(const json_t *tree)
{
	yaml_emitter_t emitter;
	yaml_event_t e;

	if (!yaml_emitter_initialize(&emitter))
		out_of_memory();
	yaml_emitter_set_output_file(&emitter, stdout);
	yaml_emitter_set_width(&emitter, -1);
	emit(&emitter, &e, yaml_stream_start_event_initialize(&e, YAML_UTF8_ENCODING));
	emit(&emitter, &e, yaml_document_start_event_initialize(&e, NULL, NULL, NULL, true));
	emit_node(&emitter, tree);
	emit(&emitter, &e, yaml_document_end_event_initialize(&e, true));
	yaml_emitter_delete(&emitter);
}

void output_tree(enum output_format format, json_t *tree)
{
	if (format == OUTPUT_YAML) {
		put_yaml(tree);
	} else {
		put_json(tree, JSON_INDENT(2));
		(void)putchar('\n');
	}
	json_decref(tree);
}

/* --- text ------------------------------------------------------------------------------------- */

/* ECMA-48: select graphic rendition */
static const char *const tints[] = {
	[TINT_NONE] = "",
	[TINT_GOOD] = "\033[32m",
	[TINT_BAD] = "\033[31m",
	[TINT_HEAD] = "\033[1m",
};

void output_tint_on(enum tint tint)
{
	if (colourful)
		(void)fputs(tints[tint], stdout);
}

void output_tint_off(enum tint tint)
{
	if (colourful && tint != TINT_NONE)
		(void)fputs("\033[0m", stdout);
}

__attribute__((format(printf, 2, 0))) static void put_text(
	enum tint tint, const char *fmt, va_list ap)
{
	cleanup_free char *text = NULL;

	if (vasprintf(&text, fmt, ap) < 0)
		abort();
	str_sanitize(text);
	output_tint_on(tint);
	(void)fputs(text, stdout);
	output_tint_off(tint);
	(void)putchar('\n');
}

void output_line(enum tint tint, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	put_text(tint, fmt, ap);
	va_end(ap);
}

void output_field(const char *label, enum tint tint, const char *fmt, ...)
{
	va_list ap;

	printf("  %-*s ", LABEL_WIDTH, label);
	va_start(ap, fmt);
	put_text(tint, fmt, ap);
	va_end(ap);
}

void output_blank(void)
{
	(void)putchar('\n');
}

char *output_ago(int64_t then, int64_t now, char out[static AGO_SIZE])
{
	static const struct {
		int64_t seconds;
		const char *name;
	} units[] = {{86400, "d"}, {3600, "h"}, {60, "min"}, {1, "s"}};
	int64_t seconds = (now - then) / 1000;

	(void)snprintf(out, AGO_SIZE, "just now");
	for (size_t i = 0; i < ARRAY_SIZE(units); i++)
		if (seconds >= units[i].seconds) {
			(void)snprintf(out, AGO_SIZE, "%" PRId64 " %s ago",
				seconds / units[i].seconds, units[i].name);
			break;
		}
	return out;
}

/* --- progress --------------------------------------------------------------------------------- */

void output_progress(const char *reason)
{
	cleanup_free char *text = xstrdup(reason);

	if (!isatty(STDERR_FILENO))
		return;
	str_sanitize(text);
	fprintf(stderr, "\r\033[Kwaiting: %.*s", (int)output_width(STDERR_FILENO) - 10, text);
}

void output_progress_end(void)
{
	if (isatty(STDERR_FILENO))
		fputs("\r\033[K", stderr);
}
