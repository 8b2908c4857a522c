/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/planning/plan_output.h"

#include "common/record/json_member.h"
#include "statctl/output/results.h"

#define MAX_REASONS 5 /* why pods would not start, in the text of one subject */

/* --- JSON --------------------------------------------------------------------------------- */

/* Those with this result. key: the member for their names. */
static json_t *encode_findings(
	const struct plan_findings *findings, enum check_result result, const char *key)
{
	json_t *list = json_array();

	LIST_FOR_EACH (const struct plan_finding, each, findings)
		if (each->result == result)
			(void)json_array_append_new(
				list, json_pack("{ss so}", "reason", each->reason, key,
					      json_of_strings(&each->names)));
	return list;
}

static json_t *encode_subject(const struct plan_subject *s)
{
	json_t *nodes =
		json_pack("{sI so so so so}", "selected", (json_int_t)s->n_selected, "offering",
			json_of_strings(&s->offering), "losing", json_of_strings(&s->losing),
			"notOffering", encode_findings(&s->not_offering, CHECK_BAD, "nodes"),
			"notChecked", encode_findings(&s->findings, CHECK_NOT_MADE, "nodes"));
	json_t *pods = json_pack("{so so so}", "changing", json_of_strings(&s->changing),
		"keepingOldSettings", json_of_strings(&s->keeping), "notStartingAgain",
		json_of_strings(&s->stopping));

	return json_pack("{ss ss so so so so so so so so ss}", "name", s->name, "change",
		plan_subject_change(s), "fields", json_of_strings(&s->fields), "nodes", nodes,
		"pods", pods, "keptFields", json_of_strings(&s->kept_fields), "warnings",
		encode_findings(&s->findings, CHECK_GOOD, "nodes"), "problems",
		encode_findings(&s->findings, CHECK_BAD, "nodes"), "whyNotStarting",
		encode_findings(&s->why_stopping, CHECK_BAD, "pods"), "newDefaults",
		encode_findings(&s->new_defaults, CHECK_GOOD, "pods"), "result",
		check_result_names[plan_subject_result(s)]);
}

static json_t *encode_with_results(const struct plan_findings *findings)
{
	json_t *list = json_array();

	LIST_FOR_EACH (const struct plan_finding, each, findings)
		(void)json_array_append_new(
			list, json_pack("{ss so ss}", "reason", each->reason, "nodes",
				      json_of_strings(&each->names), "result",
				      check_result_names[each->result]));
	return list;
}

static json_t *encode_report(const struct plan_report *report)
{
	json_t *networks = json_array(), *pools = json_array();

	LIST_FOR_EACH (const struct plan_subject, s, &report->subjects)
		(void)json_array_append_new(
			s->is_network ? networks : pools, encode_subject(s));
	return json_pack("{ss so so so so}", "result",
		check_result_names[plan_report_result(report)], "networks", networks, "pools",
		pools, "requirements", encode_with_results(&report->requirements), "findings",
		encode_with_results(&report->findings));
}

/* --- text --------------------------------------------------------------------------------- */

/* bad: the words for a finding with that result. */
static void print_findings(const struct plan_findings *findings, const char *bad)
{
	LIST_FOR_EACH (const struct plan_finding, each, findings) {
		cleanup_free char *nodes = format_strings(&each->names);
		const bool is_bad = each->result == CHECK_BAD,
			   is_warning = each->result == CHECK_GOOD;
		const char *other = is_warning ? "warning" : "not checked",
			   *link = is_warning ? " for " : " on ";

		output_line(is_bad ? TINT_BAD : TINT_NONE, "  %s%s%s: %s", is_bad ? bad : other,
			*nodes ? link : "", nodes, each->reason);
	}
}

static void print_pods(const struct strlist *pods, const char *what)
{
	cleanup_free char *names = format_strings(pods);

	if (pods->n > 0)
		output_line(TINT_NONE, "  %zu running pod%s would %s: %s", pods->n,
			plural(pods->n), what, names);
}

static void print_head(const struct plan_subject *s)
{
	cleanup_free char *fields = format_strings(&s->fields);
	cleanup_buf struct buf head = BUF_INIT;

	buf_printf(&head, "%s%s: %s", s->is_network ? "" : "pool ", s->name,
		plan_subject_change(s));
	if (*fields)
		buf_printf(&head, " (%s)", fields);
	if (s->n_selected > 0)
		buf_printf(&head, "; %zu of %zu node%s can offer it", s->offering.n,
			s->n_selected, plural(s->n_selected));
	else if (s->stays && plan_subject_result(s) == CHECK_BAD)
		buf_puts(&head,
			"; it selects no node: compare its nodeSelector with 'kubectl get nodes --show-labels'");
	output_line(check_result_tints[plan_subject_result(s)], "%s", head.data);
}

static void print_subject(const struct plan_subject *s)
{
	cleanup_free char *kept = format_strings(&s->kept_fields),
			  *losing = format_strings(&s->losing);
	cleanup_free char *keeping = xasprintf("keep the old %s until restarted", kept);

	print_head(s);
	LIST_FOR_EACH (const struct plan_finding, each, &s->not_offering) {
		cleanup_free char *nodes = format_strings(&each->names);

		output_line(TINT_NONE, "  %s cannot offer it: %s", nodes, each->reason);
	}
	if (*losing)
		output_line(TINT_NONE, "  it works on %s now, and would be lost there", losing);
	print_findings(&s->findings, "problem");
	print_pods(&s->changing,
		s->keeping.n > 0 ? "get a part of the change at once" : "get the change");
	print_pods(&s->keeping, keeping);
	print_pods(&s->stopping, s->offering.n > 0
					 ? "keep running, but not start again on the same node"
					 : "keep running, but not start again");
	for (size_t i = 0; i < MIN(s->why_stopping.n, (size_t)MAX_REASONS); i++) {
		cleanup_free char *pods = format_strings(&s->why_stopping.v[i].names);

		output_line(TINT_NONE, "    %s: %s", pods, s->why_stopping.v[i].reason);
	}
	if (s->why_stopping.n > MAX_REASONS)
		output_line(TINT_NONE, "    -o json has the other reasons");
	LIST_FOR_EACH (const struct plan_finding, each, &s->new_defaults) {
		cleanup_free char *pods = format_strings(&each->names);

		output_line(TINT_NONE, "  after the update, %s would %s", pods, each->reason);
	}
}

static void print_section(
	const char *title, const struct plan_findings *findings, const char *bad)
{
	if (findings->n == 0)
		return;
	output_blank();
	output_line(TINT_HEAD, "%s", title);
	print_findings(findings, bad);
}

static void print_last_line(const struct plan_report *report)
{
	static const char next[] =
		"Nothing was changed. After the change, run the command 'test', which sends real packets.";
	const enum check_result result = plan_report_result(report);
	cleanup_strlist struct strlist unsure = {};
	cleanup_free char *names = NULL;

	LIST_FOR_EACH (const struct plan_subject, s, &report->subjects)
		if (plan_subject_result(s) == CHECK_NOT_MADE)
			strlist_add(&unsure, s->name);
	if (plan_findings_result(&report->findings) == CHECK_NOT_MADE)
		strlist_add(&unsure, "the rest of the configuration");
	if (plan_findings_result(&report->requirements) == CHECK_NOT_MADE)
		strlist_add(&unsure, "the requirements");
	names = format_strings(&unsure);
	if (result == CHECK_BAD)
		output_line(TINT_BAD, "This configuration has problems. Nothing was changed.");
	else if (result == CHECK_GOOD)
		output_line(TINT_GOOD, "No problem was found. %s", next);
	else
		output_line(TINT_NONE,
			"Parts of %s were not checked; the other checks have passed. %s", names,
			next);
}

void plan_output_print(const struct plan_report *report, enum output_format format)
{
	if (format != OUTPUT_TABLE) {
		output_tree(format, encode_report(report));
		return;
	}
	LIST_FOR_EACH (const struct plan_subject, subject, &report->subjects)
		print_subject(subject);
	print_section("The rest of the configuration", &report->findings, "problem");
	print_section("Requirements", &report->requirements, "not met");
	output_blank();
	print_last_line(report);
}
