# SPDX-License-Identifier: Apache-2.0
# Stores the records that come before those of the pods: devices, nodes, Events and claims.

# knows_classes: all classes were read. knows_names: at least those of the networks were.
BEGIN { knows_classes = knows_names = knows_slices = knows_devices = 1 }
$1 == "unread" && !is_unread[$2]++ { unread = unread (unread == "" ? "" : ", ") $2; has_failed_list += $3 != "forbidden" }
$1 == "unread" && $2 == "DeviceClasses" { knows_classes = 0; knows_names = known_networks != "" }
$1 == "unread" && $2 == "ResourceSlices" { knows_slices = knows_devices = 0 }
$1 == "slice" { has_devices[$2]; knows_devices = 0 }
$1 == "beside" { beside = $2 }
$1 == "all claims" { knows_taken = ENVIRON["ONLY_POD"] != "" }
$1 == "down" { is_down[$2]; down_nodes = down_nodes (++n_down > 5 ? "" : (n_down > 1 ? ", " : " ") $2) }
$1 == "served" { for (knows_nodes = i = 2; i <= NF; i++) served[$i] }
$1 == "device" {
	offered[$2, $3] = $4
	if ($5 != "")
		is_shared[$4]
	if (++n_devices[$2, $4] > most_devices[$4])
		most_devices[$4] = n_devices[$2, $4]
	if (n_devices[$2, $4] == 1)
		nodes[$4, ++n_nodes[$4]] = $2
	has_devices[$2]
	if ($7 != "") {
		is_tainted[$2, $3]
		taint_of[$2, $4] = "--node=" $2 " explain " $3
	} else {
		# The API writes 1000 as "1k". A shared device without this capacity has no limit.
		room[$2, $4] += $5 == "" ? 1 : $6 == "" ? 1e9 : $6 * ($6 ~ /k$/ ? 1000 : 1)
	}
}
$1 == "result" && $2 == driver && (($3, $4) in offered) && !(($3, $4) in is_tainted) { room[$3, offered[$3, $4]]-- }
$1 == "event" && $4 ~ /^(PrepareFailed|PrepareWaiting|FailedPrepareDynamicResources)$/ && $3 >= failed_at[$2] {
	failed_at[$2] = $3
	failure[$2] = $4 ": " $5
}
$1 == "event" && $4 ~ /^Attach(Failed|Waiting)$/ && $3 >= attach_failed_at[$2] {
	attach_failed_at[$2] = $3
	attach_failure[$2] = $4 ": " $5
}
$1 == "event" && $4 == "AttachFailed" { refused[$2] }
$1 == "claim" { claim = $2 "/" $3; claim_uid[claim] = $4; user = $2 "/" }
# The kubelet prepares a claim for the first of its pods only.
$1 == "user" && !(claim in first_user) { first_user[claim] = $2; user = user $2 }
$1 == "request" { requests[claim, ++n_requests[claim]] = $2; counts[claim, n_requests[claim]] = $3 }
$1 == "result" && $2 == driver { results[claim, ++n_results[claim]] = $3 SUBSEP $4 SUBSEP $5 }
$1 == "result" && $2 != driver { is_foreign[claim] }
$1 == "allocated" { allocated[claim] }
$1 == "status" {
	entry = $2 == driver ? claim SUBSEP $3 SUBSEP $4 SUBSEP $5 : ""
	prepared[entry]
	is_in_use = entry != "" && !($3 in is_down)
	pool[entry] = $6
	interface_of[entry] = $7
	for (i = 8; i <= NF; i++)
		addresses[entry] = addresses[entry] (i > 8 ? "," : "") $i
}
# NetworkHealthy is the node's verdict on a running pod.
$1 == "condition" && $2 == "False" && $6 == "NetworkHealthy" { is_failing[entry]; problems[entry] = "" }
$1 == "condition" && ($2 == "False" || $3 ~ /^(Impaired|AddressConflict|LeaseLost)$|Outdated$/) && problems[entry] == "" {
	problems[entry] = $3 ": " $4
	reason_of[entry] = $3
	problem_since[entry] = $5
}
# Some problems leave the reason at Ready, and are listed only in data.Problems.
$1 == "problems" { n_listed[entry] = $2 }
$1 == "condition" && ($3 == "Ready" || $6 == "Ready") && n_listed[entry] > 0 { lacks[entry] = ($3 == "Ready" ? "" : $3 ": ") $4 }
$1 == "condition" && $3 ~ /^Not(Attached|Prepared)$/ { is_in_use = 0 }
# An ipvlan and a receive queue have the address of their adapter, and a dummy link is in no LAN.
$1 == "mac" && is_in_use && $2 ~ /[1-9a-f]/ && $3 !~ /^(dummy|rxQueue)$/ && $4 != "ipvlan" {
	mac_of[entry] = $2
	place = mac_place[entry] = pool[entry] SUBSEP $5 SUBSEP $2
	holders[place, ++n_holders[place]] = user
}
