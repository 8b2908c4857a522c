# SPDX-License-Identifier: Apache-2.0
# Prints the conditions and Events of the one pod of "explain" or "diagnose", for a user who may not ask its node.

ENVIRON["OUTPUT"] == "details" && $1 == "condition" && entry != "" {
	conditions_of[claim] = conditions_of[claim] "\n  " (interface_of[entry] != "" ? interface_of[entry] : pool[entry]) "  " $6 "=" $2 " since " $5 "  " $3 ($4 == "" ? "" : ": " $4)
}
ENVIRON["OUTPUT"] == "details" && $1 == "event" {
	event_object[++n_events] = $2
	event_line[n_events] = substr($3, 1, 19) "Z  " $4 ": " $5
	event_time[n_events] = $3
}
$1 == "pod" { is_own[$4] }
$1 == "uses" && (claim in claim_uid) && !(claim_uid[claim] in is_own) {
	is_own[claim_uid[claim]]
	own_conditions = own_conditions conditions_of[claim]
}

function print_events(    i, k, n, order) {
	for (i = 1; i <= n_events; i++) {
		if (!(event_object[i] in is_own))
			continue
		for (k = ++n; k > 1 && event_time[order[k - 1]] > event_time[i]; k--)
			order[k] = order[k - 1]
		order[k] = i
	}
	for (k = 1; k <= n; k++)
		print (k == 1 ? "\nEvents:\n  " : "  ") event_line[order[k]]
}
function print_details() {
	if (own_conditions != "")
		print "\nConditions:" own_conditions
	print_events()
}
