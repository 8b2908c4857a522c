# SPDX-License-Identifier: Apache-2.0
# Prints the table of the networks, and their problems below it.

function add_note(text) {
	if (!(text in networks_of))
		texts[++n_texts] = text
	networks_of[text] = networks_of[text] ", " network
}
# Whether the message of the network's health only passes on a cause that already has its note.
function repeats_cause(message,    i) {
	for (i = 1; i <= n_causes; i++)
		if (index(message, causes[i]))
			return 1
	return 0
}
function count(n) { return length(n) > 12 ? "many" : n }
BEGIN { add_cells("CONFIG\tNETWORK\tNODES\tFAMILY\tADDRESSES\tUSED\tFREE\tHELD\tRESERVED\tWAITING\tHEALTH") }
$1 == "hidden" && $4 > time_of[$2] { event_of[$2] = $3; time_of[$2] = $4 }
$1 == "config" { kind = $4 == "Network" ? $4 : "ClusterConfig"; config = kind == "Network" ? "-" : $2; object = kind " " $2; uid = $3; n_configs += kind != "Network" }
$1 == "outdated" && (uid in event_of) { notes = notes "\n" object " has no current status. The operator has reported: " event_of[uid]; next }
$1 == "outdated" { notes = notes "\n" object " has no current status: check that netclaim-operator runs, and that k8s/crds is applied" }
$1 == "rollout" { notes = notes "\n" object " is not rolled out: " $2 ($3 == "" ? "" : ": " $3) }
$1 == "network" { network = $2; nodes = $3; waiting = $4; health = $5; n_causes = 0 }
$1 == "addresses" { add_cells(config "\t" network "\t" nodes "\t" $2 "\t" count($3) "\t" $4 "\t" count($5) "\t" $6 "\t" $7 "\t" waiting "\t" health) }
$1 == "lacks" || $1 == "problem" { causes[++n_causes] = $NF }
$1 == "lacks" && $3 ~ /^no pod can start: / { add_note("not working on " $2 ": " $3); next }
$1 == "lacks" { add_note("not offered by " $2 ($3 ~ /^(is|has|waits) / ? ", which " : ": ") $3) }
$1 == "problem" { add_note($2) }
$1 == "health" && $4 != "" && ($5 > 0 || !repeats_cause($4)) { add_note($4) }
END {
	for (i = 1; i <= n_texts; i++)
		notes = notes "\n" substr(networks_of[texts[i]], 3) ": " texts[i]
	if (rows > 1)
		print_table(n_configs > 1 ? 1 : 2)
	if (notes != "")
		print notes
	else if (rows == 1)
		print "There is no Network, and no ClusterConfig has networks. \"kubectl netclaim pools\" shows the pools of each node." | "cat >&2"
}
