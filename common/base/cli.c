/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Command lines from one table.
 *
 * getopt_long(3) splits the command line. Its results are first stored, one string per option,
 * and written to the options struct when the whole line is parsed. So --help prints the
 * defaults wherever it occurs on the line, and if an option occurs twice the last one is used.
 *
 * --help and --version are two more rows after the program's own, so that help, suggestions and
 * getopt use the same list.
 */
#include "common/base/cli.h"

#include <assert.h>
#include <getopt.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"

#define EXIT_USAGE 2

/* getopt returns ROW_BASE + i for row i; short letters are below ROW_BASE. */
#define ROW_BASE 256

#define MAX_ROWS 64 /* options of a program; our programs have about a dozen */

#define HELP_WIDTH      80
#define HELP_MAX_COLUMN 32 /* where descriptions start at most */

static const struct cli_option builtin[] = {
	{.name = "help", .letter = 'h', .type = CLI_FLAG, .doc = "show this help and exit"},
	{.name = "version", .type = CLI_FLAG, .doc = "show the version and exit"},
};
enum { BUILTIN_HELP, BUILTIN_VERSION, N_BUILTIN };

static size_t n_rows(const struct cli *cli)
{
	return cli->n_options + N_BUILTIN;
}

static const struct cli_option *row(const struct cli *cli, size_t i)
{
	return i < cli->n_options ? &cli->options[i] : &builtin[i - cli->n_options];
}

/* The row for a value that getopt returned or left in optopt; n_rows() if there is none. */
static size_t row_of(const struct cli *cli, int c)
{
	if (c >= ROW_BASE)
		return (size_t)(c - ROW_BASE);
	for (size_t i = 0; i < n_rows(cli); i++)
		if (row(cli, i)->letter && row(cli, i)->letter == c)
			return i;
	return n_rows(cli);
}

/* --- help --------------------------------------------------------------------------------- */

static void put_choices(struct buf *b, const char *choices)
{
	const char *sep = "";

	while (*choices) {
		size_t len = strcspn(choices, "|");

		buf_puts(b, sep);
		buf_put(b, choices, len);
		choices += len;
		if (*choices)
			choices++;
		sep = strchr(choices, '|') ? ", " : " or ";
	}
}

static void put_option(struct buf *b, const struct cli_option *o)
{
	if (o->letter)
		buf_printf(b, "-%c, ", o->letter);
	else
		buf_puts(b, "    ");
	buf_printf(b, "--%s", o->name);
	if (o->type != CLI_FLAG)
		buf_printf(b, "=%s", o->arg);
}

static void put_default(struct buf *b, const struct cli_option *o, const void *value)
{
	switch (o->type) {
	case CLI_FLAG:
	case CLI_PATHS: break;
	case CLI_UINT:
		if (*(const int64_t *)value >= o->min) /* a lower value means that the option is off */
			buf_printf(b, " (default: %lld)", (long long)*(const int64_t *)value);
		break;
	case CLI_SECONDS: buf_printf(b, " (default: %g)", (double)*(const int64_t *)value / 1000); break;
	case CLI_TEXT:
	case CLI_PATH: {
		const char *text = *(const char *const *)value;

		if (text && *text)
			buf_printf(b, " (default: %s)", text);
	}
	}
}

static void put_doc(struct buf *b, const struct cli_option *o, const void *defaults)
{
	buf_puts(b, o->doc);
	if (o->choices) {
		buf_puts(b, ": ");
		put_choices(b, o->choices);
	}
	if (o->type == CLI_UINT || o->type == CLI_SECONDS)
		buf_printf(b, ", %lld to %lld", (long long)o->min, (long long)o->max);
	put_default(b, o, (const char *)defaults + o->offset);
}

/* Prints the words of text. The cursor is at column `at`; further lines begin at column
 * `indent`. */
static void print_wrapped(FILE *to, const char *text, size_t at, size_t indent)
{
	bool first = true;

	while (*text) {
		size_t len = strcspn(text, " ");

		if (!first && at + 1 + len > HELP_WIDTH) {
			fprintf(to, "\n%*s", (int)indent, "");
			at = indent;
		} else if (!first) {
			fputc(' ', to);
			at++;
		}
		fwrite(text, 1, len, to);
		at += len;
		text += len;
		text += strspn(text, " ");
		first = false;
	}
	fputc('\n', to);
}

/* Descriptions start two columns after the longest option that fits into HELP_MAX_COLUMN. */
static size_t doc_column(const struct cli *cli)
{
	size_t column = 0;

	for (size_t i = 0; i < n_rows(cli); i++) {
		cleanup_buf struct buf left = BUF_INIT;

		put_option(&left, row(cli, i));
		if (left.len + 4 <= HELP_MAX_COLUMN)
			column = MAX(column, left.len + 4);
	}
	return column;
}

static void print_option(
	FILE *to, const struct cli_option *o, const void *defaults, size_t column)
{
	cleanup_buf struct buf left = BUF_INIT, doc = BUF_INIT;

	put_option(&left, o);
	put_doc(&doc, o, defaults);
	fprintf(to, "  %s", left.data);
	if (left.len + 4 > column)
		fprintf(to, "\n%*s", (int)column, "");
	else
		fprintf(to, "%*s", (int)(column - left.len - 2), "");
	print_wrapped(to, doc.data, column, column);
}

void cli_help(const struct cli *cli, const void *defaults, FILE *to)
{
	size_t column = doc_column(cli);

	fprintf(to, "Usage: %s [OPTION]...%s%s\n", cli->program, cli->operands ? " " : "",
		cli->operands ? cli->operands : "");
	print_wrapped(to, cli->summary, 0, 0);
	fputs("\nOptions:\n", to);
	for (size_t i = 0; i < n_rows(cli); i++)
		print_option(to, row(cli, i), defaults, column);
	if (cli->help_tail)
		fprintf(to, "\n%s\n", cli->help_tail);
}

/* --- errors ------------------------------------------------------------------------------- */

__attribute__((noreturn, cold, format(printf, 2, 3))) static void wrong(
	const struct cli *cli, const char *fmt, ...)
{
	va_list ap;

	fprintf(stderr, "%s: ", cli->program);
	va_start(ap, fmt);
	vfprintf(stderr, fmt, ap);
	va_end(ap);
	fprintf(stderr, "\nTry '%s --help'.\n", cli->program);
	exit(EXIT_USAGE);
}


/* The Levenshtein distance, computed one row of the table at a time. */
static size_t distance(const char *a, size_t a_len, const char *b, size_t b_len)
{
	size_t costs[CLI_NEAR_MAX + 1];

	for (size_t j = 0; j <= b_len; j++)
		costs[j] = j;
	for (size_t i = 1; i <= a_len; i++) {
		size_t diagonal = costs[0];

		costs[0] = i;
		for (size_t j = 1; j <= b_len; j++) {
			size_t replaced = diagonal + (a[i - 1] != b[j - 1]);

			diagonal = costs[j];
			costs[j] = MIN(replaced, MIN(costs[j], costs[j - 1]) + 1);
		}
	}
	return costs[b_len];
}

static bool has_swapped_letters(const char *typed, const char *name, size_t len)
{
	size_t at = 0;

	while (at < len && typed[at] == name[at])
		at++;
	return at + 2 <= len && typed[at] == name[at + 1] && typed[at + 1] == name[at] &&
	       memcmp(typed + at + 2, name + at + 2, len - at - 2) == 0;
}

bool cli_is_near(const char *typed, size_t len, const char *name, size_t *ret_distance)
{
	size_t name_len = strlen(name);

	assert(name_len <= CLI_NEAR_MAX);
	if (len > CLI_NEAR_MAX)
		return false;
	*ret_distance = len == name_len && has_swapped_letters(typed, name, len) ? 1 : distance(typed, len, name, name_len);
	return *ret_distance <= name_len / 2;
}

bool cli_is_typo_of(const char *typed, size_t len, const char *name)
{
	size_t distance;

	return strlen(name) <= CLI_NEAR_MAX && cli_is_near(typed, len, name, &distance) && distance <= 2;
}

/* The option with the most similar name; NULL if none is similar enough. */
static const struct cli_option *nearest(const struct cli *cli, const char *typed, size_t len)
{
	const struct cli_option *best = NULL;
	size_t best_distance = SIZE_MAX, d;

	for (size_t i = 0; i < n_rows(cli); i++)
		if (cli_is_near(typed, len, row(cli, i)->name, &d) && d < best_distance) {
			best = row(cli, i);
			best_distance = d;
		}
	return best;
}

/* getopt also reports an abbreviation that fits several options as unknown. */
__attribute__((noreturn)) static void wrong_long(const struct cli *cli, const char *name)
{
	cleanup_buf struct buf fits = BUF_INIT;
	const struct cli_option *near;
	size_t len = strcspn(name, "=");
	int shown = (int)MIN(len, 64);

	for (size_t i = 0; i < n_rows(cli); i++)
		if (len && strncmp(row(cli, i)->name, name, len) == 0)
			buf_printf(&fits, " --%s", row(cli, i)->name);
	if (fits.len)
		wrong(cli, "option --%.*s is ambiguous:%s", shown, name, fits.data);
	near = nearest(cli, name, len);
	if (near)
		wrong(cli, "unknown option --%.*s; did you mean --%s?", shown, name,
			near->name);
	wrong(cli, "unknown option --%.*s", shown, name);
}

/* getopt returned '?': an unknown option, or a value for an option without one. */
__attribute__((noreturn)) static void wrong_option(const struct cli *cli, char **argv)
{
	if (optopt >= ROW_BASE)
		wrong(cli, "option --%s takes no value", row(cli, row_of(cli, optopt))->name);
	if (optopt)
		wrong(cli, "unknown option -%c", optopt);
	wrong_long(cli, argv[optind - 1] + 2);
}

static bool is_choice(const char *choices, const char *text)
{
	size_t len = strlen(text);

	while (*choices) {
		size_t choice_len = strcspn(choices, "|");

		if (choice_len == len && strncmp(choices, text, len) == 0)
			return true;
		choices += choice_len + (choices[choice_len] == '|');
	}
	return false;
}

/* --- parsing ------------------------------------------------------------------------------ */

static void apply_text(const struct cli *cli, const struct cli_option *o, const char *given,
	const char **value)
{
	cleanup_buf struct buf choices = BUF_INIT;

	if (o->choices && !is_choice(o->choices, given)) {
		put_choices(&choices, o->choices);
		wrong(cli, "option --%s: \"%s\" is not %s", o->name, given, choices.data);
	}
	if (o->type != CLI_TEXT && !*given)
		wrong(cli, "option --%s: the path is empty", o->name);
	*value = given;
}

/* At most three digits may follow the point. */
static bool parse_seconds(const char *text, int64_t max_s, int64_t *ret_ms)
{
	const size_t n_whole = strcspn(text, ".");
	const char *fraction = text + n_whole + (text[n_whole] == '.');
	const size_t n_fraction = strlen(fraction);
	cleanup_free char *digits = NULL;

	if (n_whole == 0 || n_fraction > 3)
		return false;
	digits = xasprintf("%.*s%s%s", (int)n_whole, text, fraction, &"000"[n_fraction]);
	return parse_i64(digits + MIN(strspn(digits, "0"), strlen(digits) - 1), 0, max_s * 1000, ret_ms) == 0;
}

static void apply(
	const struct cli *cli, const struct cli_option *o, const char *given, void *value)
{
	switch (o->type) {
	case CLI_FLAG: *(bool *)value = true; break;
	case CLI_TEXT:
	case CLI_PATH: apply_text(cli, o, given, value); break;
	case CLI_PATHS: {
		const char *path;

		apply_text(cli, o, given, &path);
		strlist_add(value, path);
		break;
	}
	case CLI_UINT:
		if (parse_i64(given, o->min, o->max, value) < 0)
			wrong(cli, "option --%s: \"%s\" is not a number from %lld to %lld",
				o->name, given, (long long)o->min, (long long)o->max);
		break;
	case CLI_SECONDS:
		if (!parse_seconds(given, o->max, value))
			wrong(cli, "option --%s: \"%s\" is not a number of seconds from 0 to %lld, such as 30 or 0.5",
				o->name, given, (long long)o->max);
		break;
	}
}

struct getopt_tables {
	struct option rows[MAX_ROWS + 1];
	char letters[1 + 2 * MAX_ROWS + 1];
};

static void fill_getopt_tables(const struct cli *cli, struct getopt_tables *t)
{
	char *letter = t->letters;

	/* with the colon getopt distinguishes a missing argument from an unknown option */
	*letter++ = ':';
	for (size_t i = 0; i < n_rows(cli); i++) {
		const struct cli_option *o = row(cli, i);

		t->rows[i] = (struct option){
			.name = o->name,
			.has_arg = o->type == CLI_FLAG ? no_argument : required_argument,
			.val = ROW_BASE + (int)i,
		};
		if (!o->letter)
			continue;
		*letter++ = o->letter;
		if (o->type != CLI_FLAG)
			*letter++ = ':';
	}
}

__attribute__((noreturn)) static void show(
	const struct cli *cli, size_t builtin_row, const void *defaults)
{
	if (builtin_row == BUILTIN_HELP)
		cli_help(cli, defaults, stdout);
	else
		printf("%s %s\n", cli->program, NETCLAIM_VERSION);
	exit(fflush(stdout) == 0 ? EXIT_SUCCESS : EXIT_FAILURE);
}

/* Collects the value of each row, NULL for a row that does not occur on the command line. Those of a list are added
 * to it at once. */
static void collect(const struct cli *cli, int argc, char **argv, void *options,
	const char *given[static MAX_ROWS])
{
	struct getopt_tables t = {};
	int c;

	fill_getopt_tables(cli, &t);
	opterr = 0;
	optind = 0; /* glibc: start anew */
	while ((c = getopt_long(argc, argv, t.letters, t.rows, NULL)) != -1) {
		size_t i = row_of(cli, c);

		if (c == '?')
			wrong_option(cli, argv);
		if (c == ':')
			wrong(cli, "option --%s needs a value",
				row(cli, row_of(cli, optopt))->name);
		if (i >= cli->n_options)
			show(cli, i - cli->n_options, options);
		given[i] = optarg ? optarg : "";
		if (cli->options[i].type != CLI_PATHS)
			continue;
		apply(cli, &cli->options[i], given[i], (char *)options + cli->options[i].offset);
		given[i] = NULL;
	}
}

void cli_parse(const struct cli *cli, int argc, char **argv, void *options, int *ret_first)
{
	const char *given[MAX_ROWS] = {NULL};

	assert(n_rows(cli) <= MAX_ROWS);
	collect(cli, argc, argv, options, given);
	for (size_t i = 0; i < cli->n_options; i++)
		if (given[i])
			apply(cli, &cli->options[i], given[i],
				(char *)options + cli->options[i].offset);
	if (!cli->operands && optind < argc)
		wrong(cli, "unexpected operand \"%s\"", argv[optind]);
	*ret_first = optind;
}

void cli_free(const struct cli *cli, void *options)
{
	for (size_t i = 0; i < cli->n_options; i++)
		if (cli->options[i].type == CLI_PATHS)
			strlist_fini((void *)((char *)options + cli->options[i].offset));
}

void cli_print_error(const char *fmt, ...)
{
	cleanup_buf struct buf line = BUF_INIT;
	va_list ap;

	va_start(ap, fmt);
	buf_vprintf(&line, fmt, ap);
	va_end(ap);
	str_sanitize(line.data);
	fprintf(stderr, "%s\n", line.data);
}
