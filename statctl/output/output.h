/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Standard output: JSON and YAML for programs, tables and text for people. table.h prints tables.
 */

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

enum output_format { OUTPUT_TABLE, OUTPUT_WIDE, OUTPUT_JSON, OUTPUT_YAML, OUTPUT_NAME, OUTPUT_SVG };

struct output_settings {
	const char *color; /* auto, always or never */
	bool no_trunc;     /* shorten nothing, also on a terminal */
	bool no_headers;
};

/* Call once before the other functions. With "auto" only terminals get colours, unless NO_COLOR is set
 * (no-color.org) or TERM is dumb. settings is borrowed. */
void output_init(const struct output_settings *settings);
const struct output_settings *output_settings(void);
/* Whether standard output is a terminal. */
bool output_is_terminal(void);
/* The columns of the terminal: COLUMNS, or what the terminal reports; 80 if neither is known. */
size_t output_width(int fd);
/* Writes all buffered output. If that fails (disk full, reader gone) it prints an error and
 * exits with status 1. */
void output_flush(void);

/* --- JSON and YAML ---------------------------------------------------------------------------- */

/* Each of these frees the tree. */
void output_tree(enum output_format format, json_t *tree); /* OUTPUT_JSON, indented, or OUTPUT_YAML */
void output_json_line(json_t *tree);                       /* on one line */

/* --- text ------------------------------------------------------------------------------------- */

enum tint { TINT_NONE, TINT_GOOD, TINT_BAD, TINT_HEAD };

/* Print a line of text, and a label followed by coloured text. They add the newline and replace
 * control characters. */
void output_line(enum tint tint, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void output_field(const char *label, enum tint tint, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
void output_blank(void);
/* Print the codes before and after coloured text, or nothing. */
void output_tint_on(enum tint tint);
void output_tint_off(enum tint tint);

#define AGO_SIZE sizeof("9223372036854775807 d ago")
/* Formats an age: "12 s ago", "3 min ago", "5 h ago", "2 d ago", or "just now" for a time in
 * the future. Both times are wall clock in milliseconds. Returns out. */
char *output_ago(int64_t then_ms, int64_t now_ms, char out[static AGO_SIZE]);

/* Shows what a command waits for, if standard error is a terminal: one line, which the next one replaces. */
void output_progress(const char *reason);
void output_progress_end(void);
