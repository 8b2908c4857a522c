# SPDX-License-Identifier: Apache-2.0
# Collects the rows, and prints them in the form that OUTPUT names: a table, "details" for a table with conditions and Events,
# "json", "summary" for statctl, "kinds", "health", or "causes" or "json-causes" for the rows that have a kind.
#
# A row has a kind if the cluster shows a cause that "statctl diagnose" does not: "final" if no node knows more, "starting" if the pod
# waits for its node, or "shared-mac". If the user may not ask the node (NO_NODE), each other fault is "reported".
# Its result is "good", "bad", "in-progress" or "not-checked".

BEGIN {
	MAX_IN_SUMMARY = 100
	add_cells("NAMESPACE\tPOD\tNODE\tNETWORK\tINTERFACE\tADDRESS\tPROBLEM")
}
function add_row(network, interface, address, problem, kind, result) {
	if (result == "")
		result = problem == "" ? "good" : problem == waits && is_queued && is_recent(pod_since) ? "in-progress" : "bad"
	if (result == "bad" && !has_problem++ && ++n_with_problems <= MAX_IN_SUMMARY)
		of_summary[n_with_problems] = "{\"pod\": " json_text(namespace "/" pod) ", \"problem\": " json_text(problem) "}"
	if (result == "bad" && kind == "" && ENVIRON["NO_NODE"] != "")
		kind = "reported"
	n_pod_rows++
	if (ENVIRON["OUTPUT"] == "summary" || (kind == "" && ENVIRON["OUTPUT"] ~ /causes/))
		return
	if (ENVIRON["ONLY_POD"] != "" && pod != ENVIRON["ONLY_POD"])
		return
	if (ENVIRON["ONLY_ADDRESS"] != "" && !index("," address, "," ENVIRON["ONLY_ADDRESS"] "/"))
		return
	add_cells(namespace "\t" pod "\t" node "\t" network "\t" interface "\t" address "\t" problem)
	result_of[rows] = result
	if (!has_kind[kind]++)
		kinds = kinds " " kind
}
function add_cause(network, problem) { add_row(network, "", "", problem, "final") }
# A remark follows the table, and is no part of it.
function remark(text) {
	fflush()
	print text | "cat >&2"
}
function print_json(    r, c, list) {
	printf "["
	for (r = 2; r <= rows; r++) {
		list = table[r, 6] == "-" ? "" : json_text(table[r, 6])
		gsub(/,/, "\", \"", list)
		printf "%s\n  {", (r > 2 ? "," : "")
		for (c = 1; c <= 7; c++)
			if (c != 6)
				printf "\"%s\": %s, ", tolower(table[1, c]), (table[r, c] == "-" ? "null" : json_text(table[r, c]))
		printf "\"addresses\": [%s], \"result\": \"%s\"}", list, result_of[r]
	}
	print "\n]"
}
function print_summary(    i) {
	printf "{\"withDevices\": %d, \"withProblems\": %d, \"problems\": [", n_with_devices, n_with_problems
	for (i = 1; i in of_summary; i++)
		printf "%s%s", (i > 1 ? ", " : ""), of_summary[i]
	printf "], \"result\": \"%s\"", (n_with_problems > 0 ? "bad" : unread != "" ? "not-checked" : "good")
	print (unread == "" ? "" : ", \"partlyChecked\": \"cannot list " unread "\"") "}"
}
END {
	if (ENVIRON["OUTPUT"] == "summary")
		print_summary()
	else if (ENVIRON["OUTPUT"] ~ /^json/)
		print_json()
	else if (ENVIRON["OUTPUT"] == "kinds")
		print kinds
	else if (ENVIRON["OUTPUT"] == "causes")
		for (i = 2; i <= rows; i++)
			print "Likely cause" (table[i, 4] == "-" ? "" : " (" table[i, 4] ")") ": " table[i, 7]
	else if (rows > 1 && ENVIRON["OUTPUT"] != "health")
		print_table(ENVIRON["SCOPE"] == "--all-namespaces" ? 1 : 2)
	else if (ENVIRON["ONLY_POD"] ENVIRON["ONLY_ADDRESS"] == "")
		remark("No pod has or waits for a device of " driver ".")
	if (ENVIRON["OUTPUT"] == "details")
		print_details()
	if (ENVIRON["OUTPUT"] !~ /json|summary|kinds|causes/)
		print_health()
	if (has_failed_list && ENVIRON["OUTPUT"] !~ /summary|kinds|health/)
		remark("The pods were not checked fully: cannot list " unread ".")
	else if (unread != "" && rows > 1 && ENVIRON["ONLY_POD"] == "" && ENVIRON["OUTPUT"] != "summary")
		remark("This is what the nodes have reported. Checking the nodes themselves needs an administrator.")
}
