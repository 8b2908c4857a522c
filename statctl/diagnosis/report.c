/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/diagnosis/report.h"

#include <stdarg.h>
#include <string.h>

#include "common/record/json_member.h"

/* --- collecting --------------------------------------------------------------------------- */

__attribute__((format(printf, 3, 0))) static struct check *add_check(
	struct device_report *r, struct check check, const char *format, va_list args)
{
	struct buf text = BUF_INIT;

	buf_vprintf(&text, format, args);
	check.text = buf_take(&text);
	LIST_ADD(&r->checks, check);
	return &r->checks.v[r->checks.n - 1];
}

void report_good(struct device_report *r, const char *name, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	(void)add_check(r, (struct check){name, .result = CHECK_GOOD}, format, args);
	va_end(args);
}

void report_unchecked(struct device_report *r, const char *name, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	(void)add_check(r, (struct check){name, .result = CHECK_NOT_MADE}, format, args);
	va_end(args);
}

struct check *report_bad(
	struct device_report *r, const char *name, const char *cure, const char *format, ...)
{
	struct check *added;
	va_list args;

	va_start(args, format);
	added = add_check(
		r, (struct check){name, CHECK_BAD, .cure = xstrdup_opt(cure)}, format, args);
	va_end(args);
	return added;
}

void report_fini(struct device_report *r)
{
	LIST_FOR_EACH (struct check, check, &r->checks) {
		free(check->text);
		free(check->cure);
	}
	free(r->checks.v);
	strlist_fini(&r->hints);
}

static enum check_result worst_of(const struct device_report *reports, size_t n)
{
	enum check_result worst = CHECK_GOOD;

	ARRAY_FOR_EACH (const struct device_report, r, reports, n)
		LIST_FOR_EACH (const struct check, check, &r->checks)
			worst = check_result_worse(worst, check->result);
	return worst;
}

/* --- for programs ------------------------------------------------------------------------- */

static json_t *tree_of_device(const struct device_report *r)
{
	json_t *checks = json_array();

	LIST_FOR_EACH (const struct check, c, &r->checks)
		(void)json_array_append_new(checks,
			json_pack("{ss ss ss ss* sb}", "check", c->name, "result",
				check_result_names[c->result], "message", c->text, "cure",
				c->cure, "dropsConnection", c->drops_connection));
	return json_pack("{ss ss* ss so so}", "device", r->device, "interface", r->interface,
		"result", check_result_names[worst_of(r, 1)], "checks", checks, "hints",
		json_of_strings(&r->hints));
}

static json_t *tree_of(const struct device_report *reports, size_t n, const char *connection)
{
	json_t *devices = json_array();

	ARRAY_FOR_EACH (const struct device_report, r, reports, n)
		(void)json_array_append_new(devices, tree_of_device(r));
	return json_pack("{ss ss* so}", "result", check_result_names[worst_of(reports, n)],
		"connection", connection, "devices", devices);
}

/* --- for people --------------------------------------------------------------------------- */

static void print_checks(const struct device_report *r)
{
	output_line(TINT_HEAD, "device %s%s%s", r->device, r->interface ? " as " : "",
		r->interface ? r->interface : "");
	LIST_FOR_EACH (const struct check, c, &r->checks)
		output_field(c > r->checks.v && str_equal(c[-1].name, c->name) ? "" : c->name,
			check_result_tints[c->result], "%s%s",
			c->result == CHECK_NOT_MADE ? "not checked: " : "", c->text);
}

/* Devices share the pod's rules, so several may find the same fault. Causes that follow each other share their cure. */
static void print_causes(const struct device_report *reports, size_t n)
{
	cleanup_strlist struct strlist said = {};
	const char *cure = NULL;

	ARRAY_FOR_EACH (const struct device_report, r, reports, n)
		LIST_FOR_EACH (const struct check, c, &r->checks) {
			if (!c->cure || strlist_has(&said, c->text))
				continue;
			if (cure && !str_equal(cure, c->cure))
				output_line(TINT_NONE, "Cure: %s.", cure);
			output_line(TINT_BAD, "Likely cause%s%s: %s.", n > 1 ? " for " : "",
				n > 1 ? r->device : "", c->text);
			strlist_add(&said, c->text);
			cure = c->cure;
		}
	if (cure)
		output_line(TINT_NONE, "Cure: %s.", cure);
}

static void print_omissions(const struct device_report *reports, size_t n)
{
	cleanup_strlist struct strlist names = {};
	cleanup_free char *list = NULL;

	ARRAY_FOR_EACH (const struct device_report, r, reports, n)
		LIST_FOR_EACH (const struct check, c, &r->checks)
			if (c->result == CHECK_NOT_MADE)
				strlist_add_once(&names, c->name);
	list = strlist_join(&names, ", ");
	output_line(TINT_NONE, "No fault was found in what could be checked. Not checked: %s.",
		list);
}

enum check_result reports_print(enum output_format format, const struct device_report *reports,
	size_t n, const char *connection)
{
	const enum check_result worst = worst_of(reports, n);

	if (format != OUTPUT_TABLE) {
		output_tree(format, tree_of(reports, n, connection));
		return worst;
	}
	ARRAY_FOR_EACH (const struct device_report, r, reports, n)
		print_checks(r);
	output_blank();
	ARRAY_FOR_EACH (const struct device_report, r, reports, n)
		for (size_t i = 0; i < r->hints.n; i++)
			output_line(TINT_NONE, "%s", r->hints.v[i]);
	if (worst == CHECK_BAD) {
		print_causes(reports, n);
		return worst;
	}
	output_line(TINT_NONE, "%s",
		connection
			? "diagnose sends no packet to the other host, so it knows nothing of that host or of the way beyond the router."
			: "To check the routes and filters of one connection, add 'to ADDRESS:PORT' or 'from ADDRESS:PORT'.");
	if (worst == CHECK_GOOD)
		output_line(TINT_GOOD, "No fault was found.");
	else
		print_omissions(reports, n);
	return worst;
}
