/* SPDX-License-Identifier: Apache-2.0 */
#include "statctl/planning/plan_report.h"

#include "common/record/json_member.h"
#include "statctl/output/results.h"
#include "statctl/planning/network_change.h"

/* --- collecting --------------------------------------------------------------------------- */

static json_t *find_network(const json_t *report, const char *name)
{
	return (json_t *)(uintptr_t)json_find_by(
		json_object_get(report, "networks"), "name", name);
}

static void add_network(json_t *report, const char *name, const char *change)
{
	if (!find_network(report, name))
		(void)json_array_append_new(json_object_get(report, "networks"),
			json_pack("{ss ss s[] s{si s[] s[] s[] s[]} s{s[] s[] s[]} s[] s[]}",
				"name", name, "change", change, "fields", "nodes", "selected",
				0, "offering", "losing", "notOffering", "notChecked", "pods",
				"changing", "keepingOldSettings", "notStartingAgain",
				"keptFields", "warnings"));
}

json_t *plan_report_new(const json_t *before, const json_t *after)
{
	json_t *report =
		json_pack("{ss s[] s[]}", "result", RESULT_GOOD, "networks", "requirements");

	JSON_FOR_EACH (entry, after)
		add_network(report, text_at(entry, "name"),
			json_find_by(before, "name", text_at(entry, "name")) ? "unchanged"
									     : "new");
	JSON_FOR_EACH (entry, before)
		add_network(report, text_at(entry, "name"), "removed");
	return report;
}

static void add_texts(json_t *to, const struct strlist *texts)
{
	for (size_t i = 0; i < texts->n; i++) {
		bool is_known = false;

		JSON_FOR_EACH (known, to)
			is_known |= str_equal(json_string_value(known), texts->v[i]);
		if (!is_known)
			(void)json_array_append_new(to, json_string(texts->v[i]));
	}
}

static void add_verdict(json_t *nodes, const struct planned_node *node, const char *name)
{
	const json_t *verdict = json_at(node->plan, "networks", name);
	const char *result = text_at(verdict, "result");

	(void)json_object_set_new(nodes, "selected",
		json_integer(json_integer_value(json_object_get(nodes, "selected")) + 1));
	if (str_equal(result, RESULT_GOOD))
		(void)json_array_append_new(
			json_object_get(nodes, "offering"), json_string(node->name));
	else
		(void)group_by_reason(
			json_object_get(nodes,
				str_equal(result, RESULT_BAD) ? "notOffering" : "notChecked"),
			node->failure ? node->failure : text_at(verdict, "reason"), node->name);
	if (str_equal(result, RESULT_BAD) &&
		json_is_true(
			json_object_get(json_at(node->plan, "present", name), "isOffered")))
		(void)json_array_append_new(
			json_object_get(nodes, "losing"), json_string(node->name));
}

static void add_pods(json_t *pods, const struct planned_node *node, const char *name,
	const struct network_change *change)
{
	const json_t *after = json_object_get(node->after, name);
	const bool is_offered =
		after && !str_equal(text_at(json_at(node->plan, "networks", name), "result"),
				 RESULT_BAD);

	JSON_FOR_EACH (pod, json_at(node->plan, "pods", name)) {
		const char *full_name = json_is_string(pod) ? json_string_value(pod) : "";
		cleanup_free char *namespace = xmemdup0(full_name, strcspn(full_name, "/"));

		if (!is_offered || !network_allows_namespace(after, namespace))
			(void)json_array_append_new(json_object_get(pods, "notStartingAgain"),
				json_string(full_name));
		if (is_offered && change->live.n > 0)
			(void)json_array_append_new(
				json_object_get(pods, "changing"), json_string(full_name));
		if (is_offered && change->kept.n > 0)
			(void)json_array_append_new(json_object_get(pods, "keepingOldSettings"),
				json_string(full_name));
	}
}

void plan_report_add_node(json_t *report, const struct planned_node *node)
{
	JSON_FOR_EACH (each, json_object_get(report, "networks")) {
		const char *name = text_at(each, "name");
		const json_t *before = json_object_get(node->before, name),
			     *after = json_object_get(node->after, name);
		const bool existed = !str_equal(text_at(each, "change"), "new"),
			   stays = !str_equal(text_at(each, "change"), "removed");
		struct network_change change = {0};

		if (before && after)
			network_change_find(before, after, &change);
		else if ((before || after) && existed && stays)
			strlist_add(&change.all, "nodeSelector");
		if (change.all.n > 0)
			(void)json_object_set_new(
				(json_t *)(uintptr_t)each, "change", json_string("changed"));
		add_texts(json_object_get(each, "fields"), &change.all);
		add_texts(json_object_get(each, "keptFields"), &change.kept);
		if (after)
			add_verdict(json_object_get(each, "nodes"), node, name);
		else if (before && node->failure)
			(void)group_by_reason(json_at(each, "nodes", "notChecked"),
				node->failure, node->name);
		if (before || after)
			add_pods(json_object_get(each, "pods"), node, name, &change);
		network_change_fini(&change);
	}
}

void plan_report_add_requirement(
	json_t *report, const char *result, const char *reason, const char *node)
{
	json_t *group = group_by_reason(json_object_get(report, "requirements"), reason, node);

	(void)json_object_set_new(group, "result", json_string(result));
	if (!*node)
		(void)json_array_clear(json_object_get(group, "nodes"));
}

void plan_report_warn(
	json_t *report, const char *network, const char *warning, const char *node)
{
	(void)group_by_reason(
		json_object_get(find_network(report, network), "warnings"), warning, node);
}

/* --- the result --------------------------------------------------------------------------- */

static size_t count_at(const json_t *network, const char *outer, const char *inner)
{
	return json_array_size(json_at(network, outer, inner));
}

/* A network that only some nodes lack is no problem, as in a rollout. */
static const char *result_of_network(const json_t *network)
{
	const bool is_unsure = count_at(network, "nodes", "notChecked") > 0;

	if (count_at(network, "nodes", "losing") > 0 ||
		(count_at(network, "pods", "notStartingAgain") > 0 &&
			!str_equal(text_at(network, "change"), "unchanged")))
		return RESULT_BAD;
	if (!str_equal(text_at(network, "change"), "removed") &&
		count_at(network, "nodes", "offering") == 0 && !is_unsure)
		return RESULT_BAD;
	return is_unsure ? RESULT_NOT_CHECKED : RESULT_GOOD;
}

static const char *worse_of(const char *a, const char *b)
{
	return str_equal(a, RESULT_BAD) || str_equal(b, RESULT_GOOD) ? a : b;
}

static const char *settle_results(json_t *report)
{
	const char *result = RESULT_GOOD;

	JSON_FOR_EACH (network, json_object_get(report, "networks")) {
		(void)json_object_set_new((json_t *)(uintptr_t)network, "result",
			json_string(result_of_network(network)));
		result = worse_of(result, result_of_network(network));
	}
	JSON_FOR_EACH (requirement, json_object_get(report, "requirements"))
		result = worse_of(result, str_equal(text_at(requirement, "result"), RESULT_BAD)
						  ? RESULT_BAD
						  : RESULT_NOT_CHECKED);
	(void)json_object_set_new(report, "result", json_string(result));
	return result;
}

/* --- printing ----------------------------------------------------------------------------- */

static void print_groups(
	const json_t *groups, enum tint tint, const char *before, const char *after)
{
	JSON_FOR_EACH (group, groups) {
		cleanup_free char *nodes = format_names(json_object_get(group, "nodes"));

		output_line(
			tint, "  %s%s%s: %s", before, nodes, after, text_at(group, "reason"));
	}
}

static void print_pods(
	const json_t *network, const char *list, enum tint tint, const char *what)
{
	const size_t n = count_at(network, "pods", list);
	cleanup_free char *names = format_names(json_at(network, "pods", list));

	if (n > 0)
		output_line(
			tint, "  %zu running pod%s would %s: %s", n, plural(n), what, names);
}

static void print_network(const json_t *network)
{
	const size_t n_selected =
		(size_t)json_integer_value(json_at(network, "nodes", "selected"));
	const char *result = text_at(network, "result");
	cleanup_free char *fields = format_names(json_object_get(network, "fields")),
			  *kept = format_names(json_object_get(network, "keptFields"));
	cleanup_free char *keeping = xasprintf("keep the old %s until restarted", kept);
	cleanup_buf struct buf head = BUF_INIT;

	buf_printf(&head, "%s: %s", text_at(network, "name"), text_at(network, "change"));
	if (*fields)
		buf_printf(&head, " (%s)", fields);
	if (n_selected > 0)
		buf_printf(&head, "; %zu of %zu node%s can offer it",
			count_at(network, "nodes", "offering"), n_selected, plural(n_selected));
	else if (!str_equal(text_at(network, "change"), "removed"))
		buf_puts(&head,
			"; it selects no node: compare its nodeSelector with 'kubectl get nodes --show-labels'");
	output_line(str_equal(result, RESULT_BAD)    ? TINT_BAD
		    : str_equal(result, RESULT_GOOD) ? TINT_GOOD
						     : TINT_NONE,
		"%s", head.data);
	print_groups(
		json_at(network, "nodes", "notOffering"), TINT_NONE, "", " cannot offer it");
	if (count_at(network, "nodes", "losing") > 0) {
		cleanup_free char *losing = format_names(json_at(network, "nodes", "losing"));

		output_line(TINT_NONE, "  it works on %s now, and would be lost there", losing);
	}
	print_groups(json_at(network, "nodes", "notChecked"), TINT_NONE, "not checked on ", "");
	print_groups(json_object_get(network, "warnings"), TINT_NONE, "warning for ", "");
	print_pods(network, "changing", TINT_NONE, "get the change");
	print_pods(network, "keepingOldSettings", TINT_NONE, keeping);
	print_pods(network, "notStartingAgain", TINT_NONE,
		count_at(network, "nodes", "offering") > 0
			? "keep running, but not start again on the same node"
			: "keep running, but not start again");
}

static void print_requirements(const json_t *requirements)
{
	if (json_array_size(requirements) > 0) {
		output_blank();
		output_line(TINT_HEAD, "Requirements");
	}
	JSON_FOR_EACH (each, requirements) {
		const bool is_bad = str_equal(text_at(each, "result"), RESULT_BAD);
		cleanup_free char *nodes = format_names(json_object_get(each, "nodes"));

		output_line(is_bad ? TINT_BAD : TINT_NONE, "  %s%s%s: %s",
			is_bad ? "not met" : "not checked", *nodes ? " on " : "", nodes,
			text_at(each, "reason"));
	}
}

bool plan_report_print(json_t *report, enum output_format format)
{
	const char *result = settle_results(report);
	const bool is_bad = str_equal(result, RESULT_BAD);

	if (format != OUTPUT_TABLE) {
		output_tree(format, report);
		return is_bad;
	}
	JSON_FOR_EACH (network, json_object_get(report, "networks"))
		print_network(network);
	print_requirements(json_object_get(report, "requirements"));
	output_blank();
	if (is_bad)
		output_line(TINT_BAD, "This configuration has problems. Nothing was changed.");
	else
		output_line(TINT_GOOD,
			"No problem was found%s. Nothing was changed. After the change, run the command 'test', which sends real packets.",
			str_equal(result, RESULT_GOOD) ? ""
						       : ", but some checks were not made");
	json_decref(report);
	return is_bad;
}
