/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * Command line parsing, --help and --version from one table of options.
 */

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "common/base/err.h"

enum cli_type {
	CLI_TEXT, /* const char * */
	CLI_PATH, /* const char *, completed as a file; must not be empty */
	CLI_PATHS, /* struct strlist; may be given several times */
	CLI_FLAG, /* bool */
	CLI_UINT, /* int64_t within min..max */
	CLI_SECONDS, /* int64_t milliseconds, given as up to max seconds with an optional fraction */
};

struct cli_option {
	const char *name; /* long name, without dashes */
	char letter;      /* short form, or 0 */
	enum cli_type type;
	size_t offset;       /* in the options struct */
	const char *arg;     /* placeholder in --help, NULL for flags */
	const char *doc;     /* one line; the default is appended to it */
	int64_t min, max;    /* CLI_UINT, CLI_SECONDS */
	const char *choices; /* CLI_TEXT: the allowed values, "a|b|c"; NULL: any */
};

/* The members that most rows have: {CLI_OPTION(struct s, path, "config", CLI_PATH, "FILE", "..."), .letter = 'c'} */
#define CLI_OPTION(s, member, name_, type_, arg_, doc_)                                        \
	.name = name_, .type = type_, .offset = offsetof(s, member), .arg = arg_, .doc = doc_

struct cli {
	const char *program;
	const char *summary;  /* one line */
	const char *operands; /* synopsis of the operands; NULL: none are allowed */
	const struct cli_option *options;
	size_t n_options;
	const char *help_tail; /* more text for --help, or NULL */
};

/* Parses argv into options, which holds the defaults before the call. Every program also has
 * --help (-h) and --version, which print and exit(0). Options and operands may be mixed; "--"
 * ends the options. On return the operands are the last elements of argv, beginning at
 * *ret_first. Strings point into argv. If an option occurs twice the last one is used. An
 * invalid command line prints the error and exits with status 2. */
void cli_parse(const struct cli *cli, int argc, char **argv, void *options, int *ret_first);
/* Frees what cli_parse() has allocated: the lists. */
void cli_free(const struct cli *cli, void *options);
/* Prints the text of --help. */
void cli_help(const struct cli *cli, const void *defaults, FILE *to);

/* Whether `typed` (len bytes) is similar enough to name to suggest it: at most half of name
 * differs. The name with the smallest *ret_distance is the best suggestion. name has at most
 * CLI_NEAR_MAX bytes. */
#define CLI_NEAR_MAX 32 /* longer than any option's, field's or command's name */
bool cli_is_near(const char *typed, size_t len, const char *name, size_t *ret_distance);
/* Whether it is near, and differs by at most two characters. False for a longer name. */
bool cli_is_typo_of(const char *typed, size_t len, const char *name);

/* Prints a line to standard error, without characters that a terminal would act on. */
void cli_print_error(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
