# SPDX-License-Identifier: Apache-2.0
# Passes on what the operator has written about a network: the nodes that cannot offer it, and why its running pods fail.

$1 == "network" { judged = $2 }
$1 == "lacks" { add_lack($2, $3) }
# The operator counts a node without NRI as offering, and names it only here, as "NODE: CAUSE".
$1 == "health" && $3 == "NoNRI" && (i = index($4, ": ")) { add_lack(substr($4, 1, i - 1), substr($4, i + 2)) }
$1 == "health" && $5 > 0 { health_of[judged, ++n_healths[judged]] = $4 }

function add_lack(at, cause) {
	if ((judged, at) in is_lacking)
		return
	is_lacking[judged, at]
	if (!((judged, cause) in nodes_with_lack))
		lack_of[judged, ++n_lacks[judged]] = cause
	nodes_with_lack[judged, cause] = nodes_with_lack[judged, cause] ", " at
}
# Each cause once, with its nodes and a full stop. Returns "" if the operator has named none.
function describe_lacks(network,    i, cause, text) {
	for (i = 1; i <= n_lacks[network]; i++) {
		cause = lack_of[network, i]
		text = text " " substr(nodes_with_lack[network, cause], 3) ": " cause (cause ~ /\.$/ ? "" : ".")
	}
	return text
}
# Remembers that a pod of this network fails. Networks with the same message share one line.
function add_health(network,    i, text) {
	if (has_health[network]++)
		return
	for (i = 1; i <= n_healths[network]; i++) {
		if (!((text = health_of[network, i]) in networks_with_health))
			health_texts[++n_health_texts] = text
		networks_with_health[text] = networks_with_health[text] ", " network
	}
}
function print_health(    i) {
	for (i = 1; i <= n_health_texts; i++)
		remark(substr(networks_with_health[health_texts[i]], 3) ": " health_texts[i])
}
